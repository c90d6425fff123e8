import type { MemberId } from '../../../util/ids.ts'
import { WaitMeter } from '../../../util/wait-meter.ts'
import { fullPacketPadding } from '../../network/frames.ts'
import type { Dependencies } from '../dependencies.ts'
import { echoRpc } from '../messages.ts'
import { calmProbeIntervalMs, DelaySamples } from './samples.ts'

const probeTimeoutMs = 2_000
/** A node probes the voters, and further members up to this number. So its probes don't grow with them. */
const probedPeersMin = 4
/** No two data centers are farther apart. The rest of a round trip is a delay, even if it is constant. */
const distanceMsMax = 400
/** The distance is the shortest round trip of one to two such periods, so that it follows a new route. */
const distancePeriodMs = 1_800_000

type ProbedLink = {
  readonly meter: WaitMeter
  readonly samples: DelaySamples
  hasFailed: boolean
  /** The shortest round trips of the current period and of the one before. */
  shortestMs: [number, number]
}

type RoundTripsOptions = Dependencies<'members' | 'primaryTracker' | 'rpc'>

/** Times round trips with full-size packets, and splits each into the link's distance and its delay. */
export class RoundTrips {
  readonly #options: RoundTripsOptions
  #links = new Map<MemberId, ProbedLink>()
  #periodEndMs: number

  constructor(options: RoundTripsOptions) {
    this.#options = options
    this.#periodEndMs = options.clock.monotonicMs() + distancePeriodMs
    options.rpc.handle(echoRpc, async (_from, { padding }) => ({ padding }))
  }

  /** Takes a sample of the links to some of `peers`, and returns their delays. Call it once a second. */
  sample(peers: readonly MemberId[]): Map<MemberId, number> {
    const { clock, primaryTracker } = this.#options
    const voters = peers.filter((id) => primaryTracker.voters().includes(id))
    const probed = [...new Set([...voters, ...peers])].slice(0, Math.max(probedPeersMin, voters.length))
    this.#links = new Map(probed.map((id) => [id, this.#links.get(id) ?? this.#createLink()]))
    const isNewPeriod = clock.monotonicMs() >= this.#periodEndMs
    if (isNewPeriod) this.#periodEndMs = clock.monotonicMs() + distancePeriodMs
    for (const [id, link] of this.#links) {
      const { meter, samples, hasFailed, shortestMs } = link
      samples.add((hasFailed ? probeTimeoutMs : meter.latestMs) - Math.min(distanceMsMax, ...shortestMs))
      if (isNewPeriod) link.shortestMs = [Infinity, shortestMs[0]]
      const isDue = !samples.isCalm || meter.idleMs >= calmProbeIntervalMs
      if (isDue && !meter.isWaiting) void this.#probe(id, link)
    }
    return new Map(this.#links.entries().map(([id, { samples }]) => [id, samples.medianMs]))
  }

  #createLink(): ProbedLink {
    const meter = new WaitMeter(this.#options.clock)
    return { meter, samples: new DelaySamples(), hasFailed: false, shortestMs: [Infinity, Infinity] }
  }

  async #probe(peer: MemberId, link: ProbedLink): Promise<void> {
    const request = { padding: fullPacketPadding }
    link.meter.begin()
    const response = await this.#options.rpc.tryRequest(peer, echoRpc, request, { timeoutMs: probeTimeoutMs })
    const tookMs = link.meter.end()
    link.hasFailed = response === null
    if (response !== null) link.shortestMs[0] = Math.min(link.shortestMs[0], tookMs)
  }
}
