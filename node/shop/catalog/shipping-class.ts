/** The rules of a variant's shipping class. `node/shop/quotes/` has the classes themselves. */

import { withValues } from '#util/message.ts'
import type { ProductFields } from './product.ts'
import type { CatalogRows } from './rows.ts'
import type { Rejection } from './validation.ts'

/** The name of the `settings` row with the classes. Its dot keeps `records.write` from changing it. */
export const shippingClassesName = 'checkout.shipping-classes'

/** Refuses a product with a class that the shop lacks. A class that the product had before is not checked. */
export function checkShippingClasses(
  rows: CatalogRows,
  before: ProductFields | undefined,
  { variants }: ProductFields,
): Rejection | null {
  const added = new Set(variants.flatMap(({ shippingClass }) => shippingClass ?? []))
  if (added.size === 0) return null
  for (const { shippingClass = '' } of before?.variants ?? []) added.delete(shippingClass)
  if (added.size > 0 && !rows.supports({ level: 5 }))
    return { code: 'conflict', reason: 'shipping classes are not available until the upgrade is finalized' }
  const json = rows.settings.get(shippingClassesName)?.json ?? '{"classes":[]}'
  const { classes } = JSON.parse(json) as { classes: { id: string }[] }
  const [id] = added.difference(new Set(classes.map((one) => one.id)))
  if (id === undefined) return null
  return { code: 'conflict', reason: withValues('no shipping class has the id {id}', { id }) }
}
