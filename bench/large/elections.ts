import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'

const pollMs = 1_000

/** Watches the highest term that any node reports, and prints each election when it happens. */
export class Elections {
  readonly #cluster: Cluster
  readonly #timer = setInterval(() => void this.#poll(), pollMs)
  /** Null until the cluster has started. */
  #term: number | null = null
  #count = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  /** Begins to count, from the current term. */
  async start(): Promise<void> {
    this.#term = Math.max(...(await this.#cluster.views()).map(({ term }) => term))
  }

  /** Returns the number of elections since the last call. It does not wait long for a node that hangs. */
  async take(): Promise<number> {
    await Promise.race([this.#poll(), sleep(pollMs)])
    const count = this.#count
    this.#count = 0
    return count
  }

  async #poll(): Promise<void> {
    const { http, urls } = this.#cluster
    const polls = urls.map(async (url) => {
      const { term } = JSON.parse((await http.expect(200, url, '/api/cluster')).body) as { term: number }
      if (this.#term === null || term <= this.#term) return
      console.error(`${new Date().toISOString()} election: term ${this.#term} is now ${term}`)
      this.#count += term - this.#term
      this.#term = term
    })
    // A node may be down, and the others know the term too.
    await Promise.allSettled(polls)
  }
}
