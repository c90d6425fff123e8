/**
 * The answers that have changed since the recorded release. Each change computes the new answer from
 * the release's own answers, without the product's code. No change merely ignores a value.
 */

import { sumBy } from 'es-toolkit/math'
import type { RecordedShop } from './recording.ts'

/** A change of the answers whose paths match. `apply` returns the body that this tree must respond with. */
type Change = {
  readonly name: string
  readonly paths: RegExp
  /** Set if the fixture has no such answer, and only the larger recording has. */
  readonly isRare?: true
  readonly apply: (body: never, shop: RecordedShop) => unknown
}

type Row = Readonly<Record<string, string>>
type Csv = { readonly columns: readonly string[]; readonly rows: readonly Row[] }
type Money = { readonly amount: number }
/** An entry of an order's `history` in the API. */
type Entry = {
  readonly status: string
  readonly by: string
  readonly reference?: string
  readonly amount?: Money
  readonly exchange?: object
  readonly paymentMethod?: string
  readonly giftCards?: readonly { readonly amount: Money }[]
}
type Order = { readonly paymentMethod?: string; readonly history: readonly Entry[] }
type Return = { readonly state: string; readonly items: readonly { quantity: number; settled: number }[] }

const orderExports = /^orders\/export/

function findBody({ readings }: RecordedShop, path: string): unknown {
  return readings.find((reading) => reading.path === path)!.answer.body
}

/** Returns an export of orders in which each row has the cells that `change` returns. */
function changeRows(csv: Csv, shop: RecordedShop, change: (row: Row, order: Order) => Row): Csv {
  const rows = csv.rows.map((row) => ({
    ...row,
    ...change(row, findBody(shop, `orders/${row['Id']}`) as Order),
  }))
  return { ...csv, rows }
}

/**
 * Returns the methods of an order's payments of money, oldest first. Staff record a payment under the order's
 * method at that time, which no order stores for the time before its first change of the method.
 */
function listPaidMethods({ history, paymentMethod }: Order): string[] {
  const isVoided = ({ by, reference }: Entry): boolean =>
    by === 'admin' && history.some((one) => one.status === 'payment-voided' && one.reference === reference)
  const isMoney = (entry: Entry): boolean => !entry.exchange && !entry.giftCards && entry.amount!.amount > 0
  let chosen = history.some((entry) => entry.paymentMethod) ? undefined : paymentMethod
  return history.flatMap((entry) => {
    chosen = entry.paymentMethod ?? chosen
    if (entry.status !== 'paid' || !isMoney(entry) || isVoided(entry)) return []
    return entry.by === 'system' ? 'online' : (chosen ?? [])
  })
}

/** Returns the units of a variant that the open orders have yet to ship, and that no credit names. */
function countCommitted({ readings }: RecordedShop, variant: string): number {
  type Lines = { variant: string; quantity: number; returned: number; unshipped: number }[]
  const lines = readings.flatMap(({ path, answer }) => {
    const order = answer.body as { status: string; lines: Lines }
    return /^orders\/o\w+$/.test(path) && ['placed', 'paid'].includes(order.status) ? order.lines : []
  })
  return sumBy(lines, (line) =>
    line.variant === variant && line.returned < line.quantity ? line.unshipped : 0,
  )
}

type Stock = { readonly variant: string; readonly quantity: number | null }

function withUnits(stock: Stock, shop: RecordedShop) {
  if (stock.quantity === null) return { ...stock, committed: null, onHand: null }
  const committed = countCommitted(shop, stock.variant)
  return { ...stock, committed, onHand: stock.quantity + committed }
}

/** Returns the cell with the gift cards' part of an order's payments or refunds. */
function sumCards({ history }: Order, status: 'paid' | 'refunded'): string {
  const shares = history.flatMap((entry) => (entry.status === status ? (entry.giftCards ?? []) : []))
  return (sumBy(shares, ({ amount }) => amount.amount) / 100).toFixed(2)
}

function dropEmpty(references = ''): string {
  return references.split(', ').filter(Boolean).join(', ')
}

/** Returns a return with its `outcome`, if it has ended. No customer of the release could cancel a return. */
function addOutcome(request: Return) {
  if (request.state === 'requested') return request
  const isSettled = request.items.every(({ quantity, settled }) => settled === quantity)
  return { ...request, outcome: request.state === 'declined' ? 'declined' : isSettled ? 'settled' : 'closed' }
}

type Withdrawal = { readonly return?: Return }
type Line = { readonly unshipped: number; readonly releaseDate?: string; readonly requiresShipping?: false }

function changeWithdrawal(withdrawal: Withdrawal): Withdrawal {
  return withdrawal.return ? { ...withdrawal, return: addOutcome(withdrawal.return) } : withdrawal
}

/** Leaves out the orders that have a pre-ordered download, and no unit left for a parcel. */
function omitDownloads(ids: readonly string[], shop: RecordedShop): string[] {
  return ids.filter((id) => {
    const { lines } = findBody(shop, `orders/${id}`) as { lines: Line[] }
    const hasDownload = lines.some((line) => line.releaseDate && line.requiresShipping === false)
    return !hasDownload || lines.some(({ unshipped }) => unshipped > 0)
  })
}

type PricedOrder = {
  readonly number: string
  readonly pricesIncludeTax: boolean
  readonly lines: readonly { sku: string; taxRate: string; lineTotal: Money; discount: Money }[]
}

/** Takes the tax off the value in a row of the carrier's file, if the row's item is free. */
function deductTax(row: Row, { readings }: RecordedShop): Row {
  const orders = readings.map(({ answer }) => answer.body as Partial<PricedOrder> | null)
  const order = orders.find((one) => one?.lines && one.number === row['Reference']) as PricedOrder
  const line = order.lines.find(
    ({ sku, lineTotal, discount }) => sku === row['Item SKU'] && lineTotal.amount === discount.amount,
  )
  if (line === undefined || !order.pricesIncludeTax) return row
  const cents = Math.round((10_000 * Number(row['Item unit value'])) / (100 + Number(line.taxRate)))
  const format = (units: number): string => ((units * cents) / 100).toFixed(2)
  return { ...row, 'Item unit value': format(1), 'Item total value': format(Number(row['Item quantity'])) }
}

type Document = { readonly number: string; readonly kind: string; readonly orderNumber: string }
type ShippedOrder = PricedOrder & {
  readonly lines: readonly { tax: Money }[]
  readonly tax: Money
  readonly shipping: { readonly price: Money } | null
  readonly current?: { readonly shipping: { readonly price: Money } | null }
}

/** Adds the postage with its tax, and the number of the order's newest invoice, to a row of the carrier's file. */
function addPostage(row: Row, shop: RecordedShop): Row {
  if (!row['Item quantity']) return { ...row, 'Shipping paid': '', 'Invoice number': '' }
  const orders = shop.readings.map(({ answer }) => answer.body as Partial<ShippedOrder> | null)
  const order = orders.find((one) => one?.lines && one.number === row['Reference']) as ShippedOrder
  const ordered = order.shipping?.price.amount ?? 0
  const left = (order.current ?? order).shipping?.price.amount ?? 0
  const lines: readonly { tax: Money }[] = order.lines
  const tax = order.pricesIncludeTax ? 0 : order.tax.amount - sumBy(lines, (line) => line.tax.amount)
  const cents = left === 0 ? 0 : left + Math.round((tax * left) / ordered)
  const invoice = (findBody(shop, 'invoices?limit=100') as Document[]).find(
    ({ kind, orderNumber }) => kind === 'invoice' && orderNumber === order.number,
  )
  return { ...row, 'Shipping paid': (cents / 100).toFixed(2), 'Invoice number': invoice?.number ?? '' }
}

/** The changes that were made on purpose. */
export const intendedChanges: readonly Change[] = [
  {
    name: 'the export’s `Payment method` is the method that last paid money',
    paths: orderExports,
    apply: (csv: Csv, shop) =>
      changeRows(csv, shop, (_row, order) => ({
        'Payment method': listPaidMethods(order).at(-1) ?? order.paymentMethod ?? '',
      })),
  },
  {
    name: 'the export’s references have no comma for a gift card, which has no reference',
    paths: orderExports,
    apply: (csv: Csv, shop) =>
      changeRows(csv, shop, (row) => ({
        'Payment reference': dropEmpty(row['Payment reference']),
        'Refund reference': dropEmpty(row['Refund reference']),
      })),
  },
  {
    name: 'the export of a shop with gift cards has two more columns',
    paths: orderExports,
    apply(csv: Csv, shop) {
      if ((findBody(shop, 'gift-cards?limit=100') as unknown[]).length === 0) return csv
      const { rows } = changeRows(csv, shop, (row, order) => ({
        // A refused order has no amounts.
        'Paid by gift card': row['Paid'] === '' ? '' : sumCards(order, 'paid'),
        'Refunded to gift card': row['Paid'] === '' ? '' : sumCards(order, 'refunded'),
      }))
      return { columns: [...csv.columns, 'Paid by gift card', 'Refunded to gift card'], rows }
    },
  },
  {
    name: 'the customs value of a free item is without tax',
    paths: /customs=true$/,
    isRare: true,
    apply: (csv: Csv, shop) => ({
      ...csv,
      rows: csv.rows.map((row) => (row['Item SKU'] ? deductTax(row, shop) : row)),
    }),
  },
  {
    name: 'the customs data have the postage and the number of the invoice',
    paths: /customs=true$/,
    apply: (csv: Csv, shop) => ({
      columns: [...csv.columns, 'Shipping paid', 'Invoice number'],
      rows: csv.rows.map((row) => addPostage(row, shop)),
    }),
  },
  {
    name: 'an ended order that a void has made open again has nothing to ship, because all of it is credited',
    paths: /^orders\/o\w+$/,
    isRare: true,
    apply: (order: { lines: (Line & { quantity: number; returned: number })[] }) => ({
      ...order,
      lines: order.lines.map((line) => (line.returned === line.quantity ? { ...line, unshipped: 0 } : line)),
    }),
  },
  {
    name: 'a return that has ended has an `outcome`',
    paths: /^(withdrawals|events)\?/,
    apply: (items: (Withdrawal & { data?: { withdrawal?: Withdrawal } })[]) =>
      items.map((item) => {
        const { data } = item
        if (data?.withdrawal === undefined) return changeWithdrawal(item)
        return { ...item, data: { ...data, withdrawal: changeWithdrawal(data.withdrawal) } }
      }),
  },
  {
    name: 'the stock has the units that are `committed` and `onHand`',
    paths: /^stock$/,
    apply: (page: { items: Stock[] }, shop) => ({
      ...page,
      items: page.items.map((item) => withUnits(item, shop)),
    }),
  },
  {
    name: 'an event about stock has the units that are `committed` and `onHand`',
    paths: /^events\?/,
    apply: (events: { data: { stock?: { now: Stock | null } } }[], shop) =>
      events.map((event) => {
        const { stock } = event.data
        return stock?.now
          ? { ...event, data: { stock: { ...stock, now: withUnits(stock.now, shop) } } }
          : event
      }),
  },
  {
    name: 'an order that only waits for a download is not among the orders to ship',
    paths: /&open=to-ship$/,
    apply: omitDownloads,
  },
  {
    name: 'the pick list does not name an order that only waits for a download as left out',
    paths: /^shipments\/pick-list$/,
    apply: (list: { leftOut: string[] }, shop) => ({ ...list, leftOut: omitDownloads(list.leftOut, shop) }),
  },
]
