/** Passkeys, with an authenticator that can misbehave. `test/browser/staff.test.ts` uses that of Chromium. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { createTestNode, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { hire, isLoggedIn, logIn, readToken, SoftwarePasskey, toEmail } from '#test/http/staff.ts'

const http = { publicUrl: SoftwarePasskey.origin }
const path = '/admin/login/passkey'
const readTicket = (text: string): string => /name="ticket" value="([^"]+)"/.exec(text)?.[1] ?? ''

async function hireWithPasskey(app: TestNode, name: string, role: string) {
  const person = await hire(app, name, role)
  const passkey = new SoftwarePasskey()
  expect((await passkey.enroll(person.client)).status).toBe(303)
  return { ...person, passkey }
}

/** Returns the token in the reset email, which is empty if it has no link. */
async function requestReset(app: TestNode, name: string): Promise<string> {
  vi.spyOn(app.node.mail, 'isConfigured').mockReturnValue(true)
  const sent = vi.spyOn(app.node.mail, 'sendOnce').mockResolvedValue(true).mockClear()
  await new AdminClient(app).post('/admin/forgot', { email: toEmail(name) })
  await vi.waitFor(() => expect(sent).toHaveBeenCalled(), 20_000)
  return readToken(sent.mock.calls[0]?.[0].text ?? '')
}

test('a passkey with user verification logs in without a password, only from the shop’s origin, and each response works once across all nodes', async () => {
  const { app, apps } = await startShop({ nodes: 3, http })
  const { passkey, client: enrolled } = await hireWithPasskey(app, 'Ada', 'owner')
  for (const at of apps) expect(await isLoggedIn(enrolled, at)).toBe(true)
  const client = new AdminClient(app)
  const forged = (await new SoftwarePasskey().assert(client)).replaceAll(
    /(?<=d":")[\w-]{22}(?=")/g,
    passkey.id,
  )
  const unverified = await passkey.assert(client, { isVerified: false })
  for (const credential of [
    '',
    '{}',
    forged,
    unverified,
    await passkey.assert(client, { origin: 'https://evil.test' }),
  ])
    expect((await client.post(path, { credential })).status).toBe(401)
  const credential = await passkey.assert(client)
  const use = async (at: TestNode) => (await new AdminClient(at).post(path, { credential })).status
  expect((await Promise.all(apps.map(use))).toSorted((one, other) => one - other)).toEqual([303, 401, 401])
  expect(await use(app)).toBe(401)
})

test('after the admin moves to its own host name, an older passkey works there, but not when requested from the storefront’s origin', async () => {
  const { app: before } = await startShop({ http })
  const { passkey } = await hireWithPasskey(before, 'Ada', 'owner')
  const adminUrl = 'https://admin.shop.test'
  const app = { ...createTestNode(before.host, { ...http, adminUrl }), url: adminUrl }
  onTestFinished(app.app.close)
  const { client, response } = await logIn(app, 'Ada')
  expect(response.text).toContain('rpId&quot;:&quot;shop.test')
  const use = async (origin: string) =>
    (await client.post(path, { credential: await passkey.assert(client, { origin }) })).status
  expect(await use(SoftwarePasskey.origin)).toBe(401)
  expect(await use(adminUrl)).toBe(303)
  const related = await fetchFrom(app, `${SoftwarePasskey.origin}/.well-known/webauthn`)
  expect(related.json).toEqual({ origins: [adminUrl] })
})

test('a person with a passkey can’t log in with only their password, a reset link, or somebody else’s passkey', async () => {
  const { app } = await startShop({ http })
  const { client: own } = await hire(app, 'Ada', 'owner')
  const { client: earlier } = await logIn(app, 'Ada')
  const passkey = new SoftwarePasskey()
  await passkey.enroll(own)
  const other = await hireWithPasskey(app, 'Pat', 'packer')
  const { client, response } = await logIn(app, 'Ada')
  const ticket = readTicket(response.text)
  expect(await isLoggedIn(own)).toBe(true)
  expect(await isLoggedIn(earlier)).toBe(false)
  expect(await isLoggedIn(client)).toBe(false)
  expect((await client.post(path, { ticket, credential: await other.passkey.assert(client) })).status).toBe(
    401,
  )
  await client.post(path, { ticket, credential: await passkey.assert(client, { isVerified: false }) })
  expect(await isLoggedIn(client)).toBe(true)

  const thief = new AdminClient(app)
  const token = await requestReset(app, 'Ada')
  const { text } = await thief.post('/admin/new-password', { token, password: 'the password of a thief' })
  expect(text).toContain('Use your passkey')
  expect(await isLoggedIn(thief)).toBe(false)
})

test('an owner who has a passkey can require passkeys, and staff without one can then do nothing but add one', async () => {
  const { app } = await startShop({ http })
  const ada = await hire(app, 'Ada', 'owner')
  const pat = await hire(app, 'Pat', 'packer')
  const earlierLink = await requestReset(app, 'Pat')
  const require = async () => (await ada.client.post('/admin/staff/passkeys', { required: 'true' })).status
  expect(await require()).toBe(409)
  const passkey = new SoftwarePasskey()
  await passkey.enroll(ada.client)
  expect(await require()).toBe(303)
  expect((await ada.client.post('/admin/profile/remove-passkey', { id: passkey.id })).status).toBe(409)
  expect((await pat.client.get('/admin/orders')).headers.get('location')).toBe('/admin/profile')
  expect(await requestReset(app, 'Pat')).toBe('')
  expect((await pat.client.get(`/admin/new-password?token=${earlierLink}`)).status).toBe(410)
  expect((await passkey.enroll(pat.client)).status).toBe(409)
  await new SoftwarePasskey().enroll(pat.client)
  expect(await isLoggedIn(pat.client)).toBe(true)
})
