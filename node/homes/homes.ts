import { every } from '../kit/waits.ts'
import { Signal } from '../kit/signal.ts'
import { decideHome, isHigher } from './decide.ts'
import { notHome } from './failure-rules.ts'
import { serverSet } from './placement.ts'
import type { Load } from './placement.ts'
import { Fault, assert } from '../kit/faults.ts'
import type { MemberId, UserId } from '../kit/ids.ts'
import type { Placement } from '../cluster/members-table.ts'
import type { HomeRecord } from './messages.ts'
import type { PeerRequestOf, PeerResponseOf } from '../network/messages.ts'
import { homeRecordSchema } from './messages.ts'
import type { NodeAddress } from '../cluster/member.ts'
import type { HomeContext } from './context.ts'
import { HomeAsker } from './asking.ts'
import { LruMap } from '../kit/lru.ts'
import { Sessions } from './records.ts'
import { GroupCommit } from '../sqlite/group-commit.ts'
import { capacityInUse } from '../cluster/capacity/overload.ts'

/** Rounds of one search. Each learns a higher record, so few suffice. */
const roundsMax = 4
/** Less than the shortest silence after which another member becomes home (homes/silence-watch.ts). */
const standstillMs = 500
const awakeIntervalMs = 200
/** Users whose set is remembered in memory. */
const cachedUsersMax = 20_000
/** The home of a user, and the epoch of its record. */
export type Assignment = { home: NodeAddress; epoch: number; serverSet: NodeAddress[] }

type FindOptions = {
  /** Members that could not serve a moment ago. */
  readonly isBarred?: (member: MemberId) => boolean
  /** The user is new and has no cart. */
  readonly isNew?: boolean
  /** The home must confirm first, because the caller does not repeat its request elsewhere. */
  readonly isSure?: boolean
}

interface HomeCarts {
  /** Makes sure that this node has the whole cart before it serves it. */
  open(user: UserId): Promise<void>
  /** The user is new, so there is nothing to fetch. */
  begin(user: UserId): void
  /** Another member is home now. */
  close(user: UserId): void
  /** Other members may be home now, so each cart is fetched again before it is served. */
  closeAll(): void
  /** Sends the cart to a member; false when it has not confirmed the same content. */
  deliver(user: UserId, to: MemberId): Promise<boolean>
}

const nameOf = (set: readonly MemberId[]): string => set.toSorted().join()

function noHome(why: string): Fault {
  return new Fault('no-home', why, {}, { retryAfterSeconds: 1 })
}

/** Knows and finds the member that serves a user. Makes another one home when it is dead. */
export class Homes {
  readonly #context: HomeContext
  /** A user is served here. */
  readonly visited = new Signal<[user: UserId]>()
  /** Users may have other server sets. */
  readonly setsChanged = new Signal()
  readonly asker: HomeAsker
  readonly sessions: Sessions
  /** Shared with the carts, so that a cart and its record are written together. */
  readonly commit: GroupCommit
  #carts: HomeCarts | null
  /** The present set of a user, and the earlier ones that may have more of the cart. */
  #sets = new LruMap<UserId, { readonly present: MemberId[]; readonly earlier: readonly MemberId[][] }>(
    cachedUsersMax,
  )
  #placements: readonly Placement[] = []
  /** Many requests of one user at once must not each make another member home. */
  readonly #searches = new Map<UserId, Promise<HomeRecord>>()
  #awakeAtMs = 0
  /** Users given to a member since it last announced its number, so that many at once don't all go to one member. */
  readonly #given = new Map<MemberId, { heardAtMs: number; count: number }>()

  constructor(context: HomeContext, carts: HomeCarts | null = null) {
    this.#context = context
    this.#carts = carts
    this.commit = new GroupCommit(context, context.stores.local, () => context.draining.foundNoSpace())
    this.sessions = new Sessions(context.logTime, context.stores.local, this.commit)
    this.asker = new HomeAsker(context, this)
    context.presence.says(() => ({ users: context.stores.local.records.count(context.selfId) }))
    context.peers.answer({
      ping: async () => ({}),
      'home-ask': (_from, { user }) => this.#answerAsk(user),
      'home-assume': (_from, request) => this.#answerAssume(request),
    })
  }

  /** The carts register themselves, because they know this object already when they are made. */
  attach(carts: HomeCarts): void {
    this.#carts = carts
  }

  get carts(): HomeCarts {
    assert(this.#carts !== null, 'homes serve carts: CartService attaches itself')
    return this.#carts
  }

  start(): void {
    let since = this.#context.members.placements()[0]?.since
    this.#context.members.changed.on(() => {
      const before = since
      since = this.#context.members.placements()[0]?.since
      if (since !== before) this.setsChanged.tell()
    })
    this.#awakeAtMs = this.#context.clock.monotonicMs()
    every(this.#context.clock, awakeIntervalMs, () => this.#noticeStandstill())
  }

  /** All users of this node have another home; only while it is draining. */
  drained(): boolean {
    return this.isDraining() && this.#context.stores.local.records.count(this.#context.selfId) === 0
  }

  isDraining(): boolean {
    return this.#context.draining.isDraining(this.#context.selfId)
  }

  // ---------------------------------------------------------------- sets and records

  serverSet(user: UserId): MemberId[] {
    return this.#setsOf(user).present
  }

  /** Sets before the present one, whose members may have more of the cart. */
  earlierSets(user: UserId): readonly MemberId[][] {
    return this.#setsOf(user).earlier
  }

  #setsOf(user: UserId): { readonly present: MemberId[]; readonly earlier: readonly MemberId[][] } {
    const { members, settings } = this.#context
    if (members.placements() !== this.#placements) this.#sets.clear()
    this.#placements = members.placements()
    const known = this.#sets.get(user)
    if (known !== undefined) return known
    const all = this.#placements.map((list) => serverSet(user, list.members, settings.serverSetSize))
    const present = all[0] ?? []
    const distinct = new Map(all.map((set) => [nameOf(set), set]))
    distinct.delete(nameOf(present))
    const sets = { present, earlier: [...distinct.values()] }
    this.#sets.set(user, sets)
    return sets
  }

  record(user: UserId): HomeRecord | null {
    return this.sessions.record(user)
  }

  isInSet(user: UserId): boolean {
    return this.serverSet(user).includes(this.#context.selfId)
  }

  /** This node is the recorded home, and may be (it is in the set). */
  isHome(user: UserId): boolean {
    return this.record(user)?.home === this.#context.selfId && this.isInSet(user)
  }

  /** This node is the first live member of the user's set; the home comes before the others. Two may think so at once. */
  looksAfter(user: UserId): boolean {
    const { presence, selfId } = this.#context
    const home = this.record(user)?.home
    const set = this.serverSet(user)
    const order = home !== undefined && set.includes(home) ? [home, ...set] : set
    // Just after its start a node has not heard of everybody who lives.
    const mayLive = (member: MemberId): boolean =>
      presence.alive(member) || (presence.get(member) === null && !presence.hasHeardAll())
    return order.find(mayLive) === selfId
  }

  /**
   * Takes a record from another node if it is higher than the own one. It is on disk when this resolves, if this node is in
   * the set. A node that was home at a lower record stops serving, or opens the cart again if it is still home.
   */
  async take(user: UserId, record: HomeRecord | null): Promise<boolean> {
    if (record === null || !isHigher(record, this.record(user))) return false
    const { selfId, stores } = this.#context
    // Nodes write nothing of an erased account.
    if (stores.local.endedSessions.isErased(user)) return false
    const wasHome = this.record(user)?.home === selfId
    const taken = this.sessions.take(user, record, {
      persist: this.isInSet(user),
      isHome: record.home === selfId,
    })
    // Also when this node stays home: another one may have been home in between, so the cart is fetched again.
    if (wasHome) this.carts.close(user)
    return await taken
  }

  loadOf(member: MemberId): Load {
    const info = this.#context.presence.get(member)
    const known = this.#context.members.get(member)
    const capacity = known === null ? 0 : capacityInUse(known)
    const given = this.#given.get(member)
    const extra = given !== undefined && info !== null && given.heardAtMs === info.heardAtMs ? given.count : 0
    return { users: (info?.users ?? 0) + extra, loadPercent: info?.loadPercent ?? 0, capacity }
  }

  /** A user went to the member since it last said how many it has. */
  countGiven(member: MemberId): void {
    const info = this.#context.presence.get(member)
    // This node's own number is always fresh.
    if (info === null || member === this.#context.selfId) return
    const given = this.#given.get(member)
    const isSame = given?.heardAtMs === info.heardAtMs
    this.#given.set(member, { heardAtMs: info.heardAtMs, count: isSame ? given.count + 1 : 1 })
  }

  // ---------------------------------------------------------------- who serves

  /** Resolves when this node may serve the user. Fault `no-home`, with the record, when another member is home. */
  async serve(user: UserId, isVisit: boolean): Promise<void> {
    await this.#context.lives.met()
    this.#noticeStandstill()
    if (this.isHome(user)) await this.carts.open(user)
    // Opening asks others, and may have heard of a higher record.
    if (!this.isHome(user) || this.#context.members.refusal() !== null) throw notHome(this.record(user))
    if (!isVisit) return
    this.sessions.touch(user)
    this.visited.tell(user)
  }

  /** While this process stood still, others may have made another member home. */
  #noticeStandstill(): void {
    const nowMs = this.#context.clock.monotonicMs()
    if (nowMs - this.#awakeAtMs > standstillMs) this.carts.closeAll()
    this.#awakeAtMs = nowMs
  }

  /** Takes the record that a member named when it would not serve the user. */
  async learn(user: UserId, { data }: Fault): Promise<void> {
    const record = homeRecordSchema.safeParse(data['record'])
    if (record.success) await this.take(user, record.data)
  }

  /** Makes a live member of the set home, if none is. Fault `no-home`. */
  async assign(user: UserId, isNew: boolean): Promise<Assignment> {
    const { home, epoch } = await this.find(user, { isNew })
    const address = this.#context.members.address(home)
    if (address === null) throw noHome('the home of this user is not a member any more')
    const serverSet = this.serverSet(user).flatMap((member) => this.#context.members.address(member) ?? [])
    return { home: address, epoch, serverSet }
  }

  /** The home as far as this node knows; null when it knows none. */
  addressOf(user: UserId): NodeAddress | null {
    const home = this.record(user)?.home
    return home === undefined ? null : this.#context.members.address(home)
  }

  /** The home of a user. Makes a member home when there is none. Fault `no-home`. */
  async find(user: UserId, options: FindOptions = {}): Promise<HomeRecord> {
    this.#demandAcceptance()
    const believed = this.#believed(user, options)
    if (believed !== null) return believed
    const running = this.#searches.get(user)
    const found = running === undefined ? null : await running
    if (found !== null && options.isBarred?.(found.home) !== true) return found
    const search = this.#search(user, options)
    this.#searches.set(user, search)
    try {
      return await search
    } finally {
      if (this.#searches.get(user) === search) this.#searches.delete(user)
    }
  }

  #believed(user: UserId, { isBarred, isSure = false }: FindOptions): HomeRecord | null {
    const record = this.record(user)
    if (record === null || isBarred?.(record.home) === true) return null
    if (isSure && record.home !== this.#context.selfId) return null
    const { presence, draining, selfId } = this.#context
    const set = this.serverSet(user)
    if (!set.includes(record.home) || draining.shouldYield(record.home, set)) return null
    return record.home === selfId || presence.alive(record.home) ? record : null
  }

  async #search(user: UserId, { isBarred = () => false, isNew = false }: FindOptions): Promise<HomeRecord> {
    const unwilling = new Set(this.serverSet(user).filter(isBarred))
    for (let round = 0; round < roundsMax; round += 1) {
      const answers = await this.asker.askAll(user, unwilling)
      const decision = decideHome({
        self: this.#context.selfId,
        isSelfDraining: this.isDraining(),
        // A node that has just started may have heard of the members only now.
        set: this.serverSet(user),
        answers,
        record: this.record(user),
        unwilling,
        loadOf: (member) => this.loadOf(member),
      })
      if (decision.kind === 'unreachable') throw noHome('no member of this user’s server set can be reached')
      const { record } = decision
      if (decision.kind === 'home') {
        await this.take(user, record)
        return record
      }
      const assumed = await this.#assume(user, record, isNew)
      if (assumed !== null) return assumed
      unwilling.add(record.home)
    }
    throw noHome('no member of this user’s server set became home in time')
  }

  /** Other members refuse this node, so changes that it took would be missing at the next home. */
  #demandAcceptance(): void {
    const refusal = this.#context.members.refusal()
    if (refusal !== null) throw noHome(refusal)
  }

  // ---------------------------------------------------------------- becoming home

  /** Asks the member that the record names to become home. The record that it serves at, or null when it does not. */
  async #assume(user: UserId, record: HomeRecord, isNew: boolean): Promise<HomeRecord | null> {
    const { selfId, counters } = this.#context
    if (record.home === selfId) {
      if (record.epoch > 1) counters.add('takeovers_total')
      await this.take(user, record)
      if (isNew) this.carts.begin(user)
      return this.record(user)?.home === selfId ? this.record(user) : null
    }
    const answer = await this.asker.assume(user, record, isNew)
    if (answer === null) return null
    if (!answer.serving || answer.record.home !== record.home) {
      await this.take(user, answer.record)
      return null
    }
    this.countGiven(record.home)
    await this.take(user, answer.record)
    return answer.record
  }

  async #answerAsk(user: UserId): Promise<PeerResponseOf<'home-ask'>> {
    const { loadPercent } = this.loadOf(this.#context.selfId)
    return {
      record: this.record(user),
      serving: this.isHome(user),
      draining: this.isDraining(),
      loadPercent,
    }
  }

  async #answerAssume({
    user,
    record,
    isNew = false,
  }: PeerRequestOf<'home-assume'>): Promise<PeerResponseOf<'home-assume'>> {
    const { selfId, members, counters } = this.#context
    if (record.home !== selfId) throw new Fault('invalid-request', 'the record names another home')
    if (!this.isInSet(user)) {
      throw new Fault('conflict', 'this node is not in the user’s server set', {
        membersVersion: members.version(),
      })
    }
    const own = this.record(user)
    if (own !== null && !isHigher(record, own)) return { record: own, serving: this.isHome(user) }
    if (this.#context.draining.shouldYield(selfId, this.serverSet(user))) {
      if (own === null) throw new Fault('no-home', 'this node is draining', {}, { retryAfterSeconds: 1 })
      return { record: own, serving: this.isHome(user) }
    }
    if (own !== null && own.home !== selfId && record.epoch > 1) counters.add('takeovers_total')
    await this.take(user, record)
    if (isNew) this.carts.begin(user)
    else this.#openSoon(user)
    const taken = this.record(user) ?? record
    return { record: taken, serving: this.isHome(user) }
  }

  /** Fetches the cart while the user's request is still on its way. */
  #openSoon(user: UserId): void {
    this.carts.open(user).catch((error: unknown) => {
      this.#context.logger.debug({ reason: String(error) }, 'a cart could not be opened ahead of its user')
    })
  }
}
