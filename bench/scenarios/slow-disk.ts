import { setTimeout as sleep } from 'node:timers/promises'
import { runLoad, type Cluster } from '#bench/cluster.ts'
import { defineScenario, type Run } from '#bench/scenario.ts'
import { createAddition, createGuest, type Guest } from '#bench/shop.ts'
import { median } from '#bench/statistics.ts'
import { throttleFsyncs } from '#test/chaos/harness/abilities.ts'

const fsyncMs = 3_000
const pauseMs = 1_000

async function measure({ scale }: Run, cluster: Cluster) {
  const primary = await cluster.primary()
  const { url, pid } = cluster.nodes.find(({ node }) => node !== primary.node)!
  const regular = await createGuest(cluster, url)
  const add = async (durationMs: number) => {
    const waitsMs: number[] = []
    let errors = 0
    const time = async (guest: Guest): Promise<void> => {
      const sentMs = performance.now()
      const { status } = await cluster.http.send(url, '/api/cart/items', createAddition(guest, 0))
      if (status !== 200) errors += 1
      waitsMs.push(performance.now() - sentMs)
    }
    // The guests add in rounds. Otherwise one with a fast home server would make most of the additions.
    await runLoad({ connections: 1, durationMs }, async () => {
      const newcomers = [await createGuest(cluster, url), await createGuest(cluster, url)]
      await Promise.all([regular, ...newcomers].map(time))
      await sleep(pauseMs)
    })
    return { medianMs: median(waitsMs), longestMs: Math.max(...waitsMs), errors }
  }
  const healthy = await add(scale(3_000))
  const repair = await throttleFsyncs(pid ?? 0, scale(fsyncMs))
  try {
    await add(scale(30_000))
    return { ...(await add(scale(15_000))), healthyMs: healthy.medianMs }
  } finally {
    await repair()
  }
}

/** Additions that enter at a secondary whose fsyncs take three seconds. */
export const slowDisk = defineScenario({
  cluster: { nodes: 3, disablesBudgets: true },
  figures: {
    healthyMs: { name: 'an addition before the fault', unit: 'ms' },
    medianMs: {
      name: 'an addition from 30 s on',
      unit: 'ms',
      showsRatio: true,
      ratioToFixedBase: { max: 0.05 },
    },
    longestMs: { name: 'the longest of them', unit: 'ms', value: { max: 2_000 } },
    errors: { name: 'errors', unit: '', value: { max: 0 }, isCount: true },
  },
  run: (run) => run.alternate(1, (cluster) => measure(run, cluster)),
})
