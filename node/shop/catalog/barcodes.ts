/** Finds variants by their barcodes. */

import { chunk } from 'es-toolkit/array'
import { normalizeBarcode } from '#util/barcodes.js'
import type { Clock } from '#util/clock.ts'
import type { VariantId } from '#util/ids.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import type { ProductTable } from './products-table.ts'

/** How many products one step compares, and how many it reads. Either takes a few milliseconds. */
const comparedPerStep = 5_000
const readPerStep = 200

type Barcoded = { readonly variant: VariantId; readonly barcode: string }

/**
 * An index in memory, which is built when it is first asked. After a change of the catalog, it reads only the
 * products whose hash differs.
 */
export class BarcodeIndex {
  readonly #table: ProductTable
  readonly #clock: Clock
  /** What was read of each product, by the id of its row. */
  readonly #products = new Map<number, { readonly hash: number; readonly barcodes: readonly Barcoded[] }>()
  readonly #byBarcode = new Map<string, Set<Barcoded>>()
  /** The `changeCount` of the products when the latest update began. */
  #changeCount = -1
  #updating: Promise<void> = Promise.resolve()

  constructor(table: ProductTable, clock: Clock) {
    this.#table = table
    this.#clock = clock
  }

  /** Brings the index up to date, and returns a function that lists the variants with a barcode. */
  async load(): Promise<(barcode: string) => VariantId[]> {
    const update = (): Promise<void> => this.#update()
    await (this.#updating = this.#updating.then(update, update))
    return (barcode) => [...(this.#byBarcode.get(normalizeBarcode(barcode)) ?? [])].map((one) => one.variant)
  }

  async #update(): Promise<void> {
    const { changeCount } = this.#table
    if (changeCount === this.#changeCount) return
    const gone = new Set(this.#products.keys())
    for (let after = -1; ;) {
      const hashes = this.#table.listRowHashes(after, comparedPerStep)
      for (const { id } of hashes) gone.delete(id)
      const changed = hashes.filter(({ id, hash }) => this.#products.get(id)?.hash !== hash)
      for (const step of chunk(changed, readPerStep)) {
        for (const { id } of step) this.#read(id)
        await yieldToEventLoop(this.#clock)
      }
      if (hashes.length < comparedPerStep) break
      after = hashes.at(-1)!.id
      await yieldToEventLoop(this.#clock)
    }
    for (const id of gone) this.#read(id)
    this.#changeCount = changeCount
  }

  #read(id: number): void {
    for (const one of this.#products.get(id)?.barcodes ?? []) {
      const others = this.#byBarcode.get(one.barcode)!
      others.delete(one)
      if (others.size === 0) this.#byBarcode.delete(one.barcode)
    }
    this.#products.delete(id)
    const [row] = this.#table.listRowHashes(id - 1, 1)
    if (row?.id !== id) return
    const barcodes = this.#table
      .listBarcodes(id)
      .map((one) => ({ ...one, barcode: normalizeBarcode(one.barcode) }))
    this.#products.set(id, { hash: row.hash, barcodes })
    for (const one of barcodes) this.#byBarcode.getOrInsertComputed(one.barcode, () => new Set()).add(one)
  }
}
