/** The commands with which staff create, edit and exchange orders. A refused command changes nothing. */

import { z } from 'zod'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { command, failed, succeeded } from '#node/core/module.ts'
import { isFurther } from '#node/shop/currency/conversion.ts'
import { auditOrder, watchOrder } from '#node/shop/orders/audit.ts'
import { createEntry } from '#node/shop/orders/changes/entries.ts'
import { transitionBody, type Plan } from '#node/shop/orders/changes/order-change.ts'
import { noSuchOrder, reject, checkRevision, type Changed } from '#node/shop/orders/changes/outcome.ts'
import { findReissueProblem, reissueInvoice } from '#node/shop/orders/changes/reissue.ts'
import {
  settleExchanges,
  update,
  settleAhead,
  withRepricing,
} from '#node/shop/orders/changes/related-orders.ts'
import { restartDeadline } from '#node/shop/orders/changes/reopening.ts'
import { checkSettlement, withSettlement } from '#node/shop/orders/changes/settlement.ts'
import { completeIfReady, storeChange } from '#node/shop/orders/changes/store-change.ts'
import { resultByReference } from '#node/shop/orders/commands.ts'
import { withCustomerTexts } from '#node/shop/orders/customer-texts.ts'
import { listEventsOf, getLatest } from '#node/shop/orders/ledger/events.ts'
import { planOffsets, withVersions } from '#node/shop/orders/ledger/exchanges.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { hasHold, withHold } from '#node/shop/orders/ledger/holds.ts'
import { listDocuments } from '#node/shop/orders/ledger/invoicing.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import {
  getOrderAtRevision,
  toErrorData,
  withItems,
  pickItems,
  withEntry,
} from '#node/shop/orders/ledger/state-machine.ts'
import { splitMetadata } from '#node/shop/orders/metadata.ts'
import { assignDebtor, findOnInvoiceProblem } from '#node/shop/orders/on-invoice/credit-limit.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { OrderItems } from '#node/shop/orders/parts.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { insert, reportChange } from '#node/shop/orders/placing/insert.ts'
import { toCustomer } from '#node/shop/orders/placing/pricing.ts'
import { withAwaited } from '#node/shop/orders/shipments/returns.ts'
import { omitUndefined, orderIdSchema, text } from '#util/id-schemas.ts'
import { createGuestId, type LogIndex, type OrderId } from '#util/ids.ts'
import { draftSchema, type Draft, type Subject } from './draft.ts'
import { planDraft, type DraftPlan } from './plan.ts'
import { toStoredItems } from './pricing.ts'
import { findMethodProblem, findRequestProblem } from './problems.ts'

/**
 * The body of `order.edit`. `hash` identifies the request, so that a retry returns the result of the first
 * attempt.
 */
const editBody = z.object({ draft: draftSchema, hash: text().max(64), by: transitionBody.shape.by })
const createBody = editBody.extend({ id: orderIdSchema })

/**
 * Loads the order that a draft edits or exchanges (`base`), and the draft's customer. Returns null if that
 * order does not exist. The customer of a new order is a new guest, whose user id is derived from the order's
 * `id`.
 */
export function loadSubject(tables: OrderRows, draft: Draft, id?: OrderId): Subject | null {
  const named = draft.edit ?? draft.exchange
  const base = named === undefined ? null : tables.orders.get(named.order)
  if (base !== null)
    return {
      draft,
      base,
      user: base.user,
      contact: base.contact,
      conversion: base.conversion,
      group: base.group,
    }
  const currency = draft.currency === undefined ? undefined : tables.currency.resolve(draft.currency)
  const conversion = isFurther(currency) ? currency : undefined
  const user = createGuestId(tables.clusterTimeMs(), Buffer.from(id?.slice(1) ?? '', 'hex'))
  return named === undefined
    ? { draft, base, user, contact: draft.contact, conversion, group: draft.group }
    : null
}

/**
 * Prices and checks a draft, and calls `apply` with the resulting plan. Returns a failure instead if the
 * order is unknown or has changed, the draft is invalid, or the total is not the one that staff saw.
 */
function applyDraft(
  tables: OrderRows,
  subject: Subject | null,
  apply: (subject: Subject, plan: DraftPlan) => Changed,
): Changed {
  if (subject === null) return noSuchOrder
  const { draft, base } = subject
  const { revision } = draft.edit ?? draft.exchange ?? {}
  const status = base?.status ?? 'pending'
  const outdated = base && checkRevision(base, revision)
  if (outdated !== null) return outdated
  const rejection = base && checkSettlement(tables, base, draft.exchange ?? {})
  if (rejection !== null) return reject(rejection, base!)
  const plan = planDraft(tables, subject, formatInstant(tables.calendarMs()))
  if (plan.rejection !== null)
    return failed('conflict', plan.rejection.problem, toErrorData(plan.rejection, status))
  if (![undefined, plan.current.total, plan.items.total].includes(draft.total))
    return failed('total-changed', 'the total has changed')
  return apply(subject, plan)
}

/**
 * Takes the stock that a plan needs, puts back the stock that it frees, and counts a use of each promotion that
 * the order gains. If the discount code changes, releases the order's use of the old code, and counts a use of the new code.
 */
function reserve(tables: OrderRows, order: OrderRecord, plan: DraftPlan, index: LogIndex): void {
  const { stock, discounts } = tables
  for (const taken of plan.units)
    stock.add({ ...taken, units: -taken.units }, { reason: 'order', order: order.id }, index)
  // An exchange repeats the promotions of its original order, and uses none.
  const gained = plan.items.quote.promotions?.slice(order.quote?.promotions?.length)
  if (order.exchangeFor === undefined) discounts.addUses(gained, 1)
  const held = order.quote?.discountCode
  const code = plan.items.quote.discountCode
  if (held?.id === code?.id) return
  if (held) discounts.release(held, order.id)
  if (code === null) return
  discounts.use(
    code,
    order.id,
    discounts.get(code.code)!.isOncePerCustomer ? toCustomer(tables, order) : null,
  )
  // Confirm the use at once, so that it counts against the customer's email address. A shopper's own order
  // is confirmed only when it is paid or shipped, because shoppers can enter any address. Here, staff have
  // entered the address.
  discounts.confirm(order.id)
}

/**
 * Returns the metadata of each line of the order after the plan is applied, or undefined if no line has any.
 */
function toLineMetadata({ base }: Subject, plan: DraftPlan): OrderRecord['lineMetadata'] {
  const { items, parts, targets, replacesLines } = plan
  const list = items.lines.map((_line, index) => (!replacesLines && base!.lineMetadata?.[index]) || null)
  for (const [index, { metadata = null }] of parts.entries()) list[targets[index]!] = metadata
  return list.some(Boolean) ? list : undefined
}

function toNewOrder(
  tables: OrderRows,
  { id, hash, by }: z.infer<typeof createBody>,
  { draft, base, user, contact, conversion, group }: Subject,
  items: OrderItems,
  atMs: number,
): OrderRecord {
  const at = formatInstant(atMs)
  const created: OrderRecord = {
    id,
    number: tables.orders.nextNumber(),
    user,
    status: 'placed',
    bodyHash: hash,
    currency: (conversion ?? tables.currency.own()).code,
    ...items,
    catalogVersion: tables.versions.current().version,
    createdAt: at,
    placedAt: at,
    history: [],
    ...omitUndefined({
      conversion,
      contact,
      group,
      erasure: base?.erasure,
      locale: (base ?? draft).locale,
      note: draft.note,
      ...splitMetadata({}, draft.metadata, draft.personalKeys),
      paymentMethod: items.total > 0 ? draft.paymentMethod : undefined,
      isOnInvoice: items.total > 0 ? draft.isOnInvoice : undefined,
    }),
    ...(base !== null && { exchangeFor: { order: base.id, number: base.number! } }),
  }
  return withEntry(created, createEntry('pending', { by }, atMs), createEntry('placed', { by }, atMs))
}

/**
 * Credits the returned items on the original order, and uses that credit to pay the new exchange order. For
 * example, returning a paid $30 shirt for a $40 shirt moves $30 (the offset) to the new order, and leaves $10
 * due. Returns the new order. If the original order is on hold because of a withdrawal, the new order gets
 * that hold too.
 */
function payByReturn(
  tables: OrderRows,
  placed: OrderRecord,
  { draft, base }: Subject,
  { credit, repriced }: DraftPlan,
  position: EntryPosition,
): OrderRecord {
  const first = base!
  const order = withHold(placed, 'withdrawn', hasHold(first, 'withdrawn'))
  const entry = createEntry('exchanged', { by: getLatest(order).name }, position.atMs)
  const isReturn = isOpenStatus(first.status) || undefined
  const exchange = { order: order.id, number: order.number! }
  const { restock, store, settles } = draft.exchange!
  // Unless staff say what has become of the returned items, the customer still has them.
  const fate: Plan = restock === undefined ? withAwaited(first, { credit, isReturn }) : { restock }
  const goods = {
    ...entry,
    credit: credit!,
    restock: fate.restock,
    store,
    isReturn,
    awaited: fate.awaited,
    exchange,
  }
  const { read } = tables.orders
  const withReturn = (amount: number): OrderRecord => {
    const before = withRepricing(read(first.id), repriced, position.atMs)
    return withEntry(before, amount > 0 ? { ...goods, amount } : goods)
  }
  settleAhead(tables, [withReturn(0), order], repriced, position)
  const offsets = planOffsets(withVersions(read, [order, withReturn(0)]), order)
  const amount = offsets.find((offset) => offset.exchange === order.id)?.amount ?? 0
  const after = withSettlement(tables, first, withReturn(amount), { settles, replacements: order.lines })
  const billed = repriced.find((item) => item.id === first.id)
    ? reissueInvoice(tables, after, position)
    : after
  storeChange(tables, first, billed, position)
  if (amount <= 0) return order
  return withEntry(order, { ...entry, kind: 'offset', amount, exchange: order.exchangeFor! })
}

/**
 * Creates an order or an exchange for staff. Repeating the command with the same order id returns the
 * existing order, however much later.
 */
export const createOrder = command('order.create', {
  level: 1,
  body: createBody,
  prepare: (rows, { draft }, clock) => rows.products.preloadInSlices(draft.lines, clock),
  apply(tables: OrderRows, body, position): Changed {
    const known = tables.orders.get(body.id)
    // A node that does not know of feature level 5 yet sends only the first part of the hash. That may have been
    // the node of the first request, or that of the retry.
    if (known?.bodyHash && (body.hash.startsWith(known.bodyHash) || known.bodyHash.startsWith(body.hash)))
      return succeeded(omitPersonalData(known))
    if (known !== null)
      return failed('key-reused', 'this Idempotency-Key was used for another order', { order: known.id })
    const draft = { ...body.draft, edit: undefined }
    return applyDraft(tables, loadSubject(tables, draft, body.id), (subject, plan) => {
      const items = {
        ...toStoredItems(tables, plan.items),
        ...omitUndefined({ lineMetadata: toLineMetadata(subject, plan) }),
      }
      const { code: currency } = subject.conversion ?? tables.currency.own()
      const problem = draft.isOnInvoice && findOnInvoiceProblem(tables, { ...items, currency })
      if (problem)
        return failed('conflict', problem, toErrorData({ problem, path: 'isOnInvoice' }, 'pending'))
      const placed = withCustomerTexts(tables, toNewOrder(tables, body, subject, items, position.atMs))
      const settled = subject.base === null ? placed : payByReturn(tables, placed, subject, plan, position)
      const order = restartDeadline(tables, settled, position.atMs)
      // Insert `order`, which already includes any payment from the returned items. Otherwise the
      // confirmation email would ask for money that the return has covered.
      insert(tables, order, position.index, [])
      assignDebtor(tables, order)
      reserve(tables, { ...order, quote: undefined }, plan, position.index)
      if (getRevision(order) > getRevision(placed)) storeChange(tables, placed, order, position)
      else completeIfReady(tables, order, position)
      settleExchanges(tables, order, position)
      const stored = tables.orders.get(order.id)!
      return succeeded(omitPersonalData(stored), reportChange(stored))
    })
  },
  ...resultByReference,
  audit(rows, { id, draft: { exchange } }) {
    const watched = [
      watchOrder(rows, id, 'created'),
      exchange && watchOrder(rows, exchange.order, 'exchanged'),
    ]
    return () => watched.flatMap((describe) => describe?.() ?? [])
  },
})

function hasOtherItems(before: OrderRecord, items: OrderItems): boolean {
  const describe = ({ lines, total, quote }: OrderItems): string =>
    JSON.stringify([
      lines.map(({ variant, quantity, unitPrice }, line) => [
        variant,
        quantity,
        unitPrice,
        quote?.lines[line]!.discount ?? 0,
      ]),
      [total, quote?.discountCode?.id, quote?.shippingMethod?.name],
    ])
  return describe(before) !== describe(items)
}

const packedProblem = 'the order is being packed; make sure that its parcel has not left, and confirm that'

function applyEdit(
  tables: OrderRows,
  { hash: reference, by, draft }: z.infer<typeof editBody>,
  subject: Subject,
  plan: DraftPlan,
  position: EntryPosition,
): Changed {
  const before = subject.base!
  const lineMetadata = toLineMetadata(subject, plan)
  const { credit } = plan
  const isRestated = hasOtherItems(before, plan.items)
  if (
    !isRestated &&
    credit === undefined &&
    JSON.stringify(lineMetadata) === JSON.stringify(before.lineMetadata)
  )
    return succeeded(omitPersonalData(before))
  if (before.packedAt !== undefined && !draft.ignorePacking)
    return reject({ problem: packedProblem, path: 'ignorePacking' }, before)
  const entry = { ...createEntry('edited', { by }, position.atMs), reference }
  const edit = {
    ...entry,
    credit,
    replacesLines: plan.replacesLines || undefined,
    previous: pickItems(before),
  }
  const items = toStoredItems(tables, plan.items)
  // Read the order anew each time, because `settleAhead` may add offsets to its history.
  const toEdited = (): OrderRecord => {
    const {
      payBy,
      confirmBy: _confirmBy,
      paymentMethod = draft.paymentMethod,
      ...rest
    } = withCustomerTexts(tables, withItems(tables.orders.read(before.id), items), before.lines)
    const terms = rest.total === 0 && !rest.isOnInvoice ? {} : omitUndefined({ payBy, paymentMethod })
    return withEntry({ ...rest, ...terms, lineMetadata }, edit)
  }
  settleAhead(tables, [toEdited()], plan.repriced, position)
  const edited = toEdited()
  tables.orders.setMetadata(edited)
  reserve(tables, before, plan, position.index)
  // Stop counting the order toward its shopper's limits on unpaid orders. Those limits prevent hoarding, but
  // staff have now chosen the order's items.
  tables.unpaid.delete(before.id)
  if (edited.total === 0 || before.confirmBy !== undefined) tables.deadlines.delete(before.id)
  const after = isRestated ? reissueInvoice(tables, edited, position) : edited
  // Pass the new items as the "before" state too, with only the old status. `reserve` has already adjusted
  // the stock, and `update` would otherwise adjust it again.
  return update(tables, { ...after, status: before.status }, after, position)
}

/**
 * Changes an order's unshipped items, and reissues its invoice if necessary. Repeating the command with the
 * same `hash` returns the result of the first attempt, however much later.
 */
export const editOrder = command('order.edit', {
  level: 1,
  body: editBody,
  prepare: (rows, { draft }, clock) => rows.products.preloadInSlices(draft.lines, clock),
  apply(tables: OrderRows, body, position): Changed {
    const draft = { ...body.draft, exchange: undefined }
    const subject = draft.edit === undefined ? null : loadSubject(tables, draft)
    const base = subject?.base
    const known = base && listEventsOf(base, 'edited').find((item) => item.reference === body.hash)
    if (known) return succeeded(getOrderAtRevision(base, known.index + 1))
    return applyDraft(tables, subject, (found, plan) => applyEdit(tables, body, found, plan, position))
  },
  ...resultByReference,
  audit: (rows, { draft: { edit } }) => (edit === undefined ? () => [] : watchOrder(rows, edit.order)),
})

/** Publishes the event `order.payment-requested`, which emails the customer how to pay. */
export const requestPayment = command('order.request-payment', {
  level: 1,
  isRepeatableForDay: true,
  body: z.object({ order: orderIdSchema }),
  apply({ orders }: OrderRows, body): ApplyOutcome<null> {
    const order = orders.get(body.order)
    if (order === null) return noSuchOrder
    const problem = findRequestProblem(order)
    if (problem !== null) return failed('conflict', problem, { status: order.status })
    orders.appendEvent(order, 'payment-requested')
    return succeeded(null)
  },
  audit: auditOrder('payment-requested'),
})

/**
 * Changes the payment method of an unpaid order, and does nothing if the order already has that method. The
 * order gets a new payment deadline, and the customer gets an email. If the order's invoice shows an amount
 * due, the invoice is reissued.
 */
export const setPaymentMethod = command('order.set-payment-method', {
  level: 1,
  body: transitionBody
    .pick({ order: true, by: true, revision: true })
    .extend({ paymentMethod: paymentMethodSchema, isOnInvoice: draftSchema.shape.isOnInvoice }),
  apply(tables: OrderRows, body, position): Changed {
    const { order: id, paymentMethod, isOnInvoice, revision } = body
    const before = tables.orders.get(id)
    if (before === null) return noSuchOrder
    if (before.paymentMethod === paymentMethod && before.isOnInvoice === isOnInvoice)
      return succeeded(omitPersonalData(before))
    const outdated = checkRevision(before, revision)
    if (outdated !== null) return outdated
    const [invoice] = listDocuments(tables, before)
    const isAsking = invoice !== undefined && tables.invoices.get(invoice)!.amountDue > 0
    const problem =
      findMethodProblem(before, paymentMethod) ??
      (isOnInvoice && findOnInvoiceProblem(tables, before)) ??
      (isAsking ? findReissueProblem(tables, before, invoice) : null)
    if (problem !== null) return reject({ problem }, before)
    // Remove the order's confirmation deadline, and stop counting it toward its shopper's limits on unpaid
    // orders. Both guard against fake orders, and staff have now handled this order.
    const { confirmBy: _confirmBy, isOnInvoice: _isOnInvoice, ...confirmed } = before
    tables.unpaid.delete(id)
    tables.deadlines.delete(id)
    const entry = {
      ...createEntry('method-changed', body, position.atMs),
      paymentMethod,
      previousMethod: before.paymentMethod,
    }
    const changed = restartDeadline(
      tables,
      withEntry({ ...confirmed, paymentMethod, ...(isOnInvoice && { isOnInvoice }) }, entry),
      position.atMs,
    )
    const outcome = update(
      tables,
      before,
      isAsking ? reissueInvoice(tables, changed, position) : changed,
      position,
    )
    assignDebtor(tables, changed)
    if (findRequestProblem(tables.orders.read(id)) === null)
      tables.orders.appendEvent(changed, 'payment-requested')
    return outcome
  },
  ...resultByReference,
  audit: auditOrder(),
})
