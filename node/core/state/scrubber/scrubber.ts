/**
 * Detects silent corruption in `shop.db` by comparing all replicated rows with the voters', one range at a
 * time. A node that disagrees with the majority stops serving its rows until a snapshot replaces them. Each
 * node acts only on its own result.
 */

import type { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import type { Readiness } from '#node/core/cluster/readiness.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import type { RequestOf } from '#node/core/network/messages.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import { isMajority } from '#node/core/raft/quorum.ts'
import type { Applier } from '#node/core/state/applier.ts'
import { scrubRangeRpc, scrubVerifyRpc } from '#node/core/state/messages.ts'
import type { ShopDatabase } from '#node/core/state/shop.ts'
import type { SnapshotTransfer } from '#node/core/state/snapshots/transfer.ts'
import type { Environment } from '#util/environment.ts'
import { ignoreExpected, rethrowUnexpected } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { every, exponentialDelayMs, pause } from '#util/timing.ts'
import type { RowKey } from './ranges.ts'
import { evaluateRange, type Round, type Sample, type Verdict } from './verdict.ts'

const pollIntervalMs = 1_000
/** Delay before the scrubber's first pass over all rows, and after a pass that it could not complete. */
const retryDelayMs = 5_000
/**
 * The pause between scrubber passes is at least this multiple of the last one's duration, to bound the load.
 */
const pauseFactor = 4
/**
 * Minimum time between two replacements of corrupt rows by a snapshot. Corruption that returns sooner came
 * with the snapshot or from a failing disk, so another replacement would not help.
 */
const repairCooldownMs = 30 * 60_000
/** Bounds of the backoff between a non-voter's attempts to install a catalog snapshot. */
const pullBackoff = { minMs: 1_000, maxMs: 60_000 }
/** Pause before each range of rows is compared, which limits the scrubber to about 5,000 rows a second. */
const rangeDelayMs = 50
const roundsMax = 10
const roundDelayMs = 100
const requestTimeoutMs = 2_000

type RangeRequest = RequestOf<typeof scrubRangeRpc>

type ScrubberOptions = Environment & {
  rpc: RpcRouter
  shop: ShopDatabase
  failureDetector: { alive(member: MemberId): boolean }
  draining: { acceptsUsers(member: MemberId): boolean }
  primaryTracker: Pick<PrimaryTracker, 'followsLog' | 'primary' | 'voters'>
  raftDriver: Pick<RaftDriver, 'appliedIndex' | 'halt' | 'haltDiverged' | 'halted' | 'isPrimary' | 'transfer'>
  applier: Pick<Applier, 'failed'>
  readiness: Pick<Readiness, 'add'>
  snapshots: Pick<SnapshotTransfer, 'pullCatalog'>
  fatal: (error: unknown) => void
}

/**
 * Periodically compares this node's rows in `shop.db` with the voters' to find corruption, and answers the
 * comparison requests of other members.
 */
export class Scrubber {
  readonly #options: ScrubberOptions
  #dueAtMs: number
  #isRunning = false
  /** Start time of the latest pass over all rows that found no corruption. */
  #verifiedAtMs = -Infinity
  /**
   * Set when a voter with corrupt rows wants a snapshot from this node. The voter waits until a pass that
   * began after this time has found this node's rows intact.
   */
  #wantedAfterMs = -Infinity
  #fileReplacedAtMs = -Infinity
  #entryFailedAtMs = -Infinity
  #catalogReplacedAtMs = -Infinity
  /** Why this non-voter needs a catalog snapshot, or null. */
  #catalogDamage: string | null = null
  /** The checks whose last run found corruption that could not be repaired. */
  readonly #unrepaired = new Set<'rows' | 'files'>()

  constructor(options: ScrubberOptions) {
    this.#options = options
    this.#dueAtMs = options.clock.monotonicMs() + retryDelayMs
    options.applier.failed.on((reason) => this.#onEntryFailed(reason))
    options.readiness.add(() => this.#catalogDamage)
    options.shop.replaced.on(() => this.#onReplaced())
    options.rpc.handle(scrubRangeRpc, async (_from, request) => {
      await this.#prefetch(request)
      return { sample: this.#sample(request) }
    })
    options.rpc.handle(scrubVerifyRpc, async (_from, { withinMs }) => ({
      isVerified: this.#isVerified(withinMs),
    }))
  }

  /** Returns whether the scrubber has found damage that it could not repair. */
  hasUnrepairedDamage(): boolean {
    return this.#unrepaired.size > 0
  }

  /** Returns why this non-voter's catalog is known to be wrong, or null. */
  catalogDamage(): string | null {
    return this.#catalogDamage
  }

  start(): void {
    const { clock, fatal } = this.#options
    every(clock, pollIntervalMs, () => {
      if (!this.#isRunning && clock.monotonicMs() >= this.#dueAtMs) this.#run().catch(fatal)
    })
  }

  /**
   * Requests a snapshot to replace a `shop.db` that failed the integrity check. Resolves to false, and keeps
   * serving, if no other member is primary or the file was already replaced recently.
   */
  async replaceDamagedFile(reason: string): Promise<boolean> {
    const { clock, raftDriver } = this.#options
    if (clock.monotonicMs() - this.#fileReplacedAtMs < repairCooldownMs) return false
    if (!(await this.#yieldPrimaryRole())) return false
    this.#fileReplacedAtMs = clock.monotonicMs()
    if (this.#stopServing(reason)) raftDriver.haltDiverged(reason, { repair: true })
    return true
  }

  /**
   * Replaces the corrupt catalog of a non-voter with a voter's, in the background. Until then, the node
   * reports that it is not ready. Does nothing if a replacement is already under way.
   */
  replaceDamagedCatalog(reason: string): void {
    if (this.#catalogDamage === null) this.#stopServing(reason)
  }

  /** Records whether the last integrity check left corruption unrepaired, for `souk status`. */
  setFilesDamaged(isDamaged: boolean): void {
    this.#setUnrepaired('files', isDamaged)
  }

  /**
   * Returns whether this node may stop serving: true if the other voters that are in service still form a
   * majority.
   */
  isDispensable(): boolean {
    const { selfId, draining, primaryTracker } = this.#options
    return isMajority(primaryTracker.voters(), (voter) => voter !== selfId && draining.acceptsUsers(voter))
  }

  /**
   * Returns whether this node is a voter or learner in a cluster with fewer than three voters, where no
   * majority of other voters can prove its rows corrupt.
   */
  lacksWitnesses(): boolean {
    const { primaryTracker } = this.#options
    return primaryTracker.followsLog() && primaryTracker.voters().length < 3
  }

  /**
   * Halts this node because it can't store a log entry, and requests a snapshot unless an entry has already
   * failed recently. A restart ends the halt, because another release may be able to store the entry.
   */
  #onEntryFailed(reason: string): void {
    const { clock, logger, metrics, raftDriver } = this.#options
    const repair = clock.monotonicMs() - this.#entryFailedAtMs >= repairCooldownMs
    this.#entryFailedAtMs = clock.monotonicMs()
    metrics.add('state_divergences_total')
    const next = repair
      ? 'a snapshot from the primary will repair it'
      : 'it failed again after a repair; restart the node to retry'
    logger.error({ repair }, `${reason}; this node stops applying the log; ${next}`)
    raftDriver.halt(reason, { repair })
  }

  #setUnrepaired(check: 'rows' | 'files', isDamaged: boolean): void {
    if (isDamaged) this.#unrepaired.add(check)
    else this.#unrepaired.delete(check)
  }

  /**
   * Transfers the primary role if this node has it, and resolves to whether another member is primary. Only
   * then may this node halt; otherwise all voters could halt at once, leaving none to accept writes or send a
   * snapshot.
   */
  async #yieldPrimaryRole(): Promise<boolean> {
    const { clock, raftDriver, draining, failureDetector, selfId, primaryTracker } = this.#options
    const voters = primaryTracker.voters()
    const successor = voters.find((voter) => voter !== selfId && draining.acceptsUsers(voter))
    if (raftDriver.isPrimary() && successor !== undefined) {
      await raftDriver.transfer(successor).catch(ignoreExpected)
      await pause(clock, pollIntervalMs)
    }
    const primary = primaryTracker.primary()?.id ?? selfId
    return primary !== selfId && failureDetector.alive(primary)
  }

  async #run(): Promise<void> {
    const { clock, metrics, nodeConfig } = this.#options
    const beganMs = clock.monotonicMs()
    this.#isRunning = true
    if (!this.#hasPeers()) this.#unrepaired.delete('rows')
    const outcome = this.#canScrub() ? await this.#pass() : 'incomplete'
    this.#isRunning = false
    if (outcome !== 'incomplete') metrics.add('scrub_passes_total')
    if (outcome !== 'incomplete') this.#setUnrepaired('rows', outcome === 'damaged')
    if (outcome === 'clean') this.#verifiedAtMs = beganMs
    const nowMs = clock.monotonicMs()
    const pauseMs =
      outcome === 'incomplete'
        ? retryDelayMs
        : Math.max(nodeConfig.scrubIntervalMs, pauseFactor * (nowMs - beganMs))
    this.#dueAtMs = this.#wantedAfterMs > beganMs ? nowMs : nowMs + pauseMs
  }

  #canScrub(): boolean {
    return this.#options.raftDriver.halted === null && this.#catalogDamage === null && this.#hasPeers()
  }

  #hasPeers(): boolean {
    const { selfId, primaryTracker } = this.#options
    return primaryTracker.voters().some((voter) => voter !== selfId)
  }

  async #pass(): Promise<'clean' | 'damaged' | 'incomplete'> {
    const { clock, logger, shop, primaryTracker } = this.#options
    const scope = primaryTracker.followsLog() ? 'log' : 'catalog'
    let isDisputed = false
    shop.ranges.dropCache()
    const tables = shop.ranges
      .tables()
      .filter((name) => scope === 'log' || shop.layout.tables[name]?.catalog !== undefined)
    for (const table of tables) {
      let after: RowKey | null = null
      do {
        await pause(clock, this.#wantedAfterMs > this.#verifiedAtMs ? 0 : rangeDelayMs)
        const format = shop.ranges.format()
        const result = await this.#compare({ format, scope, table, after })
        if (result === null) return 'incomplete'
        if (result.verdict === 'outvoted') {
          await this.#outvoted(`rows of table ${table} differ from the majority's`)
          return 'incomplete'
        }
        after = result.next
        if (result.verdict !== 'disputed') continue
        logger.error(
          { table },
          'the voters’ rows differ and no majority agrees; ' +
            'automatic repair is impossible, an operator must intervene',
        )
        isDisputed = true
        break
      } while (after !== null)
    }
    return isDisputed ? 'damaged' : 'clean'
  }

  /**
   * Compares one range of rows with the voters. Returns null if no majority responds or scrubbing is no
   * longer possible. A voter on another release may refuse to compare this table. If such refusals leave less
   * than a majority, the result has `next: null`, which skips the rest of the table.
   */
  async #compare(request: RangeRequest): Promise<{ verdict: Verdict; next: RowKey | null } | null> {
    const { clock, random, selfId, shop, primaryTracker } = this.#options
    const rounds: Round[] = []
    if (this.#canScrub()) await this.#prefetch(request)
    for (;;) {
      const position = this.#position(request)
      if (position === null || !this.#canScrub()) return null
      const { digest, next } = shop.ranges.read(request.table, request.after)
      const own = { position, digest }
      const ids = primaryTracker.voters()
      const refusals = new Set<MemberId>()
      const samples = ids.map(
        async (id) => [id, id === selfId ? own : await this.#request(id, request, refusals)] as const,
      )
      const voters = new Map(await Promise.all(samples))
      if (clock.isStopped || !isMajority(ids, (id) => voters.get(id) !== null || refusals.has(id)))
        return null
      if (!isMajority(ids, (id) => voters.get(id) !== null)) return { verdict: 'unknown', next: null }
      rounds.push({ own, voters })
      const verdict = evaluateRange(rounds)
      // Before declaring the range corrupt, hash it again: a snapshot may have replaced the rows in the
      // meantime.
      if (verdict === 'outvoted' && this.#sample(request)?.digest !== digest) return null
      if (verdict === 'confirmed' || verdict === 'outvoted' || rounds.length === roundsMax)
        return { verdict, next }
      await pause(clock, roundDelayMs * (0.5 + random.next()))
    }
  }

  /**
   * Returns a voter's digest of a range, or null. Adds the voter to `refusals` if its release does not
   * compare the table, as during an upgrade that adds the table to the comparison.
   */
  async #request(voter: MemberId, request: RangeRequest, refusals: Set<MemberId>): Promise<Sample | null> {
    const { rpc, failureDetector } = this.#options
    if (!failureDetector.alive(voter)) return null
    try {
      return (await rpc.request(voter, scrubRangeRpc, request, { timeoutMs: requestTimeoutMs })).sample
    } catch (error) {
      rethrowUnexpected(error)
      if (error.code === 'invalid-request') refusals.add(voter)
      return null
    }
  }

  /**
   * Returns this node's digest of a range of rows. A voter that halted for corruption responds too, because
   * its intact ranges may be needed for a majority against a second corrupt voter.
   */
  #sample(request: RangeRequest): Sample | null {
    const position = this.#position(request)
    if (position === null) return null
    return { position, digest: this.#options.shop.ranges.read(request.table, request.after).digest }
  }

  async #prefetch(request: RangeRequest): Promise<void> {
    const { clock, shop } = this.#options
    if (this.#position(request) !== null) await shop.ranges.prefetch(clock, request.table, request.after)
  }

  /**
   * Returns how current this node's rows are (its applied index or catalog version), or null if they can't be
   * compared with the requester's.
   */
  #position({ format, scope }: RangeRequest): number | null {
    const { shop, primaryTracker, raftDriver } = this.#options
    if (format !== shop.ranges.format()) return null
    if (scope === 'catalog') return shop.versions.current().version
    return primaryTracker.followsLog() ? raftDriver.appliedIndex : null
  }

  /**
   * Stops serving the corrupt rows. A voter or learner halts, and the caller must request its snapshot. A
   * non-voter begins to fetch a catalog snapshot. Returns whether this node has halted.
   */
  #stopServing(reason: string): boolean {
    const { fatal, raftDriver, metrics, logger, primaryTracker } = this.#options
    metrics.add('state_divergences_total')
    this.#unrepaired.clear()
    logger.error({ reason }, 'shop.db is damaged; its rows are not served until a snapshot has replaced them')
    if (primaryTracker.followsLog()) raftDriver.haltDiverged(reason, { repair: false })
    else if (this.#catalogDamage === null) this.#pullCatalog(reason).catch(fatal)
    return primaryTracker.followsLog()
  }

  /**
   * Tries the catalog snapshots of random voters until one is installed. The voter need not scrub its own rows
   * first: a non-voter can outvote nobody, and its next pass finds any damage that it has copied.
   */
  async #pullCatalog(reason: string): Promise<void> {
    const { clock, logger, metrics, primaryTracker, raftDriver, random, snapshots } = this.#options
    this.#catalogDamage = reason
    const cooldownMs = this.#catalogReplacedAtMs + repairCooldownMs - clock.monotonicMs()
    if (cooldownMs > 0) {
      metrics.add('catalog_alarms_total')
      this.#unrepaired.add('rows')
      this.#catalogDamage = `${reason}, again after a repair; restart the node to retry now`
      logger.error({ alarm: true }, this.#catalogDamage)
      await pause(clock, cooldownMs)
    }
    for (let attempt = 1; this.#catalogDamage !== null; attempt += 1) {
      // If this node has become a learner in the meantime, request a full snapshot instead of a catalog
      // snapshot.
      if (primaryTracker.followsLog()) return raftDriver.haltDiverged(reason, { repair: true })
      const voters = primaryTracker.voters()
      const from = voters[Math.floor(random.next() * voters.length)]
      try {
        if (from !== undefined) return await snapshots.pullCatalog(from)
      } catch (error) {
        rethrowUnexpected(error)
        logger.warn({ from, reason: error.message }, 'failed to install a catalog snapshot; retrying')
      }
      await pause(clock, exponentialDelayMs(attempt, pullBackoff))
    }
  }

  /**
   * Marks a non-voter's corrupt catalog as repaired after a snapshot install. Any snapshot counts, even one
   * that the scrubber didn't request.
   */
  #onReplaced(): void {
    if (this.#catalogDamage === null) return
    this.#catalogDamage = null
    this.#catalogReplacedAtMs = this.#options.clock.monotonicMs()
    this.#options.metrics.add('catalog_repairs_total')
  }

  async #outvoted(reason: string): Promise<void> {
    const { fatal, logger } = this.#options
    if (await this.#yieldPrimaryRole()) return void this.#repair(reason).catch(fatal)
    if (!this.#unrepaired.has('rows'))
      logger.error({ reason }, 'shop.db is damaged, but stays in service until another voter is the primary')
    this.#unrepaired.add('rows')
  }

  /**
   * Requests the primary's snapshot only after the primary has scrubbed its own rows. Otherwise its
   * corruption could spread to this node, and the two would outvote a healthy voter.
   */
  async #repair(reason: string): Promise<void> {
    const { clock, raftDriver, rpc, selfId, primaryTracker } = this.#options
    if (!this.#stopServing(reason)) return
    const sinceMs = clock.monotonicMs()
    while (raftDriver.halted !== null) {
      const primary = primaryTracker.primary()?.id ?? selfId
      const request = { withinMs: Math.floor(clock.monotonicMs() - sinceMs) }
      const response = await rpc.tryRequest(primary, scrubVerifyRpc, request, { timeoutMs: requestTimeoutMs })
      const isVerified = response?.isVerified === true && primaryTracker.primary()?.id === primary
      if (isVerified && raftDriver.halted !== null) return raftDriver.haltDiverged(reason, { repair: true })
      await pause(clock, pollIntervalMs)
    }
  }

  /**
   * Returns whether a pass that started within the last `withinMs` found this node's rows intact. If not,
   * schedules a pass at full speed. A sole voter has nobody to compare with, so its rows count as intact.
   */
  #isVerified(withinMs: number): boolean {
    const { clock, raftDriver } = this.#options
    if (raftDriver.halted !== null) return false
    const sinceMs = clock.monotonicMs() - withinMs
    if (this.#verifiedAtMs >= sinceMs || !this.#hasPeers()) return true
    if (this.#wantedAfterMs <= this.#verifiedAtMs) {
      this.#wantedAfterMs = sinceMs
      this.#dueAtMs = sinceMs
    }
    return false
  }
}
