/**
 * Imports the table of tracking numbers that comes back from a carrier. A number that its order already
 * has is skipped, so a file can be imported twice.
 */

import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import type { ColumnFields } from '#http/core/csv/columns.ts'
import type { Table } from '#http/core/csv/open.ts'
import { type FileChoice, listIgnored, openFields, readAllRows } from '#http/core/csv/small-table.ts'
import { unreadable, type Column, type Row } from '#http/core/csv/table.ts'
import { isErrorValue } from '#http/core/csv/values-in-text.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { dropZeroDecimals, readFreeCode } from '#http/core/values/codes.ts'
import { fitsTracking, parseLink, splitTracking, toTracking } from '#http/shop/orders/carriers.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isFullyShipped, needsDelivery } from '#node/shop/orders/shipments/fulfillment.ts'
import {
  listAllShipments,
  listShipments,
  listTrackingNumbers,
} from '#node/shop/orders/shipments/shipments.ts'
import { trackingLengthMax, trackingNumbersMax } from '#node/shop/orders/shipments/tracking.ts'
import { ascending } from '#util/comparators.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { isCleanText } from '#util/ids.ts'
import { truncate } from '#util/unicode.ts'
import { isReadyToShip } from './ready.ts'

const concurrentOrdersMax = 20

/** The limits of one file. */
export const trackingFileLimits = { rows: 1_000, sizeBytes: 2 * 1024 * 1024 }
const textLengthMax = 100

/**
 * The column titles that are recognized for each field, in order of preference. Case, accents and punctuation
 * are ignored.
 */
const titles = {
  order:
    'order number,order no,bestellnummer,bestellnr,reference,reference number,reference 1,' +
    'reference no,ref,customer reference,shipment reference,order reference,your reference,' +
    'referenz,referenznummer,referenznr,referenz 1,sendungsreferenz,kundenreferenz,' +
    'auftragsnummer,référence,order,order id,order name,bestellung,commande,number',
  tracking:
    'tracking number,tracking numbers,tracking no,tracking nr,tracking code,' +
    'tracking id,tracking,trackingnummer,sendungsnummer,sendungsnr,paketnummer,paketnr,' +
    'paketscheinnummer,parcel number,parcel no,shipment number,consignment number,' +
    'waybill,awb,numéro de suivi,numéro de colis,track and trace,barcode',
  carrier:
    'carrier,carrier name,shipping carrier,tracking carrier,tracking company,shipping company,' +
    'tracking provider,shipping provider,provider,courier,courier name,carrier code,' +
    'versanddienstleister,versanddienst,paketdienst,transporteur,vervoerder,corriere,transportista',
  url: 'tracking url,tracking link,custom tracking link,track and trace url,sendungsverfolgung,lien de suivi',
}

/** The fields for which staff can choose a column. */
export const trackingFileFields = {
  order: { label: msg('Order number'), titles: titles.order.split(',') },
  tracking: { label: msg('Tracking number'), titles: titles.tracking.split(',') },
  carrier: { label: msg('Carrier'), titles: titles.carrier.split(',') },
  url: { label: msg('Tracking link'), titles: titles.url.split(',') },
} satisfies ColumnFields

/** The possible results of importing a row, with their labels. Only the first three change an order. */
export const trackingOutcomes = {
  shipped: msg('Ships the order'),
  recorded: msg('Records the parcel, although the order is not ready to ship'),
  added: msg('Adds the number to the order’s last shipment'),
  unchanged: msg('The order has this number already'),
  'unknown-order': msg('No order has this number'),
  'no-tracking': msg('The tracking number is missing'),
  rounded: msg('A spreadsheet has rounded the tracking number. Use the carrier’s original file'),
  invalid: msg('The tracking number or the carrier is too long, or has invalid characters'),
  'invalid-link': msg('The tracking link is too long, or does not begin with https://'),
  'too-many': msg('The order has too many tracking numbers'),
  'not-ready': msg('The order is not ready to ship'),
  'other-row': msg('Another row of this order has an error'),
  changed: msg('The order has changed since the preview'),
  failed: msg('This may not have been saved. Upload the file again'),
} as const
type Outcome = keyof typeof trackingOutcomes

/** Validates a `TrackingRow`. */
export const trackingRowSchema = z.object({
  line: z.int(),
  reference: z.string(),
  tracking: z.string(),
  carrier: z.string(),
  url: z.string(),
})
/** A row of the file, with its line number. */
export type TrackingRow = z.infer<typeof trackingRowSchema>
/** The result of importing one row: the row, its outcome, and its order as it was before the import. */
export type TrackingResult = TrackingRow & { order: OrderRecord | null; outcome: Outcome }

type Options = {
  readonly by: string
  readonly isDryRun: boolean
  /** Whether the parcels have left, so that they are recorded even if their orders are not ready to ship. */
  readonly hasLeft: boolean
  /**
   * Returns the revision that an order had in the import's preview. An order that has changed since is
   * skipped.
   */
  readonly revisions?: (order: OrderRecord) => string | undefined
}

/**
 * Reads the header of a file, with the columns that staff have chosen.
 * @throws `invalid-request`, `too-large`
 */
export function openTrackingFile(bytes: Buffer, choice: FileChoice): Promise<Table> {
  return openFields(bytes, trackingFileFields, { ...choice, allowsQuotes: true })
}

/**
 * Returns a cell as it is displayed. A workbook's number loses its thousands separators, because a comma
 * would otherwise split it into several tracking numbers.
 */
function readCode(row: Row, column: Column): string {
  const text = row.cell(column)?.trim() ?? ''
  return /[.,]/.test(text) ? (row.value(column) ?? text) : text
}

/**
 * Returns the rows of a file, and the titles of the columns that it ignores. `carrier` applies to the rows
 * that name none.
 * @throws `invalid-request`
 */
export async function readTrackingRows(table: Table, carrier: string) {
  const { header } = table
  const fields = Object.values(trackingFileFields)
  const [order, tracking, named, url] = fields.map((field) => header.keepFirst(field.titles))
  if (order === undefined) throw unreadable('choose the column of the order number')
  if ((tracking ?? url) === undefined) throw unreadable('choose the column of the tracking number')
  const all = await readAllRows(table, trackingFileLimits.rows)
  const rows = all.map((row): TrackingRow => {
    // Cut each cell to one character more than its limit. That bounds its size, and an overlong value is
    // still rejected later, instead of being silently shortened.
    const read = (column: number | undefined, lengthMax = textLengthMax): string =>
      truncate(dropZeroDecimals(readCode(row, column)), lengthMax + 1)
    return {
      line: row.line,
      reference: read(order),
      tracking: read(tracking ?? url, trackingNumbersMax * (trackingLengthMax + 2)),
      carrier: read(named) || carrier,
      url: tracking === undefined ? '' : read(url, trackingLengthMax),
    }
  })
  return { rows, ignored: listIgnored(header, all) }
}

/** Returns the tracking numbers in a row or, if the row is invalid, the outcome that says why. */
function readNumbers({ tracking, carrier, url }: TrackingRow): string[] | Outcome {
  const cell = readFreeCode(tracking)
  if (cell === null) return 'rounded'
  const numbers = splitTracking(cell)
  // Treat a text that is no link and has no digit, such as `#N/A` or `-`, as a missing tracking number.
  if (numbers.length === 0 || !numbers.every((number) => /\d/.test(number) || parseLink(number)))
    return 'no-tracking'
  if (url !== '' && (parseLink(url) === null || !fitsTracking(url) || !isCleanText(url)))
    return 'invalid-link'
  const isValid = numbers.every(fitsTracking) && carrier.length <= textLengthMax && !isErrorValue(carrier)
  return isValid && [...numbers, carrier].every(isCleanText) ? numbers : 'invalid'
}

const toKey = (number: string): string => number.replaceAll(' ', '').toUpperCase()

/**
 * Returns the order change that records new tracking numbers or, if they can't be recorded, the outcome that
 * says why.
 */
function planChange(
  shop: AppContext,
  order: OrderRecord,
  numbers: string[],
  { carrier, url }: Pick<TrackingRow, 'carrier' | 'url'>,
  hasLeft: boolean,
): OrderChange | Outcome {
  // If the order has already shipped, add the numbers to its last shipment. Don't do that if its contact was
  // erased, because a tracking number is personal data.
  const last = isFullyShipped(order) && order.contact ? listShipments(order).at(-1) : undefined
  const isAmiss = last === undefined && !isReadyToShip(shop, order)
  if (!needsDelivery(order) || (isAmiss && (!hasLeft || order.status === 'shipped'))) return 'not-ready'
  const all = [...listTrackingNumbers(last ?? {}), ...numbers]
  if (all.length > trackingNumbersMax) return 'too-many'
  const shipment = toTracking(
    last?.tracking === undefined ? carrier || last?.carrier : (last.carrier ?? carrier),
    all,
    last?.tracking === undefined ? url || last?.url : last.url,
  )
  return {
    to: 'shipped',
    shipment,
    revision: getRevision(order),
    ...(last && { shipmentNumber: last.number }),
    ...(isAmiss && { hasLeft }),
  }
}

/**
 * Records the rows of one order in one change, so that its customer gets one email. Returns the outcome of
 * each.
 */
async function importRows(
  shop: AppContext,
  order: OrderRecord,
  rows: TrackingRow[],
  options: Options,
): Promise<Outcome[]> {
  // Collect the tracking numbers that the order already has, so that they are skipped. Include those of
  // canceled shipments, or importing an old file would ship the order again.
  const known = new Set(listAllShipments(order).flatMap(listTrackingNumbers).map(toKey))
  const isNew = (number: string): boolean => !known.has(toKey(number))
  const read = rows
    .map(readNumbers)
    .map((one) => (typeof one === 'string' || one.some(isNew) ? one : 'unchanged'))
  const report = (outcome: Outcome) => read.map((one) => (typeof one === 'string' ? one : outcome))
  const news = read.flatMap((one) => (typeof one === 'string' ? [] : one.filter(isNew)))
  if (news.length === 0 || read.some((one) => typeof one === 'string' && one !== 'unchanged'))
    return report('other-row')
  const numbers = [...new Map(news.map((number) => [toKey(number), number])).values()]
  const carrier = rows.find((row) => row.carrier !== '')?.carrier ?? ''
  // A shipment stores only one tracking link, for its first number. So take the link from the first row that
  // has a new number.
  const { url } = rows[read.findIndex(Array.isArray)]!
  const change = planChange(shop, order, numbers, { carrier, url }, options.hasLeft)
  if (typeof change === 'string') return report(change)
  const revision = formatRevision(shop, order)
  if (options.revisions !== undefined && options.revisions(order) !== revision) return report('changed')
  const command = computeCommandId('tracking', [order.id, revision, change, options.by])
  if (!options.isDryRun) await shop.node.orders.change(order.id, { ...change, by: options.by }, command)
  return report(change.shipmentNumber === undefined ? (change.hasLeft ? 'recorded' : 'shipped') : 'added')
}

/**
 * Imports rows of tracking numbers. An open order is shipped with all of its remaining items. For an already
 * shipped order, the numbers are added to its last shipment. Returns every row's outcome.
 */
export async function importTracking(
  shop: AppContext,
  rows: readonly TrackingRow[],
  options: Options,
): Promise<TrackingResult[]> {
  const groups = Map.groupBy(rows, ({ reference }) => parseOrderNumber(readFreeCode(reference) ?? ''))
  const results = await mapConcurrently(groups, concurrentOrdersMax, async ([number, group]) => {
    let order: OrderRecord | null = null
    let outcomes: Outcome[] = group.map(() => 'unknown-order')
    try {
      order = (await shop.node.orders.findByNumber(number)) ?? null
      if (order !== null) outcomes = await importRows(shop, order, group, options)
    } catch (error) {
      rethrowUnexpected(error)
      outcomes.fill(error.code === 'conflict' ? 'not-ready' : 'failed')
    }
    return group.map((row, index) => ({ ...row, order, outcome: outcomes[index]! }))
  })
  return results.flat().sort(ascending(({ line }) => line))
}
