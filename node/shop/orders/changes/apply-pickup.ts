import type { EntryPosition } from '#node/core/log/commands.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { awaitsPickup, isCollected } from '#node/shop/orders/shipments/fulfillment.ts'
import { createEntry } from './entries.ts'
import type { TransitionBody } from './order-change.ts'
import { checkRevision, noSuchOrder, reject, toOutcome, type Changed } from './outcome.ts'
import { storeChange } from './store-change.ts'

/**
 * Records that the customer has collected all that is ready for pickup. That has already happened, so neither
 * a hold nor an amount due prevents it. Repeating the command has no effect until more is ready.
 */
export function applyPickup(
  tables: OrderRows,
  body: Pick<TransitionBody, 'order' | 'by' | 'revision'>,
  position: EntryPosition,
): Changed {
  const before = tables.orders.get(body.order)
  if (before === null) return noSuchOrder
  if (!awaitsPickup(before))
    return isCollected(before)
      ? toOutcome(before, null)
      : reject({ problem: 'the order has nothing that is ready for pickup' }, before)
  const outdated = checkRevision(before, body.revision)
  if (outdated !== null) return outdated
  const entry = createEntry('collected', body, position.atMs)
  const stored = storeChange(tables, before, withEntry(before, entry), position)
  return toOutcome(stored, stored)
}
