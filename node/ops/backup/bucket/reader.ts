import { chunk } from 'es-toolkit/array'
import type { ClusterIndexes } from '#node/core/cluster/timelines/timeline.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { FencingRecord } from '#node/core/network/handshake.ts'
import { formatName, type History } from '#node/ops/backup/history/histories.ts'
import { ascending } from '#util/comparators.ts'
import { notFound, conflict, requireFound } from '#util/errors.ts'
import {
  listObjects,
  describeEncryption,
  matchesKey,
  type Stored,
  type StoredObject,
  type StoredTimeline,
} from './keys.ts'
import { decodeObject, entrySchema } from './objects.ts'
import { ignoreRefused, type Bucket } from './port.ts'
import { findSpan, isAbandoned } from './retention.ts'

/** How many segments are downloaded at once. An hour has up to 1,800. */
const readAhead = 8

/** Downloads objects for a restore, and checks every byte. */
export class BucketReader {
  readonly bucket: Bucket
  /** The keys that were downloaded. */
  readonly checked = new Set<string>()
  /** How many of the downloaded objects had been deleted or overwritten. */
  deletedCount = 0

  constructor(bucket: Bucket) {
    this.bucket = bucket
  }

  /** Returns the URL of a key, for messages. */
  locate(key: string): string {
    return `${this.bucket.url}/${key}`
  }

  /**
   * Downloads the first intact copy of an object. If there is none, returns a text that describes the damage.
   * That text names the key prefix `stem` if `copies` is empty.
   */
  async read(copies: readonly StoredObject[], stem = ''): Promise<Uint8Array | string> {
    let damage = `${this.locate(stem)}-* is missing`
    for (const { key, isWhole, isDeleted, versionId } of copies) {
      const encryption = describeEncryption(key)
      if (encryption !== null) {
        damage = `${this.locate(key)} ${encryption}`
        continue
      }
      let absence = 'is missing'
      const bytes = await this.bucket.get(key, versionId).catch((error: Error) => {
        absence = `can't be read, because ${error.message}`
        return ignoreRefused(error)
      })
      if (isDeleted && !this.checked.has(key)) this.deletedCount += 1
      this.checked.add(key)
      if (bytes !== null && matchesKey(key, bytes)) return bytes
      const defect = bytes === null ? absence : isWhole ? 'fails its checksum' : 'has the wrong size'
      damage = `${this.locate(key)} ${defect}`
    }
    return damage
  }
}

/** Yields each segment with its entries, or with a text that names its damage. */
export async function* readSegments(reader: BucketReader, segments: readonly Stored<'log'>[]) {
  for (const batch of chunk(segments, readAhead)) {
    const contents = await Promise.all(batch.map((segment) => reader.read([segment])))
    for (const [position, bytes] of contents.entries())
      yield {
        ...batch[position]!,
        entries: typeof bytes === 'string' ? bytes : [...decodeObject(bytes, entrySchema)],
      }
  }
}

/**
 * A history (the objects of one log) with the time span of its backups. `isDeleted` is true if all of its
 * objects are deleted, apart from those that it shares with another history.
 */
type DatedHistory = History & ReturnType<typeof findSpan> & { readonly isDeleted: boolean }

/**
 * Returns whether a signed record says that cluster `one` has replaced `other`, and `other` has not outlived
 * it. That is certain if `one` accounts for all changes of `other`. Otherwise the clusters' clocks decide.
 */
function hasReplaced(one: DatedHistory, other: DatedHistory, records: readonly FencingRecord[]): boolean {
  return (
    (other.endMs <= one.endMs || !isAbandoned(other, one.replaces)) &&
    records.some((record) => record.cluster === one.cluster && record.replaces.includes(other.cluster))
  )
}

/**
 * Returns `all` histories (the objects of one log each) that have a backup, oldest first. `kept` leaves out
 * those that the operator seems to have deleted on purpose.
 *
 * A bucket with versioning still lists deleted objects, such as those of a discarded history, or of a trial
 * shop from before the bucket was emptied. A deleted history is left out if a restore would otherwise have to
 * choose between it and a history that still exists. Any other deleted history is kept, because an attacker
 * may have deleted it.
 */
export function dateHistories(histories: readonly History[], records: readonly FencingRecord[]) {
  const all = histories
    .map((one): DatedHistory => {
      const shared = new Set(histories.flatMap((other) => (other === one ? [] : listObjects(other))))
      const isDeleted = listObjects(one).every((object) => object.isDeleted || shared.has(object))
      return { ...one, ...findSpan(one), isDeleted }
    })
    .filter(({ startMs }) => Number.isFinite(startMs))
    .sort(ascending(({ startMs }) => startMs))
  const yieldsTo = (deleted: DatedHistory, other: DatedHistory): boolean => {
    const isEarlier = deleted.endMs < other.startMs
    if (deleted.origin !== other.origin) return isEarlier || !other.isDeleted
    return (
      !other.isDeleted &&
      (deleted.cluster === other.cluster || !(isEarlier || hasReplaced(deleted, other, records)))
    )
  }
  return { all, kept: all.filter((one) => !one.isDeleted || !all.some((other) => yieldsTo(one, other))) }
}

/**
 * Returns a history's name, the times of its backups, and the cluster that claims to have replaced it.
 */
export function describeHistory(
  history: History & Partial<DatedHistory>,
  records: readonly FencingRecord[],
): string {
  const { startMs, endMs } = findSpan(history)
  const successor = records.find(({ replaces }) => replaces.includes(history.cluster))
  return (
    `${formatName(history)}, written from ${formatInstant(startMs)} to ${formatInstant(endMs)}` +
    (successor === undefined ? '' : `, replaced by cluster ${successor.cluster}`) +
    (history.isDeleted ? ', deleted' : '')
  )
}

/**
 * Returns the ids of all clusters that have written to the bucket. Each id maps to log index 0, which means
 * that the operator has not agreed to lose any of that cluster's changes.
 */
export function listClusters(
  timelines: readonly StoredTimeline[],
  records: readonly FencingRecord[],
): ClusterIndexes {
  return Object.fromEntries([...records, ...timelines].map(({ cluster }) => [cluster, 0]))
}

/** Returns the histories whose name or cluster id begins with `start`, which is the value of `--cluster`. */
function selectNamed<One extends History>(histories: readonly One[], start: string | null): One[] {
  return histories.filter(({ cluster, name }) => [cluster, name].some((id) => id.startsWith(start ?? '')))
}

/**
 * Chooses which of the bucket's histories (the objects of one log each) to restore. `target` is the history
 * that was being written at `toMs`, and `head` is the one with the shop's newest state.
 * @throws `not-found` if there is no backup, or none of `cluster`.
 * @throws `conflict` if two clusters wrote at the same time, unless the one that wrote last had replaced the
 * other. Only the operator knows which was production. It also throws if both claim the time `toMs`, as they
 * can after a recovery with a late clock.
 */
export function chooseHistory(
  histories: readonly History[],
  records: readonly FencingRecord[],
  { url, cluster, toMs }: { readonly url: string; readonly cluster: string | null; readonly toMs: number },
) {
  const { all, kept } = dateHistories(histories, records)
  if (all.length === 0) throw notFound(`${url} holds no backup`)
  const choices = all.map((history) => `\n  ${describeHistory(history, records)}`).join('')
  // Look for the `--cluster` name among the histories that the operator has not deleted. If none matches,
  // also consider the deleted ones, which a bucket with versioning still has.
  const named = selectNamed(selectNamed(kept, cluster).length > 0 ? kept : all, cluster)
  // A cluster whose clock is late seems older than the cluster that it has replaced. So go by the records of
  // replacement first, and only then by time.
  const findNewest = (some: readonly DatedHistory[]): DatedHistory | undefined =>
    some.findLast((one) => !some.some((other) => hasReplaced(other, one, records))) ?? some.at(-1)
  const head = requireFound(findNewest(named), `${url} holds no cluster ${cluster}; it has these:${choices}`)
  const target = findNewest(named.filter(({ startMs }) => startMs <= toMs)) ?? named[0]!
  const hasStopped = (other: DatedHistory): boolean =>
    other.endMs <= target.startMs || hasReplaced(target, other, records)
  const isRival = (other: DatedHistory): boolean =>
    other.origin !== target.origin ||
    other.cluster === target.cluster ||
    (other.startMs <= target.startMs && !hasStopped(other))
  const claimsTime = (other: DatedHistory): boolean => other.startMs <= toMs && toMs < other.endMs
  if (named.some((other) => other !== target && (isRival(other) || claimsTime(other))))
    throw conflict(
      `by their clocks, several clusters have written to ${url} side by side; ` +
        `choose one with --cluster ID:${choices}`,
    )
  return { target, head, kept, others: all.filter((history) => history !== target) }
}
