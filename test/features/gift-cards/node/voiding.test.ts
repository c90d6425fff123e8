/** Taking back store credit, and refunds to cards. A jacket with shipping costs 150.00. */

import { expect, test, vi } from 'vitest'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { CardShop, toHash } from './card-shop.ts'

const jacket = [{ line: 0, quantity: 1 }]
const voiding = { to: 'refund-voided', reference: 'credit' } as const

/** Ships a jacket that was paid at Stripe, and refunds it as store credit, which gets its code. */
function giveCredit() {
  const shop = new CardShop()
  const { id } = shop.checkOut({ jacket: 1 }, { paymentMethod: 'online' })
  shop.payAtStripe(id, 15_000)
  shop.change(id, 'shipped', { to: 'refunded', reference: 'credit', lines: jacket, isStoreCredit: true })
  const card = shop.listCards(id)[0]!.id
  shop.run({ kind: 'gift-card.add-code', id: card, seed: 'seed', hash: toHash(card), last4: card.slice(-4) })
  return { shop, id, card }
}

test('unspent store credit is taken back once, and can then be refunded as money', () => {
  const { shop, id, card } = giveCredit()
  shop.change(id, { ...voiding, keepsCredit: true }, { ...voiding, keepsCredit: true })
  expect(shop.listMovements(card)).toEqual(['credited 15000', 'voided -15000'])
  expect([shop.get(id).payment, shop.balance(id)]).toEqual(['refund-due', -15_000])
  shop.refundAtStripe(id)
  expect([shop.listStripeRefunds(id), shop.balance(id)]).toEqual([[15_000], 0])
})

test('voiding store credit together with its credit leaves the order as it was', () => {
  const { shop, id, card } = giveCredit()
  shop.change(id, voiding)
  expect(shop.get(id)).toMatchObject({ status: 'shipped', payment: 'paid' })
  expect([shop.balance(id), shop.card(card).balance]).toEqual([0, 0])
})

test('a refund through a gateway sends money under the reference of a voided refund', () => {
  const { shop, id } = giveCredit()
  shop.change(id, { ...voiding, keepsCredit: true })
  const refund = { kind: 'payment.refund', order: id, reference: 'credit' } as const
  expect(() => shop.run(refund)).toThrow('this reference was voided')
  shop.run({ ...refund, revision: getRevision(shop.get(id)) })
  expect(shop.listStripeRefunds(id)).toEqual([15_000])
})

test.for(['open', 'closed'])('store credit that was partly spent stays, if its card is %s', (state) => {
  const { shop, id, card } = giveCredit()
  shop.spend({ book: 1 }, [card, 1])
  if (state === 'closed') shop.run({ kind: 'gift-card.close', id: card })
  expect(() => shop.change(id, voiding)).toThrow('no longer has the amount')
  expect(shop.balance(id)).toBe(0)
})

test('store credit that staff have closed is taken back', () => {
  const { shop, id, card } = giveCredit()
  shop.run({ kind: 'gift-card.close', id: card })
  shop.change(id, { ...voiding, keepsCredit: true })
  expect(shop.listMovements(card).slice(1)).toEqual(['closed -15000', 'closed 15000', 'voided -15000'])
  expect([shop.card(card).status, shop.balance(id)]).toEqual(['closed', -15_000])
})

test('a card gets its share again after a refund to it was voided', () => {
  const shop = new CardShop()
  const card = shop.issue()
  const { id } = shop.spend({ jacket: 1 }, [card, 5_000])
  shop.change(id, { to: 'paid', amount: 10_000 }, 'shipped')
  shop.change(id, { to: 'refunded', reference: 'credit', amount: 12_000 }, voiding)
  expect(shop.card(card).balance).toBe(0)
  shop.change(id, { to: 'refunded', lines: jacket })
  expect(shop.listMovements(card).slice(2)).toEqual(['returned 2000', 'voided -2000', 'returned 5000'])
})

test('the share of a closed card that staff kept by mistake is due again', () => {
  const shop = new CardShop()
  const card = shop.issue()
  const { id } = shop.spend({ book: 1 }, [card, 1_000])
  shop.run({ kind: 'gift-card.close', id: card })
  shop.change(id, 'cancelled', { to: 'refunded', reference: 'credit', keepsClosedShares: true }, voiding)
  expect([shop.balance(id), shop.card(card).balance]).toEqual([-1_000, 0])
  shop.change(id, 'refunded')
  expect(shop.listCards(id)).toMatchObject([{ status: 'active', balance: 1_000 }])
})

test('a refund that has paid the debt of a card’s buyer stays', () => {
  const shop = new CardShop()
  const { purchase, card } = shop.buyCard()
  const { id } = shop.spend({ book: 1 }, [card, 2_690])
  shop.change(id, 'shipped')
  shop.change(purchase, 'charged-back')
  shop.change(id, { to: 'refunded', reference: 'credit', amount: 1_000 })
  shop.attend()
  expect(() => shop.change(id, voiding)).toThrow('no longer has the amount')
})

test('store credit is not taken back before the upgrade is finalized', () => {
  const { shop, id } = giveCredit()
  vi.spyOn(shop.voter.shop, 'supports').mockImplementation(({ level }) => level < 5)
  expect(() => shop.change(id, voiding)).toThrow('once the upgrade is finalized')
})

test('a gateway’s refund may duplicate the money in a refund that staff have recorded', () => {
  const shop = new CardShop()
  const { id } = shop.spend({ jacket: 1 }, [shop.issue(), 5_000])
  shop.payAtStripe(id, 10_000)
  shop.change(id, 'shipped', { to: 'refunded', reference: 'credit', lines: jacket })
  const refunds = [{ id: 're_1', token: null, amount: 10_000, status: 'succeeded', failure: null } as const]
  shop.run({ kind: 'payment.refunds', order: id, payment: id, refunds })
  expect(shop.get(id).holds).toContain('possible-duplicate')
})
