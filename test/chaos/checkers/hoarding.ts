/**
 * Checks that the hoarder gets no order above the limit, and keeps no customer from buying (P23). `books.ts`
 * checks the sum.
 */

import type { History, Operation } from '../history.ts'
import { unpaidUnitsMax } from '../workload/store-manager.ts'
import type { Checker, Violation } from './violation.ts'

/** Returns the orders of the hoarder, or those of the customers who want the same product. */
export function listOrdersOf({ operations }: History, who: 'hoarder' | 'customer'): Operation[] {
  return operations.filter(({ kind, process }) => kind === 'order.place' && process.startsWith(who))
}

function check(history: History): Violation[] {
  const refused = listOrdersOf(history, 'customer').filter(
    ({ last }) => last.problem === 'out-of-stock' || last.problem === 'unpaid-limit',
  )
  // Staff may pay or cancel such an order before the books are read.
  const tooLarge = listOrdersOf(history, 'hoarder').filter(
    ({ last, output }) => last.status === 201 && (output.order?.lines[0]?.quantity ?? 0) > unpaidUnitsMax,
  )
  return [...tooLarge, ...refused].map(({ process, input, last, returnedMs }) => ({
    guarantee: 'P23',
    text:
      `${process} got ${last.problem ?? last.status} ` +
      `for ${input.seen?.[0]?.quantity} of the hoarded product`,
    atMs: returnedMs,
  }))
}

/** The checker of P23. */
export const hoarding: Checker = { name: 'hoarding', check }
