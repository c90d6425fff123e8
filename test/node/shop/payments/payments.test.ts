// @module-tag quick

/** Payments through Stripe: the real SDK and a fake account, on a simulated cluster. */

import { expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import {
  canChargeAtStripe,
  fromStripeAmount,
  toStripeAmount,
} from '#server/payment-gateways/stripe-amounts.ts'
import { recipient } from '#test/fixtures/gateways.ts'
import { errorResponse } from '#test/fixtures/stripe/account.ts'
import { toWebhook } from '#test/fixtures/stripe/connection.ts'
import { hourMs } from '#util/durations.ts'
import { StripeShop, page } from './stripe-shop.ts'

test('requests to pay at all nodes, and a retry after a lost response, all get the same Stripe session', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  shop.lose = ({ method }) => (method === 'POST' ? 'response' : null)
  await expect(shop.checkOut()).rejects.toMatchObject({ code: 'overloaded' })
  shop.lose = () => null
  const urls = await shop.cluster.run(
    Promise.all(shop.cluster.hosts.map(({ api }) => api.gateways.startCheckout(shop.id, page, 'stripe'))),
  )
  expect(shop.account.sessions).toMatchObject([{ amount_total: 2_000, currency: 'usd' }])
  expect(new Set(urls)).toEqual(new Set([shop.account.sessions[0]?.url]))
})

test('a session is still created if Stripe has stored an error under its idempotency key, or rejects the email address', async () => {
  const shop = await new StripeShop().start()
  let posts = 0
  shop.account.intercept = ({ method }) =>
    method === 'POST' && ++posts === 1 ? errorResponse(500, 'oops') : undefined
  await shop.cluster.run(
    shop.node.api.gateways.startCheckout(shop.id, { ...page, email: 'jörg@example.com' }, 'stripe'),
  )
  expect(shop.account.sessions).toMatchObject([{ status: 'open', customer_email: null }])
})

test.for([recipient, null])(
  'a visitor who only looked up an order can’t open its payment voucher, which may show the payer’s name (%#)',
  async (shipTo) => {
    const shop = await new StripeShop().start()
    const open = (more: object) =>
      shop.cluster.run(shop.node.api.gateways.startCheckout(shop.id, { ...page, ...more }, 'stripe'))
    shop.account.pay((await open({ recipient: shipTo }))!, 'voucher')
    for (const _ of ['unrecorded', 'recorded'])
      await expect(open({ isPublic: true })).rejects.toMatchObject({ code: 'forbidden' })
    expect(await open({ recipient: shipTo })).toContain('/voucher/')
  },
)

test('after a failover, the new primary finds a payment without a webhook, and late webhooks change nothing', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  const url = await shop.checkOut()
  shop.cluster.primary?.kill()
  shop.account.pay(url, 'debit')
  shop.account.settleDebit(url, 'succeeded')
  await shop.settle()
  for (const event of shop.account.events.toReversed())
    for (const at of shop.cluster.up) await shop.deliver(event, at)
  expect(shop.steps).toEqual(['paid 2000'])
  expect(await shop.checkOut()).toBe('')
})

test('webhooks that arrive at all nodes at once record one payment', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  shop.account.pay(await shop.checkOut())
  const webhook = toWebhook(shop.account.events[0]!)
  await shop.cluster.run(
    Promise.all(shop.cluster.up.map(({ api }) => api.gateways.receiveWebhook('stripe', webhook))),
  )
  expect(shop.steps).toEqual(['paid 2000'])
})

test.for([
  { to: 'cancelled' },
  { to: 'paid', reference: 'transfer' },
  { to: 'credited', amount: 500 },
] as const)('an open Stripe session is expired when its order is $to', async (change) => {
  const shop = await new StripeShop().start()
  const url = await shop.checkOut()
  await shop.change(change)
  await shop.settle()
  expect(shop.account.pay(url)).toBeNull()
  await shop.checkOut()
  expect(shop.account.sessions.map((one) => one.amount_total)).toEqual(
    change.to === 'credited' ? [2_000, 1_500] : [2_000],
  )
})

test('a payment that gets through although its order was just canceled is due for a refund', async () => {
  const shop = await new StripeShop().start()
  shop.account.pay(await shop.checkOut())
  shop.lose = () => 'request'
  await shop.change({ to: 'cancelled' })
  shop.lose = () => null
  await shop.settle()
  expect(shop.order).toMatchObject({ status: 'cancelled', payment: 'refund-due' })
})

test.for([
  [true, 'paid'],
  [false, 'cancelled'],
] as const)(
  'an overdue order does not expire until Stripe can say whether it was paid (paid: %s)',
  async ([isPaid, status]) => {
    const shop = await new StripeShop().start()
    const url = await shop.checkOut()
    shop.lose = () => 'request'
    if (isPaid) shop.account.pay(url)
    shop.cluster.setClusterTime(hourMs)
    await shop.pass(25_000)
    expect(shop.order.status).toBe('placed')
    shop.lose = () => null
    expect(await shop.checkOut().catch(String)).toMatch(isPaid ? /^$/ : /time to pay has passed/)
    await shop.waitFor(() => shop.order.status === status)
    expect(shop.account.pay(url)).toBeNull()
  },
)

test('a direct debit keeps the order from expiring and from a second session, and only its first failure restarts the deadline', async () => {
  const shop = await new StripeShop().start()
  const url = await shop.checkOut()
  shop.account.pay(url, 'debit')
  expect(await shop.checkOut()).toBe('')
  shop.cluster.setClusterTime(hourMs)
  await shop.pass(25_000)
  expect(shop.order).toMatchObject({ status: 'placed', isPaymentProcessing: true })
  shop.account.settleDebit(url, 'failed')
  await shop.deliver(shop.account.events.at(-1)!)
  await shop.pass(25_000)
  expect(shop.order.status).toBe('placed')
  const second = await shop.checkOut()
  shop.account.pay(second, 'debit')
  await shop.deliver(shop.account.events.at(-1)!)
  shop.cluster.setClusterTime(3 * hourMs)
  shop.account.settleDebit(second, 'failed')
  await shop.deliver(shop.account.events.at(-1)!)
  await shop.waitFor(() => shop.order.status === 'cancelled')
  expect(shop.order).not.toHaveProperty('isPaymentProcessing')
})

test('other shops’ Stripe events are ignored, and a paid session that this shop doesn’t know is recorded, or listed if it has no order', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  const own = shop.node.stores.shop.timelines.origin()!
  const payFor = async (name: string, order: string) => {
    const fields = { shop: name, order, amount: 2_000 }
    return shop.account.pay((await shop.createSession(fields, name + order)).id)
  }
  await payFor('other', shop.id)
  await shop.deliver(shop.account.events[0]!)
  expect(shop.steps).toEqual([])
  const found = await payFor(own, shop.id)
  const unmatched = await payFor(own, `o${'0'.repeat(32)}`)
  await shop.waitFor(() => shop.order.status === 'paid')
  expect(shop.order.history.slice(2)).toMatchObject([{ reference: found }])
  expect((await shop.status()).backlog?.unmatchedPayments).toMatchObject([{ payment: unmatched }])
})

test('a payment whose order was lost in a restore is listed until staff settle it, even if Stripe no longer lists its event', async () => {
  const shop = await new StripeShop().start()
  const file = await shop.backUp()
  const order = await shop.place()
  const payment = shop.account.pay(await shop.checkOut(shop.node, order))!
  await shop.restore(file)
  const list = () => shop.node.stores.shop.unmatched.list(10)
  await shop.waitFor(() => list().length > 0)
  const [event] = shop.account.events.splice(0)
  shop.node.kill()
  await shop.cluster.bringBack(shop.node)
  expect((await shop.status()).backlog?.unmatchedPayments).toMatchObject([{ payment, order, amount: 2_000 }])
  await shop.cluster.run(shop.node.api.gateways.settleUnmatched(payment, 'Zoë'))
  await shop.deliver(event!)
  expect(list()).toEqual([])
})

test.each(['before', 'after'])(
  'a payment that a restore lost puts its released order back into review (session opened %s the backup)',
  async (when) => {
    const shop = await new StripeShop().start()
    const seller = { name: 'Souk', address: '', taxId: '', note: '' }
    await shop.cluster.run(shop.node.api.quotes.update((settings) => ({ ...settings, seller })))
    if (when === 'before') await shop.checkOut()
    const file = await shop.backUp()
    await shop.pay()
    shop.lose = () => 'request'
    await shop.restore(file)
    await shop.release()
    shop.lose = () => null
    await shop.waitFor(() => shop.order.status === 'paid')
    expect(shop.node.stores.shop.invoices.listNumbers(shop.id)).toEqual([])
    expect(await shop.listToShip()).toEqual([])
    expect(await shop.cluster.run(shop.node.api.review.get())).toEqual({ isOpen: true, orders: 1 })
  },
)

test('once the shop has read all Stripe’s events after a restore, a new payment does not put a released order back into review', async () => {
  const shop = await new StripeShop().start()
  await shop.restore(await shop.backUp())
  await shop.release()
  await shop.pass(3_000)
  await shop.pay()
  expect(await shop.listToShip()).toEqual([shop.id])
})

test('a dispute keeps its order on hold until it is won, even without a webhook', async () => {
  const shop = await new StripeShop().start()
  const payment = await shop.pay()
  await shop.settle()
  shop.account.dispute(payment)
  await shop.waitFor(() => shop.order.holds !== undefined)
  expect((await shop.status()).backlog?.openDisputes).toMatchObject([{ order: shop.id, amount: 2_000 }])
  await expect(shop.change({ to: 'shipped' })).rejects.toThrow('on hold: disputed')
  shop.account.dispute(payment, 'lost')
  await shop.deliver(shop.account.events.at(-1)!)
  expect(await shop.listToShip()).toEqual([])
  expect(getLedger(shop.order)).toMatchObject({ status: 'placed', credited: 0, balance: 2_000 })
  await expect(shop.refund('a')).rejects.toMatchObject({ data: { max: 0 } })
  shop.account.dispute(payment, 'won')
  for (const event of shop.account.events.toReversed()) await shop.deliver(event)
  expect(await shop.listToShip()).toEqual([shop.id])
  expect(getLedger(shop.order)).toMatchObject({ status: 'paid', refunded: 0, balance: 0 })
})

test.for([
  ['shipped', { to: 'shipped' }, { status: 'shipped', refunded: 2_000, balance: 2_000 }],
  ['canceled', { to: 'cancelled' }, { status: 'refunded', refunded: 2_000, balance: 0 }],
  [
    'partly refunded by hand',
    { to: 'refunded', reference: 'a', amount: 500 },
    { refunded: 2_500, balance: 2_000 },
  ],
  [
    'refunded by hand',
    { to: 'refunded', reference: 'a' },
    { status: 'refunded', refunded: 4_000, balance: 2_000 },
  ],
] as const)(
  'a lost dispute takes back all of the payment of an order that was %s',
  async ([, change, ledger]) => {
    const shop = await new StripeShop().start()
    const payment = await shop.pay()
    await shop.change(change)
    shop.account.dispute(payment, 'lost')
    for (const _ of [1, 2]) await shop.deliver(shop.account.events.at(-1)!)
    expect(getLedger(shop.order)).toMatchObject(ledger)
  },
)

test('a dispute is found even if its event arrived before its payment was recorded', async () => {
  const shop = await new StripeShop().start()
  shop.account.dispute(shop.account.pay(await shop.checkOut())!)
  await shop.deliver(shop.account.events.pop()!)
  await shop.settle()
  expect(shop.order).toMatchObject({ status: 'paid', holds: ['disputed'] })
})

test('a direct debit whose order was lost in a restore is reported when its money arrives', async () => {
  const shop = await new StripeShop().start()
  const own = shop.node.stores.shop.timelines.origin()!
  const fields = { shop: own, order: `o${'0'.repeat(32)}`, amount: 2_000 }
  const { id } = await shop.createSession(fields, 'lost')
  const payment = shop.account.pay(id, 'debit')
  // The primary has read past this event by the time that the money arrives.
  shop.account.events.length = 0
  shop.account.settleDebit(id, 'succeeded')
  await shop.waitFor(() => shop.cluster.primary?.stores.shop.unmatched.hasSession(id) === true)
  expect((await shop.status()).backlog?.unmatchedPayments).toMatchObject([{ payment }])
})

test('an idle shop reads Stripe’s events less often than every minute', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  await shop.pass(2_000)
  shop.account.requests.length = 0
  shop.cluster.setClusterTime(hourMs)
  await shop.pass(130_000)
  expect(shop.account.requests).toHaveLength(1)
})

test('viewing the pages of many orders at once causes only one request to Stripe', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  const ids = [shop.id, await shop.place(), await shop.place()]
  for (const id of ids) await shop.checkOut(shop.node, id)
  // The node checks its key in its first second.
  await shop.pass(1_000)
  const count = (): number => shop.node.parts.metrics.value('payment_requests_total')
  const before = count()
  for (const id of ids) shop.node.api.gateways.refresh(id)
  await shop.pass(1_000)
  expect(count() - before).toBe(1)
})

test('a rejected API key is reported without revealing the key, and after a switch to a live key, a new session replaces the test session', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  await shop.checkOut()
  shop.account.key = 'sk_live_new'
  await expect(shop.checkOut()).rejects.toMatchObject({ data: { failure: 'unauthorized' } })
  const status = JSON.stringify(await shop.status())
  expect(status).toContain('unauthorized')
  expect(status + shop.cluster.events.join()).not.toContain('sk_test')
  shop.useKey('sk_live_new')
  expect(await shop.checkOut()).toContain('cs_live')
  expect(await shop.listProblems()).toEqual([])
})

test.for([
  { status: 401, isOffered: false },
  { status: 403, isOffered: true },
  { status: 500, isOffered: true },
])(
  'whether Stripe is offered to shoppers after the check of its API key gets status $status: $isOffered',
  async ({ status, isOffered }) => {
    const shop = new StripeShop()
    shop.account.intercept = () => errorResponse(status, 'any')
    await shop.start()
    await shop.pass(2_000)
    expect(shop.node.api.gateways.listOffered()).toHaveLength(Number(isOffered))
  },
)

test('the primary polls at most five orders a second, and eventually reaches all of them', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  const urls: string[] = []
  for (let count = 0; count < 25; count += 1) urls.push(await shop.checkOut(shop.node, await shop.place()))
  const primary = shop.cluster.primary!
  await shop.cluster.makePrimary(shop.cluster.hosts.findLast((host) => host !== primary)!)
  const count = (): number => shop.account.requests.filter(({ path }) => path.includes('cs_')).length
  const before = count()
  await shop.pass(2_000)
  expect(count() - before).toBeLessThanOrEqual(15)
  for (const url of urls) shop.account.pay(url)
  await shop.settle()
})

test.for([
  ['USD', 2, 1_234, 1_234],
  ['JPY', 0, 500, 500],
  ['ISK', 0, 5, 500],
  ['UGX', 0, 5, 500],
  ['HUF', 0, 5, 500],
  ['MGA', 2, 500, 5],
  ['MGA', 2, 550, null],
  ['KWD', 3, 5_120, 5_120],
  ['KWD', 3, 5_124, null],
] as const)(
  'in %s with %i decimal places, the amount %i is sent to Stripe as %s',
  ([code, digits, amount, expected]) => {
    expect(toStripeAmount(amount, { code, digits })).toBe(expected)
    expect(expected && fromStripeAmount(expected, { code, digits })).toBe(expected && amount)
  },
)

test('a Stripe session expires at the order’s deadline, or as soon after as Stripe allows, and does not extend that deadline', async () => {
  const shop = await new StripeShop().start()
  const expiries: number[] = []
  shop.lose = ({ body }) => {
    if (body.includes('expires_at'))
      expiries.push(1_000 * Number(new URLSearchParams(body).get('expires_at')))
    return null
  }
  await shop.cluster.run(shop.node.api.quotes.update((all) => ({ ...all, payOnlineWithinMinutes: 5 })))
  await shop.checkOut()
  expect(expiries).toEqual([Math.floor(Date.parse(shop.order.payBy!) / 1_000) * 1_000])

  shop.id = await shop.place({ paymentMethod: 'online' })
  await shop.checkOut()
  expect((expiries[1]! - Date.parse(shop.order.placedAt!)) / 60_000).toSatisfy(
    (ahead: number) => ahead > 30 && ahead < 34,
  )
  shop.cluster.setClusterTime(6 * 60_000)
  await expect(shop.checkOut()).rejects.toMatchObject({ code: 'conflict' })
  await shop.waitFor(() => shop.order.status === 'cancelled')
})

test('a node whose clock is behind Stripe’s still opens a session', async () => {
  const shop = await new StripeShop().start()
  shop.account.nowMs = () => Date.parse(shop.order.payBy!)
  expect(await shop.checkOut()).toBe(shop.account.sessions[0]?.url)
})

test('a session is not recorded if the order’s deadline passes while Stripe creates the session', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  shop.lose = () => {
    const calendar = { offsetMs: 2 * hourMs, isDoubted: false }
    Object.assign(shop.cluster.primary!.parts.clusterTime, { checkClocks: () => undefined })
    shop.cluster.primary!.parts.clusterTime.onAnnouncement(0, calendar)
    return null
  }
  await expect(shop.checkOut()).rejects.toMatchObject({ code: 'conflict' })
})

test.each([
  ['EUR', 2, 50, 99_999_999],
  ['GBP', 2, 30, 99_999_999],
  ['CZK', 2, 1_500, 99_999_999],
  ['JPY', 0, 50, 99_999_999],
  ['ISK', 0, 1, 999_999],
  ['IDR', 2, 50, 999_999_999_999],
])('in %s with %i decimal places, Stripe accepts amounts from %i through %i', (code, digits, min, max) => {
  const chargeable = [min - 1, min, max, max + 1].filter((amount) =>
    canChargeAtStripe(amount, { code, digits }),
  )
  expect(chargeable).toEqual([min, max])
})
