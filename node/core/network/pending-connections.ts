type PendingConnection = { readonly host: string; readonly abort: () => void }

/**
 * Limits connections that have not yet proved the cluster secret. At the limit it evicts the oldest connection of the host
 * that has the most, so a connection flood evicts itself and members can still connect.
 */
export class PendingConnections {
  readonly #capacity: number
  /** Keyed by remote socket address, oldest first. */
  readonly #connections = new Map<string, PendingConnection>()

  constructor(capacity: number) {
    this.#capacity = capacity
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
    const counts = new Map<string, number>()
    for (const { host } of this.#connections.values()) counts.set(host, (counts.get(host) ?? 0) + 1)
    const most = Math.max(...counts.values())
    for (const [address, { host, abort }] of this.#connections) {
      if (counts.get(host) !== most) continue
      this.#connections.delete(address)
      abort()
      return
    }
  }
}
