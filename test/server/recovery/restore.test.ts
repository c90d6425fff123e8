import { expect, test } from 'vitest'
import type { Summary } from '#node/ops/backup/file.ts'
import { describeBackup } from '#server/recovery/restore.ts'

test.for([
  [0, '0 minutes'],
  [1, '1 minute'],
  [119, '119 minutes'],
  [120, '2 hours'],
  [2_880, '2 days'],
] as const)('a backup from %i minutes ago is described as %s old', ([minutes, age]) => {
  const summary: Partial<Summary> = { atMs: 0, unreached: [] }
  expect(describeBackup(summary as Summary, minutes * 60_000)[0]).toContain(`, ${age} old,`)
})

test('a backup that a wrong clock dated in the future does not pass for a fresh one', () => {
  const summary: Partial<Summary> = { atMs: 3_600_000, unreached: [] }
  expect(describeBackup(summary as Summary, 0)[0]).toContain('in the future')
})
