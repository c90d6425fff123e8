/**
 * Time for the consensus core, counted in ticks by the monotonic clock. A node sleeps until one of them is due. Those before
 * it are counted when something wakes the node up.
 */
import type { Environment } from '../kit/environment.ts'
import type { CancelTimer } from '../kit/clock.ts'
import type { Settings } from '../kit/settings.ts'
import type { RaftInput, RaftOptions } from '../raft/types.ts'

/** Fine enough for a campaign soon after a primary has died. Ticks at which nothing happens cost nothing. */
const heartbeatTicks = 4
/**
 * A longer sleep would hide that the process stood still. Whole heartbeats, because Node.js wakes up even for a timer that was
 * cancelled, and a follower is awake then anyway.
 */
const sleepTicksMax = 2 * heartbeatTicks
/** The lease ends before any voter may elect another primary, with room for clocks that drift by 10 %. */
const leaseShare = 0.8
/** A timer that fires this many ticks too late shows that the process stood still. */
const lateTicksMax = 3
/** A timer may fire a little too early (process/system.ts). */
const earlyTicksMax = 0.1

type Times = Pick<RaftOptions, 'heartbeatTicks' | 'electionTicksMin' | 'electionTicksMax' | 'leaseMs'>

function tickMsOf({ heartbeatMs }: Settings): number {
  return heartbeatMs / heartbeatTicks
}

/** The times of the core. */
export function timesOf(settings: Settings): Times {
  const { electionTimeoutMinMs, electionTimeoutMaxMs } = settings
  return {
    heartbeatTicks,
    electionTicksMin: Math.ceil(electionTimeoutMinMs / tickMsOf(settings)),
    electionTicksMax: Math.ceil(electionTimeoutMaxMs / tickMsOf(settings)),
    leaseMs: electionTimeoutMinMs * leaseShare,
  }
}

type TicksOptions = Environment & {
  /** The tick that was expected is here, and so are the messages that came before it. `isLate`: the process stood still. */
  readonly wake: (isLate: boolean) => void
  /** The process stood still for so long that there may have been an election. */
  readonly stoodStill: (lastedMs: number) => void
}

export class Ticks {
  readonly #options: TicksOptions
  readonly #tickMs: number
  /** All ticks up to this moment were counted. */
  #countedMs: number
  #expectedMs = Number.POSITIVE_INFINITY
  #timerMs = Number.POSITIVE_INFINITY
  #cancel: CancelTimer = () => undefined

  constructor(options: TicksOptions) {
    this.#options = options
    this.#tickMs = tickMsOf(options.settings)
    // Heartbeats leave when the nodes do their repeated work (kit/waits.ts).
    this.#countedMs = options.clock.monotonicMs() - (options.clock.wallMs() % options.settings.heartbeatMs)
  }

  stop(): void {
    this.#cancel()
  }

  /** Wakes the node up at the tick that comes after so many, or earlier. */
  expect(ticks: number): void {
    const { clock } = this.#options
    this.#expectedMs = this.#countedMs + Math.min(ticks, sleepTicksMax) * this.#tickMs
    // Each message moves this moment. Setting the timer anew each time would cost more than all else on a busy node.
    const earlyTicks = (this.#expectedMs - this.#timerMs) / this.#tickMs
    if (earlyTicks >= 0 && earlyTicks < 2) return
    this.#cancel()
    const nowMs = clock.monotonicMs()
    this.#timerMs = Math.max(nowMs, this.#expectedMs)
    this.#cancel = clock.timer(this.#timerMs - nowMs, () => this.#wakeUp())
  }

  /** The ticks since those that were last counted. The expected one waits, so that messages go before it. */
  passed(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs - this.#tickMs)
  }

  /** The same with the expected one. */
  passedWithExpected(): readonly RaftInput[] {
    return this.#countThrough(this.#expectedMs)
  }

  /** The time since the last tick that was counted does not count, in whole heartbeats. */
  forget(): void {
    const { clock, settings } = this.#options
    // The last tick may have been counted a little early, and nothing must count twice.
    const uncounted = Math.trunc((clock.monotonicMs() - this.#countedMs) / settings.heartbeatMs)
    this.#countedMs += uncounted * settings.heartbeatMs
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
    if (isLate) this.#stoodStill(lateMs)
    clock.defer(() => wake(isLate))
  }

  /** Normal for a moment on a busy machine; worth a warning when an election could have come of it. */
  #stoodStill(lateMs: number): void {
    const { logger, settings, stoodStill } = this.#options
    const message = 'this process stood still'
    if (lateMs < settings.electionTimeoutMaxMs) return logger.debug({ lateMs: Math.round(lateMs) }, message)
    logger.warn({ lateMs: Math.round(lateMs) }, message)
    stoodStill(lateMs)
  }
}
