import type { History } from '#test/chaos/history.ts'
import type { Checker, Violation } from './violation.ts'

function* findViolations(history: History): Generator<Violation> {
  for (const { sku, supplied, sold, left, committed, open, lowest, atMs } of history.final('stock')) {
    if (sold > supplied)
      yield { guarantee: 'P17', text: `${sku} is oversold: ${sold} of ${supplied} are sold`, atMs }
    if (lowest < 0)
      yield { guarantee: 'P17', text: `${sku} is oversold in one stock, which has ${lowest}`, atMs }
    if (committed !== open)
      yield { guarantee: 'P17', text: `${sku} has ${committed} committed, but ${open} in open orders`, atMs }
    if (left + sold !== supplied) {
      const text = `${sku} has ${left} in stock and ${sold} sold, but ${supplied} were supplied`
      yield { guarantee: 'P17', text, atMs }
    }
  }
}

/**
 * Checks that every supplied unit is finally either in stock or sold, that no more are sold, and that the
 * committed units are those of the open orders (P17).
 */
export const stock: Checker = { name: 'stock', check: (history) => [...findViolations(history)] }
