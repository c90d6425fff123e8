/** Emails that the mail server keeps deferring, for example because a mailbox is full. */

import { expect, test } from 'vitest'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { Sku } from '#util/ids.ts'
import { addresses, first, order, received, status, switchOn } from './mailing-cluster.ts'

test('hundreds of emails that the SMTP server defers delay no other email, survive a failover, and are dropped after three days', async () => {
  const cluster = await switchOn(await stockedCluster(3))
  const { mailServer } = cluster.network
  // Otherwise some of the merchant's copies are held, and given up too.
  const unlimited = { ...addresses, unverifiedPerHourMax: 1_000 }
  await cluster.run(first(cluster).api.settings.update(mailSetting, () => unlimited))
  mailServer.refuse = ({ to }) =>
    to.endsWith('@full.test') ? { failedAt: 'recipient', status: 450, text: '450 4.2.2 later' } : null
  const { carts, orders } = first(cluster).api
  const orderAndCancel = async (number: number): Promise<void> => {
    const user = cluster.guest()
    await carts.change(user, { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 })
    const request = { key: 'k', hash: '*', contact: { email: `${number}@full.test` } }
    await orders.change((await orders.place(user, request)).order.id, { to: 'cancelled' })
  }
  for (let count = 0; count < 260; count += 20)
    await cluster.run(Promise.all(Array.from({ length: 20 }, (_, index) => orderAndCancel(count + index))))
  const placed = await order(cluster)
  expect(await cluster.until(() => received(cluster).includes(placed), 20_000)).toBe(true)
  await cluster.runFor(2_000)
  cluster.primary?.kill()
  await cluster.runFor(5_000)
  expect((await status(cluster)).queues[0]?.state).toMatchObject({ waiting: 520, givenUp: [] })
  const { metrics } = (cluster.primary as Host).parts
  await order(cluster)
  await cluster.waitFor('the next arrives', () => received(cluster).length === 2)
  cluster.setClusterTime(3 * 86_400_000 + 600_000)
  await cluster.poll('the first are given up', () => metrics.value('mails_undeliverable_total') === 260)
  expect((await status(cluster)).queues[0]?.state).toMatchObject({ waiting: 260, givenUp: { length: 50 } })
})
