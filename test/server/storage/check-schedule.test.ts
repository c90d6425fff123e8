/** The pauses of the integrity check, across restarts. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CheckSchedule } from '#server/storage/check-schedule.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const large = { durationMs: 60_000, sizeBytes: 2 ** 30, isClean: true }
const startAt = (wallMs: number, directory: string) => new CheckSchedule({ wallMs: () => wallMs }, directory)

test.each([
  ['continues the pause', 1_000_000, 2_000_000],
  ['checks soon if the pause is over', 4_000_000, 120_000],
  ['checks soon if the clock went back', -1, 120_000],
])('a restart of a large node %s', async (_name, startMs, pauseMs) => {
  const directory = temporaryDirectory()
  expect(await startAt(0, directory).readFirstPauseMs(large.sizeBytes)).toBe(120_000)
  expect(await startAt(0, directory).record(large)).toBe(3_000_000)
  expect(await startAt(startMs, directory).readFirstPauseMs(large.sizeBytes)).toBe(pauseMs)
})

test.each([{ isClean: false }, { sizeBytes: 2 ** 20 }])(
  'a restart checks soon after a check with %o',
  async (change) => {
    const schedule = startAt(0, temporaryDirectory())
    await schedule.record(large)
    await schedule.record({ ...large, ...change })
    expect(await schedule.readFirstPauseMs(2 ** 20)).toBe(5_000)
  },
)

test('a restart checks soon if the record is torn', async () => {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'checked.json'), '{"endedAt')
  expect(await startAt(0, directory).readFirstPauseMs(2 ** 20)).toBe(5_000)
})
