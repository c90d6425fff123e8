// @module-tag quick

import { describe, expect, test } from 'vitest'
import { planOutbox, sendsInFlightMax, type OutboxEntry } from '#node/shop/orders/placing/outbox-plan.ts'
import { orderId } from '#test/fixtures/stores.ts'
import { defaultBackoff, backoffMs } from '#util/timing.ts'

const nowMs = 1_000

function entry(number: number, stage: OutboxEntry['stage'], more: Partial<OutboxEntry> = {}): OutboxEntry {
  return { order: orderId(number), stage, dueAtMs: 0, urgent: false, ...more }
}

describe('planOutbox', () => {
  test('an empty outbox has nothing to do', () => {
    expect(planOutbox([], nowMs)).toEqual({ send: [], complete: [], wakeAtMs: null })
  })

  test('proposes due orders, finishes committed ones, and skips the rest', () => {
    const plan = planOutbox(
      [
        entry(2, 'open'),
        entry(3, 'proposing'),
        entry(4, 'committed'),
        entry(5, 'completing'),
        entry(6, 'open', { dueAtMs: nowMs }),
      ],
      nowMs,
    )
    expect(plan).toEqual({ send: [orderId(2), orderId(6)], complete: [orderId(4)], wakeAtMs: null })
  })

  test('the outbox wakes up when the earliest retry is due', () => {
    const waiting = [
      entry(1, 'open', { dueAtMs: nowMs + 500 }),
      entry(2, 'committed', { dueAtMs: nowMs + 200 }),
      entry(3, 'proposing', { dueAtMs: nowMs + 1 }),
    ]
    expect(planOutbox(waiting, nowMs)).toEqual({ send: [], complete: [], wakeAtMs: nowMs + 200 })
  })

  test('orders for which a request is waiting are proposed before older orders', () => {
    const plan = planOutbox([entry(1, 'open'), entry(2, 'open', { urgent: true }), entry(3, 'open')], nowMs)
    expect(plan.send).toEqual([orderId(2), orderId(1), orderId(3)])
  })

  test('the number of proposals in flight is limited', () => {
    const underWay = Array.from({ length: sendsInFlightMax - 2 }, (_, index) => entry(index, 'proposing'))
    const open = Array.from({ length: 5 }, (_, index) => entry(1_000 + index, 'open'))
    expect(planOutbox([...underWay, ...open], nowMs).send).toHaveLength(2)
    const full = Array.from({ length: sendsInFlightMax }, (_, index) => entry(index, 'proposing'))
    expect(planOutbox([...full, ...open], nowMs).send).toEqual([])
  })
})

test('the backoff doubles from its minimum to its maximum, with 50% jitter', () => {
  expect(backoffMs(1, 0)).toBe(defaultBackoff.minMs / 2)
  expect(backoffMs(1, 1)).toBe(defaultBackoff.minMs)
  expect(backoffMs(3, 1)).toBe(defaultBackoff.minMs * 4)
  expect(backoffMs(1_000_000, 1)).toBe(defaultBackoff.maxMs)
  expect(backoffMs(0, 1)).toBe(defaultBackoff.minMs)
})
