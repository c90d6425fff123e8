import type { Members } from '#node/core/cluster/members.ts'
import { echoRpc } from '#node/core/cluster/messages.ts'
import type { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import { fullPacketPadding } from '#node/core/network/frames.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Environment } from '#util/environment.ts'
import type { MemberId } from '#util/ids.ts'
import { WaitMeter } from '#util/wait-meter.ts'
import { calmProbeIntervalMs, DelaySamples, lowerMedian } from './samples.ts'

const probeTimeoutMs = 2_000
/**
 * A node probes all voters, and adds other members until it probes this many peers. So the number of probes
 * per node does not grow with the cluster.
 */
const probedPeersMin = 4
/**
 * The longest round trip that distance alone can explain, even between the farthest data centers. Any time
 * beyond it counts as delay, even if it is constant.
 */
const distanceMsMax = 400
/**
 * How many recent round trips are stored per link. The shortest of them is the link's distance (its
 * baseline). Between zones the window is short, so that a longer network route becomes the new baseline
 * before the node is marked as slow. Within a zone the window is long, because there a longer round trip
 * indicates a fault.
 */
const roundTripsMax = { betweenZones: 8, withinZone: 1_800 }
/** Distances are rounded down to multiples of this, so that the zones of one region are equally near. */
const distanceStepMs = 10

type ProbedLink = {
  readonly meter: WaitMeter
  readonly samples: DelaySamples
  hasFailed: boolean
  /** The durations of the latest round trips, oldest first. `distanceMs` is the shortest of them. */
  roundTripsMs: number[]
  distanceMs: number
}

type RoundTripsOptions = Environment & {
  members: Members
  primaryTracker: PrimaryTracker
  rpc: RpcRouter
}

/**
 * Measures round trips to peers with full-size packets. Each round trip is split into the link's distance
 * (its shortest recent round trip) and its delay (the rest).
 */
export class RoundTrips {
  readonly #options: RoundTripsOptions
  #links = new Map<MemberId, ProbedLink>()
  /** The round-trip time to each other zone in which a member is probed. */
  readonly #zoneDistancesMs = new Map<string | undefined, number>()

  constructor(options: RoundTripsOptions) {
    this.#options = options
    options.rpc.handle(echoRpc, async (_from, { padding }) => ({ padding }))
  }

  /**
   * Probes the links to some of `peers`, and returns each link's current delay in milliseconds. Call it once
   * a second.
   */
  sample(peers: readonly MemberId[]): Map<MemberId, number> {
    const { primaryTracker, selfId } = this.#options
    const voters = peers.filter((id) => primaryTracker.voters().includes(id))
    const probed = [...new Set([...voters, ...peers])].slice(0, Math.max(probedPeersMin, voters.length))
    this.#links = new Map(probed.map((id) => [id, this.#links.get(id) ?? this.#createLink()]))
    this.#updateZoneDistances()
    for (const { meter, samples, hasFailed, distanceMs } of this.#links.values())
      samples.add((hasFailed ? probeTimeoutMs : meter.latestMs) - Math.min(distanceMsMax, distanceMs))
    // If one of the primary's links is delayed, the primary probes all of its links every second. Only
    // comparing them shows whether the primary itself or that one peer is the cause.
    const probesAll =
      primaryTracker.primary()?.id === selfId && this.#links.values().some(({ samples }) => !samples.isCalm)
    for (const [id, link] of this.#links) {
      const isDue = probesAll || !link.samples.isCalm || link.meter.idleMs >= calmProbeIntervalMs
      if (isDue && !link.meter.isWaiting) void this.#probe(id, link)
    }
    return new Map(this.#links.entries().map(([id, { samples }]) => [id, samples.medianMs]))
  }

  /**
   * Returns the median, over all links, of each link's longest delay in the last 30 seconds. This reveals
   * moderate packet loss at this host, which delays different links at different times.
   */
  peakDelayMs(): number {
    return lowerMedian(Array.from(this.#links.values(), ({ samples }) => samples.peakMs))
  }

  /**
   * Returns the round-trip time to a member's zone, rounded down so that it is 0 within a region. For a zone
   * that is not probed, returns the time to the farthest known zone.
   */
  distanceMs(member: MemberId): number {
    if (this.#zoneDistancesMs.size === 0 || this.#isInOwnZone(member)) return 0
    const known = this.#zoneDistancesMs.get(this.#options.members.get(member)?.zone)
    return known ?? Math.max(...this.#zoneDistancesMs.values())
  }

  /** Returns the round-trip time to each zone outside this node's region. */
  listDistances(): { zone: string | undefined; ms: number }[] {
    return [...this.#zoneDistancesMs].flatMap(([zone, ms]) => (ms > 0 ? { zone, ms } : []))
  }

  #isInOwnZone(member: MemberId): boolean {
    const { members, selfId } = this.#options
    return members.get(member)?.zone === members.get(selfId)?.zone
  }

  #updateZoneDistances(): void {
    this.#zoneDistancesMs.clear()
    for (const [id, { distanceMs }] of this.#links) {
      if (distanceMs === Infinity || this.#isInOwnZone(id)) continue
      const zone = this.#options.members.get(id)?.zone
      const roundedMs = distanceStepMs * Math.floor(distanceMs / distanceStepMs)
      this.#zoneDistancesMs.set(zone, Math.min(roundedMs, this.#zoneDistancesMs.get(zone) ?? Infinity))
    }
  }

  #createLink(): ProbedLink {
    const meter = new WaitMeter(this.#options.clock)
    return { meter, samples: new DelaySamples(), hasFailed: false, roundTripsMs: [], distanceMs: Infinity }
  }

  async #probe(peer: MemberId, link: ProbedLink): Promise<void> {
    const request = { padding: fullPacketPadding }
    link.meter.begin()
    const response = await this.#options.rpc.tryRequest(peer, echoRpc, request, { timeoutMs: probeTimeoutMs })
    const tookMs = link.meter.end()
    link.hasFailed = response === null
    if (response === null) return
    const windowSize = this.#isInOwnZone(peer) ? roundTripsMax.withinZone : roundTripsMax.betweenZones
    link.roundTripsMs = [...link.roundTripsMs, tookMs].slice(-windowSize)
    link.distanceMs = Math.min(...link.roundTripsMs)
  }
}
