/** Orders from the empty cart to the last e-mail, in one process of Vendure and in one node of this tree. */

import { runLoad } from '#bench/cluster.ts'
import { startReceivers } from '#bench/receivers.ts'
import { defineScenario } from '#bench/scenario.ts'
import type { Shop } from '#bench/setup.ts'
import { createGuest } from '#bench/shop.ts'
import { Vendure, vendureVersion } from '#bench/vendure/vendure.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { fillCart, isDelivered, orderPayAndShip } from './real-orders.ts'

const counts = { warmUp: 60, round: 30 }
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
  const { mails, smtpUrl } = await startReceivers(cleanup)
  const server = await Vendure.start(cleanup, smtpUrl)
  return {
    sell: (number) => server.orderPayAndShip(number),
    hasSent: (count) => mails.size >= count,
    cpuMs: () => server.cpuMs(),
  }
}

function toSeller(shop: Shop): Seller {
  const { cluster } = shop
  return {
    async sell(number) {
      const guest = await createGuest(cluster, cluster.randomUrl())
      await fillCart(cluster, guest)
      await orderPayAndShip(cluster, guest, guest.home, number)
    },
    hasSent: (count) => isDelivered(shop, count),
    cpuMs: () => cluster.cpuMs(),
  }
}

/** The shops take turns. */
export const vendure = defineScenario({
  ownBase: `Vendure ${vendureVersion}`,
  figures: {
    cpuMs: { name: 'CPU time of an order', unit: 'ms', showsRatio: true },
    perSecond: { name: 'throughput, until the last e-mail', unit: '/s', showsRatio: true },
  },
  async run({ cleanup, openShops, alternate, scale }) {
    const warmUp = scale(counts.warmUp)
    const count = scale(counts.round)
    const sellers = [
      await openVendure(cleanup),
      ...(await openShops(1, { disablesBudgets: true })).map(toSeller),
    ]
    for (const seller of sellers) await measure(seller, 0, warmUp)
    return await alternate(sellers, 2, (seller, round) => measure(seller, warmUp + round * count, count))
  },
})
