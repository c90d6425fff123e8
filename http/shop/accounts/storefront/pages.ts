/** Storefront pages for login, logout, registration and account management. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { checkForm } from '#http/core/routes/input.ts'
import { loadProfile, seeOther, visitors, movedPage, type Page, type Visit } from '#http/core/routes/page.ts'
import { costs, type Cost } from '#http/core/server/rate-limits/costs.ts'
import {
  finePrint,
  hidden,
  narrowView,
  paragraph,
  secondaryButton,
  textLink,
  postForm,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { blankForm, type Content, type FormValues } from '#http/core/ui/forms/fields.ts'
import type { Inputs } from '#http/core/ui/forms/input.ts'
import { createInputs } from '#http/core/ui/forms/inputs.ts'
import { shopperForm, unchecked, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { MessageKey } from '#http/core/ui/i18n/messages.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { ErrorMessages } from '#http/core/ui/problem-view.ts'
import {
  changePassword,
  deleteAccount,
  logOutEverywhere,
  logIn,
  register,
} from '#http/shop/accounts/actions.ts'
import { accountBody, deleteAccountBody, loginBody, passwordBody } from '#http/shop/accounts/schemas.ts'
import { forgetEntries } from '#http/shop/carts/entries.ts'
import { itemCountCookie } from '#http/shop/carts/storefront/components.ts'
import {
  ownEmail,
  newPassword,
  currentPassword,
  type CustomerVisit,
  usernameField,
  customers,
  loggedInResponse,
} from './components.ts'
import { emailPages } from './email-pages.ts'
import { overviewPages, securityPath } from './overview.ts'
import { passwordResetPages } from './password-reset-pages.ts'
import { prefillIdentity } from './prefill.ts'

const deletionPath = '/account/delete'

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

function authPages(kind: 'login' | 'register'): Page[] {
  const isNew = kind === 'register'
  const form = shopperForm({
    inputs(input, i18n): Inputs {
      const name = input.text(i18n.t('entry.name'), { autocomplete: 'name', lengthMax: 200 })
      const email = input.email(i18n.t('entry.email'), ownEmail(i18n))
      const password = (isNew ? newPassword : currentPassword)(input, i18n, 'entry.password')
      const registration = { name: unchecked(name).default(undefined), email, password }
      return isNew ? registration : { email: unchecked(email), password: unchecked(password) }
    },
    async run(values, visit) {
      const { typed } = visit
      const account = isNew
        ? await register(visit, checkForm(accountBody, values), typed['key'])
        : await logIn(visit, checkForm(loginBody, values))
      return await loggedInResponse(visit, account, safeRedirectPath(typed['next']))
    },
    errors: formErrors,
    view(fields, { shop: { i18n }, typed, message }) {
      const titles = { login: i18n.t('entry.logOn'), register: i18n.t('entry.register') }
      const next = safeRedirectPath(typed['next'])
      const other = isNew ? 'login' : 'register'
      const link = textLink(`/${other}${toQueryString({ next })}`, titles[other])
      // After a failed attempt, offer to email a link that sets a password, because customers imported from
      // another shop have no password yet. The offer follows every failure, so it doesn't reveal whether the
      // account exists.
      const offer = postForm(
        '/forgot',
        html`${hidden({ email: typed['email'], key: randomUUID() })}
          <hr />
          <p>${i18n.t('entry.noPassword')}</p>
          <button class="secondary outline">${i18n.t('entry.noPasswordDo')}</button>`,
      )
      const hiddenFields = hidden({ next, key: randomUUID() })
      const body = html`${message}
        ${shopperFormHtml(`/${kind}`, titles[kind], hiddenFields, Object.values(fields))}
        ${message && typed['email'] && typed['password'] && offer}
        ${isNew ? '' : paragraph(textLink('/forgot', i18n.t('forgot.title')))}
        <p>${i18n.write(isNew ? 'entry.hasAccount' : 'entry.noAccount', { link })}</p>
        ${finePrint(i18n.t('entry.cartComes'))}`
      return narrowView(titles[kind], body)
    },
  })
  return [
    visitors.get(`/${kind}`, { cost: costs.remote, isDeferrable: true }, async (visit) => {
      const { next = '/', ended } = visit.context.req.query()
      const { name = '', email = '' } = await prefillIdentity(visit)
      const reason = visit.shop.i18n.t(ended === 'email' ? 'entry.endedEmail' : 'entry.ended')
      return await form.show(visit, { next, name, email }, ended === undefined ? undefined : reason)
    }),
    visitors.post(`/${kind}`, costs.password, form.submit),
  ]
}

/** Renders the forms that change the password, end all sessions, and delete the account. */
async function securityView({ shop, shopper }: CustomerVisit, message: Content = ''): Promise<View> {
  const { i18n } = shop
  const password = (name: string, label: MessageKey, create = currentPassword): Content =>
    create(createInputs(shop), i18n, label).definition.render(blankForm, name)
  const profile = await loadProfile(shop, shopper)
  const { email = '' } = profile
  const body = html`${message}
    <h2>${i18n.t('account.password')}</h2>
    <form method="post" action="/account/password">
      ${usernameField(email)} ${password('current', 'account.passwordNow')}
      ${password('password', 'account.passwordNew', newPassword)}
      <button>${i18n.t('account.passwordChange')}</button>
      <small>${i18n.t('account.passwordText')}</small>
    </form>
    <h2>${i18n.t('account.devices')}</h2>
    <form method="post" action="/account/logout">
      ${secondaryButton(i18n.t('account.logOffAll'))}
      <small>${i18n.t('account.logOffAllText')}</small>
    </form>
    ${paragraph(textLink(deletionPath, i18n.t('account.delete')))}
    ${paragraph(textLink('/account', i18n.t('account.back')))}`
  return { ...narrowView(i18n.t('account.security'), body, 'narrow account'), profile }
}

async function deletionView({ shop, shopper }: CustomerVisit, message: Content = ''): Promise<View> {
  const { i18n } = shop
  const profile = await loadProfile(shop, shopper)
  const password = currentPassword(createInputs(shop), i18n, 'entry.password')
  const body = html`${message} ${paragraph(`${i18n.t('account.deleteText')} ${retentionText(shop)}`)}
    <form method="post" action="${deletionPath}">
      ${usernameField(profile.email ?? '')} ${password.definition.render(blankForm, 'password')}
      ${secondaryButton(i18n.t('account.deleteDo'))}
    </form>
    ${paragraph(textLink('/account', i18n.t('account.back')))}`
  return { ...narrowView(i18n.t('account.delete'), body), profile }
}

function retentionText({ node, i18n }: AppContext): string {
  const years = node.quotes.checkoutSettings.invoiceRetentionYears
  return years === 0 ? '' : i18n.t('account.deleteInvoices', { years })
}

type AccountAction = (visit: CustomerVisit & { readonly typed: FormValues }) => Promise<Response>

/**
 * Defines the POST handler for a form of `view`. Each of these forms revokes the session, so a
 * second submission arrives logged out. It is redirected to the login page, where `ended=true` explains why.
 */
function accountForm(path: string, cost: Cost, view: typeof securityView, run: AccountAction): Page {
  const { submit } = shopperForm<Inputs, CustomerVisit>({
    inputs: () => ({}),
    run: (_values, visit) => run(visit),
    errors: formErrors,
    view: (_fields, visit) => view(visit, visit.message),
  })
  return customers('next=/account&ended=true').post(path, { cost }, submit)
}

function loggedOutResponse({ shop, context }: Visit): Response {
  const session = shop.auth.createSessionCookie(context, null)
  const name = shop.auth.createNameCookie(context, null, null)
  const itemCount = itemCountCookie(shop, context, { items: [] })
  return seeOther(shop, '/', session, name, itemCount, ...forgetEntries({ shop, context }))
}

/** All storefront pages for accounts, including password reset. */
export const accountPages = [
  ...authPages('login'),
  ...authPages('register'),
  movedPage('get', '/log-on', '/login'),
  movedPage('post', '/log-on', '/login'),
  movedPage('post', '/log-off', '/logout'),
  movedPage('post', '/account/log-off', '/account/logout'),
  visitors.post('/logout', costs.remote, async (visit) => {
    const { shop, shopper } = visit
    if (shopper !== null) await shop.node.users.revoke(shopper.claims.id, shopper.claims.expiresAtMs)
    return loggedOutResponse(visit)
  }),
  ...overviewPages,
  customers(`next=${securityPath}`).get(securityPath, costs.remote, (visit) => securityView(visit)),
  customers(`next=${deletionPath}`).get(deletionPath, costs.remote, (visit) => deletionView(visit)),
  accountForm('/account/password', costs.password, securityView, async ({ shop, context, user, typed }) => {
    const session = await changePassword({ shop, context, user }, checkForm(passwordBody, typed))
    return seeOther(shop, '/account?changed=password', shop.auth.createSessionCookie(context, session))
  }),
  accountForm('/account/logout', costs.remote, securityView, async (visit) => {
    await logOutEverywhere(visit.shop, visit.shopper.claims)
    return loggedOutResponse(visit)
  }),
  accountForm(deletionPath, costs.password, deletionView, async (visit) => {
    await deleteAccount(visit, checkForm(deleteAccountBody, visit.typed).password)
    return loggedOutResponse(visit)
  }),
  ...passwordResetPages,
  ...emailPages,
]
