import { expect, test } from 'vitest'
import { MailLimiter } from '#node/shop/mail/limiter.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { dayMs, hourMs } from '#util/durations.ts'

test('by default, a mailbox gets 10 e-mails in its window, and all together 100 in an hour', () => {
  const limiter = new MailLimiter(dayMs)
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

test('beyond the hourly limit, as many clients again get one e-mail each', () => {
  const limiter = new MailLimiter(dayMs)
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
