/** Opens a node's three databases and verifies that they belong together. */

import type Database from 'better-sqlite3'
import { findLevelRefusal, type ClusterLevel } from '#node/core/log/feature-level.ts'
import { createNode, readNode } from '#node/core/log/node-row.ts'
import { LogStore } from '#node/core/log/store.ts'
import { markCleanlyClosed } from '#node/core/sqlite/clean-close.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { CorruptDatabaseError, StorageError, StaleDataError } from '#util/errors.ts'
import type { ClusterId, IncarnationId, MemberId } from '#util/ids.ts'
import { seePage } from '#util/pages.ts'
import type { Combined, StateDefinition, StateModules } from './definition.ts'
import type { Layout } from './layout.ts'
import { LocalDatabase } from './local.ts'
import { ShopDatabase } from './shop.ts'
import { createStorageMonitor, type StorageMonitor } from './storage-monitor.ts'
import {
  DirectoryStorage,
  MemoryStorage,
  storeNames,
  type StorageBackend,
  type SerializedStores,
  type StoreName,
  type Connections,
} from './storage.ts'

/** Options for `openStores`. */
export type OpenOptions<Modules extends StateModules = StateModules> = {
  readonly application: StateDefinition<Modules>
  /** Called only when the databases are first created. */
  readonly createIdentity: () => { readonly memberId: MemberId; readonly privateKey: Uint8Array }
  /** Called at every start to generate the random id of this run of the node (its incarnation). */
  readonly createIncarnationId: () => IncarnationId
  /**
   * Called once when a database becomes unusable or untrustworthy. The node must then stop before it sends
   * another message or response.
   */
  readonly onFailure?: (failure: StorageError) => void
}

/** A node's three databases. `Rows` and `LocalRows` are the table classes that modules add. */
export type Stores<Rows = unknown, LocalRows = unknown> = {
  readonly log: LogStore
  readonly shop: ShopDatabase & Rows
  readonly local: LocalDatabase & LocalRows
}

/** The databases with the tables of all `Modules`. */
export type StoresOf<Modules extends StateModules> = Stores<
  Combined<Modules, 'rows'>,
  Combined<Modules, 'localRows'>
>

/** Low-level access to the open databases: their connections, serialization and closing. */
export type StoreHandles = {
  /** The raw SQLite connections, through which tests inject disk faults. */
  readonly connections: Connections
  /**
   * Returns the bytes of the in-memory databases, so that a test can reopen them. Call it only between
   * transactions.
   */
  serialize(): { readonly [N in StoreName]: Buffer }
  /** Closes the databases, marks their files as cleanly closed, and releases the directory lock. */
  close(): void
}

/** The open databases of a running node, and what was repaired while opening them. */
export type OpenedStores = Stores &
  StoreHandles & {
    /**
     * Whether `shop.db` was missing or corrupt and starts empty, to be rebuilt from the log or a snapshot.
     */
    readonly shopWasRebuilt: boolean
    /**
     * The databases whose files were deleted while the node was last running. The node still had the files
     * open and saved copies of them, from which this start has restored them.
     */
    readonly rescued: readonly StoreName[]
    readonly monitor: StorageMonitor
  }

const remedy =
  "wipe this node's directory and let it join the cluster again as a new member. " +
  seePage('troubles/lost-disk')

/**
 * Returns the application's storage layout, with an added check that refuses to open a `shop.db` whose
 * feature level needs a newer release.
 */
export function withReleaseCheck({ layout, commands }: StateDefinition): Layout {
  const findRefusal = (database: Database.Database): string | null => {
    const sql = "SELECT value FROM meta WHERE key = 'cluster_level'"
    const json = database.prepare<[], string>(sql).pluck().get() ?? 'null'
    return findLevelRefusal(commands.featureLevel, JSON.parse(json) as ClusterLevel | null)
  }
  return { ...layout, schemas: { ...layout.schemas, shop: { ...layout.schemas.shop, findRefusal } } }
}

/**
 * Calls `open` for each database. If that or `finish` throws, closes what was opened and releases the
 * storage.
 */
export function connect<Result>(
  storage: StorageBackend,
  open: (name: StoreName) => Connection,
  finish: (connections: Connections) => Result,
): Result {
  const opened: Connection[] = []
  const track = (name: StoreName): Connection => {
    const connection = open(name)
    opened.push(connection)
    return connection
  }
  try {
    // Open `shop.db` last, because opening renames it if it is corrupt. A start that fails because of one of
    // the other files must leave the directory unchanged.
    return finish({ log: track('log'), local: track('local'), shop: track('shop') })
  } catch (error) {
    for (const connection of opened) connection.close()
    storage.release?.()
    throw error
  }
}

/**
 * Creates the table classes. `incarnation` identifies the run of the node that starts now, or is null if none
 * does.
 */
export function createStores<Modules extends StateModules>(
  application: StateDefinition<Modules>,
  storage: StorageBackend,
  connections: Connections,
  incarnation: IncarnationId | null,
): StoresOf<Modules> & StoreHandles {
  const { log, shop, local } = connections
  const stores = {
    log: new LogStore(log, incarnation),
    shop: new ShopDatabase(application, shop, storage.directory),
    local: new LocalDatabase(application, local, storage.directory),
  } as StoresOf<Modules>
  return {
    ...stores,
    connections,
    serialize: () => ({ log: log.serialize(), shop: shop.serialize(), local: local.serialize() }),
    close: () => {
      for (const name of storeNames) stores[name].close()
      if (storage.directory !== null) for (const name of storeNames) markCleanlyClosed(connections[name].file)
      storage.release?.()
    },
  }
}

/** Returns the cluster id that a database holds, bypassing all caches. */
export function readClusterId(connections: Connections, name: StoreName): ClusterId | null {
  if (name === 'log') return readNode(connections.log).cluster_id as ClusterId | null
  const sql = "SELECT value ->> '$' FROM meta WHERE key = 'cluster_id'"
  return connections[name].oneValue(sql)
}

/**
 * Returns why the data directory was marked unusable (it is an old copy, or its cluster was replaced), or
 * null.
 */
export function readStaleReason({ log }: Connections): string | null {
  return readNode(log).stale_reason
}

/** Opens a database that no log or snapshot can rebuild. Without it the node must rejoin as a new member. */
function openRequired(storage: StorageBackend, name: 'log' | 'local'): Connection {
  if (!storage.has(name)) throw new StorageError(storage.title, `${name}.db is missing; ${remedy}`)
  let connection: Connection | undefined
  try {
    connection = storage.open(name)
    if (name === 'log') readNode(connection)
    return connection
  } catch (error) {
    connection?.close()
    if (error instanceof CorruptDatabaseError)
      throw new StorageError(storage.title, `${error.message}; ${remedy}`, error)
    throw error
  }
}

/**
 * Opens `shop.db`. Returns null if it is missing, or corrupt and now set aside: the log or a snapshot can
 * rebuild it.
 */
function openShop(storage: StorageBackend): Connection | null {
  try {
    return storage.has('shop') ? storage.open('shop') : null
  } catch (error) {
    if (!(error instanceof CorruptDatabaseError)) throw error
    storage.setAside?.('shop')
    return null
  }
}

/**
 * Throws if the files belong to different clusters. A missing id is fine: a crash while joining can cause
 * that.
 */
function checkClusterIds(title: string, connections: Connections): void {
  const ids = storeNames.map((name) => readClusterId(connections, name))
  const known = new Set(ids.filter((id) => id !== null))
  const list = storeNames.map((name, index) => `${name}.db: ${ids[index] ?? 'none'}`).join(', ')
  if (known.size > 1)
    throw new StorageError(title, `its databases are of different clusters (${list}); ${remedy}`)
}

/**
 * Opens a node's three databases, creating them if none exists, and durably records a new incarnation.
 * @throws StorageError, naming the file and the remedy, if the node must not start.
 */
export function openStores<Modules extends StateModules>(
  location: string | { readonly memory: Partial<SerializedStores> },
  options: OpenOptions<Modules>,
): OpenedStores & StoresOf<Modules> {
  const { application } = options
  const layout = withReleaseCheck(application)
  const storage: StorageBackend =
    typeof location === 'string'
      ? new DirectoryStorage(layout, location)
      : new MemoryStorage(layout, location.memory)
  const isNew = !storeNames.some((name) => storage.has(name))
  if (isNew) storage.mark?.('creating')
  let shopWasRebuilt = false
  const openExisting = (name: StoreName): Connection => {
    if (name !== 'shop') return openRequired(storage, name)
    const shop = openShop(storage)
    shopWasRebuilt = shop === null
    return shop ?? storage.create('shop')
  }
  return connect(storage, isNew ? (name) => storage.create(name) : openExisting, (connections) => {
    if (isNew) {
      const { memberId, privateKey } = options.createIdentity()
      createNode(connections.log, memberId, privateKey)
      storage.unmark?.('creating')
    }
    const monitor = createStorageMonitor(storage, connections, options.onFailure)
    checkClusterIds(storage.title, connections)
    const staleReason = readStaleReason(connections)
    if (staleReason !== null) throw new StaleDataError(storage.title, staleReason)
    const stores = createStores(application, storage, connections, options.createIncarnationId())
    // Copy the cluster id from `log.db` to the other databases. A database that was rebuilt, or created
    // before the node joined, has no cluster id yet.
    const { clusterId } = stores.log.identity()
    if (clusterId !== null) for (const store of [stores.shop, stores.local]) store.setClusterId(clusterId)
    return { ...stores, shopWasRebuilt, rescued: storage.rescued, monitor }
  })
}
