/** Checks that the hoarder keeps no customer from buying (P23). `books.ts` checks the limit itself. */

import type { History, Operation } from '../history.ts'
import type { Checker } from './violation.ts'

/** Returns the orders of the hoarder, or those of the customers who want the same product. */
export function listOrdersOf({ operations }: History, who: 'hoarder' | 'customer'): Operation[] {
  return operations.filter(({ kind, process }) => kind === 'order.place' && process.startsWith(who))
}

/** The checker of P23. */
export const hoarding: Checker = {
  name: 'hoarding',
  check: (history) =>
    listOrdersOf(history, 'customer')
      .filter(({ last }) => last.problem === 'out-of-stock' || last.problem === 'unpaid-limit')
      .map(({ process, last, returnedMs }) => ({
        guarantee: 'P23',
        text: `${process} got ${last.problem} for the hoarded product`,
        atMs: returnedMs,
      })),
}
