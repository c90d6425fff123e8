/** Runs at most `runningMax` tasks at once. Further tasks wait, in FIFO order. */
export class Semaphore {
  readonly #waiting: (() => void)[] = []
  #free: number

  constructor(runningMax: number) {
    this.#free = runningMax
  }

  get waitingCount(): number {
    return this.#waiting.length
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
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
