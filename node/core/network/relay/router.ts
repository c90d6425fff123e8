/**
 * Masks partial network partitions: detects that the direct link to a member has failed, and keeps a circuit
 * through a third member open until the link is back (Alfatafta et al., "Toward a Generic Fault Tolerance
 * Technique for Partial Network Partitioning", 2020).
 */

import type { RelayFrame } from '#node/core/network/frames.ts'
import type { Hello } from '#node/core/network/handshake.ts'
import type { Link } from '#node/core/network/link.ts'
import { pingAfterTicks, type PeerConnection } from '#node/core/network/peer-connection.ts'
import type { PeerTable } from '#node/core/network/peer-table.ts'
import type { CancelTimer } from '#util/clock.ts'
import type { MemberId } from '#util/ids.ts'
import { alignedDelayMs } from '#util/timing.ts'
import { Circuits, type Circuit } from './circuits.ts'

/**
 * The interval between liveness checks of all links. Idle time is counted in these ticks, not in wall time,
 * so that a stall of this process is not blamed on its peers.
 */
const tickMs = 500
/**
 * With more members than this, the interval between link checks grows in proportion to the cluster size. The
 * heartbeat interval grows too, so an unchanged check would mistake healthy links for idle ones and ping
 * them.
 */
const membersAtFullRate = 10
/**
 * If this node has several connections to a peer, it sends a keepalive on all but the newest, once per this
 * many checks. That matches the heartbeat interval.
 */
const keepaliveTicks = 2
/**
 * A link counts as failed after this many checks without data. The number is low enough that a shopper's
 * write can still be sent through a relay before it times out.
 */
const failAfterTicks = 5
/**
 * How long a relayed connection stays open after the direct link recovers, so that in-flight requests can
 * finish.
 */
const lingerTicks = 4

/** The state of the direct link to one member. */
type Route = {
  /** Consecutive ticks for which the link was down. It counts as failed from `failAfterTicks` on. */
  downTicks: number
  upTicks: number
  /** The members that this member reports as not directly reachable. */
  unreachable: readonly MemberId[]
  /** The number of relayed connections to this member opened so far, used to rotate through the relays. */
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
        table.directConnections(peer).some(({ open, idleTicks }) => open && idleTicks < failAfterTicks),
    })
  }

  start(): void {
    const { clock } = this.#table
    const intervalMs = tickMs * Math.max(1, (this.#routes.size + 1) / membersAtFullRate)
    this.#cancelTick = clock.timer(alignedDelayMs(clock, intervalMs), () => {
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
    // A removed member relays nothing, not even the other end's notice that it has closed a connection. Until
    // the next check of the links, a primary would count that end toward its lease, and miss its election.
    for (const { connection, relay } of this.#circuits.list())
      if (!this.#routes.has(relay)) connection.close('the relay was removed')
  }

  /** Returns the members to which the direct link has failed, whether they are dead, relayed or cut off. */
  unreachable(): MemberId[] {
    return [...this.#routes].filter(([, { downTicks }]) => downTicks >= failAfterTicks).map(([id]) => id)
  }

  findBlackHole(member: MemberId): Hello | null {
    return this.#table.blackHoles.find(member)
  }

  /** Records which members `member` can't reach directly, so that it is not chosen as a relay to them. */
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
    // Count the consecutive checks for which the link is down. A link that was up until now counts as failed
    // at once. A link that has never been up gets `failAfterTicks` checks to connect.
    route.downTicks = isUp ? 0 : route.upTicks > 0 ? failAfterTicks : route.downTicks + 1
    route.upTicks = isUp ? route.upTicks + 1 : 0
    // Send keepalives on the older connections to this peer. This node sends its traffic only on the newest
    // connection, but the peer may be using an older one. Without keepalives, the peer would receive nothing
    // there and would have to send a ping, which could be stuck behind the peer's own data.
    if (route.upTicks % keepaliveTicks === 0)
      for (const { links } of direct.slice(0, -1)) links.get('main')?.send({ kind: 'pong' })
  }

  #checkCircuit({ connection, relay, isOutbound }: Circuit): void {
    const { peer } = connection
    if (!pollLiveness(connection) || !this.#canRelay(relay)) return connection.close('the route has failed')
    const upTicks = this.#routes.get(peer)?.upTicks ?? 0
    // Only the opener closes a relayed connection, because the direct link may have recovered in one
    // direction only.
    if (isOutbound && upTicks >= lingerTicks) return connection.close('the direct link is back')
    if (!connection.open || upTicks > 0) return
    // The peer responds via the relay, so the direct connections are dead. Closing them triggers a reconnect.
    for (const direct of this.#table.directConnections(peer))
      if (direct.open) direct.close('the peer responds only through a relay')
  }

  #canRelay(member: MemberId): boolean {
    return (this.#routes.get(member)?.upTicks ?? 0) > 0 && this.#table.directLink(member, 'main') !== null
  }

  #openCircuit(peer: MemberId, route: Route): void {
    const relays = [...this.#routes].filter(
      ([id, { unreachable }]) => this.#canRelay(id) && !unreachable.includes(peer),
    )
    const [relay] = relays[route.attempts % Math.max(1, relays.length)] ?? []
    // Don't open a relayed connection to a peer whose handshake was rejected, because it would be rejected
    // again.
    if (relay === undefined || this.#table.refusals().has(peer)) return
    route.attempts += 1
    this.#circuits.open(peer, relay)
  }
}

/**
 * Runs one liveness check: increments `idleTicks`, pings if due, and returns whether the connection is alive.
 */
function pollLiveness(connection: PeerConnection): boolean {
  const link = connection.links.get('main')
  // A direct connection is not checked until the peer has proved the cluster secret. The handshake timeout
  // covers that.
  if (connection.relay === null && link?.hasProof !== true) return true
  connection.idleTicks += 1
  if (connection.open && connection.idleTicks >= pingAfterTicks) link?.send({ kind: 'ping' })
  return connection.idleTicks < failAfterTicks
}
