/** Password reset pages: the form that requests the email, and the form that its link opens. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { isSoukError } from '../../../../node/util/errors.ts'
import type { PasswordClaims } from '../../../core/auth/password-links.ts'
import type { AppContext } from '../../../core/context.ts'
import { check, checkForm } from '../../../core/routes/input.ts'
import { bestEffort, readForm, seeOther, visitors, type Visit } from '../../../core/routes/page.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'
import { alert, hidden, narrowView } from '../../../core/ui/components.ts'
import { formatEmail } from '../../../core/ui/email.ts'
import { hasErrors, type Errors, type FormValues } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { withFormErrors } from '../../../core/ui/problem-view.ts'
import { requestPasswordReset, resetPassword } from '../actions.ts'
import { resetRequestBody, resetBody } from '../schemas.ts'
import {
  loginCookies,
  emailError,
  emailInput,
  collectErrors,
  passwordError,
  passwordField,
} from './components.ts'
import { prefillIdentity } from './prefill.ts'

function resetRequestForm({ i18n, node }: AppContext, typed: FormValues, errors: Errors = {}): Html {
  return html`<form method="post" action="/forgot" novalidate>
    ${hidden({ key: randomUUID() })} ${emailInput({ typed, errors, optional: '' }, i18n.t('entry.email'))}
    <button>${i18n.t(node.mail.isConfigured() ? 'forgot.do' : 'forgot.doManual')}</button>
  </form>`
}

function resetRequestView(shop: AppContext, typed: FormValues, errors: Errors = {}, message?: string): View {
  const { i18n, node } = shop
  const body = html`${alert(message ?? null)}
    <p>${i18n.t(node.mail.isConfigured() ? 'forgot.text' : 'forgot.textManual')}</p>
    ${resetRequestForm(shop, typed, errors)}`
  return { ...narrowView(i18n.t('forgot.title'), body), status: hasErrors(errors) ? 400 : 200 }
}

/** Renders the "email sent" page. It is the same whether or not the account exists, to prevent account enumeration. */
function emailSentView({ i18n, node }: AppContext, email: string): View {
  const values = { email: html`<strong>${email}</strong>` }
  // Without SMTP, staff or an integration may still pass the link on.
  if (!node.mail.isConfigured())
    return narrowView(i18n.t('forgot.requested'), html`<p>${i18n.write('forgot.requestedText', values)}</p>`)
  const again = html`<a href="/forgot">${i18n.t('forgot.sentAgain')}</a>`
  const body = html`<p>${i18n.write('forgot.sentText', values)}</p>
    <p>${i18n.write('forgot.sentNone', { link: again })}</p>`
  return narrowView(i18n.t('forgot.sent'), body)
}

type ResetLink = PasswordClaims & { readonly token: string }

async function newPasswordView(
  { node, i18n }: AppContext,
  { user, token }: ResetLink,
  errors: Errors,
): Promise<View> {
  const email = (await bestEffort(node.users.describe(user)))?.user.email
  const password = { name: 'password', label: i18n.t('account.passwordNew'), isNew: true }
  // The hidden username lets password managers match the password to the account.
  const usernameField = html`<input name="username" value="${email}" autocomplete="username" hidden />`
  const body = html`${email === undefined ? '' : html`<p>${i18n.t('forgot.newFor', { email: formatEmail(email) })}</p>`}
    <form method="post" action="/new-password" novalidate>
      ${hidden({ token })} ${email === undefined ? '' : usernameField}
      ${passwordField(i18n, { typed: {}, errors, optional: '' }, password)}
      <button>${i18n.t('forgot.newDo')}</button>
    </form>
    <p><small>${i18n.t('forgot.newText')}</small></p>`
  return { ...narrowView(i18n.t('forgot.new'), body), status: hasErrors(errors) ? 400 : 200 }
}

function linkExpiredView(shop: AppContext): View {
  const { i18n } = shop
  const loginLink = html`<a href="/login">${i18n.t('forgot.overLogOn')}</a>`
  const body = html`<p>${i18n.write('forgot.overText', { link: loginLink })}</p>
    ${resetRequestForm(shop, {})}`
  return { ...narrowView(i18n.t('forgot.over'), body), status: 410 }
}

async function submitResetRequest({ shop, context }: Visit): Promise<View | Response> {
  const { i18n } = shop
  const typed = await readForm(context)
  const errors = collectErrors({ email: emailError(i18n, typed['email']) })
  if (hasErrors(errors)) return resetRequestView(shop, typed, errors)
  const body = checkForm(resetRequestBody, typed)
  const submit = async (): Promise<View> => {
    await requestPasswordReset(shop, context, body, typed['key'])
    return emailSentView(shop, formatEmail(body.email))
  }
  const form = (message: string): View => resetRequestView(shop, typed, {}, message)
  return await withFormErrors(i18n, { 'too-many-requests': 'find.often' }, submit, form)
}

async function submitNewPassword(visit: Visit): Promise<View | Response> {
  const { shop, context } = visit
  const { token = '', password } = await readForm(context)
  const claims = shop.passwordLinks.verify(token)
  if (claims === null) return linkExpiredView(shop)
  const errors = collectErrors({ password: passwordError(shop.i18n, password) })
  if (hasErrors(errors)) return await newPasswordView(shop, { ...claims, token }, errors)
  try {
    const account = await resetPassword(shop, context, check(resetBody, { token, password }, 'form'))
    return seeOther(shop, '/account?changed=password', ...(await loginCookies(visit, account)))
  } catch (error) {
    if (isSoukError(error) && (error.code === 'forbidden' || error.code === 'unauthorized'))
      return linkExpiredView(shop)
    throw error
  }
}

/** The `/forgot` and `/new-password` pages. */
export const passwordResetPages = [
  visitors.get('/forgot', { cost: costs.remote }, async ({ shop, shopper }) => {
    const { email = '' } = await prefillIdentity(shop, shopper)
    return resetRequestView(shop, { email })
  }),
  visitors.post('/forgot', { cost: costs.remote }, submitResetRequest),
  visitors.get('/new-password', { cost: costs.remote }, async ({ shop, context }) => {
    const { token = '' } = context.req.query()
    const claims = shop.passwordLinks.verify(token)
    // Only check the reset token here, because email scanners prefetch links. Submitting the form consumes it.
    const isExpired = claims === null || shop.node.users.isRevoked({ ...claims, id: '' })
    return isExpired ? linkExpiredView(shop) : await newPasswordView(shop, { ...claims, token }, {})
  }),
  visitors.post('/new-password', { cost: costs.password }, submitNewPassword),
]
