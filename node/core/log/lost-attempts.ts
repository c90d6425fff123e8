import type { Clock } from '#util/clock.ts'
import type { CommandId, MemberId, Term } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'

const commandsMax = 10_000
/**
 * How long to wait for a crashed node to come back. That is enough for a supervisor to restart the node,
 * which then reports the request that it crashed on.
 */
export const restartWaitMs = 15_000
/**
 * After this node sees that a crashed node is back, it waits this much longer, so that the primary has also
 * received that node's crash report.
 */
const reportDelayMs = 1_000

type Primary = { readonly id: MemberId; readonly term: Term }
type Attempt = Primary & { readonly atMs: number; heldUntilMs: number }

/**
 * Remembers the primaries that received a command and never responded. If two primaries in a row did not
 * respond and one of them is down, the command may be what crashes them. So it is not sent to a third primary
 * right away. Once the crashed nodes are back, `CrashGuard` decides whether the command may run.
 */
export class LostAttempts {
  readonly #clock: Clock
  readonly #isAlive: (member: MemberId) => boolean
  /**
   * For each command, the attempts that got no response: the last one in each of the two most recent Raft
   * terms.
   */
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

  /**
   * Returns whether a command must wait before it is sent to this primary, because it may have crashed the
   * previous two.
   */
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
