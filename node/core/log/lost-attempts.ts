import type { Clock } from '#util/clock.ts'
import type { CommandId, MemberId, Term } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'

const commandsMax = 10_000
/** Long enough for a supervisor to restart a node, which then reports whether the request has ended it. */
export const restartWaitMs = 15_000
/** How long the primary may take to hear that report, after this node has heard from the restarted one. */
const reportDelayMs = 1_000

type Primary = { readonly id: MemberId; readonly term: Term }
type Attempt = Primary & { readonly atMs: number; heldUntilMs: number }

/**
 * Remembers the primaries that got a command and never responded. If two of them are gone, the command may be
 * the cause, so it is not sent to a third right away. `CrashGuard` decides once they are back.
 */
export class LostAttempts {
  readonly #clock: Clock
  readonly #isAlive: (member: MemberId) => boolean
  /** For each command, its last attempt in each of its last two terms. */
  readonly #attempts = new LruMap<CommandId, readonly Attempt[]>(commandsMax)

  constructor(clock: Clock, isAlive: (member: MemberId) => boolean) {
    this.#clock = clock
    this.#isAlive = isAlive
  }

  add(id: CommandId, primary: Primary): void {
    const earlier = (this.#attempts.get(id) ?? []).filter(({ term }) => term !== primary.term)
    this.#attempts.set(id, [
      ...earlier.slice(-1),
      { ...primary, atMs: this.#clock.monotonicMs(), heldUntilMs: -Infinity },
    ])
  }

  /** Returns whether a command must wait instead of going to this primary. */
  isHeld(id: CommandId, primary: Primary): boolean {
    const attempts = this.#attempts.peek(id) ?? []
    const last = attempts[1]
    if (last === undefined || last.term >= primary.term) return false
    const nowMs = this.#clock.monotonicMs()
    if (attempts.some((attempt) => !this.#isAlive(attempt.id)))
      last.heldUntilMs = Math.min(nowMs + reportDelayMs, last.atMs + restartWaitMs)
    return nowMs < last.heldUntilMs
  }
}
