/**
 * The stock of stored variants in the product form. It uses the same rows as the stock page. A quantity is saved
 * only if it is still the one that staff saw (compare-and-set), so a sale made in the meantime is never overwritten.
 */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { describeError } from '#http/core/ui/admin-components.ts'
import { hidden, paragraph, smallText, textLink } from '#http/core/ui/components.ts'
import { field, inputTag, type FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { productStock, type StockInputs, type VariantStock } from '#http/shop/catalog/slots.ts'
import { listVariants, readLevels, readConflicts } from '#http/shop/stock/actions.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { canSell, countOnHand, stockChangesMax } from '#node/shop/stock/stock.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { VariantId } from '#util/ids.ts'
import {
  checkRows,
  formatSeen,
  isEdited,
  readRows,
  stockBadge,
  toRow,
  type StockRow,
  withConflicts,
} from './rows.ts'
import { historyHref } from './stocks.ts'
import { stockHref, timeoutMs } from './summaries.ts'

/**
 * A prefix for the names of the stock inputs, because the product form has its own inputs named `quantity`.
 */
const prefix = 'stock_'

function mayEdit({ staff }: AdminVisit): boolean {
  return hasPermission(staff, 'catalog:write') && hasPermission(staff, 'stock:write')
}

/**
 * Returns the edited stock rows of a submitted product form with their errors, and the changes that they ask for.
 * @throws `invalid-request`
 */
function readEdits(visit: AdminVisit, form: FormValues, variants: ReadonlySet<VariantId | null>) {
  const own = Object.entries(mayEdit(visit) ? form : {}).filter(([name]) => name.startsWith(prefix))
  const inputs = Object.fromEntries(own.map(([name, value]) => [name.slice(prefix.length), value]))
  const edited = readRows(visit.shop, inputs, variantsMax).rows.filter(
    (row) => variants.has(row.item.variant) && isEdited(row, row.item.level),
  )
  const { rows, changes } = checkRows(edited, visit.shop.i18n.locale)
  const error = t(
    'One save can change the stock of {max, number} variants. Undo this change, and make it afterward.',
    {
      max: stockChangesMax,
    },
  )
  return { rows: rows.map((row, at) => (at < stockChangesMax ? row : { ...row, error })), changes }
}

function toVariantStock(row: StockRow, at: number, canWrite: boolean): VariantStock {
  const { variant, level, committed } = row.item
  const name = `${prefix}quantity.${at}`
  const quantity = field(
    { typed: { [name]: row.quantity }, errors: row.error ? { [name]: row.error } : {} },
    {
      name,
      label: t('Quantity in stock'),
      isOptional: true,
      // It has no `inputmode`, because the number pad of an iPhone has no signs.
      lengthMax: 20,
      placeholder: t('Not tracked'),
      attributes: html`class="amount" ${!canWrite && 'disabled'}`,
    },
  )
  const box = (part: string, label: string, checked: boolean): Html =>
    html`<label class="check">
      ${inputTag({ type: 'checkbox', name: `${prefix}${part}.${at}`, value: 'on', checked, disabled: !canWrite })}
      <span>${label}</span>
    </label>`
  const onHand = countOnHand(row.item)
  const figures =
    onHand !== null &&
    html`<small class="subline">
      ${t('Committed')}: ${committed} · ${t('On hand')}: ${onHand} ·
      ${textLink(historyHref(variant), t('History'))}
    </small>`
  return {
    quantity: html`${hidden(formatSeen(row.item, at, prefix))}${quantity}`,
    settings: html`${box('tracked', t('Track quantity'), row.isTracked)}
    ${box('oversell', t('Sell when out of stock'), row.allowsOversell)} ${figures}`,
    hasSettings: row.allowsOversell,
    badge: stockBadge(level),
    isSoldOut: level !== null && !canSell(level),
  }
}

/** Renders an edited row whose variant is on another page of the form. */
function carry({ item, quantity, isTracked, allowsOversell }: StockRow, at: number): Html[] {
  return hidden({
    ...formatSeen(item, at, prefix),
    [`${prefix}quantity.${at}`]: quantity,
    [`${prefix}tracked.${at}`]: isTracked ? 'on' : '',
    [`${prefix}oversell.${at}`]: allowsOversell ? 'on' : '',
  })
}

/** Renders the current stock of the `shown` variants, except where staff have `edited` it. */
async function renderStock(
  visit: AdminVisit,
  product: Product,
  shown: ReadonlySet<VariantId | null>,
  edited: readonly StockRow[],
): Promise<StockInputs> {
  const items = listVariants(product).filter(({ variant }) => shown.has(variant))
  const current = await bestEffort(readLevels(visit.shop, items), timeoutMs)
  const byId = new Map([...(current ?? []).map(toRow), ...edited].map((row) => [row.item.variant, row]))
  const byVariant = new Map<VariantId, VariantStock>()
  const carried: Html[] = []
  for (const [at, row] of [...byId.values()].entries())
    if (shown.has(row.item.variant)) byVariant.set(row.item.variant, toVariantStock(row, at, mayEdit(visit)))
    else carried.push(...carry(row, at))
  const hint = current
    ? t('Quantities exclude units that are already ordered. Enter +5 or -2 to add or take off units.')
    : t('Stock is temporarily unavailable.')
  const link = textLink(stockHref(product.handle), t('Manage stock'))
  return { byVariant, footer: html`${carried}${paragraph(smallText([hint, ' ', link]), 'muted stock-hint')}` }
}

/**
 * Adds the stock to the product form. Submitting the same form twice saves its stock changes only once.
 */
export const stockInputs = productStock.fill({
  read(visit, form, variants) {
    const { node } = visit.shop
    const edits = readEdits(visit, form, variants)
    let rows: readonly StockRow[] = edits.rows
    const save = async () => {
      // Saving the product may have removed a variant.
      const changes = edits.changes.filter(({ variant }) => node.catalog.variant(variant) !== null)
      if (changes.length === 0) return null
      try {
        await node.stock.update(changes, computeCommandId('stock-form', [form['key'], changes]))
        return null
      } catch (error) {
        rethrowUnexpected(error)
        const isConflict = error.code === 'precondition-failed'
        if (isConflict) rows = withConflicts(rows, readConflicts(error))
        // Show the current stock then. Otherwise saving the form again could apply a `+5` twice.
        if (error.code === 'outcome-unknown' && changes.some(({ delta }) => delta !== undefined)) rows = []
        const reason = isConflict ? t('Orders also change stock.') : describeError(error)
        return { error, message: `${t('The product was saved, but not its stock.')} ${reason}` }
      }
    }
    return {
      listInvalid: () => rows.filter(({ error }) => error).map(({ item }) => item.variant),
      render: (product, shown) => renderStock(visit, product, shown, rows),
      save,
    }
  },
})
