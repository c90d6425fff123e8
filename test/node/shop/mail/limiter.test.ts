import { expect, test } from 'vitest'
import { createMailLimiter } from '#node/shop/mail/limiter.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { dayMs, hourMs } from '#util/durations.ts'

test('by default, the limiter allows 10 emails per mailbox in its window, and 100 per hour in total', () => {
  const limiter = createMailLimiter(dayMs)
  const send = (nowMs: number, toAddress: (index: number) => string): number =>
    Array.from({ length: 120 }, (_, index) => toAddress(index)).filter((to) =>
      limiter.acquire(`${nowMs} ${to}`, to, mailSetting.initial, nowMs),
    ).length
  const toOne = (index: number): string => `ada+${index}@example.org`
  const toMany = (index: number): string => `${index}@example.org`
  expect(send(0, toOne)).toBe(10)
  expect(send(1, toMany)).toBe(90)
  expect(send(hourMs - 1, toMany)).toBe(0)
  expect(send(2 * hourMs, toOne)).toBe(0)
  expect(send(2 * hourMs, toMany)).toBe(100)
  expect(send(dayMs, toOne)).toBe(10)
})

test('once the hourly limit of 100 emails is reached, up to 100 other clients can each still cause one email', () => {
  const limiter = createMailLimiter(dayMs)
  let id = 0
  const send = (nowMs: number, toClient: (index: number) => string): number =>
    Array.from({ length: 120 }, (_, index) => toClient(index)).filter((client) => {
      id += 1
      return limiter.acquire(String(id), `${id}@example.org`, mailSetting.initial, nowMs, client)
    }).length
  expect(send(0, () => 'a')).toBe(100)
  expect(send(1, () => 'b')).toBe(1)
  expect(send(2, String)).toBe(99)
  expect(send(hourMs, () => 'a')).toBe(1)
})
