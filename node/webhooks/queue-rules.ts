/** Which event a receiver gets next. Those of one order come one after the other, and all others don't wait for them. */
import { backOffMs } from '../kit/waits.ts'
import { givenUpKept, openEventsMax } from './webhook.ts'
import type { Progress } from './webhook.ts'

/** A receiver that needs a second for each event gets as many a second. */
export const connectionsMax = 8
/** Until an event is tried again that its receiver refuses. Most mistakes are mended within hours. */
const [pauseMinMs, pauseMaxMs] = [5_000, 3_600_000]
/** A receiver that gives no answer. One that is back should not wait for long. */
const receiverBackOff = { minMs: 1_000, maxMs: 300_000 }
/** Then a person has to look. */
export const patienceMs = 3 * 86_400_000

type Open = {
  readonly number: number
  readonly subject: string
  /** When it failed first; 0 when it never did. */
  sinceMs: number
  dueMs: number
  isSending: boolean
  /** Sent to a silent receiver, to see whether it is back. */
  isProbe: boolean
}

/** `refused`: the receiver answered, and did not accept the event. `silent`: it can accept nothing now. */
export type Outcome = 'accepted' | 'refused' | 'silent'

/** As long as it has failed already. So a change of primary, which tries at once, makes nothing later. */
function pauseMs(failingMs: number, chance: number): number {
  return Math.min(pauseMaxMs, Math.max(pauseMinMs, failingMs)) * (0.5 + chance / 2)
}

/** All times are log times, because the next primary goes on with them. */
export class SendingQueue {
  readonly #run: Pick<Progress, 'name' | 'run'>
  #place: number
  /** In the order of the feed. */
  readonly #open = new Map<number, Open>()
  #givenUp: Progress['givenUp']
  #failingSinceMs: number
  /** Attempts in a row that got no answer, and until when nothing is sent because of them. */
  #silences = 0
  #restsUntilMs = 0

  /** `subjectOf`: null for an event that the feed no longer has. */
  constructor(
    { name, run, place, open, givenUp, failingSinceMs }: Progress,
    subjectOf: (number: number) => string | null,
  ) {
    this.#run = { name, run }
    this.#place = place
    this.#givenUp = givenUp
    this.#failingSinceMs = failingSinceMs
    for (const [number, sinceMs] of open) {
      const subject = subjectOf(number)
      // A new primary tries again at once.
      if (subject !== null) this.#add({ number, subject }, sinceMs)
    }
  }

  get place(): number {
    return this.#place
  }

  get openCount(): number {
    return this.#open.size
  }

  get failingSinceMs(): number {
    return this.#failingSinceMs
  }

  /** The first event that was not accepted; null when there is none. */
  get oldest(): number | null {
    return this.#open.keys().next().value ?? null
  }

  /** How many more events it takes now. */
  get room(): number {
    let untried = 0
    for (const { sinceMs } of this.#open.values()) if (sinceMs === 0) untried += 1
    return Math.max(0, Math.min(connectionsMax * 2 - untried, openEventsMax - this.#open.size))
  }

  /** Takes the next events of the feed; `place` is behind all that were looked at. */
  take(events: readonly { readonly number: number; readonly subject: string }[], place: number): void {
    for (const event of events) this.#add(event, 0)
    this.#place = place
  }

  #add({ number, subject }: Pick<Open, 'number' | 'subject'>, sinceMs: number): void {
    this.#open.set(number, { number, subject, sinceMs, dueMs: 0, isSending: false, isProbe: false })
  }

  /** The event to send now, which counts as being sent from then on; null when nothing is due. */
  next(nowMs: number): number | null {
    const isSilent = this.#silences > 0
    const open = [...this.#open.values()]
    const sending = open.filter(({ isSending }) => isSending).length
    if (sending >= (isSilent ? 1 : connectionsMax) || nowMs < this.#restsUntilMs) return null
    const subjects = new Set<string>()
    let found: Open | null = null
    for (const event of open) {
      if (subjects.has(event.subject)) continue
      subjects.add(event.subject)
      if (event.isSending || (!isSilent && event.dueMs > nowMs)) continue
      // One event alone may be what silences the receiver. So each attempt is made with another one.
      if (found === null || (isSilent && event.dueMs < found.dueMs)) found = event
    }
    if (found !== null) Object.assign(found, { isSending: true, isProbe: isSilent })
    return found?.number ?? null
  }

  /** `give-up`: this event is not sent any more. `switch-off`: the receiver accepts nothing. */
  ended(
    number: number,
    outcome: Outcome,
    nowMs: number,
    chance: number,
  ): 'well' | 'again' | 'give-up' | 'switch-off' {
    const event = this.#open.get(number)
    if (event === undefined) return 'well'
    event.isSending = false
    if (outcome !== 'silent') {
      this.#silences = 0
      this.#restsUntilMs = 0
    }
    if (outcome === 'accepted') {
      this.#open.delete(number)
      this.#works()
      return 'well'
    }
    event.sinceMs ||= nowMs
    this.#failingSinceMs ||= nowMs
    // While the receiver is silent, any other event would have failed, too.
    event.dueMs = nowMs + (this.#silences > 0 ? 0 : pauseMs(nowMs - event.sinceMs, chance))
    // Those that were under way together are silent together.
    if (outcome === 'silent' && (event.isProbe || this.#silences === 0)) {
      this.#silences += 1
      this.#restsUntilMs = nowMs + backOffMs(this.#silences, chance, receiverBackOff)
    }
    const failed = [...this.#open.values()].filter(({ sinceMs }) => sinceMs > 0)
    // In a quiet shop one event that is refused says nothing about the next one.
    const isBroken = outcome === 'silent' || failed.length > 1
    if (isBroken && nowMs - this.#failingSinceMs >= patienceMs) return 'switch-off'
    if (nowMs - event.sinceMs < patienceMs) return 'again'
    this.#open.delete(number)
    this.#givenUp = [...this.#givenUp, { event: number, atMs: nowMs }].slice(-givenUpKept)
    return 'give-up'
  }

  /** Events that failed only because of the outage are due at once. */
  #works(): void {
    if (this.#failingSinceMs === 0) return
    for (const event of this.#open.values()) if (event.sinceMs >= this.#failingSinceMs) event.dueMs = 0
    this.#failingSinceMs = 0
  }

  /** When it is switched on again, each event gets its whole time anew. */
  forgive(): void {
    this.#silences = 0
    this.#restsUntilMs = 0
    this.#failingSinceMs = 0
    for (const event of this.#open.values()) Object.assign(event, { sinceMs: 0, dueMs: 0 })
  }

  progress(): Progress {
    const open = [...this.#open.values()].map(({ number, sinceMs }): Progress['open'][number] => [
      number,
      sinceMs,
    ])
    return {
      ...this.#run,
      place: this.#place,
      open,
      failingSinceMs: this.#failingSinceMs,
      givenUp: this.#givenUp,
    }
  }
}
