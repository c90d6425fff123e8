import { expect, test } from 'vitest'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'

const page = { headers: { accept: 'text/html' } }
const publicUrl = 'https://shop.example'
const price = { amount: 1_000, currency: 'USD' }
const scarf = {
  title: 'Scarf',
  description: '<p>Warm. See our <a href="/products">other goods</a>.</p>',
  category: 'Clothes',
  options: [{ name: 'Color', values: ['Red', 'Green'] }],
  variants: ['Red', 'Green'].map((Color) => ({ sku: Color, options: { Color }, price })),
}

async function setUp() {
  const { app } = await startShop({ http: { publicUrl } })
  const put = (json: object) =>
    fetchFrom(app, '/api/admin/products/scarf', { method: 'PUT', headers: asAdmin, json })
  await put(scarf)
  await setLanguages(app, { fr: true, it: false })
  await translate(app, 'fr', { Scarf: 'Écharpe', Clothes: 'Vêtements', Color: 'Couleur', Red: 'Rouge' })
  const read = async (path: string): Promise<string> => (await fetchFrom(app, path, page)).text
  return { app, put, read }
}

test('a product’s page shows translated options, while its form still sends the original values', async () => {
  const text = await (await setUp()).read('/fr/products/scarf')
  expect(text).toContain('<h1>Écharpe</h1>')
  expect(text).toContain('<legend>Couleur</legend>')
  expect(text).toMatch(/value="Red"[^]*>Rouge</)
})

test('a text without a translation is shown in the original', async () => {
  expect(await (await setUp()).read('/fr/products/scarf')).toMatch(/>Green</)
})

test('after the merchant edits a text, shoppers see the new original instead of the outdated translation', async () => {
  const { put, read } = await setUp()
  await read('/fr/products/scarf')
  await put({ ...scarf, title: 'Shawl' })
  expect(await read('/fr/products/scarf')).toContain('<h1>Shawl</h1>')
})

test('a link in the merchant’s description stays in the language of the page', async () => {
  expect(await (await setUp()).read('/fr/products/scarf')).toMatch(/href="\/fr\/products"[^>]*>other goods/)
})

test('a translated description is sanitized like an original', async () => {
  const { app, read } = await setUp()
  await translate(app, 'fr', { [scarf.description]: '<p onclick="go()">Chaude</p><script>go()</script>' })
  const text = await read('/fr/products/scarf')
  expect(text).toContain('<p>Chaude</p>')
  expect(text).not.toContain('go()')
})

test('a translated page has its own canonical URL, and names each published language as an alternate', async () => {
  const text = await (await setUp()).read('/fr/products/scarf?utm_source=mail')
  expect(text).toContain(`<link rel="canonical" href="${publicUrl}/fr/products/scarf" />`)
  const alternates = text.matchAll(/<link rel="alternate" hreflang="(.+?)" href="(.+?)"/g)
  expect(Object.fromEntries(alternates.map(([, locale, url]) => [locale, url]))).toEqual({
    en: `${publicUrl}/products/scarf`,
    fr: `${publicUrl}/fr/products/scarf`,
    'x-default': `${publicUrl}/products/scarf`,
  })
})

test('the switcher leads to the same page and query in each published language', async () => {
  const { read } = await setUp()
  for (const path of ['/products?category=Clothes', '/cart'])
    for (const prefix of ['', '/fr']) {
      const links = (await read(prefix + path)).matchAll(/<a lang="\w+" hreflang="\w+" href="(.+?)"/g)
      expect([...links].map(([, href]) => href)).toEqual([path, `/fr${path}`])
    }
})

test('a shop with one language has no switcher', async () => {
  const { app, read } = await setUp()
  await setLanguages(app, { fr: false })
  expect(await read('/products/scarf')).not.toContain('hreflang')
})

test('the sitemap leads to the pages of each published language', async () => {
  const { read } = await setUp()
  const listUrls = async (path: string) =>
    [...(await read(path)).matchAll(/<loc>(.+?)</g)].map(([, url]) => url)
  expect(await listUrls('/sitemap.xml')).toEqual([
    `${publicUrl}/sitemap.xml?page=1`,
    `${publicUrl}/fr/sitemap.xml?page=1`,
  ])
  expect(await listUrls('/fr/sitemap.xml?page=1')).toContain(`${publicUrl}/fr/products/scarf`)
})

test('robots.txt blocks the private pages of each published language', async () => {
  expect(await (await setUp()).read('/robots.txt')).toContain('Disallow: /fr/checkout\n')
})

test('each language has a product feed with its own texts and links', async () => {
  const { app, read } = await setUp()
  expect(await read('/feeds/google.xml')).toContain('<g:title>Scarf – Red</g:title>')
  const feed = await read('/fr/feeds/google.xml')
  expect(feed).toContain('<g:title>Écharpe – Rouge</g:title>')
  expect(feed).toContain(`<g:link>${publicUrl}/fr/products/scarf?variant=`)
  await translate(app, 'fr', { Green: 'Vert' })
  expect(await read('/fr/feeds/google.xml')).toContain('<g:color>Vert</g:color>')
})

test('the API translates a product’s texts, and adds labels for the names that filters take', async () => {
  const { json } = await fetchFrom((await setUp()).app, '/api/products/scarf?language=fr')
  expect(json).toMatchObject({
    title: 'Écharpe',
    category: 'Clothes',
    variants: [{ title: 'Rouge', options: { Color: 'Red' } }, { title: 'Green' }],
    labels: { Clothes: 'Vêtements', Color: 'Couleur', Red: 'Rouge', Green: 'Green' },
  })
})

test('the ETag of a translated product changes with its translation', async () => {
  const { app } = await setUp()
  const readEtag = async () => (await fetchFrom(app, '/api/products/scarf?language=fr')).headers.get('etag')
  const before = await readEtag()
  await translate(app, 'fr', { Scarf: 'Foulard' })
  expect(await readEtag()).not.toBe(before)
})

test('the API refuses a language that is not published, and names those that are', async () => {
  const { status, json } = await fetchFrom((await setUp()).app, '/api/products?language=it')
  expect(status).toBe(400)
  expect(json['detail']).toContain('en, fr')
})
