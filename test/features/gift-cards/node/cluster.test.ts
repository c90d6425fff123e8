/** Cards through failovers, restores and a change of the cluster secret. */

import { expect, test } from 'vitest'
import { digestCode, revealCode } from '#features/gift-cards/codes.ts'
import { giftCardsModule } from '#features/gift-cards/node/module.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { invoicingSettings } from '#test/fixtures/invoices.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { Customer, newCustomer } from '#test/node/shop/orders/customer.ts'
import { dayMs } from '#util/durations.ts'
import { toHash } from './card-shop.ts'

const hash = 'a'.repeat(64)
const cardsOf = ({ up }: SimulatedCluster) => up[0]!.api.servicesOf(giftCardsModule).giftCards

async function issue(cluster: SimulatedCluster, amount: number, hasCode = true) {
  const cards = [
    { reference: `r${amount}`, amount, currency: 'USD', ...(hasCode && { code: { hash, last4: 'AB' } }) },
  ]
  return (await cluster.run(cardsOf(cluster).issue({ origin: 'sold', cards })))[0]!.id
}

/** Orders a lamp with the card. It costs 10.00, unless it is given another `price`. */
async function orderLamp(cluster: SimulatedCluster, { card = hash, price = 1_000 } = {}) {
  const customer = new Customer(cluster, 1)
  if (price !== 1_000) await customer.setPrice('LAMP', price)
  await customer.add()
  return (await customer.place('key', { giftCards: [{ hash: card, amount: price }] })).order
}

test('16 shoppers who order with one card as the primary dies spend it once', async () => {
  const cluster = await stockedCluster(1, { hasOwnVoters: true, nodeConfig: { orderWaitMs: 20_000 } })
  const id = await issue(cluster, 10_000)
  const customers = Array.from({ length: 16 }, () => new Customer(cluster, 1))
  await customers[0]!.setPrice('LAMP', 1_890)
  for (const customer of customers) await customer.add()
  const primary = cluster.primary!
  const orders = customers.map((one) => one.order('key', { giftCards: [{ hash, amount: 1_890 }] }))
  await cluster.waitFor(
    'the first order is stored',
    () => primary.stores.shop.giftCards.get(id)!.balance < 10_000,
  )
  primary.kill()
  const outcomes = (await cluster.run(Promise.all(orders))).map(({ order }) => order.reason ?? order.status)
  expect(outcomes.toSorted()).toEqual([...Array(11).fill('gift-card-changed'), ...Array(5).fill('paid')])
  expect((await cluster.run(cardsOf(cluster).get(id))).balance).toBe(550)
})

test('without a primary, a card can be looked up, and its orders wait until the balance decides', async () => {
  const customer = await newCustomer()
  const { cluster, voters } = customer
  await issue(cluster, 1_500)
  await cluster.runFor(1_000)
  const [survivor, ...lost] = voters.toSorted((one) => (one === cluster.primary ? 1 : -1))
  for (const voter of lost) voter.kill()
  await cluster.runFor(5_000)
  expect(await cluster.run(cardsOf(cluster).find(hash))).toMatchObject({ balance: 1_500 })
  const orders = [await orderLamp(cluster), await orderLamp(cluster)]
  expect(orders).toMatchObject([{ status: 'pending' }, { status: 'pending' }])
  for (const voter of lost) voter.start()
  const decide = () => orders.flatMap(({ id }) => survivor!.stores.shop.orders.get(id) ?? [])
  await cluster.waitFor('both are decided', () => decide().length === 2)
  expect(
    decide()
      .map((one) => one.reason ?? one.status)
      .toSorted(),
  ).toEqual(['gift-card-changed', 'paid'])
})

test('after a restore, orders that an older card pays are held until the review is finished', async () => {
  const original = await stockedCluster(1)
  const id = await issue(original, 5_000)
  const file = await original.run(takeBackup(original.primary!))
  await orderLamp(original, { price: 2_690 })
  const cluster = await restoredCluster(file, { nodes: 1 })
  expect(await orderLamp(cluster, { price: 1_890 })).toMatchObject({ status: 'paid', holds: ['restored'] })
  const correction = { id, reason: 'corrected', amount: -2_690, reference: 'lost order' } as const
  expect(await cluster.run(cardsOf(cluster).move(correction))).toMatchObject({ balance: 420 })

  const code = { hash: toHash(id), last4: 'CD' }
  const cards = [{ reference: 'new', amount: 1_890, currency: 'USD', code }]
  await cluster.run(cardsOf(cluster).issue({ origin: 'sold', cards }))
  expect(await orderLamp(cluster, { card: code.hash, price: 1_890 })).not.toHaveProperty('holds')
  await cluster.run(cluster.primary!.api.review.finish({ issueDocuments: false, notify: false }))
  const later = await orderLamp(cluster, { price: 420 })
  expect(later.status).toBe('paid')
  expect(later).not.toHaveProperty('holds')
})

test('a release gives a new order that an older card has paid its events and its invoice, unlike an older order', async () => {
  const original = await stockedCluster(1)
  await issue(original, 5_000)
  const older = await orderLamp(original)
  const cluster = await restoredCluster(await original.run(takeBackup(original.primary!)), { nodes: 1 })
  const { api, stores } = cluster.primary!
  const { value, revision } = api.quotes.settings()
  await cluster.run(api.quotes.configure({ ...value, seller: invoicingSettings.seller }, revision))
  await cluster.run(api.orders.change(older.id, { to: 'shipped' }))
  const newer = await orderLamp(cluster)
  await cluster.run(api.review.finish({ issueDocuments: false, notify: false }))
  const events = stores.shop.events.after(0, 1_000)
  const listEvents = (id: string) => events.flatMap(({ subject, type }) => (subject === id ? type : []))
  expect(listEvents(newer.id)).toContain('order.placed')
  expect(stores.shop.orders.get(newer.id)).not.toHaveProperty('withheldDocuments')
  expect(events.filter(({ type }) => type === 'invoice.issued')).toHaveLength(1)
  expect(listEvents(older.id)).not.toContain('order.shipped')
  expect(stores.shop.orders.get(older.id)).toMatchObject({ withheldDocuments: [0] })
})

test('a code is the same at each call, is in no row, outlasts the cluster secret, and is forgotten', async () => {
  const cluster = await stockedCluster(1)
  const { api: node, stores } = cluster.primary!
  const id = await issue(cluster, 5_000, false)
  const reveal = (...keys: string[]) => {
    const signer = new Keyring(keys.map((key) => `${key}:${btoa(key.repeat(32))}`).join('\n'))
    return cluster.run(revealCode({ node, signer }, id))
  }
  const find = async (code: string) =>
    await cluster.run(cardsOf(cluster).find((await digestCode(code))!.hash))
  const [first, raced] = await Promise.all([reveal('a'), reveal('a')])
  expect(first).toMatch(/^(?:[\dA-Z]{4}-){3}[\dA-Z]{4}$/)
  expect([raced, await reveal('a', 'b')]).toEqual([first, first])
  const files = Buffer.concat(Object.values(stores.serialize())).toString('latin1')
  expect(files).toContain(id)
  for (const spelling of [first!, first!.replaceAll('-', '')]) expect(files).not.toContain(spelling)

  const second = await reveal('b')
  expect(second).not.toBe(first)
  for (const code of [first!, second!]) expect(await find(code)).toMatchObject({ id })
  cluster.setClusterTime(31 * dayMs)
  await cluster.waitFor('the seed is deleted', () => stores.shop.giftCards.get(id)!.secret === undefined)
  expect(await reveal('b')).toBeNull()

  await cluster.run(cardsOf(cluster).replace({ id }))
  expect(await find((await reveal('b'))!)).toMatchObject({ id, balance: 5_000 })
  for (const code of [first!, second!]) expect(await find(code)).toBeNull()
})

test('a code’s spelling does not matter, and a short code shows fewer of its characters', async () => {
  expect(await digestCode(' 7m2k–qx9d o4rt-hv5b')).toEqual(await digestCode('7M2KQX9D04RTHV5B'))
  expect(await digestCode('SUMMER42')).toMatchObject({ last4: '42' })
  expect((await digestCode('555555OI'))!.hash).not.toBe((await digestCode('55555501'))!.hash)
  expect(await digestCode('SHORT')).toBeNull()
})

test('erasing a recipient keeps the card’s balance', async () => {
  const cluster = await stockedCluster(1)
  const cards = [{ reference: 'r', amount: 900, currency: 'USD', recipient: { email: 'Bo@example.com' } }]
  await cluster.run(cardsOf(cluster).issue({ origin: 'sold', cards }))
  const { items } = await cluster.run(cardsOf(cluster).list({ email: 'bo@example.com', limit: 9 }))
  await cluster.run(cluster.primary!.api.erasures.erase('bo@example.com'))
  const { recipient: _recipient, ...kept } = items[0]!
  expect(await cluster.run(cardsOf(cluster).get(kept.id))).toEqual(kept)
})
