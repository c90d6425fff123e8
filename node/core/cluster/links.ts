import type { Transport } from '#node/core/network/port.ts'
import type { Environment } from '#util/environment.ts'
import type { MemberId } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import type { DrainTracker } from './draining.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { Members } from './members.ts'
import type { PrimaryTracker } from './primary-tracker.ts'
import type { Readiness } from './readiness.ts'

const pollIntervalMs = 1_000
/**
 * A node stops serving users after this many consecutive checks, one per second, find no route to the
 * primary. The limit leaves time to find a route through another member, or to detect that the primary is
 * dead.
 */
const noRoutePollsMax = 6
/**
 * A link between two members is reported as cut once it has been down for this many consecutive checks, one
 * per second. The wait avoids false reports after a stall or partition, when some links reconnect before
 * others.
 */
const cutPollsMin = 5

/** The names of the two members at the ends of a link. */
type Ends = readonly [string, string]

type LinkMonitorOptions = Environment & {
  draining: DrainTracker
  failureDetector: FailureDetector
  members: Members
  primaryTracker: PrimaryTracker
  readiness: Readiness
  transport: Transport
}

/**
 * Exchanges link states in heartbeats, and takes this node out of service while it has no route to the
 * primary.
 */
export class LinkMonitor {
  readonly #options: LinkMonitorOptions
  #noRoutePolls = 0
  /** For each link that both ends report as failed, the number of consecutive polls with that report. */
  #failedPolls = new Map<string, number>()

  constructor(options: LinkMonitorOptions) {
    this.#options = options
    const { transport, failureDetector, readiness, draining } = options
    failureDetector.report(() => {
      const unreachable = transport.routing.unreachable()
      return unreachable.length === 0 ? {} : { unreachable }
    })
    failureDetector.received.on(({ unreachable = [] }, from) =>
      transport.routing.setUnreachableFrom(from, unreachable),
    )
    readiness.add(() =>
      this.#isCutOff() ? 'has no route to the primary, neither directly nor through another member' : null,
    )
    readiness.add(() => this.explainIsolation())
    draining.addReason(() => (this.#isCutOff() ? 'no-route' : null))
  }

  start(): void {
    every(this.#options.clock, pollIntervalMs, () => {
      this.#pollRoute()
      this.#pollLinks()
    })
  }

  /** Returns the links between live members that both ends have reported as failed for about five seconds. */
  cutLinks(): Ends[] {
    return this.#failedLinks().filter((ends) => (this.#failedPolls.get(ends.join()) ?? 0) >= cutPollsMin)
  }

  /**
   * Returns whether `member`, which may be this node, is cut off from a primary by a black hole: a link that
   * drops full-size packets but passes small ones. Both ends see the same symptom, so the side that has no
   * primary is blamed.
   */
  isBehindBlackHole(member: MemberId): boolean {
    const { failureDetector, members, primaryTracker, selfId, transport } = this.#options
    const hasPrimary = (id: MemberId) =>
      failureDetector.alive(id) ? undefined : transport.routing.findBlackHole(id)?.hasPrimary
    if (primaryTracker.primary() !== null) return hasPrimary(member) === false
    return member === selfId && members.list().some(({ id }) => hasPrimary(id) === true)
  }

  /** Returns why this node reaches no primary if its own network is to blame, otherwise null. */
  explainIsolation(): string | null {
    const { nodeConfig, selfId } = this.#options
    return this.isBehindBlackHole(selfId) ? `the network of ${nodeConfig.node} drops full-size packets` : null
  }

  #pollLinks(): void {
    const keys = this.#failedLinks().map((ends) => ends.join())
    this.#failedPolls = new Map(keys.map((key) => [key, (this.#failedPolls.get(key) ?? 0) + 1]))
  }

  #failedLinks(): Ends[] {
    const { members, failureDetector } = this.#options
    const reported = (member: MemberId): readonly MemberId[] =>
      (failureDetector.alive(member) ? failureDetector.lastHeartbeat(member)?.unreachable : undefined) ?? []
    return members.list().flatMap(({ id, node }) =>
      reported(id).flatMap((otherId): Ends[] => {
        const other = members.get(otherId)
        return other !== null && id < otherId && reported(otherId).includes(id) ? [[node, other.node]] : []
      }),
    )
  }

  #isCutOff(): boolean {
    return this.#noRoutePolls >= noRoutePollsMax
  }

  /**
   * Counts the consecutive checks in which this node knows from gossip who the primary is, but can't reach
   * it. A check in which no primary is known resets the count, because the other nodes may then be no better
   * able to serve users.
   */
  #pollRoute(): void {
    const { selfId, primaryTracker, transport } = this.#options
    const primary = primaryTracker.primary()?.id ?? selfId
    const hasRoute = primary === selfId || transport.connected().some(({ id }) => id === primary)
    this.#noRoutePolls = hasRoute ? 0 : this.#noRoutePolls + 1
  }
}
