/** Operator actions under load: replacing disks and nodes, draining, and primary transfers. */

import { until } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import { sendRequest } from '#test/chaos/workload/http.ts'
import type { Fault, Scene } from './scene.ts'

/** Generous: a drained node hands off its users within seconds. */
const drainTimeoutMs = 30_000
const handOverTimeoutMs = 6_000
const moveSteps = 2

/** Wipes a node's disk. The node counts as down until it has rejoined and all data is replicated again. */
async function wipe(scene: Scene): Promise<boolean> {
  const { cluster } = scene
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('wipe', [host], async () => {
    await host.kill()
    await host.wipe('wiped')
    await host.format()
    // An upload that was not acknowledged may be lost with the disk.
    const path = `/api/admin/cluster/members/${host.name}?confirm=data-loss`
    await cluster.administer(
      path,
      { method: 'PATCH', json: { replaceable: true } },
      (other) => other !== host,
    )
    await scene.sleepInAnyRange([[0, 800]])
    await cluster.start(host)
    await cluster.whole()
    await cluster.settled()
  })
}

async function joinAndRemove(scene: Scene): Promise<boolean> {
  const { cluster } = scene
  await scene.fault('join', [], async () => {
    await cluster.add()
    await cluster.whole()
    await cluster.settled()
  })
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('removal', [host], async () => {
    await cluster.remove(host)
    await cluster.whole()
    await cluster.settled()
  })
}

/**
 * Adds a node and immediately removes the oldest. The removal itself must wait until the images are copied.
 */
async function move(scene: Scene): Promise<boolean> {
  const { cluster } = scene
  for (let step = 0; step < moveSteps && !scene.isOver(); step += 1) {
    await scene.fault('join', [], async () => {
      await cluster.add()
      await cluster.whole()
    })
    const oldest = cluster.hosts[0] as Host
    await scene.fault('move', [oldest], async () => {
      await cluster.remove(oldest)
      await cluster.whole()
      await cluster.settled()
    })
  }
  return true
}

async function countUsers(scene: Scene, name: string): Promise<number> {
  const response = await sendRequest(`${scene.cluster.host(name).url}/api/cluster`, {})
  const { members } = (response.json ?? { members: [] }) as { members: { node: string; users: number }[] }
  return members.find(({ node }) => node === name)?.users ?? Number.POSITIVE_INFINITY
}

/** Drains a node, restarts it, and returns it to service. */
async function drain(scene: Scene): Promise<boolean> {
  const { cluster } = scene
  const host = await scene.pickTarget()
  if (host === null) return false
  const path = `/api/admin/cluster/members/${host.name}`
  const patch = (draining: boolean): Promise<unknown> =>
    cluster.administer(path, { method: 'PATCH', json: { draining } })
  return await scene.fault('drain', [host], async () => {
    await patch(true)
    host.set('draining')
    const readCart = async (): Promise<string | null> => {
      const users = await countUsers(scene, host.name)
      return users === 0 ? null : `${users} users are there`
    }
    await until(`${host.name} is drained`, readCart, drainTimeoutMs)
    await host.stop()
    await cluster.start(host)
    await patch(false)
  })
}

async function transferPrimary(scene: Scene): Promise<boolean> {
  const { cluster, random } = scene
  const through = scene.pickHost()
  const to = scene.pickHost()
  if (through === null || to === null) return false
  const json = random.chance(0.5) ? { node: to.name } : {}
  const path = '/api/admin/cluster/primary'
  return await scene.fault('hand-over', [], async () => {
    const request = { method: 'POST', json, token: cluster.adminToken, timeoutMs: handOverTimeoutMs }
    await sendRequest(`${through.url}${path}`, request)
  })
}

export const operatorFaults: readonly Fault[] = [
  { kind: 'wipe', weight: 0.8, perform: wipe },
  { kind: 'removal', weight: 0.5, perform: joinAndRemove },
  { kind: 'move', weight: 0.3, perform: move },
  { kind: 'drain', weight: 1, perform: drain },
]

export const lightOperatorFaults: readonly Fault[] = [
  { kind: 'hand-over', weight: 1, perform: transferPrimary },
]
