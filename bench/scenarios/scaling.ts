import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { defineScenario, mapBoth, noise, type Run } from '#bench/scenario.ts'
import { timeBroadcast } from '#bench/shop.ts'
import { median } from '#bench/statistics.ts'

/** The time for new nodes to finish starting, and to collect that garbage. */
const calmMs = 15_000
const idleMs = 6_000

/** Returns the mean cost of an idle node. */
async function measureIdle({ scale }: Run, cluster: Cluster) {
  await sleep(scale(calmMs))
  const beforeMs = cluster.cpuMs()
  await sleep(scale(idleMs))
  const cpuPercent = (100 * (cluster.cpuMs() - beforeMs)) / scale(idleMs) / cluster.urls.length
  return { cpuPercent, memoryMib: cluster.privateMib() }
}

/**
 * What an idle node costs, and how that and the broadcast grow with the cluster. Both clusters idle at the
 * same time.
 */
export const scaling = defineScenario({
  cluster: { nodes: 3 },
  figures: {
    cpuPercent: { name: 'CPU of an idle node, 3 nodes', unit: '% of a core', ratio: noise.latency },
    memoryMib: { name: 'private memory of an idle node, 3 nodes', unit: 'MiB', ratio: noise.cost },
    cpuGrowth: { name: 'CPU of an idle node, 10 nodes / 3 nodes', unit: '×', value: { max: 2 } },
    memoryGrowth: {
      name: 'private memory of an idle node, 10 nodes / 3 nodes',
      unit: '×',
      value: noise.cost,
    },
    broadcastMs: { name: 'until each of 10 nodes has a change', unit: 'ms', ratio: noise.latency },
  },
  async run(run) {
    const small = await mapBoth(run.clusters, (cluster) => measureIdle(run, cluster))
    await mapBoth(run.clusters, (cluster) => cluster.launch('up', '10'))
    const large = await mapBoth(run.clusters, (cluster) => measureIdle(run, cluster))
    const broadcastsMs = await run.alternate(3, (cluster) => timeBroadcast(cluster, run.scale(10)))
    const combine = (side: 'base' | 'head') => ({
      ...small[side],
      cpuGrowth: large[side].cpuPercent / small[side].cpuPercent,
      memoryGrowth: large[side].memoryMib / small[side].memoryMib,
      broadcastMs: median(broadcastsMs[side]),
    })
    return { base: [combine('base')], head: [combine('head')] }
  },
})
