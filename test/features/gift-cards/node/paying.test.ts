/** Cards as a payment. The shop is that of `SockShop`: a book with shipping costs 26.90. */

import { describe, expect, test } from 'vitest'
import { allocate } from '#features/gift-cards/node/gift-card.ts'
import { getAmountToPay, isResumable } from '#node/shop/orders/ledger/due.ts'
import { isExpired, isPaidOrShipped } from '#node/shop/orders/ledger/lifecycle.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { intent } from '#test/fixtures/stores.ts'
import { hourMs } from '#util/durations.ts'
import { CardShop, toHash } from './card-shop.ts'

const refused = { status: 'refused', reason: 'gift-card-changed' }

describe('placing', () => {
  test('a card that covers an order pays it at once, and the goods keep their tax', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const order = shop.spend({ book: 1 }, [card, 2_690])
    expect(order).toMatchObject({ status: 'paid', total: 2_690, quote: { taxes: [{ tax: 176 }] } })
    expect(order).not.toHaveProperty('paymentMethod')
    expect(order).not.toHaveProperty('payBy')
    expect(shop.listMovements(card)).toEqual(['sold 5000', 'spent -2690'])
    expect(shop.card(card).balance).toBe(2_310)
    expect(shop.listEvents(order.id)).toEqual(['order.placed', 'order.paid'])
    expect(shop.listDocuments(order.id)).toMatchObject([
      { total: 2_690, amountDue: 0, paidByGiftCard: 2_690 },
    ])
    expect(shop.voter.shop.unpaid.countUnits('client')).toBe(0)
  })

  test('a card that pays a part leaves an order that is unpaid in every other respect', () => {
    const shop = new CardShop()
    const order = shop.spend({ jacket: 1, mug: 1 }, [shop.issue(), 5_000])
    expect(order).toMatchObject({ status: 'placed', paymentMethod: 'online', payBy: expect.any(String) })
    expect(getAmountToPay(order)).toBe(11_200)
    expect(isResumable(order)).toBe(true)
    expect(isPaidOrShipped(order)).toBe(false)
    expect(shop.listEvents(order.id)).toEqual(['order.placed'])
    expect(shop.voter.shop.unpaid.countUnits('client')).toBe(1)
  })

  test('a retry returns the order with its payment, and debits nothing', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const { id } = shop.spend({ book: 1 }, [card, 2_690])
    const { result } = shop.voter.run({ kind: 'order.place', intent: intent({ id }) })
    expect(result).toMatchObject({ value: { status: 'paid' } })
    expect(shop.card(card).balance).toBe(2_310)
  })

  test('a card is refused if it is named twice, exceeds the total, or is closed, replaced or in another currency', () => {
    const shop = new CardShop()
    shop.run({ kind: 'currency.put', change: { ...zloty, isEnabled: true, languages: [] } })
    const [card, closed, replaced, foreign] = [
      shop.issue(),
      shop.issue(),
      shop.issue(),
      shop.issue(5_000, 'PLN'),
    ]
    shop.run({ kind: 'gift-card.close', id: closed })
    shop.run({ kind: 'gift-card.replace', id: replaced })
    expect(shop.spend({ jacket: 1 }, [card, 5_000], [card, 5_000])).toMatchObject(refused)
    expect(shop.spend({ book: 1 }, [card, 2_691])).toMatchObject(refused)
    for (const one of [closed, replaced, foreign])
      expect(shop.spend({ book: 1 }, [one, 100])).toMatchObject(refused)
  })

  test.for([
    { balances: [2_670], restMin: 50, amounts: [2_640] },
    { balances: [2_000, 670], restMin: 50, amounts: [2_000, 640] },
    { balances: [2_000, 5_000, 100], restMin: 50, amounts: [2_000, 690, 0] },
    { balances: [2_670], restMin: 0, amounts: [2_670] },
  ])(
    'cards with $balances pay $amounts of 26.90 if the rest must be $restMin',
    ({ balances, restMin, amounts }) => {
      expect(allocate(balances, 2_690, restMin)).toEqual(amounts)
    },
  )
})

describe('an order that ends', () => {
  test('expires although a card has paid a part, returns that part, and does not take it again if reopened', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const { id, quote } = shop.spend({ jacket: 1 }, [card, 5_000])
    expect(quote).toMatchObject({ total: 15_000, taxes: [{ tax: 2_395 }] })
    // Any later entry must leave the deadline running too.
    shop.run({ kind: 'gift-card.pay', order: id, hash: toHash(shop.issue(100)) })
    shop.voter.extraTimeMs += hourMs
    shop.run({ kind: 'order.expire', order: id })
    expect(isExpired(shop.get(id))).toBe(true)
    expect(shop.balance(id)).toBe(0)
    expect(shop.listMovements(card)).toEqual(['sold 5000', 'spent -5000', 'returned 5000'])
    shop.change(id, 'reopened')
    expect(shop.get(id)).toMatchObject({ status: 'placed', payBy: expect.any(String) })
    expect(shop.balance(id)).toBe(15_000)
    expect(shop.card(card).balance).toBe(5_000)
  })

  test('by a cancellation returns the card’s share at once, and leaves the money to be refunded', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const { id } = shop.spend({ jacket: 1 }, [card, 5_000])
    shop.payAtStripe(id, 10_000)
    shop.change(id, 'cancelled')
    expect(shop.card(card).balance).toBe(5_000)
    expect(shop.get(id)).toMatchObject({ status: 'cancelled', payment: 'refund-due' })
    shop.refundAtStripe(id)
    expect(shop.listStripeRefunds(id)).toEqual([10_000])
    expect(shop.get(id).status).toBe('refunded')
  })

  test('by a whole refund through Stripe gives the card its share once', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const { id } = shop.spend({ jacket: 1 }, [card, 5_000])
    shop.payAtStripe(id, 10_000)
    shop.refundAtStripe(id)
    expect(shop.listStripeRefunds(id)).toEqual([10_000])
    expect(shop.card(card).balance).toBe(5_000)
    expect(shop.get(id)).toMatchObject({ status: 'refunded', payment: 'refunded' })
  })
})

describe('a refund', () => {
  test('goes to Stripe up to what Stripe brought, and then to the card', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const { id } = shop.spend({ jacket: 1, mug: 2 }, [card, 5_000])
    shop.payAtStripe(id, 12_400)
    shop.change(id, 'shipped')
    shop.refundAtStripe(id, { lines: [{ line: 1, quantity: 2 }] })
    expect(shop.card(card).balance).toBe(0)
    shop.refundAtStripe(id, { lines: [{ line: 0, quantity: 1 }] })
    expect(shop.listStripeRefunds(id)).toEqual([2_400, 10_000])
    expect(shop.card(card).balance).toBe(5_000)
    expect(shop.get(id).status).toBe('refunded')
  })

  test('goes to the last card first, and only once if it is repeated', () => {
    const shop = new CardShop()
    const [first, last] = [shop.issue(2_000), shop.issue(690)]
    const { id } = shop.spend({ book: 1 }, [first, 2_000], [last, 690])
    const refund = { to: 'refunded', amount: 1_000, reference: 'goodwill' } as const
    shop.change(id, refund, refund)
    expect(shop.card(last).balance).toBe(690)
    expect(shop.card(first).balance).toBe(310)
  })

  test.for(['original', 'exchange'])(
    'of an exchange, made on the %s, goes to the original order’s card',
    (on) => {
      const shop = new CardShop()
      const card = shop.issue()
      const { id } = shop.spend({ book: 1 }, [card, 2_690])
      shop.change(id, 'shipped')
      const exchange = shop.exchange(id, { mug: 1 })
      expect(shop.balance(id)).toBe(-800)
      shop.change(on === 'original' ? id : exchange, 'refunded')
      expect(shop.card(card).balance).toBe(on === 'original' ? 3_110 : 3_510)
    },
  )

  test('as store credit issues a card, and sends nothing to Stripe', () => {
    const shop = new CardShop()
    const { id } = shop.checkOut({ jacket: 1 })
    shop.payAtStripe(id, 15_000)
    shop.change(id, 'shipped', { to: 'refunded', lines: [{ line: 0, quantity: 1 }], isStoreCredit: true })
    const [credit] = shop.listCards(id)
    expect(credit).toMatchObject({ origin: 'credited', balance: 15_000, status: 'active' })
    expect(shop.listEvents(credit!.id)).toEqual(['gift-card.delivery-requested'])
    expect(shop.listDocuments(id)[1]).toMatchObject({ kind: 'credit-note', taxes: [{ tax: 2_395 }] })
    expect(() => shop.refundAtStripe(id, { amount: 1 })).toThrow('at most 0')
  })

  test('as store credit uses up the money, so that the rest still goes to the card that paid', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const { id } = shop.spend({ jacket: 1 }, [card, 5_000])
    shop.payAtStripe(id, 10_000)
    shop.change(id, 'shipped', { to: 'refunded', amount: 9_000, isStoreCredit: true })
    shop.refundAtStripe(id)
    expect(shop.listStripeRefunds(id)).toEqual([1_000])
    expect(shop.card(card).balance).toBe(5_000)
  })

  test('to a card that staff have closed issues a new card', () => {
    const shop = new CardShop()
    const card = shop.issue()
    const { id } = shop.spend({ book: 1 }, [card, 2_690])
    shop.run({ kind: 'gift-card.close', id: card })
    shop.change(id, 'refunded')
    expect(shop.card(card)).toMatchObject({ status: 'closed', balance: 0 })
    expect(shop.listCards(id)).toMatchObject([{ origin: 'credited', balance: 2_690 }])
  })

  test('to a closed card names the new card, and counts as the closed card’s share', () => {
    const shop = new CardShop()
    const [open, closed] = [shop.issue(), shop.issue()]
    const { id } = shop.spend({ book: 1 }, [open, 1_690], [closed, 1_000])
    shop.run({ kind: 'gift-card.close', id: closed })
    shop.change(id, { to: 'refunded', amount: 600 }, 'refunded')
    const credits = shop.listCards(id)
    const toCredit = (amount: number) => ({
      id: credits.find(({ balance }) => balance === amount)!.id,
      amount,
      isStoreCredit: true,
      replaces: closed,
    })
    expect(
      publishHistory(shop.get(id))
        .flatMap(({ giftCards }) => giftCards ?? [])
        .slice(2),
    ).toEqual([toCredit(600), toCredit(400), expect.objectContaining({ id: open, amount: 1_690 })])
  })
})

test('a card’s payment can’t be voided or charged back', () => {
  const shop = new CardShop()
  const { id } = shop.spend({ jacket: 1 }, [shop.issue(), 5_000])
  expect(() => shop.change(id, 'charged-back')).toThrow('at most 0')
  expect(() => shop.change(id, 'payment-voided')).toThrow('no such payment or refund')
})

test('a new invoice does not count what a card has paid for an item that was exchanged', () => {
  const shop = new CardShop()
  const { id } = shop.spend({ jacket: 2 }, [shop.issue(30_000), 30_000])
  shop.exchange(shop.change(id, 'shipped'), { jacket: 1 })
  shop.change(id, { to: 'credited', amount: 100 })
  shop.change(id, { to: 'voided', entry: shop.get(id).history.length - 1 })
  const invoice = shop.listDocuments(id).findLast(({ kind }) => kind === 'invoice')
  expect(invoice).toMatchObject({ paidByGiftCard: 15_000 })
})

test('staff apply a card to what is due, and to no more', () => {
  const shop = new CardShop()
  const card = shop.issue()
  const order = shop.create({ book: 1 })
  const pay = { kind: 'gift-card.pay', order, hash: toHash(card) } as const
  expect(() => shop.run({ ...pay, amount: 2_691 })).toThrow('less than that is due')
  shop.run(pay)
  expect(shop.get(order).status).toBe('paid')
  expect(() => shop.run(pay)).toThrow('less than that is due')
  expect(shop.card(card).balance).toBe(2_310)
})

describe('the share of a closed card', () => {
  function payWithClosedCard(amount = 1_000) {
    const shop = new CardShop()
    const [open, closed] = [shop.issue(), shop.issue()]
    const { id } = shop.spend({ book: 1 }, [closed, amount], [open, 1_000])
    shop.run({ kind: 'gift-card.close', id: closed })
    return { shop, id, open, closed }
  }

  test.for(['cancellation', 'expiry'])('stays due after a %s, and an open card gets its own', (ending) => {
    const { shop, id, open, closed } = payWithClosedCard()
    if (ending === 'cancellation') shop.change(id, 'cancelled')
    else {
      shop.voter.extraTimeMs += 3_600_000
      shop.run({ kind: 'order.expire', order: id })
    }
    shop.attend()
    expect(shop.get(id)).toMatchObject({ status: 'cancelled', payment: 'refund-due' })
    expect([shop.balance(id), shop.card(open).balance, shop.card(closed).balance]).toEqual([-1_000, 5_000, 0])
    expect(shop.listCards(id)).toEqual([])
  })

  test('becomes a new card once staff refund it', () => {
    const { shop, id } = payWithClosedCard()
    shop.change(id, 'cancelled', { to: 'refunded', amount: 1_000 })
    expect([shop.balance(id), shop.listCards(id)]).toMatchObject([0, [{ status: 'active', balance: 1_000 }]])
  })

  test('goes to nobody if staff keep it', () => {
    const { shop, id, closed } = payWithClosedCard()
    shop.change(id, 'cancelled', { to: 'refunded', amount: 1_000, keepsClosedShares: true })
    shop.attend()
    expect([shop.balance(id), shop.listCards(id)]).toEqual([0, []])
    expect(shop.card(closed)).toMatchObject({ status: 'closed', balance: 0 })
    expect(shop.listMovements(closed).slice(-2)).toEqual(['returned 1000', 'closed -1000'])
  })

  test.for([false, true])('is part of a refund through a gateway, kept: %s', (isKept) => {
    const { shop, id, open } = payWithClosedCard()
    shop.payAtStripe(id, 690)
    const keeping = isKept && { keepsClosedShares: true as const }
    shop.run({
      kind: 'payment.refund',
      order: id,
      reference: 'all',
      lines: [{ line: 0, quantity: 1 }],
      shipping: true,
      ...keeping,
    })
    expect([shop.listStripeRefunds(id), shop.card(open).balance]).toEqual([[690], 5_000])
    expect(shop.listCards(id).map(({ balance }) => balance)).toEqual(isKept ? [] : [1_000])
    expect(shop.balance(id)).toBe(-690)
  })
})
