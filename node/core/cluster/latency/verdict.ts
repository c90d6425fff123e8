/** Decides whether a node is slow. See the README for the reasons behind the rules. */

/** What can make a node slow. */
export const slowCauses = ['disk', 'cpu', 'network'] as const
/** What makes a node slow. */
export type SlowCause = (typeof slowCauses)[number]

/** What a node has typically waited for in the last seconds, in milliseconds. Distance is not included. */
export type Delays = { readonly [Cause in SlowCause]: number }

/** A shorter delay makes no node slow, however fast its peers are. */
export const slowDelayMsMin = 150
/** A slow node waits at least this many times as long as its peers. */
const slowRatio = 5
/** How many checks, one per second, a node must fail more than it passes before it counts as slow. */
const failedChecksMin = 10
/**
 * What a passed check counts for between the stalls of a disk, while no peer has a delay. So a disk is slow
 * if it alone stalls for more than a fifth of the time, as a volume does that spends each new burst credit.
 */
const passBetweenStalls = 0.25
/** An fsync or a request takes a few event loop iterations, so the loop's lag is in it several times. */
const iterationsPerWait = 4
/** How long a slow node must be fast before it returns. Each relapse doubles that, up to the maximum. */
const recovery = { minMs: 15_000, maxMs: 480_000 }
/** A node that has been fast for this long starts again with the shortest recovery. */
const relapseWindowMs = 3_600_000

/** One second's measurements. */
export type Check = {
  readonly delays: Delays
  /** Whether the event loop gets its CPU time, so that its lag comes from its own work. */
  readonly isBusy: boolean
  /** The longest of each peer's delays. */
  readonly peerDelaysMs: readonly number[]
}

/** Returns whether a peer is so much faster than this node that work should move to it. */
export function isFarFaster(peerDelayMs: number, ownDelayMs: number): boolean {
  return peerDelayMs * slowRatio <= ownDelayMs
}

/** Returns what delays this node far more than half of its peers, or null. `factor` scales its delays. */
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

/** Turns checks into a verdict that changes rarely. */
export class SlownessVerdict {
  #cause: SlowCause | null = null
  #failedChecks = 0
  #lastFailure: SlowCause | null = null
  #slowAtMs = -Infinity
  #recoveryMs = recovery.minMs

  /** Records a check at a monotonic time. Returns why the node counts as slow, or null. */
  update(check: Check, nowMs: number): SlowCause | null {
    if (this.#cause !== null) {
      // To return, a node must be twice as fast as it had to be to stay.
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
