/** Copies of `shop.db` on their way between nodes (dissertation, chapter 5). The receiver pulls them in chunks. */
import type { Environment } from '../../kit/environment.ts'
import { pause } from '../../kit/waits.ts'
import type { Voting } from '../../cluster/primary.ts'
import type { Peers } from '../../network/peers.ts'
import type { ShopDatabase } from '../shop.ts'
import { Fault, isFault } from '../../kit/faults.ts'
import type { MemberId } from '../../kit/ids.ts'
import type { PeerRequestOf } from '../../network/messages.ts'
import type { CatalogState } from '../../catalog/versions-table.ts'
import type { Bounds } from '../../log/bounds.ts'
import type { SnapshotShelf } from './shelf.ts'

const chunkTimeoutMs = 5_000
/** Chunks begin at this size. They double after a quick response and halve after a slow one, so that a slow link meets no timeout. */
const chunkSizeBytesMin = 32 * 1024
const quickChunkMs = 1_000
/** The response waits until the copy is made. The request is then repeated, and the sender goes on with the same copy. */
const openTimeoutMs = 30_000
/** The receiver gives a transfer up after this time without progress. The sender forgets its reader a little later. */
const patienceMs = 20_000
const retryDelayMs = 250
/** The primary repeats an unanswered request. The member answers both when it is done, so a lost one costs little. */
const takeAskedAgainMs = 10_000
/** A request is repeated for this long while its member is alive. A later one still joins the work that is under way. */
const repeatedForMs = 15 * 60_000
/**
 * The catalog stands still for this long after the primary's request, and for twice the time that the primary needs for the next
 * copy. It is no longer, because this node serves an old catalog meanwhile.
 */
const heldForMs = 10_000
/** A receiver that installs a catalog tells the sender this often that it will need the versions after it. */
const keepAliveMs = 10_000

type Receiving = {
  readonly kind: 'full' | 'catalog'
  readonly snapshot: string
  readonly ended: Promise<void>
}

type SnapshotsOptions = Environment & {
  peers: Pick<Peers, 'answer' | 'ask'>
  shop: ShopDatabase
  bounds: Bounds
  shelf: SnapshotShelf
  voting: Pick<Voting, 'primary'>
  presence: { alive(member: MemberId): boolean }
  /** The database failed, and this node can't go on. */
  fatal: (error: unknown) => void
}

export class Snapshots {
  readonly #options: SnapshotsOptions
  readonly shelf: SnapshotShelf
  #receiving: Receiving | null = null
  #held: { readonly by: MemberId; readonly untilMs: number } | null = null

  constructor(options: SnapshotsOptions) {
    this.#options = options
    this.shelf = options.shelf
    options.shop.versions.oldestNeeded = () => this.shelf.pinnedVersion()
    options.peers.answer({
      'snapshot-open': async (from) => {
        const { id, source } = await this.shelf.open('catalog', from)
        const { sizeBytes, membersVersion } = source
        return { snapshot: id, sizeBytes, ...source.catalog, membersVersion }
      },
      'snapshot-read': async (from, { snapshot, offset, sizeBytesMax }) => {
        const bytes = await this.shelf.read(from, snapshot, offset, sizeBytesMax)
        return { bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64') }
      },
      'snapshot-take': async (from, request) => {
        if (!this.#isPrimary(from)) throw new Fault('forbidden', 'only the primary sends full snapshots')
        await this.#take(from, request)
        return { installed: true }
      },
    })
  }

  /** Only the primary may send a full snapshot. */
  #isPrimary(member: MemberId): boolean {
    return this.#options.voting.primary()?.id === member
  }

  stop(): void {
    this.shelf.stop()
  }

  /** Primary: hands a member a full snapshot. Resolves with the log index it covers. */
  async send(to: MemberId): Promise<number> {
    const { id, source, makingMs } = await this.shelf.open('full', to)
    const { index, term, config } = source.applied
    const request: PeerRequestOf<'snapshot-take'> = {
      kind: 'snapshot-take',
      snapshot: id,
      index,
      term,
      config: { voters: [...config.voters], learners: [...config.learners] },
      catalogVersion: source.catalog.version,
      sizeBytes: source.sizeBytes,
      makingMs: Math.round(makingMs),
    }
    try {
      await this.#repeatWhileSilent(to, takeAskedAgainMs, (options) => {
        // The log must still have what follows the copy when that is installed.
        this.shelf.keep(id)
        return this.#options.peers.ask(to, request, options)
      })
    } catch (error) {
      // Without an answer the member may be reading on, or come back: the copy stays open until it is idle.
      if (isFault(error) && error.code === 'conflict') this.shelf.refused(id)
      throw error
    }
    this.shelf.close(id)
    this.#options.counters.add('snapshots_sent_total')
    return index
  }

  /** Repeats a request for long work each time that it times out. Any earlier failure, such as a lost connection, ends it. */
  async #repeatWhileSilent<T>(
    member: MemberId,
    timeoutMs: number,
    request: (options: { timeoutMs: number; lane: 'bulk' }) => Promise<T>,
  ): Promise<T> {
    const { clock, presence } = this.#options
    const untilMs = clock.monotonicMs() + repeatedForMs
    for (;;) {
      const askedAtMs = clock.monotonicMs()
      try {
        return await request({ timeoutMs, lane: 'bulk' })
      } catch (error) {
        const nowMs = clock.monotonicMs()
        // A timer may fire slightly early.
        const wasSilent =
          isFault(error) && error.code === 'outcome-unknown' && nowMs - askedAtMs > timeoutMs * 0.9
        if (!wasSilent || !presence.alive(member) || clock.isStopped || nowMs >= untilMs) throw error
      }
    }
  }

  /**
   * True while this node must apply no broadcast. A full copy is of an earlier moment, and no catalog goes back. So under
   * steady changes every copy would come too late.
   */
  holdsCatalog(): boolean {
    if (this.#held !== null) {
      const isOver = this.#options.clock.monotonicMs() >= this.#held.untilMs
      if (isOver || !this.#isPrimary(this.#held.by)) this.#held = null
    }
    return this.#held !== null || this.#receiving?.kind === 'full'
  }

  /** Pulls catalog and members from a peer and swaps them in, if `isRight` says so of the state that is offered. */
  async pullCatalog(
    from: MemberId,
    isRight: (offer: CatalogState) => Promise<boolean> = async () => true,
  ): Promise<void> {
    if (this.#receiving !== null || this.holdsCatalog()) throw busy()
    const { peers } = this.#options
    const offer = await this.#repeatWhileSilent(from, openTimeoutMs, (options) =>
      peers.ask(from, { kind: 'snapshot-open' }, options),
    )
    const own = this.#options.shop.versions.current().version
    if (offer.version < own)
      throw new Fault('conflict', `the copy is of version ${offer.version}, older than ${own} here`)
    if (!(await isRight(offer)))
      throw new Fault('conflict', `the copy of version ${offer.version} is not what the voters have`)
    const received = this.#receive('catalog', from, offer.snapshot, offer.sizeBytes)
    this.#keepOpen(from, offer.snapshot)
    await received
  }

  /** Reads a byte now and then until the snapshot is installed, so that the sender retains the versions after it. */
  #keepOpen(from: MemberId, snapshot: string): void {
    const { clock, peers } = this.#options
    clock.timer(keepAliveMs, () => {
      if (this.#receiving?.snapshot !== snapshot) return
      const request = { kind: 'snapshot-read', snapshot, offset: 0, sizeBytesMax: 1 } as const
      // The installation does not depend on the sender.
      peers.ask(from, request, { timeoutMs: chunkTimeoutMs, lane: 'bulk' }).catch(() => undefined)
      this.#keepOpen(from, snapshot)
    })
  }

  /** Receives one snapshot at a time. A repeated request for the same one waits for it. */
  #receive(kind: 'full' | 'catalog', from: MemberId, snapshot: string, sizeBytes: number): Promise<void> {
    if (this.#receiving?.snapshot === snapshot) return this.#receiving.ended
    if (this.#receiving !== null) return Promise.reject(busy())
    const ended = this.#transfer(kind, from, snapshot, sizeBytes).finally(() => {
      this.#receiving = null
    })
    this.#receiving = { kind, snapshot, ended }
    return ended
  }

  async #transfer(
    kind: 'full' | 'catalog',
    from: MemberId,
    snapshot: string,
    sizeBytes: number,
  ): Promise<void> {
    const { shop, clock, counters, logger } = this.#options
    const startedMs = clock.monotonicMs()
    const sink = shop.receive(kind)
    try {
      for await (const bytes of this.read(from, snapshot, sizeBytes)) await sink.write(bytes)
      const arrivedMs = clock.monotonicMs()
      await sink.install(() => {
        counters.add('snapshots_installed_total')
        const tookMs = Math.round(clock.monotonicMs() - startedMs)
        const checkedMs = Math.round(clock.monotonicMs() - arrivedMs)
        logger.info({ kind, from, sizeBytes, tookMs, checkedMs }, 'installed a snapshot')
        shop.replaced.tell(kind)
      })
    } catch (error) {
      if (!isFault(error) && !this.#options.clock.isStopped) this.#options.fatal(error)
      await sink.abandon()
      throw error
    }
  }

  /** The bytes of a copy that is open for this node at a member. */
  async *read(from: MemberId, snapshot: string, sizeBytes: number): AsyncGenerator<Uint8Array> {
    const { clock, bounds } = this.#options
    let chunkSizeBytes = 0
    for (let offset = 0; offset < sizeBytes;) {
      chunkSizeBytes = Math.min(Math.max(chunkSizeBytes, chunkSizeBytesMin), bounds.snapshotChunkSizeBytes)
      const askedAtMs = clock.monotonicMs()
      const bytes = await this.#chunk(from, snapshot, offset, Math.floor(chunkSizeBytes))
      chunkSizeBytes *= clock.monotonicMs() - askedAtMs < quickChunkMs ? 2 : 0.5
      if (bytes.length === 0) throw new Fault('internal', 'the snapshot ended early')
      yield bytes
      offset += bytes.length
    }
  }

  /** Asks for the bytes at `offset`, again and again while the sender may come back. */
  async #chunk(from: MemberId, snapshot: string, offset: number, sizeBytesMax: number): Promise<Uint8Array> {
    const { clock, peers, logger, random } = this.#options
    const request = { kind: 'snapshot-read', snapshot, offset, sizeBytesMax } as const
    const untilMs = clock.monotonicMs() + patienceMs
    for (;;) {
      if (this.#options.clock.isStopped) throw new Fault('internal', 'this node is stopping')
      try {
        const { bytes } = await peers.ask(from, request, { timeoutMs: chunkTimeoutMs, lane: 'bulk' })
        return Buffer.from(bytes, 'base64')
      } catch (error) {
        const isForgotten = isFault(error) && error.code === 'not-found'
        if (isForgotten || clock.monotonicMs() > untilMs) throw error
        logger.debug({ from, offset, reason: String(error) }, 'a snapshot chunk is asked for again')
      }
      await pause(clock, retryDelayMs * (0.5 + random.next()))
    }
  }

  /** Waits for another snapshot that is on its way. The full one may follow it if its catalog is not older. */
  async #take(from: MemberId, request: PeerRequestOf<'snapshot-take'>): Promise<void> {
    const { shop } = this.#options
    const isNeeded = (): boolean =>
      request.index > shop.applied().index || shop.feed() === 'broadcast' || shop.diverged() !== null
    const holdMs = heldForMs + 2 * (request.makingMs ?? 0)
    this.#held = { by: from, untilMs: this.#options.clock.monotonicMs() + holdMs }
    while (this.#receiving !== null && this.#receiving.snapshot !== request.snapshot)
      await this.#receiving.ended.catch(() => undefined)
    if (!isNeeded()) {
      this.#held = null
      return
    }
    const own = shop.versions.current().version
    if (request.catalogVersion < own)
      throw new Fault(
        'conflict',
        `the copy is of catalog version ${request.catalogVersion}, older than ${own} here, which waits for the next`,
      )
    await this.#receive('full', from, request.snapshot, request.sizeBytes)
    this.#held = null
  }
}

function busy(): Fault {
  return new Fault('overloaded', 'a snapshot is being received already', {}, { retryAfterSeconds: 1 })
}
