/** Opens a node's three databases and verifies that they belong together. */
import { CorruptDatabaseError, StorageError, StaleDataError, assert } from '../../util/errors.ts'
import type { ClusterId, IncarnationId, MemberId } from '../../util/ids.ts'
import type { Connection } from '../sqlite/connection.ts'
import { LocalDatabase } from './local.ts'
import { LogStore, createNode } from '../log/store.ts'
import { DirectoryStorage, MemoryStorage, storeNames } from './storage.ts'
import type { StorageBackend, StoreImages, StoreName } from './storage.ts'
import { ShopDatabase } from './shop.ts'
import { StorageMonitor } from './storage-monitor.ts'

export { StorageError as StoreFailure } from '../../util/errors.ts'
export type { StoreImages } from './storage.ts'

/** Options for `openStores`. */
export type OpenOptions = {
  /** Called only when the databases are first created. */
  readonly createIdentity: () => { readonly memberId: MemberId; readonly privateKey: Uint8Array }
  /** Called at every start to generate the new incarnation id. */
  readonly createIncarnationId: () => IncarnationId
  /** If set, opening fails for data of any other cluster. */
  readonly clusterIdExpected?: ClusterId
  /** Called once when a database becomes unusable or untrustworthy. The node must stop before sending anything else. */
  readonly onFailure?: (failure: StorageError) => void
}

/** A node's three databases. */
export type Stores = {
  readonly log: LogStore
  readonly shop: ShopDatabase
  readonly local: LocalDatabase
}

type Connections = { readonly log: Connection; readonly shop: Connection; readonly local: Connection }

/** The open databases, with their lifecycle and what was repaired while opening them. */
export type OpenedStores = Stores & {
  /** The underlying connections. Tests inject disk faults here. */
  readonly connections: Connections
  /** Whether `shop.db` was missing or corrupt and starts empty, to be rebuilt from the log or a snapshot. */
  readonly shopWasRebuilt: boolean
  /** Databases that were lost during the previous run and restored from that run's rescue copies. */
  readonly rescued: readonly StoreName[]
  readonly monitor: StorageMonitor
  /** Serializes the in-memory databases as a crash image for `{memory: …}`. Call it only between transactions. */
  image(): { log: Buffer; shop: Buffer; local: Buffer }
  /** Closes the databases and releases the directory lock. */
  close(): void
}

const remedy = "wipe this node's directory and let it join the cluster again as a new member"

function createAll(place: StorageBackend, options: OpenOptions): Connections {
  place.beginCreation()
  const connections = { local: place.create('local'), shop: place.create('shop'), log: place.create('log') }
  const { memberId, privateKey } = options.createIdentity()
  createNode(connections.log, memberId, privateKey)
  place.endCreation()
  return connections
}

/** Opens a database that no log or snapshot can rebuild. Without it the node must rejoin as a new member. */
function openRequired(place: StorageBackend, name: 'log' | 'local'): Connection {
  if (!place.has(name)) throw new StorageError(place.title, `${name}.db is missing; ${remedy}`)
  try {
    return place.open(name)
  } catch (error) {
    if (error instanceof CorruptDatabaseError)
      throw new StorageError(place.title, `${error.message}; ${remedy}`, error)
    throw error
  }
}

/** Opens `shop.db`. A corrupt file is moved aside and recreated, because the log or a snapshot can rebuild it. */
function openShop(place: StorageBackend): { connection: Connection; wasRebuilt: boolean } {
  if (place.has('shop')) {
    try {
      return { connection: place.open('shop'), wasRebuilt: false }
    } catch (error) {
      if (!(error instanceof CorruptDatabaseError)) throw error
      place.setAside('shop')
    }
  }
  return { connection: place.create('shop'), wasRebuilt: true }
}

function openExisting(place: StorageBackend): Connections & { wasRebuilt: boolean } {
  const opened: Connection[] = []
  try {
    opened.push(openRequired(place, 'log'), openRequired(place, 'local'))
    const shop = openShop(place)
    const [log, local] = opened
    assert(log !== undefined && local !== undefined, 'both were opened')
    return { log, local, shop: shop.connection, wasRebuilt: shop.wasRebuilt }
  } catch (error) {
    for (const connection of opened) connection.close()
    throw error
  }
}

/** Throws if an earlier run found the directory stale or its cluster replaced by a recovery. */
function checkSuperseded(place: StorageBackend, log: Connection): void {
  const reason = log.one<{ superseded: string | null }>('SELECT superseded FROM node')?.superseded ?? null
  if (reason !== null) throw new StaleDataError(place.title, reason)
}

/** Throws if the files belong to different clusters. A missing id is fine: a crash while joining can cause that. */
function checkClusterIds(
  place: StorageBackend,
  connections: Connections,
  expected: ClusterId | undefined,
): void {
  const ofNode =
    connections.log.one<{ id: ClusterId | null }>('SELECT cluster_id AS id FROM node')?.id ?? null
  const ofMeta = (connection: Connection): ClusterId | null => {
    const row = connection.one<{ value: string }>("SELECT value FROM meta WHERE key = 'cluster_id'")
    return row === undefined ? null : (JSON.parse(row.value) as ClusterId)
  }
  const ids = { log: ofNode, shop: ofMeta(connections.shop), local: ofMeta(connections.local) }
  const known = new Set(Object.values(ids).filter((id) => id !== null))
  if (known.size > 1)
    throw new StorageError(
      place.title,
      `its databases are of different clusters (${storeNames.map((name) => `${name}.db: ${ids[name] ?? 'none'}`).join(', ')}); ${remedy}`,
    )
  if (expected !== undefined && known.size === 1 && !known.has(expected))
    throw new StorageError(place.title, `holds data of cluster ${[...known].join()}, not of ${expected}`)
}

/** Copies the log's cluster id to databases that were created or rebuilt later. */
function completeClusterIds({ log, shop, local }: Stores): void {
  const clusterId = log.identity().clusterId
  if (clusterId === null) return
  shop.setClusterId(clusterId)
  local.setClusterId(clusterId)
}

function openAt(place: StorageBackend, options: OpenOptions): OpenedStores {
  const isNew = !storeNames.some((name) => place.has(name))
  const opened = isNew ? { ...createAll(place, options), wasRebuilt: false } : openExisting(place)
  const connections: Connections = opened
  const closeAll = (): void => {
    for (const name of storeNames) connections[name].close()
  }
  const monitor = new StorageMonitor(place, connections, options.onFailure)
  try {
    checkClusterIds(place, connections, options.clusterIdExpected)
    checkSuperseded(place, connections.log)
    const stores: Stores = {
      log: new LogStore(connections.log, options.createIncarnationId()),
      shop: new ShopDatabase(connections.shop, place.directory),
      local: new LocalDatabase(connections.local),
    }
    completeClusterIds(stores)
    return {
      ...stores,
      connections,
      shopWasRebuilt: opened.wasRebuilt,
      rescued: place.rescued,
      monitor,
      image: () => ({
        log: connections.log.serialize(),
        shop: connections.shop.serialize(),
        local: connections.local.serialize(),
      }),
      close: () => {
        for (const name of storeNames) stores[name].close()
        place.release()
      },
    }
  } catch (error) {
    closeAll()
    throw error
  }
}

/**
 * Opens a node's three databases, creating them if none exists, and durably records a new incarnation.
 * @throws StoreFailure, naming the file and the remedy, if the node must not start.
 */
export function openStores(
  location: string | { readonly memory: Partial<StoreImages> },
  options: OpenOptions,
): OpenedStores {
  const place: StorageBackend =
    typeof location === 'string'
      ? new DirectoryStorage(location)
      : new MemoryStorage({ log: undefined, shop: undefined, local: undefined, ...location.memory })
  try {
    return openAt(place, options)
  } catch (error) {
    place.release()
    throw error
  }
}
