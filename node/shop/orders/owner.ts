import { foldEmail } from '#util/email.ts'
import type { UserId } from '#util/ids.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

/**
 * Returns on what grounds `requester` may see and cancel an order, or null if they may not.
 * - `session`: the requester placed the order, perhaps as a guest who then logged in.
 * - `email`: the order belongs to no account, and has the requester's verified email address. Anybody could
 *   have typed that address, so the order must not be used to prefill a form, or be offered for payment.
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
