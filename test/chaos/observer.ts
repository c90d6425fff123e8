/** Polls every node's status twice a second, and records CPU starvation, which can explain slow responses. */

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ChaosCluster } from './harness/cluster.ts'
import type { Host } from './harness/host.ts'
import type { Pace } from './workload/pace.ts'

const pollIntervalMs = 500
const pollTimeoutMs = 1_000
const stallIntervalMs = 50
/** Shorter stalls are negligible against limits of seconds. */
const stallMinMs = 200
/** Shorter run-queue waits are normal on two cores. */
const waitedMinMs = 50

/** Records the nodes' status, and adapts the clients' pace, until the run is over. */
export async function observe(cluster: ChaosCluster, pace: Pace, isOver: () => boolean): Promise<void> {
  const { recorder } = cluster
  const waits = new RunQueueMonitor()
  while (!isOver()) {
    await Promise.all(
      cluster.hosts.map(async (host) => {
        const calledMs = recorder.nowMs()
        const view = await cluster.view(host, pollTimeoutMs)
        if (view !== null) recorder.add({ type: 'view', calledMs, atMs: recorder.nowMs(), ...view })
      }),
    )
    const lastedMs = waits.longest(cluster.hosts)
    if (lastedMs > waitedMinMs)
      recorder.add({ type: 'stall', who: 'nodes', atMs: recorder.nowMs(), lastedMs })
    pace.adapt(lastedMs > waitedMinMs)
    await sleep(pollIntervalMs)
  }
}

/** Reads how long processes waited in the run queue (proc(5), "schedstat"). */
class RunQueueMonitor {
  readonly #waitedMs = new Map<number, number>()

  /**
   * Returns the longest wait of any host since the last call, or 0 if the kernel does not report it.
   * A host that is starting is left out: the checkers take it for down, so its waits excuse nothing.
   */
  longest(hosts: readonly Host[]): number {
    const waits = hosts.flatMap(({ pid, condition }) =>
      pid === null || condition === 'starting' ? [] : [this.#since(pid)],
    )
    return Math.round(Math.max(0, ...waits))
  }

  #since(pid: number): number {
    let text: string
    try {
      text = readFileSync(`/proc/${pid}/schedstat`, 'utf8')
    } catch {
      // The process has exited, or this is not Linux.
      return 0
    }
    const waitedMs = Number(text.split(' ')[1] ?? 0) / 1e6
    const before = this.#waitedMs.get(pid) ?? waitedMs
    this.#waitedMs.set(pid, waitedMs)
    return waitedMs - before
  }
}

/** Records stalls of this process's event loop. Returns a function that stops recording. */
export function watchOwnStalls({ recorder }: ChaosCluster): () => void {
  let lastMs = performance.now()
  const timer = setInterval(() => {
    const nowMs = performance.now()
    const lastedMs = Math.round(nowMs - lastMs - stallIntervalMs)
    if (lastedMs > stallMinMs)
      recorder.add({ type: 'stall', who: 'clients', atMs: recorder.nowMs(), lastedMs })
    lastMs = nowMs
  }, stallIntervalMs)
  return () => clearInterval(timer)
}
