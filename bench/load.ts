import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TestCluster } from '../test/fixtures/real-cluster.ts'
import { ApiClient } from '../test/processes/api-client.ts'
import { ApiShopper } from '../test/processes/shopper.ts'
import { seededRandom } from '../test/sim/machines/random.ts'
import { benchmark, getJson, onCluster, watch } from './harness.ts'
import { quantile } from './report.ts'

const pagesPerVisit = 3
const additionsPerVisit = 2
const changeEveryMs = 100
const timeoutMs = 10_000
/** Terms only increase, so polling misses no election. */
const pollIntervalMs = 1_000

export const kinds = ['read', 'addition', 'order', 'price change'] as const
export type Kind = (typeof kinds)[number]
export type Sample = { readonly kind: Kind; readonly tookMs: number; readonly outcome: string }
type Item = { handle: string; variants: { sku: string | null }[] }

/**
 * Generates a mixed workload: shoppers browse, fill carts and order through random nodes, with think time, while an admin
 * changes products.
 */
export async function visit(
  cluster: TestCluster,
  options: { nodes: readonly string[]; minutes: number; shoppers: number; pauseMs: number },
  take: (sample: Sample) => void,
): Promise<void> {
  const random = seededRandom(1)
  const { nodes } = options
  const api = new ApiClient(cluster, nodes, true)
  const { items } = await getJson<{ items: Item[] }>(
    cluster.url(nodes[0] as string, '/api/products?limit=48'),
  )
  const skus = items.flatMap(({ variants }) => variants.flatMap(({ sku }) => sku ?? []))
  const endsAtMs = performance.now() + options.minutes * 60_000
  const timed = async (kind: Kind, pending: Promise<{ readonly status: number }>): Promise<void> => {
    const startedMs = performance.now()
    const outcome = await pending.then(
      ({ status }) => String(status),
      (error: unknown) => (error instanceof Error ? error.name : String(error)),
    )
    take({ kind, tookMs: performance.now() - startedMs, outcome })
    if (options.pauseMs > 0) await sleep(options.pauseMs)
  }
  /** Runs visits in sequence, each as a new guest. */
  const shop = async (): Promise<void> => {
    while (performance.now() < endsAtMs) {
      const shopper = await ApiShopper.arrive(api)
      const post = (path: string, json: object) =>
        shopper.at(random.pick(nodes), path, { method: 'POST', json, key: randomUUID() })
      for (let page = 0; page < pagesPerVisit; page += 1) {
        const search = random.pick(['a', 'co', 'ta', 'br'])
        await timed('read', shopper.at(random.pick(nodes), `/api/products?limit=24&q=${search}`))
      }
      for (let addition = 0; addition < additionsPerVisit; addition += 1)
        await timed('addition', post('/api/cart/items', { sku: random.pick(skus), quantity: 1 }))
      await timed('order', post('/api/orders', { hash: '*' }))
    }
  }
  const change = async (): Promise<void> => {
    const headers = { ...cluster.adminHeaders(), 'content-type': 'application/merge-patch+json' }
    const patch = async (url: string, body: string): Promise<Response> => {
      const response = await fetch(url, {
        method: 'PATCH',
        headers,
        body,
        signal: AbortSignal.timeout(timeoutMs),
      })
      await response.arrayBuffer()
      return response
    }
    for (let number = 0; performance.now() < endsAtMs; number += 1) {
      const url = cluster.url(random.pick(nodes), `/api/admin/products/${random.pick(items).handle}`)
      await timed('price change', patch(url, JSON.stringify({ vendor: `vendor ${number}` })))
      await sleep(changeEveryMs)
    }
  }
  await Promise.all([change(), ...Array.from({ length: options.shoppers }, shop)])
}

/** Saturates the cluster and checks that the primary keeps its lease, even though the clients compete for the CPU. */
export const fullLoad = benchmark({
  title: 'Full load for minutes',
  options: { nodes: 5, minutes: 10, shoppers: 32 },
  quick: { nodes: 3, minutes: 0.1 },
  minutesMax: 20,
  async run(report, { nodes, minutes, shoppers }) {
    await onCluster({ nodes, sample: true }, async (cluster, names) => {
      const samples: Sample[] = []
      const terms: number[] = []
      const stopPolling = watch(pollIntervalMs, async () => {
        const views = names.map((name) => getJson<{ term: number }>(cluster.url(name, '/api/cluster')))
        terms.push(Math.max(...(await Promise.all(views)).map(({ term }) => term)))
      })
      const options = { nodes: names, minutes, shoppers, pauseMs: 0 }
      await visit(cluster, options, (sample) => samples.push(sample))
      await stopPolling()
      const elections = (terms.at(-1) ?? 0) - (terms[0] ?? 0)
      report.add('elections', '', [elections], { target: { below: 1 } })
      for (const [kind, of] of Map.groupBy(samples, (sample) => sample.kind)) {
        const perSecond = of.length / (minutes * 60)
        const tookMs = of.map((sample) => sample.tookMs)
        report.addLoads(kind, [{ perSecond, p99Ms: quantile(tookMs, 0.99) }])
      }
      for (const [outcome, of] of Map.groupBy(samples, (sample) => `${sample.kind}: ${sample.outcome}`))
        report.note(`${outcome}: ${of.length}.`)
    })
  },
})
