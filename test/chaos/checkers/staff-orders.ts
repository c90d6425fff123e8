/**
 * Checks that each order, exchange and edit of staff applies once if it was acknowledged, and never if it was
 * refused (P4).
 */

import { toTokenStaff } from '../../../http/core/auth/roles.ts'
import { computeOrderId } from '../../../node/shop/orders/placing/checkout.ts'
import type { UserId } from '../../../node/util/ids.ts'
import type { BookedOrder } from '../../sim/checkers/books.ts'
import type { BookedLine } from '../../sim/checkers/units.ts'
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

/** Formats the units of each variant, as text that does not depend on how they are divided into lines. */
export function formatUnits(lines: readonly BookedLine[]): string {
  return [...Map.groupBy(lines, ({ variant }) => variant)]
    .map(([variant, own]) => ({ variant, units: own.reduce((sum, { quantity }) => sum + quantity, 0) }))
    .filter(({ units }) => units !== 0)
    .map(({ variant, units }) => `${units} ${variant}`)
    .sort()
    .join(', ')
}

/** Returns the units that an order has after each entry of its history, less those that are credited. */
function listVersions(order: BookedOrder): { readonly units: string; readonly isEdit: boolean }[] {
  const remaining = [...order.history.flatMap(({ previous }) => previous ?? []), order]
  let credited: BookedLine[] = []
  return order.history.map(({ status, by, keepsLines, credit }) => {
    const isEdit = status === 'edited'
    if (isEdit) remaining.shift()
    if (isEdit && keepsLines !== true) credited = []
    const { lines } = remaining[0]!
    for (const { line, quantity } of credit?.lines ?? [])
      credited.push({ variant: lines[line]?.variant ?? '', quantity: -quantity })
    return { units: formatUnits([...lines, ...credited]), isEdit: isEdit && by !== 'system' }
  })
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
 * An edit that changes nothing leaves no entry, so an acknowledged one must only have its units in some
 * version of the order.
 */
function* checkEdits(history: History, order: BookedOrder): Generator<string> {
  const { id } = order
  const edits = history.operations.filter(({ kind, input }) => kind === 'order.edit' && input.order === id)
  const versions = listVersions(order)
  const unused: string[] = []
  for (const operations of Map.groupBy(edits, ({ input }) => `${input.key} ${input.what}`).values()) {
    const outcome = combineOutcomes(operations.flatMap(({ attempts }) => attempts))
    const units = operations[0]!.input.what!
    if (outcome === 'ok' && !versions.some((version) => version.units === units))
      yield `the edit of order ${id} to ${units} is lost`
    if (outcome !== 'fail') unused.push(units)
  }
  for (const { units } of versions.filter(({ isEdit }) => isEdit))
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
