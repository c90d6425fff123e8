/** Back-ups of simulated clusters, and clusters that begin with one. */
import { onTestFinished } from 'vitest'
import type { Beacon } from '../../node/backup/beacons.ts'
import { checkBackup } from '../../node/backup/file.ts'
import { restore } from '../../node/backup/restore.ts'
import type { BackupPlace } from '../../node/backup/schedule.ts'
import type { Random } from '../../node/kit/clock.ts'
import { Fault } from '../../node/kit/faults.ts'
import type { OrderId, UserId } from '../../node/kit/ids.ts'
import type { PictureName } from '../../node/pictures/picture.ts'
import { readerOf, unpack } from '../../node/state/snapshots/format.ts'
import type { Host } from '../sim/machines/host.ts'
import { wallStartMs } from '../sim/machines/scheduler.ts'
import { newCluster, patienceMs } from './simulated-cluster.ts'
import type { Choice, SimulatedCluster } from './simulated-cluster.ts'

/** The whole file. */
export async function takeBackup({ api }: Pick<Host, 'api'>): Promise<Buffer> {
  const pieces: Uint8Array[] = []
  for await (const piece of await api.backups.take()) pieces.push(piece)
  return Buffer.concat(pieces)
}

/** The bytes of its copy of `shop.db`. */
export function shopIn(file: Uint8Array): Buffer {
  const parts = [...checkBackup(() => readerOf([file])).parts()].filter(({ kind }) => kind === 'shop')
  return Buffer.concat([...unpack(readerOf(parts.map(({ bytes }) => bytes)))])
}

type RestoreOptions = { readonly erased?: readonly (UserId | OrderId)[]; readonly nowMs?: number }

/** Runs `souk restore` on a machine that is down. */
export function restoreHost(
  host: Host,
  file: Uint8Array,
  { random, erased = [], nowMs = wallStartMs }: RestoreOptions & { readonly random: Random },
): void {
  const identity = { memberId: host.id, privateKey: new Uint8Array([1]) }
  const keepPicture = (name: PictureName, bytes: Uint8Array): void =>
    void host.pictures.write(name, bytes, nowMs)
  const ports = { random, nowMs, identity, erased, keepPicture }
  const stores = restore(
    checkBackup(() => readerOf([file])),
    null,
    ports,
  )
  host.restore(stores.images())
  stores.close(true)
}

/** Restores the file on the first machine of a new cluster, and starts all machines. */
export async function bootFromBackup(
  cluster: SimulatedCluster,
  file: Uint8Array,
  options: RestoreOptions = {},
): Promise<void> {
  restoreHost(cluster.hosts[0] as Host, file, { ...options, random: cluster.random })
  if (!(await cluster.boot(patienceMs))) throw new Error('the restored cluster does not begin')
  await cluster.votersSettle()
}

/** A cluster whose first node begins with the file. The others are new. Two restores of one file need different seeds. */
export async function restoredCluster(
  file: Uint8Array,
  choice: Choice & RestoreOptions = {},
): Promise<SimulatedCluster> {
  const { erased = [], nowMs = wallStartMs, ...more } = choice
  // With the default seed it could draw the id of the original cluster.
  const cluster = newCluster({ nodes: 3, seed: 1_001, ...more })
  onTestFinished(() => cluster.close())
  await bootFromBackup(cluster, file, { erased, nowMs })
  return cluster
}

/** `--backup-to` of one node, on a disk of its own. */
export class BackupDisk implements BackupPlace {
  static writing = 0
  static writingMost = 0
  files: number[] = []
  erased: string[] = []
  readonly beacons = new Map<string, Beacon>()
  attempts = 0
  isFull = false

  async times(): Promise<number[]> {
    return this.files.toSorted((one, other) => other - one)
  }

  async write(atMs: number, pieces: AsyncIterable<Uint8Array>): Promise<number> {
    this.attempts += 1
    BackupDisk.writing += 1
    BackupDisk.writingMost = Math.max(BackupDisk.writingMost, BackupDisk.writing)
    let sizeBytes = 0
    try {
      for await (const piece of pieces) {
        if (this.isFull) throw new Fault('disk-full', 'no space is left')
        sizeBytes += piece.byteLength
      }
      this.files.push(atMs)
      return sizeBytes
    } finally {
      BackupDisk.writing -= 1
    }
  }

  async delete(atMs: number): Promise<void> {
    this.files = this.files.filter((one) => one !== atMs)
  }

  async noteErased(id: string): Promise<void> {
    this.erased.push(id)
  }

  async readBeacons(): Promise<Beacon[]> {
    return [...this.beacons.values()]
  }

  async writeBeacon(beacon: Beacon): Promise<void> {
    this.beacons.set(beacon.cluster, beacon)
  }
}
