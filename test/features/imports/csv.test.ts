import { describe, expect, test } from 'vitest'
import { importBatchProductsMax } from '#features/imports/batches.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { asAdmin, fetchFrom, startShop, stock, type TestNode } from '#test/fixtures/shop.ts'

async function shop(currency = 'USD') {
  const made = await startShop({ nodeConfig: { currency } })
  const { app } = made
  const load = async (
    body: string,
    query = '',
    headers: { [name: string]: string } = {},
    type = 'text/csv',
  ) => await fetchFrom(app, `/api/admin/import${query}`, { body, type, headers: { ...asAdmin, ...headers } })
  const product = async (handle: string) =>
    (await fetchFrom(app, `/api/admin/products/${handle}`, { headers: asAdmin })).json
  return { ...made, app, load, product }
}

const allProducts = ({ node }: TestNode): Product[] => [...node.catalog.allProducts()]

const head =
  'Handle,Title,Body (HTML),Vendor,Type,Tags,Published,Option1 Name,Option1 Value,' +
  'Option2 Name,Option2 Value,Variant SKU,Variant Price,Image Src,Image Alt Text,Status'

describe('prices', () => {
  test('are formatted with the currency’s number of decimal places', () => {
    expect(formatPrice(5, 2)).toBe('0.05')
    expect(formatPrice(12_999, 2)).toBe('129.99')
    expect(formatPrice(1_500, 0)).toBe('1500')
    expect(formatPrice(1, 3)).toBe('0.001')
  })

  test('have their minus sign in front, however small they are', () => {
    expect(formatPrice(-2, 2)).toBe('-0.02')
    expect(formatPrice(-50, 2)).toBe('-0.50')
    expect(formatPrice(-12_999, 2)).toBe('-129.99')
    expect(formatPrice(-25, 3)).toBe('-0.025')
    expect(formatPrice(-1_500, 0)).toBe('-1500')
    expect(formatPrice(-0, 2)).toBe('0.00')
  })
})

describe('importing CSV', () => {
  test('further rows with the same handle become variants and images of that product', async () => {
    const { load, product } = await shop()
    const file = [
      head,
      'shirt,Shirt,"<p>a, ""b""</p>\r\nsecond",Loom,textiles,"linen, summer ,linen",TRUE,' +
        'Size,S,Colour,Red,SH-S,49.00,https://x.example/1.jpg,One,active',
      'shirt,,,,,,,,M,,Red,SH-M,52,two.jpg,,',
      'shirt,,,,,,,,,,,,,https://x.example/3.jpg,Three,',
      '',
      'lamp,Lamp,,,,,FALSE,Title,Default Title,,,,129.99,,,',
    ].join('\r\n')
    const { json } = await load(`\uFEFF${file}\r\n`)
    const warnings = [expect.objectContaining({ code: 'unsupported', count: 1 })]
    expect(json).toEqual({ created: 2, updated: 0, unchanged: 0, rejected: [], warnings, catalogVersion: 1 })
    expect(await product('shirt')).toMatchObject({
      title: 'Shirt',
      description: '<p>a, "b"</p>\r\nsecond',
      vendor: 'Loom',
      category: 'textiles',
      tags: ['linen', 'summer'],
      status: 'active',
      options: [
        { name: 'Size', values: ['S', 'M'] },
        { name: 'Colour', values: ['Red'] },
      ],
      variants: [
        {
          sku: 'SH-S',
          title: 'S / Red',
          options: { Size: 'S', Colour: 'Red' },
          price: { amount: 4_900, currency: 'USD' },
        },
        { sku: 'SH-M', title: 'M / Red', price: { amount: 5_200 } },
      ],
      images: [
        { src: 'https://x.example/1.jpg', alt: 'One' },
        { src: 'two.jpg', alt: '' },
        { src: 'https://x.example/3.jpg', alt: 'Three' },
      ],
    })
    expect(await product('lamp')).toMatchObject({
      status: 'draft',
      options: [],
      variants: [{ sku: null, title: 'Default Title', options: {} }],
    })
  })

  test('fields without a column in the file, and products that are not in the file, are left unchanged', async () => {
    const { load, product, app } = await shop()
    await stock(app)
    const before = await product('shirt')
    expect((await load('Handle,Vendor\nshirt,New Vendor\n')).json).toMatchObject({ updated: 1 })
    expect(await product('shirt')).toMatchObject({
      options: before['options'],
      variants: before['variants'],
      vendor: 'New Vendor',
    })
    const prices = 'Handle,Variant SKU,Variant Price\nshirt,SHIRT-S,1.00\nshirt,SHIRT-M,2.00\n'
    expect((await load(prices)).json).toMatchObject({ updated: 1, catalogVersion: 5 })
    expect(await product('shirt')).toMatchObject({
      options: before['options'],
      variants: [{ title: 'S', options: { Size: 'S' }, price: { amount: 100 } }, {}],
    })
    expect((await load(prices)).json).toMatchObject({ updated: 0, unchanged: 1, catalogVersion: 5 })
    expect((await product('lamp'))['title']).toBe('Brass Lamp')
    expect((await load('Handle,Title\nfresh,Fresh\n')).json['rejected']).toMatchObject([{ line: 2 }])
  })

  test('Status=archived makes a product archived, and otherwise Published=FALSE or Status=draft makes it a draft', async () => {
    const { load, product } = await shop()
    const rows = [
      'a,A,1,TRUE,archived',
      'b,B,1,FALSE,active',
      'c,C,1,TRUE,draft',
      'd,D,1,true,ACTIVE',
      'e,E,1,,',
      'f,F,1,FALSE,archived',
    ]
    await load(`Handle,Title,Variant Price,Published,Status\n${rows.join('\n')}`)
    const statuses = await Promise.all(
      'a b c d e f'.split(' ').map(async (handle) => (await product(handle))['status']),
    )
    expect(statuses).toEqual(['archived', 'draft', 'draft', 'active', 'active', 'archived'])
  })

  test('a product with an invalid line is left unchanged, and the error has that line’s number in the file', async () => {
    const { load, product, app } = await shop()
    await stock(app)
    const file = [
      head,
      'shirt,Changed,"two',
      'lines",,,,TRUE,Size,S,,,SHIRT-S,49.00,,,active',
      'shirt,,,,,,,,M,,,SHIRT-M,free,,,',
      '',
      'good,Good,,,,,TRUE,,,,,GOOD,1.00,,,active',
      'short,Short',
      ',No Handle,,,,,TRUE,,,,,X,1.00,,,active',
      'a b,Bad Handle,,,,,TRUE,,,,,Y,1.00,,,active',
      'price,No Price,,,,,TRUE,,,,,Z,,,,active',
      'state,Bad Status,,,,,TRUE,,,,,W,1.00,,,sold',
      'untitled,,,,,,TRUE,,,,,V,1.00,,,active',
    ].join('\n')
    const { json } = await load(file)
    expect(json).toMatchObject({ created: 1, updated: 0, unchanged: 0 })
    expect(json['rejected']?.map((entry) => entry['line'])).toEqual([4, 7, 8, 9, 10, 11, 12])
    expect(json['rejected']?.[0]?.['reason']).toContain('free')
    expect((await product('shirt'))['title']).toBe('Linen Shirt')
  })

  test('a SKU may repeat within and across products', async () => {
    const { load, app } = await shop()
    await stock(app)
    const file =
      'Handle,Title,Variant SKU,Variant Price\n' +
      'a,A,ONE,1\nb,B,ONE,1\nc,C,LAMP,1\nd,D,TWO,1\nd,,TWO,2\na,,THREE,1\n'
    const { json } = await load(file)
    expect(json).toMatchObject({ created: 4, rejected: [] })
  })

  test('dryRun changes nothing', async () => {
    const { load, app } = await shop()
    const file = 'Handle,Title,Variant Price\na,A,1\nb,,1\n'
    const { catalog } = app.node
    const waitForVersion = catalog.waitForVersion.bind(catalog)
    catalog.waitForVersion = (version) => {
      expect(version, 'nobody waits for the version that a dry run would make').toBe(0)
      return waitForVersion(version)
    }
    expect((await load(file, '?dryRun=true')).json).toMatchObject({
      created: 1,
      updated: 0,
      unchanged: 0,
      rejected: [{ line: 3, reason: 'the title is empty' }],
    })
    expect(allProducts(app)).toEqual([])
    expect(app.node.catalog.version()).toBe(0)
    expect((await load(file, '?dryRun=maybe')).status).toBe(400)
  })

  test.each([
    ['no Handle column', 'Title,Vendor\na,b\n'],
    ['nothing', ''],
    ['an open quote', 'Handle,Title\na,"b\n'],
    ['a quote in the middle', 'Handle,Title\nx"y,b\n'],
    ['a column twice', 'Handle,Title,Title\na,b,c\n'],
  ])('rejects a file with %s', async (_name, file) => {
    const { load, app } = await shop()
    const { status, json } = await load(file)
    expect(status).toBe(400)
    expect(json['type']).toBe('/problems/invalid-request')
    expect(app.node.catalog.version()).toBe(0)
  })

  test('rejects other media types and invalid UTF-8', async () => {
    const { load, app } = await shop()
    expect((await load('x', '', {}, 'text/plain')).status).toBe(415)
    const body = new Uint8Array([...Buffer.from('Handle,Title\né,é '), 0xff])
    expect(
      (await fetchFrom(app, '/api/admin/import', { body, type: 'text/csv', headers: asAdmin })).status,
    ).toBe(400)
    expect((await fetchFrom(app, '/api/admin/import', { body: 'Handle\n', type: 'text/csv' })).status).toBe(
      401,
    )
  })

  test('a price with more decimal places than the currency has is rejected', async () => {
    const { load, product } = await shop('JPY')
    const { json } = await load('Handle,Title,Variant Price\na,A,1500.00\nb,B,15.50\n')
    expect(json['rejected']).toMatchObject([{ line: 3 }])
    expect(await product('a')).toMatchObject({ variants: [{ price: { amount: 1_500, currency: 'JPY' } }] })
  })

  test('large files are split into batches, and a retry with the same idempotency key resumes', async () => {
    const { load, app } = await shop()
    const catalogVersion = Math.ceil(1_200 / importBatchProductsMax)
    const rows = Array.from({ length: 1_200 }, (_, index) => `p${index},Product ${index},1.00`)
    const file = `Handle,Title,Variant Price\n${rows.join('\n')}\n`
    expect((await load(file, '', { 'idempotency-key': 'k' })).json).toMatchObject({
      created: 1_200,
      catalogVersion,
    })
    expect((await load(file, '', { 'idempotency-key': 'k' })).json).toMatchObject({
      created: 1_200,
      catalogVersion,
    })
    expect((await load(file)).json).toMatchObject({ created: 0, unchanged: 1_200, catalogVersion })
    expect(allProducts(app)).toHaveLength(1_200)
  })
})

describe('JSON Lines', () => {
  test('each line updates or creates one product, absent fields are left unchanged, and invalid lines are reported', async () => {
    const { load, product, app } = await shop()
    await stock(app)
    const lines = [
      JSON.stringify({ handle: 'lamp', title: 'Renamed' }),
      '',
      JSON.stringify({
        handle: 'new',
        title: 'New',
        variants: [{ sku: 'NEW', price: { amount: 5, currency: 'USD' } }],
      }),
      'not json',
      JSON.stringify({ title: 'No Handle' }),
      JSON.stringify({ handle: 'new', title: 'Again' }),
    ]
    const { json } = await load(lines.join('\n'), '', {}, 'application/jsonl')
    expect(json).toMatchObject({ created: 1, updated: 1, rejected: [{ line: 4 }, { line: 5 }, { line: 6 }] })
    expect(await product('lamp')).toMatchObject({
      title: 'Renamed',
      category: 'lamps',
      variants: [{ sku: 'LAMP' }],
    })
  })
})

describe('exporting', () => {
  test('CSV and JSON Lines round-trip unchanged', async () => {
    const { load, app } = await shop()
    await stock(app)
    const get = async (format: string) =>
      await fetchFrom(app, `/api/admin/export?format=${format}`, { headers: asAdmin })
    const csv = await get('csv')
    expect(csv.headers.get('content-type')).toBe('text/csv; charset=utf-8')
    expect(csv.text.split('\n')[0]).toContain(
      'Handle,Title,Body (HTML),Vendor,Type,Tags,Published,Option1 Name',
    )
    expect((await load(csv.text)).json).toMatchObject({ unchanged: 3, created: 0, updated: 0, rejected: [] })
    const jsonl = await get('jsonl')
    expect(jsonl.text.trim().split('\n')).toHaveLength(3)
    expect((await load(jsonl.text, '', {}, 'application/jsonl')).json).toMatchObject({ unchanged: 3 })
    expect((await get('xml')).status).toBe(400)
    expect((await fetchFrom(app, '/api/admin/export')).status).toBe(401)
  })
})
