/** The merchant's own pages: written in the back office, read from the footer of every page. */
import { expect, test, vi } from 'vitest'
import { ownPages, ownPagesSchema } from '../../../http/brand/own-page.ts'
import { asAdmin, ask, startShop } from '../../worlds/shop.ts'
import type { Door } from '../../worlds/shop.ts'
import { Clerk } from '../office/clerk.ts'

const browser = { accept: 'text/html' }
/** On a busy machine. */
const patience = { timeout: 15_000 }

test('a page is written as plain text, stands in the footer at all nodes, and search engines find it', async () => {
  const { doors } = await startShop({ nodes: 2 })
  const [one, other] = doors as [Door, Door]
  const clerk = await Clerk.at(one)
  const text = 'Send it back **within 30 days**.\r\n\r\n- in its box\r\n- with the slip'
  const saved = await clerk.post('/admin/pages', { title: 'Shipping & Returns', text, revision: '0' })
  expect([saved.status, saved.headers.get('location')]).toEqual([303, '/admin/pages?saved=true'])
  const path = '/pages/shipping-returns'
  await vi.waitFor(async () => {
    const home = await ask(other, '/', { headers: browser })
    expect(home.text).toContain(`<a href="${path}">Shipping &amp; Returns</a>`)
  }, patience)
  const page = await ask(other, path, { headers: browser })
  expect(page.text).toContain('<strong>within 30 days</strong>')
  expect(page.text).toContain('<li>in its box</li>')
  expect(page.text).toContain('<meta name="description" content="Send it back within 30 days.')
  expect((await ask(other, '/sitemap.xml')).text).toContain(`${path}</loc>`)
})

test('its address stays when the title changes; no change is lost, and nothing typed', async () => {
  const { door } = await startShop()
  const clerk = await Clerk.at(door)
  const fields = { title: 'Imprint', text: '<p>Here</p><script>alert(1)</script>' }
  await clerk.post('/admin/pages', { ...fields, revision: '0' })
  const shown = await ask(door, '/pages/imprint', { headers: browser })
  expect([shown.status, shown.text.includes('alert(1)')]).toEqual([200, false])
  const again = await clerk.post('/admin/pages', { title: 'Imprint', text: 'Typed for long', revision: '0' })
  expect([again.status, again.text.includes('Typed for long')]).toEqual([400, true])
  const late = await clerk.post('/admin/pages/imprint', { title: 'Legal', text: 'Also typed', revision: '0' })
  expect([late.status, late.text.includes('Also typed')]).toEqual([412, true])
  const revision = /name="revision" value="(\d+)"/.exec(late.text)?.[1] ?? ''
  await clerk.post('/admin/pages/imprint', { title: 'Legal', text: 'Also typed', revision })
  expect((await ask(door, '/pages/imprint', { headers: browser })).text).toContain('<h1>Legal</h1>')
  const next = /name="revision" value="(\d+)"/.exec((await clerk.get('/admin/pages')).text)?.[1] ?? ''
  await clerk.post('/admin/pages/imprint', { remove: 'true', revision: next })
  expect((await ask(door, '/pages/imprint', { headers: browser })).status).toBe(404)
})

test('a mistake in the form does not hide what a colleague has saved meanwhile', async () => {
  const { door } = await startShop()
  const clerk = await Clerk.at(door)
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
  expect([late.status, late.text.includes('Somebody else has changed')]).toEqual([412, true])
})

test('a new page that comes again, because its answer was lost, is saved, and there once', async () => {
  const { door } = await startShop()
  const clerk = await Clerk.at(door)
  const page = { title: ' Shipping', text: 'Send it **back**.\r\n\r\nIn its box.', revision: '0' }
  await clerk.post('/admin/pages', page)
  // Somebody else adds one before the repeat.
  const revision = /name="revision" value="(\d+)"/.exec((await clerk.get('/admin/pages')).text)?.[1] ?? ''
  await clerk.post('/admin/pages', { title: 'Imprint', text: 'Here', revision })
  const again = await clerk.post('/admin/pages', page)
  expect([again.status, again.headers.get('location')]).toEqual([303, '/admin/pages?saved=true'])
  const { json } = await ask(door, '/api/admin/pages', { headers: asAdmin })
  expect(json['pages']?.map(({ name }) => name)).toEqual(['shipping', 'imprint'])
})

test('a page that somebody has deleted meanwhile is written again, and deleting it twice is no mistake', async () => {
  const { door } = await startShop()
  const clerk = await Clerk.at(door)
  await clerk.post('/admin/pages', { title: 'Imprint', text: 'Here', revision: '0' })
  const seen = /name="revision" value="(\d+)"/.exec((await clerk.get('/admin/pages')).text)?.[1] ?? ''
  for (let times = 0; times < 2; times += 1) {
    const deleted = await clerk.post('/admin/pages/imprint', { remove: 'true', revision: seen })
    expect(deleted.headers.get('location')).toBe('/admin/pages?saved=true')
  }
  const late = await clerk.post('/admin/pages/imprint', {
    title: 'Imprint',
    text: 'For long',
    revision: seen,
  })
  expect([late.status, late.text.includes('For long')]).toEqual([412, true])
})

test('a stored name is read although this runtime does not know its letters', () => {
  const unassignedCharacter = '\u{50000}'
  const pages = [{ name: unassignedCharacter, title: 'Imprint', text: '' }]
  expect([ownPagesSchema, ownPages.schema].map((schema) => schema.safeParse(pages).success)).toEqual([
    false,
    true,
  ])
})
