/**
 * A network of simulated nodes: the Transport port over virtual time, with delay, loss, duplication, reordering,
 * one-way cuts, partitions, pauses and crashes. Frames, hellos, links and redialling are the production code of
 * node/network; only the wire is simulated, and every message crosses it as JSON text.
 */
import { Signal } from '../../../node/kit/signal.ts'
import type { MemberId } from '../../../node/kit/ids.ts'
import type { PeerRequest } from '../../../node/network/messages.ts'
import type { ProofSigner } from '../../../node/network/hello.ts'
import type { SeededRandom } from './random.ts'
import type { Scheduler, SimClock } from './scheduler.ts'
import { SimTransport } from './transport.ts'
import { SimWire } from './wire.ts'
import type { OutgoingPost, PostAnswer } from '../../../node/webhooks/port.ts'
import type { Logger } from '../../../node/kit/clock.ts'

export type NetworkSettings = {
  /** One way, uniform. */
  delayMinMs: number
  delayMaxMs: number
  /** Chance that a consensus message or a hop of gossip is lost. */
  loss: number
  /** Chance that a consensus message arrives twice. */
  duplication: number
  /** Chance that a request or an answer is lost while the connection stays. */
  requestLoss: number
  /** Consensus messages may overtake each other. */
  reorder: boolean
}

export const calmNetwork: NetworkSettings = {
  delayMinMs: 0.2,
  delayMaxMs: 2,
  loss: 0,
  duplication: 0,
  requestLoss: 0,
  reorder: false,
}

/** After this long a cut or paused peer's connections are closed, as libp2p's pings do (12.6 s). */
export const silentCloseMs = 12_000

export type SimNodeOptions = {
  id: MemberId
  p2p: string
  clock: SimClock
  random: SeededRandom
  logger: Logger
  /** Proves the secret; by default all nodes hold the same one. */
  signer?: ProofSigner
}

/** The cluster secret at the beginning of a world. */
export const firstKeys: readonly string[] = ['key']

/** A keyring whose keys are their own signatures; a real one would only cost time. */
export class SimKeyring implements ProofSigner {
  readonly changed = new Signal()
  #keys: readonly string[]

  constructor(keys = firstKeys) {
    this.#keys = keys
  }

  sign(): readonly string[] {
    return this.#keys
  }

  verify(_label: 'hello', _payload: string, signatures: readonly string[]): boolean {
    return signatures.some((signature) => this.#keys.includes(signature))
  }

  become(keys: readonly string[]): void {
    this.#keys = keys
    this.changed.tell()
  }
}

/** What a firewall does with the packets of a cut link: it drops them, or responds with a reset. */
export type CutMode = 'drop' | 'reject'

export class SimNetwork {
  readonly scheduler: Scheduler
  readonly random: SeededRandom
  settings: NetworkSettings
  /** Told of each request that a node sends, for tests that count. */
  asked: (from: MemberId, to: MemberId, request: PeerRequest) => void = () => undefined
  /** Programs outside of the cluster, by their addresses. */
  readonly receivers = new Map<string, (request: OutgoingPost) => PostAnswer>()
  /** URLs that no webhook may be saved with, each with the reason. */
  readonly refusedUrls = new Map<string, string>()
  readonly #outside: SeededRandom
  /** Addresses whose host names stand for any number of nodes. */
  readonly names = new Map<string, readonly string[]>()
  /** Changes with every delivery: two runs with equal traces did the same. */
  trace = 0
  delivered = 0
  readonly #nodes = new Map<MemberId, SimTransport>()
  readonly #wires = new Set<SimWire>()
  /** Directed cuts, `from>to`. */
  readonly #blocked = new Set<string>()
  /** Directed cuts of the direct link only, `from>to`. */
  readonly #cutLinks = new Map<string, CutMode>()
  /** Addresses whose machine is gone: nothing there answers, not even with a refusal. */
  readonly #dark = new Set<string>()

  constructor(scheduler: Scheduler, random: SeededRandom, settings: Partial<NetworkSettings> = {}) {
    this.scheduler = scheduler
    this.random = random
    this.#outside = random.fork('outside')
    this.settings = { ...calmNetwork, ...settings }
  }

  /** The transport of one life of a node; a later one with the same id replaces it. */
  transport(options: SimNodeOptions): SimTransport {
    const transport = new SimTransport(this, { signer: new SimKeyring(), ...options })
    this.#nodes.set(options.id, transport)
    this.#dark.delete(options.p2p)
    return transport
  }

  /** The request travels on when its sender dies, and its answer finds nobody then. */
  post(request: OutgoingPost, clock: SimClock): Promise<PostAnswer> {
    const travel = (work: () => void): void => void this.scheduler.after(this.#outside.between(1, 30), work)
    return new Promise((resolve) => {
      travel(() => {
        const answer = this.receivers.get(request.url)?.(request) ?? {
          status: null,
          text: 'connection refused',
        }
        travel(() => clock.run(() => resolve(answer)))
      })
    })
  }

  // ---------------------------------------------------------------- faults

  /** Cuts one direction of the direct link. Other members can still relay between the two. */
  cutLink(from: MemberId, to: MemberId, mode: CutMode = 'drop'): void {
    this.#cutLinks.set(`${from}>${to}`, mode)
    if (mode === 'reject') for (const wire of this.wiresOf(from)) if (wire.joins(to)) wire.timeOut()
    this.#closeIfStillSilent()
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

  /** Only members of one group reach each other; who is in no group is alone. */
  partition(groups: readonly (readonly MemberId[])[]): void {
    this.#blocked.clear()
    const groupOf = new Map(groups.flatMap((group, index) => group.map((id) => [id, index] as const)))
    for (const from of this.#nodes.keys())
      for (const to of this.#nodes.keys())
        if (from !== to && (!groupOf.has(from) || groupOf.get(from) !== groupOf.get(to)))
          this.#blocked.add(`${from}>${to}`)
    this.#closeIfStillSilent()
  }

  heal(): void {
    this.#cutLinks.clear()
    this.#blocked.clear()
  }

  /** kill -9: nothing of this life runs again, its connections close. `dark`: the machine is gone, so nothing refuses. */
  crash(id: MemberId, options: { dark?: boolean } = {}): void {
    const node = this.#nodes.get(id)
    if (node === undefined) return
    node.clock.stop()
    node.listening = false
    if (options.dark === true) this.#dark.add(node.p2p)
    for (const wire of this.wiresOf(id)) wire.died(id, options.dark === true)
  }

  /** SIGSTOP: what arrives waits; the kernel still accepts connections. */
  pause(id: MemberId): void {
    this.#nodes.get(id)?.clock.pause()
    this.#closeIfStillSilent()
  }

  resume(id: MemberId): void {
    this.#nodes.get(id)?.clock.resume()
  }

  // ---------------------------------------------------------------- what wires and transports ask

  isBlocked(from: MemberId, to: MemberId): boolean {
    return this.blocksRelaying(from, to) || (this.#cutLinks.size > 0 && this.#cutLinks.has(`${from}>${to}`))
  }

  blocksRelaying(from: MemberId, to: MemberId): boolean {
    return this.#blocked.size > 0 && this.#blocked.has(`${from}>${to}`)
  }

  isRejected(from: MemberId, to: MemberId): boolean {
    return this.#cutLinks.get(`${from}>${to}`) === 'reject'
  }

  /** Nothing is cut, and messages take a moment. */
  get isCalm(): boolean {
    return (
      this.#blocked.size + this.#cutLinks.size === 0 && this.settings.delayMaxMs <= calmNetwork.delayMaxMs
    )
  }

  isPaused(id: MemberId): boolean {
    return this.#nodes.get(id)?.clock.paused ?? false
  }

  isDark(p2p: string): boolean {
    return this.#dark.has(p2p)
  }

  delayMs(): number {
    return this.random.between(this.settings.delayMinMs, this.settings.delayMaxMs)
  }

  node(id: MemberId): SimTransport | undefined {
    return this.#nodes.get(id)
  }

  nodeAt(p2p: string): SimTransport | undefined {
    for (const node of this.#nodes.values()) if (node.p2p === p2p && node.listening) return node
    return undefined
  }

  wiresOf(id: MemberId): SimWire[] {
    return [...this.#wires].filter((wire) => wire.joins(id))
  }

  addWire(wire: SimWire): void {
    this.#wires.add(wire)
  }

  removeWire(wire: SimWire): void {
    this.#wires.delete(wire)
  }

  /** Notes a delivery in the trace (FNV-1a over time, ends, and size). */
  note(from: MemberId, to: MemberId, what: string, sizeBytes: number): void {
    this.delivered += 1
    let hash = this.trace
    const text = `${this.scheduler.nowMs.toFixed(6)} ${from} ${to} ${what} ${sizeBytes}`
    for (let index = 0; index < text.length; index += 1)
      hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193)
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
