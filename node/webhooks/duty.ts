/** The primary's part: sends each webhook what it wants, and notes in the log how far it is. */
import type { Context } from '../cluster/context.ts'
import { isWanted } from '../feed/event.ts'
import type { FeedRows } from '../feed/commands.ts'
import type { EventRow } from '../feed/events-table.ts'
import type { ShopFeed } from '../feed/feed.ts'
import { isFault } from '../kit/faults.ts'
import { Turns, every } from '../kit/waits.ts'
import { instantText } from '../log/outcome.ts'
import type { PreferenceService } from '../preferences/preferences.ts'
import type { CheckUrl, Post } from './port.ts'
import type { ProgressTable } from './progress-table.ts'
import { SendingQueue } from './queue-rules.ts'
import { outcomeOf } from './sending.ts'
import type { EventDocument, Sending } from './sending.ts'
import { webhookPreference } from './webhook.ts'
import type { Delivery, Progress, Webhook, WebhookState } from './webhook.ts'

/** Attempts fall due, and progress is noted, so often. A change of primary repeats what was sent since. */
const lookEveryMs = 1_000
/** Attempts that all webhooks share. They take the primary a tenth of its time, which orders need more. */
const attemptsPerLook = 400
/** Rows of the feed that one look reads for a webhook: a millisecond. */
const rowsPerLook = 500

export type WebhookContext = Context<{ readonly shop: FeedRows & { readonly webhooks: ProgressTable } }> & {
  readonly feed: Pick<ShopFeed, 'eventOf' | 'read'>
  readonly preferences: PreferenceService
  readonly post: Post
  readonly checkUrl: CheckUrl
  readonly eventDocument: EventDocument
}

type DutyContext = WebhookContext & {
  readonly sending: Sending
  readonly switchOff: (name: string, why: string) => Promise<void>
}

/** A webhook that is being served. `left`: attempts until the next look. */
type Served = { readonly run: string; readonly queue: SendingQueue; left: number }

export class WebhookDuty {
  readonly #context: DutyContext
  /** Empty at all nodes but the primary. */
  readonly #served = new Map<string, Served>()
  readonly #turns: Turns
  /** The term in which this node knows how far all are. */
  #term: number | null = null
  #isTakingOver = false
  #isNoting = false
  /** No more is sent while the log hears that they are off. */
  readonly #ending = new Set<string>()

  constructor(context: DutyContext) {
    this.#context = context
    this.#turns = new Turns(context.clock, async () => this.#look())
    context.consensus.applied.on(() => this.#lookSoon())
  }

  start(): void {
    every(this.#context.clock, lookEveryMs, () => {
      for (const served of this.#served.values()) served.left = Math.ceil(attemptsPerLook / this.#served.size)
      this.#look()
      this.#note()
    })
  }

  /** Null at a node that doesn't serve them. */
  states(): { name: string; state: WebhookState }[] | null {
    if (this.#term === null) return null
    return [...this.#served].map(([name, { queue }]) => ({ name, state: this.#stateOf(queue) }))
  }

  /** Of those that this node serves, for its metrics. */
  counts(): { readonly waiting: number; readonly failingMs: number } {
    const queues = [...this.#served.values()].map(({ queue }) => queue)
    const nowMs = this.#context.logTime.nowMs()
    const failing = queues.map(({ failingSinceMs }) => (failingSinceMs === 0 ? 0 : nowMs - failingSinceMs))
    return {
      waiting: queues.reduce((sum, { openCount }) => sum + openCount, 0),
      failingMs: Math.max(0, ...failing),
    }
  }

  #stateOf(queue: SendingQueue): WebhookState {
    const { events } = this.#context.stores.shop
    const oldest = queue.oldest === null ? undefined : this.#row(queue.oldest)
    const { failingSinceMs, givenUp } = queue.progress()
    return {
      waiting: queue.openCount,
      hasMore: queue.place < events.newest(),
      oldestAt: oldest === undefined ? null : instantText(oldest.at_ms),
      failingSince: failingSinceMs === 0 ? null : this.#dateOf(failingSinceMs),
      givenUp: givenUp.map(({ event, atMs }) => ({ event, at: this.#dateOf(atMs) })),
    }
  }

  /** For people, by their clocks. The log time may be behind after the whole cluster was down. */
  #dateOf(logTimeMs: number): string {
    const { clock, logTime } = this.#context
    return instantText(clock.wallMs() - (logTime.nowMs() - logTimeMs))
  }

  #lookSoon(): void {
    if (this.#served.size > 0) this.#turns.soon()
  }

  #look(): void {
    const { log, preferences } = this.#context
    const webhooks = Object.entries(preferences.read(webhookPreference).value)
    const term = log.isPrimary() ? (log.primary()?.term ?? null) : null
    if (term !== this.#term) {
      this.#term = null
      this.#served.clear()
      if (term !== null && webhooks.length > 0) this.#takeOver(term)
    }
    if (this.#term === null) return
    this.#follow(webhooks)
    for (const [name, webhook] of webhooks) {
      const served = this.#served.get(name)
      if (served === undefined || this.#ending.has(name)) continue
      if (webhook.off === null) this.#serve(name, webhook, served)
      else served.queue.forgive()
    }
  }

  /** Reads the progress once this node has applied all that earlier primaries noted. */
  #takeOver(term: number): void {
    if (this.#isTakingOver) return
    this.#isTakingOver = true
    this.#context.feed
      .read({ after: 'latest', types: [], limit: 1 })
      .then(
        () => {
          this.#term = term
          this.#look()
        },
        // Without a feed there is nothing to tell yet. The next look tries again.
        (error: unknown) => {
          if (!isFault(error)) throw error
        },
      )
      .finally(() => {
        this.#isTakingOver = false
      })
  }

  #follow(webhooks: readonly (readonly [string, Webhook])[]): void {
    const names = new Set(webhooks.map(([name]) => name))
    for (const name of this.#served.keys()) if (!names.has(name)) this.#served.delete(name)
    for (const [name, { run }] of webhooks) {
      if (this.#served.get(name)?.run === run.id) continue
      const queue = new SendingQueue(
        this.#progressOf(name, run),
        (number) => this.#row(number)?.subject ?? null,
      )
      this.#served.set(name, { run: run.id, queue, left: Math.ceil(attemptsPerLook / names.size) })
    }
  }

  #progressOf(name: string, { id, after }: Webhook['run']): Progress {
    const { events, webhooks } = this.#context.stores.shop
    const noted = webhooks.all()
    // A shop that 0.5 recovered without its orders counts its events anew, and still has its webhooks.
    const place = after > events.newest() ? 0 : after
    const begin = { name, run: id, place, open: [], failingSinceMs: 0, givenUp: [] }
    return noted.find((one) => one.name === name && one.run === id) ?? begin
  }

  #row(number: number): EventRow | undefined {
    const [row] = this.#context.stores.shop.events.after(number - 1, 1)
    return row?.number === number ? row : undefined
  }

  #serve(name: string, webhook: Webhook, served: Served): void {
    this.#read(name, webhook, served.queue)
    while (served.left > 0) {
      const number = served.queue.next(this.#context.logTime.nowMs())
      if (number === null) return
      served.left -= 1
      this.#send(name, webhook, served.queue, number)
    }
  }

  /** Takes the next events of the feed that the webhook wants. */
  #read(name: string, { events: types }: Webhook, queue: SendingQueue): void {
    const { events } = this.#context.stores.shop
    const { room } = queue
    if (room === 0 || queue.place >= events.newest()) return
    const before = events.oldest() - 1
    if (queue.place < before) {
      this.#context.logger.error(
        { webhook: name },
        'a webhook was so late that the feed has lost events for it',
      )
      queue.take([], before)
    }
    const wanted: EventRow[] = []
    let { place } = queue
    for (const row of events.after(place, rowsPerLook)) {
      if (wanted.length === room) break
      place = row.number
      if (isWanted(types, row.type)) wanted.push(row)
    }
    queue.take(wanted, place)
    if (wanted.length < room) this.#lookSoon()
  }

  #send(name: string, webhook: Webhook, queue: SendingQueue, number: number): void {
    const { feed, sending, logTime, random, clock } = this.#context
    const row = this.#row(number)
    // The feed keeps two million events.
    if (row === undefined) return void queue.ended(number, 'accepted', logTime.nowMs(), 0)
    void sending.send(name, webhook, feed.eventOf(row)).then((delivery) => {
      if (clock.isStopped || this.#served.get(name)?.queue !== queue) return
      const outcome = outcomeOf(delivery)
      const isGone = outcome === 'gone'
      const next = queue.ended(number, isGone ? 'refused' : outcome, logTime.nowMs(), random.next())
      this.#count(name, delivery, next)
      if (isGone) this.#switchOff(name, 'The receiver answered 410 Gone: it wants to hear nothing any more.')
      else if (next === 'switch-off') this.#switchOff(name, 'The receiver accepted nothing for three days.')
      this.#lookSoon()
    })
  }

  #count(name: string, { event, type }: Delivery, next: ReturnType<SendingQueue['ended']>): void {
    const { counters, logger } = this.#context
    counters.add('webhook_attempts_total')
    if (next !== 'well') counters.add('webhook_attempts_failed_total')
    if (next !== 'give-up') return
    counters.add('webhook_events_given_up_total')
    logger.warn(
      { webhook: name, event, type },
      'a webhook refused an event for three days, and does not get it any more',
    )
  }

  #switchOff(name: string, why: string): void {
    const { switchOff, logger } = this.#context
    if (this.#ending.has(name)) return
    this.#ending.add(name)
    switchOff(name, why)
      .then(
        () => logger.warn({ webhook: name, why }, 'a webhook was switched off'),
        // The next attempt leads here again.
        (error: unknown) => {
          if (!isFault(error)) throw error
        },
      )
      .finally(() => this.#ending.delete(name))
  }

  /** Writes nothing while nothing happens. */
  #note(): void {
    const { log, logger, stores } = this.#context
    // Without a term this node may not know yet how far they are.
    if (this.#isNoting || this.#term === null || !log.isPrimary()) return
    const progress = [...this.#served.values()].map(({ queue }) => queue.progress())
    if (JSON.stringify(progress) === JSON.stringify(stores.shop.webhooks.all())) return
    this.#isNoting = true
    log
      .run(log.freshCommandId(), { kind: 'webhooks.reached', progress })
      .catch((error: unknown) =>
        logger.debug({ reason: String(error) }, 'the progress of the webhooks could not be noted'),
      )
      .finally(() => {
        this.#isNoting = false
      })
  }
}
