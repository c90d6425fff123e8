/** A pickup is made ready and then collected, and stays apart from the parcels. */

import { describe, expect, test } from 'vitest'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'
import { hire } from '#test/http/staff.ts'
import type { OrderId, Sku } from '#util/ids.ts'

const store = 'Store in Troy'

async function start() {
  const app = await mailingShop()
  const pickup = { instructions: '5 River Street' }
  await configure(app.node, {
    shippingRates: [shippingRate('Post', 500), shippingRate(store, 0, { pickup })],
  })
  const place = (shippingMethod: string) => order(app, { shippingMethod, paymentMethod: 'on-delivery' })
  const call = (path: string, more: object = {}) =>
    fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...more })
  const ready = ({ id }: OrderRecord, quantity = 2, reference = 'first') =>
    call(`orders/${id}/shipments`, { json: { reference, lines: [{ line: 0, quantity }] } })
  const collect = ({ id }: OrderRecord) => call(`orders/${id}/collect`, { method: 'POST' })
  const list = async (query: string) =>
    (await call(`orders?sort=oldest&${query}`)).json['items']!.map(({ id }) => id)
  return { app, place, call, ready, collect, list }
}

test('a pickup is collected once, and only after it was made ready', async () => {
  const { app, place, ready, collect } = await start()
  const [pickup, parcel] = [await place(store), await place('Post')]
  expect((await collect(pickup)).status).toBe(409)
  await ready(parcel)
  expect((await collect(parcel)).status).toBe(409)
  expect((await ready(pickup)).json).toMatchObject({ status: 'shipped', awaitsPickup: true })
  const { json } = await collect(pickup)
  expect(json['awaitsPickup']).toBeUndefined()
  expect(json).toMatchObject({
    status: 'shipped',
    shipments: [{ collectedAt: expect.any(String) as string }],
  })
  expect((await collect(pickup)).json).toEqual(json)
  const { events } = await app.node.feed.read({ after: null, types: ['order.collected'], limit: 10 })
  expect(events.map(({ subject }) => subject)).toEqual([pickup.id])
})

test('the lists have a pickup until all of it is collected or credited, and can be filtered by shipping method', async () => {
  const { place, call, ready, collect, list } = await start()
  const [parcel, open, part, waiting] = [
    await place('Post'),
    await place(store),
    await place(store),
    await place(store),
  ]
  await ready(part, 1)
  await ready(waiting)
  expect(await list('pickup=to-collect')).toEqual([open.id, part.id, waiting.id])
  expect(await list('pickup=ready')).toEqual([part.id, waiting.id])
  expect(await list('open=to-ship&shippingMethod=Post')).toEqual([parcel.id])
  await collect(part)
  const credit = { reference: 'never came', lines: [{ line: 0, quantity: 2 }], restock: true }
  expect((await call(`orders/${waiting.id}/credits`, { json: credit })).status).toBe(200)
  expect(await list('pickup=ready')).toEqual([])
  expect(await list('pickup=to-collect')).toEqual([open.id, part.id])
  await ready(part, 1, 'second')
  expect(await list('pickup=ready')).toEqual([part.id])
  await collect(part)
  expect(await list('pickup=to-collect')).toEqual([open.id])
})

test('the admin lists and counts pickups to prepare apart from the parcels, and the API has both', async () => {
  const { app, place, ready, list } = await start()
  const [parcel, pickup, other] = [await place('Post'), await place(store), await place(store)]
  await ready(await place(store))
  expect(await list('open=to-ship')).toEqual([parcel.id, pickup.id, other.id])
  expect(await list('open=to-ship&pickup=none')).toEqual([parcel.id])
  expect(await app.node.orders.summary({ from: '9999' })).toMatchObject({ toShip: 1, toPrepare: 2 })
  const clerk = await AdminClient.at(app)
  const listNumbers = async (path: string) => [...new Set((await clerk.get(path)).text.match(/S-\d{6}/g))]
  expect(await listNumbers('/admin/orders?open=to-ship&pickup=to-collect')).toEqual([
    other.number,
    pickup.number,
  ])
  expect(await listNumbers('/admin/orders?open=to-ship&sort=oldest')).toEqual([parcel.number])
  expect((await clerk.get(`/admin/orders/${parcel.id}/neighbor`)).headers.get('location')).not.toContain(
    pickup.id,
  )
  expect(await listNumbers('/admin')).toEqual([parcel.number])
  expect((await clerk.get('/admin')).text).toContain('pickups to prepare')
})

describe('a refund with the form’s defaults', () => {
  /** Returns a paid pickup of a lamp and a shirt, and a function that refunds the unit of one line. */
  async function startPaid() {
    const { app, call, collect } = await start()
    const clerk = await AdminClient.at(app)
    const skus = ['LAMP', 'SHIRT-S']
    const variants = skus.map((sku) => app.node.catalog.variantsBySku(sku as Sku, 1)[0]!.id)
    await app.node.stock.update(variants.map((variant) => ({ variant, quantity: 5 })))
    const lines = skus.map((sku) => ({ sku, quantity: 1 }))
    const headers = { ...asAdmin, 'idempotency-key': 'pickup' }
    const created = await call('orders', { headers, json: { lines, contact, shippingMethod: store } })
    const id = String(created.json['id']) as OrderId
    const pickup = await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
    const ready = (line: number) =>
      app.node.orders.change(id, { to: 'shipped', reference: `${line}`, lines: [{ line, quantity: 1 }] })
    const refund = async (line: number) => {
      const path = `/admin/orders/${id}/refund`
      const form = { ...readFormFields((await clerk.get(path)).text, 'refund'), [`quantity-${line}`]: '1' }
      const confirm = /name="confirm" value="(.*?)"/.exec((await clerk.post(path, form)).text)![1]!
      for (const _click of [1, 2])
        expect((await clerk.post(path, { ...form, confirm, reference: `back ${line}` })).status).toBe(303)
      const { order } = await app.node.orders.get(id)
      const stock = app.host.stores.shop.stock.get(order.lines[line]!.variant)!.quantity
      return { stock, isAwaited: order.awaitsReturn === true }
    }
    const refundAmount = () =>
      app.node.orders.change(id, { to: 'refunded', reference: 'all', amount: pickup.total })
    const showForm = async () => (await clerk.get(`/admin/orders/${id}/refund?assign=true`)).text
    return { ready, collect: () => collect(pickup), refund, refundAmount, showForm }
  }

  test('restocks a pickup that is ready in part or in full, and awaits no return', async () => {
    for (const readyLines of [[0], [0, 1]]) {
      const { ready, refund } = await startPaid()
      for (const line of readyLines) await ready(line)
      for (const line of [0, 1]) expect(await refund(line)).toEqual({ stock: 5, isAwaited: false })
    }
  })

  test('offers to restock a pickup that was refunded as a plain amount', async () => {
    const { ready, refundAmount, showForm } = await startPaid()
    for (const line of [0, 1]) await ready(line)
    expect((await refundAmount()).status).toBe('refunded')
    expect(readFormFields(await showForm(), 'refund')['restock']).toBe('true')
  })

  test('restocks the item at the counter, and awaits the item that was collected', async () => {
    const { ready, collect, refund } = await startPaid()
    await ready(0)
    await collect()
    await ready(1)
    expect(await refund(1)).toEqual({ stock: 5, isAwaited: false })
    expect(await refund(0)).toEqual({ stock: 4, isAwaited: true })
  })
})

test('staff refund the unit at the counter of a partly collected line, and no page offers it any longer', async () => {
  const { app, place, ready, collect } = await start()
  const pickup = await place(store)
  await app.node.orders.change(pickup.id, { to: 'paid', reference: 'paid' })
  await ready(pickup, 1)
  await collect(pickup)
  await ready(pickup, 1, 'second')
  const clerk = await AdminClient.at(app)
  const page = `/admin/orders/${pickup.id}`
  expect((await clerk.get(page)).text).toMatch(/Ready for pickup<\/h2>\s*<ul[^>]*>\s*<li>1 × /)
  const { text } = await clerk.get(`${page}/refund`)
  expect(text).toContain('They were not collected')
  const form = { ...readFormFields(text, 'refund'), 'quantity-0': '1', restock: 'uncollected' }
  const confirm = /name="confirm" value="(.*?)"/.exec((await clerk.post(`${page}/refund`, form)).text)![1]!
  for (const _click of [1, 2])
    expect((await clerk.post(`${page}/refund`, { ...form, confirm, reference: 'back' })).status).toBe(303)
  const { order: refunded } = await app.node.orders.get(pickup.id)
  expect(countPlaces(refunded)).toMatchObject({ atCounter: [0], withCustomer: [1], restocked: [1] })

  const link = /\/orders\/\S+token=\S+/.exec((await readMails(app)).at(-1)!.text)![0]
  const shopper = await AdminClient.at(app)
  const opened = await shopper.get(link)
  const shown = opened.status === 200 ? opened : await shopper.get(opened.headers.get('location')!)
  expect(shown.text).toContain('1 removed')
  expect(shown.text).not.toContain('Ready for pickup since')
})

test('the pick list has each store’s pickups after the parcels', async () => {
  const { place, call } = await start()
  for (const method of [store, 'Post', store]) await place(method)
  const items = (await call('shipments/pick-list')).json['items']!
  expect(items.map(({ pickup, quantity }) => ({ pickup, quantity }))).toEqual([
    { pickup: undefined, quantity: 2 },
    { pickup: store, quantity: 4 },
  ])
})

test('the emails name the store, and marking the order as collected sends none', async () => {
  const { app, place, ready, collect } = await start()
  const pickup = await place(store)
  await ready(pickup)
  await collect(pickup)
  const mails = await readMails(app)
  expect(mails).toHaveLength(2)
  for (const { text } of mails) expect(text).toMatch(/Store in Troy[^]*5 River Street/i)
})

test('a packer makes a pickup ready, is told what is due, and records it as collected', async () => {
  const { app, place, list } = await start()
  const { id, number } = await place(store)
  const { client } = await hire(app, 'Pat', 'packer')
  const scan = async () => (await client.get(`/admin/orders/pack?order=${number}`)).text
  const packed = { ...readFormFields(await scan(), 'shipped'), 'ship-0': '2' }
  expect((await client.post(`/admin/orders/${id}/pack`, packed)).status).toBe(303)
  expect((await client.get('/admin/orders?pickup=to-collect')).text).toContain(`Pickup: ${store}`)
  const page = await scan()
  expect(page).toContain('$107.80 is due')
  for (const _click of [1, 2])
    expect((await client.post(`/admin/orders/${id}/collect`, readFormFields(page, 'collected'))).status).toBe(
      303,
    )
  expect((await client.get(`/admin/orders/${id}`)).text).toMatch(
    /Collected by Pat[^]*Made ready for pickup by Pat/,
  )
  expect(await list('open=shipped-unpaid')).toEqual([id])
})

test('an item in place of the label keeps the packed units, unless the order has changed', async () => {
  const { app, place, ready } = await start()
  const parcel = await place('Post')
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get(`/admin/orders/pack?order=${parcel.number}`)
  const scan = async () => {
    const fields = { ...readFormFields(text, 'shipped'), 'ship-0': '1', tracking: 'LAMP' }
    return readFormFields((await clerk.post(`/admin/orders/${parcel.id}/pack`, fields)).text, 'shipped')
  }
  expect(await scan()).toMatchObject({ 'ship-0': '1', tracking: '' })
  await ready(parcel, 1)
  expect(await scan()).toMatchObject({ 'ship-0': '0' })
})

test('the packing page has no form for an order that awaits its payment', async () => {
  const { app } = await start()
  const { number } = await order(app, { shippingMethod: 'Post' })
  const { client } = await hire(app, 'Pat', 'packer')
  const { text } = await client.get(`/admin/orders/pack?order=${number}`)
  expect(text).toContain('Don’t pack this order')
  expect(readFormFields(text, 'shipped')).toEqual({})
})
