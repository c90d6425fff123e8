/** The end of a sale, and the prior price. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { applyVersion } from '#node/shop/catalog/apply-broadcast.ts'
import type { ProductChange, ProductStatus } from '#node/shop/catalog/product.ts'
import { addPastPrice } from '#node/shop/catalog/sales.ts'
import { pastPricesMax, type PriceHistory, type VariantPatch } from '#node/shop/catalog/variant.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { createStateMachine, handle, merge, variantId } from '#test/fixtures/stores.ts'
import { dayMs } from '#util/durations.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const prices = (price: number, compareAt?: number): VariantPatch => ({
  price: usd(price),
  compareAtPrice: compareAt === undefined ? null : usd(compareAt),
})
const change = (patch: VariantPatch, status?: ProductStatus): ProductChange =>
  merge('lamp', { title: 'Lamp', variants: [{ id: variantId('L'), ...patch }], ...(status && { status }) })

function setUp() {
  const machine = createStateMachine()
  const read = () => machine.shop.products.get(handle('lamp'))!.variants[0]!
  const set = (day: number, patch: VariantPatch, status?: ProductStatus) => {
    machine.extraTimeMs = day * dayMs
    return machine.change(change(patch, status))
  }
  return { machine, read, set }
}

describe('the prior price (the lowest price in the 30 days before a reduction)', () => {
  type Step = [day: number, patch: VariantPatch, status?: ProductStatus]
  // prettier-ignore
  const cases: [string, number | undefined, ...Step[]][] = [
    ['a plain sale', 100, [0, prices(100)], [1, prices(80, 100)]],
    ['a price raised before the sale', 90, [0, prices(90)], [40, prices(120)], [69, prices(80, 120)]],
    ['a price raised over 30 days before', 120, [0, prices(90)], [40, prices(120)], [71, prices(80, 120)]],
    ['a sale that has run for long', 90,
      [0, prices(90)], [1, prices(120)], [2, prices(80, 120)], [99, { sku: null }]],
    ['a higher compare-at price during the sale', 100,
      [0, prices(100)], [1, prices(80, 100)], [50, prices(80, 150)]],
    ['a further reduction', 80, [0, prices(100)], [1, prices(80, 100)], [9, prices(70, 100)]],
    ['a second sale', 70, [0, prices(100)], [1, prices(70, 100)], [9, prices(100)], [20, prices(80, 100)]],
    ['a compare-at price added at once', 100, [0, prices(100)], [5, prices(80)], [5.5, prices(80, 100)]],
    ['a compare-at price added later', 80, [0, prices(100)], [5, prices(80)], [7, prices(80, 100)]],
    ['a compare-at price alone', undefined, [0, prices(80)], [5, prices(80, 100)]],
    ['a new product', undefined, [0, prices(80, 100)]],
    ['a price that only a draft had', undefined, [0, prices(100), 'draft'], [1, prices(80, 100), 'active']],
    ['a typo in a draft', 100, [0, prices(1), 'draft'], [1, prices(100), 'active'], [2, prices(80, 100)]],
    ['a price raised in a draft', 50,
      [0, prices(50)], [1, {}, 'draft'], [2, prices(100), 'active'], [3, prices(80, 100)]],
    ['an interrupted sale', 100, [0, prices(100)], [1, prices(80, 100)], [2, {}, 'draft'], [3, {}, 'active']],
    ['an ended sale', undefined, [0, prices(100)], [1, prices(80, 100)], [2, prices(100)]],
  ]
  test.each(cases)('after %s is %s', (_name, expected, ...steps) => {
    const { read, set } = setUp()
    for (const step of steps) set(...step)
    expect(read().priorPrice?.amount).toBe(expected)
  })

  test('is taken from the compare-at price only when an import creates the product', () => {
    const { machine, read } = setUp()
    const load = (patch: VariantPatch) =>
      machine.change({ ...change(patch), trustsCompareAtPrices: true } as ProductChange)
    load(prices(35, 40))
    expect(read().priorPrice).toEqual(usd(40))
    load(prices(30, 60))
    expect(read().priorPrice).toEqual(usd(35))
  })

  test('and the price history are replicated to a node that gets the catalog by broadcast', () => {
    const { machine, set } = setUp()
    const { shop } = createStateMachine()
    for (const patch of [prices(90), prices(100), prices(80, 100)]) {
      const { version } = set(0, patch)
      shop.transaction((tables) => applyVersion(tables, version!))
    }
    expect(shop.products.text(handle('lamp'))).toBe(machine.shop.products.text(handle('lamp')))
  })

  test('is never above the true lowest price of the last 30 days, and equals it unless the price history had to be shortened', async () => {
    const periodSeconds = (30 * dayMs) / 1_000
    const steps = fc.array(fc.tuple(fc.integer({ min: -3, max: 20 }), fc.nat(periodSeconds / 4)), {
      size: 'large',
    })
    await fc.assert(
      fc.property(steps, (changes) => {
        const all: PriceHistory = []
        let history: PriceHistory = []
        let amount = 1_000
        let now = 0
        for (const [rise, seconds] of changes) {
          all.push([(amount += rise), (now += seconds)])
          history = addPastPrice(history, amount, now)
          const lowest = Math.min(
            ...all.filter(([, until]) => until >= now - periodSeconds).map(([past]) => past),
          )
          expect(history.length).toBeLessThanOrEqual(pastPricesMax)
          expect(history[0]![0]).toBeLessThanOrEqual(lowest)
          expect(all.length > pastPricesMax || history[0]![0] === lowest).toBe(true)
        }
      }),
    )
  })
})

describe('the end of a sale', () => {
  const saleEndsAt = '2026-01-05T00:00:00.000Z'
  const sale = { ...prices(80, 100), saleEndsAt }

  test.each<[string, VariantPatch, number]>([
    ['restores the regular price', {}, 100],
    ['is kept by an import with the same prices', prices(80, 100), 100],
    ['restores an edited regular price', { compareAtPrice: usd(110) }, 110],
    ['is kept by a new sale price with the same end', { price: usd(75), saleEndsAt }, 100],
    ['is kept by a new sale price without an end', { price: usd(90) }, 100],
    ['is canceled by a change that clears the end date', { price: usd(90), saleEndsAt: null }, 90],
    ['does not change a price that is no longer reduced', { price: usd(100) }, 100],
    ['does not change a price above the regular one', { price: usd(120), saleEndsAt }, 120],
    ['does not change a price that was made the regular one', { compareAtPrice: null }, 80],
  ])('%s', (_name, edit, expected) => {
    const { machine, read, set } = setUp()
    set(0, sale)
    set(3, edit)
    expect(read().price).toEqual(edit.price ?? usd(80))
    set(4, {})
    expect(read()).toMatchObject({ price: usd(expected), saleEndsAt: null })
    expect(machine.change(merge('lamp', {})).version).toBeUndefined()
  })

  test('is rejected for a variant whose price is not reduced', () => {
    const { set } = setUp()
    expect(set(0, { ...prices(80), saleEndsAt }).result).toMatchObject({
      value: { outcomes: [{ outcome: 'rejected' }] },
    })
  })

  test('takes effect at once if a change, such as an old export, sets a sale that is already over', () => {
    const { read, set } = setUp()
    set(9, sale)
    expect(read()).toMatchObject({ ...prices(100), saleEndsAt: null })
  })

  async function expectEndedOnce(cluster: SimulatedCluster): Promise<void> {
    await cluster.poll('the sale has ended everywhere', () =>
      cluster.up.every(({ api }) => api.catalog.variant(variantId('L'))?.price === 100),
    )
    const { items } = await cluster.run(cluster.up[0]!.api.catalog.history({ limit: 10 }))
    expect(items.map(({ by }) => by)).toEqual(['Sale schedule', 'test'])
  }

  test('happens on time and exactly once, even after a failover or a restore', async () => {
    const cluster = await startCluster({ nodes: 3 })
    const endsMs = cluster.primary!.api.clusterTime.calendarMs() + 10_000
    await cluster.changeCatalog(change({ ...sale, saleEndsAt: new Date(endsMs).toISOString() }))
    const backup = await cluster.run(takeBackup(cluster.primary!))
    await cluster.waitFor(
      'the end is near',
      () => cluster.primary!.api.clusterTime.calendarMs() > endsMs - 100,
    )
    expect(cluster.primary!.api.catalog.variant(variantId('L'))?.price).toBe(80)
    cluster.primary!.kill()
    await expectEndedOnce(cluster)
    await expectEndedOnce(await restoredCluster(backup))
  })
})

describe('a scheduled sale', () => {
  function schedule() {
    const shop = setUp()
    shop.set(0, prices(100))
    const onDay = (day: number) => new Date(shop.machine.shop.calendarMs() + day * dayMs).toISOString()
    const sale = { price: usd(80), startsAt: onDay(2), endsAt: onDay(4) }
    shop.set(0, { scheduledSale: sale })
    return { ...shop, sale }
  }

  test('changes nothing before its start, and then sets the sale price, the end date and the prior price', () => {
    const { machine, read, set, sale } = schedule()
    set(1, { price: usd(110) })
    expect(read()).toMatchObject({ ...prices(110), saleEndsAt: null, scheduledSale: sale })
    expect(machine.shop.products.listDueSales(sale.startsAt, { countMax: 9, sizeBytesMax: 1 })).toEqual([
      'lamp',
    ])
    set(3, {})
    expect(read()).toMatchObject({ ...prices(80, 110), saleEndsAt: sale.endsAt, priorPrice: usd(100) })
    expect(read()).not.toHaveProperty('scheduledSale')
    set(5, {})
    expect(read()).toMatchObject(prices(110))
  })

  test('replaces a running sale when it starts', () => {
    const running = schedule()
    running.set(1, prices(70, 100))
    running.set(3, {})
    expect(running.read()).toMatchObject(prices(80, 100))
  })

  test('is skipped if its end has already passed', () => {
    const passed = schedule()
    passed.set(5, {})
    expect(passed.read()).toMatchObject({ ...prices(100), saleEndsAt: null })
  })

  test('is rejected unless it lowers the price, and is dropped if the regular price later falls below it', () => {
    const { read, set, sale } = schedule()
    for (const wrong of [{ price: usd(100) }, { endsAt: sale.startsAt }])
      expect(set(1, { scheduledSale: { ...sale, ...wrong } }).result).toMatchObject({
        value: { outcomes: [{ outcome: 'rejected' }] },
      })
    set(1, { price: usd(75) })
    set(3, {})
    expect(read()).toMatchObject(prices(75))
  })
})
