import type { RequestOf, ResponseOf } from '#node/core/network/messages.ts'
import type { LogIndex, MemberId, UserId } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import type { HomeContext } from './context.ts'
import { stallToleranceMs } from './liveness-probe.ts'
import { homeTakeoversRpc, takeoversMax } from './messages.ts'
import type { UserData } from './user-data.ts'

/** After an event loop stall this long, another member may have taken over some of this node's users. */
const stallThresholdMs = 500
const stallCheckIntervalMs = 200
const requestTimeoutMs = 500
/**
 * After a stall, a node asks each member which users that member took over in the last so many milliseconds.
 * This margin is added to that duration. The member counts back from the request's arrival, so the margin
 * covers the request's time in transit.
 */
const marginMs = 2_000
/** The maximum number of requests to one member. A request is repeated only if another stall delayed it. */
const attemptsMax = 3

type Homes = {
  readonly data: UserData
  serverSet(user: UserId): MemberId[]
  earlierSets(user: UserId): readonly MemberId[][]
}
/** The last moment at which this node is known to have been running, and its member list version then. */
type Tick = { readonly atMs: number; readonly membersVersion: LogIndex }
type Takeover = { readonly user: UserId; readonly set: readonly MemberId[]; readonly atMs: number }

/**
 * Finds out which users another member may have served while this node's process was stalled. Every node
 * remembers its recent takeovers (the users whose home server it became). After a stall, a node asks each
 * member for that list once.
 */
export class StallRecovery {
  readonly #context: HomeContext
  readonly #homes: Homes
  #tick: Tick | null = null
  /** The users whose home server this node has recently become, oldest first. */
  readonly #takeovers: Takeover[] = []
  /** `#takeovers` contains every takeover since this monotonic time. Older ones may have been dropped. */
  #completeSinceMs: number
  readonly #pending = new Map<MemberId, Promise<unknown>>()
  /**
   * After a stall, this node asks each member which users it took over. For each member that could not tell,
   * this map has the monotonic time at which the stall ended.
   */
  readonly #unknownUntilMs = new Map<MemberId, number>()

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
    this.#completeSinceMs = context.clock.monotonicMs()
    context.rpc.handle(homeTakeoversRpc, async (from, request) => this.#handleRequest(from, request))
  }

  start(): void {
    this.#detect()
    every(this.#context.clock, stallCheckIntervalMs, () => this.#detect())
  }

  /**
   * Records that this node has become the home server of a user whom another member may have served before.
   */
  recordTakeover(user: UserId): void {
    this.#takeovers.push({ user, set: this.#homes.serverSet(user), atMs: this.#context.clock.monotonicMs() })
    if (this.#takeovers.length <= takeoversMax) return
    this.#completeSinceMs = this.#takeovers.splice(0, takeoversMax / 2).at(-1)?.atMs ?? this.#completeSinceMs
  }

  /**
   * After a stall, returns a promise that resolves when the user's other replicas have reported whether they
   * took over the user. This node must wait for it before serving the user. Returns null if no such request
   * is pending.
   */
  pending(user: UserId): Promise<unknown> | null {
    this.#detect()
    if (this.#pending.size === 0) return null
    return Promise.all(this.#getMembers(user).flatMap((member) => this.#pending.get(member) ?? []))
  }

  /**
   * Returns the latest monotonic time at which another member may have served the user without this node
   * learning of it, or -Infinity.
   */
  unknownUntilMs(user: UserId): number {
    if (this.#unknownUntilMs.size === 0) return -Infinity
    return Math.max(...this.#getMembers(user).map((member) => this.#unknownUntilMs.get(member) ?? -Infinity))
  }

  #getMembers(user: UserId): MemberId[] {
    return this.#homes.serverSet(user).concat(...this.#homes.earlierSets(user))
  }

  #detect(): void {
    const { clock, members, selfId } = this.#context
    const before = this.#tick
    const atMs = clock.monotonicMs()
    this.#tick = { atMs, membersVersion: members.version() }
    if (before === null || atMs - before.atMs <= stallThresholdMs) return
    const placed = new Set(members.placements().flatMap((list) => list.members.map(({ id }) => id)))
    for (const member of this.#unknownUntilMs.keys())
      if (!placed.has(member)) this.#unknownUntilMs.delete(member)
    placed.delete(selfId)
    for (const member of placed) {
      const all = Promise.all([this.#pending.get(member), this.#recover(member, before, atMs)]).then(() => {
        if (this.#pending.get(member) === all) this.#pending.delete(member)
      })
      this.#pending.set(member, all)
    }
  }

  async #recover(member: MemberId, before: Tick, endMs: number): Promise<void> {
    const users = await this.#request(member, before)
    if (users !== null) for (const user of users) this.#homes.data.deactivate(user)
    else this.#unknownUntilMs.set(member, Math.max(endMs, this.#unknownUntilMs.get(member) ?? endMs))
  }

  /** Returns the users that `member` has taken over since the stall began, or null if that is unknown. */
  async #request(member: MemberId, { atMs, membersVersion }: Tick): Promise<readonly UserId[] | null> {
    const { clock, failureDetector, rpc } = this.#context
    if (!failureDetector.alive(member)) return null
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const sentAtMs = clock.monotonicMs()
      const request = { withinMs: Math.ceil(sentAtMs - atMs) + marginMs, membersVersion }
      const response = await rpc.tryRequest(member, homeTakeoversRpc, request, {
        timeoutMs: requestTimeoutMs,
      })
      const tookMs = clock.monotonicMs() - sentAtMs
      if (response !== null && tookMs <= marginMs) return response.users
      if (tookMs <= requestTimeoutMs + stallToleranceMs) break
    }
    return null
  }

  #handleRequest(
    from: MemberId,
    { withinMs, membersVersion }: RequestOf<typeof homeTakeoversRpc>,
  ): ResponseOf<typeof homeTakeoversRpc> {
    const { clock, members } = this.#context
    const sinceMs = clock.monotonicMs() - withinMs
    // Respond with null (unknown) if this node no longer remembers all users that it took over in that
    // period, or if the member list has changed. Under another member list, a user may have moved to a member
    // that the caller does not ask.
    if (sinceMs <= this.#completeSinceMs || membersVersion !== members.version()) return { users: null }
    const recent = this.#takeovers.filter(({ set, atMs }) => atMs >= sinceMs && set.includes(from))
    return { users: recent.map(({ user }) => user) }
  }
}
