import { z } from 'zod'
import type { HomeLocation } from '#node/core/homes/homes.ts'
import { requestLocaleSchema, omitUndefined, text, userIdSchema } from '#util/id-schemas.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import { addressSchema } from '#util/postal-address.ts'

/**
 * An account as voters store it. `passwordHash` is a scrypt hash that includes its parameters, or empty for
 * an imported customer who has set no password yet.
 */
export const accountRecordSchema = z.object({
  id: userIdSchema,
  email: text().min(3).max(254),
  name: text().max(200).optional(),
  passwordHash: text().max(300),
  createdAt: text(),
  /** Set once the owner has opened a link that was sent to `email`. */
  isEmailVerified: z.literal(true).optional(),
  /** Log index at which all earlier sessions were revoked. Absent if that never happened. */
  sessionsSince: z.int().min(1).optional(),
  /** The language of the page on which the latest email about the account was requested. */
  locale: requestLocaleSchema,
})
/** An account as voters store it, including the password hash. */
export type AccountRecord = z.infer<typeof accountRecordSchema>

/**
 * The types of events about an account. An event's subject is the account's id.
 *
 * The event's `subjectVersion` depends on the type. For `account.email-changed`, it counts the account's
 * changes of address. For an event that mails a link, it is the account's `sessionsSince` at that time.
 * Revoking the account's sessions raises `sessionsSince`, and so invalidates the link.
 */
export const accountEventTypes = [
  'account.created',
  'account.email-changed',
  'account.password-changed',
  'account.password-forgotten',
  'account.verification-requested',
  'account.deleted',
] as const

/** Most previous email addresses that are stored per account. */
export const previousEmailsMax = 5

/** An account without its credentials and session state. `previousEmails` is absent if there are none. */
export const accountSummarySchema = accountRecordSchema
  .pick({ id: true, email: true, name: true, createdAt: true, isEmailVerified: true })
  .extend({ previousEmails: z.array(text()).optional() })
/** An account without its credentials and session state. */
export type AccountSummary = z.infer<typeof accountSummarySchema>
/** Accounts per page of a listing: fits one message, and takes a few milliseconds to read. */
export const accountsPerPage = 500

/** A revoked session token: its id and the cluster time at which it expires. */
export const revokedTokenSchema = z.object({ id: text().min(1).max(64), expiresAtMs: z.number() })
/** The id and expiry of a session token that was revoked by a logout. */
export type RevokedToken = z.infer<typeof revokedTokenSchema>
/** Most revoked tokens in one command or message (about 7 kB). */
export const revokedTokensMax = 100
/** How long a revocation is kept after its token expires, because other nodes' cluster time may lag. */
export const revokedGraceMs = 7 * 86_400_000

/** An address book entry. The client chooses the id, which makes saving idempotent. */
export const savedAddressSchema = addressSchema.extend({ id: text().regex(/^[\w-]{1,64}$/) })
/** An entry of an account's address book. */
export type SavedAddress = z.infer<typeof savedAddressSchema>
/** Most saved addresses per account. */
export const addressesMax = 20

/** The public profile of a guest or an account. */
export type UserInfo = {
  id: UserId
  kind: 'guest' | 'account'
  email?: string
  name?: string
  isEmailVerified?: true
}

/**
 * An authenticated user. `sessionsSince` is the log index at which the account's sessions were last revoked.
 * The session token carries it, and becomes invalid when the account's value increases.
 */
export type AuthenticatedUser = { user: UserInfo; assignment: HomeLocation; sessionsSince: LogIndex }

/**
 * Returns whether the account's data is known to come from the owner of its email address or from staff.
 * That is the case if the address is verified, or if staff imported the account and it has no password yet.
 * Any other account may have been registered by a stranger with somebody else's address.
 */
export function isTrusted({ isEmailVerified, passwordHash }: AccountRecord): boolean {
  return isEmailVerified === true || passwordHash === ''
}

/** Returns the public profile of an account. */
export function toUserInfo({ id, email, name, isEmailVerified }: AccountRecord): UserInfo {
  return { id, kind: 'account', email, ...omitUndefined({ name, isEmailVerified }) }
}
