import { assert } from '#util/errors.ts'
import type { ClusterId } from '#util/ids.ts'
import type { Connection } from './connection.ts'

/** A cached key-value store of JSON values, in a database's `meta` table. */
export class Meta {
  readonly #keys: ReadonlySet<string>
  readonly #connection: Connection
  /** Parsed values. The keys are a fixed set, so the cache stays small. */
  readonly #cache = new Map<string, unknown>()

  /** `keys` are the only keys that may be written. */
  constructor(connection: Connection, keys: readonly string[]) {
    this.#keys = new Set(keys)
    this.#connection = connection
    connection.onReset('meta', (changed) => {
      if (changed === null) this.#cache.clear()
      else for (const [key] of changed) this.#cache.delete(key as string)
    })
  }

  /** Returns the value, or `fallback` if it is not set. The caller must not mutate it. */
  get<T>(key: string, fallback: T): T {
    const known = this.#cache.get(key)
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
  }
}
