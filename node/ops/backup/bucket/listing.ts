/**
 * Finds objects in a bucket. The node and all commands read the bucket through this module, so they see the
 * same objects.
 *
 * A busy shop writes 43,200 segments a day. The segments stay in the bucket if the access key can't delete.
 * With versioning, deleted segments stay in the listing too. So this module lists only the range of the log
 * that a caller needs. A segment's name begins with a log index, so a listing can start at any backup.
 */

import { belongsTo, splitHistories, type History } from '#node/ops/backup/history/histories.ts'
import { ascending } from '#util/comparators.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import {
  createEmptyTimeline,
  filterObjects,
  formatFolder,
  formatImageStem,
  formatIndex,
  listObjects,
  mapObjects,
  parseObject,
  root,
  type Kind,
  type Listing,
  type Stored,
  type StoredImage,
  type StoredObject,
  type StoredTimeline,
  type TimelineId,
} from './keys.ts'
import { concurrentRequestsMax, type Bucket, type ListedObject } from './port.ts'
import { findReach } from './retention.ts'

/** Stands for the end of the log. It is the highest index whose successor still fits into a key. */
const endIndex = 10 ** 15 - 2
/** Fewer objects than this fit into one page of a listing, even if each has a delete marker. */
const objectsPerPage = 500
/**
 * A listing includes at least this many log segments that begin before the requested index. Two nodes may
 * upload overlapping segments, so the segment that contains the index is not always the last one that begins
 * before it.
 */
const earlierSegmentsMin = 20
/**
 * The largest step, in log entries, by which a listing searches backward from an index. A segment has at most
 * 4 MiB, which is fewer entries than this.
 */
const stepMax = 8 ** 5

/**
 * The most entries in one log segment. `listChangesAfter` looks back this far for the segment that contains an
 * entry, by listing the keys that differ only in their last three digits.
 */
export const segmentEntriesMax = 1_000

/** What `listBucket` looks for. */
export type ListingScope = {
  /** Whether to include the objects that were deleted, as far as the bucket has kept their versions. */
  readonly withDeleted?: boolean
  /**
   * Whether to look for deleted backups that are older than every backup that still exists. This takes longer
   * the more backups retention has deleted, so only a restore that needs an old backup asks for it.
   */
  readonly isThorough?: boolean
}

/** Returns the first items of a listing, without requesting its other pages. */
export async function take<Item>(items: AsyncIterable<Item>, count: number): Promise<Item[]> {
  const taken: Item[] = []
  for await (const item of items) if (taken.push(item) === count) break
  return taken
}

/** Returns objects in log order, without duplicates. */
function sortByKey<Item extends Pick<StoredObject, 'key'>>(objects: readonly Item[]): Item[] {
  const distinct = new Map(objects.map((object) => [object.key, object]))
  return [...distinct.values()].sort(ascending(({ key }) => key))
}

/**
 * Sorts listed objects into timelines and images. Objects with other keys are not Souk's, and are ignored.
 * @throws `storage-failed`
 */
export async function parseListing(
  bucket: Bucket,
  objects: AsyncIterable<ListedObject> | Iterable<ListedObject>,
): Promise<Listing> {
  const timelines = new Map<string, StoredTimeline>()
  const images: StoredImage[] = []
  for await (const listed of objects) {
    const parsed = await parseObject(bucket, listed)
    if (parsed === null) continue
    const { id, kind, object } = parsed
    const list = kind
      ? timelines.getOrInsertComputed(id.origin + id.cluster, () => createEmptyTimeline(id))[kind]
      : images
    list.push(object as never)
  }
  return { timelines: [...timelines.values()].map((timeline) => mapObjects(timeline, sortByKey)), images }
}

async function parseTimeline(
  bucket: Bucket,
  id: TimelineId,
  objects: ListedObject[],
): Promise<StoredTimeline> {
  return (await parseListing(bucket, objects)).timelines[0] ?? createEmptyTimeline(id)
}

/** A part of a timeline's log: the segments that begin at an index from `from` through `through`. */
type Range = {
  readonly from: LogIndex
  /** The default is the end of the log. */
  readonly through?: LogIndex | undefined
  /** Selects segments while they are listed, so that the others take no memory. */
  readonly isWanted?: (segment: Stored<'log'>) => boolean
}

/** Returns the strings that the keys of a range's segments sort between. */
function formatBounds(id: TimelineId, { from, through = endIndex }: Range) {
  const folder = formatFolder(id, 'log')
  return { after: folder + formatIndex(from), before: folder + formatIndex(through + 1) }
}

/**
 * Yields the objects of a range and some objects around it, by listing at most two key prefixes. For example,
 * indexes 1,950 through 2,049 are within 19xx and 20xx. S3 has no parameter for the end of a listing, and
 * some servers ignore `after`, but every server supports prefixes.
 */
async function* listPrefixes(bucket: Bucket, id: TimelineId, range: Range): AsyncGenerator<ListedObject> {
  const { after, before } = formatBounds(id, range)
  const { length } = String((range.through ?? endIndex) - range.from)
  for (const prefix of new Set([after.slice(0, -length), before.slice(0, -length)]))
    yield* bucket.list(prefix, { after })
}

/**
 * Yields the segments of a range in any order, including the deleted ones.
 * @throws `storage-failed`
 */
export async function* listSegments(
  bucket: Bucket,
  id: TimelineId,
  range: Range,
): AsyncGenerator<Stored<'log'>> {
  const { after, before } = formatBounds(id, range)
  const { isWanted = () => true } = range
  for await (const listed of listPrefixes(bucket, id, range)) {
    const parsed = listed.key > after && listed.key < before ? await parseObject(bucket, listed) : null
    const segment = parsed?.object as Stored<'log'> | undefined
    if (segment && isWanted(segment)) yield segment
  }
}

/** Returns the segments of a range in log order, with the earlier segments that may reach into the range. */
async function listLog(bucket: Bucket, id: TimelineId, range: Range): Promise<Stored<'log'>[]> {
  const start = { index: range.from - 1, atMs: 0 }
  let log = sortByKey(await Array.fromAsync(listSegments(bucket, id, range)))
  const countMin = log.length + earlierSegmentsMin
  // Find earlier segments that reach into the range. S3 can't list backward, so list ever longer ranges
  // before the start: 1 index, then 8, then 64, and so on.
  for (let through = start.index, step = 1; through > 0 && step <= stepMax; through -= step, step *= 8) {
    if (log.length >= countMin && findReach({ log }, start).index >= log.at(-1)!.from) break
    const earlier = listSegments(bucket, id, { ...range, from: Math.max(1, through - step + 1), through })
    // Limit the number of keys, in case an attacker has planted many. Real writers never upload this many
    // segments for so few entries.
    log = sortByKey(log.concat(await take(earlier, objectsPerPage + 2 * step)))
  }
  return log
}

/**
 * Returns the segments that contain one of the ascending `indexes`, including the deleted ones.
 *
 * Searching backward from one index takes up to a dozen requests. So this function lists the whole range of a
 * group of indexes instead, if the range fits into one page. Otherwise it halves the group. A range fits in a
 * quiet shop, and wherever retention has deleted the log. A segment that reaches into the range from before
 * also contains the group's first index, which is covered by the previous group or by a backward search.
 */
async function listContaining(bucket: Bucket, id: TimelineId, indexes: readonly LogIndex[]) {
  const found: Stored<'log'>[][] = []
  const searched = indexes.slice(0, 1)
  const listAfterFirst = async (group: readonly LogIndex[]): Promise<void> => {
    if (group.length <= 2) return void searched.push(...group.slice(1))
    const range = { from: group[0]! + 1, through: group.at(-1) }
    const page = await take(listPrefixes(bucket, id, range), objectsPerPage)
    if (page.length < objectsPerPage) return void found.push((await parseTimeline(bucket, id, page)).log)
    const middle = group.length >> 1
    await listAfterFirst(group.slice(0, middle + 1))
    await listAfterFirst(group.slice(middle))
  }
  await listAfterFirst(indexes)
  const search = (index: LogIndex) => listLog(bucket, id, { from: index, through: index })
  found.push(...(await mapConcurrently(searched, concurrentRequestsMax, search)))
  return found
    .flat()
    .filter(({ from, through }) => indexes.some((index) => from <= index && index <= through))
}

/**
 * Returns `history` (the listed objects of one log) with the log segments after `index` added, including
 * deleted ones. It sends no request if `history` already has those segments. `listBucket` always lists the
 * segments after the cluster's newest full backup.
 * @throws `storage-failed`
 */
export async function extendLog<One extends StoredTimeline & Partial<Pick<History, 'generations'>>>(
  bucket: Bucket,
  history: One,
  index: LogIndex,
  { through, isWanted = () => true }: Omit<Range, 'from'> = {},
): Promise<One> {
  if (index >= history.listedAfter) return history
  const log = await listLog(bucket, history, {
    from: index + 1,
    through,
    isWanted: (segment) => belongsTo(history.generations ?? [], segment.stamp) && isWanted(segment),
  })
  return { ...history, log: sortByKey(log.concat(history.log)) }
}

/**
 * Lists a folder of any kind of object except log segments. A bucket with versioning also lists deleted
 * objects. So if the folder is longer than a page, the listing starts at the oldest object that still exists,
 * unless `isThorough` is set.
 */
async function listFolder(bucket: Bucket, folder: string, { isThorough }: ListingScope) {
  const page = await take(bucket.list(folder), isThorough ? Infinity : objectsPerPage)
  if (isThorough || page.length < objectsPerPage) return page
  const [oldest] = sortByKey(await Array.fromAsync(bucket.list(folder, { skipsDeleted: true })))
  // Start after a made-up key that sorts just before the oldest index. If `after` were the key of an existing
  // object, rclone would skip all objects that were written before that object.
  const after = oldest?.key.split('-')[0]!.slice(0, -1) ?? folder
  return await Array.fromAsync(bucket.list(folder, { after }))
}

async function listTimeline(bucket: Bucket, id: TimelineId, scope: ListingScope): Promise<StoredTimeline> {
  const list = (kind: Kind) => listFolder(bucket, formatFolder(id, kind), scope)
  const isWanted = ({ isDeleted }: StoredObject): boolean => scope.withDeleted || !isDeleted
  // List the manifests and log segments first, and the objects that they depend on (such as a backup's parts)
  // afterward. Uploads happen in the opposite order. So even if a backup is being uploaded right now, a
  // manifest is never listed without its parts.
  const { full } = await parseTimeline(bucket, id, await list('full'))
  const listedAfter = full.at(-1)?.index ?? 0
  const log = await listLog(bucket, id, { from: listedAfter + 1 })
  const others = await Promise.all((['part', 'carts', 'erased', 'history'] as const).map(list))
  const timeline = filterObjects(
    { ...(await parseTimeline(bucket, id, others.flat())), full, log, listedAfter },
    isWanted,
  )
  // Also list the log segments at the start of each Raft term, to detect a forked log such as that of a
  // cloned host. A fork always begins with a new term. Its segments may all be older than the newest backup,
  // and the listing above starts only at that backup. Terms that began before the oldest backup can be
  // skipped, because retention would have kept an older backup for a fork there.
  const oldestIndex = (full.find(({ isDeleted }) => !isDeleted) ?? full[0])?.index ?? 0
  const starts = (await splitHistories(bucket, timeline))
    .flatMap(({ generations }) => generations.map((generation) => generation.index))
    .filter((index) => index > oldestIndex && index <= listedAfter)
  const branches = await listContaining(bucket, id, [...new Set(starts)].sort(ascending((index) => index)))
  return { ...timeline, log: sortByKey(timeline.log.concat(branches.filter(isWanted))) }
}

/** Returns the names of the subfolders that are named after a cluster. */
async function listClusterIds(bucket: Bucket, folder: string): Promise<Set<ClusterId>> {
  const ids = new Set<ClusterId>()
  for await (const { key } of bucket.list(folder, { isShallow: true })) {
    const id = /^[0-9a-f]{32}(?=\/)/.exec(key.slice(folder.length))
    if (id) ids.add(id[0] as ClusterId)
  }
  return ids
}

/**
 * Lists the timelines (the objects of each cluster) and the images in a bucket. To keep the listing short, it
 * includes only the log segments since each cluster's newest full backup, and those that reveal a forked log.
 * `extendLog` lists more.
 * @throws `storage-failed`
 */
export async function listBucket(bucket: Bucket, scope: ListingScope = {}): Promise<Listing> {
  const timelines: StoredTimeline[] = []
  const images: ListedObject[] = []
  for (const origin of await listClusterIds(bucket, root)) {
    const clusters = await listClusterIds(bucket, `${root}${origin}/`)
    const list = (cluster: ClusterId) => listTimeline(bucket, { origin, cluster }, scope)
    timelines.push(...(await mapConcurrently(clusters, concurrentRequestsMax, list)))
    for await (const image of bucket.list(formatImageStem(origin)))
      if (scope.withDeleted || !image.isDeleted) images.push(image)
  }
  return {
    ...(await parseListing(bucket, images)),
    timelines: timelines.filter((timeline) => listObjects(timeline).length > 0),
  }
}

/**
 * Lists the objects that show whether a timeline has a change after `index`: the manifests from `index` on,
 * and the segments around `index + 1`. The result includes deleted objects, and may include other manifests
 * and segments. The requests run in parallel, and their number does not depend on the length of the log.
 * @throws `storage-failed`
 */
export async function listChangesAfter(
  bucket: Bucket,
  id: TimelineId,
  index: LogIndex,
  isWanted: (object: ListedObject) => boolean,
): Promise<StoredTimeline> {
  const [full, log] = [formatFolder(id, 'full'), formatFolder(id, 'log')]
  const next = log + formatIndex(index + 1)
  // The segment that contains the next entry may begin earlier, so list the preceding 1,000 indexes too. List
  // them by prefix, which also works on a server that ignores `after`.
  const after = log + formatIndex(Math.max(1, index + 1 - segmentEntriesMax))
  const blocks = new Set([after.slice(0, -3), next.slice(0, -3)])
  const lists = await Promise.all([
    take(bucket.list(full, { after: full + formatIndex(index) }), 20_000),
    // Also list the first segments after the next entry. This finds changes that follow a gap, or that follow
    // a longer segment, as a bucket may have from feature level 2.
    take(bucket.list(log, { after: next }), 100),
    ...blocks.values().map((block) => take(bucket.list(block, { after }), 2_000)),
  ])
  return await parseTimeline(bucket, id, lists.flat().filter(isWanted))
}
