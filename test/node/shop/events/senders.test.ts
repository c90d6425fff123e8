/** Other members render and send for the primary, and no failure of theirs breaks P11, P15 or P22. */

import { expect, test } from 'vitest'
import { SenderChoice } from '#node/shop/events/delivery/sender-choice.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { smtpConnections } from '#node/shop/mail/port.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { WebhookReceiver } from '#test/sim/clients/webhook-receiver.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { composePlainMail } from '#test/sim/machines/mail-server.ts'
import type { MemberId, OrderId, UserId } from '#util/ids.ts'
import { pause } from '#util/timing.ts'

const addresses = { senderAddress: 'shop@sim.test', merchantAddress: null }

async function openShop(nodes: number, connectionsMax: number | null = null) {
  const cluster = await stockedCluster(nodes)
  const primary = cluster.primary!
  cluster.network.mailServer.connectionsMax = connectionsMax
  cluster.network.hasSmtp = () => true
  await cluster.run(primary.api.settings.update(mailSetting, () => addresses))
  await cluster.waitFor('email is on', () => cluster.up.every(({ api }) => api.mail.isConfigured()))
  const others = cluster.up.filter((host) => host !== primary)
  return { cluster, primary, others, mails: cluster.network.mailServer.mails }
}

async function order(cluster: SimulatedCluster, primary: Host, email = 'ada@sim.test'): Promise<OrderId> {
  const user = cluster.guest()
  await cluster.add(user, primary)
  const request = { key: 'k', hash: '*', contact: { email } }
  return (await cluster.run(primary.api.orders.place(user, request))).order.id
}

/**
 * Calls `interrupt` once, at the first sender that gets to this step, which then waits for `delayMs`.
 * The merchant gets no emails.
 */
function interceptOnce(
  hosts: readonly Host[],
  step: 'renders' | 'has its permit',
  interrupt: (host: Host) => void,
  delayMs = 100,
): void {
  let isFirst = true
  for (const host of hosts) {
    const { clock, fence } = host.parts
    const intercept = async (): Promise<void> => {
      if (!isFirst) return
      isFirst = false
      clock.timer(0, () => interrupt(host))
      await pause(clock, delayMs)
    }
    if (step === 'has its permit') fence.attachStorage(intercept)
    host.composeMail = async (event, audience) => {
      if (audience === 'merchant') return null
      if (step === 'renders') await intercept()
      return await composePlainMail(event, audience)
    }
  }
}

/** Places 36 orders whose emails take half a second each, and only start when all are placed. */
async function startSale({ cluster, primary }: Awaited<ReturnType<typeof openShop>>) {
  const start = Promise.withResolvers<void>()
  const running = new Map<string, number>()
  const peaks = new Map<string, number>()
  for (const host of cluster.up)
    host.composeMail = async (event, audience) => {
      const { name, parts } = host
      running.set(name, (running.get(name) ?? 0) + 1)
      peaks.set(name, Math.max(peaks.get(name) ?? 0, running.get(name)!))
      if (event.type.startsWith('order.')) await start.promise.then(() => pause(parts.clock, 500))
      running.set(name, running.get(name)! - 1)
      return await composePlainMail(event, audience)
    }
  const users = Array.from({ length: 36 }, () => cluster.guest())
  for (const user of users) await cluster.add(user, primary)
  const place = (user: UserId, number: number) =>
    primary.api.orders.place(user, { key: 'k', hash: '*', contact: { email: `${number}@sim.test` } })
  await cluster.run(Promise.all(users.map(place)))
  start.resolve()
  return peaks
}

test('the emails of a burst of orders are spread over all members other than the primary, within the SMTP connection limit', async () => {
  const shop = await openShop(6)
  const peaks = await startSale(shop)
  await shop.cluster.waitFor('all have arrived', () => shop.mails.length === 72)
  expect([...peaks.keys()].toSorted()).toEqual(shop.others.map(({ name }) => name))
  expect(peaks.values().reduce((sum, peak) => sum + peak)).toBe(smtpConnections.standard)
})

test('a connection limit set in the SMTP URL is respected even if emails are slow', async () => {
  const { cluster, primary } = await openShop(3, 3)
  let startedCount = 0
  for (const host of cluster.up) host.composeMail = () => new Promise(() => void (startedCount += 1))
  for (let count = 0; count < 4; count += 1) await order(cluster, primary)
  await cluster.runFor(5_000)
  expect(startedCount).toBe(3)
})

test('a password reset email does not wait behind the emails of a burst of orders', async () => {
  const shop = await openShop(3)
  const { cluster, primary, mails } = shop
  await cluster.run(primary.api.users.register({ email: 'ada@sim.test', password: 'correct horse' }))
  await startSale(shop)
  await cluster.run(primary.api.users.requestPasswordReset({ email: 'ada@sim.test' }))
  await cluster.waitFor('it arrives', () => mails.some(({ to }) => to === 'ada@sim.test'))
  expect(mails.length).toBeLessThanOrEqual(smtpConnections.standard + 1)
})

const faults = {
  killed: (_cluster, host) => host.kill(),
  paused: ({ network }, { id }) => network.pause(id),
  'cut off': ({ network, up }, { id }) =>
    network.partition([[id], up.map((host) => host.id).filter((other) => other !== id)]),
} satisfies Record<string, (cluster: SimulatedCluster, host: Host) => void>

test.for([
  { fault: 'killed', step: 'renders', meanwhile: 2 },
  { fault: 'paused', step: 'renders', meanwhile: 2 },
  { fault: 'cut off', step: 'renders', meanwhile: 2 },
  { fault: 'killed', step: 'has its permit', meanwhile: 2 },
  { fault: 'paused', step: 'has its permit', meanwhile: 0 },
  { fault: 'cut off', step: 'has its permit', meanwhile: 1 },
] as const)(
  'if the member that sends an email is $fault while it $step, no email is lost or reordered',
  async (given) => {
    const { cluster, primary, others, mails } = await openShop(3)
    interceptOnce(others, given.step, (host) => faults[given.fault](cluster, host))
    const id = await order(cluster, primary)
    await cluster.run(primary.api.orders.change(id, { to: 'paid', reference: 'p' }))
    await cluster.runFor(6_000)
    const listOwn = () => mails.filter(({ to }) => to === 'ada@sim.test')
    expect(listOwn()).toHaveLength(given.meanwhile)
    await order(cluster, primary, 'other@sim.test')
    await cluster.runFor(500)
    expect(mails.some(({ to }) => to === 'other@sim.test')).toBe(true)
    cluster.network.heal()
    for (const host of others) cluster.network.resume(host.id)
    await cluster.until(() => listOwn().some(({ subject }) => subject.startsWith('order.paid')), 90_000)
    await cluster.runFor(1_000)
    const types = listOwn().map(({ subject }) => subject.split(' ')[0])
    expect(types.join()).toMatch(
      given.step === 'renders' ? /^order.placed,order.paid$/ : /^(order.placed,)+order.paid$/,
    )
    expect(new Set(listOwn().map(({ messageId }) => messageId)).size).toBe(2)
  },
)

test('if the member that sends a webhook request stays cut off, another member repeats the request before the order’s next event is sent', async () => {
  const cluster = await stockedCluster(3)
  const primary = cluster.primary!
  const receiver = new WebhookReceiver(cluster, cluster.random.fork('receiver'))
  await cluster.run(primary.api.webhooks.save('books', { url: receiver.url, events: ['order'], isOn: true }))
  interceptOnce(cluster.up, 'has its permit', (host) => faults['cut off'](cluster, host), 4_500)
  const id = await order(cluster, primary)
  await cluster.run(primary.api.orders.change(id, { to: 'paid', reference: 'p' }))
  await cluster.waitFor('both have arrived', () => receiver.received.size === 2)
  const types = receiver.requests.map(({ body }) => (JSON.parse(body) as { type: string }).type)
  expect(types).toEqual(['order.placed', 'order.placed', 'order.paid'])
})

test('an email is not sent if its recipient is erased while it is being rendered', async () => {
  const { cluster, primary, others, mails } = await openShop(3)
  await cluster.run(primary.api.users.register({ email: 'ada@sim.test', password: 'correct horse' }))
  interceptOnce(others, 'renders', () => void primary.api.erasures.erase('ada@sim.test'), 2_000)
  await cluster.run(primary.api.users.requestPasswordReset({ email: 'ada@sim.test' }))
  await cluster.runFor(5_000)
  expect(primary.parts.metrics.value('delivery_attempts_reassigned_total')).toBe(1)
  expect(mails).toEqual([])
})

test('an email is not sent if staff discard the waiting emails while it is being rendered', async () => {
  const { cluster, primary, others, mails } = await openShop(3)
  const discard = () => void primary.api.mail.discard()
  interceptOnce(others, 'renders', discard, 2_000)
  await order(cluster, primary)
  await cluster.runFor(5_000)
  expect(mails).toEqual([])
})

test('a primary that has lost its lease does not permit a sender to transmit, so the email is not sent twice', async () => {
  const { cluster, primary, mails } = await openShop(5)
  const isolate = ({ id }: Host) => {
    const rest = cluster.up.map((host) => host.id).filter((other) => other !== id && other !== primary.id)
    cluster.network.partition([[id, primary.id], rest])
  }
  interceptOnce(cluster.up, 'renders', isolate, 8_000)
  await order(cluster, primary)
  await cluster.runFor(12_000)
  expect(mails).toHaveLength(1)
})

test('members that can’t send email are avoided, and the primary sends it if no other member can', async () => {
  const { cluster, primary, others, mails } = await openShop(3)
  const [without, broken] = others as [Host, Host]
  cluster.network.hasSmtp = (node) => node !== without.name
  broken.composeMail = () => Promise.reject(new Error('bug'))
  cluster.mayLog = /an item has failed/
  const ids = []
  for (let count = 0; count < 6; count += 1) ids.push(await order(cluster, primary, `${count}@sim.test`))
  await cluster.waitFor('all have arrived', () => mails.length === 2 * ids.length)
  await cluster.runFor(100)
  const { deliveries, problem } = await cluster.run(without.api.mail.status())
  const outcomes = new Set(deliveries.map((delivery) => `${delivery.node} ${delivery.problem}`))
  expect(outcomes).toEqual(new Set([`${broken.name} content`, `${primary.name} null`]))
  expect(problem).toBeNull()
})

/** Makes the SMTP server refuse the emails of some members. */
function refuseHosts(cluster: SimulatedCluster, isRefused: (name: string) => boolean, text: string): void {
  for (const host of cluster.up)
    host.composeMail = async (event, audience) =>
      audience === 'merchant'
        ? null
        : { ...(await composePlainMail(event, audience))!, senderName: host.name }
  cluster.network.mailServer.refuse = ({ senderName }) =>
    isRefused(senderName) ? { failedAt: 'recipient', status: Number.parseInt(text), text } : null
}

test.for(['554 5.7.1 relay access denied', '550 Administrative prohibition', '421 go away'])(
  'emails are delivered through the primary if the SMTP server refuses all other members with “%s”',
  async (reply) => {
    const { cluster, primary, mails } = await openShop(4)
    refuseHosts(cluster, (name) => name !== primary.name, reply)
    for (const count of [1, 2]) {
      await order(cluster, primary)
      await cluster.waitFor('it arrives', () => mails.length === count)
    }
    expect(primary.parts.metrics.value('mails_undeliverable_total')).toBe(0)
  },
)

test('the retries of an email rotate through all members, even if they are minutes apart', () => {
  const [primary, ...others] = ['n1', 'n2', 'n3'] as MemberId[] as [MemberId, ...MemberId[]]
  const choice = new SenderChoice()
  const chosen = Array.from({ length: 12 }, (_, turn) => {
    const sender = choice.choose({ others, primary, countAttempts: () => 0 }, turn > 0, turn * 200_000)
    choice.recordFailure(sender, turn * 200_000)
    return sender
  })
  expect(chosen.slice(-3)).toEqual(['n2', 'n3', 'n1'])
})

test('when a member gets an SMTP server, the primary retries the waiting emails without waiting for their backoff', async () => {
  const { cluster, primary, others, mails } = await openShop(2)
  cluster.network.hasSmtp = () => false
  await order(cluster, primary)
  await cluster.runFor(70_000)
  cluster.network.hasSmtp = (name) => name === others[0]!.name
  await cluster.runFor(3_000)
  expect(mails).toHaveLength(2)
})

test('a member that shuts down gracefully while it is sending causes no duplicate email', async () => {
  const { cluster, primary, others, mails } = await openShop(3)
  refuseHosts(cluster, () => false, '')
  cluster.network.mailServer.refuse = ({ senderName }) => {
    if (mails.length === 0)
      cluster.host(senderName).parts.clock.timer(0, () => void cluster.host(senderName).stop())
    return null
  }
  await order(cluster, primary)
  await cluster.runFor(5_000)
  expect(mails.length).toBe(1)
  expect(others.filter(({ isUp }) => isUp).length).toBe(1)
})
