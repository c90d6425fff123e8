/** Prepares a copy of `shop.db` before it is sent, and checks it before it is taken. */
import type Database from 'better-sqlite3'
import type { ClusterId, LogIndex } from '../../kit/ids.ts'
import type { AppliedState } from '../../log/rows.ts'
import type { CatalogState } from '../../catalog/versions-table.ts'
import { Connection } from '../../sqlite/connection.ts'
import { Meta } from '../../sqlite/meta.ts'
import { notTaken } from './format.ts'
import { clusterMeta, clusterTables } from '../shop-schema.ts'
import { ShopTables } from '../shop-tables.ts'
import { catalogDigestOf } from '../../catalog/canonical.ts'

/** The kinds of snapshot that a member can take from another one. */
export type SnapshotKind = 'full' | 'catalog'
export type CopyKind = SnapshotKind | 'backup'
/** How far the rows of a copy, or of a node, go. */
type SnapshotState = {
  readonly applied: AppliedState
  readonly catalog: CatalogState
  readonly membersVersion: LogIndex
}
/** The summary of a copy, for people. */
export type ShopContents = {
  readonly orders: number
  /** The number of the newest order; null when none was placed. */
  readonly newestOrder: string | null
  readonly accounts: number
}
/** Travels beside the bytes of a copy. */
export type CopyState = SnapshotState & { readonly contents: ShopContents }
/** The state of a node's rows, or of a copy that could replace them. */
export type ShopState = SnapshotState & {
  readonly clusterId: ClusterId | null
  readonly feed: 'log' | 'broadcast'
}

/** Catalog versions that travel along, so that the receiver can help a member that is a little behind. */
const versionsSizeBytesMax = 8 * 1024 * 1024
/** With a larger share of free pages, writing the file anew is cheaper than sending them. */
const freeShareMax = 0.5

export function stateOf(tables: ShopTables): ShopState {
  return {
    applied: tables.applied(),
    catalog: tables.versions.current(),
    membersVersion: tables.members.version(),
    clusterId: tables.clusterId(),
    feed: tables.feed(),
  }
}

function dropOldVersions(database: Database.Database): void {
  const rows = database
    .prepare('SELECT version, size_bytes AS size FROM catalog_versions ORDER BY version DESC')
    .all() as { version: number; size: number }[]
  let sizeBytes = 0
  const firstDropped = rows.find(({ size }) => (sizeBytes += size) > versionsSizeBytesMax)
  if (firstDropped !== undefined)
    database.prepare('DELETE FROM catalog_versions WHERE version <= ?').run(firstDropped.version)
}

/**
 * Makes a copy ready to be sent, and returns its state. With secure_delete it loses also the bytes of the rows that stay
 * behind. Nothing protects the copy from a crash, because it is worth nothing after one.
 */
export function strip(database: Database.Database, kind: CopyKind): CopyState {
  database.pragma('journal_mode = OFF')
  database.pragma('synchronous = OFF')
  database.pragma('secure_delete = ON')
  database.pragma('foreign_keys = OFF')
  const connection = new Connection('snapshot', database)
  const tables = new ShopTables(connection)
  const { applied, catalog, membersVersion } = stateOf(tables)
  const contents = {
    orders: tables.orders.state().count,
    newestOrder: tables.orders.newestNumber(),
    accounts: tables.accounts.count(),
  }
  database.exec('BEGIN')
  dropOldVersions(database)
  if (kind === 'backup') {
    for (const table of clusterTables) database.exec(`DELETE FROM ${table}`)
    for (const key of clusterMeta) database.prepare('DELETE FROM meta WHERE key = ?').run(key)
  }
  database.exec('COMMIT')
  const pages = Number(database.pragma('page_count', { simple: true }))
  const free = Number(database.pragma('freelist_count', { simple: true }))
  if (free > pages * freeShareMax) database.exec('VACUUM')
  return { applied, catalog, membersVersion, contents }
}

/** Throws Fault when the copy is older than the node's rows, or of another cluster. Called before and after the long checks. */
export function refuseOlder(copy: ShopState, own: ShopState, kind: SnapshotKind): void {
  if (copy.clusterId === null || (own.clusterId !== null && copy.clusterId !== own.clusterId))
    throw notTaken('it is of another cluster')
  if (copy.catalog.version < own.catalog.version)
    throw notTaken(`its catalog version ${copy.catalog.version} is older than ${own.catalog.version} here`)
  if (kind === 'full' && own.feed === 'log' && copy.applied.index < own.applied.index)
    throw notTaken(`its log index ${copy.applied.index} is before ${own.applied.index} here`)
}

/**
 * Checks the rows of a received copy against its own digest, and notes the feed that this node follows with it. Throws Fault
 * when the copy is not taken.
 */
export function adopt(database: Database.Database, own: ShopState, kind: SnapshotKind): ShopState {
  const connection = new Connection('snapshot', database)
  const meta = new Meta(connection)
  const copy = stateOf(new ShopTables(connection))
  refuseOlder(copy, own, kind)
  const texts = database.prepare<[], string>('SELECT json FROM products').pluck().iterate()
  if (catalogDigestOf(texts) !== copy.catalog.digest) throw notTaken('its digest is not that of its products')
  connection.transaction(() => {
    meta.set('feed', kind === 'full' ? 'log' : 'broadcast')
    if (kind === 'catalog') meta.delete('applied')
  })
  return stateOf(new ShopTables(connection))
}

/**
 * Keeps the newer member list (by log index) in a catalog copy. Never call this for a full copy: the log goes on from exactly
 * its rows, and with others applying would decide differently here.
 */
export function keepNewerMembers(database: Database.Database, own: ShopTables): void {
  const connection = new Connection('snapshot', database)
  const copy = new ShopTables(connection)
  if (own.members.version() <= copy.members.version()) return
  connection.transaction(() => {
    connection.run('DELETE FROM members')
    connection.run('DELETE FROM removed_members')
    for (const id of own.members.removed()) copy.members.remove(id)
    for (const member of own.members.all()) copy.members.put(member)
    copy.members.setVersion(own.members.version())
  })
}
