// @module-tag quick

/** The troubles that modules register: who sees them, and when they end. */

import { expect, test, vi } from 'vitest'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { isMuchReserved } from '#node/shop/orders/placing/troubles.ts'
import { setStock } from '#test/fixtures/checkout.ts'
import { changeCatalog, stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { listKinds, expectKinds } from '#test/fixtures/troubles.ts'
import { sell } from '#test/node/ops/backup/bucket-shop.ts'
import { Customer } from '#test/node/shop/orders/customer.ts'
import { minuteMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'
import { noPrimary } from '#util/timing.ts'

const alertAfterMs = 5_000
const webhook = { url: 'https://books.test/secret-path', events: [], isOn: true }

test('every node reports a refused payment key, a failing webhook and a nearly full disk, also during a change of primary', async () => {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const cluster = await stockedCluster(3, { alertAfterMs, stripe: stripe.gateway })
  const primary = cluster.primary!
  const other = cluster.hosts.find((host) => host !== primary)!
  cluster.network.receivers.set(webhook.url, () => ({ status: 503, text: 'secret-response' }))
  await cluster.run(other.api.webhooks.save('books', webhook))
  await cluster.run(changeCatalog(other))
  stripe.useKey('sk_test_secret')
  other.freeDiskShare = 0.02
  const kinds = ['no-payment-method', 'gateway-refused', 'disk-low', 'webhook-failing']
  await expectKinds(cluster, kinds)
  for (const { api } of cluster.hosts) {
    expect(api.alerts.hasTrouble()).toBe(true)
    expect(api.cluster.ready().ready).toBe(true)
    expect(JSON.stringify(api.cluster.view())).not.toMatch(/secret|books\.test|Invalid API Key/)
  }

  primary.kill()
  for (let step = 0; step < 20; step += 1) {
    await cluster.runFor(500)
    for (const host of cluster.up) expect(listKinds(host)).toEqual(expect.arrayContaining(kinds))
  }

  primary.start()
  stripe.useKey(stripe.account.key)
  other.freeDiskShare = 0.5
  cluster.network.receivers.set(webhook.url, () => ({ status: 200, text: '' }))
  await expectKinds(cluster, [])
})

test('when a node dies, its report of a shop-wide problem stays for a while, but its report about its own host disappears', async () => {
  const cluster = await stockedCluster(3)
  const reporter = cluster.host('n3')
  reporter.api.troubles.addLocal(() => {
    throw new Error('a broken check hides no other')
  })
  reporter.api.troubles.addLocal(() => [{ kind: 'mail-failing', nodes: [], sentence: 'No.', remedy: null }])
  reporter.setClock(10 * minuteMs)
  await expectKinds(cluster, ['mail-failing', 'clock-skew'])
  expect(cluster.host('n1').api.cluster.health().troubles[1]?.sentence).toBe(
    'The clock of n3 differs by 10 min from the other hosts.',
  )
  reporter.kill()
  await expectKinds(cluster, ['dead', 'mail-failing'])
  await expectKinds(cluster, ['dead'])
})

test('a webhook that keeps rejecting one event is no longer reported as failing once it has accepted another event', async () => {
  const cluster = await stockedCluster(1, { alertAfterMs })
  const host = cluster.host('n1')
  cluster.network.receivers.set(webhook.url, ({ body }) => ({
    status: body.includes('order.placed') ? 400 : 200,
    text: '',
  }))
  await cluster.run(host.api.webhooks.save('books', { ...webhook, events: ['order', 'product'] }))
  await sell(cluster)
  await expectKinds(cluster, ['webhook-failing'])
  await cluster.run(changeCatalog(host))
  await cluster.runFor(minuteMs)
  expect(host.api.webhooks.counts().failingMs).toBeGreaterThan(2 * alertAfterMs)
  expect(listKinds(host)).toEqual([])
})

test.each([
  { response: { failedAt: 'recipient', status: 450, text: '450 4.1.2 no such domain' }, isTrouble: false },
  { response: { failedAt: 'message', status: 554, text: '554 sending is paused' }, isTrouble: true },
] as const)(
  'emails that the SMTP server refuses with $response.text are reported as a health issue: $isTrouble',
  async ({ response, isTrouble }) => {
    const cluster = await stockedCluster(1, { alertAfterMs })
    const host = cluster.host('n1')
    cluster.network.hasSmtp = () => true
    cluster.network.mailServer.refuse = ({ to }) => (/^(merchant|postmaster)@/.test(to) ? null : response)
    await cluster.run(
      host.api.settings.update(mailSetting, (old) => ({ ...old, senderAddress: 'a@shop.test' })),
    )
    await cluster.poll('email is on', () => host.api.mail.isOn())
    for (let count = 0; count < 3; count += 1) await sell(cluster)
    await cluster.poll('emails fail', () => host.api.mail.counts().failingMs > 2 * alertAfterMs)
    expect(listKinds(host).includes('mail-failing')).toBe(isTrouble)
  },
)

test('an order that stays pending although there is a primary is reported as a health issue until it commits', async () => {
  const cluster = await stockedCluster(1)
  const customer = new Customer(cluster, 1)
  await customer.add()
  const propose = vi.spyOn(customer.home.parts.log, 'propose').mockRejectedValue(noPrimary('it was lost'))
  await customer.place('key')
  await expectKinds(cluster, ['orders-pending', 'replicating'])
  propose.mockRestore()
  await expectKinds(cluster, [])
})

test('every node reports unpaid orders that have sold out the shop, until they are paid, but not to an uptime monitor', async () => {
  const cluster = await stockedCluster(3)
  const { api } = cluster.primary!
  const ids: OrderId[] = []
  for (const sku of ['LAMP', 'SHADE']) {
    await cluster.run(setStock(api, sku, 1))
    const customer = new Customer(cluster, 1)
    await customer.add(sku)
    ids.push((await customer.place('key', { client: sku.padEnd(16, '0') })).order.id)
  }
  await expectKinds(cluster, ['stock-reserved'])
  // The nodes also tell each other of their troubles, every five seconds.
  await cluster.runFor(10_000)
  expect(cluster.hosts.filter((host) => host.api.alerts.hasTrouble())).toEqual([])
  cluster.host('n1').freeDiskShare = 0.02
  await expectKinds(cluster, ['disk-low', 'stock-reserved'])
  expect(api.alerts.hasTrouble()).toBe(true)
  cluster.host('n1').freeDiskShare = 0.5
  for (const id of ids) await cluster.run(api.orders.change(id, { to: 'paid', reference: 'payment' }))
  await expectKinds(cluster, [])
})

test.for([
  { orders: 8, variants: 40, inStock: 0, isReported: false, expected: true },
  { orders: 1, variants: 5, inStock: 0, isReported: false, expected: false },
  { orders: 2, variants: 4, inStock: 4, isReported: false, expected: true },
  { orders: 9, variants: 9, inStock: 31, isReported: false, expected: false },
  { orders: 9, variants: 9, inStock: 31, isReported: true, expected: true },
  { orders: 4, variants: 4, inStock: 36, isReported: true, expected: false },
  { orders: 2, variants: 10, inStock: 30, isReported: false, expected: true },
  { orders: 40, variants: 40, inStock: 5_000, isReported: false, expected: false },
])(
  '$orders unpaid orders with the last units of $variants variants, beside $inStock in stock, are a trouble: $expected (already reported: $isReported)',
  ({ isReported, expected, ...counts }) => {
    expect(isMuchReserved(counts, isReported)).toBe(expected)
  },
)
