/** Variant ids: how a change finds its variants, and what is stored for them. */

import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import { applyVersion } from '#node/shop/catalog/apply-broadcast.ts'
import { catalogVersionSizeBytesMax } from '#node/shop/catalog/apply.ts'
import {
  catalogVersionSchema,
  type CatalogChangeResult,
  type ProductChange,
} from '#node/shop/catalog/product.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import { variantsMax, type Variant, type VariantPatch } from '#node/shop/catalog/variant.ts'
import { findReferences } from '#node/shop/images/references.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { inEnglish } from '#test/fixtures/messages.ts'
import {
  copySnapshot,
  createStateMachine,
  handle,
  intentLine,
  memoryStores,
  merge,
  remove,
  replace,
  sku,
  variant,
  variantId,
  type TestOutcome,
  type TestStateMachine,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { computeOrdersDigest } from '#test/node/shop/orders/digest.ts'
import type { VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })

/** Builds a variant without an id. An empty `code` is no SKU, and an empty `size` is no options. */
function sized(code: string, size: string, amount = 100): VariantPatch {
  return {
    sku: code === '' ? null : sku(code),
    options: size === '' ? {} : { Size: size },
    price: usd(amount),
  }
}

function withIds(patches: readonly VariantPatch[]): Variant[] {
  return patches.map((patch, index) => ({ ...variant(`id${index}`), ...patch }) as Variant)
}

const clog = (...variants: VariantPatch[]): ProductChange => merge('clog', { title: 'Clog', variants })
const keeping = (...variants: VariantPatch[]) =>
  ({ ...clog(...variants), keepsOtherVariants: true }) as ProductChange
const read = ({ shop }: TestStateMachine): Variant[] => shop.products.get(handle('clog'))?.variants ?? []
const readIds = (shop: TestStateMachine): VariantId[] => read(shop).map(({ id }) => id)

function toOutcome({ result }: TestOutcome): unknown {
  return result.ok ? (result.value as CatalogChangeResult).outcomes[0] : result
}

describe('matching the variants of a change to existing variants', () => {
  const parse = (text: string) => text.split(' ').map((one) => sized(...(one.split('/') as [string, string])))
  test.each([
    ['a repeated SKU by options', 'A/S A/M', 'A/M A/L A/S', 'id1 new id0'],
    ['no SKU by options', '/S /M', '/M /S', 'id1 id0'],
    ['a changed SKU by options', 'A/S B/M', 'C/S B/M', 'id0 id1'],
    ['renumbered SKUs by options', '1/S 2/M', '1/XS 2/S 3/M', 'new id0 id1'],
    ['a renamed option value by SKU', 'A/Grey B/Red', 'A/Gray B/Red', 'id0 id1'],
    ['no other size by a repeated SKU', 'A/S A/M', 'A/L', 'new'],
    ['the only variant with another SKU', 'A/', 'B/', 'id0'],
    ['a SKU before the lack of options', 'A/ B/M', 'B/', 'id1'],
    ['equal variants in their order', 'A/ A/', 'A/ A/ A/', 'id0 id1 new'],
  ])('matches %s', (_name, before, after, expected) => {
    const variants = withIds(parse(before))
    const matches = matchVariants(parse(after), variants)
    expect(matches.map((match) => match?.id ?? 'new').join(' ')).toBe(expected)
  })

  const patches = fc.array(
    fc
      .tuple(fc.constantFrom('', 'A', 'B', 'C'), fc.constantFrom('', 'S', 'M', 'L'))
      .map((pair) => sized(...pair)),
    { maxLength: 6 },
  )
  const getSize = ({ options }: VariantPatch): string | undefined => options?.['Size']

  test('for any two lists, no variant is matched twice, a unique size keeps its variant, and an unchanged list matches itself', async () => {
    const property = fc.property(patches, patches, (before, after) => {
      const variants = withIds(before)
      expect(matchVariants(before, variants)).toEqual(variants)
      const matches = matchVariants(after, variants)
      const found = matches.filter((match) => match !== undefined)
      expect(new Set(found).size).toBe(found.length)
      for (const [index, patch] of after.entries()) {
        const match = matches[index]
        const size = getSize(patch)
        const isSameSku = patch.sku !== null && match?.sku === patch.sku
        expect(match === undefined || getSize(match) === size || isSameSku).toBe(true)
        const same = variants.filter((one) => getSize(one) === size)
        const isUnique = same.length === 1 && after.filter((one) => getSize(one) === size).length === 1
        expect(size === undefined || !isUnique || match === same[0]).toBe(true)
      }
    })
    await fc.assert(property, { numRuns: cases(300) })
  })

  test('a variant id takes precedence over SKU and options, and an unknown id creates a new variant', () => {
    const variants = withIds([sized('A', 'S'), sized('B', 'M')])
    const after = [
      sized('B', 'M'),
      { ...sized('A', 'S'), id: variantId('id1') },
      { ...sized('A', 'S'), id: variantId('x') },
    ]
    expect(matchVariants(after, variants)).toEqual([undefined, variants[1], undefined])
  })

  test('serializes the options of each variant once, although every rule is tried', () => {
    const variants = withIds([sized('A', 'S'), sized('B', 'M')])
    using serialize = vi.spyOn(JSON, 'stringify')
    matchVariants([sized('C', 'L'), sized('D', 'XL')], variants)
    const texts = serialize.mock.results.map(({ value }) => String(value))
    expect(texts.filter((text) => text.includes('Size'))).toHaveLength(4)
  })
})

describe('a rename that deletes a variant and adds another', () => {
  function start() {
    const machine = createStateMachine()
    machine.change(clog(sized('A', 'S'), sized('B', 'M'), sized('C', 'L')))
    const fields = { variants: [sized('A', 'S'), sized('B', 'M'), sized('D', 'XL')] }
    const rename = () =>
      machine.change({ op: 'merge', handle: handle('shoe'), previousHandle: handle('clog'), fields })
    return { shop: machine.shop, ids: readIds(machine), rename }
  }

  test('moves the other variants to the new handle', () => {
    const { shop, ids, rename } = start()
    rename()
    expect(ids.map((id) => shop.variants.findOwner(id))).toEqual(['shoe', 'shoe', null])
  })

  test('reads the product once, and looks up the owner of none of its earlier variants', () => {
    const { shop, ids, rename } = start()
    using reads = vi.spyOn(shop.products, 'text')
    using lookups = vi.spyOn(shop.variants, 'findOwner')
    rename()
    expect(reads.mock.calls.filter(([name]) => name === 'clog')).toHaveLength(1)
    expect(lookups.mock.calls.filter(([id]) => ids.includes(id))).toEqual([])
  })
})

test('a new price of one variant writes only that variant’s row', () => {
  const machine = createStateMachine()
  machine.change(clog(sized('A', 'S'), sized('B', 'M')))
  using run = vi.spyOn(machine.shop['connection'], 'run')
  machine.change(clog(sized('A', 'S'), sized('B', 'M', 200)))
  const ids = readIds(machine)
  expect(run.mock.calls.filter(([sql]) => /(INTO|FROM) variants/.test(sql)).map(([, id]) => id)).toEqual([
    ids[1],
  ])
  expect(ids.map((id) => machine.shop.variants.get(id)?.price)).toEqual([100, 200])
})

describe('variant ids', () => {
  test('stay the same through a merge, a replacement and a change of SKU, and are never reused after a deletion', () => {
    const shop = createStateMachine()
    shop.change(clog(sized('A', 'S'), sized('A', 'M'), sized('', 'L')))
    const ids = readIds(shop)
    expect(new Set(ids).size).toBe(3)
    shop.change(clog(sized('', 'L', 5), sized('B', 'M'), sized('A', 'S')))
    expect(readIds(shop)).toEqual(ids.toReversed())
    const fields = { title: 'Clog', variants: [sized('C', 'S')] }
    expect(toOutcome(shop.change({ op: 'replace', handle: handle('clog'), fields }))).toMatchObject({
      variantsDeleted: 2,
    })
    expect(readIds(shop)).toEqual([ids[0]])
    shop.change(remove('clog'), clog(sized('C', 'S')))
    expect(ids).not.toContain(readIds(shop)[0])
  })

  test('differ between shops, so that one shop can import the export of another', () => {
    const one = createStateMachine()
    const other = createStateMachine()
    other.extraTimeMs = 1
    for (const shop of [one, other]) shop.change(clog(sized('A', 'S')))
    expect(
      toOutcome(
        other.change(replace('copy', { variants: read(one), options: [{ name: 'Size', values: ['S'] }] })),
      ),
    ).toMatchObject({ outcome: 'created' })
  })

  test('the change history identifies a variant by its SKU or option values instead of its id', () => {
    const shop = createStateMachine()
    const list = (amount: number) =>
      clog(sized('A', 'S', amount), sized('A', 'M'), sized('', 'L', amount), sized('B', 'XL', amount))
    shop.change(list(1))
    shop.change(list(2))
    const fields = shop.shop.history.page({ limit: 1 }).items[0]?.fields.map(({ field }) => field)
    expect(fields).toEqual(['variants.A (S).price', 'variants.L.price', 'variants.B.price'])
  })
})

describe('a change that lists only some of a product’s variants', () => {
  function createClog(): TestStateMachine {
    const shop = createStateMachine()
    shop.change(clog({ ...sized('S', 'S', 10), barcode: '1' }, { ...sized('M', 'M', 14), barcode: '2' }))
    return shop
  }

  test('keeps the other variants in their positions if keepsOtherVariants is set', () => {
    const shop = createClog()
    const [small, medium] = read(shop)
    const outcome = shop.change(keeping(sized('L', 'L', 19), { sku: sku('M'), price: usd(15) }))
    expect(toOutcome(outcome)).toEqual({ handle: 'clog', outcome: 'updated', variantsKept: 1 })
    expect(read(shop)).toMatchObject([small, { ...medium, price: usd(15) }, { sku: 'L', title: 'L' }])
    expect(shop.shop.products.get(handle('clog'))?.options).toEqual([
      { name: 'Size', values: ['S', 'M', 'L'] },
    ])
  })

  test('by default deletes the other variants and their option values', () => {
    const shop = createClog()
    expect(toOutcome(shop.change(clog({ sku: sku('M') })))).toMatchObject({ variantsDeleted: 1 })
    expect(shop.shop.products.get(handle('clog'))?.options).toEqual([{ name: 'Size', values: ['M'] }])
  })

  test.each([
    [{ sku: sku('X'), price: usd(1) }, /does not identify one of the product's variants/],
    [{ ...sized('X', ''), options: { Color: 'Red' } }, /has the options Color, but/],
    [{ sku: sku('S'), compareAtPrice: { amount: 1, currency: 'EUR' } }, /is in EUR/],
  ])(
    'is rejected if the variant %j is inconsistent with the product’s other variants or the shop’s currency',
    (patch, reason) => {
      expect(inEnglish(toOutcome(createClog().change(keeping(patch))))).toMatchObject({
        reason: expect.stringMatching(reason),
      })
    },
  )
})

describe('storage', () => {
  const attributes = {
    compareAtPrice: usd(200),
    image: `https://cdn.example.com/${'x'.repeat(150)}.jpg`,
    barcode: '4006381333931',
    weightGrams: 0,
    taxable: false,
    requiresShipping: false,
    unitPriceMeasurement: {
      quantityValue: 2,
      quantityUnit: 'item',
      referenceValue: 1,
      referenceUnit: 'item',
    } as const,
  }

  test('a product’s stored JSON omits the attributes that have their default values', () => {
    const shop = createStateMachine()
    shop.change(replace('clog', { variants: [variant('A', 5)] }))
    expect(shop.shop.products.text(handle('clog'))).toContain(
      '"variants":[{"id":"A","sku":"A","title":"","options":{},' +
        '"price":{"amount":5,"currency":"USD"}}],"catalogVersion"',
    )
  })

  test('a product with the maximum number of variants, each with all attributes, fits into one change and one broadcast', () => {
    const shop = createStateMachine()
    const patches = Array.from({ length: variantsMax }, (_, index) => ({
      ...sized('CLOG', `${index}`),
      ...attributes,
    }))
    const { version } = shop.change(merge('clog', { title: 'Clog', seoTitle: 'Clogs', variants: patches }))
    expect(read(shop).at(-1)).toMatchObject(attributes)
    expect(JSON.stringify(read(shop)).length).toBeLessThan(catalogVersionSizeBytesMax)
    expect(shop.shop.variants.get(readIds(shop)[0] as VariantId)).toMatchObject({
      sku: 'CLOG',
      image: attributes.image,
    })
    const { shop: replica } = memoryStores()
    replica.transaction((tables) => applyVersion(tables, catalogVersionSchema.parse(version)))
    expect([...replica.products.texts()]).toEqual([...shop.shop.products.texts()])
    expect(toOutcome(shop.change(keeping(sized('CLOG', 'one more'))))).toMatchObject({
      reason: withValues('a product has at most {count} variants', { count: 2048 }),
    })
  })

  test('a variant’s own image counts as referenced', async () => {
    const shop = createStateMachine()
    const name = 'a'.repeat(32)
    shop.change(clog({ ...sized('A', 'S'), image: `/pictures/${name}/640x320.webp` }))
    const references = await Array.fromAsync(
      findReferences({ shop: shop.shop, clock: { monotonicMs: () => 0 } } as never),
    )
    expect(references).toMatchObject([{ name }])
  })

  test('an order line stores both the variant’s id and its SKU, and the orders digest matches', () => {
    const shop = createStateMachine()
    shop.change(clog({ ...variant('A'), sku: null }, variant('B')))
    const lines = readIds(shop).map((id) => intentLine(id, 1, 1_000))
    const order = shop.place({ lines }).order as OrderRecord
    const line = { title: 'Clog', quantity: 1, unitPrice: 1_000 }
    expect(order.lines).toStrictEqual([
      { variant: 'A', sku: null, ...line },
      { variant: 'B', sku: 'B', ...line },
    ])
    expect(shop.shop.orders.state()).toEqual(computeOrdersDigest([order]))
  })

  test('a deleted variant’s SKU and title remain available, whether the node learned of the deletion from the log, a broadcast or a snapshot', async () => {
    const shop = createStateMachine()
    const created = shop.change(clog({ ...sized('A', 'S'), title: 'Small' }, sized('', 'M')))
    const ids = readIds(shop)
    const deleted = shop.change(remove('clog'))
    const replica = memoryStores().shop
    const copy = memoryStores().shop
    for (const { version } of [created, deleted])
      replica.transaction((tables) => applyVersion(tables, catalogVersionSchema.parse(version)))
    await copySnapshot(shop.shop, copy, 'catalog')
    for (const { variants } of [shop.shop, replica, copy])
      expect(ids.map((id) => variants.getLabel(id))).toEqual([
        { sku: 'A', title: 'Clog – Small' },
        { sku: null, title: 'Clog – M' },
      ])
    const { variants } = memoryStores().shop
    expect(variants.getLabel(ids[0] as VariantId)).toEqual({ sku: null, title: '' })
  })
})
