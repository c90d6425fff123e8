import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { formatInstant, succeeded, failed, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { RunningDigest } from '#util/digest.ts'
import { clientIdSchema, requestLocaleSchema, text, userIdSchema } from '#util/id-schemas.ts'
import { isGuest, type LogIndex, type UserId } from '#util/ids.ts'
import {
  addressesMax,
  accountRecordSchema,
  isTrusted,
  revokedGraceMs,
  revokedTokenSchema,
  revokedTokensMax,
  savedAddressSchema,
  type AccountRecord,
  type SavedAddress,
} from './account.ts'
import type { AccountRows } from './accounts-table.ts'
import { accountText, addressText, guestLinkText } from './digest.ts'

/** Most password reset requests per account and sliding window, which prevents mail flooding. */
const resetRequestsMax = 3
const resetRequestWindowMs = 3_600_000
/**
 * Most email changes per account and sliding window. Each change sends a notification to the previous
 * address. The limit is below `previousEmailsMax`, so rapid further changes can't delete that address before
 * it is notified.
 */
const emailChangesMax = 3
const emailChangeWindowMs = 86_400_000

/** Validates the result of a command that revokes all sessions of an account. */
export const revocationResultSchema = z.object({ sessionsSince: z.int().min(1) })

/**
 * Updates the running hash of all account data for a row that changes from `before` to `after` (null: no
 * row).
 */
function updateDigest(tables: AccountRows, before: string | null, after: string | null): void {
  const digest = new RunningDigest(tables.accounts.digest())
  if (before !== null) digest.remove(before)
  if (after !== null) digest.add(after)
  tables.accounts.setDigest(digest.toDigest())
}

/** Creates an account unless its email or id is taken. */
export const createAccount = command('account.create', {
  level: 1,
  body: z.object({ account: accountRecordSchema }),
  result: z.object({ user: userIdSchema }),
  isRepeatableForDay: true,
  apply(tables: AccountRows, { account }) {
    if (tables.accounts.byEmail(account.email) !== null)
      return failed('email-taken', 'an account with this email address exists already')
    if (tables.accounts.get(account.id) !== null)
      return failed('conflict', 'an account with this id exists already')
    // Reject the id of an erased account, because every node permanently discards data with that id.
    if (tables.accounts.isErased(account.id)) return failed('conflict', 'the account with this id was erased')
    tables.accounts.put(account)
    updateDigest(tables, null, accountText(account))
    return succeeded({ user: account.id })
  },
})

/**
 * A compare-and-set precondition: `previousHash` is the hash that the proposer verified the password against.
 */
type PasswordPrecondition = { readonly user: UserId; readonly previousHash: string }

/** Returns the account, or a rejection if it no longer exists or its password has changed. */
export function checkAccount(
  tables: AccountRows,
  { user, previousHash }: PasswordPrecondition,
): AccountRecord | ApplyOutcome<never> {
  const account = tables.accounts.get(user)
  if (account === null) return failed('not-found', 'no such account')
  if (account.passwordHash !== previousHash)
    return failed('conflict', 'the password was changed meanwhile; try again with the new one')
  return account
}

/** Stores the account and revokes all sessions that began before `index`. */
function endSessions(tables: AccountRows, before: AccountRecord, after: AccountRecord, index: LogIndex) {
  const changed = { ...after, sessionsSince: index }
  tables.accounts.put(changed)
  updateDigest(tables, accountText(before), accountText(changed))
  return succeeded({ user: after.id, sessionsSince: index })
}

/** Changes the password and revokes all sessions, including stolen ones. */
export const setPassword = command('account.password', {
  level: 1,
  body: z.object({
    user: userIdSchema,
    previousHash: text().max(300),
    passwordHash: text().max(300),
  }),
  result: revocationResultSchema,
  apply(tables: AccountRows, change, { index }) {
    const account = checkAccount(tables, change)
    if ('result' in account) return account
    return endSessions(tables, account, { ...account, passwordHash: change.passwordHash }, index)
  },
})

/**
 * Sets a new password through a reset link, marks the email address as verified, and revokes all sessions.
 *
 * An unverified account may have been registered by a stranger, who could have stored their own name and
 * addresses in it. So unless the account is trusted (see `isTrusted`) or the request comes from one of its
 * sessions, the account is replaced with an empty account that has the id `successor`.
 */
export const resetPassword = command('account.reset-password', {
  level: 1,
  body: z.object({
    user: userIdSchema,
    /**
     * The account's `sessionsSince` when the link was requested. Any later revocation of all sessions, such
     * as by a change of the email address, raises the account's value and so invalidates the link.
     */
    since: z.int().min(0),
    passwordHash: text().max(300),
    /** Whether the request came from a session of the account. */
    isLoggedIn: z.boolean(),
    successor: userIdSchema,
  }),
  result: revocationResultSchema,
  apply(tables: AccountRows, { user, since, passwordHash, isLoggedIn, successor }, { index, atMs }) {
    const account = tables.accounts.get(user)
    if (account === null || (account.sessionsSince ?? 0) !== since)
      return failed('forbidden', 'this link has already been used')
    const proven = { email: account.email, passwordHash, isEmailVerified: true } as const
    if (isLoggedIn || isTrusted(account))
      return endSessions(tables, account, { ...account, ...proven }, index)
    if (tables.accounts.get(successor) !== null || tables.accounts.isErased(successor))
      return failed('conflict', 'an account with this id exists already')
    removeAccountData(tables, account)
    tables.emailChanges.deleteAll(user)
    tables.accounts.replace(user, successor, index)
    const created = { id: successor, ...proven, createdAt: formatInstant(atMs) }
    tables.accounts.put(created)
    updateDigest(tables, null, accountText(created))
    return succeeded({ user, sessionsSince: index })
  },
})

/** Changes the email address unless another account has it, and revokes all sessions and reset links. */
export const setEmail = command('account.email', {
  level: 1,
  body: z.object({
    user: userIdSchema,
    previousHash: text().max(300),
    email: accountRecordSchema.shape.email,
    locale: requestLocaleSchema,
  }),
  result: revocationResultSchema,
  apply(tables: AccountRows, { email, locale, ...precondition }, { index }) {
    const account = checkAccount(tables, precondition)
    if ('result' in account) return account
    if ((tables.accounts.byEmail(email) ?? account).id !== account.id)
      return failed('email-taken', 'an account with this email address exists already')
    if (email !== account.email) {
      const timeMs = tables.clusterTimeMs()
      if (tables.emailChanges.countSince(account.id, timeMs - emailChangeWindowMs) >= emailChangesMax)
        return failed('too-many-requests', `an email address can change ${emailChangesMax} times a day`)
      tables.emailChanges.append(account.id, account.email, timeMs)
    }
    const isEmailVerified = email === account.email ? account.isEmailVerified : undefined
    return endSessions(tables, account, { ...account, email, isEmailVerified, locale }, index)
  },
})

/** Changes an account's name, or removes it. Idempotent. The orders keep the names that they were placed with. */
export const setName = command('account.name', {
  level: 5,
  body: z.object({ user: userIdSchema, name: accountRecordSchema.shape.name }),
  apply(tables: AccountRows, { user, name }) {
    const account = tables.accounts.get(user)
    if (account === null) return failed('unauthorized', 'this account no longer exists')
    const named = { ...account, name }
    tables.accounts.put(named)
    updateDigest(tables, accountText(account), accountText(named))
    return succeeded(null)
  },
})

/** Revokes all sessions of an account. */
export const revokeSessions = command('account.revoke-sessions', {
  level: 1,
  body: z.object({ user: userIdSchema }),
  result: revocationResultSchema,
  apply(tables: AccountRows, { user }, { index }) {
    const account = tables.accounts.get(user)
    if (account === null) return failed('not-found', 'no such account')
    return endSessions(tables, account, account, index)
  },
})

/**
 * Records a request for a password reset link, or for a link that verifies the email address. Requests
 * beyond `resetRequestsMax` per account and hour are ignored. The result is always null, so it reveals
 * neither whether the account exists nor whether the limit was hit.
 */
export const recordPasswordReset = command('account.record-password-reset', {
  level: 1,
  body: z.object({
    user: userIdSchema,
    client: clientIdSchema.optional(),
    isVerification: z.literal(true).optional(),
    locale: requestLocaleSchema,
  }),
  apply(tables: AccountRows, { user, client, isVerification, locale }) {
    const type = isVerification ? 'account.verification-requested' : 'account.password-forgotten'
    const timeMs = tables.clusterTimeMs()
    const recent = tables.accounts
      .getResetRequestTimes(user)
      .filter((atMs) => atMs > timeMs - resetRequestWindowMs)
    if (recent.length >= resetRequestsMax) return succeeded(null)
    const account = tables.accounts.get(user)
    if (account !== null && account.locale !== locale) tables.accounts.put({ ...account, locale })
    tables.accounts.setResetRequestTimes(user, [...recent, timeMs], client ?? null, type)
    return succeeded(null)
  },
})

/**
 * Marks an account's email address as verified. Fails if the account's sessions were revoked after the link
 * was requested (`since`), which happens for example when the address changes.
 */
export const verifyEmail = command('account.verify-email', {
  level: 1,
  body: z.object({ user: userIdSchema, since: z.int().min(0) }),
  apply(tables: AccountRows, { user, since }) {
    const account = tables.accounts.get(user)
    if (account === null || (account.sessionsSince ?? 0) !== since)
      return failed('forbidden', 'this link is invalid or has expired')
    const verified = { ...account, isEmailVerified: true } as const
    tables.accounts.put(verified)
    updateDigest(tables, accountText(account), accountText(verified))
    return succeeded(null)
  },
})

function removeAddress(tables: AccountRows, user: UserId, address: SavedAddress): void {
  tables.addresses.deleteAddress(user, address.id)
  updateDigest(tables, addressText(user, address), null)
}

/**
 * Deletes the saved addresses of an account that is about to be deleted, and removes the addresses and the
 * account from the accounts digest.
 */
function removeAccountData(tables: AccountRows, account: AccountRecord): void {
  for (const address of tables.addresses.addresses(account.id)) removeAddress(tables, account.id, address)
  updateDigest(tables, accountText(account), null)
}

/** Deletes the account and its addresses, but leaves its orders untouched. */
export function deleteAccount(tables: AccountRows, account: AccountRecord, index: LogIndex): void {
  removeAccountData(tables, account)
  tables.eraseUser(account.id)
  tables.accounts.delete(account.id, index)
}

/**
 * Stores revoked session tokens on the voters, from which every member fetches them. Also deletes a few
 * expired ones.
 */
export const revokeTokens = command('tokens.revoke', {
  level: 1,
  body: z.object({ tokens: z.array(revokedTokenSchema).min(1).max(revokedTokensMax) }),
  apply(tables: AccountRows, { tokens }, { index }) {
    tables.accounts.appendRevoked({ index, tokens })
    tables.accounts.dropRevokedBefore(tables.clusterTimeMs() - revokedGraceMs)
    return succeeded(null)
  },
})

/** Inserts or replaces a saved address, up to `addressesMax` per account. */
export const saveAddress = command('address.save', {
  level: 1,
  body: z.object({ user: userIdSchema, address: savedAddressSchema }),
  apply(tables: AccountRows, { user, address }) {
    if (tables.accounts.get(user) === null) return failed('not-found', 'no such account')
    const saved = tables.addresses.addresses(user)
    const before = saved.find((item) => item.id === address.id)
    if (before === undefined && saved.length >= addressesMax)
      return failed('conflict', `an account has at most ${addressesMax} addresses`)
    tables.addresses.putAddress(user, address)
    updateDigest(tables, before === undefined ? null : addressText(user, before), addressText(user, address))
    return succeeded(null)
  },
})

/** Deletes a saved address. Idempotent. */
export const deleteAddress = command('address.delete', {
  level: 1,
  body: z.object({ user: userIdSchema, id: savedAddressSchema.shape.id }),
  apply(tables: AccountRows, { user, id }) {
    const address = tables.addresses.addresses(user).find((address) => address.id === id)
    if (address !== undefined) removeAddress(tables, user, address)
    return succeeded(null)
  },
})

/** Links a guest to an account, which then owns the guest's orders. The first link wins. */
export const linkGuest = command('guest.link', {
  level: 1,
  body: z.object({ guest: userIdSchema, account: userIdSchema }),
  apply(tables: AccountRows, { guest, account }) {
    if (!isGuest(guest) || tables.accounts.get(account) === null)
      return failed('not-found', 'no such account')
    if (tables.addresses.findOwner(guest) !== guest) return succeeded(null)
    tables.addresses.linkGuest(guest, account)
    updateDigest(tables, null, guestLinkText(guest, account))
    return succeeded(null)
  },
})

/** All commands of accounts, sessions and addresses. */
export const accountCommands = [
  createAccount,
  setPassword,
  resetPassword,
  setEmail,
  setName,
  revokeSessions,
  recordPasswordReset,
  verifyEmail,
  revokeTokens,
  saveAddress,
  deleteAddress,
  linkGuest,
]
