/** The emails that extensions queue. */

import { expect, test, vi, onTestFinished } from 'vitest'
import { expireMails } from '#node/shop/mail/commands.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { queuedCountsMax, queuedLifetimeMs, type QueuedMail } from '#node/shop/mail/queued.ts'
import { RecordsTable } from '#node/shop/records/records-table.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { hourMs } from '#util/durations.ts'
import { findImageNames } from '#util/image.ts'

const mail = { to: 'ada@example.org', subject: 'A', text: `/pictures/${'a'.repeat(32)}/8x8.webp`, links: [] }

function queue(cluster: SimulatedCluster, key: string, cause: QueuedMail['cause']) {
  return cluster.run(cluster.up[0]!.api.mail.queue(key, { ...mail, cause }))
}

test('an extension’s email is sent once per key even across a failover, and only emails about a purchase are exempt from the rate limits', async () => {
  const cluster = await stockedCluster(3)
  const { api } = cluster.primary!
  cluster.network.hasSmtp = () => true
  await cluster.waitFor('email is on', () => api.mail.isOn())
  await queue(cluster, 'first', 'purchase')
  cluster.primary!.kill()
  const settings = { senderAddress: 'shop@sim.test', merchantAddress: null, unverifiedPerAddressMax: 1 }
  await cluster.run(cluster.up[0]!.api.settings.update(mailSetting, () => settings))
  const { mails } = cluster.network.mailServer
  await cluster.waitFor('the first is sent', () => mails.length === 1)
  const countSent = async (cause: QueuedMail['cause'], ...keys: string[]) => {
    const before = mails.length
    for (const key of keys) await queue(cluster, key, cause)
    await cluster.runFor(5_000)
    return mails.length - before
  }
  expect({
    repeated: await countSent('purchase', 'first'),
    visitor: await countSent('visitor', 'a', 'b'),
    shop: await countSent('shop', 'c', 'd'),
    purchase: await countSent('purchase', 'e', 'f'),
  }).toEqual({ repeated: 0, visitor: 1, shop: 1, purchase: 2 })
})

test('an extension’s email about a purchase is queued even when emails caused by visitors have reached their limit', async () => {
  const count = vi.spyOn(RecordsTable.prototype, 'count')
  onTestFinished(() => count.mockRestore())
  const cluster = await stockedCluster(1)
  count.mockReturnValue(queuedCountsMax.visitor)
  await expect(queue(cluster, 'a', 'visitor')).rejects.toMatchObject({ code: 'conflict' })
  await queue(cluster, 'a', 'purchase')
  expect((await cluster.run(cluster.primary!.api.records.listPersonal(mail.to))).items).toHaveLength(1)
})

test('an image URL in an extension’s email does not count as a reference to that image', async () => {
  const cluster = await stockedCluster(1)
  await queue(cluster, 'a', 'purchase')
  const { records } = cluster.primary!.stores.shop
  expect([...records.texts()].flatMap(({ text }) => findImageNames(text))).toEqual([])
})

test('an extension’s email is deleted a week after it was queued', async () => {
  const cluster = await stockedCluster(1)
  const { api, parts } = cluster.primary!
  await queue(cluster, 'a', 'purchase')
  const listKept = async () => {
    await cluster.run(parts.log.submit(expireMails, {}))
    return (await cluster.run(api.records.listPersonal(mail.to))).items
  }
  expect(await listKept()).toHaveLength(1)
  cluster.setClusterTime(queuedLifetimeMs + hourMs)
  expect(await listKept()).toEqual([])
})
