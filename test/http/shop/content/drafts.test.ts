/** Content pages that are drafts. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { LogClient } from '#node/core/log/client.ts'
import { legalSetting } from '#node/shop/content/legal.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'

const path = '/pages/secret-terms'
const page = { name: 'secret-terms', title: 'Secret terms', text: 'Secret text' }

test('a page that becomes a draft leaves every place where shoppers saw it, and comes back when published', async () => {
  const app = await mailingShop()
  await app.node.content.replacePages([page], null)
  await app.node.content.saveLegal({ ...legalSetting.initial, pages: { terms: page.name } }, 0)
  await publishTheme(app, {
    menu: [{ label: 'Secret link', href: path, links: [] }],
    productRows: [{ page: page.name, tag: '' }],
  })
  await order(app)
  const places = [
    '/',
    '/cart',
    '/products/shirt',
    '/sitemap.xml',
    '/policies/terms-of-service',
    '/api/shop',
    '/api/pages',
    '/api/legal',
  ]
  const listShowing = async () => {
    const responses = await Promise.all(places.map((place) => fetchFrom(app, place)))
    const texts = responses.map(({ text, headers }) => text + (headers.get('location') ?? ''))
    const [mail] = await readMails(app)
    return [...texts, mail!.text].map((text) => /secret[ -](terms|text|link)/i.test(text))
  }
  const clerk = await AdminClient.at(app)
  const setStatus = async (status: string) => {
    const form = readFormFields((await clerk.get(`/admin${path}`)).text, 'settings-form')
    expect((await clerk.post(`/admin${path}`, { ...form, status })).status).toBe(303)
  }
  expect(await listShowing()).not.toContain(false)

  await setStatus('draft')
  expect(await listShowing()).not.toContain(true)
  for (const hidden of [path, `/api${path}`]) expect((await fetchFrom(app, hidden)).status).toBe(404)
  expect((await clerk.get(`/admin/theme/preview?path=${path}`)).text).toContain('Secret text')
  expect((await clerk.get(`/admin${path}`)).text).toContain('lacks this legal text: Terms of service')
  expect((await fetchFrom(app, '/api/admin/legal', { headers: asAdmin })).json).toMatchObject({
    pages: { terms: page.name },
    missing: expect.arrayContaining(['terms']),
  })

  await setStatus('published')
  expect(await listShowing()).not.toContain(false)
})

test('a draft is refused until the upgrade is finalized, because an older node would show it', async () => {
  const { app } = await startShop()
  const supports = vi.spyOn(LogClient.prototype, 'supports').mockImplementation(({ level }) => level < 5)
  onTestFinished(() => supports.mockRestore())
  const put = (json: object) => fetchFrom(app, `/api/admin${path}`, { method: 'PUT', headers: asAdmin, json })
  expect((await put({ ...page, isDraft: true })).status).toBe(409)
  expect((await put(page)).status).toBe(200)
})
