/** The texts that the running digest of accounts is made of. They are the same in every release. */
import type { UserId } from '../kit/ids.ts'
import type { AccountRecord, SavedAddress } from './account.ts'

/** Returns the text of a guest's link to an account. */
export function adoptionText(guest: UserId, account: UserId): string {
  return JSON.stringify([guest, account])
}

/** Returns the text of a saved address, whatever the order of its fields. */
export function addressText(user: UserId, address: SavedAddress): string {
  const fields = Object.entries(address).filter(([, value]) => value !== undefined)
  return JSON.stringify([user, ...fields.toSorted(([a], [b]) => (a < b ? -1 : 1))])
}

/** The text of an account that all voters must agree on. */
export function accountText(account: AccountRecord): string {
  return JSON.stringify([
    account.id,
    account.email,
    account.name ?? null,
    account.passwordHash,
    account.createdAt,
    account.sessionsSince ?? null,
  ])
}
