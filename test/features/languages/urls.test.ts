import { expect, test } from 'vitest'
import { localizeLinks } from '#http/core/ui/i18n/translator.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'

const page = { headers: { accept: 'text/html' } }

async function startFrenchShop() {
  const { app } = await stockedShop()
  await setLanguages(app, { fr: true, it: false })
  return app
}

test('a published language serves each storefront page below its prefix', async () => {
  const app = await startFrenchShop()
  for (const path of ['/fr', '/fr/', '/fr/products/lamp', '/fr/cart']) {
    const { status, text } = await fetchFrom(app, path, page)
    expect(status, path).toBe(200)
    expect(text, path).toContain('<html lang="fr"')
  }
  expect((await fetchFrom(app, '/products/lamp', page)).text).toContain('<html lang="en"')
})

test('the links and forms of a page stay in its language, while files keep their one URL', async () => {
  const { text } = await fetchFrom(await startFrenchShop(), '/fr/products/lamp', page)
  expect(text).toContain('href="/fr/cart"')
  expect(text).toContain('action="/fr/cart/items"')
  expect(text).toContain('href="/assets/')
})

test('a redirect stays in the language of its request', async () => {
  const { headers } = await fetchFrom(await startFrenchShop(), '/fr/checkout', page)
  expect(headers.get('location')).toBe('/fr/cart')
})

test('the page for an unknown URL is in the language of that URL', async () => {
  const { status, text } = await fetchFrom(await startFrenchShop(), '/fr/no/such/page/here', page)
  expect(status).toBe(404)
  expect(text).toContain('<html lang="fr"')
})

test('the admin and the API are not served below the prefix of a language', async () => {
  const app = await startFrenchShop()
  for (const path of ['/fr/admin', '/fr/%61dmin', '/fr/api/admin/products', '/fr/metrics'])
    expect((await fetchFrom(app, path, { headers: asAdmin })).status, path).not.toBe(200)
})

test('a draft language has no pages', async () => {
  const { headers } = await fetchFrom(await startFrenchShop(), '/it/products/lamp', page)
  expect(headers.get('location')).toBe('/products/lamp')
})

test('a cached page is no longer served once its language is unpublished', async () => {
  const app = await startFrenchShop()
  await fetchFrom(app, '/fr/products/lamp', page)
  await setLanguages(app, { fr: false })
  expect((await fetchFrom(app, '/fr/products/lamp', page)).status).toBe(301)
})

test('the language of the browser never causes a redirect', async () => {
  const headers = { ...page.headers, 'accept-language': 'fr' }
  const { status, text } = await fetchFrom(await startFrenchShop(), '/', { headers })
  expect(status).toBe(200)
  expect(text).toContain('<html lang="en"')
})

test('a cached page shows a translation that was added after the page was rendered', async () => {
  const app = await startFrenchShop()
  await fetchFrom(app, '/fr/products/lamp', page)
  await translate(app, 'fr', { '': 'Je la veux' }, 'product.add')
  expect((await fetchFrom(app, '/fr/products/lamp', page)).text).toContain('Je la veux')
})

test('a link with `hreflang` gets no language prefix', () => {
  const translator = { translate: (text: string) => text, toPath: (href: string) => `/fr${href}` }
  const links = '<a hreflang="de" href="/cart">Deutsch</a> <a class="bag" href="/cart">Panier</a>'
  expect(localizeLinks(translator, links)).toBe(links.replace('"bag" href="', '"bag" href="/fr'))
})

test('the switcher of a path that begins with two slashes does not lead to another site', async () => {
  const app = await startFrenchShop()
  for (const path of ['/fr//evil.example', '/fr///evil.example/x']) {
    const { text } = await fetchFrom(app, path, page)
    expect(text, path).toMatch(/hreflang="en"\s+href="\/"/)
  }
})
