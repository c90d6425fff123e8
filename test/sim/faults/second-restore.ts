/**
 * Restores backups into two isolated clusters with identical, rewound clocks, and keeps selling in all three
 * shops (P13, P20).
 */

import type { ShopEvent } from '#node/api.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { bootFromBackup } from '#test/fixtures/backups.ts'
import { newCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { allDocuments } from '#test/sim/checkers/book-checks.ts'
import { checkDocumentsUnchanged, checkSeries } from '#test/sim/checkers/books.ts'
import { allOrders } from '#test/sim/checkers/convergence.ts'
import {
  checkTimelines,
  recordTimelines,
  type FeedEntry,
  type FeedResponse,
  type TimelineProbe,
} from '#test/sim/checkers/timelines.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { hourMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'

const readLimitMs = 60_000
const retryPauseMs = 200
const deadlinesPassedMs = 2 * hourMs
/** Longer than the interval at which the primary expires orders. */
const expiryWaitMs = 12_000

function toEntry({ number, type, subject, order }: ShopEvent): FeedEntry {
  return { id: String(number), type, subject, orderNumber: order?.number ?? null }
}

async function readFeed(cluster: Cluster, cursor: string | null): Promise<FeedResponse> {
  const events: FeedEntry[] = []
  for (let after = cursor === null ? null : Number(cursor); ;) {
    try {
      const { api } = cluster.inService.find(({ isUp, isRemoved }) => isUp && !isRemoved) as Host
      const page = await api.feed.read({ after, types: [], limit: 1_000 })
      events.push(...page.events.map(toEntry))
      if (page.isEnd) return { events }
      after = page.next
    } catch (error) {
      if (!isSoukError(error)) throw error
      const { fork } = error.data as { fork?: number | null }
      if (error.code === 'other-timeline') return { fork: fork?.toString() ?? null }
      await cluster.sleep(retryPauseMs)
    }
  }
}

/** Returns a probe that reads the cluster's event feed, advancing virtual time as needed. */
export function probeCluster(name: string, cluster: Cluster): TimelineProbe {
  const read = async (after: string | null): Promise<FeedResponse> => {
    const response = await cluster.finish(readFeed(cluster, after), readLimitMs)
    if (response === null) throw new Error(`the feed of ${name} can't be read after ${after}`)
    return response
  }
  return { name, read }
}

/** Orders a lamp as a new guest, and returns the order's number. */
export async function sellLamp(cluster: SimulatedCluster): Promise<string | null> {
  const [host] = cluster.up as [Host]
  const guest = cluster.guest()
  await cluster.add(guest, host)
  return (await cluster.run(host.api.orders.place(guest, { key: 'lamp', hash: '*' }))).order.number
}

/** Issues the invoice of the newest order of a restored shop. */
async function invoiceNewestOrder(cluster: SimulatedCluster): Promise<void> {
  const [{ api, incarnation }] = cluster.up as [Host]
  const [newest] = allOrders(incarnation!).keys()
  await cluster.run(api.orders.issueInvoice(newest!, 'Restored'))
}

/**
 * Lets every payment deadline pass in a shop that was just restored, and reports what it does to its orders
 * by itself.
 */
async function checkReview(original: Cluster, shop: SimulatedCluster): Promise<void> {
  const incarnation = shop.up[0]!.incarnation!
  const before = allOrders(incarnation)
  const documents = allDocuments(incarnation).length
  shop.setClusterTime(deadlinesPassedMs)
  await shop.runFor(expiryWaitMs)
  for (const [id, { status, history, holds = [] }] of allOrders(incarnation)) {
    if (history.length > (before.get(id)?.history.length ?? Infinity))
      original.violation(`after a restore, order ${id} became ${status} by itself`)
    if (!isOpenStatus(status)) continue
    original.count('open orders restored')
    if (!holds.includes('restored')) original.violation(`after a restore, order ${id} is not in review`)
  }
  if (allDocuments(incarnation).length > documents) original.violation('a restored shop invoiced by itself')
}

/** Checks that the invoice numbers of each shop have no gap, and that no number names two documents (P20). */
function checkInvoiceNumbers(original: Cluster, restored: readonly Cluster[]): void {
  const nodes = [original, ...restored].flatMap((shop) => shop.incarnations())
  const copies = nodes.map(({ incarnation }) => allDocuments(incarnation))
  for (const text of [...copies.flatMap(checkSeries), ...checkDocumentsUnchanged(copies.flat())])
    original.violation(`P20: after a restore, ${text}`)
}

/**
 * Restores each file into its own cluster, and reports violations to `original`. The two files may be
 * identical.
 */
export async function restoreTwice(original: Cluster, files: readonly [Buffer, Buffer]): Promise<void> {
  const random = original.random.fork('second restore')
  const restored = files.map((file) => ({
    file,
    shop: newCluster({ nodes: 1, seed: random.below(2 ** 32) }),
  }))
  try {
    for (const { file, shop } of restored) {
      await bootFromBackup(shop, file)
      await checkReview(original, shop)
      await shop.changeCatalog(replace('lamp', { variants: [variant('LAMP', 1_000)] }))
      if ((await sellLamp(shop)) === null) original.violation('progress: a restored shop refuses an order')
      else await invoiceNewestOrder(shop)
    }
    const probes = restored.map(({ shop }, index) => probeCluster(`restore ${index + 1}`, shop))
    const record = await recordTimelines([probeCluster('the original', original), ...probes])
    for (const text of checkTimelines(record)) original.violation(`P13: ${text}`)
    checkInvoiceNumbers(
      original,
      restored.map(({ shop }) => shop),
    )
    for (const text of restored.flatMap(({ shop }) => shop.violations))
      original.violation(`after a restore, ${text}`)
    original.count('second restores')
  } finally {
    for (const { shop } of restored) shop.close()
  }
}
