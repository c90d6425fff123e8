import { expect, test, vi } from 'vitest'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { orderId } from '#test/fixtures/stores.ts'
import { noPrimary } from '#util/timing.ts'

async function start() {
  const cluster = await stockedCluster(3)
  const { api, parts } = cluster.host('n2')
  const read = () => cluster.run(api.orders.get(orderId(1), cluster.guest()))
  return { read, query: vi.spyOn(parts.log, 'query') }
}

test('an order that is committed between the reads of the voters and of the cart is found', async () => {
  const { read, query } = await start()
  const order = { id: orderId(1), lines: [] } as unknown as OrderRecord
  query.mockResolvedValueOnce(null).mockResolvedValueOnce(order)
  expect(await read()).toEqual({ order, stale: false })
})

test('only a quorum can say that a shopper’s order does not exist', async () => {
  const { read, query } = await start()
  await expect(read()).rejects.toMatchObject({ code: 'not-found' })
  query.mockImplementation(async (_query, _request, options) =>
    options?.isLinearizable === false ? null : Promise.reject(noPrimary('there is no quorum')),
  )
  await expect(read()).rejects.toMatchObject({ code: 'no-primary' })
})
