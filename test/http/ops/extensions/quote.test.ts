/** The quote hook. The shirt costs $49, with 10% tax, and the merchant's first rate is $5. */

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import liveRates from '#examples/extensions/live-rates.ts'
import { createCarrier } from '#examples/extensions/stand-in-carrier.ts'
import type { QuoteHook, Souk } from '#node/extension.ts'
import { configure, putCode, shippingRate } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { install, installExport } from '#test/fixtures/extensions.ts'
import { addCourse, asAdmin, fetchFrom, stockedShop, type ShopOptions } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { watchTimers } from '#test/fixtures/timers.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { SoukError } from '#util/errors.ts'
import { callAdmin, editOrder, newBuyer } from './buyer.ts'

const air = { name: 'Air', code: 'air', price: 700 }
const byAir = { shippingMethod: 'Air' }

/** Only the first node has the extension. */
async function start(first: QuoteHook, options?: Parameters<Souk['quote']>[1], more: ShopOptions = {}) {
  const hook = vi.fn<QuoteHook>(first)
  const shop = await stockedShop({
    extensions: [[await install((souk) => souk.quote(hook, options))]],
    ...more,
  })
  await configure(shop.app.node)
  return { ...shop, hook, buyer: await newBuyer(shop.app) }
}

test('an order with an extension’s shipping rate is placed only at the quoted total, and a client can’t supply its own rate', async () => {
  const { buyer, hook } = await start((_shop, { address }) => ({
    shipping: [{ ...air, price: address.postalCode === '12207' ? 700 : 900 }],
  }))
  const { hash, total } = await buyer.quote(byAir)
  expect(total).toMatchObject({ amount: 6_090 })
  const refuse = async (more: object) => (await buyer.order({ ...byAir, hash, ...more })).json['type']
  expect({
    lowered: await refuse({ hash: String(hash).replace(/6090$/, '5390') }),
    elsewhere: await refuse({ contact: { ...contact, postalCode: '12208' } }),
    invented: await refuse({ shippingMethod: 'Free' }),
    smuggled: await refuse({ offer: { shipping: [{ ...air, price: 0 }] } }),
    unserved: await refuse({ hash: '*', contact: { country: 'FR' } }),
  }).toEqual({
    lowered: '/problems/total-changed',
    elsewhere: '/problems/total-changed',
    invented: '/problems/not-shippable',
    smuggled: '/problems/invalid-request',
    unserved: '/problems/not-shippable',
  })
  hook.mockReturnValueOnce({ shipping: [{ ...air, price: 701 }] })
  expect(await refuse({})).toBe('/problems/total-changed')
  const { json: placed } = await buyer.order({ ...byAir, hash }, 'key')
  expect(placed).toMatchObject({ total, shipping: { code: 'air' } })

  await buyer.add({})
  hook.mockReturnValue({ refusal: 'Only once.' })
  expect((await buyer.order({ ...byAir, hash })).json).toMatchObject({
    reason: 'declined',
    message: 'Only once.',
  })
  expect((await buyer.order({ ...byAir, hash }, 'key')).json['id']).toBe(placed['id'])
})

test('an order with only a free-text address is refused, so it can’t bypass a quote hook’s check of the destination', async () => {
  const { app, buyer } = await start((_shop, { address }) =>
    address.region === 'HI' ? { refusal: 'Not to Hawaii.' } : null,
  )
  await configure(app.node, { taxRates: [] })
  const { json, text } = await buyer.order({
    contact: { country: 'US', address: '1 King Street, Honolulu HI 96813' },
  })
  expect(json['type']).toBe('/problems/invalid-request')
  expect(text).toContain('contact.postalCode')
})

test('an order is refused if the cart grows while an extension’s quote hook is pricing it', async () => {
  const { buyer, hook } = await start(() => null)
  hook.mockImplementationOnce(async () => {
    await buyer.add({ quantity: 50 })
    return { shipping: [air] }
  })
  expect((await buyer.order(byAir)).json['type']).toBe('/problems/cart-changed')
})

test('if an extension’s quote hook fails, the merchant’s rates apply, a health problem is reported, and nothing ships for free', async () => {
  const { app, buyer, hook } = await start(() => Promise.reject(new Error('down')))
  const prices = [-1, 0.5, NaN, null, undefined, '7', 2 ** 60].map((price) => ({
    shipping: [{ ...air, price }],
  }))
  const others = [
    undefined,
    'free',
    [air],
    { shipping: [air, air] },
    { replacesRates: true },
    { taxExemption: true },
  ]
  const timers = watchTimers()
  const pending = new Promise(() => {})
  const nonsense = [...prices, ...others, { shipping: [{ ...air, name: ' ' }] }, pending]
  for (const result of nonsense) {
    hook.mockImplementationOnce(() => {
      if (result === pending) setImmediate(() => timers.expire(3_000))
      return result as never
    })
    expect(await buyer.quote()).toMatchObject({
      total: { amount: 5_890 },
      shippingOptions: [{ name: 'Standard' }, { name: 'Express' }],
    })
  }
  expect(app.node.metrics.value('extension_failures_total')).toBe(nonsense.length)
  expect(hook.mock.lastCall![1].signal.aborted).toBe(true)
  await expect.poll(() => app.node.cluster.health().troubles).toMatchObject([{ kind: 'extension-failing' }])
  await configure(app.node, { shippingRates: [], taxRates: [] })
  expect((await buyer.order()).json['type']).toBe('/problems/not-shippable')
  await addCourse(app)
  expect((await (await newBuyer(app, { sku: 'COURSE' })).order()).status).toBe(201)
  hook.mockReturnValue({ shipping: [air] })
  expect((await buyer.order()).json).toMatchObject({ total: { amount: 5_600 } })
})

test('with refusalOnFailure, a failing quote hook refuses the order, and each checkout submission calls the hook only once', async () => {
  const { app, buyer, hook } = await start(() => Promise.reject(new Error('down')), {
    refusalOnFailure: 'Call us.',
  })
  expect((await buyer.order()).json).toMatchObject({ type: '/problems/not-shippable', message: 'Call us.' })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, step: 'update' })
  expect(await shopper.send('/checkout')).toMatchObject({
    status: 409,
    text: expect.stringContaining('Call us.'),
  })
  hook.mockClear().mockReturnValue(null)
  await shopper.send('/checkout')
  expect({ path: shopper.path, calls: hook.mock.calls.length }).toEqual({
    path: expect.stringContaining('/orders/'),
    calls: 1,
  })
})

test.for([
  { pricesIncludeTax: false, shirt: 4_900, lamp: 12_999 },
  { pricesIncludeTax: true, shirt: 4_455, lamp: 11_817 },
])(
  'a tax exemption and a shipping rate from a quote hook survive an edit of the order: %j',
  async ({ pricesIncludeTax, shirt, lamp }) => {
    const { app, buyer } = await start(() => ({
      shipping: [air],
      replacesRates: true,
      taxExemption: { note: 'Resale' },
    }))
    const shippingRates = [
      shippingRate('Standard', 500),
      shippingRate('Collect', 0, { pickup: { instructions: '' } }),
    ]
    await configure(app.node, { pricesIncludeTax, shippingRates })
    await putCode(app.node, 'SHIP', { value: { type: 'free-shipping' } })
    expect(await buyer.quote({ discountCode: 'SHIP' })).toMatchObject({ total: { amount: shirt } })
    expect(await buyer.quote({ shippingMethod: 'Collect' })).toMatchObject({
      taxes: [{ rate: '10' }, { rate: '0' }],
    })
    const { json } = await buyer.order()
    expect(json).toMatchObject({ total: { amount: shirt + 700 } })
    const id = String(json['id'])
    const edited = await editOrder(
      app,
      id,
      ['SHIRT-S', 'LAMP'].map((sku) => ({ sku, quantity: 1 })),
    )
    expect(edited.json).toMatchObject({ total: { amount: shirt + lamp + 700 }, shipping: { code: 'air' } })
    expect(edited.text).toContain('Resale')
    const moved = await callAdmin(app, 'PUT', `orders/${id}/contact`, { ...contact, postalCode: '12208' })
    expect(moved.text).toContain('only for the previous address')
  },
)

test('a pending order keeps an extension’s shipping rate, even if nodes without the extension place it', async () => {
  const { apps, cluster, buyer } = await start(() => ({ shipping: [air] }), {}, { nodes: 3 })
  const home = cluster.host(buyer.home)
  const other = apps.findLast(({ host }) => host !== home)!
  const { log } = home.parts
  const propose = log.propose.bind(log)
  vi.spyOn(log, 'propose').mockImplementation((command, ...rest) =>
    command.kind === 'order.place'
      ? Promise.reject(new SoukError('outcome-unknown', 'lost'))
      : propose(command, ...rest),
  )
  const { status, json } = await buyer.order(byAir)
  expect(status).toBe(202)
  home.kill()
  await expect
    .poll(
      async () => (await fetchFrom(other, `/api/orders/${String(json['id'])}`, { headers: asAdmin })).json,
    )
    .toMatchObject({ status: 'placed', total: { amount: 6_090 }, shipping: { code: 'air' } })
})

test('without extension fields or quote hooks, placing an order makes no extra read of the cart', async () => {
  const { app } = await stockedShop()
  const buyer = await newBuyer(app)
  const view = vi.spyOn(app.node.carts, 'view')
  expect((await buyer.order()).status).toBe(201)
  expect(view).not.toHaveBeenCalled()
})

test('the live rates example offers a pickup point, and falls back to the merchant’s rates while the carrier is down', async () => {
  const carrier = createCarrier().listen(0, '127.0.0.1')
  onTestFinished(() => void carrier.close())
  await once(carrier, 'listening')
  const app = await mailingShop({ extensions: [[await installExport(liveRates)]] })
  const url = `http://127.0.0.1:${(carrier.address() as AddressInfo).port}`
  await (
    await AdminClient.at(app)
  ).post('/admin/ext/live-rates/settings', { url, itemGrams: '500', revision: '0' })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '2' })
  expect((await shopper.open('/checkout')).text).toContain('value="Standard"')
  expect((await shopper.send('/checkout', { ...ada, step: 'update' })).text).not.toContain('isn’t available')
  const shippingMethod = 'Locker, 20 Station Road, 10001'
  expect((await shopper.send('/checkout', { ...ada, shippingMethod, step: 'update' })).text).not.toContain(
    'value="Standard"',
  )
  await shopper.send('/checkout')
  expect((await callAdmin(app, 'GET', 'orders')).json['items']).toMatchObject([
    { shipping: { code: 'locker-10001-2', isPickupPoint: true, price: { amount: 400 } } },
  ])
  expect((await readMails(app))[0]!.text).toContain(shippingMethod)
  await app.node.currency.put(zloty)
  await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '2' })
  await shopper.open('/checkout?currency=PLN')
  const inZloty = await shopper.send('/checkout', { ...ada, shippingMethod, step: 'update' })
  expect(inZloty.text).toMatch(/Shipping \(Locker, 20 Station Road, 10001\)[^$]{0,200}PLN\s17\.99/)
  await once(carrier.close(), 'close')
  expect((await (await newBuyer(app)).order()).json).toMatchObject({ shipping: { name: 'Standard' } })
})
