import { fullPacketPadding, parseFrame, frameSizeBytesMax, type Frame } from '#node/core/network/frames.ts'
import type { PeerConnection } from '#node/core/network/peer-connection.ts'
import type { PeerTable } from '#node/core/network/peer-table.ts'
import type { Pipe, PipeResult } from '#node/core/network/pipe.ts'
import type { Lane } from '#node/core/network/port.ts'
import type { MemberId } from '#util/ids.ts'
import type { SeededRandom } from './random.ts'
import type { Scheduler, SimClock } from './scheduler.ts'

/**
 * The retransmission interval of handshake frames during a cut. Other frames are dropped, which the protocols
 * must tolerate.
 */
const retransmitMs = 200
/** The send buffer limit, as in production, so that a slow peer cannot exhaust the sender's memory. */
const inFlightBytesMax = 16 * 1024 * 1024

/** How long the path monitor takes to close a stalled connection to a member that accepts new ones. */
const stalledCloseMs = 3_000
/** The receiver gets a large frame in parts of this size, which are Noise's messages. */
const partSizeBytes = 64 * 1024
const retransmissionsMax = 4

/** The latency and failure rates of the network. */
export type NetworkSettings = {
  /** The one-way latency is uniform between the minimum and the maximum. */
  delayMinMs: number
  delayMaxMs: number
  /** The probability that a Raft message or a gossip hop is lost. */
  loss: number
  /** The probability that a Raft message arrives twice. */
  duplication: number
  /** The probability that a request or response is lost while the connection stays open. */
  requestLoss: number
  /** Whether Raft messages can arrive out of order. */
  reorder: boolean
}

/** What TCP makes of one direction of a bad link. */
export type LinkQuality = {
  /** The probability that a frame is retransmitted, which also delays all frames behind it. */
  readonly loss?: number
  readonly bytesPerSecond?: number
  /** A frame above this size never arrives, nor does any later one of its connection. */
  readonly frameSizeBytesMax?: number
}

/** How long until connections to a partitioned or paused peer close. libp2p's pings take 12.6 s. */
export const silentCloseMs = 12_000

/** What a wire needs from `SimNetwork`. */
export interface WireNetwork {
  readonly scheduler: Scheduler
  readonly random: SeededRandom
  readonly probeRandom: SeededRandom
  readonly nodeConfig: NetworkSettings
  congestedUntilMs: number
  delayMs(random?: SeededRandom): number
  distanceMs(from: MemberId, to: MemberId): number
  getQuality(from: MemberId, to: MemberId): LinkQuality | undefined
  isBlocked(from: MemberId, to: MemberId): boolean
  blocksRelaying(from: MemberId, to: MemberId): boolean
  isPaused(id: MemberId): boolean
  note(from: MemberId, to: MemberId, what: string, sizeBytes: number): void
  addWire(wire: SimWire): void
  removeWire(wire: SimWire): void
}

/** What a wire needs from the `SimTransport` at each of its ends. */
type WireTransport = { readonly id: MemberId; readonly clock: SimClock; readonly table: PeerTable }

type Endpoint = {
  readonly transport: WireTransport
  connection: PeerConnection | null
  closed: boolean
  /** Bytes in flight toward this endpoint. */
  inFlightBytes: number
  /** Ordered frames arrive no earlier than this time. */
  lastArrivalMs: number
  /** Until when a bad link is busy with the frames toward this endpoint. Infinity if one is stuck. */
  busyUntilMs: number
}

function createEndpoint(transport: WireTransport): Endpoint {
  return { transport, connection: null, closed: false, inFlightBytes: 0, lastArrivalMs: 0, busyUntilMs: 0 }
}

/** A simulated TCP connection between two transports, carrying both lanes. */
export class SimWire {
  readonly #network: WireNetwork
  readonly #dialer: Endpoint
  readonly #listener: Endpoint

  /**
   * Opens the connection at the listener now, and at the dialer one delay later, when `connected` is called.
   */
  constructor(
    network: WireNetwork,
    dialer: WireTransport,
    listener: WireTransport,
    connected: (connection: PeerConnection) => void,
    address: string,
  ) {
    this.#network = network
    this.#dialer = createEndpoint(dialer)
    this.#listener = createEndpoint(listener)
    network.addWire(this)
    const delayMs = network.delayMs()
    // The listener's handshake must not arrive before the dialer has the connection.
    this.#dialer.lastArrivalMs = network.scheduler.nowMs + delayMs
    network.scheduler.after(delayMs, () =>
      dialer.clock.run(() => {
        if (this.#dialer.closed) return
        connected(this.#open(this.#dialer, address))
      }),
    )
    this.#open(this.#listener, null)
  }

  joins(id: MemberId): boolean {
    return this.#dialer.transport.id === id || this.#listener.transport.id === id
  }

  /** Whether traffic is blocked in at least one direction, or an endpoint is paused. */
  isSilent(): boolean {
    const one = this.#dialer.transport.id
    const other = this.#listener.transport.id
    const network = this.#network
    const blocked = network.isBlocked(one, other) || network.isBlocked(other, one)
    return blocked || network.isPaused(one) || network.isPaused(other)
  }

  /** Closes both endpoints. */
  timeOut(): void {
    for (const side of [this.#dialer, this.#listener]) this.#close(side, 0)
  }

  /**
   * Handles a crash of one endpoint. The peer gets a reset, or times out if the machine is off or
   * unreachable.
   */
  died(id: MemberId, dark: boolean): void {
    const [mine, theirs] = this.#sides(id)
    mine.closed = true
    if (theirs.closed) this.#network.removeWire(this)
    else this.#closeRemote(mine, theirs, dark)
  }

  #sides(id: MemberId): [Endpoint, Endpoint] {
    return this.#dialer.transport.id === id ? [this.#dialer, this.#listener] : [this.#listener, this.#dialer]
  }

  #open(side: Endpoint, address: string | null): PeerConnection {
    const other = side === this.#dialer ? this.#listener : this.#dialer
    const connection = side.transport.table.addConnection(other.transport.id, () =>
      this.#closeLocally(side, other),
    )
    connection.address = address
    side.connection = connection
    for (const lane of ['main', 'bulk'] as const)
      side.transport.table.addLink(connection, lane, this.#pipe(side, other, lane))
    return connection
  }

  #pipe(from: Endpoint, to: Endpoint, lane: Lane): Pipe {
    return {
      send: (frame) => this.#send(from, to, lane, frame),
      // The simulated pipe has no write buffer.
      flush: () => undefined,
      trusted: () => undefined,
      close: () => this.#closeLocally(from, to),
    }
  }

  #send(from: Endpoint, to: Endpoint, lane: Lane, frame: Frame): PipeResult {
    if (from.closed) return 'closed'
    const text = JSON.stringify(frame)
    if (text.length > frameSizeBytesMax) return 'too-large'
    if (frame.kind === 'relay' && this.#network.blocksRelaying(frame.from, frame.to)) return 'queued'
    // A relayed frame is subject to the same faults as its payload.
    const { kind } = frame.kind === 'relay' ? ((frame.payload as Frame | null) ?? frame) : frame
    const sheddable = kind === 'raft' || kind === 'request' || kind === 'response'
    if (sheddable && to.inFlightBytes > inFlightBytesMax) return 'full'
    const { nodeConfig } = this.#network
    const random = this.#getRandom(text)
    if (kind === 'raft') {
      if (random.chance(nodeConfig.loss)) return 'queued'
      if (random.chance(nodeConfig.duplication)) this.#transmit(from, to, lane, kind, text)
    } else if (sheddable || kind === 'error') {
      if (random.chance(nodeConfig.requestLoss)) return 'queued'
    }
    this.#transmit(from, to, lane, kind, text)
    return 'queued'
  }

  #getRandom(text: string): SeededRandom {
    return text.includes(fullPacketPadding) ? this.#network.probeRandom : this.#network.random
  }

  #transmit(from: Endpoint, to: Endpoint, lane: Lane, kind: Frame['kind'], text: string): void {
    this.#occupy(from, to, lane, text.length)
    if (to.busyUntilMs === Infinity) return
    to.inFlightBytes += text.length
    this.#arrive(
      from,
      to,
      kind === 'raft' && this.#network.nodeConfig.reorder,
      () => {
        to.inFlightBytes -= text.length
        const link = to.connection?.links.get(lane)
        if (to.closed || link === undefined) return
        this.#network.note(from.transport.id, to.transport.id, kind, text.length)
        to.connection?.markActive()
        link.receive(parseFrame(text))
      },
      kind === 'proof' || kind === 'hello',
      this.#getRandom(text),
    )
  }

  /** Adds the time that a bad link takes for a frame. */
  #occupy(from: Endpoint, to: Endpoint, lane: Lane, sizeBytes: number): void {
    const { random, scheduler } = this.#network
    const quality = this.#network.getQuality(from.transport.id, to.transport.id)
    if (quality === undefined || to.busyUntilMs === Infinity) return
    const congest = (forMs: number): void => {
      this.#network.congestedUntilMs = Math.max(this.#network.congestedUntilMs, scheduler.nowMs + forMs)
    }
    const { loss = 0, bytesPerSecond = Infinity } = quality
    if (sizeBytes > (quality.frameSizeBytesMax ?? Infinity)) {
      to.busyUntilMs = Infinity
      const closeMs = to.connection?.open === true ? stalledCloseMs : 2 * stalledCloseMs
      scheduler.after(closeMs, () => this.timeOut())
      return congest(closeMs)
    }
    let losses = 0
    while (losses < retransmissionsMax && random.chance(loss)) losses += 1
    const waitMs = Math.max(to.busyUntilMs - scheduler.nowMs, retransmitMs * (2 ** losses - 1))
    const toDelayMs = (bytes: number): number => waitMs + (1_000 * bytes) / bytesPerSecond
    const receivePart = (): void => {
      to.connection?.markActive()
      to.connection?.links.get(lane)?.onPartialFrame()
    }
    for (let bytes = partSizeBytes; bytes < sizeBytes; bytes += partSizeBytes)
      scheduler.after(toDelayMs(bytes), () => to.transport.clock.run(receivePart))
    to.busyUntilMs = scheduler.nowMs + toDelayMs(sizeBytes)
    congest(toDelayMs(sizeBytes))
  }

  /**
   * Runs `callback` in the receiving node after a delay, unless the direction is cut at departure or arrival.
   */
  #arrive(
    from: Endpoint,
    to: Endpoint,
    overtakes: boolean,
    callback: () => void,
    retransmits: boolean,
    random: SeededRandom,
  ): void {
    const network = this.#network
    const { id: fromId } = from.transport
    const { id: toId, clock } = to.transport
    const cut = (): void => {
      if (!retransmits) return
      network.scheduler.after(retransmitMs, () => {
        if (!from.closed && !to.closed) this.#arrive(from, to, overtakes, callback, retransmits, random)
      })
    }
    if (network.isBlocked(fromId, toId)) return cut()
    const { nowMs } = network.scheduler
    if (to.busyUntilMs === Infinity) return
    const travelMs = network.delayMs(random) + network.distanceMs(fromId, toId)
    const atMs = Math.max(Math.max(nowMs, to.busyUntilMs) + travelMs, overtakes ? 0 : to.lastArrivalMs)
    if (!overtakes) to.lastArrivalMs = atMs
    network.scheduler.after(atMs - nowMs, () => {
      if (network.isBlocked(fromId, toId)) cut()
      else clock.run(callback)
    })
  }

  #closeLocally(mine: Endpoint, theirs: Endpoint): void {
    if (mine.closed) return
    this.#closeRemote(mine, theirs, false)
    // Deferred, because the caller may be iterating over its connections.
    this.#close(mine, 0)
  }

  #closeRemote(mine: Endpoint, theirs: Endpoint, dark: boolean): void {
    const from = mine.transport.id
    const to = theirs.transport.id
    const isResetLost = dark || this.#network.isBlocked(from, to)
    const { nowMs } = this.#network.scheduler
    // The close arrives after all earlier data. An unreachable peer notices only by timeout.
    const atMs = Math.max(theirs.lastArrivalMs, nowMs + this.#network.delayMs())
    this.#close(theirs, isResetLost ? silentCloseMs : atMs - nowMs)
  }

  #close(side: Endpoint, delayMs: number): void {
    this.#network.scheduler.after(delayMs, () =>
      side.transport.clock.run(() => {
        if (side.closed) return
        side.closed = true
        if (side.connection !== null) side.transport.table.removeConnection(side.connection)
        if (this.#dialer.closed && this.#listener.closed) this.#network.removeWire(this)
      }),
    )
  }
}
