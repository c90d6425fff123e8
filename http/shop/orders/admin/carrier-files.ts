/**
 * The pages that export shipping addresses as a CSV file for a carrier, and import the carrier's file of
 * tracking numbers.
 */

import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import type { Table } from '#http/core/csv/open.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, checkForm, checkQuery, parseJson } from '#http/core/routes/input.ts'
import { bestEffort, readForm } from '#http/core/routes/page.ts'
import { flagSchema } from '#http/core/routes/request-schemas.ts'
import {
  toolbar,
  alert,
  hidden,
  itemList,
  paragraph,
  smallText,
  submitButton,
  table,
  textLink,
  withDetail,
  postForm,
  valueButton,
} from '#http/core/ui/components.ts'
import { pair, type Content, flagBox, section, toChecked } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import {
  tableFileInput,
  type TablePreview,
  tableUpload,
  uploadForm,
} from '#http/core/ui/forms/table-upload.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { reportQuery } from '#http/shop/orders/schemas.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { exportAddresses, lacksHouseNumber, needsLabel } from '#http/shop/orders/shipping/address-file.ts'
import { needsCustoms } from '#http/shop/orders/shipping/customs.ts'
import { readOrdersToShip } from '#http/shop/orders/shipping/ready.ts'
import {
  importTracking,
  openTrackingFile,
  readTrackingRows,
  trackingFileFields,
  trackingFileLimits,
  trackingOutcomes,
  trackingRowSchema,
  type TrackingResult,
} from '#http/shop/orders/shipping/tracking-file.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  formatCustomer,
  formatOrderNumber,
  orderLink,
  ordersSubpage,
  statusBadge,
  updatedNotice,
} from './components.ts'
import { customsNotice } from './customs-notice.ts'
import { selectionLimits, selectionPage } from './selection.ts'
import { carrierField, carrierList } from './ship.ts'

/** The path of the page with both the address export and the tracking number import. */
export const carrierPath = '/admin/orders/carrier'
const addressesPath = '/admin/orders/addresses'
const markQuery = reportQuery.pick({ decimalMark: true }).extend({ customs: flagSchema.optional() })

/** Renders the download's form. It preselects the customs data if one of the `orders` needs them. */
function downloadForm(
  shop: AppContext,
  orders: readonly OrderRecord[],
  method: 'get' | 'post',
  fields: Content = '',
): Html {
  const customs = t('With customs data: a row for each item of a parcel that needs them')
  const isNeeded = orders.some((order) => needsLabel(shop, order) && needsCustoms(shop, order))
  const buttons = toolbar(
    valueButton('decimalMark', 'point', t('Download CSV')),
    valueButton('decimalMark', 'comma', t('With semicolons and decimal commas'), 'secondary'),
  )
  return html`<form method="${method}" action="${addressesPath}">
    ${fields} ${flagBox('customs', customs, isNeeded)} ${buttons}
  </form>`
}

/**
 * Renders a warning that lists the orders whose house number could not be identified, and is therefore empty
 * in the exported file.
 */
function houseNumberNotice(shop: AppContext, orders: readonly OrderRecord[]): Html | '' {
  const unsure = orders.filter((order) => needsLabel(shop, order) && lacksHouseNumber(order))
  if (unsure.length === 0) return ''
  const items = unsure.map((order) => html`${orderLink(order)}: ${order.contact?.address}`)
  return html`<div class="notice warning">
    ${paragraph(t('These addresses have no clear house number, so the file leaves it empty:'))}
    ${itemList(items, 'plain-list')}
  </div>`
}

async function carrierView(shop: AppContext, message: Content = '', carrier = ''): Promise<View> {
  const { items: toShip = [], next = null } = (await bestEffort(readOrdersToShip(shop))) ?? {}
  const unchecked =
    next === null
      ? ''
      : paragraph(t('Only the oldest orders were checked. For the others, see the file’s column Warning.'))
  const hasLeftLabel = t(
    'These parcels have left. Also record those of orders that are unpaid, on hold or canceled.',
  )
  const form = uploadForm(
    carrierPath,
    html`${pair(tableFileInput(), carrierField(carrier), carrierList())} ${flagBox('hasLeft', hasLeftLabel)}
    ${paragraph(submitButton(t('Show preview')))}`,
  )
  return ordersSubpage(
    t('Carrier files'),
    message,
    section(
      t('1. Send addresses to your carrier'),
      [
        houseNumberNotice(shop, toShip),
        customsNotice(shop, toShip),
        unchecked,
        downloadForm(shop, toShip, 'get'),
      ],
      t(
        'The file has one row for each order to ship, with its address, its weight and the amount to collect. The order number is the reference.',
      ),
    ),
    section(
      t('2. Import tracking numbers'),
      form,
      t(
        'The file needs a column for the order number or reference, and one for the tracking number. Nothing ships before you confirm the preview.',
      ),
    ),
  )
}

const isChange = ({ outcome }: TrackingResult): boolean => ['shipped', 'recorded', 'added'].includes(outcome)

function resultsTable(shop: AppContext, results: readonly TrackingResult[], isDone: boolean): Html {
  const rows = results.map((result) => {
    const { line, reference, tracking, carrier, order, outcome } = result
    const done = outcome === 'added' ? t('Tracking number added') : t('Shipped')
    const text = isDone && isChange(result) ? done : t(trackingOutcomes[outcome])
    const showsStatus = outcome === 'not-ready' || (outcome === 'recorded' && !isDone)
    return [
      line,
      order ? withDetail(orderLink(order), formatCustomer(order)) : reference,
      html`<span class="breakable">${tracking}</span>${smallText(carrier)}`,
      html`<span class="${isChange(result) || outcome === 'unchanged' ? '' : 'error'}">${text}</span>
        ${order !== null && showsStatus && statusBadge(shop, order)}`,
    ]
  })
  return table('list tracking-results', [t('file|Line'), t('Order'), t('Tracking number'), t('Result')], rows)
}

function summarize(results: readonly TrackingResult[]) {
  const count = new Set(results.filter(isChange).map(({ order }) => order?.id)).size
  const errors = results.filter((result) => !isChange(result) && result.outcome !== 'unchanged').length
  const warning = t(
    '{errors, plural, one {# row has an error, and is} other {# rows have errors, and are}} skipped.',
    { errors },
  )
  return { count, warning: alert(errors === 0 ? null : warning) }
}

async function previewView({ shop, staff }: AdminVisit, file: Table, preview: TablePreview): Promise<View> {
  const { typed } = preview
  const { rows, ignored } = await readTrackingRows(file, readTrimmed(typed, 'carrier'))
  const hasLeft = typed['hasLeft'] === 'true'
  const results = await importTracking(shop, rows, { by: staff.name, isDryRun: true, hasLeft })
  const { count, warning } = summarize(results)
  const revisions = results
    .filter(isChange)
    .map(({ order }) => [`revision.${order!.id}`, formatRevision(shop, order!)])
  const explanation = t(
    'Each order ships with all that is left of it, and its customer gets an email. The emails can’t be taken back.',
  )
  const form = postForm(
    `${carrierPath}/confirm`,
    html`${hidden({ rows: JSON.stringify(rows), hasLeft: String(hasLeft), ...Object.fromEntries(revisions) })}
    ${paragraph(explanation)}
    ${paragraph(submitButton(t('{count, plural, one {Update # order} other {Update # orders}}', { count })))}`,
    'tracking-import',
  )
  const lacksCarrier = rows.some((row) => row.carrier + row.url === '')
  return ordersSubpage(
    t('Preview of tracking numbers'),
    warning,
    preview.notices(ignored),
    count === 0 ? paragraph(t('This file changes no order.')) : form,
    preview.choicesForm(count === 0 || lacksCarrier),
    resultsTable(shop, results, false),
  )
}

const rowsSchema = z.array(trackingRowSchema).max(trackingFileLimits.rows)

async function confirm({ shop, context, staff }: AdminVisit): Promise<View> {
  const form = await readForm(context)
  const rows = check(rowsSchema, parseJson(form['rows'] ?? '', 'form: rows'), 'form: rows')
  const results = await importTracking(shop, rows, {
    by: staff.name,
    isDryRun: false,
    hasLeft: form['hasLeft'] === 'true',
    revisions: ({ id }) => form[`revision.${id}`],
  })
  const { count, warning } = summarize(results)
  const done = updatedNotice(t('{count, plural, one {# order} other {# orders}} updated.', { count }))
  return ordersSubpage(t('Imported tracking numbers'), done, warning, resultsTable(shop, results, true))
}

const packer = adminPage('shipments:write')

/** The page for carrier files, the download of addresses, and the import of tracking numbers. */
export const carrierPages = [
  packer.get(carrierPath, ({ shop }) => carrierView(shop)),
  packer.post(
    carrierPath,
    ...tableUpload({
      sizeBytesMax: trackingFileLimits.sizeBytes,
      fields: trackingFileFields,
      kept: ['carrier', 'hasLeft'],
      open: openTrackingFile,
      respond: previewView,
      fail: ({ shop }, message, { carrier }) => carrierView(shop, message, carrier),
    }),
  ),
  packer.post(`${carrierPath}/confirm`, selectionLimits, confirm),
  packer.get(addressesPath, (visit) =>
    exportAddresses(visit, checkQuery(nonEmptyQuery(visit.context), markQuery)),
  ),
  selectionPage('shipments:write', addressesPath, (selection) => {
    const { shop, form } = selection
    const orders = selection.orders.filter((order) => needsLabel(shop, order))
    const others = selection.orders
      .filter((order) => !orders.includes(order))
      .map(formatOrderNumber)
      .join(', ')
    if (others === '' && form['decimalMark'] !== undefined)
      return exportAddresses(selection, checkForm(markQuery, form), orders)
    const ids = orders.map((order) => order.id)
    const contents = t('{count, plural, one {The file has # address.} other {The file has # addresses.}}', {
      count: orders.length,
    })
    return ordersSubpage(
      t('Addresses for the carrier'),
      alert(
        others === ''
          ? null
          : t('Left out, because they have no parcel that is ready to ship: {orders}.', { orders: others }),
      ),
      paragraph(contents),
      houseNumberNotice(shop, orders),
      customsNotice(shop, orders),
      orders.length === 0 ? '' : downloadForm(shop, orders, 'post', hidden(toChecked(ids, 'pick.'))),
      paragraph(textLink(carrierPath, t('Import tracking numbers'))),
    )
  }),
]
