/**
 * Checks and applies the voiding of a credit. Voiding undoes a credit that staff recorded, so the order gets
 * its items back. That may need stock and the discount code, and changes the order's invoice.
 */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { listEvents, getLatest } from '#node/shop/orders/ledger/events.ts'
import { listExchanges, listRelated, withVersions } from '#node/shop/orders/ledger/exchanges.ts'
import { countDocuments, listDocuments } from '#node/shop/orders/ledger/invoicing.ts'
import { isOpenStatus, isSale, isUnpaid, getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import { repriceRestored } from '#node/shop/orders/ledger/repricing.ts'
import { withEntry, toEntry } from '#node/shop/orders/ledger/state-machine.ts'
import { planEntryVoid } from '#node/shop/orders/ledger/voids.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { listUnshippedLines, pickLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { listSurplusGifts } from '#node/shop/orders/shipments/gifts.ts'
import { toStockUnits } from '#node/shop/orders/stock/order-units.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import type { StockUnits } from '#node/shop/stock/units.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { createEntry } from './entries.ts'
import type { Rejection, Plan, TransitionBody } from './order-change.ts'
import { findReissueProblem, reissueInvoice, checkRepricing } from './reissue.ts'
import { checkCustomer, checkLimits, reopen, restartDeadline, checkReopening } from './reopening.ts'

/** An order, and the plan that voids one of its credits. */
type CreditVoid = { readonly order: OrderRecord; readonly plan: Plan }

/** Returns the order as it will be after the planned void. */
function toVoided({ order, plan }: CreditVoid): OrderRecord {
  return withEntry(order, toEntry({ to: 'voided' }, plan))
}

/**
 * Returns why a credit can't be voided, or null. The invoice must be reissuable, and the units that the
 * credit has restocked must still be in stock. If the order becomes open again, it also needs a customer and
 * its discount code.
 */
function checkCreditVoid(
  tables: OrderRows,
  planned: CreditVoid,
  released: readonly StockUnits[],
  ignoreLimits = false,
): Rejection | null {
  const before = planned.order
  const after = toVoided(planned)
  const problem = findReissueProblem(tables, after)
  if (problem !== null) return { problem }
  const isReopened = isOpenStatus(after.status) && !isOpenStatus(before.status)
  const rejection = isReopened ? checkCustomer(tables, before) : null
  return rejection ?? (ignoreLimits ? null : checkLimits(tables, before, after, released))
}

/**
 * Plans to void the credit that the original order got for the items returned in an `exchange`. Returns null
 * if that credit is already voided.
 */
function planReturnVoid({ orders }: OrderRows, exchange: OrderRecord): CreditVoid | Rejection | null {
  const order = orders.read(exchange.exchangeFor!.order)
  const { entry, isVoided } = listExchanges(order).find((item) => item.order === exchange.id)!
  if (isVoided) return null
  const plan = planEntryVoid(entry, order)
  return 'problem' in plan ? plan : { order, plan }
}

/** Returns whether a plan voids a credit, and not a write-off. */
export function voidsCredit(order: OrderRecord, { voids }: Plan): boolean {
  return voids !== undefined && 'credit' in listEvents(order)[voids]!
}

/**
 * Checks a change that may give an order its items back: reopening the order, or voiding a credit. Returns a
 * rejection, or the orders whose prices change as a result.
 *
 * If the change cancels an exchange with `voidsReturn`, the original order's credit for the returned items
 * must be voided too. `follows` is then the plan for that second change.
 */
export function planRestoring(
  tables: OrderRows,
  order: OrderRecord,
  change: TransitionBody,
  plan: Plan,
): Rejection | { repriced: OrderRecord[]; follows?: CreditVoid | undefined } {
  const { to, ignoreLimits } = change
  const voiding = plan.voidsReturn
    ? planReturnVoid(tables, order)
    : voidsCredit(order, plan)
      ? { order, plan }
      : null
  if (voiding !== null && 'problem' in voiding) return voiding
  if (voiding === null && to !== 'reopened') {
    // Voiding the arrival of a return takes its units from stock again, but changes no price.
    const isLimited = to === 'voided' && !ignoreLimits
    return (isLimited ? checkLimits(tables, order, toVoided({ order, plan })) : null) ?? { repriced: [] }
  }
  const versions = voiding === null ? [] : [toVoided(voiding)]
  if (to === 'reopened' || to === 'cancelled') versions.push(withEntry(order, createEntry(to, {}, 0)))
  const repriced = repriceRestored(tables.orders.read, versions)
  // Undoing an exchange frees its units, such as a sold-out gift that goes back to the original order.
  const related = listRelated(withVersions(tables.orders.read, versions), versions[0]!)
  const released = [
    ...(plan.voidsReturn && change.restock !== false
      ? toStockUnits(getStore(order), listUnshippedLines(order))
      : []),
    ...listSurplusGifts(related).flatMap((one) =>
      toStockUnits(getStore(one.order), pickLines(one.order, one.lines)),
    ),
  ]
  const rejection =
    voiding === null
      ? checkReopening(tables, order, versions[0]!, ignoreLimits)
      : checkCreditVoid(tables, voiding, released, ignoreLimits)
  return rejection ?? checkRepricing(tables, repriced) ?? { repriced, follows: plan.voidsReturn && voiding! }
}

/**
 * Updates an order whose credit was just voided, and returns it. If the credit had ended the order, the order
 * is reopened. Otherwise any invoice is reissued without the credit.
 */
export function restoreCredited(
  tables: OrderRows,
  before: OrderRecord,
  after: OrderRecord,
  position: EntryPosition,
): OrderRecord {
  if (!isSale(before.status)) return restartDeadline(tables, reopen(tables, before, after), position.atMs)
  if (listDocuments(tables, before).length > 0) return reissueInvoice(tables, after, position)
  const withheldDocuments = after.withheldDocuments?.filter((one) => one < countDocuments(after))
  return { ...after, ...omitUndefined({ withheldDocuments }) }
}

/**
 * Asks the customer to pay for an exchange, because the return that paid for it was just voided. It reissues
 * an outdated invoice, and requests the payment by email. The same is done for any exchanges of this
 * exchange.
 */
export function billExchange(tables: OrderRows, id: OrderId, position: EntryPosition): void {
  const order = tables.orders.get(id)!
  for (const next of listExchanges(order)) if (!next.isVoided) billExchange(tables, next.order, position)
  if (!isUnpaid(order)) return
  const [invoice] = listDocuments(tables, order)
  const isOutdated = invoice !== undefined && tables.invoices.get(invoice)!.amountDue !== getAmountDue(order)
  if (isOutdated && findReissueProblem(tables, order) === null) reissueInvoice(tables, order, position)
  // Send no request if the order is on hold, or was just repriced. The email about a repricing already asks
  // for the amount due.
  if (order.holds === undefined && getLatest(order).kind !== 'repriced')
    tables.orders.appendEvent(order, 'payment-requested')
}
