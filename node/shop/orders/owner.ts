import { foldEmail } from '../../util/email.ts'
import { isGuest, type UserId } from '../../util/ids.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

/**
 * Returns whether a user may see and cancel an order: the user who placed it, the account to which that guest has logged in, or,
 * for any other guest's order, the account that has verified its e-mail address.
 */
export function isOwner(
  { addresses, accounts }: Pick<OrderRows, 'addresses' | 'accounts'>,
  { user, status, contact, erasure }: OrderRecord,
  requester: UserId,
): boolean {
  if (requester === user) return true
  const owner = addresses.findOwner(user)
  if (!isGuest(owner) || status === 'refused' || erasure !== undefined) return requester === owner
  const account = accounts.get(requester)
  return account?.isEmailVerified === true && foldEmail(account.email) === foldEmail(contact?.email ?? '')
}
