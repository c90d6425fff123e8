/**
 * Checks totals, stock, codes, refunds, invoices and unpaid units (P7, P17 to P20, P23, P25) with the
 * simulator's checker.
 */

import { checkBooks, checkDocumentsUnchanged, checkSeries } from '../../sim/checkers/books.ts'
import type { History } from '../history.ts'
import type { Checker, Violation } from './violation.ts'

function checkRestores(history: History): Violation[] {
  return history.final('documents').flatMap(({ shops, atMs }) => {
    const found = [...shops.flatMap(checkSeries), ...checkDocumentsUnchanged(shops.flat())]
    return found.map((text) => ({ guarantee: 'P20', text: `after a restore, ${text}`, atMs }))
  })
}

export const books: Checker = {
  name: 'books',
  check: (history) => [
    ...history
      .final('books')
      .flatMap((line) =>
        checkBooks(line.books, line.earlier).map((found) => ({ ...found, atMs: line.atMs })),
      ),
    ...checkRestores(history),
  ],
}
