import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AuthenticatedUser } from '../../../node/shop/accounts/account.ts'
import { SoukError, rethrowAfterSideEffect } from '../../../node/util/errors.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import { isGuest, type UserId } from '../../../node/util/ids.ts'
import type { Shopper } from '../../core/auth/auth.ts'
import type { SessionClaims } from '../../core/auth/tokens.ts'
import type { AppContext } from '../../core/context.ts'
import { computeCommandId } from '../../core/routes/input.ts'
import { computeClientId } from '../../core/server/client-ip.ts'
import {
  accountBody,
  deleteAccountBody,
  resetRequestBody,
  loginBody,
  passwordBody,
  resetBody,
  emailBody,
} from './schemas.ts'

/**
 * Runs `authenticate` (a login, registration or password reset). If the request has a guest session, `authenticate`
 * receives the guest, whose cart and orders are merged into the account. The guest's session is then revoked.
 */
async function replacingGuest(
  shop: AppContext,
  context: Context,
  authenticate: (guest: UserId | undefined) => Promise<AuthenticatedUser>,
): Promise<AuthenticatedUser> {
  const credentials = shop.auth.authenticate(context)
  if (credentials.kind !== 'session' || !isGuest(credentials.claims.user))
    return await authenticate(undefined)
  const { user, id, expiresAtMs } = credentials.claims
  const authenticated = await authenticate(user)
  try {
    await shop.node.users.revoke(id, expiresAtMs)
  } catch (error) {
    rethrowAfterSideEffect('the guest was linked to the account', error)
  }
  return authenticated
}

/** Creates a guest. @throws `no-home`, `too-many-requests` */
export async function createGuest(shop: AppContext, context: Context): Promise<AuthenticatedUser> {
  shop.attempts.count('guestsPerHour', shop.clientIps.of(context))
  return await shop.node.users.createGuest()
}

/**
 * Creates an account and merges the request's guest into it. `key` is the idempotency key.
 * @throws `email-taken`, `too-many-requests`
 */
export async function register(
  shop: AppContext,
  context: Context,
  account: z.output<typeof accountBody>,
  key?: string,
): Promise<AuthenticatedUser> {
  shop.attempts.count('registrationsPerHour', shop.clientIps.of(context))
  // The deduplication id includes the password, so that someone who guesses the idempotency key can't replay the
  // registration to get a session.
  const content = [key, account.email.toLowerCase(), account.password]
  const id = key === undefined ? undefined : computeCommandId('account', content)
  return await replacingGuest(shop, context, (guest) =>
    shop.node.users.register(omitUndefined({ ...account, guest, id })),
  )
}

/**
 * Requests a password reset link, without revealing whether the account exists.
 * @throws `too-many-requests`, `no-primary`, `outcome-unknown`
 */
export async function requestPasswordReset(
  shop: AppContext,
  context: Context,
  { email }: z.output<typeof resetRequestBody>,
  key?: string,
): Promise<void> {
  const address = shop.clientIps.of(context)
  shop.attempts.count('passwordLinksPerHour', address)
  const id = key === undefined ? undefined : computeCommandId('forgotten', [key, email.toLowerCase()])
  await shop.node.users.requestPasswordReset(
    omitUndefined({ email, id, client: computeClientId(shop.signer, address) }),
  )
}

/**
 * Sets a new password with a reset token.
 * @throws `forbidden` for an invalid, expired or used token, `unauthorized` for a deleted account, `too-many-requests`
 */
export async function resetPassword(
  shop: AppContext,
  context: Context,
  { token, password }: z.output<typeof resetBody>,
): Promise<AuthenticatedUser> {
  const claims = shop.passwordLinks.verify(token)
  if (claims === null) throw new SoukError('forbidden', 'this link is invalid or has expired')
  return await shop.attempts.withPassword(claims.user, shop.clientIps.of(context), 'forbidden', () =>
    replacingGuest(shop, context, (guest) =>
      shop.node.users.resetPassword(omitUndefined({ ...claims, password, guest })),
    ),
  )
}

/** Verifies the credentials and merges the request's guest into the account. @throws `unauthorized`, `too-many-requests` */
export async function logIn(
  shop: AppContext,
  context: Context,
  credentials: z.output<typeof loginBody>,
): Promise<AuthenticatedUser> {
  return await shop.attempts.withPassword(credentials.email, shop.clientIps.of(context), 'unauthorized', () =>
    replacingGuest(shop, context, (guest) => shop.node.users.logIn(omitUndefined({ ...credentials, guest }))),
  )
}

/** Revokes all of the user's sessions. A guest has only the current session. */
export async function logOutEverywhere(shop: AppContext, claims: SessionClaims): Promise<void> {
  const { users } = shop.node
  if (isGuest(claims.user)) await users.revoke(claims.id, claims.expiresAtMs)
  else await users.logOutEverywhere(claims.user)
}

/**
 * Changes the password, revokes all sessions and returns a new session.
 * @throws `forbidden` for a wrong password, `too-many-requests`
 */
export async function changePassword(
  shop: AppContext,
  context: Context,
  user: UserId,
  passwords: z.output<typeof passwordBody>,
): Promise<Shopper> {
  const since = await shop.attempts.withPassword(user, shop.clientIps.of(context), 'forbidden', () =>
    shop.node.users.changePassword({ user, ...passwords }),
  )
  return shop.tokens.issue(user, since)
}

/**
 * Changes the email address, revokes all sessions and returns a new session.
 * @throws `forbidden` for a wrong password, `email-taken`, `too-many-requests`
 */
export async function changeEmail(
  shop: AppContext,
  context: Context,
  user: UserId,
  change: z.output<typeof emailBody>,
): Promise<Shopper> {
  const address = shop.clientIps.of(context)
  // Like a registration, a change reveals whether an address has an account.
  shop.attempts.count('registrationsPerHour', address)
  const since = await shop.attempts.withPassword(user, address, 'forbidden', () =>
    shop.node.emailChanges.change({ user, ...change }),
  )
  return shop.tokens.issue(user, since)
}

/** Deletes the account. @throws `forbidden` for a wrong password, `too-many-requests` */
export async function deleteAccount(
  shop: AppContext,
  context: Context,
  user: UserId,
  { password }: z.output<typeof deleteAccountBody>,
): Promise<void> {
  await shop.attempts.withPassword(user, shop.clientIps.of(context), 'forbidden', () =>
    shop.node.erasures.deleteAccount({ user, password }),
  )
}
