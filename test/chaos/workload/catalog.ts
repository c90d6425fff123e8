/** The catalog of a chaos run: single-variant products whose prices identify the write that set them. */

import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { Client } from './client.ts'

const readTimeoutMs = 4_000
/** Steady products always exist. Fleeting ones are deleted and recreated. */
const steadyCount = 12
const fleetingCount = 2
/** Prices count up from here, so that each is unique. */
const firstAmount = 1_000

export class ChaosCatalog {
  #amount = firstAmount
  /** The highest catalog version that any client has seen. */
  seenVersion = 0

  readonly steady = Array.from({ length: steadyCount }, (_, index) => `lamp-${index + 1}`)
  readonly fleeting = Array.from({ length: fleetingCount }, (_, index) => `bulb-${index + 1}`)

  nextAmount(): number {
    this.#amount += 1
    return this.#amount
  }

  toSku(handle: string): string {
    return handle.toUpperCase()
  }

  /** Picks a SKU, rarely of a product that may have been deleted. */
  anySku(random: SeededRandom): string {
    return this.toSku(random.pick(random.chance(0.02) ? this.fleeting : this.steady))
  }

  /** Reads the catalog at any node, often demanding the highest version seen so far. */
  async browse(client: Client, random: SeededRandom, process: string): Promise<void> {
    const isList = random.chance(0.4)
    const path = isList ? '/api/products?limit=50' : `/api/products/${random.pick(this.steady)}`
    const seen = random.chance(0.6) ? { seenVersion: this.seenVersion } : {}
    const headers: { [name: string]: string } = {}
    if (seen.seenVersion !== undefined) headers['souk-catalog-version'] = String(seen.seenVersion)
    const { attempt } = await client.operate({
      process,
      kind: isList ? 'catalog.list' : 'catalog.read',
      path,
      request: { timeoutMs: readTimeoutMs, headers },
      input: seen,
      reading: isList ? 'products' : 'product',
      insists: false,
    })
    this.note(attempt.output.version)
  }

  note(version: number | undefined): void {
    this.seenVersion = Math.max(this.seenVersion, version ?? 0)
  }
}
