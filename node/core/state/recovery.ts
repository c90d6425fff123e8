/**
 * The storage side of `souk recover`: rebinds a survivor's databases to a new cluster. A marker file blocks startup until
 * all three are done, and a repeated recovery skips the finished ones.
 */
import { StorageError, assert } from '../../util/errors.ts'
import type { ClusterId, LogIndex, MemberId, Term } from '../../util/ids.ts'
import type { MemberRecord } from '../cluster/member.ts'
import type { RaftConfig } from '../raft/types.ts'
import type { Stores } from './databases.ts'
import type { RecoveryRecord } from '../log/incarnations.ts'
import { mergeRecoveryRecords } from '../cluster/incarnations/recovery-record.ts'
import type { Connection } from '../sqlite/connection.ts'
import { forkCatalog } from './fork.ts'
import { LocalDatabase } from './local.ts'
import { LogStore } from '../log/store.ts'
import { DirectoryStorage } from './storage.ts'
import type { RecoveryMarker, StoreName } from './storage.ts'
import { ShopDatabase } from './shop.ts'

/** The snapshot position at which the new cluster's log starts. */
export type LogStart = { readonly index: LogIndex; readonly term: Term; readonly config: RaftConfig }

/** A survivor's databases, with the steps of a recovery. */
export type RecoveryStores = Stores & {
  /** Returns the marker of an unfinished recovery, or null. */
  marker(): RecoveryMarker | null
  /** Writes the marker, which prevents a node from starting here until `finish`. */
  begin(marker: RecoveryMarker): void
  /** Returns the cluster id currently stored in a database. */
  readClusterId(name: StoreName): ClusterId | null
  count(what: 'orders' | 'accounts' | 'carts' | 'outbox'): number
  /** Rewrites `shop.db`: `member` is the only member, and the catalog version and applied index join the new timeline. */
  rebindShop(clusterId: ClusterId, member: MemberRecord, logStart: LogStart): void
  /** Rewrites `local.db`: this node becomes the home server of every user it knows. */
  rebindLocal(clusterId: ClusterId, member: MemberId): void
  /** Rewrites `log.db` to an empty log with no peer incarnations. Call it last: its cluster id is authoritative. */
  rebindLog(succession: RecoveryRecord, logStart: LogStart): void
  /** Returns why this directory is fenced, or null. */
  superseded(): string | null
  finish(): void
  close(): void
}

/** Opens and locks a stopped node's databases for recovery. @throws StoreFailure if they are missing, corrupt or in use. */
export function openForRecovery(directory: string): RecoveryStores {
  const place = new DirectoryStorage(directory, 'recover')
  const opened: Connection[] = []
  try {
    const [log, local, shop] = (['log', 'local', 'shop'] as const).map((name) => {
      if (!place.has(name))
        throw new StorageError(
          directory,
          `${name}.db is missing: this node is no survivor; recover another one`,
        )
      const connection = place.open(name)
      opened.push(connection)
      return connection
    })
    assert(log !== undefined && local !== undefined && shop !== undefined, 'three were opened')
    return recoveryStores(place, { log, local, shop })
  } catch (error) {
    for (const connection of opened) connection.close()
    place.release()
    throw error
  }
}

type Connections = { readonly [N in StoreName]: Connection }

function setClusterId(connection: Connection, clusterId: ClusterId): void {
  const sql = "INSERT OR REPLACE INTO meta (key, value) VALUES ('cluster_id', ?)"
  connection.run(sql, JSON.stringify(clusterId))
}

function readClusterId(connections: Connections, name: StoreName): ClusterId | null {
  if (name === 'log')
    return connections.log.one<{ id: ClusterId | null }>('SELECT cluster_id AS id FROM node')?.id ?? null
  const sql = "SELECT value FROM meta WHERE key = 'cluster_id'"
  const row = connections[name].one<{ value: string }>(sql)
  return row === undefined ? null : (JSON.parse(row.value) as ClusterId)
}

function rebindLocal(local: Connection, clusterId: ClusterId, member: MemberId): void {
  local.transaction(() => {
    local.run("UPDATE carts SET delivered = '{}'")
    local.run('UPDATE sessions SET epoch = epoch + 1, home = ?', member)
    setClusterId(local, clusterId)
  })
}

function rebindLog(log: Connection, succession: RecoveryRecord, { index, term, config }: LogStart): void {
  const { successions } = log.one<{ successions: string }>('SELECT successions FROM node') ?? {
    successions: '[]',
  }
  const known = JSON.parse(successions) as RecoveryRecord[]
  log.transaction(() => {
    log.run('DELETE FROM entries')
    log.run('DELETE FROM peer_lives')
    log.run(
      `UPDATE node SET cluster_id = ?, successions = ?, superseded = NULL, term = ?, vote = NULL,
       snapshot_index = ?, snapshot_term = ?, snapshot_config = ?`,
      succession.to,
      JSON.stringify(mergeRecoveryRecords(known, [succession]) ?? known),
      term,
      index,
      term,
      JSON.stringify(config),
    )
  })
}

function rebindShop(
  { shop, connection }: { shop: ShopDatabase; connection: Connection },
  clusterId: ClusterId,
  member: MemberRecord,
  logStart: LogStart,
): void {
  shop.transaction((tables) => {
    for (const { id } of tables.members.all()) if (id !== member.id) tables.members.remove(id)
    // Removed members are never dialed, but the former members must be reached in order to fence them.
    connection.run('DELETE FROM removed_members')
    tables.members.put(member)
    // Carts held only by the other members are lost, so no earlier placement needs to be consulted.
    tables.members.setPlacements([])
    tables.members.setVersion(logStart.index)
    forkCatalog(tables, clusterId)
    shop.setFeed('log')
    shop.setApplied(logStart)
    setClusterId(connection, clusterId)
  })
}

function recoveryStores(place: DirectoryStorage, connections: Connections): RecoveryStores {
  const shop = new ShopDatabase(connections.shop, place.directory)
  const count = (connection: Connection, table: string): number =>
    connection.one<{ count: number }>(`SELECT count(*) AS count FROM ${table}`)?.count ?? 0
  return {
    log: new LogStore(connections.log, null),
    shop,
    local: new LocalDatabase(connections.local),
    marker: () => place.recoveryMarker(),
    begin: (marker) => place.beginRecovery(marker),
    readClusterId: (name) => readClusterId(connections, name),
    count: (what) =>
      what === 'orders' || what === 'accounts'
        ? count(connections.shop, what)
        : count(connections.local, what),
    rebindShop: (clusterId, member, logStart) =>
      rebindShop({ shop, connection: connections.shop }, clusterId, member, logStart),
    rebindLocal: (clusterId, member) => rebindLocal(connections.local, clusterId, member),
    rebindLog: (succession, logStart) => {
      shop.flush()
      rebindLog(connections.log, succession, logStart)
    },
    superseded: () =>
      connections.log.one<{ superseded: string | null }>('SELECT superseded FROM node')?.superseded ?? null,
    finish: () => place.endRecovery(),
    close: () => {
      for (const connection of Object.values(connections)) connection.close()
      place.release()
    },
  }
}
