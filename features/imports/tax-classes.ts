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

/** Returns the change to import, and the warnings about its tax classes. */
type TaxClassRule = (change: MergeChange) => { change: MergeChange; warnings: Message[] }

function listRatedClasses({ quotes }: AppContext['node']): (string | null)[] {
  const lines = quotes.taxRules().postalRates.split('\n')
  return [...quotes.taxClasses(), ...new Set(lines.map((line) => readPostalKind(line).taxClass))]
}

/**
 * Returns the rule for the changes of one import. If the shop charges tax, and a change has a taxed variant
 * whose class has no rate, a new product becomes a draft. An existing product that is not on sale keeps its
 * status, so that importing the file twice doesn't publish it. A product that is on sale stays so.
 */
export function createTaxClassRule({ node }: AppContext): TaxClassRule {
  const isTaxed = chargesTax(node.quotes.checkoutSettings)
  let rated: (string | null)[] | undefined
  return (change) => {
    const { handle, previousHandle = handle, fields } = change
    const unrated = (fields.variants ?? []).filter(
      ({ taxClass }) => taxClass && findTaxClass((rated ??= listRatedClasses(node)), taxClass) === undefined,
    )
    if (unrated.length === 0) return { change, warnings: [] }
    const before = node.catalog.productStatus(previousHandle) ?? node.catalog.productStatus(handle)
    const publishes = before !== 'active' && (fields.status ?? before ?? 'active') === 'active'
    const isHeld = isTaxed && publishes && unrated.some(({ taxable }) => taxable !== false)
    const names = [...new Set(unrated.map(({ taxClass }) => quote(taxClass!)))]
    return {
      change: isHeld ? { ...change, fields: { ...fields, status: before ?? 'draft' } } : change,
      warnings: names.map((name) => withValues(isHeld ? draftWarning : keptWarning, { name })),
    }
  }
}
