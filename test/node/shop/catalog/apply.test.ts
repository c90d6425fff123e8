/** Applying `catalog.write`: merges, preconditions, conflicts, digests and version records. */

import { describe, expect, test } from 'vitest'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { catalogVersionSizeBytesMax } from '#node/shop/catalog/apply.ts'
import type { CatalogChangeResult, ProductChange } from '#node/shop/catalog/product.ts'
import { computeCatalogDigest } from '#test/fixtures/catalog-digest.ts'
import {
  TestStateMachine,
  createStateMachine,
  fields,
  handle,
  memoryStores,
  merge,
  remove,
  replace,
  sku,
  variant,
  variantId,
} from '#test/fixtures/stores.ts'
import { emptyDigest } from '#util/digest.ts'
import { formatMessage } from '#util/message.ts'

function outcomes(outcome: ApplyOutcome): string[] {
  if (!outcome.result.ok) throw new Error(formatMessage(outcome.result.message))
  const { outcomes: list } = outcome.result.value as CatalogChangeResult
  return list.map((one) =>
    one.code === undefined ? one.outcome : `${one.outcome} ${one.code}: ${formatMessage(one.reason ?? '')}`,
  )
}

function readStored({ shop }: TestStateMachine, name: string): unknown {
  return JSON.parse(shop.products.text(handle(name)) ?? '')
}

describe('a batch of changes', () => {
  test('creates one catalog version and digest, with the command’s timestamp', () => {
    const shop = createStateMachine()
    expect(shop.shop.versions.current()).toEqual({ version: 0, digest: emptyDigest })
    const outcome = shop.change(replace('lamp'), replace('chair', { status: 'draft' }))
    expect(outcomes(outcome)).toEqual(['created', 'created'])
    const digest = computeCatalogDigest(shop.shop.products.texts())
    expect(shop.shop.versions.current()).toEqual({ version: 1, digest })
    expect(outcome.version).toMatchObject({ version: 1, previousDigest: emptyDigest, digest })
    expect(outcome.version?.changes.map((change) => change.product)).toEqual([
      readStored(shop, 'lamp'),
      readStored(shop, 'chair'),
    ])
    expect(shop.shop.products.get(handle('lamp'))).toMatchObject({
      catalogVersion: 1,
      updatedAt: '2026-01-01T00:00:02.000Z',
    })
    expect(shop.shop.versions.after(0, 1e6)).toEqual([outcome.version])
  })

  test('creates no version if nothing changes', () => {
    const shop = createStateMachine()
    shop.change(replace('lamp', { options: [{ name: 'Size', values: ['S'] }] }))
    const outcome = shop.change(
      replace('lamp', { options: [{ name: 'Size', values: ['S'] }] }),
      merge('lamp', { title: 'lamp' }),
      remove('nothing'),
      merge('lamp', {}),
    )
    expect(outcomes(outcome)).toEqual(['unchanged', 'unchanged', 'absent', 'unchanged'])
    expect(outcome.version).toBeUndefined()
    expect(shop.shop.versions.current().version).toBe(1)
  })

  test('creates no version if it creates and then deletes a product', () => {
    const shop = createStateMachine()
    const outcome = shop.change(replace('lamp'), remove('lamp'))
    expect(outcomes(outcome)).toEqual(['created', 'deleted'])
    expect(outcome.version).toBeUndefined()
    expect(shop.shop.versions.current()).toEqual({ version: 0, digest: emptyDigest })
  })

  test('records only the changed products, each once', () => {
    const shop = createStateMachine()
    shop.change(replace('lamp'), replace('chair'), replace('table'))
    const outcome = shop.change(
      replace('chair'),
      merge('lamp', { title: 'A' }),
      merge('lamp', { vendor: 'B' }),
      remove('table'),
    )
    expect(outcomes(outcome)).toEqual(['unchanged', 'updated', 'updated', 'deleted'])
    expect(outcome.version?.changes).toEqual([
      { handle: 'lamp', product: readStored(shop, 'lamp') },
      { handle: 'table', product: null },
    ])
    expect(shop.shop.products.get(handle('lamp'))).toMatchObject({
      title: 'A',
      vendor: 'B',
      catalogVersion: 2,
    })
    expect(shop.shop.versions.current().digest).toBe(computeCatalogDigest(shop.shop.products.texts()))
  })

  test('the catalog digest depends only on the resulting products, not on the changes that led to them', () => {
    const one = createStateMachine()
    const two = createStateMachine()
    const options = [
      { name: 'Size', values: ['S', 'M'] },
      { name: 'Colour', values: ['red'] },
    ]
    const inOrder = { ...variant('a'), options: { Size: 'S', Colour: 'red' } }
    const turned = { ...variant('a'), options: { Colour: 'red', Size: 'S' } }
    one.change(replace('lamp', { options, variants: [inOrder] }), replace('chair'))
    two.change(replace('chair'), replace('lamp', { options, variants: [turned] }))
    expect(two.shop.versions.current()).toEqual(one.shop.versions.current())
    expect([...two.shop.products.texts()]).toEqual([...one.shop.products.texts()])
  })

  test('is rejected before the cluster is bootstrapped', () => {
    const shop = new TestStateMachine(memoryStores().shop)
    expect(shop.change(replace('lamp')).result).toMatchObject({ ok: false, code: 'conflict' })
  })
})

describe('merge', () => {
  test('uses defaults for a new product, and preserves omitted fields', () => {
    const shop = createStateMachine()
    shop.change(
      merge('lamp', { title: 'Lamp', variants: [{ sku: sku('a'), price: { amount: 5, currency: 'USD' } }] }),
    )
    const created = shop.shop.products.get(handle('lamp'))
    const variants = [{ ...variant('a', 5), id: expect.stringMatching(/^var_/), title: 'Default Title' }]
    expect(created).toMatchObject({ ...fields('Lamp', { variants }) })
    shop.change(merge('lamp', { tags: ['new', 'new', 'x'], status: 'draft' }))
    expect(shop.shop.products.get(handle('lamp'))).toEqual({
      ...created,
      tags: ['new', 'x'],
      status: 'draft',
      catalogVersion: 2,
      updatedAt: '2026-01-01T00:00:03.000Z',
    })
  })

  test('replaces the variant list, and preserves omitted variant fields by SKU', () => {
    const shop = createStateMachine()
    shop.change(replace('lamp', { variants: [{ ...variant('a', 5), title: 'A' }, variant('b', 6)] }))
    const price = { amount: 9, currency: 'USD' }
    expect(
      outcomes(
        shop.change(
          merge('lamp', {
            variants: [
              { sku: sku('a'), price },
              { sku: sku('c'), price },
            ],
          }),
        ),
      ),
    ).toEqual(['updated'])
    const variants = shop.shop.products.get(handle('lamp'))?.variants
    expect(variants).toEqual([
      { ...variant('a', 9), title: 'A' },
      { ...variant('c', 9), id: expect.stringMatching(/^var_/), title: 'Default Title' },
    ])
    expect(shop.shop.variants.get(variantId('b'))).toBeNull()
  })

  test('extends the options to cover the variants unless options are given', () => {
    const shop = createStateMachine()
    const sized = (name: string, size: string) => ({ ...variant(name), options: { Size: size } })
    shop.change(merge('lamp', { title: 'Lamp', variants: [sized('a', 'S')] }))
    shop.change(merge('lamp', { variants: [sized('a', 'S'), sized('b', 'M')] }))
    expect(shop.shop.products.get(handle('lamp'))?.options).toEqual([{ name: 'Size', values: ['S', 'M'] }])
    const given = shop.change(merge('lamp', { options: [{ name: 'Size', values: ['S'] }] }))
    expect(outcomes(given)).toEqual([
      'rejected invalid-request: option Size of variant b has an unknown value M',
    ])
  })

  const price = { amount: 1, currency: 'USD' }
  const rejections: [string, ProductChange, string][] = [
    [
      'without a title',
      merge('new', { variants: [variant('n')] }),
      'invalid-request: a new product needs a title',
    ],
    ['without variants', merge('new', { title: 'N' }), 'invalid-request: a new product needs variants'],
    [
      'a new variant without a price',
      merge('lamp', { variants: [{ sku: sku('lamp-sku') }, { sku: sku('z') }] }),
      'invalid-request: variant z is new and has no price',
    ],
    [
      'an id twice',
      merge('lamp', { variants: [variant('z'), variant('z')] }),
      'invalid-request: variant id z occurs twice in the product',
    ],
    [
      'an id of another product',
      replace('new', { variants: [variant('chair-sku')] }),
      'conflict: variant id chair-sku belongs to product chair',
    ],
    [
      'another currency',
      merge('lamp', { variants: [{ sku: sku('lamp-sku'), price: { ...price, currency: 'EUR' } }] }),
      "invalid-request: the price of lamp-sku is in EUR, the shop's currency is USD",
    ],
    [
      'an unknown option',
      replace('lamp', { variants: [{ ...variant('a'), options: { Size: 'S' } }] }),
      'invalid-request: variant a has an unknown option Size',
    ],
    [
      'an option twice',
      replace('lamp', {
        options: [
          { name: 'a', values: [] },
          { name: 'a', values: [] },
        ],
      }),
      'invalid-request: two options have the same name',
    ],
  ]
  test.each(rejections)('rejects %s and leaves the product as it was', (_name, change, reason) => {
    const shop = createStateMachine()
    shop.change(replace('lamp'), replace('chair'))
    const before = [...shop.shop.products.texts()]
    const outcome = shop.change(change, replace('fine'))
    expect(outcomes(outcome)).toEqual([`rejected ${reason}`, 'created'])
    expect([...shop.shop.products.texts()].filter((text) => !text.includes('fine'))).toEqual(before)
  })

  test('a variant can move to another product within one batch, after its old product has dropped it', () => {
    const shop = createStateMachine()
    shop.change(replace('a', { variants: [variant('s')] }))
    const early = shop.change(
      replace('b', { variants: [variant('s')] }),
      replace('a', { variants: [variant('t')] }),
    )
    expect(outcomes(early)[0]).toContain('conflict')
    shop.change(replace('a', { variants: [variant('s')] }))
    const late = shop.change(
      replace('a', { variants: [variant('u')] }),
      replace('b', { variants: [variant('s')] }),
    )
    expect(outcomes(late)).toEqual(['updated', 'created'])
    expect(shop.shop.variants.findOwner(variantId('s'))).toBe('b')
  })
})

describe('If-Match', () => {
  const failed = /^rejected precondition-failed/
  test.each([
    [1, failed],
    [2, /^updated$/],
    ['*' as const, /^updated$/],
    ['none' as const, failed],
  ])('If-Match %s is checked against the version of an existing product, which is 2', (ifMatch, expected) => {
    const shop = createStateMachine()
    shop.change(replace('lamp'))
    shop.change(merge('lamp', { title: 'x' }))
    const change: ProductChange = { op: 'merge', handle: handle('lamp'), fields: { title: 'y' }, ifMatch }
    expect(outcomes(shop.change(change))[0]).toMatch(expected)
  })

  test.each([
    [0, failed],
    [1, failed],
    ['*' as const, failed],
    ['none' as const, /^created$/],
  ])('for a product that does not exist, only If-Match none succeeds (given: %s)', (ifMatch, expected) => {
    const change: ProductChange = { ...replace('lamp'), ifMatch } as ProductChange
    expect(outcomes(createStateMachine().change(change))[0]).toMatch(expected)
  })

  test('also applies to deletions', () => {
    const shop = createStateMachine()
    shop.change(replace('lamp'))
    expect(outcomes(shop.change({ ...remove('lamp'), ifMatch: 9 }))[0]).toMatch(failed)
    expect(outcomes(shop.change({ ...remove('gone'), ifMatch: '*' }))[0]).toMatch(failed)
    expect(outcomes(shop.change({ ...remove('lamp'), ifMatch: 1 }))).toEqual(['deleted'])
    expect(shop.shop.versions.current()).toEqual({ version: 2, digest: emptyDigest })
  })
})

test('changes that would make a catalog version too large to broadcast are rejected, and the others are applied', () => {
  const shop = createStateMachine()
  const description = 'x'.repeat(100_000)
  const names = Array.from({ length: 30 }, (_, n) => `p${n}`)
  const result = outcomes(shop.change(...names.map((name) => replace(name, { description }))))
  const created = result.filter((one) => one === 'created').length
  expect(created).toBe(Math.floor(catalogVersionSizeBytesMax / 100_400))
  expect(result.at(-1)).toContain('too-large')
  expect(shop.shop.versions.current().digest).toBe(computeCatalogDigest(shop.shop.products.texts()))
})

test('a duplicate command returns the original result and changes nothing', () => {
  const shop = createStateMachine()
  const body = {
    kind: 'catalog.write',
    changes: [merge('lamp', { title: 'a', variants: [variant('s')] })],
    by: 'x',
  } as const
  const first = shop.run({ ...body, changes: [...body.changes] }, 'same')
  shop.change(merge('lamp', { title: 'b' }))
  const again = shop.run({ ...body, changes: [...body.changes] }, 'same')
  expect(again).toEqual({ result: first.result })
  expect(shop.shop.products.get(handle('lamp'))?.title).toBe('b')
})
