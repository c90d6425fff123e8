import { z } from '@hono/zod-openapi'
import type { Shopper } from '#http/core/auth/auth.ts'
import { withCookies } from '#http/core/auth/cookies.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { toVisibleAddress } from '#http/core/routes/audience.ts'
import { anybody, shopper, JsonResult, type ShopperRequest } from '#http/core/routes/endpoint.ts'
import { homeHeader } from '#http/core/routes/home-header.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { commitProblems } from '#http/core/routes/problems.ts'
import { keyHeader, flagSchema } from '#http/core/routes/request-schemas.ts'
import { nodeResponse, responseObject } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { createGuest } from '#http/shop/carts/actions.ts'
import { forgetEntries, forgetOthersEntries } from '#http/shop/carts/entries.ts'
import type { AuthenticatedUser } from '#node/shop/accounts/account.ts'
import { rethrowAfterSideEffect } from '#util/errors.ts'
import {
  register,
  logIn,
  requestPasswordReset,
  resetPassword,
  logOutEverywhere,
  changePassword,
  changeEmail,
  deleteAccount,
} from './actions.ts'
import {
  accountBody,
  deleteAccountBody,
  nameBody,
  resetRequestBody,
  loginBody,
  passwordBody,
  resetBody,
  emailBody,
} from './schemas.ts'

type Session = Omit<AuthenticatedUser, 'sessionsSince'>

/**
 * Serializes a session. Pass null as `token` for a client that authenticated by cookie, so that scripts
 * cannot read it.
 */
function serializeSession(shop: AppContext, token: string | null, session: Session): object {
  const { epoch } = session.assignment
  const home = toVisibleAddress(shop, session.assignment.home)
  const serverSet = session.assignment.serverSet.map((member) => toVisibleAddress(shop, member))
  return { ...(token !== null && { token }), user: session.user, home, epoch, serverSet }
}

const sessionResponse = responseObject('Session', {
  token: z.string(),
  user: z.object({
    id: z.string(),
    kind: z.enum(['guest', 'account']),
    email: z.string().optional(),
    name: z.string().optional(),
    isEmailVerified: z
      .literal(true)
      .optional()
      .describe('The account then also has the guests’ orders with its email'),
  }),
  home: nodeResponse,
  epoch: z.int(),
  serverSet: z.array(nodeResponse),
})

const currentSessionResponse = sessionResponse
  .extend({ token: z.string().optional().describe('Absent if the request used the cookie') })
  .openapi('KnownSession')

const logoutQuery = z.strictObject({
  everywhere: flagSchema.optional().describe('Revoke all sessions of the user'),
})

/** Runs `authenticate`, issues a session token, and returns it both in the body and as a cookie. */
async function startSession(
  request: AppRequest,
  authenticate: () => Promise<AuthenticatedUser>,
): Promise<JsonResult> {
  const { shop, context } = request
  const previous = shop.auth.findUser(context)
  const authenticated = await authenticate()
  const { user, sessionsSince } = authenticated
  const issued = shop.tokens.issue(user.id, sessionsSince)
  const cookies = [
    shop.auth.createSessionCookie(context, issued),
    ...forgetOthersEntries(request, previous, user.id),
  ]
  const session = serializeSession(shop, issued.token, authenticated)
  return new JsonResult(session, homeHeader(shop, user.id), undefined, cookies)
}

/**
 * Responds with the new session `fresh`, after a change of password or email has revoked all other sessions.
 * `change` describes that change, such as "the password was changed". If loading the user fails, the error
 * includes this text, so that the client knows that the change took effect.
 */
async function renewSession(
  { shop, context, session }: ShopperRequest,
  fresh: Shopper,
  change: string,
): Promise<JsonResult> {
  const described = await shop.node.users
    .describe(fresh.claims.user)
    .catch((error: unknown) => rethrowAfterSideEffect(change, error))
  const headers = { 'Set-Cookie': shop.auth.createSessionCookie(context, fresh) }
  return new JsonResult(serializeSession(shop, session.byCookie ? null : fresh.token, described), headers)
}

function loggedOutResponse({ shop, context }: AppRequest): Response {
  const cookies = [shop.auth.createSessionCookie(context, null), ...forgetEntries({ shop, context })]
  return withCookies(shop.responses.empty(204), cookies)
}

const accountProblems = ['conflict', 'too-many-requests', 'no-primary', 'outcome-unknown'] as const

/** The endpoints for guests, registration, sessions and passwords. */
export const accountRoutes = [
  anybody.post('/api/guests', {
    summary: 'Create a guest session',
    cost: costs.remote,
    status: 201,
    response: sessionResponse,
    problems: ['no-home', 'overloaded', 'too-many-requests'],
    handler: (request) => startSession(request, () => createGuest(request)),
  }),
  anybody.post('/api/accounts', {
    summary: 'Register. Merges the guest’s cart and revokes the guest’s token',
    cost: costs.password,
    body: accountBody,
    status: 201,
    response: sessionResponse,
    problems: ['email-taken', 'too-many-requests', 'no-primary', 'outcome-unknown'],
    handler: (request) =>
      startSession(request, () => register(request, request.body, idempotencyKey(request.context))),
  }),
  anybody.post('/api/session', {
    summary: 'Log in. Merges the guest’s cart and revokes the guest’s token',
    cost: costs.password,
    body: loginBody,
    response: sessionResponse,
    problems: ['unauthorized', 'too-many-requests', 'no-primary', 'no-home', 'outcome-unknown'],
    handler: (request) => startSession(request, () => logIn(request, request.body)),
  }),
  anybody.post('/api/password-resets', {
    summary: 'Request a password reset. The event `account.password-forgotten` has the link to email',
    isTranslated: true,
    cost: costs.remote,
    headers: keyHeader,
    body: resetRequestBody,
    response: 'Accepted. The response does not reveal whether the account exists',
    problems: accountProblems,
    handler: (request) => requestPasswordReset(request, request.body.email, idempotencyKey(request.context)),
  }),
  anybody.post('/api/password-resets/finish', {
    summary:
      'Reset the password with the link’s `token`. ' +
      'Revokes all sessions and returns a new one, perhaps of a new account',
    cost: costs.password,
    body: resetBody,
    response: sessionResponse,
    problems: ['forbidden', 'unauthorized', ...accountProblems],
    handler: (request) => startSession(request, () => resetPassword(request, request.body)),
  }),
  shopper.get('/api/session', {
    summary: 'Get the session: user, home server and server set',
    cost: costs.remote,
    response: currentSessionResponse,
    problems: ['no-home', 'no-primary'],
    handler: async ({ shop, session: { token, claims, byCookie } }) => {
      const described = await shop.node.users.describe(claims.user)
      return serializeSession(shop, byCookie ? null : token, described)
    },
  }),
  shopper.delete('/api/session', {
    summary: 'Log out: revoke this session, or all sessions of the user',
    cost: costs.remote,
    query: logoutQuery,
    response: 'Logged out',
    problems: commitProblems,
    handler: async ({ shop, context, query, session: { claims } }) => {
      if (query.everywhere) await logOutEverywhere(shop, claims)
      else await shop.node.users.revoke(claims.id, claims.expiresAtMs)
      return loggedOutResponse({ shop, context })
    },
  }),
  shopper.put('/api/account/password', {
    summary: 'Change the password. Revokes all sessions and returns a new one',
    cost: costs.password,
    body: passwordBody,
    response: currentSessionResponse,
    problems: accountProblems,
    handler: async (request) =>
      renewSession(request, await changePassword(request, request.body), 'the password was changed'),
  }),
  shopper.put('/api/account/email', {
    summary: 'Change the email address. Revokes all sessions and reset links, and returns a new session',
    isTranslated: true,
    cost: costs.password,
    body: emailBody,
    response: currentSessionResponse,
    problems: ['email-taken', ...accountProblems],
    handler: async (request) =>
      renewSession(request, await changeEmail(request, request.body), 'the email was changed'),
  }),
  shopper.put('/api/account/name', {
    summary: 'Change the name. Orders and saved addresses keep theirs',
    cost: costs.accountChange,
    body: nameBody,
    response: 'Changed',
    problems: accountProblems,
    handler: ({ shop, user, body }) => shop.node.users.changeName(user, body.name),
  }),
  shopper.delete('/api/account', {
    summary: 'Delete the account. Its orders remain, and lose their personal data once they are closed',
    cost: costs.password,
    body: deleteAccountBody,
    response: 'Erased',
    problems: accountProblems,
    handler: async (request) => {
      await deleteAccount(request, request.body.password)
      return loggedOutResponse(request)
    },
  }),
]
