import { z } from '@hono/zod-openapi'
import type { EventFormat } from '#http/core/events.ts'
import { emailField, requestObject } from '#http/core/routes/request-schemas.ts'
import { toStoredEmail } from '#util/email.ts'

/** The body of a registration. */
export const accountBody = requestObject('NewAccount', {
  email: emailField,
  password: z.string().min(8, 'at least 8 characters').max(200, 'at most 200 characters'),
  name: z.string().trim().min(1).max(200).optional(),
})

/** The body of a login. */
export const loginBody = requestObject('LogOn', {
  email: z.string().min(1).max(254).overwrite(toStoredEmail),
  password: z.string().min(1).max(200),
})

const newPassword = accountBody.shape.password
const knownPassword = loginBody.shape.password
/** The body of a password change. */
export const passwordBody = requestObject('NewPassword', { current: knownPassword, password: newPassword })
/** The body that requests a password reset. */
export const resetRequestBody = requestObject('ForgottenPassword', { email: emailField })
/** The body that completes a password reset. */
export const resetBody = requestObject('ResetPassword', {
  token: z.string().min(1).max(2_000),
  password: newPassword,
})
/** The body that confirms the deletion of an account. */
export const deleteAccountBody = requestObject('DeleteAccount', { password: knownPassword })

/** The body that changes the email address. */
export const emailBody = requestObject('NewEmail', { email: emailField, password: knownPassword })

/** The body that changes the name. */
export const nameBody = requestObject('NewName', {
  name: z.string().trim().max(200).describe('An empty text removes the name'),
})

/** The `data` of the `account.*` events. */
export const accountEvents: EventFormat = {
  subject: 'account',
  fields: {
    account: z
      .object({ id: z.string(), email: z.string().optional(), name: z.string().optional() })
      .optional()
      .describe('Has no `email` if the account has been deleted'),
    previousEmail: z
      .string()
      .optional()
      .describe('For `account.email-changed`: the address before the change. Absent if it was erased'),
    reset: z
      .object({ url: z.string(), expiresAt: z.iso.datetime() })
      .optional()
      .describe(
        'For `account.password-forgotten`: the password reset link. Send it only to the account’s email. ' +
          'Absent once used or expired, and for roles other than `owner` and `operator`',
      ),
  },
  serialize: (event, _currency, links) => ({
    account: event.account ?? { id: event.subject },
    previousEmail: event.previousEmail,
    reset: links?.forEvent(event) ?? undefined,
  }),
}
