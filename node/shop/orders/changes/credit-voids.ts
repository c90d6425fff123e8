/** What the void of a credit needs of the shop, and what it does to the documents. */

import type { EntryPosition } from '../../../core/log/commands.ts'
import { omitUndefined } from '../../../util/id-schemas.ts'
import type { OrderId } from '../../../util/ids.ts'
import { listExchanges } from '../ledger/exchanges.ts'
import { countDocuments, listDocuments } from '../ledger/invoicing.ts'
import { isOpenStatus, isSale, isUnpaid, getAmountDue } from '../ledger/ledger.ts'
import { withHistory, type Rejection } from '../ledger/state-machine.ts'
import { planEntryVoid } from '../ledger/voids.ts'
import type { OrderRecord } from '../order.ts'
import type { OrderRows } from '../orders-table.ts'
import type { Plan } from './order-change.ts'
import { findReissueProblem, reissueInvoice } from './reissue.ts'
import { checkCustomer, checkLimits, reopen, restartDeadline } from './reopening.ts'

/** The planned void of a credit of an order. */
export type CreditVoid = { readonly order: OrderRecord; readonly plan: Plan }

/** Returns an order as a void will leave it. */
export function toVoided({ order, plan }: CreditVoid): OrderRecord {
  return withHistory(order, [...order.history, { status: 'voided', at: '', by: 'admin', ...plan }])
}

/** Returns why an order's customer, documents, stock or code don't allow voiding a credit, or null. */
export function checkCreditVoid(
  tables: OrderRows,
  planned: CreditVoid,
  ignoreLimits = false,
): Rejection | null {
  const before = planned.order
  const after = toVoided(planned)
  const problem = findReissueProblem(tables, after)
  if (problem !== null) return { problem }
  if (!isOpenStatus(after.status)) return null
  const rejection = isOpenStatus(before.status) ? null : checkCustomer(tables, before)
  return rejection ?? (ignoreLimits ? null : checkLimits(tables, before, after))
}

/** Plans the void of the return for which an exchange was made, unless that is voided already. */
export function planReturnVoid({ orders }: OrderRows, exchange: OrderRecord): CreditVoid | Rejection | null {
  const order = orders.read(exchange.exchangeFor!.order)
  const { entry, isVoided } = listExchanges(order).find((one) => one.order === exchange.id)!
  if (isVoided) return null
  const plan = planEntryVoid(entry, order)
  return 'problem' in plan ? plan : { order, plan }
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
  if (order.holds === undefined) tables.orders.appendEvent(order, 'payment-requested')
}
