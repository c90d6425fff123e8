/** The checkout: who gets the order and where, what it costs, and the button that places it. */
import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import { z } from 'zod'
import type { Address, SavedAddress } from '../../node/accounts/account.ts'
import type { CartView } from '../../node/carts/cart.ts'
import type { Fault, FaultCode } from '../../node/kit/faults.ts'
import { isFault } from '../../node/kit/faults.ts'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import { isGuest } from '../../node/kit/ids.ts'
import type { Contact } from '../../node/orders/order.ts'
import { noteLengthMax } from '../../node/orders/order.ts'
import { addressFields, addressLines, checkAddress, typedOf } from '../accounts/address.ts'
import { knownContact, savedAddresses } from '../accounts/known.ts'
import { numberCookie } from '../cart/number.ts'
import type { Shopper } from '../guard/auth.ts'
import { check } from '../kit/input.ts'
import { emailField, keyField, orderBody } from '../kit/schemas.ts'
import { field, hasErrors } from '../page/fields.ts'
import type { Errors, Filled, Typed } from '../page/fields.ts'
import { picture } from '../page/picture.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page, Visit } from '../page/pages.ts'
import { readForm, seeOther, visitors } from '../page/pages.ts'
import { withProblemStatus } from '../page/problem-view.ts'
import { alert, hidden } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import type { Words } from '../words/words.ts'
import { placeOrder } from './routes.ts'

/** Of the field `to`: the address is in the fields, not in the address book, whose ids have no such sign. */
const elsewhere = '+'
const keyForm = z.object({ key: keyField, hash: z.string() })

type Form = {
  readonly typed: Typed
  readonly errors?: Errors
  readonly message?: Html | string
  /** Of an attempt without a decision. Sent again with the same hash, it stays one order. */
  readonly attempt?: { readonly key: string; readonly hash: string }
  readonly saved: readonly SavedAddress[]
  readonly isGuest: boolean
}

/** One of the address book, or the fields. Styles hide the fields while another one is chosen. */
function addressChoice(words: Words, { saved, typed }: Form, fields: Html): Html {
  const chosen = typed['to'] ?? saved[0]?.id ?? elsewhere
  const choice = (value: string, text: Html | string): Html =>
    html`<label class="choice">
      <input type="radio" name="to" value="${value}" ${raw(value === chosen ? 'checked' : '')} />
      <span>${text}</span>
    </label>`
  if (saved.length === 0) return html`${hidden({ to: elsewhere })} ${fields}`
  return html`${saved.map(({ id, ...address }) => choice(id, addressLines(words, address).join(', ')))}
    ${choice(elsewhere, words.say('checkout.elsewhere'))}
    <div class="elsewhere">${fields}</div>`
}

function contactFields(words: Words, form: Form): Html {
  const { typed, errors = {}, isGuest: isForGuest } = form
  const filled: Filled = { typed, errors, optional: words.say('address.optional') }
  const save = html`<label>
    <input type="checkbox" name="save" value="true" ${raw(typed['save'] === 'true' ? 'checked' : '')} />
    ${words.say('checkout.save')}
  </label>`
  const logOn = html`<a href="/log-on?next=/checkout">${words.say('checkout.logOnLink')}</a>`
  return html`<fieldset>
      <legend>${words.say('checkout.contact')}</legend>
      ${isForGuest ? html`<p><small>${words.write('checkout.logOn', { link: logOn })}</small></p>` : ''}
      ${field(filled, {
        name: 'email',
        label: words.say('checkout.email'),
        type: 'email',
        autocomplete: 'email',
        lengthMax: 254,
        hint: words.say('checkout.emailHint'),
      })}
    </fieldset>
    <fieldset>
      <legend>${words.say('checkout.address')}</legend>
      ${addressChoice(words, form, html`${addressFields(words, filled)} ${isForGuest ? '' : save}`)}
    </fieldset>
    ${field(filled, {
      name: 'note',
      label: words.say('checkout.note'),
      lengthMax: noteLengthMax,
      rows: 2,
      isOptional: true,
    })}`
}

function summary(words: Words, { items, total, currency }: CartView): Html {
  return html`<h2>${words.say('checkout.summary')}</h2>
    <ul>
      ${items.map(({ title, image, quantity, unitPrice, lineTotal, previousPrice, forSale }) => {
        const was = previousPrice !== undefined && words.money(previousPrice, currency)
        const remark = forSale ? was && words.say('cart.priceWas', { price: was }) : words.say('cart.gone')
        return html`<li>
          ${picture(image, title, '', 'thumbnail')}
          <span class="what">
            ${title}<br />
            <small>${quantity} × ${words.money(unitPrice, currency)}</small>
            ${remark === false ? '' : html`<small class="remark">${remark}</small>`}
          </span>
          <span class="sum">${words.money(lineTotal, currency)}</span>
        </li>`
      })}
    </ul>
    <p class="total">
      ${words.say('cart.total')} <strong id="total">${words.money(total, currency)}</strong>
    </p>
    <p><a href="/cart">${words.say('checkout.changeCart')}</a></p>`
}

function checkoutView({ words, payments }: Shop, cart: CartView, form: Form): View {
  const title = words.say('checkout.title')
  const { message = null, errors = {}, attempt } = form
  const count = Object.keys(errors).length
  const wrong = count > 0 ? words.say('checkout.wrong', { count }) : message
  const order = html`<form class="checkout" method="post" action="/checkout" novalidate data-keep="checkout">
    ${hidden(attempt ?? { key: randomUUID(), hash: cart.hash })}
    <div class="checkout-fields">${contactFields(words, form)}</div>
    <aside class="summary" aria-label="${words.say('checkout.summary')}">
      ${summary(words, cart)}
      <button id="order">${words.say('checkout.order')}</button>
      ${payments.isFirst ? html`<p class="pay-next">${words.say('checkout.payNext')}</p>` : ''}
    </aside>
  </form>`
  const nothing = html`<p><a role="button" href="/">${words.say('cart.look')}</a></p>`
  const body = html`<h1>${title}</h1>
    ${alert(wrong === null ? null : html`<p>${wrong}</p>`)}
    ${cart.items.length === 0 && attempt === undefined ? nothing : order}`
  // Browsers fill a form again when the shopper comes back, but not on a page that they may not store. One with an address book must
  // not come back after its owner has logged off.
  return { title, body, headers: form.isGuest ? { 'Cache-Control': 'private, no-cache' } : {} }
}

/** The log has decided that nothing was ordered under this key, or had ordered before. */
const decided: ReadonlySet<FaultCode> = new Set([
  'price-changed',
  'not-for-sale',
  'cart-changed',
  'already-sold',
  'empty-cart',
  'conflict',
  'key-reused',
])

function refusalText(words: Words, { code, data }: Fault): Html | string {
  const order = data['order']
  const link = html`<a href="/orders${typeof order === 'string' ? `/${order}` : ''}"
    >${words.say('checkout.orderedLink')}</a
  >`
  switch (code) {
    case 'price-changed':
      return words.say('checkout.priceChanged')
    case 'cart-changed':
      return words.say('checkout.cartChanged')
    case 'not-for-sale':
      return words.say('checkout.notForSale')
    case 'already-sold':
    case 'key-reused':
      return words.write('checkout.ordered', { link })
    case 'empty-cart':
    case 'conflict':
      return words.say('checkout.nothing')
    case 'too-many-requests':
      return words.say('problem.oftenText')
    case 'outcome-unknown':
      return words.say('checkout.unknown')
    default:
      return words.say('checkout.later')
  }
}

function ofBook({ id: _id, ...address }: SavedAddress): { address: Address; errors: Errors } {
  return { address, errors: {} }
}

type Checked = { readonly contact: Contact; readonly errors: Errors }

function checkContact(words: Words, typed: Typed, saved: readonly SavedAddress[]): Checked {
  const email = emailField.safeParse(typed['email'] ?? '')
  const emailError = (typed['email'] ?? '').trim() === '' ? 'checkout.emailMissing' : 'checkout.emailWrong'
  const chosen = saved.find(({ id }) => id === typed['to'])
  const { address, errors } = chosen === undefined ? checkAddress(words, typed) : ofBook(chosen)
  const note = typed['note'] ?? ''
  return {
    contact: { ...address, ...(email.success ? { email: email.data } : {}) },
    errors: {
      ...(email.success ? {} : { email: words.say(emailError) }),
      ...errors,
      ...(note.length > noteLengthMax
        ? { note: words.say('address.tooLong', { length: noteLengthMax }) }
        : {}),
    },
  }
}

/** The order stands, whether or not the address could be saved. */
async function saveAddress(shop: Shop, { claims }: Shopper, id: string, contact: Contact): Promise<void> {
  const { email: _email, ...address } = contact
  try {
    await shop.replica.addresses.save(claims.user, { ...address, id })
  } catch (error) {
    if (!isFault(error)) throw error
    shop.logger.info({ code: error.code }, 'an address could not be saved')
  }
}

async function order({ shop, context }: Visit, shopper: Shopper): Promise<View | Response> {
  const { words, replica } = shop
  const { user } = shopper.claims
  const typed = await readForm(context)
  const { key, hash } = check(keyForm, typed, 'form')
  const form = { typed, saved: await savedAddresses(shop, shopper), isGuest: isGuest(user) }
  const { contact, errors } = checkContact(words, typed, form.saved)
  if (hasErrors(errors))
    return { ...checkoutView(shop, await replica.carts.view(user), { ...form, errors }), status: 422 }
  const note = typed['note']?.trim() === '' ? undefined : typed['note']
  try {
    const body = check(orderBody, withoutAbsent({ hash, contact, note }), 'form')
    const placed = await placeOrder(shop, context, user, key, body)
    if (typed['save'] === 'true' && typed['to'] === elsewhere && !form.isGuest)
      await saveAddress(shop, shopper, key, contact)
    const isToPay = shop.payments.urlFor(placed) !== null
    const next = `/orders/${placed.id}${isToPay ? '/pay' : '?new=true'}`
    return seeOther(shop, next, numberCookie(shop, context, { items: [] }))
  } catch (error) {
    if (!isFault(error) || error.code === 'invalid-request') throw error
    const cart = await replica.carts.view(user)
    const attempt = decided.has(error.code) ? {} : { attempt: { key, hash } }
    const view = checkoutView(shop, cart, { ...form, ...attempt, message: refusalText(words, error) })
    return withProblemStatus(view, error)
  }
}

export const checkoutPages: readonly Page[] = [
  visitors.get('/checkout', async ({ shop, shopper }) => {
    if (shopper === null) return seeOther(shop, '/cart')
    const [cart, contact, saved] = await Promise.all([
      shop.replica.carts.view(shopper.claims.user),
      knownContact(shop, shopper),
      savedAddresses(shop, shopper),
    ])
    if (cart.items.length === 0) return seeOther(shop, '/cart')
    const { email } = contact
    // Next to the address book, the fields are for another address.
    const typed = saved.length === 0 ? typedOf(contact) : email === undefined ? {} : { email }
    const form = { typed, saved, isGuest: isGuest(shopper.claims.user) }
    return checkoutView(shop, cart, form)
  }),
  visitors.post('/checkout', async (visit) =>
    visit.shopper === null ? seeOther(visit.shop, '/cart') : await order(visit, visit.shopper),
  ),
]
