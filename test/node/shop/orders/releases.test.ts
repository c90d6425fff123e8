/** The order of a pre-ordered download is completed at the release, and not at its payment. */

import { expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { completeOrder } from '#node/shop/orders/changes/releases.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { merge, remove, replace, variant } from '#test/fixtures/stores.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import type { OrderId, Sku } from '#util/ids.ts'

test('paid and free downloads wait for the catalog’s current date, and an unpaid one also for its payment', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.host('n1')
  const releaseOn = (releaseDate: string) => {
    const variants = Object.entries({ FILE: 500, FREE: 0 }).map(([sku, amount]) => ({
      sku: sku as Sku,
      title: sku,
      price: { amount, currency: 'USD' },
      requiresShipping: false,
      releaseDate,
    }))
    return cluster.changeCatalog(merge('file', { title: 'File', status: 'active', variants }))
  }
  const preorder = async (sku: string) => {
    const user = cluster.guest()
    await cluster.run(api.carts.change(user, { kind: 'add', sku: sku as Sku, quantity: 1 }))
    return (await cluster.run(api.orders.place(user, { key: 'key', hash: '*' }))).order.id
  }
  // The cluster starts on January 1.
  await releaseOn('2026-01-02')
  const ids = { paid: await preorder('FILE'), free: await preorder('FREE'), unpaid: await preorder('FILE') }
  const readStatuses = () =>
    Object.fromEntries(Object.entries(ids).map(([name, id]) => [name, stores.shop.orders.read(id).status]))
  await cluster.run(api.orders.change(ids.paid, { to: 'paid', reference: 'paid' }))

  await releaseOn('2026-01-03')
  cluster.setClusterTime(dayMs)
  await cluster.fastForward(2 * minuteMs)
  expect(readStatuses()).toEqual({ paid: 'paid', free: 'placed', unpaid: 'placed' })

  cluster.setClusterTime(2 * dayMs)
  await cluster.fastForward(2 * minuteMs)
  expect(readStatuses()).toEqual({ paid: 'shipped', free: 'shipped', unpaid: 'placed' })
  expect(stores.shop.orders.read(ids.paid).history.at(-1)).toMatchObject({ by: 'system' })

  await cluster.run(api.orders.change(ids.unpaid, { to: 'paid', reference: 'late' }))
  await cluster.fastForward(2 * minuteMs)
  expect(readStatuses()['unpaid']).toBe('shipped')
})

/** Returns a shop with an album of a disc and a file, which is released tomorrow, and its paid pre-orders. */
async function sellAlbum() {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.host('n1')
  const price = { amount: 500, currency: 'USD' }
  const disc = { sku: 'DISC' as Sku, title: 'Disc', price }
  const file = {
    sku: 'FILE' as Sku,
    title: 'File',
    price,
    requiresShipping: false,
    releaseDate: '2026-01-02',
  }
  await cluster.changeCatalog(merge('disc', { title: 'Disc', status: 'active', variants: [disc] }))
  await cluster.changeCatalog(merge('file', { title: 'File', status: 'active', variants: [file] }))
  const change = (id: OrderId, body: OrderChange) => cluster.run(api.orders.change(id, body))
  const preorder = async (...skus: string[]) => {
    const user = cluster.guest()
    for (const sku of skus)
      await cluster.run(api.carts.change(user, { kind: 'add', sku: sku as Sku, quantity: 1 }))
    const { id } = (await cluster.run(api.orders.place(user, { key: 'key', hash: '*' }))).order
    await change(id, { to: 'paid', reference: id })
    return id
  }
  const credit = (id: OrderId, sku: string) => {
    const line = stores.shop.orders.read(id).lines.findIndex((one) => one.sku === sku)
    return change(id, { to: 'refunded', reference: sku, lines: [{ line, quantity: 1 }] })
  }
  /** Returns the orders of a list, after checking that the dashboard counts as many. */
  const list = async (open: 'to-ship' | 'undeliverable') => {
    const filter = open === 'to-ship' ? { open } : { undeliverable: true as const }
    const { items } = await cluster.run(api.orders.list({ ...filter, oldest: true, limit: 10 }))
    const { toShip, undeliverable } = await cluster.run(api.orders.summary({ from: '9999' }))
    expect(items).toHaveLength(open === 'to-ship' ? toShip : undeliverable!)
    return items.map(({ id }) => id)
  }
  const readStatus = (id: OrderId) => stores.shop.orders.read(id).status
  return { cluster, change, preorder, credit, list, readStatus }
}

test('an order that only waits for a download is not to ship', async () => {
  const { change, preorder, credit, list } = await sellAlbum()
  await preorder('FILE')
  const [shipped, credited] = [await preorder('DISC', 'FILE'), await preorder('DISC', 'FILE')]
  expect(await list('to-ship')).toEqual([shipped, credited])
  await change(shipped, { to: 'shipped' })
  await credit(credited, 'DISC')
  expect(await list('to-ship')).toEqual([])
  await change(shipped, { to: 'shipment-cancelled', shipmentNumber: 1 })
  expect(await list('to-ship')).toEqual([shipped])
})

test('neither the release nor the last parcel completes the order of a deleted download, which is listed until staff decide', async () => {
  const { cluster, change, preorder, credit, list, readStatus } = await sellAlbum()
  const ids = [await preorder('FILE'), await preorder('DISC', 'FILE'), await preorder('FILE')] as const
  const [refunded, withDisc, byHand] = ids
  await cluster.changeCatalog(remove('disc'))
  expect(await list('undeliverable')).toEqual([])
  await cluster.changeCatalog(remove('file'))
  expect(await list('undeliverable')).toEqual(ids)

  cluster.setClusterTime(2 * dayMs)
  await change(withDisc, { to: 'shipped' })
  await cluster.fastForward(2 * minuteMs)
  expect(ids.map(readStatus)).toEqual(['paid', 'paid', 'paid'])

  await credit(refunded, 'FILE')
  await credit(withDisc, 'FILE')
  await change(byHand, { to: 'shipped' })
  expect(ids.map(readStatus)).toEqual(['refunded', 'shipped', 'shipped'])
  expect(await list('undeliverable')).toEqual([])
})

test('restoring a deleted download completes its order', async () => {
  const { cluster, preorder, list, readStatus } = await sellAlbum()
  const id = await preorder('FILE')
  const variants = [variant(cluster.host('n1').stores.shop.orders.read(id).lines[0]!.variant)]
  await cluster.changeCatalog(remove('file'))
  await cluster.changeCatalog(replace('file', { variants }))
  expect(await list('undeliverable')).toEqual([])
  await cluster.fastForward(2 * minuteMs)
  expect(readStatus(id)).toBe('shipped')
})

test('a download that is deleted while its completion is proposed does not complete its order', async () => {
  const { cluster, preorder, readStatus } = await sellAlbum()
  const id = await preorder('FILE')
  await cluster.changeCatalog(remove('file'))
  await cluster.run(cluster.host('n1').parts.log.submit(completeOrder, { id }))
  expect(readStatus(id)).toBe('paid')
})

test('the last parcel completes an order only if its download is released', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.host('n1')
  const price = { amount: 500, currency: 'USD' }
  const variants = [
    { sku: 'DISC' as Sku, title: 'Disc', price },
    { sku: 'FILE' as Sku, title: 'File', price, requiresShipping: false, releaseDate: '2026-01-02' },
  ]
  await cluster.changeCatalog(merge('album', { title: 'Album', status: 'active', variants }))
  const preorder = async () => {
    const user = cluster.guest()
    for (const { sku } of variants)
      await cluster.run(api.carts.change(user, { kind: 'add', sku, quantity: 1 }))
    const { id } = (await cluster.run(api.orders.place(user, { key: 'key', hash: '*' }))).order
    await cluster.run(api.orders.change(id, { to: 'paid', reference: id }))
    return id
  }
  const [early, late] = [await preorder(), await preorder()]

  const shipped = await cluster.run(api.orders.change(early, { to: 'shipped' }))
  expect(shipped.history.at(-1)).toMatchObject({ kind: 'partially-shipped' })
  await cluster.fastForward(2 * minuteMs)
  expect(api.orders.awaitsDownload(stores.shop.orders.read(early))).toBe(true)

  cluster.setClusterTime(dayMs)
  await cluster.fastForward(2 * minuteMs)
  expect(stores.shop.orders.read(early).status).toBe('shipped')
  expect((await cluster.run(api.orders.change(late, { to: 'shipped' }))).status).toBe('shipped')
})

test('after its last parcel, an order waits for its payment, and for the latest of its downloads', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.host('n1')
  const price = { amount: 500, currency: 'USD' }
  const variants = [
    { sku: 'DISC' as Sku, title: 'Disc', price },
    { sku: 'FILE' as Sku, title: 'File', price, requiresShipping: false, releaseDate: '2026-01-02' },
    { sku: 'FILM' as Sku, title: 'Film', price, requiresShipping: false, releaseDate: '2026-01-03' },
  ]
  await cluster.changeCatalog(merge('album', { title: 'Album', status: 'active', variants }))
  const shipDisc = async () => {
    const user = cluster.guest()
    for (const { sku } of variants)
      await cluster.run(api.carts.change(user, { kind: 'add', sku, quantity: 1 }))
    const { id } = (await cluster.run(api.orders.place(user, { key: 'key', hash: '*' }))).order
    await cluster.run(api.orders.change(id, { to: 'shipped' }))
    return id
  }
  const [paid, unpaid] = [await shipDisc(), await shipDisc()]
  const readStatusesSoon = async () => {
    await cluster.fastForward(2 * minuteMs)
    return [paid, unpaid].map((id) => stores.shop.orders.read(id).status)
  }
  await cluster.run(api.orders.change(paid, { to: 'paid', reference: 'early' }))

  cluster.setClusterTime(dayMs)
  expect(await readStatusesSoon()).toEqual(['paid', 'placed'])
  cluster.setClusterTime(2 * dayMs)
  expect(await readStatusesSoon()).toEqual(['shipped', 'placed'])
  await cluster.run(api.orders.change(unpaid, { to: 'paid', reference: 'late' }))
  expect(await readStatusesSoon()).toEqual(['shipped', 'shipped'])
})
