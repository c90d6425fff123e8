/** Follows a changed handle in the log entry that changes it: the old URL gets a redirect. */

import type { Command, Observer } from '../../core/log/commands.ts'
import type { LogIndex } from '../../util/ids.ts'
import type { CatalogChangeResult } from '../catalog/product.ts'
import { writeRecords, type RecordsWrite } from '../records/commands.ts'
import { keepProductId } from '../records/product-ids.ts'
import { toCanonicalPath } from './redirect.ts'
import type { RedirectRows } from './redirects-table.ts'

type Rename = RecordsWrite['renames'][number]

function redirect({ redirects }: RedirectRows, { prefix, from, to }: Rename, index: LogIndex): void {
  const toPath = (handle: string): string => `${prefix}/${encodeURIComponent(handle.toWellFormed())}`
  // A handle that is changed back would otherwise close a loop.
  redirects.set(toCanonicalPath(toPath(to)), null, index)
  redirects.set(toCanonicalPath(toPath(from)), toPath(to), index)
}

/** Observes the commands that can change a handle. A product also keeps the id by which records name it. */
export function observeRenames(rows: RedirectRows, { body }: Command): ReturnType<Observer<RedirectRows>> {
  if (body.kind === writeRecords.kind)
    return (_result, index) => {
      for (const rename of (body as typeof body & RecordsWrite).renames) redirect(rows, rename, index)
    }
  if (body.kind !== 'catalog.write' && body.kind !== 'stock.import') return null
  return (result, index) => {
    for (const { previousHandle: from, handle: to } of (result as CatalogChangeResult).outcomes) {
      if (from === undefined) continue
      redirect(rows, { prefix: '/products', from, to }, index)
      keepProductId(rows.records, from, to, index)
    }
  }
}
