import { z } from '@hono/zod-openapi'
import { toStoredEmail } from '../../../node/util/email.ts'
import { emailField } from '../../core/routes/request-schemas.ts'

/** The body of a registration. */
export const accountBody = z
  .strictObject({
    email: emailField,
    password: z.string().min(8, 'at least 8 characters').max(200, 'at most 200 characters'),
    name: z.string().trim().min(1).max(200).optional(),
  })
  .openapi('NewAccount')

/** The body of a login. */
export const loginBody = z
  .strictObject({
    email: z.string().min(1).max(254).overwrite(toStoredEmail),
    password: z.string().min(1).max(200),
  })
  .openapi('LogOn')

const knownPassword = loginBody.shape.password
/** The body of a password change. */
export const passwordBody = z
  .strictObject({ current: knownPassword, password: accountBody.shape.password })
  .openapi('NewPassword')
/** The body that requests a password reset. */
export const resetRequestBody = z.strictObject({ email: emailField }).openapi('ForgottenPassword')
/** The body that completes a password reset. */
export const resetBody = z
  .strictObject({ token: z.string().min(1).max(2_000), password: accountBody.shape.password })
  .openapi('ResetPassword')
/** The body that confirms the deletion of an account. */
export const deleteAccountBody = z.strictObject({ password: knownPassword }).openapi('DeleteAccount')

/** The body that changes the email address. */
export const emailBody = z
  .strictObject({ email: accountBody.shape.email, password: deleteAccountBody.shape.password })
  .openapi('NewEmail')
