/** Validates and normalizes the contact of a new order, without failing the retry of an existing one. */

import type { Contact } from '#crdt/order-details.ts'
import type { AppContext } from '#http/core/context.ts'
import {
  invalidAddress,
  readContactFields,
  type Confirmable,
  type ReadOptions,
} from '#http/shop/addresses/api-input.ts'
import { isPricedByAddress, quoteHooks } from '#http/shop/quotes/hooks.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { ignoreNotFound } from '#util/errors.ts'
import type { FieldError } from '#util/field-errors.ts'
import type { UserId } from '#util/ids.ts'

/** One attempt by a user to place an order. Retries of the attempt have the same idempotency `key`. */
export type Attempt = { readonly shop: AppContext; readonly user: UserId; readonly key: string }

/**
 * Returns the order that an idempotency key has created, or null.
 * @throws `no-primary`
 */
export async function findOrderByKey({ shop, user, key }: Attempt): Promise<OrderRecord | null> {
  const { orders } = shop.node
  const found = await orders.get(orders.computeId(user, key), user).catch(ignoreNotFound)
  return found?.order ?? null
}

/** Throws the `errors` of an address, if there are any, unless the attempt has already created its order. */
async function refuseUnlessRetry(attempt: Attempt, errors: readonly FieldError[]): Promise<void> {
  if (errors.length > 0 && (await findOrderByKey(attempt)) === null) throw invalidAddress(errors)
}

/**
 * Validates a contact like `readContactFields`. If shipping or tax depend on the address, an address must
 * also have a country, or it would be priced as domestic.
 */
export function readContact(
  shop: AppContext,
  contact: Contact & Confirmable,
  { prefix = 'contact.', ...options }: ReadOptions = {},
) {
  const { country, address, postalCode, city, region, billingAddress } = contact
  const lacksCountry =
    country === undefined && [address, postalCode, city, region, billingAddress?.country].some(Boolean)
  const read = readContactFields(shop, contact, { ...options, prefix })
  if (!lacksCountry || !isPricedByAddress(shop)) return read
  const error = { path: `${prefix}country`, message: 'required, because shipping and tax depend on it' }
  return { ...read, errors: [error] }
}

/**
 * Like `readContact`, for a shopper's order. If an extension has a quote hook, an address in free text is
 * refused, because the hook could not tell the destination from it.
 */
export function readShopperContact(shop: AppContext, contact: Contact & Confirmable) {
  return readContact(shop, contact, { refusesFreeText: quoteHooks.list(shop).length > 0 })
}

/**
 * Validates an order's contact, and returns it as it is stored. The retry of an existing order passes even if
 * its contact is now invalid, because new tax or shipping rates can require more fields.
 * @throws `invalid-request` if the contact of a new order is not valid, `no-primary`
 */
export async function requireContact(attempt: Attempt, contact: Contact): Promise<Contact> {
  const { address, errors } = readShopperContact(attempt.shop, contact)
  await refuseUnlessRetry(attempt, errors)
  return address
}

/**
 * Checks that the billing address of a new order has the fields that decide its tax, if the order ships
 * nothing. A shopper could otherwise avoid the tax by omitting the country or the region. The retry of an
 * existing order always passes.
 * @throws `invalid-request`, `no-home`, `no-primary`
 */
export async function requireBillingAddress(
  attempt: Attempt,
  { billingAddress }: Contact = {},
): Promise<void> {
  if (billingAddress === undefined) return
  const { shop, user } = attempt
  // Accept an unknown region or postal code, which has been confirmed when the contact was validated.
  const { errors } = readContact(
    shop,
    { ...billingAddress, isConfirmed: true },
    { prefix: 'contact.billingAddress.' },
  )
  if (errors.length === 0 || shop.node.quotes.requiresShipping(await shop.node.carts.view(user))) return
  await refuseUnlessRetry(attempt, errors)
}

/**
 * Checks that a new order with payment on delivery has a name and an address at which to collect the money.
 * The retry of an existing order always passes.
 * @throws `invalid-request`, `no-primary`
 */
export async function requireRecipient(attempt: Attempt, contact: Contact | undefined): Promise<void> {
  const errors = (['name', 'address'] as const)
    .filter((name) => !/[\p{L}\p{N}]/u.test(contact?.[name] ?? ''))
    .map((name) => ({ path: `contact.${name}`, message: 'required for payment on delivery or on invoice' }))
  await refuseUnlessRetry(attempt, errors)
}
