/** What a shopper's pages say that an order waits for, and what they offer to do next. */

import { expect, test, vi } from 'vitest'
import { toWords } from '#test/features/gift-cards/card-shop.ts'
import { setLanguages } from '#test/fixtures/languages.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { contact, mailingShop } from '#test/http/shop/mail/mailbox.ts'
import { SoukError } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'

async function start() {
  const app = await mailingShop()
  const account = { email: contact.email, password: 'correct horse' }
  const token = String((await fetchFrom(app, '/api/accounts', { json: account })).json['token'])
  const order = async (key: string, more = {}) => {
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 2 } })
    const request = { token, headers: { 'idempotency-key': key }, json: { hash: '*', contact, ...more } }
    return String((await fetchFrom(app, '/api/orders', request)).json['id']) as OrderId
  }
  return { app, order, open: (path: string) => fetchFrom(app, path, { token }) }
}

/** Returns the labels of the page's buttons that are not minor ones. */
function listMainButtons({ text }: { text: string }): string[] {
  const main = /<main[^]*<\/main>/.exec(text)![0]
  return Array.from(main.matchAll(/<(?:button|a role="button")([^>]*)>([^<]*)/g))
    .filter(([, attributes]) => !attributes!.includes('secondary'))
    .map(([, , label]) => label!.trim())
}

test('the account, the timeline and the main button follow an order from its payment to its refund', async () => {
  const { app, order, open } = await start()
  const id = await order('a', { paymentMethod: 'bank-transfer' })
  const expectPages = async (wait: string, timeline: RegExp, buttons: string[]) => {
    const page = await open(`/orders/${id}`)
    expect(toWords(await open('/account'))).toContain(`Recent orders Order S-000001 ${wait}`)
    expect(toWords(page)).toMatch(timeline)
    expect(listMainButtons(page)).toEqual(buttons)
  }
  await expectPages(
    'Placed $112.80 Waiting for your payment',
    /Timeline Placed .* Payment Not yet Shipping Not yet/,
    [],
  )
  await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  await expectPages(
    'Paid $112.80 We’re preparing your order',
    /Paid: (?!.*Payment Not yet).*Shipping Not yet/,
    [],
  )
  const parcel = { lines: [{ line: 0, quantity: 1 }], shipment: { carrier: 'UPS', tracking: '1Z999' } }
  await app.node.orders.change(id, { to: 'shipped', ...parcel })
  await expectPages('Partially shipped $112.80 We’re preparing the rest', /Shipping Not yet/, [
    'Track parcel',
  ])
  await app.node.orders.change(id, { to: 'refunded', reference: 'all' })
  await expectPages('Refunded', /^(?!.*Not yet)/, ['Order again'])
})

test('the button that tracks a parcel opens the carrier’s page in the shopper’s language', async () => {
  const { app, order, open } = await start()
  await setLanguages(app, { fr: true })
  const id = await order('a', { paymentMethod: 'on-delivery' })
  await app.node.orders.change(id, {
    to: 'shipped',
    shipment: { carrier: 'DHL', tracking: '00340434161094' },
  })
  const { text } = await open(`/fr/orders/${id}?translated=true`)
  expect(text.match(/dhl\.com\/[^/]+/g)).toEqual(['dhl.com/fr-fr', 'dhl.com/fr-fr'])
})

test('an order that is paid on delivery waits for no payment, which is the last step of its timeline', async () => {
  const { order, open } = await start()
  const id = await order('a', { paymentMethod: 'on-delivery' })
  expect(toWords(await open('/orders'))).toContain('Placed $112.80 We’re preparing your order')
  expect(toWords(await open(`/orders/${id}`))).toContain('Shipping Not yet Payment Not yet')
})

test('the account shows the three latest orders with their pictures, and still opens if they can’t be read', async () => {
  const { app, order, open } = await start()
  for (const key of 'abcd') await app.node.orders.change(await order(key), { to: 'paid', reference: key })
  const page = await open('/account')
  expect(toWords(page).match(/S-\d+/g)).toEqual(['S-000004', 'S-000003', 'S-000002'])
  expect(/order-list[^]*?<\/ul>/.exec(page.text)![0].match(/<img/g)).toHaveLength(3)
  vi.spyOn(app.node.orders, 'list').mockRejectedValue(new SoukError('no-primary', 'there is no primary'))
  expect(toWords(await open('/account'))).toMatch(/can’t show your orders right now.*Change name/)
})
