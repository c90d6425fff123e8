/** Scheduling, backoff and checkpoints of the delivery queue. */

import { expect, test } from 'vitest'
import { deferredChangesMax, type Progress } from '#node/shop/events/delivery/delivery.ts'
import type { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import {
  DeliveryQueue,
  longRetryWindowMs,
  retryWindowMs,
  type DeliveryOutcome,
  type QueuePolicy,
} from '#node/shop/events/delivery/queue.ts'
import { mailPolicy } from '#node/shop/mail/channel.ts'
import { webhookPolicy } from '#node/shop/webhooks/channel.ts'
import { memoryStores } from '#test/fixtures/stores.ts'

const { connectionsMax } = webhookPolicy
const policies = [
  ['emails', mailPolicy],
  ['webhooks', webhookPolicy],
] as const

const initialProgress: Progress = {
  name: 'books',
  run: '1',
  cursor: 0,
  active: [],
  deferredCount: 0,
  failingSinceMs: 0,
  windowStartMs: 1,
  dropped: [],
}

/** A feed of events 1, 2, … with the given subjects, and the table that its checkpoints go to. */
class Feed {
  readonly table: ProgressTable
  readonly #events: { number: number; subject: string; type: string }[]
  readonly #policy: QueuePolicy

  constructor(subjects: Iterable<string>, policy = webhookPolicy, type = 'order.placed') {
    const { shop, connections } = memoryStores()
    this.table = shop.webhooks
    this.#policy = policy
    this.#events = [...subjects].map((subject, index) => ({ number: index + 1, subject, type }))
    for (const { number, subject } of this.#events)
      connections.shop.run("INSERT INTO shop_events VALUES (?, 0, '', ?, 0, NULL)", number, subject)
  }

  /** Returns a queue that resumes from the last checkpoint. */
  resume(): DeliveryQueue {
    const [progress = initialProgress] = this.table.get().progress
    const rows = this.table.deferredRows(progress)
    return new DeliveryQueue(this.#policy, progress, rows, (number) => this.#events[number - 1]!.subject)
  }

  fill(queue: DeliveryQueue, count = queue.capacity): DeliveryQueue {
    const events = this.#events.slice(queue.cursor, queue.cursor + count)
    queue.enqueue(events, queue.cursor + events.length)
    return queue
  }

  /** Saves a checkpoint, and returns how many events it names. */
  checkpoint(queue: DeliveryQueue): number {
    const { confirm, ...changes } = queue.deferred.listChanges()
    const reader = { progress: queue.progress(), ...changes }
    this.table.put({ revision: this.table.get().revision, writer: '', readers: [reader] })
    confirm()
    return reader.progress.active.length + changes.deferred.length + changes.removed.length
  }
}

/** Creates a queue of events 1, 2, …, with one letter of `subjects` as the subject of each. */
function createQueue(subjects: string, policy = webhookPolicy, type?: string): DeliveryQueue {
  const feed = new Feed(subjects, policy, type)
  return feed.fill(feed.resume(), subjects.length)
}

const distinct = (count: number): string[] => Array.from({ length: count }, (_, index) => `s${index}`)

function due(queue: DeliveryQueue, nowMs: number): number[] {
  const found: number[] = []
  for (let next = queue.next(nowMs); next !== null; next = queue.next(nowMs)) found.push(next)
  return found
}

test('a delivery queue sends the events of one subject (such as an order) one at a time, and limits its total concurrency', () => {
  const queue = createQueue('abacab')
  expect(due(queue, 0)).toEqual([1, 2, 4])
  queue.recordOutcome(1, 'accepted', 10, 0)
  expect(due(queue, 10)).toEqual([3])
  expect(due(createQueue('abcdefghijkl'), 0)).toHaveLength(connectionsMax)
})

test('a rejected event is retried with backoff, and does not block the events of other subjects', () => {
  const queue = createQueue('aab')
  const waits: number[] = []
  expect(due(queue, 1)).toEqual([1, 3])
  queue.recordOutcome(1, 'rejected', 1, 1)
  for (let nowMs = 1; waits.length < 14;) {
    const from = nowMs
    while (queue.next(nowMs) !== 1) nowMs += 5_000
    queue.recordOutcome(1, 'rejected', nowMs, 1)
    waits.push(nowMs - from)
  }
  expect(waits.slice(0, 4)).toEqual([5_000, 5_000, 10_000, 20_000])
  expect(waits.at(-1)).toBe(3_600_000)
})

test('after all attempts in flight time out, the queue waits a second and then sends only one new event and one retry', () => {
  const queue = createQueue('abcdefghijkl')
  const sent = due(queue, 0)
  for (const number of sent) queue.recordOutcome(number, 'unavailable', 5, 1)
  expect(due(queue, 500)).toEqual([])
  expect(due(queue, 1_005)).toEqual([9, 2])
  queue.recordOutcome(9, 'accepted', 1_010, 1)
  expect(due(queue, 1_010)).toEqual([10, 11, 12, 3, 4])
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

test('a new primary resumes the events that were in flight or awaiting a retry, without extending their retry window', () => {
  const feed = new Feed('abcda')
  const queue = feed.fill(feed.resume())
  due(queue, 1)
  queue.recordOutcome(1, 'rejected', 1, 0)
  for (const number of [2, 4]) queue.recordOutcome(number, 'accepted', 2, 0)
  feed.checkpoint(queue)
  const next = feed.resume()
  expect(next.pendingCount).toBe(3)
  expect(next.oldest).toBe(1)
  expect(due(next, 3)).toEqual([3, 1])
  next.recordOutcome(3, 'accepted', 3, 0)
  expect(next.recordOutcome(1, 'rejected', retryWindowMs + 1, 0)).toBe('drop')
  expect(due(next, retryWindowMs + 1)).toEqual([5])
  expect(next.progress()).toMatchObject({ cursor: 5, deferredCount: 0, dropped: [{ event: 1 }] })
})

test('a delivery checkpoint with an outdated revision is ignored, and one that starts a new run deletes the old run’s deferred events', () => {
  const feed = new Feed('aa')
  feed.checkpoint(feed.fill(feed.resume()))
  const rows = feed.table.deferredRows(initialProgress)
  const readers = [{ progress: { ...initialProgress, run: '2' }, deferred: [], removed: [] }]
  expect(feed.table.put({ revision: 0, writer: '', readers })).toBe(false)
  expect(rows.after(0, 9).length).toBe(1)
  expect(feed.table.put({ revision: 1, writer: '', readers })).toBe(true)
  expect(rows.after(0, 9).length).toBe(0)
})

/** Returns when an email is first dropped while every attempt has this outcome, or null. */
function findDropTimeMs(outcome: DeliveryOutcome): number | null {
  const queue = createQueue('ab', mailPolicy)
  for (let nowMs = 1; nowMs < 2 * longRetryWindowMs; nowMs += retryWindowMs / 6)
    for (const number of due(queue, nowMs))
      if (queue.recordOutcome(number, outcome, nowMs, 0) === 'drop') return nowMs - 1
  return null
}

test('an email is never dropped while the server is down, is dropped after two weeks if the server rejects all emails, and after three days if it is rate-limited', () => {
  const times = (['unavailable', 'rejected', 'held'] as const).map(findDropTimeMs)
  expect(times).toEqual([null, longRetryWindowMs, retryWindowMs])
})

test('an email is dropped after the server has rejected it for three days, not counting an earlier outage', () => {
  const queue = createQueue('a', mailPolicy)
  const attempt = (outcome: DeliveryOutcome, nowMs: number) =>
    queue.recordOutcome(queue.next(nowMs)!, outcome, nowMs, 0)
  attempt('unavailable', 1)
  attempt('unavailable', 2 * retryWindowMs)
  queue.enqueue([{ number: 2, subject: 'b', type: 'order.placed' }], 2)
  attempt('accepted', 2 * retryWindowMs + 1_000)
  expect(attempt('rejected', 2 * retryWindowMs + 1_000)).toBe('retry')
  expect(attempt('rejected', 3 * retryWindowMs)).toBe('drop')
  expect(queue.progress()).toMatchObject({ deferredCount: 0, failingSinceMs: 0, dropped: [{ event: 1 }] })
})

test('skipping an event that has no email does not count as the SMTP server having recovered', () => {
  const queue = createQueue('ab', mailPolicy)
  due(queue, 1)
  queue.recordOutcome(1, 'unavailable', 1, 0)
  queue.recordOutcome(2, 'skipped', 2, 0)
  expect(queue.progress()).toMatchObject({ deferredCount: 1, failingSinceMs: 1 })
  expect(due(queue, 2)).toEqual([])
})

test.each(policies)(
  '%s that wait behind an earlier event of the same subject do not use up the queue’s capacity for other subjects',
  (_name, policy) => {
    const queue = createQueue('a'.repeat(20), policy)
    expect(due(queue, 1)).toEqual([1])
    expect(queue.capacity).toEqual(2 * policy.connectionsMax)
  },
)

test('a password reset does not wait for a deferred email about the same account', () => {
  expect(due(createQueue('aa', mailPolicy, 'account.password-forgotten'), 1)).toEqual([1, 2])
})

test('a rejected event is retried at once if it is queued again, or if a new event about the same subject arrives', () => {
  const queue = createQueue('a', mailPolicy)
  const event = { number: 1, subject: 'a', type: 'order.placed' }
  due(queue, 1)
  for (const wake of [() => queue.requeue(event), () => queue.enqueue([{ ...event, number: 2 }], 2)]) {
    queue.recordOutcome(1, 'rejected', 1, 0)
    expect(due(queue, 2)).toEqual([])
    wake()
    expect(due(queue, 2)).toEqual([1])
  }
})

/**
 * How many bad events come first, their outcome, how long each attempt takes, and when the good one must be
 * sent.
 */
const floods = [
  [600, 'rejected', 0, 30],
  [100, 'unavailable', 0, 110],
  [100, 'rejected', 30, 160],
  [100, 'unavailable', 30, 180],
] as const

test.each(policies.flatMap(([name, policy]) => floods.map((flood) => [name, ...flood, policy] as const)))(
  '%s: behind %i events whose attempts are %s after %i s, a new event is still sent within %i s, and checkpoints stay small',
  (_name, count, outcome, durationSeconds, limitSeconds, policy) => {
    const feed = new Feed(distinct(count + 1), policy)
    const queue = feed.resume()
    const endTimes = new Map<number, number>()
    for (let second = 1; !endTimes.has(count + 1); second += 1) {
      expect(second).toBeLessThanOrEqual(limitSeconds)
      for (let turn = 0; turn < 10 && !endTimes.has(count + 1); turn += 1) {
        for (const [number, endSecond] of endTimes)
          if (endSecond <= second && endTimes.delete(number))
            queue.recordOutcome(number, outcome, second * 1_000, 1)
        for (const number of due(feed.fill(queue), second * 1_000))
          endTimes.set(number, second + durationSeconds)
      }
      expect(endTimes.size).toBeLessThanOrEqual(40)
      expect(feed.checkpoint(queue)).toBeLessThan(deferredChangesMax)
    }
    expect(feed.resume().pendingCount).toBe(count + 1)
  },
)

test('if no checkpoint is saved, the queue stops sending before it has more changes than fit into one checkpoint', () => {
  const feed = new Feed(distinct(500))
  const queue = feed.resume()
  for (let turn = 0; turn < 100; turn += 1)
    for (const number of due(feed.fill(queue), 1)) queue.recordOutcome(number, 'rejected', 1, 1)
  expect(queue.capacity).toBe(0)
  expect(feed.checkpoint(queue)).toBeLessThan(deferredChangesMax)
  expect(due(queue, 1)).not.toEqual([])
})
