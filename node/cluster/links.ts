/** Tracks which links between members are cut, and takes this node out of service while it has no route to the primary. */
import type { Environment } from '../kit/environment.ts'
import type { MemberId } from '../kit/ids.ts'
import { every } from '../kit/waits.ts'
import type { Transport } from '../network/port.ts'
import type { Draining } from './draining.ts'
import type { Members } from './members.ts'
import type { Presence } from './presence.ts'
import type { Voting } from './primary.ts'
import type { Readiness } from './readiness.ts'

const pollIntervalMs = 1_000
/** Longer than it takes to find a relay, and than a dead primary stays known. */
const noRoutePollsMax = 6
/** Longer than the redials take after a pause or a partition, when a member is back with some peers before the others. */
const cutPollsMin = 5

/** The names of the two members at the ends of a link. */
type Ends = readonly [string, string]

type LinkMonitorOptions = Environment & {
  readonly transport: Pick<Transport, 'connected' | 'routing'>
  readonly members: Pick<Members, 'get' | 'list'>
  readonly presence: Pick<Presence, 'alive' | 'heard' | 'lastSaid' | 'says'>
  readonly voting: Pick<Voting, 'primary'>
  readonly readiness: Pick<Readiness, 'add'>
  readonly draining: Pick<Draining, 'because'>
}

/** Exchanges the state of direct links in heartbeats. */
export class LinkMonitor {
  readonly #options: LinkMonitorOptions
  #noRoutePolls = 0
  /** For each link that both ends report as failed, the consecutive polls in which they did. */
  #failedPolls = new Map<string, number>()

  constructor(options: LinkMonitorOptions) {
    this.#options = options
    const { transport, presence, readiness, draining } = options
    presence.says(() => {
      const unreachable = transport.routing.unreachable()
      return unreachable.length === 0 ? {} : { unreachable }
    })
    presence.heard.on(({ unreachable = [] }, from) => transport.routing.setUnreachableFrom(from, unreachable))
    readiness.add(() =>
      this.#isCutOff() ? 'has no route to the primary, neither directly nor through another member' : null,
    )
    draining.because(() => (this.#isCutOff() ? 'no-route' : null))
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

  #pollLinks(): void {
    const keys = this.#failedLinks().map((ends) => ends.join())
    this.#failedPolls = new Map(keys.map((key) => [key, (this.#failedPolls.get(key) ?? 0) + 1]))
  }

  #failedLinks(): Ends[] {
    const { members, presence } = this.#options
    const reported = (member: MemberId): readonly MemberId[] =>
      (presence.alive(member) ? presence.lastSaid(member)?.unreachable : undefined) ?? []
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
   * Gossip crosses any number of members, so a node may know of a primary that it has no route to. Other nodes then serve better.
   * A node that knows of no primary stays in service, because no node may be better off (P8).
   */
  #pollRoute(): void {
    const { selfId, voting, transport } = this.#options
    const primary = voting.primary()?.id ?? selfId
    const hasRoute = primary === selfId || transport.connected().some(({ id }) => id === primary)
    this.#noRoutePolls = hasRoute ? 0 : this.#noRoutePolls + 1
  }
}
