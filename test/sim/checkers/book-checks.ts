/**
 * Reads the books of a simulated shop from its voters' tables, and checks them (P7, P17 to P20, P23, P25).
 */

import { sumBy } from 'es-toolkit/math'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { store } from '#test/sim/clients/checkout-settings.ts'
import { hoarderClient } from '#test/sim/clients/hoarder.ts'
import { wasPlaced } from '#test/sim/clients/order-book.ts'
import type { SimShopper } from '#test/sim/clients/shopper.ts'
import { unpaidUnitsMax, type StoreManager } from '#test/sim/clients/store-manager.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SimIncarnation } from '#test/sim/machines/host.ts'
import type { OrderId } from '#util/ids.ts'
import {
  checkBooks,
  countCoverage,
  countUnpaidUnits,
  type BookedDocument,
  type BookedOrder,
  type Books,
} from './books.ts'
import { allOrders, voters } from './convergence.ts'

/**
 * Converts an invoice or credit note for the checks. The mark of a retained buyer is not part of the
 * document.
 */
export function toBookedDocument({ erasure: _erasure, ...invoice }: Invoice): BookedDocument {
  const { number, kind, order, corrects, replaces, taxes } = invoice
  const fields = Object.entries(invoice).sort(([one], [other]) => (one < other ? -1 : 1))
  return { number, kind, order, corrects, replaces, taxes, content: JSON.stringify(fields) }
}

/** Converts a placed order for the checks. */
export function toBookedOrder(order: OrderRecord): BookedOrder {
  const { id, status, lines, quote, total, exchangeFor } = order
  return {
    id,
    exchangeFor: exchangeFor?.order,
    status,
    lines,
    code: quote?.discountCode?.code ?? null,
    promotions: exchangeFor ? [] : (quote?.promotions ?? []).map(({ code }) => code),
    pricesIncludeTax: quote?.pricesIncludeTax ?? false,
    discount: quote?.discount ?? 0,
    shipping: (quote?.shipping ?? []).reduce((sum, { amount }) => sum + amount, 0),
    taxes: quote?.taxes ?? [{ rate: '0', net: total, tax: 0 }],
    taxRounding: quote?.taxRounding,
    total,
    history: publishHistory(order),
  }
}

/** Returns every invoice and credit note that a node stores. */
export function allDocuments({ stores }: SimIncarnation): BookedDocument[] {
  const rows = stores.connections.shop.all<{ number: string }>('SELECT number FROM invoices ORDER BY id')
  return rows.map(({ number }) => toBookedDocument(stores.shop.invoices.get(number)!))
}

function readBooks(incarnation: SimIncarnation, { supplied, codes }: StoreManager): Books {
  const { shop } = incarnation.stores
  return {
    orders: [...allOrders(incarnation).values()].filter(wasPlaced).map(toBookedOrder),
    stock: [...supplied].map(([variant, units]) => {
      const all = [undefined, store.id].flatMap((id) => shop.stock.list([variant], id))
      const quantity = sumBy(all, ({ level }) => level?.quantity ?? Number.NaN)
      const committed = all[0]!.committed === undefined ? undefined : sumBy(all, (one) => one.committed!)
      return { variant, quantity, committed, supplied: units }
    }),
    codes: codes.map(({ code, usesMax }) => ({ code, usesMax, uses: shop.discounts.get(code)?.uses ?? 0 })),
    documents: allDocuments(incarnation),
  }
}

/**
 * Checks the books of every voter of a healed cluster. `earlier` has the documents that clients have read.
 */
export function checkShopBooks(
  cluster: Cluster,
  manager: StoreManager,
  earlier: readonly BookedDocument[],
): void {
  const all = voters(cluster.incarnations()).map(({ incarnation }) => readBooks(incarnation, manager))
  const [first] = all
  if (first === undefined) return cluster.violation('progress: no voter has the books')
  const seen = [...earlier, ...first.documents]
  const findings = all.flatMap((books) => checkBooks(books, seen))
  for (const text of new Set(findings.map(({ guarantee, text }) => `${guarantee}: ${text}`)))
    cluster.violation(text)
  for (const [what, count] of Object.entries(countCoverage(first))) if (count > 0) cluster.count(what)
  if (earlier.length > 0) cluster.count('documents read twice')
  checkLimitedDiscounts(cluster, manager)
}

/** Checks that a discount for the collection is only on its lines. An edit may leave an earlier code's. */
function checkLimitedDiscounts(cluster: Cluster, { promoted }: StoreManager): void {
  const orders = voters(cluster.incarnations()).flatMap(({ incarnation }) => [
    ...allOrders(incarnation).values(),
  ])
  for (const order of orders) {
    const { id, lines, quote, exchangeFor } = order
    const isAsPlaced =
      exchangeFor === undefined && publishHistory(order).every(({ status }) => status !== 'edited')
    if (quote === undefined || !isAsPlaced) continue
    for (const { type } of quote.promotions ?? []) cluster.count(type === 'gift' ? 'gifts' : 'promotions')
    const isLimited = quote.discountCode?.collections !== undefined
    if (isLimited) cluster.count('limited codes')
    // Every promotion is limited to the collection.
    const getLimited = ({ discount, reduction = 0 }: Quote['lines'][number]) =>
      isLimited ? discount : reduction
    if (lines.some(({ variant }, line) => !promoted.includes(variant) && getLimited(quote.lines[line]!) > 0))
      cluster.violation(`P18: order ${id} has a discount outside its collection`)
  }
}

/**
 * Checks that the hoarder's unpaid orders are within the limit, and that every voter counts exactly their
 * units (P23).
 */
export function checkUnpaidUnits(cluster: Cluster, manager: StoreManager, hoarder: SimShopper): void {
  for (const { incarnation } of voters(cluster.incarnations())) {
    const all = allOrders(incarnation)
    const books = readBooks(incarnation, manager)
    const orders = books.orders.filter(({ id }) => all.get(id as OrderId)?.user === hoarder.user)
    const units = countUnpaidUnits({ ...books, orders })
    const totals = incarnation.stores.shop.unpaid.getTotals(hoarderClient, 'variant')
    const counted = totals.values().reduce((sum, count) => sum + count, 0)
    if (units > unpaidUnitsMax || units !== counted)
      cluster.violation(
        `P23: the hoarder has ${units} unpaid units of ${unpaidUnitsMax}, and ${counted} are counted`,
      )
  }
}

/**
 * Describes a variant that a node has oversold, or a code that it has used too often. Returns null if there
 * is none.
 */
export function findExcess({ stores }: SimIncarnation): string | null {
  const sql = `SELECT 'P17: ' || variant || ' is oversold' AS text FROM stock
    WHERE quantity < 0 AND NOT allows_oversell
    UNION ALL SELECT 'P17: ' || variant || ' is oversold in ' || store FROM store_stock WHERE quantity < 0
    UNION ALL SELECT 'P18: the code ' || code || ' is used too often' FROM discounts
    WHERE uses > json ->> 'usesMax'`
  return stores.connections.shop.one<{ text: string }>(sql)?.text ?? null
}
