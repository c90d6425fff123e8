/**
 * Runs this tree on the stored rows of a few hundred orders of 1.0.0, and checks that the API says the same
 * about them as 1.0.0 did. Never record the orders again to make this pass; see orders/README.md.
 */

import { pick } from 'es-toolkit'
import { describe, expect, test } from 'vitest'
import { intendedChanges } from './orders/changes.ts'
import { countOrders, fixturePath, readShops } from './orders/recording.ts'
import { listDifferences, replay } from './orders/replay.ts'
import { startStoredShop } from './orders/stored-shop.ts'

/** Every `EventKind` of 1.0.0. */
const eventKinds =
  `pending placed refused expired cancelled reopened completed contact-changed method-changed paid
  payment-failed payment-voided charged-back chargeback-reversed chargeback-voided written-off
  write-off-voided refund-requested refunded refund-failed refund-withdrawn refund-reversed
  refund-voided credited credit-voided offset exchanged return-voided edited repriced shipped
  partially-shipped overshipped shipment-cancelled overshipment-restocked tracking-changed collected
  return-received return-waived return-awaited`.split(/\s+/)

/** Fields of the API that only some orders have, and that no kind of event implies. */
const rareFields = `amountToCollect awaitedReturns awaitsPickup erasure exemption giftCards holds
  isCancellationRequested isGift isPaymentProcessing isStoreCredit keepsLines promotions refunding releaseDate
  requiresShipping`.split(/\s+/)

/** The fixture is read for each test, because test files share a process, and the fixture is large. */
const readFixture = () => readShops(fixturePath)

test('this tree says the same as 1.0.0 about the recorded orders, except for listed changes', async () => {
  const differences: string[] = []
  const changes = new Set<string>()
  for (const shop of readFixture()) {
    const result = await replay(shop)
    differences.push(...result.differences)
    for (const name of result.changes) changes.add(name)
  }
  expect(differences.slice(0, 20), `the first of ${differences.length} differences`).toEqual([])
  const listed = intendedChanges.flatMap(({ name, isRare }) => (isRare ? [] : name))
  expect(changes, 'each listed change alters an answer').toEqual(new Set(listed))
})

test('the summaries of the recorded orders have the values of the whole orders', async () => {
  const names = 'id number status payment holds createdAt total credited balance'.split(' ')
  for (const { stored, nowMs } of readFixture()) {
    await using shop = await startStoredShop(stored, nowMs)
    const list = async (path: string) => {
      const { text } = await shop.send({ path: `${path}?limit=100` })
      return (JSON.parse(text) as { items: Record<string, unknown>[] }).items.map((one) => pick(one, names))
    }
    expect(await list('orders/summaries')).toEqual(await list('orders'))
  }
})

describe('the recorded orders', () => {
  test('are a few hundred, and have every kind of event', () => {
    const shops = readFixture()
    expect(countOrders(shops)).toBeGreaterThan(250)
    expect(new Set(shops.flatMap(({ events }) => Object.values(events).flat()))).toEqual(new Set(eventKinds))
  })

  test('have pickups, pre-orders, gift cards, store credit, erasures, and a further currency', () => {
    const orders = readFixture().flatMap(({ readings }) =>
      readings.filter(({ path }) => /^orders\/o\w+$/.test(path)),
    )
    const json = JSON.stringify(orders)
    expect(rareFields.filter((field) => !json.includes(`"${field}":`))).toEqual([])
    expect(json.includes('"currency":"PLN"')).toBe(true)
  })

  test('are on every list but that of the last units', () => {
    const lists = readFixture().flatMap(({ readings }) =>
      readings.filter(({ path }) => path.includes('limit=')),
    )
    const filled = lists.filter(({ answer }) => (answer.body as unknown[]).length > 0)
    const empty = new Set(lists.map(({ path }) => path)).difference(new Set(filled.map(({ path }) => path)))
    expect([...empty]).toEqual(['orders?limit=100&open=last-units'])
  })
})

test.for([
  [{ balance: 1 }, { balance: 2 }, '/balance: expected 1, but got 2'],
  [{ holds: ['disputed'] }, {}, '/holds: expected ["disputed"], but got nothing'],
  [{}, { holds: ['disputed'] }, '/holds: expected nothing, but got ["disputed"]'],
  [{ items: [1] }, { items: [1, 2] }, '/items/1: expected nothing, but got 2'],
  [{ items: [] }, { items: {} }, '/items: expected [], but got {}'],
] as const)('the comparison tells %j from %j', ([expected, actual, difference]) => {
  expect(listDifferences(expected, actual)).toEqual([difference])
})
