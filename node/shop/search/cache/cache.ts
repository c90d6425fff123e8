import type { Clock, DiskSpace, Logger } from '#util/clock.ts'
import { sumBy } from '#util/lists.ts'
import { repeatingTask, yieldToEventLoop } from '#util/timing.ts'
import { encodeFile, readFile, type CacheStorage } from './file.ts'
import type { Cacheable, Part } from './parts.ts'

/** A catalog with fewer row ids is loaded in a tenth of a second, and has no cache. */
export const cachedRowsMin = 1_000
/**
 * How often a cache is checked for being due. A burst of changes has ended when one interval has had none.
 */
export const saveIntervalMs = 2_000
/**
 * How long a few changes, or changes that never pause, stay unsaved. It is also the delay after a failure.
 */
export const saveDelayMsMax = 10 * 60_000
/** A burst is saved at once if it has changed this share of the rows, and at least `cachedRowsMin / 2`. */
const burstShare = 0.01
/** A cache leaves this much of the disk to the databases. */
const freeBytesMin = 256 * 1024 * 1024

/** Terms depend on the Unicode data, and typed arrays on the byte order. */
const runtime = [process.versions.unicode, process.versions.icu, process.versions.v8, process.arch]

type Context = {
  readonly clock: Clock
  readonly logger: Logger
  readonly storage: CacheStorage
  readonly diskSpace: () => DiskSpace
  /** Returns one more than the highest row id of a product. */
  readonly findRowsEnd: () => number
}

/**
 * Keeps a copy of an in-memory structure in a file. No failure of it affects more than the duration of a
 * start.
 */
export class StructureCache {
  readonly #context: Context
  readonly #name: string
  readonly #structure: Cacheable
  /** The structure's `loadedRows` when it equaled the file, and at the last check. */
  #savedRows = 0
  #checkedRows = 0
  #savedAtMs: number
  #hasFailed = false
  #isFirstRestore = true
  #restoring: Promise<void> | null = null

  constructor(context: Context, name: string, structure: Cacheable) {
    this.#context = context
    this.#name = name
    this.#structure = structure
    this.#savedAtMs = context.clock.monotonicMs()
  }

  /**
   * The first call starts to restore the structure from the file. Returns a promise until that has ended,
   * otherwise null.
   */
  restore(): Promise<void> | null {
    if (this.#isFirstRestore && this.#context.findRowsEnd() > cachedRowsMin)
      this.#restoring = this.#read()
        .catch((error: unknown) => this.#warn(String(error), "can't read a search cache; rebuilding it"))
        .finally(() => (this.#restoring = null))
    this.#isFirstRestore = false
    return this.#restoring
  }

  /** Saves each cache whenever it is due, one at a time. */
  static keepSaved(context: Context, caches: readonly StructureCache[]): void {
    const saveDue = async (): Promise<void> => {
      for (const cache of caches) if (cache.#isDue()) await cache.#save()
    }
    repeatingTask(context, saveIntervalMs, saveDue, "can't save a search cache")
  }

  #getKey(): string {
    return JSON.stringify([this.#context.storage.sourceHash, runtime, this.#name, this.#structure.cacheKey])
  }

  #warn(reason: string, message: string): void {
    if (!this.#context.clock.isStopped) this.#context.logger.warn({ file: this.#name, reason }, message)
  }

  async #read(): Promise<void> {
    const { clock, logger, storage } = this.#context
    const key = this.#getKey()
    const parts = await readFile(clock, (start, buffers) => storage.read(this.#name, start, buffers), key)
    if (parts === 'damaged') return this.#warn(parts, "can't read a search cache; rebuilding it")
    if (typeof parts === 'string' || key !== this.#getKey())
      return logger.info({ file: this.#name }, 'no search cache fits this release and language; building one')
    this.#structure.restore(<T>() => parts.shift() as T)
    this.#savedRows = this.#structure.loadedRows
  }

  #isDue(): boolean {
    const { loadedRows, isConsistent } = this.#structure
    const isQuiet = loadedRows === this.#checkedRows
    this.#checkedRows = loadedRows
    if (loadedRows === this.#savedRows || !isConsistent || this.#restoring !== null) return false
    const unsavedRows = loadedRows - this.#savedRows
    const isLate = this.#context.clock.monotonicMs() - this.#savedAtMs >= saveDelayMsMax
    if (!isLate && (!isQuiet || this.#hasFailed || unsavedRows < cachedRowsMin / 2)) return false
    const rowsEnd = this.#context.findRowsEnd()
    return rowsEnd > cachedRowsMin && (isLate || unsavedRows >= burstShare * rowsEnd)
  }

  /** Copies one part per event loop tick. Returns null if the structure changes meanwhile. */
  async #copyParts(): Promise<Part[] | null> {
    const structure = this.#structure
    const { loadedRows } = structure
    const parts: Part[] = []
    for (const part of structure.save()) {
      parts.push(part)
      await yieldToEventLoop(this.#context.clock)
      if (structure.loadedRows !== loadedRows || !structure.isConsistent) return null
    }
    return parts
  }

  async #save(): Promise<void> {
    const { clock, storage, diskSpace } = this.#context
    const key = this.#getKey()
    const { loadedRows } = this.#structure
    const parts = await this.#copyParts()
    if (parts === null) return
    const buffers = await encodeFile(clock, key, parts)
    this.#savedAtMs = clock.monotonicMs()
    this.#hasFailed = true
    const sizeBytes = sumBy(buffers, ({ length }) => length)
    try {
      if (diskSpace().freeBytes < sizeBytes + freeBytesMin)
        return this.#warn('the disk is nearly full', "can't save a search cache")
      await storage.write(this.#name, buffers)
    } catch (error) {
      return this.#warn(String(error), "can't save a search cache")
    }
    this.#hasFailed = false
    this.#savedRows = loadedRows
  }
}
