/** Password reset pages: the form that requests the email, and the form that its link opens. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { isSoukError } from '../../../node/util/errors.ts'
import { requestPasswordReset, resetPassword } from '../../api/store/accounts.ts'
import { check, checkForm } from '../../common/input.ts'
import { resetRequestBody, resetBody } from '../../common/request-schemas.ts'
import type { AppContext } from '../../context.ts'
import type { I18n } from '../../i18n/messages.ts'
import type { PasswordClaims } from '../../security/password-links.ts'
import { alert, hidden } from '../../ui/components.ts'
import { field, hasErrors, type Errors, type FormValues } from '../../ui/fields.ts'
import type { Html, View } from '../../ui/layout.ts'
import { readForm, seeOther, visitors, type Visit } from '../../ui/pages.ts'
import { withProblemStatus } from '../../ui/problem-view.ts'
import { loginCookies, emailError, collectErrors, passwordError, passwordField } from './components.ts'
import { bestEffort, prefillContact } from './prefill.ts'

function resetRequestForm(i18n: I18n, typed: FormValues, errors: Errors = {}): Html {
  const email = { name: 'email', label: i18n.t('entry.email'), autocomplete: 'email', lengthMax: 254 }
  return html`<form method="post" action="/forgot" novalidate>
    ${hidden({ key: randomUUID() })} ${field({ typed, errors, optional: '' }, { ...email, type: 'email' })}
    <button>${i18n.t('forgot.do')}</button>
  </form>`
}

function resetRequestView(
  i18n: I18n,
  typed: FormValues,
  errors: Errors = {},
  message: string | null = null,
): View {
  const title = i18n.t('forgot.title')
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${alert(message)}
    <p>${i18n.t('forgot.text')}</p>
    ${resetRequestForm(i18n, typed, errors)}
  </article>`
  return { title, body, status: hasErrors(errors) ? 400 : 200 }
}

/** Identical whether or not the account exists, to prevent account enumeration. */
function emailSentView(i18n: I18n, email: string): View {
  const title = i18n.t('forgot.sent')
  const again = html`<a href="/forgot">${i18n.t('forgot.sentAgain')}</a>`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    <p>${i18n.write('forgot.sentText', { email: html`<strong>${email}</strong>` })}</p>
    <p>${i18n.write('forgot.sentNone', { link: again })}</p>
  </article>`
  return { title, body }
}

type ResetLink = PasswordClaims & { readonly token: string }

async function newPasswordView(
  { node, i18n }: AppContext,
  { user, token }: ResetLink,
  errors: Errors,
): Promise<View> {
  const title = i18n.t('forgot.new')
  const email = (await bestEffort(node.users.describe(user)))?.user.email
  const password = { name: 'password', label: i18n.t('account.passwordNew'), isNew: true }
  // The hidden username lets password managers match the password to the account.
  const usernameField = html`<input name="username" value="${email}" autocomplete="username" hidden />`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${email === undefined ? '' : html`<p>${i18n.t('forgot.newFor', { email })}</p>`}
    <form method="post" action="/new-password" novalidate>
      ${hidden({ token })} ${email === undefined ? '' : usernameField}
      ${passwordField(i18n, { typed: {}, errors, optional: '' }, password)}
      <button>${i18n.t('forgot.newDo')}</button>
    </form>
    <p><small>${i18n.t('forgot.newText')}</small></p>
  </article>`
  return { title, body, status: hasErrors(errors) ? 400 : 200 }
}

function linkExpiredView(i18n: I18n): View {
  const title = i18n.t('forgot.over')
  const loginLink = html`<a href="/login">${i18n.t('forgot.overLogOn')}</a>`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    <p>${i18n.write('forgot.overText', { link: loginLink })}</p>
    ${resetRequestForm(i18n, {})}
  </article>`
  return { title, body, status: 410 }
}

async function submitResetRequest({ shop, context }: Visit): Promise<View> {
  const { i18n } = shop
  const typed = await readForm(context)
  const errors = collectErrors({ email: emailError(i18n, typed['email']) })
  if (hasErrors(errors)) return resetRequestView(i18n, typed, errors)
  const body = checkForm(resetRequestBody, typed)
  try {
    await requestPasswordReset(shop, context, body, typed['key'])
    return emailSentView(i18n, body.email)
  } catch (error) {
    if (!isSoukError(error) || error.code !== 'too-many-requests') throw error
    return withProblemStatus(resetRequestView(i18n, typed, {}, i18n.t('find.often')), error)
  }
}

async function submitNewPassword(visit: Visit): Promise<View | Response> {
  const { shop, context } = visit
  const { token = '', password } = await readForm(context)
  const claims = shop.passwordLinks.verify(token)
  if (claims === null) return linkExpiredView(shop.i18n)
  const errors = collectErrors({ password: passwordError(shop.i18n, password) })
  if (hasErrors(errors)) return await newPasswordView(shop, { ...claims, token }, errors)
  try {
    const admitted = await resetPassword(shop, context, check(resetBody, { token, password }, 'form'))
    return seeOther(shop, '/account?changed=password', ...(await loginCookies(visit, admitted)))
  } catch (error) {
    if (isSoukError(error) && (error.code === 'forbidden' || error.code === 'unauthorized'))
      return linkExpiredView(shop.i18n)
    throw error
  }
}

/** The `/forgot` and `/new-password` pages. */
export const passwordResetPages = [
  visitors.get('/forgot', async ({ shop, shopper }) => {
    const { email = '' } = shopper === null ? {} : await prefillContact(shop, shopper)
    return resetRequestView(shop.i18n, { email })
  }),
  visitors.post('/forgot', submitResetRequest),
  visitors.get('/new-password', async ({ shop, context }) => {
    const { token = '' } = context.req.query()
    const claims = shop.passwordLinks.verify(token)
    // GET does not consume the token, because email scanners prefetch links. Only the POST does.
    const isExpired = claims === null || shop.node.users.isRevoked({ ...claims, id: '' })
    return isExpired ? linkExpiredView(shop.i18n) : await newPasswordView(shop, { ...claims, token }, {})
  }),
  visitors.post('/new-password', submitNewPassword),
]
