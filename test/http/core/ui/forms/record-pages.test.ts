/** A feature that only declares a kind of records gets an API and admin pages. */

import { expect, test } from 'vitest'
import { z } from 'zod'
import { defineFeature } from '#http/core/feature.ts'
import { recordEndpoints } from '#http/core/routes/record-endpoints.ts'
import { recordPages } from '#http/core/ui/forms/record-pages.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { features } from '#server/features.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const guides = defineRecords({
  name: 'test-guides',
  noun: 'guide',
  schema: z.object({
    title: z.string().min(1),
    text: z.string(),
    products: z.array(z.string()).default([]),
  }),
  idField: 'title',
  countMax: 60,
  productsField: 'products',
  secretFields: [],
})
const access = { read: 'catalog:read', write: 'catalog:write' } as const
const pages = recordPages(guides, {
  route: { path: '/admin/guides', ...access },
  title: 'Guides',
  noun: 'guide',
  columns: () => [['Title', ({ title }) => title]],
  inputs: (input) => ({ title: input.text('Title'), text: input.text('Text') }),
})
const routes = [recordEndpoints('/api/admin/guides', guides, { name: 'Guide', ...access }), pages]
const guidesFeature = defineFeature({
  routes,
  menu: [{ section: 'products', href: '/admin/guides', label: 'Guides' }],
})
const http = { features: [...features, guidesFeature] }

async function start() {
  const { app } = await startShop({ http })
  const send = (method: string, path: string, json?: object, headers = {}) =>
    fetchFrom(app, `/api/admin/guides${path}`, {
      method,
      headers: { ...asAdmin, ...headers },
      ...(json && { json }),
    })
  return { send, clerk: await AdminClient.at(app) }
}

test('the API creates, renames and deletes a record, and honors If-Match', async () => {
  const { send } = await start()
  const first = { 'if-match': (await send('PUT', '/Shoes', { text: 'EU' })).headers.get('etag')! }
  const rename = () => send('PUT', '/Shoes', { title: 'Boots', text: 'UK' }, first)
  expect((await rename()).json).toEqual({ title: 'Boots', text: 'UK', products: [] })
  const statuses = {
    retry: (await rename()).status,
    oldId: (await send('GET', '/Shoes')).status,
    stalePut: (await send('PUT', '/Boots', { text: 'US' }, first)).status,
    staleDelete: (await send('DELETE', '/Boots', undefined, first)).status,
    delete: (await send('DELETE', '/Boots')).status,
    deleteAgain: (await send('DELETE', '/Boots')).status,
  }
  expect(statuses).toEqual({
    retry: 200,
    oldId: 404,
    stalePut: 412,
    staleDelete: 412,
    delete: 204,
    deleteAgain: 404,
  })
})

test('the form adds, edits and deletes a record, and keeps the fields that it has no input for', async () => {
  const { send, clerk } = await start()
  await send('PUT', '/Hats', { text: 'cm', products: ['cap'] })
  expect((await clerk.post('/admin/guides/new', { title: 'Shoes', text: 'EU' })).status).toBe(303)
  expect((await clerk.post('/admin/guides/new', { title: 'Hats', text: 'in' })).text).toContain(
    'already in use',
  )
  const form = readFormFields((await clerk.get('/admin/guides/Hats/edit')).text, 'settings-form')
  await clerk.post('/admin/guides/Hats/edit', { ...form, title: 'Caps' })
  const deletePath = '/admin/guides/Shoes/edit/delete'
  expect((await clerk.get('/admin/guides/Shoes/edit')).text).toContain(`action="${deletePath}"`)
  await clerk.post(deletePath, {})
  expect((await send('GET', '')).json).toEqual({
    items: [{ title: 'Caps', text: 'cm', products: ['cap'] }],
    next: null,
  })
})

test('records are paginated in both the admin and the API, and adding too many names the limit', async () => {
  const { send, clerk } = await start()
  for (let at = 0; at < 60; at += 1) await send('PUT', `/g${at}`, { text: '' })
  expect((await clerk.post('/admin/guides/new', { title: 'More', text: 'x' })).text).toContain(
    'at most 60 test guides',
  )
  expect((await clerk.get('/admin/guides?page=2')).text.match(/\/edit"/g)).toHaveLength(10)
  expect((await clerk.get('/admin/guides?q=g')).text).toContain('/admin/guides?q=g&amp;page=2')
  expect((await send('GET', '?limit=1&cursor=g57')).json).toMatchObject({
    items: [{ title: 'g58' }],
    next: 'g58',
  })
})
