/**
 * Masks partial network partitions: detects that the direct link to a member has failed, and keeps a circuit through a third member
 * open until the link is back (Alfatafta et al., "Toward a Generic Fault Tolerance Technique for Partial Network Partitioning", 2020).
 */
import type { CancelTimer } from '../../kit/clock.ts'
import type { MemberId } from '../../kit/ids.ts'
import { untilBeatMs } from '../../kit/waits.ts'
import type { RelayFrame } from '../frames.ts'
import { relayProtocol } from '../hello.ts'
import type { Link } from '../link.ts'
import type { PeerConnection } from '../peer-connection.ts'
import type { PeerTable } from '../peer-table.ts'
import { Circuits } from './circuits.ts'
import type { Circuit } from './circuits.ts'

/** Silence is counted in ticks, not in time, so a pause of this process does not count against its peers. */
const tickMs = 500
/** Above this many members, ticks slow down as heartbeats do. Otherwise every idle link would be pinged between two heartbeats. */
const membersAtFullRate = 10
/** Longer than the time between two heartbeats. */
const pingAfterTicks = 3
/** Short enough that an order finds the new route within the default `--order-wait`. */
const failAfterTicks = 5
/** A circuit outlives the return of the direct link by this much, so that requests in flight get their responses. */
const lingerTicks = 4

/** The state of the direct link to one member. */
type Route = {
  /** Consecutive ticks in which the link was down. `failAfterTicks` or more: it has failed. */
  downTicks: number
  upTicks: number
  /** The members that this member reports as not directly reachable. */
  unreachable: readonly MemberId[]
  /** Circuits opened so far. Each attempt takes the next relay. */
  attempts: number
}

/** Chooses between the direct link and a relay for each member. */
export class Router {
  readonly #table: PeerTable
  readonly #circuits: Circuits
  #routes = new Map<MemberId, Route>()
  #cancelTick: CancelTimer = () => undefined

  constructor(selfId: MemberId, table: PeerTable) {
    this.#table = table
    this.#circuits = new Circuits({
      selfId,
      table,
      isMember: (peer) => this.#routes.has(peer),
      isLinkUp: (peer) =>
        table.directConnections(peer).some(({ open, silentTicks }) => open && silentTicks < failAfterTicks),
    })
  }

  start(): void {
    const { clock } = this.#table
    const intervalMs = tickMs * Math.max(1, (this.#routes.size + 1) / membersAtFullRate)
    this.#cancelTick = clock.timer(untilBeatMs(clock, intervalMs), () => {
      this.start()
      this.#tick()
    })
  }

  stop(): void {
    this.#cancelTick()
  }

  /** Replaces the list of the other members. */
  setMembers(members: readonly MemberId[]): void {
    const create = (): Route => ({ downTicks: 0, upTicks: 0, unreachable: [], attempts: 0 })
    this.#routes = new Map(members.map((id) => [id, this.#routes.get(id) ?? create()]))
  }

  /** Returns the members to which the direct link has failed, whether they are dead, relayed or cut off. */
  unreachable(): MemberId[] {
    return [...this.#routes].filter(([, { downTicks }]) => downTicks >= failAfterTicks).map(([id]) => id)
  }

  /** Records which members `member` does not reach directly. It is not asked to relay to them. */
  setUnreachableFrom(member: MemberId, unreachable: readonly MemberId[]): void {
    const route = this.#routes.get(member)
    if (route !== undefined) route.unreachable = unreachable
  }

  /** Handles a relay frame that arrived on a direct connection. */
  receive(link: Link, frame: RelayFrame): void {
    this.#circuits.receive(link, frame)
  }

  #tick(): void {
    for (const [peer, route] of this.#routes) this.#checkLink(peer, route)
    const circuits = this.#circuits.list()
    for (const circuit of circuits) this.#checkCircuit(circuit)
    for (const [peer, route] of this.#routes) {
      if (route.downTicks < failAfterTicks) continue
      if (!circuits.some(({ connection }) => connection.peer === peer)) this.#openCircuit(peer, route)
    }
  }

  #checkLink(peer: MemberId, route: Route): void {
    const direct = this.#table.directConnections(peer).filter(({ open }) => open)
    const isUp = direct.map((connection) => pollLiveness(connection)).includes(true)
    // A link that was up has failed at once. A new member gets the time to connect.
    route.downTicks = isUp ? 0 : route.upTicks > 0 ? failAfterTicks : route.downTicks + 1
    route.upTicks = isUp ? route.upTicks + 1 : 0
  }

  #checkCircuit({ connection, relay, isOutbound }: Circuit): void {
    const { peer } = connection
    if (!pollLiveness(connection) || !this.#canRelay(relay)) return connection.close('the route has failed')
    const upTicks = this.#routes.get(peer)?.upTicks ?? 0
    // The end that did not hear its peer decides, because the link may have failed in one direction only.
    if (isOutbound && upTicks >= lingerTicks) return connection.close('the direct link is back')
    if (!connection.open || upTicks > 0) return
    // The peer responds, so its silent connections are broken. Closing them fails their requests and starts the redials.
    for (const direct of this.#table.directConnections(peer))
      if (direct.open) direct.close('the peer responds only through a relay')
  }

  #canRelay(member: MemberId): boolean {
    return (this.#routes.get(member)?.upTicks ?? 0) > 0 && this.#table.relayLink(member, 'main') !== null
  }

  #openCircuit(peer: MemberId, route: Route): void {
    const relays = [...this.#routes].filter(
      ([id, { unreachable }]) => this.#canRelay(id) && !unreachable.includes(peer),
    )
    const [relay] = relays[route.attempts % Math.max(1, relays.length)] ?? []
    // A refused handshake would be refused through a relay too.
    if (relay === undefined || this.#table.refusals().has(peer)) return
    route.attempts += 1
    this.#circuits.open(peer, relay)
  }
}

/** Counts one tick of silence, pings the peer when that is due, and returns whether the connection still counts as alive. */
function pollLiveness(connection: PeerConnection): boolean {
  const link = connection.links.get('main')
  // An earlier release does not respond to pings.
  if (connection.relay === null && (link?.protocol ?? 0) < relayProtocol) return true
  connection.silentTicks += 1
  if (connection.open && connection.silentTicks >= pingAfterTicks) link?.send({ kind: 'ping' })
  return connection.silentTicks < failAfterTicks
}
