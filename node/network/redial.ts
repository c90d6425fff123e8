/** Keeps this node connected to all members, for ever. The README says which of two nodes dials. */
import type { MemberId } from '../kit/ids.ts'
import type { CancelTimer, Clock, Logger, Random } from '../kit/clock.ts'

/** First dials after a start are spread over this, so that 25 nodes that start together don't collide. */
const firstSpreadMs = 100
/** A member that has just joined dials the others. They give it this long, or both would shake hands twice. */
const newcomerWaitMs = 1_000
/** Wait before the first redial; doubles up to the cap. */
const backoffMinMs = 100
/** Between members in one data centre a dial costs little, and a healed link should be used at once. */
const backoffMaxMs = 2_000
/** The higher peer id waits this long for the lower one to dial. */
const higherWaitsMs = 3_000
/** The wait after a refused hello. A person has to act first. */
const refusedDelayMs = 3_000

type RedialOptions = {
  selfId: MemberId
  clock: Clock
  random: Random
  logger: Logger
  /** Resolves when a connection is there (its hello may still be under way), rejects when there is none. */
  dial: (peer: Peer) => Promise<void>
  /** There is a direct connection to the peer, whether its hello is through or not. */
  hasConnection: (peer: MemberId) => boolean
}

export type Peer = { readonly id: MemberId; readonly p2p: string }
type Target = {
  peer: Peer
  attempts: number
  cancel: CancelTimer | null
  dialling: boolean
  isMissed: boolean
}

export class Redialer {
  readonly #options: RedialOptions
  readonly #targets = new Map<MemberId, Target>()
  #running = false

  constructor(options: RedialOptions) {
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
        if (known.peer.p2p !== peer.p2p) this.#moved(known, peer)
        continue
      }
      const target: Target = { peer, attempts: 0, cancel: null, dialling: false, isMissed: false }
      this.#targets.set(peer.id, target)
      if (this.#running) this.#schedule(target, this.#firstDelayMs() + (isFirstList ? 0 : newcomerWaitMs))
    }
  }

  /** Peers whose dial has failed or whose connection has closed, until they are back. A new one is not missed before its first dial ends. */
  get missed(): MemberId[] {
    return [...this.#targets.values()].filter(({ isMissed }) => isMissed).map(({ peer }) => peer.id)
  }

  /** The hello went through: the next break starts with a short wait again. */
  opened(id: MemberId): void {
    const target = this.#targets.get(id)
    if (target === undefined) return
    target.attempts = 0
    target.isMissed = false
  }

  /** The last connection to the peer closed. `refused`: one of the two did not accept the other's hello. */
  closed(id: MemberId, refused: boolean): void {
    const target = this.#targets.get(id)
    if (target === undefined || !this.#running) return
    target.isMissed = true
    this.#schedule(target, refused ? this.#jittered(refusedDelayMs) : this.#nextDelayMs(target))
  }

  /** The peer announced another address: worth a try at once. */
  #moved(target: Target, peer: Peer): void {
    target.peer = peer
    target.attempts = 0
    if (this.#running) this.#schedule(target, this.#firstDelayMs())
  }

  #jittered(delayMs: number): number {
    return delayMs * (0.5 + this.#options.random.next())
  }

  #firstDelayMs(): number {
    return this.#options.random.next() * firstSpreadMs
  }

  #nextDelayMs(target: Target): number {
    const waitsForOther = this.#options.selfId > target.peer.id && target.attempts === 0
    if (waitsForOther) return this.#jittered(higherWaitsMs)
    return this.#jittered(Math.min(backoffMaxMs, backoffMinMs * 2 ** Math.min(target.attempts, 16)))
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
    // With a connection there is nothing to do: `closed` comes when it ends.
    if (target.dialling || hasConnection(target.peer.id)) return
    target.dialling = true
    target.attempts += 1
    const { id, p2p } = target.peer
    dial(target.peer).then(
      () => {
        target.dialling = false
        // It may have been opened and closed again before this turn.
        if (!hasConnection(id)) this.closed(id, false)
      },
      (error: unknown) => {
        target.dialling = false
        target.isMissed = true
        logger.debug({ peer: id, p2p, attempts: target.attempts, reason: String(error) }, 'a dial failed')
        if (this.#running && this.#targets.get(id) === target && !hasConnection(id))
          this.#schedule(target, this.#nextDelayMs(target))
      },
    )
  }
}
