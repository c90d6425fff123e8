import type { CatalogState } from '../../core/log/catalog-versions.ts'
import type { Core } from '../../core/wiring.ts'
import type { CancelTimer } from '../../util/clock.ts'
import { emptyDigest } from '../../util/digest.ts'
import { isSoukError } from '../../util/errors.ts'
import type { CatalogVersion, Digest, MemberId } from '../../util/ids.ts'
import { exponentialDelayMs } from '../../util/timing.ts'
import { CatalogHasher } from './hasher.ts'
import { catalogDigestRpc } from './messages.ts'
import type { CatalogVersionRecord } from './product.ts'
import type { CatalogRows } from './rows.ts'

/**
 * Minimum delay from startup to the first check of the catalog for corruption, so that the two don't compete.
 */
const firstDelayMs = 1_000
/**
 * Interval between catalog scrubs. Long, because bit rot is rare and hashing 100,000 products takes 0.5 s of
 * CPU.
 */
const intervalMs = 10 * 60_000
/** Minimum interval between scrubs triggered by a digest mismatch with a peer. */
const suspicionPauseMs = 10_000
/** A voter tells peers that its catalog is intact only if its last scrub ended less than this long ago. */
const freshMs = 10_000
/** Bounds of the exponential backoff between attempts to verify or repair a catalog that may be corrupt. */
const retryBackoff = { minMs: 1_000, maxMs: 60_000 }
/**
 * If the catalog is corrupt again this soon after a repair, the node raises an alarm instead of repairing it.
 */
const repairMemoryMs = 30 * 60_000
const requestTimeoutMs = 2_000
/**
 * How many other voters must agree on the catalog digest before a repair. A single voter could be corrupt.
 */
const agreeingVotersMin = 2

type CatalogScrubberOptions = Core<CatalogRows> & {
  /** Returns this node's catalog version and digest. */
  state: () => CatalogState
  /** Returns the member to pull a snapshot from. */
  source: () => MemberId | null
}

/**
 * Periodically rehashes all products, and replaces them with a snapshot if they don't match the catalog
 * digest. Two other voters must first agree on the digest, so that a bug can't make every node discard its
 * catalog.
 */
export class CatalogScrubber {
  readonly #options: CatalogScrubberOptions
  readonly #hasher: CatalogHasher
  #cancel: CancelTimer | null = null
  #isRunning = false
  /** True if the last scrub found the rows intact. */
  #isIntact = false
  /** True if a peer reported a different digest since the last scrub. */
  #isSuspected = false
  /** True if a snapshot replaced the catalog's rows while the current scrub was running. */
  #wasReplaced = false
  #endedAtMs = Number.NEGATIVE_INFINITY
  #repairedAtMs = Number.NEGATIVE_INFINITY
  #retries = 0
  #problem: string | null = null
  #hasAlarm = false
  /** True if a storage check found corruption in catalog data that the catalog digest does not cover. */
  #isDamaged = false

  constructor(options: CatalogScrubberOptions) {
    this.#options = options
    this.#hasher = new CatalogHasher(options.clock, options.shop)
    options.shop.replaced.on(() => this.#onReplaced())
    options.rpc.handle(catalogDigestRpc, async (_from, { version }) => ({
      digest: this.#digestAt(version),
      isSound: this.#isFresh() && this.#isIntact && this.#problem === null,
    }))
  }

  start(): void {
    this.#schedule(firstDelayMs * (1 + this.#options.random.next()))
  }

  /** Returns why the catalog may be corrupt, or null if it appears intact. */
  problem(): string | null {
    return this.#problem
  }

  /** Schedules a scrub because a peer has a different digest for the same catalog version. */
  suspect(): void {
    if (this.#hasAlarm || this.#isSuspected) return
    this.#isSuspected = true
    if (!this.#isRunning && this.#problem === null) {
      const sinceMs = this.#options.clock.monotonicMs() - this.#endedAtMs
      this.#schedule(Math.max(0, suspicionPauseMs - sinceMs))
    }
  }

  /**
   * Marks this non-voter's rows as corrupt, so that a snapshot replaces them even if their digest matches.
   */
  markDamaged(reason: string): void {
    this.#isDamaged = true
    this.#problem ??= reason
    this.#schedule(0)
  }

  /** Records a completed repair and scrubs the new rows. */
  #onReplaced(): void {
    this.#isDamaged = false
    if (this.#problem === null) return
    this.#repairedAtMs = this.#options.clock.monotonicMs()
    this.#options.metrics.add('catalog_repairs_total')
    this.#wasReplaced = true
    this.#schedule(0)
  }

  #schedule(delayMs: number): void {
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
    this.#wasReplaced = false
    const wasSuspected = this.#isSuspected
    try {
      const rows = await this.#hasher.compute()
      this.#isSuspected = false
      if (!this.#wasReplaced) await this.#evaluate(rows, wasSuspected)
    } finally {
      this.#isRunning = false
      this.#endedAtMs = this.#options.clock.monotonicMs()
      if (this.#wasReplaced) this.#schedule(0)
      else if (this.#cancel === null) this.#schedule(this.#isSuspected ? suspicionPauseMs : intervalMs)
    }
  }

  async #evaluate(rows: Digest, wasSuspected: boolean): Promise<void> {
    const { state, primaryTracker, logger, metrics } = this.#options
    const { version, digest } = state()
    const isIntact = rows === digest && !this.#isDamaged
    this.#isIntact = isIntact
    // An intact voter need not ask peers for their catalog digests: voters already compare digests through
    // the log.
    if (isIntact && (primaryTracker.followsLog() || (!wasSuspected && this.#problem === null)))
      return this.#markHealthy()
    if (!isIntact && this.#problem === null) {
      metrics.add('catalog_divergences_total')
      this.#problem = `the products at catalog version ${version} do not match its digest`
      logger.error({ version, digest, rows }, this.#problem)
    }
    const agreed = await this.#findAgreedDigest(version)
    if (this.#options.clock.isStopped || this.#wasReplaced || state().version !== version)
      return this.#retry()
    if (agreed === null) {
      logger.warn({ version }, 'too few voters confirm an intact catalog; postponing the repair')
      return this.#retry()
    }
    if (isIntact && agreed === digest) return this.#markHealthy()
    if (!primaryTracker.followsLog() && isIntact)
      this.#problem = `catalog version ${version} differs from that of the voters`
    // Don't repair a voter whose stored digest differs from the other voters': the state consistency check
    // handles that.
    if (primaryTracker.followsLog() && agreed !== digest) return this.#retry()
    await this.#repair()
  }

  #markHealthy(): void {
    if (this.#isDamaged) return this.#retry()
    if (this.#problem !== null) this.#options.logger.info({}, 'the catalog is intact again')
    this.#problem = null
    this.#retries = 0
  }

  #retry(): void {
    this.#retries += 1
    this.#schedule(exponentialDelayMs(this.#retries, retryBackoff) * (0.5 + this.#options.random.next()))
  }

  async #repair(): Promise<void> {
    const { clock, logger, metrics, primaryTracker, raftDriver } = this.#options
    const reason = this.#problem ?? 'the catalog is corrupt'
    const isAgain = clock.monotonicMs() - this.#repairedAtMs < repairMemoryMs
    if (isAgain) {
      this.#hasAlarm = true
      metrics.add('catalog_alarms_total')
      this.#problem = `${reason}; it is corrupt again after a repair; restart the node to retry`
      logger.error({ alarm: true }, this.#problem)
      if (primaryTracker.followsLog()) raftDriver.haltDiverged(this.#problem, { repair: false })
      return
    }
    if (primaryTracker.followsLog())
      raftDriver.haltDiverged(`${reason}; a snapshot replaces them`, { repair: true })
    else await this.#pullSnapshot(reason)
  }

  async #pullSnapshot(reason: string): Promise<void> {
    const { logger, source, snapshots } = this.#options
    const from = source()
    if (from === null) return this.#retry()
    logger.warn({ from }, `${reason}; installing a snapshot from another member`)
    try {
      await snapshots.pullCatalog(
        from,
        async ({ version, digest }) => (await this.#findAgreedDigest(version)) === digest,
      )
    } catch (error) {
      if (!isSoukError(error)) throw error
      logger.warn({ from, reason: error.message }, 'failed to install a catalog snapshot; retrying')
      this.#retry()
    }
  }

  /**
   * Returns the digest at `version` on which enough freshly scrubbed voters agree, or null if there is none.
   */
  async #findAgreedDigest(version: CatalogVersion): Promise<Digest | null> {
    const { selfId, primaryTracker, rpc } = this.#options
    const others = primaryTracker.voters().filter((id) => id !== selfId)
    const reports = await Promise.all(
      others.map((voter) =>
        rpc.tryRequest(voter, catalogDigestRpc, { version }, { timeoutMs: requestTimeoutMs }),
      ),
    )
    const digests = reports.flatMap((report) => (report?.isSound === true ? (report.digest ?? []) : []))
    const [first] = digests
    const isAgreed = digests.length >= Math.min(agreeingVotersMin, others.length)
    return first !== undefined && isAgreed && digests.every((digest) => digest === first) ? first : null
  }

  /**
   * Returns true if the last scrub is recent. Otherwise starts one, so that a peer that asks for the digest
   * again gets a freshly verified answer.
   */
  #isFresh(): boolean {
    if (this.#options.clock.monotonicMs() - this.#endedAtMs < freshMs) return true
    if (!this.#isRunning && this.#problem === null) this.#schedule(0)
    return false
  }

  #digestAt(version: CatalogVersion): Digest | null {
    const own = this.#options.state()
    if (version === own.version) return own.digest
    if (version > own.version) return null
    if (version === 0) return emptyDigest
    const [record] = this.#options.shop.versions.after<CatalogVersionRecord>(version - 1, 1) ?? []
    return record?.version === version ? record.digest : null
  }
}
