/** The email pages and endpoints, with the real emails and a simulated SMTP server. */

import { expect, test, vi } from 'vitest'
import { asAdmin, fetchFrom, stockedShop, type TestNode, type TestShop } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder, readFormFields } from '#test/http/admin-client.ts'

const waitMs = 30_000
const addresses = { senderAddress: 'shop@example.org', merchantAddress: 'owner@example.org' }
const get = (app: TestNode, path: string) => fetchFrom(app, `/api/admin/mail${path}`, { headers: asAdmin })

async function startWithSmtp(): Promise<TestShop & { readonly clerk: AdminClient }> {
  const shop = await stockedShop()
  shop.cluster.network.hasSmtp = () => true
  await vi.waitFor(() => expect(shop.app.node.mail.isOn()).toBe(true), waitMs)
  return { ...shop, clerk: await AdminClient.at(shop.app) }
}

test('without SMTP, the admin shows the emails that would have been sent, in a sandbox', async () => {
  const { app } = await stockedShop()
  await placeGuestOrder(app, 'Ada')
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get('/admin/mail')
  expect(text).toContain('Emails that would have been sent')
  const [href = ''] = /\/admin\/mail\/\d+\/customer/.exec(text) ?? []
  expect((await clerk.get(href)).text).toContain('ada@example.org')
  const frame = await clerk.get(`${href}/html`)
  expect(frame.text).toMatch(/<base target="_blank">[^]*Brass Lamp/)
  expect(frame.headers.get('content-security-policy')).toMatch(/^sandbox (?!.*allow-(scripts|same-origin))/)
  expect((await clerk.post(`${href}/resend`, {})).status).toBe(409)
  expect((await clerk.get('/admin/mail/1/customer')).status).toBe(404)
  expect((await clerk.get('/admin')).text).not.toContain('Emails are waiting')
})

test('only an owner sees a password reset link', async () => {
  const { app } = await stockedShop()
  const email = 'ada@example.org'
  await fetchFrom(app, '/api/accounts', { json: { email, password: 'correct horse' } })
  await fetchFrom(app, '/api/password-resets', { json: { email } })
  const event = String((await get(app, '/messages')).json['items']?.[0]?.['event'])
  expect((await get(app, `/messages/${event}/customer`)).json['text']).toContain('/new-password?token=')
  const headers = { ...asAdmin, 'idempotency-key': 'k' }
  const key = await fetchFrom(app, '/api/admin/keys/bo', { method: 'PUT', headers, json: { role: 'orders' } })
  const token = String(key.json['key'])
  expect((await fetchFrom(app, `/api/admin/mail/messages/${event}/customer`, { token })).status).toBe(403)
  const clerk = new AdminClient(app)
  await clerk.post('/admin/login', { token })
  for (const end of ['', '/html'])
    expect((await clerk.get(`/admin/mail/${event}/customer${end}`)).status).toBe(403)
  expect((await clerk.get('/admin/mail')).text).not.toMatch(/token=|name="senderAddress"/)
})

test('the dashboard says why emails are waiting, and they are sent once the cause is fixed', async () => {
  const { app, cluster, clerk } = await startWithSmtp()
  const { mailServer } = cluster.network
  const dashboardSays = (text: string) =>
    vi.waitFor(async () => expect((await clerk.get('/admin')).text).toContain(text), waitMs)
  await placeGuestOrder(app, 'Ada')
  await dashboardSays('no sender address')
  mailServer.refuse = () => ({ failedAt: 'login', status: 535, text: '535 no' })
  expect((await clerk.post('/admin/mail', { ...addresses, test: 'on' })).text).toContain(
    'test email was not sent',
  )
  await dashboardSays('Check the user and password')
  mailServer.refuse = ({ to }) =>
    to.startsWith('ada') ? { failedAt: 'recipient', status: 550, text: '550 no' } : null
  await dashboardSays('1 email could not be delivered')
  mailServer.refuse = () => null
  const event = String((await get(app, '')).json['queues']?.[0]?.['failed']?.[0]?.['event'])
  expect((await clerk.post(`/admin/mail/${event}/customer/resend`, {})).status).toBe(303)
  await vi.waitFor(() => expect(mailServer.mails.map(({ to }) => to)).toContain('ada@example.org'), waitMs)
})

test('the email page does not call a server healthy that has failed the test email', async () => {
  const { cluster, clerk } = await startWithSmtp()
  cluster.network.mailServer.refuse = () => ({ failedAt: 'login', status: 535, text: '535 no' })
  await clerk.post('/admin/mail', { ...addresses, revision: '0', test: 'on' })
  await expect.poll(async () => (await clerk.get('/admin/mail')).text).toContain('>test failed<')
  expect((await clerk.get('/admin/mail')).text).not.toContain('>healthy<')
})

test('the email settings are not saved if an address is invalid or the form is stale', async () => {
  const { app, cluster, clerk } = await startWithSmtp()
  const wrong = await clerk.post('/admin/mail', { ...addresses, merchantAddress: 'owner@', test: 'on' })
  expect(wrong.status).toBe(400)
  expect(wrong.text).toContain('id="merchantAddress-error"')
  expect(readFormFields(wrong.text, 'settings-form')).toMatchObject({ merchantAddress: 'owner@' })
  const empty = await clerk.post('/admin/mail', { ...addresses, unverifiedPerHourMax: '' })
  expect(empty.text).toContain('id="unverifiedPerHourMax-error"')
  const json = { ...addresses, revision: 0 }
  expect(
    (await fetchFrom(app, '/api/admin/mail/settings', { method: 'PUT', headers: asAdmin, json })).status,
  ).toBe(200)
  expect((await clerk.post('/admin/mail', { senderAddress: 'b@example.org', revision: '0' })).status).toBe(
    412,
  )
  expect((await get(app, '/settings')).json).toMatchObject(addresses)
  const sent = await fetchFrom(app, '/api/admin/mail/test', {
    headers: asAdmin,
    json: { to: 'bo@example.org' },
  })
  expect(sent.json).toMatchObject({ event: null, problem: null, status: 250 })
  expect(cluster.network.mailServer.mails).toMatchObject([{ from: 'shop@example.org', to: 'bo@example.org' }])
})

test('with an SMTP server, the setup checklist asks for a sender address, and the email page warns of a missing public URL', async () => {
  const { clerk } = await startWithSmtp()
  const asksForSender = async () => (await clerk.get('/admin/setup')).text.includes('emails are sent from')
  expect(await asksForSender()).toBe(true)
  await clerk.post('/admin/mail', addresses)
  expect(await asksForSender()).toBe(false)
  expect((await clerk.get('/admin/setup')).text).not.toContain('Skip: Set up email')
  expect((await clerk.get('/admin/mail')).text).toContain('Start every node with --public-url')
})
