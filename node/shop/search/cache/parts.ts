/** One array of an in-memory structure. A structure is stored as a sequence of them. */
export type Part =
  | Uint8Array<ArrayBuffer>
  | Uint16Array<ArrayBuffer>
  | Int32Array<ArrayBuffer>
  | Float64Array<ArrayBuffer>
  | string[]

/** Returns the next part, in the order in which `save` yielded them. */
export type TakePart = <T extends Part>() => T

/** The number of strings that one step of a restore adds to a map. It takes a few milliseconds. */
export const restoredTextsPerStep = 5_000

/** An in-memory structure that can be stored in a file. */
export interface Cacheable {
  /** Names what the content depends on, besides the rows, the code and the runtime. */
  readonly cacheKey: string
  /** Counts the rows that were loaded from the database, or dropped. It never decreases. */
  readonly loadedRows: number
  /** False while a change is half applied. The content may still be behind the database. */
  readonly isConsistent: boolean
  /**
   * Yields parts that never change afterward. They belong together if the two values above stayed the same
   * meanwhile.
   */
  save(): Iterable<Part>
  /**
   * Replaces the content. The following steps take the parts, and load the rows whose fingerprints differ.
   */
  restore(take: TakePart): void
}
