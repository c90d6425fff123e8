/** Faults of the processes, disks and clocks of nodes. */

import { globSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { command } from '#test/chaos/harness/abilities.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import { sendRequest } from '#test/chaos/workload/http.ts'
import type { Fault, Scene } from './scene.ts'

const downMs = [
  [0, 150],
  [150, 1_200],
  [1_200, 3_000],
] as const
const pausedMs = [
  [50, 600],
  [600, 2_500],
  [3_500, 6_000],
] as const
const fullMs = [
  [300, 1_500],
  [1_500, 4_000],
] as const
/** As many as libuv has threads. */
const erasuresPerHang = 4
/** The largest clock offsets: an hour, and more than the lifetime of a guest's cart. */
const clockOffMaxMs = [3_600_000, 40 * 86_400_000]

async function crash(scene: Scene, kind: string, hosts: readonly (Host | null)[]): Promise<boolean> {
  const struck = [...new Set(hosts.filter((host) => host !== null))]
  if (struck.length === 0) return false
  return await scene.fault(kind, struck, async () => {
    await Promise.all(struck.map((host) => host.kill()))
    await scene.sleepInAnyRange(downMs)
    await Promise.all(struck.map((host) => scene.cluster.start(host)))
  })
}

/** Kills a node again during startup, because crash recovery must itself survive a crash. */
async function crashTwice(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('kill while starting', [host], async () => {
    await host.kill()
    await host.launch(scene.others([host]).map(({ p2p }) => p2p))
    await scene.sleepInAnyRange([[50, 900]])
    await host.kill()
    await scene.cluster.start(host)
  })
}

async function pause(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('pause', [host], async () => {
    host.pause()
    await scene.sleepInAnyRange(pausedMs)
    await host.resume()
  })
}

async function restart(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('clean stop', [host], async () => {
    await host.stop()
    await scene.sleepInAnyRange(downMs)
    await scene.cluster.start(host)
  })
}

async function crashAll(scene: Scene): Promise<boolean> {
  const hosts = [...scene.cluster.hosts]
  return await scene.fault('kill all', hosts, async () => {
    await Promise.all(hosts.map((host) => host.kill()))
    await scene.sleepInAnyRange([[0, 500]])
    await Promise.all(scene.random.shuffle(hosts).map((host) => scene.cluster.start(host)))
    await scene.cluster.whole()
  })
}

async function fullDisk(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget(({ hasSmallDisk }) => hasSmallDisk)
  if (host === null) return false
  return await scene.fault('full disk', [host], async () => {
    await host.fillDisk()
    await scene.sleepInAnyRange(fullMs)
    await host.emptyDisk()
    await host.ready()
  })
}

async function failingDisk(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('failing fsync', [host], async () => {
    await host.failFsync()
    await scene.sleepInAnyRange(downMs)
    await scene.cluster.start(host)
  })
}

/** Deletes a running node's databases. No acknowledged write may be missing after the restart. */
async function deleteFiles(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('deleted files', [host], async () => {
    await host.deleteFiles()
    await host.kill()
    await scene.cluster.start(host)
  })
}

/**
 * Opening a named pipe blocks, as a hung mount does. Each check for fencing records then leaves more calls
 * waiting, until no thread is left for an upload.
 */
async function hangBackups(scene: Scene): Promise<boolean> {
  const { cluster, random } = scene
  const [shop] = globSync(join(cluster.hosts[0]!.backupDirectory, 'shops/*'))
  if (shop === undefined) return false
  const pipes = Array.from({ length: 8 }, () => join(shop, 'fencing', `hung-${random.below(1e9)}`))
  return await scene.fault('hung backup directory', [], async () => {
    mkdirSync(join(shop, 'fencing'), { recursive: true })
    await command('mkfifo', ...pipes)
    for (let count = 0; count < erasuresPerHang; count += 1) {
      const json = { email: `erased-${random.below(1e9)}@example.test`, password: 'correct horse battery' }
      const { url } = random.pick(cluster.live)
      const created = await sendRequest(`${url}/api/accounts`, { method: 'POST', json })
      const { token = '' } = (created.json ?? {}) as { token?: string }
      await sendRequest(`${url}/api/account`, { method: 'DELETE', token, json: { password: json.password } })
    }
    await scene.sleepInAnyRange(pausedMs)
    // Pending calls stay blocked until they time out, also while other faults stop and start the nodes.
    for (const pipe of pipes) rmSync(pipe)
  })
}

async function jumpClock(scene: Scene): Promise<boolean> {
  const host = scene.pickHost(({ hasOwnClock }) => hasOwnClock)
  if (host === null) return false
  const { random } = scene
  const offsetMs = random.pick([0, 1, -1]) * random.between(1_000, random.pick(clockOffMaxMs))
  const detail = `${Math.round(offsetMs / 1_000)} s`
  return await scene.fault('clock jump', [host], () => Promise.resolve(host.setClock(offsetMs)), detail)
}

export const processFaults: readonly Fault[] = [
  { kind: 'kill', weight: 2, perform: async (scene) => await crash(scene, 'kill', [scene.pickHost()]) },
  {
    kind: 'kill the primary',
    weight: 2.5,
    perform: async (scene) => await crash(scene, 'kill the primary', [await scene.primary()]),
  },
  {
    kind: 'kill a home',
    weight: 2,
    perform: async (scene) => await crash(scene, 'kill a home', [scene.home()]),
  },
  {
    kind: 'kill home and primary',
    weight: 1.5,
    perform: async (scene) =>
      await crash(scene, 'kill home and primary', [scene.home(), await scene.primary()]),
  },
  { kind: 'kill while starting', weight: 0.7, perform: crashTwice },
  { kind: 'pause', weight: 2.5, perform: pause },
  { kind: 'clean stop', weight: 1.5, perform: restart },
  { kind: 'kill all', weight: 0.4, perform: crashAll },
  { kind: 'full disk', weight: 1.2, needs: 'small disks', perform: fullDisk },
  { kind: 'failing fsync', weight: 1.2, needs: 'failing fsync', perform: failingDisk },
  { kind: 'hung backup directory', weight: 0.5, perform: hangBackups },
  { kind: 'deleted files', weight: 0.8, perform: deleteFiles },
]

/** Faults that cost no availability, and so can overlap with any other. */
export const lightProcessFaults: readonly Fault[] = [
  { kind: 'clock jump', weight: 1, needs: 'clock jumps', perform: jumpClock },
]
