import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { buyerContact, invoicingSettings } from '#test/fixtures/invoices.ts'
import {
  createStateMachine,
  intent,
  intentLine,
  orderId,
  replace,
  tag,
  variant,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'

const goods = [
  { ...variant('lamp', 999) },
  { ...variant('book', 1_333), taxClass: 'reduced' },
  { ...variant('stamp', 85), taxable: false },
]
const step = fc.record(
  {
    to: fc.constantFrom('paid', 'credited', 'credited', 'refunded', 'refunded', 'shipped', 'cancelled'),
    amount: fc.integer({ min: 1, max: 900 }),
    lines: fc.tuple(
      fc.record(
        { line: fc.nat(2), quantity: fc.nat(2), amount: fc.integer({ min: 1, max: 90 }) },
        { requiredKeys: ['line', 'quantity'] },
      ),
    ),
    shipping: fc.boolean(),
    alreadyCredited: fc.boolean(),
  },
  { requiredKeys: ['to'] },
)

test.each([true, false])(
  'an invoice minus its credit notes equals what is owed at each tax rate (prices include tax: %s)',
  async (pricesIncludeTax) => {
    const voter = createStateMachine()
    const [standard] = invoicingSettings.taxRates
    const taxRates = [standard!, { ...standard!, taxClass: 'reduced', rate: '7' }]
    const settings = { ...invoicingSettings, pricesIncludeTax, taxRates }
    voter.change(...goods.map((one) => replace(one.id, { variants: [one] })))
    voter.shop.transaction(({ pricing }) => pricing.putSettings(settings, voter.index))
    const lines = goods.map(({ id, price }) => intentLine(id, 3, price.amount))
    let creditNotes = 0
    const check = fc.property(fc.array(step, { maxLength: 8 }), fc.nat(8), (steps, invoiceAt) => {
      const id = orderId(voter.index)
      voter.run({
        kind: 'order.place',
        intent: intent({ id, lines, contact: buyerContact, tags: [tag(`w.${voter.index}`)] }),
      })
      for (const [index, change] of steps.entries()) {
        if (index === invoiceAt) voter.run({ kind: 'order.invoice', order: id, shopName: 'Souk' })
        voter.run({ kind: 'order.transition', order: id, reference: String(index), ...change })
      }
      if (voter.shop.invoices.listNumbers(id).length === 0)
        voter.run({ kind: 'order.invoice', order: id, shopName: 'Souk' })
      const order = voter.shop.orders.get(id)!
      const documents = voter.shop.invoices.page({ order: id, oldest: true, limit: 200 }).items
      const [invoice, ...notes] = documents
      creditNotes += notes.length
      const owed = ['19', '7', '0'].map((rate) => {
        const add = (list: typeof notes, field: 'net' | 'tax'): number =>
          sum(list.flatMap(({ taxes }) => taxes.map((one) => (one.rate === rate ? one[field] : 0))))
        return {
          rate,
          net: add([invoice!], 'net') - add(notes, 'net'),
          tax: add([invoice!], 'tax') - add(notes, 'tax'),
        }
      })
      expect(owed).toEqual(getRemainder(order).taxes)
      const invoiced = getOrderAtRevision(order, order.invoicedRevision ?? 2)
      expect(invoice!.total).toEqual(order.total - getLedger(invoiced).credited)
      expect(sumGross(owed)).toEqual(order.total - getLedger(order).credited)
      expect(0 - invoice!.adjustment).toBe(
        sum(getRemainder(invoiced).unassigned.map(({ net, tax }) => (pricesIncludeTax ? net + tax : net))),
      )
      for (const { lines: own, shipping, adjustment, taxes, total } of documents) {
        const added = pricesIncludeTax ? 0 : sum(taxes.map(({ tax }) => tax))
        expect(sum(own.map(({ amount }) => amount)) + (shipping?.amount ?? 0) + adjustment + added).toBe(
          total,
        )
      }
    })
    await fc.assert(check, { numRuns: cases(200, 40) })
    expect(creditNotes).toBeGreaterThan(0)
  },
)
