/** The commands with which staff create, edit and exchange orders. A refused one changes nothing. */

import { z } from 'zod'
import type { EntryPosition } from '../../core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '../../core/log/outcome.ts'
import { command, failed, succeeded } from '../../core/module.ts'
import { omitUndefined, orderIdSchema, text } from '../../util/id-schemas.ts'
import { createGuestId, type LogIndex, type OrderId } from '../../util/ids.ts'
import { appendEntry, completeIfReady, update } from '../orders/apply-change.ts'
import { insert, orderChanged, toCustomer } from '../orders/apply.ts'
import { resultByReference } from '../orders/commands.ts'
import { planFulfillment } from '../orders/fulfillment.ts'
import { listDocuments } from '../orders/invoicing.ts'
import { getExpectedLedger, isOpenStatus } from '../orders/ledger.ts'
import { transitionBody } from '../orders/order-change.ts'
import { omitPersonalData, type OrderItems, type OrderRecord } from '../orders/order.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { reissueInvoice } from '../orders/reissue.ts'
import { restartDeadline } from '../orders/reopening.ts'
import { getOrderAtRevision, toErrorData, withHistory, withItems } from '../orders/state-machine.ts'
import { hasRates } from '../quotes/checkout-settings.ts'
import { draftSchema, type Draft } from './draft.ts'
import { planDraft, type DraftPlan, type Subject } from './plan.ts'
import { findRequestProblem } from './problems.ts'

/** `hash` identifies the request, so that a retry finds what its first attempt has done. */
const editBody = z.object({ draft: draftSchema, hash: text().max(64), by: transitionBody.shape.by })
const createBody = editBody.extend({ id: orderIdSchema })

type Outcome = ApplyOutcome<OrderRecord>

/** Returns a draft with its order and its customer, or null if that order is unknown. A new customer is a guest without a session. */
export function loadSubject(tables: OrderRows, draft: Draft, id?: OrderId): Subject | null {
  const named = draft.edit ?? draft.exchange
  const base = named === undefined ? null : tables.orders.get(named.order)
  if (base !== null) return { draft, base, user: base.user, contact: base.contact }
  const user = createGuestId(tables.clusterTimeMs(), Buffer.from(id?.slice(1) ?? '', 'hex'))
  return named === undefined ? { draft, base, user, contact: draft.contact } : null
}

/** Runs `apply` with the plan of a draft, unless the draft is refused. */
function applyDraft(
  tables: OrderRows,
  subject: Subject | null,
  { atMs }: EntryPosition,
  apply: (subject: Subject, plan: DraftPlan) => Outcome,
): Outcome {
  if (subject === null) return failed('not-found', 'no such order')
  const { draft, base } = subject
  const { revision } = draft.edit ?? draft.exchange ?? {}
  const status = base?.status ?? 'pending'
  if (revision !== undefined && revision !== base?.history.length)
    return failed('precondition-failed', 'the order has changed since', { status })
  const plan = planDraft(tables, subject, formatInstant(atMs))
  if (plan.rejection !== null)
    return failed('conflict', plan.rejection.problem, toErrorData(plan.rejection, status))
  if ((draft.total ?? plan.quote.total) !== plan.quote.total)
    return failed('total-changed', 'the total has changed')
  return apply(subject, plan)
}

/** Returns the items of a plan. Call it before they take their stock. Units that the edited order has stay on backorder as they were. */
function toItems(tables: OrderRows, { lines, quote, origins }: DraftPlan, edited?: OrderRecord): OrderItems {
  const olds = origins.map((origin) => edited?.lines[origin])
  const added = lines.map((line, index) => {
    return { ...line, quantity: Math.max(0, line.quantity - (olds[index]?.quantity ?? 0)) }
  })
  const planned = planFulfillment(tables, added)
  const isPlain = !hasRates(tables.pricing.settings().value) && !quote.discountCode && !quote.shippingMethod
  return {
    ...planned,
    lines: planned.lines.map(({ backordered: late = 0, ...line }, index) => {
      const [{ quantity }, old] = [lines[index]!, olds[index]]
      const backordered = late + (old?.backordered ?? 0) - Math.max(0, (old?.quantity ?? 0) - quantity)
      return { ...line, quantity, ...(backordered > 0 && { backordered }) }
    }),
    total: quote.total,
    ...(!isPlain && { quote }),
  }
}

/** Moves the stock of a plan, and counts its code instead of the one that the order has had. */
function reserve(tables: OrderRows, order: OrderRecord, plan: DraftPlan, index: LogIndex): void {
  const { stock, discounts } = tables
  for (const [variant, units] of plan.units) if (units !== 0) stock.add(variant, -units, index)
  const [held, code] = [order.quote?.discountCode, plan.quote.discountCode]
  if (held?.id === code?.id) return
  if (held) discounts.release(held, order.id)
  if (code === null) return
  discounts.use(
    code,
    order.id,
    discounts.get(code.code)!.isOncePerCustomer ? toCustomer(tables, order) : null,
  )
  // Staff vouch for the e-mail address.
  discounts.confirm(order.id)
}

/** Returns the metadata of a draft's lines, or undefined if none has any. */
function toLineMetadata({ draft, base }: Subject, { origins }: DraftPlan): OrderRecord['lineMetadata'] {
  const list = draft.lines.map(({ variant, metadata }, index) => {
    const returned = draft.exchange?.lines?.find(({ line }) => base?.lines[line]?.variant === variant)
    return metadata ?? base?.lineMetadata?.[returned?.line ?? origins[index]!] ?? null
  })
  return list.some(Boolean) ? list : undefined
}

function toNewOrder(
  tables: OrderRows,
  { id, hash, by: name }: z.infer<typeof createBody>,
  { draft, base, user, contact }: Subject,
  items: OrderItems,
  atMs: number,
): OrderRecord {
  const at = formatInstant(atMs)
  const entry = { at, by: 'admin', ...omitUndefined({ name }) } as const
  return {
    id,
    number: tables.orders.nextNumber(),
    user,
    status: 'placed',
    bodyHash: hash,
    currency: tables.currency.code() ?? 'USD',
    ...items,
    catalogVersion: tables.versions.current().version,
    createdAt: at,
    placedAt: at,
    history: [
      { ...entry, status: 'pending' },
      { ...entry, status: 'placed' },
    ],
    ...omitUndefined({
      contact,
      note: draft.note,
      staffMetadata: draft.metadata,
      paymentMethod: items.total > 0 ? draft.paymentMethod : undefined,
    }),
    ...(base !== null && { exchangeFor: { order: base.id, number: base.number! } }),
  }
}

/** Credits the returned items, and returns the exchange with as much of their money as it needs. */
function payByReturn(
  tables: OrderRows,
  order: OrderRecord,
  { draft, base }: Subject,
  { credit }: DraftPlan,
  position: EntryPosition,
): OrderRecord {
  const amount = Math.min(order.total, credit!.total - getExpectedLedger(base!).balance)
  const { status: _status, ...entry } = order.history.at(-1)!
  const exchange = { order: order.id, number: order.number! }
  const money = amount > 0 ? ({ status: 'refunded', amount } as const) : ({ status: 'credited' } as const)
  const isReturn = isOpenStatus(base!.status) || undefined
  const goods = { credit, ...omitUndefined({ restock: draft.exchange!.restock, isReturn }) }
  appendEntry(tables, base!, { ...entry, ...money, ...goods, exchange }, position)
  if (amount <= 0) return order
  return withHistory(order, [
    ...order.history,
    { ...entry, status: 'paid', amount, exchange: order.exchangeFor },
  ])
}

/** Creates an order, or an exchange. It is idempotent per order id, forever. */
export const createOrder = command('order.create', {
  level: 1,
  body: createBody,
  apply(tables: OrderRows, body, position): Outcome {
    const known = tables.orders.get(body.id)
    if (known?.bodyHash === body.hash) return succeeded(omitPersonalData(known))
    if (known !== null)
      return failed('key-reused', 'this Idempotency-Key was used for another order', { order: known.id })
    const draft = { ...body.draft, edit: undefined }
    return applyDraft(tables, loadSubject(tables, draft, body.id), position, (subject, plan) => {
      const items = {
        ...toItems(tables, plan),
        ...omitUndefined({ lineMetadata: toLineMetadata(subject, plan) }),
      }
      const placed = toNewOrder(tables, body, subject, items, position.atMs)
      const settled = subject.base === null ? placed : payByReturn(tables, placed, subject, plan, position)
      const order = restartDeadline(tables, settled, position.atMs)
      // The confirmation must not ask for money that the return has paid.
      insert(tables, order, position.index, [])
      reserve(tables, { ...order, quote: undefined }, plan, position.index)
      if (settled === placed) completeIfReady(tables, order, position)
      else update(tables, placed, order, position)
      const stored = tables.orders.get(order.id)!
      return succeeded(omitPersonalData(stored), orderChanged(stored))
    })
  },
  ...resultByReference,
})

function pickItems({ lines, requiresShipping, total, quote }: OrderRecord): OrderItems {
  return { lines, total, ...omitUndefined({ requiresShipping, quote }) }
}

function isUnchanged(
  before: OrderRecord,
  { lines, quote, units }: DraftPlan,
  lineMetadata: OrderRecord['lineMetadata'],
): boolean {
  const describe = (items: Pick<OrderRecord, 'lines' | 'total' | 'quote' | 'lineMetadata'>): string =>
    JSON.stringify([
      items.lines.map(({ variant, quantity, unitPrice }) => [variant, quantity, unitPrice]),
      [items.total, items.quote?.discountCode?.id, items.quote?.shippingMethod?.name, items.lineMetadata],
    ])
  const isStockSame = units.values().every((count) => count === 0)
  return isStockSame && describe(before) === describe({ lines, total: quote.total, quote, lineMetadata })
}

function applyEdit(
  tables: OrderRows,
  { hash: reference, by: name, draft }: z.infer<typeof editBody>,
  subject: Subject,
  plan: DraftPlan,
  position: EntryPosition,
): Outcome {
  const [before, lineMetadata] = [subject.base!, toLineMetadata(subject, plan)]
  if (isUnchanged(before, plan, lineMetadata)) return succeeded(omitPersonalData(before))
  const entry = { status: 'edited', at: formatInstant(position.atMs), by: 'admin', reference } as const
  const history = [
    ...before.history,
    { ...entry, ...omitUndefined({ name, credit: plan.credit }), previous: pickItems(before) },
  ]
  const {
    payBy,
    paymentMethod = draft.paymentMethod,
    ...rest
  } = withItems(before, toItems(tables, plan, before))
  const terms = rest.total === 0 ? {} : omitUndefined({ payBy, paymentMethod })
  const edited = withHistory({ ...rest, ...terms, lineMetadata }, history)
  tables.orders.setMetadata(edited)
  reserve(tables, before, plan, position.index)
  // Staff have decided what the order takes, so it no longer counts toward its client's limits.
  tables.unpaid.delete(before.id)
  if (edited.total === 0) tables.deadlines.delete(before.id)
  const after = listDocuments(tables, before).length > 0 ? reissueInvoice(tables, edited, position) : edited
  // `reserve` has moved the stock, so only the status may differ.
  return update(tables, { ...after, status: before.status }, after, position)
}

/** Replaces the items of an order that has not shipped, and its invoice. It is idempotent per `hash`, forever. */
export const editOrder = command('order.edit', {
  level: 1,
  body: editBody,
  apply(tables: OrderRows, body, position): Outcome {
    const draft = { ...body.draft, exchange: undefined }
    const subject = draft.edit === undefined ? null : loadSubject(tables, draft)
    const history = subject?.base?.history ?? []
    const known = history.findIndex(({ status, reference }) => status === 'edited' && reference === body.hash)
    if (known >= 0) return succeeded(getOrderAtRevision(subject!.base!, known + 1))
    return applyDraft(tables, subject, position, (found, plan) =>
      applyEdit(tables, body, found, plan, position),
    )
  },
  ...resultByReference,
})

/** Publishes `order.payment-requested`, whose e-mail has the link to pay. */
export const requestPayment = command('order.request-payment', {
  level: 1,
  body: z.object({ order: orderIdSchema }),
  apply({ orders }: OrderRows, body): ApplyOutcome<null> {
    const order = orders.get(body.order)
    if (order === null) return failed('not-found', 'no such order')
    const problem = findRequestProblem(order)
    if (problem !== null) return failed('conflict', problem, { status: order.status })
    orders.appendEvent(order, 'payment-requested')
    return succeeded(null)
  },
})
