/** Hosts that stay alive, but do their work slowly. */

import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { LinkQuality } from '#test/sim/machines/wire.ts'
import type { Action, Scene } from './scene.ts'

/** Degrades the links from a host to `peers`, and also those back. Returns the repair. */
export function degradeLinks(
  { network }: Cluster,
  { id }: Host,
  peers: readonly Host[],
  quality: LinkQuality,
  isOneWay = false,
): () => void {
  const ids = peers.map((peer) => peer.id)
  const set = (value: LinkQuality | null): void => {
    for (const peer of ids) {
      network.degradeLink(id, peer, value)
      if (!isOneWay) network.degradeLink(peer, id, value)
    }
  }
  set(quality)
  return () => set(null)
}

/** Lets the process run for only a moment twice a second, like a CPU quota. */
function throttleCpu(cluster: Cluster, host: Host): () => void {
  let isOver = false
  const throttle = async (): Promise<void> => {
    while (!isOver) {
      const clock = host.isPaused ? undefined : host.incarnation?.clock
      clock?.pause()
      await cluster.sleep(530)
      clock?.resume()
      await cluster.sleep(10)
    }
  }
  void throttle()
  return () => void (isOver = true)
}

const degradeAll = (quality: LinkQuality, isOneWay?: boolean) => (cluster: Cluster, host: Host) =>
  degradeLinks(cluster, host, cluster.hosts, quality, isOneWay)

/** Each way to slow a host down, with the words by which the status must name it. `begin` returns the end. */
export const slowHosts = {
  'throttled disk': {
    cause: 'its disk',
    begin: (_cluster: Cluster, host: Host) => {
      host.diskThrottleMs = 3_000
      return () => void (host.diskThrottleMs = 0)
    },
  },
  'throttled CPU': { cause: 'CPU time', begin: throttleCpu },
  'lossy links': { cause: 'its network', begin: degradeAll({ loss: 0.5 }) },
  'black hole': { cause: 'full-size packets', begin: degradeAll({ frameSizeBytesMax: 1_400 }) },
  'one-way black hole': { cause: 'full-size packets', begin: degradeAll({ frameSizeBytesMax: 1_400 }, true) },
}
export type SlowHostKind = keyof typeof slowHosts
export const slowHostKinds = Object.keys(slowHosts) as SlowHostKind[]

/** Returns the faults of slow hosts. About half of them last until the host has stepped back. */
export function slowHostFaults(scene: Scene): Action[] {
  const { cluster } = scene
  return slowHostKinds.map((name) => ({
    name,
    weight: 0.3,
    perform: () => {
      const host = scene.pickTarget()
      if (host === null) return false
      scene.note(`gives ${host.name}: ${name}`)
      const end = slowHosts[name].begin(cluster, host)
      scene.repairs.push(end)
      scene.later(3_000, 25_000, end)
      return true
    },
  }))
}
