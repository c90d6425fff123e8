/** A gift card's code is a secret, so no search of the admin puts it into a URL or a page's title. */

import { expect, test } from 'vitest'
import { AdminClient } from '#test/http/admin-client.ts'
import { hire } from '#test/http/staff.ts'
import { issue, startCardShop } from './card-shop.ts'

test('each search box posts its text, and a code opens its card', async () => {
  const { app } = await startCardShop()
  const clerk = await AdminClient.at(app)
  const made = await issue(app, 5_000)
  const printed = { ...(await issue(app, 5_000, { code: 'XMAS12345' })), code: ' xmas-12345 ' }
  expect((await clerk.get('/admin')).text).toContain(
    '<form role="search" action="/admin/search" method="post">',
  )
  for (const list of ['orders', 'customers', 'invoices', 'discounts', 'products', 'audit-log'])
    expect((await clerk.get(`/admin/${list}?q=a`)).text).toMatch(
      new RegExp(`formmethod="post"\\s+formaction="/admin/search"\\s+name="list"\\s+value="/admin/${list}"`),
    )
  for (const { id, code } of [made, printed])
    for (const form of [{}, { list: '/admin/orders' }])
      expect((await clerk.post('/admin/search', { ...form, q: code })).headers.get('location')).toBe(
        `/admin/gift-cards/${id}`,
      )
})

test('a mistyped code, and a code from a role that can’t read cards, get their results without a URL', async () => {
  const { app } = await startCardShop()
  const { id, code } = await issue(app, 5_000)
  await issue(app, 5_000, { code: 'XMAS12345' })
  const clerk = await AdminClient.at(app)
  const { client: packer } = await hire(app, 'packer', 'packer')
  for (const [client, q] of [
    [clerk, code.slice(0, -1)],
    [clerk, `Code: ${code.toLowerCase()}.`],
    [packer, code],
    [packer, code.replaceAll('-', '')],
    [packer, code.replaceAll('-', ' ').toLowerCase()],
    [packer, 'xmas-12345'],
    // A wrong guess gets the same response as the right code.
    [packer, 'xmas-99945'],
  ] as const) {
    const { status, text } = await client.post('/admin/search', { list: '/admin/orders', q })
    expect(status).toBe(200)
    expect(text).toContain('No results')
    expect(text).not.toContain(id)
    expect(text).not.toMatch(
      new RegExp(`(<title>|href="|action=")[^"<]*(${code.slice(0, 14)}|${q.slice(0, 10)})`, 'i'),
    )
  }
})

test('any other search is redirected to its list, which must be in the admin', async () => {
  const { app } = await startCardShop()
  await issue(app, 5_000)
  const clerk = await AdminClient.at(app)
  const locate = async (form: Record<string, string>) =>
    (await clerk.post('/admin/search', form)).headers.get('location')
  expect(await locate({ q: 'Ada Lovelace' })).toBe('/admin/search?q=Ada+Lovelace')
  expect(await locate({ list: '/admin/orders#add', status: '', q: 'blue-wool-sock-size' })).toBe(
    '/admin/orders?status=&q=blue-wool-sock-size#add',
  )
  const { client: packer } = await hire(app, 'packer', 'packer')
  expect((await packer.post('/admin/search', { q: 'Ada Lovelace' })).status).toBe(303)
  for (const list of ['https://other.example/', '//other.example', '/admin/../cart', ''])
    expect((await clerk.post('/admin/search', { list, q: 'a' })).status).toBe(400)
})
