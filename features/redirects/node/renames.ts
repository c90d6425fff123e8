/** Follows a changed handle in the log entry that changes it: the old URL gets a redirect. */

import type { Command, Observer } from '#node/core/log/commands.ts'
import { observeProductRenames } from '#node/shop/catalog/renames.ts'
import { writeRecords, type RecordsWrite } from '#node/shop/records/commands.ts'
import type { LogIndex } from '#util/ids.ts'
import { toCanonicalPath } from './redirect.ts'
import type { RedirectRows } from './redirects-table.ts'

type Rename = RecordsWrite['renames'][number]

function redirect({ redirects }: RedirectRows, { prefix, from, to }: Rename, index: LogIndex): void {
  const toPath = (handle: string): string => `${prefix}/${encodeURIComponent(handle.toWellFormed())}`
  // A handle that is changed back would otherwise close a loop.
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
