/**
 * Adds a redirect from the old URL when the handle of a product or another record changes. The redirect is
 * written in the same log entry as the rename.
 */

import type { Command, Observer } from '#node/core/log/commands.ts'
import { observeProductRenames } from '#node/shop/catalog/renames.ts'
import { writeRecords, type RecordsWrite } from '#node/shop/records/commands.ts'
import type { LogIndex } from '#util/ids.ts'
import { toCanonicalPath } from './redirect.ts'
import type { RedirectRows } from './redirects-table.ts'

type Rename = RecordsWrite['renames'][number]

function redirect({ redirects }: RedirectRows, { prefix, from, to }: Rename, index: LogIndex): void {
  const toPath = (handle: string): string => `${prefix}/${encodeURIComponent(handle.toWellFormed())}`
  // Delete any redirect from the new URL. Otherwise renaming A to B and back to A would leave the loop A → B
  // → A.
  redirects.set(toCanonicalPath(toPath(to)), null, index)
  redirects.set(toCanonicalPath(toPath(from)), toPath(to), index)
}

/** Observes the commands that can change a handle. */
export function observeRenames(rows: RedirectRows, command: Command): ReturnType<Observer<RedirectRows>> {
  const { body } = command
  if (body.kind === writeRecords.kind)
    return (_result, index) => {
      for (const rename of (body as typeof body & RecordsWrite).renames) redirect(rows, rename, index)
    }
  return observeProductRenames(command, (from, to, index) =>
    redirect(rows, { prefix: '/products', from, to }, index),
  )
}
