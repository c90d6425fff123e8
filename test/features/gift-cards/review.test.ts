/** What the admin says about the orders that gift cards have paid, during the review after a restore. */

import { expect, onTestFinished, test } from 'vitest'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { createTestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { issue, order, startCardShop } from './card-shop.ts'

test('after a restore, an order that a card has paid is not said to have lost an invoice, because it may be new', async () => {
  const { app: lost } = await startCardShop()
  const { code } = await issue(lost, 500)
  const withCard = await order(lost, { JACKET: 1 }, [code])
  const withoutCard = await order(lost, { JACKET: 1 })
  const cluster = await restoredCluster(await takeBackup(lost.host), { nodes: 1 })
  onTestFinished(cluster.scheduler.runInRealTime(20))
  const app = createTestNode(cluster.primary!)
  onTestFinished(() => app.app.close())
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get(`/admin/orders/${withCard.id}`)
  expect(text).toContain('No invoice yet.')
  expect(text).not.toContain('the restore lost')
  expect((await clerk.get(`/admin/orders/${withoutCard.id}`)).text).toContain('the restore lost')
})
