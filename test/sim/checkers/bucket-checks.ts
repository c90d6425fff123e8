/** P24: a restore from the bucket yields a prefix of the committed log. */

import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { CartDocument } from '#crdt/cart.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { Applier } from '#node/core/state/applier.ts'
import { openStores } from '#node/core/state/databases.ts'
import { select } from '#node/core/state/layout.ts'
import type { ShopStores } from '#node/modules.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { decodeObject, entrySchema } from '#node/ops/backup/bucket/objects.ts'
import { BucketReader } from '#node/ops/backup/bucket/reader.ts'
import type { Backup } from '#node/ops/backup/file.ts'
import { applyDifferential } from '#node/restore/bucket-carts.ts'
import { replayTimeline } from '#node/restore/bucket-replay.ts'
import { application } from '#server/modules.ts'
import { isCopied, memoryReplayPorts, restoreInMemory } from '#test/fixtures/buckets.ts'
import { options, type OpenedStores } from '#test/fixtures/stores.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import { closing } from '#util/closing.ts'
import { ignoreNotFound } from '#util/errors.ts'
import { Metrics } from '#util/metrics.ts'
import type { InvariantChecker } from './checkers.ts'

const pauseMinMs = 5_000
const pauseMaxMs = 15_000
/** Enough for a request that hangs, and for the longest wait before a full backup is retried. */
const catchUpLimitMs = 120_000

type Hashes = { readonly [table: string]: string }

/** Hashes every table that a restore keeps. */
function hashTables({ connections }: Pick<OpenedStores, 'connections'>): Hashes {
  const hashTable = (table: string): string => {
    const rows = connections.shop.database.prepare(`SELECT * FROM "${table}"`).raw().all()
    return hash(
      'sha1',
      rows
        .map((row) => JSON.stringify(row))
        .toSorted()
        .join(),
    )
  }
  const tables = select(application.layout.tables, ({ backup }) => backup !== false)
  return Object.fromEntries(tables.map((table) => [table, hashTable(table)]))
}

/**
 * Restores from the bucket during faults, and compares each result with a state machine that got only
 * committed entries.
 */
export class BucketChecker {
  readonly #cluster: Cluster
  readonly #invariants: InvariantChecker
  readonly #bucket: SimBucket
  readonly #shipped: LogEntry[] = []
  readonly #restores: { readonly index: number; readonly hashes: Hashes }[] = []

  constructor(cluster: Cluster, invariants: InvariantChecker, bucket: SimBucket) {
    this.#cluster = cluster
    this.#invariants = invariants
    this.#bucket = bucket
    bucket.onPut = (key, bytes) => {
      if (key.includes('/log/')) this.#shipped.push(...decodeObject(bytes, entrySchema))
      if (bucket.objects.has(key)) cluster.violation(`P24: ${key} is overwritten`)
    }
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    const random = this.#cluster.random.fork('restores from the bucket')
    while (shouldContinue()) {
      await this.#cluster.sleep(random.between(pauseMinMs, pauseMaxMs))
      await this.restore()
    }
  }

  /**
   * Restores what is intact now, as if all hosts were lost. It must have all that any node reports as copied.
   */
  async restore(): Promise<void> {
    const cluster = this.#cluster
    const frozen = new SimBucket(this.#bucket.objects)
    const committed = this.#invariants.highestCommitted
    const promised = Math.max(
      0,
      ...cluster.incarnations().map(({ host }) => host.parts.bucketProgress.copiedIndex),
    )
    const [timeline] = (await listBucket(frozen)).timelines
    const onDamage = (damage: string): void => {
      if (damage.endsWith('is missing')) cluster.count('gaps in the bucket')
      else cluster.violation(`P24: ${damage}`)
    }
    const replay = { reader: new BucketReader(frozen), toMs: Infinity, directory: null, onDamage }
    const restored =
      timeline && (await replayTimeline({ ...replay, timeline }, memoryReplayPorts).catch(ignoreNotFound))
    const index = restored?.stores.shop.applied().index ?? 0
    if (index < promised)
      cluster.violation(`P24: entry ${promised} is reported as copied, but a restore ends at ${index}`)
    if (index > committed) cluster.violation(`P24: a restore has entry ${index}, which is not committed`)
    if (!restored) return
    cluster.count('restores from the bucket')
    this.#restores.push({ index, hashes: hashTables(restored.stores) })
    const { backup } = await applyDifferential(restored, { ...replay, timeline, index })
    if (backup !== restored.backup) cluster.count('restores of a differential backup')
    this.#checkCarts(backup, restored.stores)
    restored.stores.close(false)
  }

  /** Checks that a restore has each cart that its backup has read, and none that is newer than the orders. */
  #checkCarts({ carts, summary }: Backup, { shop }: ShopStores): void {
    const copies = [...carts()].flat()
    const { size } = new Set(copies.map(({ user }) => user))
    if (size !== summary.carts)
      this.#cluster.violation(`P24: a restore has ${size} of ${summary.carts} carts`)
    const decode = (text: string): Buffer => Buffer.from(text, 'base64')
    for (const { user, state, edits } of copies) {
      const document = CartDocument.load(decode(state), { clientId: 1, edits: edits.map(decode) })
      const sold = document.ordered().flatMap(({ tags }) => tags)
      const lost = sold.find((tag) => shop.orders.soldTo(tag) === null)
      if (lost !== undefined)
        this.#cluster.violation(`P4: in the bucket ${lost} of ${user} is sold, and no order has it`)
    }
  }

  /** Ends the bucket's faults. While they last, the cluster rightly reports that its backup is behind. */
  heal(): void {
    this.#bucket.findFault = () => null
  }

  /**
   * Checks that the bucket of a healed cluster catches up, and that every restore had the rows of the
   * committed log.
   */
  async check(): Promise<void> {
    const cluster = this.#cluster
    this.heal()
    if (!(await cluster.until(() => isCopied(cluster), catchUpLimitMs)))
      return cluster.violation('P24: the bucket does not catch up')
    await this.restore()
    const { stores } = await restoreInMemory(this.#bucket, { allowIncomplete: true })
    stores.close(false)
    using reference = closing(openStores({ memory: {} }, options()) as OpenedStores)
    const { log, shop } = reference
    const ignore = (): void => undefined
    const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }
    const applier = new Applier({ log, shop, logger, metrics: new Metrics() })
    const committed = this.#invariants.listCommitted()
    log.persist({ hardState: null, truncateFrom: null, append: committed })
    for (const { index, hashes } of this.#restores.toSorted((one, other) => one.index - other.index)) {
      while (applier.applyNext(index).length > 0);
      const expected = hashTables(reference)
      const different = Object.keys(hashes).filter((table) => hashes[table] !== expected[table])
      if (different.length > 0)
        cluster.violation(
          `P24: a restore through entry ${index} differs from the committed log in ${different.join(', ')}`,
        )
    }
    this.checkShipped()
  }

  /** Checks that every entry that has reached the bucket is in the committed log. */
  checkShipped(): void {
    const committed = this.#invariants.listCommitted()
    const wrong = this.#shipped.find(
      (entry) => !isDeepStrictEqual(entry, entrySchema.safeParse(committed[entry.index - 1]).data),
    )
    if (wrong !== undefined)
      this.#cluster.violation(
        `P24: entry ${wrong.index} of term ${wrong.term} was shipped, but not committed`,
      )
  }
}
