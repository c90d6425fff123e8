import type { CancelTimer } from '../../util/clock.ts'
import type { Environment } from '../../util/environment.ts'
import type { NodeConfig } from '../../util/node-config.ts'
import type { RaftInput, RaftOptions } from '../raft/types.ts'

/** The number of Raft ticks per heartbeat interval. Election timeouts are counted in ticks of this length. */
const heartbeatTicks = 4
/**
 * The tick timer sleeps at most this many ticks, because it can detect a stalled process only by waking up late. A follower
 * wakes up for every heartbeat anyway, so this limit adds no wake-ups.
 */
const sleepTicksMax = 2 * heartbeatTicks
/** The primary's lease lasts this fraction of the minimum election timeout, which tolerates 10% clock drift. */
const leaseFraction = 0.8
/** If the tick timer fires more than this many ticks late, the process counts as having stalled. */
const lateTicksMax = 3
/** A tick is delivered up to this fraction of a tick before it is due, because timers may fire slightly early. */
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
  /** Called when the scheduled tick is due, after pending messages were read. `isLate` indicates a stall. */
  readonly wake: (isLate: boolean) => void
  /** Called after a stall that was long enough for an election. */
  readonly onStall: (lastedMs: number) => void
}

/** Generates ticks for the Raft core from the monotonic clock. It sleeps until a tick matters, and counts the rest lazily. */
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
    // Keep the current timer if it fires less than two ticks early. Every message postpones the wake-up, and resetting the
    // timer each time would dominate the CPU time of a busy node.
    const earlyTicks = (this.#expectedMs - this.#timerMs) / this.#tickMs
    if (earlyTicks >= 0 && earlyTicks < 2) return
    this.#cancel()
    const nowMs = clock.monotonicMs()
    this.#timerMs = Math.max(nowMs, this.#expectedMs)
    this.#cancel = clock.timer(this.#timerMs - nowMs, () => this.#wakeUp())
  }

  /** Returns the elapsed ticks, except the one due at the wake-up, so that waiting messages precede a timeout. */
  takeElapsed(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs - this.#tickMs)
  }

  /** Returns the elapsed ticks, including the one that is due at the scheduled wake-up. */
  takeDue(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs)
  }

  /** Skips the ticks that have elapsed but not reached the Raft core, rounded down to whole heartbeat intervals if that is safe. */
  discardElapsed(): void {
    const { clock, nodeConfig } = this.#options
    const nowMs = clock.monotonicMs()
    // After a missed wake-up, a queued heartbeat precedes ticks that are older. They would end stickiness before the lease.
    const unitMs = nowMs > this.#expectedMs ? this.#tickMs : nodeConfig.heartbeatMs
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
    const { clock, wake } = this.#options
    const lateMs = clock.monotonicMs() - this.#timerMs
    this.#timerMs = Number.POSITIVE_INFINITY
    const isLate = lateMs > lateTicksMax * this.#tickMs
    if (isLate) this.#reportStall(lateMs)
    clock.defer(() => wake(isLate))
  }

  /** Logs that this process stalled. It warns only if the stall was long enough for an election to take place. */
  #reportStall(lateMs: number): void {
    const { logger, nodeConfig, onStall } = this.#options
    const message = 'this process stalled'
    if (lateMs < nodeConfig.electionTimeoutMaxMs) return logger.debug({ lateMs: Math.round(lateMs) }, message)
    logger.warn({ lateMs: Math.round(lateMs) }, message)
    onStall(lateMs)
  }
}
