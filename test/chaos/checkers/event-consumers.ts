/**
 * Checks that the feed reader and the webhook receiver got exactly the shop's order events, in order (P11).
 */

import type { ReceivedEvent, History } from '#test/chaos/history.ts'
import { finalOrders } from './orders.ts'
import type { Checker, Violation } from './violation.ts'

/** Returns ordering violations. The feed is totally ordered, but webhooks are ordered only per shop order. */
function findReorderings(consumer: string, received: readonly ReceivedEvent[]): string[] {
  const newest = new Map<string, number>()
  return received.flatMap(({ id, order }) => {
    const line = consumer === 'reader' ? 'all' : order
    const before = newest.get(line) ?? 0
    newest.set(line, id)
    return id > before ? [] : [`the ${consumer} received event ${id} after ${before}`]
  })
}

function checkConsumer(history: History, consumer: string, received: readonly ReceivedEvent[]): string[] {
  const orders = finalOrders(history)
  const known = new Map(received.map(({ order, status }) => [order, status]))
  const unknownIds = [...known.keys()].filter((id) => !orders.has(id))
  const unlike = [...orders.values()].filter(({ id, status }) => known.get(id) !== status)
  return [
    ...findReorderings(consumer, received),
    ...unknownIds.map((id) => `the ${consumer} received order ${id}, which does not exist`),
    ...unlike.map(
      ({ id, status }) => `order ${id} is ${status}, and the ${consumer} knows it as ${known.get(id)}`,
    ),
  ]
}

function check(history: History): Violation[] {
  return history.final('program').flatMap(({ program: consumer, received, atMs }) => {
    const found = checkConsumer(history, consumer, received)
    return found.map((text) => ({ guarantee: 'P11', text, atMs }))
  })
}

export const eventConsumers: Checker = { name: 'programs', check }
