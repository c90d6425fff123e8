import { formatInstant } from '../../../core/log/outcome.ts'
import type { Core } from '../../../core/wiring.ts'
import { ignoreExpected } from '../../../util/errors.ts'
import { CoalescedTask, noPrimary, overloaded } from '../../../util/timing.ts'
import { matchesTypeFilter, type FeedEvent } from '../event.ts'
import type { EventRow, FeedRows } from '../events-table.ts'
import type { EventFeed } from '../feed.ts'
import type { Checkpoint, Progress, ReaderState, Run } from './delivery.ts'
import type { ProgressTable } from './progress-table.ts'
import { DeliveryQueue, type DeliveryOutcome, type NextStep, type QueuePolicy } from './queue.ts'

/** How often deliveries are retried and their progress is saved to the log, where a new primary resumes. */
export const tickIntervalMs = 1_000
/** How soon a delivery is saved. A failover repeats those that are not, so they don't wait for the tick. */
const checkpointDelayMs = 100
/** Feed rows read at once for one reader, which takes about 1 ms. */
const rowsPerRead = 500

/** A reader of the feed that has its own cursor and queue: a webhook, or an audience of e-mails. */
export type Reader = {
  readonly name: string
  readonly run: Run
  /** The event type filter, for `matchesTypeFilter`. */
  readonly types: readonly string[]
  /** Only a reader that is `on` gets events. One that is `off` also forgets its failures. */
  readonly mode: 'on' | 'paused' | 'off'
}

/** A way to deliver events, such as HTTP or SMTP. `Attempt` is what it reports about one delivery. */
export type Channel<Attempt> = {
  readonly name: string
  readonly policy: QueuePolicy
  /** The most delivery attempts per `tickIntervalMs`, for all readers together. */
  readonly attemptsPerTick: number
  readers(): readonly Reader[]
  table(): ProgressTable
  /** Commits a checkpoint to the log, and waits until this node has applied it. Returns the result of `ProgressTable.put`. */
  saveCheckpoint(checkpoint: Checkpoint): Promise<boolean>
  /** Makes one attempt. Never rejects, and resolves within a bounded time. */
  send(reader: string, event: FeedEvent): Promise<Attempt & { readonly outcome: DeliveryOutcome }>
  /** Called after each attempt, unless the reader's run has ended or another primary has taken over meanwhile. */
  onAttempt(reader: string, attempt: Attempt, next: NextStep): void
}

type DispatcherContext = Core<FeedRows> & { readonly feed: EventFeed }

/** The dispatch state of one reader. `attemptsLeft` is how many more deliveries it may try in the current tick. */
type Subscription = { readonly run: string; readonly queue: DeliveryQueue; attemptsLeft: number }

/** Runs on the primary: delivers feed events to each reader at least once, and checkpoints its progress in the log. */
export class Dispatcher<Attempt> {
  readonly #context: DispatcherContext
  readonly #channel: Channel<Attempt>
  /** They outlast a pause, and even a term: until another node saves a checkpoint, they are newer than the saved progress. */
  readonly #subscriptions = new Map<string, Subscription>()
  readonly #dispatchTask: CoalescedTask
  /** The Raft term in which this node began dispatching. Null until it has the latest saved progress. */
  #term: number | null = null
  /** Marks the checkpoints of this dispatcher. */
  readonly #writer: string
  /** The newest checkpoint that the queues have seen. */
  #revision = 0
  #isTakingOver = false
  #isCheckpointScheduled = false
  #checkpointing: Promise<void> | null = null

  constructor(context: DispatcherContext, channel: Channel<Attempt>) {
    this.#context = context
    this.#channel = channel
    this.#writer = Buffer.from(context.random.bytes(8)).toString('hex')
    this.#dispatchTask = new CoalescedTask(context.clock, async () => this.#dispatch())
    context.raftDriver.applied.on(() => this.#scheduleDispatch())
  }

  /** Retries what is due, and saves the progress. The owner calls it every `tickIntervalMs`. */
  tick(): void {
    for (const subscription of this.#subscriptions.values())
      subscription.attemptsLeft = Math.ceil(this.#channel.attemptsPerTick / this.#subscriptions.size)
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
   * Queues one event for a reader again, and commits that. An event that is still waiting is due at once.
   * @throws SoukError `no-primary` unless this node is dispatching, `overloaded` or `outcome-unknown`.
   */
  async redeliver(name: string, number: number): Promise<void> {
    this.#dispatch()
    const queue = this.#subscriptions.get(name)?.queue
    if (queue === undefined || this.#term === null) throw noPrimary('the primary is not delivering yet')
    const row = this.#findEventRow(number)
    if (row !== undefined && !queue.requeue(row)) throw overloaded('too many deliveries are waiting')
    // A checkpoint that is already in flight lacks the event.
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
    const queues = this.#term === null ? [] : [...this.#subscriptions.values()].map(({ queue }) => queue)
    const nowMs = this.#context.clusterTime.nowMs()
    const failing = queues.map(({ failingSinceMs }) => (failingSinceMs === 0 ? 0 : nowMs - failingSinceMs))
    return {
      waiting: queues.reduce((sum, { pendingCount }) => sum + pendingCount, 0),
      failingMs: Math.max(0, ...failing),
    }
  }

  #toState(queue: DeliveryQueue): ReaderState {
    const { events } = this.#context.stores.shop
    const oldest = queue.oldest === null ? undefined : this.#findEventRow(queue.oldest)
    const { failingSinceMs, dropped } = queue.progress()
    return {
      waiting: queue.pendingCount,
      deferred: queue.deferred.size,
      hasMore: queue.cursor < events.newest(),
      oldestAt: oldest === undefined ? null : formatInstant(oldest.atMs),
      failingSince: failingSinceMs === 0 ? null : this.#toWallTime(failingSinceMs),
      givenUp: dropped.map(({ event, atMs }) => ({ event, at: this.#toWallTime(atMs) })),
    }
  }

  /** Converts cluster time to a wall-clock timestamp. Cluster time may lag after the whole cluster was down. */
  #toWallTime(clusterTimeMs: number): string {
    const { clusterTime } = this.#context
    return formatInstant(clusterTime.calendarMs() - (clusterTime.nowMs() - clusterTimeMs))
  }

  #scheduleDispatch(): void {
    if (this.#term !== null && this.#subscriptions.size > 0) this.#dispatchTask.schedule()
  }

  #scheduleCheckpoint(): void {
    if (this.#isCheckpointScheduled) return
    this.#isCheckpointScheduled = true
    this.#context.clock.timer(checkpointDelayMs, () => {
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
      if (term !== null && readers.length > 0) this.#takeOver(term)
    }
    if (this.#term === null) return
    this.#syncSubscriptions(readers)
    // Otherwise another node may be sending already, or still.
    if (!log.isExclusivePrimary()) return
    for (const reader of readers) {
      const subscription = this.#subscriptions.get(reader.name)
      if (subscription === undefined) continue
      if (reader.mode === 'on') this.#deliverDue(reader, subscription)
      else if (reader.mode === 'off') subscription.queue.resetFailures()
    }
  }

  /** Drops the queues if another dispatcher has saved a checkpoint. They are then loaded from it. */
  #dropOutdatedQueues(): void {
    const { revision, writer } = this.#channel.table().get()
    if (revision !== this.#revision && writer !== this.#writer) this.#subscriptions.clear()
    this.#revision = revision
  }

  /** Starts dispatching as the new primary, after a linearizable read brings the saved progress up to date. */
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
        ignoreExpected,
      )
      .finally(() => {
        this.#isTakingOver = false
      })
  }

  #syncSubscriptions(readers: readonly Reader[]): void {
    const { policy, attemptsPerTick } = this.#channel
    const names = new Set(readers.map(({ name }) => name))
    for (const name of this.#subscriptions.keys()) if (!names.has(name)) this.#subscriptions.delete(name)
    for (const { name, run } of readers) {
      if (this.#subscriptions.get(name)?.run === run.id) continue
      const findSubject = (number: number): string | null => this.#findEventRow(number)?.subject ?? null
      const progress = this.#loadProgress(name, run)
      const rows = this.#channel.table().deferredRows(progress)
      const queue = new DeliveryQueue(policy, progress, rows, findSubject)
      const attemptsLeft = Math.ceil(attemptsPerTick / names.size)
      this.#subscriptions.set(name, { run: run.id, queue, attemptsLeft })
    }
  }

  #loadProgress(name: string, { id, after }: Run): Progress {
    const { progress } = this.#channel.table().get()
    const empty = { active: [], deferredCount: 0, failingSinceMs: 0, windowStartMs: 0, dropped: [] }
    const saved = progress.find((reader) => reader.name === name && reader.run === id)
    return saved ?? { name, run: id, cursor: after, ...empty }
  }

  #findEventRow(number: number): EventRow | undefined {
    const [row] = this.#context.stores.shop.events.after(number - 1, 1)
    return row?.number === number ? row : undefined
  }

  #deliverDue(reader: Reader, subscription: Subscription): void {
    this.#fillQueue(reader, subscription.queue)
    while (subscription.attemptsLeft > 0) {
      const number = subscription.queue.next(this.#context.clusterTime.nowMs())
      if (number === null) return
      subscription.attemptsLeft -= 1
      this.#send(reader.name, subscription.queue, number)
    }
  }

  /** Enqueues the next feed events that match the reader's filter. */
  #fillQueue({ name, types }: Reader, queue: DeliveryQueue): void {
    const { shop, logger } = this.#context
    const { events } = shop
    const { capacity } = queue
    if (capacity === 0 || queue.cursor >= events.newest()) return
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
    if (queue.capacity > 0) this.#scheduleDispatch()
  }

  #send(name: string, queue: DeliveryQueue, number: number): void {
    const { feed, clusterTime, random, clock, logger } = this.#context
    const row = this.#findEventRow(number)
    if (row === undefined) {
      const data = { channel: this.#channel.name, reader: name, event: number }
      logger.error(data, 'an event expired from the feed before it was delivered')
      return void queue.recordOutcome(number, 'skipped', clusterTime.nowMs(), 0)
    }
    void this.#channel.send(name, feed.toEvent(row)).then((attempt) => {
      if (clock.isStopped) return
      this.#dropOutdatedQueues()
      if (this.#subscriptions.get(name)?.queue !== queue) return
      const next = queue.recordOutcome(number, attempt.outcome, clusterTime.nowMs(), random.next())
      this.#channel.onAttempt(name, attempt, next)
      this.#scheduleDispatch()
      if (attempt.outcome === 'accepted') this.#scheduleCheckpoint()
    })
  }

  /** Commits the progress of all readers, unless a checkpoint is in flight. Call `#dispatch` first, which updates the queues. */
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
      JSON.stringify(readers.map(({ progress }) => progress)) !== JSON.stringify(table.get().progress)
    if (!hasChanged && table.findEndedQueue() === null) return
    const revision = this.#revision
    const isSaved = await this.#channel.saveCheckpoint({ revision, writer: this.#writer, readers })
    if (!isSaved) throw noPrimary('another checkpoint was committed first')
    if (!this.#context.clock.isStopped && table.get().revision > revision)
      for (const confirm of confirmations) confirm()
  }
}
