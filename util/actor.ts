import { z } from 'zod'
import { boundedText } from './id-schemas.ts'

/**
 * Who has requested a command, for the audit log. The core does not interpret `kind`: the application defines
 * its values.
 */
export const actorSchema = z.object({
  kind: boundedText(20),
  name: boundedText(100),
  id: boundedText(100).optional(),
})
/** Who has requested a command. */
export type Actor = z.infer<typeof actorSchema>
