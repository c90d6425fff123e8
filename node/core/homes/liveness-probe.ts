import { SoukError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import type { HomeContext } from './context.ts'
import { pingRpc } from './messages.ts'

/** How long a forwarded request waits before its home server is pinged, and the delay between pings. */
const pingIntervalMs = 100
/**
 * A member counts as unresponsive if a ping takes this long. A busy event loop alone can add 150 ms at each
 * end.
 */
const pingTimeoutMs = 500

/**
 * A ping timeout that fires more than this late is ignored, because it shows that this process stalled, and
 * not the peer.
 */
export const stallToleranceMs = 50

type ProbeState = {
  /** One function for each overdue request to this member. Calling it aborts that request. */
  readonly waiting: Set<() => void>
  isUnresponsive: boolean
}

/**
 * Distinguishes an unresponsive member from a busy one by pinging it. A paused process keeps its connections
 * open, and heartbeats detect it too slowly.
 */
export class LivenessProbe {
  readonly #context: HomeContext
  readonly #watched = new Map<MemberId, ProbeState>()

  constructor(context: HomeContext) {
    this.#context = context
  }

  /** Returns whether the member's last ping failed. */
  isUnresponsive(member: MemberId): boolean {
    return this.#watched.get(member)?.isUnresponsive ?? false
  }

  /**
   * Awaits `response`.
   * @throws `outcome-unknown` as soon as the member fails a ping.
   */
  whileResponsive<T>(member: MemberId, response: Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const giveUp = (): void => {
        stopWaiting()
        reject(new SoukError('outcome-unknown', 'the member is unresponsive'))
      }
      const cancel = this.#context.clock.timer(pingIntervalMs, () => this.#watch(member, giveUp))
      const stopWaiting = (): void => {
        cancel()
        this.#watched.get(member)?.waiting.delete(giveUp)
      }
      response.then(resolve, reject)
      response.then(stopWaiting, stopWaiting)
    })
  }

  #watch(member: MemberId, giveUp: () => void): void {
    const known = this.#watched.get(member)
    if (known?.isUnresponsive === true) return giveUp()
    if (known !== undefined) return void known.waiting.add(giveUp)
    const watched: ProbeState = { waiting: new Set([giveUp]), isUnresponsive: false }
    this.#watched.set(member, watched)
    void this.#probe(member, watched)
  }

  #schedulePing(member: MemberId, watched: ProbeState): void {
    this.#context.clock.timer(pingIntervalMs, () => void this.#probe(member, watched))
  }

  async #probe(member: MemberId, watched: ProbeState): Promise<void> {
    const isDead = !this.#context.failureDetector.alive(member)
    // Stop pinging once no request is waiting for the member, provided that it is responsive or that the
    // failure detector has declared it dead.
    if (watched.waiting.size === 0 && (!watched.isUnresponsive || isDead)) {
      this.#watched.delete(member)
      return
    }
    watched.isUnresponsive = !(await this.ping(member))
    if (watched.isUnresponsive) for (const giveUp of watched.waiting) giveUp()
    this.#schedulePing(member, watched)
  }

  /** Pings the member once, and returns whether it counts as responsive. */
  async ping(member: MemberId): Promise<boolean> {
    const { clock, rpc } = this.#context
    const sentAtMs = clock.monotonicMs()
    if ((await rpc.tryRequest(member, pingRpc, {}, { timeoutMs: pingTimeoutMs })) !== null) return true
    // The ping failed. Still count the member as responsive if the timeout fired late, because then this
    // process stalled and may have missed the response.
    return clock.monotonicMs() - sentAtMs > pingTimeoutMs + stallToleranceMs
  }
}
