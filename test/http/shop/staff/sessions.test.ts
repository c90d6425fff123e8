/** Idle sessions, their list, fresh logins, and what owners and the audit log learn. */

import { expect, test, vi } from 'vitest'
import { entriesPerDayMax } from '#http/core/auth/access-log.ts'
import { freshLoginMs, idleTimeoutsMs } from '#http/core/auth/staff-sessions.ts'
import { promptLifetimeMs } from '#http/core/routes/fresh-login.ts'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { features } from '#server/features.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { adminToken, asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import {
  createKey,
  hire,
  isLoggedIn,
  logIn,
  password,
  skip,
  SoftwarePasskey,
  staffPath,
  toEmail,
} from '#test/http/staff.ts'
import { hourMs } from '#util/durations.ts'

const waitMs = 20_000
const prompt = 'Confirm it’s you'

/** Submits the prompt with the fields that it holds. */
function answer(client: AdminClient, page: string, credentials: Record<string, string>) {
  const [form = '', action = ''] = /<form[^>]*action="([^"]*confirming[^"]*)"[^]*?<\/form>/.exec(page) ?? []
  const fields = readFormFields(form.replace('<form', '<form class="prompt"'), 'prompt')
  return client.post(action.replaceAll('&amp;', '&'), { ...fields, ...credentials })
}

async function listEntries(app: TestNode, type: string) {
  const { items } = await app.node.audit.list({ type, limit: 200 })
  return items.map(({ action, actor, subject, changes }) =>
    [action, actor.name, subject, ...changes.map(({ after }) => after)].join('|'),
  )
}

test('a staff session expires after its role’s idle timeout, and activity at one node keeps it alive at all nodes', async () => {
  const { app, apps } = await startShop({ nodes: 2 })
  const other = apps[1]!
  const owner = await hire(app, 'Ada', 'owner')
  const packer = await hire(app, 'Pat', 'packer')
  const pass = (ms: number) => apps.forEach((at) => skip(at, ms))
  await vi.waitFor(() => expect(other.node.sessionUses.list()).toHaveLength(2), waitMs)
  const usesAtLogin = other.node.sessionUses.list()
  pass(idleTimeoutsMs.owner - freshLoginMs)
  const write = vi.spyOn(app.node.records, 'write')
  for (let count = 0; count < 5; count += 1) expect(await isLoggedIn(owner.client)).toBe(true)
  expect(write).toHaveBeenCalledOnce()
  await vi.waitFor(() => expect(other.node.sessionUses.list()).not.toEqual(usesAtLogin), waitMs)
  pass(hourMs)
  expect(await isLoggedIn(owner.client, other)).toBe(true)
  pass(idleTimeoutsMs.owner)
  const headers = owner.client.headers()
  for (const at of apps) expect((await fetchFrom(at, '/admin/stock', { headers })).status).toBe(303)
  expect(await isLoggedIn(packer.client)).toBe(true)
  pass(idleTimeoutsMs.packer)
  expect(await isLoggedIn(packer.client)).toBe(false)
})

test('a page’s background polling does not keep a staff session alive', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'owner')
  const headers = { ...client.headers(), 'hx-request': 'true' }
  const poll = async () => (await fetchFrom(app, '/admin/images/progress', { headers })).status
  expect(await poll()).toBe(200)
  await vi.waitFor(() => expect(app.node.sessionUses.list()).toHaveLength(1), waitMs)
  skip(app, idleTimeoutsMs.owner - freshLoginMs)
  expect(await poll()).toBe(200)
  skip(app, freshLoginMs)
  expect(await poll()).toBe(303)
})

test('staff can list and end their own sessions, and owners can end everybody’s', async () => {
  const { app } = await startShop()
  const ada = await hire(app, 'Ada', 'owner')
  const pat = await hire(app, 'Pat', 'packer')
  const { client: phone } = await logIn(app, 'Pat')
  const operator = await AdminClient.at(app)
  // None of them has opened a page yet.
  await vi.waitFor(() => expect(app.node.sessionUses.list()).toHaveLength(4), waitMs)
  const listIds = async (client: AdminClient, path: string) =>
    [...(await client.get(path)).text.matchAll(/name="id" value="([\w-]{36})"/g)].map(([, id]) => id!)
  const own = await listIds(pat.client, '/admin/profile')
  const all = await listIds(operator, '/admin/staff/sessions')
  expect(own).toHaveLength(1)
  expect(all).toHaveLength(3)
  const foreign = app.node.sessionUses.list().find(({ claims }) => claims.includes(ada.id))!
  for (const id of [foreign.id, ...own]) await pat.client.post('/admin/profile/end-session', { id })
  expect(await isLoggedIn(phone)).toBe(false)
  expect(await listIds(ada.client, '/admin/staff/sessions')).toHaveLength(2)
  await ada.client.post('/admin/staff/sessions', { id: 'others' })
  for (const client of [pat.client, operator]) expect(await isLoggedIn(client)).toBe(false)
  expect(await isLoggedIn(ada.client)).toBe(true)
})

test('every sensitive form asks for the password again if the login is not recent, and then applies the submitted input', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'owner')
  const stolen = client.headers()
  const operator = await AdminClient.at(app)
  skip(app, freshLoginMs)
  const pages = features
    .flatMap(({ routes }) => routes)
    .filter((route) => route.isSensitive && !('tag' in route))
  for (const { path } of pages) {
    const { text: page } = await client.post(path.replace(/:\w+/g, 'x'), {})
    expect({ path, isAsked: page.includes(prompt) }).toEqual({ path, isAsked: true })
  }

  const typed = { name: "Bo O'Neil", email: toEmail('Bo'), role: 'owner' }
  const asked = await client.post('/admin/staff/new', typed)
  const again = await answer(client, asked.text, { secret: 'wrong' })
  expect(again.status).toBe(401)
  expect(app.node.people.list()).toHaveLength(1)
  expect((await answer(client, again.text, { secret: password })).status).toBe(200)
  expect(app.node.people.list()[1]).toMatchObject(typed)
  const key = { name: 'till', role: 'reader', key: 'k' }
  expect((await client.post('/admin/keys', key)).text).toContain('souk_')
  const request = { headers: stolen, body: '', type: 'application/x-www-form-urlencoded' }
  expect((await fetchFrom(app, '/admin/keys', request)).text).toContain(prompt)
  skip(app, freshLoginMs)
  expect((await client.post('/admin/keys', key)).text).toContain(prompt)

  const { text } = await operator.post('/admin/keys/till/revoke', {})
  const { authorization } = await createKey(app, 'other', 'reader')
  expect((await answer(operator, text, { secret: authorization.slice('Bearer '.length) })).status).toBe(401)
  expect((await answer(operator, text, { secret: adminToken })).status).toBe(303)
})

test('a session that was opened with an API key ends when the key expires', async () => {
  const { app } = await startShop()
  const ends = new Date(app.node.clusterTime.nowMs() + hourMs).toISOString()
  const request = { method: 'PUT', headers: asAdmin, json: { role: 'reader', ends } }
  const { json } = await fetchFrom(app, '/api/admin/keys/temp', request)
  const client = new AdminClient(app)
  await client.post('/admin/login', { token: String(json['key']) })
  expect(await isLoggedIn(client)).toBe(true)
  skip(app, hourMs)
  expect(await isLoggedIn(client)).toBe(false)
})

test('a password confirmation counts only for the session that has made it', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'owner')
  const { client: other } = await logIn(app, 'Ada')
  skip(app, freshLoginMs)
  const key = { name: 'till', role: 'reader', key: 'k' }
  await answer(client, (await client.post('/admin/keys', key)).text, { secret: password })
  const [confirmation] = /souk_admin_confirmed=[^;]+/.exec(client.headers()['cookie']!)!
  const isAsked = async (browser: AdminClient): Promise<boolean> => {
    const headers = { ...browser.headers(), cookie: `${browser.headers()['cookie']}; ${confirmation}` }
    const request = { headers, body: '', type: 'application/x-www-form-urlencoded' }
    return (await fetchFrom(app, '/admin/keys', request)).text.includes(prompt)
  }
  expect(await isAsked(client)).toBe(false)
  expect(await isAsked(other)).toBe(true)
})

test('answering a login confirmation after it has expired does not apply the pending change', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'owner')
  skip(app, freshLoginMs)
  const asked = await client.post('/admin/staff/new', { name: 'Eve', email: toEmail('Eve'), role: 'owner' })
  skip(app, promptLifetimeMs)
  expect((await answer(client, asked.text, { secret: password })).status).toBe(409)
  expect(app.node.people.list()).toHaveLength(1)
})

test('a theme import asks for a recent login only if it includes snippets', async () => {
  const { app } = await startShop()
  const client = await AdminClient.at(app)
  const upload = async (snippets: string): Promise<string> => {
    const body = new FormData()
    body.set('file', new File(['no archive'], 'theme.zip'))
    body.set('snippets', snippets)
    const request = new Request(`${app.url}/admin/theme/file`, {
      method: 'POST',
      headers: client.headers(),
      body,
    })
    return await (await app.app.fetch(request, {})).text()
  }
  skip(app, freshLoginMs)
  expect(await upload('')).not.toContain(prompt)
  const { headers } = await answer(client, await upload('true'), { secret: adminToken })
  expect(headers.get('location')).toBe('/admin/theme/file')
  expect((await client.get('/admin/theme/file')).text).toContain('nothing was imported')
  expect((await client.get('/admin/theme/file')).text).not.toContain('nothing was imported')
  expect(await upload('true')).not.toContain(prompt)
})

test('a form submitted without a session leads to a login page that says that it was not saved', async () => {
  const client = new AdminClient((await startShop()).app)
  const { headers } = await client.post('/admin/shop', { name: 'Late' })
  expect((await client.get(headers.get('location')!)).text).toContain('was not saved')
})

test('a person with a passkey must confirm sensitive changes with it, and requiring passkeys blocks API keys from the admin pages', async () => {
  const { app } = await startShop({ http: { publicUrl: SoftwarePasskey.origin } })
  const { client } = await hire(app, 'Ada', 'owner')
  const passkey = new SoftwarePasskey()
  await passkey.enroll(client)
  const headers = await createKey(app, 'erp')
  const byKey = new AdminClient(app)
  const token = headers.authorization.slice('Bearer '.length)
  await byKey.post('/admin/login', { token })
  skip(app, freshLoginMs)
  const { text } = await client.post('/admin/staff/passkeys', { required: 'true' })
  expect((await answer(client, text, { secret: password })).status).toBe(401)
  expect(await isLoggedIn(byKey)).toBe(true)
  expect((await answer(client, text, { credential: await passkey.assert(client) })).status).toBe(303)
  expect(await isLoggedIn(byKey)).toBe(false)
  expect((await byKey.post('/admin/login', { token })).status).toBe(403)
  expect((await fetchFrom(app, staffPath, { headers })).status).toBe(200)
  expect(await isLoggedIn(await AdminClient.at(app))).toBe(true)
})

test('all owners get an email about each sensitive change, including an owner whom the change removes', async () => {
  const { app } = await startShop()
  const [, bo] = [
    await hire(app, 'Ada', 'owner'),
    await hire(app, 'Bo', 'owner'),
    await hire(app, 'Pat', 'packer'),
  ]
  const headers = await createKey(app, 'erp')
  vi.spyOn(app.node.mail, 'isConfigured').mockReturnValue(true)
  const sent = vi.spyOn(app.node.mail, 'sendOnce').mockResolvedValue(true)
  const { bankTransfer, onDelivery } = app.node.payments.settings().value
  const json = { onDelivery, bankTransfer: { ...bankTransfer, instructions: 'IBAN LT12' } }
  for (const body of [json, json, { onDelivery: 7 }])
    await fetchFrom(app, '/api/admin/payment-methods', { method: 'PUT', headers, json: body })
  await fetchFrom(app, `${staffPath}/${bo.id}`, { method: 'DELETE', headers: asAdmin })
  await fetchFrom(app, '/api/admin/cluster/join-tokens', { headers, json: { ttlSeconds: 60 } })
  await fetchFrom(app, '/api/admin/webhooks/erp', {
    method: 'PUT',
    headers,
    json: { url: 'https://erp.example/s3cret' },
  })
  const mail = (name: string, text: RegExp) => ({ to: toEmail(name), text: expect.stringMatching(text) })
  await vi.waitFor(
    () =>
      expect(sent.mock.calls.map(([one]) => one)).toMatchObject([
        ...['Ada', 'Bo'].map((name) => mail(name, /erp \(API key\)[^]*LT12/)),
        ...['Ada', 'Bo'].map((name) => mail(name, /Staff Bo: deleted/)),
        mail('Ada', /join-token|Join token/),
        mail('Ada', /Webhook erp: created/),
      ]),
    waitMs,
  )
  expect(JSON.stringify(sent.mock.calls)).not.toContain('s3cret')
})

test('logins, failed logins and refused requests are recorded in the audit log with their IP address, up to a daily limit', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Pat', 'packer')
  const headers = await createKey(app, 'till', 'reader')
  const from = '203.0.113.7'
  for (let count = 0; count < 3; count += 1) await fetchFrom(app, staffPath, { headers, from })
  await client.get('/admin/keys')
  const type = 'application/x-www-form-urlencoded'
  for (let host = 0; host < 2 * entriesPerDayMax['login.failed']; host += 1)
    await fetchFrom(app, '/admin/login', { body: `token=guess${host}`, type, from: `198.51.100.${host}` })
  await fetchFrom(app, '/admin/login/password', {
    body: `email=${toEmail('Pat')}&password=guess`,
    type,
    from,
  })
  await vi.waitFor(
    async () =>
      expect(await listEntries(app, 'login')).toContain(`login.failed|anonymous|Pat|${from}|password`),
    waitMs,
  )
  const logins = await listEntries(app, 'login')
  expect(logins.filter((entry) => entry.endsWith('|token'))).toHaveLength(entriesPerDayMax['login.failed'])
  expect(logins.at(-1)).toMatch(/^login.succeeded\|Pat\|\|.+\|password$/)
  expect(logins.join()).not.toContain('guess')
  expect(await listEntries(app, 'request')).toEqual([
    expect.stringContaining('request.refused|Pat|GET /admin/keys|'),
    `request.refused|till|GET ${staffPath}|${from}`,
  ])
})

test('changing a payment text requires a recent login, and changing another text does not', async () => {
  const { app } = await startShop()
  const { client } = await hire(app, 'Ada', 'owner')
  skip(app, freshLoginMs)
  const save = async (key: string) => {
    const path = `/admin/texts?q=${key}`
    const { revision } = app.node.settings.read(brandSetting)
    const page = (await client.get(path)).text
    const hidden = readFormFields(
      page.replace(/<form(?=[^>]*"post"[^>]*\/admin\/texts)/, '<form class="x"'),
      'x',
    )
    return await client.post(path, { revision: String(revision), ...hidden, [`texts.${key}`]: 'Changed' })
  }
  expect((await save('frame.cart')).status).toBe(303)
  const { text } = await save('pay.transferText')
  expect(text).toContain(prompt)
  expect(app.node.settings.read(brandSetting).value.texts?.['pay.transferText']).toBeUndefined()
  expect((await answer(client, text, { secret: password })).status).toBe(303)
  expect(app.node.settings.read(brandSetting).value.texts?.['pay.transferText']).toBe('Changed')
})

test('a currency’s bank account needs an owner with a recent login and is reported, and its rates don’t', async () => {
  const { app } = await startShop()
  const { client: owner } = await hire(app, 'Ada', 'owner')
  const { client: manager } = await hire(app, 'Max', 'manager')
  await app.node.currency.put(zloty)
  skip(app, freshLoginMs)
  vi.spyOn(app.node.mail, 'isConfigured').mockReturnValue(true)
  const sent = vi.spyOn(app.node.mail, 'sendOnce').mockResolvedValue(true)
  const path = '/admin/currencies/PLN'
  const account = { holder: 'Shop', iban: 'PL61109010140000071219812874' }
  const save = async (client: typeof owner, fields: object) =>
    await client.post(path, { ...readFormFields((await client.get(path)).text, 'settings-form'), ...fields })
  expect((await save(owner, { rate: '4.5' })).status).toBe(303)
  await save(manager, account)
  const { text } = await save(owner, account)
  expect(app.node.currency.findFurther('PLN')).not.toHaveProperty('account')
  expect((await answer(owner, text, { secret: password })).status).toBe(303)
  expect((await save(manager, { rate: '4.6' })).status).toBe(303)
  expect(app.node.currency.findFurther('PLN')).toMatchObject({ rate: '4.6', account })
  const mail = { to: toEmail('Ada'), text: expect.stringContaining(account.iban) }
  await vi.waitFor(() => expect(sent.mock.calls.map(([one]) => one)).toMatchObject([mail]), waitMs)
})
