import { join } from 'node:path'
import Database from 'better-sqlite3'
import type { Cluster } from '#bench/cluster.ts'
import { openNode } from '#bench/large/install.ts'
import { defineScenario } from '#bench/scenario.ts'
import { createAddition, createGuest, createOrder, cycle, putLamp } from '#bench/shop.ts'
import { median } from '#bench/statistics.ts'
import { batchLengthMin } from '#node/shop/orders/search/order-index.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { closing } from '#util/closing.ts'
import { hourMs } from '#util/durations.ts'

const rounds = 3
const searchesPerRound = 100
const sameCost = { max: 2 }

/** How staff look for the order with a number. The product scatters the keys, as real ones are. */
const texts = {
  email: (number: number) => `buyer${(number * 48_271) % 2_147_483_647}@example.org`,
  number: (number: number) => `S-${String(number).padStart(6, '0')}`,
  tracking: (number: number) => `1Z999AA1${(number * 48_271) % 2_147_483_647}`,
  name: (number: number) => `Ada Love${number}lace`,
}

/** Places an order, and returns how long that took in milliseconds. */
async function placeOrder(cluster: Cluster): Promise<number> {
  const guest = await createGuest(cluster, cycle(cluster.urls, 0))
  await cluster.http.expect(200, guest.home, '/api/cart/items', createAddition(guest, 0))
  const startedMs = performance.now()
  await cluster.http.expect(201, guest.home, '/api/orders', createOrder(guest))
  return performance.now() - startedMs
}

/** Copies the one order of a stopped node until it has `count`. SQL does that in a minute for a million. */
function copyOrders(directory: string, count: number): void {
  using stores = openNode(directory)
  const { database } = stores.connections.shop
  const { index, term, config } = stores.shop.applied()
  for (const [name, toText] of Object.entries(texts)) database.function(`to_${name}`, toText)
  const numbers = `WITH RECURSIVE copies(n) AS
    (SELECT 2 UNION ALL SELECT n + 1 FROM copies WHERE n < ${count})`
  const order = database.prepare('SELECT user, json FROM orders').get()
  stores.shop.orders.skipTo(count)
  stores.shop.setApplied({ index: index + count, term, config })
  stores.log.resetTo(index + count, term, config)
  // Without a journal, the stores refuse to write, so they come first.
  database.unsafeMode().exec('PRAGMA journal_mode = OFF; PRAGMA cache_size = -300000')
  const ordersSql = `${numbers} INSERT INTO orders (log_index, id, user, status, changed_index, tags, json)
    SELECT ${index} + n, format('o%032x', n), :user, 'placed', 0, '[]',
      json_set(:json, '$.id', format('o%032x', n), '$.number', to_number(n)) FROM copies`
  database.prepare(ordersSql).run(order)
  database.exec(`${numbers} INSERT INTO order_contacts (log_index, contact, tracking)
    SELECT ${index} + n, json_object('name', to_name(n), 'email', to_email(n)),
      json_object('1', json_object('tracking', to_tracking(n))) FROM copies`)
}

function countUnindexed(directory: string): number {
  using database = closing(new Database(join(directory, 'shop.db'), { readonly: true }))
  const sql = `SELECT count(*) FROM (SELECT 1 FROM orders
    WHERE log_index > (SELECT ifnull(max(log_index), 0) FROM order_texts) LIMIT ${batchLengthMin})`
  return database.prepare<[], number>(sql).pluck().get()!
}

/** Gives a node `count` orders, and places more until it has indexed them. */
async function fill(cluster: Cluster, count: number) {
  const directory = join(cluster.launcher.directory, 'n1')
  await placeOrder(cluster)
  await cluster.launch('stop', 'n1')
  cluster.http.disconnect()
  copyOrders(directory, count)
  await cluster.launch('start', 'n1')
  const startedMs = performance.now()
  const ordersMs: number[] = []
  const isIndexed = async (): Promise<boolean> => {
    ordersMs.push(await placeOrder(cluster))
    return countUnindexed(directory) < batchLengthMin
  }
  await until('the orders are indexed', isIndexed, hourMs)
  return { indexingSeconds: (performance.now() - startedMs) / 1_000, orderMs: median(ordersMs) }
}

/** Returns the CPU time of looking for a random order in the lists of orders and of customers. */
async function timeSearch(cluster: Cluster, orders: number, kind: keyof typeof texts, count: number) {
  const { cpuMs } = await cluster.measure({ count, connections: 1 }, async () => {
    const number = 2 + Math.floor(Math.random() * (orders - 1))
    const q = texts[kind](number)
    const list = (name: string) =>
      cluster.http.expect(200, cycle(cluster.urls, 0), `/api/admin/${name}?q=${encodeURIComponent(q)}`, {
        headers: cluster.adminHeaders,
      })
    if (!(await list('orders')).body.includes(texts.email(number))) throw new Error(`${q} was not found`)
    await list('customers')
  })
  return cpuMs
}

/** One node with a million orders finds one of them, and so does a node with 10,000. */
export const orderSearch = defineScenario({
  cluster: { nodes: 1, disablesBudgets: true },
  ownBase: '10,000 orders',
  figures: {
    emailMs: { name: 'a whole e-mail address', unit: 'ms', ratio: sameCost },
    numberMs: { name: 'a whole order number', unit: 'ms', ratio: sameCost },
    trackingMs: { name: 'a whole tracking number', unit: 'ms', ratio: sameCost },
    nameMs: { name: 'a name', unit: 'ms' },
    indexingSeconds: { name: 'indexing all orders', unit: 's' },
    orderMs: { name: 'median latency of an order meanwhile', unit: 'ms' },
  },
  async run({ clusters, scale }) {
    await using small = await clusters.head.prepareAnother({ nodes: 1, disablesBudgets: true })
    await small.launch('up', '1', '--no-sample')
    await putLamp(small)
    const prepare = async (cluster: Cluster, orders: number) => {
      const filling = await fill(cluster, orders)
      // The first searches start the report thread, and compile its code.
      await timeSearch(cluster, orders, 'email', scale(searchesPerRound))
      return async () => ({
        ...filling,
        emailMs: await timeSearch(cluster, orders, 'email', scale(searchesPerRound)),
        numberMs: await timeSearch(cluster, orders, 'number', scale(searchesPerRound)),
        trackingMs: await timeSearch(cluster, orders, 'tracking', scale(searchesPerRound)),
        nameMs: await timeSearch(cluster, orders, 'name', 2),
      })
    }
    const measureSmall = await prepare(small, scale(10_000))
    const measureLarge = await prepare(clusters.head, scale(1_000_000))
    const base = []
    const head = []
    while (head.length < scale(rounds)) {
      base.push(await measureSmall())
      head.push(await measureLarge())
    }
    return { base, head }
  },
})
