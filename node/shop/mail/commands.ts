import { z } from 'zod'
import { command } from '../../core/log/commands.ts'
import { succeeded } from '../../core/log/outcome.ts'
import { createCheckpointSchema } from '../events/delivery/delivery.ts'
import type { ProgressTable } from '../events/delivery/progress-table.ts'
import { mailReaders } from './readers.ts'
import { failedMailsMax } from './status.ts'

/** Replaces the delivery checkpoints of all readers. */
export const saveMailProgress = command('mail.checkpoint', {
  level: 1,
  body: createCheckpointSchema(mailReaders.length, failedMailsMax),
  result: z.boolean(),
  // An e-mail that waits is checkpointed every second, and a restore discards this progress.
  isHousekeeping: () => true,
  apply: ({ mail }: { readonly mail: ProgressTable }, checkpoint) => succeeded(mail.put(checkpoint)),
})
