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
/** Another voter must be better in every check for this long. */
const patienceMs = 300_000
/** A move must save this share of the wait and this much time, so that two similar zones never alternate. */
const gainMin = { share: 0.25, ms: 15 }
/** From this load on, a round trip to a voter says more about its queue than about its distance. */
const saturatedPercent = 90

type PrimaryPlacementOptions = Environment & {
  draining: DrainTracker
  failureDetector: FailureDetector
  members: Members
  raftDriver: RaftDriver
  roundTrips: RoundTrips
}

/** Moves the primary role to the voter that the operator has chosen, or else to where users wait least. */
export class PrimaryPlacement {
  readonly #options: PrimaryPlacementOptions
  /** The monotonic time since which another voter is better, or null. */
  #betterSinceMs: number | null = null
  /** The last term in which this node has given its role to a nearer voter, or 0. */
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
    logger.info({ to: best.node }, 'transferring the primary role to a better place')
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
   * Returns how long the average user would wait for a commit at `primary`: the round trip to it, and its
   * round trip to a majority. Stored users count, not active ones, so that a quiet night moves nothing.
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
