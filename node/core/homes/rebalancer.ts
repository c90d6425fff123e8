import { rethrowUnexpected } from '#util/errors.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { repeatingTask } from '#util/timing.ts'
import type { HomeContext } from './context.ts'
import type { Homes } from './homes.ts'
import { activeForMs } from './load.ts'
import {
  chooseHome,
  fewestUsers,
  hasRoom,
  isMuchBusier,
  shouldContinueRebalancing,
  shouldLeaveZone,
  shouldStartRebalancing,
  type Load,
} from './placement.ts'

const rebalanceIntervalMs = 1_000
/** The maximum number of users that a node moves per second. Each move costs two RPCs and two writes. */
const movesMax = 100
/**
 * Balancing moves this share of the active users per second. Low, so that load reports keep up with the
 * moves.
 */
const balancedShare = 0.02
/**
 * Balancing may move at least this many users per second, even if `balancedShare` of the active users is
 * fewer.
 */
const balancedUsersMin = 10
/** The maximum number of active users that one pass considers. */
const usersPerTickMax = 500
/**
 * An imbalance must last for this many passes before users are moved, because placing new users usually evens
 * it out sooner. The time exceeds `activeForMs`, so a burst that has already ended moves nobody. Once
 * started, balancing runs for at least as many passes.
 */
const patienceTicks = (1.5 * activeForMs) / rebalanceIntervalMs

/**
 * Moves active users to another home server when this node drains, no longer stores their data, or stays much
 * more loaded than another of their replicas. Idle users are never moved: they cause no load, and get another
 * home server with their next request if necessary.
 */
export class Rebalancer {
  readonly #context: HomeContext
  readonly #homes: Homes
  /** The number of consecutive passes that found a clear imbalance. */
  #unevenTicks = 0
  /**
   * The number of passes for which balancing continues, even if the imbalance is no longer clear
   * (hysteresis).
   */
  #balancingTicks = 0
  /** Where the next pass continues in the list of active users. */
  #offset = 0

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
  }

  start(): void {
    repeatingTask(this.#context, rebalanceIntervalMs, () => this.#tick(), 'rebalancing failed; retrying')
  }

  async #tick(): Promise<void> {
    if (!this.#context.members.selfIsMember()) return
    const active = this.#homes.loads.activeUsers()
    if (this.#offset >= active.length) this.#offset = 0
    const page = active.slice(this.#offset, (this.#offset += usersPerTickMax))
    const isDraining = this.#homes.isDraining()
    const misplaced = page.filter((user) => isDraining || !this.#homes.isInSet(user)).slice(0, movesMax)
    await Promise.all(misplaced.map((user) => this.#moveAway(user)))
    if (!isDraining) await this.#followUsers(page)
    if (!isDraining && this.#isBalancing()) await this.#balance(active.slice(-usersPerTickMax).reverse())
  }

  #candidates(user: UserId): MemberId[] {
    const { selfId, draining } = this.#context
    return this.#homes.serverSet(user).filter((member) => member !== selfId && draining.acceptsUsers(member))
  }

  async #moveAway(user: UserId): Promise<void> {
    const target = chooseHome(this.#candidates(user), [], this.#homes.loads)
    if (target !== null) await this.#move(user, target)
  }

  /**
   * Moves users to the distant zone through which their requests keep arriving. That happens, for example,
   * when a failed node in the user's own region has returned.
   */
  async #followUsers(users: readonly UserId[]): Promise<void> {
    const { loads } = this.#homes
    const moves = users.values().flatMap((user) => {
      const entry = loads.findFarEntry(user)
      if (entry === null) return []
      const target = this.#candidates(user).find(
        (id) => this.#context.members.get(id)?.zone === entry.zone && hasRoom(loads.get(id)),
      )
      return target === undefined ? [] : [this.#move(user, target)]
    })
    await Promise.all(moves.take(movesMax))
  }

  /**
   * Updates the counters that start and stop balancing, and returns whether users should be moved in this
   * pass.
   */
  #isBalancing(): boolean {
    const { draining, members, selfId } = this.#context
    const own = this.#homes.loads.get(selfId)
    const isUneven = members
      .list()
      .some(({ id }) => draining.acceptsUsers(id) && this.#shouldMove(own, id, shouldStartRebalancing))
    this.#unevenTicks = isUneven ? this.#unevenTicks + 1 : 0
    this.#balancingTicks = this.#unevenTicks >= patienceTicks ? patienceTicks : this.#balancingTicks - 1
    return this.#balancingTicks > 0
  }

  /**
   * Returns whether users should move from this node to `member`. Within this node's zone, `hasMore` decides.
   * For another zone, this node must be overloaded. A member whose CPU is much busier never gets users.
   */
  #shouldMove(own: Load, member: MemberId, hasMore: (from: Load, to: Load) => boolean): boolean {
    const { loads } = this.#homes
    const load = loads.get(member)
    return !isMuchBusier(load, own) && (loads.isNear(member) ? hasMore : shouldLeaveZone)(own, load)
  }

  /**
   * Moves some of `users` to other home servers. Each user goes to the replica of their data that has the
   * fewest active users per capacity, in this node's zone if possible.
   */
  async #balance(users: readonly UserId[]): Promise<void> {
    const { loads } = this.#homes
    const { selfId } = this.#context
    let left = Math.min(movesMax, Math.max(balancedUsersMin, loads.get(selfId).users * balancedShare))
    // Move the users with the lowest epoch first, that is, those who have changed home server least often.
    // Otherwise a member that received too many users would send the same users back.
    const epochs = new Map(users.map((user) => [user, this.#homes.assignment(user)?.epoch ?? 0]))
    for (const [user] of [...epochs].sort(([, one], [, other]) => one - other)) {
      if (left <= 0) return
      const own = loads.get(selfId)
      const all = this.#candidates(user).filter((id) => this.#shouldMove(own, id, shouldContinueRebalancing))
      const near = all.filter((member) => loads.isNear(member))
      const target = fewestUsers(near.length > 0 ? near : all, (member) => loads.get(member))
      if (target === null) continue
      left -= 1
      // Count this user toward the target's load here, and once more in `#move`, until the target's next
      // heartbeat. The double count allows for other members that are moving users there too.
      loads.countAssigned(target)
      await this.#move(user, target)
    }
  }

  /**
   * Sends the user's data to `target`, then makes `target` the home server. If either step fails, the user
   * stays.
   */
  async #move(user: UserId, target: MemberId): Promise<void> {
    const { metrics, selfId } = this.#context
    // Count the user at once, so that concurrent moves don't all choose the same target.
    this.#homes.loads.countAssigned(target)
    try {
      if (!(await this.#homes.data.transfer(user, target))) return
    } catch (error) {
      rethrowUnexpected(error)
      return this.#homes.lookup.recordFailure('transfer', target, error)
    }
    const now = this.#homes.assignment(user)
    if (this.#context.clock.isStopped || now === null || now.home !== selfId) return
    const response = await this.#homes.lookup.assume(user, { epoch: now.epoch + 1, home: target })
    if (response === null) return
    await this.#homes.follow(user, response.assignment)
    if (response.serving) metrics.add('migrations_total')
  }
}
