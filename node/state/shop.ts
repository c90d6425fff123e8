import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ProductColumns } from '../catalog/search/columns.ts'
import { ProductFacetCounts } from '../catalog/search/facets.ts'
import { ProductLists } from '../catalog/search/lists.ts'
import { ProductRanking } from '../catalog/search/ranking.ts'
import type { Connection } from '../sqlite/connection.ts'
import { RowRanges } from './scrubber/ranges.ts'
import { ShopTables } from './shop-tables.ts'
import { stateOf } from './snapshots/copy.ts'
import type { CopyKind, ShopState, SnapshotKind } from './snapshots/copy.ts'
import { FileSink, MemorySink } from './snapshots/sink.ts'
import type { SinkOptions, SnapshotSink } from './snapshots/sink.ts'
import { fileSnapshot, memorySnapshot } from './snapshots/source.ts'
import type { SnapshotSource } from './snapshots/source.ts'
import { SnapshotThreads } from './snapshots/thread.ts'

/** Names of temporary files beside `shop.db`. A start removes the ones that a crash left. */
export const snapshotFilePrefix = 'shop.db.snapshot-'
export const incomingFilePrefix = 'shop.db.incoming-'
const setAsidePattern = /\.db\.(damaged-\d+|replaced-\d+|rescued-new)/

/** `shop.db`, and whole copies of it. */
export class ShopDatabase extends ShopTables {
  readonly lists: ProductLists
  readonly facets: ProductFacetCounts
  readonly ranking: ProductRanking
  readonly ranges: RowRanges
  readonly #directory: string | null
  readonly #threads = new SnapshotThreads()
  #temporaryFiles = 0

  /** `directory`: where `shop.db` is, null for one in memory. */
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
   * `full`: everything, for voters and learners. `catalog`: catalog and members only, never accounts or orders. `backup`:
   * everything but the cluster itself. The node works on meanwhile. The copy is of one moment between the call and the
   * answer, and says which.
   */
  async snapshot(kind: CopyKind): Promise<SnapshotSource> {
    if (this.#directory === null) return memorySnapshot(this.connection, kind)
    const path = this.#temporaryFile(snapshotFilePrefix)
    return fileSnapshot(this.connection.file, kind, path, this.#threads)
  }

  receive(kind: SnapshotKind): SnapshotSink {
    const options: SinkOptions = { kind, connection: this.connection, own: () => this.#stateToKeep() }
    return this.#directory === null
      ? new MemorySink(options)
      : new FileSink(options, this.#temporaryFile(incomingFilePrefix), this.#threads)
  }

  /** Keeps snapshots from replacing the file until `reading`, which has opened it by its path, settles. */
  async whileReading<T>(reading: Promise<T>): Promise<T> {
    return await this.#threads.whileReading(reading)
  }

  sizeBytes(): number {
    return this.connection.sizeBytes()
  }

  /** Removes the bytes of deleted rows from the files, as `Connection.wipe`. */
  async wipe(pause: () => Promise<void>): Promise<void> {
    await this.connection.wipe(pause)
  }

  /** Deletes the databases that were set aside, and what an interrupted rescue left. Nothing can be erased inside them. */
  async removeSetAsideFiles(): Promise<void> {
    if (this.#directory === null) return
    for (const name of await readdir(this.#directory))
      if (setAsidePattern.test(name)) await rm(join(this.#directory, name), { force: true })
  }

  close(): void {
    this.#threads.close()
    this.connection.close()
  }

  /** A copy must not be older than this. Any catalog may replace rows that are known to be wrong. */
  #stateToKeep(): ShopState {
    const state = stateOf(this)
    return this.diverged() === null ? state : { ...state, catalog: { ...state.catalog, version: 0 } }
  }

  #temporaryFile(prefix: string): string {
    this.#temporaryFiles += 1
    return `${this.#directory ?? '.'}/${prefix}${this.#temporaryFiles}`
  }
}
