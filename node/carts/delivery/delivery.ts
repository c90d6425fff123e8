import { backOffMs, everyTurn, pause } from '../../kit/waits.ts'
import { batches } from '../../kit/batches.ts'
import { decideDelivery, disksWith, lackingIt, rankOf } from './rules.ts'
import type { Copy } from './rules.ts'
import { Fault, isFault } from '../../kit/faults.ts'
import type { MemberId, UserId } from '../../kit/ids.ts'
import type { CartAck, CartItem } from '../messages.ts'
import { cartBatches } from '../messages.ts'
import type { PeerRequestOf, PeerResponseOf } from '../../network/messages.ts'
import type { CartContext } from '../context.ts'
import type { CartCopies } from './copies.ts'
import type { StoredCart } from '../stored-cart.ts'
import { SyncBacklog } from '../waiting.ts'
import type { DeliveryCounts } from '../waiting.ts'
import { Settling } from '../../homes/settling.ts'
import type { CartShelf } from '../shelf.ts'
import type { Homes } from '../../homes/homes.ts'

/** Carts of one turn. The next turn goes on with the rest. */
const cartsPerTurnMax = 1_000
/** One batch to one member. */
const sendTimeoutMs = 2_000
/** The primary answers after it has sent the carts on. */
const syncTimeoutMs = 5_000
/** A cart that can't be delivered is tried again at least this often, because presence is only a hint. */
const againDelayMaxMs = 60_000
/** Carts looked at in one page of a scan, and the pause after it: a quarter of one core at most. */
const scanPageMax = 100
const scanDelayMs = 10
/** Sync intervals after which anybody who holds an undecided order gives it to the log. */
const undecidedIntervals = 2
/** Sync intervals within which a changed cart reaches its whole set, if all members are up. */
const deliveredWithinIntervals = 5

type DeliveryHooks = {
  /** Called for each open cart that this node answers for, whenever it is looked at. */
  lookedAfter(cart: StoredCart): void
  /** Tells the orders about every undecided intent in the cart that this node holds of the user. */
  reportUndecided(user: UserId): void
}

/** Brings the carts of this node to all members of their sets. `rules.ts` decides what is due. */
export class CartDelivery {
  readonly #context: CartContext
  readonly #homes: Homes
  readonly #shelf: CartShelf
  readonly #copies: CartCopies
  readonly #hooks: DeliveryHooks
  readonly #waiting: SyncBacklog
  /** Carts with orders that have no decision, and since when that is known. */
  readonly #undecided = new Map<UserId, number>()
  readonly #settling: Settling
  readonly #isDead = (member: MemberId): boolean => this.#homes.asker.isKnownDead(member)
  #scans = 0
  /** When the last scan of all carts ended; null while one is under way. */
  #scannedAtMs: number | null = null
  /** Members whose carts the next pass of `#hurry` looks at; null stands for all carts. */
  readonly #hurried = new Set<MemberId | null>()
  #isHurrying = false

  constructor(
    context: CartContext,
    homes: Homes,
    shelf: CartShelf,
    copies: CartCopies,
    hooks: DeliveryHooks,
  ) {
    this.#context = context
    this.#homes = homes
    this.#shelf = shelf
    this.#copies = copies
    this.#hooks = hooks
    this.#waiting = new SyncBacklog(context.clock)
    this.#settling = new Settling(context, {
      hasWaitedSince: (atMs) => this.#waiting.hasWaitedSince(atMs),
      isUnused: () => homes.sessions.areNone(),
    })
    context.peers.answer({ 'cart-sync': (from, request) => this.#answerSync(from, request) })
  }

  start(): void {
    const { presence, log, settings } = this.#context
    presence.changed.on((member, alive) => {
      this.#hurry(member)
      // The others finish what a dead home has left.
      if (!alive) this.#scan('unfinished')
    })
    this.#homes.setsChanged.on(() => this.#scan('all'))
    log.changed.on(() => this.#hurry(null))
    this.#scan('all')
    const complaint = 'carts could not be synced; it is tried again'
    everyTurn(this.#context, settings.cartSyncIntervalMs, () => this.turn(), complaint)
  }

  counts(): DeliveryCounts {
    return this.#waiting.counts()
  }

  /**
   * Returns true if more is undelivered than recent changes: the carts were not compared with their server sets yet, one that the
   * comparison found still waits, or one has waited for long.
   */
  isBehind({ undelivered, oldestUndeliveredMs }: DeliveryCounts): boolean {
    const { clock, settings } = this.#context
    if (this.#scannedAtMs === null) return true
    const sinceScanMs = Math.floor(clock.monotonicMs() - this.#scannedAtMs)
    const toleratedMs = Math.min(sinceScanMs, deliveredWithinIntervals * settings.cartSyncIntervalMs)
    return undelivered > 0 && oldestUndeliveredMs >= toleratedMs
  }

  // ---------------------------------------------------------------- what is due

  /**
   * Looks at a cart afresh. `change`: it has another content or another home. `chance`: somebody who was away may be back.
   * `answer`: more is known of who has it.
   */
  look(user: UserId, event: 'change' | 'chance' | 'answer'): void {
    const cart = this.#shelf.get(user)
    const known = this.#waiting.get(user)
    const isNews = event === 'change' ? this.#homes.isHome(user) : known?.isNews === true
    const isOurs = cart !== null && this.#homes.looksAfter(user)
    if (cart !== null) this.#shelf.forgetDelivered(user, this.#homes.serverSet(user))
    this.#lookInside(user, cart, isOurs)
    const isDone = cart === null || (this.#decide(cart) === 'nothing' && !isNews)
    if (isDone) return this.#waiting.delete(user)
    const { clock, settings } = this.#context
    const nowMs = clock.monotonicMs()
    const copy = this.#copyOf(cart)
    const lacking = lackingIt(copy)
    const isThin = disksWith(copy) < Math.min(settings.cartAcks, copy.set.length)
    // A copy outside the set, or one with something that the home lacks, may be the only one with this content.
    const isAlone = !copy.set.includes(copy.self) || lacking.some((member) => member === copy.home)
    const isNewTurn = known === undefined || event !== 'answer'
    const dueMs = nowMs + rankOf(copy) * settings.cartSyncIntervalMs
    this.#waiting.set(user, {
      isNews,
      isOurs: isOurs || isAlone,
      lackedSinceMs: lacking.length > 0 ? (known?.lackedSinceMs ?? nowMs) : null,
      underReplicatedSinceMs: isThin ? (known?.underReplicatedSinceMs ?? nowMs) : null,
      attempts: isNewTurn ? 0 : known.attempts,
      // A cart that changes all the time is due as soon as any other.
      nextAtMs: isNewTurn ? Math.min(known?.nextAtMs ?? Infinity, dueMs) : known.nextAtMs,
    })
  }

  /** An order in the cart may wait for its decision, and a guest's cart for its account. */
  #lookInside(user: UserId, cart: StoredCart | null, isOurs: boolean): void {
    if (cart === null || !(cart.isOpen || cart.isUnfinished)) return void this.#undecided.delete(user)
    if (cart.document.undecidedIntents().length === 0) this.#undecided.delete(user)
    else if (!this.#undecided.has(user)) this.#undecided.set(user, this.#context.clock.monotonicMs())
    if (isOurs) this.#hooks.lookedAfter(cart)
  }

  #copyOf({ user, hash, delivered }: StoredCart): Copy {
    const home = this.#homes.record(user)?.home ?? null
    return { self: this.#context.selfId, set: this.#homes.serverSet(user), home, hash, delivered }
  }

  #decide(cart: StoredCart): ReturnType<typeof decideDelivery> {
    return decideDelivery(this.#copyOf(cart), this.#context.settings.cartAcks, this.#isDead)
  }

  /** Gives the waiting carts of a member's sets, or all of them, a new attempt. Calls during a pass share the next one. */
  #hurry(member: MemberId | null): void {
    this.#hurried.add(member)
    if (!this.#isHurrying) this.#inBackground(this.#hurryInPasses())
  }

  async #hurryInPasses(): Promise<void> {
    this.#isHurrying = true
    try {
      while (this.#hurried.size > 0) {
        const members = new Set(this.#hurried)
        this.#hurried.clear()
        await this.#inPages(this.#waiting.users(), (users) => {
          for (const user of users)
            if (members.has(null) || this.#homes.serverSet(user).some((member) => members.has(member)))
              this.#lookSafely(user, 'chance')
        })
      }
    } finally {
      this.#isHurrying = false
    }
  }

  /** Calls `work` with one page of users at a time, and pauses between pages. */
  async #inPages(users: Iterable<UserId>, work: (page: UserId[]) => Promise<void> | void): Promise<void> {
    let isFirst = true
    for (const page of batches(users, { countMax: scanPageMax, sizeBytesMax: Infinity }, () => 0)) {
      if (!isFirst) await pause(this.#context.clock, scanDelayMs)
      isFirst = false
      await work(page)
    }
  }

  /** Looks at all carts on disk, or at those with something unfinished, a page at a time. */
  #scan(which: 'all' | 'unfinished'): void {
    this.#scans += which === 'all' ? 1 : 0
    if (which === 'all') this.#scannedAtMs = null
    const number = this.#scans
    const version = this.#context.members.version()
    const { clock, stores } = this.#context
    const scan = async (): Promise<void> => {
      for (let after: UserId | null = null; ; await pause(clock, scanDelayMs)) {
        const users = stores.local.carts.users(after, scanPageMax, which)
        for (const user of users) this.#lookSafely(user, 'answer')
        after = users.at(-1) ?? null
        // A later scan sees all that this one would.
        if (this.#scans !== number) return
        if (users.length < scanPageMax) break
      }
      if (which !== 'all') return
      this.#scannedAtMs = clock.monotonicMs()
      this.#settling.scanned(version)
    }
    this.#inBackground(scan())
  }

  #inBackground(work: Promise<void>): void {
    const { clock, logger } = this.#context
    work.catch((error: unknown) => {
      if (!clock.isStopped)
        logger.error({ reason: String(error) }, 'the carts on disk could not be looked at')
    })
  }

  #lookSafely(user: UserId, event: 'chance' | 'answer'): void {
    try {
      this.look(user, event)
    } catch (error) {
      if (!isFault(error)) throw error
      this.#context.logger.error({ code: error.code, reason: error.message }, 'a stored cart can not be read')
    }
  }

  // ---------------------------------------------------------------- one turn

  async turn(): Promise<void> {
    const { clock, settings } = this.#context
    const overdueMs = clock.monotonicMs() - undecidedIntervals * settings.cartSyncIntervalMs
    await this.#inPages(this.#undecided.keys(), (users) => {
      for (const user of users)
        if ((this.#undecided.get(user) ?? Infinity) <= overdueMs) this.#hooks.reportUndecided(user)
    })
    await this.#inPages(await this.#waiting.takeDue(cartsPerTurnMax), (users) => this.#bring(users))
    await this.#shelf.writeDelivered()
    await this.#waiting.updateAges()
    this.#settling.turn()
  }

  /** Asks first who has these carts, because most members do. Then sends them to those that don't. */
  async #bring(users: readonly UserId[]): Promise<void> {
    const isLacked = (user: UserId): boolean => {
      const cart = this.#shelf.get(user)
      return cart !== null && lackingIt(this.#copyOf(cart)).some((member) => !this.#isDead(member))
    }
    const asked = users.filter((user) => this.#waiting.get(user)?.isNews === true || isLacked(user))
    await this.#sendAll(asked, (user) => this.#copies.question(user))
    await this.#sendAll(users.filter(isLacked), (user) => this.#copies.whole(user))
    // Together, so that all that are forgotten share one flush.
    await Promise.all(users.map((user) => this.#tried(user)))
  }

  /** If the cart still waits, the next attempt comes later. */
  async #tried(user: UserId): Promise<void> {
    const before = this.#waiting.get(user)
    if (before !== undefined) before.isNews = false
    this.look(user, 'answer')
    const cart = this.#shelf.get(user)
    const waiting = this.#waiting.get(user)
    if (cart === null || waiting === undefined) return
    if (this.#decide(cart) === 'forget') {
      if (await this.#shelf.forget(user, cart.hash)) await this.#homes.sessions.forget(user)
      this.look(user, 'answer')
      return
    }
    const { settings, random, clock } = this.#context
    waiting.attempts += 1
    const bounds = { minMs: settings.cartSyncIntervalMs, maxMs: againDelayMaxMs }
    waiting.nextAtMs = clock.monotonicMs() + backOffMs(waiting.attempts, random.next(), bounds)
  }

  async #sendAll(users: readonly UserId[], itemOf: (user: UserId) => CartItem | null): Promise<void> {
    // Each cart is read when its batch is made, so that only one batch is in memory.
    const items = users.values().flatMap((user) => [itemOf(user)].filter((item) => item !== null))
    for (const batch of cartBatches(items)) await this.#send(batch)
  }

  /** Through the primary. This node brings the rest itself: there may be no primary, or one that is cut off. */
  async #send(items: CartItem[]): Promise<void> {
    const { log, selfId } = this.#context
    const primary = log.primary()?.id ?? selfId
    const acks = primary === selfId ? [] : await this.#sync(primary, items)
    const answered = new Set(acks.map(({ user, member }) => `${user} ${member}`))
    await this.#distribute(items, (user, member) => member !== selfId && !answered.has(`${user} ${member}`))
  }

  async #sync(primary: MemberId, items: CartItem[]): Promise<readonly CartAck[]> {
    const { members, counters, peers } = this.#context
    counters.add('cart_syncs_total')
    const request = { kind: 'cart-sync', items, membersVersion: members.version() } as const
    try {
      const { acks } = await peers.ask(primary, request, { timeoutMs: syncTimeoutMs, lane: 'bulk' })
      this.#copies.noteAcks(items, acks)
      return acks
    } catch (error) {
      if (!isFault(error)) throw error
      this.#homes.asker.noteFailure('cart-sync', primary, error)
      return []
    }
  }

  /** The primary's part: it brings the carts to the other members, which it may reach better. */
  async #answerSync(
    from: MemberId,
    { items, membersVersion }: PeerRequestOf<'cart-sync'>,
  ): Promise<PeerResponseOf<'cart-sync'>> {
    const { log } = this.#context
    if (!log.isPrimary()) {
      const primary = log.primary()?.id ?? null
      throw new Fault('no-primary', 'this node is not the primary', { primary }, { retryAfterSeconds: 1 })
    }
    await this.#context.members.learn(membersVersion, from)
    return { acks: await this.#distribute(items, (_user, member) => member !== from) }
  }

  async #distribute(
    items: readonly CartItem[],
    isDue: (user: UserId, member: MemberId) => boolean,
  ): Promise<CartAck[]> {
    const byMember = new Map<MemberId, CartItem[]>()
    for (const item of items) {
      for (const member of this.#homes.serverSet(item.user)) {
        const hasIt = item.bytes !== null && item.holders.includes(member)
        if (hasIt || this.#isDead(member) || !isDue(item.user, member)) continue
        byMember.set(member, [...(byMember.get(member) ?? []), item])
      }
    }
    const options = { timeoutMs: sendTimeoutMs, lane: 'bulk' } as const
    const acks = [...byMember].map(([member, own]) => this.#copies.send(member, own, options))
    return (await Promise.all(acks)).flat()
  }
}
