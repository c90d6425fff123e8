import { publishOnLanes } from '#node/core/network/gossip/lanes.ts'
import { gossipSizeBytesMax, validateGossip } from '#node/core/network/gossip/topics.ts'
import type { Hello, ProofSigner } from '#node/core/network/handshake.ts'
import type { PeerRequest } from '#node/core/network/messages.ts'
import type { PeerConnection } from '#node/core/network/peer-connection.ts'
import { PeerTable } from '#node/core/network/peer-table.ts'
import type {
  GossipTraffic,
  RequestOptions,
  PeerInfo,
  ProbeResult,
  Transport,
  TransportHandlers,
} from '#node/core/network/port.ts'
import { Reconnector, type Peer } from '#node/core/network/reconnect.ts'
import { Router } from '#node/core/network/relay/router.ts'
import type { RaftMessage } from '#node/core/raft/types.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError, assert } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import type { SeededRandom } from './random.ts'
import type { SimClock } from './scheduler.ts'
import { SimWire, type WireNetwork } from './wire.ts'

const itself = 'is this node itself'
/** The production timeouts. */
const dialTimeoutMs = 3_000
const probeTimeoutMs = 500
/** The gossip fan-out when forwarding. The author sends to all of its peers. */
const forwardPeers = 2
/** The size of the deduplication cache, like gossipsub's seen cache. */
const seenMessagesMax = 20_000

/** The identity and the ports of the node that a transport belongs to. */
export type SimNodeOptions = {
  id: MemberId
  p2p: string
  clock: SimClock
  random: SeededRandom
  logger: Logger
  /** Signs handshakes with the cluster secret. By default all nodes share one key. */
  signer?: ProofSigner
}

/** What a transport needs from `SimNetwork`, besides what its wires need. */
interface TransportNetwork extends WireNetwork {
  readonly names: ReadonlyMap<string, readonly string[]>
  node(id: MemberId): SimTransport | undefined
  nodeAt(p2p: string): SimTransport | undefined
  isDark(p2p: string): boolean
  isRejected(from: MemberId, to: MemberId): boolean
  dialDelayMs(from: MemberId, to: MemberId | null): number
  onRequest(from: MemberId, to: MemberId, request: PeerRequest): void
}

/**
 * The `Transport` of a simulated node: the production peer table and reconnection logic over simulated wires.
 */
export class SimTransport implements Transport {
  readonly routing: Router
  readonly id: MemberId
  readonly p2p: string
  readonly clock: SimClock
  readonly table: PeerTable
  listening = false
  readonly #network: TransportNetwork
  readonly #redialer: Reconnector
  readonly #seen = new Set<string>()
  #sequence = 0
  #gossipSentBytes = 0
  #gossipReceivedBytes = 0

  constructor(network: TransportNetwork, options: SimNodeOptions & { signer: ProofSigner }) {
    this.#network = network
    this.id = options.id
    this.p2p = options.p2p
    this.clock = options.clock
    const { clock, logger, random, signer } = options
    this.table = new PeerTable({
      selfId: this.id,
      signer,
      clock,
      logger,
      onReady: (connection) => this.#redialer.onConnected(connection.peer),
      onGone: (peer, refused) => this.#redialer.onDisconnected(peer, refused),
      onRelay: (link, frame) => this.routing.receive(link, frame),
    })
    this.routing = new Router(this.id, this.table)
    this.#redialer = new Reconnector({
      selfId: this.id,
      clock,
      random,
      logger,
      dial: async (peer) => {
        await this.#connect(peer.p2p, peer.id, dialTimeoutMs)
      },
      hasConnection: (peer) => this.table.directConnections(peer).length > 0,
    })
  }

  async start(handlers: TransportHandlers): Promise<void> {
    this.table.start(handlers)
    this.listening = true
    this.#redialer.start()
    this.routing.start()
  }

  async stop(): Promise<void> {
    this.listening = false
    this.#redialer.stop()
    this.routing.stop()
    this.table.stop()
  }

  setPeers(peers: readonly Peer[]): void {
    this.#redialer.setPeers(peers)
    this.routing.setMembers(peers.map(({ id }) => id).filter((id) => id !== this.id))
  }

  setRemoved(removed: readonly MemberId[]): void {
    this.table.setRemoved(removed)
  }

  setHello(hello: Omit<Hello, 'knows'>): void {
    this.table.setHello(hello)
  }

  refusals(): ReadonlyMap<MemberId, SoukError> {
    return this.table.refusals()
  }

  connected(): readonly PeerInfo[] {
    return this.table.connected()
  }

  send(to: MemberId, message: RaftMessage): void {
    this.table.send(to, message)
  }

  flush(to: MemberId): void {
    this.table.flush(to)
  }

  request(to: MemberId, request: PeerRequest, options: RequestOptions): Promise<unknown> {
    this.#network.onRequest(this.id, to, request)
    return this.table.call(to, request, options)
  }

  async resolve(p2p: string): Promise<readonly string[]> {
    return this.#network.names.get(p2p) ?? [p2p]
  }

  async dial(p2p: string, timeoutMs: number): Promise<PeerInfo> {
    const known = this.table.findReadyPeer(p2p)
    if (known !== null) return known
    const connection = await this.#connect(p2p, null, timeoutMs)
    return withTimeout(this.clock, connection.handshake.promise, timeoutMs, `no hello from ${p2p}`)
  }

  async probe(p2p: string): Promise<ProbeResult> {
    const isRejected = this.#isRejected(p2p)
    const target = isRejected ? undefined : this.#network.nodeAt(p2p)
    const silent = !isRejected && (this.#network.isDark(p2p) || this.#cutOff(p2p))
    await wait(this.clock, silent ? probeTimeoutMs : this.#network.delayMs() * 2)
    if (silent) return 'unknown'
    if (target === undefined || !target.listening) return 'refused'
    return target.clock.paused ? 'unresponsive' : 'open'
  }

  publish(topic: string, message: unknown, to?: MemberId): void {
    const text = JSON.stringify(message)
    assert(
      text.length <= gossipSizeBytesMax,
      `a ${topic} message of ${text.length} bytes would vanish in gossipsub`,
    )
    if (this.table.localHello?.clusterId === null || !this.listening) return
    if (publishOnLanes(this.table, this.#redialer.disconnected, topic, message, to)) return
    this.#sequence += 1
    const messageId = `${this.id} ${this.table.localHello?.incarnation} ${this.#sequence}`
    this.#remember(messageId)
    for (const peer of this.#neighbors()) this.#gossipTo(peer.id, topic, text, messageId, this.id)
  }

  gossipTraffic(): GossipTraffic {
    return { sentBytes: this.#gossipSentBytes, receivedBytes: this.#gossipReceivedBytes }
  }

  /** Gossipsub uses direct connections only. */
  #neighbors(): PeerInfo[] {
    return this.table
      .connected()
      .filter(({ id }) => this.table.directConnections(id).some(({ open }) => open))
  }

  #gossipTo(to: MemberId, topic: string, text: string, messageId: string, author: MemberId): void {
    const network = this.#network
    this.#gossipSentBytes += text.length
    if (network.random.chance(network.nodeConfig.loss) || network.isBlocked(this.id, to)) return
    // Gossip bypasses the simulated wires, so a bad link loses what it would delay.
    if (network.getQuality(this.id, to) !== undefined) return
    network.scheduler.after(network.delayMs() + network.distanceMs(this.id, to), () => {
      const node = network.node(to)
      if (node === undefined || network.isBlocked(this.id, to)) return
      node.clock.run(() => node.#gossipFrom(this.id, topic, text, messageId, author))
    })
  }

  #gossipFrom(from: MemberId, topic: string, text: string, messageId: string, author: MemberId): void {
    this.#gossipReceivedBytes += text.length
    if (!this.table.connected().some(({ id }) => id === from) || this.#seen.has(messageId)) return
    this.#remember(messageId)
    this.#network.note(from, this.id, topic, text.length)
    if (validateGossip(topic, tryParseJson(text), author, this.table) !== 'accept') return
    const others = this.#neighbors().filter((peer) => peer.id !== from && peer.id !== author)
    for (const peer of this.#network.random.shuffle(others).slice(0, forwardPeers))
      this.#gossipTo(peer.id, topic, text, messageId, author)
  }

  #remember(messageId: string): void {
    this.#seen.add(messageId)
    if (this.#seen.size <= seenMessagesMax) return
    const [oldest] = this.#seen
    this.#seen.delete(oldest as string)
  }

  #isRejected(p2p: string): boolean {
    const target = this.#network.nodeAt(p2p)
    return target !== undefined && this.#network.isRejected(this.id, target.id)
  }

  #cutOff(p2p: string): boolean {
    const target = this.#network.nodeAt(p2p)?.id
    return (
      target !== undefined &&
      (this.#network.isBlocked(this.id, target) || this.#network.isBlocked(target, this.id))
    )
  }

  #connect(p2p: string, expected: MemberId | null, timeoutMs: number): Promise<PeerConnection> {
    const network = this.#network
    const giveUpMs = network.scheduler.nowMs + timeoutMs
    const connecting = new Promise<PeerConnection>((resolve, reject) => {
      const fail = (reason: string): void =>
        reject(new SoukError('internal', `${p2p}: ${reason}`, { notSent: true, self: reason === itself }))
      if (this.#isRejected(p2p)) return fail('connection refused')
      if (this.#cutOff(p2p) || network.isDark(p2p)) return
      network.scheduler.after(network.delayMs() + network.dialDelayMs(this.id, expected), () => {
        const target = network.nodeAt(p2p)
        if (target === undefined) return this.clock.run(() => fail('connection refused'))
        target.clock.run(() => {
          const problem = this.#problemWith(target, expected)
          if (problem !== null) return this.clock.run(() => fail(problem))
          // The dialer may have crashed or timed out while the target was paused.
          if (this.clock.isStopped || network.scheduler.nowMs > giveUpMs) return
          new SimWire(network, this, target, resolve, p2p)
        })
      })
    })
    return withTimeout(this.clock, connecting, timeoutMs, `${p2p}: timed out`)
  }

  #problemWith(target: SimTransport, expected: MemberId | null): string | null {
    if (expected !== null && target.id !== expected) return `is ${target.id}, not ${expected}`
    if (target.id === this.id) return itself
    if (this.table.isRemoved(target.id)) return 'was removed from the cluster'
    return null
  }
}

function wait(clock: SimClock, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.timer(delayMs, resolve))
}

function withTimeout<T>(clock: SimClock, promise: Promise<T>, timeoutMs: number, reason: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = clock.timer(timeoutMs, () => reject(new SoukError('internal', reason, { notSent: true })))
    promise.then(
      (value) => {
        cancel()
        resolve(value)
      },
      (error: unknown) => {
        cancel()
        reject(error)
      },
    )
  })
}
