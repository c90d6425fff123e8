/** Snapshot transfer between nodes (Raft dissertation, chapter 5). The receiver pulls the chunks. */

import type { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import type { Limits } from '#node/core/log/limits.ts'
import type { RequestOf } from '#node/core/network/messages.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import { snapshotInstallRpc, snapshotOpenRpc, snapshotReadRpc } from '#node/core/state/messages.ts'
import type { ShopDatabase } from '#node/core/state/shop.ts'
import type { Environment } from '#util/environment.ts'
import { SoukError, hasErrorCode, isSoukError, conflict, forbidden } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { pause, overloaded } from '#util/timing.ts'
import type { SnapshotKind } from './copy.ts'
import { getStallTimeoutMs, type SnapshotStore } from './store.ts'

const chunkOptions = { timeoutMs: 5_000, lane: 'bulk' } as const
/** First chunk size of a snapshot download. It doubles after a fast response and halves after a slow one. */
const chunkSizeBytesMin = 32 * 1024
const quickChunkMs = 1_000
/**
 * Timeout of one `snapshot-open` request, which responds only once the snapshot exists. A retry waits for the
 * same snapshot instead of starting another.
 */
const openTimeoutMs = 30_000
const retryDelayMs = 250
/**
 * Timeout after which the primary repeats its request to install a snapshot. A running download is not
 * restarted.
 */
const installTimeoutMs = 10_000
/** Total time for which a snapshot request that keeps timing out is resent to a live member. */
const retryDeadlineMs = 15 * 60_000
/**
 * How long a node ignores catalog broadcasts after the primary has told it to install a full snapshot.
 * Applying them would make the node's catalog newer than the snapshot's, so the snapshot would be rejected.
 * The pause is this time plus twice the time that creating the snapshot took. It is short, because the node
 * serves a stale catalog meanwhile.
 */
const catalogPauseMs = 10_000
/**
 * While installing a catalog snapshot, a node pings the sender at this interval, so that the sender keeps the
 * catalog versions that follow the snapshot.
 */
const keepAliveMs = 10_000

/** A snapshot that a peer has opened for this node. */
type Offer = { readonly snapshot: string; readonly sizeBytes: number }
type Receiving = {
  readonly kind: SnapshotKind
  readonly snapshot: string
  readonly ended: Promise<void>
  /** Set when the primary has offered a different snapshot, whose download waits until this download ends. */
  isSuperseded?: true
}

type SnapshotTransferOptions = Environment & {
  rpc: RpcRouter
  shop: ShopDatabase
  limits: Limits
  snapshotStore: SnapshotStore
  primaryTracker: Pick<PrimaryTracker, 'primary'>
  failureDetector: { alive(member: MemberId): boolean }
  members: { isRemoved(member: MemberId): boolean }
  /** Called on a storage failure that the node can't survive. */
  fatal: (error: unknown) => void
}

/** Sends snapshots to other members, and downloads and installs theirs. */
export class SnapshotTransfer {
  readonly #options: SnapshotTransferOptions
  readonly snapshotStore: SnapshotStore
  #receiving: Receiving | null = null
  #catalogPause: { readonly by: MemberId; readonly untilMs: number } | null = null

  constructor(options: SnapshotTransferOptions) {
    this.#options = options
    this.snapshotStore = options.snapshotStore
    options.rpc.handle(snapshotOpenRpc, async (from) => {
      const { id, source } = await this.snapshotStore.open('catalog', from)
      const { sizeBytes, membersVersion } = source
      return { snapshot: id, sizeBytes, ...source.catalog, membersVersion }
    })
    options.rpc.handle(snapshotReadRpc, async (from, { snapshot, offset, sizeBytesMax }) => {
      const bytes = await this.snapshotStore.read(from, snapshot, offset, sizeBytesMax)
      return { bytes: bytes.toBase64() }
    })
    options.rpc.handle(snapshotInstallRpc, async (from, request) => {
      if (!this.#isPrimary(from)) throw forbidden('only the primary sends full snapshots')
      await this.#installFull(from, request)
      return { installed: true }
    })
  }

  #isPrimary(member: MemberId): boolean {
    return this.#options.primaryTracker.primary()?.id === member
  }

  /**
   * Makes a member install a full snapshot, and resolves with the log index that it covers. Called on the
   * primary.
   */
  async send(to: MemberId): Promise<number> {
    const { id, source, creationMs } = await this.snapshotStore.open('full', to)
    const { index, term, config } = source.applied
    const request: RequestOf<typeof snapshotInstallRpc> = {
      snapshot: id,
      index,
      term,
      config: { voters: [...config.voters], learners: [...config.learners] },
      catalogVersion: source.catalog.version,
      sizeBytes: source.sizeBytes,
      creationMs: Math.round(creationMs),
    }
    try {
      await this.#retryOnTimeout(to, installTimeoutMs, (options) => {
        // Keep the snapshot open until it is installed, so that the log entries after it are not compacted.
        this.snapshotStore.keepAlive(id)
        return this.#options.rpc.request(to, snapshotInstallRpc, request, options)
      })
    } catch (error) {
      // Discard a snapshot that the member rejected. After any other error it stays open: the download may
      // continue.
      if (hasErrorCode(error, 'conflict')) this.snapshotStore.reject(id)
      throw error
    }
    this.snapshotStore.close(id)
    this.#options.metrics.add('snapshots_sent_total')
    return index
  }

  /**
   * Resends a long-running request each time it times out. Any other failure, such as a disconnect, is
   * thrown.
   */
  async #retryOnTimeout<T>(
    member: MemberId,
    timeoutMs: number,
    request: (options: { timeoutMs: number; lane: 'bulk' }) => Promise<T>,
  ): Promise<T> {
    const { clock, failureDetector } = this.#options
    const untilMs = clock.monotonicMs() + retryDeadlineMs
    for (;;) {
      const sentAtMs = clock.monotonicMs()
      try {
        return await request({ timeoutMs, lane: 'bulk' })
      } catch (error) {
        const nowMs = clock.monotonicMs()
        // Count 90% of the timeout as a timeout, because a timer may fire slightly early.
        const timedOut = hasErrorCode(error, 'outcome-unknown') && nowMs - sentAtMs > timeoutMs * 0.9
        if (!timedOut || !failureDetector.alive(member) || clock.isStopped || nowMs >= untilMs) throw error
      }
    }
  }

  /**
   * Returns whether catalog broadcasts must be ignored while a full snapshot is pending. The catalog never
   * moves backward, so under constant updates every snapshot would otherwise be too old on arrival.
   */
  holdsCatalog(): boolean {
    if (this.#catalogPause !== null) {
      const isOver = this.#options.clock.monotonicMs() >= this.#catalogPause.untilMs
      if (isOver || !this.#isPrimary(this.#catalogPause.by)) this.#catalogPause = null
    }
    return this.#catalogPause !== null || this.#receiving?.kind === 'full'
  }

  /** Downloads and installs a catalog snapshot from a peer. */
  async pullCatalog(from: MemberId): Promise<void> {
    if (this.#receiving !== null || this.holdsCatalog()) throw busy()
    const offer = await this.#retryOnTimeout(from, openTimeoutMs, (options) =>
      this.#options.rpc.request(from, snapshotOpenRpc, {}, options),
    )
    const own = this.#options.shop.versions.current().version
    if (offer.version < own)
      throw conflict(`the snapshot has catalog version ${offer.version}, older than ${own} here`)
    const received = this.#receive('catalog', from, offer)
    this.#keepOpen(from, offer.snapshot)
    await received
  }

  /**
   * Reads one byte of the snapshot periodically until it is installed, so that the sender keeps it open and
   * retains the catalog versions that follow it.
   */
  #keepOpen(from: MemberId, snapshot: string): void {
    const { clock, rpc } = this.#options
    clock.timer(keepAliveMs, () => {
      if (this.#receiving?.snapshot !== snapshot) return
      const request = { snapshot, offset: 0, sizeBytesMax: 1 }
      // Ignore a failed keep-alive read: a snapshot that is already downloaded installs without the sender.
      rpc.request(from, snapshotReadRpc, request, chunkOptions).catch(() => undefined)
      this.#keepOpen(from, snapshot)
    })
  }

  /** Receives one snapshot at a time. A repeated request for the same snapshot joins the running transfer. */
  #receive(kind: SnapshotKind, from: MemberId, offer: Offer): Promise<void> {
    if (this.#receiving?.snapshot === offer.snapshot) return this.#receiving.ended
    if (this.#receiving !== null) return Promise.reject(busy())
    const ended = this.#transfer(kind, from, offer).finally(() => (this.#receiving = null))
    this.#receiving = { kind, snapshot: offer.snapshot, ended }
    return ended
  }

  async #transfer(kind: SnapshotKind, from: MemberId, { snapshot, sizeBytes }: Offer): Promise<void> {
    const { shop, clock, metrics, logger } = this.#options
    const startedMs = clock.monotonicMs()
    const sink = shop.receive(kind)
    try {
      for await (const bytes of this.read(from, snapshot, sizeBytes)) await sink.write(bytes)
      const arrivedMs = clock.monotonicMs()
      await sink.install(() => {
        metrics.add('snapshots_installed_total')
        const tookMs = Math.round(clock.monotonicMs() - startedMs)
        const checkedMs = Math.round(clock.monotonicMs() - arrivedMs)
        logger.info({ kind, from, sizeBytes, tookMs, checkedMs }, 'installed a snapshot')
        shop.replaced.emit(kind)
      })
    } catch (error) {
      if (!isSoukError(error) && !clock.isStopped) this.#options.fatal(error)
      await sink.abandon()
      throw error
    }
  }

  /** Streams a snapshot that a member has opened for this node. */
  async *read(from: MemberId, snapshot: string, sizeBytes: number): AsyncGenerator<Uint8Array> {
    const { clock, limits } = this.#options
    const startedMs = clock.monotonicMs()
    let chunkSizeBytes = 0
    for (let offset = 0; offset < sizeBytes;) {
      chunkSizeBytes = Math.min(Math.max(chunkSizeBytes, chunkSizeBytesMin), limits.snapshotChunkSizeBytes)
      const sentAtMs = clock.monotonicMs()
      const request = { snapshot, offset, sizeBytesMax: Math.floor(chunkSizeBytes) }
      const bytes = await this.#fetchChunk(from, request, sentAtMs - startedMs)
      chunkSizeBytes = bytes.length * (clock.monotonicMs() - sentAtMs < quickChunkMs ? 2 : 0.5)
      if (bytes.length === 0) throw new SoukError('internal', 'the snapshot ended early')
      yield bytes
      offset += bytes.length
    }
  }

  /** Fetches the next chunk of a download that has run for `spentMs`, and retries with jitter. */
  async #fetchChunk(
    from: MemberId,
    first: RequestOf<typeof snapshotReadRpc>,
    spentMs: number,
  ): Promise<Uint8Array> {
    const { clock, rpc, logger, members, random } = this.#options
    const startedMs = clock.monotonicMs()
    // Retry with the smallest chunk size, because the link may have become too slow for the current size.
    const retry = { ...first, sizeBytesMax: Math.min(first.sizeBytesMax, chunkSizeBytesMin) }
    for (let request = first; ; request = retry) {
      if (clock.isStopped) throw new SoukError('internal', 'this node is stopping')
      try {
        const { bytes } = await rpc.request(from, snapshotReadRpc, request, chunkOptions)
        return Buffer.from(bytes, 'base64')
      } catch (error) {
        const isGone = members.isRemoved(from) || hasErrorCode(error, 'not-found')
        // Give up sooner on a download that a newer snapshot has superseded. Compare the snapshot ids,
        // because this chunk may instead belong to a concurrent backup download, which is never superseded.
        const isSuperseded = this.#receiving?.snapshot === first.snapshot && this.#receiving.isSuperseded
        const timeoutMs = getStallTimeoutMs(isSuperseded ? 0 : spentMs)
        if (isGone || clock.monotonicMs() - startedMs > timeoutMs) throw error
        logger.debug({ from, offset: request.offset, reason: String(error) }, 'retrying a snapshot chunk')
      }
      await pause(clock, retryDelayMs * (0.5 + random.next()))
    }
  }

  /**
   * Handles `snapshot-install`: waits for any other transfer, then installs the snapshot if it is still
   * needed.
   */
  async #installFull(from: MemberId, request: RequestOf<typeof snapshotInstallRpc>): Promise<void> {
    const { clock, shop } = this.#options
    const isNeeded = (): boolean =>
      request.index > shop.applied().index ||
      shop.replicationMode() === 'broadcast' ||
      shop.diverged() !== null
    const holdMs = catalogPauseMs + 2 * request.creationMs
    this.#catalogPause = { by: from, untilMs: clock.monotonicMs() + holdMs }
    while (this.#receiving !== null && this.#receiving.snapshot !== request.snapshot) {
      this.#receiving.isSuperseded = true
      await this.#receiving.ended.catch(() => undefined)
    }
    if (!isNeeded()) {
      this.#catalogPause = null
      return
    }
    const own = shop.versions.current().version
    // Reject a snapshot with an older catalog, unless this node's rows have diverged. Diverged rows may have
    // catalog versions that the cluster never had.
    if (request.catalogVersion < own && shop.diverged() === null)
      throw conflict(
        `the snapshot has catalog version ${request.catalogVersion}, older than ${own} here; ` +
          'waiting for a newer one',
      )
    await this.#receive('full', from, request)
    this.#catalogPause = null
  }
}

function busy(): SoukError {
  return overloaded('a snapshot is being received already')
}
