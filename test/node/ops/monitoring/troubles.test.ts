// @module-tag quick

/** The troubles that modules register: who sees them, and when they end. */

import { expect, test, vi } from 'vitest'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { changeCatalog, stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { listKinds, expectKinds } from '#test/fixtures/troubles.ts'
import { sell } from '#test/node/ops/backup/bucket-shop.ts'
import { Customer } from '#test/node/shop/orders/customer.ts'
import { minuteMs } from '#util/durations.ts'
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
  'e-mails that the SMTP server refuses with $response.text are reported as a health issue: $isTrouble',
  async ({ response, isTrouble }) => {
    const cluster = await stockedCluster(1, { alertAfterMs })
    const host = cluster.host('n1')
    cluster.network.hasSmtp = () => true
    cluster.network.mailServer.refuse = ({ to }) => (/^(merchant|postmaster)@/.test(to) ? null : response)
    await cluster.run(
      host.api.settings.update(mailSetting, (old) => ({ ...old, senderAddress: 'a@shop.test' })),
    )
    await cluster.poll('e-mail is on', () => host.api.mail.isOn())
    for (let count = 0; count < 3; count += 1) await sell(cluster)
    await cluster.poll('e-mails fail', () => host.api.mail.counts().failingMs > 2 * alertAfterMs)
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
