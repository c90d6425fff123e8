import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { runSchema, type Checkpoint, type ReceiverResponse } from '#node/shop/events/delivery/delivery.ts'
import type { Attempt, Channel, Reader } from '#node/shop/events/delivery/dispatcher.ts'
import type { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import type { DeliveryOutcome, NextStep } from '#node/shop/events/delivery/queue.ts'
import type { Prepared } from '#node/shop/events/delivery/senders.ts'
import { matchesTypeFilter, type FeedEvent } from '#node/shop/events/event.ts'
import type { FeedRows } from '#node/shop/events/events-table.ts'
import type { EventFeed } from '#node/shop/events/feed.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { SoukError } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import { withTimeout } from '#util/timing.ts'
import { droppedEventsMax, saveHandlerProgress, subscriptionsMax } from './commands.ts'
import { handlerSenderRpcs, type ExtensionReport } from './messages.ts'
import { handlerTimeoutMs, type ExtensionPorts } from './port.ts'

/**
 * The extensions that subscribe to events. Subscriptions are replicated records, so that a primary that has
 * not loaded an extension still dispatches its events to the nodes that have.
 */
export const subscriptions = defineRecords({
  name: 'extension-subscriptions',
  noun: 'extension-subscription',
  schema: z.object({ name: text(), types: z.array(text()), run: runSchema }),
  idField: 'name',
  countMax: subscriptionsMax,
  secretFields: [],
  isHousekeeping: true,
})

/** What failure reports call an extension's event handlers. */
export const handlersPart = 'its event handlers'

/** The dependencies of the extensions module. */
export type ExtensionContext = Core<FeedRows & { readonly extensions: ProgressTable }> & {
  readonly feed: EventFeed
  readonly records: RecordService
  readonly extensions: NonNullable<ExtensionPorts['extensionCode']>
}

type Members = {
  /** Returns whether this node or a live member has loaded an extension. */
  isLoadedAnywhere(name: string): boolean
  list(): readonly ExtensionReport[]
  reportFailure(name: string, part: string, error: unknown): void
}

const statuses = { handled: 200, thrown: 500, unfinished: null }

/** Connects the extensions' event handlers to a dispatcher. */
export function createHandlerChannel(context: ExtensionContext, members: Members): Channel<ReceiverResponse> {
  const { clock, extensions, fence, log, records, shop } = context
  async function run(name: string, event: FeedEvent): Promise<number | null> {
    if ((await fence.permit()) !== null) return statuses.unfinished
    const timeout = new AbortController()
    try {
      await withTimeout(clock, extensions.handleEvent(name, event, timeout.signal), handlerTimeoutMs, () => {
        const error = new SoukError('too-slow', `${event.type} took over ${handlerTimeoutMs / 1_000} s`)
        timeout.abort(error)
        return error
      })
      return statuses.handled
    } catch (error) {
      members.reportFailure(name, handlersPart, error)
      return timeout.signal.aborted ? statuses.unfinished : statuses.thrown
    }
  }

  return {
    name: 'extensions',
    policy: {
      connectionsMax: 8,
      receiverBackoff: { minMs: 1_000, maxMs: 300_000 },
      droppedEventsMax,
      outlastsOutages: true,
      isOrdered: () => true,
    },
    rpcs: handlerSenderRpcs,
    transmitTimeoutMs: handlerTimeoutMs,
    attemptsPerTick: 200,

    readers(): Reader[] {
      return records.list(subscriptions).map((subscription) => ({
        ...subscription,
        mode: !fence.isCopy() && members.isLoadedAnywhere(subscription.name) ? 'on' : 'off',
      }))
    },

    table: (): ProgressTable => shop.extensions,
    saveCheckpoint: (checkpoint: Checkpoint): Promise<boolean> =>
      log.submit(saveHandlerProgress, checkpoint, { waitLocal: true }),

    async prepare(name: string, event: FeedEvent): Promise<Prepared<ReceiverResponse> | 'declined'> {
      const own = extensions.loaded.find((extension) => extension.name === name)
      if (own === undefined) return 'declined'
      const handles = ({ eventTypes = [] }: { readonly eventTypes?: readonly string[] | undefined }) =>
        eventTypes.length > 0 && matchesTypeFilter(eventTypes, event.type)
      // Decline the event if only another member's version of the extension handles it, which can happen
      // while the extension is being updated.
      if (!handles(own) && members.list().some((one) => one.name === name && handles(one))) return 'declined'
      return { recipient: '', transmit: async () => ({ status: await run(name, event), answer: '' }) }
    },

    conclude({ delivery: { status } }: Attempt<ReceiverResponse>): DeliveryOutcome {
      if (status === statuses.handled) return 'accepted'
      return status === statuses.thrown ? 'rejected' : 'unavailable'
    },

    onAttempt({ reader, event }: Attempt<ReceiverResponse>, next: NextStep): void {
      if (next !== 'drop') return
      const error = new Error(`dropped the event ${event.number} (${event.type}), which has failed for days`)
      members.reportFailure(reader, handlersPart, error)
    },
  }
}
