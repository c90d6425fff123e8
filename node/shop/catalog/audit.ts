import { describeBatch, type Audited } from '#util/audit.ts'
import type { CatalogRows } from './rows.ts'

/**
 * If a command creates more products than this, the audit log gets one entry for an import instead of one per
 * product.
 */
const createdListedMax = 10

/**
 * Call this before a command is applied. The returned function then gives the audit log entries for the
 * products that the command changed.
 */
export function watchProducts({ history }: CatalogRows): () => Audited[] {
  const listAppended = history.watch()
  return () => {
    const entries = listAppended().map(({ handle, change, fields }): Audited => ({
      action: `product.${change}`,
      subject: handle,
      changes: fields,
    }))
    const created = entries.filter(({ action }) => action === 'product.created')
    if (created.length <= createdListedMax) return entries
    return [
      ...entries.filter((entry) => !created.includes(entry)),
      ...describeBatch('product.imported', 'products', created.length),
    ]
  }
}
