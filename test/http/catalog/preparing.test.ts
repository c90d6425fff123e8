/** Products are read into memory in the background, and requests for lists wait for that. */
import { expect, test, vi } from 'vitest'
import { asAdmin, ask, startShop } from '../../worlds/shop.ts'
import { product, variant } from '../../worlds/store-world.ts'

test('a list that arrives while many products are being read does not read the rest itself', async () => {
  const { door } = await startShop()
  const server = await door.door.listen('127.0.0.1', 0)
  const { shop, clock } = door.host.parts
  const count = 2_600
  // The second step in the background is held back until all requests have arrived.
  const prepare = shop.lists.prepare.bind(shop.lists)
  const defer = clock.defer.bind(clock)
  const held = Promise.withResolvers<() => void>()
  shop.lists.prepare = () => {
    const hasMore = prepare()
    if (hasMore) vi.spyOn(clock, 'defer').mockImplementationOnce((step) => held.resolve(step))
    return hasMore
  }
  await door.replica.catalog.preparingLists()
  shop.transaction(({ products }) => {
    for (let number = 0; number < count; number += 1)
      products.put(product(`p${number}`, 1, { variants: [variant(`s${number}`, 1)] }))
  })
  const step = await held.promise
  const asked = vi.spyOn(door.replica.catalog, 'preparingLists')
  const listed = vi.spyOn(shop.lists, 'page')
  const responses = Promise.all([
    fetch(`http://127.0.0.1:${server.port}/api/products`).then((response) => response.json()),
    ask(door, '/api/admin/products', { headers: asAdmin }).then(({ json }) => json),
  ])
  // The request over the socket checks twice: in hot.ts, and in its route.
  await expect.poll(() => asked.mock.calls.length, { timeout: 10_000 }).toBe(3)
  expect(listed).not.toHaveBeenCalled()
  defer(step)
  expect(await responses).toMatchObject([{ total: count }, { total: count }])
})
