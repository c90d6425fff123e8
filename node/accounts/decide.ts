import { forgottenMax, forgottenWindowMs, revokedGraceMs } from './session-rules.ts'
import { addressesMax } from './account.ts'
import type { AccountRecord, RevokedToken, SavedAddress } from './account.ts'
import type { AccountRows } from './accounts-table.ts'
import { accountText, addressText, adoptionText } from './digest.ts'
import type { LogIndex, UserId } from '../kit/ids.ts'
import { isGuest } from '../kit/ids.ts'
import { RunningDigest } from '../kit/digest.ts'
import type { ApplyOutcome } from '../log/outcome.ts'
import { done, refused } from '../log/outcome.ts'

declare module '../log/outcome.ts' {
  interface CommandFacts {
    /** Sessions ended, or an account was erased. Every member must hear of it. */
    readonly sessionsEnded: true
  }
}

/** `before` and `after`: the texts of rows that went and came. */
function noteTexts(tables: AccountRows, before: readonly string[], after: readonly string[]): void {
  const digest = new RunningDigest(tables.accounts.digest())
  for (const text of before) digest.remove(text)
  for (const text of after) digest.add(text)
  tables.accounts.setDigest(digest.toDigest())
}

function noteDigest(tables: AccountRows, before: AccountRecord | null, after: AccountRecord | null): void {
  const texts = (account: AccountRecord | null): string[] => (account === null ? [] : [accountText(account)])
  noteTexts(tables, texts(before), texts(after))
}

/** Value: `{user}`. */
export function applyAccountCreate(tables: AccountRows, account: AccountRecord): ApplyOutcome {
  if (tables.accounts.byEmail(account.email) !== null)
    return refused('email-taken', 'an account with this e-mail address exists already')
  if (tables.accounts.get(account.id) !== null)
    return refused('conflict', 'an account with this id exists already')
  // Nodes delete everything of an erased id for ever, so nobody could shop under it.
  if (tables.accounts.isErased(account.id)) return refused('conflict', 'the account with this id was erased')
  tables.accounts.put(account)
  noteDigest(tables, null, account)
  return done({ user: account.id })
}

/** `previousHash`: the hash that the node checked the password against. Another change may have been applied since. */
type Checked = { readonly user: UserId; readonly previousHash: string }

/** Returns the account, or the refusal if it is gone or has another password by now. */
export function checkAccount(
  tables: AccountRows,
  { user, previousHash }: Checked,
): AccountRecord | ApplyOutcome {
  const account = tables.accounts.get(user)
  if (account === null) return refused('not-found', 'no such account')
  if (account.passwordHash !== previousHash)
    return refused('conflict', 'the password was changed meanwhile; try again with the new one')
  return account
}

/** Ends all sessions that began before this entry. Value: `{user, sessionsSince}`. */
function endSessions(
  tables: AccountRows,
  before: AccountRecord,
  after: AccountRecord,
  index: LogIndex,
): ApplyOutcome {
  const changed = { ...after, sessionsSince: index }
  tables.accounts.put(changed)
  noteDigest(tables, before, changed)
  return done({ user: after.id, sessionsSince: index }, { sessionsEnded: true })
}

/** A new password ends every session, also a stolen one. */
export function applyAccountPassword(
  tables: AccountRows,
  change: Checked & { readonly passwordHash: string },
  index: LogIndex,
): ApplyOutcome {
  const account = checkAccount(tables, change)
  if ('result' in account) return account
  return endSessions(tables, account, { ...account, passwordHash: change.passwordHash }, index)
}

export function applyAccountLogOff(tables: AccountRows, user: UserId, index: LogIndex): ApplyOutcome {
  const account = tables.accounts.get(user)
  if (account === null) return refused('not-found', 'no such account')
  return endSessions(tables, account, account, index)
}

/**
 * Writes an event for the program that sends mails. Nobody learns whether there is such an account, or whether it has asked too
 * often. Value: null.
 */
export function applyPasswordForgotten(tables: AccountRows, user: UserId): ApplyOutcome {
  const timeMs = tables.logTimeMs()
  const lately = tables.accounts.forgottenAt(user).filter((atMs) => atMs > timeMs - forgottenWindowMs)
  if (lately.length < forgottenMax) tables.accounts.setForgottenAt(user, [...lately, timeMs])
  return done(null)
}

/** For clusters with a member of 0.5: erases the account and the personal data of all its orders, also of open ones. Value: `{user, sessionsSince}`. */
export function applyAccountDelete(tables: AccountRows, change: Checked, index: LogIndex): ApplyOutcome {
  const account = checkAccount(tables, change)
  if ('result' in account) return account
  deleteAccount(tables, account, index)
  tables.orders.eraseContacts(account.id)
  return done({ user: account.id, sessionsSince: index }, { sessionsEnded: true })
}

/** Deletes the account and its addresses. Its orders stay as they are. */
export function deleteAccount(tables: AccountRows, account: AccountRecord, index: LogIndex): void {
  for (const { id } of tables.belongings.addresses(account.id)) applyAddressDelete(tables, account.id, id)
  tables.accounts.delete(account.id, index)
  noteDigest(tables, account, null)
}

/** Decides nothing: the log only brings these log-offs to every member. Value: null. */
export function applyTokensRevoke(
  tables: AccountRows,
  tokens: readonly RevokedToken[],
  index: LogIndex,
): ApplyOutcome {
  tables.accounts.appendRevoked({ index, tokens })
  tables.accounts.dropRevokedBefore(tables.logTimeMs() - revokedGraceMs)
  return done(null, { sessionsEnded: true })
}

/** Value: null. */
export function applyAddressSave(tables: AccountRows, user: UserId, address: SavedAddress): ApplyOutcome {
  if (tables.accounts.get(user) === null) return refused('not-found', 'no such account')
  const saved = tables.belongings.addresses(user)
  const before = saved.filter(({ id }) => id === address.id)
  if (before.length === 0 && saved.length >= addressesMax)
    return refused('conflict', `an account has at most ${addressesMax} addresses`)
  tables.belongings.putAddress(user, address)
  noteTexts(
    tables,
    before.map((one) => addressText(user, one)),
    [addressText(user, address)],
  )
  return done(null)
}

/** Also when there is none. Value: null. */
export function applyAddressDelete(tables: AccountRows, user: UserId, id: string): ApplyOutcome {
  const gone = tables.belongings.addresses(user).filter((address) => address.id === id)
  tables.belongings.deleteAddress(user, id)
  noteTexts(
    tables,
    gone.map((address) => addressText(user, address)),
    [],
  )
  return done(null)
}

/** The first account that a guest gets keeps the guest's orders. Value: null. */
export function applyGuestAdopt(tables: AccountRows, guest: UserId, account: UserId): ApplyOutcome {
  if (!isGuest(guest) || tables.accounts.get(account) === null) return refused('not-found', 'no such account')
  if (tables.belongings.ownerOf(guest) !== guest) return done(null)
  tables.belongings.adopt(guest, account)
  noteTexts(tables, [], [adoptionText(guest, account)])
  return done(null)
}
