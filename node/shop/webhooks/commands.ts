import { z } from 'zod'
import { command } from '../../core/log/commands.ts'
import { succeeded } from '../../core/log/outcome.ts'
import type { ProgressTable } from './progress-table.ts'
import { progressSchema, webhooksMax } from './webhook.ts'

/** Replaces the delivery checkpoints of all webhooks at once, which also drops those of deleted webhooks. */
export const saveProgress = command('webhooks.reached', {
  level: 8,
  body: z.object({ progress: z.array(progressSchema).max(webhooksMax) }),
  apply({ webhooks }: { readonly webhooks: ProgressTable }, { progress }) {
    webhooks.put(progress)
    return succeeded(null)
  },
})
