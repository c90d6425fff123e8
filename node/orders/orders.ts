import type { CartService, HeldCart } from '../carts/carts.ts'
import type { Homes } from '../homes/homes.ts'
import { SoldNotices } from './notices.ts'
import type { CartDocument, OrderIntent } from '../../crdt/cart.ts'
import { orderRecordSchema, paymentLevel } from './order.ts'
import type {
  OrderRecord,
  OrderAnswer,
  OrderChange,
  OrderFound,
  OrderPage,
  OrderRequest,
  OrderPageQuery,
  OrderSummary,
} from './order.ts'
import type { OrderContext } from './context.ts'
import { Fault, afterTheFact, isFault } from '../kit/faults.ts'
import type { CommandId, OrderId, UserId } from '../kit/ids.ts'
import { LruMap } from '../kit/lru.ts'
import { isDiskFull } from '../sqlite/disk-full.ts'
import type { GroupCommit } from '../sqlite/group-commit.ts'
import { askLog, reasonOf } from './asking.ts'
import type { Decision } from './asking.ts'
import { Outbox } from './outbox.ts'
import {
  checkedIntent,
  freeze,
  isSameRequest,
  keyReused,
  orderIdOf,
  outcomeOf,
  pendingOrder,
  withContact,
} from './freezing.ts'
import type { Proposal } from './freezing.ts'
import { trimRefusedIntent } from './refusals.ts'
import { OrderNews } from './news.ts'
import { OrderReads } from './reads.ts'
import { lowestLevel } from '../log/commands.ts'
import type { Applied } from '../log/commands.ts'
import { earlierCommand } from './earlier-rules.ts'
import { initialCurrency } from '../kit/currencies.ts'

/** Orders whose newest event is remembered, so that listeners hear of it once. */
const toldOrdersMax = 10_000

/**
 * The cart is held while the log is asked directly. A decision takes some milliseconds, and 100 when the primary has just
 * died. A shopper who waits for longer should see the cart again, and have an order that survives this home.
 */
const directMs = 500
/** A refusal holds no cart, so it may take as long as other reads of the log. */
const refusalMs = 2_000

type OrderCarts = Pick<CartService, 'flush' | 'hold' | 'peek' | 'settle' | 'undecided' | 'view'>
type OrderHomes = Pick<Homes, 'record' | 'serverSet'> & {
  readonly commit: Pick<GroupCommit, 'writeLater'>
}

declare module '../cluster/user-events.ts' {
  interface UserEvents {
    order: OrderRecord
  }
}

type Asked = { readonly user: UserId; readonly id: OrderId; readonly request: OrderRequest }

type Look =
  /** The shopper agreed to this cart, and it is not known to be ordered. */
  | ({ readonly kind: 'agreed' } & Proposal)
  /** The log is to refuse this, unless it has decided the same key before. */
  | ({ readonly kind: 'refusal' } & Proposal)
  /** Too little of the cart is here to refuse it. The log may have decided the same key before. */
  | { readonly kind: 'incomplete' }
  /** The cart is frozen under this key, and no decision is known. */
  | { readonly kind: 'frozen'; readonly intents: readonly OrderIntent[] }
type Step = Exclude<Look, { kind: 'agreed' }> | { readonly kind: 'decided'; readonly order: OrderRecord }

/** Places, reads and changes orders. A fault other than `outcome-unknown` means that nothing was or will be ordered. */
export class OrderService {
  readonly #context: OrderContext
  readonly #carts: OrderCarts
  readonly #outbox: Outbox
  readonly #reads: OrderReads
  readonly #news: OrderNews
  readonly #notices: SoldNotices
  readonly #told = new LruMap<OrderId, number>(toldOrdersMax)

  constructor(context: OrderContext, carts: OrderCarts, homes: OrderHomes) {
    this.#context = context
    this.#carts = carts
    this.#outbox = new Outbox(context, carts, homes.commit, {
      settled: (order) => this.#tell(order),
    })
    this.#reads = new OrderReads(context, homes, (user) => this.#undecided(user))
    this.#news = new OrderNews(context, this.#reads, (order) => this.#tell(order))
    this.#notices = new SoldNotices(context, carts, homes.commit, (notices) => this.#news.heard(notices))
    context.consensus.applied.on((batch) => this.#applied(batch))
    context.announcer.heard.on(({ ordersIndex }) => this.#notices.noticeOrders(ordersIndex))
    carts.undecided.on((intent) => this.#seen(intent))
  }

  start(): void {
    this.#outbox.start()
    // A primary hears no announcement, and its rows may be ahead of its carts: after a crash, or a restore.
    this.#notices.noticeOrders(this.#context.stores.shop.orders.newestIndex())
  }

  stop(): void {
    this.#outbox.stop()
  }

  /** This node applied entries of the log, which may have decided orders. */
  #applied(batch: readonly Applied[]): void {
    const decided = batch.flatMap(({ outcome }) => outcome?.decided ?? [])
    for (const order of decided) {
      this.#count(order)
      this.#outbox.applied(order)
      this.#tell(order)
    }
    if (decided.length === 0) return
    this.#notices.noticeOrders(this.#context.stores.shop.orders.newestIndex())
    this.#context.announcer.soon()
  }

  #count({ history }: OrderRecord): void {
    const { counters } = this.#context
    const happened = history.at(-1)?.status
    if (happened === 'placed') counters.add('orders_placed_total')
    else if (happened === 'refused') counters.add('orders_refused_total')
    else if (happened === 'cancelled') counters.add('orders_cancelled_total')
    else if (happened === 'paid') counters.add('orders_paid_total')
    else if (happened === 'refunded') counters.add('orders_refunded_total')
  }

  /** Tells listeners of each status of an order once. */
  #tell(order: OrderRecord): void {
    // A result that the log kept may show an earlier status than listeners know.
    if ((this.#told.get(order.id) ?? 0) >= order.history.length) return
    this.#told.set(order.id, order.history.length)
    this.#context.events.user(order.user, { kind: 'order', data: order })
  }

  #seen(intent: OrderIntent): void {
    const checked = checkedIntent(intent)
    if (checked === null) {
      this.#context.logger.warn(
        { order: intent.id },
        'an intent in a cart can’t be an order; it is left alone',
      )
      return
    }
    this.#outbox.see(checked)
  }

  /** One intent per order: from the outbox, and from the cart. */
  #undecided(user: UserId): OrderIntent[] {
    // A cart that absorbed a guest's holds the guest's intents too. They are the account's now: the guest's token has ended.
    const inCart = (this.#carts.peek(user)?.undecidedIntents() ?? [])
      .flatMap(toChecked)
      .map((intent) => ({ ...intent, user }))
    return [...new Map([...inCart, ...this.#outbox.undecided(user)].map((one) => [one.id, one])).values()]
  }

  // ---------------------------------------------------------------- placing

  async place(user: UserId, request: OrderRequest): Promise<OrderAnswer> {
    const found = await this.#place({ user, id: orderIdOf(user, request.key), request })
    if (!isSameRequest(found.bodyHash, request)) throw keyReused()
    // Otherwise this home could show the sold entries again after a crash. On a full disk the order stands all the same.
    await this.#carts.flush(user).catch((error: unknown) => {
      if (!isDiskFull(error)) afterTheFact('the order was sent to the log', error)
    })
    const order = withContact(found, request)
    if (order.status === 'pending') this.#context.counters.add('orders_pending_total')
    else this.#tell(order)
    if (order.reason !== 'cart-changed') return { order }
    return { order, cart: await this.#carts.view(user) }
  }

  async #place(asked: Asked): Promise<OrderRecord> {
    const { user, id, request } = asked
    const untilMs = this.#context.clock.monotonicMs() + this.#context.settings.orderWaitMs
    const followed = this.#outbox.intentsOf(id)
    const step: Step =
      followed === null
        ? await this.#carts.hold(user, (cart) => this.#order(cart, asked))
        : { kind: 'frozen', intents: followed }
    switch (step.kind) {
      case 'decided':
        return step.order
      // This may be a retry of an order that was placed long ago, and the cart has changed since.
      case 'refusal':
        return (
          (await this.#reads.decided(id)) ??
          (await askLog(this.#context, step.intent, refusalMs, step.evidence)).order
        )
      case 'incomplete':
        return (await this.#reads.decided(id)) ?? incomplete()
      case 'frozen':
        return await this.#follow(id, step.intents.flatMap(toChecked), request, untilMs)
      default: {
        const never: never = step
        throw new Error(`unknown step ${String(never)}`)
      }
    }
  }

  /** Gets the decision while the cart is held. When it is late, the cart is frozen, so that others can go on. */
  async #order(cart: HeldCart, asked: Asked): Promise<Step> {
    const look = await cart.edit((document, { complete }) => this.#lookAt(document, complete, asked))
    if (look.kind !== 'agreed') return look
    const { intent, evidence } = look
    const { orderWaitMs } = this.#context.settings
    try {
      const { order, tags } = await askLog(this.#context, intent, Math.min(directMs, orderWaitMs), evidence)
      await this.#settle(cart, intent, { order, tags })
      return { kind: 'decided', order }
    } catch (error) {
      const reason = reasonOf(error)
      if (reason === 'refused') throw error
      await this.#freeze(cart, intent).catch((failure: unknown) => {
        if (reason === 'unreachable') throw failure
        afterTheFact('the order was sent to the log', failure)
      })
      return { kind: 'frozen', intents: [intent] }
    }
  }

  /** The decision stands whether or not it is in the cart yet. If not, a sold notice brings it. */
  async #settle(cart: HeldCart, intent: OrderIntent, { order, tags }: Decision): Promise<void> {
    const outcome = outcomeOf(order, tags)
    try {
      if (outcome.status !== 'refused') return await cart.settle(order.id, outcome)
      // The cart keeps what was refused, and so shows which prices have changed since.
      await cart.edit((document) => {
        document.freeze(trimRefusedIntent(intent, order))
        // In the same edit: a copy with the intent alone would hide its entries.
        document.decide(order.id, outcome)
      })
    } catch (error) {
      const { logger } = this.#context
      logger.warn({ order: order.id, reason: String(error) }, 'a cart could not take in its order yet')
    }
  }

  /** Faults: nothing was frozen. */
  async #freeze(cart: HeldCart, intent: OrderIntent): Promise<void> {
    const { id, user, createdAtMs } = intent
    const { outbox } = this.#context.stores.local
    this.#outbox.checkRoom()
    await cart.edit(
      (document) => document.freeze(intent),
      () => outbox.put({ order: id, user, intent, createdAtMs }),
    )
  }

  /** The decision, or the order as pending when there is none in time. */
  async #follow(
    id: OrderId,
    intents: readonly OrderIntent[],
    request: OrderRequest,
    untilMs: number,
  ): Promise<OrderRecord> {
    const [first] = intents
    if (first === undefined) throw new Fault('internal', 'the intent in this cart can’t be an order')
    for (const intent of intents) this.#outbox.follow(intent)
    if (!intents.some(({ bodyHash }) => isSameRequest(bodyHash, request))) throw keyReused()
    const leftMs = Math.max(0, untilMs - this.#context.clock.monotonicMs())
    return (await this.#outbox.wait(id, leftMs)) ?? pendingOrder(first)
  }

  #lookAt(document: CartDocument, complete: boolean, { user, id, request }: Asked): Look {
    const known = document.intents().filter((intent) => intent.id === id)
    const isDecided = document.outcomeOf(id) !== null
    if (known.length > 0 && !isDecided) return { kind: 'frozen', intents: known }
    const { shop } = this.#context.stores
    const frozen = freeze(document, {
      user,
      id,
      request,
      complete,
      catalog: shop,
      currency: shop.members.currency() ?? initialCurrency(this.#context.settings.currency).code,
      nowMs: this.#context.clock.wallMs(),
    })
    if (frozen.kind === 'incomplete') return frozen
    const isRetry = isDecided || document.hasSoldTo(id)
    return { ...frozen, kind: frozen.isRefusal || isRetry ? 'refusal' : 'agreed' }
  }

  // ---------------------------------------------------------------- reading and changing

  /** Every member's program knows `order.change`. */
  #isKnown(): boolean {
    return lowestLevel(this.#context.stores.shop.members.all()) >= paymentLevel
  }

  /** Sales since an hour like `2026-12-24T08`, at most two months. Fault `no-primary` when no voter answers. */
  async summary(from: string): Promise<OrderSummary> {
    return await this.#reads.summary(from)
  }

  /** Fault `not-found`. With `user`, an order that waits for its decision is found too, at that user's home. */
  async get(id: OrderId, user?: UserId): Promise<OrderFound> {
    const order = await this.#reads.find(id, user ?? this.#userOf(id))
    if (order === null) throw new Fault('not-found', 'there is no such order')
    return order
  }

  /** The user of an order that this node is sending. */
  #userOf(id: OrderId): UserId | undefined {
    return this.#outbox.intentsOf(id)?.[0]?.user
  }

  /** Orders without a decision come first, when a user is named and nothing else but a status is asked for. */
  async list(query: OrderPageQuery): Promise<OrderPage> {
    return await this.#reads.list(query)
  }

  /** The rows of this node, whatever its role (empty at a member that is not a voter). */
  listLocal(query: OrderPageQuery): { items: OrderRecord[]; next: string | null } {
    return this.#reads.listLocal(query)
  }

  /** By its user; also while pending. Fault `not-found` when it is not theirs, `conflict` when shipped. */
  async cancel(user: UserId, id: OrderId): Promise<OrderRecord> {
    const { order: before } = await this.get(id, user)
    if (before.user !== user) throw new Fault('not-found', 'there is no such order')
    // All retries have one id, so they get the first result.
    const command = `order-cancel:${id}:${user}` as CommandId
    const body = this.#isKnown()
      ? ({ kind: 'order.change', order: id, to: 'cancelled', user } as const)
      : ({ kind: 'order.status', order: id, status: 'cancelled', by: 'user', user } as const)
    const after = orderRecordSchema.parse(await this.#context.log.run(command, body)) as OrderRecord
    this.#outbox.hurry(id)
    return { ...withContact(after, before), user }
  }

  /**
   * Changes with one `command` are made once, and so are those with one reference: a repeated one gets the first answer.
   * Faults `precondition-failed` for another revision, and `conflict` with the order's `status` when it can't happen now.
   */
  async change(id: OrderId, change: OrderChange, command?: CommandId): Promise<OrderRecord> {
    const { log } = this.#context
    const body = this.#isKnown()
      ? ({ kind: 'order.change', order: id, ...change } as const)
      : earlierCommand(change, (await this.get(id)).order)
    const after = orderRecordSchema.parse(await log.run(command ?? log.freshCommandId(), body)) as OrderRecord
    // The log's answers leave out personal data, which the rows have. The answer is right without them too.
    try {
      return withContact(after, (await this.#reads.decided(id)) ?? {})
    } catch (error) {
      if (!isFault(error)) throw error
      return after
    }
  }
}

function incomplete(): never {
  const why = 'not all of the cart is known at this node yet; nothing was ordered'
  throw new Fault('no-home', why, {}, { retryAfterSeconds: 1 })
}

function toChecked(intent: OrderIntent): OrderIntent[] {
  const checked = checkedIntent(intent)
  return checked === null ? [] : [checked]
}
