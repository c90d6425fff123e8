/** Several gateways at once, of which one is left, slow, defective or removed. */

import { expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { GatewayHost, GatewayNotice, PaymentGateway } from '#node/shop/payments/gateway.ts'
import { findDefinitionProblem } from '#node/shop/payments/guard.ts'
import type { GatewayPort } from '#node/shop/payments/port.ts'
import { openGateway } from '#test/fixtures/gateways.ts'
import { connectMollie } from '#test/fixtures/mollie.ts'
import { GatewayShop } from './gateway-shop.ts'
import { page } from './stripe-shop.ts'

/** Returns a port whose gateway has some other methods. */
function alter(port: GatewayPort, change: (host: GatewayHost) => object): GatewayPort {
  const create = (host: GatewayHost): PaymentGateway => ({ ...port.definition.create(host), ...change(host) })
  return { ...port, definition: { ...port.definition, create } }
}

test.for([
  { first: 'paypal', second: 'stripe' },
  { first: 'stripe', second: 'paypal' },
] as const)(
  'a shopper who opens the payment page at $first, switches to $second and submits both is charged once',
  async ({ first, second }) => {
    const shop = await new GatewayShop().start()
    const urls = { [first]: await shop.open(first), [second]: await shop.open(second) }
    for (const gateway of [first, second]) {
      shop.providers[gateway].pay(urls[gateway]!)
      await shop.deliverAll(gateway)
    }
    expect(shop.providers[first].readBooks().payments).toEqual([])
    expect(shop.steps).toEqual(['paid 2000'])
  },
)

test.for(['stripe', 'paypal', 'mollie'] as const)(
  'a shopper who has paid at %s gets no payment page at another gateway',
  async (first) => {
    const shop = await new GatewayShop().start()
    shop.providers[first].pay(await shop.open(first))
    expect(await shop.open(first === 'stripe' ? 'paypal' : 'stripe')).toBe('')
    expect(shop.steps).toEqual(['paid 2000'])
  },
)

test.for(['stripe', 'mollie'] as const)(
  'if a session at %s can’t be ended, the shopper can still switch gateways, and a second payment is due for a refund',
  async (first) => {
    const shop = await new GatewayShop().start()
    const url = await shop.open(first)
    shop.lose = () => 'request'
    shop.paypal.account.approve(await shop.open('paypal'))
    await shop.deliverAll('paypal')
    shop.providers[first].pay(url)
    shop.lose = () => null
    await shop.settle()
    expect(shop.order.payment).toBe('refund-due')
    await shop.refund('all', { amount: 4_000 })
    await shop.settle()
    for (const gateway of [first, 'paypal'] as const)
      expect(shop.providers[gateway].readBooks()).toEqual({ payments: [2_000], refunds: [2_000] })
  },
)

test('a gateway that never responds delays no other gateway, and its calls time out', async () => {
  const shop = new GatewayShop()
  shop.others = [
    shop.paypal.port,
    alter(shop.mollie.port, () => ({ getSession: () => new Promise(() => undefined) })),
  ]
  await shop.start()
  for (let count = 0; count < 6; count += 1) await shop.open('mollie', await shop.place())
  await shop.pass(2_000)
  shop.paypal.account.approve(await shop.open('paypal'))
  expect(await shop.cluster.until(() => shop.order.status === 'paid', 7_000)).toBe(true)
  await shop.pass(16_000)
  expect(await shop.listProblems()).toMatchObject([{ message: 'the gateway did not respond in time' }])
})

const session = { ...page, shop: 'shop', order: 'order', amount: 100, currency: 'USD', payByMs: null }
const valid = { ...session, id: 'id', status: 'open', url: 'https://pay.example/', payment: null }

test.for<[string, () => unknown]>([
  ['nothing', () => undefined],
  ['another amount', () => ({ ...valid, amount: 1 })],
  ['another currency', () => ({ ...valid, currency: 'PLN' })],
  ['a URL that is no web page', () => ({ ...valid, url: 'mailto:ada' })],
  ['a paid session without a payment', () => ({ ...valid, status: 'paid' })],
  ['a long id', () => ({ ...valid, id: 'x'.repeat(201) })],
  ['an error with its secret', () => Promise.reject(new Error(`test_fakemollie ${'x'.repeat(999)}`))],
])('a gateway whose createSession returns %s fails with the failure defect', async ([, createSession]) => {
  const gateway = openGateway(alter(connectMollie().port, () => ({ createSession })))
  await expect(gateway.createSession(session, 'key')).rejects.toMatchObject({
    data: { failure: 'defect' },
    message: expect.stringMatching(/^(?!.*fakemollie).{1,300}$/),
  })
})

test('a gateway that can’t be created is reported, and is not offered to shoppers', async () => {
  const shop = new GatewayShop()
  shop.others = [alter(shop.mollie.port, () => ({ listRefunds: undefined }))]
  await shop.start()
  await shop.pass(2_000)
  expect(shop.node.api.gateways.listOffered().map(({ id }) => id)).toEqual(['stripe'])
  expect((await shop.listProblems())[0]).toMatchObject({ message: 'the gateway has no listRefunds' })
})

test('gateway definitions need valid, distinct ids', () => {
  const { definition } = connectMollie().port
  expect(findDefinitionProblem([definition])).toBeNull()
  expect(findDefinitionProblem([definition, definition])).toBe('gateway mollie: this id is taken')
  expect(findDefinitionProblem([{ ...definition, id: 'Mollie' }])).toContain('invalid id')
})

test('after a restore, a gateway without an event list catches up by checking each payment that the shop knows', async () => {
  const shop = new GatewayShop()
  shop.others = [alter(shop.mollie.port, () => ({ listNotices: undefined }))]
  await shop.start()
  const url = await shop.payAt('mollie')
  const file = await shop.backUp()
  shop.mollie.account.refund(url, 100)
  await shop.restore(file)
  await shop.waitFor(() => shop.node.stores.shop.payments.catchUpIndex('mollie') === null)
  expect(shop.steps).toEqual(['paid 2000', 'refunded 100'])
})

async function restartWith(shop: GatewayShop, gateways: readonly GatewayPort[]): Promise<void> {
  for (const host of shop.cluster.hosts) {
    host.ports = { ...host.ports, gatewayPorts: gateways }
    host.kill()
    await shop.cluster.bringBack(host)
  }
}

test('an order whose gateway was removed expires, and its session is listed as unconfirmed until the gateway is back', async () => {
  const shop = await new GatewayShop().start()
  const url = await shop.open('mollie')
  await restartWith(shop, [])
  shop.providers.mollie.pay(url)
  // The primary looks for removed gateways once a minute, and its clock may be 3% slow.
  await shop.pass(63_000)
  expect((await shop.status()).backlog?.openOrders).toEqual([{ gateway: 'mollie', count: 1 }])
  shop.skipHours(25)
  await shop.waitFor(() => shop.order.status === 'cancelled')
  const listUnmatched = async () => (await shop.status()).backlog?.unmatchedPayments
  expect(await listUnmatched()).toMatchObject([{ provider: 'Mollie', order: shop.id, isConfirmed: false }])
  await restartWith(shop, shop.others)
  await shop.waitFor(() => getLedger(shop.order).paid === 2_000)
  expect(await listUnmatched()).toEqual([])
})

test('a pending refund can be withdrawn only once no node has its gateway', async () => {
  const shop = await new GatewayShop().start({ hasOwnVoters: true })
  await shop.payAt('paypal')
  shop.paypal.account.refundStatus = 'PENDING'
  await shop.refund('a', { amount: 300 })
  await shop.waitFor(() => shop.providers.paypal.readBooks().refunds.length > 0)
  const withdraw = () => shop.cluster.run(shop.node.api.refunds.withdraw(shop.id, 'Zoë'))
  await expect(withdraw()).rejects.toMatchObject({ code: 'conflict' })
  await restartWith(shop, [])
  await shop.pass(3_000)
  expect((await shop.status()).backlog?.pendingRefunds).toMatchObject([{ provider: 'PayPal', amount: 300 }])
  await withdraw()
  expect(getLedger(shop.order)).toMatchObject({ refunding: 0, balance: -300 })
})

test.for([undefined, async () => []])(
  'if the gateway does not list a dispute, its status comes from the webhooks, and only advances (%#)',
  async (list) => {
    const shop = new GatewayShop()
    let notices: GatewayNotice[] = []
    shop.others = [alter(shop.mollie.port, () => ({ listDisputes: list, readWebhook: async () => notices }))]
    await shop.start()
    await shop.payAt('mollie')
    const payment = shop.order.history.at(-1)!.reference!
    const balances = []
    for (const status of ['open', 'lost', 'open', 'won', 'lost'] as const) {
      notices = [{ kind: 'dispute', id: 'd1', payment, amount: 600, status, reason: 'fraud' }]
      await shop.deliverAll('mollie')
      balances.push(getLedger(shop.order).balance)
    }
    expect(balances).toEqual([0, 600, 600, 0, 0])
    expect(shop.order.holds).toBeUndefined()
  },
)

test('a shop that counts whole HUF sends amounts with the two decimal places of ISO 4217 by default', async () => {
  const { account, port } = connectMollie()
  const session = { ...page, shop: 's', order: 'o', amount: 4_990, currency: 'HUF', payByMs: null }
  await openGateway(port, 'HUF').createSession(session, 'key')
  expect(account.payments).toMatchObject([{ amount: { value: '4990.00' } }])
})
