import { backoffMs } from '../../../util/timing.ts'
import { pendingEventsMax, type Progress } from './delivery.ts'

/** How a queue treats its receiver. */
export type QueuePolicy = {
  /** Maximum concurrent deliveries. */
  readonly connectionsMax: number
  /** The backoff for an unavailable receiver. */
  readonly receiverBackoff: { readonly minMs: number; readonly maxMs: number }
  /** How many dropped events are remembered, for display to administrators. */
  readonly droppedEventsMax: number
  /** If true, the reader is never disabled, and a rejected event is dropped only after the receiver has accepted another. */
  readonly outlastsOutages: boolean
}

/** The shortest and longest delay before resending an event that the receiver rejected. */
const [retryDelayMinMs, retryDelayMaxMs] = [5_000, 3_600_000]
/** How long failures may last before the event is dropped or the reader is disabled. */
export const retryWindowMs = 3 * 86_400_000

type PendingEvent = {
  readonly number: number
  readonly subject: string
  /** The time of the first failure, or 0 if there was none. */
  sinceMs: number
  dueMs: number
  isSending: boolean
  /** True if this event was sent while the receiver was unavailable, to test whether the receiver has recovered. */
  isProbe: boolean
}

/**
 * The outcome of an attempt. `rejected` concerns this event only, and `unavailable` the receiver as a whole. `undeliverable`
 * is a rejection that no retry can change. `skipped` means that there was nothing to send.
 */
export type DeliveryOutcome = 'accepted' | 'rejected' | 'unavailable' | 'undeliverable' | 'skipped'
/** What follows an attempt: nothing, a retry, dropping the event, or disabling the reader. */
export type NextStep = 'done' | 'retry' | 'drop' | 'disable'

/**
 * Returns a retry delay equal to the time that the event has been failing, clamped and with jitter. This gives exponential
 * backoff without an attempt counter.
 */
function computeRetryDelayMs(failingMs: number, jitter: number): number {
  return Math.min(retryDelayMaxMs, Math.max(retryDelayMinMs, failingMs)) * (0.5 + jitter / 2)
}

/**
 * Schedules one reader's deliveries: in order per subject (such as an order), concurrently across subjects. All times are
 * cluster time, so that the next primary can resume from a checkpoint.
 */
export class DeliveryQueue {
  readonly #policy: QueuePolicy
  readonly #run: Pick<Progress, 'name' | 'run'>
  #cursor: number
  /** The undelivered events by event number, in the order in which they were queued. */
  readonly #pending = new Map<number, PendingEvent>()
  #dropped: Progress['dropped']
  #failingSinceMs: number
  /** How many attempts in a row found the receiver unavailable. Sending then pauses until `#backoffUntilMs`. */
  #unavailableCount = 0
  #backoffUntilMs = 0

  /** Resumes from a checkpoint. `findSubject` returns null for an event that has expired from the feed. */
  constructor(
    policy: QueuePolicy,
    { name, run, cursor, pending, dropped, failingSinceMs }: Progress,
    findSubject: (number: number) => string | null,
  ) {
    this.#policy = policy
    this.#run = { name, run }
    this.#cursor = cursor
    this.#dropped = dropped
    this.#failingSinceMs = failingSinceMs
    for (const [number, sinceMs] of pending) {
      const subject = findSubject(number)
      // The checkpoint stores no retry times, so its undelivered events are due immediately.
      if (subject !== null) this.#add({ number, subject }, sinceMs)
    }
  }

  get cursor(): number {
    return this.#cursor
  }

  get pendingCount(): number {
    return this.#pending.size
  }

  get failingSinceMs(): number {
    return this.#failingSinceMs
  }

  /** The number of the oldest pending event, or null if there is none. */
  get oldest(): number | null {
    return this.#pending.keys().next().value ?? null
  }

  /** How many more events can be enqueued now. Those behind a failed event don't count, or they would block other subjects. */
  get capacity(): number {
    const failedSubjects = new Set<string>()
    let untried = 0
    for (const { subject, sinceMs } of this.#pending.values()) {
      if (sinceMs > 0) failedSubjects.add(subject)
      else if (!failedSubjects.has(subject)) untried += 1
    }
    return Math.max(
      0,
      Math.min(this.#policy.connectionsMax * 2 - untried, pendingEventsMax - this.#pending.size),
    )
  }

  /** Enqueues feed events, and records `cursor` as the position up to which the event feed has been read. */
  enqueue(events: readonly { readonly number: number; readonly subject: string }[], cursor: number): void {
    for (const event of events) this.#add(event, 0)
    this.#cursor = cursor
  }

  /** Queues an event again, or ends its backoff if it is still waiting. Returns false if the queue is full. */
  requeue(event: Pick<PendingEvent, 'number' | 'subject'>): boolean {
    const waiting = this.#pending.get(event.number)
    if (waiting !== undefined) waiting.dueMs = 0
    if (waiting !== undefined || event.number > this.#cursor) return true
    if (this.#pending.size >= pendingEventsMax) return false
    this.#add(event, 0)
    this.#dropped = this.#dropped.filter((dropped) => dropped.event !== event.number)
    return true
  }

  #add({ number, subject }: Pick<PendingEvent, 'number' | 'subject'>, sinceMs: number): void {
    this.#pending.set(number, { number, subject, sinceMs, dueMs: 0, isSending: false, isProbe: false })
  }

  /** Returns the next due event and marks it as in flight. Returns null if none is due. */
  next(nowMs: number): number | null {
    const isUnavailable = this.#unavailableCount > 0
    const pending = [...this.#pending.values()]
    const sending = pending.filter(({ isSending }) => isSending).length
    if (sending >= (isUnavailable ? 1 : this.#policy.connectionsMax) || nowMs < this.#backoffUntilMs)
      return null
    const subjects = new Set<string>()
    let found: PendingEvent | null = null
    for (const event of pending) {
      if (subjects.has(event.subject)) continue
      subjects.add(event.subject)
      if (event.isSending || (!isUnavailable && event.dueMs > nowMs)) continue
      // While the receiver is unavailable, pick the event that has waited longest for a retry. This rotates through the
      // events, in case a single one is what makes the receiver fail.
      if (found === null || (isUnavailable && event.dueMs < found.dueMs)) found = event
    }
    if (found !== null) Object.assign(found, { isSending: true, isProbe: isUnavailable })
    return found?.number ?? null
  }

  /** Records an attempt's outcome and returns the next step. */
  recordOutcome(number: number, outcome: DeliveryOutcome, nowMs: number, jitter: number): NextStep {
    const event = this.#pending.get(number)
    if (event === undefined) return 'done'
    event.isSending = false
    if (outcome !== 'unavailable' && outcome !== 'skipped') {
      this.#unavailableCount = 0
      this.#backoffUntilMs = 0
    }
    if (outcome === 'undeliverable') return this.#drop(number, nowMs)
    if (outcome === 'accepted') this.#markRecovered()
    if (outcome === 'accepted' || outcome === 'skipped') {
      this.#remove(number)
      return 'done'
    }
    const { receiverBackoff, outlastsOutages } = this.#policy
    if (outcome === 'rejected' || !outlastsOutages) event.sinceMs ||= nowMs
    this.#failingSinceMs ||= nowMs
    // While the whole receiver is unavailable, the event gets no retry delay of its own, because it is not at fault.
    const failingMs = nowMs - (event.sinceMs || nowMs)
    event.dueMs = nowMs + (this.#unavailableCount > 0 ? 0 : computeRetryDelayMs(failingMs, jitter))
    // Lengthen the backoff only for the first failure of an outage, or for a delivery started during the outage. Other
    // deliveries that were in flight when the outage began must not count as further failures.
    if (outcome === 'unavailable' && (event.isProbe || this.#unavailableCount === 0)) {
      this.#unavailableCount += 1
      this.#backoffUntilMs = nowMs + backoffMs(this.#unavailableCount, jitter, receiverBackoff)
    }
    if (outlastsOutages) {
      // `#failingSinceMs` restarts at each success, so the receiver has accepted another event if it is later.
      const isAtFault = outcome === 'rejected' && event.sinceMs < this.#failingSinceMs
      return isAtFault && failingMs >= retryWindowMs ? this.#drop(number, nowMs) : 'retry'
    }
    const failed = [...this.#pending.values()].filter(({ sinceMs }) => sinceMs > 0)
    // The receiver counts as broken if it is unavailable or several events are failing. A single rejected event is not
    // enough, because the fault may lie with that event, and the shop may have sent no other.
    const isBroken = outcome === 'unavailable' || failed.length > 1
    if (isBroken && nowMs - this.#failingSinceMs >= retryWindowMs) return 'disable'
    return failingMs < retryWindowMs ? 'retry' : this.#drop(number, nowMs)
  }

  #remove(number: number): void {
    this.#pending.delete(number)
    // Otherwise a shop with few e-mails would count as failing until its next order.
    if (this.#policy.outlastsOutages && this.#pending.size === 0) this.#failingSinceMs = 0
  }

  #drop(number: number, nowMs: number): 'drop' {
    this.#remove(number)
    this.#dropped = [...this.#dropped, { event: number, atMs: nowMs }].slice(-this.#policy.droppedEventsMax)
    return 'drop'
  }

  /** Ends the backoff of the receiver and of every event. */
  retryNow(): void {
    this.#backoffUntilMs = 0
    for (const event of this.#pending.values()) event.dueMs = 0
  }

  /** Records that the receiver works again, and makes the events that began failing during its outage due at once. */
  #markRecovered(): void {
    if (this.#failingSinceMs === 0) return
    for (const event of this.#pending.values())
      if (event.sinceMs === 0 || event.sinceMs >= this.#failingSinceMs) event.dueMs = 0
    this.#failingSinceMs = 0
  }

  /** Clears all failure state, so that a re-enabled reader gets a full retry window for each event. */
  resetFailures(): void {
    this.#unavailableCount = 0
    this.#backoffUntilMs = 0
    this.#failingSinceMs = 0
    for (const event of this.#pending.values()) Object.assign(event, { sinceMs: 0, dueMs: 0 })
  }

  progress(): Progress {
    return {
      ...this.#run,
      cursor: this.#cursor,
      pending: [...this.#pending.values()].map(({ number, sinceMs }) => [number, sinceMs]),
      failingSinceMs: this.#failingSinceMs,
      dropped: this.#dropped,
    }
  }
}
