/** Handling of broadcast and pulled catalog versions (guarantee P7). */

import { describe, expect, test } from 'vitest'
import {
  CatalogDivergenceError,
  applyVersion,
  classifyVersion,
  type VersionAction,
} from '#node/shop/catalog/apply-broadcast.ts'
import type { CatalogVersionRecord } from '#node/shop/catalog/product.ts'
import { computeCatalogDigest } from '#test/fixtures/catalog-digest.ts'
import {
  createStateMachine,
  handle,
  memoryStores,
  merge,
  remove,
  replace,
  variant,
} from '#test/fixtures/stores.ts'
import type { Digest } from '#util/ids.ts'

const digest = (character: string): Digest => character.repeat(64) as Digest
const own = { version: 5, digest: digest('5') }

const cases: [string, number, string, string, 'log' | 'broadcast', VersionAction][] = [
  ['the next version is applied', 6, '5', '6', 'broadcast', 'apply'],
  ['the next version with another previous digest diverges', 6, 'x', '6', 'broadcast', 'diverged'],
  ['a later version is a gap', 7, '6', '7', 'broadcast', 'gap'],
  ['the current version agrees', 5, '4', '5', 'broadcast', 'agrees'],
  ['the current version with another digest diverges', 5, '4', 'x', 'broadcast', 'diverged'],
  ['an older version is stale', 4, '3', 'x', 'broadcast', 'stale'],
  ['a voter leaves the next version to the log', 6, '5', '6', 'log', 'gap'],
  ['at a voter, another previous digest diverges', 6, 'x', '6', 'log', 'diverged'],
  ['at a voter, a later version is a gap', 9, '8', '9', 'log', 'gap'],
  ['at a voter, the current version agrees', 5, '4', '5', 'log', 'agrees'],
  ['at a voter, another current digest diverges', 5, '4', 'x', 'log', 'diverged'],
]

test.each(cases)(
  'a node chooses the right action for a received catalog version: %s',
  (_name, version, previous, result, feed, expected) => {
    const record = { version, previousDigest: digest(previous), digest: digest(result) }
    expect(classifyVersion({ own, feed, record })).toBe(expected)
  },
)

describe('applyVersion', () => {
  function history(): { records: CatalogVersionRecord[]; primary: ReturnType<typeof createStateMachine> } {
    const primary = createStateMachine()
    const outcomes = [
      primary.change(replace('lamp', { variants: [variant('s1')] }), replace('chair')),
      primary.change(
        merge('lamp', { title: 'Lamp', variants: [variant('s2')] }),
        replace('b', { variants: [variant('s1')] }),
      ),
      primary.change(remove('chair')),
      primary.change(replace('chair', { title: 'again' })),
    ]
    return { records: outcomes.flatMap((outcome) => outcome.version ?? []), primary }
  }

  test('a non-voter ends up with the same rows as a voter', () => {
    const { records, primary } = history()
    const { shop } = memoryStores()
    for (const record of records) {
      expect(classifyVersion({ own: shop.versions.current(), feed: 'broadcast', record })).toBe('apply')
      // Round-trips through JSON, as on the wire.
      const received = JSON.parse(JSON.stringify(record)) as CatalogVersionRecord
      shop.transaction((tables) => applyVersion(tables, received))
    }
    expect(shop.versions.current()).toEqual(primary.shop.versions.current())
    expect([...shop.products.texts()]).toEqual([...primary.shop.products.texts()])
    expect(computeCatalogDigest(shop.products.texts())).toBe(shop.versions.current().digest)
    expect(shop.versions.after(0, 1e6)).toEqual(primary.shop.versions.after(0, 1e6))
    for (const sort of ['title', 'newest'] as const)
      expect(shop.lists.page({ sort, limit: 9 })).toEqual(primary.shop.lists.page({ sort, limit: 9 }))
    expect(shop.variants.findOwner(variant('s1').id)).toBe('b')
  })

  test('rolls back a version that has a wrong digest or is out of sequence', () => {
    const { records } = history()
    const [first, second] = records
    if (first === undefined || second === undefined) throw new Error('no history')
    const { shop } = memoryStores()
    const apply = (record: CatalogVersionRecord) => () =>
      shop.transaction((tables) => applyVersion(tables, record))
    const changed = first.changes.map((change) =>
      change.product === null ? change : { ...change, product: { ...change.product, title: 'forged' } },
    )
    const renamed = first.changes.map((change) => ({ ...change, handle: handle('other') }))
    const bad = [second, { ...first, digest: digest('a') }, { ...first, changes: changed }]
    for (const record of [...bad, { ...first, changes: renamed }, { ...first, previousDigest: digest('b') }])
      expect(apply(record)).toThrow(CatalogDivergenceError)
    expect(shop.versions.current().version).toBe(0)
    expect([...shop.products.texts()]).toEqual([])
    expect(shop.versions.after(0, 1)).toEqual([])
    apply(first)()
    expect(shop.versions.current()).toEqual({ version: 1, digest: first.digest })
  })
})
