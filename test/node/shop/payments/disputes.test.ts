/** What only one provider does in a dispute, and what Souk does with money that it can't explain. */

import { expect, test } from 'vitest'
import { listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { listUnfinishedBusiness } from '#node/shop/orders/unfinished-business.ts'
import { recordDisputes, recordRefunds } from '#node/shop/payments/commands.ts'
import { problem, signEvent } from '#test/fixtures/paypal/account.ts'
import type { Dispute } from '#test/fixtures/paypal/disputes.ts'
import { errorResponse } from '#test/fixtures/stripe/account.ts'
import { expectKinds } from '#test/fixtures/troubles.ts'
import { minuteMs } from '#util/durations.ts'
import { GatewayShop, gatewayIds } from './gateway-shop.ts'
import { StripeShop } from './stripe-shop.ts'

async function startAtPayPal() {
  const shop = await new GatewayShop().start()
  return { shop, account: shop.paypal.account, url: await shop.payAt('paypal') }
}

async function startAtStripe() {
  const shop = await new StripeShop().start()
  const { account } = shop
  const payment = await shop.pay()
  const dispute = async (status: string, kept?: number): Promise<void> => {
    account.dispute(payment, status, kept)
    await shop.deliver(account.events.at(-1)!)
  }
  return { shop, account, payment, dispute }
}

const readRecord = ({ cluster, id }: StripeShop) => cluster.primary!.stores.shop.payments.get(id)
const listStatuses = (shop: StripeShop) => readRecord(shop).disputes.map(({ status }) => status)

/** With `forget`, PayPal no longer lists the events, and with `purge` no longer the dispute. */
type Step = 'open' | 'lose' | 'win' | 'payout' | 'accept' | 'reverse' | 'refund' | 'forget' | 'purge'

test.for<{ steps: Step[]; listsReversals?: false; refunded: number; credited: number }>([
  { steps: ['reverse', 'forget'], refunded: 2_000, credited: 0 },
  { steps: ['reverse'], listsReversals: false, refunded: 2_000, credited: 0 },
  { steps: ['open', 'reverse', 'lose'], refunded: 2_000, credited: 0 },
  { steps: ['lose', 'purge'], refunded: 2_000, credited: 0 },
  { steps: ['lose', 'open'], refunded: 2_000, credited: 0 },
  { steps: ['win', 'reverse'], refunded: 2_000, credited: 0 },
  { steps: ['open', 'payout'], refunded: 0, credited: 0 },
  { steps: ['open', 'refund', 'win'], refunded: 2_000, credited: 2_000 },
  { steps: ['accept', 'open', 'win'], refunded: 2_000, credited: 2_000 },
  { steps: ['lose', 'win', 'accept'], refunded: 0, credited: 0 },
  { steps: ['accept', 'lose'], refunded: 4_000, credited: 2_000 },
])(
  'money that PayPal returns to the buyer is booked once after the steps $steps',
  async ({ steps, listsReversals = true, ...ledger }) => {
    const { shop, account, url } = await startAtPayPal()
    account.listsReversals = listsReversals
    const actions: Record<Step, () => void> = {
      open: () => account.dispute(url),
      lose: () => account.dispute(url, 'BUYER'),
      win: () => account.dispute(url, 'SELLER'),
      payout: () => account.dispute(url, 'PAYOUT'),
      accept: () => account.dispute(url, 'ACCEPTED'),
      reverse: () => account.reverse(url),
      refund: () => account.refundInDashboard(url, 2_000),
      forget: () => void (account.listsEvents = false),
      purge: () => void account.disputes.pop(),
    }
    for (const step of steps) {
      actions[step]()
      await shop.deliverAll('paypal')
    }
    expect(getLedger(shop.order)).toMatchObject(ledger)
  },
)

test('a payment that is already disputed when the shop first sees it is recorded, and its order is on hold until the dispute is won', async () => {
  const shop = await new GatewayShop().start()
  const { account } = shop.paypal
  Object.assign(account, { listsEvents: false, disputeListDelayMs: Infinity })
  const url = await shop.open('paypal')
  account.approve(url, 'PENDING')
  await shop.deliverAll('paypal')
  account.settleCapture(url, 'COMPLETED')
  account.dispute(url)
  await shop.settle()
  expect(shop.order).toMatchObject({ status: 'paid', holds: ['disputed'] })
  expect((await shop.status()).backlog?.unclearPayments).toMatchObject([{ amount: 1_881 }])
  await expect(shop.refund('a')).rejects.toThrow('send no money')
  account.disputeListDelayMs = 0
  account.dispute(url, 'SELLER')
  await shop.waitFor(() => shop.order.holds === undefined)
  expect(readRecord(shop)).toMatchObject({ refunds: [], disputes: [{ status: 'won' }] })
  expect(shop.steps).toEqual(['paid 2000'])
})

test('a dispute that PayPal lists long after a newer one is still found, without any event', async () => {
  const { shop, account, url } = await startAtPayPal()
  const first = shop.id
  account.listsEvents = false
  shop.id = await shop.place()
  const second = await shop.payAt('paypal')
  for (const one of [url, second]) account.dispute(one)
  const late = account.disputes.shift()!
  late.update_time = new Date(account.nowMs() - 600 * minuteMs).toISOString()
  await shop.waitFor(() => shop.order.holds !== undefined)
  account.disputes.unshift(late)
  shop.id = first
  await shop.waitFor(() => shop.order.holds !== undefined)
  expect(listStatuses(shop)).toEqual(['open'])
})

test('money that PayPal moves before a dispute has its outcome is booked only once the outcome shows that it is a refund', async () => {
  const { shop, account, url } = await startAtPayPal()
  const resolve = account.decideDispute(url, 'OFFER', 600)
  await shop.deliverAll('paypal')
  expect(shop.steps).toEqual(['paid 2000'])
  resolve()
  await shop.deliverAll('paypal')
  expect(getLedger(shop.order)).toMatchObject({ refunded: 600, credited: 600, balance: 0 })
  expect(listStatuses(shop)).toEqual(['refunded'])
})

test.for<[string, (dispute: Dispute) => unknown]>([
  ['no movements', (dispute) => (dispute.fund_movements = [])],
  ['an unknown movement', (dispute) => (dispute.fund_movements.at(-1)!.reason = 'ADJUSTMENT')],
  ['another currency', (dispute) => (dispute.fund_movements.at(-2)!.amount.currency_code = 'EUR')],
  ['an unknown outcome', (dispute) => (dispute.dispute_outcome!.outcome_code = 'SPLIT')],
  ['two payments', (dispute) => dispute.disputed_transactions.push({ seller_transaction_id: 'C' })],
])(
  'a lost dispute with %s books nothing, and is listed as unclear until staff end its hold',
  async ([, change]) => {
    const { shop, account, url } = await startAtPayPal()
    account.dispute(url, 'BUYER')
    change(account.disputes[0]!)
    await shop.deliverAll('paypal')
    expect(shop.steps).toEqual(['paid 2000'])
    expect((await shop.status()).backlog?.unclearPayments).toHaveLength(1)
    await shop.cluster.run(shop.node.api.orders.releaseHold(shop.id, 'disputed'))
    await shop.deliverAll('paypal')
    expect((await shop.status()).backlog?.unclearPayments).toEqual([])
  },
)

test('a dispute that refers to an already booked reversal is not booked again, and winning it restores the payment', async () => {
  const { shop, account, url } = await startAtPayPal()
  account.reverse(url)
  await shop.deliverAll('paypal')
  account.dispute(url, 'BUYER')
  const { others } = account.getOrder(url)
  others.pop()
  account.disputes[0]!.refund_details.transactions![0]!.id = others[0]!.id
  await shop.deliverAll('paypal')
  expect(shop.steps).toEqual(['paid 2000', 'refunded 2000'])
  account.dispute(url, 'SELLER')
  await shop.deliverAll('paypal')
  expect(await shop.listToShip()).toEqual([shop.id])
})

test.for([
  ['reversal', 'nothing'],
  ['reversal', 'another id'],
  ['refund', 'nothing'],
])(
  'a loss that is already booked as a %s is not booked again when a dispute appears that refers to %s',
  async ([kind, named]) => {
    const { shop, account, url } = await startAtPayPal()
    account.dispute(url, 'BUYER')
    const dispute = account.disputes.pop()!
    const events = account.events.splice(0)
    Object.assign(account.getOrder(url), { others: [], chargedBack: 0 })
    if (named === 'nothing') delete dispute.refund_details.transactions
    if (kind === 'reversal') account.reverse(url)
    else account.refundInDashboard(url, 2_000)
    await shop.deliverAll('paypal')
    account.listsEvents = false
    account.disputes.push(dispute)
    account.events.push(...events)
    await shop.deliverAll('paypal')
    expect(shop.steps).toEqual(['paid 2000', 'refunded 2000'])
    expect(listStatuses(shop)).toContain('unclear')
  },
)

test.for([
  ['BUYER', 'lost', { refunded: 600, credited: 0, balance: 600 }],
  ['OFFER', 'refunded', { credited: 600, balance: 0 }],
  ['ACCEPTED', 'unclear', { refunded: 600, balance: 600 }],
] as const)(
  'a lost dispute that an older release has recorded is booked once after a restore (outcome: %s)',
  async ([outcome, status, ledger]) => {
    const { shop, account, url } = await startAtPayPal()
    account.dispute(url, outcome, 600)
    const { dispute_id: id, refund_details: details } = account.disputes[0]!
    const payment = account.getOrder(url).capture!.id
    const reversals = [details.transactions![0]!.id]
    const disputes = [{ id, payment, amount: 600, status: 'lost' as const, reason: '', reversals }]
    await shop.cluster.run(shop.node.parts.log.submit(recordDisputes, { order: shop.id, disputes }))
    expect(getLedger(shop.order).balance).toBe(600)
    if (status === 'unclear') {
      Object.assign(account.disputes[0]!, { fund_movements: [], refund_details: {} })
      delete account.disputes[0]!.dispute_outcome!.amount_refunded
    }
    await shop.restore(await shop.backUp())
    await shop.deliverAll('paypal')
    expect(getLedger(shop.order)).toMatchObject(ledger)
    expect(listStatuses(shop)).toEqual([status])
  },
)

test('staff can void the credit that an older release created by booking PayPal’s temporary hold as a refund', async () => {
  const { shop, account, url } = await startAtPayPal()
  account.dispute(url)
  const { capture, others } = account.getOrder(url)
  const hold = { id: others[0]!.id, token: null, amount: 1_881, status: 'pending', failure: null } as const
  const body = { order: shop.id, payment: capture!.id, refunds: [hold] }
  await shop.cluster.run(shop.node.parts.log.submit(recordRefunds, body))
  account.dispute(url, 'SELLER')
  await shop.deliverAll('paypal')
  await shop.change({ to: 'voided', entry: publishHistory(shop.order).findIndex(({ credit }) => credit) })
  expect(getLedger(shop.order)).toMatchObject({ status: 'paid', credited: 0, balance: 0 })
})

test.for(gatewayIds)(
  'a requested refund is not sent if %s has a chargeback of that payment which staff have not seen yet',
  async (gateway) => {
    const shop = await new GatewayShop().start()
    const provider = shop.providers[gateway]
    provider.chargeBack(await shop.payAt(gateway), 600)
    await shop.refund('a', { amount: 600 })
    await shop.settle()
    expect(provider.readBooks().refunds).toEqual([])
    expect(getLedger(shop.order)).toMatchObject({ refunded: 600, credited: 600, refunding: 0, balance: 0 })
  },
)

test('a refund agreed in a PayPal dispute replaces a queued refund, and staff can still request another one afterward', async () => {
  const { shop, account, url } = await startAtPayPal()
  account.dispute(url, 'OFFER', 600)
  for (const refunded of [600, 1_200]) {
    await shop.refund(`to ${refunded}`, { amount: 600 })
    await shop.settle()
    expect(getLedger(shop.order)).toMatchObject({ refunded, credited: refunded, balance: 0 })
    expect(shop.order.holds).toBeUndefined()
  }
})

test.for([
  { status: 403, wasRead: false },
  { status: 404, wasRead: true },
] as const)(
  'a dispute that can’t be read (status $status) blocks refunds until staff end its hold',
  async (given) => {
    const { shop, account, url } = await startAtPayPal()
    account.dispute(url)
    account.disputes[0]!.dispute_channel = 'EXTERNAL'
    if (given.wasRead) await shop.deliverAll('paypal')
    account.intercept = (request) => (request.url.href.includes('PP-D') ? problem(given.status) : undefined)
    account.dispute(url, 'SELLER')
    await shop.deliverAll('paypal')
    await expect(shop.refund('a')).rejects.toThrow('send no money')
    await shop.cluster.run(shop.node.api.orders.releaseHold(shop.id, 'disputed'))
    await shop.refund('a')
    await shop.settle()
    expect(shop.order.status).toBe('refunded')
    expect((await shop.status()).backlog).toMatchObject({ openDisputes: [], unclearPayments: [] })
  },
)

test('a reopened dispute puts its order on hold again, and an outdated response from PayPal does not close it', async () => {
  const { shop, account, url } = await startAtPayPal()
  account.dispute(url, 'SELLER')
  await shop.deliverAll('paypal')
  const won = account.events.at(-1)!
  account.dispute(url)
  await shop.deliverAll('paypal')
  account.intercept = (request) =>
    request.url.href.includes('PP-D') ? { status: 200, body: won.resource } : undefined
  await shop.cluster.run(shop.node.api.gateways.receiveWebhook('paypal', signEvent(won)))
  expect(shop.order.holds).toEqual(['disputed'])
  expect((await shop.status()).backlog?.openDisputes).toMatchObject([{ turn: 'merchant' }])
})

test('a refund is allowed during a dispute within PayPal, but not once the buyer has gone to their bank', async () => {
  const { shop, account, url } = await startAtPayPal()
  account.dispute(url)
  account.disputes[0]!.dispute_channel = 'EXTERNAL'
  await shop.deliverAll('paypal')
  await expect(shop.refund('a')).rejects.toThrow('send no money')
  account.disputes[0]!.dispute_channel = 'INTERNAL'
  await shop.deliverAll('paypal')
  await shop.refund('a')
  await shop.settle()
  expect(shop.order.status).toBe('refunded')
})

test.for(['stripe', 'paypal'] as const)(
  'if the API key for %s may not read disputes, a trouble is reported, and disputed orders are put on hold',
  async (gateway) => {
    const shop = await new GatewayShop().start()
    const url = await shop.payAt(gateway)
    let isAllowed = false
    const isRefused = (at: string, path: string) => at === gateway && !isAllowed && path.includes('disputes')
    shop.account.intercept = ({ path }) => (isRefused('stripe', path) ? errorResponse(403, 'no') : undefined)
    shop.paypal.account.intercept = (one) => (isRefused('paypal', one.url.href) ? problem(403) : undefined)
    shop.providers[gateway].chargeBack(url)
    await shop.deliverAll(gateway)
    expect(shop.order.holds).toEqual(['disputed'])
    await expectKinds(shop.cluster, ['payments-failing'])
    expect(shop.node.api.cluster.health().troubles[0]?.sentence).toContain('lacks a permission')
    expect(shop.steps).toEqual(['paid 2000'])
    isAllowed = true
    await shop.waitFor(() => getLedger(shop.order).balance === 2_000)
    await expectKinds(shop.cluster, [])
  },
)

test('a Stripe dispute’s money is booked as it moves, even if the account settles in another currency whose rate changes', async () => {
  const { shop, account, dispute } = await startAtStripe()
  account.settlement = { currency: 'eur', rate: 0.3137 }
  await dispute('lost')
  account.settlement.rate = 0.95
  await dispute('lost', 1_400)
  await dispute('appeal_under_review', 1_400)
  expect(getLedger(shop.order).balance).toBe(1_400)
  await dispute('won')
  expect(shop.steps).toEqual(['paid 2000', 'refunded 2000', 'refund-failed 600', 'refund-failed 1400'])
})

test('a Stripe dispute with an unknown status books nothing, and neither does a prevented dispute that took no money', async () => {
  const { shop, dispute } = await startAtStripe()
  await dispute('arbitrated')
  expect(listStatuses(shop)).toEqual(['unclear'])
  await dispute('prevented', 0)
  expect(shop.steps).toEqual(['paid 2000'])
  expect(shop.order.holds).toBeUndefined()
})

test('a report of disputes is ignored if a newer report was recorded after it was read', async () => {
  const { shop, payment, dispute } = await startAtStripe()
  await dispute('lost')
  const { disputes, revision } = readRecord(shop)
  await dispute('won')
  const late = { order: shop.id, payment, disputes, revision }
  expect(await shop.cluster.run(shop.node.parts.log.submit(recordDisputes, late))).toBe(false)
})

test.for([
  { to: 'refunded', amount: 600, outcome: 'OFFER', credited: 600 },
  { to: 'refunded', amount: 1_500, outcome: 'OFFER', credited: 1_500 },
  { to: 'refunded', amount: 600, outcome: 'BUYER', credited: 0 },
  { to: 'charged-back', amount: 600, outcome: 'OFFER', credited: 600 },
  { to: 'charged-back', amount: 750, outcome: 'BUYER', credited: 0 },
] as const)(
  'money that staff recorded as $to is flagged as a possible duplicate once PayPal reports the outcome $outcome',
  async (given) => {
    const { shop, account, url } = await startAtPayPal()
    await shop.change({ to: 'shipped' })
    await shop.change({ to: given.to, amount: given.amount, reference: 'statement' })
    const refunded = given.credited || 600
    account.dispute(url, given.outcome, refunded)
    await shop.deliverAll('paypal')
    expect(shop.order.holds).toContain('possible-duplicate')
    expect(listUnfinishedBusiness(shop.cluster.primary!.stores.shop, shop.order)).toContain('dispute')
    expect(
      shop.cluster.primary!.stores.shop.orders.page({ open: 'unresolved', limit: 1 }).items,
    ).toHaveLength(1)
    await shop.change({ to: 'refund-voided', reference: 'statement' })
    expect(getLedger(shop.order)).toMatchObject({ refunded, credited: given.credited })
  },
)

test.for(['refunded', 'credited'] as const)(
  'voiding the staff’s record of a refund that PayPal reports too keeps the credit that names the items (first %s)',
  async (to) => {
    const { shop, account, url } = await startAtPayPal()
    const lines = [{ line: 0, quantity: 0, amount: 600 }]
    await shop.change({ to: 'shipped' })
    await shop.change({ to, lines, reference: 'statement' })
    if (to === 'credited') await shop.change({ to: 'refunded', amount: 600, reference: 'statement' })
    account.dispute(url, 'OFFER', 600)
    await shop.deliverAll('paypal')
    await shop.change({ to: 'refund-voided', reference: 'statement' })
    expect(getLedger(shop.order)).toMatchObject({ refunded: 600, credited: 600, balance: 0 })
    expect(listStoredCredits(shop.order)).toMatchObject([{ lines }])
  },
)
