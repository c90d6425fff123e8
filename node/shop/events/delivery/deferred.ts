import { deferredChangesMax, type ReaderCheckpoint } from './delivery.ts'

/**
 * An undelivered event in the deferred queue: it has failed and awaits a retry, or it waits for an earlier
 * event about the same subject (such as the same order). Times are cluster time.
 */
export type DeferredEvent = {
  readonly number: number
  readonly subject: string
  /** The time of the first failure, or 0 if there was none. */
  readonly sinceMs: number
  /** When it is retried, or null if it waits for an earlier event of its subject. */
  readonly dueMs: number | null
}

/**
 * Reads the deferred events as of the last checkpoint (the delivery progress last saved to the replicated
 * log). `due` sorts its result by `dueMs`, and the other methods sort by event number.
 */
export type DeferredRows = {
  after(number: number, limit: number): DeferredEvent[]
  ofSubject(subject: string, limit: number): DeferredEvent[]
  /** Like `after`, but returns only events that have a `dueMs`. */
  scheduledAfter(number: number, limit: number): DeferredEvent[]
  due(nowMs: number, limit: number): DeferredEvent[]
}

/** What has happened to an event since the last checkpoint. `event` is null if it has left the queue. */
type Change = { readonly number: number; readonly event: DeferredEvent | null }

/**
 * The events that wait for a retry, for one reader (a consumer of the event feed, such as a webhook). It
 * combines the replicated rows with the in-memory changes that have not been saved in a checkpoint yet.
 *
 * `size` is the number of stored rows. The caller passes it in, because counting the rows would be slow for a
 * long queue.
 */
export function createDeferredQueue(rows: DeferredRows, size: number) {
  const unsaved = new Map<number, Change>()

  function find<Read extends keyof DeferredRows>(
    read: Read,
    value: Parameters<DeferredRows[Read]>[0],
    matches: (event: DeferredEvent) => boolean,
  ): DeferredEvent | null {
    if (size === 0) return null
    const rank = (event: DeferredEvent): number => (read === 'due' ? (event.dueMs ?? 0) : event.number)
    const stored = rows[read](value as never, unsaved.size + 1)
    let found = stored.find(({ number }) => !unsaved.has(number)) ?? null
    for (const { event } of unsaved.values())
      if (event !== null && matches(event) && (found === null || rank(event) < rank(found))) found = event
    return found
  }

  return {
    get size(): number {
      return size
    },

    /**
     * Whether the queue can take more changes before they are saved in the next checkpoint. It turns false at
     * half of a checkpoint's limit, which leaves room for the changes that the delivery attempts in flight
     * will make.
     */
    get hasCapacity(): boolean {
      return unsaved.size < deferredChangesMax / 2
    },

    /** Adds an event that is not in the queue. */
    add(event: DeferredEvent): void {
      size += 1
      unsaved.set(event.number, { number: event.number, event })
    },

    /** Removes an event that is in the queue. */
    remove({ number }: DeferredEvent): void {
      size -= 1
      unsaved.set(number, { number, event: null })
    },

    /** Returns the first event whose number is above `after`. */
    findAfter: (after: number): DeferredEvent | null => find('after', after, ({ number }) => number > after),

    /**
     * Returns the first event whose number is above `after` and that is scheduled for a retry, as opposed to
     * waiting for an earlier event.
     */
    findScheduledAfter: (after: number): DeferredEvent | null =>
      find('scheduledAfter', after, ({ number, dueMs }) => number > after && dueMs !== null),

    /** Returns the first event of a subject. */
    findOfSubject: (subject: string): DeferredEvent | null =>
      find('ofSubject', subject, (event) => event.subject === subject),

    /** Returns the event that has been due for the longest time. */
    findDue: (nowMs: number): DeferredEvent | null =>
      find('due', nowMs, ({ dueMs }) => dueMs !== null && dueMs <= nowMs),

    /**
     * Returns the unsaved changes, to be saved in a checkpoint. Call the returned `confirm` once this node
     * has applied that checkpoint.
     */
    listChanges(): Pick<ReaderCheckpoint, 'deferred' | 'removed'> & { readonly confirm: () => void } {
      const changes = [...unsaved.values()]
      return {
        deferred: changes.flatMap(({ event }) =>
          event === null ? [] : [[event.number, event.sinceMs, event.dueMs]],
        ),
        removed: changes.flatMap(({ number, event }) => (event === null ? [number] : [])),
        confirm: () => {
          for (const change of changes)
            if (unsaved.get(change.number) === change) unsaved.delete(change.number)
        },
      }
    },
  }
}

/** The object that `createDeferredQueue` returns. */
export type DeferredQueue = ReturnType<typeof createDeferredQueue>
