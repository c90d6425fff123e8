/**
 * Notices at once when the network path to a member works again. TCP doubles its retransmission timeout during an outage
 * (RFC 6298, section 5.5), so an old connection or dial would stay silent for up to as long again.
 */

import type { CancelTimer, Clock } from '../../util/clock.ts'
import type { MemberId } from '../../util/ids.ts'
import type { ProbeResult } from './port.ts'
import type { Peer } from './reconnect.ts'

/** The interval between probes. They overlap, because each may wait for a packet that was dropped. */
const intervalMs = 250
/** How many probes one outage gets, which is a minute's worth. After that, the reconnect backoff finds the member. */
const probesMax = 240
/** How long the old connections get after a response, because a member that resumes may respond to the probe first. */
const graceMs = 100

type PathMonitorOptions = {
  readonly clock: Pick<Clock, 'timer'>
  /** Returns the members from which no direct connection has received anything for a while. */
  readonly listSilent: () => readonly Peer[]
  readonly probe: (p2p: string) => Promise<ProbeResult>
  /** Called once per outage, when a member responds to a probe and stays silent otherwise. */
  readonly onHealed: (peer: MemberId) => void
}

type Outage = { probesLeft: number; isHealed: boolean }

/** Probes silent members until one probe connects. A paused member does not respond to it, and so keeps its connections. */
export class PathMonitor {
  readonly #options: PathMonitorOptions
  #outages = new Map<MemberId, Outage>()
  #cancel: CancelTimer = () => undefined

  constructor(options: PathMonitorOptions) {
    this.#options = options
  }

  start(): void {
    this.#cancel = this.#options.clock.timer(intervalMs, () => {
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
    for (const peer of this.#options.listSilent()) {
      const outage = earlier.get(peer.id) ?? { probesLeft: probesMax, isHealed: false }
      this.#outages.set(peer.id, outage)
      if (outage.probesLeft > 0) void this.#probe(peer, outage)
    }
  }

  async #probe({ id, p2p }: Peer, outage: Outage): Promise<void> {
    const { clock, probe, listSilent, onHealed } = this.#options
    outage.probesLeft -= 1
    const result = await probe(p2p)
    if (result === 'refused' || result === 'unknown') return
    outage.probesLeft = 0
    if (result === 'unresponsive') return
    clock.timer(graceMs, () => {
      if (this.#outages.get(id) !== outage || outage.isHealed) return
      outage.isHealed = listSilent().some((peer) => peer.id === id)
      if (outage.isHealed) onHealed(id)
    })
  }
}
