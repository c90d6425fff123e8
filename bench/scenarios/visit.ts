/** What a shopper's visit costs, on one node and on three. All clusters get each visit at the same time. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { defineScenario, mapAll, noise, type Run } from '#bench/scenario.ts'
import { Storefront, createPhotos } from '#bench/visit/storefront.ts'
import { until } from '#test/fixtures/real-cluster.ts'

const counts = { photos: 48, warmUp: 800, rounds: 3, round: 400 }
const visitors = 16
const visitsPerChange = 200
/**
 * Long enough for the checks that follow a start, for a collection of their garbage, and for idle threads to
 * end.
 */
const restMs = 45_000

/** Restarts the nodes, so that their memory is that of serving, and not of resizing or copying photos. */
async function restart(cluster: Cluster): Promise<void> {
  await until('the cluster has settled', async () => (await cluster.views()).every(({ settled }) => settled))
  cluster.http.disconnect()
  const nodes = String(cluster.urls.length)
  await cluster.launcher.command('down')
  await cluster.launch('up', nodes)
}

/** Makes the visits from number `first` on. Returns each shop's cost of one. */
async function measureRound(shops: readonly Storefront[], first: number, count: number) {
  const before = shops.map(({ cluster, traffic }) => ({ ...traffic, cpuMs: cluster.cpuMs() }))
  await shops[0]!.cluster.measure({ count, connections: visitors }, async (offset) => {
    if (offset % visitsPerChange === 0) await Promise.all(shops.map((shop) => shop.changePrice()))
    await Promise.all(shops.map((shop) => shop.visit(first + offset)))
  })
  return shops.map(({ cluster, traffic }, at) => ({
    cpuMs: (cluster.cpuMs() - before[at]!.cpuMs) / count,
    privateMib: cluster.privateMib(),
    requests: (traffic.requests - before[at]!.requests) / count,
    photos: (traffic.photos - before[at]!.photos) / count,
    retries: traffic.retries - before[at]!.retries,
  }))
}

/** Returns the results by round and then by shop. */
async function measureRounds({ scale }: Run, shops: readonly Storefront[]) {
  const warmUp = scale(counts.warmUp)
  const count = scale(counts.round)
  await measureRound(shops, 0, warmUp)
  const rounds = []
  while (rounds.length < scale(counts.rounds))
    rounds.push(await measureRound(shops, warmUp + rounds.length * count, count))
  return rounds
}

/**
 * The visit that Chromium makes: pages, suggestions, styles, scripts, photos, an addition, and sometimes an
 * order.
 */
export const visit = defineScenario({
  cluster: { nodes: 1, disablesBudgets: true, hasSample: true },
  measuresCheckout: true,
  figures: {
    oneMs: {
      name: 'CPU time of a visit, one node',
      unit: 'ms',
      ratio: noise.cost,
    },
    threeMs: {
      name: 'CPU time of a visit, three nodes',
      unit: 'ms',
      ratio: noise.cost,
    },
    oneMib: { name: 'private memory under visits, one node', unit: 'MiB', ratio: noise.cost },
    threeMib: { name: 'private memory under visits, each of three nodes', unit: 'MiB', ratio: noise.cost },
    restedMib: { name: 'private memory at rest, one node', unit: 'MiB', ratio: noise.cost },
    requests: { name: 'requests of a visit', unit: '' },
    photos: { name: 'of them photos', unit: '' },
    retries: { name: 'requests repeated after 503 or 504', unit: '', isCount: true },
  },
  async run(run) {
    const { all, scale } = run
    const photos = await createPhotos(scale(counts.photos))
    const shops = await mapAll(all, (cluster) => Storefront.open(cluster, photos))
    await mapAll(all, restart)
    await sleep(scale(restMs))
    const restedMib = all.map((cluster) => cluster.privateMib())
    const alone = await measureRounds(run, shops)
    await mapAll(all, async (cluster) => {
      await cluster.launch('up', '3')
      await restart(cluster)
    })
    const together = await measureRounds(run, shops)
    return run.bySide((cluster) => {
      const at = all.indexOf(cluster)
      return alone.map((round, number) => {
        const one = round[at]!
        const three = together[number]![at]!
        return {
          ...one,
          oneMs: one.cpuMs,
          threeMs: three.cpuMs,
          oneMib: one.privateMib,
          threeMib: three.privateMib,
          restedMib: restedMib[at]!,
          retries: one.retries + three.retries,
        }
      })
    })
  },
})
