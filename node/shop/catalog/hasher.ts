import type { Clock } from '../../util/clock.ts'
import { RunningDigest } from '../../util/digest.ts'
import type { Digest, Handle } from '../../util/ids.ts'
import { TimeSlice } from '../../util/timing.ts'
import type { CatalogRows } from './rows.ts'

/** Products per query. In handle order, each is on another page of the file, which may not be cached. */
const stepRows = 10
/** Most steps per turn of the event loop. They take a few milliseconds if the products are cached. */
const stepsMax = 50

/** A scan in handle order. `digest` covers the current rows through `after`, except those in `stale`. */
class Scan {
  readonly digest = new RunningDigest()
  readonly stale = new Set<Handle>()
  /** Null once the scan has passed the last row. */
  after: string | null = ''

  /** Compares the bytes of the handles, as SQLite does. */
  covers(handle: Handle): boolean {
    const isPassed = this.after === null || Buffer.from(handle).compare(Buffer.from(this.after)) <= 0
    return isPassed && !this.stale.has(handle)
  }
}

/**
 * Computes the digest of the stored products in slices, while they change. A row that is written behind the
 * scan is taken out of the digest and read again later, which is right whether the write commits or rolls
 * back.
 */
export class CatalogHasher {
  readonly #clock: Clock
  readonly #products: CatalogRows['products']
  #scan: Scan | null = null

  constructor(clock: Clock, shop: Pick<CatalogRows, 'products' | 'replaced'>) {
    this.#clock = clock
    this.#products = shop.products
    shop.replaced.on(() => (this.#scan &&= new Scan()))
    shop.products.writing.on((handle) => {
      if (this.#scan?.covers(handle) !== true) return
      const text = this.#products.text(handle)
      if (text !== null) this.#scan.digest.remove(text)
      this.#scan.stale.add(handle)
    })
  }

  /** Resolves to the digest of the products as they are at that moment. Calls must not overlap. */
  async compute(): Promise<Digest> {
    this.#scan = new Scan()
    try {
      const slice = new TimeSlice(this.#clock, stepsMax)
      do await slice.step()
      while (!this.#step(this.#scan))
      return this.#scan.digest.toDigest()
    } finally {
      this.#scan = null
    }
  }

  /** Hashes the next products, and returns whether the digest covers all rows. */
  #step(scan: Scan): boolean {
    const rows = scan.after === null ? [] : this.#products.page(scan.after, stepRows)
    for (const { json } of rows) scan.digest.add(json)
    scan.after = rows[stepRows - 1]?.handle ?? null
    for (const handle of scan.stale.values().take(stepRows - rows.length)) {
      const text = this.#products.text(handle)
      if (text !== null) scan.digest.add(text)
      scan.stale.delete(handle)
    }
    return scan.after === null && scan.stale.size === 0
  }
}
