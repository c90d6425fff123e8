/** For a shopper who forgot the password: asking for a mail, and the page behind its link. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { isFault } from '../../node/kit/faults.ts'
import { check, checkForm } from '../kit/input.ts'
import { forgottenBody, resetBody } from '../kit/schemas.ts'
import { field, hasErrors } from '../page/fields.ts'
import type { Errors, Typed } from '../page/fields.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page, Visit } from '../page/pages.ts'
import { readForm, seeOther, visitors } from '../page/pages.ts'
import { withProblemStatus } from '../page/problem-view.ts'
import { alert, hidden } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import type { Words } from '../words/words.ts'
import type { PasswordClaims } from './password-links.ts'
import { inTime, knownContact } from './known.ts'
import { cookiesOf, emailError, errorsIn, passwordError, passwordField } from './parts.ts'
import { forgetPassword, resetPassword } from './routes.ts'

function askForm(words: Words, typed: Typed, errors: Errors = {}): Html {
  const email = { name: 'email', label: words.say('entry.email'), autocomplete: 'email', lengthMax: 254 }
  return html`<form method="post" action="/forgot" novalidate>
    ${hidden({ key: randomUUID() })} ${field({ typed, errors, optional: '' }, { ...email, type: 'email' })}
    <button>${words.say('forgot.do')}</button>
  </form>`
}

function askView(words: Words, typed: Typed, errors: Errors = {}, message: string | null = null): View {
  const title = words.say('forgot.title')
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${alert(message)}
    <p>${words.say('forgot.text')}</p>
    ${askForm(words, typed, errors)}
  </article>`
  return { title, body, status: hasErrors(errors) ? 400 : 200 }
}

/** The same whether or not there is such an account. */
function sentView(words: Words, email: string): View {
  const title = words.say('forgot.sent')
  const again = html`<a href="/forgot">${words.say('forgot.sentAgain')}</a>`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    <p>${words.write('forgot.sentText', { email: html`<strong>${email}</strong>` })}</p>
    <p>${words.write('forgot.sentNone', { link: again })}</p>
  </article>`
  return { title, body }
}

type Asked = PasswordClaims & { readonly token: string }

async function passwordView({ replica, words }: Shop, { user, token }: Asked, errors: Errors): Promise<View> {
  const title = words.say('forgot.new')
  const email = (await inTime(replica.users.describe(user)))?.user.email
  const password = { name: 'password', label: words.say('account.passwordNew'), isNew: true }
  // Tells password managers whose password it is.
  const owner = html`<input name="username" value="${email}" autocomplete="username" hidden />`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${email === undefined ? '' : html`<p>${words.say('forgot.newFor', { email })}</p>`}
    <form method="post" action="/new-password" novalidate>
      ${hidden({ token })} ${email === undefined ? '' : owner}
      ${passwordField(words, { typed: {}, errors, optional: '' }, password)}
      <button>${words.say('forgot.newDo')}</button>
    </form>
    <p><small>${words.say('forgot.newText')}</small></p>
  </article>`
  return { title, body, status: hasErrors(errors) ? 400 : 200 }
}

function overView(words: Words): View {
  const title = words.say('forgot.over')
  const logOn = html`<a href="/log-on">${words.say('forgot.overLogOn')}</a>`
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    <p>${words.write('forgot.overText', { link: logOn })}</p>
    ${askForm(words, {})}
  </article>`
  return { title, body, status: 410 }
}

async function askForMail({ shop, context }: Visit): Promise<View> {
  const { words } = shop
  const typed = await readForm(context)
  const errors = errorsIn({ email: emailError(words, typed['email']) })
  if (hasErrors(errors)) return askView(words, typed, errors)
  const body = checkForm(forgottenBody, typed)
  try {
    await forgetPassword(shop, context, body, typed['key'])
    return sentView(words, body.email)
  } catch (error) {
    if (!isFault(error) || error.code !== 'too-many-requests') throw error
    return withProblemStatus(askView(words, typed, {}, words.say('find.often')), error)
  }
}

async function choosePassword(visit: Visit): Promise<View | Response> {
  const { shop, context } = visit
  const { token = '', password } = await readForm(context)
  const claims = shop.passwordLinks.read(token)
  if (claims === null) return overView(shop.words)
  const errors = errorsIn({ password: passwordError(shop.words, password) })
  if (hasErrors(errors)) return await passwordView(shop, { ...claims, token }, errors)
  try {
    const admitted = await resetPassword(shop, context, check(resetBody, { token, password }, 'form'))
    return seeOther(shop, '/account?changed=password', ...(await cookiesOf(visit, admitted)))
  } catch (error) {
    if (isFault(error) && (error.code === 'forbidden' || error.code === 'unauthorized'))
      return overView(shop.words)
    throw error
  }
}

export const forgottenPages: readonly Page[] = [
  visitors.get('/forgot', async ({ shop, shopper }) => {
    const { email = '' } = shopper === null ? {} : await knownContact(shop, shopper)
    return askView(shop.words, { email })
  }),
  visitors.post('/forgot', askForMail),
  visitors.get('/new-password', async ({ shop, context }) => {
    const { token = '' } = context.req.query()
    const claims = shop.passwordLinks.read(token)
    // Programs that look at the links in a mail use up nothing: only the form does.
    const isOver = claims === null || shop.replica.users.isOver({ ...claims, id: '' })
    return isOver ? overView(shop.words) : await passwordView(shop, { ...claims, token }, {})
  }),
  visitors.post('/new-password', choosePassword),
]
