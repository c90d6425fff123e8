/** The worker thread that compresses the second half of a large snapshot. */

import { translateError } from '#node/core/sqlite/connection.ts'
import { serve } from '#util/thread.ts'
import { compressPart, type Part } from './compression.ts'

await serve(async (part: Part) => {
  try {
    await compressPart(part)
    return null
  } catch (error) {
    throw translateError(part.to, error)
  }
})
