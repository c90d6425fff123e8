/**
 * Defines what goes into the accounts digest, a running hash of all account data. The integrity check
 * recomputes the digest to detect a corrupted account without asking other voters.
 *
 * The digest is stored, and every release recomputes it, so these formats must not change.
 */

import type { RunningDigestSpec } from '#node/core/state/layout.ts'
import type { UserId } from '#util/ids.ts'
import type { Address } from '#util/postal-address.ts'
import type { AccountRecord, SavedAddress } from './account.ts'

/** Returns the digest input for a guest's link to an account. */
export function guestLinkText(guest: UserId, account: UserId): string {
  return JSON.stringify([guest, account])
}

/** Returns the digest input for a saved address, independent of field order. */
export function addressText(user: UserId, address: SavedAddress): string {
  const fields = Object.entries(address).filter(([, value]) => value !== undefined)
  return JSON.stringify([user, ...fields.toSorted(([a], [b]) => (a < b ? -1 : 1))])
}

/** Returns the digest input for an account. */
export function accountText(account: AccountRecord): string {
  return JSON.stringify([
    account.id,
    account.email,
    account.name ?? null,
    account.passwordHash,
    account.createdAt,
    account.sessionsSince ?? null,
    account.isEmailVerified ?? null,
  ])
}

/** The union of the columns that the digest reads. */
type Row = { json: string; id: string; account: UserId; guest: UserId }

/** How the integrity check recomputes the accounts digest. */
export const runningDigest: RunningDigestSpec = {
  stored: "SELECT value ->> '$' FROM meta WHERE key = 'accounts_digest'",
  tables: {
    accounts: ({ json }: Row) => accountText(JSON.parse(json) as AccountRecord),
    addresses: ({ account, id, json }: Row) => addressText(account, { ...(JSON.parse(json) as Address), id }),
    linked_guests: ({ guest, account }: Row) => guestLinkText(guest, account),
  },
}
