import { isTakeoverComplete } from '../../homes/decide.ts'
import type { MemberId, UserId } from '../../kit/ids.ts'
import type { CartContext } from '../context.ts'
import type { Homes } from '../../homes/homes.ts'

/** Fetches a member's copy and merges it; false when it gave no valid answer. */
type Pull = (user: UserId, member: MemberId, timeoutMs: number) => Promise<boolean>

/** The cart is served after this long in any case: orders must be accepted again within two seconds of a failure. */
export const pullWaitMs = 1_000
/** Once enough members have answered, the others get this long. Changes that only they have were never acknowledged. */
const graceMs = 50
/** One request to one member. */
const pullTimeoutMs = 500
/** Between two requests to a member that did not answer. */
const againDelayMs = 150
/** When all missing members are known to be dead, the wait ends here, unless this node has just started. */
const deadWaitMs = 200

/** Fetches a cart from other members before this node serves it. */
export class Takeover {
  readonly #context: CartContext
  readonly #homes: Homes
  readonly #pullFrom: Pull

  constructor(context: CartContext, homes: Homes, pullFrom: Pull) {
    this.#context = context
    this.#homes = homes
    this.#pullFrom = pullFrom
  }

  /** Merges what the others have; true when nothing acknowledged can be missing. */
  async pull(user: UserId): Promise<boolean> {
    const { selfId, settings, members } = this.#context
    const isMember = (member: MemberId): boolean => members.get(member) !== null
    const answered = new Set<MemberId>([selfId])
    // Looked at after each answer, because the list of members may change meanwhile.
    const groups = (): (readonly MemberId[])[] => [
      this.#homes.serverSet(user),
      ...this.#homes.earlierSets(user),
    ]
    const others = (): MemberId[] =>
      [...new Set(groups().flat())].filter((member) => member !== selfId && isMember(member))
    const isComplete = (): boolean => isTakeoverComplete(groups(), answered, settings.cartAcks)
    await this.#collect(user, others, answered, isComplete)
    return this.#knowsMembers() && isComplete()
  }

  /** A node that was down, or is in a minority, may have missed a membership change that moved the cart to other members. */
  #knowsMembers(): boolean {
    const { log, members, transport } = this.#context
    if (!members.isCurrent()) return false
    if (log.primary() !== null) return true
    const peers = transport.connected().filter(({ id }) => members.get(id) !== null)
    return 2 * (peers.length + 1) >= members.list().length
  }

  #collect(
    user: UserId,
    others: () => readonly MemberId[],
    answered: Set<MemberId>,
    isComplete: () => boolean,
  ): Promise<void> {
    const { clock } = this.#context
    return new Promise((resolve, reject) => {
      let isOver = false
      const end = (): void => {
        isOver = true
        for (const cancel of timers) cancel()
        resolve()
      }
      const timers = [clock.timer(pullWaitMs, end)]
      const asked = new Set<MemberId>()
      const missing = (): MemberId[] => others().filter((member) => !answered.has(member))
      const look = (): void => {
        if (isOver) return
        if (missing().length === 0) end()
        else if (isComplete()) timers.push(clock.timer(this.#allDead(missing()) ? 0 : graceMs, end))
      }
      look()
      timers.push(
        clock.timer(deadWaitMs, () => {
          if (!isOver && this.#context.presence.hasHeardAll() && this.#allDead(missing())) end()
        }),
      )
      const ask = (member: MemberId): void => {
        if (isOver || this.#context.clock.isStopped) return
        this.#pullFrom(user, member, pullTimeoutMs).then((hasAnswered) => {
          if (hasAnswered) {
            answered.add(member)
            askNew()
          } else timers.push(clock.timer(againDelayMs, () => ask(member)))
          look()
        }, reject)
      }
      const askNew = (): void => {
        for (const member of others().filter((other) => !asked.has(other))) {
          asked.add(member)
          ask(member)
        }
      }
      askNew()
    })
  }

  #allDead(members: readonly MemberId[]): boolean {
    return members.every((member) => this.#homes.asker.isKnownDead(member))
  }
}
