import type { History } from '#test/chaos/history.ts'
import type { Checker, Violation } from './violation.ts'

function* findViolations(history: History): Generator<Violation> {
  for (const { sku, supplied, sold, left, atMs } of history.final('stock')) {
    if (sold > supplied)
      yield { guarantee: 'P17', text: `${sku} is oversold: ${sold} of ${supplied} are sold`, atMs }
    if (left + sold !== supplied) {
      const text = `${sku} has ${left} in stock and ${sold} sold, but ${supplied} were supplied`
      yield { guarantee: 'P17', text, atMs }
    }
  }
}

/** Checks that every supplied unit is finally either in stock or sold, and that no more are sold (P17). */
export const stock: Checker = { name: 'stock', check: (history) => [...findViolations(history)] }
