/**
 * Compares this node's products with the digest of its catalog version, and has a copy replace them when they differ. A bug
 * must not make all nodes throw their catalogs away, so two other voters must agree first.
 */
import type { Environment } from '../kit/environment.ts'
import { pause } from '../kit/waits.ts'
import type { Voting } from '../cluster/primary.ts'
import type { Consensus } from '../log/driver.ts'
import type { Peers } from '../network/peers.ts'
import type { CatalogRows } from './rows.ts'
import { RunningDigest, emptyDigest } from '../kit/digest.ts'
import { isFault } from '../kit/faults.ts'
import type { CatalogVersion, Digest, MemberId } from '../kit/ids.ts'
import type { CatalogState } from './versions-table.ts'
import type { CancelTimer } from '../kit/clock.ts'

/** Requests come first after a start. */
const firstDelayMs = 1_000
/** A disk rots over days; recomputing 100,000 products takes half a second of a core. */
const intervalMs = 10 * 60_000
/** Rows hashed in one turn of the event loop: a few milliseconds. */
const sliceRows = 500
/** The least time between two audits that other nodes cause. */
const suspicionPauseMs = 10_000
/** A voter answers for its catalog only if its last audit is no older. */
const freshMs = 10_000
/** Time before another attempt; it doubles each time. */
const retryDelayMinMs = 1_000
const retryDelayMaxMs = 60_000
/** When the catalog is wrong again within this time, another copy won't help. */
const repairMemoryMs = 30 * 60_000
const askTimeoutMs = 2_000
/** One voter alone may be the one that is wrong. */
const agreeingMin = 2

type Opinion = { readonly digest: Digest | null; readonly isSound: boolean }

type CatalogAuditOptions = Environment & {
  peers: Pick<Peers, 'answer' | 'ask'>
  shop: CatalogRows
  voting: Pick<Voting, 'followsLog' | 'voters'>
  consensus: Pick<Consensus, 'haltDiverged'>
  /** This node's version and digest. */
  state: () => CatalogState
  /** The member to take a copy from. */
  source: () => MemberId | null
  snapshots: {
    /** Takes a copy, if `isRight` says so of the state that is offered. */
    pullCatalog(from: MemberId, isRight: (offer: CatalogState) => Promise<boolean>): Promise<void>
  }
  fatal: (error: unknown) => void
}

export class CatalogAudit {
  readonly #options: CatalogAuditOptions
  #cancel: CancelTimer | null = null
  #isRunning = false
  /** The last audit found the rows right. */
  #isSound = false
  /** Another node had a different digest since the last audit. */
  #isSuspected = false
  /** A copy has replaced wrong rows since this audit began. */
  #isOvertaken = false
  #endedAtMs = Number.NEGATIVE_INFINITY
  #repairedAtMs = Number.NEGATIVE_INFINITY
  #retryDelayMs = retryDelayMinMs
  #problem: string | null = null
  #hasAlarm = false
  /** The scrubber found damage that the digest does not cover. */
  #isDamaged = false

  constructor(options: CatalogAuditOptions) {
    this.#options = options
    options.shop.replaced.on(() => this.#replaced())
    options.peers.answer({
      'catalog-digest': async (_from, { version }) => ({
        digest: this.#digestAt(version),
        isSound: this.#isFresh() && this.#isSound && this.#problem === null,
      }),
    })
  }

  start(): void {
    this.#later(firstDelayMs * (1 + this.#options.random.next()))
  }

  /** Why this catalog may be wrong; null while it seems right. */
  problem(): string | null {
    return this.#problem
  }

  /** Another node has something else under a version that this one has. */
  suspect(): void {
    if (this.#hasAlarm || this.#isSuspected) return
    this.#isSuspected = true
    if (!this.#isRunning && this.#problem === null) {
      const sinceMs = this.#options.clock.monotonicMs() - this.#endedAtMs
      this.#later(Math.max(0, suspicionPauseMs - sinceMs))
    }
  }

  /** Has a copy replace the rows of this non-voter, whatever their digest is. */
  damaged(reason: string): void {
    this.#isDamaged = true
    this.#problem ??= reason
    this.#later(0)
  }

  /** The repair counts from here, however long the copy took. It is audited too. */
  #replaced(): void {
    this.#isDamaged = false
    if (this.#problem === null) return
    this.#repairedAtMs = this.#options.clock.monotonicMs()
    this.#options.counters.add('catalog_repairs_total')
    this.#isOvertaken = true
    this.#later(0)
  }

  #later(delayMs: number): void {
    this.#cancel?.()
    if (this.#hasAlarm) return
    this.#cancel = this.#options.clock.timer(delayMs, () => {
      this.#cancel = null
      this.#run().catch(this.#options.fatal)
    })
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return
    this.#isRunning = true
    this.#isOvertaken = false
    const wasSuspected = this.#isSuspected
    try {
      const rows = await this.#digestOfRows()
      this.#isSuspected = false
      if (!this.#isOvertaken) await this.#judge(rows, wasSuspected)
    } finally {
      this.#isRunning = false
      this.#endedAtMs = this.#options.clock.monotonicMs()
      if (this.#isOvertaken) this.#later(0)
      else if (this.#cancel === null) this.#later(this.#isSuspected ? suspicionPauseMs : intervalMs)
    }
  }

  /** In slices between other work; larger ones when the catalog changed meanwhile, so that it comes to an end. */
  async #digestOfRows(): Promise<Digest> {
    const { shop, clock, state } = this.#options
    for (let rows = sliceRows; ; rows *= 2) {
      const { version, digest: claimed } = state()
      const digest = new RunningDigest()
      let count = 0
      let isSame = true
      for (const text of shop.products.texts()) {
        digest.add(text)
        count += 1
        if (count % rows > 0) continue
        await pause(clock, 0)
        isSame = state().version === version && state().digest === claimed
        if (!isSame) break
      }
      if (isSame) return digest.toDigest()
    }
  }

  async #judge(rows: Digest, wasSuspected: boolean): Promise<void> {
    const { state, voting, logger, counters } = this.#options
    const { version, digest } = state()
    const isIntact = rows === digest && !this.#isDamaged
    this.#isSound = isIntact
    // The log compares what voters claim (state/checks.ts).
    if (isIntact && (voting.followsLog() || (!wasSuspected && this.#problem === null))) return this.#isWell()
    if (!isIntact && this.#problem === null) {
      counters.add('catalog_divergences_total')
      this.#problem = `the products at catalog version ${version} are not those of its digest`
      logger.error({ version, digest, rows }, this.#problem)
    }
    const agreed = await this.#agreedDigest(version)
    if (this.#options.clock.isStopped || this.#isOvertaken || state().version !== version)
      return this.#retry()
    if (agreed === null) {
      logger.warn({ version }, 'not enough voters have said that theirs is sound; the catalog stays as it is')
      return this.#retry()
    }
    if (isIntact && agreed === digest) return this.#isWell()
    if (!voting.followsLog() && isIntact)
      this.#problem = `catalog version ${version} differs from that of the voters`
    // Voters that have not even the same version's digest are for state/checks.ts to tell apart.
    if (voting.followsLog() && agreed !== digest) return this.#retry()
    await this.#repair()
  }

  #isWell(): void {
    if (this.#isDamaged) return this.#retry()
    if (this.#problem !== null) this.#options.logger.info({}, 'the catalog is sound again')
    this.#problem = null
    this.#retryDelayMs = retryDelayMinMs
  }

  #retry(): void {
    this.#later(this.#retryDelayMs * (0.5 + this.#options.random.next()))
    this.#retryDelayMs = Math.min(this.#retryDelayMs * 2, retryDelayMaxMs)
  }

  async #repair(): Promise<void> {
    const { clock, logger, counters, voting, consensus } = this.#options
    const reason = this.#problem ?? 'the catalog is wrong'
    const isAgain = clock.monotonicMs() - this.#repairedAtMs < repairMemoryMs
    if (isAgain) {
      this.#hasAlarm = true
      counters.add('catalog_alarms_total')
      this.#problem = `${reason}; it was replaced before and is wrong again; a restart tries once more`
      logger.error({ alarm: true }, this.#problem)
      if (voting.followsLog()) consensus.haltDiverged(this.#problem, { repair: false })
      return
    }
    if (voting.followsLog()) consensus.haltDiverged(`${reason}; a snapshot replaces them`, { repair: true })
    else await this.#takeCopy(reason)
  }

  async #takeCopy(reason: string): Promise<void> {
    const { logger, source, snapshots } = this.#options
    const from = source()
    if (from === null) return this.#retry()
    logger.warn({ from }, `${reason}; a copy from another member replaces them`)
    try {
      await snapshots.pullCatalog(
        from,
        async ({ version, digest }) => (await this.#agreedDigest(version)) === digest,
      )
    } catch (error) {
      if (!isFault(error)) throw error
      logger.warn({ from, reason: error.message }, 'the catalog could not be replaced yet')
      this.#retry()
    }
  }

  /** The digest that enough voters have at that version and found right; null when there is none. */
  async #agreedDigest(version: CatalogVersion): Promise<Digest | null> {
    const { selfId, voting } = this.#options
    const others = voting.voters().filter((id) => id !== selfId)
    const opinions = await Promise.all(others.map((voter) => this.#ask(voter, version)))
    const digests = opinions.flatMap(({ digest, isSound }) => (isSound && digest !== null ? [digest] : []))
    const [first] = digests
    const isAgreed = digests.length >= Math.min(agreeingMin, others.length)
    return first !== undefined && isAgreed && digests.every((digest) => digest === first) ? first : null
  }

  async #ask(voter: MemberId, version: CatalogVersion): Promise<Opinion> {
    const { peers, logger } = this.#options
    try {
      return await peers.ask(voter, { kind: 'catalog-digest', version }, { timeoutMs: askTimeoutMs })
    } catch (error) {
      logger.debug({ voter, reason: String(error) }, 'a voter did not say what its catalog is')
      return { digest: null, isSound: false }
    }
  }

  /** When it is not, an audit starts, and the asker tries again. */
  #isFresh(): boolean {
    if (this.#options.clock.monotonicMs() - this.#endedAtMs < freshMs) return true
    if (!this.#isRunning && this.#problem === null) this.#later(0)
    return false
  }

  #digestAt(version: CatalogVersion): Digest | null {
    const own = this.#options.state()
    if (version === own.version) return own.digest
    if (version > own.version) return null
    if (version === 0) return emptyDigest
    const [record] = this.#options.shop.versions.after(version - 1, 1) ?? []
    return record?.version === version ? record.digest : null
  }
}
