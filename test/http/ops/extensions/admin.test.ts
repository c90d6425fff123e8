/** An extension's admin pages and records. */

import { expect, test } from 'vitest'
import type { Fields, Souk } from '#node/extension.ts'
import { install } from '#test/fixtures/extensions.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { hire } from '#test/http/staff.ts'

const type = 'application/x-www-form-urlencoded'
const id = { type: 'handle', label: 'Id' } as const

function declareNotes(souk: Souk, fields: Fields) {
  const notes = souk.defineRecords({ name: 'notes', idField: 'id', countMax: 2, fields: { id, ...fields } })
  const menu = { section: 'store', label: { en: 'Notes', de: 'Zettel' } } as const
  souk.adminRecords(notes, {
    menu,
    noun: 'note',
    columns: ['id'],
    read: 'orders:read',
    write: 'orders:write',
  })
  souk.page('/notes', (shop) => ({ json: shop.list(notes) }))
}

test('an extension’s admin pages check the login, the role and the origin, and use the staff member’s language', async () => {
  let calls = 0
  const extension = await install((souk) => {
    declareNotes(souk, {})
    souk.adminRoute('POST', '/run', { permission: 'orders:write' }, async (shop, request) => {
      calls += 1
      return { title: 'Done', body: `${shop.t({ en: 'Hi', de: 'Hallo' })} ${(await request.form())['name']}` }
    })
  })
  const { app } = await startShop({ extensions: [[extension]] })
  const owner = await AdminClient.at(app)
  const { client: editor } = await hire(app, 'Eve', 'catalog')
  for (const path of ['/admin/ext/test/run', '/admin/ext/test/notes/new']) {
    const send = (headers: Record<string, string>) => fetchFrom(app, path, { type, body: 'id=a', headers })
    expect({
      anonymous: (await send({})).headers.get('location'),
      otherRole: (await send(editor.headers())).status,
      otherSite: (await send({ ...owner.headers(), 'sec-fetch-site': 'cross-site' })).status,
    }).toEqual({ anonymous: '/admin/login?over=form', otherRole: 403, otherSite: 403 })
  }
  expect({ calls, notes: (await fetchFrom(app, '/notes')).json }).toEqual({ calls: 0, notes: [] })
  expect((await editor.get('/admin/theme')).text).not.toContain('/admin/ext/test/notes')
  const headers = { ...owner.headers(), 'accept-language': 'de' }
  expect((await fetchFrom(app, '/admin/theme', { headers })).text).toContain('/test/notes" >Zettel')
  const done = await fetchFrom(app, '/admin/ext/test/run', { type, body: 'name=<b>', headers })
  expect(done.text).toContain('Hallo &lt;b&gt;')
})

test('an extension’s write from a public route is validated and checked for conflicts, but not recorded in the audit log', async () => {
  const extension = await install((souk) => {
    const fields = { id, count: { type: 'number', max: 9, label: 'Count' } } as const
    const counters = souk.defineRecords({ name: 'counters', idField: 'id', countMax: 1, fields })
    souk.route('POST', '/count/:id', async (shop, { params, query }) => {
      const json = await shop.write((batch) => {
        const count = (shop.find(counters, params['id']!)?.value.count ?? 0) + Number(query['by'] ?? 1)
        batch.put(counters, { id: params['id']!, count }, query['new'] === undefined ? undefined : 0)
        return count
      })
      return { json }
    })
  })
  const { app, apps } = await startShop({ nodes: 2, extensions: [[extension], [extension]] })
  const count = (path: string, at = app) => fetchFrom(at, `/count/${path}`, { method: 'POST' })
  const counted = await Promise.all([...apps, ...apps].map((at) => count('a', at)))
  expect(new Set(counted.map(({ json }) => json))).toEqual(new Set([1, 2, 3, 4]))
  expect({
    beyondMax: (await count('a?by=10')).status,
    stale: (await count('a?new')).status,
    tooMany: (await count('b')).status,
  }).toEqual({ beyondMax: 400, stale: 412, tooMany: 409 })
  const { json } = await fetchFrom(app, '/api/admin/audit-log?type=test:counters', { headers: asAdmin })
  expect(json['items']).toEqual([])
})

test('records that are invalid for a new version of an extension are reported until staff correct or delete them', async () => {
  const text = { type: 'text', label: 'Text' } as const
  const older = await install((souk) => declareNotes(souk, { text }))
  const newer = await install((souk) => declareNotes(souk, { text: { ...text, lengthMax: 3 }, by: text }))
  const { cluster, apps } = await startShop({ nodes: 2, extensions: [[older], [newer]] })
  const [before, after] = await Promise.all(apps.map((app) => AdminClient.at(app)))
  const path = '/admin/ext/test/notes'
  for (const name of ['a', 'b']) await before!.post(`${path}/new`, { id: name, text: 'Hello' })
  const listTroubles = () => cluster.host('n1').api.cluster.health().troubles
  const sentence = 'The extension test can’t read 2 of its records, because their fields differ.'
  await expect.poll(listTroubles).toMatchObject([{ kind: 'extension-records', sentence }])
  expect((await fetchFrom(apps[1]!, '/notes')).json).toEqual([])
  expect((await after!.get(path)).text).toMatch(/have changed: 2.*notes\/a\/edit/s)
  expect((await before!.get('/admin')).text).toContain('The extension test can’t read')
  expect((await before!.get('/admin/extensions')).text).toContain('Invalid records: 2')

  const form = readFormFields((await after!.get(`${path}/a/edit`)).text, 'settings-form')
  expect(form).toMatchObject({ id: 'a', text: 'Hello', by: '' })
  await after!.post(`${path}/a/edit`, { ...form, text: 'Hi', by: 'Ada' })
  await after!.post(`${path}/b/edit/delete`, {})
  expect((await fetchFrom(apps[1]!, '/notes')).json).toEqual([{ id: 'a', text: 'Hi', by: 'Ada' }])
  await expect.poll(listTroubles).toEqual([])
  const { json } = await fetchFrom(apps[1]!, '/api/admin/audit-log?type=test:notes', { headers: asAdmin })
  expect(json['items']![0]).toMatchObject({ action: 'test:notes.deleted', subject: 'b' })
})
