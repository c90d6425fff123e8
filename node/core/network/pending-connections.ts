type PendingConnection = { readonly host: string; readonly abort: () => void }

/**
 * Limits connections that have not yet proved the cluster secret. At the limit it evicts the oldest
 * connection of the host that has the most, so a connection flood evicts itself and members can still
 * connect.
 */
export class PendingConnections {
  readonly #capacity: number
  readonly #onEvict: (host: string) => void
  /** Keyed by remote socket address, oldest first. */
  readonly #connections = new Map<string, PendingConnection>()

  /** `onEvict` gets the host of each evicted connection. */
  constructor(capacity: number, onEvict: (host: string) => void) {
    this.#capacity = capacity
    this.#onEvict = onEvict
  }

  get count(): number {
    return this.#connections.size
  }

  add(address: string, connection: PendingConnection): void {
    if (this.#connections.size >= this.#capacity) this.#evict()
    this.#connections.set(address, connection)
  }

  /** Stops tracking a connection that has authenticated or closed. */
  remove(address: string): void {
    this.#connections.delete(address)
  }

  #evict(): void {
    const byHost = Map.groupBy(this.#connections, ([, { host }]) => host)
    const [oldest] = [...byHost.values()].reduce((most, other) => (other.length > most.length ? other : most))
    if (oldest === undefined) return
    this.#connections.delete(oldest[0])
    oldest[1].abort()
    this.#onEvict(oldest[1].host)
  }
}
