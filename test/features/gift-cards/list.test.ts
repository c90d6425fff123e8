/** What the admin's pages say about gift cards. */

import { expect, test } from 'vitest'
import { giftCardsModule } from '#features/gift-cards/node/module.ts'
import { stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'
import { issue, order, startCardShop, toWords } from './card-shop.ts'

/** Starts a shop with a card that has a balance, one that an order has used up, and a closed one. */
async function setUp() {
  const { app } = await startCardShop()
  const clerk = await AdminClient.at(app)
  const [open, used, closed] = [await issue(app, 5_000), await issue(app, 500), await issue(app, 700)]
  const { id } = await order(app, { JACKET: 1 }, [used.code])
  await clerk.post(`/admin/gift-cards/${closed.id}/close`, {})
  return { app, clerk, cards: { open, used, closed }, id }
}

test('the list sums the balances, and it and its export have the cards of the filter', async () => {
  const { clerk, cards } = await setUp()
  expect(toWords(await clerk.get('/admin/gift-cards'))).toContain('Open balance €50.00')
  const listShown = (text: string) =>
    Object.entries(cards).flatMap(([state, { id }]) => (text.includes(id) ? state : []))
  for (const state of Object.keys(cards)) {
    const { text } = await clerk.get(`/admin/gift-cards?state=${state}&limit=1`)
    expect(listShown(text)).toEqual([state])
    const [, href = ''] = /href="([^"]*\/export[^"]*)"/.exec(text) ?? []
    expect(listShown((await clerk.get(href)).text)).toEqual([state])
  }
  expect(listShown((await clerk.get('/admin/gift-cards?origin=credited')).text)).toEqual([])
})

test('a movement names its order and a till’s reference, but no reference that Souk has made', async () => {
  const { app, clerk, cards } = await setUp()
  const { id } = await issue(app, 100, { reference: 'till-7' })
  await clerk.post(`/admin/gift-cards/${id}`, { key: 'c', sign: '1', amount: '1', note: 'Typo' })
  const words = toWords(await clerk.get(`/admin/gift-cards/${id}`))
  expect(words).toContain('till-7')
  expect(words).not.toContain('admin-')
  expect(toWords(await clerk.get(`/admin/gift-cards/${cards.used.id}`))).toContain('Spent · Order S-000001')
})

test('a card that can’t pay says why', async () => {
  const { app, clerk, cards, id } = await setUp()
  const pay = async ({ code }: { code: string }) =>
    toWords(await clerk.post(`/admin/orders/${id}/gift-card`, { code }))
  expect(await pay(cards.closed)).toContain('The gift card is closed.')
  expect(await pay(cards.used)).toContain('The gift card has no balance left.')
  const spend = (amount: number, currency: string) =>
    app.node
      .servicesOf(giftCardsModule)
      .giftCards.move({ id: cards.open.id as OrderId, reason: 'spent', reference: 'r', amount, currency })
  await expect(spend(-5_001, 'EUR')).rejects.toThrow('the gift card’s balance is less than this amount')
  await expect(spend(-1, 'USD')).rejects.toThrow('the gift card is in EUR, and can’t pay in USD')
})

test('the form for the first card is replaced by the way to the settings, until they are confirmed', async () => {
  const clerk = await AdminClient.at((await stockedShop()).app)
  const { text } = await clerk.get('/admin/gift-cards/new')
  expect(text).toContain('confirm how your gift cards are taxed')
  expect(text).not.toContain('name="amount"')
})
