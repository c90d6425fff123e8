/** Options and variants in the product form. */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { productChangeSchema, type Product } from '#node/shop/catalog/product.ts'
import { startShop } from '#test/fixtures/shop.ts'
import { cases } from '#test/harness/settings.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { parseHandle } from '#util/ids.ts'

type Fields = { readonly [name: string]: string }

const path = '/admin/products/tee'
const usd = (amount: number) => ({ amount, currency: 'USD' })
const variant = (Color: string, Size: string, more = {}) => ({
  options: { Color, Size },
  price: usd(1_000),
  ...more,
})
const images = ['a', 'b'].map((name) => ({ src: `https://old.example/${name}.jpg`, alt: '' }))
/** Blue exists only in S. */
const tee = {
  title: 'Tee',
  images,
  variants: [
    variant('orange-1', 'S', { sku: 'TEE', image: 'https://old.example/own.jpg' }),
    variant('orange-1', 'M', { sku: 'TEE', image: images[1]?.src }),
    variant('Blue', 'S', { price: usd(1_200) }),
  ],
}

async function setUp(initial: object = tee) {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const { catalog } = app.node
  const read = (handle = 'tee') => catalog.product(parseHandle(handle)) as Product
  const put = async (fields: object) => {
    const change = productChangeSchema.parse({ op: 'replace', handle: 'tee', fields })
    expect((await catalog.change([change], 'test')).outcomes[0]?.reason).toBeUndefined()
    return read()
  }
  const toPage = ({ status, text }: { status: number; text: string }, action: string) => {
    const fields = readFormFields(text, 'product-edit')
    const submit = async (edits: Fields = {}, unchecked: string[] = []) => {
      const sent = Object.entries({ ...fields, ...edits }).filter(([name]) => !unchecked.includes(name))
      return toPage(await clerk.post(action, Object.fromEntries(sent)), action)
    }
    return { status, text, fields, submit }
  }
  const open = async (url = path) => toPage(await clerk.get(url), url.split('?')[0] ?? '')
  const list = () => read().variants.map(({ id, title }) => [id, title])
  const before = await put(initial)
  return { catalog, clerk, read, put, open, list, before, ids: before.variants.map(({ id }) => id) }
}

const awkward = fc.oneof(
  fc.constantFrom(
    'S',
    ' padded ',
    'a, b',
    'a | b',
    'two\nlines',
    'cr\r\nlf',
    '"<&amp;>\'',
    '7',
    'constructor',
    '靴',
  ),
  fc.string({ minLength: 1, maxLength: 6 }),
)
const optional = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: null })
const anyProduct = fc
  .uniqueArray(
    fc.record({
      name: awkward,
      values: fc.uniqueArray(fc.oneof(awkward, fc.constant('')), { maxLength: 4 }),
    }),
    { selector: ({ name }) => name, maxLength: 4 },
  )
  .chain((options) => {
    const values = options.map(({ name, values: own }) =>
      fc.constantFrom([], ...own.map((value) => [[name, value]])),
    )
    const anyVariant = fc.record(
      {
        options: fc.tuple(...values).map((pairs) => Object.fromEntries(pairs.flat()) as object),
        price: fc.nat(99_999).map(usd),
        title: fc.oneof(awkward, fc.constant('')),
        sku: optional(fc.constantFrom('A', "'007", 'a b')),
        compareAtPrice: optional(fc.nat(99_999).map(usd)),
        image: optional(awkward),
        barcode: optional(awkward),
        weightGrams: optional(fc.nat(500)),
        taxable: fc.boolean(),
        requiresShipping: fc.boolean(),
      },
      { requiredKeys: ['options', 'price'] },
    )
    const rich =
      '<figure><img src="//x.example/a.jpg"></figure>\r\n<table style="x"><tr><td>S &amp; M</td></tr></table>'
    return fc.record({
      title: fc.constantFrom('Tee', 'Two\nlines'),
      description: fc.oneof(awkward, fc.constantFrom(rich, '\nplain **text**\n', '</textarea>')),
      vendor: awkward,
      tags: fc.uniqueArray(fc.constantFrom('a', 'b, c')),
      images: fc.array(fc.record({ src: awkward, alt: awkward }), { maxLength: 3 }),
      seoTitle: awkward,
      seoDescription: awkward,
      options: fc.constant(options),
      variants: fc.array(anyVariant, { minLength: 1, maxLength: 6 }),
    })
  })

test('a variant without an image shows the product’s first image', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const fields = { op: 'replace', handle: 'tee', fields: tee }
  await app.node.catalog.change([productChangeSchema.parse(fields)], 'test')
  const { text } = await clerk.get(path)
  const shown = Array.from(
    text.matchAll(/class="variant-name inline">\s*<img\s+src="([^"]+)"/g),
    ([, src]) => src,
  )
  expect(shown).toEqual(['own', 'b', 'a'].map((name) => `https://old.example/${name}.jpg`))
})

test('saving an unedited product form changes nothing, even after pressing "Update variants"', async () => {
  const { put, open, read } = await setUp()
  await fc.assert(
    fc.property(anyProduct, fc.boolean(), async (fields, hasStep) => {
      const before = await put(fields)
      const page = hasStep ? await (await open()).submit({ step: 'update' }) : await open()
      expect((await page.submit()).status).toBe(303)
      expect(read()).toEqual(before)
    }),
    { numRuns: cases(60, 15) },
  )
})

test.each([
  ['position.2', '0'],
  ['position.2', '-1'],
  ['picture.0.place', '1.5'],
  ['attribute.0.position', 'last'],
])('the unreadable %s "%s" is named, and nothing is saved', async (name, typed) => {
  const { open, read } = await setUp()
  const page = await (await open()).submit({ title: 'Shirt', [name]: typed })
  expect(page.text).toContain(`“${typed}” is not a position.`)
  expect(read().title).toBe('Tee')
})

test('variants keep their ids when options or values are renamed or moved, and when their SKU or position changes', async () => {
  const { open, read, list, ids } = await setUp()
  const renamed = { 'option.0': 'Colour', 'choice.0.0': 'Orange', 'choice.1.0': 'M', 'choice.1.1': 'S' }
  const moved = await (await open()).submit({ ...renamed, 'sku.0': '', 'position.2': '1', step: 'up.1' })
  expect((await (await moved.submit({ step: 'up.1.1' })).submit()).status).toBe(303)
  expect(list()).toEqual([
    [ids[2], 'M / Blue'],
    [ids[0], 'M / Orange'],
    [ids[1], 'S / Orange'],
  ])
  expect(read().options).toEqual([
    { name: 'Size', values: ['M', 'S'] },
    { name: 'Colour', values: ['Blue', 'Orange'] },
  ])
  expect(read().variants.map(({ sku }) => sku)).toEqual([null, null, 'TEE'])
})

test('a new option value is combined only with existing combinations, and the new variants are shown before they are saved', async () => {
  const { open, read, list, ids, before } = await setUp()
  const review = await (await open()).submit({ 'values.1': 'L', 'option.2': 'Fit', 'values.2': 'Slim' })
  expect(review.text).toContain('2 variants added')
  expect(read()).toEqual(before)
  await review.submit()
  expect(list()).toEqual([
    [ids[0], 'orange-1 / S / Slim'],
    [ids[1], 'orange-1 / M / Slim'],
    [expect.any(String), 'orange-1 / L / Slim'],
    [ids[2], 'Blue / S / Slim'],
    [expect.any(String), 'Blue / L / Slim'],
  ])
  await (await (await open()).submit({ step: 'fill' })).submit()
  expect(read().variants.slice(5)).toMatchObject([{ title: 'Blue / M / Slim', sku: null, price: usd(1_200) }])
})

test.each([
  [{ step: 'remove.1.1' }, ['orange-1 / S', 'Blue / S']],
  [{ 'choice.1.1': '' }, ['orange-1 / S', 'Blue / S']],
  [{ step: 'remove.1' }, ['orange-1', 'Blue']],
])(
  'removing an option or value with %j removes its variants only after staff review and save again',
  async (edits, [first, second]) => {
    const { open, list, ids } = await setUp()
    const review = await (await open()).submit(edits)
    expect(review.text).toContain('1 variant removed')
    await review.submit()
    expect(list()).toEqual([
      [ids[0], first],
      [ids[2], second],
    ])
  },
)

test('an edit that would give two variants the same option values is rejected with an error at that field', async () => {
  const { open, read } = await setUp()
  const page = await open()
  for (const [name, value, id] of [
    ['choice.0.0', 'Blue', 'choice-0-0'],
    ['option.1', 'Color', 'option-1'],
    ['value.0.1', 'M', 'value-0-0'],
  ] as const) {
    const { status, text, fields } = await page.submit({ [name]: value })
    expect(status).toBe(400)
    expect(text).toContain(`id="error-${id}"`)
    expect(fields[name]).toEqual(value)
  }
  const blank = await (await page.submit({ step: 'add' })).submit()
  expect(blank.text).toContain('id="error-value-3-0"')
  await blank.submit({ 'value.3.0': 'Green', 'value.3.1': 'M' })
  expect(read().options[0]?.values).toEqual(['orange-1', 'Blue', 'Green'])
})

test('every variant attribute can be edited, and its changes are labeled in the change history and in a conflict', async () => {
  const { open, read } = await setUp()
  const page = await open()
  expect(page.text).toContain('Used by 2 variants')
  const edits = { 'compareAtPrice.2': '15', 'image.2': '0', 'barcode.2': '0012', 'weightGrams.2': '1250' }
  await page.submit({ ...edits, seoTitle: 'Tees', 'picture.0.place': '2', 'picture.1.remove': 'yes' }, [
    'taxable.2',
  ])
  expect(read()).toMatchObject({
    seoTitle: 'Tees',
    variants: [
      { image: 'https://old.example/own.jpg', taxable: true },
      { image: null },
      {
        compareAtPrice: usd(1_500),
        image: images[0]?.src,
        barcode: '0012',
        weightGrams: 1_250,
        taxable: false,
      },
    ],
  })
  const { text } = await open()
  expect(text).toContain('<strong>Weight of Blue / S</strong>: (none) → 1,250 g')
  expect(text).toContain('<strong>Taxable of Blue / S</strong>: yes → no')
  const conflict = await page.submit({ 'compareAtPrice.2': '20' })
  expect(conflict.text).toContain('<td>Compare-at price of Blue / S</td><td>$15.00</td><td>$20.00</td>')
  await conflict.submit()
  expect(read().variants[2]).toMatchObject({ compareAtPrice: usd(2_000), barcode: null })
})

test('a duplicated product has the same variants as the original, with new ids and no SKUs', async () => {
  const { open, read, before, ids } = await setUp()
  await (await open('/admin/new?from=tee')).submit()
  const copy = read('copy-of-tee')
  expect(copy).toMatchObject({ status: 'draft', images, options: before.options })
  expect(copy.variants).toEqual(
    before.variants.map((one) => ({ ...one, sku: null, id: expect.not.toBeOneOf(ids) })),
  )
  expect(read()).toEqual(before)
})

test('during a sale the regular price is the compare-at price, and ending the sale restores it', async () => {
  const { clerk, catalog, read, before } = await setUp()
  const change = async (action: string, value = '') =>
    await clerk.post('/admin/bulk', { action, value, version: String(catalog.version()) })
  await change('sale-start', '10')
  await change('sale-start', '25')
  expect(read().variants[0]).toMatchObject({ price: usd(750), compareAtPrice: usd(1_000) })
  expect((await clerk.get('/admin/products')).text).toContain('On sale')
  await change('sale-end')
  expect(read().variants).toEqual(before.variants)
})

test.each([
  [
    'three options',
    (index: number) => ({ A: `a${index >> 7}`, B: `b${(index >> 3) & 15}`, C: `c${index & 7}` }),
  ],
  ['one option', (index: number) => ({ A: `a${index}` })],
])(
  'a product with 2,048 variants and %s can be edited page by page, in a form of bounded size',
  async (_name, toOptions) => {
    const variants = Array.from({ length: 2_048 }, (_, index) => ({
      options: toOptions(index),
      price: usd(100),
      sku: `SKU-${index}`,
      image: `https://old.example/${'x'.repeat(100)}/${index}.jpg`,
    }))
    const { open, read, before } = await setUp({ title: 'Tee', images, variants })
    const first = await open()
    const second = await first.submit({ 'price.0': 'free', 'option.0': 'Z', step: 'page.2' })
    const found = await second.submit({ 'barcode.50': '50', 'remove.51': 'yes', filter: 'sku-2047' })
    const refused = await (await found.submit({ 'all.price': '7' })).submit()
    expect(refused.status).toBe(400)
    expect(refused.fields['price.0']).toBe('free')
    for (const { text, fields } of [first, second, found, refused]) {
      expect(text.length).toBeLessThan(600_000)
      // The inputs of focal points and attributes don't depend on the number of variants.
      expect(Object.keys(fields).filter((name) => !/\.point\.|^attribute\./.test(name)).length).toBeLessThan(
        1_000,
      )
    }
    expect((await refused.submit({ 'price.0': '3' })).status).toBe(303)
    const edits: { [index: number]: object } = {
      0: { price: usd(300) },
      50: { barcode: '50' },
      2_047: { price: usd(700) },
    }
    const expected = before.variants.map(({ options: { A, ...others }, ...rest }, index) => ({
      ...rest,
      options: { Z: A, ...others },
      ...edits[index],
    }))
    expect(read().variants).toEqual(expected.toSpliced(51, 1))
  },
)
