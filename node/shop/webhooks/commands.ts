import { z } from 'zod'
import { command } from '../../core/log/commands.ts'
import { succeeded } from '../../core/log/outcome.ts'
import { createProgressSchema } from '../events/delivery/delivery.ts'
import type { ProgressTable } from '../events/delivery/progress-table.ts'
import { droppedEventsMax, webhooksMax } from './webhook.ts'

/** Replaces the delivery checkpoints of all webhooks at once, which also drops those of deleted webhooks. */
export const saveProgress = command('webhooks.checkpoint', {
  level: 1,
  body: z.object({ progress: z.array(createProgressSchema(droppedEventsMax)).max(webhooksMax) }),
  apply({ webhooks }: { readonly webhooks: ProgressTable }, { progress }) {
    webhooks.put(progress)
    return succeeded(null)
  },
})
