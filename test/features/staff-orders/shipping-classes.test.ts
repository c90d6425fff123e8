/** Edits, exchanges, returns and orders by staff in a shop with shipping classes. */

import { expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { eur, put } from '#test/http/shop/currency/german-shop.ts'
import {
  berlin,
  bulky,
  costs,
  gas,
  openPaddleShop,
  route,
  zurich,
} from '#test/http/shop/quotes/paddle-shop.ts'
import type { OrderId } from '#util/ids.ts'

const toLines = (skus: string[]) => skus.map((sku) => ({ sku, quantity: 1 }))

async function openShop() {
  const shop = await openPaddleShop()
  const act = async (method: string, path: string, body?: object, etag?: string) => {
    const { status, text, json } = await shop.admin(method, path, body, etag)
    expect(status, text).toBeLessThan(300)
    return json
  }
  const buy = async (skus: string[], more = {}) => {
    const placed = await shop.order(skus, more)
    const id = String(placed['id']) as OrderId
    const path = `/orders/${id}`
    await act('POST', `${path}/payments`, { reference: id, amount: placed['total'] })
    const read = async () => (await shop.app.node.orders.get(id)).order
    return {
      id,
      path,
      read,
      /** Returns what the customer owes after the edit, which is negative if the shop does. */
      edit: async (wanted: string[], fields = {}) => {
        const body = { lines: toLines(wanted), ignorePacking: true, ...fields }
        const { balance } = await act('PUT', `${path}/lines?dryRun=true`, body)
        const etag = (await shop.admin('GET', path)).headers.get('etag')!
        await act('PUT', `${path}/lines`, body, etag)
        return balance!['amount']
      },
    }
  }
  return { ...shop, act, buy }
}

test.for([false, true])(
  'an edit adds the surcharge of a class, and takes it off again (packed: %s)',
  async (isPacked) => {
    const { app, buy } = await openShop()
    const { edit, read } = await buy(['jacket'])
    if (isPacked) await app.node.orders.pack([await read()])
    expect(await edit(['jacket', 'paddle'])).toBe(14_900)
    expect((await read()).quote).toMatchObject({ surcharges: [{ shippingClass: 'bulky', amount: 2_900 }] })
    expect(await edit(['jacket', 'paddle', 'gas'])).toBe(16_100)
    expect(await edit(['jacket', 'gas'])).toBe(1_200)
    expect(await edit(['jacket'])).toBe(0)
    expect((await read()).quote).not.toHaveProperty('surcharges')
    expect((await read()).holds).toBeUndefined()
  },
)

test('an edit keeps the rate’s price, and the class and the surcharge with which a line was ordered', async () => {
  const { app, buy, setClasses } = await openShop()
  const { edit, read } = await buy(['gas', 'book'])
  await setClasses([bulky, { ...gas, routes: [route('Standard', 900)] }])
  await put(app, 'gas', 800, { shippingClass: 'bulky' })
  await put(app, 'book', 2_000, { taxClass: 'reduced', shippingClass: 'bulky' })
  expect(await edit(['gas', 'book', 'jacket'])).toBe(15_000)
  expect((await read()).lines.map((line) => line.shippingClass)).toEqual(['gas', undefined, undefined])
  expect(await edit(['book'])).toBe(-1_200)
})

test('a typed shipping price is the whole price, and has no surcharge to take off', async () => {
  const { buy } = await openShop()
  const { edit } = await buy(['jacket'])
  expect(await edit(['jacket', 'paddle'], { shippingPrice: eur(3_000) })).toBe(15_000)
  expect(await edit(['jacket'])).toBe(3_000)
})

test('an edit takes off at most what is left of the shipping, and another method has its own surcharge', async () => {
  const { app, act, buy } = await openShop()
  const refunded = await buy(['jacket', 'paddle'])
  await act('POST', `${refunded.path}/refunds`, { reference: 'a', shippingAmount: eur(2_000) })
  expect(await refunded.edit(['jacket'])).toBe(-12_900)
  await putCode(app.node, 'AUTO', { value: { type: 'free-shipping' }, isAutomatic: true })
  const { edit } = await buy(['gas'])
  expect(await edit(['gas'], { shippingMethod: 'Pickup' })).toBe(-400)
  expect(await edit(['gas'], { shippingMethod: 'Standard' })).toBe(0)
})

test('a return refunds no surcharge by itself, and an exchange ships free', async () => {
  const { act, buy } = await openShop()
  const { path, read } = await buy(['paddle', 'jacket'])
  await act('POST', `${path}/shipments`, { reference: 'a' })
  const find = async (sku: string) => [
    { line: (await read()).lines.findIndex((line) => line.sku === sku), quantity: 1 },
  ]
  const exchange = { returns: await find('jacket'), lines: toLines(['paddle']) }
  expect(await act('POST', `${path}/exchanges?dryRun=true`, exchange)).toMatchObject(costs(12_000))
  await act('POST', `${path}/refunds`, { reference: 'a', lines: await find('paddle') })
  expect(getLedger(await read()).refunded).toBe(12_000)
  await act('POST', `${path}/refunds`, { reference: 'b', lines: await find('jacket'), shipping: true })
  expect(getLedger(await read()).refunded).toBe(29_900)
})

test('staff are warned of a missing route, and not refused', async () => {
  const { act } = await openShop()
  const abroad = { contact: zurich, lines: toLines(['gas', 'jacket']) }
  const preview = await act('POST', '/orders?dryRun=true', abroad)
  expect(preview).toMatchObject({
    shipping: { name: 'Abroad' },
    unroutedVariants: [preview['lines']![0]!['variant']],
  })
  expect(await act('POST', '/orders', abroad)).toMatchObject({ status: 'placed' })
  const atHome = { contact: berlin, lines: toLines(['paddle']) }
  expect(await act('POST', '/orders', { ...atHome, shippingMethod: 'Express' })).toMatchObject(costs(13_490))
  const usual = await act('POST', '/orders?dryRun=true', atHome)
  expect(usual).toMatchObject(costs(14_900))
  expect(usual).not.toHaveProperty('unroutedVariants')
})

test('the form of an edit warns of an item that has no route with the order’s method', async () => {
  const { app, buy } = await openShop()
  const { id, edit } = await buy(['jacket'], { shippingMethod: 'Express' })
  const clerk = await AdminClient.at(app)
  const readForm = async () => (await clerk.get(`/admin/orders/${id}/edit`)).text
  expect(await readForm()).not.toContain('does not allow this method')
  expect(await edit(['jacket', 'gas'])).toBe(800)
  expect(await readForm()).toContain('does not allow this method to this country: gas.')
})
