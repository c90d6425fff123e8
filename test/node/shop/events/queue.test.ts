/** Scheduling, backoff and checkpoints of the delivery queue. */

import { expect, test } from 'vitest'
import type { Progress } from '../../../../node/shop/events/delivery/delivery.ts'
import {
  DeliveryQueue,
  retryWindowMs,
  type DeliveryOutcome,
} from '../../../../node/shop/events/delivery/queue.ts'
import { mailPolicy } from '../../../../node/shop/mail/channel.ts'
import { webhookPolicy } from '../../../../node/shop/webhooks/channel.ts'

const { connectionsMax } = webhookPolicy

const initialProgress: Progress = {
  name: 'books',
  run: '1',
  cursor: 0,
  pending: [],
  failingSinceMs: 0,
  dropped: [],
}

/** Creates a queue of events 1, 2, …, with one letter of `subjects` as the subject of each. */
function createQueue(subjects: string, progress = initialProgress, policy = webhookPolicy): DeliveryQueue {
  const queue = new DeliveryQueue(policy, progress, (number) => subjects[number - 1] ?? null)
  const events = subjects.split('').map((subject, index) => ({ number: index + 1, subject }))
  queue.enqueue(events.slice(progress.cursor), subjects.length)
  return queue
}

function due(queue: DeliveryQueue, nowMs: number): number[] {
  const found: number[] = []
  for (let next = queue.next(nowMs); next !== null; next = queue.next(nowMs)) found.push(next)
  return found
}

test('sends one event per subject at a time, with limited concurrency', () => {
  const queue = createQueue('abacab')
  expect(due(queue, 0)).toEqual([1, 2, 4])
  queue.recordOutcome(1, 'accepted', 10, 0)
  expect(due(queue, 10)).toEqual([3])
  expect(due(createQueue('abcdefghijkl'), 0)).toHaveLength(connectionsMax)
})

test('a rejected event backs off without blocking other subjects', () => {
  const queue = createQueue('aab')
  const waits: number[] = []
  for (let nowMs = 0, turn = 0; turn < 4; turn += 1) {
    expect(due(queue, nowMs)[0]).toBe(1)
    queue.recordOutcome(1, 'rejected', nowMs, 1)
    const from = nowMs
    while (queue.next(nowMs) !== 1) nowMs += 1_000
    queue.recordOutcome(1, 'rejected', nowMs, 1)
    waits.push(nowMs - from)
    nowMs += 3_600_000
  }
  expect(waits).toEqual(waits.toSorted((one, other) => one - other))
  expect(waits[0]).toBe(5_000)
})

test('after concurrent timeouts, probes the receiver after one second with a single event', () => {
  const queue = createQueue('abcdefghijkl')
  for (const number of due(queue, 0)) queue.recordOutcome(number, 'unavailable', 5, 1)
  expect(due(queue, 500)).toEqual([])
  expect(due(queue, 1_005)).toEqual([9])
  queue.recordOutcome(9, 'accepted', 1_010, 1)
  expect(due(queue, 1_010)).toHaveLength(connectionsMax)
})

test('an event that always times out does not block the others', () => {
  const queue = createQueue('abcdef')
  const accepted: number[] = []
  for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000)
    for (const number of due(queue, nowMs)) {
      const outcome: DeliveryOutcome = number === 1 ? 'unavailable' : 'accepted'
      queue.recordOutcome(number, outcome, nowMs, 1)
      if (outcome === 'accepted') accepted.push(number)
    }
  expect(new Set(accepted)).toEqual(new Set([2, 3, 4, 5, 6]))
})

test('a new primary resumes the pending events without extending their retry window', () => {
  const queue = createQueue('abcd')
  due(queue, 1)
  queue.recordOutcome(1, 'rejected', 1, 0)
  for (const number of [2, 4]) queue.recordOutcome(number, 'accepted', 2, 0)
  const next = createQueue('abcd', queue.progress())
  expect(due(next, 3)).toEqual([1, 3])
  next.recordOutcome(3, 'accepted', 3, 0)
  expect(next.recordOutcome(1, 'rejected', retryWindowMs + 1, 0)).toBe('drop')
  expect(next.progress()).toMatchObject({ cursor: 4, pending: [], dropped: [{ event: 1 }] })
})

test.each(['unavailable', 'rejected'] as const)('no e-mail is dropped while all are %s', (outcome) => {
  const queue = createQueue('ab', initialProgress, mailPolicy)
  for (let nowMs = 1; nowMs < 3 * retryWindowMs; nowMs += retryWindowMs / 4)
    for (const number of due(queue, nowMs))
      expect(queue.recordOutcome(number, outcome, nowMs, 0)).toBe('retry')
  expect(queue.pendingCount).toBe(2)
})

test('an e-mail is dropped after three days of rejections of its own, not of an outage', () => {
  const queue = createQueue('ab', initialProgress, mailPolicy)
  for (const number of due(queue, 1)) queue.recordOutcome(number, 'unavailable', 1, 0)
  queue.recordOutcome(2, 'accepted', 2 * retryWindowMs, 0)
  expect(queue.recordOutcome(1, 'rejected', 2 * retryWindowMs, 0)).toBe('retry')
  queue.enqueue([{ number: 3, subject: 'c' }], 3)
  queue.recordOutcome(3, 'accepted', 2 * retryWindowMs + 1, 0)
  expect(queue.recordOutcome(1, 'rejected', 3 * retryWindowMs, 0)).toBe('drop')
  expect(queue.progress()).toMatchObject({ pending: [], failingSinceMs: 0, dropped: [{ event: 1 }] })
})

test('an event without an e-mail does not end an outage', () => {
  const queue = createQueue('ab', initialProgress, mailPolicy)
  due(queue, 1)
  queue.recordOutcome(1, 'unavailable', 1, 0)
  queue.recordOutcome(2, 'skipped', 2, 0)
  expect(queue.progress()).toMatchObject({ pending: [[1, 0]], failingSinceMs: 1 })
  expect(due(queue, 2)).toEqual([])
})

test.each([
  ['e-mails', mailPolicy],
  ['webhooks', webhookPolicy],
])('%s that wait behind a rejected one leave room for other subjects', (_name, policy) => {
  const queue = createQueue('a'.repeat(20), initialProgress, policy)
  expect([due(queue, 1), queue.capacity]).toEqual([[1], 0])
  queue.recordOutcome(1, 'rejected', 1, 0)
  expect(queue.capacity).toBe(2 * policy.connectionsMax)
})

test('queuing a rejected event again ends its backoff', () => {
  const queue = createQueue('a', initialProgress, mailPolicy)
  due(queue, 1)
  queue.recordOutcome(1, 'rejected', 1, 0)
  expect(due(queue, 2)).toEqual([])
  queue.requeue({ number: 1, subject: 'a' })
  expect(due(queue, 2)).toEqual([1])
})
