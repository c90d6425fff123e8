/** Faults of a host that stays alive, but does its work slowly (P31). Each takes most of a minute. */

import { setTimeout as sleep } from 'node:timers/promises'
import { throttleFsyncs } from '#test/chaos/harness/abilities.ts'
import { until } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import type { CutMode, Pair } from '#test/chaos/harness/network.ts'
import { sendRequest } from '#test/chaos/workload/http.ts'
import type { Fault, Scene } from './scene.ts'

/** After this time, the targets for latency apply even if the host has not stepped back. */
const stepBackMsMax = 30_000
/** The time for a transfer of the primary role, which waits for the slow host's last writes. */
const transferMs = 8_000
/** How long shoppers work beside the slow host. */
const observedMs = 8_000

type Begin = (scene: Scene, host: Host) => Promise<() => Promise<void>>

function degradeLinks(mode: CutMode): Begin {
  return async (scene, host) => {
    const { network } = scene.cluster
    const pairs = scene.others([host]).flatMap(({ name }): Pair[] => [
      [name, host.name],
      [host.name, name],
    ])
    await network.cut(pairs, mode)
    return () => network.cut([], mode)
  }
}

async function slowDown(scene: Scene, kind: string, begin: Begin): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault(kind, [host], async () => {
    host.set('slow')
    const repair = await begin(scene, host)
    const deadline = sleep(stepBackMsMax, undefined, { ref: false })
    const steppedBack = until(`${host.name} says that it is slow`, async () => {
      const text = JSON.stringify((await sendRequest(`${host.url}/readyz`, {})).json)
      return /far slower|full-size packets/.test(text) ? null : text
    })
    try {
      await Promise.race([steppedBack.then(() => sleep(transferMs)), deadline])
      host.set('avoided')
      await Promise.all([steppedBack, sleep(observedMs)])
    } finally {
      await repair()
    }
    await host.ready()
  })
}

function toFault(kind: string, needs: NonNullable<Fault['needs']>, begin: Begin): Fault {
  return { kind, weight: 0, needs, perform: (scene) => slowDown(scene, kind, begin) }
}

export const slowFaults: readonly Fault[] = [
  toFault('slow disk', 'failing fsync', (_scene, { pid }) => throttleFsyncs(pid ?? 0, 2_000)),
  toFault('lossy links', 'partitions', degradeLinks('lose')),
  toFault('black hole', 'partitions', degradeLinks('drop-large')),
]
