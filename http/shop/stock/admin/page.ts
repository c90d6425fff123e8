/** The admin page on which staff find and edit stock. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import { hasRoute } from '#http/core/context.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery, computeCommandId } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead, searchInput, filterTabs, searchForm, emptyState } from '#http/core/ui/admin-lists.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import {
  actionBar,
  alert,
  buttonLink,
  hidden,
  nextPageLink,
  notice,
  outlineLink,
  smallText,
  submitButton,
  textLink,
  toolbar,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { listStock, stockQuery, readConflicts } from '#http/shop/stock/actions.ts'
import { lowQuantityMax } from '#node/shop/stock/stock.ts'
import { stocksLevel, type StoreId } from '#node/shop/stock/stores.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { scanToOpen } from './history.ts'
import { checkRows, readRows, rowsMax, stockTable, toRow, withConflicts, type StockRow } from './rows.ts'
import { listStocks, readStore, stockPath as path, stockTabs } from './stocks.ts'
import { sheetLinks } from './stocktaking/pages.ts'
import { taskHref } from './stocktaking/tasks.ts'

/** The script of the stock form. */
export const stockScript = defineAsset('admin-stock.js', import.meta.resolve('./stock.js'))

/**
 * Returns, for each tab of the stock list, its `state` filter, its label, and the text to show if the list is
 * empty.
 */
function listStates() {
  return [
    [undefined, t('All'), t('No variants found.')],
    ['tracked', t('stock|Tracked'), t('No tracked variants found. Enter a quantity to start tracking one.')],
    ['low', t('Low'), t('No variants with {count} or fewer found.', { count: lowQuantityMax })],
    ['sold-out', t('Sold out'), t('No sold-out variants found.')],
    ['untracked', t('Not tracked'), t('No untracked variants found.')],
  ] as const
}

function readQuery({ context }: AdminVisit) {
  return checkQuery({ ...nonEmptyQuery(context), limit: String(rowsMax) }, stockQuery)
}

/** Returns the URL of the current page of the list. */
function formatHref(visit: AdminVisit, saved?: number): string {
  const { q, handle, sku, store, state, cursor } = readQuery(visit)
  return path + toQueryString({ q, handle, sku, store, state, cursor, saved: saved?.toString() })
}

function formHtml(visit: AdminVisit, rows: readonly StockRow[], key: string): Html {
  const canWrite = hasPermission(visit.staff, 'stock:write')
  const actions = actionBar(
    submitButton(t('Save')),
    smallText(
      t('Quantities exclude units that are already ordered. Enter +5 or -2 to add or take off units.'),
      'muted',
    ),
  )
  return html`<form method="post" action="${formatHref(visit)}" class="stock-form" autocomplete="off">
    ${hidden({ key })} ${stockTable(rows, { canWrite, store: readQuery(visit).store })} ${canWrite && actions}
  </form>`
}

function taskLinks({ shop, staff }: AdminVisit, store: StoreId | undefined): Html | '' {
  if (!hasPermission(staff, 'stock:write')) return ''
  const tasks = shop.node.supports({ level: stocksLevel }) && [
    buttonLink(taskHref('count', store), t('verb|Count')),
    outlineLink(taskHref('receive', store), t('verb|Receive')),
    listStocks(shop).length > 1 ? outlineLink(taskHref('move', store), t('verb|Move')) : '',
  ]
  const canImport = hasRoute(shop, '/admin/import') && hasPermission(staff, 'catalog:write')
  return toolbar(tasks || '', canImport ? outlineLink('/admin/import', t('verb|Import')) : '')
}

type Content = {
  readonly rows: readonly StockRow[]
  readonly message: Html | ''
  readonly next?: string | null
  readonly key?: string | undefined
}

function stockView(visit: AdminVisit, { rows, message, next = null, key = randomUUID() }: Content): View {
  const { q, handle, sku, store, state, cursor } = readQuery(visit)
  const filter = { q, handle, sku, store, state }
  const product = handle && visit.shop.node.catalog.product(handle)
  const search = searchInput(q, {
    placeholder: t('Product, SKU or barcode'),
    label: t('Search variants'),
    lengthMax: 200,
  })
  const states = listStates()
  const emptyText = next === null ? states.find(([name]) => name === state)?.[2] : t('None found so far.')
  const body = html`${product && breadcrumb(productHref(product.handle), product.title)}
    ${pageHead(html`${t('Stock')} ${product && smallText(product.title)}`, taskLinks(visit, store))}
    ${scanToOpen()} ${message} ${stockTabs(visit.shop, path, filter)}
    ${filterTabs(t('Stock'), path, filter, 'state', states)}
    ${searchForm(path, t('Find variants'), [hidden({ state, store }), search])}
    ${rows.length === 0 ? emptyState(emptyText) : formHtml(visit, rows, key)}
    <p>
      ${nextPageLink(path, filter, next)}
      ${cursor !== undefined && textLink(path + toQueryString(filter), t('First page'))}
    </p>
    <p>
      ${tHtml('Export the stock as <csv>CSV</csv> or <comma>CSV with semicolons</comma>.', sheetLinks(store))}
    </p>`
  return { title: t('Stock'), body, scripts: [stockScript] }
}

async function showStock(visit: AdminVisit): Promise<View> {
  const { items, next } = await listStock(visit.shop, readQuery(visit))
  const saved = /^\d{1,4}$/.exec(visit.context.req.query('saved') ?? '')?.[0]
  const text =
    saved === '0'
      ? t('Nothing was changed.')
      : t('Saved the stock of {count, plural, one {# variant} other {# variants}}.', {
          count: Number(saved ?? 0),
        })
  return stockView(visit, { rows: items.map(toRow), next, message: saved ? notice(text) : '' })
}

async function saveStock(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const form = await readForm(context)
  const { rows, deletedCount } = readRows(shop, form)
  const refuse = (shown: readonly StockRow[], reason: string, status: number): View => ({
    ...stockView(visit, { rows: shown, message: alert(`${t('Not saved.')} ${reason}`) }),
    status,
  })
  const { rows: checked, errorCount, changes: edits } = checkRows(rows, shop.i18n.locale)
  const store = readStore(shop, readQuery(visit).store)
  const changes = edits.map((edit) => ({ ...edit, ...omitUndefined({ store }) }))
  if (errorCount > 0)
    return refuse(
      checked,
      t('Correct {count, plural, one {# error} other {# errors}} below.', { count: errorCount }),
      400,
    )
  if (deletedCount > 0)
    return refuse(
      rows,
      t('A variant that you edited was deleted. Save again to keep your other changes.'),
      409,
    )
  const done = seeOther(shop, formatHref(visit, changes.length))
  if (changes.length === 0) return done
  const { key } = form
  const id = key === undefined ? undefined : computeCommandId('stock-form', [key, changes])
  const update = () => shop.node.stock.update(changes, id).then(() => done)
  return await attempt(update, (message, error) => {
    // Render the form again with the same idempotency key. If the outcome was unknown, saving again then
    // takes effect only once.
    if (error.code !== 'precondition-failed') return stockView(visit, { rows, key, message })
    const quantities = readConflicts(error)
    const shown = withConflicts(rows, quantities)
    const conflict = t(
      'Someone else changed the stock of {count, plural, one {# variant} other {# variants}} while you were editing.',
      { count: quantities.size },
    )
    return refuse(shown, `${conflict} ${t('Orders also change stock.')}`, 412)
  })
}

/** The admin pages that list and save stock. */
export const stockPages = [
  adminPage('stock:read').get(path, showStock),
  adminPage('stock:write').post(path, { bodySizeBytesMax: largeJsonSizeBytesMax }, saveStock),
]
