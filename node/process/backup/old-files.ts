/** The files that 1.0.0-rc.2 and earlier wrote to a `--backup-to` directory. Nothing writes them now. */

import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterIndexes } from '../../core/cluster/timelines/timeline.ts'
import type { FileRetention } from '../../ops/backup/bucket/port.ts'
import { selectDaily } from '../../ops/backup/daily.ts'
import { orderIdSchema, userIdSchema } from '../../util/id-schemas.ts'
import type { ClusterId, OrderId, UserId } from '../../util/ids.ts'

const filePattern = new RegExp(
  String.raw`^shop-(\d{6,})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z` +
    String.raw`(?:-([0-9a-f]{8})(?:-([0-9a-f]{8})-(\d+))?)?\.backup(?:\.age)?$`,
)
const unfinishedPattern = /^unfinished-.+\.part$/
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

/** Parses a name such as `shop-000042-20260131T140000Z-5f3a9c1e-5f3a9c1e-81234.backup`. */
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
 * Returns the files that are past their retention, and the newest of each cluster that goes beyond `covered`.
 * They expire by age, as if new files still followed them.
 */
export function selectOldFiles(
  names: readonly string[],
  { origin, covered, everyMs, keep, keepDays, nowMs }: FileRetention,
): { expired: string[]; abandoned: string[] } {
  const { within, abandoned } = compareFiles(sortBackups(names), origin, covered)
  const daily = selectDaily(within.toReversed(), keepDays, nowMs)
  const old = within.filter((file) => Math.abs(nowMs - file.atMs) >= keep * everyMs && !daily.includes(file))
  const unfinished = names.filter((name) => unfinishedPattern.test(name))
  return { expired: [...old.map(({ name }) => name), ...unfinished], abandoned }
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
