/** Restores a shop from a bucket, as it was last or at a given time. */

import { mergeIndexes } from '#node/core/cluster/timelines/timeline.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { EntryData } from '#node/core/state/entry.ts'
import { readFencingRecords } from '#node/ops/backup/bucket/fencing.ts'
import {
  filterObjects,
  describeEncryption,
  formatImageStem,
  formatStem,
  listObjects,
  plainSuffix,
  type Listing,
  type StoredObject,
  type StoredTimeline,
} from '#node/ops/backup/bucket/keys.ts'
import { extendLog } from '#node/ops/backup/bucket/listing.ts'
import { findLogStart } from '#node/ops/backup/bucket/log-pruning.ts'
import { decodeObject, erasureSchema, readErasures, type Erasure } from '#node/ops/backup/bucket/objects.ts'
import { concurrentRequestsMax, type Bucket } from '#node/ops/backup/bucket/port.ts'
import {
  BucketReader,
  chooseHistory,
  describeHistory,
  listClusters,
  readSegments,
} from '#node/ops/backup/bucket/reader.ts'
import { findReach, findSpan, isAbandoned, listCompleteBackups } from '#node/ops/backup/bucket/retention.ts'
import type { Summary } from '#node/ops/backup/file.ts'
import { formatName, isSideHistory, listHistories, type History } from '#node/ops/backup/history/histories.ts'
import type { EmailChangeId } from '#node/shop/accounts/email-changes-table.ts'
import { placeOrder } from '#node/shop/orders/commands.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { SoukError, isSoukError } from '#util/errors.ts'
import { findForkIndex } from '#util/generations.ts'
import type { ClusterId, LogIndex, OrderId } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { tryParseJson } from '#util/json.ts'
import { seePage } from '#util/pages.ts'
import { applyDifferential } from './bucket-carts.ts'
import { listUsedImages, replayTimeline, type ReplayPorts } from './bucket-replay.ts'
import { finishRestore, type RestorePorts, type RestoringStores } from './restore.ts'

/** The options that the operator has chosen for the restore. */
export type RestoreChoice = {
  /** The time to go back to, or null for the newest state. */
  readonly toMs: number | null
  /**
   * The first digits of the id of the cluster to restore. Null selects the cluster that was running at
   * `toMs`.
   */
  readonly cluster: string | null
  /** Whether to go on with what is intact if an object is missing or damaged. */
  readonly allowIncomplete: boolean
  /** Whether to check the objects that this restore does not need, too. */
  readonly checksAll: boolean
}

/** What a restore from a bucket depends on. A null directory means in memory. */
export type BucketRestorePorts = ReplayPorts &
  Omit<RestorePorts, 'erased'> & {
    readonly directory: string | null
    /**
     * A temporary directory for a restore to an earlier time. The shop's newest state is rebuilt there, to
     * list the orders that the restore loses.
     */
    readonly headDirectory: string | null
  }

/** What a restore from a bucket contains and lacks. */
export type BucketRestore = {
  /** The first node of the new cluster. The caller closes it. */
  readonly stores: RestoringStores
  readonly summary: Summary
  /** One line for each order that the bucket has and the restored shop does not, oldest first. */
  readonly lostOrders: readonly string[]
  readonly erasedCount: number
  /** The time of the newest full backup or log segment of the cluster that was restored. */
  readonly writtenAtMs: number
  /** Further notes to print for the operator. */
  readonly notes: readonly string[]
}

/**
 * Returns one line for each order that is in `head` (the shop's newest state) but not in the restored
 * databases. It searches backward from the newest order, and stops at the first order from before the two
 * logs diverged.
 */
export function listLostOrders(head: RestoringStores, { shop }: RestoringStores): string[] {
  const lines: string[] = []
  const { code = '', digits = 0 } = head.shop.currency.get() ?? {}
  const sql = 'SELECT id FROM orders WHERE log_index < ? ORDER BY log_index DESC LIMIT 1'
  const forkIndex = findForkIndex(head.shop.generations(), shop.generations())
  for (let before = Number.MAX_SAFE_INTEGER; ;) {
    const id = head.connections.shop.one<{ id: OrderId }>(sql, before)?.id
    if (id === undefined) break
    before = head.shop.orders.getHead(id)!.index
    const own = shop.orders.getHead(id)
    if (own?.index === before && before <= forkIndex) break
    const { number, createdAt, status, total } = head.shop.orders.get(id)!
    if (number !== null && own === null)
      lines.push(`${number}  ${createdAt}  ${(total / 10 ** digits).toFixed(digits)} ${code}  ${status}`)
  }
  return lines.reverse()
}

/**
 * Returns one line for each checkout in the log segments after a gap. The lines have no order number or
 * outcome, because those depend on the missing entries.
 */
export async function listUnreplayed(
  reader: BucketReader,
  timeline: StoredTimeline,
  index: LogIndex,
): Promise<string[]> {
  const { log } = await extendLog(reader.bucket, timeline, index)
  const lines = new Map<string, string>()
  for await (const { entries } of readSegments(
    reader,
    log.filter(({ through }) => through > index),
  ))
    for (const entry of typeof entries === 'string' ? [] : entries) {
      const command = tryParseJson(entry.data) as EntryData | undefined
      if (entry.index > index && command?.kind === placeOrder.kind)
        lines.set(command.id, `${command.id}  ${formatInstant(command.atMs)}  after the gap`)
    }
  return [...lines.values()]
}

/**
 * Erases personal data from the restored shop that is already erased in `head`, the shop's newest state. This
 * covers the two kinds of erasure that the bucket's lists of erased ids don't record: an account's previous
 * email addresses, and an order's contact data whose erasure had to wait until the order was closed.
 */
function eraseLikeHead(head: RestoringStores, { shop, connections }: RestoringStores): void {
  const pendingSql =
    'SELECT id FROM order_contacts JOIN orders USING (log_index) WHERE is_erasure_pending = 1'
  const changesSql = 'SELECT account, number FROM email_changes WHERE previous IS NULL'
  const orders = connections.shop.all<{ id: OrderId }>(pendingSql).filter(({ id }) => {
    const later = head.shop.orders.get(id)
    return later !== null && later.erasure === undefined && !later.contact
  })
  const changes = head.connections.shop.all<EmailChangeId>(changesSql)
  shop.transaction(() => {
    for (const { id } of orders) {
      shop.orders.erasePersonalData(id)
      shop.invoices.eraseBuyers(id)
    }
    for (const change of changes) shop.emailChanges.erasePrevious(change)
    // Record an erasure, which makes the restored node purge the deleted data from its files and from the
    // bucket.
    const { index } = shop.applied()
    if (orders.length + changes.length > 0 && shop.erasures.newestIndex() < index)
      shop.erasures.append({ index })
  })
}

function summarize({ shop, connections }: RestoringStores, base: Summary): Summary {
  return {
    ...base,
    members: shop.members.all().map(({ id, node, p2p }) => ({ id, node, p2p })),
    atMs: shop.lastChange().atMs,
    index: shop.applied().index,
    catalogVersion: shop.versions.current().version,
    orders: shop.orders.state().count,
    newestOrder: shop.orders.newestNumber(),
    accounts: connections.shop.numbers('SELECT count(*) FROM accounts')[0]!,
  }
}

class Restore {
  readonly #reader: BucketReader
  readonly #listing: Listing
  readonly #choice: RestoreChoice
  readonly #ports: BucketRestorePorts
  readonly #notes: string[] = []

  constructor(bucket: Bucket, listing: Listing, choice: RestoreChoice, ports: BucketRestorePorts) {
    this.#reader = new BucketReader(bucket)
    this.#listing = listing
    this.#choice = choice
    this.#ports = ports
  }

  async run(timeline: StoredTimeline, newest: StoredTimeline): Promise<BucketRestore> {
    const reader = this.#reader
    const ports = this.#ports
    const { toMs, checksAll } = this.#choice
    const onDamage = this.#onDamage
    const { stores, images, absentImages, ...full } = await replayTimeline(
      { reader, timeline, toMs: toMs ?? Infinity, directory: ports.directory, onDamage },
      ports,
    )
    let head: RestoringStores | null = null
    try {
      const { index } = stores.shop.applied()
      const { backup, cartsIndex } = await applyDifferential(full, { reader, timeline, index, onDamage })
      head = toMs === null ? null : await this.#replayHead(newest)
      const lostOrders = [
        ...(head === null ? [] : listLostOrders(head, stores)),
        ...(await listUnreplayed(reader, newest, (head ?? stores).shop.applied().index)),
      ]
      const erased = await this.#listErased(timeline, stores, head)
      const summary = {
        ...summarize(stores, backup.summary),
        images: await this.#restoreImages(timeline, stores, images, absentImages),
      }
      if (reader.deletedCount > 0)
        this.#notes.push(
          `objects that were deleted or overwritten, and were read from old versions: ${reader.deletedCount}`,
        )
      if (checksAll) await this.#checkOlder(timeline)
      // A restore to an earlier time deliberately discards the later changes, and shows the operator the lost
      // orders. Record those changes as discarded, along with those that earlier restores have discarded.
      // Otherwise the status would later warn that the bucket has changes which the shop lacks.
      const givenUp = head && {
        ...head.shop.timelines.current()?.replaces,
        [newest.cluster]: head.shop.applied().index,
      }
      const listReplaced = (origin: ClusterId) => mergeIndexes(ports.listReplaced?.(origin), givenUp ?? {})
      finishRestore(stores, { ...backup, summary }, { ...ports, erased, listReplaced }, cartsIndex)
      if (head !== null) eraseLikeHead(head, stores)
      const notes = [`carts are those of the backup of ${formatInstant(backup.summary.atMs)}`, ...this.#notes]
      const writtenAtMs = findSpan({ ...timeline, part: [] }).endMs
      return { stores, summary, lostOrders, erasedCount: erased.length, writtenAtMs, notes }
    } catch (error) {
      stores.close(false)
      throw error
    } finally {
      head?.close(false)
    }
  }

  readonly #onDamage = (damage: string, intactMs?: number): void => {
    if (this.#choice.allowIncomplete) return void this.#notes.push(`incomplete: ${damage}`)
    const remedy =
      intactMs === undefined
        ? 'To get what is intact, restore with --allow-incomplete'
        : `To get everything before it, restore with --to ${formatInstant(intactMs)}`
    const page = seePage('troubles/restore-refused')
    throw new SoukError('invalid-request', `${damage}. ${page} ${remedy}`, { isDamage: true })
  }

  /**
   * Rebuilds the shop's newest state, to list the orders that a restore to an earlier time loses. Damage only
   * adds a note here, because it makes that list incomplete but doesn't affect the restore.
   */
  async #replayHead(timeline: StoredTimeline): Promise<RestoringStores | null> {
    const onDamage = (damage: string): void =>
      void this.#notes.push(`more orders may be lost than are listed: ${damage}`)
    const replay = {
      reader: this.#reader,
      timeline,
      toMs: Infinity,
      directory: this.#ports.headDirectory,
      onDamage,
    }
    try {
      return (await replayTimeline(replay, this.#ports)).stores
    } catch (error) {
      if (!isSoukError(error) || (error.code !== 'not-found' && error.code !== 'conflict')) throw error
      const lacks = error.code === 'conflict' ? 'backups of a newer release' : 'no intact full backup'
      onDamage(`cluster ${timeline.cluster} has ${lacks}`)
      return null
    }
  }

  /**
   * Returns the ids of the accounts, guests and orders whose erasure the restore must repeat. These are the
   * erasures that any of the shop's clusters has recorded in the bucket, and that the restored rows don't
   * have yet.
   */
  async #listErased(
    { origin }: StoredTimeline,
    { shop }: RestoringStores,
    head: RestoringStores | null,
  ): Promise<Erasure['ids']> {
    const ids = new Set<Erasure['ids'][number]>()
    const isApplied = (index: LogIndex): boolean => shop.erasures.since(index - 1, 1)[0]?.index === index
    const add = (erasures: Iterable<Erasure>): void => {
      for (const erasure of erasures) if (!isApplied(erasure.index)) for (const id of erasure.ids) ids.add(id)
    }
    const lists = this.#listing.timelines.flatMap((timeline) =>
      timeline.origin === origin ? timeline.erased : [],
    )
    const { needed = [], plain = [] } = Object.groupBy(
      lists.filter(({ through }) => !isApplied(through)),
      ({ key }) => (key.endsWith(plainSuffix) ? 'plain' : 'needed'),
    )
    if (plain.length > 0)
      this.#notes.push(
        'erasures from before encryption was turned on are repeated only if this history has them',
      )
    await mapConcurrently(
      Map.groupBy(needed, ({ from, through }) => `${from}-${through}`).values(),
      concurrentRequestsMax,
      async (copies) => {
        const bytes = await this.#reader.read(copies)
        if (typeof bytes === 'string') this.#onDamage(`${bytes}, so erased people may come back`)
        else add(decodeObject(bytes, erasureSchema))
      },
    )
    if (head !== null) for (const page of readErasures(head.shop, 0)) add(page)
    return [...ids]
  }

  /**
   * Stores the shop's images, and returns how many. That includes images that are not in use, because staff
   * may be about to use one.
   */
  async #restoreImages(
    { origin }: StoredTimeline,
    stores: RestoringStores,
    listed: readonly ImageName[],
    absent: ReadonlySet<ImageName>,
  ): Promise<number> {
    const { existing = [], deleted = [] } = Object.groupBy(
      this.#listing.images.filter((image) => image.origin === origin),
      ({ isDeleted }) => (isDeleted ? 'deleted' : 'existing'),
    )
    const copies = Map.groupBy([...existing, ...deleted], ({ name }) => name)
    const used = listUsedImages(stores)
    const names = new Set([
      ...listed,
      ...existing.map((image) => image.name),
      ...[...used].filter((name) => copies.has(name) || !absent.has(name)),
    ])
    const { size } = used.difference(names)
    if (size > 0) this.#notes.push(`images that are in use, and that the shop itself lacked: ${size}`)
    const listedNames = new Set(listed)
    const unusable = [] as ImageName[]
    let count = 0
    await mapConcurrently(names, concurrentRequestsMax, async (name) => {
      const file = await this.#reader.read(copies.get(name) ?? [], formatImageStem(origin, name))
      if (typeof file === 'string')
        return used.has(name) || listedNames.has(name) ? this.#onDamage(file) : void unusable.push(name)
      this.#ports.storeImage(name, file)
      count += 1
    })
    if (unusable.length > 0)
      this.#notes.push(`images that are not in use, and can't be read: ${unusable.length}`)
    return count
  }

  /** Verifies the older objects, which only a restore to an earlier time would read. */
  async #checkOlder(timeline: StoredTimeline): Promise<void> {
    const reader = this.#reader
    const related: StoredTimeline[] = []
    for (const one of this.#listing.timelines) {
      if (one.origin !== timeline.origin) continue
      const start = await findLogStart(reader.bucket, one, one.listedAfter)
      const extended = await extendLog(reader.bucket, one, start)
      // Check only the objects that still exist. A deleted object isn't damage, because retention eventually
      // deletes most objects.
      related.push({ ...filterObjects(extended, ({ isDeleted }) => !isDeleted), part: one.part })
    }
    const refuse = (damage: string): never => {
      throw new SoukError(
        'invalid-request',
        `${damage}. The newest state can be restored, but not every earlier one`,
        { isDamage: true },
      )
    }
    // Skip deleted objects, and objects that aren't encrypted with this backup key. For example, objects from
    // before encryption was turned on remain in the bucket until retention deletes them.
    const isReadable = ({ key, isDeleted }: StoredObject): boolean =>
      !isDeleted && describeEncryption(key) === null
    await mapConcurrently(
      related.flatMap(listObjects).filter(isReadable),
      concurrentRequestsMax,
      async (object) => {
        const bytes = reader.checked.has(object.key) ? null : await reader.read([object])
        if (typeof bytes === 'string') refuse(bytes)
      },
    )
    for (const each of related) {
      const complete = new Set(listCompleteBackups(each).map((backup) => backup.upload))
      for (const [position, backup] of each.full.entries()) {
        if (!isReadable(backup)) continue
        if (!complete.has(backup.upload)) refuse(`${reader.locate(backup.key)} lacks a part`)
        // Report a gap in the log between two backups as a note, not as a failure. A long outage of the
        // bucket leaves such a gap too.
        const { index, atMs } = findReach(each, backup)
        const next = each.full[position + 1]
        if (
          next !== undefined &&
          index < next.changedIndex &&
          (each.log.at(-1)?.from ?? 0) > index &&
          each.log[0]!.from < next.changedIndex
        )
          this.#notes.push(
            `no time between ${formatInstant(atMs)} and ${formatInstant(next.changedAtMs)} can be ` +
              `restored: ${reader.locate(formatStem(each, 'log', { from: index + 1 }))}-* is missing`,
          )
      }
    }
    const oldest = timeline.full.find(isReadable) ?? timeline.full[0]!
    this.#notes.push(
      `objects checked: ${reader.checked.size}; ` +
        `the backups go back to ${formatInstant(oldest.changedAtMs)}`,
    )
  }
}

/**
 * Creates the databases of a new cluster's first node from a bucket. They hold a prefix of the committed log.
 * @throws SoukError, with `isDamage` in its data if an object is missing or damaged.
 */
export async function restoreFromBucket(
  bucket: Bucket,
  listing: Listing,
  choice: RestoreChoice,
  ports: BucketRestorePorts,
): Promise<BucketRestore> {
  const origins = new Set(listing.timelines.map((timeline) => timeline.origin))
  const stored = await Promise.all([...origins].map((origin) => readFencingRecords(bucket, origin)))
  const records = stored.flat()
  const timelines = await listHistories(bucket, listing.timelines)
  const wanted = { url: bucket.url, cluster: choice.cluster, toMs: choice.toMs ?? Infinity }
  const { target, head, kept, others } = chooseHistory(timelines, records, wanted)
  const offer = (other: History): string =>
    `also in the bucket, for --cluster: ${describeHistory(other, records)}`
  const related = others.filter(({ origin }) => origin === target.origin)
  const listReplaced = () => listClusters(related, stored[[...origins].indexOf(target.origin)]!)
  try {
    const timelines = [...new Set([target, ...kept])]
    const restore = new Restore(bucket, { ...listing, timelines }, choice, { ...ports, listReplaced })
    const restored = await restore.run(target, head)
    const { shop } = restored.stores
    const covered = shop.timelines.current()!.replaces
    const warnings = [target, ...related.filter(({ isDeleted }) => !isDeleted)]
      .filter((timeline) => isAbandoned(timeline, covered) || isSideHistory(timeline, shop.generations()))
      .map((timeline) => `not in it: changes of ${formatName(timeline)}, which stay in the bucket`)
    return { ...restored, notes: [...restored.notes, ...others.map(offer), ...warnings] }
  } catch (error) {
    if (!isSoukError(error) || error.code !== 'not-found') throw error
    throw new SoukError(error.code, [error.message, ...others.map(offer)].join('\n'), error.data)
  }
}
