/** Orders that buy cards. */

import { describe, expect, test } from 'vitest'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { toHourSums } from '#node/shop/orders/reads/order-hours.ts'
import { getReason } from '#node/shop/quotes/exemption.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { SockShop } from '#test/fixtures/sock-shop.ts'
import { variantId, intentLine, merge, orderId, replace, tag, variant } from '#test/fixtures/stores.ts'
import { dayMs } from '#util/durations.ts'
import { CardShop, toHash } from './card-shop.ts'

describe('a product', () => {
  const outcomeOf = (reason: string) => ({
    value: { outcomes: [{ reason: expect.stringContaining(reason) }] },
  })

  test('becomes a gift card only after the merchant has confirmed the tax', () => {
    const { result } = new SockShop([]).voter.change(merge('mug', { isGiftCard: true }))
    expect(result).toMatchObject(outcomeOf('first confirm'))
  })

  test('that is a gift card can’t be free, and stays one if a change does not name the field', () => {
    const { voter } = new CardShop()
    const { result } = voter.change(replace('card', { variants: [variant('card', 0)] }))
    expect(result).toMatchObject(outcomeOf('can’t be free'))
  })
})

describe('an order of cards', () => {
  test('has no tax, shipping, code or promotion, and has its cards only once it is fully paid', () => {
    const shop = new CardShop(['FIVE', 'GIFT', 'SHIP'])
    const { id, quote } = shop.checkOut({ card: 5 }, { discountCode: 'WELCOME10' })
    expect(quote).toMatchObject({
      total: 25_000,
      taxes: [{ tax: 0 }],
      discount: 0,
      discountCode: null,
      shippingMethod: null,
    })
    expect(getReason(quote!.exemption!)).toBe('voucher')
    expect(shop.uses('WELCOME10')).toBe(0)
    shop.change(id, { to: 'paid', amount: 24_999 })
    expect(shop.listCards(id)).toEqual([])
    shop.change(id, { to: 'paid', amount: 1 }, { to: 'paid', amount: 25_000 }, 'refunded')
    expect(shop.listCards(id).map(({ balance }) => balance)).toEqual(Array(5).fill(5_000))
    expect(shop.listDocuments(id)).toMatchObject([{ total: 25_000, exemption: { isVoucher: true } }])
    expect(toHourSums(shop.get(id))).toMatchObject({ placed: 0, total: 0 })
  })

  test('is refused with goods, with over 100 cards, or if a card is to pay it', () => {
    const shop = new CardShop()
    expect(shop.checkOut({ card: 1, mug: 1 }).reason).toBe('cart-changed')
    expect(shop.checkOut({ card: 101 }).reason).toBe('too-large')
    const card = shop.issue()
    expect(shop.spend({ card: 1 }, [card, 5_000]).reason).toBe('gift-card-changed')
    const pay = { kind: 'gift-card.pay', order: shop.orderCards(), hash: toHash(card) } as const
    expect(() => shop.run(pay)).toThrow('can’t pay for gift cards')
  })

  test('can’t be edited, exchanged or created by staff', () => {
    const shop = new CardShop()
    expect(() => shop.edit(shop.orderCards(), { mug: 1 })).toThrow('can’t be edited or exchanged')
    expect(() => shop.exchange(shop.buyCard().purchase, { mug: 1 })).toThrow('can’t be edited or exchanged')
    expect(() => shop.create({ card: 1 })).toThrow('without an order')
  })

  test('in a further currency has round amounts, and keeps that currency switched on', () => {
    const shop = new CardShop()
    const currency = { ...zloty, isEnabled: true, languages: [] }
    shop.run({ kind: 'currency.put', change: currency })
    const id = orderId(900)
    shop.voter.place({ id, currency: 'PLN', lines: [intentLine('card', 1, 22_000)], tags: [tag('pln')] })
    const [card] = shop.listCards(shop.change(id, 'paid'))
    expect(card).toMatchObject({ currency: 'PLN', balance: 22_000 })
    const switchOff = { kind: 'currency.put', change: { ...currency, isEnabled: false } } as const
    expect(() => shop.run(switchOff)).toThrow('still have a balance')
    shop.run({ kind: 'gift-card.close', id: card!.id })
    expect(() => shop.run(switchOff)).not.toThrow()
  })

  test('in a currency that is switched off marks it as owed whenever a card gets money, until staff decide', () => {
    const shop = new CardShop()
    const put = (isEnabled: boolean) =>
      shop.run({ kind: 'currency.put', change: { ...zloty, isEnabled, languages: ['pl'] } })
    const read = () => shop.voter.shop.currency.findFurther('PLN')!
    const expectOwed = (giveMoney: () => unknown) => {
      put(false)
      expect(read().isOwed).toBeUndefined()
      giveMoney()
      expect(read()).toMatchObject({ isEnabled: false, isOwed: true })
      put(true)
      expect(read().isOwed).toBeUndefined()
    }
    put(true)
    const id = orderId(900)
    shop.voter.place({ id, currency: 'PLN', lines: [intentLine('card', 1, 22_000)], tags: [tag('pln')] })
    expectOwed(() => shop.change(id, 'paid'))
    shop.run({ kind: 'gift-card.close', id: shop.listCards(id)[0]!.id })

    const card = shop.issue(100, 'PLN')
    const socks = orderId(901)
    const terms = { availabilityIndex: shop.voter.index, giftCards: [{ hash: toHash(card), amount: 100 }] }
    shop.voter.place({
      id: socks,
      currency: 'PLN',
      lines: [intentLine('sock', 1, 4_499)],
      tags: [tag('s')],
      terms,
    })
    expectOwed(() => shop.change(socks, 'cancelled'))

    shop.run({ kind: 'gift-card.move', id: card, reason: 'spent', amount: -100, reference: 'sale' })
    expectOwed(() =>
      shop.run({ kind: 'gift-card.move', id: card, reason: 'returned', amount: 100, reference: 'return' }),
    )
  })
})

describe('delivery', () => {
  const present = {
    'giftCard.to': 'bo@example.com',
    'giftCard.message': 'Enjoy',
    'giftCard.day': '2026-03-01',
  }

  test('goes to the buyer at once, unless the line names a recipient and a day', () => {
    const shop = new CardShop()
    const { card } = shop.buyCard()
    expect(shop.card(card).recipient).toMatchObject({ email: buyerContact.email })
    expect(shop.listEvents(card)).toEqual(['gift-card.delivery-requested'])
    const [{ id, recipient }] = shop.listCards(shop.change(shop.orderCards(1, present), 'paid')) as [never]
    expect(recipient).toMatchObject({ email: 'bo@example.com', message: 'Enjoy' })
    shop.attend(58 * dayMs)
    expect(shop.card(id).sendAt).toBe('2026-02-28T23:00:00.000Z')
    expect(shop.listEvents(id)).toEqual([])
    shop.attend(dayMs)
    shop.attend(dayMs)
    expect(shop.listEvents(id)).toEqual(['gift-card.delivery-requested'])
  })

  test('happens at once if the day is none', () => {
    const shop = new CardShop()
    const [card] = shop.listCards(shop.change(shop.orderCards(1, { 'giftCard.day': '2026-02-30' }), 'paid'))
    expect(shop.listEvents(card!.id)).toHaveLength(1)
  })

  test('erasing the buyer deletes the recipient, but lets a present arrive first', () => {
    const shop = new CardShop()
    const { card, purchase } = shop.buyCard()
    const waiting = shop.change(shop.orderCards(1, present), 'paid')
    const { shop: rows } = shop.voter
    rows.transaction(() => [purchase, waiting].map((id) => rows.orders.erasePersonalData(id)))
    expect(shop.card(card)).not.toHaveProperty('recipient')
    expect(shop.card(card).balance).toBe(5_000)
    shop.attend(60 * dayMs)
    expect(shop.listCards(waiting)[0]).toHaveProperty('recipient')
    shop.attend(31 * dayMs)
    expect(JSON.stringify(shop.listCards(waiting))).not.toContain('bo@example.com')
  })
})

describe('a refund of the purchase', () => {
  test('is limited to what is unspent, closes the card, and can’t be voided', () => {
    const shop = new CardShop()
    const { card, purchase } = shop.buyCard()
    shop.spend({ book: 1 }, [card, 2_690])
    expect(() => shop.change(purchase, 'refunded')).toThrow('at most 2310')
    expect(() => shop.change(purchase, { to: 'credited', amount: 2_311 })).toThrow('at most 2310')
    shop.change(purchase, { to: 'refunded', amount: 2_310, reference: 'rest' })
    expect(shop.card(card)).toMatchObject({ status: 'closed', balance: 0 })
    expect(() => shop.change(purchase, { to: 'refund-voided', reference: 'rest' })).toThrow(
      'issue a new card',
    )
  })

  test('through Stripe closes the card before the money leaves', () => {
    const shop = new CardShop()
    const { card, purchase } = shop.buyCard('stripe')
    shop.run({ kind: 'payment.refund', order: purchase, reference: 'all' })
    expect(shop.listMovements(card)).toEqual(['sold 5000', 'revoked -5000'])
  })

  test('of one of two cards takes the unused one', () => {
    const shop = new CardShop()
    const purchase = shop.change(shop.orderCards(2), 'paid')
    const [used] = shop.listCards(purchase)
    shop.run({ kind: 'gift-card.move', id: used!.id, reason: 'spent', amount: -100, reference: 'till' })
    shop.change(purchase, { to: 'refunded', lines: [{ line: 0, quantity: 1 }] })
    expect(shop.listCards(purchase)).toMatchObject([
      { status: 'active', balance: 4_900 },
      { status: 'closed' },
    ])
  })
})

describe('a payment that is in doubt', () => {
  test('freezes the card during a dispute', () => {
    const shop = new CardShop()
    const { card, purchase } = shop.buyCard('stripe')
    shop.dispute(purchase, 'open')
    expect(shop.spend({ book: 1 }, [card, 2_690]).reason).toBe('gift-card-changed')
    shop.dispute(purchase, 'won')
    expect(shop.spend({ book: 1 }, [card, 2_690]).status).toBe('paid')
  })

  test('freezes the card while the payment is voided, and issues no second card', () => {
    const shop = new CardShop()
    const { purchase } = shop.buyCard()
    shop.change(purchase, { to: 'payment-voided', reference: 'transfer' })
    expect(shop.listCards(purchase)).toMatchObject([{ status: 'frozen', balance: 5_000 }])
    shop.change(purchase, 'paid')
    expect(shop.listCards(purchase)).toMatchObject([{ status: 'active', balance: 5_000 }])
  })

  test.for(['bank', 'stripe'] as const)(
    'closes the card after a chargeback by %s, and the spent part stays owed',
    (at) => {
      const shop = new CardShop()
      const { card, purchase } = shop.buyCard(at)
      shop.spend({ book: 1 }, [card, 2_690])
      if (at === 'bank') shop.change(purchase, 'charged-back')
      else shop.dispute(purchase, 'lost')
      expect(shop.card(card)).toMatchObject({ status: 'closed', balance: 0 })
      expect(shop.balance(purchase)).toBe(2_690)
    },
  )

  test('a pre-ordered card is issued only once its order is completed', () => {
    const shop = new CardShop()
    shop.editProduct('card', { variants: [{ id: variantId('card'), releaseDate: '2090-01-01' }] })
    const id = shop.change(shop.orderCards(), 'paid')
    expect(shop.listCards(id)).toEqual([])
    for (const _ of [1, 2]) shop.run({ kind: 'order.complete', id })
    expect(shop.listCards(id)).toMatchObject([{ balance: 5_000 }])
  })

  test('two charged-back cards of one purchase settle its debt only once', () => {
    const shop = new CardShop()
    const purchase = shop.change(shop.orderCards(2), 'paid')
    const [one, other] = shop.listCards(purchase).map(({ id }) => {
      shop.run({ kind: 'gift-card.add-code', id, seed: 'seed', hash: toHash(id), last4: id.slice(-4) })
      return id
    })
    const parked = shop.spend({ jacket: 1 }, [one!, 5_000], [other!, 5_000]).id
    shop.change(purchase, 'charged-back', { to: 'paid', amount: 4_000 })
    shop.change(parked, 'cancelled')
    expect([shop.listCards(parked), shop.balance(parked)]).toEqual([[], -4_000])
    shop.attend()
    expect(shop.balance(purchase)).toBe(0)
  })

  test('money that returns to a charged-back card settles the debt, and only the rest stays due', () => {
    const shop = new CardShop()
    const { card, purchase } = shop.buyCard()
    const parked = shop.spend({ jacket: 1 }, [card, 5_000]).id
    shop.change(purchase, 'charged-back', { to: 'paid', amount: 1_000 })
    shop.change(parked, 'cancelled')
    expect([shop.listCards(parked), shop.balance(parked)]).toEqual([[], -1_000])
    expect(publishHistory(shop.get(parked)).at(-1)!.giftCards).toMatchObject([
      { amount: 4_000, paysDebt: true },
    ])
    expect(shop.spend({ book: 1 }, [card, 100]).reason).toBe('gift-card-changed')
    shop.attend()
    expect(shop.balance(purchase)).toBe(0)
    expect(shop.card(card)).toMatchObject({ status: 'closed', balance: 0 })
  })
})

describe('an order that a bought card has paid', () => {
  function payWithBoughtCard(at: 'bank' | 'stripe', amount = 2_690) {
    const shop = new CardShop()
    const { card, purchase } = shop.buyCard(at)
    const { id } = shop.spend({ book: 1 }, [card, amount])
    return { shop, card, purchase, id, readHolds: () => shop.get(id).holds ?? [] }
  }

  test.for([{ to: 'charged-back' }, { to: 'payment-voided', reference: 'transfer' }] as const)(
    'is on hold after the purchase is $to, until that is paid again',
    (loss) => {
      const { shop, purchase, readHolds } = payWithBoughtCard('bank')
      shop.change(purchase, loss)
      expect(readHolds()).toEqual(['disputed'])
      shop.change(purchase, 'paid')
      expect(readHolds()).toEqual([])
    },
  )

  test.for([
    ['won', []],
    ['lost', ['disputed']],
  ] as const)('is on hold during a dispute that is then %s', ([status, holds]) => {
    const { shop, purchase, readHolds } = payWithBoughtCard('stripe')
    shop.dispute(purchase, 'open')
    expect(readHolds()).toEqual(['disputed'])
    shop.dispute(purchase, status)
    expect(readHolds()).toEqual(holds)
  })

  test.for([
    [2_310, []],
    [5_000, ['disputed']],
  ] as const)('after a refund of %i at the provider has the holds %j', ([amount, holds]) => {
    const { shop, purchase, readHolds } = payWithBoughtCard('stripe')
    const refunds = [{ id: 're_1', token: null, amount, status: 'succeeded' as const, failure: null }]
    shop.run({ kind: 'payment.refunds', order: purchase, payment: purchase, refunds })
    expect(readHolds()).toEqual(holds)
  })

  test('is not held if the card still covers a chargeback, or if it has shipped', () => {
    const { shop, purchase, id, readHolds } = payWithBoughtCard('bank')
    shop.change(purchase, { to: 'charged-back', amount: 1_000 })
    expect(readHolds()).toEqual([])
    shop.change(id, 'shipped')
    shop.change(purchase, 'charged-back')
    expect(readHolds()).toEqual([])
  })

  test('stays on hold until both its own dispute and that of the card are won', () => {
    const { shop, purchase, id, readHolds } = payWithBoughtCard('stripe', 1_000)
    shop.payAtStripe(id, 1_690)
    for (const [first, second] of [
      [purchase, id],
      [id, purchase],
    ]) {
      for (const order of [first!, second!]) shop.dispute(order, 'open', 1_690)
      shop.dispute(first!, 'won', 1_690)
      expect(readHolds()).toEqual(['disputed'])
      shop.dispute(second!, 'won', 1_690)
      expect(readHolds()).toEqual([])
    }
  })

  test('loses the hold when it is canceled, or when staff end it', () => {
    const { shop, card, purchase, id, readHolds } = payWithBoughtCard('bank')
    const other = shop.spend({ jacket: 1 }, [card, 1_000]).id
    shop.change(purchase, 'charged-back')
    shop.run({ kind: 'order.release-hold', order: other, hold: 'disputed' })
    shop.change(id, 'cancelled')
    shop.attend()
    expect([readHolds(), shop.get(other).holds]).toEqual([[], undefined])
  })
})
