import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import { emptyDigest } from '#util/digest.ts'
import type { CatalogVersion, Digest } from '#util/ids.ts'
import { Readers } from './readers.ts'

/**
 * The number of catalog versions retained for lagging members. A member that is further behind gets a
 * snapshot.
 */
const versionsMax = 2_000
/**
 * The maximum total size of the catalog versions kept for lagging members, about that of a large snapshot.
 */
const versionsSizeBytesMax = 64 * 1024 * 1024
/**
 * The maximum total size of the catalog versions kept for a member that is downloading a snapshot and needs
 * the later versions. If they exceed this size, the member must download a newer snapshot.
 */
const versionsHeldSizeBytesMax = 256 * 1024 * 1024

/** The changes that make up one catalog version. Only the catalog module knows the other fields. */
type Versioned = { readonly version: CatalogVersion }
type Row = { version: number; size_bytes: number }

/** Identifies the contents of a catalog replica. */
export type CatalogState = { readonly version: CatalogVersion; readonly digest: Digest }
const noCatalog: CatalogState = { version: 0, digest: emptyDigest }
const nothingCounted = { through: -1, sizeBytes: 0 }

/** Stores the current catalog version, and recent versions (`catalog_versions`) for members to pull. */
export class VersionTable {
  readonly #connection: Connection
  readonly #meta: Meta
  /** The total size of the retained versions up to the version `through`. `sizeBytes` adds the later ones. */
  #counted = nothingCounted
  /**
   * Members that are downloading a snapshot register here. They need the catalog versions after that
   * snapshot, so `dropOldest` retains those versions.
   */
  readonly readers = new Readers()

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
    connection.onReset('catalog_versions', (keys) => {
      if (keys?.every(([version]) => Number(version) > this.#counted.through) !== true)
        this.#counted = nothingCounted
    })
  }

  current(): CatalogState {
    return this.#meta.get('catalog', noCatalog)
  }

  setCurrent({ version, digest }: CatalogState): void {
    this.#meta.set('catalog', { version, digest })
  }

  /**
   * Jumps to `version` without changing the catalog. Deletes the stored versions, which no longer lead up to
   * it.
   */
  skipTo(version: CatalogVersion): void {
    this.setCurrent({ ...this.current(), version })
    this.#connection.run('DELETE FROM catalog_versions')
    this.#counted = nothingCounted
  }

  append<Stored extends Versioned>(record: Stored): void {
    const json = JSON.stringify(record)
    const sql = 'INSERT OR REPLACE INTO catalog_versions (version, size_bytes, json) VALUES (?, ?, ?)'
    this.#connection.run(sql, record.version, Buffer.byteLength(json), json)
    // A version should never be appended twice. If it is, the row is replaced and must be counted again.
    if (record.version <= this.#counted.through) this.#counted = nothingCounted
  }

  /**
   * Deletes the old catalog versions that this node no longer needs. Each node does this itself, outside the
   * replicated commands, because which versions are needed differs between nodes.
   */
  dropOldest(): void {
    const newest = this.current().version
    const needed = this.readers.oldest() ?? newest
    for (;;) {
      const sql = 'SELECT version, size_bytes FROM catalog_versions ORDER BY version LIMIT 1'
      const oldest = this.#connection.one<Row>(sql)
      if (oldest === undefined || oldest.version >= newest) return
      const sizeBytes = this.sizeBytes()
      const isTooMuch = oldest.version <= newest - versionsMax || sizeBytes > versionsSizeBytesMax
      const isHeld = oldest.version > needed && sizeBytes <= versionsHeldSizeBytesMax
      if (!isTooMuch || isHeld) return
      this.#connection.run('DELETE FROM catalog_versions WHERE version = ?', oldest.version)
      this.#counted = { ...this.#counted, sizeBytes: sizeBytes - oldest.size_bytes }
    }
  }

  /**
   * Returns the versions after `afterVersion`, oldest first, up to `sizeBytesMax` but at least one if any
   * exist. Returns null if the next version is no longer retained.
   */
  after<Stored extends Versioned>(afterVersion: CatalogVersion, sizeBytesMax: number): Stored[] | null {
    const current = this.current().version
    if (afterVersion >= current) return []
    const records: Stored[] = []
    let sizeBytes = 0
    for (let version = afterVersion + 1; version <= current; version += 1) {
      const sql = 'SELECT * FROM catalog_versions WHERE version = ?'
      const row = this.#connection.one<Row & { json: string }>(sql, version)
      if (row === undefined) return records.length === 0 ? null : records
      sizeBytes += row.size_bytes
      if (records.length > 0 && sizeBytes > sizeBytesMax) break
      records.push(JSON.parse(row.json) as Stored)
    }
    return records
  }

  /** Returns the JSON of a version, or null if this node does not have it. */
  text(version: CatalogVersion): string | null {
    const sql = 'SELECT json FROM catalog_versions WHERE version = ?'
    return this.#connection.one<{ json: string }>(sql, version)?.json ?? null
  }

  /** Returns the total size of the retained versions. */
  sizeBytes(): number {
    const sql =
      'SELECT max(version) AS version, sum(size_bytes) AS size_bytes FROM catalog_versions WHERE version > ?'
    const { through, sizeBytes } = this.#counted
    const later = this.#connection.one<Row>(sql, through)!
    if (later.size_bytes > 0)
      this.#counted = { through: later.version, sizeBytes: sizeBytes + later.size_bytes }
    return this.#counted.sizeBytes
  }
}
