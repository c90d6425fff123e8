/** Refunds at Stripe: the real SDK and a fake account, on a simulated cluster. */

import { describe, expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { requestRefund } from '#node/shop/payments/commands.ts'
import { restoredCluster } from '#test/fixtures/backups.ts'
import { errorResponse } from '#test/fixtures/stripe/account.ts'
import { ignoreExpected } from '#util/errors.ts'
import { StripeShop } from './stripe-shop.ts'

const oneLamp = { lines: [{ line: 0, quantity: 1 }] }

async function startPaid({ hasOwnVoters = false } = {}): Promise<{ shop: StripeShop; payment: string }> {
  const shop = await new StripeShop().start({ hasOwnVoters })
  return { shop, payment: await shop.pay() }
}

test('a refund is made once even if its response is lost, the primary dies and the key expires', async () => {
  const { shop } = await startPaid({ hasOwnVoters: true })
  shop.lose = ({ method }) =>
    shop.account.refunds.length > 0 ? 'request' : method === 'POST' ? 'response' : null
  await shop.refund('a', oneLamp)
  await shop.waitFor(() => shop.account.refunds.length === 1)
  shop.cluster.primary?.kill()
  shop.account.expireKeys()
  shop.lose = () => null
  await shop.refund('a', oneLamp)
  await shop.settle()
  for (const event of shop.account.events) await shop.deliver(event)
  expect(shop.account.refunds).toMatchObject([{ amount: 1_000 }])
  expect(shop.steps).toEqual(['paid 2000', 'refund-requested 1000', 'refunded 1000'])
  expect(getLedger(shop.order)).toMatchObject({ refunded: 1_000, refunding: 0, credited: 1_000, balance: 0 })
  await expect(shop.refund('a', { amount: 5 })).rejects.toMatchObject({
    data: { errors: [{ path: 'reference' }] },
  })
})

test('the idempotency key prevents a second refund while Stripe does not list the first', async () => {
  const { shop } = await startPaid({ hasOwnVoters: true })
  const empty = { status: 200, body: { object: 'list', data: [], has_more: false } }
  shop.account.intercept = ({ method }) => (method === 'GET' ? empty : undefined)
  shop.lose = ({ method }) => (method === 'POST' ? 'response' : null)
  await shop.refund('a', oneLamp)
  await shop.waitFor(() => shop.account.refunds.length === 1)
  shop.cluster.primary?.kill()
  shop.lose = () => null
  await shop.settle()
  expect(shop.account.refunds).toHaveLength(1)
})

test('a refund’s reference is booked once, even if one attempt is a manual refund and another is a request to Stripe', async () => {
  const { shop } = await startPaid({ hasOwnVoters: true })
  const { log } = shop.node.parts
  await shop.refund('a', { amount: 300 })
  await shop.settle()
  await shop.change({ to: 'refunded', reference: 'a', amount: 300 })
  await shop.change({ to: 'refunded', reference: 'b', amount: 200 })
  const late = { order: shop.id, reference: 'b', amount: 200 }
  await shop.cluster.run(log.propose(requestRefund, log.freshCommandId(), late))
  await shop.settle()
  expect(shop.steps).toEqual(['paid 2000', 'refund-requested 300', 'refunded 300', 'refunded 200'])
})

test('while Stripe is down, requested refunds reduce what can still be refunded, and they are all made later', async () => {
  const { shop } = await startPaid()
  shop.lose = () => 'request'
  await shop.refund('a', oneLamp)
  await shop.refund('b', { amount: 300 })
  for (const isManual of [false, true])
    await expect(shop.refund('c', { amount: 701 }, isManual)).rejects.toMatchObject({ data: { max: 700 } })
  expect((await shop.status()).backlog?.pendingRefunds).toMatchObject([{ amount: 1_300 }])
  await shop.refund('d')
  shop.lose = () => null
  await shop.settle()
  expect(shop.account.refunds.map(({ amount }) => amount)).toEqual([1_000, 300, 700])
  expect(shop.order).toMatchObject({ status: 'refunded', payment: 'refunded' })
})

test('a full refund does not restock the order’s units if its request said not to', async () => {
  const { shop } = await startPaid()
  await shop.refund('a', { amount: 2_000, restock: false })
  await shop.settle()
  expect(shop.order.status).toBe('refunded')
  expect(countPlaces(shop.order)).toMatchObject({ cancelled: [2], stock: [-2] })
})

test('a refund is split across several Stripe payments, and the part that was paid by bank transfer stays due', async () => {
  const shop = await new StripeShop().start()
  await shop.change({ to: 'paid', reference: 'transfer', amount: 500 })
  await shop.pay()
  const fields = {
    shop: shop.node.stores.shop.timelines.origin()!,
    order: shop.id,
    amount: 100,
  }
  shop.account.pay((await shop.createSession(fields, 'second')).id)
  await shop.deliver(shop.account.events.at(-1)!)
  await shop.change({ to: 'cancelled' })
  await shop.refund('all', { amount: 2_100 })
  await shop.settle()
  expect(shop.account.refunds.map(({ amount }) => amount)).toEqual([1_500, 100])
  expect(getLedger(shop.order).balance).toBe(-500)
  await expect(shop.refund('rest')).rejects.toMatchObject({ data: { errors: [{ path: 'manual' }] } })
  expect(await shop.refund('rest', {}, true)).toMatchObject({ status: 'refunded', payment: 'refunded' })
})

test.for(['refused', 'pending', 'succeeded'] as const)(
  'if a refund that was first %s fails, the shop owes the money again',
  async (first) => {
    // Run one of the cases on four nodes, to show that the refund also works through a non-voter.
    const { shop } = await startPaid({ hasOwnVoters: first === 'refused' })
    const { account } = shop
    if (first === 'pending') account.refundStatus = first
    if (first === 'refused')
      account.intercept = ({ method }) =>
        method === 'POST' ? errorResponse(400, 'charge_not_refundable') : undefined
    await shop.refund('a', oneLamp)
    await shop.cluster.run(shop.node.api.refunds.awaitResponses(shop.id))
    if (first !== 'refused') account.settleRefund(account.refunds[0]!, 'failed')
    await shop.waitFor(() => shop.steps.at(-1) === 'refund-failed 1000')
    expect(getLedger(shop.order)).toMatchObject({ refunded: 0, refunding: 0, balance: -1_000 })
    expect((await shop.status()).backlog?.failedRefunds).toMatchObject([{ amount: 1_000 }])
    account.intercept = () => undefined
    account.refundStatus = 'succeeded'
    await shop.refund('b')
    await shop.settle()
    expect(getLedger(shop.order)).toMatchObject({ refunded: 1_000, credited: 1_000, balance: 0 })
    expect((await shop.status()).backlog).toMatchObject({
      openOrders: [],
      pendingRefunds: [],
      failedRefunds: [],
    })
  },
)

test('refunds in Stripe’s dashboard are recorded once, even if they are reported before the payment', async () => {
  const shop = await new StripeShop().start()
  const payment = shop.account.pay(await shop.checkOut())!
  shop.account.refundInDashboard(payment, 100)
  for (const event of shop.account.events.toReversed()) await shop.deliver(event)
  await shop.settle()
  expect(shop.steps).toEqual(['paid 2000', 'refunded 100'])
  shop.account.refundInDashboard(payment, 200)
  await expect(shop.refund('re_2', { amount: 200 }, true)).rejects.toMatchObject({ code: 'conflict' })
  await shop.waitFor(() => shop.steps.length === 3)
  await shop.refund('re_2', { amount: 200 })
  for (const event of shop.account.events) await shop.deliver(event)
  expect(shop.steps).toEqual(['paid 2000', 'refunded 100', 'refunded 200'])
})

describe('a $5 refund that includes $3 which were already refunded in Stripe’s dashboard', () => {
  const reduction = { lines: [{ line: 0, quantity: 0, amount: 500 }], alreadyCredited: true }

  async function refundRest() {
    const { shop, payment } = await startPaid()
    shop.account.refundInDashboard(payment, 300)
    await shop.deliver(shop.account.events.at(-1)!)
    await shop.refund('a', reduction)
    await shop.settle()
    return shop
  }

  test('only the remaining $2 are sent to Stripe, and a retry sends nothing more', async () => {
    const shop = await refundRest()
    await shop.refund('a', reduction)
    await expect(shop.refund('a', { ...reduction, alreadyCredited: false })).rejects.toMatchObject({
      code: 'conflict',
    })
    expect(shop.account.refunds.map(({ amount }) => amount)).toEqual([300, 200])
  })

  test('if the refund of the remaining $2 fails at Stripe, the shop still owes them', async () => {
    const shop = await refundRest()
    shop.account.settleRefund(shop.account.refunds[1]!, 'failed')
    await shop.deliver(shop.account.events.at(-1)!)
    expect(getLedger(shop.order)).toMatchObject({ credited: 500, refunded: 300, balance: -200 })
  })
})

test('if staff refund everything in Stripe’s dashboard while the shop’s own refund is queued, the shop’s refund fails and the money is booked once', async () => {
  const { shop, payment } = await startPaid()
  shop.lose = () => 'request'
  await shop.refund('a')
  shop.account.refundInDashboard(payment, 2_000)
  shop.lose = () => null
  await shop.settle()
  expect(shop.steps).toEqual(['paid 2000', 'refund-requested 2000', 'refund-failed 2000', 'refunded 2000'])
  expect(shop.order.payment).toBe('refunded')
})

test('a refund made at Stripe is booked in full, even if it exceeds what the order has left', async () => {
  const { shop, payment } = await startPaid()
  await shop.refund('cash', { amount: 1_500 }, true)
  shop.account.refundInDashboard(payment, 1_000)
  await shop.deliver(shop.account.events.at(-1)!)
  expect(getLedger(shop.order)).toMatchObject({ credited: 2_000, refunded: 2_500, balance: 500 })
})

test('refunds that a restore lost are not sent again, and are not mistaken for a new refund of the same amount', async () => {
  const { shop } = await startPaid()
  let hasTried = false
  shop.lose = ({ method }) => {
    hasTried ||= method === 'POST'
    return method === 'POST' ? 'request' : null
  }
  await shop.refund('a', { amount: 300 })
  await shop.waitFor(() => hasTried)
  const file = await shop.backUp()
  shop.lose = () => null
  await shop.refund('b', { amount: 300 })
  await shop.settle()
  shop.account.expireKeys()
  // Otherwise the review would give the primary time to record the first refund before it may send it.
  shop.lose = () => 'request'
  await shop.restore(file)
  await shop.release()
  shop.lose = () => null
  await shop.refund('c', { amount: 300 })
  // Staff may have meant to repeat the lost refund, so they see it first.
  await shop.pass(10_000)
  expect(shop.account.refunds.length).toBe(2)
  expect(shop.order.holds).toEqual(['restored'])
  await shop.release()
  await shop.settle()
  await expect(shop.refund('b', { amount: 300 })).rejects.toMatchObject({
    data: { errors: [{ path: 'reference' }] },
  })
  expect(shop.account.refunds.length).toBe(3)
  expect(getLedger(shop.order).refunded).toBe(900)
})

test('a lost refund that is found after the review has ended puts its order back into review', async () => {
  const { shop } = await startPaid()
  await shop.change({ to: 'shipped' })
  const file = await shop.backUp()
  await shop.refund('a', oneLamp)
  await shop.settle()
  shop.lose = () => 'request'
  await shop.restore(file)
  await shop.release()
  shop.lose = () => null
  await shop.waitFor(() => getLedger(shop.order).refunded > 0)
  expect(shop.order).toMatchObject({ holds: ['restored'], publishedRevision: 4 })
})

test('a refund that was queued in a restored backup is not sent until staff release its order', async () => {
  const { shop } = await startPaid()
  shop.lose = () => 'request'
  await shop.refund('a', oneLamp)
  await shop.restore(await shop.backUp())
  shop.lose = () => null
  await shop.pass(20_000)
  expect(shop.account.refunds).toEqual([])
  await shop.release()
  await shop.settle()
  expect(shop.account.refunds).toMatchObject([{ amount: 1_000 }])
})

test('a queued refund can be withdrawn only until it may have reached Stripe', async () => {
  const { shop } = await startPaid()
  const withdraw = () => shop.cluster.run(shop.node.api.refunds.withdraw(shop.id, 'Zoë'))
  shop.lose = () => 'request'
  await shop.refund('a', oneLamp)
  await withdraw()
  expect(getLedger(shop.order)).toMatchObject({ refunding: 0, credited: 1_000, balance: -1_000 })
  shop.lose = ({ method }) =>
    shop.account.refunds.length > 0 ? 'request' : method === 'POST' ? 'response' : null
  await shop.refund('b', { amount: 400 })
  await shop.waitFor(() => shop.account.refunds.length > 0)
  await expect(withdraw()).rejects.toMatchObject({ code: 'conflict' })
  shop.lose = () => null
  await shop.settle()
  expect(shop.account.refunds).toMatchObject([{ amount: 400 }])
  expect((await shop.status()).backlog?.failedRefunds).toEqual([])
})

test.for([{}, { amount: 2_000 }, { lines: [{ line: 0, quantity: 2 }] }])(
  'an order does not ship while all of it is being refunded: %j',
  async (refund) => {
    const { shop } = await startPaid()
    expect(await shop.listToShip()).toEqual([shop.id])
    shop.account.refundStatus = 'pending'
    await shop.refund('a', refund)
    expect(await shop.listToShip()).toEqual([])
    await expect(shop.change({ to: 'shipped' })).rejects.toMatchObject({ code: 'conflict' })
  },
)

test('a Stripe payment first recorded by staff is still refunded at Stripe, and recorded once', async () => {
  const shop = await new StripeShop().start()
  const payment = shop.account.pay(await shop.checkOut())!
  shop.lose = () => 'request'
  await shop.change({ to: 'paid', reference: payment })
  shop.lose = () => null
  await shop.settle()
  shop.account.refundInDashboard(payment, 100)
  await expect(shop.refund('re_1', { amount: 100 }, true)).rejects.toMatchObject({ code: 'conflict' })
  await shop.refund('a', { amount: 200 })
  await shop.settle()
  expect(shop.account.refunds.map(({ amount }) => amount)).toEqual([100, 200])
  expect(getLedger(shop.order)).toMatchObject({ paid: 2_000, refunded: 300 })
})

test('a copy of the shop, restored from its backup, sends no refund and no other request to Stripe', async () => {
  const shop = await new StripeShop().start()
  await shop.pay()
  const file = await shop.backUp()
  for (const host of shop.cluster.up) host.kill()
  shop.cluster = await restoredCluster(file, { nodes: 1, stripe: shop.gateway, isCopy: true })
  await shop.release()
  await shop.refund('one').catch(ignoreExpected)
  await shop.pass(90_000)
  expect(shop.node.parts.metrics.value('payment_requests_total')).toBe(0)
})
