import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import type { ChangePuller } from '#node/core/log/change-puller.ts'
import { query } from '#node/core/module.ts'
import { toComparableEmail } from '#util/email.ts'
import { Emitter } from '#util/emitter.ts'
import { hasErrorCode, rethrowUnless } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import type { LogIndex } from '#util/ids.ts'
import { TimeSlice, Watermark } from '#util/timing.ts'
import { Batch, type Follower } from './batch.ts'
import { writeRecords, type RecordsWrite } from './commands.ts'
import { getId, type Codec, type RecordKind, type Stored } from './kind.ts'
import { recordChanges } from './messages.ts'
import { personalRecordSchema, type PersonalRecord } from './personal-table.ts'
import { productIdsKind } from './product-ids.ts'
import type { RecordRows, RecordsTable } from './records-table.ts'
import { Replica } from './replica.ts'

/** How long to wait for a committed change to reach the local replica. */
const localWaitMs = 2_000
/** The most attempts at a write. A write is retried if another write changed the records that it had read. */
const attemptsMax = 8
/** The records that `readAll` parses in one turn of the event loop. */
const recordsPerTick = 20
/**
 * How long this node trusts its replica of the records, which include API keys, after the replica last
 * matched the primary's. After that, it rejects all API keys, because one may have been revoked. The period
 * is longer than an election, or rerouting around a failed link.
 */
const confirmationTtlMs = 10_000

const revisionQuery = query('records-revision', { level: 1, request: z.object({}), response: z.int() })
const personalQuery = query('records-of-person', {
  level: 1,
  request: z.object({ emailKey: text(), afterId: text().max(40) }),
  response: z.object({ items: z.array(personalRecordSchema), needsPurge: z.boolean() }),
})

/**
 * Reads records from the local replica, which normally lags by under a second, and writes them through the
 * Raft log.
 */
export class RecordService {
  /**
   * Emitted in the caller's async context when a write that this node proposed has committed, or may have. It
   * is not emitted for housekeeping changes, which happen without anybody's action.
   */
  readonly written = new Emitter<[write: RecordsWrite]>()
  readonly #core: Core<RecordRows>
  readonly #table: RecordsTable
  readonly #changed = new Emitter()
  readonly #replicas = new WeakMap<object, Replica<unknown>>()
  readonly #followers = new Map<string, Follower[]>()
  /** The batch that is being built, if any. Every read in the meantime becomes one of its preconditions. */
  #batch: Batch | null = null
  /** Counts the changes to the local replica. */
  #version = 0
  readonly #newest: Watermark
  readonly #puller: ChangePuller
  /** The newest revision that the primary has announced, and when that arrived (monotonic time). */
  #announced = { index: 0, atMs: -Infinity }
  /**
   * When the primary last announced a revision that this node has by now. This is the last time at which the
   * local replica is known to have been current.
   */
  #confirmedAtMs = -Infinity

  constructor(core: Core<RecordRows>) {
    this.#core = core
    this.#table = core.shop.records
    const { shop, announcer, changes, clock, log } = core
    this.#newest = new Watermark(clock, () => this.newestRevision())
    this.#puller = changes.replicate(recordChanges, shop.records, () => this.#refresh())
    log.handleQuery(revisionQuery, () => this.newestRevision())
    log.handleQuery(personalQuery, ({ emailKey, afterId }) => {
      const { personal } = shop.records
      return { items: personal.page(emailKey, afterId), needsPurge: personal.needsPurge() }
    })
    for (const emitter of [announcer.received, announcer.announced])
      emitter.on((message) => {
        const index = recordChanges.announcement.read(message)[recordChanges.field] ?? 0
        this.#announced = { index, atMs: clock.monotonicMs() }
        this.#confirm()
      })
  }

  /** Returns a record with its revision, or null. Don't modify it. */
  find<Value>(codec: Codec<Value>, id: string | undefined): Stored<Value> | null {
    const { value, revision } = this.read(codec, id ?? '')
    return value === undefined ? null : { value, revision }
  }

  /**
   * Like `find`, but also returns the revision of a row that this release can't parse. If there is no row,
   * the revision is 0.
   */
  read<Value>(codec: Codec<Value>, id: string): Stored<Value | undefined> {
    return this.#getReplica(codec).read(id)
  }

  /** Returns the summaries of a kind, in order. It is the same array until the kind changes. */
  list<Summary>(kind: RecordKind<unknown, Summary>): readonly Summary[] {
    return this.#getReplica(kind).list() as readonly Summary[]
  }

  /**
   * Iterates over the valid summaries of a kind, in order. Unlike `list`, it reads them as they are needed
   * and caches none, so it suits a large kind. The read is not tracked by the response cache or by a batch.
   */
  *scan<Summary>({ kind, summarySchema }: RecordKind<unknown, Summary>): Iterable<Summary> {
    for (const json of this.#table.scan(kind)) {
      const { success, data } = summarySchema.safeParse(JSON.parse(json))
      if (success) yield data
    }
  }

  /** Returns the ids of the records that `list` leaves out, because the kind's schema rejects them. */
  listInvalid(kind: RecordKind<unknown>): readonly string[] {
    return this.#getReplica(kind).listInvalid()
  }

  /**
   * Returns the ids of the records whose `productsField` contains this handle. They come from an index, and
   * are not sorted.
   */
  listIdsWithProduct(kind: RecordKind<unknown>, handle: string): readonly string[] {
    return this.#getReplica(kind)
      .listNaming(handle)
      .map((naming) => naming.id)
  }

  /** Like `list`, but returns only the records whose `productsField` contains this handle. */
  listWithProduct<Summary>(kind: RecordKind<unknown, Summary>, handle: string): readonly Summary[] {
    return this.#getReplica(kind).listNamingSummaries(handle) as Summary[]
  }

  /**
   * Returns the next page of the personal records, of all kinds, that belong to an email address. The
   * address is normalized first. See `PersonalTable`.
   *
   * @throws `no-primary`
   */
  async listPersonal(email: string, afterId = ''): Promise<{ items: PersonalRecord[]; needsPurge: boolean }> {
    return await this.#core.log.query(personalQuery, { emailKey: toComparableEmail(email), afterId })
  }

  /**
   * Waits briefly for every change that has committed, and returns whether the local replica has them.
   * @throws `no-primary`
   */
  async catchUp(): Promise<boolean> {
    const revision = await this.#core.log.query(revisionQuery, {})
    await this.waitForRevision(revision)
    return this.newestRevision() >= revision
  }

  /**
   * Returns all records of a kind with their details, yielding to the event loop in between. The returned
   * revision is the kind's revision at the start, so a write that requires it fails if anything has changed
   * since.
   */
  async readAll<Value>(kind: RecordKind<Value>): Promise<Stored<Value[]>> {
    const revision = this.revision(kind)
    const slice = new TimeSlice(this.#core.clock, recordsPerTick)
    const found = await slice.map(this.list(kind), (summary) => this.find(kind, getId(kind, summary)))
    return { value: found.filter((stored) => stored !== null).map((stored) => stored.value), revision }
  }

  /** Returns the log index of the kind's last change, or 0 if it never had a record. */
  revision(kind: RecordKind<unknown>): LogIndex {
    return this.#getReplica(kind).revision()
  }

  /** Returns the log index at which a product last got a new handle, or 0. */
  renameRevision(): LogIndex {
    const revision = this.#table.kindRevision(productIdsKind)
    this.#batch?.require({ kind: productIdsKind, revision }, revision)
    return revision
  }

  /**
   * Returns the position of a record in its list, counted from 1, or null. A cached response that uses this
   * result is not invalidated when the position changes.
   */
  findPosition({ kind }: RecordKind<unknown>, id: string): number | null {
    return this.#table.findPosition(kind, id)
  }

  /**
   * Commits the changes that `build` adds to a batch as one log entry, and waits briefly for the local
   * replica. The entry takes effect only if every record, list and setting that `build` has read is still
   * current. Otherwise `build` runs again, so it must be synchronous and have no other effects.
   *
   * @returns What `build` returns, with the new revision. If `build` changes nothing, the revision is the
   * newest one that `build` has read.
   * @throws The errors of `build`; `conflict` at a kind's `countMax`; `too-large`; `precondition-failed`
   * after eight conflicts; `no-primary`; `outcome-unknown`.
   */
  async write<Result>(build: (batch: Batch) => Result): Promise<Stored<Result>> {
    let built = await this.#buildCurrent(build)
    for (let attempt = 1; ; attempt += 1) {
      const { value, body, newestRead } = built
      try {
        const index = await this.#submit(body)
        if (body.changes.length === 0) return { value, revision: newestRead }
        await this.waitForRevision(index)
        return { value, revision: index }
      } catch (error) {
        await this.waitToRetry(error, attempt)
        built = this.#build(build)
      }
    }
  }

  /** Waits for the newer revision that made a write fail. Rethrows any other error, and that of the last attempt. */
  async waitToRetry(error: unknown, attempt: number): Promise<void> {
    const revision = hasErrorCode(error, 'precondition-failed') && error.data['revision']
    if (typeof revision !== 'number' || attempt === attemptsMax) throw error
    await this.waitForRevision(revision)
  }

  async #submit(body: RecordsWrite): Promise<LogIndex> {
    const announce = (): void => {
      if (!body.isHousekeeping || body.changes.length === 0) this.written.emit(body)
    }
    try {
      const index = await this.#core.log.submit(writeRecords, body)
      announce()
      return index
    } catch (error) {
      if (hasErrorCode(error, 'outcome-unknown')) announce()
      throw error
    }
  }

  /**
   * Builds the batch. If that fails with an outdated revision or a missing record, catches up with the
   * primary and tries once more. The client may have seen a newer state at another node.
   */
  async #buildCurrent<Result>(build: (batch: Batch) => Result) {
    try {
      return this.#build(build)
    } catch (error) {
      rethrowUnless(error, 'precondition-failed', 'not-found')
      await this.catchUp()
      return this.#build(build)
    }
  }

  #build<Result>(build: (batch: Batch) => Result): { value: Result; body: RecordsWrite; newestRead: number } {
    const batch = new Batch({
      table: this.#table,
      getReplica: (codec) => this.#getReplica(codec),
      followers: this.#followers,
      supports: (feature) => this.#core.log.supports(feature),
    })
    const outer = this.#batch
    this.#batch = batch
    try {
      return { value: build(batch), body: batch.toCommand(), newestRead: batch.newestRead }
    } finally {
      this.#batch = outer
    }
  }

  /**
   * Registers `follower`, which is called whenever a batch renames or deletes a record of the kind. It can
   * add changes to that batch, to update references to the record.
   */
  follow({ kind }: RecordKind<unknown>, follower: Follower): void {
    this.#followers.getOrInsert(kind, []).push(follower)
  }

  /** Returns the revision of the latest change of any record or setting that the local replica has. */
  newestRevision(): LogIndex {
    return this.#table.newestIndex()
  }

  /** Returns a revision above that of every record that the local replica has. See `PutOptions.newSince`. */
  nextRevision(): LogIndex {
    return this.newestRevision() + 1
  }

  /** Like `newestRevision`, but ignores the records of extensions, on which no built-in feature depends. */
  newestBuiltInRevision(): LogIndex {
    return this.#table.newestBuiltInIndex()
  }

  /** Waits up to two seconds for the local replica to have a committed revision. */
  async waitForRevision(revision: LogIndex): Promise<void> {
    this.#puller.pullThrough(revision)
    await this.#newest.reached(revision, localWaitMs)
  }

  /**
   * Returns whether the local replica was known to match the primary's within the last 10 seconds. It is also
   * true for the first 10 seconds after the node starts, but only while the node knows a primary. Without a
   * primary, the other members may yet reveal that the shop is on hold. It is never true while the shop may be
   * on hold, because the replica may then come from an old snapshot.
   */
  isCurrent(): boolean {
    const { clock, holdMonitor, primaryTracker, readiness } = this.#core
    const isConfirmed = clock.monotonicMs() - this.#confirmedAtMs <= confirmationTtlMs
    const isStarting = readiness.uptimeMs() <= confirmationTtlMs && primaryTracker.primary() !== null
    return (isConfirmed || isStarting) && !holdMonitor.mayBeOnHold()
  }

  /** Calls `listener` after each change to the local replica. */
  onChange(listener: () => void): void {
    this.#changed.on(listener)
  }

  #getReplica<Value>(codec: Codec<Value>): Replica<Value> {
    const known = this.#replicas.get(codec)
    if (known !== undefined) return known as Replica<Value>
    const replica = new Replica(codec, {
      table: this.#table,
      logger: this.#core.logger,
      version: () => this.#version,
      onRead: (condition, revision) => this.#batch?.require(condition, revision),
    })
    this.#replicas.set(codec, replica as Replica<unknown>)
    return replica
  }

  #confirm(): void {
    if (this.newestRevision() >= this.#announced.index) this.#confirmedAtMs = this.#announced.atMs
  }

  #refresh(): void {
    this.#version += 1
    this.#confirm()
    this.#newest.notify()
    this.#changed.emit()
  }
}
