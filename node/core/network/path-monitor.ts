/**
 * Probes members whose connection has stalled, to notice at once when the network path works again. TCP
 * doubles its retransmission timeout during an outage (RFC 6298, section 5.5), so after a 30-second outage an
 * old connection or dial could stay silent for up to 30 more seconds.
 */

import type { CancelTimer, Clock } from '#util/clock.ts'
import type { ProbeResult } from './port.ts'

/**
 * The interval between probes. A new probe starts even if the previous one is still pending, because that one
 * may be waiting for a dropped packet.
 */
const tickMs = 250
/**
 * A member that has not responded for this many ticks (one minute) is probably gone. From then on it is
 * probed only every `slowTicks` ticks.
 */
const fastTicksMax = 240
const slowTicks = 4
/**
 * Probing ends after this many successful probes. If the connection is still stalled then, either the network
 * path is not the problem, or it loses so many packets that a new dial would not help.
 */
const responsesMax = 4
/**
 * After a successful probe, a stalled connection gets this long to recover before it is dropped. A member
 * that resumes from a pause may respond to the probe before it reads its connections.
 */
const graceMs = 100

type PathMonitorOptions<Target> = {
  readonly clock: Pick<Clock, 'timer'>
  /**
   * Returns the connections and dials that may be waiting for a TCP retransmission, each with its member's
   * p2p address.
   */
  readonly listStalled: () => ReadonlyMap<Target, string>
  readonly probe: (p2p: string) => Promise<ProbeResult>
  /**
   * Called when the member has responded to a probe, but its connection or dial is still stalled.
   * `wasUnreachable` is true if the previous probe got no response.
   */
  readonly onReachable: (target: Target, wasUnreachable: boolean) => void
}

type Outage = {
  ticks: number
  probes: number
  responses: number
  lastSuccessfulProbe: number
  isMemberPaused: boolean
}

/**
 * Probes the member behind each stalled connection or dial. A member whose process is merely paused does not
 * respond to probes, so its connections are left open.
 */
export class PathMonitor<Target> {
  readonly #options: PathMonitorOptions<Target>
  #outages = new Map<Target, Outage>()
  #cancel: CancelTimer = () => undefined

  constructor(options: PathMonitorOptions<Target>) {
    this.#options = options
  }

  start(): void {
    this.#cancel = this.#options.clock.timer(tickMs, () => {
      this.start()
      this.#tick()
    })
  }

  stop(): void {
    this.#cancel()
    this.#outages.clear()
  }

  #tick(): void {
    const earlier = this.#outages
    this.#outages = new Map()
    for (const [target, p2p] of this.#options.listStalled()) {
      const outage = earlier.get(target) ?? {
        ticks: 0,
        probes: 0,
        responses: 0,
        lastSuccessfulProbe: 0,
        isMemberPaused: false,
      }
      this.#outages.set(target, outage)
      outage.ticks += 1
      const isDue = outage.ticks <= fastTicksMax || outage.ticks % slowTicks === 0
      // Stop probing a member whose process is paused, because the probes would fill its accept queue. When
      // that member resumes, its own `PathMonitor` repairs the connections.
      if (isDue && !outage.isMemberPaused && outage.responses < responsesMax)
        void this.#probe(target, p2p, outage)
    }
  }

  async #probe(target: Target, p2p: string, outage: Outage): Promise<void> {
    const { clock, probe, listStalled, onReachable } = this.#options
    const number = ++outage.probes
    const result = await probe(p2p)
    outage.isMemberPaused = result === 'unresponsive'
    if (result !== 'open') return
    outage.responses += 1
    const wasUnreachable = number > outage.lastSuccessfulProbe + 1
    outage.lastSuccessfulProbe = Math.max(number, outage.lastSuccessfulProbe)
    clock.timer(graceMs, () => {
      if (this.#outages.get(target) === outage && listStalled().has(target))
        onReachable(target, wasUnreachable)
    })
  }
}
