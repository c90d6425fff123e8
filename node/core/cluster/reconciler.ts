import type { LogClient } from '#node/core/log/client.ts'
import { clusterTimePersistIntervalMs, type ClusterClock } from '#node/core/log/cluster-clock.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import { isMajority } from '#node/core/raft/quorum.ts'
import type { Environment } from '#util/environment.ts'
import { ignoreExpected, isSoukError, forbidden, rethrowUnexpected } from '#util/errors.ts'
import type { CommandId, MemberId, LogIndex } from '#util/ids.ts'
import { every, noPrimary } from '#util/timing.ts'
import { WeightController } from './capacity/weights.ts'
import { createCluster, createClusterSchema, persistClusterTime } from './commands.ts'
import type { DrainTracker } from './draining.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { MessageFields } from './fields.ts'
import type { IncarnationTracker } from './incarnations/incarnations.ts'
import { slowDelayMsMin } from './latency/verdict.ts'
import { describeSelf } from './member.ts'
import type { ClusterRows, ClusterStores } from './members-table.ts'
import type { Members } from './members.ts'
import { snapshotRequestRpc } from './messages.ts'
import type { PrimaryTracker } from './primary-tracker.ts'
import { nextVoterChange } from './voters.ts'

/**
 * How often the primary checks the set of voters. It also does so after each applied batch of log entries.
 */
const reconcileIntervalMs = 200
/** A gap this long between timer ticks means that this process stalled, so live members may look dead. */
const stallThresholdMs = 3 * reconcileIntervalMs
/** How often the primary records each member's acknowledged log position. */
const recordAcksIntervalMs = 10_000
/** How often the primary checks whether an idle log needs an entry that stores the cluster time. */
const idleCheckIntervalMs = 10_000
/** Backoff after a failed snapshot transfer, for example to a member with a full disk. */
const snapshotRetryDelayMs = 1_000

type ReconcilerOptions = Environment & {
  clusterTime: ClusterClock
  commands: { featureLevel: number }
  draining: DrainTracker
  failureDetector: FailureDetector
  fields: MessageFields
  incarnations: IncarnationTracker
  log: LogClient
  members: Members
  primaryTracker: PrimaryTracker
  raftDriver: RaftDriver
  release: string
  rpc: RpcRouter
  shop: ClusterRows
  /** `send` transfers a full snapshot to a member, and resolves with the snapshot's log index. */
  snapshots: { send(to: MemberId): Promise<LogIndex> }
  stores: ClusterStores
}

/**
 * The primary's control loop: creates the cluster, keeps the set of voters right, transfers leadership when
 * draining, and sends snapshots. Level-triggered, so a new primary continues where the old one stopped.
 */
export class Reconciler {
  readonly #options: ReconcilerOptions
  #deadForMs = new Map<MemberId, number>()
  readonly #sending = new Set<MemberId>()
  readonly #weights: WeightController
  #recordAcksDueMs = 0
  #lastTickAtMs: number
  #membersChangedAtMs: number
  /**
   * The set of voters is not changed before this time, so that heartbeats can arrive after this process
   * stalled.
   */
  #graceUntilMs = 0
  #isCreatingCluster = false
  #isChanging = false

  constructor(options: ReconcilerOptions) {
    this.#options = options
    this.#weights = new WeightController(options)
    this.#lastTickAtMs = options.clock.monotonicMs()
    this.#membersChangedAtMs = this.#lastTickAtMs
    options.rpc.handle(snapshotRequestRpc, (from) => this.#handleSnapshotRequest(from))
    // When a member disconnects, save at once the log position that it has acknowledged, because this node
    // may die before the member returns. If the member returns with a shorter log, its disk was rolled back.
    options.rpc.disconnected.on((member) => this.#recordAck(member))
    options.raftDriver.snapshotWanted.on((member) => this.#sendSnapshot(member))
    options.raftDriver.applied.on(() => this.#reconcile())
    let count = 0
    options.members.changed.on(() => {
      if (options.members.list().length !== count) this.#membersChangedAtMs = options.clock.monotonicMs()
      count = options.members.list().length
    })
  }

  start(): void {
    every(this.#options.clock, reconcileIntervalMs, () => {
      this.#countDowntime()
      this.#reconcile()
    })
    every(this.#options.clock, idleCheckIntervalMs, () => this.#persistTimeIfIdle())
  }

  /**
   * Proposes an empty command if no command has stored the cluster time for ten minutes. Rows expire
   * according to the stored time, so in an idle shop nothing would ever expire otherwise.
   */
  #persistTimeIfIdle(): void {
    const { clusterTime, log, raftDriver, shop } = this.#options
    if (!raftDriver.isPrimary() || !raftDriver.raft.hasCommittedInTerm) return
    if (clusterTime.nowMs() - shop.clusterTimeMs() < clusterTimePersistIntervalMs) return
    log.submit(persistClusterTime, {}).catch(ignoreExpected)
  }

  /**
   * Adds one timer interval to the downtime of each dead member. Every node counts downtime, so that a newly
   * elected primary need not start counting from zero before it replaces a dead voter. Nothing is added while
   * this node knows no primary, because this node may be cut off, and then every member looks dead.
   */
  #countDowntime(): void {
    const { members, failureDetector, primaryTracker } = this.#options
    const addedMs = primaryTracker.primary() === null ? 0 : reconcileIntervalMs
    const dead = members.list().filter(({ id }) => !failureDetector.alive(id))
    this.#deadForMs = new Map(dead.map(({ id }) => [id, (this.#deadForMs.get(id) ?? 0) + addedMs]))
  }

  /**
   * Runs one pass of the primary's control loop. Cheap enough to run after each applied batch of log entries.
   */
  #reconcile(): void {
    this.#detectStall()
    const { failureDetector, raftDriver, selfId } = this.#options
    if (!raftDriver.isPrimary() || !raftDriver.raft.hasCommittedInTerm) {
      this.#weights.reset()
      // A slow primary tries to transfer its role even without a valid lease. It may be fast enough that no
      // follower starts an election, but too slow to ever renew its lease in time.
      if (raftDriver.raft.role === 'primary' && failureDetector.isSlow(selfId))
        this.#transferIfDraining(raftDriver)
      return
    }
    this.#recordAcks()
    this.#createCluster()
    this.#transferIfDraining(raftDriver)
    this.#changeVoters(raftDriver)
    this.#weights.tick()
  }

  #detectStall(): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - this.#lastTickAtMs > stallThresholdMs)
      this.#graceUntilMs = nowMs + this.#options.nodeConfig.electionTimeoutMaxMs
    this.#lastTickAtMs = nowMs
  }

  /**
   * Records the log position that `member` has acknowledged, for rollback detection. Capped at the commit
   * index, because later entries may legitimately be overwritten.
   */
  #recordAck(member: MemberId): void {
    const { raft } = this.#options.raftDriver
    const lastIndex = Math.min(raft.progress().get(member)?.matchIndex ?? 0, raft.commitIndex)
    const lastTerm = this.#options.stores.log.termAt(lastIndex)
    if (lastTerm !== undefined) this.#options.incarnations.acknowledged(member, { lastTerm, lastIndex })
  }

  /**
   * Periodically records each member's acknowledged log position, in case this node dies before the member
   * disconnects.
   */
  #recordAcks(): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs < this.#recordAcksDueMs) return
    this.#recordAcksDueMs = nowMs + recordAcksIntervalMs
    for (const member of this.#options.raftDriver.raft.progress().keys()) this.#recordAck(member)
  }

  #createCluster(): void {
    const { shop, fields, log, logger } = this.#options
    if (this.#isCreatingCluster || shop.members.version() > 0) return
    this.#isCreatingCluster = true
    const member = describeSelf(this.#options)
    const shared = fields.collect(createClusterSchema)
    log
      .propose(createCluster, 'cluster.create' as CommandId, { ...shared, member })
      .then(() => logger.info({ ...shared }, 'created the cluster'))
      .catch((error: unknown) =>
        logger.warn({ reason: String(error) }, 'could not create the cluster; retrying'),
      )
      .finally(() => {
        this.#isCreatingCluster = false
      })
  }

  /**
   * If this primary is draining, transfers leadership to an eligible, caught-up voter that is not draining.
   */
  #transferIfDraining(raftDriver: RaftDriver): void {
    const { draining, members, selfId } = this.#options
    if (this.#isChanging || !draining.isDraining(selfId)) return
    const isSlow = draining.ownReason() === 'slow'
    // A slow primary transfers its role only if a majority of the voters is fast. A voter must write its vote
    // to disk, so an election that depends on a slow voter may time out again and again.
    if (isSlow && !isMajority(raftDriver.config.voters, (voter) => this.#isFast(voter))) return
    const progress = raftDriver.raft.progress()
    const successor = raftDriver.config.voters.find(
      (voter) =>
        voter !== selfId &&
        members.get(voter)?.eligible === true &&
        progress.get(voter)?.caughtUp === true &&
        (!isSlow || this.#isFast(voter)) &&
        draining.acceptsUsers(voter),
    )
    if (successor !== undefined) this.#change('primary-transfer', raftDriver.transfer(successor))
  }

  #isFast(voter: MemberId): boolean {
    const { failureDetector } = this.#options
    const delayMs = failureDetector.lastHeartbeat(voter)?.delayMs ?? 0
    return failureDetector.alive(voter) && !failureDetector.isSlow(voter) && delayMs < slowDelayMsMin
  }

  #changeVoters(raftDriver: RaftDriver): void {
    const { members, nodeConfig, selfId, logger } = this.#options
    if (this.#isChanging || raftDriver.raft.pendingConfigIndex > 0 || members.list().length === 0) return
    if (this.#options.clock.monotonicMs() < this.#graceUntilMs) return
    const decision = nextVoterChange({
      members: this.#candidates(raftDriver),
      config: raftDriver.config,
      replaceVoterAfterMs: nodeConfig.replaceVoterAfterMs,
      quietForMs: this.#options.clock.monotonicMs() - this.#membersChangedAtMs,
      self: selfId,
    })
    if (decision.kind === 'none') return
    if (decision.kind === 'primary-transfer')
      return this.#change('primary-transfer', raftDriver.transfer(decision.to))
    const { voters, learners } = decision.config
    logger.info({ voters: this.#names(voters), learners: this.#names(learners) }, 'changing the voters')
    this.#change('change', raftDriver.changeConfig(decision.config))
  }

  #names(ids: readonly MemberId[]): string[] {
    return ids.map((id) => this.#options.members.get(id)?.node ?? id)
  }

  #candidates(raftDriver: RaftDriver) {
    const { members, failureDetector, selfId } = this.#options
    const progress = raftDriver.raft.progress()
    return members.list().map(({ id, zone, eligible }) => {
      const alive = failureDetector.alive(id)
      const deadForMs = alive ? 0 : (this.#deadForMs.get(id) ?? 0)
      const caughtUp = id === selfId || (progress.get(id)?.caughtUp ?? false)
      return { id, zone, eligible, alive, caughtUp, deadForMs }
    })
  }

  #change(what: string, work: Promise<unknown>): void {
    this.#isChanging = true
    work
      .catch((error: unknown) => {
        rethrowUnexpected(error)
        this.#options.logger.debug({ what, reason: error.message }, 'could not change the voters; retrying')
      })
      .finally(() => {
        this.#isChanging = false
      })
  }

  /**
   * Sends a full snapshot to a voter or learner that can't catch up from the log. One transfer at a time per
   * member.
   */
  #sendSnapshot(to: MemberId): void {
    const raftDriver = this.#options.raftDriver
    if (this.#sending.has(to)) return
    this.#sending.add(to)
    this.#options.snapshots.send(to).then(
      (index) => {
        this.#sending.delete(to)
        raftDriver.input({ kind: 'snapshot-sent', to, ok: true, index })
      },
      (error: unknown) => {
        // `conflict` is harmless: the member's catalog became newer than the snapshot during the transfer, so
        // the member waits for a newer snapshot.
        const level = isSoukError(error) && error.code === 'conflict' ? 'info' : 'warn'
        this.#options.logger[level]({ to, reason: String(error) }, 'a snapshot transfer failed; retrying')
        this.#options.clock.timer(snapshotRetryDelayMs, () => {
          this.#sending.delete(to)
          raftDriver.input({ kind: 'snapshot-sent', to, ok: false, index: 0 })
        })
      },
    )
  }

  async #handleSnapshotRequest(from: MemberId): Promise<Record<string, never>> {
    const { config } = this.#options.raftDriver
    if (!this.#options.raftDriver.isPrimary()) throw noPrimary('only the primary sends full snapshots')
    if (!config.voters.includes(from) && !config.learners.includes(from))
      throw forbidden('only voters and learners get full snapshots')
    this.#sendSnapshot(from)
    return {}
  }
}
