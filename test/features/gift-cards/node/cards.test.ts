/** What staff and tills do with a card. */

import { expect, test } from 'vitest'
import { monthReport } from '#features/gift-cards/node/month-report.ts'
import { runReport } from '#test/fixtures/reports.ts'
import { CardShop, toHash } from './card-shop.ts'

test('a till debits once per reference, and never more than the balance', () => {
  const shop = new CardShop()
  const id = shop.issue()
  const debit = { kind: 'gift-card.move', id, reason: 'spent', amount: -3_000, reference: 'bon-1' } as const
  expect(shop.voter.run(debit).result).toEqual(shop.voter.run(debit).result)
  expect(shop.voter.run({ ...debit, amount: -1 }).result).toMatchObject({ code: 'key-reused' })
  expect(shop.voter.run({ ...debit, reference: 'bon-2' }).result).toMatchObject({
    code: 'gift-card-changed',
    data: { balance: 2_000 },
  })
  expect(shop.listMovements(id)).toEqual(['sold 5000', 'spent -3000'])
})

test('a closed card takes nothing from a till, and a correction opens it again', () => {
  const shop = new CardShop()
  const id = shop.issue()
  for (const _ of [1, 2]) shop.run({ kind: 'gift-card.close', id })
  const move = { kind: 'gift-card.move', id, amount: 700, reference: 'back' } as const
  expect(() => shop.run({ ...move, reason: 'returned' })).toThrow('closed')
  shop.run({ ...move, reason: 'corrected' })
  expect(shop.listMovements(id)).toEqual(['sold 5000', 'closed -5000', 'corrected 700'])
  expect(shop.card(id).status).toBe('active')
})

test('importing a code again issues nothing, even after staff have replaced it', () => {
  const shop = new CardShop()
  const id = shop.issue()
  shop.run({ kind: 'gift-card.replace', id })
  const row = { currency: 'USD', code: { hash: toHash(id), last4: '' } }
  const cards = [5_000, 9_000].map((amount) => ({ ...row, amount, reference: `row-${amount}` }))
  expect(shop.voter.run({ kind: 'gift-card.issue', origin: 'imported', cards }).result).toMatchObject({
    value: [
      { id, outcome: 'repeated' },
      { id, outcome: 'conflict' },
    ],
  })
})

test('a period’s movements add up to the balances of all cards', () => {
  const shop = new CardShop()
  const { card } = shop.buyCard()
  const book = shop.change(shop.spend({ book: 1 }, [card, 2_690]).id, 'shipped')
  shop.exchange(book, { mug: 1 })
  shop.change(book, 'refunded')
  shop.change(shop.create({ jacket: 1 }), 'paid', { to: 'refunded', isStoreCredit: true })
  const sum = (from: string, to: string) =>
    runReport(shop.voter.shop, monthReport, { from, to }).map(({ reason, amount }) => `${reason} ${amount}`)
  expect(sum('2026-01', '2026-02')).toEqual(['credited 15000', 'returned 800', 'sold 5000', 'spent -2690'])
  expect(sum('2026-02', '2026-03')).toEqual(['opening 18110'])
  expect(sum('2025-12', '2026-01')).toEqual([])
})
