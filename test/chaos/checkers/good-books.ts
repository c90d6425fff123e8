/** Correct books, worked out by hand. */

import type { BookedDocument, BookedOrder, BookedTax, Books } from '../../sim/checkers/books.ts'

/** Returns the taxes of an amount at 19%. */
export const at19 = (net: number, tax: number): BookedTax[] => [{ rate: '19', net, tax }]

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
export function createDocument(number: string, order: string, taxes: BookedTax[]): BookedDocument {
  const kind = number.startsWith('INV') ? 'invoice' : 'credit-note'
  return { number, kind, order, taxes, content: `${number} of ${order}` }
}

const first = at19(900, 171)
const rest = at19(2_300, 437)

/**
 * One order is open, one was canceled, and one was shipped and refunded in two parts, of which one was
 * restocked.
 */
export const goodBooks: Books = {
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
