import type { DrainTracker } from '#node/core/cluster/draining.ts'
import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { Members } from '#node/core/cluster/members.ts'
import type { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import type { Readiness } from '#node/core/cluster/readiness.ts'
import type { Environment } from '#util/environment.ts'
import type { MemberId } from '#util/ids.ts'
import { alignedDelayMs } from '#util/timing.ts'
import type { DiskWaits } from './disk-waits.ts'
import type { RoundTrips } from './round-trips.ts'
import { DelaySamples, lowerMedian } from './samples.ts'
import { isFarFaster, SlownessVerdict, type SlowCause } from './verdict.ts'

/**
 * The pauses between checks. They vary, because checks at a fixed interval could always fall between the
 * stalls of a periodic CPU throttle.
 */
const checkIntervalsMs = [600, 1_200, 800, 1_400, 1_000]
/**
 * If a check runs this late, the process must have been suspended. The check is skipped, because nothing was
 * measured in that time.
 */
const suspendedMsMin = 5_000
/**
 * If the process uses at least this share of a core, the lag of its event loop is attributed to its own work,
 * and not to a host that starves it of CPU time.
 */
const busyShareMin = 0.25
/** At or above this CPU load of the primary, its late responses are not blamed on this node's link to it. */
const busyPrimaryPercent = 70
/**
 * A member that has fallen silent is still included in the comparison of delays for this long, because a bad
 * link also loses heartbeats. The time is shorter than the ten seconds that it takes to mark a node as slow,
 * so that dead peers can't make this node look slow.
 */
const peerSilenceMsMax = 6_000

type SlownessMonitorOptions = Environment & {
  draining: DrainTracker
  failureDetector: FailureDetector
  members: Members
  primaryTracker: PrimaryTracker
  readiness: Readiness
  roundTrips: RoundTrips
  cpuTimeMs: () => number
  diskWaits: DiskWaits
}

/** Compares this node's delays with its peers', and takes it out of service while it is far slower. */
export class SlownessMonitor {
  readonly #options: SlownessMonitorOptions
  readonly #verdict = new SlownessVerdict()
  readonly #lags = new DelaySamples()
  /** The monotonic time and the CPU time of the last checks, oldest first. */
  #usage: { readonly atMs: number; readonly cpuMs: number }[] = []
  #delayMs = 0
  #cause: SlowCause | null = null
  #isDispensable = false

  constructor(options: SlownessMonitorOptions) {
    this.#options = options
    const { draining, failureDetector, readiness, roundTrips } = options
    failureDetector.report(() => ({
      delayMs: this.#delayMs,
      peakDelayMs: Math.round(roundTrips.peakDelayMs()),
      ...(this.#cause && { slow: this.#cause }),
    }))
    draining.addReason(() => (this.#cause === null ? null : 'slow'))
    readiness.add(() => (this.#isDispensable ? `is far slower than its peers (${this.#cause})` : null))
  }

  start(): void {
    this.#schedule(0)
  }

  #schedule(round: number): void {
    const { clock } = this.#options
    const delayMs = alignedDelayMs(clock, checkIntervalsMs[round % checkIntervalsMs.length]!)
    const dueMs = clock.monotonicMs() + delayMs
    clock.timer(delayMs, () => {
      const lagMs = clock.monotonicMs() - dueMs
      if (lagMs < suspendedMsMin) this.#check(lagMs)
      this.#schedule(round + 1)
    })
  }

  #check(lagMs: number): void {
    const { clock, diskWaits, draining, failureDetector, logger, members, metrics } = this.#options
    const peers = this.#listPeers()
    this.#lags.add(lagMs)
    const delays = {
      disk: peers.length === 0 ? 0 : Math.round(diskWaits.sample()),
      cpu: Math.round(this.#lags.medianMs),
      network: Math.round(this.#sampleNetwork(peers)),
    }
    this.#delayMs = Math.max(...Object.values(delays))
    const peerDelaysMs = peers.map((id) => failureDetector.lastHeartbeat(id)?.delayMs ?? 0)
    const before = this.#cause
    this.#cause = this.#verdict.update({ delays, isBusy: this.#isBusy(), peerDelaysMs }, clock.monotonicMs())
    if (before === null && this.#cause !== null) {
      metrics.add('slow_periods_total')
      logger.warn({ cause: this.#cause, delaysMs: delays, peerDelaysMs }, 'this node is slow')
    }
    // A slow node reports itself as not ready only if at least half of all members are still in service, so
    // that load balancers always keep that many.
    this.#isDispensable =
      this.#cause !== null &&
      draining.ownReason() === 'slow' &&
      2 * peers.filter((id) => !draining.isDraining(id)).length >= members.list().length
  }

  #listPeers(): MemberId[] {
    const { failureDetector, members, selfId } = this.#options
    if (!members.selfIsMember()) return []
    const isPresent = (id: MemberId): boolean =>
      failureDetector.absence(id) === 'silent'
        ? (failureDetector.lastSeenMs(id) ?? Infinity) < peerSilenceMsMax
        : failureDetector.alive(id)
    return members
      .list()
      .map(({ id }) => id)
      .filter((id) => id !== selfId && failureDetector.lastHeartbeat(id) !== null && isPresent(id))
  }

  /**
   * Returns this node's network delay in milliseconds, which is the higher of two values:
   *
   * - The median delay of its links. With only one peer this value is ignored, because either end of that
   *   link may be the slow one.
   * - The delay of its link to the primary, which every order crosses. This value is ignored if the primary
   *   itself may be the cause.
   */
  #sampleNetwork(peers: readonly MemberId[]): number {
    const { failureDetector, primaryTracker, roundTrips, selfId } = this.#options
    const delaysMs = roundTrips.sample(peers)
    const toMostMs = peers.length < 2 ? 0 : lowerMedian([...delaysMs.values()])
    const primary = primaryTracker.primary()?.id ?? selfId
    const toPrimaryMs = delaysMs.get(primary) ?? 0
    const { loadPercent = 0, delayMs = 0, peakDelayMs = 0 } = failureDetector.lastHeartbeat(primary) ?? {}
    // Once this node is marked as slow, ignore the primary's peak delay. Otherwise one lost packet at the
    // primary would excuse this node, and it would flap between slow and healthy.
    const primaryMs = this.#cause === null ? Math.max(delayMs, peakDelayMs) : delayMs
    const isLinkAtFault = loadPercent < busyPrimaryPercent && isFarFaster(primaryMs, toPrimaryMs)
    return Math.max(toMostMs, isLinkAtFault ? toPrimaryMs : 0)
  }

  #isBusy(): boolean {
    const now = { atMs: this.#options.clock.monotonicMs(), cpuMs: this.#options.cpuTimeMs() }
    const [first = now] = this.#usage
    this.#usage = [...this.#usage, now].slice(-checkIntervalsMs.length)
    return now.cpuMs - first.cpuMs >= busyShareMin * (now.atMs - first.atMs)
  }
}
