/**
 * Puts errors into correct books (orders, stock, discount codes and invoices), and expects `checkBooks` to
 * report each error. No mutant in `../mutants/` causes these errors, so only this file shows that the checker
 * detects them.
 */

import { expect, test } from 'vitest'
import { checkBooks, type BookedDocument, type BookedOrder, type BookedTax, type Books } from './books.ts'

/** Returns the taxes of an amount at 19%. */
const at19 = (net: number, tax: number): BookedTax[] => [{ rate: '19', net, tax }]

/** Three units at 10.00, less 3.00 for a code, plus 5.00 for shipping and 19% tax. */
function createOrder(id: string, status: string, history: BookedOrder['history']): BookedOrder {
  const lines = [{ variant: 'A', quantity: 3, unitPrice: 1_000 }]
  const amounts = {
    pricesIncludeTax: false,
    discount: 300,
    shipping: 500,
    taxes: at19(3_200, 608),
    total: 3_808,
  }
  return { id, status, lines, code: 'TEN', ...amounts, history: [{ status: 'placed' }, ...history] }
}

/** Returns an invoice or credit note. */
function createDocument(number: string, order: string, taxes: BookedTax[]): BookedDocument {
  const kind = number.startsWith('INV') ? 'invoice' : 'credit-note'
  return { number, kind, order, taxes, content: `${number} of ${order}` }
}

const first = at19(900, 171)
const rest = at19(2_300, 437)

/**
 * One order is open, one was canceled, and one was shipped and refunded in two parts, of which one was
 * restocked.
 */
const goodBooks: Books = {
  orders: [
    createOrder('open', 'paid', [{ status: 'paid', amount: 3_808 }]),
    createOrder('canceled', 'cancelled', [{ status: 'cancelled' }]),
    createOrder('returned', 'refunded', [
      { status: 'paid', amount: 3_808 },
      { status: 'shipped', lines: [{ line: 0, quantity: 3 }] },
      {
        status: 'refunded',
        amount: 1_071,
        restock: true,
        credit: { lines: [{ line: 0, quantity: 1 }], taxes: first },
      },
      { status: 'refunded', amount: 2_737, credit: { lines: [{ line: 0, quantity: 2 }], taxes: rest } },
    ]),
  ],
  stock: [{ variant: 'A', quantity: 1, supplied: 6 }],
  codes: [{ code: 'TEN', uses: 2, usesMax: 2 }],
  documents: [
    createDocument('INV-000001', 'open', at19(3_200, 608)),
    createDocument('INV-000002', 'returned', at19(3_200, 608)),
    createDocument('CN-000001', 'returned', first),
    createDocument('CN-000002', 'returned', rest),
  ],
}
const { orders, documents } = goodBooks

test('the checker reports nothing for consistent orders, stock, discount codes and invoices', () => {
  expect(checkBooks(goodBooks, documents)).toEqual([])
})

/** Returns books with one order whose tax is too high by `excess`, of which it states `amount` as rounding. */
function withExcessTax(excess: number, amount: number): Books {
  const amounts = { taxes: at19(3_200, 608 + excess), total: 3_808 + excess }
  const order = { ...createOrder('open', 'placed', []), ...amounts, taxRounding: { rate: '19', amount } }
  return { orders: [order], stock: [], codes: [], documents: [] }
}

test('the checker accepts a tax that differs from its rate by the stated correction', () => {
  expect(checkBooks(withExcessTax(2, 2), [])).toEqual([])
})

test.each<[string, Partial<Books>]>([
  ['has 610 as 19% of 3200', withExcessTax(2, 0)],
  ['corrects the rounding of its tax by 6', withExcessTax(6, 6)],
  ['costs 3808, its parts 3809', { orders: orders.with(0, { ...orders[0]!, shipping: 501 }) }],
  ['A has 9 committed', { stock: [{ variant: 'A', quantity: 1, supplied: 6, committed: 9 }] }],
  ['A is oversold', { stock: [{ variant: 'A', quantity: -1, supplied: 4 }] }],
  ['is for 1, and 2 orders hold it', { codes: [{ code: 'TEN', uses: 2, usesMax: 1 }] }],
  [
    'is offset against open, which is no exchange of it',
    { orders: [createOrder('other', 'paid', [{ status: 'paid', exchange: { order: 'open' } }])] },
  ],
  ['the series CN has the numbers 1, 1', { documents: documents.with(3, documents[2]!) }],
  [
    'the withdrawn INV-000001 is of',
    { documents: documents.with(0, { ...documents[0]!, replaces: 'INV-000001' }) },
  ],
  ['its credit notes are of 900', { documents: documents.slice(0, -1) }],
])('the checker reports "%s"', (words, change) => {
  const texts = checkBooks({ ...goodBooks, ...change }, []).map(({ text }) => text)
  expect(texts).toContainEqual(expect.stringContaining(words))
})
