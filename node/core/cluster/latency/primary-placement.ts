import type { DrainTracker } from '#node/core/cluster/draining.ts'
import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { MemberRecord } from '#node/core/cluster/member.ts'
import type { Members } from '#node/core/cluster/members.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import { quorumSize } from '#node/core/raft/quorum.ts'
import type { Environment } from '#util/environment.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { MemberId, Term } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import type { RoundTrips } from './round-trips.ts'

const checkIntervalMs = 10_000
/** The primary role moves only after every check for this long has found a better voter for it. */
const patienceMs = 300_000
/**
 * The primary role moves only if that shortens the average user's wait by both this fraction and this many
 * milliseconds. Otherwise the role could alternate between two similar zones.
 */
const gainMin = { share: 0.25, ms: 15 }
/**
 * If any voter's CPU load reaches this percentage, the primary role is not moved for latency. Round trips to
 * that voter then measure its queue more than its distance.
 */
const saturatedPercent = 90

type PrimaryPlacementOptions = Environment & {
  draining: DrainTracker
  failureDetector: FailureDetector
  members: Members
  raftDriver: RaftDriver
  roundTrips: RoundTrips
}

/**
 * Moves the primary role to the voter that the operator prefers, or else to the voter at which the average
 * user waits least for a commit.
 */
export class PrimaryPlacement {
  readonly #options: PrimaryPlacementOptions
  /** The monotonic time since which every check has found a better voter for the primary role, or null. */
  #betterSinceMs: number | null = null
  /**
   * The last term in which this node handed the primary role to a voter that is nearer to the users, or 0.
   */
  movedTerm: Term = 0

  constructor(options: PrimaryPlacementOptions) {
    this.#options = options
    options.failureDetector.report(() => {
      const distances = options.roundTrips.listDistances()
      return distances.length === 0 ? {} : { distances }
    })
  }

  start(): void {
    every(this.#options.clock, checkIntervalMs, () => this.#check())
  }

  #check(): void {
    const { clock, logger, raftDriver, selfId } = this.#options
    const best = raftDriver.raft.role === 'primary' ? this.#findBest() : undefined
    if (best === undefined || best.id === selfId) return void (this.#betterSinceMs = null)
    this.#betterSinceMs ??= clock.monotonicMs()
    if (clock.monotonicMs() - this.#betterSinceMs < patienceMs) return
    if (raftDriver.raft.progress().get(best.id)?.caughtUp !== true) return
    this.#betterSinceMs = null
    if (best.preferred !== true) this.movedTerm = raftDriver.raft.term
    logger.info(
      { to: best.node },
      'transferring the primary role to the preferred voter, or to one nearer to the users',
    )
    raftDriver.transfer(best.id).catch(ignoreExpected)
  }

  /** Returns the voter that should be primary, or undefined if none is clearly better than this node. */
  #findBest(): MemberRecord | undefined {
    const { draining, failureDetector, members, raftDriver, selfId } = this.#options
    const voters = raftDriver.config.voters
      .flatMap((id) => members.get(id) ?? [])
      .filter(({ id }) => failureDetector.alive(id) && !failureDetector.isSlow(id))
    const self = members.get(selfId)
    if (self === null || voters.length < quorumSize(raftDriver.config.voters.length)) return undefined
    const candidates = voters.filter(({ id, eligible }) => eligible && draining.acceptsUsers(id))
    const chosen = candidates.find(({ preferred }) => preferred)
    if (chosen !== undefined) return chosen
    if (voters.some(({ id }) => (failureDetector.lastHeartbeat(id)?.loadPercent ?? 0) >= saturatedPercent))
      return undefined
    const ownMs = this.#estimateWaitMs(self, voters)
    const [best] = candidates
      .map((member) => ({ member, waitMs: this.#estimateWaitMs(member, voters) }))
      .filter(({ waitMs }) => ownMs - waitMs >= Math.max(gainMin.ms, gainMin.share * ownMs))
      .sort((one, other) => one.waitMs - other.waitMs)
    return best?.member
  }

  /**
   * Estimates how long the average user would wait for a commit if `primary` had the primary role: the round
   * trip from the user's node to `primary`, plus the round trip from `primary` to a majority of the voters.
   * Nodes are weighted by the users that they store, not by their active users, so that a region's quiet
   * night does not move the role.
   */
  #estimateWaitMs(primary: MemberRecord, voters: readonly MemberRecord[]): number {
    const { failureDetector, members, raftDriver } = this.#options
    const toVotersMs = voters.map((voter) => this.#readDistanceMs(primary.id, voter))
    const quorum = quorumSize(raftDriver.config.voters.length)
    let users = 0
    let totalMs = 0
    for (const { id, capacity } of members.list()) {
      if (capacity === 0 || !failureDetector.alive(id)) continue
      const count = 1 + (failureDetector.lastHeartbeat(id)?.users ?? 0)
      users += count
      totalMs += count * this.#readDistanceMs(id, primary)
    }
    return totalMs / Math.max(1, users) + toVotersMs.sort((one, other) => one - other)[quorum - 1]!
  }

  #readDistanceMs(from: MemberId, to: MemberRecord): number {
    const distances = this.#options.failureDetector.lastHeartbeat(from)?.distances
    return distances?.find(({ zone }) => zone === to.zone)?.ms ?? 0
  }
}
