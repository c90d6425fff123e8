import type { RaftInput, RaftOptions } from '#node/core/raft/types.ts'
import type { CancelTimer } from '#util/clock.ts'
import type { Environment } from '#util/environment.ts'
import type { NodeConfig } from '#util/node-config.ts'

/** The number of Raft ticks per heartbeat interval. Election timeouts are counted in ticks of this length. */
const heartbeatTicks = 4
/**
 * The tick timer sleeps at most this many ticks, because it can detect a stalled process only by waking up
 * late. A follower wakes up for every heartbeat anyway, so this limit adds no wake-ups.
 */
const sleepTicksMax = 2 * heartbeatTicks
/**
 * The primary's lease lasts this fraction of the minimum election timeout, which tolerates 10% clock drift.
 */
const leaseFraction = 0.8
/** If the tick timer fires more than this many ticks late, the process counts as having stalled. */
const lateTicksMax = 3
/**
 * A tick is delivered up to this fraction of a tick before it is due, because timers may fire slightly early.
 */
const earlyTicksMax = 0.1

type RaftTiming = Pick<RaftOptions, 'heartbeatTicks' | 'electionTicksMin' | 'electionTicksMax' | 'leaseMs'>

function tickDurationMs({ heartbeatMs }: NodeConfig): number {
  return heartbeatMs / heartbeatTicks
}

/** Converts the configured timeouts to the ticks and lease duration of the Raft core. */
export function toRaftTiming(nodeConfig: NodeConfig): RaftTiming {
  const { electionTimeoutMinMs, electionTimeoutMaxMs } = nodeConfig
  return {
    heartbeatTicks,
    electionTicksMin: Math.ceil(electionTimeoutMinMs / tickDurationMs(nodeConfig)),
    electionTicksMax: Math.ceil(electionTimeoutMaxMs / tickDurationMs(nodeConfig)),
    leaseMs: electionTimeoutMinMs * leaseFraction,
  }
}

type TickerOptions = Environment & {
  readonly isPrimary: () => boolean
  /**
   * Called with the elapsed ticks when the scheduled one is due. A primary is called at once, because its
   * heartbeat is due. Any other member first reads its pending messages, which may prevent a timeout.
   */
  readonly wake: (ticks: readonly RaftInput[]) => void
  /** Called after a stall that was long enough for an election. */
  readonly onStall: (lastedMs: number) => void
}

/**
 * Generates ticks for the Raft core from the monotonic clock. It sleeps until a tick matters, and counts the
 * rest lazily.
 */
export class Ticker {
  readonly #options: TickerOptions
  readonly #tickMs: number
  /** The monotonic time through which ticks have been delivered. */
  #countedMs: number
  #expectedMs = Number.POSITIVE_INFINITY
  #timerMs = Number.POSITIVE_INFINITY
  #cancel: CancelTimer = () => undefined

  constructor(options: TickerOptions) {
    this.#options = options
    this.#tickMs = tickDurationMs(options.nodeConfig)
    // Align heartbeats with the other periodic timers (see `alignedDelayMs`).
    this.#countedMs = options.clock.monotonicMs() - (options.clock.wallMs() % options.nodeConfig.heartbeatMs)
  }

  stop(): void {
    this.#cancel()
  }

  /** Schedules a wake-up in at most `ticks` ticks. */
  schedule(ticks: number): void {
    const { clock } = this.#options
    this.#expectedMs = this.#countedMs + Math.min(ticks, sleepTicksMax) * this.#tickMs
    // Keep the current timer if it fires less than two ticks early. Every message postpones the wake-up, and
    // resetting the timer each time would dominate the CPU time of a busy node. An overdue timer is kept too,
    // because a new one would fire an event loop iteration later.
    const nowMs = clock.monotonicMs()
    const dueMs = Math.max(nowMs, this.#expectedMs)
    if (this.#timerMs <= dueMs && this.#expectedMs - this.#timerMs < 2 * this.#tickMs) return
    this.#cancel()
    this.#timerMs = dueMs
    this.#cancel = clock.timer(this.#timerMs - nowMs, () => this.#wakeUp())
  }

  /**
   * Returns the elapsed ticks, except the one due at the wake-up, so that waiting messages precede a timeout.
   */
  takeElapsed(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs - this.#tickMs)
  }

  /** Returns the elapsed ticks, including the one that is due at the scheduled wake-up. */
  #takeDue(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs)
  }

  /**
   * Skips the ticks that have elapsed but not reached the Raft core, rounded down to whole heartbeat
   * intervals if that is safe.
   */
  discardElapsed(): void {
    const { clock, nodeConfig } = this.#options
    // After a missed wake-up, a queued heartbeat precedes ticks that are older. They would end stickiness
    // before the lease.
    this.#discard(clock.monotonicMs() > this.#expectedMs ? this.#tickMs : nodeConfig.heartbeatMs)
  }

  #discard(unitMs: number): void {
    const nowMs = this.#options.clock.monotonicMs()
    // Truncate toward zero: the last tick may have been delivered early, and must not be delivered twice.
    this.#countedMs += Math.trunc((nowMs - this.#countedMs) / unitMs) * unitMs
  }

  #countThrough(lastMs: number): readonly RaftInput[] {
    const throughMs = Math.min(this.#options.clock.monotonicMs(), lastMs)
    const ticks = Math.floor((throughMs - this.#countedMs) / this.#tickMs + earlyTicksMax)
    if (ticks < 1) return []
    this.#countedMs += ticks * this.#tickMs
    return Array.from({ length: ticks }, () => ({ kind: 'tick' }))
  }

  #wakeUp(): void {
    const { clock, nodeConfig, isPrimary, wake } = this.#options
    const lateMs = clock.monotonicMs() - this.#timerMs
    this.#timerMs = Number.POSITIVE_INFINITY
    const isLate = lateMs > lateTicksMax * this.#tickMs
    if (isLate) this.#reportStall(lateMs)
    if (isPrimary()) {
      const ticks = this.#takeDue()
      // Missed heartbeats are not made up for. They would leave faster than replies can return, and the
      // primary would conclude that it has lost its quorum.
      this.#discard(nodeConfig.heartbeatMs)
      return wake(ticks)
    }
    clock.defer(() => {
      // A follower that has stalled must not campaign against a healthy primary.
      if (isLate) this.discardElapsed()
      wake(this.#takeDue())
    })
  }

  /**
   * Logs that this process stalled. It warns only if the stall was long enough for an election to take place.
   */
  #reportStall(lateMs: number): void {
    const { logger, nodeConfig, onStall } = this.#options
    const message = 'this process stalled'
    if (lateMs < nodeConfig.electionTimeoutMaxMs) return logger.debug({ lateMs: Math.round(lateMs) }, message)
    logger.warn({ lateMs: Math.round(lateMs) }, message)
    onStall(lateMs)
  }
}
