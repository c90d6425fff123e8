/** What the model's shop sells, and what that costs today. It shares no arithmetic with the product. */

import { prices } from '#test/fixtures/ledger-shop.ts'

/** The goods that every story sells. */
export const goods = ['vase', 'book', 'mug', 'S', 'M']
/** The variants that need no parcel. `album` can be a pre-order, and `card` is a gift card. */
export const downloads = ['ebook', 'album', 'card']
/** The variant that a promotion gives away. Nobody buys it. */
export const gift = 'cap'
/** The catalog's prices, in cents. */
export const catalog = { ...prices, ebook: 1_500, album: 2_500, card: 5_000, cap: 900, shipping: 490 }

/** Returns the handle of a variant's product. */
export function toProduct(name: string): string {
  return ['S', 'M'].includes(name) ? 'shirt' : name
}

/** Prices in cents of the currency in which a story sells. */
export type PriceList = {
  readonly isNet: boolean
  /** The standard tax rate, in percent. The reduced rate is always 7%. */
  taxPercent: number
  /** What 1,000 units of the shop's currency cost in złoty, or null if the story does not sell in złoty. */
  zlotyRate: number | null
}

/** Returns the factor that adds today's tax to an amount that staff enter for a variant or the shipping. */
export function getTaxFactor({ isNet, taxPercent }: PriceList, name: string): number {
  if (!isNet || name === 'card') return 1
  return name === 'book' ? 1.07 : 1 + taxPercent / 100
}

/** Returns the price of a variant or the shipping. In złoty it ends in .99, and a gift card's is round. */
export function getPrice(name: string, zlotyRate: number | null): number {
  const cents = catalog[name as keyof typeof catalog]
  if (zlotyRate === null) return cents
  const exact = (cents * zlotyRate) / 1_000
  return name === 'card' ? Math.floor(exact / 100) * 100 : Math.ceil((exact + 1) / 100) * 100 - 1
}
