import { SoukError } from './errors.ts'

/** The bound of a semaphore's queue, and the message of the `overloaded` error for a task beyond it. */
type QueueLimit = { readonly waitingMax: number; readonly message: string }

/** Runs at most `runningMax` tasks at once. Further tasks wait, in FIFO order. */
export class Semaphore {
  readonly #waiting: (() => void)[] = []
  readonly #limit: QueueLimit | undefined
  #free: number

  constructor(runningMax: number, limit?: QueueLimit) {
    this.#free = runningMax
    this.#limit = limit
  }

  /**
   * Runs a task when its turn comes.
   * @throws `overloaded` if the queue is full.
   */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#limit !== undefined && this.#waiting.length >= this.#limit.waitingMax)
      throw new SoukError('overloaded', this.#limit.message, {}, { retryAfterSeconds: 2 })
    if (this.#free > 0) this.#free -= 1
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    try {
      return await task()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free += 1
      else next()
    }
  }
}

/**
 * Maps at most `runningMax` items at once, and returns the results in the order of the items.
 * @throws The first error, once nothing is running. No item starts after it.
 */
export async function mapConcurrently<Item, Result>(
  items: Iterable<Item>,
  runningMax: number,
  map: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const entries = [...items].entries()
  const results: Result[] = []
  const errors: unknown[] = []
  const run = async (): Promise<void> => {
    try {
      for (const [index, item] of entries) if (errors.length === 0) results[index] = await map(item)
    } catch (error) {
      errors.push(error)
    }
  }
  await Promise.all(Array.from({ length: runningMax }, run))
  if (errors.length > 0) throw errors[0]
  return results
}
