import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterIndexes } from '../../core/cluster/timelines/timeline.ts'
import { ownerOnly } from '../../core/sqlite/open.ts'
import { createFlushCounter } from '../../core/state/large-files.ts'
import { ownerOnlyDirectory } from '../../core/state/storage.ts'
import { beaconSchema, type Beacon } from '../../ops/backup/beacons.ts'
import { selectDaily } from '../../ops/backup/daily.ts'
import type { BackupLabel, BackupStorage, FileRetention } from '../../ops/backup/schedule.ts'
import { isSoukError } from '../../util/errors.ts'
import { orderIdSchema, userIdSchema } from '../../util/id-schemas.ts'
import type { ClusterId, NodeName, OrderId, UserId } from '../../util/ids.ts'
import { joinPieces } from '../../util/join-pieces.ts'
import { tryParseJson } from '../../util/json.ts'
import type { BackupKey } from './backup-key.ts'
import { FileProcess } from './file-process.ts'

/** The longest wait for one file operation. Deleting a large backup can take many seconds. */
const defaultTimeoutMs = 60_000
/**
 * Pieces of a backup are collected to this size, because each write opens the file, which is slow on a
 * network mount.
 */
const writeSizeBytesMin = 1024 * 1024
/** Hashing a piece of this size takes about 5 ms. */
const readSizeBytes = 1024 * 1024

const filePattern = new RegExp(
  String.raw`^shop-(\d{6,})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z` +
    String.raw`(?:-([0-9a-f]{8})(?:-([0-9a-f]{8})-(\d+))?)?\.backup(?:\.age)?$`,
)
const beaconPattern = /^beacon-[0-9a-f]{32}\.json$/
const erasedPattern = /^erased-accounts-.+\.txt$/

/**
 * A backup's file. Its `sequence` is above that of all files before it, so a wrong clock can't change their
 * order.
 */
type BackupFile = {
  readonly name: string
  readonly sequence: number
  readonly atMs: number
  /** Tells shops apart. The names of 1.0.0-rc.1 have no tags and no index. */
  readonly shop: string | undefined
  readonly cluster: string | undefined
  readonly index: number
}

const toTag = (cluster: string): string => cluster.slice(0, 8)

/** Returns a name such as `shop-000042-20260131T140000Z-5f3a9c1e-5f3a9c1e-81234.backup`. */
function toFileName(sequence: number, atMs: number, { origin, cluster, index }: BackupLabel): string {
  const time = new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  const paddedSequence = String(sequence).padStart(6, '0')
  return `shop-${paddedSequence}-${time}-${toTag(origin)}-${toTag(cluster)}-${index}.backup`
}

function parseFileName(name: string): BackupFile | null {
  const match = filePattern.exec(name)
  if (match === null) return null
  const parts = match.slice(1, -3).map(Number)
  const [sequence, year, month, ...rest] = parts as [number, number, number, number, number, number, number]
  const [shop, cluster, index] = match.slice(-3)
  return {
    name,
    sequence,
    atMs: Date.UTC(year, month - 1, ...rest),
    shop,
    cluster,
    index: Number(index ?? 0),
  }
}

/**
 * Splits a shop's files into those that end within `covered`, and the newest of each cluster that does not.
 */
function compareFiles(files: readonly BackupFile[], origin: ClusterId, covered: ClusterIndexes) {
  const indexes = new Map(Object.entries(covered).map(([cluster, index]) => [toTag(cluster), index]))
  const { within = [], beyond = [] } = Object.groupBy(
    files.filter(({ shop }) => shop === toTag(origin)),
    ({ cluster = '', index }) => (index <= (indexes.get(cluster) ?? 0) ? 'within' : 'beyond'),
  )
  const abandoned = [...Map.groupBy(beyond, ({ cluster }) => cluster).values()].map(
    ([newest]) => newest!.name,
  )
  return { within, abandoned }
}

/** Returns the backups among file names, the one that was written last first. */
function sortBackups(names: readonly string[]): BackupFile[] {
  const found = names.flatMap((name) => parseFileName(name) ?? [])
  return found.sort((one, other) => other.sequence - one.sequence || other.atMs - one.atMs)
}

/** Returns the path of the backup that was written to a directory last, or null. */
export function findNewestBackup(directory: string): string | null {
  const [newest] = sortBackups(readdirSync(directory))
  return newest === undefined ? null : join(directory, newest.name)
}

/** Returns the newest file of each cluster of the shop `origin` whose backups go beyond `covered`. */
export function findAbandonedFiles(directory: string, origin: ClusterId, covered: ClusterIndexes): string[] {
  return compareFiles(sortBackups(readdirSync(directory)), origin, covered).abandoned
}

/** Returns the date of the backup that was written to a directory last, or 0. */
export function findNewestBackupAtMs(directory: string): number {
  return sortBackups(readdirSync(directory))[0]?.atMs ?? 0
}

/**
 * The `--backup-to` directory, which nodes may share. It holds scheduled backups, lists of erased accounts,
 * and beacons (heartbeat files by which clusters restored from the same data detect each other). Only a child
 * process touches it, so every method fails after a timeout if the directory stops responding, and nothing
 * else in the node notices.
 */
export class BackupDirectory implements BackupStorage {
  readonly #path: string
  readonly #node: NodeName
  readonly #files: FileProcess
  readonly #key: BackupKey | null

  constructor(
    path: string,
    node: NodeName,
    { key = null as BackupKey | null, timeoutMs = defaultTimeoutMs } = {},
  ) {
    this.#key = key
    this.#path = path
    this.#node = node
    this.#files = new FileProcess(timeoutMs)
  }

  async findNewest(): Promise<BackupFile | null> {
    await this.#create()
    return (await this.#list())[0] ?? null
  }

  /** An encrypted file ends where it no longer decrypts, so that it fails its checksum. */
  async *read(name: string): AsyncGenerator<Uint8Array> {
    if (!name.endsWith('.age')) return yield* this.#readStored(name)
    if (this.#key === null) throw new Error(`${name} is encrypted, and this node has no --backup-key-file`)
    try {
      yield* this.#key.decrypt(this.#readStored(name))
    } catch (error) {
      if (!isSoukError(error) || error.code !== 'invalid-request') throw error
    }
  }

  async *#readStored(name: string): AsyncGenerator<Uint8Array> {
    for (let position = 0; ;) {
      const piece = await this.#files.run('read', join(this.#path, name), position, readSizeBytes)
      if (piece.byteLength === 0) return
      position += piece.byteLength
      yield piece
    }
  }

  async write(atMs: number, pieces: AsyncIterable<Uint8Array>, getLabel: () => BackupLabel) {
    const files = this.#files
    const part = join(this.#path, `unfinished-${this.#node}.part`)
    await this.#create()
    // A node writes one backup at a time, so an existing file of this name was left by a crash.
    await files.run('rm', part, { force: true })
    try {
      const isFlushDue = createFlushCounter()
      let sizeBytes = 0
      const blocks = joinPieces(pieces, writeSizeBytesMin)
      for await (const block of this.#key?.encrypt(blocks) ?? blocks) {
        const flush = isFlushDue(block.byteLength)
        await files.run('writeFile', part, block, {
          flag: sizeBytes === 0 ? 'wx' : 'a',
          mode: ownerOnly,
          flush,
        })
        sizeBytes += block.byteLength
      }
      await files.run('fsync', part)
      // Appending creates the file again if somebody has deleted it meanwhile.
      if ((await files.run('stat', part)).size !== sizeBytes)
        throw new Error(`${part} was changed while it was written`)
      const [newest] = await this.#list()
      const sequence = (newest?.sequence ?? 0) + 1
      const name = toFileName(sequence, atMs, getLabel())
      await files.run('rename', part, join(this.#path, this.#key === null ? name : `${name}.age`))
      await files.run('fsync', this.#path)
      return { sizeBytes, sequence }
    } catch (error) {
      // If this fails too, the next backup removes the file.
      await Promise.allSettled([files.run('rm', part, { force: true })])
      throw error
    }
  }

  async prune({ origin, covered, damaged, keep, keepDays, nowMs }: FileRetention): Promise<string[]> {
    const { within, abandoned } = compareFiles(await this.#list(), origin, covered)
    const intact = within.filter(({ name }) => name !== damaged)
    const kept = new Set([...intact.slice(0, keep), ...selectDaily(intact.toReversed(), keepDays, nowMs)])
    for (const file of within)
      if (!kept.has(file)) await this.#files.run('rm', join(this.#path, file.name), { force: true })
    return abandoned
  }

  async noteErased(ids: readonly (UserId | OrderId)[]): Promise<void> {
    const path = join(this.#path, `erased-accounts-${this.#node}.txt`)
    // Begin a new line, in case an earlier attempt was cut short.
    const text = `\n${ids.join('\n')}\n`
    await this.#files.run('writeFile', path, text, { flag: 'a', mode: ownerOnly, flush: true })
  }

  async readBeacons(): Promise<Beacon[]> {
    const beacons: Beacon[] = []
    for (const name of await this.#files.run('readdir', this.#path)) {
      if (!beaconPattern.test(name)) continue
      try {
        const text = await this.#files.run('readFile', join(this.#path, name), 'utf8')
        beacons.push(beaconSchema.parse(JSON.parse(text)))
      } catch {
        // Skip an unreadable beacon file. Another node is probably writing it, and the next poll reads it
        // again.
      }
    }
    return beacons
  }

  async writeBeacon(beacon: Beacon): Promise<void> {
    const path = join(this.#path, `beacon-${beacon.cluster}.json`)
    await this.#files.run('writeFile', path, JSON.stringify(beacon), { mode: ownerOnly })
  }

  /** Ends the child process. It also ends with the node's process. */
  close(): void {
    this.#files.close()
  }

  async #list(): Promise<BackupFile[]> {
    return sortBackups(await this.#files.run('readdir', this.#path))
  }

  async #create(): Promise<void> {
    await this.#files.run('mkdir', this.#path, { recursive: true, mode: ownerOnlyDirectory })
  }
}

/**
 * Returns the clusters of the shop `origin` that have left a beacon in a directory, with nothing given up.
 */
export function listBeaconClusters(directory: string, origin: ClusterId): ClusterIndexes {
  const beacons = readdirSync(directory)
    .filter((name) => beaconPattern.test(name))
    .flatMap(
      (name) => beaconSchema.safeParse(tryParseJson(readFileSync(join(directory, name), 'utf8'))).data ?? [],
    )
  return Object.fromEntries(
    beacons.flatMap((beacon) => (beacon.origin === origin ? [[beacon.cluster, 0]] : [])),
  )
}

/**
 * Returns the ids of erased users and orders recorded in a backup directory. Skips lines truncated by a
 * crash.
 */
export function readErasedIds(directory: string): (UserId | OrderId)[] {
  const files = readdirSync(directory).filter((name) => erasedPattern.test(name))
  const lines = files.flatMap((name) => readFileSync(join(directory, name), 'utf8').split('\n'))
  const idSchema = userIdSchema.or(orderIdSchema)
  return [...new Set(lines)].flatMap((line) => idSchema.safeParse(line).data ?? [])
}
