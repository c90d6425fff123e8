/** The pauses of the integrity check, across restarts. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openCheckSchedule } from '#server/storage/check-schedule.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const large = { durationMs: 60_000, sizeBytes: 2 ** 30, isClean: true }
const startAt = (wallMs: number, directory: string) => openCheckSchedule({ wallMs: () => wallMs }, directory)

test.each([
  ['waits for the rest of its pause', 1_000_000, 2_000_000],
  ['runs soon if its pause is over', 4_000_000, 120_000],
  ['runs soon if the clock went back', -1, 120_000],
])('after a restart, the integrity check of a large database %s', async (_name, startMs, pauseMs) => {
  const directory = temporaryDirectory()
  expect(await startAt(0, directory).readFirstPauseMs(large.sizeBytes)).toBe(120_000)
  expect(await startAt(0, directory).record(large)).toBe(3_000_000)
  expect(await startAt(startMs, directory).readFirstPauseMs(large.sizeBytes)).toBe(pauseMs)
})

test.each([{ isClean: false }, { sizeBytes: 2 ** 20 }])(
  'after a restart, the integrity check runs soon if the last check had %o',
  async (change) => {
    const schedule = startAt(0, temporaryDirectory())
    await schedule.record(large)
    await schedule.record({ ...large, ...change })
    expect(await schedule.readFirstPauseMs(2 ** 20)).toBe(5_000)
  },
)

test('after a restart, the integrity check runs soon if the record of the last check is truncated', async () => {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'checked.json'), '{"endedAt')
  expect(await startAt(0, directory).readFirstPauseMs(2 ** 20)).toBe(5_000)
})
