/** Branding changes take effect on all nodes without a restart. */

import { expect, test, vi } from 'vitest'
import { createPngLogo, toSvg, toSvgLogo } from '#test/fixtures/logos.ts'
import {
  asAdmin,
  fetchFrom,
  startShop,
  stockedShop,
  type TestResponse,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const browser = { accept: 'text/html' }
const path = '/api/admin/shop'
/** Generous, for busy machines. */
const pollOptions = { timeout: 15_000 }

async function put(app: TestNode, json: unknown, headers = {}): Promise<TestResponse> {
  return await fetchFrom(app, path, { method: 'PUT', headers: { ...asAdmin, ...headers }, json })
}

async function page(app: TestNode, address = '/'): Promise<string> {
  return (await fetchFrom(app, address, { headers: browser })).text
}

test('branding set on one node appears on the pages of all nodes', async () => {
  const { apps } = await startShop({ nodes: 2 })
  const [one, other] = apps as [TestNode, TestNode]
  expect(await page(other)).toContain('<title>')
  const brand = {
    name: 'Kiln & Co',
    locale: 'de-AT',
    accent: '#8c2f39',
    footer: { text: 'Since 1998.', links: [{ label: 'Impressum', href: '/impressum' }] },
    texts: { 'frame.cart': 'Tasche' },
  }
  expect((await put(one, brand)).json).toEqual(brand)
  for (const app of [one, other])
    await vi.waitFor(async () => {
      const text = await page(app)
      expect(text).toContain('Kiln &amp; Co</a>')
      expect(text).toContain('<html lang="de-AT"')
      expect(text).toMatch(/>Tasche\b[\s\S]+Since 1998\.[\s\S]+href="\/impressum"/)
      expect(text).toContain('Bestellungen')
      const [styles = ''] = /\/assets\/shop-\w+\.css/.exec(text) ?? []
      expect((await fetchFrom(app, styles)).text).toContain('--souk-fill:#8c2f39')
      expect((await fetchFrom(app, '/assets/worker.js')).text).toContain('Kiln &amp; Co')
    }, pollOptions)
})

test('an invalid text override is rejected with its key and the reason, and changes nothing', async () => {
  const { app } = await startShop()
  const wrong: [string, string, string][] = [
    ['problem.number', 'Number {number', 'a “{” is not closed'],
    ['problem.number', 'Number {id}', 'unknown placeholder {id}: this message takes {number}'],
    ['frame.cart', 'Cart {count}', 'unknown placeholder {count}: this message takes none'],
    ['problem.number', '{number, plural, one {x} other {y}}', '{number} can’t be used in this way here'],
    ['problem.number', '{number, plural, one {x}}', 'needs the case “other {…}”'],
    ['frame.nothing', 'x', 'unknown message key'],
  ]
  for (const [name, text, reason] of wrong) {
    const { status, json } = await put(app, { texts: { [name]: text } })
    expect(status).toBe(400)
    expect(json['detail']).toEqual(expect.stringContaining(`texts.${name}: `))
    expect(json['detail']).toContain(reason)
  }
  for (const brand of [
    { accent: 'red' },
    { locale: 'klingon!' },
    { name: '' },
    { footer: { links: [{ label: 'x', href: 'javascript:x' }] } },
  ])
    expect((await put(app, brand)).status).toBe(400)
  expect((await fetchFrom(app, path, { headers: asAdmin })).json).toEqual({})
})

test('the second of two concurrent edits gets a conflict', async () => {
  const { app } = await startShop()
  const { headers } = await fetchFrom(app, path, { headers: asAdmin })
  const seen = { 'if-match': headers.get('etag') ?? '' }
  expect((await put(app, { name: 'First' }, seen)).status).toBe(200)
  expect((await put(app, { name: 'Second' }, seen)).status).toBe(412)
  expect(await page(app)).toContain('First')
})

test('the branding form keeps its input after an error, and stores only the values that differ from the defaults', async () => {
  const { app } = await stockedShop()
  const headers = (await AdminClient.at(app)).headers()
  const send = async (fields: { [name: string]: string }, logo?: File): Promise<Response> => {
    const body = new FormData()
    const all = { revision: '0', name: 'Souk', locale: 'en', accent: '#1c5d57', paper: '#fbfaf7', ...fields }
    for (const [name, value] of Object.entries(all)) body.set(name, value)
    if (logo !== undefined) body.set('logo', logo)
    return await app.app.fetch(new Request(`${app.url}/admin/shop`, { method: 'POST', headers, body }))
  }
  const refused = await send({ footer: 'Typed for long', links: 'Nowhere' })
  expect(refused.status).toBe(400)
  expect(await refused.text()).toContain('Typed for long')
  const oversized = await send({}, new File([new Uint8Array(101 * 1024)], 'a.png', { type: 'image/png' }))
  expect(oversized.status).toBe(413)
  expect(await oversized.text()).toContain('id="logo-error"')
  const { base64, type } = await createPngLogo('red')
  const file = new File([Buffer.from(base64, 'base64')], 'a.png', { type })
  const misspelled = await send({ locale: 'English' }, file)
  const returned = await misspelled.text()
  expect(returned).toContain('id="locale-error"')
  expect(readFormFields(returned, 'brand-form')['logoData']).toBe(base64)
  const saved = await send({ footer: 'Kiln Street' }, file)
  expect(saved.status).toBe(303)
  expect(saved.headers.get('location')).toBe('/admin/shop?saved=true')
  const { json } = await fetchFrom(app, path, { headers: asAdmin })
  expect(Object.keys(json).toSorted()).toEqual(['footer', 'logo'])
  const [, logo = ''] = /<a class="brand"[^>]*><img src="([^"]+)" alt="Souk"/.exec(await page(app)) ?? []
  const served = await fetchFrom(app, logo)
  expect(served.headers.get('content-type')).toBe('image/png')
  expect((await send({ name: 'Too late' })).status).toBe(412)
})

test.for([
  ['PUT', path, 'logo'],
  ['PUT', path, 'darkLogo'],
  ['PATCH', '/api/admin/theme/draft', 'logo'],
] as const)('%s %s rejects an SVG as the %s, and asks for a PNG', async ([method, url, field]) => {
  const { app } = await stockedShop()
  const json = { logo: await createPngLogo('red'), [field]: toSvgLogo(toSvg('red')) }
  expect((await fetchFrom(app, url, { method, headers: asAdmin, json })).json).toMatchObject({
    status: 400,
    errors: [{ path: field, message: expect.stringContaining('export it as PNG') }],
  })
})

test('an SVG logo that an earlier release stored is preserved when another branding field is changed', async () => {
  const { app } = await stockedShop()
  const logo = toSvgLogo(toSvg('red'))
  await app.node.themes.writeBrand({ logo }, 0)
  const json = { logo, name: 'Kiln' }
  expect((await fetchFrom(app, path, { method: 'PUT', headers: asAdmin, json })).json).toEqual(json)
  expect((await fetchFrom(app, '/assets/logo.svg')).status).toBe(200)
})

test('an SVG favicon is served unchanged, with a sandbox content security policy', async () => {
  const { app } = await stockedShop()
  const drawing = toSvg('', '<script>alert(1)</script>')
  await fetchFrom(app, path, { method: 'PUT', headers: asAdmin, json: { favicon: toSvgLogo(drawing) } })
  const served = await fetchFrom(app, '/assets/favicon.svg')
  expect(served.text).toEqual(drawing)
  expect(served.headers.get('content-security-policy')).toContain('sandbox')
})

test('the branding form sets the locale from a language and a country, and preserves a locale that its lists don’t offer', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const save = async (typed: object): Promise<string> => {
    const shown = readFormFields((await clerk.get('/admin/shop')).text, 'brand-form')
    expect((await clerk.post('/admin/shop', { ...shown, ...typed })).status).toBe(303)
    return app.node.themes.readBrand().value.locale ?? ''
  }
  expect([await save({ locale: 'de', localeRegion: 'AT' }), await save({})]).toEqual(['de-AT', 'de-AT'])
  await save({ locale: 'zh-Hant', localeRegion: 'TW' })
  expect(await save({})).toBe('zh-Hant-TW')
})
