/** Prepares a snapshot of `shop.db` for sending, and validates a received one. */
import type Database from 'better-sqlite3'
import type { ClusterId, LogIndex } from '../../../util/ids.ts'
import type { AppliedState } from '../../log/rows.ts'
import type { CatalogState } from '../../../shop/catalog/versions-table.ts'
import { Connection } from '../../sqlite/connection.ts'
import { Meta } from '../../sqlite/meta.ts'
import { snapshotRejected } from './format.ts'
import { clusterMeta, clusterTables } from '../../../shop/schema/shop.ts'
import { ShopTables } from '../shop-tables.ts'
import { computeCatalogDigest } from '../../../shop/catalog/canonical.ts'

/** The kinds of snapshot that members exchange. */
export type SnapshotKind = 'full' | 'catalog'
/** The kinds of snapshot that a node can create. */
export type CopyKind = SnapshotKind | 'backup'
/** The log position, catalog version and member list version of a database. */
type SnapshotState = {
  readonly applied: AppliedState
  readonly catalog: CatalogState
  readonly membersVersion: LogIndex
}
/** Statistics of a snapshot, shown to operators. */
export type ShopContents = {
  readonly orders: number
  /** The newest order's number, or null if there are no orders. */
  readonly newestOrder: string | null
  readonly accounts: number
}
/** The metadata of a snapshot. */
export type SnapshotMetadata = SnapshotState & { readonly contents: ShopContents }
/** The state of a node's database, or of a snapshot that could replace it. */
export type ShopState = SnapshotState & {
  readonly clusterId: ClusterId | null
  readonly feed: 'log' | 'broadcast'
}

/** Size of the recent catalog versions included, so that the receiver can serve members that lag slightly. */
const versionsSizeBytesMax = 8 * 1024 * 1024
/** Above this fraction of free pages, VACUUM is cheaper than sending them. */
const freePageRatioMax = 0.5

/** Reads a database's replication state. */
export function readShopState(tables: ShopTables): ShopState {
  return {
    applied: tables.applied(),
    catalog: tables.versions.current(),
    membersVersion: tables.members.version(),
    clusterId: tables.clusterId(),
    feed: tables.replicationMode(),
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
 * Deletes the rows that this kind of snapshot omits, zeroing their bytes, and returns its metadata. Journaling is off,
 * because a crash discards the snapshot anyway.
 */
export function stripSnapshot(database: Database.Database, kind: CopyKind): SnapshotMetadata {
  database.pragma('journal_mode = OFF')
  database.pragma('synchronous = OFF')
  database.pragma('secure_delete = ON')
  database.pragma('foreign_keys = OFF')
  const connection = new Connection('snapshot', database)
  const tables = new ShopTables(connection)
  const { applied, catalog, membersVersion } = readShopState(tables)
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
  if (free > pages * freePageRatioMax) database.exec('VACUUM')
  return { applied, catalog, membersVersion, contents }
}

/** Checks that a snapshot is of this cluster and not older than the node's state. @throws `conflict` */
export function checkNotOlder(copy: ShopState, own: ShopState, kind: SnapshotKind): void {
  if (copy.clusterId === null || (own.clusterId !== null && copy.clusterId !== own.clusterId))
    throw snapshotRejected('it is of another cluster')
  if (copy.catalog.version < own.catalog.version)
    throw snapshotRejected(
      `its catalog version ${copy.catalog.version} is older than ${own.catalog.version} here`,
    )
  if (kind === 'full' && own.feed === 'log' && copy.applied.index < own.applied.index)
    throw snapshotRejected(`its log index ${copy.applied.index} is before ${own.applied.index} here`)
}

/**
 * Validates a received snapshot, including its catalog digest, and sets the replication mode in it.
 * @throws `conflict` if the snapshot is rejected.
 */
export function validateSnapshot(database: Database.Database, own: ShopState, kind: SnapshotKind): ShopState {
  const connection = new Connection('snapshot', database)
  const meta = new Meta(connection)
  const copy = readShopState(new ShopTables(connection))
  checkNotOlder(copy, own, kind)
  const texts = database.prepare<[], string>('SELECT json FROM products').pluck().iterate()
  if (computeCatalogDigest(texts) !== copy.catalog.digest)
    throw snapshotRejected('its digest is not that of its products')
  connection.transaction(() => {
    meta.set('feed', kind === 'full' ? 'log' : 'broadcast')
    if (kind === 'catalog') meta.delete('applied')
  })
  return readShopState(new ShopTables(connection))
}

/**
 * Copies the node's member list into a catalog snapshot if it is newer. Never use this on a full snapshot: log replay must
 * start from exactly the snapshot's rows, or the state machine diverges.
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
