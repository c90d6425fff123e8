/** Makes the databases of a node that begins a cluster with the rows of a back-up. */
import { StoreFailure } from '../kit/faults.ts'
import type { ClusterId, LogIndex } from '../kit/ids.ts'
import { LogStore, createNode } from '../log/store.ts'
import type { Identity } from '../log/store.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Stores } from './databases.ts'
import { LocalDatabase } from './local.ts'
import { DirectoryPlace, MemoryPlace, storeNames } from './places.ts'
import type { Place, StoreImages } from './places.ts'
import { ShopDatabase } from './shop.ts'

export type RestoringStores = Stores & {
  /** The new cluster begins here, with a log that begins after `index`. */
  begin(clusterId: ClusterId, index: LogIndex): void
  /** The images from which a node in memory starts. */
  images(): StoreImages
  /** `isDone`: a node may start here from now on. */
  close(isDone: boolean): void
}

/** The place is empty, and no node may start there until this has ended. */
function enter(directory: string | null): { place: Place; leave: (isDone: boolean) => void } {
  if (directory === null)
    return {
      place: new MemoryPlace({ log: undefined, shop: undefined, local: undefined }),
      leave: () => undefined,
    }
  const place = new DirectoryPlace(directory, 'restore')
  if (storeNames.some((name) => place.has(name))) {
    place.release()
    throw new StoreFailure(directory, 'there is a node already; restore into an empty directory')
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

/** `shop`: the bytes of `shop.db`. Throws StoreFailure when the directory is not empty; then nothing was changed. */
export function openForRestore(
  directory: string | null,
  { memberId, privateKey }: Pick<Identity, 'memberId' | 'privateKey'>,
  shopBytes: Iterable<Uint8Array>,
): RestoringStores {
  const { place, leave } = enter(directory)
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
      shop: open(place.fill('shop', shopBytes)),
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

/** As a new cluster, but with rows. Its first member joins when it starts (`cluster.create`). */
function begin({ log, shop, local }: Stores, clusterId: ClusterId, index: LogIndex): void {
  const config = { voters: [log.identity().memberId], learners: [] }
  shop.transaction(() => {
    shop.setClusterId(clusterId)
    shop.setFeed('log')
    shop.setApplied({ index, term: 1, config })
  })
  local.setClusterId(clusterId)
  log.begin(clusterId)
  log.resetTo(index, 1, config)
}
