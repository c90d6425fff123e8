/** One object that fails must not stop the others, or the cluster. */

import { describe, expect, test, vi } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { recordSession } from '#node/shop/payments/commands.ts'
import { Reconciler } from '#node/shop/payments/reconciler.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { application } from '#server/modules.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { Killed } from '#test/sim/machines/disk.ts'
import { dayMs, hourMs } from '#util/durations.ts'
import { StripeShop } from './stripe-shop.ts'

describe('reads at Stripe', () => {
  /** Lets two days pass, and then counts the reads of each kind in one hour. */
  async function countLaterReads(shop: StripeShop) {
    shop.cluster.setClusterTime(2 * dayMs)
    await shop.cluster.runFor(10_000)
    const start = shop.account.requests.length
    await shop.cluster.fastForward(hourMs)
    const count = (prefix: string): number =>
      shop.account.requests.slice(start).filter(({ path }) => path.startsWith(prefix)).length
    return { sessions: count('/v1/checkout/sessions'), events: count('/v1/events') }
  }

  async function startDebit() {
    const shop = await new StripeShop().start()
    const url = await shop.checkOut()
    shop.account.pay(url, 'debit')
    await shop.cluster.fastForward(hourMs / 6)
    const getStatus = () => shop.node.stores.shop.payments.get(shop.id).sessions[0]!.status
    expect(getStatus()).toBe('processing')
    return { shop, url, getStatus }
  }

  test.for([
    ['succeeded', 'paid'],
    ['failed', 'failed'],
  ] as const)(
    'a pending debit is not polled hourly, and shows within minutes that it has %s',
    async ([outcome, status]) => {
      const { shop, url, getStatus } = await startDebit()
      expect((await countLaterReads(shop)).sessions).toBe(0)
      shop.account.settleDebit(url, outcome)
      await shop.waitFor(() => getStatus() === status)
    },
  )

  test('a pending debit is polled every five minutes while the list of events fails', async () => {
    const { shop } = await startDebit()
    shop.lose = ({ path }) => (path.startsWith('/v1/events') ? 'request' : null)
    expect((await countLaterReads(shop)).sessions).toBeGreaterThanOrEqual(10)
  })

  /** Opens a session for an order with a deadline in `hours`, and abandons it for 12 hours. */
  async function abandonSession(hours: number) {
    const shop = await new StripeShop().start()
    await shop.cluster.run(
      shop.node.api.quotes.configure({ ...initialCheckoutSettings, payWithinHours: hours }),
    )
    shop.id = await shop.place()
    const url = await shop.checkOut()
    shop.cluster.setClusterTime(12 * hourMs)
    await shop.cluster.runFor(10_000)
    return { shop, url }
  }

  test('an abandoned session is not polled hourly, and its payment still shows within minutes', async () => {
    const { shop, url } = await abandonSession(168)
    const start = shop.account.requests.length
    await shop.cluster.fastForward(hourMs / 2)
    expect(shop.account.requests.slice(start).filter(({ path }) => path.includes('/sessions'))).toEqual([])
    shop.account.pay(url)
    await shop.waitFor(() => shop.order.status === 'paid')
  })

  test('an abandoned session ends within minutes of its order’s deadline', async () => {
    const { shop, url } = await abandonSession(13)
    expect(shop.account.getSession(url).status).toBe('open')
    shop.cluster.setClusterTime(13.1 * hourMs)
    await shop.waitFor(() => shop.order.status === 'cancelled')
    expect(shop.account.getSession(url).status).toBe('expired')
  })

  test('an idle shop reads the events three times an hour', async () => {
    const shop = await new StripeShop().start()
    await shop.waitFor(
      () => shop.account.requests.filter(({ path }) => path.startsWith('/v1/events')).length > 1,
    )
    const { events } = await countLaterReads(shop)
    expect(events).toBeOneOf([2, 3])
  })
})

test('a Stripe event that keeps failing blocks no other event, and is handled once it works', async () => {
  const shop = await new StripeShop().start()
  const good = shop.id
  const goodPayment = await shop.pay()
  const bad = (shop.id = await shop.place())
  const badPayment = await shop.pay()
  await shop.settle()
  shop.lose = ({ path }) => (path.includes(badPayment) ? 'request' : null)
  for (const payment of [goodPayment, badPayment]) shop.account.refundInDashboard(payment, 100)
  shop.id = good
  await shop.waitFor(() => getLedger(shop.order).refunded === 100)
  shop.id = bad
  expect(getLedger(shop.order).refunded).toBe(0)
  shop.lose = () => null
  await shop.waitFor(() => getLedger(shop.order).refunded === 100)
})

test('a Stripe event on which Souk has a bug blocks no other event, and is reported', async () => {
  const shop = await new StripeShop().start()
  shop.cluster.mayLog = /an item has failed/
  const orders = [shop.id]
  const payments = [await shop.pay()]
  for (let count = 0; count < 2; count += 1) {
    orders.push((shop.id = await shop.place()))
    payments.push(await shop.pay())
  }
  await shop.settle()
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its instance below.
  const { handle } = Reconciler.prototype
  using _handle = vi.spyOn(Reconciler.prototype, 'handle').mockImplementation(function (
    this: Reconciler,
    notice,
  ) {
    if ('payment' in notice && notice.payment === payments[1]) throw new TypeError('broken')
    return handle.call(this, notice)
  })
  for (const payment of payments) shop.account.refundInDashboard(payment, 100)
  for (shop.id of [orders[0]!, orders[2]!]) await shop.waitFor(() => getLedger(shop.order).refunded === 100)
  expect(shop.node.parts.failedItems.isFailing('stripe: events')).toBe(true)
})

test('if recording a payment has crashed two primaries, the third primary does not try it while those two are down', async () => {
  const shop = new StripeShop()
  await shop.gateway.load()
  const cluster = (shop.cluster = await stockedCluster(5, { stripe: shop.gateway }))
  cluster.mayLog = /a command has failed/
  await cluster.poll(
    'there are five voters',
    () => cluster.primary?.parts.raftDriver.config.voters.length === 5,
  )
  shop.id = await shop.place()
  shop.account.pay(await shop.checkOut())
  using apply = vi.spyOn(application.commands.get(recordSession), 'apply').mockImplementation((rows) => {
    cluster.up.find(({ parts }) => parts.shop === rows)!.kill()
    throw new Killed('out of memory')
  })
  await shop.waitFor(() => cluster.up.length === 3)
  await shop.pass(8_000)
  expect(apply).toHaveBeenCalledTimes(2)
  apply.mockRestore()
  await shop.waitFor(() => shop.order.status === 'paid')
})
