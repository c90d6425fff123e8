/** Opens the three databases of a node together, and checks them against each other. */
import { DamagedDatabase, StoreFailure, SupersededData, assert } from '../kit/faults.ts'
import type { ClusterId, LifeId, MemberId } from '../kit/ids.ts'
import type { Connection } from '../sqlite/connection.ts'
import { LocalDatabase } from './local.ts'
import { LogStore, createNode } from '../log/store.ts'
import { DirectoryPlace, MemoryPlace, storeNames } from './places.ts'
import type { Place, StoreImages, StoreName } from './places.ts'
import { ShopDatabase } from './shop.ts'
import { StorageMonitor } from './storage-monitor.ts'

export { StoreFailure } from '../kit/faults.ts'
export type { StoreImages } from './places.ts'

export type OpenOptions = {
  /** Called once in the life of a node: when there is no database yet. */
  readonly createIdentity: () => { readonly memberId: MemberId; readonly privateKey: Uint8Array }
  /** Called at each start, for the id of the life that begins. */
  readonly drawLife: () => LifeId
  /** Data of another cluster is refused. */
  readonly clusterIdExpected?: ClusterId
  /** Called once, when a database can't be used or trusted any more. The node must stop before anything else leaves it. */
  readonly onFailure?: (failure: StoreFailure) => void
}

/** All that a node keeps on disk. */
export type Stores = {
  readonly log: LogStore
  readonly shop: ShopDatabase
  readonly local: LocalDatabase
}

type Connections = { readonly log: Connection; readonly shop: Connection; readonly local: Connection }

export type OpenedStores = Stores & {
  /** All reads and writes go through these. Tests make disks fail here. */
  readonly connections: Connections
  /** `shop.db` was missing or damaged and begins empty: applied index 0, to be rebuilt from the log or a snapshot. */
  readonly shopWasRebuilt: boolean
  /** Databases that were lost while the node last ran, and come from the copies that it made then. */
  readonly rescued: readonly StoreName[]
  readonly monitor: StorageMonitor
  /** All three databases as bytes: a crash image for `{memory: …}`. Only between transactions, only in memory. */
  image(): { log: Buffer; shop: Buffer; local: Buffer }
  /** Closes all three and lets another process in. */
  close(): void
}

const remedy = "wipe this node's directory and let it join the cluster again as a new member"

function createAll(place: Place, options: OpenOptions): Connections {
  place.beginCreation()
  const connections = { local: place.create('local'), shop: place.create('shop'), log: place.create('log') }
  const { memberId, privateKey } = options.createIdentity()
  createNode(connections.log, memberId, privateKey)
  place.endCreation()
  return connections
}

/** No log and no snapshot brings identity and carts back. Without them the node has to join as a new member. */
function openNeeded(place: Place, name: 'log' | 'local'): Connection {
  if (!place.has(name)) throw new StoreFailure(place.title, `${name}.db is missing; ${remedy}`)
  try {
    return place.open(name)
  } catch (error) {
    if (error instanceof DamagedDatabase)
      throw new StoreFailure(place.title, `${error.message}; ${remedy}`, error)
    throw error
  }
}

/** A damaged `shop.db` is set aside, because the log or a snapshot brings its rows back. */
function openShop(place: Place): { connection: Connection; wasRebuilt: boolean } {
  if (place.has('shop')) {
    try {
      return { connection: place.open('shop'), wasRebuilt: false }
    } catch (error) {
      if (!(error instanceof DamagedDatabase)) throw error
      place.setAside('shop')
    }
  }
  return { connection: place.create('shop'), wasRebuilt: true }
}

function openExisting(place: Place): Connections & { wasRebuilt: boolean } {
  const opened: Connection[] = []
  try {
    opened.push(openNeeded(place, 'log'), openNeeded(place, 'local'))
    const shop = openShop(place)
    const [log, local] = opened
    assert(log !== undefined && local !== undefined, 'both were opened')
    return { log, local, shop: shop.connection, wasRebuilt: shop.wasRebuilt }
  } catch (error) {
    for (const connection of opened) connection.close()
    throw error
  }
}

/** Refuses a directory that is an old copy, or whose cluster goes on as another one. The node found that out earlier. */
function checkSuperseded(place: Place, log: Connection): void {
  const reason = log.one<{ superseded: string | null }>('SELECT superseded FROM node')?.superseded ?? null
  if (reason !== null) throw new SupersededData(place.title, reason)
}

/** Refuses files of different clusters. A crash while a node joins leaves some files without a cluster id, and that is fine. */
function checkClusterIds(place: Place, connections: Connections, expected: ClusterId | undefined): void {
  const ofNode =
    connections.log.one<{ id: ClusterId | null }>('SELECT cluster_id AS id FROM node')?.id ?? null
  const ofMeta = (connection: Connection): ClusterId | null => {
    const row = connection.one<{ value: string }>("SELECT value FROM meta WHERE key = 'cluster_id'")
    return row === undefined ? null : (JSON.parse(row.value) as ClusterId)
  }
  const ids = { log: ofNode, shop: ofMeta(connections.shop), local: ofMeta(connections.local) }
  const known = new Set(Object.values(ids).filter((id) => id !== null))
  if (known.size > 1)
    throw new StoreFailure(
      place.title,
      `its databases are of different clusters (${storeNames.map((name) => `${name}.db: ${ids[name] ?? 'none'}`).join(', ')}); ${remedy}`,
    )
  if (expected !== undefined && known.size === 1 && !known.has(expected))
    throw new StoreFailure(place.title, `holds data of cluster ${[...known].join()}, not of ${expected}`)
}

/** Files that were made or rebuilt later get the cluster id of the log. */
function completeClusterIds({ log, shop, local }: Stores): void {
  const clusterId = log.identity().clusterId
  if (clusterId === null) return
  shop.setClusterId(clusterId)
  local.setClusterId(clusterId)
}

function openAt(place: Place, options: OpenOptions): OpenedStores {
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
      log: new LogStore(connections.log, options.drawLife()),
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
 * Opens (or, in an empty place, makes) the three databases of a node and counts this start, on disk. Throws
 * StoreFailure, naming file and remedy, when the node must not start; then nothing was changed.
 */
export function openStores(
  location: string | { readonly memory: Partial<StoreImages> },
  options: OpenOptions,
): OpenedStores {
  const place: Place =
    typeof location === 'string'
      ? new DirectoryPlace(location)
      : new MemoryPlace({ log: undefined, shop: undefined, local: undefined, ...location.memory })
  try {
    return openAt(place, options)
  } catch (error) {
    place.release()
    throw error
  }
}
