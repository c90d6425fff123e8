import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { succeeded } from '#node/core/log/outcome.ts'
import { createCheckpointSchema } from '#node/shop/events/delivery/delivery.ts'
import type { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'

/** The most extensions that get events, including those that were removed lately. */
export const subscriptionsMax = 60
/** How many dropped events are remembered in each extension's stored delivery progress. */
export const droppedEventsMax = 10

/**
 * Stores how far the event handlers of all extensions have got in the event feed. Voters can apply this
 * command without having loaded any extension.
 */
export const saveHandlerProgress = command('extensions.checkpoint', {
  level: 1,
  body: createCheckpointSchema(subscriptionsMax, droppedEventsMax),
  result: z.boolean(),
  apply: ({ extensions }: { readonly extensions: ProgressTable }, checkpoint) =>
    succeeded(extensions.put(checkpoint)),
})
