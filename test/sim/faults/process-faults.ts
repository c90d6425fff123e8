import type { WriteFault, StoreName } from '#test/sim/machines/disk.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import type { Action, Scene } from './scene.ts'

/**
 * A crash or disk failure hits one of the next `writesMax` writes, so it can land at any step of a protocol.
 */
const writesMax = 30
/** One hour is tolerated. The larger errors exceed every expiry time. */
const clockErrorsMs = [3_600_000, 40 * dayMs, 1_000 * dayMs]

/** Returns the faults of single hosts: crashes, power cuts, pauses, restarts, disk faults and clock skew. */
export function processFaults(scene: Scene): Action[] {
  const kills = (name: string, weight: number, targets: () => (Host | null)[]): Action => ({
    name,
    weight,
    perform: () => {
      const dark = scene.random.chance(0.3)
      return targets().filter((host) => kill(scene, host, dark)).length > 0
    },
  })
  return [
    kills('kill any node', 2, () => [scene.pickHost()]),
    kills('kill the primary', 2, () => [scene.primary()]),
    kills('kill a home server', 2, () => [scene.home()]),
    kills('kill home and primary', 1, () => [scene.home(), scene.primary()]),
    kills('kill all nodes', 0.4, () => scene.cluster.inService),
    { name: 'kill at a write', weight: 3, perform: () => failAtWrite(scene, 'kill') },
    { name: 'power cut in a flush', weight: 1.5, perform: () => failAtWrite(scene, 'cut') },
    { name: 'disk fails', weight: 1.5, perform: () => failAtWrite(scene, 'fail') },
    { name: 'fsync fails', weight: 0.7, perform: () => failFlush(scene) },
    { name: 'log entry is damaged', weight: 0.7, perform: () => damageEntry(scene) },
    { name: 'backup directory hangs', weight: 0.5, perform: () => hangBackups(scene) },
    { name: 'files are deleted', weight: 0.7, perform: () => deleteFiles(scene, [scene.pickTarget()]) },
    {
      name: 'all files are deleted',
      weight: 0.3,
      perform: () => deleteFiles(scene, scene.cluster.inService),
    },
    { name: 'disk full', weight: 1.5, perform: () => fill(scene) },
    { name: 'disk slow', weight: 1, perform: () => slowDown(scene) },
    { name: 'pause', weight: 2, perform: () => pause(scene) },
    { name: 'graceful restart', weight: 1, perform: () => restartGracefully(scene) },
    { name: 'skew one clock', weight: 0.5, perform: () => setClocks(scene, [scene.pickTarget()]) },
    { name: 'skew all clocks', weight: 0.5, perform: () => setClocks(scene, scene.cluster.hosts) },
    { name: 'downtime', weight: 0.3, perform: () => causeDowntime(scene) },
  ]
}

/** Kills a host, and starts it again later. Returns false if the host is not up. */
export function kill(scene: Scene, host: Host | null, dark: boolean): boolean {
  if (host === null || !host.isUp) return false
  scene.note(dark ? `cuts the power of ${host.name}` : `kills ${host.name}`)
  host.kill({ dark })
  scene.restartLater(host)
  return true
}

function failAtWrite(scene: Scene, kind: WriteFault['kind']): boolean {
  const host = scene.pickTarget()
  const incarnation = host?.incarnation ?? null
  if (host === null || incarnation === null) return false
  const count = scene.random.below(writesMax) + 1
  // A power cut before the write would have nothing to undo.
  const after = kind === 'cut' || scene.random.chance(0.5)
  const what = {
    kill: `kill ${host.name}`,
    cut: `cut the power of ${host.name}`,
    fail: `let the disk of ${host.name} fail`,
  }[kind]
  scene.note(`will ${what} ${after ? 'after' : 'before'} write ${count}`)
  incarnation.disk.failAtWrite(count, { kind, after })
  restartAfterEnd(scene, host)
  return true
}

function restartAfterEnd(scene: Scene, host: Host): void {
  host.running.onEnd(() => {
    if (scene.isOver) return
    scene.note(`${host.name} is dead`)
    scene.restartLater(host)
  })
}

function failFlush(scene: Scene): boolean {
  const host = scene.pickTarget()
  if (host === null || !host.isUp) return false
  const store = scene.random.pick(['log', 'local'] as const)
  scene.note(`will let the next fsync of ${store}.db fail at ${host.name}`)
  host.running.disk.failFlush(store)
  restartAfterEnd(scene, host)
  return true
}

/**
 * Changes a stored command that the durable rows contain, and kills the node, which has recent entries in
 * memory.
 */
function damageEntry(scene: Scene): boolean {
  const host = scene.pickTarget()
  if (host === null || !host.isUp) return false
  const { log } = host.stores.connections
  const sql = `SELECT "index" FROM entries WHERE kind = 'command' AND "index" <= ?`
  const indexes = log.numbers(sql, host.running.disk.flushedIndex)
  if (indexes.length === 0) return false
  const index = scene.random.pick(indexes)
  log.database.prepare(`UPDATE entries SET data = 'z' || substr(data, 2) WHERE "index" = ?`).run(index)
  scene.note(`damages log entry ${index} of ${host.name}`)
  host.hasDamagedLog = true
  return kill(scene, host, false)
}

/** Every call to `--backup-to` hangs for a while, as on a mount whose server is gone. */
function hangBackups(scene: Scene): boolean {
  const { cluster, bucket, random } = scene
  if (bucket === null) return false
  const untilMs = cluster.nowMs + random.between(2_000, 20_000)
  scene.note(`lets --backup-to hang until ${Math.round(untilMs)} ms`)
  const { findFault } = bucket
  bucket.findFault = (node, key) => (cluster.nowMs < untilMs ? 'hung' : findFault(node, key))
  return true
}

/** Each node fences itself when it notices, and later restarts from the copies that it rescued. */
function deleteFiles(scene: Scene, hosts: readonly (Host | null)[]): boolean {
  const struck = hosts.filter((host) => host !== null).filter(({ isUp }) => isUp)
  for (const host of struck) {
    const incarnation = host.running
    scene.note(`deletes the files of ${host.name}`)
    incarnation.disk.deleteFiles(() => {
      if (!incarnation.alive) return
      incarnation.replica.fence()
      host.kill()
      scene.restartLater(host)
    })
  }
  return struck.length > 0
}

function fill(scene: Scene): boolean {
  const host = scene.pickTarget()
  const incarnation = host?.incarnation ?? null
  if (host === null || incarnation === null || incarnation.disk.isFull) return false
  const choices: readonly StoreName[][] = [['log'], ['shop'], ['local'], ['log', 'shop', 'local']]
  const names = scene.random.pick(choices)
  scene.note(`fills the disk of ${host.name}: ${names.join(' and ')} can't be written`)
  incarnation.disk.fill(names)
  scene.later(300, 6_000, () => {
    if (host.incarnation !== incarnation) return
    scene.note(`the disk of ${host.name} has space again`)
    incarnation.disk.fill([])
  })
  return true
}

function slowDown(scene: Scene): boolean {
  const host = scene.pickTarget()
  const incarnation = host?.incarnation ?? null
  if (host === null || incarnation === null) return false
  scene.note(`slows the disk of ${host.name} down`)
  incarnation.disk.pace = 'slow'
  scene.later(1_000, 10_000, () => {
    if (host.incarnation !== incarnation) return
    scene.note(`the disk of ${host.name} is fast again`)
    incarnation.disk.pace = 'varying'
  })
  return true
}

function pause(scene: Scene): boolean {
  const host = scene.pickTarget()
  const incarnation = host?.incarnation ?? null
  if (host === null || incarnation === null || host.isPaused) return false
  const { network } = scene.cluster
  scene.note(`pauses ${host.name}`)
  network.pause(host.id)
  const times = [
    [100, 1_500],
    [1_500, 6_000],
    [10_000, 20_000],
  ] as const
  scene.laterInAnyRange(times, () => {
    if (host.incarnation !== incarnation) return
    scene.note(`resumes ${host.name}`)
    network.resume(host.id)
  })
  return true
}

function restartGracefully(scene: Scene): boolean {
  const host = scene.pickHost()
  if (host === null || host.isPaused) return false
  const { incarnation } = host
  scene.note(`stops ${host.name} gracefully`)
  void host.stop()
  incarnation?.onEnd(() => {
    if (!scene.isOver) scene.restartLater(host)
  })
  return true
}

/**
 * Cuts the power of all hosts, and boots them three days later by their clocks. The end of the run sets those
 * back.
 */
function causeDowntime(scene: Scene): boolean {
  const hosts = scene.cluster.inService
  for (const host of hosts) kill(scene, host, true)
  for (const host of hosts) host.setClock(3 * dayMs)
  return true
}

/** Skews the wall clocks of `hosts` for a while. A host that is down boots with the skew. */
function setClocks(scene: Scene, hosts: readonly (Host | null)[]): boolean {
  const { random } = scene
  const aheadMs = random.pick(clockErrorsMs) * random.pick([-1, 1])
  const set = hosts.filter((host) => host !== null)
  scene.note(`sets the clock of ${set.map(({ name }) => name).join(', ')} off by ${aheadMs / dayMs} days`)
  for (const host of set) host.setClock(aheadMs)
  scene.later(1_000, 70_000, () => {
    for (const host of set) host.setClock(0)
  })
  return set.length > 0
}
