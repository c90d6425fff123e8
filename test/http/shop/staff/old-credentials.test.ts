// @module-tag quick

/** No old API key or staff session works during a hold, or after a restore until an owner has confirmed it. */

import { describe, expect, onTestFinished, test } from 'vitest'
import { staffSetting } from '#node/shop/staff/person.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { restoreShop } from '#test/fixtures/restored-shop.ts'
import {
  asAdmin,
  createTestNode,
  fetchFrom,
  followLink,
  startShop,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { createKey, hire, invite, isLoggedIn, logIn } from '#test/http/staff.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Host } from '#test/sim/machines/host.ts'

const reviewPath = '/api/admin/staff-settings/finish-review'
const read = (app: TestNode, headers: object) =>
  fetchFrom(app, '/api/admin/checkout-settings', { headers: { ...headers } })

function openApp(host: Host): TestNode {
  const app = createTestNode(host)
  onTestFinished(() => app.app.close())
  return app
}

describe('after a restore', () => {
  test('no staff session or link is valid, and only owners can log in until one of them confirms the staff', async () => {
    const { app: lost } = await startShop()
    const ada = await hire(lost, 'Ada', 'owner')
    const pat = await hire(lost, 'Pat', 'packer')
    const { token } = await invite(lost, 'Bo', 'owner')
    const app = await restoreShop(lost)
    expect((await app.node.audit.list({ q: 'pat', type: 'staff', limit: 9 })).items).toHaveLength(2)
    expect(await isLoggedIn(ada.client, app)).toBe(false)
    expect(await isLoggedIn(pat.client, app)).toBe(false)
    expect((await followLink(app, `/admin/new-password?token=${token}`)).status).toBe(410)
    const { client } = await logIn(app, 'Ada')
    expect((await client.get('/admin')).text).toContain('confirm the staff and the API keys')
    expect((await client.get('/admin/orders/review')).text).toMatch(/Left to do: <a[^>]*>confirm the staff/)
    await invite(app, 'Cy', 'packer')
    expect((await logIn(app, 'Pat')).response.status).toBe(403)
    await client.post('/admin/staff/review', {})
    expect(await isLoggedIn((await logIn(app, 'Pat')).client)).toBe(true)
  })

  test('the list of API keys says which are suspended, and how to confirm them', async () => {
    const { app: lost } = await startShop()
    await hire(lost, 'Ada', 'owner')
    await fetchFrom(lost, '/api/admin/keys/erp', {
      method: 'PUT',
      headers: asAdmin,
      json: { role: 'orders' },
    })
    const { client } = await logIn(await restoreShop(lost), 'Ada')
    expect((await client.get('/admin/keys')).text).toMatch(/suspended keys work again[^]*erp[^]*Suspended/)
    await client.post('/admin/staff/review', {})
    expect((await client.get('/admin/keys')).text).not.toMatch(/suspended/i)
  })

  test.for([
    ['has an owner', true],
    ['has no staff', false],
  ] as const)(
    'an old API key of a shop that %s is refused, and told why, until the keys are confirmed',
    async ([, hasOwner]) => {
      const { app: lost } = await startShop()
      if (hasOwner) await hire(lost, 'Ada', 'owner')
      const asKey = await createKey(lost, 'erp')
      const app = await restoreShop(lost)
      expect(await read(app, asKey)).toMatchObject({
        status: 403,
        json: { detail: expect.stringContaining('confirmed the staff and the keys at /admin/staff') },
      })
      const token = asKey.authorization.split(' ')[1]!
      expect((await new AdminClient(app).post('/admin/login', { token })).status).toBe(403)
      expect((await fetchFrom(app, reviewPath, { headers: asKey, json: {} })).status).toBe(403)
      expect((await (await AdminClient.at(app)).get('/admin/staff')).text).toContain('/admin/keys/erp')
      expect((await fetchFrom(app, reviewPath, { headers: asAdmin, json: {} })).status).toBe(200)
      expect((await read(app, asKey)).status).toBe(200)
    },
  )

  test('neither a new owner nor a change of its role confirms an old API key', async () => {
    const { app: lost } = await startShop()
    const asKey = await createKey(lost, 'erp')
    const app = await restoreShop(lost)
    await hire(app, 'Ada', 'owner')
    await createKey(app, 'erp', 'reader')
    expect((await read(app, asKey)).status).toBe(403)
  })

  test('a new API key works at once, but can’t confirm the old keys', async () => {
    const { app: lost } = await startShop()
    await createKey(lost, 'erp')
    const app = await restoreShop(lost)
    const asNewKey = await createKey(app, 'bank')
    expect((await read(app, asNewKey)).status).toBe(200)
    expect((await fetchFrom(app, reviewPath, { headers: asNewKey, json: {} })).status).toBe(403)
  })

  test('by an earlier release, which did not list the old keys, every key is refused until the staff is confirmed', async () => {
    const { app } = await startShop()
    await hire(app, 'Ada', 'owner')
    const asKey = await createKey(app, 'erp')
    await app.node.settings.update(staffSetting, (value) => ({ ...value, cluster: 'earlier' }))
    expect((await read(app, asKey)).status).toBe(403)
    await fetchFrom(app, reviewPath, { headers: asAdmin, json: {} })
    expect((await read(app, asKey)).status).toBe(200)
  })
})

describe('a shop that has moved to another machine', () => {
  async function moveShop() {
    const { app: before, cluster } = await startShop()
    const { host } = before
    const ada = await hire(before, 'Ada', 'owner')
    const asKey = await createKey(before, 'erp')
    await host.stop()
    host.machineId = 'another'
    host.start()
    const app = openApp(host)
    const endHold = async (options: Parameters<typeof recoverHost>[2]): Promise<TestNode> => {
      await host.stop()
      await recoverHost(cluster, host, options)
      host.start()
      await expect.poll(() => cluster.primary).toBe(host)
      return openApp(host)
    }
    return { app, ada, asKey, endHold }
  }

  test('accepts only the admin token from its first request on', async () => {
    const { app, ada, asKey } = await moveShop()
    expect((await read(app, asKey)).status).toBe(503)
    expect(await isLoggedIn(ada.client, app)).toBe(false)
    expect((await read(app, asAdmin)).status).toBe(200)
    expect(await isLoggedIn(await AdminClient.at(app))).toBe(true)
  })

  test('names the hold to an API key, to a session, on the login page, and after a login', async () => {
    const { app, ada, asKey } = await moveShop()
    await expect.poll(() => app.node.isOnHold()).toBe(true)
    const responses = [
      await read(app, asKey),
      await ada.client.get('/admin/products', app),
      await new AdminClient(app).get('/admin/login'),
      (await logIn(app, 'Ada')).response,
    ]
    for (const { text } of responses) expect(text).toMatch(/shop is on hold.+souk recover/)
  })

  test('names the hold to an unknown API key, which may be newer than the disk, but not to a wrong admin token', async () => {
    const { app } = await moveShop()
    await expect.poll(() => app.node.isOnHold()).toBe(true)
    expect(await read(app, { authorization: 'Bearer souk_newer' })).toMatchObject({
      status: 503,
      json: { isOnHold: true },
    })
    expect((await read(app, { authorization: 'Bearer mistyped' })).status).toBe(401)
  })

  test('accepts its keys and sessions again without a review once the move is confirmed', async () => {
    const { ada, asKey, endHold } = await moveShop()
    const app = await endHold({ isMove: true })
    expect((await read(app, asKey)).status).toBe(200)
    expect(await isLoggedIn(ada.client, app)).toBe(true)
  })

  test('refuses its keys and sessions after a full recovery, but lets an owner log in', async () => {
    const { ada, asKey, endHold } = await moveShop()
    const app = await endHold({})
    expect((await read(app, asKey)).status).toBe(403)
    expect(await isLoggedIn(ada.client, app)).toBe(false)
    expect(await isLoggedIn((await logIn(app, 'Ada')).client)).toBe(true)
  })
})

test('a starting node refuses API keys until it knows a primary, because only the other members can reveal some holds', async () => {
  const { app: before, cluster } = await startShop({ nodes: 3 })
  const asKey = await createKey(before, 'erp')
  const { host } = before
  for (const one of cluster.hosts) one.kill()
  host.start()
  const app = openApp(host)
  await expect.poll(() => host.parts.readiness.reason()).not.toBe('starting')
  expect((await read(app, asKey)).status).toBe(503)
  for (const one of cluster.hosts) if (one !== host) one.start()
  await expect.poll(async () => (await read(app, asKey)).status).toBe(200)
})

test('a starting node refuses API keys until it has compared its disk with the backup', async () => {
  const bucket = new SimBucket()
  const { app: before } = await startShop({ backup: { bucket } })
  const asKey = await createKey(before, 'erp')
  const { host } = before
  host.kill()
  host.startDelayMs = 600_000
  host.start()
  expect((await read(openApp(host), asKey)).status).toBe(503)
  host.kill()
  host.startDelayMs = 0
  host.start()
  const app = openApp(host)
  await expect.poll(async () => (await read(app, asKey)).status).toBe(200)
})
