import { expect, test } from 'vitest'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'

async function startShopWithPage() {
  const { app } = await startShop()
  const put = (path: string, json: object) =>
    fetchFrom(app, `/api/admin/${path}`, { method: 'PUT', headers: asAdmin, json })
  await put('pages/about', { title: 'About', text: '<p onclick="x()">Since 1990</p>' })
  await setLanguages(app, { fr: true })
  await translate(app, 'fr', { About: 'À propos' }, 'page')
  return { app, put }
}

test('the store API has the shop’s current name and its menus, in each language', async () => {
  const { app, put } = await startShopWithPage()
  expect((await fetchFrom(app, '/api/shop')).json).toMatchObject({
    name: 'Souk',
    logo: null,
    menu: [{ href: '/products' }],
  })
  await put('shop', { name: 'Bazaar' })
  expect((await fetchFrom(app, '/api/shop')).json['name']).toBe('Bazaar')
  expect((await fetchFrom(app, '/api/shop?language=fr')).json['footerLinks']).toEqual([
    { label: 'À propos', href: '/pages/about' },
  ])
})

test('the store API has the content pages, sanitized and translated', async () => {
  const { app } = await startShopWithPage()
  expect((await fetchFrom(app, '/api/pages')).json).toEqual({ items: [{ name: 'about', title: 'About' }] })
  expect((await fetchFrom(app, '/api/pages/about?language=fr')).json).toEqual({
    name: 'about',
    title: 'À propos',
    text: '<p>Since 1990</p>',
  })
  expect((await fetchFrom(app, '/api/pages/missing')).status).toBe(404)
})
