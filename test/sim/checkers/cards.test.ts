import { expect, test } from 'vitest'
import { checkCards, type BookedMovement, type CardBooks } from './cards.ts'

const sold = { amount: 50, reason: 'sold' }
const spent = { amount: -30, reason: 'spent', order: 'a' }
const debit = { amount: -10, reason: 'spent', reference: 'bon' }
const withMovements = (balance: number, ...movements: BookedMovement[]) => ({
  cards: [{ id: 'card', balance, movements }],
})
const good: CardBooks = {
  ...withMovements(10, sold, spent, debit),
  orders: [{ id: 'a', paid: 30, refunded: 0 }],
  debits: [{ reference: 'bon', isDone: true }],
}

test('books that add up have no violation', () => {
  expect([...checkCards(good)]).toEqual([])
})

test.for<[string, Partial<CardBooks>]>([
  ['its movements are 10', withMovements(20, sold, spent, debit)],
  ['was overdrawn', withMovements(10, spent, sold, debit)],
  ['have lost 0', withMovements(40, sold, debit)],
  ['they have got 0', { orders: [{ id: 'a', paid: 30, refunded: 30 }] }],
  ['which does not exist', { orders: [] }],
  ['is there 2 times', withMovements(0, sold, spent, debit, debit)],
  ['is there 0 times', withMovements(20, sold, spent)],
])('the checker of gift cards reports: %s', ([text, change]) => {
  expect([...checkCards({ ...good, ...change })]).toEqual([expect.stringContaining(text)])
})
