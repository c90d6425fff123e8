import type { Command, Observer } from '#node/core/log/commands.ts'
import type { LogIndex } from '#util/ids.ts'
import type { CatalogChangeResult } from './product.ts'

/**
 * Lets a module react when a product's handle changes. Call it in the module's `observe` hook and return its
 * result. If the command succeeds, `onRename` is called for each changed handle, within the same log entry.
 */
export function observeProductRenames(
  { body }: Command,
  onRename: (from: string, to: string, index: LogIndex) => void,
): ReturnType<Observer<unknown>> {
  if (body.kind !== 'catalog.write' && body.kind !== 'stock.import') return null
  return (result, index) => {
    for (const { previousHandle, handle } of (result as CatalogChangeResult).outcomes)
      if (previousHandle !== undefined) onRename(previousHandle, handle, index)
  }
}
