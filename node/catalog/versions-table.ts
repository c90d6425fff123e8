import type { CatalogVersion, Digest } from '../kit/ids.ts'
import { emptyDigest } from '../kit/digest.ts'
import type { CatalogVersionRecord } from './product.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Meta } from '../sqlite/meta.ts'

/** Versions kept for members that lag. One that is further behind takes a snapshot, which is quicker. */
const versionsMax = 2_000
/** All their JSON together: about as large as a snapshot of a large catalog. */
const versionsSizeBytesMax = 64 * 1024 * 1024
/** The same while a member reads a snapshot and will go on from its version. Beyond this the member must begin again. */
const versionsHeldSizeBytesMax = 256 * 1024 * 1024

type Row = { version: number; size_bytes: number }

export type CatalogState = { readonly version: CatalogVersion; readonly digest: Digest }
const noCatalog: CatalogState = { version: 0, digest: emptyDigest }

/** The catalog's version, and table `catalog_versions`: the newest versions, for members that pull them. */
export class VersionTable {
  readonly #connection: Connection
  readonly #meta: Meta
  /** Size of all versions; null when it must be read again. */
  #sizeBytes: number | null = null
  /** The oldest version from which a member that reads a snapshot will go on; null when there is none. */
  oldestNeeded: () => CatalogVersion | null = () => null

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
    connection.onReset(() => (this.#sizeBytes = null))
  }

  current(): CatalogState {
    return this.#meta.get('catalog', noCatalog)
  }

  setCurrent({ version, digest }: CatalogState): void {
    this.#meta.set('catalog', { version, digest })
  }

  /** Gives the catalog a later version without a change. No member can pull across the gap, so the earlier versions are dropped. */
  skipTo(version: CatalogVersion): void {
    this.setCurrent({ ...this.current(), version })
    this.#connection.run('DELETE FROM catalog_versions')
    this.#sizeBytes = null
  }

  append(record: CatalogVersionRecord): void {
    const json = JSON.stringify(record)
    const sizeBytes = Buffer.byteLength(json)
    const before = this.#size()
    // The digest keeps a version from coming twice; should one be replaced, the size is only asked for again.
    const replaced = this.#connection.run('DELETE FROM catalog_versions WHERE version = ?', record.version)
    this.#connection.run(
      'INSERT INTO catalog_versions (version, size_bytes, json) VALUES (?, ?, ?)',
      record.version,
      sizeBytes,
      json,
    )
    this.#sizeBytes = replaced > 0 ? null : before + sizeBytes
    this.#dropOldest(record.version)
  }

  #dropOldest(newest: CatalogVersion): void {
    const needed = this.oldestNeeded() ?? newest
    for (;;) {
      const oldest = this.#connection.one<Row>(
        'SELECT version, size_bytes FROM catalog_versions ORDER BY version LIMIT 1',
      )
      if (oldest === undefined || oldest.version >= newest) return
      const sizeBytes = this.#size()
      const isTooMuch = oldest.version <= newest - versionsMax || sizeBytes > versionsSizeBytesMax
      const isHeld = oldest.version > needed && sizeBytes <= versionsHeldSizeBytesMax
      if (!isTooMuch || isHeld) return
      this.#connection.run('DELETE FROM catalog_versions WHERE version = ?', oldest.version)
      this.#sizeBytes = sizeBytes - oldest.size_bytes
    }
  }

  /** Oldest first, at least one if any. Null when `afterVersion + 1` is no longer held although there are newer ones. */
  after(afterVersion: CatalogVersion, sizeBytesMax: number): CatalogVersionRecord[] | null {
    const current = this.current().version
    if (afterVersion >= current) return []
    const records: CatalogVersionRecord[] = []
    let sizeBytes = 0
    for (let version = afterVersion + 1; version <= current; version += 1) {
      const row = this.#connection.one<Row & { json: string }>(
        'SELECT * FROM catalog_versions WHERE version = ?',
        version,
      )
      if (row === undefined) return records.length === 0 ? null : records
      sizeBytes += row.size_bytes
      if (records.length > 0 && sizeBytes > sizeBytesMax) break
      records.push(JSON.parse(row.json) as CatalogVersionRecord)
    }
    return records
  }

  /** The JSON of one version. Null when it is no longer held, or not here yet. */
  text(version: CatalogVersion): string | null {
    const sql = 'SELECT json FROM catalog_versions WHERE version = ?'
    return this.#connection.one<{ json: string }>(sql, version)?.json ?? null
  }

  #size(): number {
    const sql = 'SELECT sum(size_bytes) AS size FROM catalog_versions'
    this.#sizeBytes ??= this.#connection.one<{ size: number | null }>(sql)?.size ?? 0
    return this.#sizeBytes
  }
}
