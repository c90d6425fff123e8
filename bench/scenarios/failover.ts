import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { defineScenario } from '#bench/scenario.ts'
import { addLamp, checkCart, createGuests, createOrder, type Guest } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'

/**
 * The time between two kills. A voter that loses two primaries within ten election timeouts suspects its own
 * link, and waits 200 to 400 ms before it campaigns (`node/core/raft/election.ts`). This scenario measures a
 * single failure, so it must leave at least that much time.
 */
const betweenKillsMs = 15_000

async function isHealthy(cluster: Cluster): Promise<boolean> {
  const views = await cluster.views()
  const primaries = new Set(views.map(({ primary }) => primary?.node))
  const areAlive = views.every(({ members }) => members.every(({ alive }) => alive))
  return areAlive && primaries.size === 1 && !primaries.has(undefined)
}

/** Returns a guest with a filled cart, whose home server's URL satisfies `isWanted`. */
function findGuest(cluster: Cluster, isWanted: (home: string) => boolean): Promise<Guest> {
  return until('a guest has the wanted home server', async () => {
    const guests = await createGuests(cluster, 6)
    await Promise.all(guests.map((_, number) => addLamp(cluster, guests, number)))
    return guests.find(({ home }) => isWanted(home))
  })
}

/**
 * Signals the primary, times an order at another home server and the read of a cart that it served, and
 * revives it.
 */
async function failPrimary(cluster: Cluster, signal: 'SIGKILL' | 'SIGSTOP'): Promise<[number, number]> {
  await until('the cluster is healthy', () => isHealthy(cluster))
  const primary = await cluster.primary()
  const buyer = await findGuest(cluster, (home) => home !== primary.url)
  const reader = await findGuest(cluster, (home) => home === primary.url)
  const order = createOrder(buyer)
  const isPlaced = async (): Promise<boolean> =>
    (await cluster.http.send(buyer.home, '/api/orders', order)).status === 201
  process.kill(primary.pid, signal)
  const startedMs = performance.now()
  const elapsedMs = (): number => performance.now() - startedMs
  const timesMs = await Promise.all([
    until('the order is placed', isPlaced).then(elapsedMs),
    checkCart(cluster, reader, buyer.home).then(elapsedMs),
  ])
  await cluster.launch(signal === 'SIGKILL' ? 'start' : 'resume', primary.node)
  return timesMs
}

/**
 * The failure of a primary that is also a home server. A closed port must be noticed before any timeout
 * expires.
 */
export const failover = defineScenario({
  figures: {
    killedOrderMs: { name: 'killed: until an order is placed', unit: 'ms', value: { max: 500 } },
    killedCartMs: { name: 'killed: until its cart is served', unit: 'ms', value: { max: 300 } },
    pausedOrderMs: { name: 'unresponsive: until an order is placed', unit: 'ms', value: { max: 1_300 } },
    pausedCartMs: { name: 'unresponsive: until its cart is served', unit: 'ms', value: { max: 1_500 } },
  },
  run: async ({ openShops, alternate }) =>
    await alternate(await openShops(3), 3, async ({ cluster }, round) => {
      if (round > 0) await sleep(betweenKillsMs)
      const [pausedOrderMs, pausedCartMs] = await failPrimary(cluster, 'SIGSTOP')
      const [killedOrderMs, killedCartMs] = await failPrimary(cluster, 'SIGKILL')
      return { killedOrderMs, killedCartMs, pausedOrderMs, pausedCartMs }
    }),
})
