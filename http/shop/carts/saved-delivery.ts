/**
 * Keeps the shipping method from the checkout in a cookie, with the parts of the address that decide the
 * price. The cart and a checkout in another tab then price the same delivery. The rest of the address stays
 * in its tab, except while the shopper logs in.
 */

import { z } from 'zod'
import type { Contact } from '#crdt/order-details.ts'
import type { AppRequest } from '#http/core/context.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { decidesPrice } from '#http/shop/addresses/api-input.ts'
import { shippingMethodLengthMax } from '#node/shop/quotes/shipping.ts'
import { countryCodes } from '#util/countries.ts'
import { text } from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'

const cookieName = 'souk_delivery'
const savedSeconds = 86_400
/** Browsers ignore a cookie of more than 4,096 bytes, including its name. */
const cookieBytesMax = 4_000
const placeFields = ['region', 'postalCode', 'city'] as const
const placePart = text().max(255).optional()

const deliverySchema = z.object({
  /** Absent if the shopper has named only the shop's own country. */
  place: z
    .object({ country: z.enum(countryCodes), region: placePart, postalCode: placePart, city: placePart })
    .optional(),
  /** Absent unless the shopper has chosen a method. */
  shippingMethod: text().max(shippingMethodLengthMax).optional(),
  /** The input of a checkout form that the shopper has left to log in. */
  draft: z.record(z.string(), z.string()).optional(),
})
/** What the shopper's cookie says about the delivery. */
type SavedDelivery = z.output<typeof deliverySchema>

type Delivery = {
  readonly contact?: Contact | undefined
  readonly shippingMethod?: string | undefined
  readonly draft?: FormValues | undefined
}

/** Returns the delivery in the shopper's cookie. Its method may not be available. */
export function readSavedDelivery({ shop, context }: AppRequest): SavedDelivery {
  return deliverySchema.safeParse(tryParseJson(shop.cookies.read(context, cookieName) ?? '{}')).data ?? {}
}

/** Returns an address's country, and those of its other fields that decide the tax or the shipping. */
function toPlace({ shop }: AppRequest, contact: Contact) {
  const { country } = contact
  const deciding = placeFields.filter((name) => contact[name] && decidesPrice(shop, contact, name))
  const isAtHome = country === shop.node.quotes.checkoutSettings.country && deciding.length === 0
  if (country === undefined || isAtHome) return undefined
  return { country, ...Object.fromEntries(deciding.map((name) => [name, contact[name]])) }
}

/**
 * Returns the cookie's value. If it would be too long, the draft loses its longest fields, such as a note.
 */
function serialize(delivery: object, draft: FormValues | undefined): string {
  const fields = Object.entries(draft ?? {}).sort(([, one], [, other]) => one.length - other.length)
  const encode = (count: number): string =>
    JSON.stringify({ ...delivery, draft: draft && Object.fromEntries(fields.slice(0, count)) })
  let count = 0
  while (count < fields.length && encodeURIComponent(encode(count + 1)).length <= cookieBytesMax) count += 1
  return encode(count)
}

/** Returns the Set-Cookie values that replace the saved delivery. `{}` deletes it. */
export function saveDelivery(request: AppRequest, { contact, shippingMethod, draft }: Delivery): string[] {
  const { shop, context } = request
  const json = serialize({ place: contact && toPlace(request, contact), shippingMethod }, draft)
  if (json === (shop.cookies.read(context, cookieName) ?? '{}')) return []
  const [value, maxAge] = json === '{}' ? ['', 0] : [json, savedSeconds]
  return [shop.cookies.create(context, cookieName, value, { sameSite: 'Lax', maxAge })]
}
