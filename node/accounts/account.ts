import { z } from 'zod'
import { text, userIdSchema } from '../kit/id-schemas.ts'
import type { LogIndex, UserId } from '../kit/ids.ts'
import type { Assignment } from '../homes/homes.ts'

/** An account as voters keep it; the hash is a self-describing scrypt string. */
export const accountRecordSchema = z.object({
  id: userIdSchema,
  email: text().min(3).max(254),
  name: text().max(200).optional(),
  passwordHash: text().max(300),
  createdAt: text(),
  /** Log index of the entry that ended all earlier sessions. Absent when none did. */
  sessionsSince: z.int().min(1).optional(),
})
export type AccountRecord = z.infer<typeof accountRecordSchema>

/** An account without what nobody else may know. */
export const accountSummarySchema = accountRecordSchema.pick({
  id: true,
  email: true,
  name: true,
  createdAt: true,
})
export type AccountSummary = z.infer<typeof accountSummarySchema>
/** A message has room for so many, and reading them takes some milliseconds. */
export const accountsPerPage = 500

/** The token of one session that was logged off, and the log time at which it would have expired. */
export const revokedTokenSchema = z.object({ id: text().min(1).max(64), expiresAtMs: z.number() })
export type RevokedToken = z.infer<typeof revokedTokenSchema>
/** In one command, and in one message about them: 7 kB. */
export const revokedTokensMax = 100

export const addressLengthMax = 1_000
/** The recipient of a parcel, with the address. */
export const addressSchema = z.object({
  name: text().max(200).optional(),
  /** Street and number. From clients that send no other field, the whole address. */
  address: text().max(addressLengthMax).optional(),
  postalCode: text().max(20).optional(),
  city: text().max(200).optional(),
  region: text().max(200).optional(),
  /** Two letters, as in ISO 3166-1. */
  country: text()
    .regex(/^[A-Z]{2}$/)
    .optional(),
  phone: text().max(40).optional(),
})
export type Address = z.infer<typeof addressSchema>
/** The client chooses the id, so that a repeated request saves one address. */
export const savedAddressSchema = addressSchema.extend({ id: text().regex(/^[\w-]{1,64}$/) })
export type SavedAddress = z.infer<typeof savedAddressSchema>
/** Of one account. */
export const addressesMax = 20

export type UserInfo = { id: UserId; kind: 'guest' | 'account'; email?: string; name?: string }

/** A user who may have a session. Its token carries `sessionsSince`, and is good until the account's moves on. */
export type Admitted = { user: UserInfo; assignment: Assignment; sessionsSince: LogIndex }
