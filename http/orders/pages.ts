/** A shopper's orders. */
import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import { z } from 'zod'
import { quantityMax } from '../../node/carts/cart.ts'
import type { Fault } from '../../node/kit/faults.ts'
import { isFault } from '../../node/kit/faults.ts'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import { isGuest } from '../../node/kit/ids.ts'
import type { OrderFound, OrderRecord } from '../../node/orders/order.ts'
import { addressLines } from '../accounts/address.ts'
import { savedAddresses } from '../accounts/known.ts'
import { numberCookie } from '../cart/number.ts'
import { changeCart, keyOfPart } from '../cart/routes.ts'
import type { Shopper } from '../guard/auth.ts'
import { incomingOf } from '../guard/clients.ts'
import { check, pathOrder, readQuery } from '../kit/input.ts'
import { keyField, ordersQuery } from '../kit/schemas.ts'
import { staleHeaders } from '../kit/views.ts'
import { queryText } from '../page/format.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page, Visit } from '../page/pages.ts'
import { readForm, seeOther, visitors } from '../page/pages.ts'
import { alert, hidden, more, table } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import type { Words } from '../words/words.ts'
import { checkoutPages } from './checkout.ts'
import { findForm, findingPages } from './finding.ts'
import { orderContact, orderHistory, orderLines, staleNotice, statusBadge } from './parts.ts'
import { payLink, payPages, paymentNotice } from './pay.ts'
import { orderOf } from './routes.ts'
import { shipmentHtml } from './shipment.ts'

type Shown = {
  /** It was placed a moment ago. */
  readonly isNew: boolean
  readonly isGuest: boolean
  /** The address book lacks its address. */
  readonly isAddressNew: boolean
  /** How often this page was shown since the shopper came from the payment page; 0 for one who doesn't. */
  readonly paying: number
  readonly message?: string
}

/** Five minutes. Then a payment takes days, as a bank transfer does. */
const lookedForPaymentMax = 150

/** Says what happens now. */
function thanks(shop: Shop, order: OrderRecord, { isGuest: isForGuest, paying }: Shown): Html {
  const { words, payments } = shop
  const { id, status, number, contact } = order
  const name = contact?.name
  const isToPay = payments.urlFor(order) !== null
  const isPending = status === 'pending'
  const register = html`<a href="/register?next=/orders/${id}">${words.say('order.registerLink')}</a>`
  return html`<h1>
      ${name === undefined ? words.say('order.thanksAll') : words.say('order.thanks', { name })}
    </h1>
    <p role="status">
      ${isPending ? words.say('order.arriving') : words.write('order.arrived', { number: html`<strong>${number}</strong>` })}
    </p>
    ${paymentNotice(shop, order, paying > 0)}
    <h2>${words.say('order.next')}</h2>
    <ol>
      <li>${words.say(isToPay ? 'order.nextPay' : 'order.nextPack')}</li>
      <li>${words.say('order.nextShip')}</li>
      <li>${words.say(isForGuest ? 'order.nextFind' : 'order.nextList')}</li>
    </ol>
    ${isForGuest ? html`<p class="notice no-print">${words.write('order.register', { link: register })}</p>` : ''}`
}

/** The question comes before the button that does it. */
function cancelForm(words: Words, { id, payment }: OrderRecord): Html {
  return html`<details class="ask">
    <summary role="button" class="secondary outline">${words.say('order.cancel')}</summary>
    <form method="post" action="/orders/${id}/cancel">
      <p>${words.say('order.cancelAsk')} ${payment === undefined ? '' : words.say('order.cancelPaid')}</p>
      <button class="secondary">${words.say('order.cancelDo')}</button>
    </form>
  </details>`
}

function headline(words: Words, order: OrderRecord): Html {
  const { number, reason } = order
  const title = number === null ? words.say('order.title') : words.say('order.titleNumber', { number })
  return html`<h1>${title} ${statusBadge(words, order)}</h1>
    ${reason === undefined ? '' : html`<p class="notice">${words.say(`order.because.${reason}`)}</p>`}`
}

/** While the order or its payment is on the way, the page asks again. A settled one must not be fetched at each click. */
function askAgain({ payments }: Shop, order: OrderRecord, isNew: boolean, paying: number): Html | '' {
  const isAwaited = paying > 0 && paying < lookedForPaymentMax && payments.urlFor(order) !== null
  if (order.status !== 'pending' && !isAwaited) return ''
  const query = queryText({
    ...(isNew ? { new: 'true' } : {}),
    ...(paying > 0 ? { paying: String(paying + 1) } : {}),
  })
  return html`hx-get="/orders/${order.id}${query}" hx-trigger="every 2s"`
}

function orderView(shop: Shop, found: OrderFound, shown: Shown): View {
  const { words } = shop
  const { order } = found
  const { id, number, status } = order
  const isOpen = status === 'pending' || status === 'placed' || status === 'paid'
  const isNew = shown.isNew && isOpen
  const isRepeatable = number !== null && !isNew
  const body = html`<section
    id="order"
    class="order"
    data-status="${status}"
    ${raw(isNew ? 'data-new="true"' : '')}
    ${askAgain(shop, order, isNew, shown.paying)}
    hx-select="#order"
    hx-swap="outerMorph"
  >
    ${staleNotice(words, found)} ${alert(shown.message ?? null)}
    ${isNew ? thanks(shop, order, shown) : html`${headline(words, order)} ${paymentNotice(shop, order, shown.paying > 0)}`}
    ${shipmentHtml(words, order)} ${orderLines(words, order)} ${orderContact(words, order)}
    ${
      shown.isAddressNew
        ? html`<p><a href="/account/addresses/new?order=${id}">${words.say('order.saveAddress')}</a></p>`
        : ''
    }
    ${isNew ? '' : orderHistory(words, order)}
    <div class="toolbar">
      ${
        isRepeatable
          ? html`<form method="post" action="/orders/${id}/again">
              ${hidden({ key: randomUUID() })}
              <button class="secondary">${words.say('order.again')}</button>
            </form>`
          : ''
      }
      ${isOpen ? cancelForm(words, order) : ''}
    </div>
    <p class="toolbar no-print">
      ${isNew ? html`<a href="/">${words.say('cart.look')}</a>` : ''}
      <a href="/orders">${words.say('order.all')}</a>
    </p>
  </section>`
  return { title: number ?? words.say('order.title'), body, headers: staleHeaders(found) }
}

async function isAddressNew(shop: Shop, shopper: Shopper, { contact }: OrderRecord): Promise<boolean> {
  if (isGuest(shopper.claims.user) || contact?.city === undefined) return false
  const lines = addressLines(shop.words, contact).join('\n')
  const saved = await savedAddresses(shop, shopper)
  return saved.every((address) => addressLines(shop.words, address).join('\n') !== lines)
}

async function orderPage({ shop, context }: Visit, shopper: Shopper, message?: string): Promise<View> {
  const found = await orderOf(shop, shopper.claims.user, pathOrder(context))
  return orderView(shop, found, {
    isNew: context.req.query('new') === 'true',
    paying: Number(/^\d{1,4}$/.exec(context.req.query('paying') ?? '')?.[0] ?? 0),
    isGuest: isGuest(shopper.claims.user),
    isAddressNew: await isAddressNew(shop, shopper, found.order),
    ...(message === undefined ? {} : { message }),
  })
}

/** A guest may have ordered on another device, too. */
function otherOrders(words: Words, hasOrders: boolean): Html {
  return hasOrders ? html`<p><a href="/find-order">${words.say('find.other')}</a></p>` : findForm(words)
}

async function ordersView({ shop, context }: Visit, { claims }: Shopper): Promise<View> {
  const { words } = shop
  const query = { user: claims.user, ...withoutAbsent(readQuery(context, ordersQuery)) }
  const found = await shop.replica.orders.list(query)
  const rows = found.items.map((order) => [
    html`<a href="/orders/${order.id}">${order.number ?? words.say('order.title')}</a>`,
    words.day(order.createdAt),
    html`${statusBadge(words, order)} ${payLink(shop, order, false)}`,
    order.lines.length === 0 ? '' : words.money(order.total, order.currency),
  ])
  const heads = (['number', 'day', 'status', 'total'] as const).map((name) => words.say(`orders.${name}`))
  const body = html`<h1>${words.say('orders.title')}</h1>
    ${staleNotice(words, found)}
    ${rows.length === 0 ? html`<p>${words.say('orders.none')}</p>` : table('amounts', heads, rows)}
    ${more('/orders', {}, found.next, words.say('catalog.next'))}
    ${isGuest(claims.user) ? otherOrders(words, rows.length > 0) : ''}`
  return { title: words.say('orders.title'), body, headers: staleHeaders(found) }
}

/** Somebody without a session may have ordered on another device. */
function strangersView({ shop: { words }, context }: Visit): View {
  const link = html`<a href="/log-on${queryText({ next: context.req.path })}"
    >${words.say('orders.logOnLink')}</a
  >`
  const body = html`<h1>${words.say('orders.title')}</h1>
    <p>${words.write('orders.logOn', { link })}</p>
    ${findForm(words)}`
  return { title: words.say('orders.title'), body }
}

const againForm = z.object({ key: keyField })
const changesAtOnce = 20

/** Puts the items of an order into the cart, except those that are no longer for sale. */
async function orderAgain({ shop, context }: Visit, shopper: Shopper): Promise<Response> {
  const { user } = shopper.claims
  const { order } = await orderOf(shop, user, pathOrder(context))
  const { key } = check(againForm, await readForm(context), 'form')
  const client = { address: shop.clients.addressOf(incomingOf(context)), user }
  shop.limiter.require('cartChanges', client)
  shop.limiter.charge('cartChanges', client, order.lines.length)
  const add = async ({ sku, quantity }: OrderRecord['lines'][number]): Promise<boolean> => {
    const change = { kind: 'add', sku, quantity: Math.min(quantity, quantityMax) } as const
    try {
      await changeCart(shop, user, change, keyOfPart(key, sku))
      return true
    } catch (error) {
      if (!isGone(error)) throw error
      return false
    }
  }
  const added: boolean[] = []
  for (let at = 0; at < order.lines.length; at += changesAtOnce)
    added.push(...(await Promise.all(order.lines.slice(at, at + changesAtOnce).map(add))))
  const isMissing = added.includes(false)
  const cart = await shop.replica.carts.view(user)
  return seeOther(shop, `/cart${isMissing ? '?missing=true' : ''}`, numberCookie(shop, context, cart))
}

function isGone(error: unknown): error is Fault {
  return isFault(error) && (error.code === 'not-for-sale' || error.code === 'not-found')
}

/** Shows the order. A shopper who returns from paying under another host name than that of their session is sent on to it. */
async function showOrder(visit: Visit): Promise<View | Response> {
  const { shop, context, shopper } = visit
  const otherUrl = shop.payments.findOtherReturnUrl(context.req.url)
  if (shopper === null) return otherUrl === null ? strangersView(visit) : seeOther(shop, otherUrl)
  try {
    return await orderPage(visit, shopper)
  } catch (error) {
    if (otherUrl === null || !isFault(error) || error.code !== 'not-found') throw error
    return seeOther(shop, otherUrl)
  }
}

export const orderPages: readonly Page[] = [
  ...checkoutPages,
  ...findingPages,
  ...payPages,
  visitors.get('/orders', async (visit) =>
    visit.shopper === null ? strangersView(visit) : await ordersView(visit, visit.shopper),
  ),
  visitors.get('/orders/:id', showOrder),
  visitors.post('/orders/:id/cancel', async (visit) => {
    const { shop, context } = visit
    const shopper = shop.gate.shopper(context)
    const id = pathOrder(context)
    try {
      await shop.replica.orders.cancel(shopper.claims.user, id)
      return seeOther(shop, `/orders/${id}`)
    } catch (error) {
      if (!isFault(error) || error.code !== 'conflict') throw error
      return { ...(await orderPage(visit, shopper, shop.words.say('order.cancelLate'))), status: 409 }
    }
  }),
  visitors.post('/orders/:id/again', (visit) => orderAgain(visit, visit.shop.gate.shopper(visit.context))),
]
