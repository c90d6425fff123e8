/** Webhooks receive every event, in order per subject, across failovers and receiver failures. */

import { Webhook } from 'standardwebhooks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { webhookRecords } from '#node/shop/webhooks/webhook.ts'
import { featureParts } from '#server/features.ts'
import { failOn } from '#test/fixtures/failed-items.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { WebhookReceiver } from '#test/sim/clients/webhook-receiver.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId, UserId } from '#util/ids.ts'

type Shop = { cluster: SimulatedCluster; receiver: WebhookReceiver; secret: string; user: UserId }

async function shopWithWebhook(events: string[] = ['order'], nodes = 1): Promise<Shop> {
  const cluster = await stockedCluster(nodes)
  const receiver = new WebhookReceiver(cluster, cluster.random.fork('receiver'))
  const secret = await save(cluster, 'books', { url: receiver.url, events })
  return { cluster, receiver, secret: secret ?? '', user: cluster.guest() }
}

function save(
  cluster: SimulatedCluster,
  name: string,
  wish: { url: string; events?: string[]; isOn?: boolean },
) {
  const { api } = cluster.up[0] as Host
  return cluster.run(api.webhooks.save(name, { events: [], isOn: true, ...wish }))
}

async function order({ cluster, user }: Shop, key: string): Promise<OrderId> {
  const { api } = cluster.up[0] as Host
  await cluster.add(user, cluster.up[0] as Host)
  return (await cluster.run(api.orders.place(user, { key, hash: '*' }))).order.id
}

/** Sorted in feed order, because deliveries for different orders may be reordered. */
const statuses = ({ received }: WebhookReceiver) =>
  [...received.values()]
    .toSorted((one, other) => Number(one.id) - Number(other.id))
    .map(({ data }) => [data.order?.id, data.order?.status])

const find = ({ cluster }: Shop) => cluster.run((cluster.up.at(-1) as Host).api.webhooks.find('books'))

test.for(['loaded', 'serialized'] as const)(
  'an event that can’t be %s delays no other order’s event, is reported, and is delivered once it works',
  async (step) => {
    const shop = await shopWithWebhook()
    const { cluster, receiver } = shop
    cluster.mayLog = /an item has failed/
    const { stores, parts } = cluster.up[0]!
    const bad = stores.shop.events.newest() + 1
    const [owner, name] =
      step === 'loaded' ? [parts.shop.events, 'listBatch'] : [featureParts.events, 'serialize']
    using spy = failOn(
      owner,
      name,
      (event: number | { number: number }) => (Object(event).number ?? event) === bad,
    )
    const ids = [await order(shop, 'one'), await order(shop, 'two')]
    await cluster.poll('the trouble shows', () =>
      parts.troubles.list().some(({ kind }) => kind === 'item-failed'),
    )
    expect(statuses(receiver)).toEqual([[ids[1], 'placed']])
    spy.mockRestore()
    await cluster.waitFor('the event is retried', () => receiver.received.size === 2)
    await cluster.poll('the trouble ends', () => parts.troubles.list().length === 0)
  },
)

test('the Standard Webhooks library verifies the signature', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver, secret } = shop
  const placed = await order(shop, 'one')
  await cluster.waitFor('it arrives', () => receiver.received.size === 1)
  const [{ body, headers }] = receiver.requests as [(typeof receiver.requests)[0]]
  vi.useFakeTimers({ now: Number(headers['webhook-timestamp']) * 1_000, toFake: ['Date'] })
  onTestFinished(() => void vi.useRealTimers())
  const checked = new Webhook(secret).verify(body, headers) as object
  expect(checked).toMatchObject({
    id: headers['webhook-id'],
    type: 'order.placed',
    data: { order: { id: placed } },
  })
  const forged = body.replace('placed', 'refused')
  expect(() => new Webhook(secret).verify(forged, headers)).toThrow('No matching signature found')

  // The original secret stays valid during the grace period, even after several rotations.
  const { api } = cluster.up[0] as Host
  const renew = () => cluster.run(api.webhooks.rotateSecret('books'))
  for (let lost = 0; lost < 3; lost += 1) await renew()
  const next = await renew()
  const test = await cluster.run(api.webhooks.test('books'))
  expect(test).toMatchObject({ event: null, type: 'webhook.test', status: 200, answer: 'thanks' })
  const last = receiver.requests.at(-1) as (typeof receiver.requests)[0]
  for (const one of [secret, next]) expect(new Webhook(one).verify(last.body, last.headers)).toBeTruthy()
  expect(next).not.toBe(secret)
})

test('an event that the webhook’s receiver rejects blocks only the later events of the same order', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  const { api } = cluster.up[0] as Host
  const bad = await order(shop, 'bad')
  const good = await order(shop, 'good')
  await cluster.waitFor('both arrive', () => receiver.received.size === 2)
  receiver.statusFor = ({ data }) => (data.order?.id === bad ? 422 : 200)
  for (const status of ['shipped'] as const)
    for (const id of [bad, good]) await cluster.run(api.orders.change(id, { to: status }))
  const later = await order(shop, 'later')
  await cluster.waitFor('the others arrive', () => receiver.received.size === 4)
  expect(statuses(receiver).slice(2)).toEqual([
    [good, 'shipped'],
    [later, 'placed'],
  ])
  await cluster.runFor(1_000)
  const view = await find(shop)
  expect(view?.state).toMatchObject({ waiting: 1, hasMore: false })
  expect(view?.deliveries.find(({ status }) => status === 422)).toMatchObject({
    subject: bad,
    answer: 'thanks',
  })
  receiver.statusFor = () => 200
  await cluster.waitFor('it is tried again', () => receiver.received.size === 5)
  expect(statuses(receiver)).toContainEqual([bad, 'shipped'])
})

test('a new primary resumes webhook deliveries, and repeats only the events sent since the last checkpoint', async () => {
  const shop = await shopWithWebhook(['order'], 3)
  const { cluster, receiver } = shop
  const placed: OrderId[] = []
  for (let turn = 0; turn < 3; turn += 1) {
    for (const part of ['a', 'b', 'c']) placed.push(await order(shop, `${turn}${part}`))
    await cluster.waitFor('they arrive', () => receiver.received.size === placed.length)
    await cluster.runFor(2_000)
    const sent = receiver.requests.length
    expect(sent).toBe(placed.length)
    const dead = cluster.primary as Host
    dead.kill()
    await cluster.waitFor('there is another primary', () => cluster.primary !== null)
    await cluster.runFor(5_000)
    // Everything was checkpointed, so nothing is redelivered.
    expect(receiver.requests.length).toBe(sent)
    placed.push(await order(shop, `${turn} at the next one`))
    await cluster.waitFor('it arrives', () => receiver.received.size === placed.length)
    await cluster.bringBack(dead)
    await cluster.waitForVoters()
  }
  expect(statuses(receiver)).toEqual(placed.map((id) => [id, 'placed']))
})

test('an idle shop writes no delivery checkpoints to the log', async () => {
  const shop = await shopWithWebhook()
  await order(shop, 'one')
  await shop.cluster.runFor(10_000)
  const { parts } = shop.cluster.up[0] as Host
  const before = parts.raftDriver.appliedIndex
  await shop.cluster.runFor(60_000)
  expect(parts.raftDriver.appliedIndex - before).toBeLessThan(5)
})

test('a dead receiver is retried with backoff, delays no other webhook, and gets every event after recovery', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  const other = new WebhookReceiver(cluster, cluster.random.fork('other'), 'https://other.test/')
  await save(cluster, 'other', { url: other.url, events: ['order'] })
  receiver.isDead = true
  const placed: OrderId[] = []
  for (let index = 0; index < 30; index += 1) placed.push(await order(shop, `${index}`))
  await cluster.waitFor('the other has all', () => other.received.size === placed.length)
  await cluster.fastForward(900_000)
  expect((await find(shop))?.state).toMatchObject({ failingSince: expect.any(String) })
  const { metrics } = (cluster.up[0] as Host).parts
  // Each event has its first attempt.
  expect(metrics.value('webhook_attempts_failed_total')).toBeLessThan(placed.length + 20)
  receiver.isDead = false
  // The backoff is capped at five minutes.
  expect(await cluster.until(() => receiver.received.size === placed.length, 301_000)).toBe(true)
  expect(statuses(receiver)).toEqual(placed.map((id) => [id, 'placed']))
})

test('a webhook failing for three days is disabled, and resumes from its cursor when enabled', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  receiver.isDead = true
  const placed = await order(shop, 'one')
  await cluster.runFor(10_000)
  cluster.setClusterTime(3 * dayMs + 60_000)
  await cluster.waitFor(
    'it is off',
    () => (cluster.up[0] as Host).api.records.find(webhookRecords, 'books')?.value.disabled !== null,
  )
  expect((await find(shop))?.disabled?.why).toContain('three days')
  receiver.isDead = false
  const later = await order(shop, 'two')
  await cluster.runFor(30_000)
  expect(receiver.received.size).toBe(0)
  await save(cluster, 'books', { url: receiver.url, events: ['order'] })
  await cluster.waitFor('all arrive', () => receiver.received.size === 2)
  expect(statuses(receiver).map(([id]) => id)).toEqual([placed, later])
})

test('a single event that is rejected for three days is dropped and reported', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  const bad = await order(shop, 'bad')
  receiver.statusFor = ({ data }) => (data.order?.id === bad ? 400 : 200)
  await cluster.runFor(5_000)
  await order(shop, 'good')
  await cluster.runFor(5_000)
  cluster.setClusterTime(3 * dayMs + 60_000)
  await order(shop, 'good, too')
  await cluster.waitFor(
    'it is given up',
    () => (cluster.up[0] as Host).parts.metrics.value('webhook_events_given_up_total') === 1,
  )
  expect((await find(shop))?.state?.givenUp).toHaveLength(1)
  expect((await find(shop))?.disabled).toBeNull()

  // The event stays listed until a replay covers it.
  const { api } = cluster.up[0] as Host
  const { event } = (await find(shop))!.state!.givenUp[0]!
  await cluster.run(api.webhooks.replay('books', event))
  expect((await find(shop))?.state?.givenUp).toMatchObject([{ event }])
  await cluster.run(api.webhooks.replay('books', event - 1))
  await cluster.runFor(1_000)
  expect((await find(shop))?.state).toMatchObject({ givenUp: [], waiting: 1 })
})

test('410 Gone disables a webhook immediately', async () => {
  const shop = await shopWithWebhook()
  shop.receiver.statusFor = () => 410
  await order(shop, 'one')
  await shop.cluster.runFor(5_000)
  expect((await find(shop))?.disabled?.why).toContain('410')
  expect(shop.receiver.requests).toHaveLength(1)
})

test('a replay redelivers all events after a cursor, with the same ids', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  const { api } = cluster.up[0] as Host
  for (const key of ['a', 'b', 'c']) await order(shop, key)
  await cluster.waitFor('they arrive', () => receiver.received.size === 3)
  const [first = '', ...rest] = [...receiver.received.keys()].toSorted()
  receiver.received.clear()
  await cluster.run(api.webhooks.replay('books', Number(first)))
  await cluster.waitFor('they come again', () => receiver.received.size === 2)
  expect([...receiver.received.keys()].toSorted()).toEqual(rest)
  await expect(cluster.run(api.webhooks.replay('books', 1_000_000))).rejects.toMatchObject({
    code: 'other-timeline',
  })
  await expect(cluster.run(api.webhooks.replay('nobody', null))).rejects.toMatchObject({ code: 'not-found' })
})

test('a replay from a later event also sends the earlier events that are pending', async () => {
  const shop = await shopWithWebhook(['order'], 3)
  const { cluster, receiver } = shop
  const { api } = cluster.up.find((host) => host !== cluster.primary) as Host
  await order(shop, 'delivered')
  await cluster.waitFor('it arrives', () => receiver.received.size === 1)
  receiver.received.clear()
  receiver.isDead = true
  const pending = [await order(shop, 'a'), await order(shop, 'b'), await order(shop, 'c')]
  await cluster.runFor(30_000)
  const third = (await find(shop))!.deliveries.find(({ subject }) => subject === pending[2])!
  receiver.isDead = false
  await cluster.run(api.webhooks.replay('books', third.event! - 1))
  await cluster.runFor(10_000)
  expect(statuses(receiver).map(([id]) => id)).toEqual(pending)
})

test('a replay of a disabled webhook keeps the events that it has not read yet', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  const { api, stores } = cluster.up[0] as Host
  await save(cluster, 'books', { url: receiver.url, events: ['order'], isOn: false })
  const missed = await order(shop, 'missed')
  await cluster.run(api.webhooks.replay('books', stores.shop.events.newest()))
  await expect(cluster.run(api.webhooks.retry('books'))).rejects.toMatchObject({ code: 'conflict' })
  await save(cluster, 'books', { url: receiver.url, events: ['order'] })
  await cluster.runFor(5_000)
  expect(statuses(receiver)).toEqual([[missed, 'placed']])
})

test('skipping discards the pending events', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  receiver.isDead = true
  await order(shop, 'skipped')
  await cluster.runFor(30_000)
  await cluster.run((cluster.up[0] as Host).api.webhooks.skipPending('books'))
  receiver.isDead = false
  const later = await order(shop, 'later')
  await cluster.fastForward(400_000)
  expect(statuses(receiver)).toEqual([[later, 'placed']])
})

test.for([500, 503])('a retry sends the events that got status %i without their backoff', async (status) => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  const { api } = cluster.up[0] as Host
  receiver.statusFor = () => status
  for (const key of ['a', 'b']) await order(shop, key)
  await cluster.runFor(120_000)
  // Right after an attempt, the next one is many seconds away.
  const attemptCount = receiver.requests.length
  await cluster.until(() => receiver.requests.length > attemptCount, 301_000)
  await cluster.runFor(1_000)
  receiver.statusFor = () => 200
  expect(await cluster.run(api.webhooks.retry('books'))).toBe(2)
  expect(await cluster.until(() => receiver.received.size === 2, 2_000)).toBe(true)
})

test('a deleted webhook receives nothing more, and a new one receives only future events', async () => {
  const shop = await shopWithWebhook()
  const { cluster, receiver } = shop
  await order(shop, 'one')
  await cluster.waitFor('it arrives', () => receiver.received.size === 1)
  const { api } = cluster.up[0] as Host
  await cluster.run(api.webhooks.delete('books'))
  await order(shop, 'unheard')
  await cluster.runFor(5_000)
  const secret = await save(cluster, 'books', { url: receiver.url })
  expect(secret).not.toBe(shop.secret)
  const last = await order(shop, 'last')
  await cluster.waitFor('the next one arrives', () => receiver.received.size === 2)
  expect(statuses(receiver).at(-1)).toEqual([last, 'placed'])
})
