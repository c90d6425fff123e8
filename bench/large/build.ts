/**
 * Builds the databases of the large shop with the modules' own table classes. They belong to no cluster yet.
 */

import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CartDocument, newLineage, writerId } from '../../crdt/cart.ts'
import { createIdentity } from '../../node/core/network/transport.ts'
import { openStores } from '../../node/core/state/databases.ts'
import { application, type ShopStores } from '../../node/modules.ts'
import { accountText } from '../../node/shop/accounts/digest.ts'
import { applyCatalogChange } from '../../node/shop/catalog/apply.ts'
import { catalogChangeItemsMax } from '../../node/shop/catalog/product.ts'
import { issueDocuments, listDueDocuments } from '../../node/shop/orders/ledger/invoicing.ts'
import { closing } from '../../node/util/closing.ts'
import { RunningDigest } from '../../node/util/digest.ts'
import { dayMs } from '../../node/util/durations.ts'
import { createIncarnationId, type Tag } from '../../node/util/ids.ts'
import { seededRandom } from '../../test/sim/machines/random.ts'
import { cycle } from '../shop.ts'
import { createAccount, createOrder, createProduct, toCartUser, toVariantId, type Size } from './rows.ts'

/** A built shop. Its rows are those of `rows.ts` at the time `nowMs`, and use log indexes below `index`. */
export type BuiltShop = {
  readonly directory: string
  readonly size: Size
  readonly nowMs: number
  readonly index: number
}

/** The log indexes below this one are left to the cluster that gets the shop. */
const firstIndex = 10_000
/** Carts share this many documents, because creating a million would take longer than all the rest. */
const documentCount = 1_000
/** Guests expire, so an older shop would have too many that are due for deletion. */
const ageMsMax = 7 * dayMs
const seller = { name: 'Large Inc.', address: '1 Main Street', taxId: '', note: '' }

function addProducts({ shop }: ShopStores, { size, nowMs }: BuiltShop): void {
  for (let first = 0; first < size.products; first += catalogChangeItemsMax) {
    const length = Math.min(catalogChangeItemsMax, size.products - first)
    const changes = Array.from({ length }, (_, position) => createProduct(first + position))
    const { result } = applyCatalogChange(shop, { changes, by: 'bench' }, nowMs)
    if (!result.ok || result.value.outcomes.some(({ outcome }) => outcome !== 'created'))
      throw new Error(`the catalog rejected a product: ${JSON.stringify(result).slice(0, 500)}`)
  }
}

function addAccounts({ shop }: ShopStores, { size, nowMs }: BuiltShop): void {
  const digest = new RunningDigest()
  const createdAt = new Date(nowMs - 365 * dayMs).toISOString()
  for (let number = 0; number < size.accounts; number += 1) {
    const account = createAccount(number, createdAt)
    shop.accounts.put(account)
    digest.add(accountText(account))
  }
  shop.accounts.setDigest(digest.toDigest())
}

/**
 * Stores each order in its final status, with its documents. Applying every transition would take three times
 * as long.
 */
function addOrders({ shop }: ShopStores, { size, nowMs }: BuiltShop): void {
  const { orders } = shop
  for (let number = 0; number < size.orders; number += 1) {
    const order = createOrder(number, size, nowMs)
    const index = firstIndex + 2 * number
    const sold = order.status === 'refused' ? [] : order.lines
    const tags = sold.map((_, position) => `k:${order.id.slice(1, 24)}${position}` as Tag)
    for (const tag of tags) orders.insertSold(tag, index)
    orders.insert(order, index, tags)
    if (order.tracking !== undefined) orders.setTracking(order)
    const isPaid = order.history.some(({ status }) => status === 'paid')
    issueDocuments(shop, order, listDueDocuments(shop, order, isPaid), seller, order.createdAt)
  }
  orders.skipTo(size.orders)
}

function addCarts({ local }: ShopStores, { size, nowMs }: BuiltShop): void {
  const random = seededRandom(1)
  const documents = Array.from({ length: documentCount }, (_, number) => {
    const document = CartDocument.create({ clientId: number + 1, lineage: newLineage(random.bytes(12)) })
    const writer = writerId(toCartUser(number, size, nowMs), 'bench', 0)
    for (let entry = 0; entry <= number % 4; entry += 1)
      document.edit({ kind: 'add', variant: toVariantId(random.below(size.products)), quantity: 1 }, writer)
    return { state: document.encode(), hash: document.contentHash(), sequence: 0, isUnfinished: false }
  })
  for (let number = 0; number < size.carts; number += 1)
    local.carts.put({ user: toCartUser(number, size, nowMs), ...cycle(documents, number) })
}

function openShop(directory: string) {
  const options = {
    application,
    createIdentity,
    createIncarnationId: () => createIncarnationId(randomBytes(16)),
  }
  return closing(openStores(directory, options))
}

function build(built: BuiltShop): void {
  using stores = openShop(built.directory)
  // An interrupted build starts over, so it needs no journal. SQLite turns it off only in unsafe mode.
  for (const { database } of [stores.connections.shop, stores.connections.local])
    database.unsafeMode().exec('PRAGMA journal_mode = OFF; PRAGMA cache_size = -1000000')
  const durability = { isFlushed: false }
  stores.shop.transaction(() => {
    stores.shop.currency.set({ code: 'USD', digits: 2 })
    stores.shop.setClusterTimeMs(built.nowMs)
  }, durability)
  for (const add of [addProducts, addAccounts, addOrders, addCarts]) {
    const startedMs = performance.now()
    const database = add === addCarts ? stores.local : stores.shop
    database.transaction(() => add(stores, built), durability)
    console.error(`${add.name} took ${Math.round((performance.now() - startedMs) / 1_000)} s`)
  }
}

/** Returns the shop of this size in `cache`. Builds it, unless a recent run has. */
export function findOrBuildShop(cache: string, size: Size): BuiltShop {
  const directory = join(cache, `large-${size.orders}`)
  const marker = join(directory, 'built-at')
  const describe = (nowMs: number): BuiltShop => ({
    directory,
    size,
    nowMs,
    index: firstIndex + 2 * size.orders,
  })
  const builtAtMs = existsSync(marker) ? Number(readFileSync(marker, 'utf8')) : 0
  if (Date.now() - builtAtMs < ageMsMax) {
    // Opening runs the migrations that were added since.
    openShop(directory)[Symbol.dispose]()
    return describe(builtAtMs)
  }
  console.error(`building ${directory}`)
  rmSync(directory, { recursive: true, force: true })
  const built = describe(Date.now())
  build(built)
  writeFileSync(marker, String(built.nowMs))
  return built
}
