import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { getInfoDelayMs, getRenewalMs, getRetryDelayMs } from '#node/ops/certificates/schedule.ts'
import type { Attempt } from '#node/ops/certificates/state.ts'
import { dayMs, hourMs } from '#util/durations.ts'

const nowMs = 1_000 * dayMs
const reach = { count: 1, isComplete: false }
const failed: Attempt = {
  number: 1,
  member: null,
  atMs: nowMs,
  reach,
  error: '',
  retryAfterMs: 0,
  failedValidationsAtMs: [nowMs],
}
const situation = { nowMs, reach, lifetimeMs: null, isRequested: false }

test('failed certificate orders are retried at least once an hour, but never with more than five failed validations per hour', async () => {
  const step = fc.record({
    reach: fc.record({ count: fc.nat(5), isComplete: fc.boolean() }),
    isRequested: fc.boolean(),
    lifetimeMs: fc.constantFrom(null, 6 * dayMs, 90 * dayMs),
  })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 50 }), (steps) => {
      let last = failed
      for (const next of steps) {
        const atMs = last.atMs + getRetryDelayMs(last, { ...next, nowMs: last.atMs })
        expect(atMs - last.atMs).toBeLessThanOrEqual(hourMs)
        const failedValidationsAtMs = [...last.failedValidationsAtMs, atMs]
        expect(failedValidationsAtMs.filter((ms) => ms > atMs - hourMs).length).toBeLessThanOrEqual(5)
        last = { ...last, number: last.number + 1, reach: next.reach, atMs, failedValidationsAtMs }
      }
    }),
  )
})

test('the delay before the next certificate order stays bounded after a huge Retry-After, thousands of failures, or a time from a wrong clock', () => {
  expect(getRetryDelayMs({ ...failed, retryAfterMs: 1e15 }, situation)).toBe(dayMs)
  expect(getRetryDelayMs({ ...failed, number: 5_000 }, situation)).toBe(6 * hourMs)
  expect(getRetryDelayMs(failed, { ...situation, nowMs: nowMs - dayMs })).toBe(0)
})

test.each([
  { lifetime: 90, obtained: 0, now: 0, due: 60 },
  { lifetime: 6, obtained: 0, now: 0, due: 4 },
  { lifetime: 90, obtained: 400, now: 400, due: 430 },
  { lifetime: 90, obtained: 400, now: 1, due: 60 },
])(
  'a certificate for $lifetime days that our clock says was obtained on day $obtained is, as of day $now, due on day $due',
  (days) => {
    const times = { notBeforeMs: 0, notAfterMs: days.lifetime * dayMs, obtainedAtMs: days.obtained * dayMs }
    expect(getRenewalMs({ chain: '', key: {}, ...times }, days.now * dayMs)).toBe(days.due * dayMs)
  },
)

test.for([
  { chosenDay: 20, earlyRenewals: 0, dueDay: 20 },
  { chosenDay: 100, earlyRenewals: 0, dueDay: 75 },
  { chosenDay: -1, earlyRenewals: 0, dueDay: 0 },
  { chosenDay: -1, earlyRenewals: 3, dueDay: 1.5 },
  { chosenDay: -1, earlyRenewals: 4, dueDay: 30 },
])(
  'if the CA suggests renewing on day $chosenDay after $earlyRenewals early renewals, the certificate is due on day $dueDay',
  (given) => {
    const { chosenDay, earlyRenewals, dueDay } = given
    const window = { startMs: 0, endMs: 0, chosenMs: chosenDay * dayMs }
    const times = { notBeforeMs: 0, obtainedAtMs: 0, notAfterMs: 90 * dayMs }
    expect(getRenewalMs({ chain: '', key: {}, ...times, window, earlyRenewals }, 0)).toBe(dueDay * dayMs)
  },
)

test('renewal information is requested between once a minute and twice a day', () => {
  expect(getInfoDelayMs(1_000, 0)).toBe(60_000)
  expect(getInfoDelayMs(30 * dayMs, 0)).toBe(12 * hourMs)
  expect(getInfoDelayMs(0, 1)).toBe(60_000)
  expect(getInfoDelayMs(0, 1_000)).toBe(6 * hourMs)
})
