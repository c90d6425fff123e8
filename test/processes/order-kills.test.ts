/**
 * Repeatedly kills the home server and the primary together while orders are placed (guarantees P2, P3, P4).
 * Every accepted order must exist exactly once on every voter, and every added item must be sold or still in
 * its cart.
 */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { computeOrderId } from '#node/shop/orders/placing/checkout.ts'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { cases } from '#test/harness/settings.ts'
import type { UserId } from '#util/ids.ts'
import { ApiClient } from './api-client.ts'
import { fetchOrders, waitForPrimary, waitForConvergence, voterNames } from './cluster-state.ts'
import { ApiShopper, quantities, type OrderBody } from './shopper.ts'

/** The default keeps the run short. Set SOUK_KILLS=20 for a long run. */
const killsWanted = Number(process.env['SOUK_KILLS'] ?? cases(6, 2))
/** Allows twenty rounds of about four seconds on a machine that is ten times slower. */
const timeLimitMs = 900_000
const waitTimeoutMs = 180_000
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
/** Records the responses that shoppers received. */
class Ledger {
  readonly orders: Ordered[] = []
  /** Idempotency keys of orders with an unknown outcome. */
  readonly unknown: { key: string; shopper: ApiShopper }[] = []
  readonly acknowledged = new Map<ApiShopper, number>()
  /** The number of cart additions with an unknown outcome, per shopper. */
  readonly doubtful = new Map<ApiShopper, number>()
  placed = 0
  goesOn = true

  /** Repeatedly adds one lamp to the cart and orders it. */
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

/**
 * Kills the home server and the primary at once with SIGKILL, waits for orders to resume, and restarts both.
 */
async function killTogether(cluster: TestCluster, ledger: Ledger, shopper: ApiShopper): Promise<void> {
  const primary = await waitForPrimary(cluster, nodes)
  const home = (await shopper.cart()).home.node
  const dying = new Set([home, primary])
  await Promise.all([...dying].map((node) => cluster.crash(node)))
  const before = ledger.placed
  await until('orders are placed without them', () => ledger.placed >= before + 2, waitTimeoutMs)
  await Promise.all([...dying].map((node) => cluster.restart(node)))
}

/** Returns the discrepancies between the responses and the stored orders. */
function differences(ledger: Ledger, stored: Map<string, OrderBody>): string[] {
  const toRequestedId = (one: { key: string; shopper: ApiShopper }): string =>
    computeOrderId(one.shopper.user as UserId, one.key)
  const requested = new Set([...ledger.unknown, ...ledger.orders].map(toRequestedId))
  // A rejection carries no order, so only 201 and 202 can be compared.
  const promised = ledger.orders.filter(({ status }) => status === 201 || status === 202)
  const lost = promised.flatMap((acknowledged) => {
    const order = stored.get(acknowledged.id)
    const ends = acknowledged.status === 201 ? ['placed'] : ['placed', 'refused', 'cancelled']
    const isKept =
      acknowledged.id === toRequestedId(acknowledged) &&
      ends.includes(order?.status ?? 'lost') &&
      (acknowledged.status === 202 || order?.number === acknowledged.number)
    return isKept
      ? []
      : [`${acknowledged.status} ${acknowledged.id} ${acknowledged.number}: ${JSON.stringify(order)}`]
  })
  const unexpected = [...stored.keys()]
    .filter((id) => !requested.has(id))
    .map((id) => `nobody requested ${id}`)
  const numbers = [...stored.values()].flatMap(({ number }) => (number === null ? [] : [number]))
  const twice = numbers.filter((number, index) => numbers.indexOf(number) !== index)
  return [...lost, ...unexpected, ...twice.map((number) => `${number} is of two orders`)]
}

/** Asserts that each added item was either sold once or is still in the cart. */
async function checkConservation(
  ledger: Ledger,
  shopper: ApiShopper,
  kept: Map<string, OrderBody>,
): Promise<void> {
  const mine = [...kept.values()].filter((order) => order.user === shopper.user && order.status === 'placed')
  const sold = mine.flatMap(({ lines }) => lines).reduce((sum, { quantity }) => sum + quantity, 0)
  const left = quantities(await shopper.cart())[sku] ?? 0
  const acknowledged = ledger.acknowledged.get(shopper) ?? 0
  expect(sold + left).toBeGreaterThanOrEqual(acknowledged)
  expect(sold + left).toBeLessThanOrEqual(acknowledged + (ledger.doubtful.get(shopper) ?? 0))
}

test(
  `every accepted order exists exactly once after the shopper's home server and the primary are killed together ${killsWanted} times`,
  async () => {
    await withCluster({ nodes: 5 }, async (cluster) => {
      const api = new ApiClient(cluster, nodes)
      await api.putProduct('n1', sku.toLowerCase(), 1_000)
      const ledger = new Ledger()
      const shoppers: ApiShopper[] = []
      // Spread the home servers: a guest usually stays on the node that creates it.
      for (const node of nodes.slice(-shoppersCount)) shoppers.push(await ApiShopper.arrive(api, node))
      const shopping = shoppers.map((shopper) => ledger.shop(shopper))
      for (let kill = 0; kill < killsWanted; kill += 1)
        await killTogether(cluster, ledger, shoppers[kill % shoppersCount] as ApiShopper)
      ledger.goesOn = false
      await Promise.all(shopping)
      const [view] = await waitForConvergence(cluster, nodes)
      const voters = voterNames(view as ClusterView)
      expect(voters).toHaveLength(5)
      const books = await Promise.all(voters.map((voter) => fetchOrders(cluster, voter)))
      const kept = books[0] as Map<string, OrderBody>
      for (const book of books) expect(book).toEqual(kept)
      expect(differences(ledger, kept)).toEqual([])
      for (const shopper of shoppers) await checkConservation(ledger, shopper, kept)
      // A retry with the same key at any node returns the same order.
      const some = ledger.orders.filter(({ status }) => status === 201).filter((_, index) => index % 10 === 0)
      for (const [index, { key, shopper, hash, number }] of some.entries()) {
        const again = await shopper.order(hash, key, index)
        expect(again.status).toBe(201)
        expect(again.order.number).toEqual(number)
      }
      expect(ledger.placed).toBeGreaterThanOrEqual(killsWanted * 2)
    })
  },
  timeLimitMs,
)
