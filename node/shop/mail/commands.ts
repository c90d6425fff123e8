import { z } from 'zod'
import { command } from '../../core/log/commands.ts'
import { succeeded } from '../../core/log/outcome.ts'
import { createProgressSchema } from '../events/delivery/delivery.ts'
import type { ProgressTable } from '../events/delivery/progress-table.ts'
import { audiences } from './mail.ts'
import { failedMailsMax } from './status.ts'

/** Replaces the delivery checkpoints of all audiences. */
export const saveMailProgress = command('mail.checkpoint', {
  level: 1,
  body: z.object({ progress: z.array(createProgressSchema(failedMailsMax)).max(audiences.length) }),
  apply({ mail }: { readonly mail: ProgressTable }, { progress }) {
    mail.put(progress)
    return succeeded(null)
  },
})
