/**
 * The rows of the stock form. Each row carries the stock that staff saw in a hidden field. That is used to
 * save only the rows that were edited, and only if their stock hasn't changed since (compare-and-set).
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { badge, hidden, smallText, textLink } from '#http/core/ui/components.ts'
import { inputTag, type FormValues, fieldError } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { readTypedUnits } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { readStockQuantity } from '#http/shop/catalog/admin/editor/patch.ts'
import { formatProductStatus } from '#http/shop/catalog/admin/status.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import {
  canSell,
  countOnHand,
  lowQuantityMax,
  type StockChange,
  type StockItem,
  type StockLevel,
  stockLevelSchema,
  stockQuantityMax,
  toStockItem,
} from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { variantIdSchema } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import { historyHref } from './stocks.ts'

/** The most rows on one page of the stock form. */
export const rowsMax = 100

/**
 * One row of the stock form. `item` is the variant with the stock that staff saw, and the other fields are
 * the values of the row's inputs.
 */
export type StockRow = {
  readonly item: StockItem
  readonly isTracked: boolean
  readonly quantity: string
  readonly allowsOversell: boolean
  readonly error?: string
}

/** Returns the row of a variant before any edit. */
export function toRow(item: StockItem): StockRow {
  const { level } = item
  return {
    item,
    isTracked: level !== null,
    quantity: String(level?.quantity ?? ''),
    allowsOversell: level?.allowsOversell ?? false,
  }
}

/**
 * Returns the rows of a submitted form, and how many of its edits concern variants that were deleted.
 * @throws `invalid-request`
 */
export function readRows(
  { node }: AppContext,
  form: FormValues,
  countMax = rowsMax,
): { rows: StockRow[]; deletedCount: number } {
  const rows: StockRow[] = []
  let deletedCount = 0
  for (let at = 0; at < countMax && `variant.${at}` in form; at += 1) {
    const id = variantIdSchema.safeParse(form[`variant.${at}`]).data
    const level = stockLevelSchema.nullable().safeParse(tryParseJson(form[`seen.${at}`] ?? '')).data
    if (id === undefined || level === undefined)
      throw invalidRequest(t('the form is incomplete; reload the page'))
    const quantity = readTrimmed(form, `quantity.${at}`)
    // If staff enter a quantity for an untracked variant, start tracking it, even if "Track" is not checked.
    const isTracked = `tracked.${at}` in form || (level === null && quantity !== '')
    const inputs = { isTracked, quantity, allowsOversell: `oversell.${at}` in form }
    const info = node.catalog.variant(id)
    const shown = form[`committed.${at}`]
    const committed = shown ? (readTypedUnits(shown, stockQuantityMax) ?? undefined) : undefined
    if (info !== null) rows.push({ item: { ...toStockItem(info, level), committed }, ...inputs })
    else if (isEdited(inputs, level)) deletedCount += 1
  }
  return { rows, deletedCount }
}

/** Returns whether a row's inputs differ from the stock that staff saw. */
export function isEdited(
  { isTracked, quantity, allowsOversell }: Omit<StockRow, 'item'>,
  seen: StockLevel | null,
): boolean {
  if (seen === null) return isTracked || allowsOversell
  return !isTracked || quantity !== String(seen.quantity) || allowsOversell !== seen.allowsOversell
}

/**
 * Returns what a row's quantity asks for, or an error message. A newly typed sign adds or takes off units, so
 * `-2` turns 17 into 15. A leading `=` sets the quantity, also a negative one.
 */
function readQuantityChange(
  { quantity: text, item }: StockRow,
  locale: string,
): Partial<StockChange> | string {
  const seen = item.level?.quantity ?? null
  // If staff left the quantity unchanged, don't send it, and only require that the variant is still tracked.
  // Orders placed in the meantime then cause no conflict.
  const unchanged = { mustBeTracked: true }
  if (seen !== null && text === String(seen)) return unchanged
  const read = readStockQuantity(text.replace(/^=/, ''), locale)
  if (typeof read === 'string') return read
  const { quantity, sign } = read
  if (seen === null || sign === '' || text.startsWith('='))
    return quantity === seen ? unchanged : { quantity, expectedQuantity: seen }
  // The field of an oversold variant already had a minus, so staff may have edited only its digits.
  if (seen < 0 && sign === '-')
    return t('Enter ={quantity} to set the stock to that number, or ={sum} to take off {count}.', {
      quantity: String(quantity),
      sum: String(seen + quantity),
      count: String(-quantity),
    })
  return { delta: quantity, mustBeTracked: true }
}

/** Returns the change that a row asks for, null if it was not edited, or an error message. */
function toChange(row: StockRow, locale: string): StockChange | string | null {
  const { isTracked, allowsOversell } = row
  const { variant, level: seen } = row.item
  if (!isEdited(row, seen)) return null
  if (!isTracked)
    return seen === null
      ? t('Enter a quantity. A variant that is not tracked always sells.')
      : { variant, isTracked }
  const change = readQuantityChange(row, locale)
  if (typeof change === 'string') return change
  return {
    variant,
    ...change,
    ...(allowsOversell !== seen?.allowsOversell && { allowsOversell }),
  }
}

/**
 * Validates the rows of a stock form. Returns the rows with an `error` on each invalid one, the number of
 * errors, and the stock changes that the valid, edited rows ask for.
 */
export function checkRows(given: readonly StockRow[], locale: string) {
  const changes: StockChange[] = []
  const rows = given.map((row): StockRow => {
    const change = toChange(row, locale)
    if (typeof change === 'string') return { ...row, error: change }
    if (change) changes.push(change)
    return row
  })
  return { rows, errorCount: rows.filter(({ error }) => error).length, changes }
}

/**
 * Returns the row with an error which says that its stock has changed to `quantity` since staff loaded the
 * form. The row then expects `quantity`, so that saving again succeeds and overwrites it.
 */
function withConflict(row: StockRow, quantity: number | null): StockRow {
  const seen = row.item.level
  const level = quantity === null ? null : { quantity, allowsOversell: seen?.allowsOversell ?? false }
  const change =
    quantity === null
      ? t('Tracking was turned off.')
      : seen === null
        ? t('The quantity changed to {quantity}.', { quantity })
        : t('The quantity changed from {seen} to {quantity}.', {
            seen: seen.quantity,
            quantity,
          })
  return {
    ...row,
    // An order may have caused the conflict, so the committed units that staff saw may be wrong too.
    item: { ...row.item, level, committed: undefined },
    error: `${change} ${t('Check your number, and save again.')}`,
  }
}

/**
 * Marks the rows whose stock has changed since staff loaded the form. `quantities` has the current quantity
 * of each such variant.
 */
export function withConflicts(
  rows: readonly StockRow[],
  quantities: ReadonlyMap<VariantId, number | null>,
): StockRow[] {
  return rows.map((row) => {
    const quantity = quantities.get(row.item.variant)
    return quantity === undefined ? row : withConflict(row, quantity)
  })
}

/** Renders a badge for stock that needs attention, or nothing. */
export function stockBadge(level: StockLevel | null): Html | '' {
  if (level === null || level.quantity > lowQuantityMax) return ''
  if (!canSell(level)) return badge(t('Sold out'), 'sold-out')
  return badge(level.quantity < 0 ? t('Oversold') : t('Low'), 'low')
}

type TableOptions = {
  readonly canWrite: boolean
  /** A store has only quantities. Tracking and overselling are set in the main stock. */
  readonly store?: StoreId | undefined
}

/** Returns the values of the hidden inputs with which a row remembers the stock that staff saw. */
export function formatSeen({ variant, level, committed }: StockItem, at: number, prefix = '') {
  return {
    [`${prefix}variant.${at}`]: variant,
    [`${prefix}seen.${at}`]: JSON.stringify(level),
    [`${prefix}committed.${at}`]: level === null ? undefined : committed?.toString(),
  }
}

function rowHtml(row: StockRow, at: number, hasFocus: boolean, options: TableOptions): Html {
  const { canWrite, store } = options
  const { variant, level, committed, sku, handle, title, status } = row.item
  const identify = (name: string, label: string) => ({
    name: `${name}.${at}`,
    'aria-label': `${label}: ${title}`,
    disabled: !canWrite,
  })
  const checkbox = (name: string, label: string, isChecked: boolean): Html =>
    html`<label class="inline"
      >${inputTag({ type: 'checkbox', ...identify(name, label), value: 'on', checked: isChecked })}<span
        aria-hidden="true"
        >${label}</span
      ></label
    >`
  const quantity = inputTag({
    ...identify('quantity', t('Quantity')),
    value: row.quantity,
    // It has no `inputmode`, because the number pad of an iPhone has no signs.
    maxlength: 20,
    placeholder: t('Not tracked'),
    ...(row.error && { 'aria-invalid': 'true', 'aria-describedby': `error-${at}` }),
    autofocus: hasFocus,
    readonly: store !== undefined && level === null,
  })
  const figure = (label: string, value: Html | number | undefined): Html =>
    html`<td class="stock-number" data-label="${label}">${value}</td>`
  const onHand = countOnHand(row.item)
  const settings =
    store === undefined
      ? html`<td>${checkbox('tracked', t('stock|Track'), row.isTracked)}</td>
          <td>${checkbox('oversell', t('Sell when out of stock'), row.allowsOversell)}</td>`
      : ''
  const kept = store !== undefined && {
    [`tracked.${at}`]: row.isTracked ? 'on' : '',
    [`oversell.${at}`]: row.allowsOversell ? 'on' : '',
  }
  return html`<tr>
    <th scope="row">
      ${productLink(handle, title)} ${status !== 'active' && badge(formatProductStatus(status))}
      ${stockBadge(level)} ${smallText(sku)} ${fieldError(`error-${at}`, row.error)}
    </th>
    <td>${hidden({ ...formatSeen(row.item, at), ...kept })} ${quantity}</td>
    ${figure(t('Committed'), committed)}
    ${figure(t('On hand'), onHand === null ? undefined : html`${onHand} ${smallText(textLink(historyHref(variant), t('History')))}`)}
    ${settings}
  </tr>`
}

/** Renders the rows as a table of inputs. The first with an error gets the focus. */
export function stockTable(rows: readonly StockRow[], options: TableOptions): Html {
  const firstError = rows.findIndex(({ error }) => error !== undefined)
  const settings = options.store === undefined ? [t('stock|Track'), t('Sell when out of stock')] : []
  const heads = [t('Variant'), t('Quantity'), t('Committed'), t('On hand'), ...settings]
  return html`<table class="list stock">
    <thead>
      <tr>
        ${heads.map((head) => html`<th scope="col">${head}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows.map((row, at) => rowHtml(row, at, at === firstError, options))}
    </tbody>
  </table>`
}
