/** The known details of a shopper, so that nobody types them twice. */
import { setTimeout } from 'node:timers/promises'
import type { SavedAddress } from '../../node/accounts/account.ts'
import { isFault } from '../../node/kit/faults.ts'
import { isGuest } from '../../node/kit/ids.ts'
import type { Contact } from '../../node/orders/order.ts'
import type { Shopper } from '../guard/auth.ts'
import type { Shop } from '../shop.ts'

/** A form does not wait longer for it. */
const waitMs = 500

/** Null when it fails or takes too long. */
export async function inTime<T>(work: Promise<T>): Promise<T | null> {
  const asked = work.catch((error: unknown) => {
    if (!isFault(error)) throw error
    return null
  })
  return await Promise.race([asked, setTimeout(waitMs, null, { ref: false })])
}

export async function savedAddresses(shop: Shop, { claims }: Shopper): Promise<readonly SavedAddress[]> {
  return (await inTime(shop.replica.addresses.list(claims.user))) ?? []
}

/** From the account, and from the last order. */
export async function knownContact({ replica }: Shop, { claims: { user } }: Shopper): Promise<Contact> {
  const [described, orders] = await Promise.all([
    isGuest(user) ? null : inTime(replica.users.describe(user)),
    inTime(replica.orders.list({ user, limit: 1 })),
  ])
  const { name, email } = described?.user ?? {}
  const last = orders?.items[0]?.contact ?? {}
  return { ...(name === undefined ? {} : { name }), ...last, ...(email === undefined ? {} : { email }) }
}
