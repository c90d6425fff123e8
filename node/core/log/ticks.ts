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
   * Called with the elapsed ticks when the scheduled wake-up is due. On the primary it is called at once,
   * because a heartbeat is due. On any other member it is deferred until pending network messages have been
   * read, because they may prevent an election timeout.
   */
  readonly wake: (ticks: readonly RaftInput[]) => void
  /**
   * Called after this process has stalled for so long that the other members may have elected a new primary.
   */
  readonly onStall: (lastedMs: number) => void
}

/**
 * Generates ticks for the Raft core from the monotonic clock. It sets a timer only for the next tick at which
 * the core must act, and computes the ticks in between on demand.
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
    // Keep the current timer if it will fire less than two ticks before the new wake-up time. Every message
    // postpones the wake-up, and resetting the timer each time would dominate the CPU time of a busy node. An
    // overdue timer is kept too, because a new timer would fire one event loop iteration later.
    const nowMs = clock.monotonicMs()
    const dueMs = Math.max(nowMs, this.#expectedMs)
    if (this.#timerMs <= dueMs && this.#expectedMs - this.#timerMs < 2 * this.#tickMs) return
    this.#cancel()
    this.#timerMs = dueMs
    this.#cancel = clock.timer(this.#timerMs - nowMs, () => this.#wakeUp())
  }

  /**
   * Returns the ticks that have elapsed, except for the tick that is due at the scheduled wake-up. That tick
   * may trigger an election timeout, so it must reach the Raft core after the network messages that are
   * already waiting.
   */
  takeElapsed(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs - this.#tickMs)
  }

  /** Returns the elapsed ticks, including the one that is due at the scheduled wake-up. */
  #takeDue(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs)
  }

  /**
   * Drops the ticks that have elapsed but have not reached the Raft core. If no wake-up was missed, it drops
   * only whole heartbeat intervals, which keeps the heartbeats aligned.
   */
  discardElapsed(): void {
    const { clock, nodeConfig } = this.#options
    // After a missed wake-up, drop every elapsed tick. Otherwise the Raft core would first process a
    // heartbeat from the queue, and then count ticks from before that heartbeat as silence after it. This
    // follower would then be willing to vote too early, while the primary's lease is still valid.
    this.#discard(clock.monotonicMs() > this.#expectedMs ? this.#tickMs : nodeConfig.heartbeatMs)
  }

  #discard(unitMs: number): void {
    const nowMs = this.#options.clock.monotonicMs()
    // Round toward zero, not down. The last tick may have been delivered slightly early, which makes the
    // difference negative, and rounding down would deliver that tick twice.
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
      // After a stall, drop the remaining ticks instead of sending the missed heartbeats in a burst. The
      // replies could not return in time, so the primary would conclude that it has lost its quorum.
      this.#discard(nodeConfig.heartbeatMs)
      return wake(ticks)
    }
    clock.defer(() => {
      // If this follower has stalled, drop the ticks that it missed. Otherwise it would start an election
      // although the primary is healthy.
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
