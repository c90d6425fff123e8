/** Extensions in a shop in dollars that also sells in złoty. The shirt costs $49.00, or PLN 215.99. */

import { expect, test, vi } from 'vitest'
import type { QuoteHook, Souk } from '#node/extension.ts'
import { configure } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { install } from '#test/fixtures/extensions.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'
import { newBuyer } from './buyer.ts'

const air = { name: 'Air', code: 'air', price: 700 }

async function start(setup: (souk: Souk) => void) {
  const { app } = await stockedShop({ extensions: [[await install(setup)]] })
  await app.node.currency.put(zloty)
  const { token } = await newBuyer(app)
  const send = async (path: string, more: object = {}) => {
    const request = { token, headers: { 'idempotency-key': 'key' }, json: { contact, ...more } }
    return (await fetchFrom(app, `${path}?currency=PLN`, request)).json
  }
  return { app, send }
}

test('a quote hook sees the cart in the shop’s currency, and its price is converted like shipping', async () => {
  const hook = vi.fn<QuoteHook>(() => ({ shipping: [air], replacesRates: true }))
  const { app, send } = await start((souk) => souk.quote(hook))
  await configure(app.node)
  const { hash } = await send('/api/cart/quote')
  expect(hook.mock.lastCall![1]).toMatchObject({
    lines: [{ unitPrice: 4_900 }],
    subtotal: 4_900,
    currency: 'USD',
    chargedCurrency: 'PLN',
  })
  expect((await send('/api/orders', { hash }))['shipping']).toMatchObject({
    code: 'air',
    price: { amount: 3_099, currency: 'PLN' },
  })
})

test('a hook’s price in the shopper’s currency stays as it is, and one in a third currency is never offered', async () => {
  const hook = vi.fn<QuoteHook>(() => ({ shipping: [{ ...air, currency: 'PLN' }] }))
  const { app, send } = await start((souk) => souk.quote(hook))
  await configure(app.node)
  const findAir = async () =>
    (await send('/api/cart/quote'))['shippingOptions']!.find((one) => one['name'] === 'Air')
  expect(await findAir()).toMatchObject({ price: { amount: 700, currency: 'PLN' } })
  hook.mockReturnValue({ shipping: [{ ...air, currency: 'CHF' }] })
  expect(await findAir()).toBeUndefined()
})

test('a price in a product’s slot is shown in the visitor’s currency, also from the cache', async () => {
  const { app } = await start((souk) =>
    souk.fill({ product: (shop, { variants }) => `Only ${shop.money(variants[0]!.price)}!` }),
  )
  expect((await fetchFrom(app, '/products/shirt')).text).toContain('Only $49.00!')
  expect((await fetchFrom(app, '/products/shirt?currency=PLN')).text).toMatch(/Only PLN\s215\.99!/)
})

test('a product’s slot gets the price with tax in a shop that enters prices without it', async () => {
  const { app } = await start((souk) =>
    souk.fill({ product: (_shop, { variants }) => `Only ${variants[0]!.price}!` }),
  )
  await app.node.quotes.configure({ ...exportingSettings, pricesIncludeTax: false })
  for (const query of ['', '?currency=PLN'])
    expect((await fetchFrom(app, `/products/shirt${query}`)).text).toContain('Only 5831!')
})

test('a slot formats a product’s price as its page does, although tax is added after the conversion', async () => {
  const { app } = await start((souk) =>
    souk.fill({
      product: (shop, { variants }) => `Only ${shop.money(variants[0]!.price)}!`,
      footer: (shop) => `${shop.money(shop.product('shirt')!.variants[0]!.price)} plus tax!`,
    }),
  )
  await app.node.quotes.configure({ ...exportingSettings, pricesIncludeTax: false })
  expect((await fetchFrom(app, '/products')).text).toContain('$49.00 plus tax!')
  expect((await fetchFrom(app, '/products?currency=PLN')).text).toMatch(/PLN\s215\.99 plus tax!/)
  expect((await fetchFrom(app, '/products/shirt?currency=PLN')).text).toMatch(
    /class="price"[^]*?PLN\s257\.03[^]*Only PLN\s257\.03!/,
  )
})

test('an order has its total in the shop’s currency, and what is charged in its own', async () => {
  const { app, send } = await start((souk) =>
    souk.fill({
      adminOrder: {
        permission: 'orders:read',
        render: (shop, { total, charged }) =>
          `Worth ${shop.money(total)} or ${shop.money(charged.total, charged.currency)}!`,
      },
    }),
  )
  const { id } = await send('/api/orders', { hash: '*' })
  const { text } = await (await AdminClient.at(app)).get(`/admin/orders/${String(id)}`)
  expect(text).toMatch(/Worth \$50\.82 or PLN\s215\.99!/)
})
