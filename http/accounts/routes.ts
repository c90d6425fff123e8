/** Guests, accounts and sessions. Any node answers. */
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import type { Admitted } from '../../node/accounts/account.ts'
import { Fault, afterTheFact } from '../../node/kit/faults.ts'
import type { UserId } from '../../node/kit/ids.ts'
import { isGuest } from '../../node/kit/ids.ts'
import type { Endpoint } from '../endpoint.ts'
import { anybody, shopper } from '../endpoint.ts'
import type { Shopper } from '../guard/auth.ts'
import { incomingOf } from '../guard/clients.ts'
import { withHome } from '../guard/shoppers.ts'
import type { SessionClaims } from '../guard/tokens.ts'
import { knownSessionDocument, sessionDocument } from '../kit/documents.ts'
import { commandIdOf, idempotencyKey } from '../kit/input.ts'
import {
  accountBody,
  deleteAccountBody,
  forgottenBody,
  keyHeader,
  logOffQuery,
  logOnBody,
  passwordBody,
  resetBody,
} from '../kit/schemas.ts'
import type { Shop } from '../shop.ts'
import { sessionDocumentOf } from '../kit/views.ts'
import { addressRoutes } from './address-routes.ts'

/**
 * Runs a login, registration or password reset with the guest whose session came with the request, and then revokes that session.
 * By then the merge of the guest's cart and orders is done or scheduled, so a retry needs no guest.
 */
async function replacingGuest(
  shop: Shop,
  context: Context,
  enter: (guest: UserId | undefined) => Promise<Admitted>,
): Promise<Admitted> {
  const given = shop.gate.credentials(context)
  if (given.kind !== 'session' || !isGuest(given.claims.user)) return await enter(undefined)
  const { user, id, expiresAtMs } = given.claims
  const admitted = await enter(user)
  try {
    shop.replica.users.revoke(id, expiresAtMs)
  } catch (error) {
    afterTheFact('the guest was linked to the account', error)
  }
  return admitted
}

function addressOf(shop: Shop, context: Context): string {
  return shop.clients.addressOf(incomingOf(context))
}

/** Faults `no-home`, `too-many-requests`. */
export async function newGuest(shop: Shop, context: Context): Promise<Admitted> {
  shop.rates.beforeGuest(addressOf(shop, context))
  return await shop.replica.users.createGuest()
}

/** Faults `email-taken`, `too-many-requests`. */
export async function register(
  shop: Shop,
  context: Context,
  account: z.output<typeof accountBody>,
  key?: string,
): Promise<Admitted> {
  shop.rates.beforeRegistration(addressOf(shop, context))
  // With the password in the id, a guessed key doesn't open the account.
  const content = [key, account.email.toLowerCase(), account.password]
  const id = key === undefined ? undefined : commandIdOf('account', content)
  return await replacingGuest(shop, context, (guest) =>
    shop.replica.users.register(withoutAbsent({ ...account, guest, id })),
  )
}

/** Says the same whether or not there is such an account. Faults `too-many-requests`, `no-primary`, `outcome-unknown`. */
export async function forgetPassword(
  shop: Shop,
  context: Context,
  { email }: z.output<typeof forgottenBody>,
  key?: string,
): Promise<void> {
  shop.rates.beforePasswordLink(addressOf(shop, context))
  const id = key === undefined ? undefined : commandIdOf('forgotten', [key, email.toLowerCase()])
  await shop.replica.users.forgetPassword(withoutAbsent({ email, id }))
}

/** Faults `forbidden` for a link that is over, `unauthorized` for an account that is gone, `too-many-requests`. */
export async function resetPassword(
  shop: Shop,
  context: Context,
  { token, password }: z.output<typeof resetBody>,
): Promise<Admitted> {
  const claims = shop.passwordLinks.read(token)
  if (claims === null) throw new Fault('forbidden', 'this link is not good, or no longer')
  return await shop.rates.withPassword(claims.user, addressOf(shop, context), 'forbidden', () =>
    replacingGuest(shop, context, (guest) =>
      shop.replica.users.resetPassword(withoutAbsent({ ...claims, password, guest })),
    ),
  )
}

/** Faults `unauthorized`, `too-many-requests`. */
export async function logOn(
  shop: Shop,
  context: Context,
  credentials: z.output<typeof logOnBody>,
): Promise<Admitted> {
  return await shop.rates.withPassword(credentials.email, addressOf(shop, context), 'unauthorized', () =>
    replacingGuest(shop, context, (guest) =>
      shop.replica.users.logOn(withoutAbsent({ ...credentials, guest })),
    ),
  )
}

/** Ends every session of the user, on every device. A guest has only one. */
export async function logOffEverywhere(shop: Shop, claims: SessionClaims): Promise<void> {
  const { users } = shop.replica
  if (isGuest(claims.user)) users.revoke(claims.id, claims.expiresAtMs)
  else await users.logOffEverywhere(claims.user)
}

/** Ends every session, and begins a new one. Faults `forbidden` for a wrong password, `too-many-requests`. */
export async function changePassword(
  shop: Shop,
  context: Context,
  user: UserId,
  passwords: z.output<typeof passwordBody>,
): Promise<Shopper> {
  const since = await shop.rates.withPassword(user, addressOf(shop, context), 'forbidden', () =>
    shop.replica.users.changePassword({ user, ...passwords }),
  )
  return shop.tokens.issue(user, since)
}

/** Faults as `changePassword`. */
export async function deleteAccount(
  shop: Shop,
  context: Context,
  user: UserId,
  { password }: z.output<typeof deleteAccountBody>,
): Promise<void> {
  await shop.rates.withPassword(user, addressOf(shop, context), 'forbidden', () =>
    shop.replica.users.deleteAccount({ user, password }),
  )
}

/** A new session, in the body and as a cookie. */
function sessionAnswer(shop: Shop, context: Context, status: 200 | 201, admitted: Admitted): Response {
  const { user, assignment, sessionsSince } = admitted
  const issued = shop.tokens.issue(user.id, sessionsSince)
  const document = sessionDocumentOf(issued.token, user, assignment)
  const answer = shop.answers.json(document, status, { 'Set-Cookie': shop.gate.cookie(context, issued) })
  return withHome(shop, user.id, answer)
}

function loggedOff(shop: Shop, context: Context): Response {
  return shop.answers.empty(204, { 'Set-Cookie': shop.gate.cookie(context, null) })
}

const accountProblems = ['conflict', 'too-many-requests', 'no-primary', 'outcome-unknown'] as const

export const accountRoutes: readonly Endpoint[] = [
  anybody.post('/api/guests', {
    summary: 'A new guest with a session',
    answers: { 201: sessionDocument },
    problems: ['no-home', 'overloaded', 'too-many-requests'],
    handler: async ({ shop, context }) => sessionAnswer(shop, context, 201, await newGuest(shop, context)),
  }),
  anybody.post('/api/accounts', {
    summary: 'A new account with a session; the cart of a guest is merged, and the guest’s token ends',
    body: accountBody,
    answers: { 201: sessionDocument },
    problems: ['email-taken', 'too-many-requests', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, body }) =>
      sessionAnswer(shop, context, 201, await register(shop, context, body, idempotencyKey(context))),
  }),
  anybody.post('/api/session', {
    summary: 'Log on; the cart of a guest is merged, and the guest’s token ends',
    body: logOnBody,
    answers: { 200: sessionDocument },
    problems: ['unauthorized', 'too-many-requests', 'no-primary', 'no-home', 'outcome-unknown'],
    handler: async ({ shop, context, body }) =>
      sessionAnswer(shop, context, 200, await logOn(shop, context, body)),
  }),
  anybody.post('/api/password-resets', {
    summary:
      'For a shopper who forgot the password: the feed tells `account.password-forgotten` with a link to mail. The answer doesn’t say whether there is such an account',
    headers: keyHeader,
    body: forgottenBody,
    answers: { 204: 'If there is such an account, and it didn’t ask too often, the feed tells it' },
    problems: ['conflict', 'too-many-requests', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, body }) => {
      await forgetPassword(shop, context, body, idempotencyKey(context))
      return shop.answers.empty(204)
    },
  }),
  anybody.post('/api/password-resets/finish', {
    summary: 'A new password, with the `token` of the mailed link; all sessions end, the answer is a new one',
    body: resetBody,
    answers: { 200: sessionDocument },
    problems: ['forbidden', 'unauthorized', ...accountProblems],
    handler: async ({ shop, context, body }) =>
      sessionAnswer(shop, context, 200, await resetPassword(shop, context, body)),
  }),
  shopper.get('/api/session', {
    summary: 'The session: user, home, server set',
    answers: { 200: knownSessionDocument },
    problems: ['no-home', 'no-primary'],
    handler: async ({ shop, session: { token, claims, byCookie } }) => {
      const { user, assignment } = await shop.replica.users.describe(claims.user)
      return shop.answers.json(sessionDocumentOf(byCookie ? null : token, user, assignment))
    },
  }),
  shopper.delete('/api/session', {
    summary: 'Log off: the token, or all of the user, is refused everywhere from now on',
    query: logOffQuery,
    answers: { 204: 'Logged off' },
    problems: ['no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, query, session: { claims } }) => {
      if (query.everywhere === true) await logOffEverywhere(shop, claims)
      else shop.replica.users.revoke(claims.id, claims.expiresAtMs)
      return loggedOff(shop, context)
    },
  }),
  shopper.put('/api/account/password', {
    summary: 'Another password; all other sessions of the account end, the answer is a new one',
    body: passwordBody,
    answers: { 200: knownSessionDocument },
    problems: accountProblems,
    handler: async ({ shop, context, body, session }) => {
      const fresh = await changePassword(shop, context, session.claims.user, body)
      const { user, assignment } = await shop.replica.users
        .describe(session.claims.user)
        .catch((error: unknown) => afterTheFact('the password was changed', error))
      const document = sessionDocumentOf(session.byCookie ? null : fresh.token, user, assignment)
      return shop.answers.json(document, 200, { 'Set-Cookie': shop.gate.cookie(context, fresh) })
    },
  }),
  shopper.delete('/api/account', {
    summary:
      'Erase the account with its personal data; its orders stay, and lose contact, note and shipment once they are closed',
    body: deleteAccountBody,
    answers: { 204: 'Erased' },
    problems: accountProblems,
    handler: async ({ shop, context, body, user }) => {
      await deleteAccount(shop, context, user, body)
      return loggedOff(shop, context)
    },
  }),
  ...addressRoutes,
]
