/** Fills in a new checkout form from the account, the last order and the shopper's cookies. */

import type { Contact } from '#crdt/order-details.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { lastContact } from '#http/shop/accounts/storefront/prefill.ts'
import { addressToFormValues } from '#http/shop/addresses/address.ts'
import { billingToFormValues } from '#http/shop/addresses/billing.ts'
import { readSavedDelivery } from '#http/shop/carts/saved-delivery.ts'
import { readSavedCode } from '#http/shop/discounts/link.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { listOfferedCountries, newAddress, type Checkout } from './state.ts'

/** The fields that belong to one rendering of the form, or that have their own place in a cookie. */
const undraftedFields = new Set([
  'key',
  'hash',
  'shown',
  'step',
  'to',
  'code',
  'discountCode',
  'refusedCode',
  'shippingMethod',
  'preselected',
  'wantedMethod',
  'substitute',
])

/** Returns the input of a form that `prefillForm` restores after a login. */
export function toDraft(typed: FormValues): FormValues {
  return Object.fromEntries(
    Object.entries(typed).filter(([name]) => typed[name] !== '' && !undraftedFields.has(name)),
  )
}

/** Returns the values with which a checkout form begins. */
export async function prefillForm(
  checkout: Omit<Checkout, 'typed' | 'key'>,
  profile: Pick<Contact, 'name' | 'email'>,
): Promise<FormValues> {
  const { shop, cart, saved } = checkout
  const countries = listOfferedCountries(checkout)
  const { place, shippingMethod, draft } = readSavedDelivery(checkout)
  const isOffered = ({ country }: Contact): boolean =>
    country === undefined || (countries?.includes(country) ?? true)
  // Begin with the place that the shopper has entered earlier, and with no address elsewhere.
  const chosen: Contact = place !== undefined && isOffered(place) ? place : {}
  const isUsable = (address: Contact): boolean =>
    isOffered(address) &&
    draft?.['address'] === undefined &&
    Object.entries(chosen).every(([name, value]) => address[name as keyof Contact] === value)
  // If the shopper has no saved address, prefill the address fields from the account and the last order. If
  // there are saved addresses, leave the fields empty, because they are then for entering a new address.
  const last = saved.length === 0 ? { ...profile, ...(await lastContact(shop, cart.user, cart)) } : {}
  const contact: Contact = isUsable(last) ? last : { name: last.name, email: last.email }
  const selected = saved.find(isUsable)
  return {
    ...addressToFormValues({ ...contact, ...(selected ? { country: chosen.country } : chosen) }),
    ...billingToFormValues(shop.node.quotes.requiresShipping(cart) ? contact : {}),
    ...omitUndefined({ email: profile.email, shippingMethod }),
    ...toDraft(draft ?? {}),
    to: selected?.id ?? newAddress,
    discountCode: readSavedCode(checkout) ?? '',
  }
}
