/** Decides whether a node is slow. See the README for the reasons behind the rules. */

/** The resources whose delay can get a node marked as slow. */
export const slowCauses = ['disk', 'cpu', 'network'] as const
/** The resource whose delay got a node marked as slow. */
export type SlowCause = (typeof slowCauses)[number]

/**
 * A node's typical delay in the last few seconds for each resource, in milliseconds. The network delay
 * excludes the time that is due to distance.
 */
export type Delays = { readonly [Cause in SlowCause]: number }

/** A node whose delay is below this is never marked as slow, however fast its peers are. */
export const slowDelayMsMin = 150
/** A node is marked as slow only if its delay is at least this many times that of its peers. */
const slowRatio = 5
/**
 * A node is marked as slow when its count of failed checks reaches this number. There is one check per
 * second. A failed check adds 1, and a passed check normally subtracts 1.
 */
const failedChecksMin = 10
/**
 * Normally a passed check subtracts 1 from the count of failed checks. If the last failure was due to the
 * disk and all peers are fast, it subtracts only this amount. So a disk counts as slow if it stalls for more
 * than a fifth of the time, as a cloud volume does when it has run out of burst credits.
 */
const passBetweenStalls = 0.25
/**
 * The number of event loop iterations that an fsync or a network request takes. Each iteration adds the
 * loop's lag to the measured time. So this many lags are subtracted from the disk and network delays, to
 * avoid blaming a slow CPU on the disk or the network.
 */
const iterationsPerWait = 4
/**
 * How long a slow node must stay fast before it returns to service. The time doubles whenever the node
 * becomes slow again, up to the maximum.
 */
const recovery = { minMs: 15_000, maxMs: 480_000 }
/** If a node has been fast for this long, its next recovery time starts again at the minimum. */
const relapseWindowMs = 3_600_000

/** One second's measurements. */
export type Check = {
  readonly delays: Delays
  /**
   * Whether the process gets enough CPU time. If so, its event loop's lag comes from its own work, and does
   * not mark it as slow.
   */
  readonly isBusy: boolean
  /** For each peer, the longest of its disk, CPU and network delays. */
  readonly peerDelaysMs: readonly number[]
}

/** Returns whether a peer is so much faster than this node that work should move to it. */
export function isFarFaster(peerDelayMs: number, ownDelayMs: number): boolean {
  return peerDelayMs * slowRatio <= ownDelayMs
}

/**
 * Returns the resource (disk, CPU or network) for which this node's delay is far higher than the delays of at
 * least half of its peers, or null. This node's delays are first multiplied by `factor`.
 */
function findCause({ delays, isBusy, peerDelaysMs }: Check, factor: number): SlowCause | null {
  const lagMs = iterationsPerWait * delays.cpu
  const own = { disk: delays.disk - lagMs, cpu: isBusy ? 0 : delays.cpu, network: delays.network - lagMs }
  const cause = slowCauses.find((candidate) => {
    const delayMs = factor * own[candidate]
    const faster = peerDelaysMs.filter((peerMs) => isFarFaster(peerMs, delayMs)).length
    return delayMs >= slowDelayMsMin && faster > 0 && 2 * faster >= peerDelaysMs.length
  })
  return cause ?? null
}

/**
 * Decides from the checks of each second whether this node counts as slow, with hysteresis so that the result
 * rarely changes.
 */
export class SlownessVerdict {
  #cause: SlowCause | null = null
  #failedChecks = 0
  #lastFailure: SlowCause | null = null
  #slowAtMs = -Infinity
  #recoveryMs = recovery.minMs

  /** Records a check at a monotonic time. Returns why the node counts as slow, or null. */
  update(check: Check, nowMs: number): SlowCause | null {
    if (this.#cause !== null) {
      // Double the node's delays for this check. To return to service, a slow node must be twice as fast as
      // the threshold at which it was marked as slow, which prevents flapping.
      if (findCause(check, 2) !== null) this.#slowAtMs = nowMs
      else if (nowMs - this.#slowAtMs >= this.#recoveryMs) this.#cause = null
      return this.#cause
    }
    const cause = findCause(check, 1)
    this.#lastFailure = cause ?? this.#lastFailure
    const arePeersFast = check.peerDelaysMs.every((delayMs) => delayMs < slowDelayMsMin)
    const pass = this.#lastFailure === 'disk' && arePeersFast ? passBetweenStalls : 1
    this.#failedChecks = Math.max(0, this.#failedChecks + (cause === null ? -pass : 1))
    if (this.#failedChecks < failedChecksMin) return null
    const isRelapse = nowMs - this.#slowAtMs < relapseWindowMs
    this.#recoveryMs = isRelapse ? Math.min(recovery.maxMs, 2 * this.#recoveryMs) : recovery.minMs
    this.#failedChecks = 0
    this.#slowAtMs = nowMs
    this.#cause = cause
    return cause
  }
}
