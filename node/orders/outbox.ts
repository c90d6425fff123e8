import type { CartService } from '../carts/carts.ts'
import type { OrderRecord } from './order.ts'
import type { OrderContext } from './context.ts'
import { planOutbox } from './outbox-plan.ts'
import type { OutboxEntry } from './outbox-plan.ts'
import { Fault, assert, isFault } from '../kit/faults.ts'
import type { OrderId, UserId } from '../kit/ids.ts'
import type { GroupCommit } from '../sqlite/group-commit.ts'
import { askLog } from './asking.ts'
import type { Decision } from './asking.ts'
import { checkedIntent, outcomeOf, withContact } from './freezing.ts'
import type { OrderIntent } from '../../crdt/cart.ts'
import type { CancelTimer } from '../kit/clock.ts'
import { backOffMs } from '../kit/waits.ts'

/** For one attempt. The log client looks for a primary during this time. */
const attemptTimeoutMs = 5_000
/** Orders followed at one time, with their intents in memory. Further ones wait in their carts. */
const ordersFollowedMax = 10_000

/** An order that is undecided for longer than an election takes shows in the status. */
const overdueAfterMs = 5_000

type Task = {
  -readonly [Name in keyof OutboxEntry]: OutboxEntry[Name]
} & {
  readonly user: UserId
  /** Every intent known under this id. The first one that the log applies wins. */
  readonly intents: Map<string, OrderIntent>
  failures: number
  decision: Decision | null
  readonly waiters: Set<Waiter>
}
type Waiter = (order: OrderRecord | null) => void

type ForwarderHooks = {
  /** The log decided the order, and the carts at this node know it. */
  settled(order: OrderRecord): void
}

/** Sends each frozen order to the log again and again until there is a decision, then settles its cart. */
export class Outbox {
  readonly #context: OrderContext
  readonly #carts: Pick<CartService, 'settle'>
  readonly #commit: Pick<GroupCommit, 'writeLater'>
  readonly #hooks: ForwarderHooks
  readonly #tasks = new Map<OrderId, Task>()
  #isLooking = false
  #cancelWake: CancelTimer = () => undefined

  constructor(
    context: OrderContext,
    carts: Pick<CartService, 'settle'>,
    commit: Pick<GroupCommit, 'writeLater'>,
    hooks: ForwarderHooks,
  ) {
    this.#context = context
    this.#carts = carts
    this.#commit = commit
    this.#hooks = hooks
    context.replication.register('order-intents', {
      backlog: () => {
        const { count, oldestAtMs } = context.stores.local.outbox.summary()
        return {
          pending: count,
          isBehind: oldestAtMs !== null && context.clock.wallMs() - oldestAtMs > overdueAfterMs,
        }
      },
    })
  }

  /** Goes on with what was in the outbox when this node stopped. */
  start(): void {
    this.#context.log.changed.on(() => this.#retryAll())
    for (const { order, intent } of this.#context.stores.local.outbox.all()) {
      const checked = checkedIntent(intent)
      if (checked !== null) this.follow(checked)
      else this.#context.logger.error({ order }, 'a row of the outbox can’t be an order; it is left alone')
    }
  }

  stop(): void {
    for (const { waiters, decision } of this.#tasks.values())
      for (const tell of waiters) tell(decision?.order ?? null)
    this.#tasks.clear()
  }

  // ---------------------------------------------------------------- what is followed

  /** Intents of an order that is followed here; null when it is not followed. */
  intentsOf(order: OrderId): OrderIntent[] | null {
    const task = this.#tasks.get(order)
    return task === undefined ? null : [...task.intents.values()]
  }

  /** Intents of orders that have no decision yet, one per order. */
  undecided(user: UserId): OrderIntent[] {
    const open = [...this.#tasks.values()].filter((task) => task.user === user && task.decision === null)
    return open.flatMap(({ intents }) => [...intents.values()].slice(0, 1))
  }

  /** Fault `overloaded`: no cart may be frozen now. */
  checkRoom(): void {
    if (this.#tasks.size < ordersFollowedMax) return
    throw new Fault('overloaded', 'too many orders wait for a decision', {}, { retryAfterSeconds: 2 })
  }

  /** Follows an undecided intent of a cart. Without room it does nothing, because the intent will be reported again. */
  see(intent: OrderIntent): void {
    if (this.#context.clock.isStopped) return
    if (this.#tasks.has(intent.id) || this.#tasks.size < ordersFollowedMax) this.follow(intent)
  }

  /** The intent is in the cart: from now on only a decision ends it. */
  follow(intent: OrderIntent): void {
    const task = this.#tasks.get(intent.id) ?? newTask(intent.id, intent.user)
    this.#tasks.set(intent.id, task)
    task.intents.set(intent.bodyHash, intent)
    this.#lookSoon()
  }

  /** The decision on an order that is followed, or null when there is none within `timeoutMs`. */
  async wait(order: OrderId, timeoutMs: number): Promise<OrderRecord | null> {
    const task = this.#tasks.get(order)
    assert(task !== undefined, 'only an order that is followed can be waited for')
    if (task.decision !== null) return task.decision.order
    task.urgent = true
    this.#lookSoon()
    return await new Promise((resolve) => {
      const tell: Waiter = (decided) => {
        cancel()
        task.waiters.delete(tell)
        task.urgent = task.waiters.size > 0
        resolve(decided)
      }
      const cancel = this.#context.clock.timer(timeoutMs, () => tell(null))
      task.waiters.add(tell)
    })
  }

  /** This node applied the decision itself. */
  applied(order: OrderRecord): void {
    const task = this.#tasks.get(order.id)
    if (task === undefined || task.decision !== null) return
    this.#decide(task, { order, tags: this.#context.stores.shop.orders.tagsOf(order.id) })
  }

  /** Asks the log now, because there should be a decision. */
  hurry(order: OrderId): void {
    const task = this.#tasks.get(order)
    if (task?.stage !== 'open') return
    task.dueAtMs = 0
    this.#lookSoon()
  }

  // ---------------------------------------------------------------- doing it

  /** There is another primary, so the back-off from the one before does not apply. */
  #retryAll(): void {
    for (const task of this.#tasks.values()) if (task.stage === 'open') task.dueAtMs = 0
    this.#lookSoon()
  }

  /** Once a turn, however much happened in it. */
  #lookSoon(): void {
    if (this.#isLooking || this.#context.clock.isStopped) return
    this.#isLooking = true
    this.#context.clock.defer(() => {
      this.#isLooking = false
      this.#look()
    })
  }

  #look(): void {
    if (this.#context.clock.isStopped) return
    const { clock } = this.#context
    const nowMs = clock.monotonicMs()
    const plan = planOutbox(this.#tasks.values(), nowMs)
    for (const order of plan.send) this.#inBackground(order, 'under-way', (task) => this.#send(task))
    for (const order of plan.settle) this.#inBackground(order, 'settling', (task) => this.#settle(task))
    this.#cancelWake()
    if (plan.wakeAtMs !== null)
      this.#cancelWake = clock.timer(Math.max(1, plan.wakeAtMs - nowMs), () => this.#look())
  }

  #inBackground(order: OrderId, stage: 'under-way' | 'settling', work: (task: Task) => Promise<void>): void {
    const task = this.#tasks.get(order)
    assert(task !== undefined, 'the plan is made from these very tasks')
    task.stage = stage
    work(task).then(
      () => this.#lookSoon(),
      (error: unknown) => this.#failed(task, stage, error),
    )
  }

  async #send(task: Task): Promise<void> {
    const intent = task.intents.values().next().value
    assert(intent !== undefined, 'an order that is open has an intent')
    const decision = await askLog(this.#context, intent, attemptTimeoutMs)
    if (task.decision === null) this.#decide(task, decision)
  }

  #decide(task: Task, { order, tags }: Decision): void {
    const intent = task.intents.get(order.bodyHash)
    task.decision = { order: intent === undefined ? order : withContact(order, intent), tags }
    task.failures = 0
    task.dueAtMs = 0
    task.stage = 'decided'
    this.#lookSoon()
  }

  async #settle(task: Task): Promise<void> {
    const { decision, order } = task
    assert(decision !== null, 'only what is decided is settled')
    try {
      await this.#carts.settle(task.user, order, outcomeOf(decision.order, decision.tags))
    } finally {
      // The decision stands whether or not it is in this cart yet.
      for (const tell of task.waiters) tell(decision.order)
    }
    const { outbox } = this.#context.stores.local
    if (outbox.get(order) !== null) await this.#commit.writeLater(() => outbox.delete(order))
    if (this.#context.clock.isStopped) return
    this.#tasks.delete(order)
    this.#hooks.settled(decision.order)
  }

  #failed(task: Task, stage: 'under-way' | 'settling', error: unknown): void {
    // A decision that came by another way while the log was being asked has moved it on.
    if (this.#context.clock.isStopped || task.stage !== stage) return
    const { clock, random, logger } = this.#context
    const { order } = task
    if (isFault(error)) logger.debug({ order, code: error.code }, 'an order has no decision yet')
    else logger.error({ order, reason: String(error) }, 'following an order failed; it is tried again')
    task.stage = stage === 'settling' ? 'decided' : 'open'
    task.failures += 1
    task.dueAtMs = clock.monotonicMs() + backOffMs(task.failures, random.next())
    this.#lookSoon()
  }
}

function newTask(order: OrderId, user: UserId): Task {
  return {
    order,
    user,
    stage: 'open',
    dueAtMs: 0,
    urgent: false,
    intents: new Map(),
    failures: 0,
    decision: null,
    waiters: new Set(),
  }
}
