/** Builds the databases of the large shop. They belong to no cluster yet. */

import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cycle } from '#bench/shop.ts'
import { CartDocument, newDocumentId, writerId } from '#crdt/cart.ts'
import { createIdentity } from '#node/core/network/transport.ts'
import { openStores } from '#node/core/state/databases.ts'
import type { ShopStores } from '#node/modules.ts'
import { application } from '#server/modules.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { closing } from '#util/closing.ts'
import { dayMs } from '#util/durations.ts'
import { createIncarnationId } from '#util/ids.ts'
import { History } from './history.ts'
import { toCartUser, toVariantId, type Size } from './rows.ts'

/** A built shop. Its rows are those of `rows.ts` at the time `nowMs`, and use log indexes below `index`. */
export type BuiltShop = {
  readonly directory: string
  readonly size: Size
  readonly nowMs: number
  readonly index: number
}

/** Carts share this many documents, because creating a million would take longer than all the rest. */
const documentCount = 1_000
/** Guests expire, so an older shop would have too many that are due for deletion. */
const ageMsMax = 7 * dayMs

function addCarts({ local }: ShopStores, size: Size, nowMs: number): void {
  const random = seededRandom(1)
  const documents = Array.from({ length: documentCount }, (_, number) => {
    const document = CartDocument.create({
      clientId: number + 1,
      documentId: newDocumentId(random.bytes(12)),
    })
    const writer = writerId(toCartUser(number, size, nowMs), 'bench', 0)
    for (let entry = 0; entry <= number % 4; entry += 1)
      document.edit({ kind: 'add', variant: toVariantId(random.below(size.products)), quantity: 1 }, writer)
    return { state: document.encode(), hash: document.contentHash(), sequence: 0, isUnfinished: false }
  })
  for (let number = 0; number < size.carts; number += 1)
    local.carts.put({ user: toCartUser(number, size, nowMs), ...cycle(documents, number) })
}

/** Opens the databases of a built shop. */
export function openShop(directory: string) {
  const options = {
    application,
    createIdentity,
    createIncarnationId: () => createIncarnationId(randomBytes(16)),
  }
  return closing(openStores(directory, options))
}

function build(directory: string, size: Size): BuiltShop {
  using stores = openShop(directory)
  // An interrupted build starts over, so it needs no journal. SQLite turns it off only in unsafe mode.
  for (const { database } of [stores.connections.shop, stores.connections.local])
    database.unsafeMode().exec('PRAGMA journal_mode = OFF; PRAGMA cache_size = -1000000')
  const nowMs = Date.now()
  const history = new History(stores, size, nowMs)
  const steps = [
    ['products', stores.shop, () => history.addProducts()],
    ['accounts', stores.shop, () => history.addAccounts()],
    ['orders', stores.shop, () => history.addOrders()],
    ['carts', stores.local, () => addCarts(stores, size, nowMs)],
  ] as const
  for (const [name, database, add] of steps) {
    const startedMs = performance.now()
    database.transaction(add, { isFlushed: false })
    console.error(`${size[name]} ${name} took ${Math.round((performance.now() - startedMs) / 1_000)} s`)
  }
  return { directory, size, nowMs, index: history.index + 1 }
}

/** Returns the shop of this size in `cache`. Builds it, unless a recent run has. */
export function findOrBuildShop(cache: string, size: Size): BuiltShop {
  const directory = join(cache, `large-${size.orders}`)
  const marker = join(directory, 'built.json')
  const found = existsSync(marker) ? (JSON.parse(readFileSync(marker, 'utf8')) as BuiltShop) : null
  if (found !== null && Date.now() - found.nowMs < ageMsMax) {
    // Opening the shop runs the migrations that were added since it was built.
    openShop(directory)[Symbol.dispose]()
    return { ...found, directory }
  }
  console.error(`building ${directory}`)
  rmSync(directory, { recursive: true, force: true })
  const built = build(directory, size)
  writeFileSync(marker, JSON.stringify(built))
  return built
}
