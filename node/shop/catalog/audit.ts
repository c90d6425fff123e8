import { describeBatch, type Audited } from '#util/audit.ts'
import type { CatalogRows } from './rows.ts'

/** A command that creates more products is recorded as one import. */
const createdListedMax = 10

/** Returns the function that describes the changes of products from now on, for the audit log. */
export function watchProducts({ history }: CatalogRows): () => Audited[] {
  const listAppended = history.watch()
  return () => {
    const entries = listAppended().map(({ handle, change, fields }): Audited => {
      return { action: `product.${change}`, subject: handle, changes: fields }
    })
    const created = entries.filter(({ action }) => action === 'product.created')
    if (created.length <= createdListedMax) return entries
    return [
      ...entries.filter((entry) => !created.includes(entry)),
      ...describeBatch('product.imported', 'products', created.length),
    ]
  }
}
