import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { runLoad, type Cluster } from '#bench/cluster.ts'
import type { Request } from '#bench/http.ts'
import { defineScenario, mapAll, needlessMoves, noise, withMoves } from '#bench/scenario.ts'
import { createAddition, createGuests, createOrder, cycle, putLamp } from '#bench/shop.ts'
import { median } from '#bench/statistics.ts'

const crawlerConnections = 32
const buyerPauseMs = 100
const asCrawler = { headers: { accept: 'text/html', 'accept-encoding': 'gzip, br' } }

async function listHandles({ http, urls }: Cluster): Promise<string[]> {
  const { body } = await http.expect(200, cycle(urls, 0), '/api/products?limit=100')
  return (JSON.parse(body) as { items: { handle: string }[] }).items.map(({ handle }) => handle)
}

async function readTerm(cluster: Cluster): Promise<number> {
  return Math.max(...(await cluster.views()).map(({ term }) => term))
}

/** Lets one guest after the other buy at `url`. Returns the median waits. */
async function buy(cluster: Cluster, url: string, durationMs: number) {
  const additionsMs: number[] = []
  const ordersMs: number[] = []
  const time = async (statuses: number[], path: string, request: Request): Promise<number> => {
    const sentMs = performance.now()
    const { status } = await cluster.http.send(url, path, request)
    if (!statuses.includes(status)) throw new Error(`${url}${path} responded with ${status}`)
    return performance.now() - sentMs
  }
  await runLoad({ connections: 1, durationMs }, async (number) => {
    const guest = cycle(await createGuests(cluster, 1), 0)
    additionsMs.push(await time([200], '/api/cart/items', createAddition(guest, number)))
    // An order is pending if it meets an election, which has its own figure.
    ordersMs.push(await time([201, 202], '/api/orders', createOrder(guest)))
    await sleep(buyerPauseMs)
  })
  return { additionMs: median(additionsMs), orderMs: median(ordersMs) }
}

async function measure(cluster: Cluster, connections: number, durationMs: number) {
  const [{ url }, term, handles] = await Promise.all([
    cluster.primary(),
    readTerm(cluster),
    listHandles(cluster),
  ])
  await cluster.http.connect(url, connections + 1)
  const crawling = runLoad({ connections, durationMs }, async (number) => {
    const handle = cycle(handles, number >> 1)
    const page = number % 2 === 0 ? `/products/${handle}?` : `/products?q=${handle.split('-').at(-1)}&`
    await cluster.http.expect(200, url, `${page}ref=${randomUUID()}`, asCrawler)
  })
  const buying = buy(cluster, url, durationMs)
  await Promise.allSettled([crawling, buying])
  const [{ perSecond }, waits] = await Promise.all([crawling, buying])
  return { ...waits, perSecond, elections: (await readTerm(cluster)) - term }
}

/** Buyers at a primary that crawlers keep busy with pages that are not cached. */
export const crawl = defineScenario({
  cluster: { nodes: 3, disablesBudgets: true, hasSample: true },
  figures: {
    orderMs: { name: 'wait for an order', unit: 'ms', ratio: noise.latency },
    additionMs: { name: 'wait for an addition', unit: 'ms', ratio: noise.latency },
    perSecond: { name: 'pages that the crawlers get', unit: '/s', showsRatio: true },
    elections: { name: 'elections', unit: '', value: { max: 0 }, isCount: true },
    moves: needlessMoves,
  },
  async run({ all, scale, alternate }) {
    await mapAll(all, async (cluster) => {
      await putLamp(cluster)
      await measure(cluster, 4, scale(8_000))
    })
    return await alternate(3, (cluster) =>
      withMoves(cluster, () => measure(cluster, crawlerConnections, scale(8_000))),
    )
  },
})
