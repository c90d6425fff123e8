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
/** Making a copy of 100,000 products takes some seconds on a busy machine, and the answer waits for it. */
const openTimeoutMs = 30_000
/** The receiver gives a transfer up after this time without progress. The sender forgets its reader a little later. */
const patienceMs = 20_000
const retryDelayMs = 250
/** The primary repeats an unanswered request. The member answers both when it is done, so a lost one costs little. */
const takeAskedAgainMs = 10_000
/** The primary stops waiting after this. The transfer itself goes on. */
const takeTimeoutMs = 60_000
/**
 * The catalog stands still for this long after the primary's request. That is enough for the next copy, which takes the primary
 * some seconds to make. It is no longer, because this node serves an old catalog meanwhile.
 */
const heldForMs = 10_000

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
    const { id, source } = await this.shelf.open('full', to)
    const { index, term, config } = source.applied
    const request: PeerRequestOf<'snapshot-take'> = {
      kind: 'snapshot-take',
      snapshot: id,
      index,
      term,
      config: { voters: [...config.voters], learners: [...config.learners] },
      catalogVersion: source.catalog.version,
      sizeBytes: source.sizeBytes,
    }
    try {
      await this.#askToTake(to, request)
    } catch (error) {
      // Without an answer the member may be reading on, or come back: the copy stays open until it is idle.
      if (isFault(error) && error.code === 'conflict') this.shelf.refused(id)
      throw error
    }
    this.shelf.close(id)
    this.#options.counters.add('snapshots_sent_total')
    return index
  }

  async #askToTake(to: MemberId, request: PeerRequestOf<'snapshot-take'>): Promise<void> {
    const { peers, clock } = this.#options
    const untilMs = clock.monotonicMs() + takeTimeoutMs
    for (;;) {
      const askedAtMs = clock.monotonicMs()
      // The log must still have what follows the copy when that is installed.
      this.shelf.keep(request.snapshot)
      try {
        await peers.ask(to, request, { timeoutMs: takeAskedAgainMs, lane: 'bulk' })
        return
      } catch (error) {
        const nowMs = clock.monotonicMs()
        const wasSilent = nowMs - askedAtMs >= takeAskedAgainMs
        if (!isFault(error) || !wasSilent || this.#options.clock.isStopped || nowMs >= untilMs) throw error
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
    const offer = await peers.ask(from, { kind: 'snapshot-open' }, { timeoutMs: openTimeoutMs, lane: 'bulk' })
    const own = this.#options.shop.versions.current().version
    if (offer.version < own)
      throw new Fault('conflict', `the copy is of version ${offer.version}, older than ${own} here`)
    if (!(await isRight(offer)))
      throw new Fault('conflict', `the copy of version ${offer.version} is not what the voters have`)
    await this.#receive('catalog', from, offer.snapshot, offer.sizeBytes)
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
    for (let offset = 0; offset < sizeBytes;) {
      const bytes = await this.#chunk(from, snapshot, offset)
      if (bytes.length === 0) throw new Fault('internal', 'the snapshot ended early')
      yield bytes
      offset += bytes.length
    }
  }

  /** Asks for the bytes at `offset`, again and again while the sender may come back. */
  async #chunk(from: MemberId, snapshot: string, offset: number): Promise<Uint8Array> {
    const { clock, peers, logger, random } = this.#options
    const request = {
      kind: 'snapshot-read',
      snapshot,
      offset,
      sizeBytesMax: this.#options.bounds.snapshotChunkSizeBytes,
    } as const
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
    this.#hold(from)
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

  #hold(by: MemberId): void {
    this.#held = { by, untilMs: this.#options.clock.monotonicMs() + heldForMs }
  }
}

function busy(): Fault {
  return new Fault('overloaded', 'a snapshot is being received already', {}, { retryAfterSeconds: 1 })
}
