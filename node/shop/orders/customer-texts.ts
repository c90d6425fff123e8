/**
 * An order in another language than the shop's own keeps the translations with which it was sold. So a later
 * change of the dictionary can't change what the customer has bought.
 */

import { nameCardLine } from '#node/shop/catalog/card-names.ts'
import { translateFullTitle, translateLineTitle } from '#node/shop/catalog/line-title.ts'
import type { AppliedPromotion } from '#node/shop/discounts/discount.ts'
import { listNamedTaxes } from '#node/shop/quotes/totals.ts'
import type { Translate } from '#util/text-contexts.ts'
import { truncate } from '#util/unicode.ts'
import { mapItems } from './ledger/history.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

type Line = Pick<OrderRecord['lines'][number], 'variant' | 'title'>

/** A translation can be as long as a description. This limit bounds the size of an order. */
const titleLengthMax = 2_000

/** Returns a text's key in `customerTexts`. `scope` is the text's context, or the variant of a line. */
const toKey = (scope: string, text: string): string => `${scope} ${text}`

/**
 * Adds today's translations of an order's new texts to the order. `kept` are the lines that the order had
 * before an edit. Those lines were sold earlier, so today's translations don't apply to them.
 */
export function withCustomerTexts(
  tables: OrderRows,
  order: OrderRecord,
  kept: readonly Line[] = [],
): OrderRecord {
  const { locale, lines, quote } = order
  const language = locale && tables.invoices.readLanguage(locale)
  if (!language) return order
  const { translate } = language
  const texts = { ...order.customerTexts }
  for (const { variant: id, title } of lines) {
    if (kept.some((old) => old.variant === id && old.title === title)) continue
    const product = tables.products.getForLine(id)
    const translated = product
      ? nameCardLine(translateFullTitle(translate, product), product, { currency: order.conversion })
      : title
    texts[toKey(id, title)] ??= truncate(translated, titleLengthMax)
  }
  // Skip a shipping method from an extension, which has a `code`. Its texts are personal data, and an erasure
  // would not find them here.
  const method = quote?.shippingMethod?.code === undefined ? quote?.shippingMethod : null
  for (const text of [
    method?.name,
    method?.pickup?.instructions,
    ...(quote?.surcharges ?? []).map(({ name }) => name),
  ])
    if (text) texts[toKey('shipping', text)] ??= translate(text, 'shipping')
  for (const { title } of quote?.promotions ?? [])
    texts[toKey('promotion', title)] ??= translate(title, 'promotion')
  for (const { name } of listNamedTaxes(quote?.taxes ?? []))
    if (name) texts[toKey('tax', name)] ??= translate(name, 'tax')
  return { ...order, customerTexts: texts }
}

/** Returns the title with which a line was sold in the order's language, if the order has stored it. */
export function findCustomerTitle(order: OrderRecord, { variant, title }: Line): string | undefined {
  return order.customerTexts?.[toKey(variant, title)]
}

/** Returns a function that translates an order's shipping method, promotions and taxes as they were sold. */
export function translateAsSold({ customerTexts }: OrderRecord, translate: Translate): Translate {
  return (text, context) => customerTexts?.[toKey(context, text)] ?? translate(text, context)
}

/**
 * Returns an order whose lines and promotions have the customer's titles, including those from before an edit.
 * The result is only for display, so never store it.
 */
export function withCustomerTitles(order: OrderRecord, translate: Translate): OrderRecord {
  if (order.locale === undefined) return order
  const toTitle = (line: Line) => findCustomerTitle(order, line) ?? translateLineTitle(translate, line.title)
  const asSold = translateAsSold(order, translate)
  const toPromotion = (one: AppliedPromotion) => ({ ...one, title: asSold(one.title, 'promotion') })
  return mapItems(order, (items) => ({
    ...items,
    quote: items.quote && { ...items.quote, promotions: items.quote.promotions?.map(toPromotion) },
    lines: items.lines.map((line) => ({ ...line, title: toTitle(line) })),
  }))
}
