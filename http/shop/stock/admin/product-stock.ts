/**
 * The stock section of the product form. It uses the same rows as the stock page. A quantity is saved only if
 * it is still the one that staff saw (compare-and-set), so a sale made in the meantime is never overwritten.
 */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { describeError } from '#http/core/ui/admin-components.ts'
import { emptyState } from '#http/core/ui/admin-lists.ts'
import { paragraph, smallText, textLink } from '#http/core/ui/components.ts'
import { anchoredSection, type FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { productSections } from '#http/shop/catalog/slots.ts'
import { listVariants, readLevels, readConflicts } from '#http/shop/stock/actions.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { singleVariantTitle } from '#node/shop/catalog/variant.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { checkRows, readRows, stockTable, toRow, type StockRow, withConflicts } from './rows.ts'
import { stockHref, timeoutMs } from './summaries.ts'

const variantsShown = 25
/**
 * A prefix for the names of the stock inputs, because the product form has its own inputs named `quantity`.
 */
const prefix = 'stock_'

function mayEdit({ staff }: AdminVisit): boolean {
  return hasPermission(staff, 'catalog:write') && hasPermission(staff, 'stock:write')
}

/**
 * Returns the stock rows of a submitted product form with their errors, and the changes that they ask for.
 * @throws `invalid-request`
 */
function readProductStock(visit: AdminVisit, form: FormValues) {
  const own = Object.entries(mayEdit(visit) ? form : {}).filter(([name]) => name.startsWith(prefix))
  const inputs = Object.fromEntries(own.map(([name, value]) => [name.slice(prefix.length), value]))
  return checkRows(readRows(visit.shop, inputs).rows, visit.shop.i18n.locale)
}

/**
 * Renders the stock section for up to `variantsShown` variants of a product. If a submitted form is shown
 * again, `typed` has its rows, which are rendered instead of the current stock.
 */
async function productStock(visit: AdminVisit, product: Product, typed: readonly StockRow[]): Promise<Html> {
  const { handle, variants } = product
  const load = () =>
    bestEffort(readLevels(visit.shop, listVariants(product).slice(0, variantsShown)), timeoutMs)
  const rows = typed.length > 0 ? typed : (await load())?.map(toRow)
  const name = ({ item }: StockRow): string => {
    const title = variants.find((variant) => variant.id === item.variant)?.title ?? ''
    return title === '' || title === singleVariantTitle ? product.title : title
  }
  const rest = variants.length - (rows?.length ?? variants.length)
  const levels =
    rows === undefined
      ? emptyState(t('Stock is temporarily unavailable.'))
      : stockTable(rows, { canWrite: mayEdit(visit), prefix, name })
  const restText = t('of these and {count, plural, one {# more variant} other {# more variants}}', {
    count: rest,
  })
  const note = html`${smallText(t('Quantities exclude units that are already ordered. Enter +5 or -2 to add or take off units.'), 'muted')}
  ${textLink(stockHref(handle), t('Manage stock'))} ${rest > 0 && smallText(restText)}`
  return anchoredSection('stock', t('Stock'), levels, paragraph(note))
}

/**
 * Adds the stock section to the product form. Submitting the same form twice saves its stock changes only
 * once.
 */
export const stockSection = productSections.fill({
  read(visit, form) {
    const { rows, changes, errorCount } = readProductStock(visit, form)
    let shownRows: readonly StockRow[] = rows
    const save = async () => {
      if (changes.length === 0) return null
      try {
        await visit.shop.node.stock.update(changes, computeCommandId('stock-form', [form['key'], changes]))
        // If the form is shown again, it has the new stock. Otherwise saving it would apply a `+5` twice.
        shownRows = []
        return null
      } catch (error) {
        rethrowUnexpected(error)
        const isConflict = error.code === 'precondition-failed'
        if (isConflict) shownRows = withConflicts(rows, readConflicts(error))
        if (error.code === 'outcome-unknown' && changes.some(({ delta }) => delta !== undefined))
          shownRows = []
        const reason = isConflict ? t('Orders also change stock.') : describeError(error)
        return { error, message: `${t('The product was saved, but not its stock.')} ${reason}` }
      }
    }
    return { errorCount, save, render: (product) => productStock(visit, product, shownRows) }
  },
})
