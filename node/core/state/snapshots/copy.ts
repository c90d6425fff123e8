/** Prepares a snapshot of `shop.db` for sending, and validates a received one. */

import type Database from 'better-sqlite3'
import type { CatalogState } from '#node/core/log/catalog-versions.ts'
import type { AppliedState } from '#node/core/log/rows.ts'
import { Connection } from '#node/core/sqlite/connection.ts'
import { readPragma } from '#node/core/sqlite/pragma.ts'
import { select, type Declaration, type Layout } from '#node/core/state/layout.ts'
import { CoreRows } from '#node/core/state/rows.ts'
import { RunningDigest } from '#util/digest.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import { snapshotRejected } from './format.ts'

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
/** The metadata of a snapshot. `stats` has the results of the modules' `snapshotStats`. */
export type SnapshotMetadata = SnapshotState & { readonly stats: Readonly<Record<string, number>> }
/** The state of a node's database, or of a snapshot that could replace it. */
export type ShopState = SnapshotState & {
  readonly clusterId: ClusterId | null
  readonly replicationMode: 'log' | 'broadcast'
}

/**
 * Most bytes of catalog change history in a snapshot. The receiver uses it to update members that lag
 * slightly.
 */
const versionsSizeBytesMax = 8 * 1024 * 1024
/** A snapshot is vacuumed before sending if more than this fraction of its pages is free. */
const freePageRatioMax = 0.5

/** Reads a database's replication state. */
export function readShopState(tables: CoreRows): ShopState {
  return {
    applied: tables.applied(),
    catalog: tables.versions.current(),
    membersVersion: tables.members.version(),
    clusterId: tables.clusterId(),
    replicationMode: tables.replicationMode(),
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

/** Deletes the rows that describe a cluster, which a restore must not carry into the new one. */
export function deleteClusterRows(database: Database.Database, layout: Layout): void {
  const isOmitted = ({ backup }: Declaration): boolean => backup === false
  for (const table of select(layout.tables, isOmitted)) database.exec(`DELETE FROM ${table}`)
  for (const key of select(layout.meta, isOmitted))
    database.prepare('DELETE FROM meta WHERE key = ?').run(key)
}

/**
 * Deletes the rows that this kind of snapshot omits, zeroing their bytes, and returns its metadata.
 * Journaling is off, because a crash discards the snapshot anyway.
 */
export function stripSnapshot(database: Database.Database, layout: Layout, kind: CopyKind): SnapshotMetadata {
  // SQLite turns the journal off only in unsafe mode (test/findings/better-sqlite3-journal-off-ignored.sh).
  database.unsafeMode().exec('PRAGMA journal_mode = OFF').unsafeMode(false)
  database.pragma('synchronous = OFF')
  database.pragma('secure_delete = ON')
  database.pragma('foreign_keys = OFF')
  const rows = new CoreRows(new Connection('snapshot', database), layout)
  const { applied, catalog, membersVersion } = readShopState(rows)
  const stats: Record<string, number> = {}
  for (const [name, sql] of Object.entries(layout.snapshotStats))
    stats[name] = Number(database.prepare(sql).pluck().get() ?? 0)
  database.exec('BEGIN')
  dropOldVersions(database)
  if (kind === 'backup') deleteClusterRows(database, layout)
  database.exec('COMMIT')
  const pages = readPragma(database, 'page_count')
  const free = readPragma(database, 'freelist_count')
  if (free > pages * freePageRatioMax) database.exec('VACUUM')
  return { applied, catalog, membersVersion, stats }
}

/**
 * Checks that a snapshot is of this cluster and not older than the node's state.
 * @throws `conflict`
 */
export function checkNotOlder(copy: ShopState, own: ShopState, kind: SnapshotKind): void {
  if (copy.clusterId === null || (own.clusterId !== null && copy.clusterId !== own.clusterId))
    throw snapshotRejected('it is of another cluster')
  if (copy.catalog.version < own.catalog.version)
    throw snapshotRejected(
      `its catalog version ${copy.catalog.version} is older than ${own.catalog.version} here`,
    )
  if (own.replicationMode !== 'log') return
  // Reject a catalog snapshot if this node now follows the log. A non-voter can become a learner while it
  // waits for the snapshot, and a learner also needs the private rows, which a catalog snapshot lacks.
  if (kind === 'catalog') throw snapshotRejected('it has only the catalog, and this node follows the log')
  if (copy.applied.index < own.applied.index)
    throw snapshotRejected(`its log index ${copy.applied.index} is before ${own.applied.index} here`)
}

/**
 * Validates a received snapshot and its catalog digest. It also stores in the snapshot how the node gets
 * later changes: from the log after a full snapshot, and from broadcasts after a catalog snapshot.
 * @throws `conflict` if the snapshot is rejected.
 */
export function validateSnapshot(
  database: Database.Database,
  layout: Layout,
  own: ShopState,
  kind: SnapshotKind,
): ShopState {
  const rows = new CoreRows(new Connection('snapshot', database), layout)
  checkNotOlder(readShopState(rows), own, kind)
  const digest = new RunningDigest()
  for (const table of select(layout.tables, ({ catalog }) => catalog === 'source'))
    for (const json of database.prepare<[], string>(`SELECT json FROM "${table}"`).pluck().iterate())
      digest.add(json)
  if (digest.toDigest() !== rows.versions.current().digest)
    throw snapshotRejected('its catalog does not match its digest')
  rows.transaction(() => {
    rows.setReplicationMode(kind === 'full' ? 'log' : 'broadcast')
    if (kind === 'catalog') rows.clearApplied()
  })
  return readShopState(rows)
}

/**
 * Copies the node's member list into a catalog snapshot if it is newer. Never use this on a full snapshot:
 * log replay must start from exactly the snapshot's rows, or the state machine diverges.
 */
export function copyNewerMembers(database: Database.Database, own: CoreRows): void {
  const connection = new Connection('snapshot', database)
  const copy = new CoreRows(connection, own.layout)
  if (own.members.version() <= copy.members.version()) return
  connection.transaction(() => {
    connection.run('DELETE FROM members')
    connection.run('DELETE FROM removed_members')
    for (const id of own.members.removed()) copy.members.remove(id)
    for (const member of own.members.all()) copy.members.put(member)
    copy.members.setVersion(own.members.version())
    copy.setClusterLevel(own.clusterLevel())
  })
}
