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
/** A node probes the voters, and further members up to this number. So its probes don't grow with them. */
const probedPeersMin = 4
/** No two data centers are farther apart. The rest of a round trip is a delay, even if it is constant. */
const distanceMsMax = 400
/**
 * A link's distance is the shortest of this many round trips. Between zones, it follows a new route before
 * that could make a node slow. Within a zone, a longer round trip is a fault.
 */
const roundTripsMax = { betweenZones: 8, withinZone: 1_800 }
/** Distances are rounded down to multiples of this, so that the zones of one region are equally near. */
const distanceStepMs = 10

type ProbedLink = {
  readonly meter: WaitMeter
  readonly samples: DelaySamples
  hasFailed: boolean
  /** The latest round trips, oldest first, and the shortest of them. */
  roundTripsMs: number[]
  distanceMs: number
}

type RoundTripsOptions = Environment & {
  members: Members
  primaryTracker: PrimaryTracker
  rpc: RpcRouter
}

/** Times round trips with full-size packets, and splits each into the link's distance and its delay. */
export class RoundTrips {
  readonly #options: RoundTripsOptions
  #links = new Map<MemberId, ProbedLink>()
  /** The distances to the other zones that have a probed member. */
  readonly #zoneDistancesMs = new Map<string | undefined, number>()

  constructor(options: RoundTripsOptions) {
    this.#options = options
    options.rpc.handle(echoRpc, async (_from, { padding }) => ({ padding }))
  }

  /** Takes a sample of the links to some of `peers`, and returns their delays. Call it once a second. */
  sample(peers: readonly MemberId[]): Map<MemberId, number> {
    const { primaryTracker, selfId } = this.#options
    const voters = peers.filter((id) => primaryTracker.voters().includes(id))
    const probed = [...new Set([...voters, ...peers])].slice(0, Math.max(probedPeersMin, voters.length))
    this.#links = new Map(probed.map((id) => [id, this.#links.get(id) ?? this.#createLink()]))
    this.#updateZoneDistances()
    for (const { meter, samples, hasFailed, distanceMs } of this.#links.values())
      samples.add((hasFailed ? probeTimeoutMs : meter.latestMs) - Math.min(distanceMsMax, distanceMs))
    // Only the primary's other links tell whether it is the cause of a slow one, so it probes them as often.
    const probesAll =
      primaryTracker.primary()?.id === selfId && this.#links.values().some(({ samples }) => !samples.isCalm)
    for (const [id, link] of this.#links) {
      const isDue = probesAll || !link.samples.isCalm || link.meter.idleMs >= calmProbeIntervalMs
      if (isDue && !link.meter.isWaiting) void this.#probe(id, link)
    }
    return new Map(this.#links.entries().map(([id, { samples }]) => [id, samples.medianMs]))
  }

  /**
   * Returns the longest delay that most links have had in the last half minute. It reveals moderate packet
   * loss at this host, which delays now one link and now another.
   */
  peakDelayMs(): number {
    return lowerMedian(Array.from(this.#links.values(), ({ samples }) => samples.peakMs))
  }

  /**
   * Returns the round trip to a member's zone, which is 0 within a region. A zone that is not probed counts
   * as the farthest.
   */
  distanceMs(member: MemberId): number {
    if (this.#zoneDistancesMs.size === 0 || this.#isInOwnZone(member)) return 0
    const known = this.#zoneDistancesMs.get(this.#options.members.get(member)?.zone)
    return known ?? Math.max(...this.#zoneDistancesMs.values())
  }

  /** Returns the round trips to the zones outside this node's region. */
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
    const kept = this.#isInOwnZone(peer) ? roundTripsMax.withinZone : roundTripsMax.betweenZones
    link.roundTripsMs = [...link.roundTripsMs, tookMs].slice(-kept)
    link.distanceMs = Math.min(...link.roundTripsMs)
  }
}
