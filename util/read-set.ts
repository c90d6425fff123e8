/**
 * Records what a computation reads, so that a cache can tell whether its result is still valid. It is the
 * algorithm of incremental build systems: verifying traces with early cutoff (Mokhov et al., "Build Systems à
 * la Carte", section 4.2.2).
 */

import { sumBy } from 'es-toolkit/math'

/** A kind of data that can change, such as the products by handle. */
export type Source<Key, Value> = {
  /**
   * Returns a value that changes whenever any result of `read` may have changed. Returns null while results
   * can change at any moment without notice.
   */
  readonly version: () => {} | null
  readonly read: (key: Key) => Value
  /** Reduces a result to a short value that is equal for equal results. The default is the result itself. */
  readonly fingerprint?: (value: Value) => unknown
}

type AnySource = Source<unknown, unknown>
/**
 * What a computation has read from one source: the fingerprint of the result for each key, and the source's
 * version when those results were last confirmed.
 */
type SourceReads = { version: {} | null; readonly fingerprints: Map<unknown, unknown> }

/** The reads of the computation that is running, if it is being recorded. */
let recording: Map<AnySource, SourceReads> | null = null

function toFingerprint({ fingerprint }: AnySource, value: unknown): unknown {
  return fingerprint === undefined ? value : fingerprint(value)
}

/** Returns the source's `read` function, whose calls are added to the `ReadSet` that is being recorded. */
export function trackReads<Key = void, Value = unknown>(source: Source<Key, Value>): (key: Key) => Value {
  const any = source as AnySource
  return (key) => {
    const value = source.read(key)
    if (recording === null) return value
    let reads = recording.get(any)
    if (reads === undefined) recording.set(any, (reads = { version: any.version(), fingerprints: new Map() }))
    if (!reads.fingerprints.has(key)) reads.fingerprints.set(key, toFingerprint(any, value))
    return value
  }
}

/** Like `trackReads`, for a single value that is cheap to read and is compared by identity. */
export function trackValue<Value extends {}>(read: () => Value): () => Value {
  return trackReads({ version: read, read })
}

/** The tracked reads of one computation. */
export class ReadSet {
  readonly #sources = new Map<AnySource, SourceReads>()

  /** The number of distinct reads. */
  get size(): number {
    return sumBy([...this.#sources.values()], ({ fingerprints }) => fingerprints.size)
  }

  /** Runs `compute`, and records its reads until it returns. Reads after an `await` are not recorded. */
  record<T>(compute: () => T): T {
    const outer = recording
    recording = this.#sources
    try {
      return compute()
    } finally {
      recording = outer
    }
  }

  /** Returns whether no source that was read has changed at all. It takes one comparison per source. */
  isUnchanged(): boolean {
    for (const [source, { version }] of this.#sources)
      if (version === null || version !== source.version()) return false
    return true
  }

  /** Repeats the reads of the sources that have changed. Returns whether all results are the same. */
  verify(): boolean {
    for (const [source, reads] of this.#sources) {
      if (reads.version !== null && reads.version === source.version()) continue
      for (const [key, fingerprint] of reads.fingerprints)
        if (toFingerprint(source, source.read(key)) !== fingerprint) return false
      reads.version = source.version()
    }
    return true
  }

  /**
   * Adds these reads to those that are being recorded. Call it when a computation uses this one's result, just
   * after `record` or a successful `verify`.
   */
  replay(): void {
    if (recording === null) return
    for (const [source, { version, fingerprints }] of this.#sources) {
      let reads = recording.get(source)
      if (reads === undefined) recording.set(source, (reads = { version, fingerprints: new Map() }))
      for (const [key, fingerprint] of fingerprints) reads.fingerprints.getOrInsert(key, fingerprint)
    }
  }
}
