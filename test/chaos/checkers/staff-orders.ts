/**
 * Checks that each order, exchange and edit of staff applies once if it was acknowledged, and never if it was
 * refused (P4).
 */

import { toTokenStaff } from '../../../http/core/auth/roles.ts'
import { computeOrderId } from '../../../node/shop/orders/placing/checkout.ts'
import type { UserId } from '../../../node/util/ids.ts'
import type { BookedOrder } from '../../sim/checkers/books.ts'
import { combineOutcomes, type History, type Operation } from '../history.ts'
import type { Checker } from './violation.ts'

/** Returns the id of the order that the administrator token creates with an idempotency key. */
function getStaffOrder({ input }: Pick<Operation, 'input'>): string {
  return computeOrderId(`staff ${toTokenStaff(null).name}` as UserId, input.key ?? '')
}

/** Returns the ids of the orders and exchanges that staff have asked for. */
export function listStaffOrders({ operations }: History): string[] {
  return operations.filter(({ kind }) => kind === 'order.create').map(getStaffOrder)
}

/** Formats the variants and quantities of lines. */
export function formatUnits(
  lines: readonly { readonly variant: string; readonly quantity: number }[],
): string {
  return lines.map(({ variant, quantity }) => `${quantity} ${variant}`).join(', ')
}

function* checkCreations(history: History, orders: readonly BookedOrder[]): Generator<string> {
  const creations = history.operations.filter(({ kind }) => kind === 'order.create')
  for (const [id, operations] of Map.groupBy(creations, getStaffOrder)) {
    const attempts = operations.flatMap((operation) => operation.attempts)
    const outcome = combineOutcomes(attempts)
    if (outcome !== 'unknown' && orders.some((order) => order.id === id) !== (outcome === 'ok'))
      yield `the order ${id} of staff ${outcome === 'ok' ? 'is lost' : 'was always refused, and is placed'}`
    for (const { output, problem } of attempts)
      if (problem === 'key-reused' || (output.order?.id ?? id) !== id)
        yield `the key of order ${id} got ${problem ?? output.order?.id}`
  }
}

/**
 * An edit that changes nothing leaves no entry, so an acknowledged one must only have its lines in some
 * version of the order.
 */
function* checkEdits(history: History, { id, lines, history: entries }: BookedOrder): Generator<string> {
  const edits = history.operations.filter(({ kind, input }) => kind === 'order.edit' && input.order === id)
  const versions = [...entries.flatMap(({ previous }) => (previous ? [previous.lines] : [])), lines].map(
    formatUnits,
  )
  const unused: string[] = []
  for (const operations of Map.groupBy(edits, ({ input }) => `${input.key} ${input.what}`).values()) {
    const [outcome, units] = [
      combineOutcomes(operations.flatMap(({ attempts }) => attempts)),
      operations[0]!.input.what!,
    ]
    if (outcome === 'ok' && !versions.includes(units)) yield `the edit of order ${id} to ${units} is lost`
    if (outcome !== 'fail') unused.push(units)
  }
  for (const units of versions.slice(1))
    if (unused.includes(units)) unused.splice(unused.indexOf(units), 1)
    else yield `order ${id} was edited to ${units} more often than staff asked for it`
}

/** The checker of the requests of staff. */
export const staffOrders: Checker = {
  name: 'staff orders',
  check: (history) =>
    history.final('books').flatMap(({ books: { orders }, atMs }) => {
      const found = [
        ...checkCreations(history, orders),
        ...orders.flatMap((order) => [...checkEdits(history, order)]),
      ]
      return found.map((text) => ({ guarantee: 'P4', text, atMs }))
    }),
}
