import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import type { Request } from '#bench/http.ts'
import { getZone, roundTripsMs, startLinks } from '#bench/regions/links.ts'
import { defineScenario, mapBoth, type Figure, type Run } from '#bench/scenario.ts'
import { createAddition, createGuest, createOrder, cycle, putLamp, type Guest } from '#bench/shop.ts'
import { median, quantile } from '#bench/statistics.ts'
import { until } from '#test/fixtures/real-cluster.ts'

const sizes = [3, 6, 9]
const steps = { addition: 1, order: 1, page: 0 }
const guestsCount = 12
const purchasesPerGuest = 5

/** Runs `work` on a new cluster in three regions, of the same tree as `template`. */
async function inRegions<T>(template: Cluster, nodes: number, work: (cluster: Cluster) => Promise<T>) {
  using links = await startLinks(nodes, (position): number => cluster.launcher.basePort + 1_001 + position)
  await using cluster: Cluster = await template.prepareAnother({
    nodes,
    disablesBudgets: true,
    env: links.env,
  })
  await cluster.launch('up', String(nodes), '--no-sample')
  await putLamp(cluster)
  return await work(cluster)
}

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
async function timePurchase(cluster: Cluster, url: string, guest: Guest): Promise<typeof steps> {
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
async function buy(cluster: Cluster, count: number): Promise<(typeof steps)[]> {
  const urls = cluster.urls.filter((_, position) => getZone(position) === 'a')
  const shortest = []
  for (let number = 0; number < count; number += 1) {
    const url = cycle(urls, number)
    const guest = await createGuest(cluster, url)
    const purchases: (typeof steps)[] = []
    while (purchases.length < purchasesPerGuest) purchases.push(await timePurchase(cluster, url, guest))
    const findLeast = (step: keyof typeof steps): number => Math.min(...purchases.map((waits) => waits[step]))
    shortest.push({ addition: findLeast('addition'), order: findLeast('order'), page: findLeast('page') })
  }
  return shortest
}

async function countRoundTrips({ scale }: Run, cluster: Cluster): Promise<[string, number][]> {
  await electIn(cluster, 'a')
  await buy(cluster, scale(guestsCount / 2))
  const purchases = await buy(cluster, scale(guestsCount))
  return (Object.keys(steps) as (keyof typeof steps)[]).map((step) => {
    const waitMs = quantile(
      purchases.map((purchase) => purchase[step]),
      0.8,
    )
    return [`${step}${cluster.nodes.length}`, Math.floor(waitMs / roundTripsMs.ab)]
  })
}

/** The wide-area round trips of a purchase in the primary's region. */
export const regions = defineScenario({
  cluster: { nodes: 1 },
  figures: Object.fromEntries(
    sizes.flatMap((nodes) =>
      Object.entries(steps).map(([step, max]): [string, Figure] => [
        `${step}${nodes}`,
        { name: `${nodes} nodes: round trips of the ${step}`, unit: '', value: { max } },
      ]),
    ),
  ),
  run: (run) =>
    run.alternate(1, async (template) => {
      const counts = []
      for (const nodes of sizes)
        counts.push(...(await inRegions(template, nodes, (cluster) => countRoundTrips(run, cluster))))
      return Object.fromEntries(counts)
    }),
})

/** A purchase in region a, ten minutes after the primary was elected in the farthest region. */
export const farPrimary = defineScenario({
  cluster: { nodes: 1 },
  figures: {
    firstMs: { name: 'an order with its page, at first', unit: 'ms', showsRatio: true },
    laterMs: {
      name: 'the same after ten minutes',
      unit: 'ms',
      showsRatio: true,
      ratioToFixedBase: { max: 0.15 },
    },
    moves: { name: 'drains, and moves of the primary', unit: '', value: { max: 1 } },
  },
  // Both sides run at once, because they mostly wait.
  run: ({ clusters, scale }) =>
    mapBoth(clusters, (template) =>
      inRegions(template, 3, async (cluster) => {
        const timeOrders = async (): Promise<number> =>
          median((await buy(cluster, scale(guestsCount))).map(({ order, page }) => order + page))
        await electIn(cluster, 'c')
        const movesBefore = await cluster.countMoves()
        const [firstMs] = await Promise.all([timeOrders(), sleep(scale(600_000))])
        cluster.http.disconnect()
        return [{ firstMs, laterMs: await timeOrders(), moves: (await cluster.countMoves()) - movesBefore }]
      }),
    ),
})
