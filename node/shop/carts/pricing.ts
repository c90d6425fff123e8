import { hash as hashOnce } from 'node:crypto'
import { sumBy } from 'es-toolkit/math'
import { compareLines } from '#crdt/lines.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { ascending } from '#util/comparators.ts'
import { SoukError, notFound } from '#util/errors.ts'
import type { VariantId, Sku } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import type { Metadata } from '#util/metadata.ts'
import { priceAmountMax, type Money } from '#util/money.ts'
import { orderLinesMax, type CartItemView, type CartView } from './cart.ts'

type HashedLine = {
  readonly variant: string
  readonly quantity: number
  readonly unitPrice: number
  readonly metadata?: Metadata | undefined
}

/**
 * Hashes what the shopper sees (variants, metadata, quantities, unit prices, currency) to 64 hex digits,
 * ignoring line order.
 */
export function cartHash(lines: readonly HashedLine[], currency: string): string {
  return hashSorted(sortByVariant(lines), currency)
}

/**
 * Like `cartHash`, but ignores the prices. Checkout uses it to tell changed contents from changed prices,
 * which it reports with different errors.
 */
export function hashContents(lines: readonly Omit<HashedLine, 'unitPrice'>[]): string {
  return cartHash(
    lines.map((line) => ({ ...line, unitPrice: 0 })),
    '',
  )
}

function hashSorted(sorted: readonly HashedLine[], currency: string): string {
  const tuples = sorted.map(({ variant, quantity, unitPrice, metadata }) =>
    metadata === undefined ? [variant, quantity, unitPrice] : [variant, quantity, unitPrice, metadata],
  )
  return hashOnce('sha256', JSON.stringify(['cart', currency, tuples]), 'hex')
}

function sortByVariant<Line extends HashedLine>(lines: readonly Line[]): Line[] {
  return lines.toSorted(compareLines)
}

/**
 * Returns the `hash` that clients see: `cartHash`, a dot, and the displayed unit prices in id order. The
 * prices let checkout distinguish a price change from a cart change. When a client sends them back, they are
 * not trusted: they must match the hash, and the state machine compares them with the catalog.
 */
export function encodeCartToken(lines: readonly HashedLine[], currency: string): string {
  const sorted = sortByVariant(lines)
  const hash = hashSorted(sorted, currency)
  if (lines.length === 0 || lines.length > orderLinesMax) return hash
  const bytes: number[] = []
  for (const { unitPrice } of sorted) appendVarint(bytes, unitPrice)
  return `${hash}.${Buffer.from(bytes).toString('base64url')}`
}

/**
 * Appends the total that the shopper saw (with shipping, tax and discount) to a cart's `hash`. A hash without
 * a total means that the shopper saw the sum of the lines.
 */
export function withShownTotal(token: string, total: number): string {
  return `${token}.${total}`
}

/**
 * Returns the total that `withShownTotal` appended, or null. It is not trusted: the state machine compares it
 * with its own.
 */
export function readShownTotal(token: string): number | null {
  const total = token.split('.', 3)[2] ?? ''
  return /^\d{1,16}$/.test(total) && Number.isSafeInteger(Number(total)) ? Number(total) : null
}

/**
 * Appends the variants of the gifts that the shopper saw to a `hash` that has a total. A variant's id has no
 * line break.
 */
export function withShownGifts(token: string, gifts: readonly VariantId[]): string {
  return `${token}.${Buffer.from(gifts.join('\n')).toString('base64url')}`
}

/** Returns the gifts that `withShownGifts` appended, or undefined. They are not validated. */
export function readShownGifts(token: string): string[] | undefined {
  const encoded = token.split('.', 4)[3]
  return encoded ? Buffer.from(encoded, 'base64url').toString().split('\n') : undefined
}

/**
 * Splits a client's cart `hash` into the hash and the displayed prices in id order (null if absent or
 * invalid).
 */
export function decodeCartToken(shown: string): { hash: string; prices: readonly number[] | null } {
  const [hash = '', encoded = ''] = shown.split('.', 2)
  if (encoded === '') return { hash, prices: null }
  const prices: number[] = []
  let value = 0
  let weight = 1
  for (const byte of Buffer.from(encoded, 'base64url')) {
    value += (byte & 0x7f) * weight
    // Limit the varint's weight too: a long run of 0x80 bytes would otherwise make it infinite, and the price
    // NaN.
    if (value > priceAmountMax || weight > priceAmountMax) return { hash, prices: null }
    if (byte < 0x80) {
      prices.push(value)
      value = 0
      weight = 1
    } else weight *= 128
  }
  return { hash, prices }
}

/** Appends an unsigned LEB128 integer. Most prices take two or three bytes. */
function appendVarint(bytes: number[], value: number): void {
  let rest = value
  for (; rest >= 0x80; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 0x80)
  bytes.push(rest)
}

/**
 * Returns the lines with the displayed prices, sorted by id, or null if the number of prices does not match.
 */
export function atShownPrices<Line extends HashedLine>(
  lines: readonly Line[],
  prices: readonly number[] | null,
): Line[] | null {
  if (prices?.length !== lines.length) return null
  return sortByVariant(lines).map((line, index) => ({ ...line, unitPrice: prices[index] ?? line.unitPrice }))
}

/** Some units of one price. */
export type Units = { readonly unitPrice: number; readonly quantity: number }

/** Returns the value of lines before any discount. */
export function sumValue(lines: readonly Units[]): number {
  return sumBy(lines, ({ unitPrice, quantity }) => unitPrice * quantity)
}

/**
 * Returns the total in minor units, capped at `Number.MAX_SAFE_INTEGER`. A cart at the cap can't be ordered.
 */
export function cartTotal(lines: readonly Omit<HashedLine, 'variant'>[]): number {
  return Math.min(sumValue(lines), Number.MAX_SAFE_INTEGER)
}

/** Adds the price that the shopper `agreed` to in a refused order to an item that is priced in `currency`. */
export function withPreviousPrice(
  item: CartItemView,
  agreed: Money | undefined,
  currency: string,
): CartItemView {
  if (agreed === undefined) return item
  if (agreed.currency !== currency) return { ...item, agreedPrice: agreed }
  return agreed.amount === item.unitPrice ? item : { ...item, previousPrice: agreed.amount }
}

/**
 * Converts a cart from the shop's own currency, in which its home server prices it. A cart that is in
 * `currency` already is returned as it is.
 */
export function convertCart(
  cart: CartView,
  currency: SellingCurrency,
  isGiftCard?: (variant: VariantId) => boolean,
): CartView {
  const { code } = currency
  if (cart.currency === code || currency.isOwn) return cart
  const items = cart.items.map(({ previousPrice: _own, agreedPrice, ...item }) => {
    const unitPrice = priceVariant(
      { price: item.unitPrice, isGiftCard: isGiftCard?.(item.variant) },
      { currency },
    )
    return withPreviousPrice({ ...item, unitPrice, lineTotal: unitPrice * item.quantity }, agreedPrice, code)
  })
  return { ...cart, items, total: cartTotal(items), currency: code, hash: encodeCartToken(items, code) }
}

/**
 * Sorts lines as people see them: by SKU, with those that have none last. Lines with the same SKU keep their
 * order.
 */
export function sortBySku<Line extends { readonly sku: Sku | null }>(lines: readonly Line[]): Line[] {
  const getKey = ({ sku }: Line): string => sku ?? '\uffff'
  return lines.toSorted(ascending(getKey))
}

/**
 * Checks that a variant is for sale. `info` is its entry in the catalog.
 * @throws `not-found`, `not-for-sale`
 */
export function checkForSale(variant: VariantId, info: VariantInfo | null): void {
  if (info === null) throw notFound(withValues('no variant has the id {id}', { id: variant }))
  if (info.status === 'active') return
  throw new SoukError('not-for-sale', `${info.title} is not for sale`, {
    changes: [{ variant, sku: info.sku, old: info.price, new: null }],
  })
}
