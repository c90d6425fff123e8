/** What the void of a credit needs of the shop, and what it does to the documents. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { countDocuments, listDocuments } from '#node/shop/orders/ledger/invoicing.ts'
import { isOpenStatus, isSale, isUnpaid, getAmountDue, isRepricing } from '#node/shop/orders/ledger/ledger.ts'
import { repriceRestored } from '#node/shop/orders/ledger/repricing.ts'
import { withHistory, type Rejection } from '#node/shop/orders/ledger/state-machine.ts'
import { planEntryVoid } from '#node/shop/orders/ledger/voids.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import type { Plan, TransitionBody } from './order-change.ts'
import { findReissueProblem, reissueInvoice, checkRepricing } from './reissue.ts'
import { checkCustomer, checkLimits, reopen, restartDeadline, checkReopening } from './reopening.ts'

/** The planned void of a credit of an order. */
type CreditVoid = { readonly order: OrderRecord; readonly plan: Plan }

/** Returns an order as a void will leave it. */
function toVoided({ order, plan }: CreditVoid): OrderRecord {
  return withHistory(order, [...order.history, { status: 'voided', at: '', by: 'admin', ...plan }])
}

/** Returns why an order's customer, documents, stock or code don't allow voiding a credit, or null. */
function checkCreditVoid(tables: OrderRows, planned: CreditVoid, ignoreLimits = false): Rejection | null {
  const before = planned.order
  const after = toVoided(planned)
  const problem = findReissueProblem(tables, after)
  if (problem !== null) return { problem }
  if (!isOpenStatus(after.status)) return null
  const rejection = isOpenStatus(before.status) ? null : checkCustomer(tables, before)
  return rejection ?? (ignoreLimits ? null : checkLimits(tables, before, after))
}

/** Plans the void of the return for which an exchange was made, unless that is voided already. */
function planReturnVoid({ orders }: OrderRows, exchange: OrderRecord): CreditVoid | Rejection | null {
  const order = orders.read(exchange.exchangeFor!.order)
  const { entry, isVoided } = listExchanges(order).find((one) => one.order === exchange.id)!
  if (isVoided) return null
  const plan = planEntryVoid(entry, order)
  return 'problem' in plan ? plan : { order, plan }
}

/** Returns whether a plan voids a credit, and not a write-off. */
export function voidsCredit({ history }: OrderRecord, { voids }: Plan): boolean {
  return voids !== undefined && history[voids]!.credit !== undefined
}

/**
 * Checks a change that may give an order items back: a `reopened` order, or the void of a credit. Returns the
 * orders that it reprices, and the void that `follows` the cancellation of an exchange.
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
  if (voiding === null && to !== 'reopened') return { repriced: [] }
  const versions = voiding === null ? [] : [toVoided(voiding)]
  if (to === 'reopened' || to === 'cancelled')
    versions.push(withHistory(order, [...order.history, { status: to, at: '', by: 'admin' }]))
  const repriced = repriceRestored(tables.orders.read, versions)
  const rejection =
    voiding === null
      ? checkReopening(tables, order, versions[0]!, ignoreLimits)
      : checkCreditVoid(tables, voiding, ignoreLimits)
  return rejection ?? checkRepricing(tables, repriced) ?? { repriced, follows: plan.voidsReturn && voiding! }
}

/** Returns an order whose credit was just voided, with documents that no longer count it. */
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

/** Asks for the money of an exchange whose return was just voided, and for that of its own exchanges. */
export function billExchange(tables: OrderRows, id: OrderId, position: EntryPosition): void {
  const order = tables.orders.get(id)!
  for (const next of listExchanges(order)) if (!next.isVoided) billExchange(tables, next.order, position)
  if (!isUnpaid(order)) return
  const [invoice] = listDocuments(tables, order)
  const isOutdated = invoice !== undefined && tables.invoices.get(invoice)!.amountDue !== getAmountDue(order)
  if (isOutdated && findReissueProblem(tables, order) === null) reissueInvoice(tables, order, position)
  // The e-mail about a repricing asks for the money too.
  if (order.holds === undefined && !isRepricing(order.history.at(-1)!))
    tables.orders.appendEvent(order, 'payment-requested')
}
