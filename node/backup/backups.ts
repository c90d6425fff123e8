/** Takes back-ups of the whole shop while it sells. The README says why the carts come first. */
import { z } from 'zod'
import type { CartTable } from '../carts/carts-table.ts'
import type { Catalog } from '../catalog/catalog.ts'
import type { Context } from '../cluster/context.ts'
import type { Voting } from '../cluster/primary.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { CatalogVersion, ClusterId, LogIndex, MemberId } from '../kit/ids.ts'
import type { LogClient } from '../log/client.ts'
import type { Consensus } from '../log/driver.ts'
import { noPrimary } from '../kit/waits.ts'
import type { PeerResponseOf } from '../network/messages.ts'
import type { PictureKeeping } from '../pictures/keeping.ts'
import type { Pictures } from '../pictures/pictures.ts'
import type { ImageSync } from '../pictures/sync.ts'
import type { Snapshots } from '../state/snapshots/transfer.ts'
import { cartsPart, summaryPart, written } from './file.ts'
import type { Part } from './file.ts'
import { Gathering, cartPage } from './gathering.ts'

/** A copy of 20 GB takes some minutes. A voter that dies meanwhile is noticed at once. */
const openTimeoutMs = 15 * 60_000
/** Then the voter is asked again, and goes on with the same copy: its answer may be lost. */
const askTimeoutMs = 30_000
/** A voter that answers a back-up may be so far behind. */
const applyWaitMs = 5_000

declare module '../log/reads.ts' {
  interface VoterQueries {
    /** The last entry that is applied. */
    'applied-index': object
  }
}

type Opened = PeerResponseOf<'backup-open'> & { readonly voter: MemberId }

type BackupContext = Context<{
  readonly local: { readonly carts: CartTable; clusterId(): ClusterId | null }
}> & {
  readonly log: LogClient
  readonly voting: Pick<Voting, 'followsLog' | 'primary' | 'voters'>
  readonly consensus: Pick<Consensus, 'appliedIndex' | 'halted'>
  readonly snapshots: Pick<Snapshots, 'read' | 'shelf'>
  readonly catalog: Pick<Catalog, 'waitForVersion'>
  readonly pictures: Pick<Pictures, 'file'>
  readonly pictureKeeping: Pick<PictureKeeping, 'named'>
  readonly imageSync: Pick<ImageSync, 'listAll'>
}

export class Backups {
  readonly #context: BackupContext
  #isTaking = false

  constructor(context: BackupContext) {
    this.#context = context
    const { stores, log, consensus, peers } = context
    log.reads.answer('applied-index', z.object({}), () => consensus.appliedIndex)
    peers.answer({
      'backup-carts': async (_from, asked) => cartPage(stores.local.carts, asked),
      'backup-open': (from, { index }) => this.#open(from, index),
    })
  }

  /**
   * The file of a back-up, made while it is read. Faults: `overloaded` when this node takes one already, and `no-primary` when no
   * majority can say what was decided.
   */
  async take(): Promise<AsyncIterable<Uint8Array>> {
    this.#checkFree()
    await this.#decidedIndex()
    return this.#taking()
  }

  #checkFree(): void {
    if (!this.#isTaking) return
    throw new Fault('overloaded', 'this node is taking a back-up already', {}, { retryAfterSeconds: 60 })
  }

  async *#taking(): AsyncGenerator<Uint8Array> {
    this.#checkFree()
    this.#isTaking = true
    try {
      yield* written(this.#parts())
    } finally {
      this.#isTaking = false
    }
  }

  async *#parts(): AsyncGenerator<Part> {
    const { counters, stores, logTime, logger, snapshots } = this.#context
    const gathering = new Gathering(this.#context)
    for await (const copies of gathering.pages()) yield cartsPart(copies)
    const { voter, snapshot, sizeBytes, index, catalogVersion, contents } = await this.#openAtVoter()
    const atMs = logTime.nowMs()
    for await (const bytes of snapshots.read(voter, snapshot, sizeBytes)) yield { kind: 'shop', bytes }
    let pictures = 0
    let missingImages = 0
    for await (const bytes of this.#pictures(catalogVersion)) {
      if (bytes === null) missingImages += 1
      else {
        yield { kind: 'picture', bytes }
        pictures += 1
      }
    }
    if (missingImages > 0) logger.warn({ missingImages }, 'a backup lacks images that no live member has')
    const unreached = gathering.unreached()
    if (unreached.length > 0)
      logger.warn({ unreached }, 'members gave no carts for a back-up; it lacks what only they have')
    if (missingImages > 0 || unreached.length > 0) counters.add('backups_incomplete_total')
    yield summaryPart({
      cluster: stores.local.clusterId() as ClusterId,
      members: this.#context.members.list().map(({ id, node, p2p }) => ({ id, node, p2p })),
      atMs,
      index,
      catalogVersion,
      carts: gathering.users,
      pictures,
      missingImages,
      settledIndex: Math.min(index, gathering.settledIndex),
      unreached,
      ...contents,
    })
  }

  /** Yields all images of the cluster, also unreferenced ones. Yields null for each that is in use and that no member gave. */
  async *#pictures(version: CatalogVersion): AsyncGenerator<Uint8Array | null> {
    const { catalog, imageSync, pictures, pictureKeeping } = this.#context
    if (!(await catalog.waitForVersion(version)))
      throw noPrimary('the catalog of this node is behind, so it cannot tell which images a backup needs')
    const named = await pictureKeeping.named()
    for (const name of named.union(await imageSync.listAll())) {
      const file = await pictures.file(name)
      if (file !== null || named.has(name)) yield file
    }
  }

  /** Everything that was decided before this call has an index up to this one. */
  async #decidedIndex(): Promise<LogIndex> {
    return z.int().parse(await this.#context.log.query({ kind: 'applied-index' }))
  }

  /** Asks this node if it votes, else the voters that are not primary first, because they have less to do. */
  async #openAtVoter(): Promise<Opened> {
    const { selfId, voting, logger } = this.#context
    const index = await this.#decidedIndex()
    const primary = voting.primary()?.id
    const rank = (voter: MemberId): number => (voter === selfId ? 0 : voter === primary ? 2 : 1)
    const voters = voting.voters().toSorted((one, other) => rank(one) - rank(other))
    for (const voter of voters) {
      try {
        return { voter, ...(await this.#openAt(voter, index)) }
      } catch (error) {
        if (!isFault(error)) throw error
        logger.warn(
          { voter, reason: error.message },
          'a voter gave no copy for a back-up; the next one is asked',
        )
      }
    }
    throw noPrimary('no voter gave a copy of the orders')
  }

  async #openAt(voter: MemberId, index: LogIndex): Promise<PeerResponseOf<'backup-open'>> {
    const { clock, peers } = this.#context
    const untilMs = clock.monotonicMs() + openTimeoutMs
    for (;;) {
      try {
        const options = { timeoutMs: askTimeoutMs, lane: 'bulk' } as const
        return await peers.ask(voter, { kind: 'backup-open', index }, options)
      } catch (error) {
        if (!isFault(error) || error.code !== 'outcome-unknown' || clock.monotonicMs() > untilMs) throw error
      }
    }
  }

  async #open(from: MemberId, index: LogIndex): Promise<PeerResponseOf<'backup-open'>> {
    const { voting, consensus, log, snapshots } = this.#context
    if (!voting.followsLog() || consensus.halted !== null)
      throw noPrimary('this node does not have all orders, or has wrong ones')
    await log.reads.waitApplied(index, applyWaitMs)
    const { id, source } = await snapshots.shelf.open('backup', from, index)
    const { applied, catalog, contents, sizeBytes } = source
    return { snapshot: id, sizeBytes, index: applied.index, catalogVersion: catalog.version, contents }
  }
}
