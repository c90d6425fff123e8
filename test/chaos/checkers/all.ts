import type { History } from '#test/chaos/history.ts'
import { Timeline } from '#test/chaos/timeline.ts'
import { access } from './access.ts'
import { availability } from './availability.ts'
import { cards } from './cards.ts'
import { carts } from './carts.ts'
import { catalog } from './catalog.ts'
import { eventConsumers } from './event-consumers.ts'
import { images } from './images.ts'
import { mail } from './mail.ts'
import { nodes } from './nodes.ts'
import { orders } from './orders.ts'
import { payments } from './payments.ts'
import { sales } from './sales.ts'
import { scenarios } from './scenarios.ts'
import { stock } from './stock.ts'
import { timelines } from './timelines.ts'
import type { Checker, Violation } from './violation.ts'

const checkers: readonly Checker[] = [
  nodes,
  catalog,
  orders,
  sales,
  stock,
  payments,
  cards,
  mail,
  carts,
  access,
  availability,
  eventConsumers,
  images,
  timelines,
  scenarios,
]

/** Runs all checkers, and returns their violations in chronological order. */
export function checkHistory(history: History): Violation[] {
  const timeline = new Timeline(history)
  return checkers.flatMap(({ check }) => check(history, timeline)).sort((a, b) => a.atMs - b.atMs)
}
