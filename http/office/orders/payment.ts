/** Staff record payments and refunds here. The shop moves no money: a payment program or a bank does. */
import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import type { OrderRecord } from '../../../node/orders/order.ts'
import { isUnpaid, referenceLengthMax } from '../../../node/orders/order.ts'
import { formatRevision } from '../../kit/versions.ts'
import type { Html } from '../../page/layout.ts'
import { hidden } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import { orderHref } from './parts.ts'

const sentences = {
  paid: 'It is paid.',
  'refund-due': 'The shop has money that must go back to the shopper.',
  refunded: 'The money went back.',
} as const satisfies { [payment in NonNullable<OrderRecord['payment']>]: string }

type Note = { readonly to: 'paid' | 'refunded'; readonly button: string; readonly hint: string }

function noteForm(shop: Shop, order: OrderRecord, { to, button, hint }: Note, reference: string): Html {
  return html`<form method="post" action="${orderHref(order.id)}">
    ${hidden({ key: randomUUID(), revision: formatRevision(shop, order), status: to })}
    <label
      >Reference
      <input
        name="reference"
        value="${reference}"
        required
        maxlength="${referenceLengthMax}"
        autocomplete="off"
      />
      <small>${hint}</small>
    </label>
    <button class="secondary">${button}</button>
  </form>`
}

const refunded: Note = {
  to: 'refunded',
  button: 'Mark as refunded',
  hint: 'First give the money back, at your bank or provider. Then note what the refund is called there.',
}
const paid: Note = {
  to: 'paid',
  button: 'Mark as paid',
  hint: 'The reference of the payment at your bank or provider.',
}

/** `reference`: one that was typed and could not be saved. */
export function paymentCard(shop: Shop, order: OrderRecord, reference = ''): Html | '' {
  const { words } = shop
  const { payment, total, currency } = order
  if (payment === undefined && !isUnpaid(order)) return ''
  const amount = words.money(total, currency)
  const refund = noteForm(shop, order, refunded, reference)
  return html`<section class="box payment">
    <h2>Payment <small>${amount}</small></h2>
    <p>${payment === undefined ? 'No payment is known.' : sentences[payment]}</p>
    ${payment === undefined ? noteForm(shop, order, paid, reference) : ''}
    ${payment === 'refund-due' ? refund : ''}
    ${
      payment === 'paid'
        ? html`<details ${raw(reference === '' ? '' : 'open')}>
            <summary>Refund</summary>
            ${refund}
          </details>`
        : ''
    }
  </section>`
}
