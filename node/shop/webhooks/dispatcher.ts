import { formatInstant } from '../../core/log/outcome.ts'
import type { Core } from '../../core/wiring.ts'
import { isSoukError } from '../../util/errors.ts'
import { CoalescedTask, every } from '../../util/timing.ts'
import type { FeedRows } from '../events/commands.ts'
import { matchesTypeFilter } from '../events/event.ts'
import type { EventRow } from '../events/events-table.ts'
import type { EventFeed } from '../events/feed.ts'
import type { SettingsService } from '../settings/settings.ts'
import { saveProgress } from './commands.ts'
import type { WebhookPorts } from './port.ts'
import type { ProgressTable } from './progress-table.ts'
import { DeliveryQueue, type NextStep } from './queue.ts'
import { classifyDelivery, type WebhookSender } from './sender.ts'
import {
  webhookSetting,
  type Delivery,
  type WebhookProgress,
  type Webhook,
  type WebhookState,
} from './webhook.ts'

/** How often webhook deliveries are retried and their progress is saved to the log, where a new primary resumes. */
const tickIntervalMs = 1_000
/** The most delivery attempts per `tickIntervalMs` for all webhooks. They take about 10% of the primary's time. */
const attemptsPerTick = 400
/** Feed rows read at once for one webhook, which takes about 1 ms. */
const rowsPerRead = 500

/** The dependencies of the webhook services. */
export type WebhookContext = Core<FeedRows & { readonly webhooks: ProgressTable }> &
  WebhookPorts & { readonly feed: EventFeed; readonly settings: SettingsService }

type DispatcherContext = WebhookContext & {
  readonly sender: WebhookSender
  readonly disable: (name: string, why: string) => Promise<void>
}

/** The dispatch state of one webhook. `attemptsLeft` is how many more deliveries it may try in the current tick. */
type Subscription = { readonly run: string; readonly queue: DeliveryQueue; attemptsLeft: number }

/** Runs on the primary: delivers feed events to each webhook at least once, and checkpoints its progress in the log. */
export class WebhookDispatcher {
  readonly #context: DispatcherContext
  /** Empty unless this node is the primary. */
  readonly #subscriptions = new Map<string, Subscription>()
  readonly #dispatchTask: CoalescedTask
  /** The Raft term in which this node began sending webhooks. Null until it has the latest saved delivery progress. */
  #term: number | null = null
  #isTakingOver = false
  #isCheckpointing = false
  /** Webhooks that are being disabled. Nothing is sent to them while that change commits. */
  readonly #disabling = new Set<string>()

  constructor(context: DispatcherContext) {
    this.#context = context
    this.#dispatchTask = new CoalescedTask(context.clock, async () => this.#dispatch())
    context.raftDriver.applied.on(() => this.#scheduleDispatch())
  }

  start(): void {
    every(this.#context.clock, tickIntervalMs, () => {
      for (const subscription of this.#subscriptions.values())
        subscription.attemptsLeft = Math.ceil(attemptsPerTick / this.#subscriptions.size)
      this.#dispatch()
      this.#checkpoint()
    })
  }

  /** Returns each webhook's delivery state, or null if this node is not dispatching. */
  states(): { name: string; state: WebhookState }[] | null {
    if (this.#term === null) return null
    return [...this.#subscriptions].map(([name, { queue }]) => ({ name, state: this.#toState(queue) }))
  }

  /** Returns the metrics: the number of pending events, and the longest current failure duration. */
  counts(): { readonly waiting: number; readonly failingMs: number } {
    const queues = [...this.#subscriptions.values()].map(({ queue }) => queue)
    const nowMs = this.#context.clusterTime.nowMs()
    const failing = queues.map(({ failingSinceMs }) => (failingSinceMs === 0 ? 0 : nowMs - failingSinceMs))
    return {
      waiting: queues.reduce((sum, { pendingCount }) => sum + pendingCount, 0),
      failingMs: Math.max(0, ...failing),
    }
  }

  #toState(queue: DeliveryQueue): WebhookState {
    const { events } = this.#context.stores.shop
    const oldest = queue.oldest === null ? undefined : this.#findEventRow(queue.oldest)
    const { failingSinceMs, givenUp } = queue.progress()
    return {
      waiting: queue.pendingCount,
      hasMore: queue.cursor < events.newest(),
      oldestAt: oldest === undefined ? null : formatInstant(oldest.at_ms),
      failingSince: failingSinceMs === 0 ? null : this.#toWallTime(failingSinceMs),
      givenUp: givenUp.map(({ event, atMs }) => ({ event, at: this.#toWallTime(atMs) })),
    }
  }

  /** Converts cluster time to a wall-clock timestamp. Cluster time may lag after the whole cluster was down. */
  #toWallTime(clusterTimeMs: number): string {
    const { clock, clusterTime } = this.#context
    return formatInstant(clock.wallMs() - (clusterTime.nowMs() - clusterTimeMs))
  }

  #scheduleDispatch(): void {
    if (this.#subscriptions.size > 0) this.#dispatchTask.schedule()
  }

  #dispatch(): void {
    const { log, settings } = this.#context
    const webhooks = Object.entries(settings.read(webhookSetting).value)
    const term = log.isPrimary() ? (log.primary()?.term ?? null) : null
    if (term !== this.#term) {
      this.#term = null
      this.#subscriptions.clear()
      if (term !== null && webhooks.length > 0) this.#takeOver(term)
    }
    if (this.#term === null) return
    this.#syncSubscriptions(webhooks)
    for (const [name, webhook] of webhooks) {
      const subscription = this.#subscriptions.get(name)
      if (subscription === undefined || this.#disabling.has(name)) continue
      if (webhook.off === null) this.#deliverDue(name, webhook, subscription)
      else subscription.queue.resetFailures()
    }
  }

  /** Starts sending webhooks as the new primary, after a linearizable read brings the saved progress up to date. */
  #takeOver(term: number): void {
    if (this.#isTakingOver) return
    this.#isTakingOver = true
    this.#context.feed
      .read({ after: 'latest', types: [], limit: 1 })
      .then(
        () => {
          this.#term = term
          this.#dispatch()
        },
        // Ignore expected errors (the event feed has not started, or there is no quorum), because a timer retries.
        (error: unknown) => {
          if (!isSoukError(error)) throw error
        },
      )
      .finally(() => {
        this.#isTakingOver = false
      })
  }

  #syncSubscriptions(webhooks: readonly (readonly [string, Webhook])[]): void {
    const names = new Set(webhooks.map(([name]) => name))
    for (const name of this.#subscriptions.keys()) if (!names.has(name)) this.#subscriptions.delete(name)
    for (const [name, { run }] of webhooks) {
      if (this.#subscriptions.get(name)?.run === run.id) continue
      const queue = new DeliveryQueue(
        this.#loadProgress(name, run),
        (number) => this.#findEventRow(number)?.subject ?? null,
      )
      const attemptsLeft = Math.ceil(attemptsPerTick / names.size)
      this.#subscriptions.set(name, { run: run.id, queue, attemptsLeft })
    }
  }

  #loadProgress(name: string, { id, after }: Webhook['run']): WebhookProgress {
    const { events, webhooks } = this.#context.stores.shop
    const checkpoints = webhooks.all()
    // Start from the first event if `after` is past the newest event. That can happen in a shop that release 0.5 recovered
    // without its orders, because such a recovery reset the event numbers but kept the webhooks.
    const place = after > events.newest() ? 0 : after
    const initial = { name, run: id, place, open: [], failingSinceMs: 0, givenUp: [] }
    return checkpoints.find((checkpoint) => checkpoint.name === name && checkpoint.run === id) ?? initial
  }

  #findEventRow(number: number): EventRow | undefined {
    const [row] = this.#context.stores.shop.events.after(number - 1, 1)
    return row?.number === number ? row : undefined
  }

  #deliverDue(name: string, webhook: Webhook, subscription: Subscription): void {
    this.#fillQueue(name, webhook, subscription.queue)
    while (subscription.attemptsLeft > 0) {
      const number = subscription.queue.next(this.#context.clusterTime.nowMs())
      if (number === null) return
      subscription.attemptsLeft -= 1
      this.#send(name, webhook, subscription.queue, number)
    }
  }

  /** Enqueues the next feed events that match the webhook's filter. */
  #fillQueue(name: string, { events: types }: Webhook, queue: DeliveryQueue): void {
    const { shop, logger } = this.#context
    const { events } = shop
    const { capacity } = queue
    if (capacity === 0 || queue.cursor >= events.newest()) return
    const before = events.oldest() - 1
    if (queue.cursor < before) {
      logger.error({ webhook: name }, 'events expired from the feed before a webhook received them')
      queue.enqueue([], before)
    }
    const wanted: EventRow[] = []
    let { cursor } = queue
    for (const row of events.after(cursor, rowsPerRead)) {
      if (wanted.length === capacity) break
      cursor = row.number
      if (matchesTypeFilter(types, row.type)) wanted.push(row)
    }
    queue.enqueue(wanted, cursor)
    if (wanted.length < capacity) this.#scheduleDispatch()
  }

  #send(name: string, webhook: Webhook, queue: DeliveryQueue, number: number): void {
    const { feed, sender, clusterTime, random, clock } = this.#context
    const row = this.#findEventRow(number)
    // Skip an event that has expired from the feed (which retains two million) by recording it as accepted.
    if (row === undefined) return void queue.recordOutcome(number, 'accepted', clusterTime.nowMs(), 0)
    void sender.send(name, webhook, feed.toEvent(row)).then((delivery) => {
      if (clock.isStopped || this.#subscriptions.get(name)?.queue !== queue) return
      const outcome = classifyDelivery(delivery)
      const isGone = outcome === 'gone'
      const nowMs = clusterTime.nowMs()
      const next = queue.recordOutcome(number, isGone ? 'rejected' : outcome, nowMs, random.next())
      this.#recordAttempt(name, delivery, next)
      if (isGone) this.#disable(name, 'The receiver responded with 410 Gone.')
      else if (next === 'disable') this.#disable(name, 'All deliveries failed for three days.')
      this.#scheduleDispatch()
    })
  }

  #recordAttempt(name: string, { event, type }: Delivery, next: NextStep): void {
    const { metrics, logger } = this.#context
    metrics.add('webhook_attempts_total')
    if (next !== 'done') metrics.add('webhook_attempts_failed_total')
    if (next !== 'drop') return
    metrics.add('webhook_events_given_up_total')
    logger.warn({ webhook: name, event, type }, 'dropped an event that a webhook rejected for three days')
  }

  #disable(name: string, why: string): void {
    const { disable, logger } = this.#context
    if (this.#disabling.has(name)) return
    this.#disabling.add(name)
    disable(name, why)
      .then(
        () => logger.warn({ webhook: name, why }, 'disabled a webhook'),
        // Ignore an expected failure to disable the webhook, because its next failed delivery tries again.
        (error: unknown) => {
          if (!isSoukError(error)) throw error
        },
      )
      .finally(() => this.#disabling.delete(name))
  }

  /** Commits the progress of all webhooks to the log, if it has changed. */
  #checkpoint(): void {
    const { log, logger, stores } = this.#context
    // `#term` is null until a new primary has applied the last checkpoint. Saving earlier could overwrite newer progress.
    if (this.#isCheckpointing || this.#term === null || !log.isPrimary()) return
    const progress = [...this.#subscriptions.values()].map(({ queue }) => queue.progress())
    if (JSON.stringify(progress) === JSON.stringify(stores.shop.webhooks.all())) return
    this.#isCheckpointing = true
    log
      .propose(saveProgress, log.freshCommandId(), { progress })
      .catch((error: unknown) =>
        logger.debug({ reason: String(error) }, 'failed to checkpoint webhook progress'),
      )
      .finally(() => {
        this.#isCheckpointing = false
      })
  }
}
