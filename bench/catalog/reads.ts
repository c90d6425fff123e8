import { Agent, request } from 'node:http'
import { join } from 'node:path'
import {
  benchmark,
  fillCatalog,
  getJson,
  load,
  onCluster,
  repeat,
  startServer,
  type Load,
} from '../harness.ts'
import { median } from '../report.ts'

const connections = 32
/** The number of popular URLs. */
const hotUrls = 1_000
const listSize = 24
const categories = 50
const agent = new Agent({ keepAlive: true, maxSockets: connections })

/** Sends a GET with Node's HTTP client and drains the response. */
function get(url: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { agent }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`${url}: ${response.statusCode}`))
      response.resume().on('end', resolve)
    })
    outgoing.on('error', reject).end()
  })
}

/** Collects Souk's cursor for each page of the list, to use with both servers. */
async function collectCursors(base: string, products: number): Promise<string[]> {
  const pages: string[] = []
  const wanted = Math.min(4 * hotUrls, Math.floor((products / listSize) * 2))
  for (let list = 0; list < 3 * categories && pages.length < wanted; list += 1) {
    const sort = ['title', 'price', 'newest'][list % 3]
    const query = `category=Category%20${Math.floor(list / 3)}&sort=${sort}&limit=${listSize}`
    let path: string | null = `/api/products?${query}`
    for (let page = 0; page < 40 && path !== null && pages.length < wanted; page += 1) {
      const { items, next }: { items: unknown[]; next: string | null } = await getJson(base + path)
      if (items.length === listSize) pages.push(path)
      path = next === null ? null : `/api/products?${query}&cursor=${next}`
    }
  }
  return pages
}

/** Returns another URL with the same meaning for each `variant`, whose bits say which letters of the values are percent-encoded. */
function respell(path: string, variant: number): string {
  let bits = variant
  return path.replaceAll(/(?<==[a-z]*)[a-z]/gi, (letter) => {
    const isEncoded = bits % 2 === 1
    bits >>= 1
    return isEncoded ? `%${letter.charCodeAt(0).toString(16)}` : letter
  })
}

/** Returns the URLs of each kind of read, with its target as a fraction of the baseline's throughput. */
function listReads(products: number, pages: readonly string[]) {
  const hottest = Math.min(products, hotUrls)
  const detail = (number: number): string => `/api/products/product-${number}`
  const page = (number: number): string => pages[number % pages.length] as string
  return [
    { what: 'detail, distinct', share: 0.85, path: (number: number) => detail((number * 7_919) % products) },
    {
      what: 'list of 24, distinct',
      share: 0.9,
      path: (number: number) => respell(page(number), Math.floor(number / pages.length)),
    },
    {
      what: 'detail, hottest thousand',
      share: 1.3,
      path: (number: number) => detail((number * 31) % hottest),
    },
    {
      what: 'list of 24, hottest thousand',
      share: 1.3,
      path: (number: number) => page(number % hotUrls),
    },
  ]
}

/** Compares one node with a baseline server that runs one indexed query per request. Server and client have a core each. */
export const catalog = benchmark({
  title: 'Reads of the catalog by one node',
  options: { products: [2_465, 100_000], runs: 5, seconds: 3 },
  quick: { products: [2_465], runs: 1, seconds: 1 },
  minutesMax: 30,
  async run(report, { products: sizes, runs, seconds }) {
    const measure = async (products: number): Promise<void> =>
      await onCluster({ nodes: 1 }, async (cluster) => {
        await fillCatalog(cluster, products)
        const bare = await startServer('bare-reads.ts', join(cluster.directory, 'n1', 'shop.db'))
        const own = cluster.url('n1')
        for (const { what, share, path } of listReads(products, await collectCursors(own, products))) {
          let number = 0
          const read = (base: string): Promise<Load> =>
            load(connections, { seconds }, () => get(base + path(number++)))
          const rounds = await repeat(runs + 1, async () => [await read(own), await read(bare.base)] as const)
          // The first run warms both up.
          const [ours, theirs] = [0, 1].map((server) => rounds.slice(1).map((round) => round[server] as Load))
          const baseline = median((theirs as Load[]).map(({ perSecond }) => perSecond))
          const target = { least: share * baseline }
          const name = `${what}, ${products.toLocaleString('en')} products`
          report.addLoads(name, ours as Load[], { target, baseline })
        }
        bare.stop()
      })
    for (const products of sizes) await measure(products)
  },
})
