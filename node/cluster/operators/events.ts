/** Recent cluster events, as this node noticed them. */
import type { Environment } from '../../kit/environment.ts'
import { instantText } from '../../log/outcome.ts'
import { eventsMax } from './event.ts'
import type { ClusterEvent } from './event.ts'
import type { Told } from './event-rules.ts'

export class ClusterEvents {
  readonly #options: Pick<Environment, 'clock' | 'logger'>
  /** The oldest first. */
  #events: readonly ClusterEvent[] = []
  readonly #listeners = new Set<(event: ClusterEvent) => void>()
  #lastMs = 0
  readonly #startedAt: string

  constructor(options: Pick<Environment, 'clock' | 'logger'>) {
    this.#options = options
    this.#startedAt = instantText(Math.round(options.clock.wallMs()))
  }

  /** The log has what an operator must mend as an error, in more words. */
  tell({ kind, node, sentence }: Told, error?: string): void {
    const { clock, logger } = this.#options
    this.#lastMs = Math.max(this.#lastMs + 1, Math.round(clock.wallMs()))
    const event = { at: instantText(this.#lastMs), kind, node, sentence }
    this.#events = [...this.#events, event].slice(-eventsMax)
    if (error === undefined) logger.info({ event: kind }, sentence)
    else logger.error({ event: kind }, error)
    for (const listener of this.#listeners) listener(event)
  }

  /** Calls the listener with each event from now on. Returns how to stop that. */
  follow(listener: (event: ClusterEvent) => void): () => void {
    // One entry per subscription, even if the same function subscribes twice.
    const own = (event: ClusterEvent): void => listener(event)
    this.#listeners.add(own)
    return () => void this.#listeners.delete(own)
  }

  /** Those after that time, the oldest first. Another node's event may name the time. */
  after(at = ''): readonly ClusterEvent[] {
    return this.#events.filter((event) => event.at > at)
  }

  /** Adds the events that another member noticed before this node started. */
  recall(events: readonly ClusterEvent[]): void {
    const [first] = this.#events
    // Both have noticed what happened since this node started.
    const isOwn = ({ at, sentence }: ClusterEvent): boolean =>
      at > this.#startedAt && this.#events.some((own) => own.sentence === sentence)
    const earlier = events.filter((event) => first === undefined || (event.at < first.at && !isOwn(event)))
    // This node has told who is primary, but it can't know why.
    const primary = earlier.findLast(({ kind }) => kind === 'primary')?.sentence
    const isNews = ({ kind, sentence }: ClusterEvent): boolean =>
      kind !== 'primary' || primary?.startsWith(sentence.slice(0, -1)) !== true
    this.#events = [...earlier, ...this.#events.filter(isNews)].slice(-eventsMax)
  }
}
