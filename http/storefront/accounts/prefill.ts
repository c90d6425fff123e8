/** Best-effort lookups that prefill forms with a shopper's stored details. */

import type { Contact } from '../../../crdt/order-details.ts'
import type { SavedAddress } from '../../../node/shop/accounts/account.ts'
import { isGuest } from '../../../node/util/ids.ts'
import type { AppContext } from '../../context.ts'
import type { Shopper } from '../../security/auth.ts'
import { bestEffort } from '../../ui/pages.ts'

/** Returns the shopper's saved addresses, or none if they cannot be loaded in time. */
export async function savedAddresses(
  shop: AppContext,
  { claims }: Shopper,
): Promise<readonly SavedAddress[]> {
  return (await bestEffort(shop.node.addresses.list(claims.user))) ?? []
}

/** Returns contact details for prefilling a form, merged from the account and the latest order. */
export async function prefillContact({ node }: AppContext, { claims: { user } }: Shopper): Promise<Contact> {
  const [described, orders] = await Promise.all([
    isGuest(user) ? null : bestEffort(node.users.describe(user)),
    bestEffort(node.orders.list({ user, limit: 1 })),
  ])
  const { name, email } = described?.user ?? {}
  const last = orders?.items[0]?.contact ?? {}
  return { ...(name === undefined ? {} : { name }), ...last, ...(email === undefined ? {} : { email }) }
}
