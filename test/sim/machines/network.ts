/**
 * The simulated network. Framing, handshakes and reconnection are production code; only the wire is
 * simulated, and every message crosses it as JSON.
 */

import { hash } from 'node:crypto'
import type { ProofSigner } from '#node/core/network/handshake.ts'
import type { PeerRequest } from '#node/core/network/messages.ts'
import type { BucketSettings } from '#node/ops/backup/bucket/port.ts'
import type { OutgoingMail, SmtpResponse } from '#node/shop/mail/port.ts'
import type { OutgoingPost, PostResponse } from '#node/shop/webhooks/port.ts'
import { Emitter } from '#util/emitter.ts'
import type { MemberId } from '#util/ids.ts'
import { ImageHosts } from './image-hosts.ts'
import { SimMailServer } from './mail-server.ts'
import type { SeededRandom } from './random.ts'
import type { Scheduler, SimClock } from './scheduler.ts'
import { SimTransport, type SimNodeOptions } from './transport.ts'
import { SimWire, type NetworkSettings, type LinkQuality, silentCloseMs } from './wire.ts'

/** A network without faults. */
export const healthyNetwork: NetworkSettings = {
  delayMinMs: 0.2,
  delayMaxMs: 2,
  loss: 0,
  duplication: 0,
  requestLoss: 0,
  reorder: false,
}

/** The initial keys of the cluster secret. */
export const firstKeys: readonly string[] = ['key']

/** A keyring that uses each key as its own signature, to avoid the cost of cryptography. */
export class SimKeyring implements ProofSigner {
  readonly changed = new Emitter()
  #keys: readonly string[]

  constructor(keys = firstKeys) {
    this.#keys = keys
  }

  /** A handshake's proof is the keys themselves, which saves time. */
  sign(label: 'hello' | 'fencing' | 'settings', payload: string): readonly string[] {
    return label === 'hello' ? this.#keys : this.#keys.map((key) => hash('sha256', key + payload))
  }

  verify(label: 'hello' | 'fencing', payload: string, signatures: readonly string[]): boolean {
    return this.sign(label, payload).some((signature) => signatures.includes(signature))
  }

  setKeys(keys: readonly string[]): void {
    this.#keys = keys
    this.changed.emit()
  }
}

/** One step of FNV-1a, over the low 32 bits of `value`. */
const mix = (hash: number, value: number): number => Math.imul(hash ^ value, 0x01000193)

/** What a firewall does with the packets of a cut link: it drops them, or responds with a reset. */
export type CutMode = 'drop' | 'reject'

/**
 * Connects simulated nodes in virtual time, and injects latency, loss, duplication, reordering and
 * partitions.
 */
export class SimNetwork {
  readonly scheduler: Scheduler
  readonly random: SeededRandom
  nodeConfig: NetworkSettings
  /** Called for every RPC request, so that tests can count them. */
  onRequest: (from: MemberId, to: MemberId, request: PeerRequest) => void = () => undefined
  /**
   * Returns the extra time that a dial takes, as on a busy machine. The port responds to probes meanwhile.
   */
  dialDelayMs: (from: MemberId, to: MemberId | null) => number = () => 0
  /** Returns the one-way latency that the distance between two nodes adds. */
  distanceMs: (from: MemberId, to: MemberId) => number = () => 0
  /** Webhook endpoints by URL. */
  readonly receivers = new Map<string, (request: OutgoingPost) => PostResponse>()
  /** Maps each URL that webhook validation rejects to the reason. */
  readonly refusedUrls = new Map<string, string>()
  readonly mailServer = new SimMailServer()
  /** Whether a node is configured with the mail server. */
  hasSmtp: (node: string) => boolean = () => false
  /** Returns the bucket of a process that starts, if the cluster has one. */
  connectBucket: (node: string, clock: SimClock) => BucketSettings | null = () => null
  readonly imageHosts = new ImageHosts()
  readonly #outside: SeededRandom
  /** The stream of the latency probes, so that they don't change what a seed does to other frames. */
  readonly probeRandom: SeededRandom
  /** Simulated DNS: maps an address with a host name to the addresses that it resolves to. */
  readonly names = new Map<string, readonly string[]>()
  /** A running hash of all deliveries. Equal values mean identical runs. */
  trace = 0
  delivered = 0
  /** Until when a bad link holds up some frame, even if it has been repaired. */
  congestedUntilMs = 0
  readonly #nodes = new Map<MemberId, SimTransport>()
  readonly #wires = new Set<SimWire>()
  /** Directed cuts, `from>to`. */
  readonly #blocked = new Set<string>()
  /** Directed cuts of the direct link only, `from>to`. */
  readonly #cutLinks = new Map<string, CutMode>()
  /** Directed bad links, `from>to`. */
  readonly #qualities = new Map<string, LinkQuality>()
  /** Addresses of powered-off machines, where connections time out instead of being refused. */
  readonly #dark = new Set<string>()

  constructor(scheduler: Scheduler, random: SeededRandom, nodeConfig: Partial<NetworkSettings> = {}) {
    this.scheduler = scheduler
    this.random = random
    this.#outside = random.fork('outside')
    this.probeRandom = random.fork('probes')
    this.nodeConfig = { ...healthyNetwork, ...nodeConfig }
  }

  /** Creates the transport of one incarnation, replacing any earlier transport with the same id. */
  transport(options: SimNodeOptions): SimTransport {
    const transport = new SimTransport(this, { signer: new SimKeyring(), ...options })
    this.#nodes.set(options.id, transport)
    this.#dark.delete(options.p2p)
    return transport
  }

  post(request: OutgoingPost, clock: SimClock): Promise<PostResponse> {
    const refused = { status: null, text: 'connection refused' }
    return this.#callOutside(clock, () => this.receivers.get(request.url)?.(request) ?? refused)
  }

  sendMail(mail: OutgoingMail, clock: SimClock): Promise<SmtpResponse> {
    return this.#callOutside(clock, () => this.mailServer.handle(mail))
  }

  /**
   * Delivers a request to another server. It arrives even if the sender crashes meanwhile; the response is
   * then dropped.
   */
  #callOutside<Response>(clock: SimClock, handle: () => Response): Promise<Response> {
    const travel = (work: () => void): void => void this.scheduler.after(this.#outside.between(1, 30), work)
    return new Promise((resolve) => {
      travel(() => {
        const response = handle()
        travel(() => clock.run(() => resolve(response)))
      })
    })
  }

  /** Cuts one direction of the direct link. Other members can still relay between the two. */
  cutLink(from: MemberId, to: MemberId, mode: CutMode = 'drop'): void {
    this.#cutLinks.set(`${from}>${to}`, mode)
    if (mode === 'reject') for (const wire of this.findWires(from)) if (wire.joins(to)) wire.timeOut()
    this.#closeIfStillSilent()
  }

  /** Degrades one direction of the direct link, or repairs it with null. */
  degradeLink(from: MemberId, to: MemberId, quality: LinkQuality | null): void {
    if (quality === null) this.#qualities.delete(`${from}>${to}`)
    else this.#qualities.set(`${from}>${to}`, quality)
  }

  getQuality(from: MemberId, to: MemberId): LinkQuality | undefined {
    return this.#qualities.size === 0 ? undefined : this.#qualities.get(`${from}>${to}`)
  }

  restoreLink(from: MemberId, to: MemberId): void {
    this.#cutLinks.delete(`${from}>${to}`)
  }

  /** Cuts one direction, and drops relayed frames too, as if no member could relay. */
  block(from: MemberId, to: MemberId): void {
    this.#blocked.add(`${from}>${to}`)
    this.#closeIfStillSilent()
  }

  unblock(from: MemberId, to: MemberId): void {
    this.#blocked.delete(`${from}>${to}`)
  }

  /** Partitions the network into `groups`. A node that is in no group is isolated. */
  partition(groups: readonly (readonly MemberId[])[]): void {
    this.#blocked.clear()
    const groupIndex = new Map(groups.flatMap((group, index) => group.map((id) => [id, index] as const)))
    for (const from of this.#nodes.keys())
      for (const to of this.#nodes.keys())
        if (from !== to && (!groupIndex.has(from) || groupIndex.get(from) !== groupIndex.get(to)))
          this.#blocked.add(`${from}>${to}`)
    this.#closeIfStillSilent()
  }

  heal(): void {
    this.#cutLinks.clear()
    this.#qualities.clear()
    this.#blocked.clear()
  }

  /**
   * Stops a node's clock and closes its connections, like `kill -9`. With `dark`, peers get timeouts instead
   * of resets.
   */
  crash(id: MemberId, options: { dark?: boolean } = {}): void {
    const node = this.#nodes.get(id)
    if (node === undefined) return
    node.clock.stop()
    node.listening = false
    if (options.dark === true) this.#dark.add(node.p2p)
    for (const wire of this.findWires(id)) wire.died(id, options.dark === true)
  }

  /** Pauses a node, like SIGSTOP: incoming data queues up, and the kernel still accepts connections. */
  pause(id: MemberId): void {
    this.#nodes.get(id)?.clock.pause()
    this.#closeIfStillSilent()
  }

  resume(id: MemberId): void {
    this.#nodes.get(id)?.clock.resume()
  }

  isBlocked(from: MemberId, to: MemberId): boolean {
    return this.blocksRelaying(from, to) || (this.#cutLinks.size > 0 && this.#cutLinks.has(`${from}>${to}`))
  }

  blocksRelaying(from: MemberId, to: MemberId): boolean {
    return this.#blocked.size > 0 && this.#blocked.has(`${from}>${to}`)
  }

  isRejected(from: MemberId, to: MemberId): boolean {
    return this.#cutLinks.get(`${from}>${to}`) === 'reject'
  }

  /** Whether no link is cut and latency is normal. */
  get isHealthy(): boolean {
    return (
      this.#blocked.size + this.#cutLinks.size + this.#qualities.size === 0 &&
      this.scheduler.nowMs >= this.congestedUntilMs &&
      this.nodeConfig.delayMaxMs <= healthyNetwork.delayMaxMs
    )
  }

  isPaused(id: MemberId): boolean {
    return this.#nodes.get(id)?.clock.paused ?? false
  }

  isDark(p2p: string): boolean {
    return this.#dark.has(p2p)
  }

  delayMs(random = this.random): number {
    return random.between(this.nodeConfig.delayMinMs, this.nodeConfig.delayMaxMs)
  }

  node(id: MemberId): SimTransport | undefined {
    return this.#nodes.get(id)
  }

  nodeAt(p2p: string): SimTransport | undefined {
    for (const node of this.#nodes.values()) if (node.p2p === p2p && node.listening) return node
    return undefined
  }

  findWires(id: MemberId): SimWire[] {
    return [...this.#wires].filter((wire) => wire.joins(id))
  }

  addWire(wire: SimWire): void {
    this.#wires.add(wire)
  }

  removeWire(wire: SimWire): void {
    this.#wires.delete(wire)
  }

  /** Adds a delivery to the trace hash (FNV-1a over time, endpoints, kind and size). */
  note(from: MemberId, to: MemberId, what: string, sizeBytes: number): void {
    this.delivered += 1
    let hash = mix(mix(this.trace, this.scheduler.nowMs * 1e6), sizeBytes)
    for (const text of [from, to, what])
      for (let index = 0; index < text.length; index += 1) hash = mix(hash, text.charCodeAt(index))
    this.trace = hash >>> 0
  }

  #closeIfStillSilent(): void {
    for (const wire of this.#wires) {
      if (!wire.isSilent()) continue
      this.scheduler.after(silentCloseMs * this.random.between(0.8, 1.2), () => {
        if (wire.isSilent()) wire.timeOut()
      })
    }
  }
}
