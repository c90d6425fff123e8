/** A guest finds an order again, on any device, by its number and the e-mail address that was given with it. */
import { html } from 'hono/html'
import { Fault, isFault } from '../../node/kit/faults.ts'
import { emailKey } from '../../node/kit/ids.ts'
import type { OrderFound } from '../../node/orders/order.ts'
import { incomingOf } from '../guard/clients.ts'
import { field } from '../page/fields.ts'
import type { Typed } from '../page/fields.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page, Visit } from '../page/pages.ts'
import { readForm, visitors } from '../page/pages.ts'
import { withProblemStatus } from '../page/problem-view.ts'
import { alert } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import type { Words } from '../words/words.ts'
import { paymentNotice } from './pay.ts'
import { shipmentHtml } from './shipment.ts'
import { orderHistory, orderLines, staleNotice, statusBadge } from './parts.ts'

const numberLengthMax = 40

/** Under the title of another page, or with its own. */
export function findForm(
  words: Words,
  typed: Typed = {},
  title = html`<h2>${words.say('find.title')}</h2>`,
): Html {
  const filled = { typed, optional: '' }
  return html`<form class="narrow find-order" method="post" action="/find-order">
    ${title}
    <p>${words.say('find.text')}</p>
    ${field(filled, { name: 'number', label: words.say('find.number'), lengthMax: numberLengthMax })}
    ${field(filled, {
      name: 'email',
      label: words.say('find.email'),
      type: 'email',
      autocomplete: 'email',
      lengthMax: 254,
    })}
    <button>${words.say('find.do')}</button>
  </form>`
}

function formView(words: Words, typed: Typed, message: string | null): View {
  const title = words.say('find.title')
  return { title, body: html`${alert(message)} ${findForm(words, typed, html`<h1>${title}</h1>`)}` }
}

/** A number counts up, so it gives nothing without the right address. Fault `not-found` for both. */
async function findOrder({ replica }: Shop, typed: Typed): Promise<OrderFound> {
  const number = (typed['number'] ?? '').replaceAll(/\s/g, '').toUpperCase().slice(0, numberLengthMax)
  const email = emailKey((typed['email'] ?? '').slice(0, 254))
  const { items, stale } = await replica.orders.list({ number, limit: 1 })
  const [order] = items
  if (email === '' || order?.contact?.email === undefined || emailKey(order.contact.email) !== email)
    throw new Fault('not-found', 'there is no such order')
  return { order, stale }
}

/** Number and address stand on the parcel, so the page tells no more of the person, and changes nothing. */
function foundView(shop: Shop, found: OrderFound): View {
  const { words } = shop
  const { order } = found
  const { number } = order
  const body = html`<section class="order" data-status="${order.status}">
    ${staleNotice(words, found)}
    <h1>${words.say('order.titleNumber', { number: number ?? '' })} ${statusBadge(words, order)}</h1>
    ${paymentNotice(shop, order)} ${shipmentHtml(words, order)} ${orderLines(words, order)}
    ${orderHistory(words, order)}
    <p><small>${words.say('find.less')}</small></p>
  </section>`
  return { title: number ?? '', body }
}

function refusalText(words: Words, { code }: Fault): string | null {
  if (code === 'not-found') return words.say('find.none')
  return code === 'too-many-requests' ? words.say('find.often') : null
}

async function find({ shop, context }: Visit): Promise<View> {
  const typed = await readForm(context)
  const address = shop.clients.addressOf(incomingOf(context))
  try {
    return foundView(shop, await shop.rates.withOrderNumber(address, () => findOrder(shop, typed)))
  } catch (error) {
    const text = isFault(error) ? refusalText(shop.words, error) : null
    if (!isFault(error) || text === null) throw error
    return withProblemStatus(formView(shop.words, typed, text), error)
  }
}

export const findingPages: readonly Page[] = [
  visitors.get('/find-order', ({ shop }) => formView(shop.words, {}, null)),
  visitors.post('/find-order', find),
]
