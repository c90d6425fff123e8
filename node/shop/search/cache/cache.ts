import { sumBy } from 'es-toolkit/math'
import type { Clock, DiskSpace, Logger } from '#util/clock.ts'
import { repeatingTask, yieldToEventLoop } from '#util/timing.ts'
import { encodeFile, readFile, type CacheStorage } from './file.ts'
import type { Cacheable, Part } from './parts.ts'

/**
 * A catalog with at most this many row ids gets no cache file, because it loads in a tenth of a second
 * anyway.
 */
export const cachedRowsMin = 1_000
/**
 * How often to check whether a cache file should be saved. A burst of changes counts as over after one
 * interval without a change.
 */
export const saveIntervalMs = 2_000
/**
 * The longest time that changes stay unsaved. It applies if too few rows have changed, or if changes keep
 * arriving without a pause. It is also the delay before a failed save is retried.
 */
export const saveDelayMsMax = 10 * 60_000
/**
 * The cache is saved right after a burst of changes if the burst has changed this share of the rows, and at
 * least `cachedRowsMin / 2` rows.
 */
const burstShare = 0.01
/** A cache file is not written unless this much disk space would remain for the databases. */
const freeBytesMin = 256 * 1024 * 1024

/**
 * Identifies the runtime, as part of a cache file's key. Search terms depend on the runtime's Unicode data,
 * and typed arrays on the CPU's byte order.
 */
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
 * Keeps a copy of an in-memory search structure in a file, so that a node starts faster. If the file can't be
 * written or read, the only effect is a slower start.
 */
export class StructureCache {
  readonly #context: Context
  readonly #name: string
  readonly #structure: Cacheable
  /**
   * The structure's `loadedRows` when it last matched the file. `#checkedRows` is its value at the last call
   * of `#isDue`.
   */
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
   * Starts restoring the structure from the file, on the first call only. Returns a promise while the file is
   * being read, and null otherwise.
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
    const sizeBytes = sumBy(buffers, (buffer) => buffer.length)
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
