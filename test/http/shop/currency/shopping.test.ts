/** What shoppers, their programs and Google see of a shop with several currencies. */

import { describe, expect, test } from 'vitest'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { configure, putCode } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { skip } from '#test/http/staff.ts'
import { dayMs } from '#util/durations.ts'
import { eur, put, settings, start, warsaw } from './german-shop.ts'

const pln = (amount: number) => ({ amount, currency: 'PLN', digits: 2 })

const toText = (markup: string): string => markup.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ')
const readPrice = (page: string): string => toText(/<p class="price"[^]*?<\/p>/.exec(page)![0]).trim()
const listCards = (page: string): string[] =>
  Array.from(page.matchAll(/card-title">(\w+)/g), ([, name]) => name!)
const listLinks = (page: string, part: string): string[] =>
  Array.from(page.matchAll(/href="([^"]*)"/g), ([, href]) => href!.replaceAll('&amp;', '&')).filter((href) =>
    href.includes(part),
  )

describe('choosing a currency', () => {
  test('a page has the currency of its URL, or else of the cookie, or else of its language', async () => {
    const shopper = new Shopper(await start())
    const open = async (path: string) => readPrice((await shopper.open(path, { follows: false })).text)
    expect(await open('/products/jacket')).toBe('€150.00')
    expect(await open('/pl/products/jacket')).toBe('660,99 zł')
    expect(shopper.cookie('souk_currency')).toBeUndefined()
    expect(await open('/products/jacket?currency=huf')).toBe('HUF 60,090')
    expect(await open('/pl/products/mug')).toBe('4890 HUF')
    expect(await open('/products/jacket?currency=XXX')).toBe('HUF 60,090')
    await shopper.open('/cart?currency=EUR')
    expect(await open('/pl/products/jacket')).toBe('150,00 €')
  })

  test.for([
    ['/products?from=11&to=12&sort=price', 'languages', '/pl/'],
    ['/products?from=11&to=12&sort=price', 'currencies', 'currency=HUF'],
    ['/pl/products?from=50&to=53&sort=price', 'currencies', 'currency=EUR'],
    ['/pl/products?minPrice=5000&maxPrice=5299&currency=PLN&sort=price', 'currencies', 'currency=CHF'],
  ] as const)(
    'from %s, the link among the %s with %s leads to the same products',
    async ([path, menu, part]) => {
      const app = await start()
      const { text } = await fetchFrom(app, path)
      const [link] = listLinks(new RegExp(`<div class="${menu}"[^]*?</div>`).exec(text)![0], part)
      expect(link).toContain('sort=price')
      expect(link!.startsWith('/pl/')).toBe(menu === 'languages' || path.startsWith('/pl/'))
      expect([text, (await fetchFrom(app, link!)).text].map(listCards)).toEqual([['mug'], ['mug']])
    },
  )

  test('a shop with one currency has no switch, sets no cookie, and does not vary by cookie', async () => {
    const { text, headers } = await fetchFrom(await start([]), '/products/jacket?currency=EUR')
    expect(text).not.toContain('class="currencies"')
    expect(headers.get('set-cookie')).toBeNull()
    expect(headers.get('vary')).toBe('Accept-Encoding')
  })

  test.each(['/products/jacket', '/products', '/suggestions?q=jacket'])(
    'no cache serves %s in another currency or at an old rate',
    async (path) => {
      const app = await start()
      const { port } = await listenLocally(app.app)
      const get = async (currency: string, etag = '') => {
        const headers = { cookie: `a=b; souk_currency=${currency}`, 'if-none-match': etag }
        const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers })
        return { status: response.status, headers: response.headers, text: toText(await response.text()) }
      }
      const first = await get('PLN')
      const etag = first.headers.get('etag')!
      expect(first.text).toContain('PLN 660.99')
      expect(first.headers.get('vary')).toContain('Cookie')
      expect(first.headers.get('cache-control')).toContain('no-cache')
      expect((await get('CHF', etag)).text).toContain('CHF 147.90')
      expect((await get('PLN', etag)).status).toBe(304)
      await app.node.currency.put({ code: 'PLN', rate: '4.5' })
      expect((await get('PLN', etag)).text).toContain('PLN 675.99')
      await app.node.currency.put({ code: 'PLN', isEnabled: false })
      expect((await get('PLN', etag)).text).toContain('€150.00')
    },
  )

  test('a cached page sets the cookie for each visitor whose link names another currency', async () => {
    const { port } = await listenLocally((await start()).app)
    const get = async (cookie: string) =>
      (await fetch(`http://127.0.0.1:${port}/?currency=PLN`, { headers: { cookie } })).headers.get(
        'set-cookie',
      )
    for (const cookie of ['', '', 'souk_currency=CHF'])
      expect(await get(cookie)).toMatch(/^souk_currency=PLN;/)
    expect(await get('souk_currency=PLN')).toBeNull()
  })

  test('a cached page follows a new default currency of its language', async () => {
    const app = await start()
    const read = async () => readPrice((await fetchFrom(app, '/pl/products/sock')).text)
    expect(await read()).toBe('44,99 zł')
    await app.node.currency.put({ code: 'PLN', languages: [] })
    expect(await read()).toBe('10,00 €')
  })
})

describe('the catalog', () => {
  test('a product’s page converts the minimum for free shipping, and agrees with the feed', async () => {
    const app = await start()
    for (const [query, currency, price] of [
      ['?currency=HUF', 'HUF', '4090'],
      ['?currency=PLN', 'PLN', '44.99'],
      ['', 'EUR', '10.00'],
    ]) {
      const feed = await fetchFrom(app, `/pl/feeds/google.xml${query}`, {
        headers: { cookie: 'souk_currency=CHF' },
      })
      const [, link, offered] = /<g:link>([^<]*sock[^<]*)<.*?<g:price>([^<]*)</.exec(feed.text)!
      expect(offered).toBe(`${price} ${currency}`)
      const { pathname, search } = new URL(link!)
      const { text } = await fetchFrom(app, pathname + search, { headers: { cookie: 'souk_currency=CHF' } })
      expect(text).toContain(`?currency=${currency}","price":"${price}","priceCurrency":"${currency}"`)
    }
    expect(toText((await fetchFrom(app, '/pl/products/sock')).text)).toContain('Darmowa dostawa od 440,00 zł')
    await app.node.currency.put({ code: 'PLN', rate: '4.5' })
    expect((await fetchFrom(app, '/pl/feeds/google.xml?currency=PLN')).text).toContain('675.99 PLN')
    expect((await fetchFrom(app, '/feeds/google.xml?currency=XXX')).status).toBe(400)
  })

  test('a price filter is exact at its bounds, and a link without a currency has bounds in the shop’s own', async () => {
    const app = await start()
    const list = async (query: string) =>
      listCards((await fetchFrom(app, `/pl/products?sort=price&${query}`)).text)
    expect(await list('from=44,99&to=52,99')).toEqual(['sock', 'mug'])
    expect(await list('from=45&to=660,98')).toEqual(['mug'])
    expect(await list('currency=PLN&maxPrice=5298')).toEqual(['sock'])
    expect(await list('minPrice=1200&maxPrice=1200')).toEqual(['mug'])
  })

  test('each band of the price menu leads to as many products as it counts', async () => {
    const app = await start()
    for (const amount of [1_195, 1_190, 1_499, 1_500, 1_501, 2_500]) await put(app, `p${amount}`, amount)
    const { text } = await fetchFrom(app, '/pl/products')
    const bands = [...text.matchAll(/href="([^"]*minPrice[^"]*)"[^]*?<small>(\d+)/g)]
    expect(bands.length).toBeGreaterThan(2)
    for (const [, href, count] of bands)
      expect(listCards((await fetchFrom(app, href!.replaceAll('&amp;', '&'))).text), href).toHaveLength(
        Number(count),
      )
  })

  test('a shop with net prices converts first, and filters and sorts by what it shows', async () => {
    const app = await start()
    await configure(app.node, { ...settings, pricesIncludeTax: false })
    await put(app, 'book', 1_115, { taxClass: 'reduced' })
    await put(app, 'stamp', 1_000, { taxable: false })
    const list = async (query: string) =>
      listCards((await fetchFrom(app, `/products?sort=price&${query}`)).text)
    expect(readPrice((await fetchFrom(app, '/pl/products/sock')).text)).toBe('53,54 zł')
    expect(await list('to=12')).toEqual(['stamp', 'sock', 'book'])
    expect(await list('currency=PLN&from=44.99&to=53.54')).toEqual(['stamp', 'book', 'sock'])
    expect(await list('currency=PLN&from=45&to=53.53')).toEqual(['book'])
  })

  test('the prior price has the lowest rate of the 30 days before the reduction', async () => {
    const app = await start()
    const reduce = async (amount: number) => {
      await put(app, 'jacket', amount, { compareAtPrice: eur(15_000) })
      return (await fetchFrom(app, '/products/jacket?currency=PLN')).text
    }
    await app.node.currency.put({ code: 'PLN', rate: '4.5' })
    skip(app, 7 * dayMs)
    const page = await reduce(12_000)
    expect(readPrice(page)).toBe('Sale price: PLN 540.99 Former price: PLN 660.99')
    expect(toText(page)).toContain('before the reduction: PLN 660.99.')
    // An edit during the sale does not move its first day.
    skip(app, 40 * dayMs)
    await put(app, 'jacket', 12_000, { compareAtPrice: eur(15_000), weightGrams: 900 })
    expect(readPrice(await reduce(12_000))).toContain('Former price: PLN 660.99')
    await put(app, 'jacket', 15_000)
    skip(app, 31 * dayMs)
    expect(readPrice(await reduce(12_000))).toContain('Former price: PLN 675.99')
  })

  test('a reduction that the rounding swallows is not shown', async () => {
    const app = await start()
    await put(app, 'mug', 1_195, { compareAtPrice: eur(1_200) })
    expect(readPrice((await fetchFrom(app, '/products/mug')).text)).toContain('Former price: €12.00')
    expect(readPrice((await fetchFrom(app, '/pl/products/mug')).text)).toBe('52,99 zł')
    expect((await fetchFrom(app, '/pl/products')).text).not.toContain('Promocja')
  })
})

describe('the checkout', () => {
  async function checkOut(app: TestNode): Promise<Shopper> {
    const shopper = new Shopper(app)
    await shopper.open('/products/jacket?currency=PLN')
    await shopper.send('/cart/items')
    expect(toText(shopper.text)).toContain('PLN 660.99 each')
    await shopper.open('/checkout')
    await shopper.send('/checkout', { ...warsaw, step: 'update' })
    expect(toText(shopper.text)).toContain('Total PLN 717.98')
    return shopper
  }

  test('an order has the currency that its form showed, although another tab has chosen another', async () => {
    const app = await start()
    const shopper = await checkOut(app)
    const form = shopper.form('/checkout')
    await shopper.open('/?currency=HUF')
    await shopper.post('/checkout', form)
    expect(shopper.path).toMatch(/^\/orders\/o/)
    expect(toText(shopper.text)).toContain('Total PLN 717.98')
    expect(toText((await shopper.open('/orders')).text)).toContain('PLN 717.98')
    expect((await readMails(app)).at(-1)!.text).toMatch(/PLN\s717\.98/)
  })

  test.each([
    [{ rate: '4.5' }, 'A price has changed', 'Total PLN 734.98'],
    [{ isEnabled: false }, 'Your total is now €162.90', 'Total €162.90'],
  ])('after the change %o, the shopper must confirm the new total', async (change, message, total) => {
    const app = await start()
    const shopper = await checkOut(app)
    await app.node.currency.put({ code: 'PLN', ...change })
    expect(toText((await shopper.send('/checkout')).text)).toContain(message)
    await shopper.send('/checkout')
    expect(shopper.path).toMatch(/^\/orders\/o/)
    expect(toText(shopper.text)).toContain(total)
  })

  test('a gift card has the same round amount on its page, in the cart and in its order', async () => {
    const app = await start()
    await app.node.settings.update(giftCardSetting, () => ({ isMultiPurpose: true }))
    const json = { title: 'Card', isGiftCard: true, variants: [{ price: eur(5_000) }] }
    await fetchFrom(app, '/api/admin/products/card', { method: 'PUT', headers: asAdmin, json })
    const shopper = new Shopper(app)
    expect(readPrice((await shopper.open('/products/card?currency=PLN')).text)).toBe('PLN 220.00')
    expect(toText((await shopper.send('/cart/items')).text)).toContain('PLN 220.00 each')
    await shopper.open('/checkout')
    await shopper.send('/checkout', warsaw)
    expect(shopper.path).toMatch(/^\/orders\/o/)
    expect(toText(shopper.text)).toContain('Total PLN 220.00')
  })

  test('a gift card is named by its amount in the shopper’s currency', async () => {
    const app = await start()
    await app.node.settings.update(giftCardSetting, () => ({ isMultiPurpose: true }))
    const variants = [25, 50].map((euros) => ({ options: { Amount: `€${euros}` }, price: eur(euros * 100) }))
    const json = { title: 'Card', isGiftCard: true, variants }
    await fetchFrom(app, '/api/admin/products/card', { method: 'PUT', headers: asAdmin, json })
    expect(toText((await fetchFrom(app, '/products/card')).text)).toContain('Amount €25 €50')
    const shopper = new Shopper(app)
    const page = await shopper.open('/products/card?currency=PLN')
    expect(toText(page.text)).toContain('Amount PLN 110.00 PLN 220.00')
    expect(toText((await shopper.send('/cart/items')).text)).toContain('Card – PLN 110.00')
    await shopper.open('/checkout')
    await shopper.send('/checkout', warsaw)
    expect(toText(shopper.text)).toContain('Card – 110.00 PLN')
  })

  test.each([true, false])(
    'price filters take a gift card at its round amount (prices include tax: %s)',
    async (pricesIncludeTax) => {
      const app = await start()
      await configure(app.node, { ...settings, pricesIncludeTax })
      await app.node.settings.update(giftCardSetting, () => ({ isMultiPurpose: true }))
      const json = { title: 'card', isGiftCard: true, variants: [{ price: eur(5_000) }] }
      await fetchFrom(app, '/api/admin/products/card', { method: 'PUT', headers: asAdmin, json })
      await put(app, 'stamp', 5_000, { taxable: false })
      const list = async (query: string) =>
        listCards((await fetchFrom(app, `/pl/products?sort=-price&${query}`)).text)
      expect(await list('from=100&to=220')).toEqual(['card'])
      expect(await list('from=220,01&to=300')).toEqual(['stamp'])
      expect(await list('minPrice=5000&maxPrice=5000')).toEqual(['stamp', 'card'])
      const found = await fetchFrom(app, '/api/products?currency=PLN&minPrice=4499&maxPrice=22000&sort=price')
      expect(found.json['items']).toMatchObject([{ handle: 'sock' }, { handle: 'mug' }, { handle: 'card' }])
    },
  )

  test('a promotion’s title is followed by its converted amounts, in a further currency only', async () => {
    const app = await start()
    const promotion = { isAutomatic: true, title: 'Ships free from €50', subtotalMin: 5_000 } as const
    await putCode(app.node, 'SHIP', { ...promotion, value: { type: 'free-shipping' } })
    const value = { type: 'amount', amount: 1_000 } as const
    await putCode(app.node, 'TEN', { ...promotion, title: '€10 off from €80', subtotalMin: 8_000, value })
    const read = async (path: string) => toText((await fetchFrom(app, `/products/${path}`)).text)
    for (const path of ['sock?currency=PLN', 'mug?currency=PLN']) {
      await expect.poll(() => read(path)).toContain('€10 off from €80 (−PLN 44.00 on orders from PLN 352.00)')
      expect(await read(path)).toContain('Ships free from €50 (on orders from PLN 220.00)')
    }
    expect(await read('sock')).not.toContain('PLN 220.00')
  })

  test('the cart names a code’s minimum, and what is missing for free shipping, in its currency', async () => {
    const app = await start()
    await putCode(app.node, 'BIG', { subtotalMin: 5_000 })
    const shopper = new Shopper(app)
    await shopper.open('/products/sock?currency=PLN')
    expect(toText((await shopper.send('/cart/items')).text)).toContain('Add PLN 395.01 more')
    expect(toText((await shopper.send('/cart/code', { code: 'BIG' })).text)).toContain('at least PLN 220.00')
    expect(toText((await shopper.open('/discount/BIG')).text)).toContain('at least PLN 220.00')
  })
})

describe('the API', () => {
  test('the catalog is in the shop’s own currency unless the request names another', async () => {
    const app = await start([zloty])
    const get = (path: string) => fetchFrom(app, `/api${path}`, { headers: { cookie: 'souk_currency=PLN' } })
    expect((await get('/currencies?language=pl')).json).toEqual({
      items: [
        { code: 'EUR', digits: 2 },
        { code: 'PLN', digits: 2 },
      ],
      default: 'PLN',
    })
    expect((await get('/products/sock?language=pl')).json).toMatchObject({
      variants: [{ price: eur(1_000) }],
    })
    expect((await get('/suggestions?q=sock&currency=PLN')).json).toMatchObject({
      products: [{ price: pln(4_499) }],
    })
    expect((await get('/products?currency=PLN&minPrice=4500&maxPrice=5299&facets=true')).json).toMatchObject({
      items: [{ variants: [{ price: pln(5_299) }] }],
      facets: { price: { min: 4_499, max: 66_099 } },
    })
    const before = await get('/products/sock?currency=PLN')
    await app.node.currency.put({ code: 'PLN', rate: '4.5' })
    expect((await get('/products/sock?currency=PLN')).headers.get('etag')).not.toBe(
      before.headers.get('etag'),
    )
    await app.node.currency.put({ code: 'PLN', isEnabled: false })
    expect((await get('/products/sock?currency=PLN')).json).toMatchObject({
      status: 400,
      errors: [{ path: 'currency' }],
    })
  })

  test('an order is placed only in the currency of its quote', async () => {
    const app = await start()
    const { token } = await guest(app)
    const post = (path: string, json: object, key = 'add') =>
      fetchFrom(app, `/api${path}`, {
        token,
        json,
        headers: path.includes('quote') ? {} : { 'idempotency-key': key },
      })
    const cart = await post('/cart/items?currency=PLN', { sku: 'jacket', quantity: 1 })
    expect(cart.json['total']).toEqual(pln(66_099))
    const quote = async () => {
      const { hash } = (await post('/cart/quote?currency=PLN', { contact: warsaw })).json
      return { hash, contact: warsaw }
    }
    const body = await quote()
    expect((await post('/orders', body, 'one')).json['type']).toContain('cart-changed')
    await app.node.currency.put({ code: 'PLN', rate: '4.5' })
    expect((await post('/orders?currency=PLN', body, 'two')).json).toMatchObject({
      type: expect.stringContaining('price-changed'),
      changes: [{ old: pln(66_099), new: pln(67_599) }],
    })
    expect((await post('/orders?currency=PLN', await quote(), 'three')).json['total']).toEqual(pln(73_498))
  })
})
