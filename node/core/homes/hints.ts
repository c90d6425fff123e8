import type { MemberId, NodeName, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { HomeContext } from './context.ts'

/** The maximum number of hints in memory, about 150 bytes each. */
const hintsMax = 20_000

type Homes = { serverSet(user: UserId): MemberId[] }

/**
 * Remembers the home servers that users' sessions name. A hint only selects the member that is tried first.
 * It never becomes an assignment, and a member serves a user only under its own assignment.
 */
export class HomeHints {
  readonly #context: HomeContext
  readonly #homes: Homes
  readonly #hints = new LruMap<UserId, NodeName>(hintsMax)

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
  }

  /** Stores a session's hint, unless the user has one already, which may be newer. */
  offer(user: UserId, node: NodeName): void {
    if (this.#hints.get(user) === undefined) this.#hints.set(user, node)
  }

  /** Records that `member` is serving the user. */
  confirm(user: UserId, member: MemberId): void {
    const node = this.#context.members.get(member)?.node
    if (node !== undefined) this.#hints.set(user, node)
  }

  /** Returns the hinted member if it can be the home server, otherwise null. */
  get(user: UserId): MemberId | null {
    const node = this.#hints.peek(user)
    if (node === undefined) return null
    return (
      this.#getCandidates(user).find((member) => this.#context.members.get(member)?.node === node) ?? null
    )
  }

  /**
   * Returns the member to try first, or null if the user has no hint. If the hinted member can't be the home
   * server, returns another member of the server set, which either is its successor or names it.
   */
  guess(user: UserId): MemberId | null {
    if (this.#hints.peek(user) === undefined) return null
    return this.get(user) ?? this.#getCandidates(user)[0] ?? null
  }

  /** Leaves out this node, which needs no hint to know that it is the home server. */
  #getCandidates(user: UserId): MemberId[] {
    const { draining, members, selfId } = this.#context
    if (members.refusal() !== null) return []
    return this.#homes.serverSet(user).filter((member) => member !== selfId && draining.acceptsUsers(member))
  }
}
