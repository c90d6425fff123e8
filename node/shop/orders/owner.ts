import { foldEmail } from '#util/email.ts'
import type { UserId } from '#util/ids.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

/**
 * Returns why a user may see and cancel an order, or null. `session`: the user has placed it, perhaps as a
 * guest who then logged in. `email`: it belongs to no account, and the user has verified the address that it
 * names. Anybody can type that address, so such an order must not fill in a form, or be offered for payment.
 */
export function findAccess(
  { addresses, accounts }: Pick<OrderRows, 'addresses' | 'accounts'>,
  { user, status, contact, erasure }: OrderRecord,
  requester: UserId,
): 'session' | 'email' | null {
  if (requester === user) return 'session'
  const owner = addresses.findOwner(user)
  if (requester === owner) return 'session'
  if (status === 'refused' || erasure !== undefined || accounts.get(owner) !== null) return null
  const account = accounts.get(requester)
  const isMatch = account?.isEmailVerified && foldEmail(account.email) === foldEmail(contact?.email ?? '')
  return isMatch ? 'email' : null
}
