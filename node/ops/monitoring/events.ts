import { formatInstant } from '#node/core/log/outcome.ts'
import type { Environment } from '#util/environment.ts'
import type { EventMessage } from './event-messages.ts'
import { eventsMax, type ClusterEvent } from './event.ts'

/** The in-memory list of recent cluster events, as observed by this node. */
export class ClusterEvents {
  readonly #options: Pick<Environment, 'clock' | 'logger'>
  /** Oldest first. */
  #events: readonly ClusterEvent[] = []
  readonly #listeners = new Set<(event: ClusterEvent) => void>()
  #lastMs = 0
  readonly #startedAt: string

  constructor(options: Pick<Environment, 'clock' | 'logger'>) {
    this.#options = options
    this.#startedAt = formatInstant(Math.round(options.clock.wallMs()))
  }

  /**
   * Records an event and notifies subscribers. Logs `error` as an error if it is given, else `sentence` as
   * info.
   */
  record({ kind, node, sentence }: EventMessage, error?: string): void {
    const { clock, logger } = this.#options
    this.#lastMs = Math.max(this.#lastMs + 1, Math.round(clock.wallMs()))
    const event = { at: formatInstant(this.#lastMs), kind, node, sentence }
    this.#events = [...this.#events, event].slice(-eventsMax)
    if (error === undefined) logger.info({ event: kind }, sentence)
    else logger.error({ event: kind }, error)
    for (const listener of this.#listeners) listener(event)
  }

  /** Subscribes to future events. Returns a function that unsubscribes. */
  follow(listener: (event: ClusterEvent) => void): () => void {
    // Wrap the listener, so that the set has one entry per subscription even if the same function subscribes
    // twice.
    const own = (event: ClusterEvent): void => listener(event)
    this.#listeners.add(own)
    return () => void this.#listeners.delete(own)
  }

  /** Returns the events after the timestamp `at`, oldest first. The timestamp may come from another node. */
  after(at = ''): readonly ClusterEvent[] {
    return this.#events.filter((event) => event.at > at)
  }

  /** Prepends the events that another member observed before this node started. */
  backfill(events: readonly ClusterEvent[]): void {
    const [first] = this.#events
    // Detects a peer's event that this node has also recorded since it started, so that it is not listed
    // twice.
    const isOwn = ({ at, sentence }: ClusterEvent): boolean =>
      at > this.#startedAt && this.#events.some((own) => own.sentence === sentence)
    const earlier = events.filter((event) => first === undefined || (event.at < first.at && !isOwn(event)))
    // If the peer and this node have both recorded the same new primary, keep only the peer's event, which
    // includes the cause.
    const primary = earlier.findLast(({ kind }) => kind === 'primary')?.sentence
    const isNotDuplicate = ({ kind, sentence }: ClusterEvent): boolean =>
      kind !== 'primary' || primary?.startsWith(sentence.slice(0, -1)) !== true
    this.#events = [...earlier, ...this.#events.filter(isNotDuplicate)].slice(-eventsMax)
  }
}
