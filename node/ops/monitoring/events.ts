import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import { ascending } from '#util/comparators.ts'
import type { Environment } from '#util/environment.ts'
import type { EventMessage } from './event-messages.ts'
import { eventsMax, type ClusterEvent } from './event.ts'

/** Two nodes record the same event at most this far apart, by their clocks. */
const sameEventWindowMs = 10_000

/** Returns whether two nodes have recorded the same event. Its time and its wording may differ a little. */
function isSameEvent(one: ClusterEvent, other: ClusterEvent): boolean {
  const apartMs = Math.abs(parseInstant(one.at) - parseInstant(other.at))
  return one.kind === other.kind && one.node === other.node && apartMs < sameEventWindowMs
}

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
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },

    /**
     * Returns the events after the timestamp `at`, oldest first. The timestamp may come from another node.
     */
    after: (at = ''): readonly ClusterEvent[] => recent.filter((event) => event.at > at),

    /**
     * Adds those of another member's events that this node has missed. They are older than the whole list, or
     * happened while this node was starting. The time in between is left alone, so that the list does not mix
     * the views of two sides of a partition.
     */
    backfill(events: readonly ClusterEvent[]): void {
      const oldestAt = recent[0]?.at ?? startedAt
      const missed = events.filter(
        (event) =>
          (event.at < oldestAt || event.at >= startedAt) && !recent.some((own) => isSameEvent(own, event)),
      )
      recent = [...missed, ...recent].sort(ascending(({ at }) => at)).slice(-eventsMax)
    },
  }
}

/** The object that `createClusterEvents` returns. */
export type ClusterEvents = ReturnType<typeof createClusterEvents>
