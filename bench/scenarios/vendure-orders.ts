/** Orders from the empty cart to the last e-mail, in one process of Vendure and in one node of this tree. */

import { runLoad } from '#bench/cluster.ts'
import { defineScenario } from '#bench/scenario.ts'
import { createGuest } from '#bench/shop.ts'
import { Vendure, vendureVersion } from '#bench/vendure/vendure.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { fillCart, isDelivered, openMailServer, openShop, orderPayAndShip } from './real-orders.ts'

/** The orders of each round. The first round is not measured. */
const rounds = [60, 30, 30]
const connections = 4
const deliveryTimeoutMs = 120_000

type Seller = {
  readonly sell: (number: number) => Promise<void>
  /** Returns whether the e-mails of this many orders have arrived. */
  readonly hasSent: (count: number) => boolean
  readonly cpuMs: () => number
}

async function measure({ sell, hasSent, cpuMs }: Seller, sold: number, count: number) {
  const cpuBeforeMs = cpuMs()
  const startedMs = performance.now()
  await runLoad({ count, connections }, (number) => sell(sold + number))
  await until('all e-mails have arrived', () => hasSent(sold + count), deliveryTimeoutMs)
  const perSecond = (1_000 * count) / (performance.now() - startedMs)
  return { perSecond, cpuMs: (cpuMs() - cpuBeforeMs) / count }
}

async function openVendure(cleanup: AsyncDisposableStack): Promise<Seller> {
  const { mails, url } = await openMailServer(cleanup)
  const vendure = await Vendure.start(cleanup, 10, url)
  return {
    sell: (number) => vendure.orderPayAndShip(number),
    hasSent: (count) => mails.mails.length >= count,
    cpuMs: () => vendure.cpuMs(),
  }
}

/** The shops take turns. */
export const vendureOrders = defineScenario({
  cluster: { nodes: 1 },
  ownBase: `Vendure ${vendureVersion}`,
  figures: {
    cpuMs: { name: 'CPU time of an order', unit: 'ms', showsRatio: true },
    perSecond: { name: 'throughput, until the last e-mail', unit: '/s', showsRatio: true },
  },
  async run({ clusters, scale }) {
    await using cleanup = new AsyncDisposableStack()
    const vendure = await openVendure(cleanup)
    const shop = await openShop(clusters.head, 1, cleanup)
    const { cluster } = shop
    const souk: Seller = {
      async sell() {
        const guest = await createGuest(cluster, cluster.randomUrl())
        await fillCart(cluster, guest)
        await orderPayAndShip(cluster, guest, guest.home)
      },
      hasSent: (count) => isDelivered(shop, count),
      cpuMs: () => cluster.cpuMs(),
    }
    const base = []
    const head = []
    let sold = 0
    for (const count of rounds.map(scale)) {
      base.push(await measure(vendure, sold, count))
      head.push(await measure(souk, sold, count))
      sold += count
    }
    return { base: base.slice(1), head: head.slice(1) }
  },
})
