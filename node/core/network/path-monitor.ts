/**
 * Notices at once when the network path to a member works again. TCP doubles its retransmission timeout
 * during an outage (RFC 6298, section 5.5), so an old connection or dial would stay silent for up to as long
 * again.
 */

import type { CancelTimer, Clock } from '#util/clock.ts'
import type { ProbeResult } from './port.ts'

/** The interval between probes. They overlap, because each may wait for a packet that was dropped. */
const tickMs = 250
/**
 * After this many ticks, which is a minute, the member is probably gone, and is probed only every `slowTicks`
 * ticks.
 */
const fastTicksMax = 240
const slowTicks = 4
/**
 * Probing ends after this many responses. The path is then not the problem, or so lossy that a new dial would
 * not help.
 */
const responsesMax = 4
/**
 * How long an old connection gets after a response, because a member that resumes may respond to the probe
 * first.
 */
const graceMs = 100

type PathMonitorOptions<Target> = {
  readonly clock: Pick<Clock, 'timer'>
  /**
   * Returns what may be waiting for a retransmission, such as a connection, each with its member's p2p
   * address.
   */
  readonly listStalled: () => ReadonlyMap<Target, string>
  readonly probe: (p2p: string) => Promise<ProbeResult>
  /**
   * Called when the member responds to a probe and the target stays stalled. `wasUnreachable`: the probe
   * before got no response.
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
 * Probes the member behind each stalled target. A paused member does not respond, and so keeps its
 * connections.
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
      // Probes would fill the accept queue of a paused member. When it resumes, its own monitor takes over.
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
