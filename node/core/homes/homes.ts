import { Emitter } from '../../util/emitter.ts'
import { SoukError, assert } from '../../util/errors.ts'
import type { MemberId, UserId } from '../../util/ids.ts'
import { LruMap } from '../../util/lru.ts'
import { every } from '../../util/timing.ts'
import { effectiveCapacity } from '../cluster/capacity/overload.ts'
import type { Heartbeat } from '../cluster/failure-detector.ts'
import type { NodeAddress } from '../cluster/member.ts'
import type { Placement } from '../cluster/members-table.ts'
import type { RequestOf, ResponseOf, Rpc } from '../network/messages.ts'
import { GroupCommit } from '../sqlite/group-commit.ts'
import { AssignmentStore } from './assignments.ts'
import type { HomeContext } from './context.ts'
import { HandOffTracker } from './hand-off.ts'
import { HomeClient, type HomeCaller } from './home-client.ts'
import { HomeService, type HomeHandler } from './home-service.ts'
import { HomeLookup } from './lookup.ts'
import {
  homeAssignmentSchema,
  homeAssumeRpc,
  homeLookupRpc,
  pingRpc,
  type HomeAssignment,
  type HomeRequest,
} from './messages.ts'
import { serverSet, type Load } from './placement.ts'
import { noHome } from './retry-policy.ts'
import { selectHome, isHigher } from './selection.ts'
import { noUserData, type UserData } from './user-data.ts'

/** The maximum number of query rounds in one search for a user's home server. */
const roundsMax = 4
/** How often a node updates its progress in moving users' data to new server sets, if no module does so. */
const handOffIntervalMs = 1_000
/** The maximum number of users whose server sets are cached. */
const cachedUsersMax = 20_000

/** The addresses of a user's home server and server set, and the assignment's epoch. */
export type HomeLocation = { home: NodeAddress; epoch: number; serverSet: NodeAddress[] }

type FindOptions = {
  /** Excludes members that have just failed to serve. */
  readonly isExcluded?: (member: MemberId) => boolean
  /** The user is new and has no data. */
  readonly isNew?: boolean
  /** Requires a remote home server to confirm that it serves the user, for callers that can't retry elsewhere. */
  readonly mustConfirm?: boolean
}

type ServerSets = { readonly present: MemberId[]; readonly earlier: readonly MemberId[][] }

const toSetKey = (set: readonly MemberId[]): string => set.toSorted().join()

/** Finds each user's home server, and appoints a new one from the server set when it is dead or draining. */
export class Homes {
  readonly #context: HomeContext
  /** Emitted when the members or their capacities change, so that users may have new server sets. */
  readonly setsChanged = new Emitter()
  readonly lookup: HomeLookup
  readonly assignments: AssignmentStore
  /** Batches writes to `local.db`. Modules share it, so that a user's data and home assignment commit together. */
  readonly commit: GroupCommit
  readonly service: HomeService
  readonly handOff: HandOffTracker
  readonly #client: HomeClient
  data = noUserData
  /** Caches each user's current server set, and the earlier sets that may still hold changes. */
  readonly #sets = new LruMap<UserId, ServerSets>(cachedUsersMax)
  #placements: readonly Placement[] = []
  /** Coalesces concurrent searches per user, so that they don't appoint different home servers. */
  readonly #searches = new Map<UserId, Promise<HomeAssignment>>()
  /** Counts users assigned to a member since its last heartbeat, so that a burst does not all go to one member. */
  readonly #recentlyAssigned = new WeakMap<Heartbeat, number>()

  constructor(context: HomeContext) {
    this.#context = context
    this.commit = new GroupCommit(context, context.stores.local, () => context.draining.reportDiskFull())
    this.assignments = new AssignmentStore(context.clusterTime, context.stores.local, this.commit)
    this.lookup = new HomeLookup(context, this)
    this.service = new HomeService(context, this)
    this.handOff = new HandOffTracker(context, this)
    this.#client = new HomeClient(context, this)
    context.failureDetector.report(() => ({ users: context.stores.local.records.count(context.selfId) }))
    context.rpc.handle(pingRpc, async () => ({}))
    context.rpc.handle(homeLookupRpc, (_from, { user }) => this.#handleLookup(user))
    context.rpc.handle(homeAssumeRpc, (_from, request) => this.#handleAssume(request))
  }

  /** Registers the one module that keeps user data at home servers. It must report its scans to `this.handOff`. */
  attach(data: UserData): void {
    assert(this.data === noUserData, 'only one module can attach user data')
    this.data = data
  }

  /** Handles an RPC on the user's home server, and returns a function that calls it from any node, with failover. */
  route<Request extends HomeRequest, Response>(
    rpc: Rpc<Request, Response>,
    handler: NoInfer<HomeHandler<Request, Response>>,
  ): HomeCaller<Request, Response> {
    this.#context.rpc.handle(rpc, (from, request) => this.service.serve(rpc, handler, request, from))
    return (request, options) => this.#client.request(rpc, request, options)
  }

  start(): void {
    let since = this.#context.members.placements()[0]?.since
    this.#context.members.changed.on(() => {
      const before = since
      since = this.#context.members.placements()[0]?.since
      if (since !== before) this.setsChanged.emit()
    })
    this.service.start()
    if (this.data !== noUserData) return
    every(this.#context.clock, handOffIntervalMs, () => {
      this.handOff.scanned(this.#context.members.version())
      this.handOff.tick()
    })
  }

  /** Returns whether this node is draining and is no user's home server anymore. */
  drained(): boolean {
    return this.isDraining() && this.#context.stores.local.records.count(this.#context.selfId) === 0
  }

  isDraining(): boolean {
    return this.#context.draining.isDraining(this.#context.selfId)
  }

  /** Returns the user's current server set, in order of preference. */
  serverSet(user: UserId): MemberId[] {
    return this.#getSets(user).present
  }

  /** Returns the user's earlier server sets, whose members may still hold changes to the user's data. */
  earlierSets(user: UserId): readonly MemberId[][] {
    return this.#getSets(user).earlier
  }

  #getSets(user: UserId): ServerSets {
    const { members, nodeConfig } = this.#context
    if (members.placements() !== this.#placements) this.#sets.clear()
    this.#placements = members.placements()
    const known = this.#sets.get(user)
    if (known !== undefined) return known
    const all = this.#placements.map((list) => serverSet(user, list.members, nodeConfig.serverSetSize))
    const present = all[0] ?? []
    const distinct = new Map(all.map((set) => [toSetKey(set), set]))
    distinct.delete(toSetKey(present))
    const sets = { present, earlier: [...distinct.values()] }
    this.#sets.set(user, sets)
    return sets
  }

  /** Returns the user's assignment as this node knows it, or null. */
  record(user: UserId): HomeAssignment | null {
    return this.assignments.record(user)
  }

  isInSet(user: UserId): boolean {
    return this.serverSet(user).includes(this.#context.selfId)
  }

  /** Returns whether this node is the assigned home server and is still in the server set. */
  isHome(user: UserId): boolean {
    return this.record(user)?.home === this.#context.selfId && this.isInSet(user)
  }

  /**
   * Returns whether this node is the first live member of the user's server set, counting the home server first. Two nodes
   * that disagree about which members are alive may both get true.
   */
  isResponsibleFor(user: UserId): boolean {
    const { failureDetector, selfId } = this.#context
    const home = this.record(user)?.home
    const set = this.serverSet(user)
    // Right after startup, assume that members without a heartbeat are alive.
    const mayLive = (member: MemberId): boolean =>
      failureDetector.alive(member) || (failureDetector.get(member) === null && !failureDetector.isWarmedUp())
    if (home !== undefined && set.includes(home) && mayLive(home)) return home === selfId
    return set.find(mayLive) === selfId
  }

  /**
   * Adopts a home assignment if it is newer than the local one, and returns whether it was. A member of the server set
   * persists it first. If this node was the home server, it marks the user's data as possibly stale.
   */
  async adopt(user: UserId, record: HomeAssignment | null): Promise<boolean> {
    if (record === null || !isHigher(record, this.record(user))) return false
    const { selfId, stores } = this.#context
    // Never store anything about an erased user.
    if (stores.local.isErased(user)) return false
    const wasHome = this.record(user)?.home === selfId
    const adopted = this.assignments.adopt(user, record, {
      persist: this.isInSet(user),
      isHome: record.home === selfId,
    })
    // Mark the user's data as stale even if this node stays the home server: another may have served the user in between.
    if (wasHome) this.data.deactivate(user)
    return await adopted
  }

  /** Returns a member's load from its last heartbeat, plus the users assigned to it since. */
  getLoad(member: MemberId): Load {
    const info = this.#context.failureDetector.get(member)
    const known = this.#context.members.get(member)
    const capacity = known === null ? 0 : effectiveCapacity(known)
    const extra = info === null ? 0 : (this.#recentlyAssigned.get(info) ?? 0)
    return { users: (info?.users ?? 0) + extra, loadPercent: info?.loadPercent ?? 0, capacity }
  }

  /** Counts a user assigned to `member` since its last heartbeat. */
  countAssigned(member: MemberId): void {
    const info = this.#context.failureDetector.get(member)
    // This node's own count is always current.
    if (info === null || member === this.#context.selfId) return
    this.#recentlyAssigned.set(info, (this.#recentlyAssigned.get(info) ?? 0) + 1)
  }

  /** Adopts the assignment carried by a `no-home` error, if any. */
  async learn(user: UserId, { data }: SoukError): Promise<void> {
    const record = homeAssignmentSchema.safeParse(data['record'])
    if (record.success) await this.adopt(user, record.data)
  }

  /** Like `find`, but returns the addresses of the home server and the server set. */
  async assign(user: UserId, isNew: boolean): Promise<HomeLocation> {
    const { home, epoch } = await this.find(user, { isNew })
    const address = this.#context.members.address(home)
    if (address === null) throw noHome('the user’s home server is no longer a member')
    const serverSet = this.serverSet(user).flatMap((member) => this.#context.members.address(member) ?? [])
    return { home: address, epoch, serverSet }
  }

  /** Returns the address of the locally known home server, or null. */
  getHomeAddress(user: UserId): NodeAddress | null {
    const home = this.record(user)?.home
    return home === undefined ? null : this.#context.members.address(home)
  }

  /**
   * Returns the user's assignment, and appoints a home server if there is no usable one.
   * @throws `no-home` if no member of the server set can serve.
   */
  async find(user: UserId, options: FindOptions = {}): Promise<HomeAssignment> {
    const cached = this.findCached(user, options)
    if (cached !== null) return cached
    // Serve no user while the other members reject this node: it could not replicate the changes that it accepted.
    const refusal = this.#context.members.refusal()
    if (refusal !== null) throw noHome(refusal)
    const running = this.#searches.get(user)
    const found = running === undefined ? null : await running
    if (found !== null && options.isExcluded?.(found.home) !== true) return found
    const search = this.#search(user, options)
    this.#searches.set(user, search)
    try {
      return await search
    } finally {
      if (this.#searches.get(user) === search) this.#searches.delete(user)
    }
  }

  /** Returns the known assignment if `find` would accept it without asking other members, otherwise null. */
  findCached(user: UserId, { isExcluded, mustConfirm = false }: FindOptions): HomeAssignment | null {
    if (this.#context.members.refusal() !== null) return null
    const record = this.record(user)
    if (record === null || isExcluded?.(record.home) === true) return null
    if (mustConfirm && record.home !== this.#context.selfId) return null
    const { failureDetector, draining, selfId } = this.#context
    const set = this.serverSet(user)
    if (!set.includes(record.home) || draining.shouldYield(record.home, set)) return null
    return record.home === selfId || failureDetector.alive(record.home) ? record : null
  }

  async #search(
    user: UserId,
    { isExcluded = () => false, isNew = false }: FindOptions,
  ): Promise<HomeAssignment> {
    const excluded = new Set(this.serverSet(user).filter(isExcluded))
    for (let round = 0; round < roundsMax; round += 1) {
      const responses = await this.lookup.queryAll(user, excluded)
      const decision = selectHome({
        self: this.#context.selfId,
        isSelfDraining: this.isDraining(),
        // Compute the server set anew: a node that has just started may have received the member list during the query.
        set: this.serverSet(user),
        responses,
        record: this.record(user),
        excluded,
        getLoad: (member) => this.getLoad(member),
      })
      if (decision.kind === 'unreachable') throw noHome('no member of this user’s server set can be reached')
      const { record } = decision
      if (decision.kind === 'home') {
        await this.adopt(user, record)
        return record
      }
      const assumed = await this.#assume(user, record, isNew)
      if (assumed !== null) return assumed
      excluded.add(record.home)
    }
    throw noHome('no member of this user’s server set became home server in time')
  }

  /** Makes `record.home` the home server. Returns the assignment under which it serves, or null if it does not. */
  async #assume(user: UserId, record: HomeAssignment, isNew: boolean): Promise<HomeAssignment | null> {
    const { selfId, metrics } = this.#context
    if (record.home === selfId) {
      if (record.epoch > 1) metrics.add('takeovers_total')
      await this.adopt(user, record)
      if (isNew) this.data.activateNew(user)
      return this.record(user)?.home === selfId ? this.record(user) : null
    }
    const response = await this.lookup.assume(user, record, isNew)
    if (response === null) return null
    const isServing = response.serving && response.record.home === record.home
    if (isServing) this.countAssigned(record.home)
    await this.adopt(user, response.record)
    return isServing ? response.record : null
  }

  async #handleLookup(user: UserId): Promise<ResponseOf<typeof homeLookupRpc>> {
    const { loadPercent } = this.getLoad(this.#context.selfId)
    return { record: this.record(user), serving: this.isHome(user), draining: this.isDraining(), loadPercent }
  }

  async #handleAssume(request: RequestOf<typeof homeAssumeRpc>): Promise<ResponseOf<typeof homeAssumeRpc>> {
    const { user, record, isNew = false } = request
    const { selfId, members, metrics } = this.#context
    if (record.home !== selfId)
      throw new SoukError('invalid-request', 'the assignment names another home server')
    if (!this.isInSet(user)) {
      throw new SoukError('conflict', 'this node is not in the user’s server set', {
        membersVersion: members.version(),
      })
    }
    const own = this.record(user)
    if (own !== null && !isHigher(record, own)) return { record: own, serving: this.isHome(user) }
    if (this.#context.draining.shouldYield(selfId, this.serverSet(user))) {
      if (own === null) throw noHome('this node is draining')
      return { record: own, serving: this.isHome(user) }
    }
    if (own !== null && own.home !== selfId && record.epoch > 1) metrics.add('takeovers_total')
    await this.adopt(user, record)
    if (isNew) this.data.activateNew(user)
    else this.#prefetch(user)
    return { record: this.record(user) ?? record, serving: this.isHome(user) }
  }

  /** Starts reading the user's data from its replicas, so that it is ready when the user's request arrives. */
  #prefetch(user: UserId): void {
    this.data.activate(user).catch((error: unknown) => {
      this.#context.logger.debug({ reason: String(error) }, 'failed to prefetch a user’s data')
    })
  }
}
