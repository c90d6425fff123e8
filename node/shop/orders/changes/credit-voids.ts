/** What the void of a credit needs of the shop, and what it does to the documents. */

import type { EntryPosition } from '../../../core/log/commands.ts'
import { omitUndefined } from '../../../util/id-schemas.ts'
import type { OrderId } from '../../../util/ids.ts'
import { withValues } from '../../../util/message.ts'
import { listExchanges, listRelated, withVersions } from '../ledger/exchanges.ts'
import { countDocuments, listDocuments } from '../ledger/invoicing.ts'
import { isOpenStatus, isSale, isUnpaid, omitVoided } from '../ledger/ledger.ts'
import { findExceededCode } from '../ledger/shared-code.ts'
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
  const [invoice] = listDocuments(tables, before)
  const problem = invoice === undefined ? null : findReissueProblem(tables, after, invoice)
  if (problem !== null) return { problem }
  if (!isOpenStatus(after.status)) return null
  const rejection = isOpenStatus(before.status) ? null : checkCustomer(tables, before)
  return rejection ?? (ignoreLimits ? null : checkLimits(tables, before, after))
}

/**
 * Plans the voids that go with a change which takes back the return of an exchange: that return, unless the
 * change voids it itself, and the parts of the code that the exchange has passed on to other orders.
 */
export function planFurtherVoids(
  tables: OrderRows,
  changed: OrderRecord,
  { voids = -1, voidsReturn }: Plan,
): CreditVoid[] | Rejection {
  const id = voidsReturn ? changed.id : changed.history[voids]?.exchange?.order
  if (id === undefined) return []
  const planned: CreditVoid[] = []
  for (const order of listRelated((one) => tables.orders.get(one)!, changed)) {
    const index = omitVoided(order.history).findIndex(
      ({ credit, exchange }) => credit !== undefined && (exchange?.order ?? credit.discountFrom) === id,
    )
    if (index < 0 || order.id === changed.id) continue
    const plan = planEntryVoid(index, order)
    if (!('problem' in plan)) planned.push({ order, plan })
    else if (order.id === changed.exchangeFor?.order && voidsReturn) return plan
  }
  return planned
}

/** Returns why an order's code does not allow these versions of it and its exchanges, or null. */
export function checkCodeAmount({ orders }: OrderRows, versions: readonly OrderRecord[]): Rejection | null {
  const read = (id: OrderId): OrderRecord => orders.get(id)!
  const after = withVersions(read, versions)
  const code = versions.map((order) => findExceededCode(read, after, order)).find(Boolean)?.code
  if (code === undefined) return null
  return {
    problem: withValues(
      'the code {code} would give more than its amount; create a new order for these items instead',
      { code },
    ),
  }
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
  // Its invoice says that it is paid.
  const [invoice] = listDocuments(tables, order)
  if (invoice !== undefined && findReissueProblem(tables, order, invoice) === null)
    reissueInvoice(tables, order, position)
  if (order.holds === undefined) tables.orders.appendEvent(order, 'payment-requested')
}
