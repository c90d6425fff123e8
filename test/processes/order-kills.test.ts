/**
 * Real processes: home and primary killed together again and again while orders are being placed (P2, P3, P4). Every 201 and
 * 202 is accounted for exactly once afterwards, at every voter, and what was put into the carts was sold or is still there.
 */
import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import type { ClusterView } from '../../node/cluster/view.ts'
import type { UserId } from '../../node/kit/ids.ts'
import { orderIdOf } from '../../node/orders/freezing.ts'
import { until, withCluster } from '../worlds/real-cluster.ts'
import type { TestCluster } from '../worlds/real-cluster.ts'
import { ApiClient } from './api-client.ts'
import { ordersOf, primaryOf, settled, votersOf } from './cluster-state.ts'
import { ApiShopper, quantities } from './shopper.ts'
import type { OrderAnswer } from './shopper.ts'

/** In the normal run, which should not take a quarter of an hour; SOUK_KILLS=20 for the long one. */
const killsWanted = Number(process.env['SOUK_KILLS'] ?? 6)
/** Twenty rounds of some four seconds, on a machine that may be ten times as busy. */
const timeLimitMs = 900_000
const patienceMs = 180_000
const nodes = ['n1', 'n2', 'n3', 'n4', 'n5']
const shoppersCount = 4
const sku = 'LAMP'

type Ordered = {
  key: string
  shopper: ApiShopper
  hash: string
  status: number
  id: string
  number: string | null
}
/** The answers that shoppers got. */
class Ledger {
  readonly orders: Ordered[] = []
  /** Keys whose outcome nobody was told. */
  readonly unknown: { key: string; shopper: ApiShopper }[] = []
  readonly acknowledged = new Map<ApiShopper, number>()
  /** Additions of which nothing was heard: done, or not. */
  readonly doubtful = new Map<ApiShopper, number>()
  placed = 0
  goesOn = true

  /** One lamp into the cart, and an order of it, again and again. */
  async shop(shopper: ApiShopper): Promise<void> {
    for (let turn = 0; this.goesOn; turn += 1) {
      if (!(await this.#add(shopper, turn))) continue
      const key = randomUUID()
      try {
        const { hash } = await shopper.cart(turn + 1)
        const { status, order } = await shopper.order(hash, key, turn + 2)
        this.orders.push({ key, shopper, hash, status, id: order.id, number: order.number })
        if (status === 201) this.placed += 1
      } catch {
        this.unknown.push({ key, shopper })
      }
    }
  }

  async #add(shopper: ApiShopper, turn: number): Promise<boolean> {
    const count = (counts: Map<ApiShopper, number>): void =>
      void counts.set(shopper, (counts.get(shopper) ?? 0) + 1)
    try {
      const { status } = await shopper.add(sku, 1, turn)
      if (status === 200) count(this.acknowledged)
      return status === 200
    } catch {
      count(this.doubtful)
      return false
    }
  }
}

/** kill -9 of both in one moment; then orders go on, then both are back. */
async function killTogether(cluster: TestCluster, ledger: Ledger, shopper: ApiShopper): Promise<void> {
  const primary = await primaryOf(cluster, nodes)
  const home = (await shopper.cart()).home.node
  const dying = new Set([home, primary])
  await Promise.all([...dying].map((node) => cluster.crash(node)))
  const before = ledger.placed
  await until('orders are placed without them', () => ledger.placed >= before + 2, patienceMs)
  await Promise.all([...dying].map((node) => cluster.restart(node)))
}

/** The differences between the answers and the stored orders. */
function differences(ledger: Ledger, kept: Map<string, OrderAnswer>): string[] {
  const askedFor = (one: { key: string; shopper: ApiShopper }): string =>
    orderIdOf(one.shopper.user as UserId, one.key)
  const asked = new Set([...ledger.unknown, ...ledger.orders].map(askedFor))
  // A refusal names its reason, not the order.
  const promised = ledger.orders.filter(({ status }) => status === 201 || status === 202)
  const lost = promised.flatMap((told) => {
    const order = kept.get(told.id)
    const ends = told.status === 201 ? ['placed'] : ['placed', 'refused', 'cancelled']
    const isKept =
      told.id === askedFor(told) &&
      ends.includes(order?.status ?? 'lost') &&
      (told.status === 202 || order?.number === told.number)
    return isKept ? [] : [`${told.status} ${told.id} ${told.number}: ${JSON.stringify(order)}`]
  })
  const strangers = [...kept.keys()].filter((id) => !asked.has(id)).map((id) => `nobody asked for ${id}`)
  const numbers = [...kept.values()].flatMap(({ number }) => (number === null ? [] : [number]))
  const twice = numbers.filter((number, index) => numbers.indexOf(number) !== index)
  return [...lost, ...strangers, ...twice.map((number) => `${number} is of two orders`)]
}

/** Sold once or still in the cart: nothing lost, nothing doubled. */
async function checkConservation(
  ledger: Ledger,
  shopper: ApiShopper,
  kept: Map<string, OrderAnswer>,
): Promise<void> {
  const mine = [...kept.values()].filter((order) => order.user === shopper.user && order.status === 'placed')
  const sold = mine.flatMap(({ lines }) => lines).reduce((sum, { quantity }) => sum + quantity, 0)
  const left = quantities(await shopper.cart())[sku] ?? 0
  const acknowledged = ledger.acknowledged.get(shopper) ?? 0
  expect(sold + left).toBeGreaterThanOrEqual(acknowledged)
  expect(sold + left).toBeLessThanOrEqual(acknowledged + (ledger.doubtful.get(shopper) ?? 0))
}

test(
  `home and primary killed together ${killsWanted} times: every 201 and 202 is there exactly once`,
  async () => {
    await withCluster({ nodes: 5 }, async (cluster) => {
      const api = new ApiClient(cluster, nodes)
      await api.putProduct('n1', sku.toLowerCase(), 1_000)
      const ledger = new Ledger()
      const shoppers: ApiShopper[] = []
      for (let count = 0; count < shoppersCount; count += 1) shoppers.push(await ApiShopper.arrive(api))
      const shopping = shoppers.map((shopper) => ledger.shop(shopper))
      for (let kill = 0; kill < killsWanted; kill += 1)
        await killTogether(cluster, ledger, shoppers[kill % shoppersCount] as ApiShopper)
      ledger.goesOn = false
      await Promise.all(shopping)
      const [view] = await settled(cluster, nodes)
      const voters = votersOf(view as ClusterView)
      expect(voters).toHaveLength(5)
      const books = await Promise.all(voters.map((voter) => ordersOf(cluster, voter)))
      const kept = books[0] as Map<string, OrderAnswer>
      for (const book of books) expect(book).toEqual(kept)
      expect(differences(ledger, kept)).toEqual([])
      for (const shopper of shoppers) await checkConservation(ledger, shopper, kept)
      // The same key again, anywhere: the same order.
      const some = ledger.orders.filter(({ status }) => status === 201).filter((_, index) => index % 10 === 0)
      for (const [index, { key, shopper, hash, number }] of some.entries()) {
        const again = await shopper.order(hash, key, index)
        expect([again.status, again.order.number]).toEqual([201, number])
      }
      expect(ledger.placed).toBeGreaterThanOrEqual(killsWanted * 2)
    })
  },
  timeLimitMs,
)
