import { z } from 'zod'
import { text } from './id-schemas.ts'

/**
 * Who has requested a command, for the audit log. The core does not interpret `kind`: the application defines
 * its values.
 */
export const actorSchema = z.object({
  kind: text().max(20),
  name: text().max(100),
  id: text().max(100).optional(),
})
/** Who has requested a command. */
export type Actor = z.infer<typeof actorSchema>
