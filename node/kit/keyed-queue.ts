/** Runs tasks of one key after each other, those of different keys side by side. */
export class KeyedQueue<Key> {
  readonly #tails = new Map<Key, Promise<void>>()

  has(key: Key): boolean {
    return this.#tails.has(key)
  }

  async run<T>(key: Key, task: () => Promise<T>): Promise<T> {
    const before = this.#tails.get(key)
    const result = before === undefined ? task() : before.then(task)
    const tail = result.then(
      () => undefined,
      () => undefined,
    )
    this.#tails.set(key, tail)
    try {
      return await result
    } finally {
      if (this.#tails.get(key) === tail) this.#tails.delete(key)
    }
  }
}
