/**
 * Applies the commands that create orders. It is deterministic, and each order id gets one final result:
 * placed or refused.
 */

import type { IntentLine, OrderIntent } from '#crdt/types.ts'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import { nameCardLine } from '#node/shop/catalog/card-names.ts'
import { fullTitle } from '#node/shop/catalog/product.ts'
import { isFurther } from '#node/shop/currency/conversion.ts'
import { bySystem, createEntry } from '#node/shop/orders/changes/entries.ts'
import { storeChange } from '#node/shop/orders/changes/store-change.ts'
import { withCustomerTexts } from '#node/shop/orders/customer-texts.ts'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import { withHold } from '#node/shop/orders/ledger/holds.ts'
import { getOrderAtRevision, withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import { assignDebtor } from '#node/shop/orders/on-invoice/credit-limit.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { planFulfillment } from '#node/shop/orders/shipments/fulfillment.ts'
import { toStockUnits } from '#node/shop/orders/stock/order-units.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { subtractUnits } from '#node/shop/stock/units.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { checkAlreadySold, checkPrices, toReference, type Refusal } from './cart-checks.ts'
import { startConfirmation, startDeadline } from './deadlines.ts'
import { insert, withPersonal, type PlaceResult } from './insert.ts'
import { getRest, getShownTotal, pickPaymentMethod } from './intent.ts'
import { checkIntent, listQuotedLines, toCustomer } from './pricing.ts'
import { listUnpaidItems } from './unpaid-limits.ts'

function lineTitle(tables: OrderRows, line: IntentLine, code: string): string {
  const info = tables.variants.get(line.variant)
  if (info === null) return line.title
  const currency = tables.currency.resolve(code)
  const product = isFurther(currency) ? tables.products.getForLine(line.variant) : null
  return nameCardLine(fullTitle(info), product, { currency })
}

/** Returns the fields that a placed and a refused order take from their intent. */
function baseRecord(tables: OrderRows, intent: OrderIntent) {
  return {
    id: intent.id,
    user: intent.user,
    bodyHash: intent.bodyHash,
    currency: intent.currency,
    ...omitUndefined({ locale: intent.terms.locale }),
    lines: intent.lines.map((line) => ({
      ...toReference(tables, line),
      title: lineTitle(tables, line, intent.currency),
      quantity: line.quantity,
      unitPrice: line.unitPrice,
    })),
    catalogVersion: tables.versions.current().version,
    createdAt: formatInstant(intent.createdAtMs),
  }
}

/**
 * Rebuilds the original result of `order.place`, ignoring later changes. Returns null for an unknown order.
 */
export function findPlaceResult(tables: OrderRows, id: OrderId): PlaceResult | null {
  const order = tables.orders.get(id)
  if (order === null) return null
  // The placement includes the payment by gift cards, which is the only one that a shopper records.
  const events = listEvents(order)
  const last = events.find(({ kind, by }) => kind === 'paid' && by === 'user')
  const revision = (last ?? events.find(({ kind }) => kind !== 'pending'))!.index + 1
  return { ...getOrderAtRevision(order, revision), tags: tables.orders.getSoldTags(id) }
}

function toRefusedOrder(tables: OrderRows, intent: OrderIntent, refusal: Refusal, atMs: number): OrderRecord {
  const base = baseRecord(tables, intent)
  return withEntry(
    { ...base, number: null, status: 'refused', total: getShownTotal(intent), ...refusal, history: [] },
    { kind: 'pending', at: base.createdAt, by: 'user' },
    bySystem('refused', atMs),
  )
}

/**
 * Applies `order.refuse`. If `evidence` (an excerpt of the order intent) has a sold cart entry or a line that
 * is unavailable or repriced, stores the order as refused, without lines. Otherwise changes nothing and
 * returns a null result. An order whose placement `hasFailed` is refused in any case.
 */
export function applyOrderRefuse(
  tables: OrderRows,
  evidence: OrderIntent,
  { atMs, index }: EntryPosition,
  hasFailed = false,
): ApplyOutcome<PlaceResult | null> {
  const refusal: Refusal | null = hasFailed
    ? { reason: 'conflict' }
    : (checkAlreadySold(tables, evidence) ?? checkPrices(tables, evidence))
  if (refusal === null) return succeeded(null)
  return insert(tables, toRefusedOrder(tables, { ...evidence, lines: [] }, refusal, atMs), index, [])
}

/**
 * Marks a refused order as refused after its request had ended, and publishes `order.changed`, so that the
 * shopper is notified. Repeating it has no effect. `contact` is given if the order was refused by
 * `order.refuse`, which stores no contact.
 */
export function applyLateRefusal(
  tables: OrderRows,
  { order: id, contact }: { readonly order: OrderId } & Pick<OrderRecord, 'contact'>,
  { index }: EntryPosition,
): ApplyOutcome<null> {
  const before = tables.orders.get(id)
  if (before?.status !== 'refused') return succeeded(null)
  // An erasure since the refusal can't have found this order, which had no contact. The log doesn't say whose
  // address was erased, so drop the contact in any case, and make the voters compact this log entry away.
  const mayBeErased =
    contact !== undefined && tables.erasures.newestIndex() > tables.orders.getHead(id)!.index
  if (mayBeErased) tables.erasures.append({ index, guests: [], orders: [] })
  const marked = { ...before, isRefusedLate: true } as const
  // Call `withPersonal` before the check for a duplicate. If the user was erased, `withPersonal` makes the
  // voters compact this log entry away, and a duplicate's entry may contain the user's contact too.
  const after = mayBeErased ? marked : withPersonal(tables, marked, { user: before.user, contact }, index)
  if (before.isRefusedLate) return succeeded(null)
  if (after.contact !== undefined) tables.orders.setContact(after)
  tables.orders.update(after, index, 'changed')
  return succeeded(null)
}

/**
 * Places or refuses a new order. Placing assigns its number, sells its cart entries, takes its stock, uses
 * its code and debits its gift cards.
 */
export function applyOrderPlace(
  tables: OrderRows,
  intent: OrderIntent,
  position: EntryPosition,
  givenDay?: string,
): ApplyOutcome<PlaceResult> {
  const { atMs, index } = position
  const at = formatInstant(atMs)
  // Without a day from the proposer, that of UTC decides.
  const today = givenDay ?? at.slice(0, 10)
  // Check the discount's start and end against the shop's calendar time, as the shopper's quote did. The log
  // entry's own time, `at`, may differ from that by a minute.
  const priced = checkIntent(tables, intent, formatInstant(tables.calendarMs()), today)
  if ('reason' in priced) {
    const order = withCustomerTexts(tables, toRefusedOrder(tables, intent, priced, atMs))
    return insert(tables, withPersonal(tables, order, intent, index), index, [])
  }
  const { discount, giftCards, ...amounts } = priced
  const rest = getRest(intent, priced.total)
  const base = baseRecord(tables, intent)
  const conversion = tables.currency.resolve(intent.currency)
  const pending = { kind: 'pending', at: base.createdAt, by: 'user' } as const
  const { client, paymentMethod } = intent.terms
  const isOnDelivery = paymentMethod === 'on-delivery'
  const unpaidItems = isOnDelivery || client !== undefined ? listUnpaidItems(tables, intent, discount) : []
  // Anybody can reserve limited stock or a limited discount code for free by choosing payment on delivery. So
  // such an order expires unless staff confirm or ship it in time.
  const needsConfirmation = isOnDelivery && rest > 0 && unpaidItems.length > 0
  const created = withCustomerTexts(tables, {
    ...base,
    ...planFulfillment(tables, listQuotedLines(tables, base.lines, amounts.quote), today, getStore(amounts)),
    number: tables.orders.nextNumber(),
    status: 'placed',
    ...(isFurther(conversion) && { conversion }),
    ...amounts,
    placedAt: at,
    ...pickPaymentMethod(intent, priced.total),
    ...startDeadline(tables, intent, rest, atMs),
    ...(needsConfirmation && startConfirmation(tables, intent, atMs)),
    history: [],
  })
  const placed = withEntry(created, pending, bySystem('placed', atMs))
  // Hold a tax-free order that has a VAT ID, until staff have checked the buyer. VAT IDs are public, so
  // anybody can type the valid VAT ID of another company, and the shop would then owe the tax.
  const isUnverified = amounts.quote?.isBuyerExempt === true && intent.contact?.vatId !== undefined
  const order = withPersonal(tables, withHold(placed, 'unverified-buyer', isUnverified), intent, index)
  const tags = [...new Set(intent.tags)]
  for (const tag of tags) tables.orders.insertSold(tag, index)
  const payment = giftCards && {
    ...createEntry('paid', intent, atMs),
    amount: priced.total - rest,
    giftCards,
  }
  // Insert the order with its cards' payment, so that its confirmation asks only for the rest.
  const paid = payment ? withEntry(order, payment) : order
  const result = insert(tables, paid, index, tags)
  assignDebtor(tables, order)
  if (isUnverified) tables.orders.appendEvent(order, 'held')
  for (const units of subtractUnits([], toStockUnits(getStore(order), order.lines)))
    tables.stock.add(units, { reason: 'order', order: order.id }, index)
  tables.discounts.addUses(order.quote?.promotions, 1)
  if (discount !== undefined)
    tables.discounts.use(discount, order.id, discount.isOncePerCustomer ? toCustomer(tables, order) : null)
  if (client !== undefined) tables.unpaid.put(index, client, unpaidItems)
  if (paid === order) return result
  tables.orders.giftCards!.book(paid, position)
  // Only a full payment publishes `order.paid`. After a part, the order still expires like any unpaid order.
  if (rest === 0) storeChange(tables, order, tables.orders.read(order.id), position)
  return result
}
