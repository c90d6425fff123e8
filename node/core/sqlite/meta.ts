import { assert } from '../../util/errors.ts'
import type { ClusterId } from '../../util/ids.ts'
import type { Connection, Durability } from './connection.ts'

/** A cached key-value store of JSON values, in a database's `meta` table. */
export class Meta {
  readonly #keys: ReadonlySet<string>
  readonly #connection: Connection
  /** Parsed values. The keys are a fixed set, so the cache stays small. */
  readonly #cache = new Map<string, unknown>()
  /** The values that `setAtCommit` has not written yet. Null outside `transaction`. */
  #unwritten: Map<string, unknown> | null = null

  /** `keys` are the only keys that may be written. */
  constructor(connection: Connection, keys: readonly string[]) {
    this.#keys = new Set(keys)
    this.#connection = connection
    connection.onReset(() => this.#cache.clear())
  }

  /** Returns the value, or `fallback` if it is not set. The caller must not mutate it. */
  get<T>(key: string, fallback: T): T {
    const known = this.#unwritten?.has(key) === true ? this.#unwritten.get(key) : this.#cache.get(key)
    if (known !== undefined) return known as T
    const row = this.#connection.one<{ value: string }>('SELECT value FROM meta WHERE key = ?', key)
    const value = row === undefined ? fallback : (JSON.parse(row.value) as T)
    this.#cache.set(key, value)
    return value
  }

  set(key: string, value: unknown): void {
    assert(this.#keys.has(key), `no module declares the meta key ${key}`)
    this.#connection.run('INSERT OR REPLACE INTO meta (key, value) VALUES (?, ?)', key, JSON.stringify(value))
    this.#cache.set(key, value)
    this.#unwritten?.delete(key)
  }

  /**
   * Like `set`, but inside `transaction` the row is written only once, at the end. Use it for a counter that
   * many commands of a batch change. No SQL statement or trigger may read the key.
   */
  setAtCommit(key: string, value: unknown): void {
    if (this.#unwritten === null) return this.set(key, value)
    this.#unwritten.set(key, value)
  }

  /** Runs `work` like `Connection.transaction`, and writes the values of `setAtCommit` before the commit. */
  transaction<T>(work: () => T, durability?: Durability): T {
    // The values of an enclosing transaction must be written before the savepoint, so that they survive its
    // rollback.
    this.#writeUnwritten()
    const enclosing = this.#unwritten
    this.#unwritten = new Map()
    try {
      return this.#connection.transaction(() => {
        const result = work()
        this.#writeUnwritten()
        return result
      }, durability)
    } finally {
      this.#unwritten = enclosing
    }
  }

  #writeUnwritten(): void {
    for (const [key, value] of this.#unwritten ?? []) this.set(key, value)
  }

  clusterId(): ClusterId | null {
    return this.get<ClusterId | null>('cluster_id', null)
  }

  /** Binds this database to a cluster permanently. */
  setClusterId(clusterId: ClusterId): void {
    const own = this.clusterId()
    assert(own === null || own === clusterId, 'a node never changes its cluster')
    if (own === null) this.set('cluster_id', clusterId)
  }

  delete(key: string): void {
    this.#connection.run('DELETE FROM meta WHERE key = ?', key)
    this.#cache.delete(key)
    this.#unwritten?.delete(key)
  }
}
