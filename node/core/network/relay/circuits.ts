/**
 * Circuits: connections between two members that a third member relays. Both ends run the ordinary handshake
 * over a circuit, so it is one more connection in the peer table. The relay keeps no state.
 */

import { parseFrameValue, type Frame, type RelayFrame } from '#node/core/network/frames.ts'
import type { Link } from '#node/core/network/link.ts'
import type { PeerConnection } from '#node/core/network/peer-connection.ts'
import type { PeerTable } from '#node/core/network/peer-table.ts'
import type { Pipe, PipeResult } from '#node/core/network/pipe.ts'
import { lanes, type Lane } from '#node/core/network/port.ts'
import type { MemberId } from '#util/ids.ts'

/** One end of a circuit: a connection between two members that a third member relays. */
export type Circuit = {
  /** Unique in the cluster. It begins with the id of the member that opened the circuit. */
  readonly id: string
  readonly relay: MemberId
  /** Whether this node opened the circuit. */
  readonly isOutbound: boolean
  readonly connection: PeerConnection
}

type CircuitsOptions = {
  readonly selfId: MemberId
  readonly table: PeerTable
  /** Whether the peer is another member. Knowing the cluster secret is not enough to relay or be relayed. */
  readonly isMember: (peer: MemberId) => boolean
  /** Whether the direct link to the peer works at this moment. */
  readonly isLinkUp: (peer: MemberId) => boolean
}

/**
 * Opens and accepts this node's circuits (connections relayed by a third member), and relays those of other
 * members.
 */
export class Circuits {
  readonly #options: CircuitsOptions
  readonly #circuits = new Map<string, Circuit>()
  #openedCount = 0

  constructor(options: CircuitsOptions) {
    this.#options = options
  }

  /** Returns the circuits that end at this node, including those that are still in the handshake. */
  list(): Circuit[] {
    return [...this.#circuits.values()]
  }

  /**
   * Opens a connection to `peer` that is relayed by member `relay`. It closes if `relay` can't reach `peer`.
   */
  open(peer: MemberId, relay: MemberId): void {
    const { selfId, table } = this.#options
    this.#openedCount += 1
    const id = `${selfId} ${table.localHello?.incarnation} ${this.#openedCount}`
    this.#add(peer, { id, relay, isOutbound: true })
  }

  /** Handles a relay frame that arrived on a direct connection. */
  receive(link: Link, frame: RelayFrame): void {
    const { selfId, isMember } = this.#options
    const isAllowed = isMember(link.peer) && isMember(frame.from)
    if (frame.to === selfId) {
      if (!isAllowed || !this.#deliver(link, frame)) this.#reset(link, frame)
    } else if (frame.from === link.peer) {
      // Forward only frames that come directly from their author. This authenticates the sender and allows
      // only one relay.
      if (!isAllowed || !isMember(frame.to) || !this.#forward(link.lane, frame)) this.#reset(link, frame)
    }
  }

  /** Forwards a frame. Returns false if there is no direct link to the destination. */
  #forward(lane: Lane, frame: RelayFrame): boolean {
    const { table } = this.#options
    const { from, to } = frame
    const result = table.directLink(to, lane)?.send(frame)
    if (result === undefined || result === 'closed') return false
    if (result !== 'queued')
      table.throttled.log('warn', { from, to, result }, 'a relayed frame was dropped', to)
    return true
  }

  /**
   * Delivers a frame to the relayed connection that it names. Returns false if there is no such connection.
   */
  #deliver(link: Link, { from, circuit: id, payload }: RelayFrame): boolean {
    const parsed = payload === null ? null : parseFrameValue(payload)
    const isProof = parsed?.ok === true && parsed.frame.kind === 'proof'
    const isOpening = isProof && id.startsWith(`${from} `)
    const circuit = this.#circuits.get(id) ?? (isOpening ? this.#accept(from, id, link.peer) : undefined)
    if (circuit?.connection.peer !== from || circuit.relay !== link.peer) return false
    if (parsed === null) this.#remove(id)
    // If the direct link has recovered while this relayed connection is still in its handshake, close the
    // relayed connection now. If it were allowed to open, requests would be sent over it, and closing it
    // later would fail them.
    else if (circuit.isOutbound && isProof && this.#options.isLinkUp(from)) this.#close(id)
    else {
      circuit.connection.markActive()
      circuit.connection.links.get(link.lane)?.receive(parsed)
    }
    return true
  }

  /**
   * Tells a frame's sender that the relayed connection is closed, unless the frame itself says so (null
   * payload).
   */
  #reset(link: Link, { from, to, circuit, payload }: RelayFrame): void {
    if (payload !== null) link.send({ kind: 'relay', from: to, to: from, circuit, payload: null })
  }

  /** Accepts a relayed connection that `peer` opened, and closes any that `peer` opened earlier. */
  #accept(peer: MemberId, id: string, relay: MemberId): Circuit {
    for (const { connection, isOutbound } of this.list())
      if (connection.peer === peer && !isOutbound) connection.close('the peer opened another circuit')
    return this.#add(peer, { id, relay, isOutbound: false })
  }

  #add(peer: MemberId, route: Omit<Circuit, 'connection'>): Circuit {
    const { table } = this.#options
    const connection = table.addConnection(peer, () => this.#close(route.id), route.relay)
    const circuit = { ...route, connection }
    this.#circuits.set(route.id, circuit)
    for (const lane of lanes) table.addLink(connection, lane, this.#createPipe(circuit, lane))
    return circuit
  }

  #createPipe(circuit: Circuit, lane: Lane): Pipe {
    return {
      send: (frame) => this.#send(circuit, lane, frame),
      flush: () => this.#options.table.directLink(circuit.relay, lane)?.flush(),
      // Does nothing: a relayed connection has no frame size limit of its own. The connection to the relay
      // has one.
      trusted: () => undefined,
      close: () => this.#close(circuit.id),
    }
  }

  #send({ id, relay, connection }: Circuit, lane: Lane, payload: Frame | null): PipeResult {
    const { selfId, table } = this.#options
    const link = this.#circuits.has(id) ? table.directLink(relay, lane) : null
    return link?.send({ kind: 'relay', from: selfId, to: connection.peer, circuit: id, payload }) ?? 'closed'
  }

  #close(id: string): void {
    const circuit = this.#circuits.get(id)
    if (circuit !== undefined) this.#send(circuit, 'main', null)
    this.#remove(id)
  }

  #remove(id: string): void {
    const { table } = this.#options
    const circuit = this.#circuits.get(id)
    if (circuit === undefined) return
    this.#circuits.delete(id)
    // Remove the connection later, because the caller may be iterating over the table's connections.
    table.clock.defer(() => table.removeConnection(circuit.connection))
  }
}
