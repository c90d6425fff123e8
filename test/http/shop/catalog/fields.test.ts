/**
 * Follows every field of a product and a variant through the shop. A new field does not compile until it has
 * an example here, and these tests then name what the field still lacks. CONTRIBUTING.md has the recipe.
 */

import { describe, expect, test } from 'vitest'
import { listProductTexts } from '#features/languages/node/product-texts.ts'
import { productRules, variantRules, type FieldRules } from '#node/shop/catalog/fields.ts'
import type { ProductFields } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { configure, taxRate } from '#test/fixtures/checkout.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { oldestFeatureLevel } from '#util/feature-level.ts'
import { parseHandle, parseSku } from '#util/ids.ts'
import { isMoney } from '#util/money.ts'

const usd = (amount: number) => ({ amount, currency: 'USD', digits: 2 })

/**
 * For each field, a value that is not the field's default. Give each field a text of its own. `isGiftCard`
 * excludes other fields, so it has its tests in `test/features/gift-cards/`.
 */
const productExample: Required<Omit<ProductFields, 'variants' | 'isGiftCard'>> = {
  title: 'Green tea',
  description: '<p>From Uji</p>',
  vendor: 'Ippodo',
  category: 'Drinks',
  tags: ['organic'],
  images: [{ src: '/drawings/tea.svg', alt: 'A tin', focalPoint: { x: 10, y: 20 } }],
  status: 'archived',
  options: [{ name: 'Size', values: ['Large'] }],
  attributes: [{ name: 'Harvest', values: ['May, first flush', 'June'] }],
  seoTitle: 'Buy tea',
  seoDescription: 'Fresh every spring',
  metadata: { supplier: 'Kyoto Trading' },
}
const variantExample: Required<Omit<Variant, 'id' | 'priorPrice' | 'reducedAt'>> = {
  sku: parseSku('TEA-L'),
  options: { Size: 'Large' },
  title: 'Large tin',
  price: usd(900),
  compareAtPrice: usd(1_500),
  saleEndsAt: '2090-02-01T00:00:00.000Z',
  image: '/drawings/tea.svg',
  barcode: '4006381333931',
  weightGrams: 300,
  taxable: false,
  requiresShipping: false,
  taxClass: 'reduced',
  unitPriceMeasurement: { quantityValue: 250, quantityUnit: 'g', referenceValue: 1, referenceUnit: 'kg' },
  scheduledSale: { price: usd(700), startsAt: '2091-01-01T00:00:00.000Z', endsAt: null },
  cost: usd(450),
  metadata: { shelf: 'Aisle nine' },
  customsCode: '09021000',
  originCountry: 'JP',
  releaseDate: '2090-01-15',
  shippingClass: 'bulky',
}

/** Values by path, such as `title` or `variant.title`. */
type Values = { readonly [path: string]: unknown }

/** Returns the fields of a product and of its variant by their paths. */
function toPaths(product: object, variant: object): Values {
  const ofVariant = Object.entries(variant).map(([name, value]) => [`variant.${name}`, value as unknown])
  return { ...product, ...(Object.fromEntries(ofVariant) as Values) }
}

const examples = toPaths(productExample, variantExample)
const rules = toPaths(productRules, variantRules) as FieldRules
const paths = Object.keys(examples)
const privatePaths = paths.filter((path) => rules[path] === 'private')

/** Returns the fields that have examples, from a product in a response. */
function readValues(json: unknown): Values {
  const { variants, ...product } = json as { variants: [object] }
  const values = toPaths(product, variants[0])
  return Object.fromEntries(paths.map((path) => [path, values[path]]))
}

function omit(values: Values, omitted: readonly string[]): Values {
  return Object.fromEntries(Object.entries(values).filter(([path]) => !omitted.includes(path)))
}

/** Returns a change that gives one field its example. A variant's field is set on the variant `tin`. */
function toPatch(path: string): object {
  const name = path.replace('variant.', '')
  const field = { [name]: examples[path] }
  return name === path ? field : { variants: [{ id: 'tin', ...field }] }
}

async function read(app: TestNode, path = '/api/admin/products/tea'): Promise<Values> {
  return readValues((await fetchFrom(app, path, { headers: asAdmin })).json)
}

async function send(app: TestNode, method: string, json: object) {
  return await fetchFrom(app, '/api/admin/products/tea', { method, headers: asAdmin, json })
}

async function write(app: TestNode, method: string, json: object): Promise<void> {
  const { status, text } = await send(app, method, json)
  expect(status, text).toBeLessThan(300)
}

async function startEmptyShop(seed = 1): Promise<TestNode> {
  const { app } = await startShop({ seed })
  await configure(app.node, { taxRates: [taxRate('US', '10'), taxRate('US', '5', { taxClass: 'reduced' })] })
  const classes = [{ id: 'bulky', name: 'Bulky', routes: [] }]
  await app.node.shippingClasses.write({ classes, reservedMethods: [] }, 0)
  return app
}

/** Starts a shop whose only product has every example, apart from the `changes`. */
async function startFullShop(changes = {}): Promise<TestNode> {
  const app = await startEmptyShop()
  await write(app, 'PUT', { ...productExample, variants: [variantExample], ...changes })
  return app
}

describe('a change', () => {
  test('stores every field of a new product', async () => {
    expect(await read(await startFullShop())).toEqual(examples)
  })

  test('keeps every field that it does not name', async () => {
    const app = await startFullShop()
    await write(app, 'PATCH', { variants: [{ sku: variantExample.sku }] })
    await write(app, 'PATCH', {})
    expect(await read(app)).toEqual(examples)
  })

  test('that replaces the product keeps the customs data and the release date, which only null removes', async () => {
    const app = await startFullShop()
    const { customsCode, originCountry, releaseDate, ...older } = variantExample
    await write(app, 'PUT', { ...productExample, variants: [older] })
    expect(await read(app)).toEqual(examples)
    const removed = { customsCode: null, originCountry: null, releaseDate: null }
    await write(app, 'PATCH', { variants: [{ sku: older.sku, ...removed }] })
    const left = JSON.stringify(await read(app))
    for (const value of [customsCode, originCountry, releaseDate]) expect(left).not.toContain(value)
  })

  test('takes customs data as people write it, and refuses what is none', async () => {
    const app = await startFullShop()
    const set = (fields: object) => send(app, 'PATCH', { variants: [{ sku: variantExample.sku, ...fields }] })
    const { json } = await set({ customsCode: '6109.10 00', originCountry: 'pt' })
    expect(json['variants']).toMatchObject([{ customsCode: '61091000', originCountry: 'PT' }])
    // Seven digits are eight whose leading zero a spreadsheet has dropped.
    const wrong = [{ customsCode: '9021000' }, { originCountry: 'UK' }, { releaseDate: '2090-02-30' }]
    for (const fields of wrong) expect((await set(fields)).status).toBe(400)
  })

  test('sets any single field, and lists that field in the change history', async () => {
    const app = await startEmptyShop()
    await write(app, 'PUT', { title: 'Tea', variants: [{ id: 'tin', price: usd(1_500) }] })
    for (const path of paths) {
      await write(app, 'PATCH', toPatch(path))
      const { json } = await fetchFrom(app, '/api/admin/products/tea/history', { headers: asAdmin })
      // Turn a name such as `variants.TEA-L.metadata[shelf]` into `variant.metadata`.
      const listed = json['items']![0]!['fields']!.map(({ field }) =>
        (field as string).replace('variants.TEA-L.', 'variant.').replace(/\[.*/, ''),
      )
      expect(listed).toContain(path)
    }
    expect(await read(app)).toEqual(examples)
  })

  test.for(Object.entries(variantExample).flatMap(([name, value]) => (isMoney(value) ? name : [])))(
    'is refused if a variant’s %s has another currency or other decimal places',
    async (name) => {
      const app = await startFullShop()
      for (const wrong of [{ currency: 'EUR' }, { digits: 3 }]) {
        const variants = [{ sku: variantExample.sku, [name]: { ...usd(1_000), ...wrong } }]
        expect((await send(app, 'PATCH', { variants })).status).toBe(400)
      }
    },
  )
})

/** The fields that release 1.0.0 can store. Don't add a later field here. */
const previousFields = {
  product:
    'title description vendor category tags images status options seoTitle seoDescription metadata attributes ' +
    'isGiftCard',
  variant:
    'sku options title price compareAtPrice saleEndsAt image barcode weightGrams taxable requiresShipping ' +
    'taxClass unitPriceMeasurement scheduledSale metadata cost customsCode originCountry releaseDate',
}
const newerPaths = paths.filter((path) => {
  const fields = path.startsWith('variant.') ? previousFields.variant : previousFields.product
  return !fields.split(' ').includes(path.replace('variant.', ''))
})

test.for(newerPaths)('%s is refused while the cluster may have nodes that can’t store it', async (path) => {
  const app = await startEmptyShop()
  await write(app, 'PUT', { title: 'Tea', variants: [{ id: 'tin', price: usd(1_500) }] })
  const { shop } = app.host.stores
  shop.setClusterLevel({ ...shop.clusterLevel()!, level: oldestFeatureLevel })
  const { status, text } = await send(app, 'PATCH', toPatch(path))
  expect(status).toBe(409)
  expect(text).toContain('the upgrade is finalized')
})

/** Returns the product of an empty shop that has imported the export of a product with every example. */
async function exportAndImport(format: string, type: string): Promise<Values> {
  const [source, target] = await Promise.all([startFullShop(), startEmptyShop(2)])
  const { text: body } = await fetchFrom(source, `/api/admin/export?format=${format}`, { headers: asAdmin })
  await fetchFrom(target, '/api/admin/import', { body, type, headers: asAdmin })
  return await read(target)
}

describe('an export', () => {
  test('as JSON Lines has every field', async () => {
    expect(await exportAndImport('jsonl', 'application/jsonl')).toEqual(examples)
  })

  test('as CSV has every field', async () => {
    expect(await exportAndImport('csv', 'text/csv')).toEqual(examples)
  })
})

test('the admin’s form has an input for every field, and saves each input', async () => {
  const app = await startFullShop()
  const clerk = await AdminClient.at(app)
  const inputs = readFormFields((await clerk.get('/admin/products/tea')).text, 'product-edit')
  // Submit the inputs as a new product, so that no value can come from the stored product.
  const { status, text } = await clerk.post('/admin/new', { ...inputs, handle: 'typed' })
  expect(status, text).toBe(303)
  expect(await read(app, '/api/admin/products/typed')).toEqual(examples)
})

describe('a shopper', () => {
  const shown = { ...examples, status: 'active' }

  test('gets every field that is not private, alone and in a list', async () => {
    const app = await startFullShop({ status: 'active' })
    const expected = omit(shown, privatePaths)
    expect(privatePaths).toEqual(
      expect.arrayContaining(['metadata', 'variant.scheduledSale', 'variant.metadata']),
    )
    expect(readValues((await fetchFrom(app, '/api/products/tea')).json)).toEqual(expected)
    expect(readValues((await fetchFrom(app, '/api/products')).json['items']![0])).toEqual(expected)
  })

  test('gets a translation of exactly the texts that are declared as translatable', async () => {
    const app = await startFullShop({ status: 'active' })
    const declared: string[] = []
    const all: string[] = []
    const collect = (value: unknown, translation: unknown): void => {
      if (typeof value === 'string') {
        all.push(value)
        if (translation !== 'none') declared.push(value)
      } else if (Array.isArray(value)) for (const item of value) collect(item, translation)
      else
        for (const [name, member] of Object.entries(value ?? {}))
          collect(member, typeof translation === 'string' ? translation : (translation as Values)[name])
    }
    for (const [path, value] of Object.entries(omit(shown, privatePaths)))
      collect(value, (rules[path] as Values)['translation'])
    const offered = listProductTexts(app.node.catalog.product(parseHandle('tea'))!)
    expect(new Set(offered.map(({ source }) => source))).toEqual(new Set(declared))

    await setLanguages(app, { fr: true })
    await translate(app, 'fr', Object.fromEntries(all.map((text) => [text, `Fr ${text}`])))
    const { text } = await fetchFrom(app, '/api/products/tea?language=fr')
    expect(new Set(text.match(/(?<="Fr )[^"]*/g))).toEqual(new Set(declared))
  })
})
