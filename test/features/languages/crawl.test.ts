/** Follows every link from `/fr/` in a fully translated shop. */

import { Parser } from 'htmlparser2'
import { expect, test } from 'vitest'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { password } from '#test/http/staff.ts'
import { originalMark, startTranslatedShop } from './translated-shop.ts'

const readAttributes = ['alt', 'title', 'aria-label', 'placeholder', 'content', 'label', 'data-text']
const linkAttributes = ['href', 'action', 'formaction', 'hx-get', 'hx-post']
const file = /^\/(assets|drawings|pictures)\//
const origin = 'https://shop.example'

/** Returns a page's local links and forms, and the texts that people and search engines read. */
function readPage(markup: string) {
  const targets: { attribute: string; url: string }[] = []
  const texts: string[] = []
  let isCode = false
  const parser = new Parser({
    onopentag(name, attributes) {
      isCode = name === 'script' && attributes['type'] !== 'application/ld+json'
      texts.push(...readAttributes.flatMap((attribute) => attributes[attribute] ?? []))
      // The language switcher and its `hreflang` links lead to the other languages on purpose.
      if ('hreflang' in attributes) return
      for (const attribute of linkAttributes) {
        const url = attributes[attribute]?.replace(origin, '').split('#')[0]
        if (url?.startsWith('/') && !file.test(url)) targets.push({ attribute, url })
      }
    },
    ontext(text) {
      if (!isCode) texts.push(text)
    },
    onclosetag: () => void (isCode = false),
  })
  parser.end(markup)
  // A URL names a filter's value in the shop's own language.
  return { targets, texts: texts.map((text) => text.replaceAll(/https?:\/\/[^\s"]+/g, '')) }
}

/** Lists the links of the shopper's page that leave French, and its untranslated texts. */
function listFaults({ path, text }: Shopper): string[] {
  const { targets, texts } = readPage(text)
  const leaving = [path, ...targets.map(({ url }) => url)].filter((url) => !/^\/fr([/?]|$)/.test(url))
  const untranslated = texts.flatMap((one) => one.match(RegExp(`.{0,30}${originalMark}.{0,30}`, 'g')) ?? [])
  return [...leaving, ...untranslated].map((fault) => `${path}: ${fault}`)
}

/** Opens each page that `starts` lead to, once for each combination of query parameters. */
async function crawl(shopper: Shopper, starts: readonly string[]) {
  const toShape = (url: string): string => url.replaceAll(/([?&](?!variant=)[^=]+)=[^&]*/g, '$1')
  const urls = new Map(starts.map((url) => [toShape(url), url]))
  const faults: string[] = []
  let text = ''
  for (const url of urls.values()) {
    const { status } = await shopper.open(url)
    if ((status === 404 || status >= 500) && !starts.includes(url)) faults.push(`${url}: ${status}`)
    faults.push(...listFaults(shopper))
    text += shopper.text
    for (const { attribute, url: next } of readPage(shopper.text).targets)
      if (attribute === 'href' && next.startsWith('/fr/')) urls.getOrInsert(toShape(next), next)
  }
  return { faults, text, urls: [...urls.values()] }
}

test('a visitor who starts at /fr/ finds no link that leaves French, and no untranslated text', async () => {
  const shopper = new Shopper(await startTranslatedShop())
  const unlinked = ['/fr/products?q=shirt', '/fr/products/shirts', '/fr/discount/TEN', '/fr/collections']
  const { faults, text } = await crawl(shopper, ['/fr/', ...unlinked, '/fr/products/shirt?sku=SHIRT-M'])
  expect(faults).toEqual([])
  const expected = [
    'Fr Welcome',
    'Fr on terms',
    'Fr team',
    'Fr ours',
    'Fr Write a review',
    'Fr We use your address',
  ]
  expect(expected.filter((one) => !text.includes(one))).toEqual([])
})

test('a customer with a filled cart finds no link that leaves French, and no untranslated text', async () => {
  const shopper = new Shopper(await startTranslatedShop())
  const faults: string[] = []
  const post = async (path: string, fields: Record<string, string>, headers = {}) => {
    await shopper.post(path, fields, headers)
    faults.push(...listFaults(shopper))
    return shopper.text
  }
  const script = { 'hx-request': 'true' }
  expect(await post('/fr/cart/items', { sku: 'SHIRT-S', quantity: '1' }, script)).toContain('Fr shirt – Fr S')
  await post('/fr/cart/items', { sku: 'LAMP', quantity: '1' })
  await post('/fr/cart/change', { ...shopper.form('/fr/cart/change'), quantity: '2' }, script)
  await post('/fr/register', { email: ada.email, password, next: '/checkout' })
  expect(shopper.path).toBe('/fr/checkout')
  const form = { ...shopper.form('/fr/checkout'), ...ada, step: 'update' }
  const checkout = await post('/fr/checkout', { ...form, shippingMethod: 'Gone' })
  const expected = ['Fr post', 'Fr ring twice', 'Fr exact change', 'Fr state tax', 'Fr Gift message']
  expect(expected.filter((one) => !checkout.includes(one))).toEqual([])
  const crawled = await crawl(shopper, ['/fr/cart', '/fr/account'])
  expect([...faults, ...crawled.faults]).toEqual([])
  expect(crawled.urls).toContain('/fr/orders')
})
