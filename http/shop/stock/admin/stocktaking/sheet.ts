/**
 * The export of a stock, which is also the sheet for counting it. Each row has a note such as "was 5 at TIME". A row
 * applies only while that many are on hand, and the time is the count's reference, so the sheet applies once.
 */

import type { AppContext } from '#http/core/context.ts'
import { formatHeader, formatRows, type Cell, type Columns } from '#http/core/csv/report.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { formatPages } from '#http/core/routes/responses.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { readStore } from '#http/shop/stock/admin/stocks.ts'
import { countOnHand, stockChangesMax, type StockItem } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'

/** The titles of the sheet's columns. Programs and imports know them, so they are not translated. */
export const sheetTitles = {
  title: 'Title',
  sku: 'SKU',
  barcode: 'Barcode',
  counted: 'Counted',
  available: 'Available',
  committed: 'Committed',
  onHand: 'On Hand',
  note: 'On Hand At Export',
  variant: 'Variant ID',
  advice: 'What To Count',
} as const

/** What a note says. A plain number has neither a stock nor a time. */
type Note = {
  readonly onHand: number
  readonly store?: StoreId | undefined
  readonly time?: string | undefined
}

/** Reads a cell of `On Hand At Export`. Returns undefined for any other text. */
export function parseNote(text: string): Note | undefined {
  const pattern = /^(?:was )?(-?\d{1,15})(?:(?: in ([a-z\d-]+))? at ([\dT:.-]{23}Z))?$/
  const [, onHand, store, time] = pattern.exec(text) ?? []
  return onHand === undefined ? undefined : { onHand: Number(onHand), store, time }
}

/** Returns the rule for what belongs in a count. */
export function describeWhatToCount(): string {
  return t(
    'Count all that is here, also units that are sold, in an open parcel, or on their way to a pickup. Leave out what has shipped, and pickups that are ready.',
  )
}

/**
 * Returns a page of the tracked variants of a stock.
 * @throws `no-primary`
 */
export async function readTracked({ node }: AppContext, store: StoreId | undefined, after = '') {
  const items = await node.stock.listTracked('tracked', after, stockChangesMax, { store })
  return { items, next: items.length < stockChangesMax ? null : items.at(-1)!.variant }
}

/** Escapes a code so that a spreadsheet program neither rounds it nor drops its zeros. */
function toCodeCell(code: string | null | undefined): Cell {
  return code && /^(?:0\d+|\d{12,})$/.test(code) ? { code: `="${code}"` } : code
}

function toNumberCell(number: number | null | undefined): Cell {
  return { value: String(number ?? '') }
}

function listColumns({ node }: AppContext, origin: string, first: StockItem | undefined): Columns<StockItem> {
  const advice = describeWhatToCount()
  return {
    [sheetTitles.title]: ({ title }) => title,
    [sheetTitles.sku]: ({ sku }) => toCodeCell(sku),
    [sheetTitles.barcode]: ({ variant }) =>
      toCodeCell(node.catalog.lines.listSiblings(variant).find(({ id }) => id === variant)?.barcode),
    [sheetTitles.counted]: () => '',
    [sheetTitles.available]: ({ level }) => toNumberCell(level?.quantity),
    [sheetTitles.committed]: ({ committed }) => toNumberCell(committed),
    [sheetTitles.onHand]: (item) => toNumberCell(countOnHand(item)),
    [sheetTitles.note]: (item) => (item.committed === undefined ? '' : `was ${countOnHand(item)} ${origin}`),
    [sheetTitles.variant]: ({ variant }) => variant,
    [sheetTitles.advice]: (item) => (item === first ? advice : ''),
  }
}

/** Streams the tracked variants of a stock as CSV. */
export async function exportSheet({ shop, context }: AdminVisit): Promise<Response> {
  const store = readStore(shop, context.req.query('store'))
  const mark = context.req.query('decimalMark') === 'comma' ? 'comma' : 'point'
  const origin = `${store === undefined ? '' : `in ${store} `}at ${new Date(shop.now()).toISOString()}`
  const first = await readTracked(shop, store)
  const columns = listColumns(shop, origin, first.items[0])
  const parts = formatPages(
    first,
    (after) => readTracked(shop, store, after),
    ({ variant }) => variant,
    (item) => formatRows(columns, [item], mark),
    formatHeader(columns, mark),
  )
  return shop.responses.file(context, store === undefined ? 'stock' : `stock-${store}`, 'csv', parts)
}
