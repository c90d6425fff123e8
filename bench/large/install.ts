/**
 * Gives the built shop to the stopped nodes of a new cluster, as if each had installed a snapshot and got
 * every cart.
 */

import { closeSync, copyFileSync, fsyncSync, openSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { cycle } from '#bench/shop.ts'
import type { Placement } from '#node/core/cluster/members-table.ts'
import { connect, createStores } from '#node/core/state/databases.ts'
import { DirectoryStorage } from '#node/core/state/storage.ts'
import type { StoredCursors } from '#node/shop/carts/carts-table.ts'
import { application } from '#server/modules.ts'
import { closing } from '#util/closing.ts'
import { dayMs } from '#util/durations.ts'
import { guestDay, isGuest } from '#util/ids.ts'
import type { BuiltShop } from './build.ts'

const usersPerPage = 10_000

/** Opens a node's databases without counting that as a start of the node. */
function openNode(directory: string) {
  const storage = new DirectoryStorage(application.layout, directory)
  const open = storage.open.bind(storage)
  return closing(
    connect(storage, open, (connections) => createStores(application, storage, connections, null)),
  )
}

/**
 * Returns whether a running node has forgotten the server sets of the bootstrap, and has finished its
 * hand-off to the current ones.
 */
export function isSettled(directory: string): boolean {
  const read = (file: string, key: string): unknown => {
    using database = closing(new Database(join(directory, file), { readonly: true }))
    const value = database.prepare<[string], string>('SELECT value FROM meta WHERE key = ?').pluck().get(key)
    return JSON.parse(value ?? 'null')
  }
  const [placement, ...earlier] = read('shop.db', 'placements') as Placement[]
  const cursors = read('local.db', 'cart_cursors') as StoredCursors | null
  const isHandedOff = Object.values(cursors?.members ?? {}).every(({ handOff }) => handOff === null)
  return earlier.length === 0 && cursors?.placement === placement?.since && isHandedOff
}

/**
 * Replaces `target` by a copy of `source`, and runs `sql` on it with the replaced database attached as `own`.
 */
function replaceDatabase(source: string, target: string, sql: string): void {
  const copy = `${target}.new`
  copyFileSync(source, copy)
  {
    using database = closing(new Database(copy))
    database.prepare('ATTACH ? AS own').run(target)
    database.exec(sql)
  }
  // Otherwise the kernel would write gigabytes during the measurement.
  const descriptor = openSync(copy, 'r')
  fsyncSync(descriptor)
  closeSync(descriptor)
  renameSync(copy, target)
}

/**
 * Assigns each cart a home server, and moves the applied index beyond the shop's orders. Returns the applied
 * state.
 */
function adopt(directory: string, { index, nowMs }: BuiltShop) {
  using stores = openNode(directory)
  const { shop, local } = stores
  const homes = shop.members.all().map(({ id }) => id)
  local.transaction(() => {
    let users = local.carts.users(null, usersPerPage)
    for (; users.length > 0; users = local.carts.users(users.at(-1) ?? null, usersPerPage))
      for (const [number, user] of users.entries()) {
        const lastActiveAtMs = isGuest(user) ? guestDay(user) * dayMs : nowMs - (1 + (number % 28)) * dayMs
        local.assignments.put({ user, assignment: { epoch: 1, home: cycle(homes, number) }, lastActiveAtMs })
      }
  })
  shop.setApplied({ ...shop.applied(), index })
  return shop.applied()
}

/**
 * Installs the shop in the data directories of a cluster's three nodes. Each keeps its identity and its
 * watermarks.
 */
export function installShop(built: BuiltShop, [first = '', ...others]: readonly string[]): void {
  const replace = (from: string, to: string, file: string, sql: string): void =>
    replaceDatabase(join(from, file), join(to, file), sql)
  const keepMeta = 'INSERT OR REPLACE INTO meta SELECT * FROM own.meta;'
  replace(built.directory, first, 'shop.db', `${keepMeta} INSERT INTO members SELECT * FROM own.members`)
  replace(built.directory, first, 'local.db', keepMeta)
  const { index, term, config } = adopt(first, built)
  for (const directory of others) {
    replace(first, directory, 'shop.db', 'SELECT 1 FROM own.meta')
    replace(first, directory, 'local.db', keepMeta)
  }
  for (const directory of [first, ...others]) {
    using stores = openNode(directory)
    stores.log.resetTo(index, term, config)
  }
}
