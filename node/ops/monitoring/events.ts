import { formatInstant } from '#node/core/log/outcome.ts'
import type { Environment } from '#util/environment.ts'
import type { EventMessage } from './event-messages.ts'
import { eventsMax, type ClusterEvent } from './event.ts'

/** The in-memory list of recent cluster events, as observed by this node. */
export function createClusterEvents({ clock, logger }: Pick<Environment, 'clock' | 'logger'>) {
  /** Oldest first. */
  let recent: readonly ClusterEvent[] = []
  const listeners = new Set<(event: ClusterEvent) => void>()
  let lastMs = 0
  const startedAt = formatInstant(Math.round(clock.wallMs()))

  return {
    /**
     * Records an event and notifies subscribers. Logs `error` as an error if it is given, else `sentence` as
     * info.
     */
    record({ kind, node, sentence }: EventMessage, error?: string): void {
      lastMs = Math.max(lastMs + 1, Math.round(clock.wallMs()))
      const event = { at: formatInstant(lastMs), kind, node, sentence }
      recent = [...recent, event].slice(-eventsMax)
      if (error === undefined) logger.info({ event: kind }, sentence)
      else logger.error({ event: kind }, error)
      for (const listener of listeners) listener(event)
    },

    /** Subscribes to future events. Returns a function that unsubscribes. */
    follow(listener: (event: ClusterEvent) => void): () => void {
      // Wrap the listener, so that the set has one entry per subscription even if the same function
      // subscribes twice.
      const own = (event: ClusterEvent): void => listener(event)
      listeners.add(own)
      return () => void listeners.delete(own)
    },

    /**
     * Returns the events after the timestamp `at`, oldest first. The timestamp may come from another node.
     */
    after: (at = ''): readonly ClusterEvent[] => recent.filter((event) => event.at > at),

    /** Prepends the events that another member observed before this node started. */
    backfill(events: readonly ClusterEvent[]): void {
      const [first] = recent
      // Detects a peer's event that this node has also recorded since it started, so that it is not listed
      // twice.
      const isOwn = ({ at, sentence }: ClusterEvent): boolean =>
        at > startedAt && recent.some((own) => own.sentence === sentence)
      const earlier = events.filter((event) => first === undefined || (event.at < first.at && !isOwn(event)))
      // If the peer and this node have both recorded the same new primary, keep only the peer's event, which
      // includes the cause.
      const primary = earlier.findLast(({ kind }) => kind === 'primary')?.sentence
      const isNotDuplicate = ({ kind, sentence }: ClusterEvent): boolean =>
        kind !== 'primary' || primary?.startsWith(sentence.slice(0, -1)) !== true
      recent = [...earlier, ...recent.filter(isNotDuplicate)].slice(-eventsMax)
    },
  }
}

/** The object that `createClusterEvents` returns. */
export type ClusterEvents = ReturnType<typeof createClusterEvents>
