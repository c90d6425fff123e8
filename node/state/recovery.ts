/**
 * Gives the three databases of a survivor to a new cluster, for `souk recover`. A marker is on disk from before the first file
 * changes until after the last one has. No node starts while it is there, and a repeated recovery skips finished steps.
 */
import { StoreFailure, assert } from '../kit/faults.ts'
import type { ClusterId, LogIndex, MemberId, Term } from '../kit/ids.ts'
import type { MemberRecord } from '../cluster/member.ts'
import type { RaftConfig } from '../raft/types.ts'
import type { Stores } from './databases.ts'
import type { Succession } from '../log/lives.ts'
import { mergedSuccessions } from '../cluster/lives/succession-rules.ts'
import type { Connection } from '../sqlite/connection.ts'
import { forkCatalog } from './fork.ts'
import { LocalDatabase } from './local.ts'
import { LogStore } from '../log/store.ts'
import { DirectoryPlace } from './places.ts'
import type { RecoveryMarker, StoreName } from './places.ts'
import { ShopDatabase } from './shop.ts'

/** Where the new cluster's log begins. */
export type Beginning = { readonly index: LogIndex; readonly term: Term; readonly config: RaftConfig }

export type RecoveryStores = Stores & {
  /** The recovery that was begun here and not finished. */
  marker(): RecoveryMarker | null
  /** From here on no node starts in this directory until `finish`. */
  begin(marker: RecoveryMarker): void
  /** The cluster id that a file holds now. */
  clusterIdOf(name: StoreName): ClusterId | null
  count(what: 'orders' | 'accounts' | 'carts' | 'outbox'): number
  /** `shop.db`: the only member, a catalog version of the new timeline, everything applied through `beginning`. */
  rebindShop(clusterId: ClusterId, member: MemberRecord, beginning: Beginning): void
  /** `local.db`: this node is home of every user whose cart it has. */
  rebindLocal(clusterId: ClusterId, member: MemberId): void
  /** `log.db`: an empty log behind `beginning`, without memories of peers. Comes last, because its cluster id counts. */
  rebindLog(succession: Succession, beginning: Beginning): void
  /** Why no node may start in this directory; null when one may. */
  superseded(): string | null
  finish(): void
  close(): void
}

/** Throws StoreFailure when the directory holds no node, is damaged, or a node is running in it. */
export function openForRecovery(directory: string): RecoveryStores {
  const place = new DirectoryPlace(directory, 'recover')
  const opened: Connection[] = []
  try {
    const [log, local, shop] = (['log', 'local', 'shop'] as const).map((name) => {
      if (!place.has(name))
        throw new StoreFailure(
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

function clusterIdOf(connections: Connections, name: StoreName): ClusterId | null {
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

function rebindLog(log: Connection, succession: Succession, { index, term, config }: Beginning): void {
  const { successions } = log.one<{ successions: string }>('SELECT successions FROM node') ?? {
    successions: '[]',
  }
  const known = JSON.parse(successions) as Succession[]
  log.transaction(() => {
    log.run('DELETE FROM entries')
    log.run('DELETE FROM peer_lives')
    log.run(
      `UPDATE node SET cluster_id = ?, successions = ?, superseded = NULL, term = ?, vote = NULL,
       snapshot_index = ?, snapshot_term = ?, snapshot_config = ?`,
      succession.to,
      JSON.stringify(mergedSuccessions(known, [succession]) ?? known),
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
  beginning: Beginning,
): void {
  shop.transaction((tables) => {
    for (const { id } of tables.members.all()) if (id !== member.id) tables.members.remove(id)
    // Removed members are never dialled, but the former members must be told of the new cluster.
    connection.run('DELETE FROM removed_members')
    tables.members.put(member)
    // Carts that only the others had are lost, so nobody need be asked for them.
    tables.members.setPlacements([])
    tables.members.setVersion(beginning.index)
    forkCatalog(tables, clusterId)
    shop.setFeed('log')
    shop.setApplied(beginning)
    setClusterId(connection, clusterId)
  })
}

function recoveryStores(place: DirectoryPlace, connections: Connections): RecoveryStores {
  const shop = new ShopDatabase(connections.shop, place.directory)
  const count = (connection: Connection, table: string): number =>
    connection.one<{ count: number }>(`SELECT count(*) AS count FROM ${table}`)?.count ?? 0
  return {
    log: new LogStore(connections.log, null),
    shop,
    local: new LocalDatabase(connections.local),
    marker: () => place.recoveryMarker(),
    begin: (marker) => place.beginRecovery(marker),
    clusterIdOf: (name) => clusterIdOf(connections, name),
    count: (what) =>
      what === 'orders' || what === 'accounts'
        ? count(connections.shop, what)
        : count(connections.local, what),
    rebindShop: (clusterId, member, beginning) =>
      rebindShop({ shop, connection: connections.shop }, clusterId, member, beginning),
    rebindLocal: (clusterId, member) => rebindLocal(connections.local, clusterId, member),
    rebindLog: (succession, beginning) => {
      shop.flush()
      rebindLog(connections.log, succession, beginning)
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
