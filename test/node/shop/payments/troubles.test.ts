/** Which failures of a gateway are troubles, and that each ends without a shopper. */

import { expect, test } from 'vitest'
import type { GatewayDefinition } from '#node/shop/payments/gateway.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { errorResponse } from '#test/fixtures/stripe/account.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { listKinds, expectKinds } from '#test/fixtures/troubles.ts'
import { minuteMs } from '#util/durations.ts'
import { StripeShop } from './stripe-shop.ts'

test.each([true, false])(
  'a revoked API key is detected even if nobody places an order (the gateway lists events: %s)',
  async (hasEvents) => {
    const { account, gateway } = new StripeConnection()
    await gateway.load()
    const create: GatewayDefinition['create'] = (host) =>
      Object.assign(gateway.definition.create(host), hasEvents ? {} : { listNotices: undefined })
    const stripe = { ...gateway, definition: { ...gateway.definition, create } }
    const cluster = await stockedCluster(2, { stripe })
    await cluster.runFor(5_000)
    const { key } = account
    account.key = 'sk_test_rolled'
    await expectKinds(cluster, ['no-payment-method', 'gateway-refused'])
    await cluster.poll('no node offers it', () =>
      cluster.up.every(({ api }) => api.gateways.listOffered().length === 0),
    )
    account.key = key
    await expectKinds(cluster, [])
  },
)

test('an outage of the provider is reported as a trouble until the provider is back', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  shop.lose = () => 'request'
  await expectKinds(shop.cluster, ['gateway-down'])
  shop.lose = () => null
  await expectKinds(shop.cluster, [])
})

test('a blocked Stripe account is still reported as a trouble after the node that detected it restarts', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  shop.account.intercept = ({ method }) =>
    method === 'POST' ? errorResponse(400, 'account_invalid', 'blocked') : undefined
  await expect(shop.checkOut()).rejects.toThrow('blocked')
  await expectKinds(shop.cluster, ['checkout-failing'])
  await shop.pass(2_000)
  shop.node.kill()
  shop.node.start()
  await shop.pass(10_000)
  expect(listKinds(shop.node)).toEqual(['checkout-failing'])
  shop.account.intercept = () => undefined
  await expectKinds(shop.cluster, [])
})

test('refunds that keep failing are reported as a trouble, even if other requests work', async () => {
  const shop = await new StripeShop().start()
  await shop.pay()
  shop.lose = ({ method }) => (method === 'POST' ? 'request' : null)
  await shop.refund('first', { amount: 500 })
  await expectKinds(shop.cluster, ['payments-failing'])
  shop.lose = () => null
  await expectKinds(shop.cluster, [])
})

test('neither forged webhooks nor a single order that the provider rejects are reported as a trouble', async () => {
  const shop = await new StripeShop().start()
  shop.account.intercept = ({ body }) =>
    body.includes(shop.id) ? errorResponse(400, 'parameter_invalid', 'odd') : undefined
  for (let count = 0; count < 6; count += 1) {
    await expect(shop.checkOut()).rejects.toThrow('odd')
    const forged = shop.node.api.gateways.receiveWebhook('stripe', { headers: {}, body: '{}' })
    await expect(shop.cluster.run(forged)).rejects.toThrow('signature')
    await shop.pass(minuteMs / 4)
    expect(listKinds(shop.node)).toEqual([])
  }
})

test('a provider that rejects the shop’s return URLs is reported as a trouble', async () => {
  const shop = await new StripeShop().start()
  shop.account.intercept = ({ body }) =>
    body.includes('shop.example') ? errorResponse(400, 'url_invalid', 'not allowed') : undefined
  await expect(shop.checkOut()).rejects.toThrow('not allowed')
  await expectKinds(shop.cluster, ['checkout-failing'])
})

test('a voter that lacks the gateway of an open payment is reported as a trouble until that payment has ended', async () => {
  const shop = await new StripeShop().start({ hasOwnVoters: true })
  const url = await shop.checkOut()
  const voter = shop.cluster.hosts.findLast((host) => host !== shop.cluster.primary)!
  voter.ports = { ...voter.ports, gatewayPorts: [] }
  voter.kill()
  await shop.cluster.bringBack(voter)
  await expectKinds(shop.cluster, ['payments-failing'])
  shop.account.pay(url)
  await expectKinds(shop.cluster, [])
})

test('a cloned node sends no request to the provider while the shop is on hold', async () => {
  const shop = await new StripeShop().start()
  const { node } = shop
  let requestCount = 0
  node.kill()
  shop.account.intercept = () => void (requestCount += 1)
  node.machineId = 'clone'
  node.start()
  await shop.cluster.runFor(20_000)
  expect(listKinds(node)).toContain('on-hold')
  expect(requestCount).toBe(0)
})
