/** The order of a pre-ordered download is completed at the release, and not at its payment. */

import { expect, test } from 'vitest'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { merge, remove } from '#test/fixtures/stores.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import type { Sku } from '#util/ids.ts'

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

test('the order of a deleted download waits for the date that it was promised', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.host('n1')
  const [sku, price] = ['FILE' as Sku, { amount: 0, currency: 'USD' }]
  const variants = [{ sku, title: 'File', price, requiresShipping: false, releaseDate: '2026-01-02' }]
  await cluster.changeCatalog(merge('file', { title: 'File', status: 'active', variants }))
  const user = cluster.guest()
  await cluster.run(api.carts.change(user, { kind: 'add', sku, quantity: 1 }))
  const { id } = (await cluster.run(api.orders.place(user, { key: 'key', hash: '*' }))).order

  await cluster.changeCatalog(remove('file'))
  await cluster.fastForward(2 * minuteMs)
  expect(stores.shop.orders.read(id).status).toBe('placed')

  cluster.setClusterTime(dayMs)
  await cluster.fastForward(2 * minuteMs)
  expect(stores.shop.orders.read(id).status).toBe('shipped')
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
  expect(shipped.history.at(-1)).toMatchObject({ status: 'partially-shipped' })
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
