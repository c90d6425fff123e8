/**
 * Corruptions of a history that each violate one guarantee about totals, stock, codes, refunds or invoices.
 */

import type { BookedDocument, BookedEntry, Books } from '../../sim/checkers/books.ts'
import type { HistoryLine } from '../history.ts'
import {
  isAttempt,
  isFinal,
  isPlaced,
  replaceOne,
  type Corruption,
  type CorruptionCase,
} from './corruptions.ts'
import { at19, createDocument } from './good-books.ts'

type FinalBooks = Extract<HistoryLine, { type: 'final'; of: 'books' }>
type FinalDocuments = Extract<HistoryLine, { type: 'final'; of: 'documents' }>

function corruptBooks(change: (books: Books) => Partial<Books>): Corruption {
  return replaceOne(isFinal<FinalBooks>('books'), (line) => ({
    ...line,
    books: { ...line.books, ...change(line.books) },
  }))
}

function corruptLastRefund(change: Partial<BookedEntry>): Corruption {
  return corruptBooks(({ orders }) => ({
    orders: orders.map(({ history, ...order }) => ({
      ...order,
      history: order.status === 'refunded' ? history.with(-1, { ...history.at(-1)!, ...change }) : history,
    })),
  }))
}

function corruptDocument(index: number, change: Partial<BookedDocument>): Corruption {
  return corruptBooks(({ documents }) => ({
    documents: documents.with(index, { ...documents[index]!, ...change }),
  }))
}

export const bookCorruptions: CorruptionCase[] = [
  {
    what: 'an order costs more than the shopper saw',
    guarantee: 'P7',
    words: /costs \d+; the shopper saw/,
    corrupt: (lines) => {
      const key = lines.find(isAttempt(isPlaced))?.input.key
      for (const [index, line] of lines.entries())
        if (line.type === 'attempt' && line.input.key === key)
          lines[index] = { ...line, input: { ...line.input, total: 1 } }
      return key !== undefined
    },
  },
  {
    what: 'a total is not the sum of its parts',
    guarantee: 'P7',
    words: /costs 3808, its parts 3809/,
    corrupt: corruptBooks(({ orders }) => ({ orders: orders.map((order) => ({ ...order, shipping: 501 })) })),
  },
  {
    what: 'a refunded unit ships',
    guarantee: 'P25',
    words: /ships 1 of line 0, with 0 left/,
    corrupt: corruptBooks(({ orders }) => ({
      orders: orders.map((order) =>
        order.status === 'refunded'
          ? {
              ...order,
              history: [...order.history, { status: 'shipped', lines: [{ line: 0, quantity: 1 }] }],
            }
          : order,
      ),
    })),
  },
  {
    what: 'a unit vanishes',
    guarantee: 'P17',
    words: /0 in stock and 5 sold, but 6 were supplied/,
    corrupt: corruptBooks(() => ({ stock: [{ variant: 'A', quantity: 0, supplied: 6 }] })),
  },
  {
    what: 'a client reserves more than the limit',
    guarantee: 'P23',
    words: /3 unpaid units of 2/,
    corrupt: corruptBooks(({ orders }) => ({
      orders: orders.with(0, { ...orders[0]!, status: 'placed', history: [{ status: 'placed' }] }),
      unpaidUnitsMax: 2,
    })),
  },
  {
    what: 'a variant is oversold',
    guarantee: 'P17',
    words: /oversold/,
    corrupt: corruptBooks(() => ({ stock: [{ variant: 'A', quantity: -1, supplied: 4 }] })),
  },
  {
    what: 'an order is placed after its only attempt got out-of-stock',
    guarantee: 'P17',
    words: /was refused \(out-of-stock\), and is placed/,
    corrupt: (lines, random) => {
      const countAttempts = (key: string | undefined): number =>
        lines.filter(isAttempt(({ input }) => input.key === key)).length
      return replaceOne(
        isAttempt((attempt) => isPlaced(attempt) && countAttempts(attempt.input.key) === 1),
        (line) => ({ ...line, outcome: 'fail', status: 409, problem: 'out-of-stock', output: {} }),
      )(lines, random)
    },
  },
  {
    what: 'a code is used too often',
    guarantee: 'P18',
    words: /is for 1, and 2 orders hold it/,
    corrupt: corruptBooks(() => ({ codes: [{ code: 'TEN', uses: 2, usesMax: 1 }] })),
  },
  {
    what: 'a canceled order keeps its use of a code',
    guarantee: 'P18',
    words: /counts 3 uses, and 2 orders hold it/,
    corrupt: corruptBooks(() => ({ codes: [{ code: 'TEN', uses: 3, usesMax: 3 }] })),
  },
  {
    what: 'more is refunded than was paid',
    guarantee: 'P19',
    words: /payments of 3808 and refunds of 3809/,
    corrupt: corruptLastRefund({ amount: 2_738 }),
  },
  {
    what: 'a cent of tax is credited as net',
    guarantee: 'P19',
    words: /its credits are 3201 \+ 607/,
    corrupt: corruptLastRefund({ credit: { lines: [{ line: 0, quantity: 2 }], taxes: at19(2_301, 436) } }),
  },
  {
    what: 'an order of staff is acknowledged and lost',
    guarantee: 'P4',
    words: /of staff is lost/,
    corrupt: (lines) => {
      const attempt = lines.find(isAttempt(isPlaced))
      return attempt !== undefined && lines.push({ ...attempt, kind: 'order.create', operation: -1 }) > 0
    },
  },
  {
    what: 'an order is edited without a request',
    guarantee: 'P4',
    words: /was edited to 3 A more often/,
    corrupt: corruptBooks(({ orders }) => ({
      orders: orders.map((order) => ({
        ...order,
        history: [{ status: 'edited', previous: order }, ...order.history],
      })),
    })),
  },
  {
    what: 'money leaves an order for no exchange',
    guarantee: 'P19',
    words: /is offset against open, which is no exchange of it/,
    corrupt: corruptLastRefund({ exchange: { order: 'open' } }),
  },
  {
    what: 'a number is skipped',
    guarantee: 'P20',
    words: /the series INV has the numbers 1, 3/,
    corrupt: corruptDocument(1, { number: 'INV-000003' }),
  },
  {
    what: 'a number is used twice',
    guarantee: 'P20',
    words: /the series CN has the numbers 1, 1/,
    corrupt: corruptDocument(3, { number: 'CN-000001' }),
  },
  {
    what: 'an invoice changes',
    guarantee: 'P20',
    words: /the document INV-000001 is .* and renamed/,
    corrupt: corruptDocument(0, { content: 'renamed' }),
  },
  {
    what: 'an invoice is replaced, but not withdrawn',
    guarantee: 'P20',
    words: /the withdrawn INV-000001 is of/,
    corrupt: corruptDocument(0, { replaces: 'INV-000001' }),
  },
  {
    what: 'a refund has no credit note',
    guarantee: 'P20',
    words: /its credit notes are of 900/,
    corrupt: corruptBooks(({ documents }) => ({ documents: documents.slice(0, -1) })),
  },
  {
    what: 'a restored shop reuses a number',
    guarantee: 'P20',
    words: /after a restore, the document INV-000001/,
    corrupt: replaceOne(isFinal<FinalDocuments>('documents'), (line) => ({
      ...line,
      shops: [...line.shops, [createDocument('INV-000001', 'another', at19(100, 19))]],
    })),
  },
]
