import { hash as hashOnce } from 'node:crypto'
import { orderLinesMax } from './cart.ts'
import { priceAmountMax } from '../kit/money.ts'
import type { SkuInfo } from '../catalog/queries.ts'
import { Fault } from '../kit/faults.ts'
import type { Sku } from '../kit/ids.ts'

type HashedLine = { readonly sku: string; readonly quantity: number; readonly unitPrice: number }

/**
 * Hash of what the shopper sees: SKUs, quantities, unit prices and currency. The order of
 * the lines does not matter. 64 lower-case hex digits.
 */
export function cartHash(lines: readonly HashedLine[], currency: string): string {
  const sorted = inOrder(lines).map(({ sku, quantity, unitPrice }) => [sku, quantity, unitPrice])
  return hashOnce('sha256', JSON.stringify(['cart', currency, sorted]), 'hex')
}

function inOrder<Line extends HashedLine>(lines: readonly Line[]): Line[] {
  return lines.toSorted((one, other) => (one.sku < other.sku ? -1 : one.sku > other.sku ? 1 : 0))
}

/**
 * The `hash` that clients see: the cart's hash, then the unit prices that were shown, in the order of SKUs. The prices
 * let any node tell a price that moved from a cart that changed. They count only when they match the hash, and the log
 * compares them with the catalog.
 */
export function shownCart(lines: readonly HashedLine[], currency: string): string {
  const hash = cartHash(lines, currency)
  if (lines.length === 0 || lines.length > orderLinesMax) return hash
  const bytes = inOrder(lines).flatMap(({ unitPrice }) => varint(unitPrice))
  return `${hash}.${Buffer.from(bytes).toString('base64url')}`
}

/** `prices`: those that the shopper saw, in the order of SKUs; null when the text has none. */
export function readShownCart(shown: string): { hash: string; prices: readonly number[] | null } {
  const [hash = '', encoded = ''] = shown.split('.', 2)
  if (encoded === '') return { hash, prices: null }
  const prices: number[] = []
  let value = 0
  let weight = 1
  for (const byte of Buffer.from(encoded, 'base64url')) {
    value += (byte & 0x7f) * weight
    // Without a bound on the weight, a long run of padding bytes makes it infinite and the price NaN.
    if (value > priceAmountMax || weight > priceAmountMax) return { hash, prices: null }
    if (byte < 0x80) {
      prices.push(value)
      value = 0
      weight = 1
    } else weight *= 128
  }
  return { hash, prices }
}

/** Seven bits a byte, the lowest first. Most prices take two or three bytes. */
function varint(value: number): number[] {
  const bytes: number[] = []
  let rest = value
  for (; rest >= 0x80; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 0x80)
  return [...bytes, rest]
}

/** The lines at the prices that the shopper saw; null when there are not as many prices as lines. */
export function atShownPrices<Line extends HashedLine>(
  lines: readonly Line[],
  prices: readonly number[] | null,
): Line[] | null {
  if (prices?.length !== lines.length) return null
  return inOrder(lines).map((line, position) => ({ ...line, unitPrice: prices[position] ?? line.unitPrice }))
}

/** At most the largest number that is exact. A cart with that total can't be ordered. */
export function cartTotal(lines: readonly HashedLine[]): number {
  const sum = lines.reduce((total, { quantity, unitPrice }) => total + quantity * unitPrice, 0)
  return Math.min(sum, Number.MAX_SAFE_INTEGER)
}

/** `raises`: the edit asks for more of the SKU than the cart has. */
type CatalogQuestion = { readonly sku: Sku; readonly raises: boolean; readonly info: SkuInfo | null }

/** Checks edits that add. Faults: `not-found` for an unknown SKU, `not-for-sale` for one that is not active. */
export function checkForSale({ sku, raises, info }: CatalogQuestion): void {
  if (!raises) return
  if (info === null) throw new Fault('not-found', `no variant has the SKU ${sku}`)
  if (info.status === 'active') return
  throw new Fault('not-for-sale', `${info.title} is not for sale`, {
    changes: [{ sku, old: info.price, new: null }],
  })
}
