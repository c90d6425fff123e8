import { z } from '@hono/zod-openapi'
import { requireUncommon } from '#http/core/auth/common-passwords.ts'
import type { SessionClaims } from '#http/core/auth/tokens.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { getLocaleToStore } from '#http/core/languages.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import type { AuthenticatedUser } from '#node/shop/accounts/account.ts'
import { rethrowAfterSideEffect, forbidden } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { isGuest, type LogIndex, type UserId } from '#util/ids.ts'
import { isKnownTo } from './known-browser.ts'
import { accountBody, loginBody, passwordBody, resetBody, emailBody } from './schemas.ts'
import { newAddresses } from './slots.ts'

type UserRequest = AppRequest & { readonly user: UserId }

/** Runs `verify`, which throws `forbidden` for a wrong password, within the limit on guesses. */
function limitingGuesses<Result>({ shop, context, user }: UserRequest, verify: () => Promise<Result>) {
  return shop.attempts.withPassword(user, shop.clientIps.of(context), 'forbidden', verify)
}

/**
 * Runs `authenticate` (a login, registration or password reset). If the request has a guest session,
 * `authenticate` receives the guest, whose cart and orders are merged into the account. The guest's session
 * is then revoked.
 */
async function replacingGuest(
  { shop, context }: AppRequest,
  authenticate: (guest: UserId | undefined) => Promise<AuthenticatedUser>,
): Promise<AuthenticatedUser> {
  const credentials = shop.auth.authenticate(context)
  if (credentials.kind !== 'session' || !isGuest(credentials.claims.user))
    return await authenticate(undefined)
  const { user, id, expiresAtMs } = credentials.claims
  const authenticated = await authenticate(user)
  await shop.node.users
    .revoke(id, expiresAtMs)
    .catch((error: unknown) => rethrowAfterSideEffect('the guest was linked to the account', error))
  return authenticated
}

async function reportNewAddress(request: UserRequest, since: LogIndex): Promise<void> {
  for (const { report } of newAddresses.list(request.shop)) await report(request, since)
}

/**
 * Creates an account and merges the request's guest into it. `key` is the idempotency key.
 * @throws `email-taken`, `too-many-requests`
 */
export async function register(request: AppRequest, account: z.output<typeof accountBody>, key?: string) {
  const { shop, context } = request
  await requireUncommon(account.password, [shop.branding.brand.name, account.email])
  shop.attempts.count('registrationsPerHour', shop.clientIps.of(context))
  // Derive the deduplication id from the idempotency key and the whole account. Without the password,
  // someone who guessed the key could replay the registration and get a session. These values are signed
  // instead of only hashed: the id is stored, and an attacker could quickly test password guesses against a
  // plain hash.
  const typed = JSON.stringify([key, account.email.toLowerCase(), account.password, account.name])
  const content = shop.signer.sign('registration', typed).toSorted().slice(0, 1)
  const id = key === undefined ? undefined : computeCommandId('account', content)
  const created = await replacingGuest(request, (guest) =>
    shop.node.users.register(omitUndefined({ ...account, guest, id })),
  )
  await reportNewAddress({ shop, context, user: created.user.id }, created.sessionsSince)
  return created
}

/**
 * Requests a password reset link, without revealing whether the account exists.
 * @throws `too-many-requests`, `no-primary`, `outcome-unknown`
 */
export async function requestPasswordReset({ shop, context }: AppRequest, email: string, key?: string) {
  const address = shop.clientIps.of(context)
  shop.attempts.count('passwordLinksPerHour', address)
  const id = key === undefined ? undefined : computeCommandId('forgotten', [key, email.toLowerCase()])
  const client = computeClientId(shop.signer, address)
  await shop.node.users.requestPasswordReset(
    omitUndefined({ email, id, client, locale: getLocaleToStore(shop) }),
  )
}

/**
 * Sets a new password with a reset token.
 * @throws `forbidden` for an invalid, expired or used token, `unauthorized` for a deleted account,
 * `too-many-requests`
 */
export async function resetPassword(request: AppRequest, { token, password }: z.output<typeof resetBody>) {
  const { passwordLinks, node } = request.shop
  const claims = passwordLinks.verify(token)
  if (claims === null) throw forbidden('this link is invalid or has expired')
  await requireUncommon(password, [request.shop.branding.brand.name])
  const { user, since } = claims
  const isLoggedIn = isKnownTo(request, user)
  const reset = (guest?: UserId) =>
    node.users.resetPassword(omitUndefined({ user, since, isLoggedIn, password, guest }))
  return await limitingGuesses({ ...request, user }, () => replacingGuest(request, reset))
}

/**
 * Verifies the credentials and merges the request's guest into the account.
 * @throws `unauthorized`, `too-many-requests`
 */
export async function logIn(request: AppRequest, credentials: z.output<typeof loginBody>) {
  const { shop, context } = request
  return await shop.attempts.withPassword(credentials.email, shop.clientIps.of(context), 'unauthorized', () =>
    replacingGuest(request, (guest) => shop.node.users.logIn(omitUndefined({ ...credentials, guest }))),
  )
}

/**
 * Revokes all of the user's sessions. For a guest, that is just the current session, because a guest can't
 * log in elsewhere.
 */
export async function logOutEverywhere(shop: AppContext, claims: SessionClaims): Promise<void> {
  const { users } = shop.node
  if (isGuest(claims.user)) await users.revoke(claims.id, claims.expiresAtMs)
  else await users.logOutEverywhere(claims.user)
}

/**
 * Changes the password, revokes all sessions and returns a new session.
 * @throws `forbidden` for a wrong password, `too-many-requests`
 */
export async function changePassword(request: UserRequest, passwords: z.output<typeof passwordBody>) {
  const { shop, user } = request
  await requireUncommon(passwords.password, [shop.branding.brand.name])
  const since = await limitingGuesses(request, () => shop.node.users.changePassword({ user, ...passwords }))
  return shop.tokens.issue(user, since)
}

/**
 * Changes the email address, revokes all sessions and returns a new session.
 * @throws `forbidden` for a wrong password, `email-taken`, `too-many-requests`
 */
export async function changeEmail(request: UserRequest, change: z.output<typeof emailBody>) {
  const { shop, context, user } = request
  // Count the change toward the rate limit on registrations. Like a registration, a change of email reveals
  // whether an address already has an account.
  shop.attempts.count('registrationsPerHour', shop.clientIps.of(context))
  const since = await limitingGuesses(request, () =>
    shop.node.users.changeEmail(user, change, getLocaleToStore(shop)),
  )
  await reportNewAddress(request, since)
  return shop.tokens.issue(user, since)
}

/**
 * Deletes the account.
 * @throws `forbidden` for a wrong password, `too-many-requests`
 */
export async function deleteAccount(request: UserRequest, password: string): Promise<void> {
  const { shop, user } = request
  await limitingGuesses(request, () => shop.node.erasures.deleteAccount({ user, password }))
}
