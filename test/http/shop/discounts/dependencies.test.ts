/** Discounts and menus whose products, collections or pages go away. */

import { expect, test } from 'vitest'
import { setStock } from '#test/fixtures/checkout.ts'
import { fetchFrom, lamp, stock } from '#test/fixtures/shop.ts'
import { createClient, openAdmin } from '#test/http/shop/quotes/clients.ts'

const giftPath = '/admin/discounts/GIFT'
const editor = { mayChange: () => true, allowPaymentTexts: () => {}, listTextErrors: () => [] }

/** Opens a shop with a promotion that gives away a vase, which has no SKU. */
async function openGiftShop() {
  const admin = await openAdmin()
  await stock(admin.app)
  const products = createClient(admin.app, 'products')
  const vase = { ...lamp, title: 'Tall vase', variants: [{ price: lamp.variants[0]!.price }] }
  expect((await products('PUT', '/vase', vase)).status).toBe(200)
  const promotion = { code: 'GIFT', title: 'A vase', automatic: 'on', type: 'gift', variant: 'tall Vase' }
  expect((await admin.fill('/admin/discounts/new', promotion)).status).toBe(303)
  const readList = async () => (await admin.clerk.get('/admin/discounts')).text
  return { ...admin, products, vase, readList }
}

test('a gift is entered and shown by its title, and with its handle if another product has that title', async () => {
  const { open, fill, products, vase } = await openGiftShop()
  expect(await open(giftPath)).toMatchObject({ variant: 'Tall vase' })
  await products('PUT', '/second', vase)
  expect(await open(giftPath)).toMatchObject({ variant: 'Tall vase (vase)' })
  expect((await fill(giftPath, { variant: 'Tall vase' })).status).toBe(400)
  await fill(giftPath, { variant: 'Tall vase (second)' })
  await products('DELETE', '/second')
  expect(await open(giftPath)).toMatchObject({ variant: 'Tall vase (deleted)' })
  expect((await fill(giftPath, { enabled: '' })).status).toBe(303)
})

test('a promotion whose gift is sold out, archived or deleted says that it gives nothing', async () => {
  const { app, clerk, fill, products, readList } = await openGiftShop()
  expect(await readList()).not.toContain('Gives nothing')
  expect((await clerk.get('/admin/products/vase')).text).toContain('These will lose it: the discount GIFT.')
  await fill(giftPath, { variant: 'LAMP' })
  await setStock(app.node, 'LAMP', 0)
  expect(await readList()).toMatch(/Gives nothing[^]*The gift is out of stock/)
  await products('PATCH', '/lamp', { status: 'archived' })
  expect(await readList()).toMatch(/Gives nothing[^]*The gift is archived/)
  await products('DELETE', '/lamp')
  expect(await readList()).toMatch(/Gives nothing[^]*The gift was deleted/)
})

test('the API says why an active promotion gives nothing, and takes that response back', async () => {
  const { app, products } = await openGiftShop()
  const discounts = createClient(app, 'discounts')
  expect((await discounts('GET', '/GIFT')).json).not.toHaveProperty('obstacle')
  await products('PATCH', '/vase', { status: 'archived' })
  const { json } = await discounts('GET', '/GIFT')
  expect(json).toMatchObject({ status: 'active', obstacle: 'gift-archived' })
  expect((await discounts('PUT', '/GIFT', json)).status).toBe(200)
})

test('a link to a page or a collection that the shop lacks is shown only once it has a redirect', async () => {
  const { app } = await openGiftShop()
  const [menu, footer, announced] = ['/collections/gone?sort=price', '/pages/Gone', '/products/gone']
  await app.node.themes.writeBrand(
    { footer: { text: '', links: [{ label: 'Old', href: footer }] } },
    app.node.themes.readBrand().revision,
  )
  await app.node.themes.editDraft(editor, () => ({
    menu: [{ label: 'Old', href: menu, links: [] }],
    announcement: { text: 'Sale', href: announced },
  }))
  await app.node.themes.publishDraft(editor, null)
  const listLinked = async () => {
    const { text } = await fetchFrom(app, '/products/lamp')
    return [menu, footer, announced].filter((href) => text.includes(`href="${href}"`))
  }
  expect(await listLinked()).toEqual([])
  for (const path of ['/collections/gone', '/pages/gone', announced])
    await createClient(app, 'redirects')('POST', '', { path, target: '/products' })
  expect(await listLinked()).toEqual([menu, footer, announced])
})

test('a deletion names the codes and menus that use the thing, and leaves no link to it in the shop', async () => {
  const { app, clerk, fill, products, readList } = await openGiftShop()
  await createClient(app, 'collections')('PUT', '/sale', { title: 'Sale', products: ['lamp'] })
  await fill('/admin/pages?add=true', { title: 'About' })
  await fill('/admin/discounts/new', { code: 'TEN', type: 'percent', percent: '10', 'collection.sale': 'on' })
  const hrefs = ['/collections/sale?sort=price', '/pages/about', '/products/vase', '/products/lamp']
  const links = hrefs.map((href) => ({ label: 'Link', href }))
  await app.node.themes.editDraft(editor, () => ({
    menu: links.map((link) => ({ ...link, links: [] })),
    footerColumns: [{ label: 'More', links: [links[1]!] }],
  }))
  await app.node.themes.publishDraft(editor, null)
  const listLinked = async () => {
    const { text } = await fetchFrom(app, '/pages/missing', { headers: { accept: 'text/html' } })
    return hrefs.filter((href) => new RegExp(`href="${RegExp.escape(href)}"[^>]*>\\s*Link`).test(text))
  }
  expect(await listLinked()).toEqual(hrefs)
  expect(await readList()).not.toContain('Gives nothing')
  const { text } = await clerk.get('/admin/collections/sale')
  for (const name of ['the discount TEN', 'the header menu']) expect(text).toContain(name)
  expect((await clerk.get('/admin/pages/about')).text).toContain('lose it: the header menu, the footer.')

  await clerk.post('/admin/collections/sale/delete', {})
  await fill('/admin/pages/about', { remove: 'true' })
  await products('DELETE', '/vase')
  expect(await listLinked()).toEqual(['/products/lamp'])
  expect(await readList()).toMatch(/TEN[^]*Gives nothing[^]*Its collections were deleted/)
})
