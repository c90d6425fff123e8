/** The effect of erasure commands on orders. */

import { expect, test } from 'vitest'
import { defineModule } from '#node/core/module.ts'
import { ordersPerCommandMax } from '#node/shop/erasure/erasure.ts'
import type { OrderStep } from '#node/shop/orders/order.ts'
import { application } from '#server/modules.ts'
import {
  TestStateMachine,
  createStateMachine,
  memoryBackend,
  orderId,
  replace,
  tag,
  user,
  variant,
  type CommandBody,
} from '#test/fixtures/stores.ts'
import type { UserId } from '#util/ids.ts'

const account = { id: user, email: 'ada@example.test', passwordHash: 'h1', createdAt: '' }
const contact = { name: 'Ada' }
const order = orderId(1)
const guest = (number: number): UserId => `g1-${String(number).padStart(24, '0')}` as UserId

function openShop() {
  const voter = createStateMachine()
  voter.change(replace('lamp', { variants: [variant('lamp-sku')] }))
  voter.run({ kind: 'account.create', account })
  const place = (number: number, more = {}): unknown =>
    voter.place({ id: orderId(number), tags: [tag(`w.${number}`)], contact, note: 'Ring', ...more })
  const personal = (number = 1): unknown[] => {
    const found = voter.shop.orders.get(orderId(number))
    return [found?.contact, found?.note, found?.tracking, found?.erasure].filter(Boolean)
  }
  return { voter, place, personal }
}

const pending = [contact, 'Ring', 'pending']
const change = (to: OrderStep, reference: string = to): CommandBody => ({
  kind: 'order.transition',
  order,
  to,
  reference,
  shipment: { tracking: '0034' },
})
const closings: [string, CommandBody[]][] = [
  ['shipped', [change('paid'), change('shipped')]],
  ['shipped on invoice', [change('shipped')]],
  ['cancelled', [change('cancelled')]],
  ['refunded', [change('paid'), change('refunded')]],
  ['cancelled, then refunded', [change('paid'), change('cancelled'), change('refunded')]],
  ['paid twice', [change('paid'), change('paid', 'again'), change('shipped'), change('refunded')]],
]
const erasures: CommandBody[] = [
  { kind: 'account.erase', user, previousHash: 'h1' },
  { kind: 'orders.erase', orders: [order] },
]

test.each(closings)(
  'an erased customer’s open order keeps its contact data until the order is closed: %s',
  (_name, steps) => {
    for (const erasure of erasures) {
      const { voter, place, personal } = openShop()
      place(1)
      voter.run(erasure)
      for (const step of steps) {
        expect(personal()).toEqual(expect.arrayContaining(pending))
        expect(voter.run(step).result.ok).toBe(true)
      }
      expect(personal()).toEqual([])
      expect(voter.shop.accounts.erasedIndex()).toBe(voter.index)
    }
  },
)

test('an order that is committed after its account was erased keeps its contact data if it is placed, but not if it is refused', () => {
  const { voter, place, personal } = openShop()
  voter.run({ kind: 'account.erase', user })
  place(1)
  place(2, { verdict: 'cart-changed' })
  expect(personal(1)).toEqual(pending)
  expect(personal(2)).toEqual([])
  expect(voter.shop.accounts.erasedIndex()).toBe(voter.index)
})

test('deleting an account erases nothing if its password was changed concurrently', () => {
  const { voter, place, personal } = openShop()
  place(1)
  expect(voter.run({ kind: 'account.erase', user, previousHash: 'h0' }).result.ok).toBe(false)
  expect(personal()).toEqual([contact, 'Ring'])
})

test('an account with many orders and linked guests is erased completely, in batches of bounded size', () => {
  const { voter, place } = openShop()
  const { shop } = voter
  const guests = Array.from({ length: 300 }, (_, number) => guest(number))
  for (const one of guests) voter.run({ kind: 'guest.link', guest: one, account: user })
  const users = [...Array<UserId>(450).fill(user), ...Array<UserId>(250).fill(guest(7)), guest(299)]
  users.forEach((one, number) => place(number, { user: one, verdict: 'cart-changed' }))
  place(999, { user: guest(999), verdict: 'cart-changed' })
  const left = (): number => shop['connection'].all('SELECT 1 FROM order_contacts').length
  let command: CommandBody = { kind: 'account.erase', user }
  do {
    const before = left()
    voter.run(command)
    expect(before - left()).toBeLessThanOrEqual(ordersPerCommandMax)
    command = { kind: 'erasure.continue' }
  } while (shop.erasures.nextJob() !== null)
  expect(left()).toBe(1)
  expect(shop.erasures.since(0, 99).flatMap((erasure) => erasure.guests)).toEqual(guests)
})

test('if an account has more orders than one command erases, the follow-up command erases the rest', () => {
  const { voter, place } = openShop()
  for (let number = 0; number <= ordersPerCommandMax; number += 1) place(number, { verdict: 'cart-changed' })
  const countLeft = (): number => voter.shop['connection'].all('SELECT 1 FROM order_contacts').length
  voter.run({ kind: 'account.erase', user })
  expect(countLeft()).toBe(1)
  voter.run({ kind: 'erasure.continue' })
  expect(countLeft()).toBe(0)
})

test('erasing an account calls the eraseUser hook of a later module', () => {
  const erased: UserId[] = []
  const later = defineModule({
    name: 'later',
    tables: {},
    meta: {},
    eraseUser: (_rows, id) => void erased.push(id),
    create: () => ({}),
  })
  const modules = [...application.modules, later] as never
  const voter = new TestStateMachine(
    memoryBackend().open({ application: { ...application, modules } }).shop,
  ).begin()
  voter.run({ kind: 'account.create', account })
  voter.run({ kind: 'account.erase', user, previousHash: 'wrong' })
  expect(erased).toEqual([])
  voter.run({ kind: 'account.erase', user })
  expect(erased).toEqual([user])
})
