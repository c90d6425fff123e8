import { resetRequestsMax, resetRequestWindowMs, revokedGraceMs } from './session-expiry.ts'
import { addressesMax } from './account.ts'
import type { AccountRecord, RevokedToken, SavedAddress } from './account.ts'
import type { AccountRows } from './accounts-table.ts'
import { accountText, addressText, guestLinkText } from './digest.ts'
import type { LogIndex, UserId } from '../../util/ids.ts'
import { isGuest } from '../../util/ids.ts'
import { RunningDigest } from '../../util/digest.ts'
import type { ApplyOutcome } from '../../core/log/outcome.ts'
import { succeeded, failed } from '../../core/log/outcome.ts'

declare module '../../core/log/outcome.ts' {
  interface CommandEffects {
    /** Set when sessions were revoked or an account was erased, which every member must learn. */
    readonly sessionsEnded: true
  }
}

/** Updates the accounts digest: removes the rows `before` and adds the rows `after`. */
function updateDigest(tables: AccountRows, before: readonly string[], after: readonly string[]): void {
  const digest = new RunningDigest(tables.accounts.digest())
  for (const text of before) digest.remove(text)
  for (const text of after) digest.add(text)
  tables.accounts.setDigest(digest.toDigest())
}

function updateAccountDigest(
  tables: AccountRows,
  before: AccountRecord | null,
  after: AccountRecord | null,
): void {
  const texts = (account: AccountRecord | null): string[] => (account === null ? [] : [accountText(account)])
  updateDigest(tables, texts(before), texts(after))
}

/** Creates an account unless its e-mail or id is taken. Result: `{user}`. */
export function applyAccountCreate(tables: AccountRows, account: AccountRecord): ApplyOutcome {
  if (tables.accounts.byEmail(account.email) !== null)
    return failed('email-taken', 'an account with this e-mail address exists already')
  if (tables.accounts.get(account.id) !== null)
    return failed('conflict', 'an account with this id exists already')
  // Nodes permanently drop all data of an erased id, so it can't be reused.
  if (tables.accounts.isErased(account.id)) return failed('conflict', 'the account with this id was erased')
  tables.accounts.put(account)
  updateAccountDigest(tables, null, account)
  return succeeded({ user: account.id })
}

/** A compare-and-set precondition: `previousHash` is the hash that the proposer verified the password against. */
type PasswordPrecondition = { readonly user: UserId; readonly previousHash: string }

/** Returns the account, or a rejection if it no longer exists or its password has changed. */
export function checkAccount(
  tables: AccountRows,
  { user, previousHash }: PasswordPrecondition,
): AccountRecord | ApplyOutcome {
  const account = tables.accounts.get(user)
  if (account === null) return failed('not-found', 'no such account')
  if (account.passwordHash !== previousHash)
    return failed('conflict', 'the password was changed meanwhile; try again with the new one')
  return account
}

/** Stores the account and revokes all sessions that began before `index`. Result: `{user, sessionsSince}`. */
function endSessions(
  tables: AccountRows,
  before: AccountRecord,
  after: AccountRecord,
  index: LogIndex,
): ApplyOutcome {
  const changed = { ...after, sessionsSince: index }
  tables.accounts.put(changed)
  updateAccountDigest(tables, before, changed)
  return succeeded({ user: after.id, sessionsSince: index }, { sessionsEnded: true })
}

/** Changes the password and revokes all sessions, including stolen ones. */
export function applyAccountPassword(
  tables: AccountRows,
  change: PasswordPrecondition & { readonly passwordHash: string },
  index: LogIndex,
): ApplyOutcome {
  const account = checkAccount(tables, change)
  if ('result' in account) return account
  return endSessions(tables, account, { ...account, passwordHash: change.passwordHash }, index)
}

/** Revokes all sessions of an account. */
export function applyAccountLogout(tables: AccountRows, user: UserId, index: LogIndex): ApplyOutcome {
  const account = tables.accounts.get(user)
  if (account === null) return failed('not-found', 'no such account')
  return endSessions(tables, account, account, index)
}

/**
 * Records a password reset request, rate-limited per account. The result is always null, so it reveals neither whether the
 * account exists nor whether the limit was hit.
 */
export function applyPasswordResetRequest(tables: AccountRows, user: UserId): ApplyOutcome {
  const timeMs = tables.logTimeMs()
  const recent = tables.accounts
    .getResetRequestTimes(user)
    .filter((atMs) => atMs > timeMs - resetRequestWindowMs)
  if (recent.length < resetRequestsMax) tables.accounts.setResetRequestTimes(user, [...recent, timeMs])
  return succeeded(null)
}

/**
 * Applies log entries of release 0.5: erases the account and the contact data of all its orders, even open ones.
 * Result: `{user, sessionsSince}`.
 */
export function applyAccountDelete(
  tables: AccountRows,
  change: PasswordPrecondition,
  index: LogIndex,
): ApplyOutcome {
  const account = checkAccount(tables, change)
  if ('result' in account) return account
  deleteAccount(tables, account, index)
  tables.orders.eraseContacts(account.id)
  return succeeded({ user: account.id, sessionsSince: index }, { sessionsEnded: true })
}

/** Deletes the account and its addresses, but leaves its orders untouched. */
export function deleteAccount(tables: AccountRows, account: AccountRecord, index: LogIndex): void {
  for (const { id } of tables.addresses.addresses(account.id)) applyAddressDelete(tables, account.id, id)
  tables.accounts.delete(account.id, index)
  updateAccountDigest(tables, account, null)
}

/** Stores revoked tokens for all members to pull, and purges expired ones. */
export function applyTokensRevoke(
  tables: AccountRows,
  tokens: readonly RevokedToken[],
  index: LogIndex,
): ApplyOutcome {
  tables.accounts.appendRevoked({ index, tokens })
  tables.accounts.dropRevokedBefore(tables.logTimeMs() - revokedGraceMs)
  return succeeded(null, { sessionsEnded: true })
}

/** Inserts or replaces a saved address, up to `addressesMax` per account. */
export function applyAddressSave(tables: AccountRows, user: UserId, address: SavedAddress): ApplyOutcome {
  if (tables.accounts.get(user) === null) return failed('not-found', 'no such account')
  const saved = tables.addresses.addresses(user)
  const before = saved.filter(({ id }) => id === address.id)
  if (before.length === 0 && saved.length >= addressesMax)
    return failed('conflict', `an account has at most ${addressesMax} addresses`)
  tables.addresses.putAddress(user, address)
  updateDigest(
    tables,
    before.map((one) => addressText(user, one)),
    [addressText(user, address)],
  )
  return succeeded(null)
}

/** Deletes a saved address. Idempotent. */
export function applyAddressDelete(tables: AccountRows, user: UserId, id: string): ApplyOutcome {
  const gone = tables.addresses.addresses(user).filter((address) => address.id === id)
  tables.addresses.deleteAddress(user, id)
  updateDigest(
    tables,
    gone.map((address) => addressText(user, address)),
    [],
  )
  return succeeded(null)
}

/** Links a guest to an account. The first link wins. */
export function applyGuestLink(tables: AccountRows, guest: UserId, account: UserId): ApplyOutcome {
  if (!isGuest(guest) || tables.accounts.get(account) === null) return failed('not-found', 'no such account')
  if (tables.addresses.findOwner(guest) !== guest) return succeeded(null)
  tables.addresses.linkGuest(guest, account)
  updateDigest(tables, [], [guestLinkText(guest, account)])
  return succeeded(null)
}
