/** Knows the primary and the voters, and decides whether this node follows the log or the broadcast. */
import type { Environment } from '../kit/environment.ts'
import { Signal } from '../kit/signal.ts'
import { every } from '../kit/waits.ts'
import type { ClusterStores } from './members-table.ts'
import type { Members } from './members.ts'
import type { Lives } from './lives/lives.ts'
import type { RaftMessage } from '../raft/types.ts'
import type { MemberId, Term } from '../kit/ids.ts'
import type { Peers } from '../network/peers.ts'
import type { Announcer } from './announcements.ts'
import type { Consensus } from '../log/driver.ts'
import { whileThereIsSpace } from '../sqlite/disk-full.ts'

/** An announcement ends without a message, so somebody has to look. */
const lookIntervalMs = 500
/** A former voter follows the broadcast when it is in no announced configuration and got no entries for this long. */
const appendSilenceMs = 1_000
/** This node asks for a snapshot again after this. */
const wantAgainMs = 2_000
const wantTimeoutMs = 1_000
/** A full disk is tried again after this. */
const diskFullRetryDelayMs = 500

export type VotingOptions = Environment & {
  lives: Lives
  peers: Pick<Peers, 'ask'>
  stores: ClusterStores
  members: Pick<Members, 'get'>
  consensus: Consensus
  announcer: Announcer
}

export type Primary = { readonly id: MemberId; readonly term: Term }

export class Voting {
  /** Another primary is known, or none. */
  readonly changed = new Signal<[primary: Primary | null]>()
  #told = ''
  readonly #options: VotingOptions
  #lastAppendMs: number
  #lastWantMs = Number.NEGATIVE_INFINITY

  constructor(options: VotingOptions) {
    this.#options = options
    this.#lastAppendMs = options.clock.monotonicMs()
    options.announcer.heard.on(() => {
      this.#heardHint()
      this.#look()
    })
    options.consensus.changed.on(() => this.#look())
    options.consensus.stateWanted.on(() => {
      const primary = this.primary()
      if (primary !== null) this.#wantSnapshot(primary.id)
    })
    options.stores.shop.replaced.on((by) => {
      if (by === 'full') this.#snapshotInstalled()
    })
  }

  start(): void {
    every(this.#options.clock, lookIntervalMs, () => this.#look())
  }

  /** A member is dead, so it is no primary any more. */
  died(member: MemberId): void {
    this.#options.announcer.died(member)
    this.#look()
  }

  #look(): void {
    const primary = this.primary()
    const seen = `${primary?.term} ${primary?.id}`
    if (seen === this.#told) return
    this.#told = seen
    this.changed.tell(primary)
  }

  followsLog(): boolean {
    return this.#options.stores.shop.feed() === 'log'
  }

  /** The voters, by the own log, or by the primary's announcement at a node that does not follow the log. */
  voters(): readonly MemberId[] {
    if (!this.followsLog()) return this.#options.announcer.lastHeard()?.voters ?? []
    const hint = this.#options.announcer.hint()
    const { config, appliedIndex, raft } = this.#options.consensus
    // A member that was voted out gets no more entries, so its own log still lists it. The announcement is newer.
    const isOutvoted = hint !== null && hint.term >= raft.term && hint.configIndex > appliedIndex
    return isOutvoted && !hint.voters.includes(this.#options.selfId) ? hint.voters : config.voters
  }

  /** The primary as this node knows: by the log if it follows it, else by gossip. */
  primary(): Primary | null {
    const { raft } = this.#options.consensus
    const hint = this.#options.announcer.hint()
    // The core of a node on the broadcast hears of no election, so it may still name an old primary.
    if (hint === null && !this.followsLog()) return null
    if (raft.primary !== null && (hint === null || raft.term >= hint.term))
      return { id: raft.primary, term: raft.term }
    // This node's own announcement is over when it is primary no more.
    if (hint === null || hint.primary === this.#options.selfId) return null
    // A voter in a newer term than the announcement knows that this primary is gone.
    if (this.followsLog() && raft.term > hint.term) return null
    return { id: hint.primary, term: hint.term }
  }

  /** The newest term that this node knows of, also while there is no primary. */
  newestTerm(): Term {
    return Math.max(this.#options.consensus.raft.term, this.#options.announcer.lastHeard()?.term ?? 0)
  }

  /** The primary, for answers to clients. It is not this node once its lease has lapsed, by a fresh reading of the clock. */
  primaryToTell(): MemberId | null {
    const primary = this.primary()?.id ?? null
    return primary === this.#options.selfId && !this.#options.consensus.isPrimary() ? null : primary
  }

  /**
   * Whether consensus messages of this node count here. The own configuration alone does not tell: it lacks a primary that was
   * elected while this node was away, and a learner has none before its first append.
   */
  #hasSay(member: MemberId): boolean {
    if (this.#options.members.get(member) !== null) return true
    const { voters, learners } = this.#options.consensus.config
    return voters.includes(member) || learners.includes(member)
  }

  /**
   * Takes a consensus message, if it is of a member: every node with the secret could send one. Drops appends while this node
   * can't follow the log.
   */
  receive(from: MemberId, message: RaftMessage): void {
    if (!this.#hasSay(from)) return
    const consensus = this.#options.consensus
    // This directory may be an old copy, which has forgotten votes. The candidate asks again.
    if ((message.kind === 'pre-vote' || message.kind === 'vote') && !this.#options.lives.isMet) return
    if (message.kind !== 'append') {
      consensus.receive(from, message)
      return
    }
    this.#lastAppendMs = this.#options.clock.monotonicMs()
    const { shop, log } = this.#options.stores
    if (shop.feed() === 'broadcast') {
      const canStartFromLog = shop.versions.current().version === 0 && log.lastIndex() === 0
      if (!canStartFromLog) {
        this.#wantSnapshot(from)
        return
      }
      if (!whileThereIsSpace(this.#options.logger, 'the log is not followed yet', () => shop.startFromLog()))
        return
    }
    consensus.receive(from, message)
  }

  /** Asks the primary for a full snapshot, because the log no longer holds all that this node lacks. */
  #wantSnapshot(primary: MemberId): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - this.#lastWantMs < wantAgainMs || primary === this.#options.selfId) return
    this.#lastWantMs = nowMs
    this.#options.peers
      .ask(primary, { kind: 'snapshot-want' }, { timeoutMs: wantTimeoutMs })
      .catch((error: unknown) => {
        this.#options.logger.debug(
          { primary, reason: String(error) },
          'the primary gave no snapshot yet; it is asked again',
        )
      })
  }

  /** A former voter learns from the primary's announcement that it is one no more. */
  #heardHint(): void {
    const hint = this.#options.announcer.hint()
    const { selfId, clock, logger, stores, consensus } = this.#options
    if (hint === null || !this.followsLog() || hint.primary === selfId) return
    if (hint.voters.includes(selfId) || hint.learners.includes(selfId)) return
    if (hint.configIndex <= consensus.appliedIndex && consensus.config.voters.includes(selfId)) return
    if (clock.monotonicMs() - this.#lastAppendMs < appendSilenceMs) return
    if (whileThereIsSpace(logger, 'still bound to the log', () => stores.shop.setFeed('broadcast')))
      logger.info({}, 'no longer a voter: following the catalog broadcast from now on')
  }

  /** After a full snapshot was swapped in: the log starts behind it, and keeps acknowledged entries beyond it. */
  #snapshotInstalled(): void {
    const { clock, logger, stores, consensus } = this.#options
    const { log, shop } = stores
    const { index, term, config } = shop.applied()
    const isMoved = whileThereIsSpace(logger, 'the log begins behind the snapshot later', () => {
      shop.flush()
      if (log.termAt(index) === term) log.compact(index, term, config)
      // An older copy must not remove entries that this node has acknowledged since.
      else if (index > log.snapshotIndex()) log.resetTo(index, term, config)
    })
    if (isMoved) consensus.snapshotInstalled()
    else
      clock.timer(diskFullRetryDelayMs, () => {
        if (!consensus.isStopped) this.#snapshotInstalled()
      })
  }
}
