import { minuteMs } from '#util/durations.ts'
import type { Failure } from './payment.ts'

/** A kind of call to a gateway. */
export type Operation =
  | 'verify'
  | 'amount'
  | 'create-session'
  | 'session'
  | 'capture'
  | 'expire-session'
  | 'create-refund'
  | 'refunds'
  | 'disputes'
  | 'events'
  | 'changes'
  | 'webhook'

/** The failures that concern every request. */
export const generalFailures: ReadonlySet<Failure> = new Set(['unreachable', 'server-error', 'unauthorized'])

type Streak = {
  readonly failure: Failure
  readonly count: number
  readonly sinceMs: number
  readonly atMs: number
}

/**
 * A call counts as failing persistently once it has failed `countMin` times in a row, over at least
 * `durationMsMin`.
 */
const lasting = { countMin: 3, durationMsMin: minuteMs }
/**
 * A failure is forgotten after this long. The primary repeats a failed call within five minutes, so a
 * persistent failure would have occurred again by then.
 */
const forgetAfterMs = 11 * minuteMs

/**
 * Returns whether a visitor could have caused a failure: by forging a webhook, choosing an amount, or paying
 * with an account that the provider declines.
 */
function canVisitorCause(operation: Operation, failure: Failure): boolean {
  if (operation === 'webhook' || operation === 'create-session' || failure === 'amount') return true
  return (
    (operation === 'session' || operation === 'capture') && (failure === 'missing' || failure === 'rejected')
  )
}

/** Finds the calls to one gateway that keep failing. All times are monotonic. */
export class FailureStreaks {
  readonly #streaks = new Map<Operation, Streak>()

  recordFailure(operation: Operation, failure: Failure, atMs: number): void {
    if (canVisitorCause(operation, failure)) return
    const last = this.#streaks.get(operation)
    const { count, sinceMs } = last && atMs - last.atMs < forgetAfterMs ? last : { count: 0, sinceMs: atMs }
    this.#streaks.set(operation, { failure, count: count + 1, sinceMs, atMs })
  }

  /**
   * Ends an operation's streak of failures. If `verify` was failing too, the provider was down and is now
   * back. The streaks of general failures then end for all operations, because this node may never call some
   * of them again.
   */
  recordSuccess(operation: Operation): void {
    const wasDown = this.#streaks.has('verify')
    for (const [other, { failure }] of this.#streaks)
      if (other === operation || (wasDown && generalFailures.has(failure))) this.#streaks.delete(other)
  }

  listLasting(nowMs: number): { operation: Operation; failure: Failure }[] {
    return [...this.#streaks].flatMap(([operation, { failure, count, sinceMs, atMs }]) => {
      const hasLasted = count >= lasting.countMin && atMs - sinceMs >= lasting.durationMsMin
      return hasLasted && nowMs - atMs < forgetAfterMs ? { operation, failure } : []
    })
  }
}
