/** Storefront pages for login, logout, registration and account management. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { AuthenticatedUser } from '../../../../node/shop/accounts/account.ts'
import type { Shopper } from '../../../core/auth/auth.ts'
import type { AppContext } from '../../../core/context.ts'
import { checkForm } from '../../../core/routes/input.ts'
import {
  hasAccount,
  loadProfile,
  readForm,
  seeOther,
  visitors,
  movedPage,
  type Page,
  type Visit,
} from '../../../core/routes/page.ts'
import { costs, type Cost } from '../../../core/server/rate-limits/costs.ts'
import { alert, hidden, narrowView } from '../../../core/ui/components.ts'
import { formatEmail } from '../../../core/ui/email.ts'
import { toQueryString } from '../../../core/ui/format.ts'
import { field, hasErrors, type Errors, type FormValues } from '../../../core/ui/forms/fields.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { withFormErrors, type ErrorMessages } from '../../../core/ui/problem-view.ts'
import { addressList } from '../../addresses/storefront.ts'
import { itemCountCookie } from '../../carts/storefront/item-count.ts'
import { changePassword, deleteAccount, logOutEverywhere, logIn, register } from '../actions.ts'
import { accountBody, deleteAccountBody, loginBody, passwordBody } from '../schemas.ts'
import {
  loginCookies,
  emailError,
  emailInput,
  collectErrors,
  passwordError,
  passwordField,
} from './components.ts'
import { emailPages } from './email-pages.ts'
import { passwordResetPages } from './password-reset-pages.ts'
import { prefillIdentity, savedAddresses } from './prefill.ts'

/** The errors that the shopper can correct in the form. */
const formErrors: ErrorMessages = {
  unauthorized: 'entry.wrong',
  forbidden: 'account.passwordWrong',
  'email-taken': 'entry.taken',
  'too-many-requests': 'entry.often',
  conflict: 'account.changedMeanwhile',
  'invalid-request': 'entry.incomplete',
}

/** Returns `raw` if it is a local path, else `/`. Prevents an open redirect after login. */
function safeRedirectPath(raw: string | undefined): string {
  return raw !== undefined && /^\/(?![/\\])[^\s\\]*$/.test(raw) ? raw : '/'
}

type AuthFormKind = 'login' | 'register'
type AuthForm = { readonly typed: FormValues; readonly errors?: Errors; readonly message?: string | null }

function authView(i18n: I18n, kind: AuthFormKind, { typed, errors = {}, message = null }: AuthForm): View {
  const isNew = kind === 'register'
  const title = i18n.t(isNew ? 'entry.register' : 'entry.logOn')
  const next = safeRedirectPath(typed['next'])
  const filled = { typed, errors, optional: i18n.t('address.optional') }
  const other = isNew
    ? html`<a href="/login${toQueryString({ next })}">${i18n.t('entry.logOn')}</a>`
    : html`<a href="/register${toQueryString({ next })}">${i18n.t('entry.register')}</a>`
  const name = { name: 'name', label: i18n.t('entry.name'), autocomplete: 'name', lengthMax: 200 }
  const body = html`${alert(message)}
    <form method="post" action="/${kind}" novalidate>
      ${hidden({ next, key: randomUUID() })} ${isNew ? field(filled, { ...name, isOptional: true }) : ''}
      ${emailInput(filled, i18n.t('entry.email'))}
      ${passwordField(i18n, filled, { name: 'password', label: i18n.t('entry.password'), isNew })}
      <button>${title}</button>
    </form>
    ${isNew ? '' : html`<p><a href="/forgot">${i18n.t('forgot.title')}</a></p>`}
    <p>${i18n.write(isNew ? 'entry.hasAccount' : 'entry.noAccount', { link: other })}</p>
    <p><small>${i18n.t('entry.cartComes')}</small></p>`
  return narrowView(title, body)
}

function validateRegistration(i18n: I18n, { email, password }: FormValues): Errors {
  return collectErrors({ email: emailError(i18n, email), password: passwordError(i18n, password) })
}

function authPages(
  kind: AuthFormKind,
  validate: (i18n: I18n, typed: FormValues) => Errors,
  authenticate: (visit: Visit, typed: FormValues) => Promise<AuthenticatedUser>,
): Page[] {
  return [
    visitors.get(`/${kind}`, { cost: costs.remote }, async ({ shop, context, shopper }) => {
      const { next = '/', ended } = context.req.query()
      const { name = '', email = '' } = await prefillIdentity(shop, shopper)
      const message =
        ended === undefined ? null : shop.i18n.t(ended === 'email' ? 'entry.endedEmail' : 'entry.ended')
      return authView(shop.i18n, kind, { typed: { next, name, email }, message })
    }),
    visitors.post(`/${kind}`, { cost: costs.password }, async (visit) => {
      const { shop, context } = visit
      const { i18n } = shop
      const typed = await readForm(context)
      const errors = validate(i18n, typed)
      if (hasErrors(errors)) return { ...authView(i18n, kind, { typed, errors }), status: 400 }
      const submit = async (): Promise<Response> => {
        const cookies = await loginCookies(visit, await authenticate(visit, typed))
        return seeOther(shop, safeRedirectPath(typed['next']), ...cookies)
      }
      return await withFormErrors(i18n, formErrors, submit, (message) =>
        authView(i18n, kind, { typed, message }),
      )
    }),
  ]
}

async function accountView({ shop }: Visit, shopper: Shopper, message: Html | ''): Promise<View> {
  const { i18n } = shop
  const filled = { typed: {}, optional: '' }
  const password = (name: string, label: string, isNew = false): Html =>
    passwordField(i18n, filled, { name, label, isNew })
  const [profile, saved] = await Promise.all([loadProfile(shop, shopper), savedAddresses(shop, shopper)])
  const { email = '' } = profile
  // The hidden username lets password managers match the password to the account.
  const usernameField = html`<input name="username" value="${email}" autocomplete="username" hidden />`
  const body = html`<article class="narrow account">
    <h1>${i18n.t('account.title')}</h1>
    <form class="account-header" method="post" action="/logout">
      <span>${formatEmail(email)}</span>
      <a href="/account/email">${i18n.t('account.emailChange')}</a>
      <button class="link">${i18n.t('frame.logOff')}</button>
    </form>
    ${message}
    <h2>${i18n.t('account.addresses')}</h2>
    ${addressList(i18n, saved)}
    <h2>${i18n.t('account.password')}</h2>
    <form method="post" action="/account/password">
      ${usernameField} ${password('current', i18n.t('account.passwordNow'))}
      ${password('password', i18n.t('account.passwordNew'), true)}
      <button>${i18n.t('account.passwordChange')}</button>
      <small>${i18n.t('account.passwordText')}</small>
    </form>
    <h2>${i18n.t('account.devices')}</h2>
    <form method="post" action="/account/logout">
      <button class="secondary">${i18n.t('account.logOffAll')}</button>
      <small>${i18n.t('account.logOffAllText')}</small>
    </form>
    <h2>${i18n.t('account.delete')}</h2>
    <form method="post" action="/account/delete">
      ${usernameField} ${passwordField(i18n, filled, { name: 'password', label: i18n.t('entry.password') })}
      <button class="secondary">${i18n.t('account.deleteDo')}</button>
      <small>${i18n.t('account.deleteText')} ${retentionText(shop)}</small>
    </form>
  </article>`
  return { title: i18n.t('account.title'), body, profile }
}

function retentionText({ node, i18n }: AppContext): string {
  const years = node.quotes.settings().value.invoiceRetentionYears
  return years === 0 ? '' : i18n.t('account.deleteInvoices', { years })
}

function accountForm(
  path: string,
  cost: Cost,
  run: (visit: Visit, shopper: Shopper, typed: FormValues) => Promise<Response>,
): Page {
  return visitors.post(path, { cost }, async (visit) => {
    const { shop, context, shopper } = visit
    // Redirect to login without a session. Each of these forms ends the session, so a resubmitted form has none.
    if (!hasAccount(shopper)) return seeOther(shop, '/login?next=/account&ended=true')
    const typed = await readForm(context)
    const form = (message: string): Promise<View> => accountView(visit, shopper, alert(message))
    return await withFormErrors(shop.i18n, formErrors, () => run(visit, shopper, typed), form)
  })
}

function loggedOutResponse({ shop, context }: Visit): Response {
  const session = shop.auth.createSessionCookie(context, null)
  return seeOther(shop, '/', session, itemCountCookie(shop, context, { items: [] }))
}

/** All storefront pages for accounts, including password reset. */
export const accountPages = [
  ...authPages(
    'login',
    () => ({}),
    async ({ shop, context }, typed) => logIn(shop, context, checkForm(loginBody, typed)),
  ),
  ...authPages('register', validateRegistration, async ({ shop, context }, { key, name = '', ...typed }) => {
    const account = name.trim() === '' ? typed : { ...typed, name }
    return await register(shop, context, checkForm(accountBody, account), key)
  }),
  movedPage('get', '/log-on', '/login'),
  movedPage('post', '/log-on', '/login'),
  movedPage('post', '/log-off', '/logout'),
  movedPage('post', '/account/log-off', '/account/logout'),
  visitors.post('/logout', { cost: costs.remote }, async (visit) => {
    const { shop, shopper } = visit
    if (shopper !== null) await shop.node.users.revoke(shopper.claims.id, shopper.claims.expiresAtMs)
    return loggedOutResponse(visit)
  }),
  visitors.get('/account', { cost: costs.remote }, async (visit) => {
    const { shop, context, shopper } = visit
    if (!hasAccount(shopper)) return seeOther(shop, '/login?next=/account')
    const changed = context.req.query('changed')
    if (changed !== 'password' && changed !== 'email') return await accountView(visit, shopper, '')
    const notice = html`<p class="notice" role="status">${shop.i18n.t(`account.${changed}Changed`)}</p>`
    return await accountView(visit, shopper, notice)
  }),
  accountForm('/account/password', costs.password, async ({ shop, context }, { claims }, typed) => {
    const session = await changePassword(shop, context, claims.user, checkForm(passwordBody, typed))
    return seeOther(shop, '/account?changed=password', shop.auth.createSessionCookie(context, session))
  }),
  accountForm('/account/logout', costs.remote, async (visit, { claims }) => {
    await logOutEverywhere(visit.shop, claims)
    return loggedOutResponse(visit)
  }),
  accountForm('/account/delete', costs.password, async (visit, { claims }, typed) => {
    await deleteAccount(visit.shop, visit.context, claims.user, checkForm(deleteAccountBody, typed))
    return loggedOutResponse(visit)
  }),
  ...passwordResetPages,
  ...emailPages,
]
