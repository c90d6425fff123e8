/** Content pages: edited in the admin UI and linked from the storefront footer. */

import { expect, test, vi } from 'vitest'
import { contentPagesSchema, pageRecords } from '#node/shop/content/content-page.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'

const browser = { accept: 'text/html' }
/** Generous, for busy machines. */
const pollOptions = { timeout: 15_000 }

test('a page written as plain text appears in the footer on all nodes and in the sitemap', async () => {
  const { apps } = await startShop({ nodes: 2 })
  const [one, other] = apps as [TestNode, TestNode]
  const clerk = await AdminClient.at(one)
  const text = 'Send it back **within 30 days**.\r\n\r\n- in its box\r\n- with the slip'
  const saved = await clerk.post('/admin/pages', { title: 'Shipping & Returns', text, revision: '0' })
  expect(saved.status).toBe(303)
  expect(saved.headers.get('location')).toBe('/admin/pages?saved=true')
  const path = '/pages/shipping-returns'
  await vi.waitFor(async () => {
    const home = await fetchFrom(other, '/', { headers: browser })
    expect(home.text).toContain(`<a href="${path}">Shipping &amp; Returns</a>`)
  }, pollOptions)
  const page = await fetchFrom(other, path, { headers: browser })
  expect(page.text).toContain('<strong>within 30 days</strong>')
  expect(page.text).toContain('<li>in its box</li>')
  expect(page.text).toContain('<meta name="description" content="Send it back within 30 days.')
  expect((await fetchFrom(other, '/sitemap.xml')).text).toContain(`${path}</loc>`)
})

test('a content page keeps its URL when its title changes, and a conflict loses neither the other edit nor the typed text', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const fields = { title: 'Imprint', text: '<p>Here</p><script>alert(1)</script>' }
  await clerk.post('/admin/pages', { ...fields, revision: '0' })
  const shown = await fetchFrom(app, '/pages/imprint', { headers: browser })
  expect(shown.status).toBe(200)
  expect(shown.text).not.toContain('alert(1)')
  const again = await clerk.post('/admin/pages', { title: 'Imprint', text: 'Typed for long', revision: '0' })
  expect(again.status).toBe(400)
  expect(again.text).toContain('Typed for long')
  const late = await clerk.post('/admin/pages/imprint', { title: 'Legal', text: 'Also typed', revision: '0' })
  expect(late.status).toBe(412)
  expect(late.text).toContain('Also typed')
  const revision = /name="revision" value="(\d+)"/.exec(late.text)?.[1] ?? ''
  await clerk.post('/admin/pages/imprint', { title: 'Legal', text: 'Also typed', revision })
  expect((await fetchFrom(app, '/pages/imprint', { headers: browser })).text).toContain('<h1>Legal</h1>')
  const next = /name="revision" value="(\d+)"/.exec((await clerk.get('/admin/pages/imprint')).text)?.[1] ?? ''
  await clerk.post('/admin/pages/imprint', { remove: 'true', revision: next })
  expect((await fetchFrom(app, '/pages/imprint', { headers: browser })).status).toBe(404)
})

test('a concurrent edit is still reported as a conflict after the form was first rejected for a validation error', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  await clerk.post('/admin/pages', { title: 'Imprint', text: 'Here', revision: '0' })
  const revisionIn = (text: string): string => /name="revision" value="(\d+)"/.exec(text)?.[1] ?? ''
  const revision = revisionIn((await clerk.get('/admin/pages/imprint')).text)
  await clerk.post('/admin/pages/imprint', { title: 'Imprint', text: 'There', revision })
  const mine = { text: 'Nowhere', revision }
  const wrong = await clerk.post('/admin/pages/imprint', { ...mine, title: '' })
  expect(wrong.status).toBe(400)
  const late = await clerk.post('/admin/pages/imprint', {
    ...mine,
    title: 'Imprint',
    revision: revisionIn(wrong.text),
  })
  expect(late.status).toBe(412)
  expect(late.text).toContain('Someone else changed')
})

test('resubmitting a new page after a lost response creates it once', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const page = {
    revision: String(app.node.records.nextRevision()),
    title: ' Shipping',
    text: 'Send it **back**.\r\n\r\nIn its box.',
  }
  await clerk.post('/admin/pages', page)
  // Another page is added before the retry.
  await clerk.post('/admin/pages', { title: 'Imprint', text: 'Here' })
  const again = await clerk.post('/admin/pages', page)
  expect(again.status).toBe(303)
  expect(again.headers.get('location')).toBe('/admin/pages?saved=true')
  const { json } = await fetchFrom(app, '/api/admin/pages', { headers: asAdmin })
  expect(json['pages']?.map(({ name }) => name)).toEqual(['shipping', 'imprint'])
})

test('deleting a page again says that it is gone, and saving a form for the deleted page reports a conflict and keeps the typed text', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  await clerk.post('/admin/pages', { title: 'Imprint', text: 'Here', revision: '0' })
  const seen = /name="revision" value="(\d+)"/.exec((await clerk.get('/admin/pages/imprint')).text)?.[1] ?? ''
  for (const outcome of ['saved=true', 'done=absent']) {
    const deleted = await clerk.post('/admin/pages/imprint', { remove: 'true', revision: seen })
    expect(deleted.headers.get('location')).toBe(`/admin/pages?${outcome}`)
  }
  const late = await clerk.post('/admin/pages/imprint', {
    title: 'Imprint',
    text: 'For long',
    revision: seen,
  })
  expect(late.status).toBe(412)
  expect(late.text).toContain('For long')
})

test('a stored page name is accepted even if it has letters that this runtime’s Unicode version doesn’t know', () => {
  const unassignedCharacter = '\u{50000}'
  const pages = [{ name: unassignedCharacter, title: 'Imprint', text: '' }]
  expect(contentPagesSchema.safeParse(pages).success).toBe(false)
  expect(pageRecords.schema.array().safeParse(pages).success).toBe(true)
})
