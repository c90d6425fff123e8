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
  /**
   * Identifies what the content depends on besides the rows, the code and the runtime, such as the shop's
   * language.
   */
  readonly cacheKey: string
  /** Counts the rows that were loaded from the database, or dropped. It never decreases. */
  readonly loadedRows: number
  /**
   * False while a change is only partly applied to the structure. True does not mean that the structure is up
   * to date with the database.
   */
  readonly isConsistent: boolean
  /**
   * Yields the content as arrays that never change afterward. They form a consistent copy only if
   * `loadedRows` and `isConsistent` stayed the same during the iteration.
   */
  save(): Iterable<Part>
  /**
   * Starts replacing the content with the parts of a cache file. The structure's next loading steps take the
   * parts, and then reload the rows that differ from the database.
   */
  restore(take: TakePart): void
}
