import { setTimeout as sleep } from 'node:timers/promises'
import type { TestCluster } from '../../test/fixtures/real-cluster.ts'
import { benchmark, expect, onCluster, putLamp, repeat } from '../harness.ts'
import { quantile } from '../report.ts'

export const warmUpChanges = 10
const pauseMs = 50
/** Targets for p50 and p99 in milliseconds, by cluster size. */
const targets: { readonly [nodes: number]: readonly [number, number] } = { 3: [15, 60], 10: [40, 200] }

let amount = 1_000

/**
 * Changes a product `times` times in sequence. Returns the milliseconds from each acknowledgment until the last node serves
 * the change, measured with reads that wait for that version.
 */
export async function changeProduct(cluster: TestCluster, times: number): Promise<number[]> {
  const { primary, nodes } = await cluster.status()
  if (primary === null) throw new Error('there is no primary')
  const others = nodes.map(({ node }) => node).filter((node) => node !== primary)
  return await repeat(times, async () => {
    await sleep(pauseMs)
    amount += 1
    const price = `"amount":${amount},`
    const version = await putLamp(cluster, { at: primary, sizes: 1, amount })
    const startedMs = performance.now()
    const headers = { 'souk-catalog-version': version }
    await Promise.all(
      others.map(async (node) => {
        const { body } = await expect(200, cluster.url(node), '/api/products/lamp', { headers })
        if (!body.includes(price)) throw new Error(`${node}: ${body}`)
      }),
    )
    return performance.now() - startedMs
  })
}

export const broadcast = benchmark({
  title: 'One change, seen on every node',
  options: { nodes: [3, 10], changes: 100 },
  quick: { nodes: [3], changes: 20 },
  minutesMax: 15,
  async run(report, { nodes: sizes, changes }) {
    for (const nodes of sizes) {
      const tookMs = await onCluster({ nodes }, async (cluster) => {
        await changeProduct(cluster, warmUpChanges)
        return await changeProduct(cluster, changes)
      })
      const [half, most] = targets[nodes] ?? [Infinity, Infinity]
      const what = `one change on all of ${nodes} nodes after its acknowledgement`
      report.add(`${what}, p50`, 'ms', [quantile(tookMs, 0.5)], { target: { below: half } })
      report.add(`${what}, p99`, 'ms', [quantile(tookMs, 0.99)], { target: { below: most } })
    }
  },
})
