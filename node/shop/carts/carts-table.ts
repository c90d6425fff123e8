import type { Connection } from '../../core/sqlite/connection.ts'
import type { Meta } from '../../core/sqlite/meta.ts'
import type { Core } from '../../core/wiring.ts'
import type { LogIndex, UserId } from '../../util/ids.ts'
import type { CatalogRows } from '../catalog/rows.ts'

/** What this module's services depend on. */
export type CartContext = Core<CatalogRows, { readonly carts: CartTable }>

/** A cart's metadata, which can be read without its document. */
export type CartHead = {
  readonly user: UserId
  /** Content hash of `state` with all `edits`. */
  readonly hash: string
  readonly editsSizeBytes: number
  /** Member → the content hash that it last acknowledged. */
  readonly delivered: { readonly [member: string]: string }
  /** True if the cart has a pending order intent, or is a guest's cart that was merged into an account. */
  readonly isUnfinished: boolean
}

/** A stored cart document: a snapshot and the deltas written after it. */
export type CartContent = {
  /** The encoded full state. */
  readonly state: Uint8Array
  /** Deltas after `state`, oldest first. */
  readonly edits: readonly Uint8Array[]
  readonly hash: string
}

/** A whole row of the `carts` table. */
export type CartRow = Omit<CartHead, 'editsSizeBytes'> & {
  readonly state: Uint8Array
  readonly edits?: readonly Uint8Array[]
}

type HeadRow = Pick<CartHead, 'hash' | 'editsSizeBytes'> & { delivered: string; isUnfinished: number }

/** The length of a guest id: `g`, five digits, a dash and 24 more characters. */
const guestIdLength = 31
/** Size of the length prefix of each stored edit. */
const lengthSizeBytes = 4

function toBuffer(array: Uint8Array): Buffer {
  return Buffer.from(array.buffer, array.byteOffset, array.byteLength)
}

function withLengthPrefix(edit: Uint8Array): Buffer {
  const length = Buffer.alloc(lengthSizeBytes)
  length.writeUInt32BE(edit.byteLength)
  return Buffer.concat([length, edit])
}

function splitEdits(edits: Uint8Array): Uint8Array[] {
  const bytes = toBuffer(edits)
  const all: Uint8Array[] = []
  // Split the bytes into length-prefixed edits. The loop must tolerate a corrupt length that points past the end.
  for (let at = 0; at + lengthSizeBytes <= bytes.length;) {
    const begin = at + lengthSizeBytes
    const end = begin + bytes.readUInt32BE(at)
    all.push(new Uint8Array(bytes.subarray(begin, end)))
    at = end
  }
  return all
}

/**
 * Parses which content hash each member has acknowledged. Corrupt JSON counts as no acknowledgments, so that anti-entropy
 * checks all members again.
 */
function parseDelivered(json: string): CartHead['delivered'] {
  try {
    return JSON.parse(json) as CartHead['delivered']
  } catch {
    return {}
  }
}

/** Table `carts`: per user, a snapshot of the cart document and the deltas appended since. */
export class CartTable {
  readonly #connection: Connection
  readonly #meta: Meta

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
  }

  /** Returns the log index through which order outcomes have been applied to the carts. */
  soldWatermark(): LogIndex {
    return this.#meta.get('sold_watermark', 0)
  }

  setSoldWatermark(index: LogIndex): void {
    this.#meta.set('sold_watermark', index)
  }

  head(user: UserId): CartHead | null {
    const sql = `SELECT hash, length(edits) AS editsSizeBytes, delivered, is_unfinished AS isUnfinished FROM carts
      WHERE user = ?`
    const row = this.#connection.one<HeadRow>(sql, user)
    if (row === undefined) return null
    return { ...row, user, delivered: parseDelivered(row.delivered), isUnfinished: row.isUnfinished === 1 }
  }

  content(user: UserId): CartContent | null {
    const sql = 'SELECT state, edits, hash FROM carts WHERE user = ?'
    const row = this.#connection.one<{ state: Uint8Array; edits: Uint8Array; hash: string }>(sql, user)
    if (row === undefined) return null
    return { state: new Uint8Array(row.state), edits: splitEdits(row.edits), hash: row.hash }
  }

  /** Inserts or replaces the whole row. */
  put(row: CartRow): void {
    this.#connection.run(
      `INSERT INTO carts (user, state, edits, hash, delivered, is_unfinished) VALUES (?, ?, ?, ?, ?, ?)
       ON CONFLICT (user) DO UPDATE SET state = excluded.state, edits = excluded.edits, hash = excluded.hash,
         delivered = excluded.delivered, is_unfinished = excluded.is_unfinished`,
      row.user,
      toBuffer(row.state),
      Buffer.concat((row.edits ?? []).map(withLengthPrefix)),
      row.hash,
      JSON.stringify(row.delivered),
      row.isUnfinished ? 1 : 0,
    )
  }

  /** Appends a delta. `hash` is the content hash after it. */
  append(user: UserId, edit: Uint8Array, hash: string, isUnfinished: boolean): void {
    // SQLite's || yields text even for blobs, hence the cast.
    const sql = `UPDATE carts SET edits = CAST(edits || ? AS BLOB), hash = ?, is_unfinished = ? WHERE user = ?`
    this.#connection.run(sql, withLengthPrefix(edit), hash, isUnfinished ? 1 : 0, user)
  }

  /** Forgets which members have which version of each cart. */
  clearDelivered(): void {
    this.#connection.run("UPDATE carts SET delivered = '{}'")
  }

  setDelivered(user: UserId, delivered: CartHead['delivered']): void {
    this.#connection.run('UPDATE carts SET delivered = ? WHERE user = ?', JSON.stringify(delivered), user)
  }

  delete(user: UserId): void {
    this.#connection.run('DELETE FROM carts WHERE user = ?', user)
  }

  /** Returns guests created before `day` (days since 1970) that have a cart or a home assignment, oldest first. */
  guestsBefore(day: number, limit: number): UserId[] {
    // Guest ids sort by day as long as it has five digits (until 2243).
    const range = `user >= 'g' AND user < ? AND length(user) = ${guestIdLength}`
    const sql = `SELECT user FROM carts WHERE ${range} UNION SELECT user FROM sessions WHERE ${range}
      ORDER BY user LIMIT ?`
    const end = `g${day}`
    return this.#connection.all<{ user: UserId }>(sql, end, end, limit).map(({ user }) => user)
  }

  /**
   * Returns a page of the users who have a cart, in id order. `unfinished` selects only carts with a pending order, and
   * guest carts that were merged into an account.
   */
  users(after: UserId | null, limit: number, which: 'all' | 'unfinished' = 'all'): UserId[] {
    const condition = which === 'all' ? '' : 'AND is_unfinished = 1'
    const sql = `SELECT user FROM carts WHERE user > ? ${condition} ORDER BY user LIMIT ?`
    return this.#connection.all<{ user: UserId }>(sql, after ?? '', limit).map((row) => row.user)
  }

  count(): number {
    const sql = `SELECT count FROM counts WHERE name = 'carts'`
    return this.#connection.one<{ count: number }>(sql)?.count ?? 0
  }
}
