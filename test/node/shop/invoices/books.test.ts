/** The promise of the books: a refunded order leaves exactly zero in both currencies, whatever the rates did. */

import { sumBy } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { monthReport } from '#node/shop/invoices/month-report.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { listNamedTaxes, sumGross, type TaxLine } from '#node/shop/quotes/totals.ts'
import { forints, francs, zloty } from '#test/fixtures/currencies.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { LedgerShop, prices, toLines } from '#test/fixtures/ledger-shop.ts'
import { reportSales, runReport, summarize } from '#test/fixtures/reports.ts'
import { intent, intentLine, orderId, tag, type CommandBody } from '#test/fixtures/stores.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'

const dinars = { code: 'KWD', rate: '0.33', step: 10, less: 0, bookRate: '0.3071' }
const winnipeg = { ...buyerContact, country: 'CA', region: 'MB', postalCode: 'R3C 4T3' }

/** Returns the documents' invoices less their credit notes, for each rate or named tax that is not zero. */
function sumTaxes(documents: Invoice[], read: (document: Invoice) => TaxLine[]): Record<string, number> {
  const sums: Record<string, number> = {}
  for (const document of documents)
    for (const line of listNamedTaxes(read(document)))
      for (const field of ['net', 'tax'] as const) {
        const key = `${line.name} ${line.rate} ${field}`
        sums[key] = (sums[key] ?? 0) + (document.kind === 'invoice' ? line[field] : -line[field])
      }
  return Object.fromEntries(Object.entries(sums).filter(([, amount]) => amount !== 0))
}

/** An order in a further currency, and its exchanges. The book rate changes before each command. */
class Sale {
  readonly shop: LedgerShop
  readonly ids: OrderId[] = [orderId(1)]
  readonly #random
  readonly #currency

  constructor(caseSeed: number) {
    const random = (this.#random = seededRandom(caseSeed))
    const currency = (this.#currency = random.pick([zloty, francs, forints, dinars]))
    const shop = (this.shop = new LedgerShop({ pricesIncludeTax: random.chance(0.5) }))
    shop.run({ kind: 'currency.put', change: currency })
    const rule = shop.voter.shop.currency.resolve(currency.code)
    const lines = (['vase', 'book', 'mug'] as const).map((name) =>
      intentLine(
        name,
        1 + random.below(3),
        priceVariant({ price: prices[name], isGiftCard: false }, { currency: rule }),
      ),
    )
    const terms = { availabilityIndex: shop.voter.index, ...(random.chance(0.5) && { discountCode: 'TEN' }) }
    const contact = random.chance(0.3) ? winnipeg : buyerContact
    const fields = { lines, terms, contact, tags: [tag('w.1')], currency: currency.code }
    shop.run({ kind: 'order.place', intent: intent(fields) })
    shop.change(this.ids[0]!, 'paid')
  }

  /** Tries a change. The order may refuse it. */
  change(order: OrderId, change: OrderChange): void {
    const { voter } = this.shop
    const bookRate = Number(
      (Number(this.#currency.bookRate) * (0.7 + this.#random.below(600) / 1_000)).toFixed(5),
    )
    this.shop.run({
      kind: 'currency.put',
      change: { code: this.#currency.code, bookRate: `${bookRate}` },
      isConfirmed: true,
    })
    voter.run({ kind: 'order.transition', order, reference: `${voter.index}`, ...change })
  }

  advance(): void {
    const random = this.#random
    const { voter } = this.shop
    const order = random.pick(this.ids)
    const line = random.below(this.shop.get(order).lines.length)
    const lines = [{ line, quantity: 1 }]
    const amount = 1 + random.below(3_000)
    this.change(
      order,
      random.pick<OrderChange>([
        { to: 'paid', amount },
        { to: 'shipped', lines },
        { to: 'shipped', lines },
        { to: 'credited', amount },
        { to: 'credited', lines, fee: random.below(2) * 100 || undefined },
        { to: 'credited', lines, alreadyCredited: true },
        { to: 'credited', lines: [{ line, quantity: 0, amount }] },
        { to: 'credited', shippingAmount: 1 + random.below(150) },
      ]),
    )
    const id = orderId(1_000 + voter.index)
    const items = toLines({ [random.pick(['S', 'book', 'mug'])]: 1 })
    const invoice = this.shop.listDocuments(order).findLast(({ kind }) => kind === 'invoice')?.number ?? ''
    const command = random.pick<CommandBody>([
      {
        kind: 'order.edit',
        hash: id,
        draft: { lines: [...items, ...toLines({ vase: 2 })], edit: { order } },
      },
      {
        kind: 'order.create',
        id,
        hash: id,
        draft: { lines: items, exchange: { order, lines, restock: true } },
      },
      { kind: 'order.reissue-invoice', order, invoice },
    ])
    if (random.chance(0.4) && voter.run(command).result.ok && command.kind === 'order.create')
      this.ids.push(id)
  }

  /** Pays what is due, and then refunds everything: the lines one by one, and then the shipping and the fees. */
  refundAll(): void {
    for (const id of this.ids.toReversed()) {
      if (this.shop.balance(id) > 0) this.change(id, { to: 'paid' })
      for (const [line, quantity] of getRemainder(this.shop.get(id)).quantities.entries())
        if (quantity > 0) this.change(id, { to: 'refunded', lines: [{ line, quantity }] })
      const amount = sumGross(getRemainder(this.shop.get(id)).taxes)
      if (amount > 0) this.change(id, { to: 'credited', amount })
      const due = -this.shop.balance(id)
      if (due > 0) this.change(id, { to: 'refunded', amount: due })
    }
  }

  summarizeYear() {
    const month = this.shop.listDocuments(this.ids[0]!)[0]!.issuedAt.slice(0, 4)
    return runReport(this.shop.voter.shop, monthReport, { month })
  }
}

/** The books hold each order's converted remainder, and all sums agree with the documents or the orders. */
function expectBalanced(sale: Sale): void {
  const { shop, ids } = sale
  const all = ids.map((id) => shop.listDocuments(id)).filter((documents) => documents.length > 0)
  for (const documents of all) {
    const converted = Object.entries(sumTaxes(documents, ({ taxes }) => taxes))
      .map(([key, amount]) => [key, toBookAmount(amount, documents[0]!.books)])
      .filter(([, amount]) => amount !== 0)
    expect(sumTaxes(documents, ({ books }) => books!.taxes)).toEqual(Object.fromEntries(converted))
  }
  const sumSigned = (read: (document: Invoice) => number): number =>
    sumBy(all.flat(), (one) => (one.kind === 'invoice' ? 1 : -1) * read(one))
  const bookGross = sumSigned(({ books }) => books!.total)
  expect(sale.summarizeYear()).toMatchObject({
    total: { gross: bookGross },
    currencies: [{ gross: sumSigned(({ total }) => total), bookGross }],
  })
  const { hours } = summarize(shop.voter.shop, '2000')
  expect(reportSales(shop.voter.shop).totals.grossSales).toBe(sumBy(hours, ({ total }) => total))
}

test('a fully refunded order leaves zero in both currencies at every tax rate, whatever the rates did', () => {
  const seen = new Set<string>()
  for (let count = 0; count < cases(300, 30); count += 1) {
    const sale = new Sale(10_000 * seed + count)
    const { shop, ids } = sale
    for (let step = 0; step < 10; step += 1) sale.advance()
    expectBalanced(sale)
    sale.refundAll()
    expectBalanced(sale)
    for (const id of ids) {
      const order = shop.get(id)
      const documents = shop.listDocuments(id)
      expect(sumGross(getRemainder(order).taxes), `what is left of case ${count}`).toBe(0)
      expect(
        sumTaxes(documents, ({ taxes }) => taxes),
        `the documents of case ${count}`,
      ).toEqual({})
      expect(
        sumTaxes(documents, ({ books }) => books!.taxes),
        `the books of case ${count}`,
      ).toEqual({})
      for (const { status } of publishHistory(order)) seen.add(status)
      if (order.exchangeFor) seen.add('exchange')
      if (documents.some(({ replaces }) => replaces)) seen.add('replacement')
    }
    expect(sale.summarizeYear()).toMatchObject({
      total: { net: 0, tax: 0 },
      currencies: [{ net: 0, tax: 0 }],
    })
    expect(reportSales(shop.voter.shop).totals).toMatchObject({ netSales: 0, grossSales: 0 })
  }
  expect([...seen]).toEqual(expect.arrayContaining(['edited', 'exchange', 'replacement']))
})
