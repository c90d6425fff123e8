/**
 * The storage side of `souk recover`: assigns a surviving node's three databases to a new cluster. A marker
 * file blocks startup until all three are rewritten, and a repeated recovery skips those that already are.
 */

import { noteReleaseChange } from '#node/core/cluster/commands.ts'
import type { MemberRecord } from '#node/core/cluster/member.ts'
import { emptyHoldNote } from '#node/core/cluster/timelines/hold-note.ts'
import { skipAhead } from '#node/core/cluster/timelines/timeline.ts'
import { updateNode } from '#node/core/log/node-row.ts'
import type { AppliedState } from '#node/core/log/rows.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { StorageError } from '#util/errors.ts'
import type { ClusterId, MemberId } from '#util/ids.ts'
import {
  connect,
  createStores,
  readClusterId,
  readStaleReason,
  withReleaseCheck,
  type Stores,
  type StoreHandles,
} from './databases.ts'
import type { StateDefinition, StateModules } from './definition.ts'
import { DirectoryStorage, type StoreName } from './storage.ts'

/**
 * The databases of the node that `souk recover` turns into a new cluster, with one method per recovery step.
 */
export type RecoveryStores = ReturnType<typeof openForRecovery<StateModules>>

/**
 * Opens and locks a stopped node's databases for recovery.
 * @throws StorageError if they are missing, corrupt or in use.
 */
export function openForRecovery<Modules extends StateModules>(
  application: StateDefinition<Modules>,
  directory: string,
) {
  const storage = new DirectoryStorage(withReleaseCheck(application), directory, 'recover')
  const open = (name: StoreName): Connection => {
    if (!storage.has(name)) throw new StorageError(directory, `${name}.db is missing; recover another node`)
    return storage.open(name)
  }
  return connect(storage, open, (connections) => {
    const stores = createStores(application, storage, connections, null)
    return {
      ...stores,
      /** Returns the marker of an unfinished recovery, or null. */
      marker: () => storage.recoveryMarker(),
      /** Writes the marker, which prevents a node from starting here until `finish`. */
      begin: (marker: object) => storage.beginRecovery(marker),
      finish: () => storage.unmark('recovering'),
      readClusterId: (name: StoreName) => readClusterId(connections, name),
      /**
       * Returns why the data directory was marked unusable (it is an old copy, or its cluster was replaced),
       * or null.
       */
      staleReason: () => readStaleReason(connections),
      /**
       * Rewrites `shop.db` for the new cluster: `member` becomes the only member, and the catalog version and
       * applied index skip ahead, so that the old cluster's numbers are not reused.
       */
      rebindShop: (clusterId: ClusterId, member: MemberRecord, logStart: AppliedState) =>
        rebindShop(stores, clusterId, member, logStart),
      /**
       * Rewrites `local.db` for the new cluster. It clears the hold (the state in which no primary is
       * elected), and makes this node the home server of every user that it knows.
       */
      rebindLocal: (clusterId: ClusterId, member: MemberId) =>
        stores.local.transaction(() => {
          for (const module of application.modules) module.forgetMembers?.(stores.local)
          connections.local.run('UPDATE home_assignments SET epoch = epoch + 1, home = ?', member)
          stores.local.setHoldNote(emptyHoldNote)
          setClusterId(connections.local, clusterId)
        }),
      /**
       * Empties the Raft log in `log.db` and forgets the peers. Call it last, because the cluster id in
       * `log.db` decides which cluster the node belongs to.
       */
      rebindLog: (clusterId: ClusterId, logStart: AppliedState) => rebindLog(stores, clusterId, logStart),
    }
  })
}

function setClusterId(connection: Connection, clusterId: ClusterId): void {
  const sql = "INSERT OR REPLACE INTO meta (key, value) VALUES ('cluster_id', ?)"
  connection.run(sql, JSON.stringify(clusterId))
}

function rebindLog(stores: Stores & StoreHandles, clusterId: ClusterId, logStart: AppliedState): void {
  const { index, term, config } = logStart
  const { log } = stores.connections
  stores.shop.flush()
  log.transaction(() => {
    log.run('DELETE FROM entries')
    log.run('DELETE FROM peer_incarnations')
    updateNode(log, {
      cluster_id: clusterId,
      stale_reason: null,
      term,
      vote: null,
      snapshot_index: index,
      snapshot_term: term,
      snapshot_config: JSON.stringify(config),
    })
  })
}

function rebindShop(
  { shop, connections: { shop: connection } }: Stores & StoreHandles,
  clusterId: ClusterId,
  member: MemberRecord,
  logStart: AppliedState,
): void {
  shop.transaction((tables) => {
    for (const { id } of tables.members.all()) if (id !== member.id) tables.members.remove(id)
    // Clear the list of removed members, which are never dialed: this node must reach the old cluster's
    // members to make them stop serving.
    connection.run('DELETE FROM removed_members')
    tables.members.put(member)
    noteReleaseChange(tables)
    // Clear the history of which members stored which users' data, because the other members' data is now
    // lost.
    tables.members.setPlacements([])
    tables.members.setVersion(logStart.index)
    tables.versions.skipTo(skipAhead(tables.versions.current().version, clusterId))
    shop.setReplicationMode('log')
    shop.setApplied(logStart)
    setClusterId(connection, clusterId)
  })
}
