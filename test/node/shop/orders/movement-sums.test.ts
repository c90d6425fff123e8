import { sumBy } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { movementSumReport } from '#node/shop/orders/balances/movement-sum-report.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { runReport } from '#test/fixtures/reports.ts'

const always = { from: '1970', to: '3000', after: 0 }

function sumByKind(shop: LedgerShop, request = always): Record<string, number> {
  const { items } = runReport(shop.voter.shop, movementSumReport, request)
  return Object.fromEntries(items.map(({ kind, amount }) => [kind, amount]))
}

test('the cached sums of payments follow each change of an order', () => {
  const shop = new LedgerShop()
  const [vase, book] = [shop.create({ vase: 1 }), shop.create({ book: 1 })]
  expect(sumByKind(shop)).toEqual({})
  shop.change(vase, { to: 'paid', amount: 1_000, reference: 'typo' })
  expect(sumByKind(shop)).toEqual({ paid: 1_000 })
  shop.change(vase, { to: 'payment-voided', reference: 'typo' })
  expect(sumByKind(shop)).toEqual({ paid: 1_000, 'payment-voided': -1_000 })
  shop.change(book, 'paid', { to: 'refunded', amount: 500 })
  expect(sumByKind(shop)).toEqual({ paid: 11_490, 'payment-voided': -1_000, refunded: -500 })
})

test('a period does not get the cached sums of another period', () => {
  const shop = new LedgerShop()
  const vase = shop.change(shop.create({ vase: 1 }), { to: 'paid', amount: 1_000 })
  shop.change(vase, { to: 'paid', amount: 2_000 })
  const { at } = shop.get(vase).history.at(-1)!
  expect(sumByKind(shop)).toEqual({ paid: 3_000 })
  expect(sumByKind(shop, { ...always, from: at })).toEqual({ paid: 2_000 })
  expect(sumByKind(shop, { ...always, to: at })).toEqual({ paid: 1_000 })
})

test('sums that run out of time continue from their cursor, and count each payment once', () => {
  const shop = new LedgerShop()
  for (const amount of [100, 20, 3]) {
    shop.change(shop.create({ mug: 1 }), { to: 'paid', amount })
    shop.voter.index += 1_000
  }
  const amounts = []
  for (let after: number | null = 0; after !== null;) {
    const steps = movementSumReport.read(shop.voter.shop['connection'], { ...always, after })
    const page = (steps.next().value ?? steps.next(true).value)!
    amounts.push(sumBy(page.items, ({ amount }) => amount))
    after = page.next
  }
  expect(amounts).toEqual([100, 20, 3, 0])
})
