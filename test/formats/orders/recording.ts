/** The file format of recorded orders: JSON, compressed with Zstandard. It has no type of the product. */

import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'

/** The release whose orders are recorded. */
export const recordedVersion = '1.0.0'
/** The file of the first part, which the gate replays. */
export const fixturePath = join(import.meta.dirname, `${recordedVersion}.json.zst`)

/**
 * A `shop.db`. `schema` has the SQL that creates the database, and `rows` the values of each table's rows.
 */
export type StoredShop = {
  readonly schema: readonly string[]
  readonly rows: Readonly<Record<string, readonly unknown[][]>>
}

/** A request of the admin. `path` follows `/api/admin/`. With `json`, the request is a POST. */
export type Question = { readonly path: string; readonly json?: object }
/** A response. `read` in `answers.ts` says what `body` holds. */
export type Answer = { readonly status: number; readonly etag?: string; readonly body: unknown }
/** A request, and what the release responded. */
export type Reading = Question & { readonly answer: Answer }

/** The shop of one seed, and what the release responded when it ran on those rows at the time `nowMs`. */
export type RecordedShop = {
  readonly seed: number
  readonly nowMs: number
  readonly stored: StoredShop
  /** The kinds of each order's events, by the order's id, as the release has named them. */
  readonly events: Readonly<Record<string, readonly string[]>>
  readonly readings: readonly Reading[]
}

/** Returns the shops in a file. */
export function readShops(path: string): RecordedShop[] {
  return JSON.parse(zstdDecompressSync(readFileSync(path)).toString()) as RecordedShop[]
}

/** Writes shops to a file. The file gets its name last, so that an interrupted recording is never used. */
export function writeShops(path: string, shops: readonly RecordedShop[]): void {
  const params = { [constants.ZSTD_c_compressionLevel]: 16, [constants.ZSTD_c_windowLog]: 25 }
  writeFileSync(`${path}.partial`, zstdCompressSync(JSON.stringify(shops), { params }))
  renameSync(`${path}.partial`, path)
}

/** Returns the number of orders in some shops, with their exchanges. */
export function countOrders(shops: readonly RecordedShop[]): number {
  return shops.flatMap(({ events }) => Object.keys(events)).length
}
