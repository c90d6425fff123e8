/** Lists the merchant's texts in stored values, such as a page or the checkout's settings. */

import type { Attribute } from '#node/shop/catalog/attributes.ts'
import type { Collection } from '#node/shop/collections/collection.ts'
import type { Discount } from '#node/shop/discounts/discount.ts'
import type { PaymentSettings } from '#node/shop/orders/payment-methods.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import type { ShippingClasses } from '#node/shop/quotes/shipping-classes.ts'
import { toValueContext } from '#util/text-contexts.ts'
import { mapTexts } from './look.ts'

/** A text in the shop's own language, which shoppers read. */
export type Original = {
  /** The text as it is passed to `i18n.translate`. */
  readonly source: string
  /** A `TextContext`, or the key of one of Souk's own messages. */
  readonly context: string
  /** Names the field that holds the text, such as `products/mug/title`. */
  readonly place: string
  readonly isHtml?: boolean
  /** For a name, whose place changes with its wording: its position in its list, such as `tags/0`. */
  readonly position?: string
}

type Fields = Readonly<Record<string, string | undefined>>

/** Returns a text for each field that is not empty. The fields `description` and `text` hold HTML. */
function toTexts(context: string, place: string, fields: Fields): Original[] {
  return Object.entries(fields).flatMap(([name, source]) =>
    source ? { source, context, place: `${place}/${name}`, isHtml: /^(description|text)$/.test(name) } : [],
  )
}

/** Returns the texts of a content page, such as the privacy policy. */
export function listPageTexts(name: string, { title, text }: { title?: string; text?: string }): Original[] {
  return toTexts('page', `pages/${name}`, { title, text })
}

/** Returns the texts of a collection. */
export function listCollectionTexts(
  handle: string,
  { title, description, image }: Partial<Pick<Collection, 'title' | 'description' | 'image'>>,
): Original[] {
  return toTexts('collection', `collections/${handle}`, { title, description, alt: image?.alt })
}

/** Returns the titles of promotions. */
export function listPromotionTexts(promotions: readonly Discount[]): Original[] {
  return promotions.flatMap(({ code, title }) => toTexts('promotion', `promotions/${code}`, { title }))
}

/** Returns the names and values of a vendor's attributes. */
export function listVendorTexts(
  vendor: string,
  { attributes = [] }: { attributes?: Attribute[] },
): Original[] {
  return attributes.flatMap(({ name, values }, index) => {
    const place = `vendors/${vendor}/${name}`
    const context = toValueContext(name)
    return [
      { source: name, context: 'option', place, position: `attributes/${index}` },
      ...values.map((source, at) => ({ source, context, place: `${place}/${at}` })),
    ]
  })
}

/** Returns the texts of the brand or the theme. `name` is `brand` or `theme`. */
export function listLookTexts(name: string, value: object): Original[] {
  const texts: Original[] = []
  mapTexts(value, name, (source, context, place) => {
    texts.push({ source, context, place, isHtml: /^theme\/(home|pages)\/.*\/text$/.test(place) })
    return source
  })
  return texts
}

/** Returns the texts of the shipping methods, the taxes and the payment methods, and the note on invoices. */
export function listCheckoutTexts(
  { shippingRates = [], taxRates = [], seller }: Partial<CheckoutSettings>,
  payments: Partial<PaymentSettings> = {},
): Original[] {
  const taxNames = taxRates.flatMap(({ parts = [], exemption }) => [
    ...parts.map((part) => part.name),
    exemption?.note ?? '',
  ])
  return [
    ...shippingRates.flatMap(({ name, pickup }, index) =>
      toTexts('shipping', `shipping/${index}`, { name, instructions: pickup?.instructions }),
    ),
    // A name has no id, so its place ends in the name itself, as in `taxes/VAT`.
    ...taxNames
      .filter((name) => name !== '')
      .map((source) => ({ source, context: 'tax', place: `taxes/${source}` })),
    ...Object.entries(payments).flatMap(([method, { instructions }]) =>
      toTexts('payment', `payments/${method}`, { instructions }),
    ),
    // The note on invoices often has the seller's bank details.
    ...toTexts('payment', 'payments/invoices', { note: seller?.note }),
  ]
}

/** Returns the names of the shipping classes. */
export function listShippingClassTexts({ classes = [] }: Partial<ShippingClasses>): Original[] {
  return classes.flatMap(({ id, name }) => toTexts('shipping', `shipping/classes/${id}`, { name }))
}
