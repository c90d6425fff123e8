import { sumBy } from 'es-toolkit/math'
import { dayMs } from '#util/durations.ts'
import { backoffMs } from '#util/timing.ts'
import { createDeferredQueue, type DeferredQueue, type DeferredEvent, type DeferredRows } from './deferred.ts'
import { activeEventsMax, type Progress } from './delivery.ts'

/** How a queue treats its receiver. */
export type QueuePolicy = {
  /**
   * Maximum concurrent first attempts, not counting slow ones. Retries have a separate limit of one third of
   * this number.
   */
  readonly connectionsMax: number
  /** The backoff of retries while the receiver is unavailable. */
  readonly receiverBackoff: { readonly minMs: number; readonly maxMs: number }
  /** How many dropped events are remembered, for display to administrators. */
  readonly droppedEventsMax: number
  /**
   * If true, the reader is never disabled, and a long outage does not count toward an event's retry window.
   */
  readonly outlastsOutages: boolean
  /** Returns whether an event of this type waits for the earlier events of its subject. */
  readonly isOrdered: (type: string) => boolean
}

/** The shortest delay before resending an event that the receiver rejected. */
const retryDelayMinMs = 5_000
const retryDelayMaxMs = 3_600_000
/** How long failures may last before the event is dropped or the reader is disabled. */
export const retryWindowMs = 3 * dayMs
/**
 * Replaces `retryWindowMs` while the receiver accepts no events at all, if the policy has `outlastsOutages`.
 * The fault may then lie with the shop's configuration, for example, and not with the event.
 */
export const longRetryWindowMs = 14 * dayMs
/**
 * An attempt that takes longer than this no longer counts toward `connectionsMax`, so that it does not delay
 * other attempts.
 */
const slowAttemptMs = 2_000
/**
 * Hard limit on concurrent first attempts, including slow ones. Retries have a separate limit of the same
 * size. The total stays below the 50 connections that Postfix allows a client.
 */
const slowConnectionsMax = 20
/**
 * The time between first attempts while the receiver is unavailable. It is just below the dispatcher's tick.
 */
const outageIntervalMs = 900

type QueuedEvent = { readonly number: number; readonly subject: string; readonly type: string }

/** An event that is about to be sent, or in flight. */
type ActiveEvent = Omit<DeferredEvent, 'dueMs'> & {
  readonly isRetry: boolean
  /** When its attempt began, or null before that. */
  startedAtMs: number | null
}

/**
 * The outcome of a delivery attempt:
 *
 * - `accepted`: the event was delivered.
 * - `rejected`: the receiver refused this event, but probably works for others.
 * - `unavailable`: the receiver as a whole is probably down.
 * - `undeliverable`: a rejection that no retry can change.
 * - `skipped`: there was nothing to send.
 * - `held`: the channel may not send the event yet.
 */
export type DeliveryOutcome = 'accepted' | 'rejected' | 'unavailable' | 'undeliverable' | 'skipped' | 'held'
/** What follows an attempt: nothing, a retry, dropping the event, or disabling the reader. */
export type NextStep = 'done' | 'retry' | 'drop' | 'disable'

/**
 * Returns a retry delay equal to the time that the event has been failing, clamped and with jitter. This
 * gives exponential backoff without an attempt counter.
 */
function computeRetryDelayMs(failingMs: number, jitter: number): number {
  return Math.min(retryDelayMaxMs, Math.max(retryDelayMinMs, failingMs)) * (0.5 + jitter / 2)
}

/**
 * Schedules one reader's deliveries: in order per subject (such as an order), concurrently across subjects.
 * As in Postfix, new events pass through a small active queue, and every event that fails moves to the
 * deferred queue. All times are cluster time, so that the next primary can resume from a checkpoint.
 */
export class DeliveryQueue {
  readonly deferred: DeferredQueue
  readonly #policy: QueuePolicy
  readonly #run: Pick<Progress, 'name' | 'run'>
  #cursor: number
  /** The active events by event number, in the order in which they were queued. */
  readonly #active = new Map<number, ActiveEvent>()
  /**
   * When each finished event that is pending again was requeued. A new primary starts without these times.
   */
  readonly requeuedAtMs = new Map<number, number>()
  #dropped: Progress['dropped']
  #failingSinceMs: number
  #windowStartMs: number
  /** How many retries in a row found the receiver unavailable. Retries then pause until `#backoffUntilMs`. */
  #unavailableCount = 0
  #backoffUntilMs = 0
  #firstAttemptAtMs = -Infinity
  /**
   * Deferred events with a number above this get one early retry, without waiting until they are due. The
   * initial value is 0, so a new primary retries all deferred events once.
   */
  #sweepAfter = 0
  /** The lowest number of an event whose first attempt has failed since the last successful delivery. */
  #firstFailed = Infinity

  /** Resumes from a checkpoint. `findSubject` returns null for an event that has expired from the feed. */
  constructor(
    policy: QueuePolicy,
    progress: Progress,
    rows: DeferredRows,
    findSubject: (number: number) => string | null,
  ) {
    this.#policy = policy
    this.#run = { name: progress.name, run: progress.run }
    this.#cursor = progress.cursor
    this.#dropped = progress.dropped
    this.#failingSinceMs = progress.failingSinceMs
    this.#windowStartMs = progress.windowStartMs
    this.deferred = createDeferredQueue(rows, progress.deferredCount)
    for (const [number, sinceMs] of progress.active)
      this.#activate({ number, subject: findSubject(number) ?? '', sinceMs }, false)
  }

  get cursor(): number {
    return this.#cursor
  }

  get pendingCount(): number {
    return this.#active.size + this.deferred.size
  }

  get failingSinceMs(): number {
    return this.#failingSinceMs
  }

  /** The number of the oldest pending event, or null if there is none. */
  get oldest(): number | null {
    const oldest = Math.min(...this.#active.keys(), this.deferred.findAfter(0)?.number ?? Infinity)
    return Number.isFinite(oldest) ? oldest : null
  }

  /** The feed cursor up to which no event is pending: each was delivered, dropped, or not for this reader. */
  get finishedCursor(): number {
    return Math.min(this.#cursor, (this.oldest ?? Infinity) - 1)
  }

  /** How many more events can be enqueued now. Deferred events don't count. */
  get capacity(): number {
    const waiting = [...this.#active.values()].filter(({ startedAtMs }) => startedAtMs === null)
    return this.deferred.hasCapacity ? Math.max(0, this.#policy.connectionsMax * 2 - waiting.length) : 0
  }

  /** Enqueues feed events, and records `cursor` as the position up to which the event feed has been read. */
  enqueue(events: readonly QueuedEvent[], cursor: number): void {
    for (const event of events) this.#add(event)
    this.#cursor = cursor
  }

  /**
   * Queues an event again, or ends its backoff if it is still waiting. Returns false if the queue is full.
   */
  requeue(event: QueuedEvent): boolean {
    const { number, subject } = event
    if (this.#active.has(number) || number > this.#cursor) return true
    if (!this.deferred.hasCapacity || this.#active.size >= activeEventsMax / 2) return false
    const deferred = this.deferred.findAfter(number - 1)
    if (deferred?.number !== number) this.#add(event)
    else this.#makeDue(deferred.dueMs === null ? this.deferred.findOfSubject(subject) : deferred)
    this.#dropped = this.#dropped.filter((dropped) => dropped.event !== number)
    return true
  }

  #add({ number, subject, type }: QueuedEvent): void {
    const event = { number, subject, sinceMs: 0 }
    if (!this.#policy.isOrdered(type)) return this.#activate(event, false)
    const earlier = this.deferred.findOfSubject(subject)
    const isBehind = earlier !== null || this.#active.values().some((other) => other.subject === subject)
    if (!isBehind) return this.#activate(event, false)
    this.deferred.add({ ...event, dueMs: null })
    // Retry the subject's failed event right away. The new event may have removed the cause of the failure,
    // for example by correcting an order's email address.
    this.#makeDue(earlier)
  }

  #activate({ number, subject, sinceMs }: Omit<DeferredEvent, 'dueMs'>, isRetry: boolean): void {
    this.#active.set(number, { number, subject, sinceMs, isRetry, startedAtMs: null })
  }

  #makeDue(event: DeferredEvent | null): void {
    if (event === null || event.dueMs === null || event.dueMs === 0) return
    this.deferred.remove(event)
    this.deferred.add({ ...event, dueMs: 0 })
  }

  /** Returns the next due event and marks it as in flight. Returns null if none is due. */
  next(nowMs: number): number | null {
    this.#windowStartMs ||= Math.floor(nowMs)
    if (!this.deferred.hasCapacity) return null
    const event = this.#takeNew(nowMs) ?? this.#takeRetry(nowMs)
    if (event !== undefined) event.startedAtMs = nowMs
    return event?.number ?? null
  }

  /** Returns how many attempts are in flight. */
  countBusy(nowMs: number, countsSlow: boolean): number {
    const isBusy = ({ startedAtMs }: ActiveEvent): boolean =>
      startedAtMs !== null && (countsSlow || nowMs - startedAtMs < slowAttemptMs)
    return sumBy([...this.#active.values()], (event) => Number(isBusy(event)))
  }

  /** Returns whether an earlier attempt of an active event has failed. */
  hasFailed(number: number): boolean {
    return (this.#active.get(number)?.sinceMs ?? 0) > 0
  }

  /** Makes an event due again, because its attempt has ended without an outcome. */
  putBack(number: number): void {
    const event = this.#active.get(number)
    if (event !== undefined) event.startedAtMs = null
  }

  /** Returns whether a first attempt or a retry has a free connection. */
  #canStart(isRetry: boolean, connectionsMax: number, nowMs: number): boolean {
    const startTimes = [...this.#active.values()].flatMap((event) =>
      event.isRetry === isRetry && event.startedAtMs !== null ? [event.startedAtMs] : [],
    )
    const recent = startTimes.filter((startedAtMs) => nowMs - startedAtMs < slowAttemptMs)
    return recent.length < connectionsMax && startTimes.length < slowConnectionsMax
  }

  /**
   * Returns an event for its first attempt, if one may start now. First attempts ignore the receiver's
   * backoff: the receiver may be healthy, and the earlier failures may have been specific to those events.
   * During an outage, first attempts are limited to about one per second.
   */
  #takeNew(nowMs: number): ActiveEvent | undefined {
    if (this.#unavailableCount > 0 && nowMs - this.#firstAttemptAtMs < outageIntervalMs) return undefined
    if (!this.#canStart(false, this.#policy.connectionsMax, nowMs)) return undefined
    const event = this.#active.values().find(({ startedAtMs }) => startedAtMs === null)
    if (event !== undefined) this.#firstAttemptAtMs = nowMs
    return event
  }

  #takeRetry(nowMs: number): ActiveEvent | undefined {
    const isProbing = this.#unavailableCount > 0 && this.#active.values().some(({ isRetry }) => isRetry)
    if (isProbing || nowMs < this.#backoffUntilMs) return undefined
    if (!this.#canStart(true, Math.ceil(this.#policy.connectionsMax / 3), nowMs)) return undefined
    const event = this.deferred.findDue(nowMs) ?? this.#sweep()
    if (event === null) return undefined
    this.deferred.remove(event)
    this.#activate(event, true)
    return this.#active.get(event.number)
  }

  #sweep(): DeferredEvent | null {
    if (this.#sweepAfter === Infinity) return null
    const event = this.deferred.findScheduledAfter(this.#sweepAfter)
    this.#sweepAfter = event?.number ?? Infinity
    return event
  }

  /** Records an attempt's outcome and returns the next step. */
  recordOutcome(number: number, outcome: DeliveryOutcome, timeMs: number, jitter: number): NextStep {
    const event = this.#active.get(number)
    if (event === undefined) return 'done'
    this.#active.delete(number)
    const nowMs = Math.floor(timeMs)
    const wasUnavailable = this.#unavailableCount > 0
    this.#recordReceiver(event, outcome, nowMs, jitter)
    if (outcome === 'accepted' || outcome === 'skipped') return this.#finish(event, 'done', nowMs)
    const sinceMs = event.sinceMs || nowMs
    const next = outcome === 'undeliverable' ? 'drop' : this.#judge(outcome, sinceMs, nowMs)
    if (next === 'drop') return this.#finish(event, next, nowMs)
    let delayMs = computeRetryDelayMs(nowMs - sinceMs, jitter)
    // While the receiver is down, give the event little or no delay of its own. The receiver's backoff
    // already limits the rate of retries, and the deferred events take turns.
    if (outcome === 'unavailable')
      delayMs = wasUnavailable ? 0 : Math.min(delayMs, this.#policy.receiverBackoff.maxMs)
    this.deferred.add({ number, subject: event.subject, sinceMs, dueMs: Math.ceil(nowMs + delayMs) })
    return next
  }

  /** Records what an outcome says about the receiver as a whole. */
  #recordReceiver(event: ActiveEvent, outcome: DeliveryOutcome, nowMs: number, jitter: number): void {
    if (outcome === 'skipped' || outcome === 'held') return
    const { receiverBackoff, outlastsOutages } = this.#policy
    if (outcome !== 'unavailable') {
      this.#unavailableCount = 0
      this.#backoffUntilMs = 0
    } else if (this.#unavailableCount === 0 || (event.isRetry && nowMs >= this.#backoffUntilMs)) {
      // Lengthen the receiver's backoff only on the first failure, or when a retry fails after the previous
      // backoff has ended. Otherwise ten attempts that were in flight when the outage began would lengthen it
      // ten times.
      this.#unavailableCount += 1
      this.#backoffUntilMs = nowMs + backoffMs(this.#unavailableCount, jitter, receiverBackoff)
    }
    if (outcome === 'accepted') {
      // The receiver works again. Schedule an early retry for every deferred event that first failed after
      // the receiver's previous success.
      this.#sweepAfter = Math.min(this.#sweepAfter, this.#firstFailed - 1)
      this.#firstFailed = Infinity
      this.#failingSinceMs = 0
    } else if (outcome !== 'undeliverable') {
      this.#failingSinceMs ||= nowMs
      if (!event.isRetry) this.#firstFailed = Math.min(this.#firstFailed, event.number)
      if (outlastsOutages && outcome === 'unavailable' && nowMs - this.#failingSinceMs >= dayMs)
        this.#windowStartMs = nowMs
    }
  }

  /**
   * Decides whether to retry or drop an event that has been failing since `sinceMs`, or to disable the
   * reader.
   */
  #judge(outcome: DeliveryOutcome, sinceMs: number, nowMs: number): NextStep {
    const failingMs = nowMs - Math.max(sinceMs, this.#windowStartMs)
    let windowMs = retryWindowMs
    if (this.#policy.outlastsOutages) {
      // Use the long retry window if the receiver has accepted nothing since this event began to fail.
      // `#failingSinceMs` restarts after each success, so a value later than `sinceMs` means that another
      // event got through.
      if (outcome !== 'held' && sinceMs >= this.#failingSinceMs) windowMs = longRetryWindowMs
    } else if (nowMs - this.#failingSinceMs >= retryWindowMs) {
      // Disable the reader only if the receiver is unavailable or another event is failing too. A single
      // rejected event is not enough: the fault may lie with that event, and the shop may have sent no other.
      if (outcome === 'unavailable' || this.deferred.findScheduledAfter(0) !== null) return 'disable'
    }
    return failingMs < windowMs ? 'retry' : 'drop'
  }

  /** Completes a delivered or dropped event, and activates the next waiting event of the same subject. */
  #finish({ number, subject }: ActiveEvent, step: 'done' | 'drop', nowMs: number): NextStep {
    if (step === 'drop')
      this.#dropped = [...this.#dropped, { event: number, atMs: nowMs }].slice(-this.#policy.droppedEventsMax)
    this.requeuedAtMs.delete(number)
    const follower = this.deferred.findOfSubject(subject)
    if (follower?.dueMs === null) {
      this.deferred.remove(follower)
      this.#activate(follower, false)
    }
    // Clear the failing state once the queue is empty. Otherwise a shop that sends few emails would be
    // reported as failing until its next order causes a successful delivery.
    if (this.#policy.outlastsOutages && this.pendingCount === 0) this.#failingSinceMs = 0
    return step
  }

  /** Ends the backoff of the receiver and of every event. */
  retryNow(): void {
    this.#backoffUntilMs = 0
    this.#sweepAfter = 0
  }

  /** Clears all failure state, so that a re-enabled reader gets a full retry window for each event. */
  resetFailures(): void {
    this.retryNow()
    this.#unavailableCount = 0
    this.#failingSinceMs = 0
    this.#windowStartMs = 0
  }

  progress(): Progress {
    return {
      ...this.#run,
      cursor: this.#cursor,
      active: [...this.#active.values()].map(({ number, sinceMs }) => [number, sinceMs]),
      deferredCount: this.deferred.size,
      failingSinceMs: this.#failingSinceMs,
      windowStartMs: this.#windowStartMs,
      dropped: this.#dropped,
    }
  }
}
