/** Turns the failure of one database into the failure of all three, and records on disk what the next start must know. */
import { DamagedDatabase, StoreFailure } from '../kit/faults.ts'
import type { Connection } from '../sqlite/connection.ts'
import { storeNames } from './places.ts'
import type { Place, StoreName } from './places.ts'

/** `shop.db` is damaged and marked, and the other databases are intact. The next start rebuilds it. */
export class DamagedShop extends DamagedDatabase {}

type Connections = { readonly [N in StoreName]: Connection }

/** Watches the three databases of a node. After the first failure none of them accepts a write. */
export class StorageMonitor {
  readonly #place: Place
  readonly #connections: Connections
  readonly #onFailure: ((failure: StoreFailure) => void) | undefined
  #hasFailed = false

  constructor(place: Place, connections: Connections, onFailure?: (failure: StoreFailure) => void) {
    this.#place = place
    this.#connections = connections
    this.#onFailure = onFailure
    for (const name of storeNames) connections[name].onFailure((failure) => this.fail(failure))
  }

  /** Checks that all files are still in place. An idle node must call this, because otherwise only writes notice a loss. */
  verify(): void {
    const [failure = this.#place.findLockLoss()] = this.#findFailures().values()
    if (failure !== null) this.fail(failure)
  }

  /** Refuses all later writes, marks damaged databases, and calls `onFailure`. Only the first call has an effect. */
  fail(first: StoreFailure): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    for (const name of storeNames) this.#connections[name].refuseWrites(first)
    // An I/O error may be the symptom of a lost file, and the other databases may have been hit too.
    const failures = this.#findFailures(first)
    const marked = [...failures].map(([name, failure]) => this.#mark(name, failure))
    const others = marked.filter((failure) => !(failure instanceof DamagedShop))
    this.#onFailure?.(others[0] ?? marked[0] ?? first)
  }

  /**
   * Copies each database whose files are lost into the data directory, where the next start finds it. Call this only after a
   * failure. Returns the databases that this call copied.
   *
   * @throws when a copy can't be written. The call can be repeated.
   */
  async rescue(): Promise<StoreName[]> {
    const copied: StoreName[] = []
    for (const name of storeNames)
      if (await this.#place.rescue(name, this.#connections[name])) copied.push(name)
    return copied
  }

  #findFailures(known?: StoreFailure): Map<StoreName, StoreFailure> {
    const failures = new Map<StoreName, StoreFailure>()
    for (const name of storeNames) {
      const connection = this.#connections[name]
      const failure = connection.findFileFailure() ?? (known?.file === connection.file ? known : null)
      if (failure !== null) failures.set(name, failure)
    }
    return failures
  }

  /** A start checks only a part of a large file, so without the mark it would run into the same damage again. */
  #mark(name: StoreName, failure: StoreFailure): StoreFailure {
    if (!(failure instanceof DamagedDatabase)) return failure
    try {
      this.#place.markUnusable(name, failure)
    } catch (error) {
      return new StoreFailure(failure.file, `${failure.reason}, and that can't be recorded`, error)
    }
    return name === 'shop' ? new DamagedShop(failure.file, failure.reason, failure) : failure
  }
}
