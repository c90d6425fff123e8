/** Keeps an import from putting a product on sale that may travel where its shipping class must not. */

import type { AppContext } from '#http/core/context.ts'
import { quote } from '#http/core/csv/cells.ts'
import type { ShippingClass, ShippingClasses } from '#node/shop/quotes/shipping-classes.ts'
import { withValues } from '#util/message.ts'
import { holdBack, type ChangeRule } from './tax-classes.ts'

const keptWarning = 'The shop has no shipping class {name}, so its variants keep the class that they have.'
const draftWarning =
  'The shop has no shipping class {name}, so its products are not put on sale. Add the class under Settings → Shipping, import the file again, and then publish them.'

/** Returns the class that has this id or this name in any case, as a file may spell it. */
function findShippingClass({ classes }: ShippingClasses, typed: string): ShippingClass | undefined {
  const wanted = typed.trim().toLowerCase()
  return classes.find(({ id }) => id === wanted) ?? classes.find(({ name }) => name.toLowerCase() === wanted)
}

/**
 * Returns the rule that replaces the classes of a change, which a file may spell as ids or as names, with their
 * ids. An unknown class is left out. If the shop has a class, it also keeps the product from being published.
 */
export function createShippingClassRule({ node }: AppContext): ChangeRule {
  const classes = node.shippingClasses.all
  return (change) => {
    if (!change.fields.variants?.some(({ shippingClass }) => shippingClass)) return { change, warnings: [] }
    const unknown = new Set<string>()
    const variants = change.fields.variants.map((variant) => {
      const { shippingClass: typed, ...rest } = variant
      if (!typed) return variant
      const known = findShippingClass(classes, typed)
      if (known === undefined) unknown.add(quote(typed))
      return known ? { ...rest, shippingClass: known.id } : rest
    })
    const resolved = { ...change, fields: { ...change.fields, variants } }
    const held = unknown.size > 0 && classes.classes.length > 0 ? holdBack(node, resolved) : null
    return {
      change: held ?? resolved,
      warnings: [...unknown].map((name) => withValues(held ? draftWarning : keptWarning, { name })),
    }
  }
}
