import { hash as hashOnce } from 'node:crypto'
import { titleLengthMax, type CartDocument } from '#crdt/cart.ts'
import { withMetadata } from '#crdt/lines.ts'
import { contactFields, orderDetailFields } from '#crdt/order-details.ts'
import {
  cartMetadataSizeBytesMax,
  type CartLine,
  type IntentLine,
  type OrderIntent,
  type OrderOutcome,
} from '#crdt/types.ts'
import {
  atShownPrices,
  cartHash,
  cartTotal,
  decodeCartToken,
  readShownGifts,
  readShownTotal,
  sortBySku,
  hashContents,
} from '#node/shop/carts/pricing.ts'
import { giftsSchema } from '#node/shop/discounts/discount.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import type { RoutedOrderRequest } from '#node/shop/orders/messages.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { pickPersonalData, type PersonalData } from '#node/shop/orders/personal-data.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import { SoukError, assert } from '#util/errors.ts'
import { compiled, omitUndefined } from '#util/id-schemas.ts'
import type { OrderId, Tag, UserId, VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { sumMetadataSizeBytes } from '#util/metadata.ts'
import { orderTotalMax } from '#util/money.ts'
import { truncate } from '#util/unicode.ts'
import { choiceFields, orderIntentSchema } from './intent.ts'
import { findEvidence, stripIntent } from './refusals.ts'

/** Hex digits in an order id: 128 bits, so that the ids of different idempotency keys never collide. */
const orderIdDigits = 32

function hashParts(parts: readonly unknown[]): string {
  return hashOnce('sha256', JSON.stringify(parts), 'hex')
}

/**
 * Derives the order id from the user and the idempotency key, so every retry on any node names the same
 * order.
 */
export function computeOrderId(user: UserId, key: string): OrderId {
  return `o${hashParts(['order', user, key]).slice(0, orderIdDigits)}` as OrderId
}

/** The fields of a checkout request that its hash covers, in canonical order. */
const hashedFields = ['hash', ...orderDetailFields, ...contactFields, ...Object.keys(choiceFields)]

/**
 * Hashes a checkout request to detect a reused idempotency key. The hash is stored, and absent fields don't
 * affect it.
 */
function requestHash(request: OrderRequest): string {
  const cards = (request.giftCards ?? []).map((card) => card.hash)
  const parts = ['order-request', JSON.stringify(request, hashedFields), ...cards]
  // Hash the metadata separately. `JSON.stringify` applies `hashedFields` to nested objects too, so the text
  // above lacks the metadata's keys.
  return hashParts(request.metadata === undefined ? parts : [...parts, request.metadata])
}

/**
 * Returns whether the request hashes to `bodyHash`. An empty hash matches every request. It belongs to an
 * order that was canceled before it was placed.
 */
export function isSameRequest(bodyHash: string, request: OrderRequest): boolean {
  return bodyHash === '' || bodyHash === requestHash(request)
}

/** Returns whether gift cards have paid other amounts for an order than a request names. Its hash lacks them. */
export function hasOtherCardAmounts(order: OrderRecord, { giftCards = [] }: OrderRequest): boolean {
  if (giftCards.length === 0) return false
  const shares = listEventsOf(order, 'paid')[0]?.giftCards ?? []
  const amounts = giftCards.map(({ amount }) => amount).filter((amount) => amount > 0)
  return shares.some(({ amount }, at) => amount !== amounts[at])
}

/** Creates the error for an Idempotency-Key that was used with a different request. */
export function keyReused(): SoukError {
  return new SoukError('key-reused', 'this Idempotency-Key was used for another order')
}

type CheckoutInput = {
  readonly user: UserId
  readonly id: OrderId
  readonly request: RoutedOrderRequest
  readonly complete: boolean
  readonly catalog: Pick<OrderRows, 'products' | 'variants' | 'versions' | 'currency' | 'pricing'>
  readonly currency: string
  readonly nowMs: number
  /** See `OrderTerms.isFromHold`. */
  readonly isFromHold?: boolean
}

type Proposal = {
  readonly intent: OrderIntent
  /**
   * The excerpt of the intent that shows why the order should be refused, such as repriced lines. Null if
   * there is none.
   */
  readonly evidence: OrderIntent | null
  /**
   * True if the cart is empty, changed or already sold. The order will be refused, unless this is a retry of
   * one that is already committed.
   */
  readonly isRefusal: boolean
}

type PricedLine = IntentLine & CartLine
type CartSnapshot = Pick<OrderIntent, 'cartHash' | 'tags' | 'dots' | 'verdict'> & {
  readonly lines: PricedLine[]
}
type PricedCart = Pick<CartSnapshot, 'cartHash' | 'lines'> & { readonly matchesShown: boolean }

/** Adds the SKUs, titles and current prices from this node's catalog. */
function priceLines(lines: readonly CartLine[], { catalog, currency }: CheckoutInput): PricedLine[] {
  const { variants } = catalog
  const rule = catalog.currency.resolve(currency)
  return lines.map(({ variant, quantity, metadata }) => {
    const { sku, title } = variants.getLabel(variant)
    const unitPrice = catalog.pricing.priceVariant(variant, { currency: rule })
    const line = { variant, sku, title: truncate(title, titleLengthMax), quantity, unitPrice }
    return withMetadata(line, metadata)
  })
}

/**
 * Prices the lines as the shopper saw them if only prices have changed since, and otherwise at current
 * prices.
 */
function priceAsShown(lines: readonly CartLine[], input: CheckoutInput): PricedCart {
  const { request, currency } = input
  const current = priceLines(lines, input)
  const shown = decodeCartToken(request.hash)
  const atShown = atShownPrices(current, shown.prices)
  // Use the prices that the shopper saw, even if outdated. The state machine then refuses the order as
  // repriced.
  const priced = atShown !== null && cartHash(atShown, currency) === shown.hash ? atShown : current
  const seenHash = cartHash(priced, currency)
  const matchesShown = priced.length > 0 && seenHash === shown.hash
  return { cartHash: seenHash, lines: sortBySku(priced), matchesShown }
}

/** Returns null if the shopper agreed to this cart, but the order was checked against an outdated copy of it. */
function snapshotCart(document: CartDocument, input: CheckoutInput): CartSnapshot | null {
  const whole = document.checkout()
  const isCard = (variant: VariantId): boolean => input.catalog.pricing.isGiftCard(variant)
  // Gift cards are ordered first, and on their own. The other entries stay in the cart.
  const { lines, tags, dots } = whole.lines.some(({ variant }) => isCard(variant))
    ? document.checkoutPart(isCard)
    : whole
  const { matchesShown, ...seen } = priceAsShown(lines, input)
  const { hash, checkedLines } = input.request
  const isChecked = checkedLines === undefined || checkedLines === hashContents(lines)
  const isAgreed = matchesShown || (lines.length > 0 && hash === '*')
  if (isAgreed && isChecked) return { ...seen, tags, dots, verdict: 'agreed' }
  if (matchesShown || (isAgreed && checkedLines === hashContents([]))) return null
  return { ...seen, tags: [], dots: [], verdict: lines.length === 0 ? 'empty-cart' : 'cart-changed' }
}

/**
 * Looks in the cart for an earlier order with exactly the lines that the shopper saw, and returns that
 * order's cart entries. Ordering those entries again is refused as `already-sold`, which tells the shopper
 * about the earlier order.
 *
 * An order doesn't count if one of its variants is in the cart again, because the shopper then means to buy
 * that variant a second time.
 */
function findSoldCart(document: CartDocument, input: CheckoutInput): CartSnapshot | null {
  const inCart = new Set(document.checkout().lines.map((line) => line.variant))
  for (const { lines, tags, dots } of document.ordered()) {
    if (lines.some(({ variant }) => inCart.has(variant))) continue
    const { matchesShown, ...seen } = priceAsShown(lines, input)
    if (matchesShown) return { ...seen, tags, dots, verdict: 'agreed' }
  }
  return null
}

function toTerms({ request, isFromHold }: CheckoutInput, subtotal: number): OrderIntent['terms'] {
  const { hash, shippingMethod, discountCode, isOnInvoice, locale, giftCards, availabilityIndex } = request
  const paymentMethod = isOnInvoice
    ? 'bank-transfer'
    : (request.paymentMethod ?? request.defaultPaymentMethod)
  // The credit limit takes the place of the limits on a client's unpaid orders.
  const client = isOnInvoice ? undefined : request.client
  const total = hash === '*' ? undefined : (readShownTotal(hash) ?? subtotal)
  const gifts = request.gifts ?? giftsSchema.safeParse(readShownGifts(hash)).data
  return {
    ...omitUndefined({
      total,
      shippingMethod,
      discountCode,
      paymentMethod,
      isOnInvoice,
      client,
      locale,
      gifts,
      giftCards,
    }),
    availabilityIndex,
    ...(request.offer && { offer: JSON.stringify(request.offer) }),
    ...(isFromHold && { isFromHold }),
  }
}

/**
 * Creates the order request (intent) for a cart. Returns null if the cart differs from what the shopper saw
 * while this node's copy of the cart is incomplete. The missing entries could explain the difference. Also
 * returns null like `snapshotCart`.
 * @throws `too-large` if the cart exceeds an order's limits
 */
export function createIntent(document: CartDocument, input: CheckoutInput): Proposal | null {
  const { user, id, request, catalog, currency, nowMs } = input
  const now = snapshotCart(document, input)
  if (now === null) return null
  const sold = now.verdict === 'agreed' ? null : findSoldCart(document, input)
  if (now.verdict !== 'agreed' && sold === null && !input.complete) return null
  const { cartHash: seenHash, lines, tags, dots, verdict } = sold ?? now
  if (verdict === 'agreed' && cartTotal(lines) > orderTotalMax)
    throw new SoukError(
      'too-large',
      withValues('the total of an order is at most {max} minor units', { max: orderTotalMax }),
    )
  const metadataSizeBytes = sumMetadataSizeBytes(lines)
  // Check the size of the metadata again. Each cart enforces this limit, but merging two carts can exceed it.
  if (metadataSizeBytes > cartMetadataSizeBytesMax)
    throw new SoukError(
      'too-large',
      withValues('an order’s lines hold at most {count} bytes of metadata', {
        count: cartMetadataSizeBytesMax,
      }),
    )
  const intent = compiled(orderIntentSchema).safeParse({
    id,
    user,
    bodyHash: requestHash(request),
    cartHash: seenHash,
    currency,
    // Parsing strips each line's `metadata`, so it is passed separately as `lineMetadata`.
    lines,
    ...(metadataSizeBytes > 0 && { lineMetadata: lines.map(({ metadata }) => metadata ?? null) }),
    tags,
    dots,
    ...pickPersonalData(request),
    catalogVersion: catalog.versions.current().version,
    verdict,
    createdAtMs: Math.floor(nowMs),
    terms: toTerms(input, cartTotal(lines)),
  })
  // Validate before proposing: the outbox would retry an invalid intent forever.
  if (!intent.success) throw new SoukError('too-large', 'this cart is too large for one order')
  const whole = intent.data as OrderIntent
  if (verdict !== 'agreed') return { intent: stripIntent(whole), evidence: null, isRefusal: true }
  const evidence = findEvidence(whole, catalog, sold !== null)
  return { intent: whole, evidence, isRefusal: sold !== null }
}

/** Validates an intent that was read from a cart. Returns null if it must not be proposed. */
export function validateIntent(intent: OrderIntent): OrderIntent | null {
  const parsed = compiled(orderIntentSchema).safeParse(intent)
  return parsed.success ? (parsed.data as OrderIntent) : null
}

/**
 * Returns the order with the personal data in `known` added. Orders returned by log commands lack that data.
 */
export function withContact(order: OrderRecord, known: PersonalData): OrderRecord {
  return { ...pickPersonalData(known), ...order }
}

/**
 * Returns a committed order with the personal data of this node's order request, `intent`. `tags` are the
 * cart entries that the order bought.
 *
 * Another node may have placed the same order first, with other lines. The line metadata of `intent` would
 * not match those lines, and is then left out.
 */
export function withIntentData(order: OrderRecord, tags: readonly Tag[], intent: OrderIntent): OrderRecord {
  if (intent.lineMetadata === undefined) return withContact(order, intent)
  const identify = (lines: readonly IntentLine[], sold: readonly Tag[]): string =>
    JSON.stringify([lines.map((line) => line.variant), sold.toSorted()])
  const { lineMetadata: _lineMetadata, ...details } = intent
  return withContact(
    order,
    identify(
      order.lines.filter(({ isGift }) => !isGift),
      order.status === 'refused' ? intent.tags : tags,
    ) === identify(intent.lines, intent.tags)
      ? intent
      : details,
  )
}

/**
 * Converts a committed order to the outcome that carts record. `tags` are the ids of the cart entries that
 * the committed order bought, which may differ from those in this node's intent.
 */
export function toOrderOutcome(
  order: Pick<OrderRecord, 'status' | 'soldTags'> & { reason?: string | null | undefined },
  tags: readonly Tag[],
): OrderOutcome {
  const { status, reason, soldTags } = order
  assert(status !== 'pending', 'a committed order is never pending')
  if (status === 'refused') return { status, reason: reason ?? 'cart-changed', soldTags: soldTags ?? {} }
  // Report an order that bought cart entries as placed, even if it was canceled later. Its entries stay sold,
  // and don't return to the cart.
  return tags.length > 0 ? { status: 'placed', tags } : { status: 'cancelled' }
}
