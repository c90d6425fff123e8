import { hasReadQuorum } from '#node/core/homes/selection.ts'
import type { CartContext } from '#node/shop/carts/carts-table.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import type { CartReplicator } from './replicator.ts'

/**
 * How long a new home server waits for a read quorum of a cart's replicas before it serves the cart anyway.
 * Short, because orders must be accepted again within two seconds of a failure.
 */
export const pullWaitMs = 1_000
/**
 * How long to keep waiting for the remaining replicas once the read quorum is reached. Short, because the
 * quorum already has every acknowledged change.
 */
const graceMs = 50
const pullTimeoutMs = 500
const retryDelayMs = 150
/**
 * The quorum read gives up after this time if every member that has not responded is known to be down. Right
 * after startup it waits longer, because the failure detector can't tell yet which members are down.
 */
const deadWaitMs = 200

/** The quorum read with which a new home server collects a cart's replicas before serving it. */
export class Takeover {
  readonly #context: CartContext
  readonly #replicator: CartReplicator

  constructor(context: CartContext, replicator: CartReplicator) {
    this.#context = context
    this.#replicator = replicator
  }

  /**
   * Merges the other replicas. Returns whether the read quorum was reached, so no acknowledged change is
   * missing.
   */
  async pull(user: UserId): Promise<boolean> {
    const { homes, selfId, nodeConfig, members } = this.#context
    const isMember = (member: MemberId): boolean => members.get(member) !== null
    const responded = new Set<MemberId>([selfId])
    // The cart's current and earlier server sets. A function, because membership may change between
    // responses.
    const groups = (): (readonly MemberId[])[] => [homes.serverSet(user), ...homes.earlierSets(user)]
    const others = (): MemberId[] =>
      [...new Set(groups().flat())].filter((member) => member !== selfId && isMember(member))
    const isComplete = (): boolean => hasReadQuorum(groups(), responded, nodeConfig.cartAcks)
    await this.#collect(user, others, responded, isComplete)
    return this.#knowsMembers() && isComplete()
  }

  /**
   * Returns whether this node can trust its member list. A node that was down, or is in a minority, may have
   * missed a membership change that moved the cart to other members.
   */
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
    responded: Set<MemberId>,
    isComplete: () => boolean,
  ): Promise<void> {
    const { clock, failureDetector } = this.#context
    return new Promise((resolve, reject) => {
      let isOver = false
      const end = (): void => {
        isOver = true
        for (const cancel of timers) cancel()
        resolve()
      }
      const timers = [clock.timer(pullWaitMs, end)]
      const requested = new Set<MemberId>()
      const missing = (): MemberId[] => others().filter((member) => !responded.has(member))
      const endIfDone = (): void => {
        if (isOver) return
        if (missing().length === 0) end()
        else if (isComplete()) timers.push(clock.timer(this.#allDead(missing()) ? 0 : graceMs, end))
      }
      endIfDone()
      timers.push(
        clock.timer(deadWaitMs, () => {
          if (!isOver && failureDetector.isWarmedUp() && this.#allDead(missing())) end()
        }),
      )
      const pull = (member: MemberId): void => {
        if (isOver || clock.isStopped) return
        this.#replicator.pullFrom(user, member, pullTimeoutMs).then((hasResponded) => {
          if (hasResponded) {
            responded.add(member)
            pullFromNewMembers()
          } else timers.push(clock.timer(retryDelayMs, () => pull(member)))
          endIfDone()
        }, reject)
      }
      const pullFromNewMembers = (): void => {
        for (const member of others().filter((other) => !requested.has(other))) {
          requested.add(member)
          pull(member)
        }
      }
      pullFromNewMembers()
    })
  }

  #allDead(members: readonly MemberId[]): boolean {
    return members.every((member) => this.#context.homes.lookup.isKnownDead(member))
  }
}
