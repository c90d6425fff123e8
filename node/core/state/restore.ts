/** The storage side of `souk restore`: creates a new cluster's first databases from a backup. */

import { createNode } from '#node/core/log/node-row.ts'
import type { Identity } from '#node/core/log/store.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { StorageError } from '#util/errors.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import { connect, createStores, type Stores, type StoreHandles, type StoresOf } from './databases.ts'
import type { StateDefinition, StateModules } from './definition.ts'
import { deleteClusterRows } from './snapshots/copy.ts'
import { DirectoryStorage, MemoryStorage, storeNames, type StoreName } from './storage.ts'

/** The databases of a restore in progress. */
export type RestoringStores = Stores &
  Omit<StoreHandles, 'close'> & {
    /**
     * Deletes the rows that describe the backed-up cluster itself, such as its members. They are needed only
     * while its log is replayed.
     */
    forgetCluster(): void
    /** Initializes the new cluster, with a log that starts after `index`. */
    begin(clusterId: ClusterId, index: LogIndex): void
    /** Closes the databases. A node can start in the directory only if `isDone` is true. */
    close(isDone: boolean): void
  }

/**
 * Locks a directory, and marks it so that no node starts in it.
 * @throws StorageError if it already holds a node.
 */
export function claimForRestore({ layout }: StateDefinition, directory: string): DirectoryStorage {
  const files = new DirectoryStorage(layout, directory, 'restore')
  if (storeNames.some((name) => files.has(name))) {
    files.release()
    throw new StorageError(files.title, 'the directory already holds a node; restore into an empty directory')
  }
  files.mark('restoring')
  return files
}

/**
 * Creates the databases for a restore, with `shopBytes` as `shop.db`. A null `directory` means memory.
 * @throws StorageError if the directory already holds a node.
 */
export function openForRestore<Modules extends StateModules>(
  application: StateDefinition<Modules>,
  directory: string | null,
  { memberId, privateKey }: Pick<Identity, 'memberId' | 'privateKey'>,
  shopBytes: Iterable<Uint8Array>,
): RestoringStores & StoresOf<Modules> {
  const files = directory === null ? null : claimForRestore(application, directory)
  const storage = files ?? new MemoryStorage(application.layout)
  const create = (name: StoreName): Connection =>
    name === 'shop' ? storage.createFromBytes(name, shopBytes) : storage.create(name)
  return connect(storage, create, (connections) => {
    createNode(connections.log, memberId, privateKey)
    const stores = createStores(application, storage, connections, null)
    return {
      ...stores,
      forgetCluster: () => {
        connections.shop.transaction(() => deleteClusterRows(connections.shop.database, application.layout))
        connections.shop.invalidateCaches()
      },
      begin: (clusterId, index) => begin(stores, clusterId, index),
      close: (isDone) => {
        for (const name of storeNames) connections[name].close()
        if (isDone) files?.unmark('restoring')
        files?.release()
      },
    }
  })
}

/**
 * Bootstraps a cluster on the restored rows. The node adds itself as a member at startup (`cluster.create`).
 */
function begin({ log, shop, local }: Stores, clusterId: ClusterId, index: LogIndex): void {
  const config = { voters: [log.identity().memberId], learners: [] }
  shop.transaction(() => {
    shop.setClusterId(clusterId)
    // Clear the feature level. `cluster.create` then sets it to the level of the new cluster's first node.
    shop.setClusterLevel(null)
    shop.setReplicationMode('log')
    shop.setApplied({ index, term: 1, config })
  })
  local.setClusterId(clusterId)
  log.bootstrap(clusterId)
  log.resetTo(index, 1, config)
}
