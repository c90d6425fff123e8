// @module-tag quick

/**
 * Property test of catalog replication. With versions reordered, duplicated or forged, a non-voter has
 * exactly the rows of the last version in the gapless prefix that it received. The model is a single version
 * number.
 */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  CatalogDivergenceError,
  applyVersion,
  classifyVersion,
  type VersionAction,
} from '#node/shop/catalog/apply-broadcast.ts'
import type { CatalogVersionRecord } from '#node/shop/catalog/product.ts'
import {
  createStateMachine,
  memoryStores,
  remove,
  replace,
  variant,
  type ShopDatabase,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import type { Digest } from '#util/ids.ts'

/** The primary's versions, and its state after each, starting with the empty catalog. */
type History = { records: CatalogVersionRecord[]; states: { digest: Digest; rows: string[] }[] }

const versionsMax = 8
/** Few runs, because each opens its own databases. */
const runs = { numRuns: cases(50) }

function buildHistory(steps: readonly { name: string; title: string }[]): History {
  const primary = createStateMachine()
  const state = () => ({
    digest: primary.shop.versions.current().digest,
    rows: [...primary.shop.products.texts()].map(String),
  })
  const history: History = { records: [], states: [state()] }
  for (const { name, title } of steps) {
    // A repeated change, or deleting a missing product, creates no version.
    const { version } = primary.change(
      title === '' ? remove(name) : replace(name, { title, variants: [variant(`${name}-sku`)] }),
    )
    if (version === undefined) continue
    history.records.push(version)
    history.states.push(state())
  }
  return history
}

/** Returns the version with altered rows, or with a wrong digest if it only deletes. */
function forge(record: CatalogVersionRecord): CatalogVersionRecord {
  const changes = record.changes.map(({ handle, product }) => ({
    handle,
    product: product === null ? null : { ...product, title: 'forged' },
  }))
  const isSame = changes.every(({ product }) => product === null)
  return { ...record, changes, digest: isSame ? ('f'.repeat(64) as Digest) : record.digest }
}

function expectedAction(own: number, given: number): VersionAction {
  if (given < own) return 'stale'
  if (given === own) return 'agrees'
  return given === own + 1 ? 'apply' : 'gap'
}

function tryApply(shop: ShopDatabase, record: CatalogVersionRecord): boolean {
  try {
    shop.transaction((tables) => applyVersion(tables, record))
  } catch (error) {
    if (error instanceof CatalogDivergenceError) return false
    throw error
  }
  return true
}

const step = fc.record({ name: fc.constantFrom('a', 'b', 'c'), title: fc.constantFrom('One', 'Two', '') })
const delivery = fc.record({ place: fc.nat({ max: versionsMax - 1 }), isForged: fc.boolean() })

test('whatever order catalog versions arrive in, a non-voter applies all of them up to the first missing one', async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 1, maxLength: versionsMax }),
      fc.array(delivery, { maxLength: 40 }),
      (steps, deliveries) => {
        const { records, states } = buildHistory(steps)
        expect(records.length > 0).toBe(steps.some(({ title }) => title !== ''))
        const { shop } = memoryStores()
        let own = 0
        for (const { place, isForged } of deliveries) {
          const record = records[place]
          if (record === undefined) continue
          const expected = expectedAction(own, record.version)
          expect(classifyVersion({ own: shop.versions.current(), feed: 'broadcast', record })).toBe(expected)
          // A node that applies the log treats the next version as a gap, and compares its digest later.
          expect(classifyVersion({ own: shop.versions.current(), feed: 'log', record })).toBe(
            expected === 'apply' ? 'gap' : expected,
          )
          // Applying a version that should be rejected leaves no trace.
          const isTaken = tryApply(shop, isForged ? forge(record) : record)
          expect(isTaken).toBe(expected === 'apply' && !isForged)
          if (isTaken) own = record.version
          expect(shop.versions.current()).toEqual({ version: own, digest: states[own]?.digest })
          expect([...shop.products.texts()].map(String)).toEqual(states[own]?.rows)
        }
      },
    ),
    runs,
  )
})
