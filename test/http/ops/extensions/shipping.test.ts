/**
 * What becomes of an extension's shipping methods: beside the merchant's free shipping, and after the order.
 * The shirt costs $49 and the lamp $129.99. The merchant's Standard costs $5, and is free from $100.
 */

import { parse } from 'csv-parse/sync'
import { describe, expect, test } from 'vitest'
import type { ShippingOption } from '#node/extension.ts'
import { configure, putCode } from '#test/fixtures/checkout.ts'
import { install } from '#test/fixtures/extensions.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { callAdmin, newBuyer } from './buyer.ts'

const air = { name: 'Air', code: 'air', price: 700 }
const locker = { name: 'Locker, Marktplatz 9', code: 'box-4711', price: 600, isPickupPoint: true }

async function offering(...shipping: ShippingOption[]) {
  return { extensions: [[await install((souk) => souk.quote(() => ({ shipping, replacesRates: true })))]] }
}

/** Returns the name and the price of each shipping option in a quote. */
function listPrices(quote: Record<string, unknown>): string[] {
  const options = quote['shippingOptions'] as { name: string; price: { amount: number } }[]
  return options.map(({ name, price }) => `${name} ${price.amount}`)
}

describe('rates that replace the merchant’s', () => {
  async function start(option: ShippingOption = air) {
    const { app } = await stockedShop(await offering(option))
    await configure(app.node)
    return app
  }

  test('leave the merchant’s method on offer once the cart reaches its threshold for free shipping', async () => {
    const buyer = await newBuyer(await start())
    const below = await buyer.quote()
    expect(listPrices(below)).toEqual(['Air 700'])
    expect(below['missingForFreeShipping']).toMatchObject({ amount: 5_100 })
    await buyer.add({ sku: 'LAMP' })
    expect(listPrices(await buyer.quote())).toEqual(['Standard 0', 'Air 700'])
    expect((await buyer.order()).json['shipping']).toMatchObject({ name: 'Standard', price: { amount: 0 } })
  })

  test('are free if they have the name of the merchant’s free method', async () => {
    const buyer = await newBuyer(await start({ ...air, name: 'Standard' }), { sku: 'LAMP' })
    expect((await buyer.order()).json['shipping']).toMatchObject({ code: 'air', price: { amount: 0 } })
  })

  test.for([
    { limits: {}, prices: ['Standard 0', 'Air 0'] },
    { limits: { methods: ['Express'] }, prices: ['Express 0', 'Air 700'] },
    { limits: { priceMax: 500 }, prices: ['Standard 0', 'Air 700'] },
  ])('leave a method on offer that a code makes free: $limits', async ({ limits, prices }) => {
    const app = await start()
    await putCode(app.node, 'SHIP', { value: { type: 'free-shipping', ...limits } })
    expect(listPrices(await (await newBuyer(app)).quote({ discountCode: 'SHIP' }))).toEqual(prices)
  })

  test('leave a method on offer that an automatic discount makes free, even while another one is chosen', async () => {
    const app = await start()
    await putCode(app.node, 'SHIP', { isAutomatic: true, value: { type: 'free-shipping', priceMax: 500 } })
    const buyer = await newBuyer(app)
    expect(listPrices(await buyer.quote({ shippingMethod: 'Air' }))).toEqual(['Standard 0', 'Air 700'])
  })

  test('keep a shop without rates of its own from calling its shipping free', async () => {
    const [quoted, plain] = [await start(), (await stockedShop()).app]
    for (const { node } of [quoted, plain]) await configure(node, { shippingRates: [] })
    expect((await fetchFrom(plain, '/products/lamp')).text).toContain('Free shipping.')
    expect((await fetchFrom(quoted, '/products/lamp')).text).toContain('Shipping is calculated at checkout.')
  })
})

describe('an order with an extension’s method', () => {
  async function ship(shippingMethod: string) {
    const app = await mailingShop(await offering(air, locker))
    const buyer = await newBuyer(app)
    const id = String((await buyer.order({ shippingMethod })).json['id'])
    await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'paid', reference: 'a' })
    const file = parse((await callAdmin(app, 'GET', 'shipments/addresses')).text, {
      bom: true,
      columns: true,
    })
    const clerk = await AdminClient.at(app)
    const slip = (await clerk.get(`/admin/orders/${id}/slip`)).text
    await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'shipped' })
    const mail = (await readMails(app)).find(({ subject }) => subject.includes('on the way'))!.text
    const admin = (await clerk.get(`/admin/orders/${id}`)).text
    const own = (await fetchFrom(app, `/orders/${id}`, { token: buyer.token })).text
    return { file, slip, mail, admin, own }
  }

  test('to a pickup point names the point instead of the home address, and gives the carrier its id', async () => {
    const { file, slip, mail, admin, own } = await ship(locker.name)
    expect(file).toMatchObject([
      { 'Shipping method': locker.name, 'Pickup point ID': 'box-4711', 'Service code': '' },
    ])
    for (const text of [slip, mail, admin, own])
      expect(text).toContain('Pickup point: Locker, Marktplatz 9 (box-4711)')
    for (const text of [slip, mail]) expect(text).not.toContain(contact.address)
    for (const text of [admin, own]) expect(text).toContain(contact.address)
  })

  test('to the home address gives the carrier the code of the service', async () => {
    const { file, mail } = await ship('Air')
    expect(file).toMatchObject([{ 'Pickup point ID': '', 'Service code': 'air' }])
    expect(mail).toContain(contact.address)
    expect(mail).toContain('Air')
  })
})
