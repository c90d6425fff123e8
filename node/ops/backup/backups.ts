import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { query } from '#node/core/module.ts'
import type { ResponseOf } from '#node/core/network/messages.ts'
import type { SnapshotMetadata } from '#node/core/state/snapshots/copy.ts'
import type { CartTable } from '#node/shop/carts/carts-table.ts'
import type { CatalogService } from '#node/shop/catalog/catalog.ts'
import type { ImageService } from '#node/shop/images/images.ts'
import type { ImageMaintenance } from '#node/shop/images/maintenance.ts'
import type { ImageSync } from '#node/shop/images/sync.ts'
import { formatOrderNumber } from '#node/shop/orders/order-number.ts'
import { ascending } from '#util/comparators.ts'
import { hasErrorCode, rethrowUnexpected } from '#util/errors.ts'
import type { CatalogVersion, ClusterId, LogIndex, MemberId } from '#util/ids.ts'
import { noPrimary, overloaded } from '#util/timing.ts'
import { CartExport, readCartPage } from './cart-export.ts'
import { encodeCartsPart, encodeSummaryPart, encodeBackup, type Part, type Summary } from './file.ts'
import { backupCartsRpc, backupOpenRpc, type CartCopy } from './messages.ts'

/**
 * How long a backup waits for a voter to create its snapshot, since copying a 20 GB database takes minutes.
 * If the voter dies, the wait ends at once.
 */
const openTimeoutMs = 15 * 60_000
/** Timeout of one `backup-open` RPC, whose response may be lost. A retry continues with the same snapshot. */
const requestTimeoutMs = 30_000
/** How long a voter may take to apply the log up to the index that a backup requests. */
const applyWaitMs = 5_000

/**
 * A linearizable query for the applied log index, which covers every command applied before the query began.
 */
const appliedIndexQuery = query('applied-index', { level: 1, request: z.object({}), response: z.int() })

type OpenedSnapshot = ResponseOf<typeof backupOpenRpc> & { readonly voter: MemberId }

/** Callbacks that receive the carts and the snapshot metadata of a full backup while it is being produced. */
type BaseListeners = {
  readonly onCarts: (batch: readonly CartCopy[]) => void
  readonly onSnapshot: (snapshot: SnapshotMetadata) => void
}

type BackupContext = Core<unknown, { readonly carts: CartTable }> & {
  readonly catalog: Pick<CatalogService, 'waitForVersion'>
  readonly images: Pick<ImageService, 'file'>
  readonly imageMaintenance: Pick<ImageMaintenance, 'listReferenced'>
  readonly imageSync: Pick<ImageSync, 'listAll'>
}

function describeSnapshot({ applied, catalog, stats }: SnapshotMetadata) {
  const { orders = 0, orderNumber = 0, accounts = 0 } = stats
  const newestOrder = orderNumber === 0 ? null : formatOrderNumber(orderNumber)
  return {
    index: applied.index,
    catalogVersion: catalog.version,
    contents: { orders, newestOrder, accounts },
  }
}

/**
 * Takes backups while the shop is running. It reads the carts before the orders. If a checkout moves an item
 * from a cart to an order meanwhile, the backup then has the item at least in the order.
 */
export class BackupService {
  readonly #context: BackupContext
  #isTaking = false

  constructor(context: BackupContext) {
    this.#context = context
    const { clock, stores, log, raftDriver, rpc } = context
    log.handleQuery(appliedIndexQuery, () => raftDriver.appliedIndex)
    rpc.handle(backupCartsRpc, (_from, request) => readCartPage(clock, stores.local.carts, request))
    rpc.handle(backupOpenRpc, (from, { index }) => this.#open(from, index))
  }

  /**
   * Returns a backup file as a stream that is produced while it is read.
   * @throws `overloaded` if this node is already taking a backup, `no-primary` if no quorum confirms the
   * applied index.
   */
  async take(): Promise<AsyncIterable<Uint8Array>> {
    this.#assertIdle()
    // Check for a quorum now, so that the request can fail before the backup starts streaming.
    await this.#context.log.query(appliedIndexQuery, {})
    return this.#stream()
  }

  /**
   * Waits until this voter has applied everything that is committed.
   * @throws `no-primary`
   */
  async catchUp(): Promise<void> {
    const { log } = this.#context
    await log.reads.waitApplied(await log.query(appliedIndexQuery, {}), applyWaitMs)
  }

  /**
   * Returns a base backup: a backup file without images, on top of which the log can be replayed. Only a
   * voter can take one. Unlike an ordinary backup, it includes the cluster's own rows, because the replay
   * depends on the members and on the results of earlier commands.
   */
  takeBase(listeners: BaseListeners): AsyncIterable<Uint8Array> {
    return encodeBackup(this.#baseParts(listeners))
  }

  async *#baseParts({ onCarts, onSnapshot }: BaseListeners): AsyncGenerator<Part> {
    const { stores, clusterTime, limits } = this.#context
    const cartExport = new CartExport(this.#context)
    for await (const copies of cartExport.pages()) {
      onCarts(copies)
      yield encodeCartsPart(copies)
    }
    await this.catchUp()
    this.#assertVoter()
    const source = await stores.shop.snapshot('full')
    try {
      const atMs = getTrustedMs(clusterTime)
      onSnapshot(source)
      for (let offset = 0; offset < source.sizeBytes; offset += limits.snapshotChunkSizeBytes)
        yield { kind: 'shop', bytes: await source.read(offset, limits.snapshotChunkSizeBytes) }
      yield this.#summarize(cartExport, describeSnapshot(source), { atMs, images: 0, missingImages: 0 })
    } finally {
      await source.close()
    }
  }

  #assertVoter(): void {
    const { primaryTracker, raftDriver } = this.#context
    if (!primaryTracker.followsLog() || raftDriver.halted !== null)
      throw noPrimary('this node is not a voter, or its state machine has halted')
  }

  #assertIdle(): void {
    if (!this.#isTaking) return
    throw overloaded('this node is already taking a backup', 60)
  }

  async *#stream(): AsyncGenerator<Uint8Array> {
    this.#assertIdle()
    this.#isTaking = true
    try {
      yield* encodeBackup(this.#parts())
    } finally {
      this.#isTaking = false
    }
  }

  async *#parts(): AsyncGenerator<Part> {
    const { clusterTime, snapshots } = this.#context
    const cartExport = new CartExport(this.#context)
    for await (const copies of cartExport.pages()) yield encodeCartsPart(copies)
    const { voter, snapshot, sizeBytes, ...described } = await this.#openAtVoter()
    const atMs = getTrustedMs(clusterTime)
    for await (const bytes of snapshots.read(voter, snapshot, sizeBytes)) yield { kind: 'shop', bytes }
    let images = 0
    let missingImages = 0
    for await (const bytes of this.#images(described.catalogVersion)) {
      if (bytes === null) missingImages += 1
      else {
        yield { kind: 'image', bytes }
        images += 1
      }
    }
    yield this.#summarize(cartExport, described, { atMs, images, missingImages })
  }

  #summarize(
    cartExport: CartExport,
    { index, catalogVersion, contents }: ReturnType<typeof describeSnapshot>,
    { atMs, images, missingImages }: Pick<Summary, 'atMs' | 'images' | 'missingImages'>,
  ): Part {
    const { metrics, stores, logger } = this.#context
    if (missingImages > 0) logger.warn({ missingImages }, 'a backup lacks images that no live member has')
    const unreached = cartExport.unreached()
    if (unreached.length > 0)
      logger.warn({ unreached }, 'a backup lacks the carts that only unreachable members have')
    if (missingImages > 0 || unreached.length > 0) metrics.add('backups_incomplete_total')
    return encodeSummaryPart({
      cluster: stores.local.clusterId() as ClusterId,
      members: this.#context.members.list().map(({ id, node, p2p }) => ({ id, node, p2p })),
      atMs,
      index,
      catalogVersion,
      carts: cartExport.users,
      images,
      missingImages,
      unreached,
      ...contents,
    })
  }

  /**
   * Yields all images of the cluster, even unreferenced ones. Yields null for a referenced image that no
   * member has.
   */
  async *#images(version: CatalogVersion): AsyncGenerator<Uint8Array | null> {
    const { catalog, imageSync, images, imageMaintenance } = this.#context
    if (!(await catalog.waitForVersion(version)))
      throw noPrimary('the catalog of this node is behind, so it cannot tell which images a backup needs')
    const referenced = await imageMaintenance.listReferenced()
    for (const name of referenced.union(await imageSync.listAll())) {
      const file = await images.file(name)
      if (file !== null || referenced.has(name)) yield file
    }
  }

  /**
   * Opens a snapshot at a voter. Tries this node first and the primary last, because the primary is the
   * busiest.
   */
  async #openAtVoter(): Promise<OpenedSnapshot> {
    const { selfId, primaryTracker, log, logger } = this.#context
    const index = await log.query(appliedIndexQuery, {})
    const primary = primaryTracker.primary()?.id
    const rank = (voter: MemberId): number => (voter === selfId ? 0 : voter === primary ? 2 : 1)
    const voters = primaryTracker.voters().toSorted(ascending(rank))
    for (const voter of voters) {
      try {
        return { voter, ...(await this.#openAt(voter, index)) }
      } catch (error) {
        rethrowUnexpected(error)
        logger.warn(
          { voter, reason: error.message },
          'failed to open a backup snapshot; trying the next voter',
        )
      }
    }
    throw noPrimary('no voter could provide a snapshot')
  }

  async #openAt(voter: MemberId, index: LogIndex): Promise<ResponseOf<typeof backupOpenRpc>> {
    const { clock, rpc } = this.#context
    const untilMs = clock.monotonicMs() + openTimeoutMs
    for (;;) {
      try {
        const options = { timeoutMs: requestTimeoutMs, lane: 'bulk' } as const
        return await rpc.request(voter, backupOpenRpc, { index }, options)
      } catch (error) {
        if (!hasErrorCode(error, 'outcome-unknown') || clock.monotonicMs() > untilMs) throw error
      }
    }
  }

  async #open(from: MemberId, index: LogIndex): Promise<ResponseOf<typeof backupOpenRpc>> {
    const { log, snapshots } = this.#context
    this.#assertVoter()
    await log.reads.waitApplied(index, applyWaitMs)
    const { id, source } = await snapshots.snapshotStore.open('backup', from, index)
    return { snapshot: id, sizeBytes: source.sizeBytes, ...describeSnapshot(source) }
  }
}
