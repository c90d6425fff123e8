import { afterAll, beforeAll, expect, test } from 'vitest'
import { asAdmin, fetchFrom, openShop, type TestShop } from '#test/fixtures/shop.ts'

const site = 'https://shop.example'
const usd = (amount: number) => ({ amount, currency: 'USD' })
const photo = (number: number): string => `https://images.example/hat-${number}.jpg`
const hat = {
  title: 'Hat',
  description: '<p>Warm</p><p>wool</p>',
  seoTitle: 'Wool hats & caps',
  seoDescription: 'For <cold> days.',
  images: [1, 2].map((number) => ({ src: photo(number), alt: '' })),
  variants: [
    { id: 'ochre', sku: 'HAT 1', compareAtPrice: usd(3_900), barcode: '4006381333931', weightGrams: 120 },
    { id: 'teal', image: photo(2), compareAtPrice: usd(2_900), barcode: '4006381333932' },
    { id: 'plum', image: photo(3), compareAtPrice: usd(1_000), barcode: '0 36000 29145 2' },
  ].map((variant) => ({ ...variant, options: { Colour: variant.id, Fit: 'Wide' }, price: usd(2_900) })),
}
const cap = { title: 'Cap', description: '<p>Light</p><p>linen</p>', variants: [{ price: usd(900) }] }
/** Too long for Google's ids. */
const longHandle = 'c'.repeat(51)
const screws = {
  title: 'Screws',
  variants: Array.from({ length: 2_048 }, (_, index) => ({
    id: `screw-${index}`,
    options: { Length: `${index % 256} mm`, Head: `Type ${index >> 8}` },
    price: usd(100 + index),
  })),
}

let shop: TestShop
beforeAll(async () => {
  shop = await openShop({ http: { publicUrl: site } })
  for (const [handle, json] of Object.entries({
    hat,
    cap,
    screws,
    [longHandle]: { ...cap, variants: hat.variants.map(({ options, price }) => ({ options, price })) },
  })) {
    const put = await fetchFrom(shop.app, `/api/admin/products/${handle}`, {
      method: 'PUT',
      headers: asAdmin,
      json,
    })
    if (put.status !== 200) throw new Error(put.text)
  }
})
afterAll(async () => await shop.close())

const get = async (path: string): Promise<string> =>
  (await fetchFrom(shop.app, path, { headers: { accept: 'text/html' } })).text
const findAll = (page: string, pattern: RegExp): string[] =>
  Array.from(page.matchAll(pattern), ([, found = '']) => found)
const readData = (page: string) =>
  JSON.parse(findAll(page, /ld\+json">([^]+?)<\/script>/g)[0] ?? '') as { hasVariant: object[] }

test.each([
  ['ochre', [1, 2]],
  ['teal', [2, 1]],
  ['plum', [3, 1, 2]],
])(
  'with the variant %s selected, its image comes first in the gallery and is the Open Graph image',
  async (variant, numbers) => {
    const page = await get(`/products/hat?variant=${variant}`)
    expect(findAll(page, /id="photo-\d+" href="([^"]+)"/g)).toEqual(numbers.map(photo))
    expect(findAll(page, /og:image" content="([^"]+)"/g)).toEqual(numbers.slice(0, 1).map(photo))
  },
)

test('the former price shows only if it is higher, and the SKU only if there is one', async () => {
  const read = async (path: string) => findAll(await get(path), /class="(?:former-price|sku)">([^<]+)/g)
  expect(await read('/products/hat')).toEqual(['$39.00', 'SKU: HAT 1'])
  expect(await read('/products/hat?variant=teal')).toEqual([])
  expect(await read('/products/hat?variant=plum')).toEqual([])
  expect(await read('/')).toEqual(['$39.00'])
})

test('a product’s SEO title and description replace its own in the page’s metadata', async () => {
  const read = async (path: string) =>
    findAll(await get(path), /(?:<title>|(?:og:title|description)" content=")([^"<]+)/g)
  const title = 'Wool hats &amp; caps'
  const description = 'For &lt;cold&gt; days.'
  expect(await read('/products/hat')).toEqual([title, description, title, description])
  expect(await read('/products/cap')).toEqual(['Cap · Souk', 'Light linen', 'Cap', 'Light linen'])
})

test('structured data has a ProductGroup whose variants have their own URL, image and offer', async () => {
  const data = readData(await get('/products/hat'))
  const url = `${site}/products/hat?variant=ochre`
  expect(data).toMatchObject({
    '@type': 'ProductGroup',
    productGroupID: 'hat',
    description: 'Warm wool',
    variesBy: ['https://schema.org/color', 'Fit'],
    hasVariant: [{}, { image: photo(2) }, { image: photo(3), gtin: '036000291452' }],
  })
  expect(data.hasVariant[0]).toEqual({
    '@type': 'Product',
    name: 'Hat – ochre / Wide',
    url,
    image: photo(1),
    sku: 'ochre',
    gtin: '4006381333931',
    color: 'ochre',
    additionalProperty: [{ '@type': 'PropertyValue', name: 'Fit', value: 'Wide' }],
    weight: { '@type': 'QuantitativeValue', value: 120, unitCode: 'GRM' },
    offers: {
      '@type': 'Offer',
      url,
      price: '29.00',
      priceCurrency: 'USD',
      availability: 'https://schema.org/InStock',
      priceSpecification: {
        '@type': 'UnitPriceSpecification',
        priceType: 'https://schema.org/StrikethroughPrice',
        price: '39.00',
        priceCurrency: 'USD',
      },
    },
  })
  expect(JSON.stringify(data.hasVariant[1])).not.toMatch(/gtin|weight|priceSpecification/)
})

test('the product feed and the page’s structured data use the same ids for variants and products', async () => {
  const feed = await get('/feeds/google.xml')
  const group = readData(await get('/products/hat'))
  const single = readData(await get('/products/cap'))
  for (const { sku } of [...group.hasVariant, single] as { sku?: string }[])
    expect(feed).toContain(`<g:id>${sku}</g:id>`)
  for (const handle of ['hat', longHandle]) {
    const [id] = findAll(await get(`/products/${handle}`), /"productGroupID":"([^"]+)"/g)
    expect(feed).toContain(`<g:item_group_id>${id}</g:item_group_id>`)
  }
})

test('the structured data of a product with one variant is a Product, and not a ProductGroup', async () => {
  const data = readData(await get('/products/cap'))
  expect(data).toMatchObject({ '@type': 'Product', name: 'Cap', offers: { url: `${site}/products/cap` } })
  expect(data).not.toHaveProperty('hasVariant')
})

test('for a product with 2,048 variants, an option with many values is a dropdown, and the page stays under 250 kB', async () => {
  const page = await get('/products/screws?variant=screw-2047')
  expect(findAll(page, /<option value="([^"]+)" selected/g)).toEqual(['255 mm'])
  expect(findAll(page, /type="(radio)"/g)).toHaveLength(8)
  const { hasVariant } = readData(page)
  expect(hasVariant.filter((variant) => 'url' in variant)).toHaveLength(2_048)
  expect(hasVariant.at(-1)).toMatchObject({ offers: { price: '21.47' } })
  expect(page.length).toBeLessThan(250_000)
})
