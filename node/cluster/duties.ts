/** The duties of the primary beside the log. Each look decides anew, so a new primary goes on where the old one stopped. */
import type { Environment } from '../kit/environment.ts'
import type { ClusterRows, ClusterStores } from './members-table.ts'
import type { LogClient } from '../log/client.ts'
import type { Members } from './members.ts'
import type { Presence } from './presence.ts'
import { Fault, isFault } from '../kit/faults.ts'
import { describeSelf } from './member.ts'
import type { Peers } from '../network/peers.ts'
import type { CommandId, LogIndex, MemberId } from '../kit/ids.ts'
import { nextVoterChange } from './voters.ts'
import type { Lives } from './lives/lives.ts'
import { CapacityShares } from './capacity/shares.ts'
import type { Draining } from './draining.ts'
import type { Consensus } from '../log/driver.ts'
import { every, noPrimary } from '../kit/waits.ts'
import { initialCurrency } from '../kit/currencies.ts'

/** How often the voters are looked at; a change that is under way goes on at once when its entry is committed. */
const dutyIntervalMs = 200
/** When a look comes this late, the process stood still, and its knowledge of the others is old. */
const lateLookMs = 3 * dutyIntervalMs
/** How often the primary notes how far the others have acknowledged the log. */
const noteEndsIntervalMs = 10_000
/** A member that can't take a snapshot (its disk is full, it is cut off) is not sent the next one at once. */
const snapshotRetryDelayMs = 1_000

type PrimaryDutiesOptions = Environment & {
  shop: ClusterRows
  stores: ClusterStores
  peers: Pick<Peers, 'answer' | 'disconnected'>
  members: Pick<Members, 'changed' | 'get' | 'list'>
  presence: Pick<Presence, 'alive' | 'get'>
  draining: Draining
  log: LogClient
  consensus: Consensus
  /** Hands a full snapshot to a member; resolves with the index that it goes on from. */
  snapshots: { send(to: MemberId): Promise<LogIndex> }
  lives: Lives
}

export class PrimaryDuties {
  readonly #options: PrimaryDutiesOptions
  readonly #deadSinceMs = new Map<MemberId, number>()
  readonly #sending = new Set<MemberId>()
  readonly #shares: CapacityShares
  #endsDueMs = 0
  #lookedAtMs: number
  #membersChangedAtMs: number
  /** After this process stood still, members have until then to be heard. Before that the voters don't change. */
  #knowsAtMs = 0
  #beginning = false
  #changing = false

  constructor(options: PrimaryDutiesOptions) {
    this.#options = options
    this.#shares = new CapacityShares(options)
    this.#lookedAtMs = options.clock.monotonicMs()
    this.#membersChangedAtMs = this.#lookedAtMs
    options.peers.answer({ 'snapshot-want': (from) => this.#answerWant(from) })
    // Noted at once, because this node may die before the member returns.
    options.peers.disconnected.on((member) => this.#noteEnd(member))
    options.consensus.snapshotWanted.on((member) => this.#sendSnapshot(member))
    options.consensus.applied.on(() => this.#perform())
    let count = 0
    options.members.changed.on(() => {
      if (options.members.list().length !== count) this.#membersChangedAtMs = options.clock.monotonicMs()
      count = options.members.list().length
    })
  }

  start(): void {
    every(this.#options.clock, dutyIntervalMs, () => this.#perform())
  }

  /** Looks at everything that is due. Cheap, so it is also called after each applied batch. */
  #perform(): void {
    this.#noticeStall()
    const consensus = this.#options.consensus
    if (!consensus.isPrimary() || !consensus.raft.hasCommittedInTerm) {
      this.#deadSinceMs.clear()
      this.#shares.rest()
      return
    }
    this.#noteEnds()
    this.#beginCluster()
    this.#leaveLease(consensus)
    this.#changeVoters(consensus)
    this.#shares.look()
  }

  #noticeStall(): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - this.#lookedAtMs > lateLookMs)
      this.#knowsAtMs = nowMs + this.#options.settings.electionTimeoutMaxMs
    this.#lookedAtMs = nowMs
  }

  /**
   * Notes how far `member` has acknowledged the log, so that a later life of it that lacks this is refused. Only what is
   * committed: the rest may rightly be overwritten.
   */
  #noteEnd(member: MemberId): void {
    const { raft } = this.#options.consensus
    const lastIndex = Math.min(raft.progress().get(member)?.matchIndex ?? 0, raft.commitIndex)
    const lastTerm = this.#options.stores.log.termAt(lastIndex)
    if (lastTerm !== undefined) this.#options.lives.acknowledged(member, { lastTerm, lastIndex })
  }

  /** Notes this of connected members too, because this node may die first. */
  #noteEnds(): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs < this.#endsDueMs) return
    this.#endsDueMs = nowMs + noteEndsIntervalMs
    for (const member of this.#options.consensus.raft.progress().keys()) this.#noteEnd(member)
  }

  #beginCluster(): void {
    const { shop, settings, log, logger } = this.#options
    if (this.#beginning || shop.members.version() > 0) return
    this.#beginning = true
    const { code: currency, digits: currencyDigits } =
      shop.members.currencyWithDigits() ?? initialCurrency(settings.currency)
    const member = describeSelf(this.#options)
    log
      .run('cluster.begin' as CommandId, { kind: 'cluster.create', currency, currencyDigits, member })
      .then(() => logger.info({ currency, currencyDigits }, 'the cluster has begun'))
      .catch((error: unknown) => logger.warn({ reason: String(error) }, 'the cluster could not begin yet'))
      .finally(() => {
        this.#beginning = false
      })
  }

  /** A primary that drains hands the lease to a voter that does not drain, stays eligible, and has caught up. */
  #leaveLease(consensus: Consensus): void {
    const { draining, members, selfId } = this.#options
    if (this.#changing || !draining.isDraining(selfId)) return
    const progress = consensus.raft.progress()
    const heir = consensus.config.voters.find(
      (voter) =>
        voter !== selfId &&
        members.get(voter)?.eligible === true &&
        progress.get(voter)?.caughtUp === true &&
        draining.isTaking(voter),
    )
    if (heir !== undefined) this.#change('hand-over', consensus.transfer(heir))
  }

  #changeVoters(consensus: Consensus): void {
    const { members, settings, selfId, logger } = this.#options
    if (this.#changing || consensus.raft.pendingConfigIndex > 0 || members.list().length === 0) return
    if (this.#options.clock.monotonicMs() < this.#knowsAtMs) return
    const decision = nextVoterChange({
      members: this.#candidates(consensus),
      config: consensus.config,
      replaceVoterAfterMs: settings.replaceVoterAfterMs,
      quietForMs: this.#options.clock.monotonicMs() - this.#membersChangedAtMs,
      self: selfId,
    })
    switch (decision.kind) {
      case 'none':
        return
      case 'hand-over':
        this.#change('hand-over', consensus.transfer(decision.to))
        return
      case 'change':
        logger.info(
          { voters: this.#names(decision.config.voters), learners: this.#names(decision.config.learners) },
          'changing the voters',
        )
        this.#change('change', consensus.changeConfig(decision.config))
    }
  }

  /** Operators know nodes by name. */
  #names(ids: readonly MemberId[]): string[] {
    return ids.map((id) => this.#options.members.get(id)?.node ?? id)
  }

  #candidates(consensus: Consensus) {
    const { members, presence, clock, selfId } = this.#options
    const progress = consensus.raft.progress()
    const nowMs = clock.monotonicMs()
    return members.list().map((member) => {
      const alive = presence.alive(member.id)
      if (alive) this.#deadSinceMs.delete(member.id)
      else if (!this.#deadSinceMs.has(member.id)) this.#deadSinceMs.set(member.id, nowMs)
      const deadForMs = alive ? 0 : nowMs - (this.#deadSinceMs.get(member.id) ?? nowMs)
      const caughtUp = member.id === selfId || (progress.get(member.id)?.caughtUp ?? false)
      const { id, zone, eligible } = member
      return { id, zone, eligible, alive, caughtUp, deadForMs }
    })
  }

  #change(what: string, work: Promise<unknown>): void {
    this.#changing = true
    work
      .catch((error: unknown) => {
        if (!isFault(error)) throw error
        this.#options.logger.debug({ what, reason: error.message }, 'the voters could not be changed now')
      })
      .finally(() => {
        this.#changing = false
      })
  }

  /** Hands a full snapshot to a voter or learner that the log can't help; one at a time per member. */
  #sendSnapshot(to: MemberId): void {
    const consensus = this.#options.consensus
    if (this.#sending.has(to)) return
    this.#sending.add(to)
    this.#options.snapshots.send(to).then(
      (index) => {
        this.#sending.delete(to)
        consensus.input({ kind: 'snapshot-sent', to, ok: true, index })
      },
      (error: unknown) => {
        // A member whose catalog went on by the broadcast meanwhile says so, and now waits for the next copy.
        const level = isFault(error) && error.code === 'conflict' ? 'info' : 'warn'
        this.#options.logger[level](
          { to, reason: String(error) },
          'a snapshot did not arrive; it is sent again',
        )
        this.#options.clock.timer(snapshotRetryDelayMs, () => {
          this.#sending.delete(to)
          consensus.input({ kind: 'snapshot-sent', to, ok: false, index: 0 })
        })
      },
    )
  }

  async #answerWant(from: MemberId): Promise<Record<string, never>> {
    const { config } = this.#options.consensus
    if (!this.#options.consensus.isPrimary()) throw noPrimary('only the primary hands out full snapshots')
    if (!config.voters.includes(from) && !config.learners.includes(from))
      throw new Fault('forbidden', 'only voters and learners get accounts and orders')
    this.#sendSnapshot(from)
    return {}
  }
}
