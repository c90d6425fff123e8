/** What a credential made ends with it. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { createKey, hire, invite, staffPath } from '#test/http/staff.ts'

const listKeys = (app: TestNode): string[] => app.node.apiKeys.list().map(({ name }) => name)
const openLink = async (app: TestNode, { token }: { token: string }) =>
  (await new AdminClient(app).post('/admin/new-password', { token, password: 'short' })).status
const open = 400
const gone = 410

async function startWithChain() {
  const { app } = await startShop()
  const first = await createKey(app, 'first')
  const second = await createKey(app, 'second', 'operator', first)
  await createKey(app, 'third', 'reader', second)
  await createKey(app, 'unrelated', 'reader')
  const invited = await invite(app, 'Eve', 'owner', second)
  expect(await openLink(app, invited)).toBe(open)
  return { app, first, second, invited }
}

test.for([
  { change: 'revocation', request: { method: 'DELETE' }, left: ['unrelated'] },
  { change: 'demotion', request: { method: 'PUT', json: { role: 'reader' } }, left: ['first', 'unrelated'] },
])(
  'the $change of an API key revokes the keys and invitations that it created or promoted, which its page lists beforehand',
  async ({ request, left }) => {
    const { app, second, invited } = await startWithChain()
    await createKey(app, 'promoted', 'reader')
    await createKey(app, 'promoted', 'operator', second)
    const { text } = await (await AdminClient.at(app)).get('/admin/keys/first')
    expect(text).toMatch(/for second[^]*for third[^]*for promoted[^]*Invitation for Eve/)
    await fetchFrom(app, '/api/admin/keys/first', { headers: asAdmin, ...request })
    expect(listKeys(app)).toEqual(left)
    expect(await openLink(app, invited)).toBe(gone)
  },
)

test('giving an API key an expiry applies it to the keys that it created, and cancels its invitations', async () => {
  const { app, invited } = await startWithChain()
  const ends = '2999-01-01T00:00:00.000Z'
  await fetchFrom(app, '/api/admin/keys/first', {
    method: 'PUT',
    headers: asAdmin,
    json: { role: 'operator', ends },
  })
  expect(app.node.apiKeys.list().map((key) => key.ends)).toEqual([ends, ends, ends, null])
  expect(await openLink(app, invited)).toBe(gone)
})

test('a request that was authenticated just before its API key was revoked can create no key or invitation', async () => {
  const { app } = await startWithChain()
  const { apiKeys, people } = app.node
  const staff = { ...apiKeys.list()[0]!, kind: 'key' } as const
  await apiKeys.revoke('first')
  const late = apiKeys.put({ name: 'late', role: 'reader', ends: null }, staff, {
    deriveSecrets: () => ['x'],
  })
  await expect(late).rejects.toMatchObject({ code: 'forbidden' })
  await expect(
    people.invite({ name: 'Di', email: 'di@example.org', role: 'owner' }, staff),
  ).rejects.toMatchObject({ code: 'forbidden' })
})

test('demoting an owner revokes the operator keys that they created, except those that another owner has taken over', async () => {
  const { app } = await startShop()
  const ada = await hire(app, 'Ada', 'owner')
  const bo = await hire(app, 'Bo', 'owner')
  for (const [name, role] of Object.entries({ spare: 'operator', deploy: 'operator', till: 'packer' }))
    await bo.client.post('/admin/keys', { name, role, key: name })
  await ada.client.post('/admin/keys/deploy/adopt', {})
  expect((await ada.client.get(`/admin/staff/${bo.id}`)).text).toContain('API key for spare')
  await fetchFrom(app, `${staffPath}/${bo.id}`, {
    method: 'PATCH',
    headers: asAdmin,
    json: { role: 'manager' },
  })
  expect(listKeys(app)).toEqual(['deploy', 'till'])
})

test('resetting an owner’s login revokes their operator keys and the invitations made with them', async () => {
  const { app } = await startShop()
  const ada = await hire(app, 'Ada', 'owner')
  const bo = await hire(app, 'Bo', 'owner')
  await bo.client.post('/admin/keys', { name: 'till', role: 'packer', key: 'till' })
  const { text } = await bo.client.post('/admin/keys', { name: 'spare', role: 'operator', key: 'spare' })
  const headers = { authorization: `Bearer ${/souk_[\w-]{20,}/.exec(text)?.[0]}` }
  const invited = await invite(app, 'Eve', 'owner', headers)
  expect((await fetchFrom(app, `${staffPath}/${bo.id}/reset`, { headers, json: {} })).status).toBe(409)
  await ada.client.post(`/admin/staff/${bo.id}/reset`, {})
  expect(listKeys(app)).toEqual(['till'])
  expect(await openLink(app, invited)).toBe(gone)
  expect(app.node.people.get(bo.id).invitation).toMatchObject({ by: ada.id })
})

test('replacing the admin token invalidates the invitations made with the old token, but not the API keys', async () => {
  const { app } = await startShop()
  const invited = await invite(app, 'Eve', 'owner')
  const headers = await createKey(app, 'erp')
  app.app.setAdminToken('another-token-of-the-administrator')
  expect(await openLink(app, invited)).toBe(gone)
  expect((await fetchFrom(app, staffPath, { headers })).status).toBe(200)
})
