import { Table } from '#node/core/state/table.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { mergeStamps, type ImportStamps, type LastImport } from './import-stamps.ts'
import { variantsMax } from './variant.ts'

/** How many files are remembered for a product. */
const filesMax = 5

/** The `last_imports` table. A row outlives its product, so that a file doesn't bring that back unasked. */
export class LastImportTable extends Table {
  #read(handle: Handle): string | undefined {
    const sql = 'SELECT json FROM last_imports WHERE handle = ?'
    return this.connection.oneValue<string>(sql, handle) ?? undefined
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
    // Without a prototype, V8 keeps the object as a dictionary, and creates no hidden class for each id.
    const byId = Object.create(null) as LastImport['variants']
    for (const [id, list] of [...variants].slice(-variantsMax)) byId[id] = list
    const json = JSON.stringify({
      files: [...(last?.files ?? []).filter((file) => file !== stamps.file), stamps.file].slice(-filesMax),
      product: mergeStamps(last?.product, stamps.product),
      variants: byId,
    } satisfies LastImport)
    if (json !== stored) this.#write(handle, json)
  }

  /** Gives a renamed product the row of its former handle. */
  copy(from: Handle, to: Handle): void {
    const stored = this.#read(from)
    if (stored !== undefined) this.#write(to, stored)
  }
}
