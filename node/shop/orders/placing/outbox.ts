import type { OrderIntent } from '#crdt/types.ts'
import type { CartService } from '#node/shop/carts/carts.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import type { CancelTimer } from '#util/clock.ts'
import { SoukError, assert, isSoukError } from '#util/errors.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import { backoffMs } from '#util/timing.ts'
import { validateIntent, toOrderOutcome, withIntentData } from './checkout.ts'
import { planOutbox, type OutboxEntry } from './outbox-plan.ts'
import { proposeLateRefusal, proposeOrder, type OrderResult } from './propose.ts'

const attemptTimeoutMs = 5_000
/**
 * The most pending orders that the outbox tracks in memory. Further ones wait in their carts until there is
 * space.
 */
const trackedOrdersMax = 10_000

/**
 * The cluster status reports the outbox as behind once an order has been pending this long. That is longer
 * than an election takes.
 */
const overdueAfterMs = 5_000

type Task = OutboxEntry & {
  readonly user: UserId
  /**
   * This order's requests (intents), by their hash. There are several if the idempotency key was reused for a
   * different request. The first one that the log applies wins.
   */
  readonly intents: Map<string, OrderIntent>
  failures: number
  result: OrderResult | null
  /**
   * What the first request that waited for this order got: a `pending` order, or the final result. Null if no
   * request has waited here, as after a restart or on another replica.
   */
  response: 'pending' | 'result' | null
  readonly waiters: Set<Waiter>
}
type Waiter = (order: OrderRecord | null) => void

/**
 * A transactional outbox: proposes each pending order, with backoff, until it commits, then updates its cart.
 */
export class Outbox {
  readonly #context: OrderContext
  readonly #carts: CartService
  /** Called once an order is committed and the local carts have its outcome. */
  readonly #onCompleted: (order: OrderRecord) => void
  readonly #tasks = new Map<OrderId, Task>()
  #isScheduled = false
  #cancelWake: CancelTimer = () => undefined

  constructor(context: OrderContext, carts: CartService, onCompleted: (order: OrderRecord) => void) {
    this.#context = context
    this.#carts = carts
    this.#onCompleted = onCompleted
    const data = { kind: 'order-intents', label: 'pending orders', handOff: 'push' } as const
    context.replication.register(data, {
      backlog: () => {
        const { count, oldestAtMs } = context.stores.local.outbox.summary()
        const isBehind = oldestAtMs !== null && context.clusterTime.calendarMs() - oldestAtMs > overdueAfterMs
        return { pending: count, isBehind }
      },
    })
  }

  /** Resumes the orders that were in the outbox when the node stopped. */
  start(): void {
    this.#context.log.changed.on(() => this.#retryAll())
    for (const { order, intent } of this.#context.stores.local.outbox.all()) {
      const checked = validateIntent(intent)
      if (checked !== null) this.track(checked)
      else this.#context.logger.error({ order }, 'skipping an invalid order intent in the outbox')
    }
  }

  stop(): void {
    for (const { waiters, result } of this.#tasks.values())
      for (const wake of waiters) wake(result?.order ?? null)
    this.#tasks.clear()
  }

  /** Returns the intents of a tracked order, or null if it is not tracked. */
  getIntents(order: OrderId): OrderIntent[] | null {
    const task = this.#tasks.get(order)
    return task === undefined ? null : [...task.intents.values()]
  }

  /** Returns the user's intents that have no result yet, one per order. */
  pendingIntents(user: UserId): OrderIntent[] {
    const open = [...this.#tasks.values()].filter((task) => task.user === user && task.result === null)
    return open.flatMap(({ intents }) => [...intents.values()].slice(0, 1))
  }

  /** @throws `overloaded` if the outbox is full */
  checkCapacity(): void {
    if (this.#tasks.size < trackedOrdersMax) return
    throw new SoukError('overloaded', 'too many orders are pending', {}, { retryAfterSeconds: 2 })
  }

  /**
   * Tracks an order request (intent) that was found in a cart. If the outbox is full, the request is skipped
   * until the periodic synchronization of carts (anti-entropy) reports it again.
   */
  trackIfRoom(intent: OrderIntent): void {
    if (this.#context.clock.isStopped) return
    if (this.#tasks.has(intent.id) || this.#tasks.size < trackedOrdersMax) this.track(intent)
  }

  /** Tracks an intent that is recorded in a cart, until its order is committed. */
  track(intent: OrderIntent): void {
    const task = this.#tasks.getOrInsertComputed(intent.id, () => newTask(intent.id, intent.user))
    task.intents.set(intent.bodyHash, intent)
    this.#schedule()
  }

  /** Waits for the result of a tracked order. Returns null on timeout. */
  async wait(order: OrderId, timeoutMs: number): Promise<OrderRecord | null> {
    const task = this.#tasks.get(order)
    assert(task !== undefined, 'only a tracked order can be awaited')
    if (task.result !== null) {
      task.response ??= 'result'
      return task.result.order
    }
    task.urgent = true
    this.#schedule()
    return await new Promise((resolve) => {
      const wake: Waiter = (result) => {
        cancel()
        task.response ??= result === null ? 'pending' : 'result'
        task.waiters.delete(wake)
        task.urgent = task.waiters.size > 0
        resolve(result)
      }
      const cancel = this.#context.clock.timer(timeoutMs, () => wake(null))
      task.waiters.add(wake)
    })
  }

  /** Records the result of a tracked order that this node has just applied from the log. */
  applied(order: OrderRecord): void {
    const task = this.#tasks.get(order.id)
    if (task === undefined || task.result !== null) return
    this.#setResult(task, { order, tags: this.#context.shop.orders.getSoldTags(order.id) })
  }

  /**
   * Makes an order that is waiting for a retry due immediately, such as after its cancellation was committed.
   */
  retryNow(order: OrderId): void {
    const task = this.#tasks.get(order)
    if (task?.stage !== 'open') return
    task.dueAtMs = 0
    this.#schedule()
  }

  /** Resets all backoffs, because the primary has changed. */
  #retryAll(): void {
    for (const task of this.#tasks.values()) if (task.stage === 'open') task.dueAtMs = 0
    this.#schedule()
  }

  /** Coalesces calls into one pass per event loop tick. */
  #schedule(): void {
    if (this.#isScheduled || this.#context.clock.isStopped) return
    this.#isScheduled = true
    this.#context.clock.defer(() => {
      this.#isScheduled = false
      this.#runPlan()
    })
  }

  #runPlan(): void {
    const { clock } = this.#context
    if (clock.isStopped) return
    const nowMs = clock.monotonicMs()
    const plan = planOutbox(this.#tasks.values(), nowMs)
    for (const order of plan.send) this.#startStage(order, 'proposing')
    for (const order of plan.complete) this.#startStage(order, 'completing')
    this.#cancelWake()
    if (plan.wakeAtMs !== null)
      this.#cancelWake = clock.timer(Math.max(1, plan.wakeAtMs - nowMs), () => this.#runPlan())
  }

  #startStage(order: OrderId, stage: 'proposing' | 'completing'): void {
    const task = this.#tasks.get(order)
    assert(task !== undefined, 'the plan names only tracked orders')
    task.stage = stage
    const work = stage === 'proposing' ? this.#propose(task) : this.#complete(task)
    work.then(
      () => this.#schedule(),
      (error: unknown) => this.#onFailure(task, stage, error),
    )
  }

  async #propose(task: Task): Promise<void> {
    const intent = task.intents.values().next().value
    assert(intent !== undefined, 'an open order has an intent')
    const result = await proposeOrder(this.#context, intent, attemptTimeoutMs)
    if (task.result === null) this.#setResult(task, result)
  }

  #setResult(task: Task, { order, tags }: OrderResult): void {
    const intent = task.intents.get(order.bodyHash)
    task.result = { order: intent === undefined ? order : withIntentData(order, tags, intent), tags }
    task.failures = 0
    task.dueAtMs = 0
    task.stage = 'committed'
    this.#schedule()
  }

  async #complete(task: Task): Promise<void> {
    const { result, order } = task
    assert(result !== null, 'only a committed order is completed')
    try {
      await this.#carts.applyOrderOutcome(task.user, order, toOrderOutcome(result.order, result.tags))
    } finally {
      // Wake the waiting requests even if updating the cart failed, because the order is committed either
      // way.
      for (const wake of task.waiters) wake(result.order)
    }
    // If no request has returned this refusal to the shopper, record it as late, which notifies them. The
    // outbox row is deleted only after that commits, so a crash can't lose the notification.
    if (result.order.status === 'refused' && task.response !== 'result')
      await proposeLateRefusal(this.#context, result.order, attemptTimeoutMs)
    const { outbox } = this.#context.stores.local
    if (outbox.get(order) !== null) await this.#context.homes.commit.writeLater(() => outbox.delete(order))
    if (this.#context.clock.isStopped) return
    this.#tasks.delete(order)
    this.#onCompleted(result.order)
  }

  #onFailure(task: Task, stage: 'proposing' | 'completing', error: unknown): void {
    // Ignore the failure if the task is at a later stage: its result arrived through the log during this
    // attempt.
    const { clock, random, logger } = this.#context
    if (clock.isStopped || task.stage !== stage) return
    const { order } = task
    if (isSoukError(error)) logger.debug({ order, code: error.code }, 'an order is still pending')
    else logger.error({ order, reason: String(error) }, 'failed to complete a pending order; retrying')
    task.stage = stage === 'completing' ? 'committed' : 'open'
    task.failures += 1
    task.dueAtMs = clock.monotonicMs() + backoffMs(task.failures, random.next())
    this.#schedule()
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
    result: null,
    response: null,
    waiters: new Set(),
  }
}
