/** The storage side of `souk restore`: creates a new cluster's first databases from a backup. */
import { StorageError } from '../../util/errors.ts'
import type { ClusterId, LogIndex } from '../../util/ids.ts'
import { LogStore, createNode } from '../log/store.ts'
import type { Identity } from '../log/store.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Stores } from './databases.ts'
import { LocalDatabase } from './local.ts'
import { DirectoryStorage, MemoryStorage, storeNames } from './storage.ts'
import type { StorageBackend, StoreImages } from './storage.ts'
import { ShopDatabase } from './shop.ts'

/** The databases of a restore in progress. */
export type RestoringStores = Stores & {
  /** Initializes the new cluster, with a log that starts after `index`. */
  begin(clusterId: ClusterId, index: LogIndex): void
  /** Serializes the databases, to start an in-memory node from them. */
  images(): StoreImages
  /** Closes the databases. A node can start in the directory only if `isDone` is true. */
  close(isDone: boolean): void
}

/** Checks that the storage is empty and marks it as being restored, which blocks startup. */
function beginRestore(directory: string | null): { place: StorageBackend; leave: (isDone: boolean) => void } {
  if (directory === null)
    return {
      place: new MemoryStorage({ log: undefined, shop: undefined, local: undefined }),
      leave: () => undefined,
    }
  const place = new DirectoryStorage(directory, 'restore')
  if (storeNames.some((name) => place.has(name))) {
    place.release()
    throw new StorageError(directory, 'there is a node already; restore into an empty directory')
  }
  place.beginRestore()
  return {
    place,
    leave: (isDone) => {
      if (isDone) place.endRestore()
      place.release()
    },
  }
}

/**
 * Creates the databases for a restore, with `shopBytes` as `shop.db`. A null `directory` means memory.
 * @throws StoreFailure if the directory already holds a node.
 */
export function openForRestore(
  directory: string | null,
  { memberId, privateKey }: Pick<Identity, 'memberId' | 'privateKey'>,
  shopBytes: Iterable<Uint8Array>,
): RestoringStores {
  const { place, leave } = beginRestore(directory)
  const opened: Connection[] = []
  const open = (connection: Connection): Connection => {
    opened.push(connection)
    return connection
  }
  const close = (isDone: boolean): void => {
    for (const connection of opened) connection.close()
    leave(isDone)
  }
  try {
    const connections = {
      shop: open(place.createFromBytes('shop', shopBytes)),
      local: open(place.create('local')),
      log: open(place.create('log')),
    }
    createNode(connections.log, memberId, privateKey)
    const stores = {
      shop: new ShopDatabase(connections.shop, place.directory),
      local: new LocalDatabase(connections.local),
      log: new LogStore(connections.log, null),
    }
    return {
      ...stores,
      begin: (clusterId, index) => begin(stores, clusterId, index),
      images: () => ({
        log: connections.log.serialize(),
        shop: connections.shop.serialize(),
        local: connections.local.serialize(),
      }),
      close,
    }
  } catch (error) {
    close(false)
    throw error
  }
}

/** Bootstraps a cluster on the restored rows. The node adds itself as a member at startup (`cluster.create`). */
function begin({ log, shop, local }: Stores, clusterId: ClusterId, index: LogIndex): void {
  const config = { voters: [log.identity().memberId], learners: [] }
  shop.transaction(() => {
    shop.setClusterId(clusterId)
    shop.setFeed('log')
    shop.setApplied({ index, term: 1, config })
  })
  local.setClusterId(clusterId)
  log.bootstrap(clusterId)
  log.resetTo(index, 1, config)
}
