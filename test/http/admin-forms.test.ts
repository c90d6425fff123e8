/** Admin forms drop neither what the API stored nor what staff typed. */

import { expect, test } from 'vitest'
import { application } from '#server/modules.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from './admin-client.ts'

const longAgo = '1970-01-01T00:00:00.000Z'
const farAhead = '9999-01-01T00:00:00.000Z'

async function store(path: string, json: object) {
  const { app } = await startShop()
  const { json: stored } = await fetchFrom(app, `/api${path}`, { method: 'PUT', headers: asAdmin, json })
  const clerk = await AdminClient.at(app)
  const form = readFormFields((await clerk.get(path)).text, 'settings-form')
  const save = async (typed = {}) => (await clerk.post(path, { ...form, ...typed })).status
  return { app, stored, save }
}

test('saving a webhook’s form unchanged preserves all the event types that it subscribes to', async () => {
  const events = new Set(
    application.events.flatMap(({ types }) => types).flatMap((type) => [type, type.split('.')[0]]),
  )
  const { app, save } = await store('/admin/webhooks/all', {
    url: 'https://example.com/',
    events: [...events],
    enabled: false,
  })
  expect(await save()).toBe(303)
  expect(new Set((await app.node.webhooks.find('all'))?.events)).toEqual(events)
})

test('a discount’s form preserves stored dates of any year, but rejects a mistyped year such as 0027', async () => {
  const days = { startsAt: longAgo, endsAt: farAhead }
  const { app, save } = await store('/admin/discounts/FREE', { value: { type: 'free-shipping' }, ...days })
  expect(await save({ firstDay: '0027-01-31' })).toBe(400)
  expect(await save()).toBe(303)
  expect(await app.node.discounts.get('FREE')).toMatchObject(days)
})

test('an API key may expire in any future year', async () => {
  const { save } = await store('/admin/keys/ann', { role: 'operator', ends: farAhead })
  expect(await save()).toBe(303)
})

test('the branding form returns 403 if the catalog role changes the shop’s name or footer', async () => {
  const { app, stored } = await store('/admin/keys/ann', { role: 'catalog' })
  const clerk = new AdminClient(app)
  await clerk.post('/admin/login', { token: String(stored['key']) })
  const form = readFormFields((await clerk.get('/admin/shop')).text, 'brand-form')
  for (const name of ['name', 'footer'])
    expect((await clerk.post('/admin/shop', { ...form, [name]: 'Mine' })).status).toBe(403)
  expect((await clerk.post('/admin/shop', form)).status).toBe(303)
})
