import type { MemberId, NodeName, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { HomeContext } from './context.ts'

/**
 * The maximum number of users for whom a hint (their probable home server) is stored in memory. A hint takes
 * about 150 bytes.
 */
const hintsMax = 20_000

type Homes = { serverSet(user: UserId): MemberId[] }

/**
 * Remembers hints: the home server that each user's session names. A hint only selects the member to which a
 * request is sent first. It is never stored as an assignment, and that member serves the user only if its own
 * assignment says so.
 */
export class HomeHints {
  readonly #context: HomeContext
  readonly #homes: Homes
  readonly #hints = new LruMap<UserId, NodeName>(hintsMax)

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
  }

  /**
   * Stores the home server that a user's session names. An existing hint is left in place, because it may be
   * newer than the session.
   */
  offer(user: UserId, node: NodeName): void {
    if (this.#hints.get(user) === undefined) this.#hints.set(user, node)
  }

  /** Records that `member` is serving the user. */
  confirm(user: UserId, member: MemberId): void {
    const node = this.#context.members.get(member)?.node
    if (node !== undefined) this.#hints.set(user, node)
  }

  /**
   * Returns the user's probable home server according to the stored hint. Returns null if there is no hint,
   * or if that member is this node or can't serve the user now.
   */
  get(user: UserId): MemberId | null {
    const node = this.#hints.peek(user)
    if (node === undefined) return null
    return (
      this.#getCandidates(user).find((member) => this.#context.members.get(member)?.node === node) ?? null
    )
  }

  /**
   * Returns the member to which a user's request should be sent first, or null if the user has no hint. If
   * the hinted member is unavailable, returns another replica of the user's data. That replica has either
   * become the new home server, or responds with the assignment that it knows.
   */
  guess(user: UserId): MemberId | null {
    if (this.#hints.peek(user) === undefined) return null
    return this.get(user) ?? this.#getCandidates(user)[0] ?? null
  }

  /**
   * Returns the replicas of the user's data that can serve the user now. This node is left out, because it
   * needs no hint to know whether it is the home server.
   */
  #getCandidates(user: UserId): MemberId[] {
    const { draining, members, selfId } = this.#context
    if (members.refusal() !== null) return []
    return this.#homes.serverSet(user).filter((member) => member !== selfId && draining.acceptsUsers(member))
  }
}
