import { z } from 'zod'
import { query } from '#node/core/module.ts'
import { text, userIdSchema } from '#util/id-schemas.ts'
import { accountRecordSchema, accountSummarySchema, accountsPerPage } from './account.ts'

/** Longest email address in a lookup. Must match the limit in `accountRecordSchema`. */
export const emailLengthMax = 254

const accountOfUser = {
  level: 1,
  request: z.object({ user: userIdSchema }),
  response: accountRecordSchema.nullable(),
} as const

/** Finds an account by its email, ignoring case. */
export const accountByEmail = query('account-by-email', {
  level: 1,
  request: z.object({ email: text().max(emailLengthMax) }),
  response: accountRecordSchema.nullable(),
})
/** Finds an account by its id. */
export const accountById = query('account-by-id', accountOfUser)
/** Finds an account by its id. If a password reset has replaced that account, returns the replacement. */
export const accountOrSuccessor = query('account-or-successor', accountOfUser)
/** Lists a page of accounts by id. */
export const accountsAfter = query('accounts-after', {
  level: 1,
  request: z.object({ after: userIdSchema.nullable() }),
  response: z.array(accountSummarySchema).max(accountsPerPage),
})
