import { checkCards } from '#test/sim/checkers/cards.ts'
import type { Checker } from './violation.ts'

/** Checks that no gift card is overdrawn, and that the movements equal the orders' and the till's (P32). */
export const cards: Checker = {
  name: 'cards',
  check: (history) =>
    history
      .final('cards')
      .flatMap(({ record, atMs }) =>
        [...checkCards(record)].map((text) => ({ guarantee: 'P32', text, atMs })),
      ),
}
