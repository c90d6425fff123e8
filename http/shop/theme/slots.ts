/** The slots (extension points) through which other features add to the theme's archive. */

import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { defineSlot } from '#http/core/slots.ts'

/** A slot for reading and writing the archive's file `snippets.json`. Only the first contribution is used. */
export const archivedSnippets = defineSlot<{
  /** Returns the content of the file, or null if the shop has no snippets. */
  readonly read: (shop: AppContext) => object | null
  /**
   * Validates the parsed file. Returns a function that stores its snippets, or null if they equal the shop's.
   * @throws `invalid-request`, which names `path`
   */
  readonly prepare: (visit: AdminVisit, value: unknown, path: string) => (() => Promise<unknown>) | null
}>()
