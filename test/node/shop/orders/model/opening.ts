/** Opens the shop of a story, with its catalog, stock, rates and discounts. */

import { shippingRate } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { replace, variant, variantId } from '#test/fixtures/stores.ts'
import type { ModelShop } from './model-shop.ts'
import { catalog, gift } from './price-list.ts'

/**
 * The discounts of a shop. The code QUARTER takes off 25%, with `limited` only off vases, mugs and shirts.
 * `home` gives shoppers 40% off vases and mugs, and `pairs` gives them "2 for 1" on everything.
 */
export type Offer = 'plain' | 'limited' | 'home' | 'pairs'

/** The products of the offers of the same names. */
export const home = ['vase', 'mug']
export const limited = [...home, 'shirt']

/** Returns the shop's tax rates, with a standard rate of `percent`. */
export function toTaxRates(percent: number) {
  return exportingSettings.taxRates.map((one) => ({
    ...one,
    rate: one.rate === '19' ? String(percent) : one.rate,
    shipping: 'taxed' as const,
  }))
}

function addOffer(shop: LedgerShop, offer: Offer): void {
  shop.collect('home', { products: home })
  shop.collect('limited', { products: limited })
  if (offer === 'limited')
    shop.putDiscount('QUARTER', { value: { type: 'percent', percent: '25' }, collections: ['limited'] })
  if (offer === 'pairs')
    shop.putDiscount('PAIRS', { value: { type: 'multi-buy', buy: 2, pay: 1 }, isAutomatic: true })
  if (offer !== 'home') return
  const value = { type: 'percent', percent: '40' } as const
  shop.putDiscount('HOME', { value, isAutomatic: true, subtotalMin: 1, collections: ['home'] })
}

/** Returns a shop with the prices and the stock of `books`. It gives away a gift if it has a stock of it. */
export function openShop({ prices, supplied, releaseDay }: ModelShop, offer: Offer): LedgerShop {
  const counter = shippingRate('Counter', 0, { countries: ['DE'], pickup: { instructions: 'Ring.' } })
  const shop = new LedgerShop({
    pricesIncludeTax: !prices.isNet,
    taxRates: toTaxRates(prices.taxPercent),
    shippingRates: [...exportingSettings.shippingRates, counter],
  })
  const { voter } = shop
  voter.shop.transaction(({ settings }) => settings.put('gift-cards', { isMultiPurpose: true }, voter.index))
  const download = { requiresShipping: false }
  voter.change(
    replace('ebook', { variants: [{ ...variant('ebook', catalog.ebook), ...download }] }),
    replace('album', {
      variants: [{ ...variant('album', catalog.album), ...download, releaseDate: releaseDay }],
    }),
    replace('card', { isGiftCard: true, variants: [variant('card', catalog.card)] }),
    replace(gift, { variants: [{ ...variant(gift, catalog.cap), cost: { amount: 300, currency: 'USD' } }] }),
  )
  const changes = [...supplied].map(([name, quantity]) => ({ variant: variantId(name), quantity }))
  shop.run({ kind: 'stock.update', changes })
  if (prices.zlotyRate !== null) shop.sellIn(zloty)
  if (supplied.has(gift))
    shop.putDiscount('CAP', { value: { type: 'gift', variant: variantId(gift) }, isAutomatic: true })
  addOffer(shop, offer)
  return shop
}
