import type { Cluster } from '#bench/cluster.ts'
import type { Request } from '#bench/http.ts'
import { getZone, roundTripsMs, startLinks } from '#bench/regions/links.ts'
import { defineScenario } from '#bench/scenario.ts'
import { openShop, prepareShop, type Shop } from '#bench/setup.ts'
import { createAddition, createGuest, createOrder, cycle, type Guest } from '#bench/shop.ts'
import { quantile } from '#bench/statistics.ts'
import { until } from '#test/fixtures/real-cluster.ts'

/** The milliseconds that a guest waits for each step of a purchase. */
type Waits = { addition: number; order: number; page: number }

const nodes = 6
const guestsCount = 12
const purchasesPerGuest = 5

/** Moves the primary to a zone by draining the others, so that it does not count as the operator's choice. */
async function electIn(cluster: Cluster, zone: string): Promise<void> {
  const others = cluster.nodes.filter((_, position) => getZone(position) !== zone).map(({ node }) => node)
  const setDraining = async (draining: boolean): Promise<void> => {
    const request = { method: 'PATCH', headers: cluster.adminHeaders, json: { draining } }
    for (const node of others)
      await cluster.http.expect(200, cycle(cluster.urls, 0), `/api/admin/cluster/members/${node}`, request)
  }
  await setDraining(true)
  await until(`the primary is in ${zone}`, async () =>
    (await cluster.views()).every(({ primary }) => primary !== null && !others.includes(primary.node)),
  )
  await setDraining(false)
  await until('no node drains', async () =>
    (await cluster.views()).every(({ members }) => members.every(({ draining }) => !draining)),
  )
}

/** Returns the milliseconds of each step of a purchase. */
async function timePurchase(cluster: Cluster, url: string, guest: Guest): Promise<Waits> {
  const time = async (status: number, path: string, request: Request) => {
    const sentMs = performance.now()
    const { body } = await cluster.http.expect(status, url, path, request)
    return { body, tookMs: performance.now() - sentMs }
  }
  const addition = await time(200, '/api/cart/items', createAddition(guest, 0))
  const order = await time(201, '/api/orders', createOrder(guest))
  const { id } = JSON.parse(order.body) as { id: string }
  const headers = { cookie: `souk_session=${guest.token}` }
  const page = await time(200, `/orders/${id}?new=true`, { headers })
  if (!page.body.includes('data-new="true"')) throw new Error('the page does not confirm the order')
  return { addition: addition.tookMs, order: order.tookMs, page: page.tookMs }
}

/**
 * Lets guests buy at the nodes of region a. Returns each one's shortest wait for each step, which has all of
 * the distance and little of the machine's noise.
 */
async function buy(cluster: Cluster, count: number): Promise<Waits[]> {
  const urls = cluster.urls.filter((_, position) => getZone(position) === 'a')
  const shortest = []
  for (let number = 0; number < count; number += 1) {
    const url = cycle(urls, number)
    const guest = await createGuest(cluster, url)
    const purchases: Waits[] = []
    while (purchases.length < purchasesPerGuest) purchases.push(await timePurchase(cluster, url, guest))
    const findLeast = (step: keyof Waits): number => Math.min(...purchases.map((waits) => waits[step]))
    shortest.push({ addition: findLeast('addition'), order: findLeast('order'), page: findLeast('page') })
  }
  return shortest
}

/** Returns the wait for a step that four of five guests stay within, in round trips to the nearest region. */
function countRoundTrips(purchases: readonly Waits[], step: keyof Waits): number {
  const waitsMs = purchases.map((waits) => waits[step])
  return Math.floor(quantile(waitsMs, 0.8) / roundTripsMs.ab)
}

/** The wide-area round trips of a purchase in the primary's region. */
export const regions = defineScenario({
  figures: {
    addition: { name: 'round trips of an addition', unit: '', value: { max: 1 } },
    order: { name: 'round trips of an order', unit: '', value: { max: 1 } },
    page: { name: 'round trips of the order’s page', unit: '', value: { max: 0 } },
  },
  run: ({ builds, alternate, scale }) =>
    alternate(builds, 1, async (build) => {
      await using cleanup = new AsyncDisposableStack()
      const getPort = (position: number): number => shop.cluster.launcher.basePort + 1_001 + position
      const { env } = cleanup.use(await startLinks(nodes, getPort))
      const shop: Shop = await prepareShop(build, { disablesBudgets: true, env }, cleanup)
      const { cluster } = await openShop(shop, nodes)
      await electIn(cluster, 'a')
      await buy(cluster, scale(guestsCount / 2))
      const purchases = await buy(cluster, scale(guestsCount))
      return {
        addition: countRoundTrips(purchases, 'addition'),
        order: countRoundTrips(purchases, 'order'),
        page: countRoundTrips(purchases, 'page'),
      }
    }),
})
