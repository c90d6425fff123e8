/** Logging on and off, registering, and the page of an account. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { Fault } from '../../node/kit/faults.ts'
import { isFault } from '../../node/kit/faults.ts'
import { isGuest } from '../../node/kit/ids.ts'
import type { Admitted } from '../../node/accounts/account.ts'
import { numberCookie } from '../cart/number.ts'
import type { Shopper } from '../guard/auth.ts'
import { checkForm } from '../kit/input.ts'
import { accountBody, deleteAccountBody, logOnBody, passwordBody } from '../kit/schemas.ts'
import { field, hasErrors } from '../page/fields.ts'
import type { Errors, Typed } from '../page/fields.ts'
import { queryText } from '../page/format.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page, Visit } from '../page/pages.ts'
import { readForm, seeOther, visitors } from '../page/pages.ts'
import { withProblemStatus } from '../page/problem-view.ts'
import { alert, hidden } from '../page/parts.ts'
import type { Words } from '../words/words.ts'
import { addressList, addressPages } from './address-pages.ts'
import { forgottenPages } from './forgotten-pages.ts'
import { knownContact, savedAddresses } from './known.ts'
import { cookiesOf, emailError, errorsIn, passwordError, passwordField } from './parts.ts'
import { changePassword, deleteAccount, logOffEverywhere, logOn, register } from './routes.ts'

/** Refusals that the form itself explains, because the shopper can do something about them. */
function refusalText(words: Words, { code }: Fault): string | null {
  switch (code) {
    case 'unauthorized':
      return words.say('entry.wrong')
    case 'forbidden':
      return words.say('account.passwordWrong')
    case 'email-taken':
      return words.say('entry.taken')
    case 'too-many-requests':
      return words.say('entry.often')
    case 'conflict':
      return words.say('account.changedMeanwhile')
    case 'invalid-request':
      return words.say('entry.incomplete')
    default:
      return null
  }
}

async function orExplained(
  words: Words,
  work: () => Promise<Response>,
  form: (message: string) => View | Promise<View>,
): Promise<View | Response> {
  try {
    return await work()
  } catch (error) {
    const text = isFault(error) ? refusalText(words, error) : null
    if (!isFault(error) || text === null) throw error
    return withProblemStatus(await form(text), error)
  }
}

/** After logging on, only paths of our own are followed. */
function ownPath(raw: string | undefined): string {
  return raw !== undefined && /^\/(?![/\\])[^\s\\]*$/.test(raw) ? raw : '/'
}

type Kind = 'log-on' | 'register'
type Entry = { readonly typed: Typed; readonly errors?: Errors; readonly message?: string | null }

function entryView(words: Words, kind: Kind, { typed, errors = {}, message = null }: Entry): View {
  const isNew = kind === 'register'
  const title = words.say(isNew ? 'entry.register' : 'entry.logOn')
  const next = ownPath(typed['next'])
  const filled = { typed, errors, optional: words.say('address.optional') }
  const other = isNew
    ? html`<a href="/log-on${queryText({ next })}">${words.say('entry.logOn')}</a>`
    : html`<a href="/register${queryText({ next })}">${words.say('entry.register')}</a>`
  const name = { name: 'name', label: words.say('entry.name'), autocomplete: 'name', lengthMax: 200 }
  const email = { name: 'email', label: words.say('entry.email'), autocomplete: 'email', lengthMax: 254 }
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${alert(message)}
    <form method="post" action="/${kind}" novalidate>
      ${hidden({ next, key: randomUUID() })} ${isNew ? field(filled, { ...name, isOptional: true }) : ''}
      ${field(filled, { ...email, type: 'email' })}
      ${passwordField(words, filled, { name: 'password', label: words.say('entry.password'), isNew })}
      <button>${title}</button>
    </form>
    ${isNew ? '' : html`<p><a href="/forgot">${words.say('forgot.title')}</a></p>`}
    <p>${words.write(isNew ? 'entry.hasAccount' : 'entry.noAccount', { link: other })}</p>
    <p><small>${words.say('entry.cartComes')}</small></p>
  </article>`
  return { title, body }
}

/** The errors of a new account, by field. */
function accountErrors(words: Words, { email, password }: Typed): Errors {
  return errorsIn({ email: emailError(words, email), password: passwordError(words, password) })
}

function entryPages(
  kind: Kind,
  errorsOf: (words: Words, typed: Typed) => Errors,
  enter: (visit: Visit, typed: Typed) => Promise<Admitted>,
): Page[] {
  return [
    visitors.get(`/${kind}`, async ({ shop, context, shopper }) => {
      const { next = '/', ended } = context.req.query()
      const { name = '', email = '' } = shopper === null ? {} : await knownContact(shop, shopper)
      const message = ended === 'true' ? shop.words.say('entry.ended') : null
      return entryView(shop.words, kind, { typed: { next, name, email }, message })
    }),
    visitors.post(`/${kind}`, async (visit) => {
      const { shop, context } = visit
      const { words } = shop
      const typed = await readForm(context)
      const errors = errorsOf(words, typed)
      if (hasErrors(errors)) return { ...entryView(words, kind, { typed, errors }), status: 400 }
      const entered = async (): Promise<Response> => {
        const cookies = await cookiesOf(visit, await enter(visit, typed))
        return seeOther(shop, ownPath(typed['next']), ...cookies)
      }
      return await orExplained(words, entered, (message) => entryView(words, kind, { typed, message }))
    }),
  ]
}

async function accountView({ shop }: Visit, shopper: Shopper, message: Html | ''): Promise<View> {
  const { words } = shop
  const filled = { typed: {}, optional: '' }
  const password = (name: string, label: string, isNew = false): Html =>
    passwordField(words, filled, { name, label, isNew })
  const { email = '' } = await knownContact(shop, shopper)
  // Tells password managers whose password it is.
  const owner = html`<input name="username" value="${email}" autocomplete="username" hidden />`
  const body = html`<article class="narrow account">
    <h1>${words.say('account.title')}</h1>
    <form class="whose" method="post" action="/log-off">
      <span>${email}</span> <button class="link">${words.say('frame.logOff')}</button>
    </form>
    ${message}
    <h2>${words.say('account.addresses')}</h2>
    ${addressList(words, await savedAddresses(shop, shopper))}
    <h2>${words.say('account.password')}</h2>
    <form method="post" action="/account/password">
      ${owner} ${password('current', words.say('account.passwordNow'))}
      ${password('password', words.say('account.passwordNew'), true)}
      <button>${words.say('account.passwordChange')}</button>
      <small>${words.say('account.passwordText')}</small>
    </form>
    <h2>${words.say('account.devices')}</h2>
    <form method="post" action="/account/log-off">
      <button class="secondary">${words.say('account.logOffAll')}</button>
      <small>${words.say('account.logOffAllText')}</small>
    </form>
    <h2>${words.say('account.delete')}</h2>
    <form method="post" action="/account/delete">
      ${owner} ${passwordField(words, filled, { name: 'password', label: words.say('entry.password') })}
      <button class="secondary">${words.say('account.deleteDo')}</button>
      <small>${words.say('account.deleteText')}</small>
    </form>
  </article>`
  return { title: words.say('account.title'), body }
}

function hasAccount(shopper: Shopper | null): shopper is Shopper {
  return shopper !== null && !isGuest(shopper.claims.user)
}

function accountForm(
  path: string,
  run: (visit: Visit, shopper: Shopper, typed: Typed) => Promise<Response>,
): Page {
  return visitors.post(path, async (visit) => {
    const { shop, context, shopper } = visit
    // These forms end the session. The browser may send one again when its answer was lost.
    if (!hasAccount(shopper)) return seeOther(shop, '/log-on?next=/account&ended=true')
    const typed = await readForm(context)
    const work = async (): Promise<Response> => await run(visit, shopper, typed)
    return await orExplained(shop.words, work, (message) => accountView(visit, shopper, alert(message)))
  })
}

function loggedOff({ shop, context }: Visit): Response {
  return seeOther(shop, '/', shop.gate.cookie(context, null), numberCookie(shop, context, { items: [] }))
}

export const accountPages: readonly Page[] = [
  ...entryPages(
    'log-on',
    () => ({}),
    async ({ shop, context }, typed) => logOn(shop, context, checkForm(logOnBody, typed)),
  ),
  ...entryPages('register', accountErrors, async ({ shop, context }, { key, name = '', ...typed }) => {
    const account = name.trim() === '' ? typed : { ...typed, name }
    return await register(shop, context, checkForm(accountBody, account), key)
  }),
  visitors.post('/log-off', (visit) => {
    const { shop, shopper } = visit
    if (shopper !== null) shop.replica.users.revoke(shopper.claims.id, shopper.claims.expiresAtMs)
    return loggedOff(visit)
  }),
  visitors.get('/account', async (visit) => {
    const { shop, context, shopper } = visit
    if (!hasAccount(shopper)) return seeOther(shop, '/log-on?next=/account')
    const isChanged = context.req.query('changed') === 'password'
    const notice = html`<p class="notice" role="status">${shop.words.say('account.passwordChanged')}</p>`
    return await accountView(visit, shopper, isChanged ? notice : '')
  }),
  accountForm('/account/password', async ({ shop, context }, { claims }, typed) => {
    const session = await changePassword(shop, context, claims.user, checkForm(passwordBody, typed))
    return seeOther(shop, '/account?changed=password', shop.gate.cookie(context, session))
  }),
  accountForm('/account/log-off', async (visit, { claims }) => {
    await logOffEverywhere(visit.shop, claims)
    return loggedOff(visit)
  }),
  accountForm('/account/delete', async (visit, { claims }, typed) => {
    await deleteAccount(visit.shop, visit.context, claims.user, checkForm(deleteAccountBody, typed))
    return loggedOff(visit)
  }),
  ...forgottenPages,
  ...addressPages,
]
