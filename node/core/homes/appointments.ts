import type { RequestOf, ResponseOf } from '#node/core/network/messages.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import type { AssignmentStore } from './assignments.ts'
import type { HomeContext } from './context.ts'
import type { HomeHints } from './hints.ts'
import type { LoadTracker } from './load.ts'
import type { HomeLookup } from './lookup.ts'
import { homeAssumeRpc, homeLookupRpc, type HomeAssignment } from './messages.ts'
import { chooseNewHome, drawUser } from './new-users.ts'
import { noHome } from './retry-policy.ts'
import { isHigher, selectHome } from './selection.ts'
import type { UserData } from './user-data.ts'

/** The maximum number of members that are asked in turn to become one user's home server. */
const roundsMax = 4

/** How to search for a user's home server. */
export type SearchOptions = {
  /** Excludes members that have just failed to serve. */
  readonly isExcluded?: (member: MemberId) => boolean
  /** True if the user was just created, and so has no data to read from replicas. */
  readonly isNew?: boolean
  /** Lets a user who has been idle for `--idle-after` move to a nearer or less loaded member. */
  readonly mayMove?: boolean
}

type Homes = {
  readonly assignments: AssignmentStore
  readonly data: UserData
  readonly hints: HomeHints
  readonly loads: LoadTracker
  readonly lookup: HomeLookup
  adopt(user: UserId, assignment: HomeAssignment): Promise<boolean>
  follow(user: UserId, assignment: HomeAssignment): Promise<void>
  isDraining(): boolean
  isHome(user: UserId): boolean
  isInSet(user: UserId): boolean
  assignment(user: UserId): HomeAssignment | null
  serverSet(user: UserId): MemberId[]
}

/** Searches for home servers and appoints them, and responds when other nodes do so. */
export class Appointments {
  readonly #context: HomeContext
  readonly #homes: Homes

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
    context.rpc.handle(homeLookupRpc, async (_from, { user }) => this.#handleLookup(user))
    context.rpc.handle(homeAssumeRpc, (_from, request) => this.#handleAssume(request))
  }

  /**
   * Returns a new user id from `createId`, chosen so that the user's server set (the replicas of the user's
   * data) contains a suitable home server. Does not appoint that home server.
   */
  drawUser(createId: () => UserId): UserId {
    const home = chooseNewHome(this.#context, this.#homes.loads, new Set())
    return home === null ? createId() : drawUser(this.#context, home, createId)
  }

  /**
   * Creates a user, and appoints its home server without a lookup. Returns null if no member accepts the
   * user.
   */
  async create(createId: () => UserId): Promise<{ user: UserId; assignment: HomeAssignment } | null> {
    const excluded = new Set<MemberId>()
    while (excluded.size < roundsMax && this.#context.members.refusal() === null) {
      const home = chooseNewHome(this.#context, this.#homes.loads, excluded)
      if (home === null) break
      // Draw a new user id for each attempt. A member that did not respond may still have become the home
      // server for the previous id.
      const user = drawUser(this.#context, home, createId)
      const isInSet = this.#homes.serverSet(user).includes(home)
      const assignment = isInSet ? await this.#appoint(user, { epoch: 1, home }, true) : null
      if (assignment !== null) return { user, assignment }
      excluded.add(home)
    }
    return null
  }

  /**
   * Queries the server set for the user's home server, and appoints one if necessary.
   * @throws `no-home`
   */
  async search(user: UserId, options: SearchOptions): Promise<HomeAssignment> {
    const { isExcluded = () => false, isNew = false, mayMove = false } = options
    const homes = this.#homes
    const excluded = new Set(homes.serverSet(user).filter(isExcluded))
    for (let round = 0; round < roundsMax; round += 1) {
      const responses = await homes.lookup.queryAll(user, excluded, mayMove)
      const decision = selectHome({
        self: this.#context.selfId,
        isSelfDraining: homes.isDraining(),
        // Compute the server set anew: a node that has just started may have received the member list during
        // the query.
        set: homes.serverSet(user),
        responses,
        assignment: homes.assignment(user),
        excluded,
        mayMove,
        loads: homes.loads,
      })
      if (decision.kind === 'unreachable') throw noHome('no member of this user’s server set can be reached')
      const { assignment } = decision
      if (decision.kind === 'home') {
        await homes.follow(user, assignment)
        return assignment
      }
      const appointed = await this.#appoint(user, assignment, isNew)
      if (appointed !== null) return appointed
      excluded.add(assignment.home)
    }
    throw noHome('no member of this user’s server set became home server in time')
  }

  /**
   * Makes `assignment.home` the home server. Returns the assignment under which it serves, or null if it does
   * not.
   */
  async #appoint(user: UserId, assignment: HomeAssignment, isNew: boolean): Promise<HomeAssignment | null> {
    const { selfId, metrics } = this.#context
    const homes = this.#homes
    if (assignment.home === selfId) {
      if (assignment.epoch > 1) metrics.add('takeovers_total')
      await this.#assume(user, assignment, isNew)
      return homes.assignment(user)?.home === selfId ? homes.assignment(user) : null
    }
    const response = await homes.lookup.assume(user, assignment, isNew)
    if (response === null) return null
    const isServing = response.serving && response.assignment.home === assignment.home
    if (isServing) homes.loads.countAssigned(assignment.home)
    // For a new user, only remember the home server in memory, as a hint for forwarding requests. That saves
    // a disk write. The user's replicas receive the assignment later, together with the user's first data.
    if (isServing && isNew) homes.hints.confirm(user, assignment.home)
    else await homes.follow(user, response.assignment)
    return isServing ? response.assignment : null
  }

  /** Makes this node the home server. A new user's assignment stays in memory until the first request. */
  async #assume(user: UserId, assignment: HomeAssignment, isNew: boolean): Promise<void> {
    const homes = this.#homes
    if (isNew && homes.assignment(user) === null) {
      homes.assignments.create(user, assignment)
      homes.data.activateNew(user)
    } else await homes.adopt(user, assignment)
    if (!homes.isHome(user)) return
    homes.assignments.touch(user)
    homes.loads.touch(user)
  }

  #handleLookup(user: UserId): ResponseOf<typeof homeLookupRpc> {
    const { clusterTime, nodeConfig, selfId } = this.#context
    const homes = this.#homes
    const row = homes.assignments.get(user)
    return {
      assignment: row?.assignment ?? null,
      serving: homes.isHome(user),
      draining: homes.isDraining(),
      loadPercent: homes.loads.get(selfId).loadPercent,
      isIdle: row !== null && clusterTime.nowMs() - row.lastActiveAtMs >= nodeConfig.idleAfterMs,
    }
  }

  async #handleAssume(request: RequestOf<typeof homeAssumeRpc>): Promise<ResponseOf<typeof homeAssumeRpc>> {
    const { user, assignment, isNew = false } = request
    const { draining, selfId, members, metrics } = this.#context
    const homes = this.#homes
    if (assignment.home !== selfId) throw invalidRequest('the assignment names another home server')
    if (!homes.isInSet(user)) {
      throw new SoukError('conflict', 'this node is not in the user’s server set', {
        membersVersion: members.version(),
      })
    }
    const own = homes.assignment(user)
    if (own !== null && !isHigher(assignment, own)) return { assignment: own, serving: homes.isHome(user) }
    if (draining.shouldYield(selfId, homes.serverSet(user))) {
      if (own === null) throw noHome('this node is draining')
      return { assignment: own, serving: homes.isHome(user) }
    }
    if (own !== null && own.home !== selfId && assignment.epoch > 1) metrics.add('takeovers_total')
    await this.#assume(user, assignment, isNew)
    if (!isNew) this.#prefetch(user)
    return { assignment: homes.assignment(user) ?? assignment, serving: homes.isHome(user) }
  }

  /**
   * Starts reading the user's data from its replicas, so that it is ready when the user's request arrives.
   */
  #prefetch(user: UserId): void {
    this.#homes.data.activate(user).catch((error: unknown) => {
      this.#context.logger.debug({ reason: String(error) }, 'failed to prefetch a user’s data')
    })
  }
}
