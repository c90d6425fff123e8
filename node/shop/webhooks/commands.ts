import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { succeeded } from '#node/core/log/outcome.ts'
import { createCheckpointSchema } from '#node/shop/events/delivery/delivery.ts'
import type { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import { droppedEventsMax, webhooksMax } from './webhook.ts'

/**
 * Saves the delivery progress of all webhooks at once, so that the next primary can resume from it. The
 * progress of deleted webhooks is dropped.
 */
export const saveProgress = command('webhooks.checkpoint', {
  level: 1,
  body: createCheckpointSchema(webhooksMax, droppedEventsMax),
  result: z.boolean(),
  apply: ({ webhooks }: { readonly webhooks: ProgressTable }, checkpoint) =>
    succeeded(webhooks.put(checkpoint)),
})
