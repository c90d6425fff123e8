import { expect, test } from 'vitest'
import { legalSetting } from '#node/shop/content/legal.ts'
import { startImportingShop } from '#test/features/imports/importing-shop.ts'
import { lamp, stockedShop } from '#test/fixtures/shop.ts'
import { createMover } from './moved-shop.ts'

async function begin() {
  const { app } = await stockedShop()
  const mover = createMover(app)
  const { send } = mover
  const pages = Object.entries({ 'about-us': 'About us', 'uber-uns': 'Über uns', returns: 'Returns' })
  await send('PUT', 'pages', {
    revision: 0,
    pages: pages.map(([name, title]) => ({ name, title, text: 'Text' })),
  })
  await app.node.content.saveLegal({ ...legalSetting.initial, pages: { withdrawal: 'returns' } }, 0)
  await send('PUT', 'collections/sale', { title: 'Sale', products: ['lamp'] })
  await send('PUT', 'collections/summer', { title: 'Summer', published: false })
  const variants = [{ price: lamp.variants[0]!.price }]
  await send('PUT', 'products/blaue-mutze', {
    title: 'Blaue Mütze',
    category: 'Hüte & Mützen',
    tags: ['Grün'],
    variants,
  })
  return mover
}

test('Shopify’s standard URLs reach the matching Souk page with a single permanent redirect', async () => {
  const expected = {
    '/products/lamp': 200,
    '/products/lamp/': '/products/lamp',
    '/products/LAMP': '/products/lamp',
    '/products/lamp?variant=40123456789012&utm_source=a+b': '/products/lamp?utm_source=a+b',
    '/de/products/lamp': '/products/lamp',
    '/en-ca/collections/sale/products/lamp?variant=40123456789012': '/products/lamp',
    '/zh-hans/products/lamp': '/products/lamp',
    '/fr': '/',
    '/cart/40123456789012:1': '/cart',
    '/collections/sale/': '/collections/sale',
    '/collections/sale?page=2': 200,
    '/collections/all': '/products',
    '/collections/frontpage': '/',
    '/collections/textiles': '/products?category=textiles',
    '/collections/linen': '/products?tag=linen',
    '/collections/loom-street': '/products?vendor=Loom+Street',
    '/de/search?q=lamp&type=product': '/products?q=lamp',
    '/account/login?return_url=%2Faccount': '/login',
    '/account/addresses': '/account',
    '/account/register': '/register',
    '/account/activate/1/token': '/forgot',
    '/account/orders/token': '/orders',
    '/12345/orders/token/authenticate?key=k': '/find-order',
    '/checkouts/cn/token': '/checkout',
    '/de/cart': '/cart',
    '/de/policies/refund-policy': '/pages/returns',
    '/pages/über-uns': '/pages/uber-uns',
    '/sitemap_products_1.xml?from=1&to=9': '/sitemap.xml',
  }
  expect(await (await begin()).visitAll(expected)).toEqual(expected)
})

test('WooCommerce’s standard URLs reach the matching Souk page, including translated prefixes and WordPress’s slugs', async () => {
  const hats = '/products?category=H%C3%BCte+%26+M%C3%BCtzen'
  const expected = {
    '/product/lamp/?utm_medium=mail': '/products/lamp?utm_medium=mail',
    '/shop/home/lamps/lamp/': '/products/lamp',
    '/produit/lamp/': '/products/lamp',
    '/produkt/blaue-muetze/': '/products/blaue-mutze',
    '/?product=lamp': '/products/lamp',
    '/index.php/product/lamp/': '/products/lamp',
    '/shop/': '/products',
    '/boutique/page/3/': '/products',
    '/?post_type=product': '/products',
    '/?s=brass+lamp&post_type=product': '/products?q=brass+lamp',
    '/page/2/?s=lamp': '/products?q=lamp',
    '/shop/lamps/': '/products?category=lamps',
    '/product-category/home/lamps/page/2/': '/products?category=lamps',
    '/product-category/sale/': '/collections/sale',
    '/produkt-kategorie/huete-muetzen/': hats,
    '/produkt-schlagwort/gruen/': '/products?tag=Gr%C3%BCn',
    '/product-tag/summer/': '/products?tag=summer',
    '/cart/': '/cart',
    '/warenkorb/': '/cart',
    '/kasse/': '/checkout',
    '/checkout/order-received/12/?key=wc_order_x': '/find-order',
    '/shop/?product_cat=lamps': '/products?category=lamps',
    '/my-account/downloads/': '/account',
    '/mein-konto/': '/account',
    '/my-account/lost-password/': '/forgot',
    '/about-us/': '/pages/about-us',
    '/company/about-us/': '/pages/about-us',
    '/ueber-uns/': '/pages/uber-uns',
    '/widerrufsbelehrung/': '/pages/returns',
    '/wp-sitemap.xml': '/sitemap.xml',
  }
  expect(await (await begin()).visitAll(expected)).toEqual(expected)
})

test('an old URL stays a 404 if Souk has no matching page, or the page is not published', async () => {
  const paths = `/product/nothing/ /product/secret/ /products/secret/ /collections/summer
    /product-category/nothing/ /?p=7 /blogs/news /products/lamp.json /wp-login.php /policies/shipping-policy
    /de/admin /zz/products/lamp /api/products/ /de//evil.example /collections/sale/a+b+c+d+e+f
    /collections?page=9 /product/%ff /product/%00 /${'de/'.repeat(200)}`
  const expected = Object.fromEntries(paths.split(/\s+/).map((path) => [path, 404]))
  expect(await (await begin()).visitAll(expected)).toEqual(expected)
})

test('after a WooCommerce import, old product links by id, by WordPress slug and to a variation still work', async () => {
  const { app, load, product } = await startImportingShop()
  const file = `ID,Type,SKU,Name,Published,Regular price,Parent,Attribute 1 name,Attribute 1 value(s)
12,simple,,"Smørrebrød™ 1,5 kg",1,5,,,
13,variable,,Cap,1,,,Color,"Red, Light Blue"
14,variation,,Cap - Red,1,5,id:13,Color,Red
15,variation,,Cap - Light Blue,1,5,id:13,Color,Light Blue
`
  expect((await load(file, '?dryRun=true')).redirectsCreated).toBe(4)
  expect((await load(file)).redirectsCreated).toBe(4)
  const bread = `/products/${encodeURIComponent('smørrebrødtm-1-5-kg')}`
  const expected = {
    '/?p=12': bread,
    '/?post_type=product&p=13': '/products/cap',
    '/product/smorrebrod-15-kg/': bread,
    '/produkt/smoerrebroed-15-kg/': bread,
    '/product/cap/?attribute_pa_color=light-blue': `/products/cap?variant=${product('cap').variants[1]!.id}`,
  }
  expect(await createMover(app).visitAll(expected)).toEqual(expected)
  expect((await load(file)).redirectsCreated).toBeUndefined()
})
