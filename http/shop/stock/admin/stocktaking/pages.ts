/** The pages on which staff count a stock, receive a delivery or move goods, with scans or a file. See `scans.js`. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { openFields } from '#http/core/csv/small-table.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { hidden, introText, paragraph, submitButton, toolbar } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { field, pair, section, type Content, type FormValues } from '#http/core/ui/forms/fields.ts'
import { attempt, readFormWithFiles } from '#http/core/ui/forms/submission.ts'
import { tableFileTypes } from '#http/core/ui/forms/table-choices.ts'
import { tableUpload, uploadForm } from '#http/core/ui/forms/table-upload.ts'
import { linkTo, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { scanBar } from '#http/core/ui/scanner/scan-bar.ts'
import { loadCodes } from '#http/shop/catalog/codes.ts'
import { listStocks, readStore, stockPath, stockTabs } from '#http/shop/stock/admin/stocks.ts'
import { fullTitle } from '#node/shop/catalog/product.ts'
import { countOnHand, stockQuantityMax, stockReferenceLengthMax } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { listFileFields, readCodeList, readFile } from './file.ts'
import { confirmTask, previewView, readEntries } from './preview.ts'
import { describeWhatToCount, exportSheet } from './sheet.ts'
import { readTask, stocktakingLimits, taskHref, taskTitles, type TaskKind } from './tasks.ts'

const lookupPath = `${stockPath}/lookup`
const exportPath = `${stockPath}/export`

/** Renders the links that download a stock, in a sentence with the tags `csv` and `comma`. */
export function sheetLinks(store: StoreId | undefined) {
  const link = (decimalMark?: string) => linkTo(exportPath + toQueryString({ store, decimalMark }))
  return { csv: link(), comma: link('comma') }
}

function taskFields(shop: AppContext, kind: TaskKind, typed: FormValues): Content {
  if (kind === 'count') return [hidden({ store: typed['store'] }), introText(describeWhatToCount())]
  if (kind === 'receive') {
    const hint = t('Each number is booked once, so a delivery is never added twice.')
    const spec = {
      name: 'reference',
      label: t('Number of the delivery note'),
      lengthMax: stockReferenceLengthMax,
      hint,
    }
    return [hidden({ store: typed['store'] }), field({ typed }, spec)]
  }
  const choices = listStocks(shop).map(([id = '', name]) => [id, name] as const)
  const form = { typed: { store: choices[1]?.[0] ?? '', ...typed } }
  const select = (name: string, label: string) => field(form, { name, label, choices, isOptional: true })
  return pair(select('source', t('stock|From')), select('store', t('stock|To')))
}

/** Renders the list that the script fills, and the text field that takes the codes in a browser without scripts. */
function scansSection(kind: TaskKind, { store, codes = '' }: FormValues): Html {
  const messages = {
    accepted: '✓',
    unknown: t('is no SKU or barcode of your catalog. It was not counted.'),
    shared: t('is the code of several variants. It was not counted. Enter the SKU.'),
    untracked: t('is not tracked, so it was not counted.'),
    delayed: t('is saved on this device, and is checked once the shop responds. Don’t scan it again.'),
    pending: t('Some scans are not checked yet. Try again once the shop responds.'),
    failed: t('was not counted, because this browser can’t save it.'),
    note: t('is no item, so it is now the number of the delivery note.'),
    empty: t('Scan an item first.'),
  }
  const bar = scanBar({ message: t('Scan each unit, or scan one and enter the quantity.'), messages })
  const codesField = field(
    { typed: { codes } },
    { name: 'codes', label: t('Scan each unit, one code on each line'), rows: 8, isOptional: true },
  )
  const scope = kind === 'move' ? kind : `${kind}.${store ?? ''}`
  const lookup = lookupPath + toQueryString({ store: kind === 'count' ? store : undefined })
  return html`<div
    class="scans"
    data-scope="${scope}"
    data-lookup="${lookup}"
    data-discard="${t('Discard all scans?')}"
  >
    <div class="scan-bar with-script" hidden>${bar}</div>
    <div class="without-script">${codesField}</div>
    <input type="hidden" name="rows" /><input type="hidden" name="draft" />
    <ul class="scanned" aria-label="${t('Scanned items')}"></ul>
    <template>
      <li>
        <span><span class="title"></span><small></small></span>
        <input type="number" min="0" max="${stockQuantityMax}" required aria-label="${t('Quantity')}" />
        <button type="button" class="secondary outline" aria-label="${t('Remove')}">×</button>
      </li>
    </template>
    <div class="toolbar confirm">
      ${submitButton(t('Review'))}
      <button type="button" class="secondary outline discard" hidden>${t('Start over')}</button>
    </div>
  </div>`
}

function fileSection(kind: TaskKind, store: StoreId | undefined): Html {
  const sheet = tHtml(
    'Download the count sheet as <csv>CSV</csv> or <comma>CSV with semicolons</comma>, and fill in the column Counted. An empty cell changes nothing.',
    sheetLinks(store),
  )
  const button = html`<button class="secondary" formaction="${taskHref(kind)}/file">
    ${t('Review the file')}
  </button>`
  return section(t('Or use a file'), [
    kind === 'count' ? paragraph(sheet) : '',
    paragraph(t('A file of your own needs a column for the SKU or the barcode, and one for the quantity.')),
    html`<label
      >${t('CSV file or Excel workbook')} <input type="file" name="file" accept="${tableFileTypes}"
    /></label>`,
    toolbar(button),
  ])
}

function startView(shop: AppContext, kind: TaskKind, typed: FormValues, message: Content = ''): View {
  const store = readStore(shop, typed['store'])
  const title = t(taskTitles[kind])
  const content = [taskFields(shop, kind, typed), scansSection(kind, typed), fileSection(kind, store)]
  const body = html`${breadcrumb(stockPath + toQueryString({ store }), t('Stock'))} ${pageHead(title)}
    <div class="stocktaking">
      ${kind !== 'move' && stockTabs(shop, taskHref(kind), { store })} ${message}
      ${uploadForm(taskHref(kind), content)}
    </div>`
  return { title, body }
}

function showStart({ shop, context }: AdminVisit, kind: TaskKind): View | Response {
  if (kind === 'move' && listStocks(shop).length === 1) return seeOther(shop, stockPath)
  const store = context.req.query('store')
  return startView(shop, kind, store ? { store } : {})
}

async function previewScans({ shop, context }: AdminVisit, kind: TaskKind): Promise<View> {
  const { typed } = await readFormWithFiles(context)
  const preview = async () => {
    const task = readTask(shop, kind, typed)
    const reading = await readCodeList(shop, typed['codes'] ?? '')
    const entries = [...reading.entries, ...readEntries(typed['rows'] || undefined)]
    if (entries.length + reading.problems.length === 0) throw invalidRequest(t('Scan an item first.'))
    return await previewView(shop, task, { ...reading, entries })
  }
  return await attempt(preview, (message) => startView(shop, kind, typed, message))
}

/** Answers the script with the variant of a scanned code, and its units on hand. */
async function lookUp({ shop, context }: AdminVisit): Promise<Response> {
  const { code = '', other, store } = context.req.query()
  const { byCode } = await loadCodes(shop)
  // The variant may have just been created on another node.
  if (byCode(code).length === 0) await shop.node.catalog.catchUp()
  const current = await loadCodes(shop)
  const isOther = other !== undefined && current.byCode(code).length === 0
  const [info, second] = current.byCode(isOther ? other : code)
  if (info === undefined || second !== undefined)
    return shop.responses.json({ refusal: info ? 'shared' : 'unknown' })
  const [stock] = await shop.node.stock.getLevels([info.id], { store: readStore(shop, store) })
  const names = { variant: info.id, title: fullTitle(info), sku: info.sku, isOther }
  return shop.responses.json(
    stock!.level ? { ...names, onHand: countOnHand(stock!) } : { ...names, refusal: 'untracked' },
  )
}

function taskPages(kind: TaskKind) {
  const clerk = adminPage('stock:write')
  const path = taskHref(kind)
  const limits = { uploadSizeBytesMax: stocktakingLimits.sizeBytes }
  const fields = listFileFields(kind)
  const upload = tableUpload({
    sizeBytesMax: stocktakingLimits.sizeBytes,
    fields,
    kept: ['store', 'source', 'reference'],
    open: (bytes, choice) => openFields(bytes, fields, choice),
    async respond({ shop }, table, { typed, notices, choicesForm }) {
      // The scans are no part of a file, so the browser keeps them.
      const task = readTask(shop, kind, { ...typed, draft: '' })
      const { reading, ignored } = await readFile(shop, task, table)
      return await previewView(shop, task, reading, [
        notices(ignored),
        choicesForm(reading.isAmbiguous ?? reading.entries.length === 0),
      ])
    },
    fail: ({ shop }, message, typed) => startView(shop, kind, typed, message),
  })
  return [
    clerk.get(path, (visit) => showStart(visit, kind)),
    clerk.post(path, limits, (visit) => previewScans(visit, kind)),
    clerk.post(`${path}/file`, ...upload),
    clerk.post(`${path}/confirm`, limits, (visit) => confirmTask(visit, kind)),
  ]
}

/** The pages of counts, deliveries and moves, and the export of a stock. */
export const stocktakingPages = [
  ...(['count', 'receive', 'move'] as const).flatMap(taskPages),
  adminPage('stock:read').get(lookupPath, lookUp),
  adminPage('stock:read').get(exportPath, exportSheet),
]
