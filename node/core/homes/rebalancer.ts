import { isSoukError } from '../../util/errors.ts'
import type { MemberId, UserId } from '../../util/ids.ts'
import { repeatingTask } from '../../util/timing.ts'
import type { AssignmentRow } from './assignments-table.ts'
import type { HomeContext } from './context.ts'
import type { Homes } from './homes.ts'
import {
  fewestUsers,
  shouldStartRebalancing,
  shouldContinueRebalancing,
  isMuchBusier,
  leastLoaded,
  type Load,
} from './placement.ts'

const rebalanceIntervalMs = 1_000
/** The maximum number of users that a draining node moves per second. Each move costs two RPCs and two writes. */
const drainUsersMax = 100
/** The maximum number of users moved per second to balance load. Low, so that load reports keep up with the moves. */
const balancedUsersMax = 10
/** The maximum number of recently served users that one rebalancing pass considers for a move to another member. */
const visitorsMax = 1_000
/** The maximum number of home assignments that one rebalancing pass scans. The next pass continues after them. */
const rowsPerTickMax = 500

/**
 * Moves users to another home server when this node drains, has left their server set, or is much more loaded than another
 * member of the set.
 */
export class Rebalancer {
  readonly #context: HomeContext
  readonly #homes: Homes
  #cursor: UserId | null = null
  /** Users served here since the last tick. */
  readonly #visitors = new Set<UserId>()
  /** True from when a clear imbalance is found until the user counts are even (hysteresis). */
  #isBalancing = false

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
    homes.service.visited.on((user) => {
      if (this.#visitors.size < visitorsMax) this.#visitors.add(user)
    })
  }

  start(): void {
    repeatingTask(this.#context, rebalanceIntervalMs, () => this.#tick(), 'rebalancing failed; retrying')
  }

  async #tick(): Promise<void> {
    const { members, selfId } = this.#context
    if (!members.selfIsMember()) return
    const page = this.#homes.assignments.page(this.#cursor, rowsPerTickMax)
    this.#cursor = page.length < rowsPerTickMax ? null : (page.at(-1)?.user ?? null)
    const mine = page.filter((row) => row.record.home === selfId)
    await this.#homes.assignments.writeActivity(mine.map((row) => row.user))
    const isDraining = this.#homes.isDraining()
    const misplaced = mine
      .filter((row) => isDraining || !this.#homes.isInSet(row.user))
      .slice(0, drainUsersMax)
    await Promise.all(misplaced.map((row) => this.#moveAway(row)))
    const visitors = [...this.#visitors]
    this.#visitors.clear()
    if (!isDraining) await this.#balance(mine, visitors)
  }

  #candidates(user: UserId): MemberId[] {
    const { selfId, draining } = this.#context
    return this.#homes.serverSet(user).filter((member) => member !== selfId && draining.acceptsUsers(member))
  }

  async #moveAway(row: AssignmentRow): Promise<void> {
    const target = leastLoaded(this.#candidates(row.user), (member) => this.#homes.getLoad(member))
    if (target !== null) await this.#move(row, target)
  }

  /** Moves recently served and long-idle users to less loaded members. */
  async #balance(rows: readonly AssignmentRow[], visitors: readonly UserId[]): Promise<void> {
    const { clusterTime, nodeConfig, selfId } = this.#context
    const idleSinceMs = clusterTime.nowMs() - nodeConfig.idleAfterMs
    const isIdle = (row: AssignmentRow): boolean => row.lastActiveAtMs <= idleSinceMs
    // Read this node's load once per pass, because counting its users is a database query.
    const own = this.#homes.getLoad(selfId)
    if (!this.#mayHaveTarget(own)) {
      this.#isBalancing = false
      return
    }
    const visiting = visitors.flatMap((user) => this.#homes.assignments.get(user) ?? [])
    let moved = 0
    let isUneven: boolean | null = null
    for (const row of this.#shuffled([...visiting, ...rows.filter(isIdle)])) {
      if (moved >= balancedUsersMax) break
      if (row.record.home !== selfId) continue
      const left = { ...own, users: own.users - moved }
      const fewer = this.#findTargetByUsers(row.user, left)
      isUneven = isUneven === true || fewer !== null
      // High CPU load moves only idle users, because the spike may have ended before an active user's next request.
      const target = fewer ?? (isIdle(row) ? this.#findTargetByCpu(row.user, left) : null)
      if (target === null || !(await this.#move(row, target))) continue
      this.#homes.countAssigned(target)
      moved += 1
    }
    // If there was no user to consider (`isUneven` is null), the balance is unknown, so keep the previous state.
    this.#isBalancing = isUneven ?? this.#isBalancing
  }

  /** Returns whether any member has so much less load that users could move to it. */
  #mayHaveTarget(own: Load): boolean {
    const hasMore = this.#isBalancing ? shouldContinueRebalancing : shouldStartRebalancing
    const { members, selfId } = this.#context
    const loads = members.list().flatMap(({ id }) => (id === selfId ? [] : this.#homes.getLoad(id)))
    return loads.some((load) => hasMore(own, load) || isMuchBusier(own, load))
  }

  /**
   * Shuffles the users to move, mixing active and idle ones. If active users moved first, a restarted member would become
   * the busiest before it had its share of users.
   */
  #shuffled(rows: readonly AssignmentRow[]): AssignmentRow[] {
    const { random } = this.#context
    return rows
      .map((row) => ({ row, rank: random.next() }))
      .sort((one, other) => one.rank - other.rank)
      .map(({ row }) => row)
  }

  /**
   * Returns the member of the user's set with the fewest users, or null if the difference is too small. Skips members whose
   * CPU is so busy that they would move idle users away again.
   */
  #findTargetByUsers(user: UserId, own: Load): MemberId | null {
    const getLoad = (member: MemberId): Load => this.#homes.getLoad(member)
    const calm = this.#candidates(user).filter((member) => !isMuchBusier(getLoad(member), own))
    const fewest = fewestUsers(calm, getLoad)
    if (fewest === null) return null
    const hasMore = this.#isBalancing ? shouldContinueRebalancing : shouldStartRebalancing
    if (!hasMore(own, getLoad(fewest))) return null
    this.#isBalancing = true
    return fewest
  }

  #findTargetByCpu(user: UserId, own: Load): MemberId | null {
    const getLoad = (member: MemberId): Load => this.#homes.getLoad(member)
    const idlest = leastLoaded(this.#candidates(user), getLoad)
    return idlest !== null && isMuchBusier(own, getLoad(idlest)) ? idlest : null
  }

  /** Sends the user's data to `target`, then makes `target` the home server. Returns false if either step fails. */
  async #move(row: AssignmentRow, target: MemberId): Promise<boolean> {
    const { metrics, selfId } = this.#context
    try {
      if (!(await this.#homes.data.transfer(row.user, target))) return false
    } catch (error) {
      if (!isSoukError(error)) throw error
      this.#homes.lookup.recordFailure('transfer', target, error)
      return false
    }
    const now = this.#homes.record(row.user)
    if (this.#context.clock.isStopped || now === null || now.home !== selfId) return false
    const response = await this.#homes.lookup.assume(row.user, { epoch: now.epoch + 1, home: target })
    if (response === null) return false
    await this.#homes.adopt(row.user, response.record)
    if (!response.serving) return false
    metrics.add('migrations_total')
    return true
  }
}
