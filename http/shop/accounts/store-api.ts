/** The JSON API for guests, accounts and sessions, and the operations that it shares with the HTML pages. */

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AuthenticatedUser } from '../../../node/shop/accounts/account.ts'
import { SoukError, rethrowAfterSideEffect } from '../../../node/util/errors.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import { isGuest, type UserId } from '../../../node/util/ids.ts'
import type { Shopper } from '../../core/auth/auth.ts'
import type { SessionClaims } from '../../core/auth/tokens.ts'
import type { AppContext } from '../../core/context.ts'
import { toVisibleAddress } from '../../core/routes/audience.ts'
import { anybody, shopper } from '../../core/routes/endpoint.ts'
import { withHomeHeader } from '../../core/routes/home-header.ts'
import { computeCommandId, idempotencyKey } from '../../core/routes/input.ts'
import {
  accountBody,
  deleteAccountBody,
  resetRequestBody,
  keyHeader,
  loginBody,
  passwordBody,
  resetBody,
  flagSchema,
} from '../../core/routes/request-schemas.ts'
import { nodeResponse } from '../../core/routes/response-schemas.ts'
import { computeClientId } from '../../core/server/client-ip.ts'
import { addressRoutes } from '../addresses/api.ts'

/** Serializes a session. Pass null as `token` for a client that authenticated by cookie, so that scripts cannot read it. */
function serializeSession(
  shop: AppContext,
  token: string | null,
  session: Omit<AuthenticatedUser, 'sessionsSince'>,
): object {
  const { epoch } = session.assignment
  const home = toVisibleAddress(shop, session.assignment.home)
  const serverSet = session.assignment.serverSet.map((member) => toVisibleAddress(shop, member))
  return { ...(token === null ? {} : { token }), user: session.user, home, epoch, serverSet }
}

const sessionResponse = z
  .object({
    token: z.string(),
    user: z.object({
      id: z.string(),
      kind: z.enum(['guest', 'account']),
      email: z.string().optional(),
      name: z.string().optional(),
    }),
    home: nodeResponse,
    epoch: z.int(),
    serverSet: z.array(nodeResponse),
  })
  .openapi('Session')

const currentSessionResponse = sessionResponse
  .extend({ token: z.string().optional().describe('Absent if the request used the cookie') })
  .openapi('KnownSession')

/** The body that changes the email address. */
export const emailBody = z
  .strictObject({ email: accountBody.shape.email, password: deleteAccountBody.shape.password })
  .openapi('NewEmail')

const logoutQuery = z.strictObject({
  everywhere: flagSchema.optional().describe('Revoke all sessions of the user'),
})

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

/** Issues a session token and returns it both in the body and as a cookie. */
function respondWithSession(
  shop: AppContext,
  context: Context,
  status: 200 | 201,
  authenticated: AuthenticatedUser,
): Response {
  const { user, sessionsSince } = authenticated
  const issued = shop.tokens.issue(user.id, sessionsSince)
  const headers = { 'Set-Cookie': shop.auth.createSessionCookie(context, issued) }
  const response = shop.responses.json(serializeSession(shop, issued.token, authenticated), status, headers)
  return withHomeHeader(shop, user.id, response)
}

/** Responds with the session that replaces the revoked ones after `change`. */
async function respondWithRenewedSession(
  shop: AppContext,
  context: Context,
  fresh: Shopper,
  { change, byCookie }: { change: string; byCookie: boolean },
): Promise<Response> {
  const described = await shop.node.users
    .describe(fresh.claims.user)
    .catch((error: unknown) => rethrowAfterSideEffect(change, error))
  const headers = { 'Set-Cookie': shop.auth.createSessionCookie(context, fresh) }
  return shop.responses.json(serializeSession(shop, byCookie ? null : fresh.token, described), 200, headers)
}

function loggedOutResponse(shop: AppContext, context: Context): Response {
  return shop.responses.empty(204, { 'Set-Cookie': shop.auth.createSessionCookie(context, null) })
}

const accountProblems = ['conflict', 'too-many-requests', 'no-primary', 'outcome-unknown'] as const

/** The endpoints for guests, registration, sessions, passwords and addresses. */
export const accountRoutes = [
  anybody.post('/api/guests', {
    summary: 'Create a guest session',
    responses: { 201: sessionResponse },
    problems: ['no-home', 'overloaded', 'too-many-requests'],
    handler: async ({ shop, context }) =>
      respondWithSession(shop, context, 201, await createGuest(shop, context)),
  }),
  anybody.post('/api/accounts', {
    summary: 'Register. Merges the guest’s cart and revokes the guest’s token',
    body: accountBody,
    responses: { 201: sessionResponse },
    problems: ['email-taken', 'too-many-requests', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, body }) =>
      respondWithSession(shop, context, 201, await register(shop, context, body, idempotencyKey(context))),
  }),
  anybody.post('/api/session', {
    summary: 'Log in. Merges the guest’s cart and revokes the guest’s token',
    body: loginBody,
    responses: { 200: sessionResponse },
    problems: ['unauthorized', 'too-many-requests', 'no-primary', 'no-home', 'outcome-unknown'],
    handler: async ({ shop, context, body }) =>
      respondWithSession(shop, context, 200, await logIn(shop, context, body)),
  }),
  anybody.post('/api/password-resets', {
    summary: 'Request a password reset. The event `account.password-forgotten` has the link to email',
    headers: keyHeader,
    body: resetRequestBody,
    responses: { 204: 'Accepted. The response does not reveal whether the account exists' },
    problems: accountProblems,
    handler: async ({ shop, context, body }) => {
      await requestPasswordReset(shop, context, body, idempotencyKey(context))
      return shop.responses.empty(204)
    },
  }),
  anybody.post('/api/password-resets/finish', {
    summary: 'Reset the password with the link’s `token`. Revokes all sessions and returns a new one',
    body: resetBody,
    responses: { 200: sessionResponse },
    problems: ['forbidden', 'unauthorized', ...accountProblems],
    handler: async ({ shop, context, body }) =>
      respondWithSession(shop, context, 200, await resetPassword(shop, context, body)),
  }),
  shopper.get('/api/session', {
    summary: 'Get the session: user, home server and server set',
    responses: { 200: currentSessionResponse },
    problems: ['no-home', 'no-primary'],
    handler: async ({ shop, session: { token, claims, byCookie } }) => {
      const described = await shop.node.users.describe(claims.user)
      return shop.responses.json(serializeSession(shop, byCookie ? null : token, described))
    },
  }),
  shopper.delete('/api/session', {
    summary: 'Log out: revoke this session, or all sessions of the user',
    query: logoutQuery,
    responses: { 204: 'Logged out' },
    problems: ['no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, query, session: { claims } }) => {
      if (query.everywhere === true) await logOutEverywhere(shop, claims)
      else await shop.node.users.revoke(claims.id, claims.expiresAtMs)
      return loggedOutResponse(shop, context)
    },
  }),
  shopper.put('/api/account/password', {
    summary: 'Change the password. Revokes all sessions and returns a new one',
    body: passwordBody,
    responses: { 200: currentSessionResponse },
    problems: accountProblems,
    handler: async ({ shop, context, body, user, session: { byCookie } }) => {
      const fresh = await changePassword(shop, context, user, body)
      return await respondWithRenewedSession(shop, context, fresh, {
        change: 'the password was changed',
        byCookie,
      })
    },
  }),
  shopper.put('/api/account/email', {
    summary: 'Change the email address. Revokes all sessions and reset links, and returns a new session',
    body: emailBody,
    responses: { 200: currentSessionResponse },
    problems: ['email-taken', ...accountProblems],
    handler: async ({ shop, context, body, user, session: { byCookie } }) => {
      const fresh = await changeEmail(shop, context, user, body)
      return await respondWithRenewedSession(shop, context, fresh, {
        change: 'the email was changed',
        byCookie,
      })
    },
  }),
  shopper.delete('/api/account', {
    summary: 'Delete the account. Its orders remain, and lose their personal data once they are closed',
    body: deleteAccountBody,
    responses: { 204: 'Erased' },
    problems: accountProblems,
    handler: async ({ shop, context, body, user }) => {
      await deleteAccount(shop, context, user, body)
      return loggedOutResponse(shop, context)
    },
  }),
  ...addressRoutes,
]
