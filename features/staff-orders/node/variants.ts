/**
 * The rules for changing an order's line to another variant of its product, such as another size. The line
 * then costs its agreed price plus the difference between the two variants. That difference always comes from
 * two prices in today's catalog. The agreed price is never compared with today's price of the new variant,
 * because the customer would then pay for the end of a sale, or be refunded for the start of a sale.
 */

import type { Product } from '#node/shop/catalog/product.ts'
import { findFormerPrice, type Variant } from '#node/shop/catalog/variant.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import type { OrderLine } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { scale } from '#node/shop/quotes/rounding.ts'
import { ascending } from '#util/comparators.ts'
import type { VariantId } from '#util/ids.ts'

type Catalog = { readonly variants: Pick<OrderRows['variants'], 'get'> }

/**
 * Returns whether `variant` belongs to the same product as an order line. If the line's variant was deleted,
 * only the line's title still names the product, as in "Coat – S".
 */
export function isSameProduct({ variants }: Catalog, variant: VariantId, line: OrderLine): boolean {
  const wanted = variants.get(variant)
  const old = variants.get(line.variant)
  if (wanted === null) return false
  return old === null ? `${line.title} – `.startsWith(`${wanted.title} – `) : wanted.handle === old.handle
}

/**
 * Returns the unit price of an order line that changes to `variant`, in minor units. Returns undefined if
 * `variant` belongs to another product. `conversion` is the order's, whatever today's rate is.
 *
 * For example, a coat costs $100 in S and $110 in XL. If S was bought for $50, in a sale or at a price that
 * staff entered, then XL costs $55.
 */
export function priceOtherVariant(
  tables: OrderRows,
  variant: VariantId,
  line: OrderLine,
  conversion: SellingCurrency | undefined,
): number | undefined {
  if (!isSameProduct(tables, variant, line)) return undefined
  const product = tables.products.get(tables.variants.get(variant)!.handle)!
  return priceWithin(product, variant, line, conversion, tables.pricing.amountStep(conversion))
}

/**
 * Like `priceOtherVariant`, for a `variant` of the line's own product. `variants` need to hold only those two,
 * unless the line's variant was deleted. The result is rounded to `step` minor units.
 */
export function priceWithin(
  { variants, isGiftCard }: Pick<Product, 'variants' | 'isGiftCard'>,
  variant: VariantId,
  line: OrderLine,
  conversion: SellingCurrency | undefined,
  step: number | undefined,
): number {
  const agreed = line.unitPrice
  const convert = ({ amount }: Variant['price']): number =>
    priceVariant({ price: amount, isGiftCard }, { currency: conversion })
  const wanted = variants.find((item) => item.id === variant)!
  // If the line's variant was deleted, the remaining variant with the nearest price takes its place.
  const old =
    variants.find((variant) => variant.id === line.variant) ??
    variants.toSorted(ascending(({ price }) => Math.abs(convert(price) - agreed)))[0]!
  // Compare the two variants' current prices if the line was bought on the terms that still apply: at the
  // current price, or for less during the current sale. Otherwise compare their regular prices, so that a
  // sale which began after the purchase changes nothing.
  const isCurrent = findFormerPrice(old) ? agreed <= convert(old.price) : agreed === convert(old.price)
  const getPrice = (one: Variant): number => convert((isCurrent ? null : findFormerPrice(one)) ?? one.price)
  const [from, to] = [getPrice(old), getPrice(wanted)]
  // A customer who paid less than today's price gets the same percentage off the new variant.
  if (agreed < from) return scale(agreed, to, from, step)
  // Anybody else pays the whole difference, but is never asked to top up beyond the new variant's price. For
  // example, S was bought for $100, and now costs $30. M still costs $100, so changing to M is free.
  return to >= agreed ? to : agreed + to - from
}
