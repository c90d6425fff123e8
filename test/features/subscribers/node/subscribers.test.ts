/** The mailing list on a simulated cluster. */

import { expect, test, vi } from 'vitest'
import { requestsMax, toLinkToken } from '#features/subscribers/node/subscriber.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { createStateMachine, orderId } from '#test/fixtures/stores.ts'
import { dayMs, hourMs } from '#util/durations.ts'
import { noPrimary } from '#util/timing.ts'

const email = 'ada@example.org'
const consent = { source: 'footer', wording: 'Yes, please', client: 'c' } as const

function useList(cluster: SimulatedCluster) {
  const { subscribers } = cluster.up.at(-1)!.api
  const find = (address = email) => cluster.run(subscribers.find(address))
  return {
    find,
    /** Returns the token of the link that confirms. */
    async request(address = email) {
      await cluster.run(subscribers.request(address, consent))
      return toLinkToken((await find(address))!, 'confirm')
    },
    confirm: (token: string) => cluster.run(subscribers.confirm(token)),
    leave: async () => await cluster.run(subscribers.unsubscribe((await find())!.id)),
    load: (address: string, isSubscribed = true) =>
      cluster.run(subscribers.import([{ email: address, isSubscribed, confirmedAt: null }], 'Old shop')),
  }
}

async function isInFilesAfterPurge(cluster: SimulatedCluster, text: string): Promise<boolean> {
  const index = cluster.primary!.stores.shop.accounts.erasedIndex()
  await cluster.waitFor('all have purged', () =>
    cluster.up.every(({ stores }) => stores.local.revocations.purgedIndex() >= index),
  )
  return cluster.up
    .flatMap(({ stores }) => Object.values(stores.serialize()))
    .some((bytes) => bytes.includes(text))
}

test('an address is subscribed only by its own confirmation link, and after unsubscribing only a new request can resubscribe it', async () => {
  const cluster = await stockedCluster(2, { eligible: 1 })
  const list = useList(cluster)
  const token = await list.request()
  expect(await list.request('Ada@example.org')).toBe(token)
  const { unsubscribeSecret } = (await list.find())!
  expect(await list.confirm(toLinkToken((await list.find())!, 'unsubscribe'))).toBe(false)
  for (const _attempt of [1, 2]) expect(await list.confirm(token)).toBe(true)
  expect(await list.find()).toMatchObject({
    status: 'subscribed',
    wording: 'Yes, please',
    confirmedAt: expect.any(String),
  })
  await list.request()
  await list.leave()
  expect(await list.confirm(token)).toBe(false)
  const next = await list.request()
  expect(await list.load('ADA@example.org')).toMatchObject({ subscribed: 0, left: 1 })
  expect(await list.confirm(next)).toBe(true)
  expect(await list.find()).toMatchObject({ status: 'subscribed', unsubscribedAt: null, unsubscribeSecret })
  expect(await list.load(email, false)).toMatchObject({ unsubscribed: 1 })
  const { events } = await cluster.run(
    cluster.primary!.api.feed.read({ after: null, types: ['subscriber'], limit: 20 }),
  )
  const cycle = ['subscriber.requested', 'subscriber.subscribed', 'subscriber.unsubscribed']
  expect(events.map(({ type }) => type)).toEqual([...cycle, ...cycle])
  const holders = cluster.up.filter(({ stores }) => stores.shop.subscribers.find(email) !== null)
  expect(holders).toEqual([cluster.primary])
})

/** Returns a list with the member 0, with 1 who has left and asks again, and with the request of 2. */
function openList() {
  const machine = createStateMachine()
  const toAddress = (count: number) => ({
    id: orderId(count),
    email: `${count}@a.test`,
    emailKey: `${count}`,
    unsubscribeSecret: 'u',
  })
  const request = (count: number) =>
    machine.run({ kind: 'subscriber.request', ...consent, address: toAddress(count), confirmSecret: 's' })
      .result
  const addresses = [0, 1].map((count) => ({
    ...toAddress(count),
    isSubscribed: count === 0,
    confirmedAt: null,
  }))
  machine.run({ kind: 'subscribers.import', wording: 'Old shop', addresses })
  for (const count of [1, 2]) request(count)
  return { machine, request }
}

test('when the limit of unconfirmed requests to subscribe is reached, a new request replaces the oldest', () => {
  const { machine, request } = openList()
  const { subscribers } = machine.shop
  const pending = subscribers.find('2')!
  for (let count = 3; count <= requestsMax; count += 1)
    subscribers.insert({ ...pending, id: orderId(count) }, `${count}`, 'subscriber.requested')
  expect(request(requestsMax + 1)).toEqual(request(0))
  expect(subscribers.find('1')).toMatchObject({ status: 'unsubscribed', request: null })
  expect(subscribers.find('2')).toEqual(pending)
  request(requestsMax + 2)
  expect(subscribers.find('2')).toBeNull()
  expect(subscribers.find(`${requestsMax + 2}`)?.status).toBe('pending')
  expect(subscribers.countRequests()).toBe(requestsMax)
  machine.extraTimeMs = 3 * dayMs + hourMs
  machine.run({ kind: 'subscriber-requests.expire' })
  expect(subscribers.countRequests()).toBe(0)
})

test('an unconfirmed request to subscribe expires after three days', () => {
  const { machine } = openList()
  const { subscribers, erasures } = machine.shop
  machine.extraTimeMs = 3 * dayMs - hourMs
  machine.run({ kind: 'subscriber-requests.expire' })
  expect(subscribers.countRequests()).toBe(2)
  machine.extraTimeMs = 3 * dayMs + hourMs
  expect(machine.run({ kind: 'subscriber.confirm', id: orderId(2), secret: 's' }).result).toMatchObject({
    value: false,
  })
  machine.run({ kind: 'subscriber-requests.expire' })
  expect(['0', '1', '2'].map((key) => subscribers.find(key)?.status)).toEqual([
    'subscribed',
    'unsubscribed',
    undefined,
  ])
  expect(subscribers.countRequests()).toBe(0)
  expect(erasures.newestIndex()).toBeGreaterThan(0)
})

test('erasing a subscriber who never ordered removes their address from every file, also after an older backup is restored', async () => {
  const cluster = await stockedCluster(1)
  const list = useList(cluster)
  await list.confirm(await list.request())
  await list.load('other@example.org')
  const file = await cluster.run(takeBackup(cluster.primary!))
  const report = await cluster.run(cluster.primary!.api.erasures.erase('Ada@example.org'))
  expect(report).toMatchObject({ account: null, rowsByModule: { subscribers: 1 } })
  const erased = cluster.primary!.stores.shop.erasures.since(0, 10).flatMap(({ orders }) => orders)
  for (const one of [cluster, await restoredCluster(file, { nodes: 1, erased })]) {
    expect(await isInFilesAfterPurge(one, email)).toBe(false)
    expect(await isInFilesAfterPurge(one, 'other@example.org')).toBe(true)
  }
})

test('after an erasure, only the person can subscribe the address, and an import can then unsubscribe it', async () => {
  const cluster = await stockedCluster(1)
  const list = useList(cluster)
  await list.load(email)
  await list.leave()
  await cluster.run(cluster.primary!.api.erasures.erase(email))
  expect(await list.load(email)).toMatchObject({ subscribed: 0, erased: 1 })
  // Anybody can ask to subscribe an address, so a request alone is no consent.
  const token = await list.request()
  expect(await list.load(email)).toMatchObject({ subscribed: 0, erased: 1 })
  expect(await list.confirm(token)).toBe(true)
  expect(await list.load(email)).toMatchObject({ unchanged: 1 })
  expect(await list.load(email, false)).toMatchObject({ unsubscribed: 1 })
})

test('imports skip an erased address in a new cluster, which is restored from a backup before or after the erasure', async () => {
  const cluster = await stockedCluster(1)
  const beforeImport = await cluster.run(takeBackup(cluster.primary!))
  await useList(cluster).load(email)
  await cluster.run(cluster.primary!.api.erasures.erase(email))
  const afterErasure = await cluster.run(takeBackup(cluster.primary!))
  const erased = cluster.primary!.stores.shop.erasures.since(0, 10).flatMap(({ orders }) => orders)
  for (const restored of [
    await restoredCluster(beforeImport, { nodes: 1, erased }),
    await restoredCluster(afterErasure, { nodes: 1 }),
  ]) {
    expect(await useList(restored).load(email)).toMatchObject({ subscribed: 0, erased: 1 })
    expect(await useList(restored).load('other@example.org')).toMatchObject({ subscribed: 1 })
  }
})

test('deleting an account erases its subscription only if its address is verified', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.primary!
  const list = useList(cluster)
  const password = 'correct horse'
  await list.load(email)
  for (const isVerified of [false, true]) {
    const user = (await cluster.run(api.users.register({ email, password }))).user.id
    if (isVerified)
      await cluster.run(api.customers.verifyEmail(user, stores.shop.accounts.get(user)!.sessionsSince ?? 0))
    await cluster.run(api.erasures.deleteAccount({ user, password }))
    expect((await list.find())?.status).toBe(isVerified ? undefined : 'subscribed')
    expect(await list.load(email)).toMatchObject({ erased: isVerified ? 1 : 0 })
  }
})

test('deleting an account during an election still erases its subscription, and reports `outcome-unknown` instead of a failure', async () => {
  const cluster = await stockedCluster(1)
  const { api, parts } = cluster.primary!
  const list = useList(cluster)
  const password = 'correct horse'
  await list.load(email)
  const user = (await cluster.run(api.users.register({ email, password }))).user.id
  await cluster.run(api.customers.verifyEmail(user, 0))
  // A read with a short timeout does not outlast the election, and neither does the last write.
  const query = parts.log.query.bind(parts.log)
  vi.spyOn(parts.log, 'query').mockImplementation((definition, request, options) =>
    options?.timeoutMs === undefined
      ? query(definition, request, options)
      : Promise.reject(noPrimary('none')),
  )
  vi.spyOn(parts.users, 'endSessions').mockRejectedValueOnce(noPrimary('none'))
  const erase = () => cluster.run(api.erasures.deleteAccount({ user, password }))
  await expect(erase()).rejects.toMatchObject({ code: 'outcome-unknown' })
  expect(await list.find()).toBeNull()
  await erase()
})

test('confirmation emails are rate-limited per address, and don’t count toward the limit on password reset emails', async () => {
  const cluster = await stockedCluster(1)
  const { api } = cluster.primary!
  cluster.network.hasSmtp = () => true
  const settings = { senderAddress: 'shop@sim.test', merchantAddress: null, unverifiedPerAddressMax: 1 }
  await cluster.run(api.settings.update(mailSetting, () => settings))
  await cluster.waitFor('email is on', () => api.mail.isConfigured())
  for (const alias of ['ada+1', 'ada+2']) await useList(cluster).request(`${alias}@example.org`)
  await cluster.run(api.users.register({ email, password: 'correct horse' }))
  await cluster.run(api.users.requestPasswordReset({ email }))
  await cluster.runFor(5_000)
  const types = cluster.network.mailServer.mails.map(({ subject }) => subject.split(' ')[0]!)
  expect(types.toSorted()).toEqual(['account.password-forgotten', 'subscriber.requested'])
})

test('a background request to subscribe is retried while there is no primary, and is abandoned after half an hour', async () => {
  const cluster = await stockedCluster(2, { eligible: 1 })
  const host = cluster.up.find((one) => one !== cluster.primary)!
  cluster.isolate(host)
  const abandoned = host.api.subscribers.requestWithRetries('bob@example.org', consent).catch(String)
  await cluster.runFor(30_000)
  cluster.scheduler.jump(hourMs)
  const retried = host.api.subscribers.requestWithRetries(email, consent)
  expect(await cluster.run(abandoned)).toMatch(/primary/)
  await cluster.runFor(30_000)
  cluster.heal()
  await cluster.run(retried)
  expect(await useList(cluster).find()).toMatchObject({ status: 'pending' })
})
