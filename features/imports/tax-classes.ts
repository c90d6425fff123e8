/** Keeps an import from putting a product on sale at a tax rate that nobody has chosen for it. */

import type { AppContext } from '#http/core/context.ts'
import { quote } from '#http/core/csv/cells.ts'
import { chargesTax } from '#node/shop/quotes/checkout-settings.ts'
import { readPostalKind } from '#node/shop/quotes/postal-rates.ts'
import { findTaxClass } from '#node/shop/quotes/tax-rate.ts'
import { withValues, type Message } from '#util/message.ts'
import type { MergeChange } from './stock.ts'

const keptWarning =
  'The tax class {name} was kept. The standard rate applies until a tax rate has this class.'
const draftWarning =
  'No tax rate has the class {name}, so its products are not put on sale. Add the rate under Settings → Tax, and then publish them.'

/** Returns the change to import, and the warnings about it. */
export type ChangeRule = (change: MergeChange) => { change: MergeChange; warnings: Message[] }

/** Returns a change that does not put its product on sale, or null if the change would not do so anyway. */
export function holdBack({ catalog }: AppContext['node'], change: MergeChange): MergeChange | null {
  const { handle, previousHandle = handle, fields } = change
  const before = catalog.productStatus(previousHandle) ?? catalog.productStatus(handle)
  const publishes = before !== 'active' && (fields.status ?? before ?? 'active') === 'active'
  return publishes ? { ...change, fields: { ...fields, status: before ?? 'draft' } } : null
}

function listRatedClasses({ quotes }: AppContext['node']): (string | null)[] {
  const lines = quotes.taxRules().postalRates.split('\n')
  return [...quotes.taxClasses(), ...new Set(lines.map((line) => readPostalKind(line).taxClass))]
}

/**
 * Returns the rule for the changes of one import. If the shop charges tax, and a change has a taxed variant
 * whose class has no rate, a new product becomes a draft. An existing product that is not on sale keeps its
 * status, so that importing the file twice doesn't publish it. A product that is on sale stays so.
 */
export function createTaxClassRule({ node }: AppContext): ChangeRule {
  const isTaxed = chargesTax(node.quotes.checkoutSettings)
  let rated: (string | null)[] | undefined
  return (change) => {
    const unrated = (change.fields.variants ?? []).filter(
      ({ taxClass }) => taxClass && findTaxClass((rated ??= listRatedClasses(node)), taxClass) === undefined,
    )
    if (unrated.length === 0) return { change, warnings: [] }
    const held = isTaxed && unrated.some(({ taxable }) => taxable !== false) ? holdBack(node, change) : null
    const names = [...new Set(unrated.map(({ taxClass }) => quote(taxClass!)))]
    return {
      change: held ?? change,
      warnings: names.map((name) => withValues(held ? draftWarning : keptWarning, { name })),
    }
  }
}
