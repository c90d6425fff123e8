/** Rebuilds `shop.db` from a bucket: a full backup, and then the log. */

import { formatInstant } from '#node/core/log/outcome.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { Applier } from '#node/core/state/applier.ts'
import { formatStem, type Stored, type StoredTimeline } from '#node/ops/backup/bucket/keys.ts'
import { extendLog } from '#node/ops/backup/bucket/listing.ts'
import { readEntryTimeMs } from '#node/ops/backup/bucket/log-shipper.ts'
import { decodeObject } from '#node/ops/backup/bucket/objects.ts'
import { readSegments, type BucketReader } from '#node/ops/backup/bucket/reader.ts'
import { verifyBackup, type Backup, type OpenFile } from '#node/ops/backup/file.ts'
import { Emitter } from '#util/emitter.ts'
import { SoukError, isSoukError, notFound } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import { findImageNames, imageNameSchema, type ImageName } from '#util/image.ts'
import { Metrics } from '#util/metrics.ts'
import { openBackup, type RestorePorts, type RestoringStores } from './restore.ts'

/** What a replay depends on. */
export type ReplayPorts = Pick<RestorePorts, 'application' | 'identity'> & {
  /** Creates an empty temporary file. The caller deletes it after the restore. */
  readonly createFile: () => { append(bytes: Uint8Array): void; readonly open: OpenFile }
}

type Replay = {
  readonly reader: BucketReader
  readonly timeline: StoredTimeline
  /** The replay ends before the first command after this time. */
  readonly toMs: number
  /** The directory for the databases, or null to keep them in memory. */
  readonly directory: string | null
  /**
   * Called when an object is missing or damaged. It may throw to abort the restore. If it returns, the
   * restore continues with the intact data, which ends at `intactMs` if that is given.
   */
  readonly onDamage: (damage: string, intactMs?: number) => void
}

/**
 * A downloaded full backup, and the images that its manifest lists. `cartsIndex` is the log index that was
 * applied when the backup began to read the carts.
 */
type Base = { readonly backup: Backup; readonly images: readonly ImageName[]; readonly cartsIndex: LogIndex }

/**
 * Downloads a full backup. `manifests` are the copies of its manifest. Returns the backup, or a text that
 * describes its damage.
 */
export async function downloadBackup(
  { reader, timeline }: Pick<Replay, 'reader' | 'timeline'>,
  manifests: Stored<'full'>[],
  ports: Pick<ReplayPorts, 'createFile'>,
): Promise<Base | string> {
  const manifest = await reader.read(manifests)
  if (typeof manifest === 'string') return manifest
  const { upload, parts, atMs } = manifests[0]!
  const own = timeline.part.filter((part) => part.upload === upload)
  const copies = Map.groupBy(own, ({ number }) => number)
  const file = ports.createFile()
  for (let number = 0; number < parts; number += 1) {
    const stem = `${formatStem(timeline, 'part', {})}*-${atMs}-${upload}-${number}`
    const bytes = await reader.read(copies.get(number) ?? [], stem)
    if (typeof bytes === 'string') return bytes
    file.append(bytes)
  }
  try {
    const images = [...decodeObject(manifest, imageNameSchema)]
    return { backup: verifyBackup(file.open), images, cartsIndex: own[0]!.index }
  } catch (error) {
    if (isSoukError(error) && error.code === 'conflict') throw error
    // The backup's objects match their checksums but have invalid content, so somebody must have planted
    // them. Report that as damage instead of throwing, so that the restore can fall back to an older backup.
    return `${reader.locate(manifests[0]!.key)} is no backup (${(error as Error).message})`
  }
}

async function downloadBase(replay: Replay, ports: ReplayPorts): Promise<Base> {
  const { reader, timeline, toMs, onDamage } = replay
  const [oldest] = timeline.full
  const candidates = timeline.full.filter(({ changedAtMs }) => changedAtMs <= toMs)
  if (oldest !== undefined && candidates.length === 0)
    throw notFound(`the backups go back only to ${formatInstant(oldest.changedAtMs)}`)
  let damage = `${reader.locate(formatStem(timeline, 'full', {}))}* is missing`
  const backups = [...Map.groupBy(candidates.toReversed(), ({ upload }) => upload).values()]
  for (const manifests of backups) {
    const base = await downloadBackup(replay, manifests, ports)
    if (typeof base !== 'string') return base
    damage = base
    if (manifests !== backups.at(-1)) onDamage(damage)
  }
  throw new SoukError('not-found', `${damage}, and cluster ${timeline.cluster} has no older full backup`, {
    isDamage: true,
  })
}

/** Applies consecutive entries exactly as a voter does. Returns false if it ends early. */
function applyEntries(stores: RestoringStores, entries: readonly LogEntry[], replay: Replay): boolean {
  const { shop } = stores
  const before = shop.applied().index
  const last = before + entries.length
  const log = {
    damageFound: new Emitter<[number]>(),
    damagedIndex: () => 0,
    snapshotIndex: () => before,
    lastIndex: () => last,
    entries: (from: number, through: number) => entries.slice(from - before - 1, through - before),
  }
  const ignore = (): void => undefined
  const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }
  const applier = new Applier({ log, shop, logger, metrics: new Metrics() })
  applier.replay(last)
  if (applier.applied.index === last) return true
  replay.onDamage(applier.halted!, shop.lastChange().atMs)
  return false
}

/** Replays the segments, which may overlap, up to `toMs` or the first gap. */
async function replayLog(stores: RestoringStores, replay: Replay): Promise<void> {
  const { reader, toMs, onDamage } = replay
  const { shop } = stores
  const base = shop.applied().index
  // Avoid listing more of the log than the replay needs. If a later full backup already contains a change
  // after `toMs`, the replay ends before that backup's log index.
  const later = replay.timeline.full.find(({ index, changedAtMs }) => index > base && changedAtMs > toMs)
  const timeline = await extendLog(reader.bucket, replay.timeline, base, { through: later?.index })
  const nextIndex = (): number => shop.applied().index + 1
  const damaged: { through: number; damage: string }[] = []
  const segments = timeline.log.filter(({ through }) => through >= nextIndex())
  for await (const { from, through, entries } of readSegments(reader, segments)) {
    if (from > nextIndex()) break
    if (typeof entries === 'string') {
      damaged.push({ through, damage: entries })
      continue
    }
    const fresh = entries.slice(nextIndex() - from)
    const end = toMs === Infinity ? -1 : fresh.findIndex((entry) => (readEntryTimeMs(entry) ?? 0) > toMs)
    const isApplied = applyEntries(stores, end < 0 ? fresh : fresh.slice(0, end), replay)
    if (!isApplied || end >= 0) return
  }
  const from = nextIndex()
  const resumesAt = Math.min(
    segments.find(({ through }) => through >= from)?.from ?? Infinity,
    (timeline.full.find(({ changedIndex }) => changedIndex >= from)?.changedIndex ?? Infinity) + 1,
  )
  const { atMs } = shop.lastChange()
  if (resumesAt === Infinity || atMs >= toMs) return
  const name = reader.locate(formatStem(timeline, 'log', { from }))
  const gap = `the log has a gap from entry ${from} to ${resumesAt - 1}: ${name}-* is missing`
  const isExpired = toMs !== Infinity && timeline.log.every((segment) => segment.from > from)
  const cause = isExpired ? `only full backups are kept of that time, because ${gap}` : gap
  onDamage(damaged.find(({ through }) => through >= from)?.damage ?? cause, atMs)
}

/** Returns the images that products, records and settings refer to. */
export function listUsedImages({ shop }: RestoringStores): Set<ImageName> {
  const names = new Set<ImageName>()
  for (const { text } of shop.records.texts()) for (const name of findImageNames(text)) names.add(name)
  for (const text of shop.products.texts()) for (const name of findImageNames(text)) names.add(name)
  return names
}

/**
 * Creates databases with the rows that a cluster had at the time `toMs`. The caller closes them.
 * `absentImages` are the images that were in use, but already missing from the shop, when the full backup was
 * taken.
 * @throws `not-found` if there is no intact full backup from before that time.
 */
export async function replayTimeline(
  replay: Replay,
  ports: ReplayPorts,
): Promise<Base & { stores: RestoringStores; absentImages: ReadonlySet<ImageName> }> {
  const base = await downloadBase(replay, ports)
  const stores = openBackup(base.backup, replay.directory, ports)
  try {
    const absentImages = listUsedImages(stores).difference(new Set(base.images))
    await replayLog(stores, replay)
    return { ...base, stores, absentImages }
  } catch (error) {
    stores.close(false)
    throw error
  }
}
