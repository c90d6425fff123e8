import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ProductColumns } from '../../shop/catalog/search/columns.ts'
import { ProductFacetCounts } from '../../shop/catalog/search/facets.ts'
import { ProductLists } from '../../shop/catalog/search/lists.ts'
import { ProductRanking } from '../../shop/catalog/search/ranking.ts'
import type { Connection } from '../sqlite/connection.ts'
import { RowRanges } from './scrubber/ranges.ts'
import { ShopTables } from './shop-tables.ts'
import { readShopState } from './snapshots/copy.ts'
import type { CopyKind, ShopState, SnapshotKind } from './snapshots/copy.ts'
import { FileSink, MemorySink } from './snapshots/sink.ts'
import type { SinkOptions, SnapshotSink } from './snapshots/sink.ts'
import { fileSnapshot, memorySnapshot } from './snapshots/source.ts'
import type { SnapshotSource } from './snapshots/source.ts'
import { SnapshotThreads } from './snapshots/thread.ts'

/** Prefixes of temporary snapshot files next to `shop.db`. Leftovers are deleted at startup. */
export const snapshotFilePrefix = 'shop.db.snapshot-'
export const incomingFilePrefix = 'shop.db.incoming-'
const setAsidePattern = /\.db\.(damaged-\d+|replaced-\d+|rescued-new)/

/** `shop.db` with its in-memory catalog indexes, and the creation and installation of snapshots. */
export class ShopDatabase extends ShopTables {
  readonly lists: ProductLists
  readonly facets: ProductFacetCounts
  readonly ranking: ProductRanking
  readonly ranges: RowRanges
  readonly #directory: string | null
  readonly #threads = new SnapshotThreads()
  #temporaryFiles = 0

  /** `directory` contains `shop.db`, or is null for an in-memory database. */
  constructor(connection: Connection, directory: string | null) {
    super(connection)
    this.#directory = directory
    this.ranges = new RowRanges(connection)
    const columns = new ProductColumns(connection, this.products)
    this.ranking = new ProductRanking(connection, columns)
    this.lists = new ProductLists(columns, this.ranking)
    this.facets = new ProductFacetCounts(columns, this.ranking)
  }

  /**
   * Creates a consistent snapshot without blocking the node. `full` has everything, for voters and learners. `catalog` has
   * only the public tables, never accounts or orders. `backup` omits the cluster-specific rows.
   */
  async snapshot(kind: CopyKind): Promise<SnapshotSource> {
    if (this.#directory === null) return memorySnapshot(this.connection, kind)
    const path = this.#temporaryFile(snapshotFilePrefix)
    return fileSnapshot(this.connection.file, kind, path, this.#threads)
  }

  /** Returns a sink that receives a snapshot and installs it in place of this database. */
  receive(kind: SnapshotKind): SnapshotSink {
    const options: SinkOptions = { kind, connection: this.connection, own: () => this.#minimumState() }
    return this.#directory === null
      ? new MemorySink(options)
      : new FileSink(options, this.#temporaryFile(incomingFilePrefix), this.#threads)
  }

  /** Keeps snapshots from replacing the file until `reading`, which opened it by path, settles. */
  async whileReading<T>(reading: Promise<T>): Promise<T> {
    return await this.#threads.whileReading(reading)
  }

  sizeBytes(): number {
    return this.connection.sizeBytes()
  }

  /** Overwrites the bytes of deleted rows in the files. See `Connection.wipe`. */
  async wipe(pause: () => Promise<void>): Promise<void> {
    await this.connection.wipe(pause)
  }

  /** Deletes set-aside databases and partial rescue copies, because personal data can't be erased inside them. */
  async removeSetAsideFiles(): Promise<void> {
    if (this.#directory === null) return
    for (const name of await readdir(this.#directory))
      if (setAsidePattern.test(name)) await rm(join(this.#directory, name), { force: true })
  }

  close(): void {
    this.#threads.close()
    this.connection.close()
  }

  /** Returns the state that an incoming snapshot must not be older than. After divergence, any catalog version will do. */
  #minimumState(): ShopState {
    const state = readShopState(this)
    return this.diverged() === null ? state : { ...state, catalog: { ...state.catalog, version: 0 } }
  }

  #temporaryFile(prefix: string): string {
    this.#temporaryFiles += 1
    return `${this.#directory ?? '.'}/${prefix}${this.#temporaryFiles}`
  }
}
