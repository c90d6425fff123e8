import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TestCluster } from '../test/fixtures/real-cluster.ts'
import { ApiClient } from '../test/processes/api-client.ts'
import { ApiShopper } from '../test/processes/shopper.ts'
import { benchmark, onCluster, putLamp, repeat, skus, type Benchmark } from './harness.ts'

const retryIntervalMs = 20
const attemptTimeoutMs = 500
const giveUpMs = 20_000

export type Signal = 'SIGKILL' | 'SIGSTOP'

/** A killed primary is detected at once by its closed port, a stopped one only by timeout. */
const targets = {
  SIGKILL: { medianBelowMs: 150, worstBelowMs: 500 },
  SIGSTOP: { medianBelowMs: 1_300, worstBelowMs: 2_000 },
}

/** Kills or stops a node, runs the task, and brings the node back. */
export async function withNodeDown<T>(
  cluster: TestCluster,
  node: string,
  signal: Signal,
  task: () => Promise<T>,
): Promise<T> {
  process.kill(cluster.pid(node), signal)
  const result = await task()
  await cluster.command(signal === 'SIGSTOP' ? 'resume' : 'start', node)
  return result
}

/** Retries the order at one node until it responds with 201. Returns the elapsed milliseconds. */
async function timeToOrder(shopper: ApiShopper, node: string): Promise<number> {
  const startedMs = performance.now()
  const order = { method: 'POST', json: { hash: '*' }, key: randomUUID() }
  while (performance.now() - startedMs < giveUpMs) {
    const response = await Promise.race([
      shopper.at(node, '/api/orders', order).catch(() => null),
      sleep(attemptTimeoutMs, null),
    ])
    if (response?.status === 201) return performance.now() - startedMs
    await sleep(retryIntervalMs)
  }
  throw new Error(`no order within ${giveUpMs} ms`)
}

/** Returns a shopper with a filled cart whose home server is not the primary, so that only the failover is measured. */
async function shopperAwayFrom(primary: string, api: ApiClient): Promise<ApiShopper> {
  for (;;) {
    const shopper = await ApiShopper.arrive(api)
    if ((await shopper.cart()).home.node === primary) continue
    await shopper.add(skus[0] as string, 1)
    return shopper
  }
}

export function failoverAfter(signal: Signal): Benchmark {
  return benchmark({
    title: `From ${signal} of the primary to the next order through another node`,
    options: { runs: 30, nodes: 3 },
    quick: { runs: 3 },
    minutesMax: 15,
    async run(report, { runs, nodes }) {
      const tookMs = await onCluster({ nodes }, async (cluster) => {
        await putLamp(cluster)
        return await repeat(runs, async () => {
          const status = await cluster.status()
          const primary = status.primary ?? 'nobody'
          const others = status.nodes.map(({ node }) => node).filter((node) => node !== primary)
          const shopper = await shopperAwayFrom(primary, new ApiClient(cluster, others, true))
          return await withNodeDown(cluster, primary, signal, () => timeToOrder(shopper, others[0] as string))
        })
      })
      const { medianBelowMs, worstBelowMs } = targets[signal]
      report.add(`median of ${runs}`, 'ms', tookMs, { target: { below: medianBelowMs } })
      report.add('longest', 'ms', [Math.max(...tookMs)], { target: { below: worstBelowMs } })
    },
  })
}
