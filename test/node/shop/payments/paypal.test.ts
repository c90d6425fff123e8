/** What only a gateway that captures has to get right. */

import { expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { checkGateway } from '#node/shop/payments/check.ts'
import { GuardedGateway, toKey } from '#node/shop/payments/guard.ts'
import { restoredCluster } from '#test/fixtures/backups.ts'
import { createEnvironment, openGateway, recipient } from '#test/fixtures/gateways.ts'
import { problem, signEvent, type PayPalAccount } from '#test/fixtures/paypal/account.ts'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { GatewayShop } from './gateway-shop.ts'
import { page } from './stripe-shop.ts'

const isCapture = ({ url }: { url: URL }): boolean => url.pathname.endsWith('/capture')
const countCaptures = ({ exchanges }: PayPalAccount) =>
  exchanges.filter((one) => isCapture(one.request)).length

async function startOpen({ hasOwnVoters = false } = {}) {
  const shop = await new GatewayShop().start({ hasOwnVoters })
  return { shop, account: shop.paypal.account, url: await shop.open('paypal') }
}

test.for([
  { to: 'cancelled' },
  { to: 'paid', reference: 'transfer' },
  { to: 'credited', amount: 500 },
  { to: 'overdue' },
] as const)('an approved PayPal payment is not captured if its order is $to', async (change) => {
  const { shop, account, url } = await startOpen()
  shop.paypal.lose = () => 'request'
  account.approve(url)
  if (change.to === 'overdue') shop.skipHours(2)
  else await shop.change(change)
  shop.paypal.lose = () => null
  await shop.deliverAll('paypal')
  await shop.settle()
  expect(countCaptures(account)).toBe(0)
})

test('the log refuses to permit a capture if the order was canceled after the node had read it', async () => {
  const { shop, account, url } = await startOpen({ hasOwnVoters: true })
  const { log } = shop.node.parts
  const submit = log.submit.bind(log)
  log.submit = async (...call) => {
    await shop.cluster.primary!.api.orders.change(shop.id, { to: 'cancelled' })
    return await submit(...call)
  }
  account.approve(url)
  await shop.cluster.run(shop.node.api.gateways.receiveWebhook('paypal', signEvent(account.events[0]!)))
  expect(shop.order.status).toBe('cancelled')
  expect(countCaptures(account)).toBe(0)
})

test('a capture whose response is lost is found by reading the session, and is not repeated after its request id has expired', async () => {
  const { shop, account, url } = await startOpen()
  shop.paypal.lose = (request) => (isCapture(request) ? 'response' : null)
  account.approve(url)
  await shop.waitFor(() => countCaptures(account) > 0)
  account.expireKeys()
  shop.skipHours(7)
  await shop.waitFor(() => shop.order.status !== 'placed')
  expect(shop.steps).toEqual(['paid 2000'])
  expect(countCaptures(account)).toBe(1)
})

test('while a capture may be in progress, the shopper can’t switch to another gateway, and the order does not expire', async () => {
  const { shop, account, url } = await startOpen()
  shop.paypal.lose = (request) => (isCapture(request) ? 'request' : null)
  account.approve(url)
  expect(await shop.open('stripe')).toBe('')
  expect(shop.account.sessions).toEqual([])
  await shop.change({ to: 'cancelled' })
  shop.paypal.lose = () => null
  await shop.pass(6_000)
  expect(shop.cluster.primary!.stores.shop.payments.isOpen('paypal', shop.id)).toBe(true)
  shop.skipHours(1)
  await shop.waitFor(() => !shop.cluster.primary!.stores.shop.payments.isOpen('paypal', shop.id))
  expect(countCaptures(account)).toBe(0)
})

test.for(['refused', 'DECLINED'] as const)(
  'after a capture that is %s, the shopper gets a new session and can pay again',
  async (outcome) => {
    const { shop, account, url } = await startOpen()
    account.approve(url, outcome)
    await shop.deliverAll('paypal')
    expect(await shop.payAt('paypal')).not.toBe(url)
    expect(shop.steps).toEqual(['paid 2000'])
  },
)

test('after a capture fails because of the shipping address, the next session has no address', async () => {
  const shop = await new GatewayShop().start()
  const { account } = shop.paypal
  account.intercept = (request) => (isCapture(request) ? problem(422, 'SHIPPING_ADDRESS_INVALID') : undefined)
  account.approve(await shop.open('paypal', shop.id, { recipient }))
  await shop.open('paypal', shop.id, { recipient })
  expect(account.orders.map(({ urls }) => urls.shipping_preference)).toEqual([
    'SET_PROVIDED_ADDRESS',
    'NO_SHIPPING',
  ])
})

test('if PayPal has discarded an unpaid session, the shopper gets a new one, and no problem is reported', async () => {
  const { shop, account, url } = await startOpen()
  account.discardOrders()
  expect(await shop.open('paypal')).toSatisfy((next: string) => next !== '' && next !== url)
  expect(await shop.listProblems()).toEqual([])
  expect((await shop.status()).backlog?.unmatchedPayments).toEqual([])
})

test.for(['copy', 'restored shop in review', 'replaced cluster'])(
  'a %s does not capture an approved PayPal payment',
  async (kind) => {
    const { shop, account, url } = await startOpen()
    const file = await shop.backUp()
    if (kind === 'replaced cluster')
      for (const { parts } of shop.cluster.up) parts.fence.permit = async () => 'replaced'
    else {
      for (const host of shop.cluster.up) host.kill()
      shop.cluster = await restoredCluster(file, { nodes: 1, gateways: shop.others, isCopy: kind === 'copy' })
    }
    if (kind === 'copy') await shop.release()
    account.approve(url)
    await shop.pass(12_000)
    expect(countCaptures(account)).toBe(0)
  },
)

test('wrong PayPal credentials hide the gateway until they are reloaded, and are reported without the secret', async () => {
  const shop = new GatewayShop()
  shop.paypal.account.secret = 'another-secret'
  await shop.start()
  const isOffered = (): boolean => shop.node.api.gateways.listBrands('USD').includes('PayPal')
  await shop.waitFor(() => !isOffered())
  expect((await shop.listProblems())[0]).toMatchObject({ failure: 'unauthorized' })
  expect(JSON.stringify(await shop.status()) + shop.cluster.events.join()).not.toContain('fake-paypal-secret')
  shop.paypal.secrets = { 'paypal-credentials-file': shop.paypal.account.credentials }
  await shop.payAt('paypal')
  expect(isOffered()).toBe(true)
})

test.for([false, true])(
  'a refund in PayPal’s dashboard is found without an event (shipped: %s)',
  async (isShipped) => {
    const shop = await new GatewayShop().start()
    shop.paypal.account.refundInDashboard(await shop.payAt('paypal'), 100)
    if (isShipped) await shop.change({ to: 'shipped' })
    shop.paypal.account.events.length = 0
    shop.skipHours(2)
    await shop.waitFor(() => getLedger(shop.order).refunded > 0)
    expect(getLedger(shop.order)).toMatchObject({ refunded: 100, credited: 100 })
  },
)

const isRefund = ({ url }: { url: URL }): boolean => url.pathname.endsWith('/refund')

test.for([
  { amount: 700, look: 'lacks it until its key has expired' },
  { amount: 2_000, look: 'gets it just too late' },
])('a refund whose response is lost is made only once, even if PayPal’s order $look', async ({ amount }) => {
  const shop = await new GatewayShop().start()
  const { account } = shop.paypal
  const order = account.getOrder(await shop.payAt('paypal'))
  let attempts = 0
  shop.paypal.lose = (request) => (isRefund(request) && (attempts += 1) === 1 ? 'response' : null)
  account.intercept = ({ url }) => {
    if (attempts !== 1 || !url.pathname.endsWith(order.id)) return undefined
    account.expireKeys()
    // PayPal may also list a refund with the `custom_id` of its order.
    order.refunds[0]!.custom_id = order.unit.custom_id
    const units = [{ ...order.unit, payments: { captures: [order.capture] } }]
    return { status: 200, body: { id: order.id, status: 'COMPLETED', purchase_units: units } }
  }
  await shop.refund('a', { amount })
  await shop.settle()
  expect(attempts).toBeGreaterThan(1)
  expect(shop.providers.paypal.readBooks().refunds).toEqual([amount])
  expect(shop.steps).toEqual(['paid 2000', `refund-requested ${amount}`, `refunded ${amount}`])
})

test('a refund is still made while PayPal fails to list disputes', async () => {
  const shop = await new GatewayShop().start()
  const { account } = shop.paypal
  account.intercept = ({ url }) => (url.pathname.includes('disputes') ? problem(500) : undefined)
  account.approve(await shop.open('paypal'))
  await shop.deliverAll('paypal')
  await shop.refund('a', { amount: 700 })
  await shop.waitFor(() => getLedger(shop.order).refunded > 0)
  expect(shop.steps).toEqual(['paid 2000', 'refund-requested 700', 'refunded 700'])
})

test('a capture that PayPal rejects as a duplicate request is not treated as declined', async () => {
  const { shop, account, url } = await startOpen()
  account.intercept = (request) => (isCapture(request) ? problem(422, 'DUPLICATE_REQUEST_ID') : undefined)
  account.approve(url)
  expect(await shop.open('stripe')).toBe('')
})

test('forged webhooks cause a bounded number of requests to PayPal, and real webhooks are accepted again later', async () => {
  const { shop, account, url } = await startOpen()
  shop.paypal.lose = ({ url: { pathname } }) => (pathname.includes('/orders/') ? 'request' : null)
  account.approve(url)
  const webhook = signEvent(account.events[0]!)
  const send = (gateway: string, body: string) =>
    shop.cluster.run(shop.node.api.gateways.receiveWebhook(gateway, { ...webhook, body }))
  for (let count = 0; count < 120; count += 1) {
    await expect(send('paypal', '{}')).rejects.toThrow(/signature|too many/)
    await expect(send('stripe', '{}')).rejects.toThrow('signature')
  }
  expect(account.exchanges.filter(({ request }) => request.url.href.includes('verify'))).toHaveLength(100)
  await shop.pass(1_000)
  shop.paypal.lose = () => null
  await send('paypal', webhook.body)
  expect(shop.order.status).toBe('paid')
})

test('a currency that only domestic PayPal accounts accept, such as BRL, is verified by creating a test order', async () => {
  const { account, port } = connectPayPal()
  account.intercept = ({ url }) =>
    url.pathname.endsWith('/orders') ? problem(422, 'CURRENCY_NOT_SUPPORTED') : undefined
  await openGateway(port, 'EUR').verify()
  await expect(openGateway(port, 'BRL').verify()).rejects.toMatchObject({ data: { failure: 'currency' } })
})

const session = { ...page, shop: 'shop', order: 'order', currency: 'USD', payByMs: null }

test('a webhook is accepted only if PayPal confirms the signature of its exact bytes', async () => {
  const { account, port } = connectPayPal()
  const gateway = openGateway(port)
  account.approve((await gateway.createSession({ ...session, amount: 100 }, toKey())).id)
  const { headers, body } = signEvent(account.events[0]!)
  expect(await gateway.readWebhook({ headers, body })).toMatchObject([{ kind: 'session', order: 'order' }])
  for (const webhook of [
    { headers, body: `${body} ` },
    { headers: {}, body },
    { headers, body: 'text' },
  ])
    await expect(gateway.readWebhook(webhook)).rejects.toMatchObject({ data: { failure: 'signature' } })
})

test.for([
  { code: 'EUR', amount: 5, value: '0.05' },
  { code: 'JPY', amount: 500, value: '500' },
  { code: 'HUF', amount: 4_241, value: '4241' },
  { code: 'TWD', amount: 99, value: '99' },
  { code: 'KWD', amount: 1_000, value: null },
])('the amount $amount in $code is sent to PayPal as $value', async ({ code, amount, value }) => {
  const { account, port } = connectPayPal()
  const gateway = openGateway(port, code)
  expect(gateway.canCharge(amount)).toBe(value !== null)
  if (value !== null) await gateway.createSession({ ...session, amount, currency: code }, toKey())
  expect(account.orders[0]?.unit.amount.value ?? null).toBe(value)
})

test.for([
  { mode: 'live', currency: 'USD', detail: /live keys/ },
  { mode: 'sandbox', currency: 'ISK', detail: /PayPal does not take ISK/ },
])(
  'the gateway check fails without any request if it is given $mode keys and the currency $currency',
  async ({ mode, currency, detail }) => {
    const paypal = connectPayPal()
    paypal.secrets = { 'paypal-credentials-file': paypal.account.credentials.replace('sandbox', mode) }
    const options = { amount: 2_000, waitMs: 0, onPage: () => undefined, onStep: () => undefined }
    const steps = await checkGateway(paypal.port, { ...createEnvironment(currency), ...options })
    expect(steps).toMatchObject([{ isPassed: false, detail: expect.stringMatching(detail) }])
    expect(paypal.account.exchanges).toEqual([])
  },
)

test('a shop that was created with two decimal places for HUF offers PayPal only for whole amounts', () => {
  const environment = { ...createEnvironment(), currency: { code: 'HUF', digits: 2 } }
  const gateway = new GuardedGateway(connectPayPal().port, environment)
  expect([50_000, 50_050].filter((amount) => gateway.canCharge(amount))).toEqual([50_000])
})
