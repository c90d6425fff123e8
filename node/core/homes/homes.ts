import type { NodeAddress } from '#node/core/cluster/member.ts'
import type { Placement } from '#node/core/cluster/members-table.ts'
import type { Rpc } from '#node/core/network/messages.ts'
import { GroupCommit } from '#node/core/sqlite/group-commit.ts'
import { Emitter } from '#util/emitter.ts'
import { assert, type SoukError } from '#util/errors.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { every } from '#util/timing.ts'
import { Appointments, type SearchOptions } from './appointments.ts'
import { AssignmentStore } from './assignments.ts'
import type { HomeContext } from './context.ts'
import { HandOffTracker } from './hand-off.ts'
import { HomeHints } from './hints.ts'
import { HomeClient, type HomeCaller } from './home-client.ts'
import { HomeService, type HomeHandler } from './home-service.ts'
import { LoadTracker } from './load.ts'
import { HomeLookup } from './lookup.ts'
import { homeAssignmentSchema, pingRpc, type HomeAssignment, type HomeRequest } from './messages.ts'
import { drawUser } from './new-users.ts'
import { serverSet } from './placement.ts'
import { noHome } from './retry-policy.ts'
import { isHigher } from './selection.ts'
import { StallRecovery } from './stalls.ts'
import { StartupBarrier } from './startup-barrier.ts'
import { noUserData, type UserData } from './user-data.ts'

/** How often a node updates its progress in moving users' data to new server sets, if no module does so. */
const handOffIntervalMs = 1_000
/** The maximum number of users whose server sets (the members that store their data) are cached. */
const cachedUsersMax = 20_000

/** The addresses of a user's home server and server set, and the assignment's epoch. */
export type HomeLocation = { home: NodeAddress; epoch: number; serverSet: NodeAddress[] }

type FindOptions = SearchOptions & {
  /**
   * Requires a remote home server to confirm that it serves the user, for callers that can't retry elsewhere.
   */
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
  /**
   * Batches writes to `local.db`. Modules share it, so that a user's data and home assignment commit
   * together.
   */
  readonly commit: GroupCommit
  readonly service: HomeService
  readonly handOff: HandOffTracker
  readonly hints: HomeHints
  readonly loads: LoadTracker
  readonly stalls: StallRecovery
  readonly startup: StartupBarrier
  readonly #appointments: Appointments
  readonly #client: HomeClient
  data = noUserData
  /** Caches each user's current server set, and the earlier sets that may still hold changes. */
  readonly #sets = new LruMap<UserId, ServerSets>(cachedUsersMax)
  #placements: readonly Placement[] = []
  /** Coalesces concurrent searches per user, so that they don't appoint different home servers. */
  readonly #searches = new Map<UserId, Promise<HomeAssignment>>()
  #setsChangedAtMs = -Infinity

  constructor(context: HomeContext) {
    this.#context = context
    this.commit = new GroupCommit(context, context.stores.local, () => context.draining.reportDiskFull())
    context.readiness.add(() =>
      this.commit.isHung ? 'the disk hangs: an fsync of local.db has taken over 5 s' : null,
    )
    this.assignments = new AssignmentStore(context.clusterTime, context.stores.local, this.commit)
    this.lookup = new HomeLookup(context, this)
    this.service = new HomeService(context, this)
    this.handOff = new HandOffTracker(context, this)
    this.#client = new HomeClient(context, this)
    this.hints = new HomeHints(context, this)
    this.loads = new LoadTracker(context)
    this.stalls = new StallRecovery(context, this)
    this.startup = new StartupBarrier(context)
    this.#appointments = new Appointments(context, this)
    context.rpc.handle(pingRpc, async () => ({}))
  }

  /**
   * Registers the one module that stores users' data at their home servers. After each change of the member
   * list, that module must scan its data and report the scan to `this.handOff`.
   */
  attach(data: UserData): void {
    assert(this.data === noUserData, 'only one module can attach user data')
    this.data = data
  }

  /**
   * Handles an RPC on the user's home server, and returns a function that calls it from any node, with
   * failover.
   */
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
      if (since === before) return
      this.#setsChangedAtMs = this.#context.clock.monotonicMs()
      this.setsChanged.emit()
    })
    this.stalls.start()
    this.startup.start()
    if (this.data !== noUserData) return
    every(this.#context.clock, handOffIntervalMs, () => {
      this.handOff.scanned(this.#context.members.version())
      this.handOff.tick()
    })
  }

  /** Returns whether this node is draining and has moved all its active users. */
  drained(): boolean {
    return this.isDraining() && this.loads.activeUsers().length === 0
  }

  isDraining(): boolean {
    return this.#context.draining.isDraining(this.#context.selfId)
  }

  /**
   * Returns the user's current server set (the members that store the user's data), in order of preference.
   */
  serverSet(user: UserId): MemberId[] {
    return this.#getSets(user).present
  }

  /**
   * Returns the user's server sets under earlier member lists. Their members may still hold changes to the
   * user's data.
   */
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
  assignment(user: UserId): HomeAssignment | null {
    return this.assignments.assignment(user)
  }

  /**
   * Returns the user's home server according to the known assignment, or else a session's hint. Null without
   * either.
   */
  knownHome(user: UserId): MemberId | null {
    return this.assignment(user)?.home ?? this.hints.get(user)
  }

  /**
   * Returns whether another member may have served the user since the monotonic time `atMs`, without this
   * node learning of it. That can happen in two cases: this node's process was stalled, or this node was not
   * one of the user's replicas for a while.
   */
  mayHaveMovedSince(user: UserId, atMs: number): boolean {
    if (atMs < this.stalls.unknownUntilMs(user)) return true
    const { selfId } = this.#context
    return atMs < this.#setsChangedAtMs && this.earlierSets(user).some((set) => !set.includes(selfId))
  }

  isInSet(user: UserId): boolean {
    return this.serverSet(user).includes(this.#context.selfId)
  }

  /** Returns whether this node is the assigned home server and is still in the server set. */
  isHome(user: UserId): boolean {
    return this.assignment(user)?.home === this.#context.selfId && this.isInSet(user)
  }

  /**
   * Returns whether this node is responsible for the user. The responsible member is the user's home server
   * if that is alive, and otherwise the first live member that stores the user's data. Two nodes that
   * disagree about which members are alive may both get true.
   */
  isResponsibleFor(user: UserId): boolean {
    const { failureDetector, selfId } = this.#context
    const home = this.assignment(user)?.home
    const set = this.serverSet(user)
    // Right after startup, assume that members without a heartbeat are alive.
    const mayLive = (member: MemberId): boolean =>
      failureDetector.alive(member) || (failureDetector.get(member) === null && !failureDetector.isWarmedUp())
    if (home !== undefined && set.includes(home) && mayLive(home)) return home === selfId
    return set.find(mayLive) === selfId
  }

  /**
   * Adopts a home assignment if it is newer than the local one, and returns whether it was. A member of the
   * server set persists it first. If this node was the home server, it marks the user's data as possibly
   * stale.
   */
  async adopt(user: UserId, assignment: HomeAssignment | null): Promise<boolean> {
    if (assignment === null || !isHigher(assignment, this.assignment(user))) return false
    const { selfId, stores } = this.#context
    // Don't store an assignment for a user whose personal data was erased.
    if (stores.local.isErased(user)) return false
    const wasHome = this.assignment(user)?.home === selfId
    const adopted = this.assignments.adopt(user, assignment, {
      persist: this.isInSet(user),
      isHome: assignment.home === selfId,
    })
    // Mark the user's data as stale even if the new assignment names this node again. Another member may have
    // served the user between the two assignments.
    if (wasHome) this.data.deactivate(user)
    if (assignment.home === selfId) this.stalls.recordTakeover(user)
    else if (wasHome) this.loads.forget(user)
    return await adopted
  }

  /**
   * Like `adopt`, for a node that only forwards the user's requests. If this node is marked as slow, it does
   * not wait for its own write of the assignment to disk. That is safe because the home server has stored the
   * assignment, and because after a restart this node asks a quorum of the user's replicas anyway.
   */
  async follow(user: UserId, assignment: HomeAssignment): Promise<void> {
    const { failureDetector, logger, selfId } = this.#context
    const adopted = this.adopt(user, assignment)
    if (assignment.home === selfId || !failureDetector.isSlow(selfId)) await adopted
    else
      adopted.catch((error: unknown) =>
        logger.warn({ reason: String(error) }, 'failed to store a home assignment'),
      )
  }

  /** Adopts the assignment carried by a `no-home` error, if any. */
  async learn(user: UserId, { data }: SoukError): Promise<void> {
    const assignment = homeAssignmentSchema.safeParse(data['assignment'])
    if (assignment.success) await this.follow(user, assignment.data)
  }

  /**
   * Creates a user with an id from `createId`, and gives the user a home server: this node or a member in its
   * zone, if their load allows. That normally takes at most one message and no disk write.
   *
   * @throws `no-home`
   */
  async create(createId: () => UserId): Promise<{ user: UserId; location: HomeLocation }> {
    if (this.startup.pending !== null) await this.startup.pending
    const created = await this.#appointments.create(createId)
    const user = created?.user ?? this.#drawServable(createId)
    return {
      user,
      location: this.#locate(user, created?.assignment ?? (await this.find(user, { isNew: true }))),
    }
  }

  /** Returns a new user id for which at least one replica is alive, even if that replica is draining. */
  #drawServable(createId: () => UserId): UserId {
    const { failureDetector, members, selfId } = this.#context
    const live = members.list().filter(({ id, capacity }) => capacity > 0 && failureDetector.alive(id))
    const home = live.find(({ id }) => id === selfId) ?? live[0]
    return home === undefined ? createId() : drawUser(this.#context, home.id, createId)
  }

  /**
   * Returns a new user id from `createId`, chosen so that the user's replicas include this node or a member
   * in its zone, if their load allows.
   */
  drawUser(createId: () => UserId): UserId {
    return this.#appointments.drawUser(createId)
  }

  /** Like `find`, but returns the addresses of the home server and the server set. */
  async assign(user: UserId, options: FindOptions = {}): Promise<HomeLocation> {
    return this.#locate(user, await this.find(user, options))
  }

  #locate(user: UserId, { home, epoch }: HomeAssignment): HomeLocation {
    const address = this.#context.members.address(home)
    if (address === null) throw noHome('the user’s home server is no longer a member')
    const serverSet = this.serverSet(user).flatMap((member) => this.#context.members.address(member) ?? [])
    return { home: address, epoch, serverSet }
  }

  /** Returns the address of the locally known home server, or null. */
  getHomeAddress(user: UserId): NodeAddress | null {
    const home = this.knownHome(user)
    return home === null ? null : this.#context.members.address(home)
  }

  /**
   * Returns the user's assignment, and appoints a home server if there is no usable one.
   * @throws `no-home` if no member of the server set can serve.
   */
  async find(user: UserId, options: FindOptions = {}): Promise<HomeAssignment> {
    if (this.startup.pending !== null) await this.startup.pending
    const cached = this.findCached(user, options)
    if (cached !== null) return cached
    // Serve no user while the other members reject this node: it could not replicate the changes that it
    // accepted.
    const refusal = this.#context.members.refusal()
    if (refusal !== null) throw noHome(refusal)
    const running = this.#searches.get(user)
    const found = running === undefined ? null : await running
    if (found !== null && options.isExcluded?.(found.home) !== true) return found
    const search = this.#appointments.search(user, options)
    this.#searches.set(user, search)
    try {
      return await search
    } finally {
      if (this.#searches.get(user) === search) this.#searches.delete(user)
    }
  }

  /** Returns the known assignment if `find` would accept it without asking other members, otherwise null. */
  findCached(
    user: UserId,
    { isExcluded, mustConfirm = false, mayMove = false }: FindOptions,
  ): HomeAssignment | null {
    if (this.#context.members.refusal() !== null) return null
    const assignment = this.assignment(user)
    if (assignment === null || isExcluded?.(assignment.home) === true) return null
    if ((mustConfirm || mayMove) && assignment.home !== this.#context.selfId) return null
    const { failureDetector, draining, selfId } = this.#context
    const set = this.serverSet(user)
    if (!set.includes(assignment.home) || draining.shouldYield(assignment.home, set)) return null
    return assignment.home === selfId || failureDetector.alive(assignment.home) ? assignment : null
  }
}
