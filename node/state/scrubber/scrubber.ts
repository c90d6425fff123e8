/**
 * Finds silent damage in `shop.db`. In the background it compares all replicated rows with the voters, one bounded range at a
 * time. A node that a majority outvotes stops serving its rows, and a snapshot replaces them. A node only ever judges itself.
 */
import type { Voting } from '../../cluster/primary.ts'
import type { Environment } from '../../kit/environment.ts'
import { isFault } from '../../kit/faults.ts'
import type { MemberId } from '../../kit/ids.ts'
import { every, pause } from '../../kit/waits.ts'
import { lowestLevel } from '../../log/commands.ts'
import type { Consensus } from '../../log/driver.ts'
import type { PeerRequestOf } from '../../network/messages.ts'
import type { Peers } from '../../network/peers.ts'
import { isMajority } from '../../raft/quorum.ts'
import type { ShopDatabase } from '../shop.ts'
import type { RowKey } from './ranges.ts'
import { judgeRange } from './verdict-rules.ts'
import type { Round, Sample, Verdict } from './verdict-rules.ts'

/** Members of this feature level respond to the scrubber's requests. */
const scrubLevel = 9
const pollIntervalMs = 1_000
/** The wait before the first pass, and after one that could not be completed. */
const retryDelayMs = 5_000
/** The shortest rest between two passes. */
export const scrubIntervalMs = 60_000
/** The rest is also at least this many times as long as the pass, so that a large shop at rest stays nearly idle. */
const restFactor = 4
/** Damage that SQLite finds this soon after a repair came with the snapshot, or from a failing disk. */
const repairMemoryMs = 30 * 60_000
/** Limits a pass to about 5,000 rows a second. */
const rangeDelayMs = 50
const roundsMax = 10
const roundDelayMs = 100
const requestTimeoutMs = 2_000
/** A non-voter follows only the catalog, and its carts take their prices from this table. */
const nonVoterTables = ['variants']

type RangeRequest = PeerRequestOf<'scrub-range'>

type ScrubberOptions = Environment & {
  peers: Pick<Peers, 'answer' | 'ask'>
  shop: ShopDatabase
  presence: { alive(member: MemberId): boolean }
  draining: { isTaking(member: MemberId): boolean }
  voting: Pick<Voting, 'followsLog' | 'primary' | 'voters'>
  consensus: Pick<Consensus, 'appliedIndex' | 'haltDiverged' | 'halted' | 'isPrimary' | 'transfer'>
  /** Replaces the rows of a non-voter. */
  catalogAudit: { damaged(reason: string): void; problem(): string | null }
  selfReporter: { watchDamage(isDamaged: () => boolean): void }
  fatal: (error: unknown) => void
}

/** Runs the passes of one node, and responds to those of the others. */
export class Scrubber {
  readonly #options: ScrubberOptions
  #dueAtMs: number
  #isRunning = false
  /** When the newest pass that found nothing wrong began. */
  #verifiedAtMs = Number.NEGATIVE_INFINITY
  /** A damaged voter waits for a pass of this node that begins after this time. */
  #wantedAfterMs = Number.NEGATIVE_INFINITY
  #fileReplacedAtMs = Number.NEGATIVE_INFINITY
  /** The checks whose last run found damage that this node can't repair. */
  readonly #unrepaired = new Set<'rows' | 'files'>()

  constructor(options: ScrubberOptions) {
    this.#options = options
    this.#dueAtMs = options.clock.monotonicMs() + retryDelayMs
    options.selfReporter.watchDamage(() => this.#unrepaired.size > 0)
    options.peers.answer({
      'scrub-range': async (_from, request) => ({ sample: this.#sample(request) }),
      'scrub-verify': async (_from, { withinMs }) => ({ isVerified: this.#isVerified(withinMs) }),
    })
  }

  start(): void {
    const { clock, fatal } = this.#options
    every(clock, pollIntervalMs, () => {
      if (!this.#isRunning && clock.monotonicMs() >= this.#dueAtMs) this.#run().catch(fatal)
    })
  }

  /**
   * Has a snapshot replace `shop.db`, in which the integrity check has found damage. Resolves to false, and leaves the rows in
   * service, if no other member is the primary, or if the last replacement did not help.
   */
  async replaceDamagedFile(reason: string): Promise<boolean> {
    const { clock, consensus } = this.#options
    if (clock.monotonicMs() - this.#fileReplacedAtMs < repairMemoryMs) return false
    if (!(await this.#yieldLease())) return false
    this.#fileReplacedAtMs = clock.monotonicMs()
    if (this.#stopServing(reason)) consensus.haltDiverged(reason, { repair: true })
    return true
  }

  /** Records whether the last integrity check left damage unrepaired, so that `souk status` shows it. */
  setFilesDamaged(isDamaged: boolean): void {
    this.#setUnrepaired('files', isDamaged)
  }

  /** Checks whether a majority of the voters is in service without this node. */
  isDispensable(): boolean {
    const { selfId, draining, voting } = this.#options
    return isMajority(voting.voters(), (voter) => voter !== selfId && draining.isTaking(voter))
  }

  /** Checks whether this node has orders and accounts, and too few other voters exist to outvote it. */
  lacksWitnesses(): boolean {
    const { voting } = this.#options
    return voting.followsLog() && voting.voters().length < 3
  }

  #setUnrepaired(check: 'rows' | 'files', isDamaged: boolean): void {
    if (isDamaged) this.#unrepaired.add(check)
    else this.#unrepaired.delete(check)
  }

  /**
   * Hands the lease over if this node has it, and resolves to whether another member is the primary. Only then may this node
   * halt. Otherwise all voters could halt at once, and none would be left to take orders and to send a snapshot.
   */
  async #yieldLease(): Promise<boolean> {
    const { clock, consensus, draining, presence, selfId, voting } = this.#options
    const successor = voting.voters().find((voter) => voter !== selfId && draining.isTaking(voter))
    if (consensus.isPrimary() && successor !== undefined) {
      await this.#unlessFault(consensus.transfer(successor))
      await pause(clock, pollIntervalMs)
    }
    const primary = voting.primary()?.id ?? selfId
    return primary !== selfId && presence.alive(primary)
  }

  async #run(): Promise<void> {
    const { clock, counters } = this.#options
    const beganMs = clock.monotonicMs()
    this.#isRunning = true
    if (!this.#hasPeers()) this.#unrepaired.delete('rows')
    const outcome = this.#canScrub() ? await this.#pass() : 'incomplete'
    this.#isRunning = false
    if (outcome !== 'incomplete') counters.add('scrub_passes_total')
    if (outcome !== 'incomplete') this.#setUnrepaired('rows', outcome === 'damaged')
    if (outcome === 'clean') this.#verifiedAtMs = beganMs
    const nowMs = clock.monotonicMs()
    const restMs =
      outcome === 'incomplete' ? retryDelayMs : Math.max(scrubIntervalMs, restFactor * (nowMs - beganMs))
    this.#dueAtMs = this.#wantedAfterMs > beganMs ? nowMs : nowMs + restMs
  }

  #canScrub(): boolean {
    const { shop, consensus, catalogAudit } = this.#options
    if (consensus.halted !== null || catalogAudit.problem() !== null) return false
    return this.#hasPeers() && lowestLevel(shop.members.all()) >= scrubLevel
  }

  #hasPeers(): boolean {
    const { selfId, voting } = this.#options
    return voting.voters().some((voter) => voter !== selfId)
  }

  async #pass(): Promise<'clean' | 'damaged' | 'incomplete'> {
    const { clock, logger, shop, voting } = this.#options
    const scope = voting.followsLog() ? 'log' : 'catalog'
    let isDisputed = false
    shop.ranges.dropCache()
    for (const table of scope === 'log' ? shop.ranges.tables() : nonVoterTables) {
      for (let after: RowKey | null = null, isFirst = true; isFirst || after !== null; isFirst = false) {
        await pause(clock, this.#wantedAfterMs > this.#verifiedAtMs ? 0 : rangeDelayMs)
        const format = shop.ranges.format()
        const result = await this.#compare({ kind: 'scrub-range', format, scope, table, after })
        if (result === null) return 'incomplete'
        if (result.verdict === 'outvoted') {
          await this.#outvoted(`rows of table ${table} differ from the majority's`)
          return 'incomplete'
        }
        after = result.next
        if (result.verdict !== 'disputed') continue
        logger.error(
          { table },
          'the voters’ rows differ and no majority agrees; nothing is repaired, an operator must look',
        )
        isDisputed = true
        break
      }
    }
    return isDisputed ? 'damaged' : 'clean'
  }

  /** Returns null if no majority of the voters responds, or this node can't scrub any more. */
  async #compare(request: RangeRequest): Promise<{ verdict: Verdict; next: RowKey | null } | null> {
    const { clock, random, selfId, shop, voting } = this.#options
    const rounds: Round[] = []
    for (;;) {
      const position = this.#position(request.scope)
      if (position === null || !this.#canScrub()) return null
      const { digest, next } = shop.ranges.read(request.table, request.after)
      const own = { position, digest }
      const ids = voting.voters()
      const samples = ids.map(
        async (id) => [id, id === selfId ? own : await this.#request(id, request)] as const,
      )
      const voters = new Map(await Promise.all(samples))
      if (clock.isStopped || !isMajority(ids, (id) => voters.get(id) !== null)) return null
      rounds.push({ own, voters })
      const verdict = judgeRange(rounds)
      // A snapshot may have replaced the rows meanwhile.
      if (verdict === 'outvoted' && this.#sample(request)?.digest !== digest) return null
      if (verdict === 'confirmed' || verdict === 'outvoted' || rounds.length === roundsMax)
        return { verdict, next }
      await pause(clock, roundDelayMs * (0.5 + random.next()))
    }
  }

  async #request(voter: MemberId, request: RangeRequest): Promise<Sample | null> {
    const { peers, presence } = this.#options
    if (!presence.alive(voter)) return null
    const response = await this.#unlessFault(peers.ask(voter, request, { timeoutMs: requestTimeoutMs }))
    return response?.sample ?? null
  }

  async #unlessFault<T>(response: Promise<T>): Promise<T | null> {
    try {
      return await response
    } catch (error) {
      if (!isFault(error)) throw error
      this.#options.logger.debug({ reason: error.message }, 'a voter did not respond to the scrubber')
      return null
    }
  }

  /** A halted voter responds too: its other ranges may be needed to outvote a second damaged voter. */
  #sample({ format, scope, table, after }: RangeRequest): Sample | null {
    const position = this.#position(scope)
    if (position === null || format !== this.#options.shop.ranges.format()) return null
    return { position, digest: this.#options.shop.ranges.read(table, after).digest }
  }

  #position(scope: RangeRequest['scope']): number | null {
    const { shop, voting, consensus } = this.#options
    if (scope === 'catalog') return shop.versions.current().version
    return voting.followsLog() ? consensus.appliedIndex : null
  }

  /** Returns true at a node that follows the log. Any other node is repaired by its catalog audit. */
  #stopServing(reason: string): boolean {
    const { catalogAudit, consensus, counters, logger, voting } = this.#options
    counters.add('state_divergences_total')
    this.#unrepaired.clear()
    logger.error({ reason }, 'shop.db is damaged; its rows are not served until a snapshot has replaced them')
    if (voting.followsLog()) consensus.haltDiverged(reason, { repair: false })
    else catalogAudit.damaged(reason)
    return voting.followsLog()
  }

  async #outvoted(reason: string): Promise<void> {
    const { fatal, logger } = this.#options
    if (await this.#yieldLease()) return void this.#repair(reason).catch(fatal)
    if (!this.#unrepaired.has('rows'))
      logger.error({ reason }, 'shop.db is damaged, but stays in service until another voter is the primary')
    this.#unrepaired.add('rows')
  }

  /**
   * Takes the primary's snapshot only after the primary has scrubbed its own rows. Otherwise damage there would spread to this
   * node, and the two would outvote a healthy voter.
   */
  async #repair(reason: string): Promise<void> {
    const { clock, consensus, peers, selfId, voting } = this.#options
    if (!this.#stopServing(reason)) return
    const sinceMs = clock.monotonicMs()
    while (consensus.halted !== null) {
      const primary = voting.primary()?.id ?? selfId
      const request = { kind: 'scrub-verify', withinMs: Math.floor(clock.monotonicMs() - sinceMs) } as const
      const response = await this.#unlessFault(peers.ask(primary, request, { timeoutMs: requestTimeoutMs }))
      const isVerified = response?.isVerified === true && voting.primary()?.id === primary
      if (isVerified && consensus.halted !== null) return consensus.haltDiverged(reason, { repair: true })
      await pause(clock, pollIntervalMs)
    }
  }

  /** Checks whether a clean pass began within `withinMs`. If not, one runs as fast as it can. */
  #isVerified(withinMs: number): boolean {
    const { clock, consensus } = this.#options
    if (consensus.halted !== null) return false
    const sinceMs = clock.monotonicMs() - withinMs
    if (this.#verifiedAtMs >= sinceMs) return true
    if (this.#wantedAfterMs <= this.#verifiedAtMs) {
      this.#wantedAfterMs = sinceMs
      this.#dueAtMs = sinceMs
    }
    return false
  }
}
