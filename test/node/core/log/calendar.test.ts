/** Which jumps of the wall clocks the calendar follows. */

import { expect, test } from 'vitest'
import { checkCalendar, initialCalendar, type Calendar, type ClockReadings } from '#node/core/log/calendar.ts'
import { dayMs } from '#util/durations.ts'

const starting = { uptimeMs: 0 }

test.for<[string, number[], Partial<ClockReadings>, offset: number, isDoubted: boolean, dated: number]>([
  ['a weekend of downtime', [3], starting, 3, false, 3],
  ['downtime that too few have seen yet', [3], { ...starting, isQuorum: false }, 0, true, 3],
  ['a summer of downtime', [90], starting, 0, true, 90],
  ['a start in the past', [-9_000], starting, 0, true, 0],
  ['a night of suspension', [0.5], {}, 0.5, false, 0.5],
  ['a jump of a week', [7], {}, 0, true, 7],
  ['a jump of 400 days', [400, 400, 400], {}, 0, true, 0],
  ['a confirmed jump', [400], { isConfirmed: true }, 400, false, 400],
  ['one wrong clock of three', [3, 0, 0], starting, 0, false, 0],
  ['one wrong clock of two', [3, 0], starting, 0, false, 0],
])(
  'the calendar follows, doubts or ignores the wall clocks as expected after %s',
  ([, days, given, offset, isDoubted, dated]) => {
    const wallsMs = days.map((count) => count * dayMs)
    const readings = {
      clusterTimeMs: 0,
      wallsMs,
      isQuorum: true,
      uptimeMs: dayMs,
      isConfirmed: false,
      ...given,
    }
    expect(checkCalendar({ offsetMs: 0, isDoubted: false }, readings)).toMatchObject([
      { offsetMs: dated * dayMs, isDoubted, ...(offset !== dated && { doubtedMs: dated * dayMs }) },
      dated * dayMs,
    ])
  },
)

test('an unconfirmed jump of the wall clocks stays unconfirmed, however long the cluster waits and even after a restart', () => {
  const check = (calendar: Calendar, days: number, uptimeMs: number) =>
    checkCalendar(calendar, {
      clusterTimeMs: 0,
      wallsMs: [days * dayMs],
      isQuorum: true,
      uptimeMs,
      isConfirmed: false,
    })
  const afterDowntime = check(initialCalendar, 90, 0)
  expect(check(afterDowntime[0], 90, dayMs)).toEqual(afterDowntime)
  const afterJump = check(initialCalendar, 20, dayMs)
  expect(check(afterJump[0], 20, 0)).toEqual(afterJump)
})

test('the calendar moves back when a wall clock that was 20 days ahead at startup is corrected', () => {
  const readings = { clusterTimeMs: 0, wallsMs: [0], isQuorum: true, uptimeMs: dayMs, isConfirmed: false }
  const [calendar] = checkCalendar({ offsetMs: 20 * dayMs, isDoubted: false }, readings)
  expect(calendar).toEqual({ offsetMs: 0, isDoubted: false })
})
