/** The cart, and the forms that change it. */
import { randomUUID } from 'node:crypto'
import type { Context } from 'hono'
import { html, raw } from 'hono/html'
import { z } from 'zod'
import { quantityMax } from '../../node/carts/cart.ts'
import type { CartItemView, CartView } from '../../node/carts/cart.ts'
import { Fault, isFault } from '../../node/kit/faults.ts'
import { skuSchema } from '../../node/kit/id-schemas.ts'
import { newGuest } from '../accounts/routes.ts'
import type { Shopper } from '../guard/auth.ts'
import { withChosenSku } from '../catalog/product-page.ts'
import { check } from '../kit/input.ts'
import { keyField } from '../kit/schemas.ts'
import { picture } from '../page/picture.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page } from '../page/pages.ts'
import { answerTo, readForm, seeOther, visitors } from '../page/pages.ts'
import { alert, hidden } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import type { Words } from '../words/words.ts'
import { addedPart, refusedPart } from './added.ts'
import { numberCookie } from './number.ts'
import { changeCart, keyOfPart, quantityChange } from './routes.ts'

/** Null for what is no number. */
const quantity = z.string().transform((text) => (/^\s*\d{1,3}\s*$/.test(text) ? Number(text) : null))
const addForm = z.object({ key: keyField, sku: skuSchema, quantity })
const changeForm = addForm.extend({
  /** Buttons for one more and one less, in browsers without scripts. */
  step: z
    .enum(['1', '-1'])
    .transform((text) => Number(text))
    .optional(),
  remove: z.literal('true').optional(),
  /** The line as the shopper saw it, so that the answer can name the change. */
  title: z.string().max(1_100).default(''),
  was: z.string().max(9).default(''),
})

/** Changes the cart in its place. The first button is the one that Enter presses. */
function changing(content: Html): Html {
  return html`<form
    class="change"
    method="post"
    action="/cart/change"
    autocomplete="off"
    hx-post="/cart/change"
    hx-trigger="change, submit"
    hx-sync="#cart:queue all"
    hx-target="#cart"
    hx-select="#cart"
    hx-swap="outerMorph"
  >
    ${content}
  </form>`
}

function quantityField(words: Words, { sku, title, quantity: count, forSale }: CartItemView): Html {
  const id = encodeURIComponent(sku)
  const step = (value: string, sign: string, label: string): Html =>
    html`<button id="step${value}-${id}" class="step" name="step" value="${value}" aria-label="${label}">
      ${sign}
    </button>`
  const stepper = html`<button class="apply">${words.say('cart.apply')}</button>
    ${step('-1', '−', words.say('cart.less', { title }))}
    <input
      id="quantity-${id}"
      type="number"
      name="quantity"
      value="${count}"
      min="0"
      max="${quantityMax}"
      required
      aria-label="${words.say('cart.quantityOf', { title })}"
    />
    ${step('1', '+', words.say('cart.more', { title }))}`
  return changing(
    html`${hidden({ key: randomUUID(), sku, title, was: String(count) })}
      ${forSale ? html`<span class="stepper">${stepper}</span>` : hidden({ quantity: String(count) })}
      <button
        id="remove-${id}"
        class="link"
        name="remove"
        value="true"
        formnovalidate
        aria-label="${words.say('cart.removeItem', { title })}"
      >
        ${words.say('cart.remove')}
      </button>`,
  )
}

function itemRow(words: Words, item: CartItemView, currency: string): Html {
  const { sku, title, forSale, previousPrice } = item
  const was = previousPrice === undefined ? null : words.money(previousPrice, currency)
  const remark = forSale ? was !== null && words.say('cart.priceWas', { price: was }) : words.say('cart.gone')
  const href = `/products/${encodeURIComponent(item.handle)}`
  return html`<li id="item-${encodeURIComponent(sku)}" ${raw(forSale ? '' : 'class="gone"')}>
    <a class="thumb" href="${href}" tabindex="-1" aria-hidden="true"
      >${picture(item.image, title, '', 'thumbnail')}</a
    >
    <div class="what">
      <a href="${href}">${title}</a>
      <small>${words.say('cart.each', { price: words.money(item.unitPrice, currency) })}</small>
      ${remark === false ? '' : html`<small class="remark">${remark}</small>`}
    </div>
    ${quantityField(words, item)}
    <strong class="sum">${words.money(item.lineTotal, currency)}</strong>
  </li>`
}

function notices(words: Words, { complete, merged, ordering, items }: CartView): Html {
  const notice = (text: Html | string): Html => html`<p class="notice">${text}</p>`
  const titleOf = (sku: string): string => items.find((item) => item.sku === sku)?.title ?? sku
  const listed = (some: readonly { sku: string; quantity: number }[]): string =>
    some.map(({ sku, quantity: count }) => `${count} × ${titleOf(sku)}`).join(', ')
  return html`${complete ? '' : notice(words.say('cart.incomplete'))}
  ${merged.length === 0 ? '' : notice(words.say('cart.merged', { items: listed(merged) }))}
  ${ordering.map(({ order, items: ordered }) => {
    const link = html`<a href="/orders/${order}">${words.say('cart.orderingLink')}</a>`
    return notice(words.write('cart.ordering', { items: listed(ordered), link }))
  })}`
}

function emptyCart(words: Words): Html {
  return html`<p>${words.say('cart.empty')}</p>
    <p><a role="button" href="/">${words.say('cart.look')}</a></p>`
}

function cartList(words: Words, { items, total, currency }: CartView): Html {
  const isForSale = items.every(({ forSale }) => forSale)
  return html`<ul class="cart">
      ${items.map((item) => itemRow(words, item, currency))}
    </ul>
    <div class="cart-end">
      <p>${words.say('cart.total')} <strong id="total">${words.money(total, currency)}</strong></p>
      ${
        isForSale
          ? html`<a role="button" id="checkout" href="/checkout">${words.say('cart.checkout')}</a>`
          : html`<p class="remark">${words.say('cart.goneFirst')}</p>`
      }
      <a href="/">${words.say('cart.look')}</a>
    </div>`
}

type Said = {
  readonly wrong?: Html | string
  /** Announces the change to people who don't see the cart. */
  readonly done?: Html | string
}

function cartView(words: Words, cart: CartView, { wrong, done = '' }: Said = {}): View {
  const body = html`<section id="cart">
    <h1 tabindex="-1">${words.say('cart.title')}</h1>
    <div class="said" role="status">${done}</div>
    ${alert(wrong ?? null)} ${notices(words, cart)}
    ${cart.items.length === 0 ? emptyCart(words) : cartList(words, cart)}
  </section>`
  return { title: words.say('cart.title'), body }
}

/** In words for the shopper; null for faults that have a page of their own. */
function refusalText(words: Words, { code }: Fault): string | null {
  switch (code) {
    case 'not-for-sale':
    case 'not-found':
      return words.say('cart.notForSale')
    case 'too-large':
      return words.say('cart.full')
    case 'invalid-request':
      return words.say('cart.quantityWrong', { max: quantityMax })
    default:
      return null
  }
}

/** htmx and our own script put the answer into the page. */
function isPart(context: Context): boolean {
  return context.req.header('hx-request') === 'true'
}

type Asked<Form> = {
  readonly shop: Shop
  readonly context: Context
  readonly shopper: Shopper
  readonly form: Form
}
type Done = { readonly cart: CartView; readonly answer: View | Response }

/** A form that changes the cart. A new visitor becomes a guest. */
function cartForm<Form extends z.ZodType>(
  path: string,
  schema: Form,
  run: (asked: Asked<z.output<Form>>) => Promise<Done>,
): Page {
  return visitors.post(path, async ({ shop, context, shopper: known }) => {
    const chosen = withChosenSku(shop, await readForm(context))
    if ('page' in chosen) return seeOther(shop, chosen.page)
    const form = check(schema, chosen.fields, 'form')
    const shopper = known ?? (await guestSession(shop, context))
    const { cart, answer: made } = await run({ shop, context, shopper, form })
    const answer = await answerTo(shop, shopper, made)
    answer.headers.append('Set-Cookie', numberCookie(shop, context, cart))
    if (known === null) answer.headers.append('Set-Cookie', shop.gate.cookie(context, shopper))
    return answer
  })
}

async function guestSession(shop: Shop, context: Context): Promise<Shopper> {
  const { user, sessionsSince } = await newGuest(shop, context)
  return shop.tokens.issue(user.id, sessionsSince)
}

/** The cart as it is, and why it did not change. */
async function refused(
  { shop, context, shopper }: Asked<unknown>,
  error: unknown,
  part: (view: View, text: string) => View | Promise<Response>,
): Promise<Done> {
  const text = isFault(error) ? refusalText(shop.words, error) : null
  if (text === null) throw error
  const cart = await shop.replica.carts.view(shopper.claims.user)
  const view = cartView(shop.words, cart, { wrong: text })
  if (isPart(context)) return { cart, answer: await part(view, text) }
  const status = isFault(error) && error.code === 'invalid-request' ? 400 : 409
  return { cart, answer: { ...view, status } }
}

/** Fault `invalid-request`. */
function countOf(typed: number | null, min: number): number {
  if (typed === null || typed < min) throw new Fault('invalid-request', 'quantity: not a number of items')
  return typed
}

async function add(asked: Asked<z.output<typeof addForm>>): Promise<Done> {
  const { shop, context, shopper, form } = asked
  try {
    const count = countOf(form.quantity, 1)
    const change = { kind: 'add', sku: form.sku, quantity: count } as const
    const { cart } = await changeCart(shop, shopper.claims.user, change, form.key)
    const answer = isPart(context) ? await addedPart(shop, cart, form.sku, count) : seeOther(shop, '/cart')
    return { cart, answer }
  } catch (error) {
    return await refused(asked, error, (_view, text) => refusedPart(shop, text))
  }
}

/** Says what has changed, and lets the shopper put back what was removed. */
function changedText(words: Words, cart: CartView, { sku, title, was }: z.output<typeof changeForm>): Html {
  const total = words.money(cart.total, cart.currency)
  const item = cart.items.find((one) => one.sku === sku)
  if (item !== undefined)
    return html`${words.say('cart.changed', { title: item.title, quantity: item.quantity, total })}`
  const quantity = String(Math.min(Number(was) || 1, quantityMax))
  const back = changing(
    html`${hidden({ key: randomUUID(), sku, title, was: '0', quantity })}
      <button class="link" id="put-back">${words.say('cart.putBack')}</button>`,
  )
  return html`<span>${words.say('cart.removed', { title, total })}</span> ${back}`
}

async function change(asked: Asked<z.output<typeof changeForm>>): Promise<Done> {
  const { shop, context, shopper, form } = asked
  const { key, sku, quantity: typed, step = 0, remove } = form
  try {
    const count = remove === undefined ? Math.min(countOf(typed, 0) + step, quantityMax) : 0
    // The form is sent again for each number typed, so the number is part of the key.
    const ownKey = keyOfPart(key, String(count))
    const user = shopper.claims.user
    const { cart } = await changeCart(shop, user, quantityChange(sku, Math.max(0, count)), ownKey)
    const done = changedText(shop.words, cart, form)
    return { cart, answer: isPart(context) ? cartView(shop.words, cart, { done }) : seeOther(shop, '/cart') }
  } catch (error) {
    return await refused(asked, error, (view) => view)
  }
}

export const cartPages: readonly Page[] = [
  visitors.get('/cart', async ({ shop, context, shopper }) => {
    const { words } = shop
    if (shopper === null)
      return {
        title: words.say('cart.title'),
        body: html`<h1>${words.say('cart.title')}</h1>
          ${emptyCart(words)}`,
      }
    const cart = await shop.replica.carts.view(shopper.claims.user)
    const leftOut = context.req.query('missing') === 'true'
    const view = cartView(words, cart, leftOut ? { wrong: words.say('cart.leftOut') } : {})
    return { ...view, headers: { 'Set-Cookie': numberCookie(shop, context, cart) } }
  }),
  cartForm('/cart/items', addForm, add),
  cartForm('/cart/change', changeForm, change),
]
