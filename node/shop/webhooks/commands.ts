import { z } from 'zod'
import type { BodiesOf, CommandRules } from '../../core/log/commands.ts'
import { succeeded } from '../../core/log/outcome.ts'
import type { ProgressTable } from './progress-table.ts'
import { progressSchema, webhooksMax } from './webhook.ts'

const bodies = {
  /** Replaces the progress of all webhooks, which also drops that of deleted webhooks. */
  'webhooks.reached': z.object({ progress: z.array(progressSchema).max(webhooksMax) }),
}

declare module '../../core/log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** The `shop.db` tables available to the webhook commands. */
type ProgressRows = { readonly webhooks: ProgressTable }

/** The log commands of the webhooks. */
export const webhookCommands: CommandRules<keyof typeof bodies, ProgressRows> = {
  'webhooks.reached': {
    level: 8,
    body: bodies['webhooks.reached'],
    apply: ({ webhooks }, { progress }) => {
      webhooks.put(progress)
      return succeeded(null)
    },
  },
}
