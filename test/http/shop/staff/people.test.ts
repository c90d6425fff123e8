/** Invitations, passwords and sessions of staff. */

import { expect, test, vi } from 'vitest'
import { adminCookie } from '#http/core/auth/auth.ts'
import { staffSessionLifetimeMs } from '#http/core/auth/staff-sessions.ts'
import { loginFailuresMax } from '#http/core/server/rate-limits/attempt-limiter.ts'
import { resetMailsPerHourMax } from '#http/shop/staff/links.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { adminToken, asAdmin, fetchFrom, followLink, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import {
  skip,
  hire,
  invite,
  isLoggedIn,
  logIn,
  password,
  readToken,
  staffPath,
  toEmail,
} from '#test/http/staff.ts'
import { dayMs } from '#util/durations.ts'

const waitMs = 30_000
const call = (app: TestNode, method: string, path: string, json?: object) =>
  fetchFrom(app, `${staffPath}${path}`, { method, headers: asAdmin, json })
const openLink = async (app: TestNode, token: string) =>
  (await followLink(app, `/admin/new-password?token=${token}`)).status

test('the admin token can create the first owner only once, and can reset the login of a locked-out owner', async () => {
  const { app } = await startShop()
  expect((await fetchFrom(app, '/admin/login')).text).toContain('name="token"')
  const first = await AdminClient.at(app)
  expect((await first.get('/admin')).text).toContain('Create your owner account')
  const form = { name: 'Ada', email: toEmail('Ada'), password }
  expect((await first.post('/admin/staff/owner', { ...form, password: 'short' })).status).toBe(400)
  const leaked = { password: 'ThisIsMyPassword' }
  expect((await first.post('/admin/staff/owner', { ...form, ...leaked })).text).toContain('too easy to guess')
  expect((await first.post('/admin/staff/owner', form)).status).toBe(303)
  expect((await first.get('/admin/profile')).text).toContain(form.email)
  expect((await fetchFrom(app, '/admin/login')).text).not.toMatch(/name="token"|admin-menu/)

  const rescuer = await AdminClient.at(app)
  expect(
    (await rescuer.post('/admin/staff/owner', { ...form, name: 'Bo', email: toEmail('Bo') })).status,
  ).toBe(409)
  const id = String((await call(app, 'GET', '')).json['items']?.[0]?.['id'])
  const token = readToken((await rescuer.post(`/admin/staff/${id}/reset`, {})).text)
  expect(await isLoggedIn(first)).toBe(false)
  expect((await logIn(app, 'Ada')).response.status).toBe(401)
  expect((await first.post('/admin/new-password', { token, ...leaked })).text).toContain('too easy to guess')
  await first.post('/admin/new-password', { token, password: 'another long password' })
  expect(await isLoggedIn(first)).toBe(true)
})

test('an invitation link works only once, and stops working when it is renewed, revoked or expired, or its inviter is demoted', async () => {
  const { app, logged } = await startShop()
  const used = await invite(app, 'Ada', 'owner')
  const accept = async (given: string) =>
    (await new AdminClient(app).post('/admin/new-password', { token: used.token, password: given })).status
  const statuses = await Promise.all([accept(password), accept('the password of a thief')])
  expect(statuses.filter((status) => status === 303)).toHaveLength(1)
  const renewed = await invite(app, 'Bo', 'packer')
  const revoked = await invite(app, 'Cy', 'packer')
  const fresh = readToken((await call(app, 'POST', `/${renewed.id}/reset`, {})).text)
  await call(app, 'DELETE', `/${revoked.id}`)
  const leaver = await hire(app, 'Di', 'owner')
  const page = await leaver.client.post('/admin/staff/new', {
    name: 'Ed',
    email: toEmail('Ed'),
    role: 'owner',
  })
  expect(await openLink(app, readToken(page.text))).toBe(200)
  await call(app, 'PATCH', `/${leaver.id}`, { role: 'manager' })
  for (const token of [used.token, renewed.token, revoked.token, readToken(page.text)])
    expect(await openLink(app, token)).toBe(410)
  expect(await openLink(app, fresh)).toBe(200)
  expect(JSON.stringify(logged) + (await call(app, 'GET', '')).text).not.toMatch(/a1\.|passwordHash|horse/)
  skip(app, 7 * dayMs)
  expect(await openLink(app, fresh)).toBe(410)
})

test('a staff member’s role change, logout and removal each take effect on every node', async () => {
  const { app, apps } = await startShop({ nodes: 3 })
  const { id, client } = await hire(app, 'Pat', 'manager')
  const everywhere = (check: (at: TestNode) => Promise<unknown>, value: unknown) =>
    vi.waitFor(async () => expect(await Promise.all(apps.map(check))).toEqual(apps.map(() => value)), waitMs)
  for (const at of apps) expect(await isLoggedIn(client, at)).toBe(true)
  await call(app, 'PATCH', `/${id}`, { role: 'packer' })
  await everywhere(async (at) => (await client.get('/admin/invoices', at)).status, 403)
  expect((await client.get('/admin')).headers.get('location')).toContain('/admin/orders?open=to-ship')

  const { client: other } = await logIn(app, 'Pat')
  const copied = other.headers()
  const kept = client.headers()
  const open = (headers: typeof kept) => async (at: TestNode) =>
    (await fetchFrom(at, '/admin/stock', { headers })).status
  await other.post('/admin/logout', {})
  await everywhere(open(copied), 303)
  await everywhere(open(kept), 200)
  await call(app, 'DELETE', `/${id}`)
  await everywhere(open(kept), 303)
})

test('a session cookie is not an API token, and neither the admin token nor an invitation is a session cookie', async () => {
  const { app } = await startShop()
  await hire(app, 'Ada', 'owner')
  const operator = await AdminClient.at(app)
  const [, session = ''] = /souk_admin=([^;]+)/.exec(operator.headers()['cookie'] ?? '') ?? []
  expect((await fetchFrom(app, staffPath, { token: session })).status).toBe(401)
  const { token: link } = await invite(app, 'Bo', 'owner')
  for (const value of [adminToken, link])
    expect(
      (await fetchFrom(app, '/admin/stock', { headers: { cookie: `${adminCookie}=${value}` } })).status,
    ).toBe(303)
})

test('an out-of-date node refuses staff with 503, but accepts the admin token', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'owner')
  const stale = vi.spyOn(app.node.records, 'isCurrent').mockReturnValue(false)
  expect((await client.get('/admin/stock')).status).toBe(503)
  expect((await logIn(app, 'Ada')).response.status).toBe(503)
  expect(await isLoggedIn(await AdminClient.at(app))).toBe(true)
  stale.mockRestore()
  expect(await isLoggedIn(client)).toBe(true)
})

test('replacing the admin token ends its sessions, while a staff member’s session lasts until it expires', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'owner')
  const operator = await AdminClient.at(app)
  app.app.setAdminToken('another-token-of-the-administrator')
  expect(await isLoggedIn(operator)).toBe(false)
  expect(await isLoggedIn(client)).toBe(true)
  skip(app, staffSessionLifetimeMs)
  expect(await isLoggedIn(client)).toBe(false)
})

test('logging in and out with the admin token works while the cluster has no primary', async () => {
  const { app, cluster } = await startShop({ nodes: 3 })
  for (const name of ['n2', 'n3']) cluster.host(name).kill()
  await vi.waitFor(() => expect(app.node.records.isCurrent()).toBe(false), waitMs)
  const operator = await AdminClient.at(app)
  const headers = operator.headers()
  expect(await isLoggedIn(operator)).toBe(true)
  await operator.post('/admin/logout', {})
  expect((await fetchFrom(app, '/admin/products', { headers })).status).toBe(303)
})

test('the last owner can’t be removed or demoted, even by concurrent requests', async () => {
  const { app } = await startShop()
  const owners = [await hire(app, 'Ada', 'owner'), await hire(app, 'Bo', 'owner')]
  await invite(app, 'Cy', 'owner')
  const removals = await Promise.all(
    owners.map(async ({ id }) => (await call(app, 'DELETE', `/${id}`)).status),
  )
  expect(removals.toSorted((one, other) => one - other)).toEqual([204, 409])
  const last = owners[removals.indexOf(409)]?.id
  expect((await call(app, 'PATCH', `/${last}`, { role: 'manager' })).status).toBe(409)
})

test('an invitation is rejected if its name or email address is taken, or its name is reserved', async () => {
  const { app } = await startShop()
  await invite(app, 'Cy', 'owner')
  for (const json of [
    { name: 'cy', email: toEmail('Di') },
    { name: 'Di', email: 'CY@example.org' },
    { name: 'Admin', email: toEmail('Di') },
  ])
    expect((await call(app, 'POST', '', { ...json, role: 'packer' })).status).toBe(400)
})

test('an expiring API key can’t invite staff or reset their passwords', async () => {
  const { app } = await startShop()
  const { id } = await hire(app, 'Ada', 'owner')
  const key = { method: 'PUT', headers: asAdmin, json: { role: 'operator', ends: '2999-01-01T00:00:00Z' } }
  const token = String((await fetchFrom(app, '/api/admin/keys/temp', key)).json['key'])
  const json = { name: 'Di', email: toEmail('Di'), role: 'owner' }
  expect((await fetchFrom(app, staffPath, { token, json })).status).toBe(403)
  expect((await fetchFrom(app, `${staffPath}/${id}/reset`, { token, json: {} })).status).toBe(403)
})

test('the dashboard warns owners about API keys that a removed owner created', async () => {
  const { app } = await startShop()
  const ada = await hire(app, 'Ada', 'owner')
  const bo = await hire(app, 'Bo', 'owner')
  await bo.client.post('/admin/keys', { name: 'till', role: 'packer', key: 'k' })
  expect((await ada.client.get('/admin')).text).not.toContain('A former owner')
  await ada.client.post(`/admin/staff/${bo.id}/delete`, {})
  expect((await ada.client.get('/admin')).text).toContain('A former owner created an API key')
  expect((await ada.client.get('/admin/keys')).text).toContain('Bo is no longer an owner')
})

test('guessing staff passwords doesn’t reveal which addresses exist, writes no records, and doesn’t lock the owner out at another IP address', async () => {
  const { app } = await startShop()
  await hire(app, 'Ada', 'owner')
  const write = vi.spyOn(app.node.records, 'write')
  const guess = async (name: string, given: string, from: string) => {
    const body = new URLSearchParams({ email: toEmail(name), password: given }).toString()
    const { status, text } = await fetchFrom(app, '/admin/login/password', {
      body,
      from,
      type: 'application/x-www-form-urlencoded',
    })
    return { status, text: text.replace(toEmail(name), '') }
  }
  for (let count = 0; count < loginFailuresMax; count += 1)
    expect(await guess('Ada', 'wrong', '203.0.113.1')).toEqual(await guess('Eve', 'wrong', '203.0.113.1'))
  expect((await guess('Ada', password, '203.0.113.1')).status).toBe(429)
  expect(write).not.toHaveBeenCalled()
  expect((await guess('Ada', password, '203.0.113.2')).status).toBe(303)
})

test('password reset emails are limited per hour, and using one link ends the person’s sessions and other links', async () => {
  const { app, cluster } = await startShop()
  cluster.network.hasSmtp = () => true
  await vi.waitFor(() => expect(app.node.mail.isOn()).toBe(true), waitMs)
  const json = { senderAddress: 'shop@example.org', merchantAddress: null }
  await app.node.settings.update(mailSetting, () => json)
  const sent = vi.spyOn(app.node.mail, 'sendOnce')
  const { client } = await hire(app, 'Ada', 'owner')
  expect(cluster.network.mailServer.mails[0]).toMatchObject({ to: toEmail('Ada') })
  const stranger = new AdminClient(app)
  for (const name of ['Eve', ...Array<string>(2 * resetMailsPerHourMax).fill('Ada')])
    expect((await stranger.post('/admin/forgot', { email: toEmail(name) })).text).toContain(
      'a link is on its way',
    )
  await vi.waitFor(
    () => expect(cluster.network.mailServer.mails.length).toBeGreaterThan(resetMailsPerHourMax + 1),
    waitMs,
  )
  expect((await fetchFrom(app, '/api/admin/mail/messages', { headers: asAdmin })).json['items']).toEqual([])
  expect(await isLoggedIn(client)).toBe(true)
  const tokens = sent.mock.calls
    .filter(([{ subject }]) => subject.startsWith('Reset'))
    .map(([{ text }]) => readToken(text))
  expect(tokens).toHaveLength(resetMailsPerHourMax)
  await stranger.post('/admin/new-password', { token: tokens[0] ?? '', password: 'another long password' })
  expect(await isLoggedIn(client)).toBe(false)
  expect(await isLoggedIn(stranger)).toBe(true)
  expect(await openLink(app, tokens[1] ?? '')).toBe(410)
})

test('changing one’s password requires the current password and ends other sessions, and “Log out everywhere” ends all of them', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'packer')
  const next = { current: password, password: 'another long password' }
  const { client: other } = await logIn(app, 'Ada')
  await client.post('/admin/profile/password', next)
  expect(await isLoggedIn(client)).toBe(true)
  expect(await isLoggedIn(other)).toBe(false)
  const { client: third } = await logIn(app, 'Ada', next.password)
  const change = async (fields: Record<string, string>) =>
    (await client.post('/admin/profile/password', fields)).status
  expect(await change({ password })).toBe(400)
  expect(await change({ current: password, password })).toBe(401)
  expect(await change({ current: next.password, password: 'password1234' })).toBe(400)
  expect(await change({ current: next.password, password: 'ThisIsMyPassword' })).toBe(400)
  expect(await isLoggedIn(third)).toBe(true)
  await client.post('/admin/profile/log-out', {})
  expect(await isLoggedIn(client)).toBe(false)
  expect(await isLoggedIn(third)).toBe(false)
})
