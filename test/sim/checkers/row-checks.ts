/** Checks that a node shows exactly the rows of the entries that it has applied (P26). */

import type { SimIncarnation } from '#test/sim/machines/host.ts'
import type { VariantId } from '#util/ids.ts'

/** Describes an uncommitted row that a read shows, or a cache that differs from its rows, or returns null. */
export function findWrongRead({ stores: { shop, connections } }: SimIncarnation): string | null {
  if (shop.replicationMode() !== 'log') return null
  const read = (sql: string): number => connections.shop.numbers(sql)[0] ?? 0
  const newestOrder = read('SELECT max(changed_index) FROM orders')
  const newest = Math.max(newestOrder, read('SELECT max("index") FROM command_results'))
  if (newest > shop.applied().index) return `a read shows entry ${newest}, which is not applied`
  const prices = connections.shop.all<{ id: VariantId; price: number }>('SELECT id, price FROM variants')
  const isRight = {
    catalog:
      shop.versions.current().version === read("SELECT value ->> 'version' FROM meta WHERE key = 'catalog'"),
    prices: prices.every(({ id, price }) => shop.variants.get(id)?.price === price),
    orders: shop.orders.newestIndex() === newestOrder,
    records: shop.records.newestIndex() === read('SELECT max(revision) FROM records'),
    availability: shop.availability.newestIndex() === read('SELECT max(revision) FROM availability'),
  }
  const wrong = Object.entries(isRight).find(([, isEqual]) => !isEqual)
  return wrong === undefined ? null : `the cache of ${wrong[0]} differs from the rows`
}
