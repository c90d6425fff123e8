// @module-tag load

/**
 * Many shoppers at three nodes compete for the last units in stock, or the last uses of a discount code,
 * while the primary is killed (guarantees P17, P18).
 */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient, outcome, type ApiResponse } from './api-client.ts'
import { fetchOrders, waitForConvergence, waitForPrimary } from './cluster-state.ts'
import { ApiShopper, quantities } from './shopper.ts'

const nodes = ['n1', 'n2', 'n3']
const limit = 10
/**
 * An election on a busy machine can outlast the default of five seconds, after which an order is reported as
 * pending.
 */
const env = { SOUK_ORDER_WAIT: '8s' }

async function administer(api: ApiClient, method: string, path: string, json?: object): Promise<ApiResponse> {
  const response = await api.requestWithRetry(`/api/admin/${path}`, { method, token: api.admin, json })
  expect(outcome(response)).toBe('200')
  return response
}

/** Creates shoppers at the nodes in turn, each with one unit of `sku` in the cart. */
async function fillCarts(api: ApiClient, count: number, sku: string): Promise<ApiShopper[]> {
  const shoppers: ApiShopper[] = []
  // One at a time, because `arrive` does not retry a request that is shed.
  for (let number = 0; number < count; number += 1)
    shoppers.push(await ApiShopper.arrive(api, nodes[number % nodes.length]))
  const added = await Promise.all(shoppers.map((shopper, number) => shopper.add(sku, 1, number)))
  expect(new Set(added.map(outcome))).toEqual(new Set(['200']))
  await waitForConvergence(api.cluster, nodes)
  return shoppers
}

/**
 * The load shedder's response. A slow machine sends it for the last requests of a burst, before it has read
 * them.
 */
const shedDetail = 'this server is overloaded; nothing was changed'

/**
 * Sends an order once. Only if the connection breaks or the node sheds it, it goes to the next node with the
 * same key.
 */
async function order(shopper: ApiShopper, first: number, json: object): Promise<string> {
  const request = { method: 'POST', key: randomUUID(), json }
  for (let attempt = 0; ; attempt += 1) {
    const isLast = attempt === nodes.length
    const response = await shopper
      .at(nodes[(first + attempt) % nodes.length]!, '/api/orders', request)
      .catch((error: unknown) => {
        if (isLast || !(error instanceof TypeError)) throw error
        return null
      })
    if (response !== null && (isLast || response.json['detail'] !== shedDetail)) return outcome(response)
  }
}

/**
 * Lets all shoppers order at once, and kills the primary at the first response. Returns each shopper's
 * outcome.
 */
async function rush(cluster: TestCluster, shoppers: readonly ApiShopper[], json: object): Promise<string[]> {
  const primary = await waitForPrimary(cluster, nodes)
  const outcomes = shoppers.map((shopper, number) => order(shopper, number, json))
  await Promise.race(outcomes)
  await cluster.crash(primary)
  const all = await Promise.all(outcomes)
  await cluster.restart(primary)
  await waitForConvergence(cluster, nodes)
  return all
}

/**
 * Expects that `limit` shoppers have an order at every voter, and that all others got `refusal` and still
 * have their cart.
 */
async function expectWinners(
  cluster: TestCluster,
  shoppers: readonly ApiShopper[],
  outcomes: readonly string[],
  { sku, refusal }: { sku: string; refusal: string },
): Promise<void> {
  const counts = [...Map.groupBy(outcomes, (text) => text)].map(([text, group]) => [text, group.length])
  expect(Object.fromEntries(counts)).toEqual({ 201: limit, [refusal]: shoppers.length - limit })
  const winners = shoppers.filter((_, number) => outcomes[number] === '201').map(({ user }) => user)
  for (const node of nodes) {
    const orders = [...(await fetchOrders(cluster, node)).values()]
    const placed = orders.filter(({ status, lines }) => status === 'placed' && lines[0]?.sku === sku)
    expect(placed.map(({ user }) => user).sort()).toEqual(winners.toSorted())
  }
  const carts = await Promise.all(
    shoppers.map(async (shopper, number) => quantities(await shopper.cart(number))),
  )
  expect(carts).toEqual(outcomes.map((text) => (text === '201' ? {} : { [sku]: 1 })))
}

test('in a rush during which the primary is killed, exactly ten buyers get the last ten units, and exactly ten get a discount code that is limited to ten uses', async () => {
  await withCluster({ nodes: 3, env }, async (cluster) => {
    const api = new ApiClient(cluster, nodes)
    for (const handle of ['vase', 'lamp']) await api.putProduct('n1', handle, 1_000)
    await administer(api, 'PATCH', 'stock/VASE', { quantity: limit, expectedQuantity: null })
    await administer(api, 'PUT', 'discounts/TEN', {
      value: { type: 'percent', percent: '10' },
      usesMax: limit,
    })

    const shoppers = await fillCarts(api, 200, 'VASE')
    const outcomes = await rush(cluster, shoppers, { hash: '*' })
    await expectWinners(cluster, shoppers, outcomes, { sku: 'VASE', refusal: '409 out-of-stock' })
    expect((await administer(api, 'GET', 'stock/VASE')).json).toMatchObject({ quantity: 0, available: false })

    const buyers = await fillCarts(api, 40, 'LAMP')
    const withCode = await rush(cluster, buyers, { hash: '*', discountCode: 'TEN' })
    await expectWinners(cluster, buyers, withCode, { sku: 'LAMP', refusal: '409 discount-invalid' })
    expect((await administer(api, 'GET', 'discounts/TEN')).json).toMatchObject({ uses: limit })
  })
})
