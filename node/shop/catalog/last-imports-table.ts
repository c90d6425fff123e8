/**
 * What files last gave each product, so that an import can tell whether a file repeats a value that the shop
 * has changed since. The importing node computes a short checksum of each value, called a stamp.
 */

import { z } from 'zod'
import { Table } from '#node/core/state/table.ts'
import { text } from '#util/id-schemas.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { variantsMax } from './variant.ts'

/** The length of a stamp. */
export const stampLength = 4
/** How many files are remembered for a product. */
const filesMax = 5
/** How many stamps are remembered for a product or a variant. Each name of an attribute has one. */
const stampsMax = 250

/** The stamps of one change. `product` and `variants` are lists of `joinStamps`. */
export const importStampsSchema = z.object({
  file: text().max(20),
  product: text(),
  /** In the order of the change's variants. */
  variants: z.array(text()).max(variantsMax),
})
/** The stamps of one change. */
export type ImportStamps = z.infer<typeof importStampsSchema>

export const lastImportSchema = z.object({
  /** The newest file is last. */
  files: z.array(text()),
  product: text(),
  /** By id. It includes variants that were deleted since. */
  variants: z.record(text(), text()),
})
/** The newest stamp of each value that a file has given a product. */
export type LastImport = z.infer<typeof lastImportSchema>

/** Writes stamps, each after its key, as in `a3fGh.cX0-k`. */
export function joinStamps(stamps: ReadonlyMap<string, string>): string {
  return Array.from(stamps, ([key, stamp]) => key + stamp)
    .slice(-stampsMax)
    .join('.')
}

/** Reverses `joinStamps`. */
export function splitStamps(list = ''): Map<string, string> {
  const parts = list.split('.').filter(Boolean)
  return new Map(parts.map((part) => [part.slice(0, -stampLength), part.slice(-stampLength)]))
}

function mergeStamps(earlier: string | undefined, later: string): string {
  return !earlier || earlier === later ? later : joinStamps(splitStamps(`${earlier}.${later}`))
}

/** The `last_imports` table. A row outlives its product, so that a file doesn't bring that back unasked. */
export class LastImportTable extends Table {
  #read(handle: Handle): string | undefined {
    const sql = 'SELECT json FROM last_imports WHERE handle = ?'
    return this.connection.all<{ json: string }>(sql, handle)[0]?.json
  }

  #write(handle: Handle, json: string): void {
    const sql = `INSERT INTO last_imports (handle, json) VALUES (?, ?)
      ON CONFLICT (handle) DO UPDATE SET json = excluded.json`
    this.connection.run(sql, handle, json)
  }

  /** Returns the rows of the first handles, until they have `sizeBytesMax`. */
  list(handles: readonly Handle[], sizeBytesMax: number): (LastImport | null)[] {
    const rows: (LastImport | null)[] = []
    let sizeBytes = 0
    for (const handle of handles) {
      const json = this.#read(handle) ?? 'null'
      rows.push(JSON.parse(json) as LastImport | null)
      if ((sizeBytes += json.length) > sizeBytesMax) break
    }
    return rows
  }

  /** Adds the stamps of a change, whose variants have got `ids`. */
  record(handle: Handle, stamps: ImportStamps, ids: readonly VariantId[]): void {
    const stored = this.#read(handle)
    const last = stored === undefined ? undefined : (JSON.parse(stored) as LastImport)
    const variants = new Map(Object.entries(last?.variants ?? {}))
    for (const [at, list] of stamps.variants.slice(0, ids.length).entries())
      variants.set(ids[at]!, mergeStamps(variants.get(ids[at]!), list))
    const json = JSON.stringify({
      files: [...(last?.files ?? []).filter((file) => file !== stamps.file), stamps.file].slice(-filesMax),
      product: mergeStamps(last?.product, stamps.product),
      variants: Object.fromEntries([...variants].slice(-variantsMax)),
    } satisfies LastImport)
    if (json !== stored) this.#write(handle, json)
  }

  /** Gives a renamed product the row of its former handle. */
  copy(from: Handle, to: Handle): void {
    const stored = this.#read(from)
    if (stored !== undefined) this.#write(to, stored)
  }
}
