/** Runs tasks with the same key sequentially, and tasks with different keys concurrently. */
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
