/** A start restores the columns and the text index from files, and catches up from whatever they hold. */

import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import type { Product } from '#node/shop/catalog/product.ts'
import {
  cachedRowsMin,
  saveDelayMsMax,
  saveIntervalMs,
  StructureCache,
} from '#node/shop/search/cache/cache.ts'
import { encodeFile, readFile } from '#node/shop/search/cache/file.ts'
import type { Cacheable, Part } from '#node/shop/search/cache/parts.ts'
import { segmentRows } from '#node/shop/search/index/segment.ts'
import { loadLanguage } from '#node/shop/search/text/languages.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import {
  copySnapshot,
  createStateMachine,
  handle,
  memoryStores,
  product,
  put,
  replace,
  variant,
  type ShopDatabase,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { MemoryCacheStorage } from '#test/sim/machines/memory-cache-storage.ts'
import type { Clock } from '#util/clock.ts'

/** A clock whose timers fire only in `advance`. */
class ManualClock implements Clock {
  readonly isStopped = false
  #nowMs = 0
  #timers: (() => void)[] = []
  monotonicMs = () => this.#nowMs
  wallMs = () => this.#nowMs
  defer = (callback: () => void) => queueMicrotask(callback)
  timer = (_delayMs: number, callback: () => void) => {
    this.#timers.push(callback)
    return () => undefined
  }

  /** Fires all timers, and resolves when the work that they started has ended. */
  async advance(durationMs = saveIntervalMs): Promise<void> {
    this.#nowMs += durationMs
    for (const callback of this.#timers.splice(0)) callback()
    await new Promise(setImmediate)
  }
}

async function decode(file: Uint8Array[], key = 'key') {
  const storage = new MemoryCacheStorage()
  await storage.write('file', file)
  return await readFile(new ManualClock(), (start, buffers) => storage.read('file', start, buffers), key)
}

/** Copies the columns and the text index through their files. */
async function copyStructures(from: ShopDatabase, to: ShopDatabase): Promise<void> {
  for (const name of ['productColumns', 'textIndex'] as const) {
    const parts = (await decode(await encodeFile(new ManualClock(), 'key', [...from[name].save()]))) as Part[]
    to[name].restore(<T>() => parts.shift() as T)
  }
}

const words = 'kühl kuehl Kühlschrank schrank schränke lamp lamps T-Shirt 1.5 l 绿茶 AB-12 lmap'.split(' ')
const word = fc.constantFrom(...words)
const texts = fc.array(word, { minLength: 1, maxLength: 3 }).map((some) => some.join(' '))
const names = fc.integer({ min: 1, max: 6 }).map((number) => `p${number}`)
const products = fc
  .record({
    name: names,
    version: fc.integer({ min: 1, max: 3 }),
    title: texts,
    description: texts,
    vendor: word,
    category: word,
    tags: fc.uniqueArray(word, { maxLength: 2 }),
    code: texts,
    price: fc.integer({ min: 1, max: 4 }),
    status: fc.constantFrom('active', 'draft'),
  })
  .map(({ name, version, code, price, ...more }) =>
    product(name, version, { ...more, variants: [{ ...variant(name, price), barcode: code }] }),
  )
/** A product to write, or the handle of one to delete. */
type Change = Product | string
const changes = fc.array(fc.oneof(products, products, names), { maxLength: 8 })

function apply(shop: ShopDatabase, all: readonly Change[]): void {
  for (const change of all)
    if (typeof change === 'string') shop.transaction((tables) => tables.products.delete(handle(change)))
    else put(shop, change)
}

function readResults(shop: ShopDatabase, queries: readonly string[]) {
  const sorts = ['relevance', 'title', 'price', 'newest'] as const
  const results = ['', ...queries].flatMap((q) =>
    (q === '' ? sorts : sorts.slice(0, 1)).map((sort) => {
      const query = { q, nearest: true, sort, limit: 50 }
      return [shop.lists.page(query), shop.facets.compute(query), shop.facets.computeForVariants(query)]
    }),
  )
  return [results, shop.textIndex.dictionary.size]
}

test.for(['en', 'de'])(
  'a search index in the language %s that was restored from any cache file gives the same results as a freshly built index',
  async (code) => {
    const language = await loadLanguage(code)
    const history = fc.record({ shared: changes, cached: changes, stored: changes, later: changes })
    // The first row id decides whether the rows span two segments, and whether both databases use the same ids.
    const firstId = fc.constantFrom(1, 2, segmentRows - 2)
    await fc.assert(
      fc.property(history, firstId, firstId, fc.array(texts), async (steps, cachedId, storedId, queries) => {
        const all = [cachedId, storedId, storedId].map((id) => {
          const stores = memoryStores()
          put(stores.shop, product('first', 1))
          stores.shop['connection'].run('UPDATE products SET id = ?', id)
          stores.shop.textIndex.setLanguage(language)
          apply(stores.shop, steps.shared)
          return stores
        })
        const [writer, reader, fresh] = all.map(({ shop }) => shop) as [
          ShopDatabase,
          ShopDatabase,
          ShopDatabase,
        ]
        readResults(writer, ['lamp'])
        apply(writer, steps.cached)
        readResults(writer, ['lamp'])
        for (const shop of [reader, fresh]) apply(shop, steps.stored)
        await copyStructures(writer, reader)
        const expectFresh = () => expect(readResults(reader, words)).toEqual(readResults(fresh, words))
        expectFresh()
        for (const shop of [reader, fresh]) apply(shop, steps.later)
        expect(readResults(reader, queries)).toEqual(readResults(fresh, queries))
        expectFresh()
        for (const stores of all) stores.close()
      }),
      { numRuns: cases(30) },
    )
  },
)

test('restoring an up-to-date cache file reloads no rows, so the file need not be saved again', async () => {
  const writer = memoryStores().shop
  const reader = memoryStores().shop
  for (const shop of [writer, reader]) put(shop, product('lamp', 1))
  readResults(writer, ['lamp'])
  await copyStructures(writer, reader)
  const count = () => [reader.productColumns.loadedRows, reader.textIndex.loadedRows]
  const restored = count()
  readResults(reader, ['lamp'])
  expect(count()).toEqual(restored)
})

test.for([`json = replace(json, 'Lamp', 'Wrong')`, `category = 'Wrong'`, `tags = '["wrong"]'`])(
  'a product row that was loaded while it was corrupt (%s) is reloaded after a snapshot repairs it',
  async (damage) => {
    const machines = [createStateMachine(), createStateMachine()] as const
    for (const machine of machines) machine.change(replace('a', { title: 'Lamp' }))
    const [{ shop: damaged }, { shop: intact }] = machines
    damaged['connection'].run(`UPDATE products SET ${damage}`)
    const wrong = readResults(damaged, ['lamp'])
    await copySnapshot(intact, damaged, 'full')
    expect(wrong).not.toEqual(readResults(intact, ['lamp']))
    expect(readResults(damaged, ['lamp'])).toEqual(readResults(intact, ['lamp']))
  },
)

test('while an index restored from an outdated cache file catches up, a search never returns a product for the words of another product that had the same row id', async () => {
  const writer = memoryStores().shop
  const reader = memoryStores().shop
  put(writer, product('lamp', 1))
  const description = 'x '.repeat(5_000)
  put(reader, ...Array.from({ length: 50 }, (_, number) => product(`p${number}`, 1, { description })))
  readResults(writer, ['lamp'])
  await copyStructures(writer, reader)
  reader.textIndex.markOverdue()
  expect(reader.textIndex.prepare()).toBe(true)
  const page = reader.lists.page({ q: 'lamp', nearest: true, sort: 'relevance', limit: 1 })
  expect(page).toMatchObject({ total: 0, nearest: { fits: 'partial' } })
})

test('a cache file is refused if any bit is flipped, if it is truncated, or if it was written with another key', async () => {
  const parts = [Int32Array.of(1, -2), ['a', '\ud800茶'], new Uint8Array(0), [], Float64Array.of(0.5)]
  const file = Buffer.concat(await encodeFile(new ManualClock(), 'key', parts))
  expect(await decode([file])).toEqual(parts)
  expect(await decode([file], 'other')).toBe('outdated')
  expect(await decode([Buffer.alloc(file.length)])).toBe('damaged')
  for (let at = 0; at < file.length; at += 1) {
    expect(await decode([file.with(at, file[at]! ^ (1 << (at % 8)))])).toBe('damaged')
    expect(await decode([file.subarray(0, at)])).toMatch(/damaged|missing/)
  }
})

describe('saving', () => {
  function createCache({ rowsEnd = 100_000, storage = new MemoryCacheStorage() } = {}) {
    const structure = {
      cacheKey: 'en',
      loadedRows: rowsEnd,
      isConsistent: true,
      save: vi.fn<Cacheable['save']>(() => [['a'], ['b']]),
      restore: vi.fn<Cacheable['restore']>(),
    }
    const disk = { freeBytes: 1e12, sizeBytes: 1e12 }
    const logger = { debug() {}, info() {}, warn: vi.fn<() => void>(), error() {} }
    const clock = new ManualClock()
    const context = { clock, logger, storage, diskSpace: () => disk, findRowsEnd: () => rowsEnd }
    const cache = new StructureCache(context, 'file', structure)
    StructureCache.keepSaved(context, [cache])
    const write = vi.spyOn(storage, 'write')
    /** Loads rows in each of some intervals, and returns the number of writes so far. */
    const run = async (...loads: number[]): Promise<number> => {
      for (const rows of loads) {
        structure.loadedRows += rows
        await clock.advance()
      }
      return write.mock.calls.length
    }
    return { cache, structure, storage, disk, logger, clock, write, run }
  }

  test('the cache file is saved as soon as a burst of changes has ended, and ten minutes after smaller changes', async () => {
    const { run, clock } = createCache()
    expect(await run(0, 1, 1)).toBe(0)
    expect(await run(0)).toBe(1)
    expect(await run(999, 0, 0)).toBe(1)
    await clock.advance(saveDelayMsMax)
    expect(await run()).toBe(2)
    expect(await run(1_000, 0)).toBe(3)
    await clock.advance(saveDelayMsMax)
    expect(await run(0)).toBe(3)
  })

  test('the cache file is not saved if the index changes while it is being copied', async () => {
    const { run, structure } = createCache()
    structure.save.mockImplementationOnce(function* () {
      structure.loadedRows += 1
      yield ['a']
    })
    expect(await run(0, 0)).toBe(0)
    expect(await run(0, 0)).toBe(1)
  })

  test('if the disk is full, the failed save is logged and retried after ten minutes', async () => {
    const { run, clock, disk, write, logger, storage } = createCache()
    disk.freeBytes = 1e6
    expect(await run(0, 0, 0, 0)).toBe(0)
    disk.freeBytes = 1e12
    write.mockRejectedValueOnce(new Error('ENOSPC'))
    await clock.advance(saveDelayMsMax)
    expect(await run(0, 0)).toBe(1)
    expect(logger.warn.mock.calls.length).toBe(2)
    expect(storage.files.size).toBe(0)
    await clock.advance(saveDelayMsMax)
    expect(storage.files.size).toBe(1)
  })

  test('a small catalog neither reads nor writes a cache file', async () => {
    const { cache, run, clock } = createCache({ rowsEnd: cachedRowsMin })
    expect(cache.restore()).toBeNull()
    await clock.advance(saveDelayMsMax)
    expect(await run(5_000, 0)).toBe(0)
  })

  test.for(['en', 'de'])(
    'a cache file written for English is restored only if the shop’s language is English (language: %s)',
    async (code) => {
      const { run, storage } = createCache()
      await run(0, 0)
      const { cache, structure } = createCache({ storage })
      structure.cacheKey = code
      await cache.restore()
      expect(structure.restore).toHaveBeenCalledTimes(code === 'en' ? 1 : 0)
    },
  )
})

test('after a crash, a node loads only the products that changed since its search cache was saved', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const [host] = cluster.up as [(typeof cluster.up)[number]]
  for (let first = 0; first < cachedRowsMin; first += 200)
    await cluster.changeCatalog(...Array.from({ length: 200 }, (_, at) => replace(`pin-${first + at}`)))
  await cluster.poll('both files are saved', () => host.caches.files.size === 2)
  await cluster.changeCatalog(replace('pin-1', { title: 'Needle' }), replace('needle'))
  const restart = async () => {
    host.kill()
    host.start()
    await cluster.run(Promise.resolve(host.api.search.preparingLists('needle')))
    const { total } = host.api.search.products({ q: 'needle', sort: 'relevance', limit: 1 })
    const { productColumns, textIndex } = host.parts.shop
    return { total, usesColumns: productColumns.loadedRows < 10, usesIndex: textIndex.loadedRows < 10 }
  }
  expect(await restart()).toEqual({ total: 2, usesColumns: true, usesIndex: true })
  host.caches.files.get('search-index')!.fill(1, 1_000, 1_010)
  expect(await restart()).toEqual({ total: 2, usesColumns: true, usesIndex: false })
  host.caches.sourceHash = 'of other code'
  expect(await restart()).toEqual({ total: 2, usesColumns: false, usesIndex: false })
})
