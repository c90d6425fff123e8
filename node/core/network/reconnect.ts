import type { CancelTimer, Clock, Logger, Random } from '#util/clock.ts'
import type { MemberId } from '#util/ids.ts'
import { exponentialDelayMs } from '#util/timing.ts'

/** Jitter for the first dials, so that nodes that start together don't all dial at once. */
const initialJitterMs = 100
/**
 * How long to wait before dialing a new member. That member dials first, so waiting avoids a second
 * connection.
 */
const newcomerWaitMs = 1_000
/**
 * The backoff between dials. The maximum is low, because dials in a data center are cheap and a repaired link
 * should be used soon.
 */
const backoff = { minMs: 100, maxMs: 2_000 }
/** After a disconnect, the node with the higher peer id waits this long for the other node to dial. */
const higherIdDelayMs = 3_000
/**
 * The delay before reconnecting to a peer after a rejected handshake. It is long, as the fix usually needs an
 * operator.
 */
const rejectedDelayMs = 3_000

type ReconnectorOptions = {
  selfId: MemberId
  clock: Clock
  random: Random
  logger: Logger
  /** Resolves once connected, possibly before the handshake completes. Rejects if the dial fails. */
  dial: (peer: Peer) => Promise<unknown>
  /** Returns whether a direct connection to the peer exists, even if it is still in the handshake. */
  hasConnection: (peer: MemberId) => boolean
}

/** A member and its p2p address. */
export type Peer = { readonly id: MemberId; readonly p2p: string }
type Target = {
  peer: Peer
  attempts: number
  cancel: CancelTimer | null
  isDialing: boolean
  isDisconnected: boolean
}

/** Keeps this node connected to all members, retrying forever with jittered exponential backoff. */
export class Reconnector {
  readonly #options: ReconnectorOptions
  readonly #targets = new Map<MemberId, Target>()
  #running = false

  constructor(options: ReconnectorOptions) {
    this.#options = options
  }

  start(): void {
    this.#running = true
    for (const target of this.#targets.values()) this.#schedule(target, this.#firstDelayMs())
  }

  stop(): void {
    this.#running = false
    for (const target of this.#targets.values()) target.cancel?.()
    this.#targets.clear()
  }

  setPeers(peers: readonly Peer[]): void {
    const isFirstList = this.#targets.size === 0
    const wanted = new Map(peers.map((peer) => [peer.id, peer]))
    for (const [id, target] of this.#targets) {
      if (wanted.has(id)) continue
      target.cancel?.()
      this.#targets.delete(id)
    }
    for (const peer of peers) {
      if (peer.id === this.#options.selfId) continue
      const known = this.#targets.get(peer.id)
      if (known !== undefined) {
        if (known.peer.p2p !== peer.p2p) this.#onAddressChanged(known, peer)
        continue
      }
      const target: Target = { peer, attempts: 0, cancel: null, isDialing: false, isDisconnected: false }
      this.#targets.set(peer.id, target)
      if (this.#running) this.#schedule(target, this.#firstDelayMs() + (isFirstList ? 0 : newcomerWaitMs))
    }
  }

  /**
   * Peers whose last dial failed or whose connection closed. Excludes new peers until their first dial ends.
   */
  get disconnected(): MemberId[] {
    return [...this.#targets].filter(([, target]) => target.isDisconnected).map(([id]) => id)
  }

  /** The members other than this node. */
  get peers(): Peer[] {
    return [...this.#targets.values()].map(({ peer }) => peer)
  }

  /** Resets the peer's backoff, because it accepts connections again. */
  onReachable(id: MemberId): void {
    const target = this.#targets.get(id)
    if (target === undefined || !this.#running) return
    target.attempts = 0
    if (this.#options.selfId < id) this.#schedule(target, this.#nextDelayMs(target))
  }

  /** Resets the peer's backoff after a successful handshake. */
  onConnected(id: MemberId): void {
    const target = this.#targets.get(id)
    if (target === undefined) return
    target.attempts = 0
    target.isDisconnected = false
  }

  /**
   * Schedules a dial after the peer's last connection closed. `wasRejected`: the handshake was rejected.
   */
  onDisconnected(id: MemberId, wasRejected: boolean): void {
    const target = this.#targets.get(id)
    if (target === undefined || !this.#running) return
    target.isDisconnected = true
    this.#schedule(target, wasRejected ? this.#jittered(rejectedDelayMs) : this.#nextDelayMs(target))
  }

  /** Dials the peer's new address without backoff. */
  #onAddressChanged(target: Target, peer: Peer): void {
    target.peer = peer
    target.attempts = 0
    if (this.#running) this.#schedule(target, this.#firstDelayMs())
  }

  #jittered(delayMs: number): number {
    return delayMs * (0.5 + this.#options.random.next())
  }

  #firstDelayMs(): number {
    return this.#options.random.next() * initialJitterMs
  }

  #nextDelayMs(target: Target): number {
    const waitsForOther = this.#options.selfId > target.peer.id && target.attempts === 0
    if (waitsForOther) return this.#jittered(higherIdDelayMs)
    return this.#jittered(exponentialDelayMs(target.attempts + 1, backoff))
  }

  #schedule(target: Target, delayMs: number): void {
    target.cancel?.()
    target.cancel = this.#options.clock.timer(delayMs, () => {
      target.cancel = null
      this.#dial(target)
    })
  }

  #dial(target: Target): void {
    const { hasConnection, dial, logger } = this.#options
    // Skip a peer that is being dialed or is connected. If its connection closes, `onDisconnected` schedules
    // a dial.
    if (target.isDialing || hasConnection(target.peer.id)) return
    target.isDialing = true
    target.attempts += 1
    const { id, p2p } = target.peer
    dial(target.peer).then(
      () => {
        target.isDialing = false
        // The dial succeeded, but if the connection has already closed again, schedule another dial.
        if (!hasConnection(id)) this.onDisconnected(id, false)
      },
      (error: unknown) => {
        target.isDialing = false
        target.isDisconnected = true
        logger.debug({ peer: id, p2p, attempts: target.attempts, reason: String(error) }, 'a dial failed')
        if (this.#running && this.#targets.get(id) === target && !hasConnection(id))
          this.#schedule(target, this.#nextDelayMs(target))
      },
    )
  }
}
