// @module-tag quick

/**
 * Every order gets its emails at least once, across failovers, outages, wrong configurations and restores.
 */

import { expect, test } from 'vitest'
import { mailSetting, type MailDocument } from '#node/shop/mail/mail.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { composePlainMail } from '#test/sim/machines/mail-server.ts'
import type { OrderId } from '#util/ids.ts'
import { addresses, first, order, received, status, switchOn } from './mailing-cluster.ts'

test('switching email on sends nothing for earlier orders, but their emails can still be previewed', async () => {
  const cluster = await stockedCluster(1)
  const old = await order(cluster)
  await switchOn(cluster)
  const placed = await order(cluster)
  await cluster.runFor(5_000)
  expect(received(cluster)).toEqual([placed])
  expect(received(cluster, addresses.merchantAddress)).toEqual([placed])
  const { items, next } = await cluster.run(first(cluster).api.mail.previews.list())
  expect(items.map(({ event }) => event.subject)).toEqual([placed, placed, old, old])
  expect(next).toBeNull()
})

test('paging through email previews skips and repeats none', async () => {
  const cluster = await stockedCluster(1)
  const placed: string[] = []
  for (let count = 0; count < 12; count += 1) placed.unshift(await order(cluster))
  const { previews } = first(cluster).api.mail
  const one = await cluster.run(previews.list())
  const two = await cluster.run(previews.list(one.next ?? 0))
  const mails = [...one.items, ...two.items].filter(({ audience }) => audience === 'customer')
  expect(mails.map(({ event }) => event.subject)).toEqual(placed)
  expect(two.next).toBeNull()
})

test('emails wait while no node has an SMTP server, and a new primary then sends each exactly once', async () => {
  const cluster = await switchOn(await stockedCluster(3))
  const before = await order(cluster)
  await cluster.runFor(3_000)
  const primary = cluster.primary as Host
  cluster.network.hasSmtp = () => false
  const waiting = await order(cluster)
  await cluster.runFor(10_000)
  expect(received(cluster)).toEqual([before])
  expect(await status(cluster)).toMatchObject({ problem: 'no-smtp' })
  primary.kill()
  cluster.network.hasSmtp = () => true
  await cluster.runFor(10_000)
  expect(received(cluster)).toEqual([before, waiting])
  expect(await status(cluster)).toMatchObject({ problem: null })
})

test('emails wait for a week while the SMTP password is wrong, and are retried at once when the mail settings change', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  const { mailServer } = cluster.network
  mailServer.refuse = () => ({ failedAt: 'login', status: 535, text: '535 5.7.8 no' })
  await cluster.run(first(cluster).api.quotes.update((all) => ({ ...all, payWithinHours: null })))
  const placed = [await order(cluster), await order(cluster)]
  await cluster.runFor(5_000)
  cluster.setClusterTime(7 * 86_400_000)
  await cluster.runFor(300_000)
  expect(await status(cluster)).toMatchObject({ isOn: true, problem: 'login' })
  expect(mailServer.attempts).toBeLessThan(40)
  mailServer.refuse = () => null
  const changed = { ...addresses, senderAddress: 'other@sim.test' }
  await cluster.run(first(cluster).api.settings.update(mailSetting, () => changed))
  await cluster.runFor(3_000)
  expect(received(cluster).toSorted()).toEqual(placed.toSorted())
})

test('an email whose recipient is refused is listed as undeliverable without affecting other emails, and can be resent from any node', async () => {
  const cluster = await switchOn(await stockedCluster(3))
  const { mailServer } = cluster.network
  mailServer.refuse = ({ to }) =>
    to === 'typo@sim.test' ? { failedAt: 'recipient', status: 550, text: `550 5.1.1 <${to}> unknown` } : null
  const bad = await order(cluster, 'typo@sim.test')
  const good = await order(cluster)
  await cluster.runFor(20_000)
  expect(mailServer.attempts).toBe(4)
  expect(JSON.stringify([await status(cluster), cluster.events])).not.toContain('typo@')
  cluster.primary?.kill()
  await cluster.runFor(5_000)
  const { problem, queues } = await status(cluster)
  const [failed] = queues[0]?.state.givenUp ?? []
  expect(problem).toBeNull()
  mailServer.refuse = () => null
  const secondary = cluster.up.find((host) => host !== cluster.primary) as Host
  await cluster.run(secondary.api.mail.resend(failed?.event ?? 0, 'customer'))
  await cluster.runFor(2_000)
  expect(received(cluster, 'typo@sim.test')).toEqual([bad])
  expect(received(cluster)).toEqual([good])
  expect(received(cluster, addresses.merchantAddress)).toHaveLength(2)
  expect((await status(cluster)).queues[0]?.state.givenUp).toEqual([])
})

test('an old email that is sent again counts as waiting only from then on', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  await order(cluster)
  await cluster.waitFor('it arrives', () => received(cluster).length > 0)
  await cluster.runFor(30_000)
  const { mail } = first(cluster).api
  const { event } = (await cluster.run(mail.previews.list())).items[0]!
  cluster.network.mailServer.refuse = () => ({ failedAt: 'login', status: 535, text: '535 5.7.8 no' })
  await cluster.run(mail.resend(event.number, 'customer'))
  const { oldestAt } = (await status(cluster)).queues.find(({ audience }) => audience === 'customer')!.state
  expect(Date.parse(oldestAt!) - Date.parse(event.at)).toBeGreaterThanOrEqual(29_000)
})

test.each([1, 3])(
  'pausing and resuming all %i nodes does not cause an email to be sent twice',
  async (nodes) => {
    const cluster = await switchOn(await stockedCluster(nodes))
    const { network } = cluster
    const placed: string[] = []
    for (let turn = 0; turn < 3; turn += 1) {
      placed.push(await order(cluster, `${turn}@sim.test`))
      await cluster.waitFor('it arrives', () => received(cluster, `${turn}@sim.test`).length > 0)
      for (const { id } of cluster.up) network.pause(id)
      await cluster.runFor(2_000)
      for (const { id } of cluster.up) network.resume(id)
      await cluster.runFor(3_000 + 300 * turn)
    }
    expect(received(cluster, addresses.merchantAddress)).toEqual(placed)
    expect(network.mailServer.mails).toHaveLength(6)
  },
)

test('if the primary is paused and replaced, an email that it sent a moment earlier is not sent again', async () => {
  const cluster = await switchOn(await stockedCluster(3))
  const { network } = cluster
  for (let turn = 0; turn < 3; turn += 1) {
    await order(cluster, `${turn}@sim.test`)
    await cluster.waitFor('both arrive', () => network.mailServer.mails.length >= 2 * (turn + 1))
    await cluster.runFor(300)
    const { id } = cluster.primary!
    network.pause(id)
    await cluster.runFor(2_000)
    network.resume(id)
    await cluster.runFor(3_000 + 300 * turn)
  }
  expect(network.mailServer.mails).toHaveLength(6)
})

test('emails about unpaid orders wait at the rate limit until the order is paid, and password resets have a separate limit', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  const { settings, orders, users } = first(cluster).api
  const limits = { unverifiedPerAddressMax: 2, unverifiedPerHourMax: 3 }
  await cluster.run(settings.update(mailSetting, () => ({ ...addresses, ...limits })))
  const ids: OrderId[] = []
  for (const name of ['ada', 'Ada+1', 'a.da', 'bo', 'cy', 'di'])
    ids.push(await order(cluster, `${name}@sim.test`))
  const settle = async (): Promise<string[]> => {
    await cluster.runFor(3_000)
    const names = cluster.network.mailServer.mails.splice(0).map(({ to }) => to.split('@')[0] ?? '')
    return names.filter((name) => name !== 'merchant')
  }
  expect((await settle()).toSorted()).toEqual(['Ada+1', 'ada', 'bo'])
  expect(await status(cluster)).toMatchObject({ problem: null, queues: [{ state: { waiting: 3 } }, {}] })

  await cluster.run(users.register({ email: 'ada@sim.test', password: 'correct horse' }))
  for (let count = 0; count < 3; count += 1)
    await cluster.run(users.requestPasswordReset({ email: 'ada@sim.test' }))
  await cluster.run(orders.change(ids[2]!, { to: 'paid', reference: 'p' }))
  await cluster.run(orders.change(ids[4]!, { to: 'cancelled' }))
  expect((await settle()).toSorted()).toEqual(['a.da', 'a.da', 'ada', 'ada'])

  // The payment of a confirmed order frees the limit for one that waits. The canceled order's emails are
  // dropped.
  await cluster.run(orders.change(ids[3]!, { to: 'paid', reference: 'p' }))
  await cluster.runFor(10_000)
  expect((await settle()).toSorted()).toEqual(['bo', 'di'])
})

test('a client that has exhausted the hourly limits does not delay another client’s order confirmation, its merchant copy, or their password reset', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  const { settings, users } = first(cluster).api
  await cluster.run(settings.update(mailSetting, () => ({ ...addresses, unverifiedPerHourMax: 2 })))
  const act = async (email: string, client: string): Promise<OrderId> => {
    await cluster.run(users.register({ email, password: 'correct horse' }))
    await cluster.run(users.requestPasswordReset({ email, client }))
    return await order(cluster, email, client)
  }
  const spam: OrderId[] = []
  for (let count = 0; count < 5; count += 1) spam.push(await act(`${count}@victim.test`, 'spammer'))
  const placed = await act('ada@sim.test', 'customer')
  await cluster.runFor(20_000)
  expect(received(cluster)).toEqual([expect.stringMatching(/^a/), placed])
  expect(received(cluster, addresses.merchantAddress).toSorted()).toEqual(
    [spam[0]!, spam[1]!, placed].toSorted(),
  )
  expect(cluster.network.mailServer.mails.filter(({ to }) => to.endsWith('@victim.test'))).toHaveLength(4)
})

test('a client that has exhausted the hourly limit does not delay the email that confirms another client’s subscription', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  const { settings, subscribers } = first(cluster).api
  await cluster.run(settings.update(mailSetting, () => ({ ...addresses, unverifiedPerHourMax: 2 })))
  const request = (email: string, client: string) =>
    cluster.run(subscribers.request(email, { source: 'footer', wording: 'Yes', client }))
  for (let count = 0; count < 5; count += 1) await request(`${count}@victim.test`, 'spammer')
  await request('ada@sim.test', 'customer')
  await cluster.runFor(20_000)
  expect(received(cluster)).toHaveLength(1)
  expect(cluster.network.mailServer.mails.filter(({ to }) => to.endsWith('@victim.test'))).toHaveLength(2)
})

test('the hourly limit holds back the merchant’s copies of withdrawal notices, but not the customers’ receipts', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  const { settings, withdrawals } = first(cluster).api
  first(cluster).composeMail = async (_event, audience) => {
    return { to: `${audience}@sim.test`, senderName: '', subject: '', text: '', html: '', attachments: [] }
  }
  await cluster.run(settings.update(mailSetting, () => ({ ...addresses, unverifiedPerHourMax: 2 })))
  for (const digit of '123') {
    const statement = { name: 'Ada', email: `${digit}@sim.test`, order: 'none' }
    const id = `o${digit.repeat(32)}`
    await cluster.run(
      withdrawals.receive({ id, statement, orderNumber: null, account: null, periodDays: 14 }),
    )
  }
  await cluster.runFor(3_000)
  expect(received(cluster, addresses.merchantAddress).length).toBe(2)
  expect(received(cluster, 'customer@sim.test').length).toBe(3)
})

test('an email that fails to render is retried', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  cluster.mayLog = /an item has failed/
  first(cluster).composeMail = () => Promise.reject(new Error('bug'))
  const placed = await order(cluster)
  await cluster.runFor(1_000)
  expect(await status(cluster)).toMatchObject({ problem: 'content' })
  first(cluster).composeMail = composePlainMail
  await cluster.runFor(10_000)
  expect(received(cluster)).toEqual([placed])
})

test('after email is turned off and later on again, the emails that had been waiting are not sent', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  cluster.network.hasSmtp = () => false
  await order(cluster)
  await cluster.run(first(cluster).api.mail.discard())
  await order(cluster)
  expect(await status(cluster)).toMatchObject({ isOn: false, problem: null })
  const placed = await order(await switchOn(cluster))
  await cluster.runFor(5_000)
  expect(received(cluster)).toEqual([placed])
})

test('a restored shop does not send the emails that were waiting in its backup, and its new emails get new Message-IDs', async () => {
  const original = await switchOn(await stockedCluster(1))
  original.network.mailServer.refuse = ({ to }) =>
    to === 'ada@sim.test' ? { failedAt: 'recipient', status: 450, text: '450 4.2.2 later' } : null
  await order(original)
  await original.runFor(3_000)
  original.network.mailServer.refuse = () => null
  original.network.mailServer.isDown = true
  await order(original)
  const file = await original.run(takeBackup(first(original)))
  original.network.mailServer.isDown = false
  await order(original)
  const restored = await switchOn(await restoredCluster(file, { nodes: 1 }))
  expect(first(restored).stores.connections.shop.all('SELECT number FROM deferred_events')).toEqual([])
  const placed = await order(restored)
  for (const cluster of [original, restored]) {
    cluster.setClusterTime(3_600_000)
    await cluster.runFor(10_000)
  }
  expect(received(restored)).toEqual([placed])
  const ids = new Set(original.network.mailServer.mails.map(({ messageId }) => messageId))
  expect(ids.size).toBe(6)
  expect(restored.network.mailServer.mails.filter(({ messageId }) => ids.has(messageId))).toEqual([])
})

test('two shops never share a Message-ID', async () => {
  const ids = new Set<string>()
  for (const seed of [1, 2]) {
    const cluster = await switchOn(await stockedCluster(1, { seed }))
    await order(cluster)
    await cluster.runFor(3_000)
    for (const { messageId } of cluster.network.mailServer.mails) ids.add(messageId)
  }
  expect(ids.size).toBe(4)
})

test('an email whose attachment fails to render is retried, and delays no other email', async () => {
  const cluster = await switchOn(await stockedCluster(1))
  cluster.mayLog = /an item has failed/
  let render: MailDocument['render'] = () => Promise.reject(new Error('bug'))
  first(cluster).composeMail = async (event, audience) => {
    const mail = (await composePlainMail(event, audience))!
    const documents = [{ filename: 'a.pdf', render }]
    return mail.to === 'bob@sim.test' ? { ...mail, documents } : mail
  }
  const stuck = await order(cluster, 'bob@sim.test')
  const other = await order(cluster)
  await cluster.waitFor('the other email has arrived', () => received(cluster).includes(other))
  expect(received(cluster, 'bob@sim.test')).toEqual([])
  render = async () => [{ filename: 'a.pdf', contentType: 'application/pdf', content: new Uint8Array(1) }]
  await cluster.waitFor('the email has arrived', () => received(cluster, 'bob@sim.test').includes(stuck))
})
