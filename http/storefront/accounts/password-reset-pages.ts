/** Password reset pages: the form that requests the email, and the form that its link opens. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { isSoukError } from '../../../node/util/errors.ts'
import { check, checkForm } from '../../common/input.ts'
import { resetRequestBody, resetBody } from '../../common/request-schemas.ts'
import { field, hasErrors } from '../../ui/fields.ts'
import type { Errors, FormValues } from '../../ui/fields.ts'
import type { Html, View } from '../../ui/layout.ts'
import type { Page, Visit } from '../../ui/pages.ts'
import { readForm, seeOther, visitors } from '../../ui/pages.ts'
import { withProblemStatus } from '../../ui/problem-view.ts'
import { alert, hidden } from '../../ui/components.ts'
import type { AppContext } from '../../context.ts'
import type { Words } from '../../i18n/messages.ts'
import type { PasswordClaims } from '../../security/password-links.ts'
import { bestEffort, prefillContact } from './prefill.ts'
import { loginCookies, emailError, collectErrors, passwordError, passwordField } from './components.ts'
import { requestPasswordReset, resetPassword } from '../../api/store/accounts.ts'

function resetRequestForm(words: Words, typed: FormValues, errors: Errors = {}): Html {
  const email = { name: 'email', label: words.say('entry.email'), autocomplete: 'email', lengthMax: 254 }
  return html`<form method="post" action="/forgot" novalidate>
    ${hidden({ key: randomUUID() })} ${field({ typed, errors, optional: '' }, { ...email, type: 'email' })}
    <button>${words.say('forgot.do')}</button>
  </form>`
}

function resetRequestView(
  words: Words,
  typed: FormValues,
  errors: Errors = {},
  message: string | null = null,
): View {
  const title = words.say('forgot.title')
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${alert(message)}
    <p>${words.say('forgot.text')}</p>
    ${resetRequestForm(words, typed, errors)}
  </article>`
  return { title, body, status: hasErrors(errors) ? 400 : 200 }
}

/** Identical whether or not the account exists, to prevent account enumeration. */
function emailSentView(words: Words, email: string): View {
  const title = words.say('forgot.sent')
  const again = html`<a href="/forgot">${words.say('forgot.sentAgain')}</a>`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    <p>${words.write('forgot.sentText', { email: html`<strong>${email}</strong>` })}</p>
    <p>${words.write('forgot.sentNone', { link: again })}</p>
  </article>`
  return { title, body }
}

type ResetLink = PasswordClaims & { readonly token: string }

async function newPasswordView(
  { node, words }: AppContext,
  { user, token }: ResetLink,
  errors: Errors,
): Promise<View> {
  const title = words.say('forgot.new')
  const email = (await bestEffort(node.users.describe(user)))?.user.email
  const password = { name: 'password', label: words.say('account.passwordNew'), isNew: true }
  // The hidden username lets password managers match the password to the account.
  const usernameField = html`<input name="username" value="${email}" autocomplete="username" hidden />`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${email === undefined ? '' : html`<p>${words.say('forgot.newFor', { email })}</p>`}
    <form method="post" action="/new-password" novalidate>
      ${hidden({ token })} ${email === undefined ? '' : usernameField}
      ${passwordField(words, { typed: {}, errors, optional: '' }, password)}
      <button>${words.say('forgot.newDo')}</button>
    </form>
    <p><small>${words.say('forgot.newText')}</small></p>
  </article>`
  return { title, body, status: hasErrors(errors) ? 400 : 200 }
}

function linkExpiredView(words: Words): View {
  const title = words.say('forgot.over')
  const loginLink = html`<a href="/log-on">${words.say('forgot.overLogOn')}</a>`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    <p>${words.write('forgot.overText', { link: loginLink })}</p>
    ${resetRequestForm(words, {})}
  </article>`
  return { title, body, status: 410 }
}

async function submitResetRequest({ shop, context }: Visit): Promise<View> {
  const { words } = shop
  const typed = await readForm(context)
  const errors = collectErrors({ email: emailError(words, typed['email']) })
  if (hasErrors(errors)) return resetRequestView(words, typed, errors)
  const body = checkForm(resetRequestBody, typed)
  try {
    await requestPasswordReset(shop, context, body, typed['key'])
    return emailSentView(words, body.email)
  } catch (error) {
    if (!isSoukError(error) || error.code !== 'too-many-requests') throw error
    return withProblemStatus(resetRequestView(words, typed, {}, words.say('find.often')), error)
  }
}

async function submitNewPassword(visit: Visit): Promise<View | Response> {
  const { shop, context } = visit
  const { token = '', password } = await readForm(context)
  const claims = shop.passwordLinks.verify(token)
  if (claims === null) return linkExpiredView(shop.words)
  const errors = collectErrors({ password: passwordError(shop.words, password) })
  if (hasErrors(errors)) return await newPasswordView(shop, { ...claims, token }, errors)
  try {
    const admitted = await resetPassword(shop, context, check(resetBody, { token, password }, 'form'))
    return seeOther(shop, '/account?changed=password', ...(await loginCookies(visit, admitted)))
  } catch (error) {
    if (isSoukError(error) && (error.code === 'forbidden' || error.code === 'unauthorized'))
      return linkExpiredView(shop.words)
    throw error
  }
}

/** The `/forgot` and `/new-password` pages. */
export const passwordResetPages: readonly Page[] = [
  visitors.get('/forgot', async ({ shop, shopper }) => {
    const { email = '' } = shopper === null ? {} : await prefillContact(shop, shopper)
    return resetRequestView(shop.words, { email })
  }),
  visitors.post('/forgot', submitResetRequest),
  visitors.get('/new-password', async ({ shop, context }) => {
    const { token = '' } = context.req.query()
    const claims = shop.passwordLinks.verify(token)
    // GET does not consume the token, because email scanners prefetch links. Only the POST does.
    const isExpired = claims === null || shop.node.users.isRevoked({ ...claims, id: '' })
    return isExpired ? linkExpiredView(shop.words) : await newPasswordView(shop, { ...claims, token }, {})
  }),
  visitors.post('/new-password', submitNewPassword),
]
