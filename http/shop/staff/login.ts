import { html } from 'hono/html'
import { z } from 'zod'
import { adminCookie } from '#http/core/auth/auth.ts'
import { parseStaffName } from '#http/core/auth/roles.ts'
import { onHoldMessage, requireCurrent, type StaffSession } from '#http/core/auth/staff-sessions.ts'
import type { AppRequest } from '#http/core/context.ts'
import { readForm, seeOther, movedPage } from '#http/core/routes/page.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { alert, finePrint, hidden, narrowView, paragraph, textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { Person } from '#node/shop/staff/person.ts'
import { minuteMs } from '#util/durations.ts'
import { ignoreExpected, SoukError, forbidden } from '#util/errors.ts'
import { verifyPassword } from './actions.ts'
import { actionForm, currentPassword, entryPage } from './forms.ts'
import {
  challengePath,
  createChallenge,
  passkeyForm,
  passkeyScript,
  toRequestOptions,
  verifyPasskey,
} from './passkeys.ts'

const path = '/admin/login'
/** How long a person has to present their passkey after entering their password. */
const secondFactorMs = 10 * minuteMs
const ticketSchema = z.object({ id: z.string(), version: z.int(), atMs: z.number() })

/**
 * The rate limit cost of checking a password or a passkey. It is charged to the `system` budget, so a flood
 * of shoppers' requests can't lock staff out.
 */
export const credentialCost = { budget: 'system', ms: 1, counts: 'passwords' } as const

/** Returns `next` if it is a page for staff, and otherwise `/admin`, to prevent an open redirect. */
function safeRedirectPath(next: string | undefined): string {
  const pattern = /^\/(admin(\/\w[\w.-]*)*|(cluster|docs)(\/\w[\w.-]*)*(\?[\w=&%+.-]*)?)$/
  return next !== undefined && pattern.test(next) ? next : '/admin'
}

/** Returns the session of a request to an admin page. */
export function findSession({ shop, context }: AppRequest): StaffSession | null {
  return shop.auth.staffSessions.find(shop.auth.readStaffToken(context))
}

/**
 * Responds with a redirect that sets the cookie of a new session. It ends the browser's previous session, if
 * there was one.
 */
export async function enter(
  { shop, context }: AppRequest,
  token: string,
  location: string,
): Promise<Response> {
  // Ignore a failure to end the previous session, such as from a full disk, so that operators can still log
  // in to fix the problem.
  await shop.auth.staffSessions.end(shop.auth.readStaffToken(context)).catch(ignoreExpected)
  // Mark the new session as used right away. A session appears in the list of sessions only once it is used,
  // and an owner must be able to end it even if it never opens a page.
  shop.auth.staffSessions.use(context, token)
  return seeOther(shop, location, shop.auth.createAdminCookie(context, adminCookie, token))
}

/**
 * Starts the session of a person who has passed every login factor.
 * @throws `forbidden` if the shop was restored from a backup and no owner has confirmed the staff yet.
 * Owners can always log in.
 */
async function admit(request: AppRequest, person: Person, next: string | undefined): Promise<Response> {
  const { people, auth } = request.shop
  const staff = { kind: 'person', id: person.id, name: person.name } as const
  if (people.needsReview() && person.role !== 'owner') {
    auth.accessLog.refused(request.context, staff)
    throw forbidden(
      t('the shop was restored, and an owner must confirm the staff and the API keys before you can log in'),
    )
  }
  auth.accessLog.loggedIn(request.context, staff, person.passkeys.length > 0 ? 'passkey' : 'password')
  return await enter(request, auth.staffSessions.issueForPerson(person), safeRedirectPath(next))
}

/**
 * Continues a login after the password was verified. It asks for the person's passkey if they have one, and
 * otherwise starts their session.
 */
export async function continueLogin(
  request: AppRequest,
  person: Person,
  next = '',
): Promise<View | Response> {
  if (person.passkeys.length === 0) return await admit(request, person, next)
  const { staffTokens, node } = request.shop
  const { id, version } = person
  const ticket = staffTokens.sign('second-factor', { id, version, atMs: node.clusterTime.nowMs() })
  const content = html`${hidden({ ticket, next })}<button>${t('Use your passkey')}</button>`
  const body = html`<p>${t('Finish logging in with your passkey.')}</p>
    ${passkeyForm(request, `${path}/passkey`, toRequestOptions(request, person), content)}
    ${finePrint(t('If you lost it, ask an owner to reset your login. Owners can use the admin token.'))}`
  return { ...narrowView(t('Confirm it’s you'), body), scripts: [passkeyScript] }
}

/**
 * Returns the person for a ticket, which is the signed proof that they recently entered their password.
 * @throws `unauthorized` if the ticket is invalid or has expired
 */
async function readTicket(
  { shop: { staffTokens, people, node } }: AppRequest,
  ticket: string,
): Promise<Person> {
  await staffTokens.catchUp(ticket)
  const claims = staffTokens.verify('second-factor', ticketSchema, ticket)
  const person =
    claims && claims.atMs + secondFactorMs > node.clusterTime.nowMs() ? people.find(claims.id) : null
  if (person !== null && person.version === claims?.version) return person
  throw new SoukError('unauthorized', t('this took too long; log in again'))
}

function otherFormHref(form: 'token' | 'password', { next }: FormValues): string {
  return path + toQueryString({ with: form, next })
}

const passwordForm = actionForm({
  inputs: (input) => ({
    next: input.hidden(),
    email: input.email(t('Email address'), { autocomplete: 'username' }),
    password: currentPassword(input),
  }),
  async run({ email, password, next }, request) {
    requireCurrent(request.shop.node)
    const known = await verifyPassword(request, { email, password }, t('wrong email address or password'))
    return await continueLogin(request, known, next)
  },
  view(fields, { typed, message, ...request }) {
    const passkey = html`${hidden({ next: typed['next'] })}<button class="secondary outline">
        ${t('Log in with a passkey')}
      </button>`
    const body = html`${message} ${buttonForm(`${path}/password`, t('Log in'), '', Object.values(fields))}
      ${passkeyForm(request, `${path}/passkey`, toRequestOptions(request, null), passkey)}
      <p class="row spread">
        ${textLink('/admin/forgot', t('Forgot your password?'))}
        ${textLink(otherFormHref('token', typed), t('Use the admin token or an API key'))}
      </p>`
    return { ...narrowView(t('Log in to admin'), body), scripts: [passkeyScript] }
  },
})

/** Renders the form for the admin token and API keys, prefilled from `typed`. The token is never echoed. */
function tokenView({ shop }: AppRequest, typed: FormValues, message: Content): View {
  const { next, name } = typed
  const fields = html`${hidden({ next })}
    <label
      >${t('Admin token or API key')} <input name="token" type="password" required autocomplete="off" />
      <small>${t('Whoever installed the shop has the admin token, in the file admin-token.')}</small>
    </label>
    <label
      >${t('Your name')} <input name="name" value="${name}" maxlength="60" autocomplete="name" />
      <small>${t('Optional, for the admin token. It appears in the change history.')}</small>
    </label>`
  const other = paragraph(textLink(otherFormHref('password', typed), t('Log in with your email address')))
  const body = html`${message} ${buttonForm(path, t('Log in'), '', fields)}
  ${shop.people.list().length > 0 && other}`
  return narrowView(t('Log in to admin'), body)
}

/**
 * Renders the login page, with `message` above the form. While no staff accounts exist, it asks for the admin
 * token instead of an email address and password.
 */
export function loginView(request: AppRequest, typed: FormValues, message: Content): View {
  const isForToken = typed['with'] === 'token' || request.shop.people.list().length === 0
  return isForToken ? tokenView(request, typed, message) : passwordForm.show(request, typed, message)
}

/** The login and logout routes of the admin UI. */
export const loginPages = [
  entryPage.get(path, costs.system, (request) => {
    const query = getQueryValues(request.context)
    const ended =
      query['over'] === 'form'
        ? t('Your session has ended. What you just sent was not saved. Log in, and enter it again.')
        : t('Your session has ended. Log in again.')
    if (request.shop.node.isOnHold()) return loginView(request, query, alert(toSentence(onHoldMessage)))
    return loginView(request, query, alert(query['over'] === undefined ? null : ended))
  }),
  entryPage.post(path, costs.system, async (request) => {
    const { shop, context } = request
    const typed = await readForm(context)
    const { token = '', name, next } = typed
    const logIn = async (): Promise<Response> => {
      const staff = shop.auth.authenticateStaff(context, token.trim(), () => parseStaffName(name))
      if (staff === null)
        throw new SoukError(
          'unauthorized',
          t('Invalid token or API key. Check that it is complete and has not expired.'),
        )
      if (staff.kind === 'key' && shop.people.requiresPasskeys()) {
        shop.auth.accessLog.refused(context, staff)
        throw forbidden(t('This shop requires passkeys, so API keys work only with the API.'))
      }
      shop.auth.accessLog.loggedIn(context, staff, 'token')
      return await enter(request, shop.auth.staffSessions.issueForKey(staff), safeRedirectPath(next))
    }
    return await attempt(logIn, (message) => tokenView(request, typed, message))
  }),
  entryPage.post(`${path}/password`, credentialCost, passwordForm.submit),
  entryPage.get(challengePath, costs.system, ({ shop }) =>
    shop.responses.json({ challenge: createChallenge(shop) }),
  ),
  entryPage.post(`${path}/passkey`, credentialCost, async (request) => {
    const { credential = '', ticket, next = '' } = await readForm(request.context)
    const logIn = async (): Promise<Response> => {
      requireCurrent(request.shop.node)
      const known = ticket === undefined ? null : await readTicket(request, ticket)
      return await admit(request, await verifyPasskey(request, credential, known), next)
    }
    return await attempt(logIn, (message) => passwordForm.show(request, { next }, message))
  }),
  entryPage.post('/admin/logout', costs.system, async ({ shop, context }) => {
    await shop.auth.staffSessions.end(shop.auth.readStaffToken(context))
    return seeOther(shop, '/', ...shop.auth.deleteAdminCookie(context, adminCookie))
  }),
  movedPage('get', '/admin/log-on', path),
  movedPage('post', '/admin/log-on', path),
  movedPage('post', '/admin/log-off', '/admin/logout'),
]
