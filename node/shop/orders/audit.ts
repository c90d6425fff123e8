import { diffValues, type Audited, fieldChange } from '#util/audit.ts'
import type { OrderId } from '#util/ids.ts'
import type { TransitionBody } from './changes/order-change.ts'
import { getCurrent } from './ledger/current.ts'
import { getRevision } from './ledger/history.ts'
import { listDocuments } from './ledger/invoicing.ts'
import { getLedger } from './ledger/ledger.ts'
import { getPublishedName } from './ledger/published.ts'
import type { OrderRows } from './orders-table.ts'
import { pickPersonalData } from './personal-data.ts'

/**
 * Records an order's current state for the audit log, and returns a function that describes what has changed
 * since. Without `verb`, the audited action is named after the first entry that the command adds to the
 * order's history.
 */
export function watchOrder(rows: OrderRows, id: OrderId, verb?: string): () => Audited[] {
  const read = () => {
    const order = rows.orders.get(id)
    if (order === null) return null
    const { status, holds, confirmBy, paymentMethod, isOnInvoice } = order
    const { lines, total } = getCurrent(order)
    const { paid, refunded, credited } = getLedger(order)
    const name = (amount: number) => (order.conversion ? `${amount} ${order.currency}` : amount)
    const money = {
      total: name(total),
      paid: paid ? name(paid) : null,
      refunded: refunded ? name(refunded) : null,
      credited: credited ? name(credited) : null,
    }
    const items = lines.map(({ title, quantity, unitPrice }) => ({
      name: title,
      quantity,
      unitPrice: name(unitPrice),
    }))
    const summary = {
      status,
      ...money,
      holds,
      confirmBy,
      paymentMethod,
      isOnInvoice,
      invoice: listDocuments(rows, order)[0],
      items,
    }
    const { contact, tracking, ...rest } = pickPersonalData(order)
    // Compare the shopper's free-form fields as whole JSON strings. A diff by key would put the keys, which
    // the shopper chose, into the audit log.
    const written = Object.entries(rest).map(([field, value]) => [field, JSON.stringify(value)] as const)
    const personal = { contact, tracking, ...Object.fromEntries(written), staffMetadata: order.staffMetadata }
    return { order, summary, personal }
  }
  const before = read()
  return () => {
    const after = read()
    if (after === null) return []
    const index = before ? getRevision(before.order) : 0
    const step = index < getRevision(after.order) ? getPublishedName(after.order, index) : undefined
    const changes = [
      ...diffValues(before?.summary, after.summary).filter(({ field }) => !field.endsWith('.name')),
      ...(before ? diffValues(before.personal, after.personal, 'all') : []),
    ]
    if (step === undefined && changes.length === 0 && verb !== 'payment-requested') return []
    const action = `order.${verb ?? (step === 'changed' ? 'updated' : step) ?? 'updated'}`
    return [{ action, subject: after.order.number ?? '', subjectId: id, changes }]
  }
}

/**
 * Like `watchOrder`, for the command `order.transition`. It adds a separate audit entry if staff overrode the
 * order's holds, or the limits of the stock or of the discount code.
 */
export function watchTransition(rows: OrderRows, body: TransitionBody): () => Audited[] {
  const { order: id, to, ignoreHolds = false, hasLeft = false, ignoreLimits = false } = body
  const isForced = to === 'shipped' && (ignoreHolds || hasLeft)
  const holds = isForced ? (rows.orders.get(id)?.holds ?? []) : []
  const describe = watchOrder(rows, id)
  return () =>
    describe().flatMap((entry) => {
      const changes = holds.map((hold) => fieldChange('holds', hold, null))
      return [
        ...(holds.length === 0 ? [] : [{ ...entry, action: 'order.hold-overridden', changes }]),
        ...(ignoreLimits ? [{ ...entry, action: 'order.limit-overridden', changes: [] }] : []),
        entry,
      ]
    })
}

/** Returns the `audit` of a command that changes the `order` in its body. See `watchOrder`. */
export function auditOrder(verb?: string) {
  return (rows: OrderRows, { order }: { readonly order: OrderId }) => watchOrder(rows, order, verb)
}
