/** A held lock. Declare it with `using`. `release` ends it early, and is idempotent. */
export type Lock = Disposable & { release(): void }

/** A FIFO mutex per key. It is not reentrant. */
export class KeyedMutex<Key> {
  /** The queue of waiters for each key. A key is in the map exactly while it is locked. */
  readonly #waiters = new Map<Key, (() => void)[]>()

  isLocked(key: Key): boolean {
    return this.#waiters.has(key)
  }

  /** Resolves when all earlier locks of the key have been released. */
  async lock(key: Key): Promise<Lock> {
    const waiters = this.#waiters.get(key) ?? []
    if (this.#waiters.has(key)) await new Promise<void>((resolve) => waiters.push(resolve))
    else this.#waiters.set(key, waiters)
    let isHeld = true
    const release = (): void => {
      if (!isHeld) return
      isHeld = false
      if (waiters.length === 0) this.#waiters.delete(key)
      else waiters.shift()?.()
    }
    return { release, [Symbol.dispose]: release }
  }
}
