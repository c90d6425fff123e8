import { sumBy } from 'es-toolkit/math'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { matchesTypeFilter, type FeedEvent } from '#node/shop/events/event.ts'
import type { EventRow, FeedRows } from '#node/shop/events/events-table.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { CoalescedTask, noPrimary, overloaded } from '#util/timing.ts'
import type { Checkpoint, Delivery, Progress, ReaderState, ReceiverResponse, Run } from './delivery.ts'
import { timeAttempt } from './history.ts'
import type { ProgressTable } from './progress-table.ts'
import { DeliveryQueue, type DeliveryOutcome, type NextStep, type QueuePolicy } from './queue.ts'
import { SenderChoice } from './sender-choice.ts'
import {
  createSenders,
  listOtherSenders,
  serveAttempts,
  type Senders,
  type SenderContext,
  type SendingChannel,
} from './senders.ts'

/** How often deliveries are retried and their progress is saved to the log, where a new primary resumes. */
export const tickIntervalMs = 1_000
/**
 * Delay between a successful delivery and the checkpoint that saves it to the log. It is shorter than
 * `tickIntervalMs`, because a new primary repeats every delivery that was not saved yet.
 */
const checkpointDelayMs = 100
/**
 * Under heavy load, such as during a sale, checkpoints are saved less often: after a tick with at least
 * `deliveriesMin` deliveries, this longer delay applies. Each checkpoint is a log entry, and ten per second
 * would load the voters as much as the sale's orders do.
 */
const sale = { deliveriesMin: 5, checkpointDelayMs: 500 }
/** Feed rows read at once for one reader, which takes about 0.2 ms. */
const rowsPerRead = 100
/**
 * The share of a channel's connections that one reader may use. The rest stays free for the new events of
 * other readers.
 */
const connectionShareMax = 2 / 3

/** A reader of the feed that has its own cursor and queue: a webhook, or an audience of emails. */
export type Reader = {
  readonly name: string
  readonly run: Run
  /** The event type filter, for `matchesTypeFilter`. */
  readonly types: readonly string[]
  /**
   * Only a reader that is `on` gets events. A reader that is `off` also has its failure state reset, unlike a
   * `paused` one.
   */
  readonly mode: 'on' | 'paused' | 'off'
}

/**
 * A finished delivery attempt. `recipient` is null if the attempt ended before the primary permitted the
 * transmission.
 */
export type Attempt<Result> = {
  readonly reader: string
  readonly event: FeedEvent
  readonly recipient: string | null
  readonly delivery: Delivery & Result
}

/** A way to deliver events, such as HTTP or SMTP. `Result` is what it reports about one attempt. */
export type Channel<Result extends ReceiverResponse> = SendingChannel<Result> & {
  readonly name: string
  readonly policy: QueuePolicy
  /** The most attempts per `tickIntervalMs` and sender, for all readers together. */
  readonly attemptsPerTick: number
  /** If true, a reader's new run still lists the dropped events that it does not send again. */
  readonly keepsDroppedEvents?: boolean
  /**
   * Returns the limit on concurrent attempts across all readers and senders, and whether attempts that have
   * already been running for a long time count toward it. Without this method there is no limit, which
   * suits readers that each have their own receiver.
   */
  connectionLimit?(): { readonly connectionsMax: number; readonly countsSlow: boolean }
  readers(): readonly Reader[]
  table(): ProgressTable
  /**
   * Commits a checkpoint to the log, and waits until this node has applied it. Returns the result of
   * `ProgressTable.put`.
   */
  saveCheckpoint(checkpoint: Checkpoint): Promise<boolean>
  /**
   * Records a finished attempt, on the primary that assigned it. Returns the outcome, which tells the queue
   * whether to retry the event.
   */
  conclude(attempt: Attempt<Result>): DeliveryOutcome
  /**
   * Called after `conclude`, with what the queue does next. It is skipped if the reader was removed or reset
   * during the attempt, or another primary has taken over.
   */
  onAttempt(attempt: Attempt<Result>, next: NextStep): void
}

type DispatcherContext = Core<FeedRows> & SenderContext

/** The dispatch state of one reader. */
type Subscription = {
  readonly name: string
  readonly run: string
  readonly queue: DeliveryQueue
  readonly choice: SenderChoice
  /** How many attempts it has started in the current tick. */
  attemptCount: number
}

/**
 * Delivers feed events to each reader at least once. It runs on the primary, assigns each attempt to a member
 * (the sender), and saves its progress as checkpoints in the log.
 */
export class Dispatcher<Result extends ReceiverResponse> {
  /**
   * Waits up to two seconds for the delivery attempts that this node is making, so that they need not be
   * repeated after it stops.
   */
  readonly finishAttempts: () => Promise<void>
  readonly #context: DispatcherContext
  readonly #channel: Channel<Result>
  readonly #senders: Senders<Result>
  /**
   * The dispatch state of each reader, by name. It is retained when this node stops being the primary,
   * because it is newer than the saved progress. It is discarded once another node saves a checkpoint.
   */
  readonly #subscriptions = new Map<string, Subscription>()
  readonly #dispatchTask: CoalescedTask
  /**
   * The Raft term in which this node began dispatching. Null while this node is not the primary, or has not
   * yet caught up with the latest saved progress.
   */
  #term: number | null = null
  /** Identifies this dispatcher in its checkpoints, so that it can tell them from those of other nodes. */
  readonly #writer: string
  /** The revision of the newest checkpoint that the in-memory queues take into account. */
  #revision = 0
  #takingOver: Promise<unknown> | null = null
  #isCheckpointScheduled = false
  /** The deliveries of the current tick, and of the one before. */
  #deliveryCounts = { current: 0, previous: 0 }
  #checkpointing: Promise<void> | null = null

  /** `writer` must differ between the processes that dispatch for the channel. By default it is random. */
  constructor(context: DispatcherContext, channel: Channel<Result>, writer?: string) {
    this.#context = context
    this.#channel = channel
    this.finishAttempts = serveAttempts(context, channel)
    this.#senders = createSenders(context, channel)
    this.#writer = writer ?? context.random.bytes(8).toHex()
    this.#dispatchTask = new CoalescedTask(context.clock, async () => this.#dispatch())
    context.raftDriver.applied.on(() => this.#scheduleDispatch())
  }

  /** Retries what is due, and saves the progress. The owner calls it every `tickIntervalMs`. */
  tick(): void {
    for (const subscription of this.#subscriptions.values()) subscription.attemptCount = 0
    this.#deliveryCounts = { current: 0, previous: this.#deliveryCounts.current }
    this.#senders.expire()
    this.#dispatchAndCheckpoint()
  }

  #dispatchAndCheckpoint(): void {
    this.#dispatch()
    this.#checkpoint().catch((error: unknown) => {
      const data = { channel: this.#channel.name, reason: String(error) }
      this.#context.logger.debug(data, 'failed to checkpoint deliveries')
    })
  }

  /** Ends every backoff, because the cause of the failures may be gone. */
  retryNow(): void {
    for (const { queue } of this.#subscriptions.values()) queue.retryNow()
  }

  /**
   * Ends every backoff of one reader, and returns how many of its events are pending.
   * @throws SoukError `no-primary` unless this node is dispatching to the reader.
   */
  async retryReader(name: string): Promise<number> {
    const { queue } = await this.#requireSubscription(name)
    queue.retryNow()
    this.#scheduleDispatch()
    return queue.pendingCount
  }

  /**
   * Returns the id of a reader's run, and the feed cursor up to which that run has no pending event.
   * @throws SoukError `no-primary` unless this node is dispatching to the reader.
   */
  async findPosition(name: string): Promise<{ readonly run: string; readonly finishedCursor: number }> {
    const { run, queue } = await this.#requireSubscription(name)
    return { run, finishedCursor: queue.finishedCursor }
  }

  async #requireSubscription(name: string): Promise<Subscription> {
    this.#dispatch()
    // The first reader of a channel, or the first after an election, has no queue until the takeover is done.
    await this.#takingOver
    const subscription = this.#subscriptions.get(name)
    if (subscription === undefined || this.#term === null)
      throw noPrimary('the primary is not delivering yet')
    return subscription
  }

  /**
   * Queues one event for a reader again, and saves that in a checkpoint. If the event is already waiting for
   * a retry, it becomes due at once.
   * @throws SoukError `no-primary` unless this node is dispatching, `overloaded` or `outcome-unknown`.
   */
  async redeliver(name: string, number: number): Promise<void> {
    const { queue } = await this.#requireSubscription(name)
    const row = this.#findEventRow(number)
    const { pendingCount } = queue
    if (row !== undefined && !queue.requeue(row)) throw overloaded('too many deliveries are waiting')
    // An old event that is sent again has waited only since now. Its own time would look like a slow
    // receiver.
    if (queue.pendingCount > pendingCount)
      queue.requeuedAtMs.set(number, this.#context.clusterTime.calendarMs())
    // Wait for any checkpoint that is already in flight, and then save another. The earlier checkpoint does
    // not contain the requeued event.
    await this.#checkpointing?.catch(ignoreExpected)
    this.#dispatch()
    await this.#checkpoint()
  }

  /** Returns each reader's delivery state, or null if this node is not dispatching. */
  states(): { name: string; state: ReaderState }[] | null {
    if (this.#term === null) return null
    return [...this.#subscriptions].map(([name, { queue }]) => ({ name, state: this.#toState(queue) }))
  }

  /** Returns the metrics: the number of pending events, and the longest current failure duration. */
  counts(): { readonly waiting: number; readonly failingMs: number } {
    const queues =
      this.#term === null ? [] : [...this.#subscriptions.values()].map((subscription) => subscription.queue)
    const nowMs = this.#context.clusterTime.nowMs()
    const failing = queues.map(({ failingSinceMs }) => (failingSinceMs === 0 ? 0 : nowMs - failingSinceMs))
    return {
      waiting: sumBy(queues, (queue) => queue.pendingCount),
      failingMs: Math.max(0, ...failing),
    }
  }

  #toState(queue: DeliveryQueue): ReaderState {
    const { events } = this.#context.shop
    const oldest = queue.oldest === null ? undefined : this.#findEventRow(queue.oldest)
    const { failingSinceMs, dropped } = queue.progress()
    return {
      waiting: queue.pendingCount,
      deferred: queue.deferred.size,
      hasMore: queue.cursor < events.newest(),
      oldestAt:
        oldest === undefined ? null : formatInstant(queue.requeuedAtMs.get(oldest.number) ?? oldest.atMs),
      failingSince: failingSinceMs === 0 ? null : this.#toWallTime(failingSinceMs),
      givenUp: dropped.map(({ event, atMs }) => ({ event, at: this.#toWallTime(atMs) })),
    }
  }

  /**
   * Converts cluster time to a wall-clock timestamp. Cluster time may lag after the whole cluster was down.
   */
  #toWallTime(clusterTimeMs: number): string {
    const { clusterTime } = this.#context
    return formatInstant(clusterTime.calendarMs() - (clusterTime.nowMs() - clusterTimeMs))
  }

  #scheduleDispatch(): void {
    if (this.#term !== null && this.#subscriptions.size > 0) this.#dispatchTask.schedule()
  }

  #scheduleCheckpoint(): void {
    this.#deliveryCounts.current += 1
    if (this.#isCheckpointScheduled) return
    this.#isCheckpointScheduled = true
    const isSale = this.#deliveryCounts.previous >= sale.deliveriesMin
    this.#context.clock.timer(isSale ? sale.checkpointDelayMs : checkpointDelayMs, () => {
      this.#isCheckpointScheduled = false
      this.#dispatchAndCheckpoint()
    })
  }

  #dispatch(): void {
    const { log } = this.#context
    const readers = this.#channel.readers()
    const term = log.primaryTerm()
    this.#dropOutdatedQueues()
    if (term !== this.#term) {
      this.#term = null
      if (term !== null && readers.length > 0 && log.mayRunUrgentJobs()) this.#takeOver(term)
    }
    if (this.#term === null) return
    this.#syncSubscriptions(readers)
    // Send nothing unless this node is certain to be the only primary. Otherwise the previous or the next
    // primary could be sending the same events at the same time.
    if (!log.isExclusivePrimary()) return
    const active: Subscription[] = []
    for (const reader of readers) {
      const subscription = this.#subscriptions.get(reader.name)
      if (subscription === undefined) continue
      if (reader.mode === 'off') subscription.queue.resetFailures()
      if (reader.mode !== 'on') continue
      this.#fillQueue(reader, subscription.queue)
      if (subscription.queue.pendingCount > 0) active.push(subscription)
    }
    if (active.length > 0) this.#deliverDue(active)
  }

  /**
   * Discards the in-memory queues if another dispatcher has saved a checkpoint. The queues are then reloaded
   * from that checkpoint.
   */
  #dropOutdatedQueues(): void {
    const { revision, writer } = this.#channel.table().get()
    if (revision !== this.#revision && writer !== this.#writer) this.#subscriptions.clear()
    this.#revision = revision
  }

  /**
   * Starts dispatching as the new primary, after a linearizable read brings the saved progress up to date.
   */
  #takeOver(term: number): void {
    this.#takingOver ??= this.#context.feed
      .read({ after: 'latest', types: [], limit: 1 })
      .then(
        () => {
          this.#term = term
          this.#dispatch()
        },
        // Ignore expected errors (the event feed has not started, or there is no quorum), because a timer
        // retries.
        ignoreExpected,
      )
      .finally(() => {
        this.#takingOver = null
      })
  }

  #syncSubscriptions(readers: readonly Reader[]): void {
    const { policy, keepsDroppedEvents = false } = this.#channel
    const names = new Set(readers.map((reader) => reader.name))
    for (const name of this.#subscriptions.keys()) if (!names.has(name)) this.#subscriptions.delete(name)
    for (const { name, run } of readers) {
      const previous = this.#subscriptions.get(name)
      if (previous?.run === run.id) continue
      const findSubject = (number: number): string | null => this.#findEventRow(number)?.subject ?? null
      let progress = this.#loadProgress(name, run)
      if (keepsDroppedEvents && previous !== undefined) {
        const dropped = previous.queue.progress().dropped.filter(({ event }) => event <= run.after)
        progress = { ...progress, dropped }
      }
      const rows = this.#channel.table().deferredRows(progress)
      const queue = new DeliveryQueue(policy, progress, rows, findSubject)
      this.#subscriptions.set(name, { name, run: run.id, queue, choice: new SenderChoice(), attemptCount: 0 })
    }
  }

  #loadProgress(name: string, { id, after }: Run): Progress {
    const { progress } = this.#channel.table().get()
    const empty = { active: [], deferredCount: 0, failingSinceMs: 0, windowStartMs: 0, dropped: [] }
    const ofRun = progress.filter(({ run }) => run === id)
    // If the reader has no saved progress, start it at the lowest cursor of the other readers with the same
    // run id, if there are any. This matters when a new release adds a reader, which would otherwise deliver
    // all old events since the run began.
    const cursor = ofRun.length === 0 ? after : Math.min(...ofRun.map(({ cursor }) => cursor))
    return ofRun.find((item) => item.name === name) ?? { name, run: id, cursor, ...empty }
  }

  #findEventRow(number: number): EventRow | undefined {
    const [row] = this.#context.shop.events.after(number - 1, 1)
    return row?.number === number ? row : undefined
  }

  /**
   * Starts delivery attempts while connections are free. Each free connection goes to the reader with the
   * fewest attempts in flight.
   */
  #deliverDue(subscriptions: readonly Subscription[]): void {
    const nowMs = this.#context.clusterTime.nowMs()
    const others = listOtherSenders(this.#context)
    const { connectionsMax = Infinity, countsSlow = false } = this.#channel.connectionLimit?.() ?? {}
    const attemptsMax = (this.#channel.attemptsPerTick * (others.length || 1)) / this.#subscriptions.size
    const waiting = subscriptions.map((own) => ({ own, busyCount: own.queue.countBusy(nowMs, countsSlow) }))
    let freeCount = connectionsMax - sumBy(waiting, ({ busyCount }) => busyCount)
    while (freeCount > 0 && waiting.length > 0) {
      waiting.sort((a, b) => a.busyCount - b.busyCount || a.own.attemptCount - b.own.attemptCount)
      const { own, busyCount } = waiting.shift()!
      if (busyCount >= connectionsMax * connectionShareMax || own.attemptCount >= attemptsMax) continue
      const number = own.queue.next(nowMs)
      if (number === null) continue
      own.attemptCount += 1
      freeCount -= 1
      waiting.push({ own, busyCount: busyCount + 1 })
      void this.#attempt(own, number, others)
    }
  }

  /** Enqueues the next feed events that match the reader's filter. */
  #fillQueue({ name, types }: Reader, queue: DeliveryQueue): void {
    const { shop, logger } = this.#context
    const { events } = shop
    const { capacity } = queue
    // Wait until the queue has room for a whole batch before reading more events, because each read of the
    // feed costs as much as processing several events.
    if (capacity < this.#channel.policy.connectionsMax || queue.cursor >= events.newest()) return
    const before = events.oldest() - 1
    if (queue.cursor < before) {
      const data = { channel: this.#channel.name, reader: name }
      logger.error(data, 'events expired from the feed before they were delivered')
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
    if (queue.capacity > 0 && cursor < events.newest()) this.#scheduleDispatch()
  }

  async #attempt(subscription: Subscription, number: number, others: readonly MemberId[]): Promise<void> {
    const { feed, clusterTime, clock, logger, members, metrics, selfId } = this.#context
    const { name: reader, queue, choice } = subscription
    const row = this.#findEventRow(number)
    if (row === undefined) {
      const data = { channel: this.#channel.name, reader, event: number }
      logger.error(data, 'an event expired from the feed before it was delivered')
      return void queue.recordOutcome(number, 'skipped', clusterTime.nowMs(), 0)
    }
    const event = feed.toEvent(row)
    // Defer an event that can't be loaded, like an event that its receiver has rejected.
    if (event === undefined) return void queue.recordOutcome(number, 'rejected', clusterTime.nowMs(), 0)
    const startedAtMs = clock.monotonicMs()
    const countAttempts = (id: MemberId): number => this.#senders.countAttempts(id)
    const sender = choice.choose(
      { others, primary: selfId, countAttempts },
      queue.hasFailed(number),
      startedAtMs,
    )
    const node = members.get(sender)?.node ?? sender
    const { ending, recipient } = await this.#senders.run(sender, reader, event)
    if (clock.isStopped) return
    this.#dropOutdatedQueues()
    this.#scheduleDispatch()
    if (ending === 'skipped') return void queue.recordOutcome(number, 'skipped', clusterTime.nowMs(), 0)
    if (typeof ending === 'string') {
      if (ending === 'lost') choice.recordFailure(sender, clock.monotonicMs())
      metrics.add('delivery_attempts_reassigned_total')
      return queue.putBack(number)
    }
    const source = { event: number, type: row.type, subject: row.subject, node }
    const delivery = { ...source, ...timeAttempt(this.#context, startedAtMs), ...ending }
    this.#conclude(subscription, sender, { reader, event, recipient, delivery })
  }

  #conclude(subscription: Subscription, sender: MemberId, attempt: Attempt<Result>): void {
    const { clusterTime, random, clock } = this.#context
    const { name, queue, choice } = subscription
    const outcome = this.#channel.conclude(attempt)
    if (this.#subscriptions.get(name) !== subscription) return
    if (outcome === 'accepted') choice.recordSuccess(sender)
    else if (outcome !== 'held' && outcome !== 'skipped') choice.recordFailure(sender, clock.monotonicMs())
    const next = queue.recordOutcome(attempt.event.number, outcome, clusterTime.nowMs(), random.next())
    this.#channel.onAttempt(attempt, next)
    if (outcome === 'accepted') this.#scheduleCheckpoint()
  }

  /**
   * Commits the progress of all readers, unless a checkpoint is in flight. Call `#dispatch` first, which
   * updates the queues.
   */
  #checkpoint(): Promise<void> {
    this.#checkpointing ??= this.#saveChanges().finally(() => {
      this.#checkpointing = null
    })
    return this.#checkpointing
  }

  async #saveChanges(): Promise<void> {
    const table = this.#channel.table()
    if (this.#term === null) return
    const confirmations: (() => void)[] = []
    const readers = [...this.#subscriptions.values()].map(({ queue }) => {
      const { confirm, ...changes } = queue.deferred.listChanges()
      confirmations.push(confirm)
      return { progress: queue.progress(), ...changes }
    })
    const hasChanged =
      readers.some(({ deferred, removed }) => deferred.length + removed.length > 0) ||
      JSON.stringify(readers.map((reader) => reader.progress)) !== JSON.stringify(table.get().progress)
    if (!hasChanged && table.findEndedQueue() === null) return
    const revision = this.#revision
    const isSaved = await this.#channel.saveCheckpoint({ revision, writer: this.#writer, readers })
    if (!isSaved) throw noPrimary('another checkpoint was committed first')
    if (!this.#context.clock.isStopped && table.get().revision > revision)
      for (const confirm of confirmations) confirm()
  }
}
