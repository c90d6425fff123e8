import { hash } from 'node:crypto'
import type { z } from 'zod'
import { SizedCache } from '#util/cache-budget.ts'
import type { Logger } from '#util/clock.ts'
import { ascending } from '#util/comparators.ts'
import { trackReads } from '#util/read-set.ts'
import { warnOfUnknownField } from '#util/stored.ts'
import type { Condition } from './commands.ts'
import type { Codec, Stored } from './kind.ts'
import type { RecordRow } from './messages.ts'
import { findProductHandle, productIdsKind, toProductId, describeNaming } from './product-ids.ts'
import { parseReadable } from './readable.ts'
import type { RecordsTable, NamingRecord } from './records-table.ts'

/**
 * The default size of the cache of parsed records, per kind, in characters of JSON. Summaries (records
 * without their large fields) are cached separately and do not count.
 */
const defaultCacheLengthMax = 8_000_000

/** A row as this release reads it. `value` is undefined if the row is absent or invalid. */
export type Entry<Value> = Stored<Value | undefined> & {
  /** The log index of the row's last change. `revision` is newer if a product in it was renamed since. */
  readonly rowRevision: number
  /**
   * The revision of the product id table at the time when this row's product ids were translated to handles.
   */
  readonly idsRevision: number
}
const absent: Entry<never> = { value: undefined, revision: 0, rowRevision: 0, idsRevision: 0 }

/** What a replica needs. */
export type ReplicaContext = {
  readonly table: RecordsTable
  readonly logger: Logger
  /** Returns a number that changes whenever the table may have. */
  readonly version: () => number
  /**
   * Called on each read, with the precondition that a write based on this read needs, and the revision that
   * the reader saw.
   */
  readonly onRead: (condition: Condition, revision: number) => void
}

function parseRow({ json, details }: Pick<RecordRow, 'json' | 'details'>): unknown {
  return details === '' ? JSON.parse(json) : { ...JSON.parse(json), ...JSON.parse(details) }
}

/**
 * Reads the records of one kind from this node's table. It parses a row once per revision, and tracks each
 * read, so that cached responses are invalidated when the data that they used changes.
 */
export class Replica<Value> {
  readonly #codec: Codec<Value> & { readonly summarySchema?: z.ZodType }
  readonly #context: ReplicaContext
  readonly #entries: SizedCache<string, { entry: Entry<Value>; version: number }>
  #summaries = new Map<string, Stored<unknown>>()
  #list: Stored<readonly unknown[]> = { value: [], revision: 0 }
  readonly #readEntry: (id: string) => Entry<Value>
  readonly #readRevision: () => number
  readonly #readNaming: (handle: string) => NamingRecord[]

  constructor(codec: Codec<Value>, context: ReplicaContext) {
    this.#codec = codec
    this.#context = context
    this.#entries = new SizedCache(codec.cacheLengthMax ?? defaultCacheLengthMax)
    const { table, version } = context
    this.#readEntry = trackReads({
      version,
      read: (id: string) => this.#find(id),
      fingerprint: ({ revision }) => revision,
    })
    this.#readRevision = trackReads({ version, read: () => table.kindRevision(codec.kind) })
    this.#readNaming = trackReads({
      version,
      read: (handle: string) => table.listNaming(codec.kind, toProductId(table, handle)),
      fingerprint: (records) => hash('sha1', JSON.stringify(records)),
    })
  }

  read(id: string): Entry<Value> {
    const entry = this.#readEntry(id)
    this.#context.onRead({ kind: this.#codec.kind, id, revision: entry.rowRevision }, entry.revision)
    return entry
  }

  revision(): number {
    const revision = this.#readRevision()
    this.#context.onRead({ kind: this.#codec.kind, revision }, revision)
    return revision
  }

  /** Returns the summaries in order. It is the same array until the kind changes. */
  list(): readonly unknown[] {
    const revision = this.revision()
    if (revision === this.#list.revision) return this.#list.value
    const summaries = new Map<string, Stored<unknown>>()
    for (const { id, revision: own } of this.#context.table.list(this.#codec.kind)) {
      const known = this.#summaries.get(id)
      summaries.set(id, known?.revision === own ? known : { value: this.#loadSummary(id), revision: own })
    }
    this.#summaries = summaries
    const value = [...summaries.values()].map((summary) => summary.value).filter((one) => one !== undefined)
    this.#list = { value, revision }
    return value
  }

  /** Returns the ids of the records that `list` leaves out, because their summaries are invalid. */
  listInvalid(): string[] {
    if (this.list().length === this.#summaries.size) return []
    return [...this.#summaries].filter(([, { value }]) => value === undefined).map(([id]) => id)
  }

  /**
   * Returns the records that refer to a product. A write or a cached page that calls this depends only on
   * those records, not on the whole kind.
   */
  listNaming(handle: string): NamingRecord[] {
    const { table, onRead } = this.#context
    const records = this.#readNaming(handle)
    const { revision, count } = describeNaming(records)
    onRead(
      { kind: this.#codec.kind, naming: { product: toProductId(table, handle), count }, revision },
      revision,
    )
    onRead({ kind: productIdsKind, revision: table.kindRevision(productIdsKind) }, 0)
    return records
  }

  /** Returns the valid summaries of `listNaming`, in order. */
  listNamingSummaries(handle: string): unknown[] {
    const sorted = this.listNaming(handle).toSorted(ascending(({ position }) => position))
    return sorted.flatMap(({ id, revision }) => {
      const known = this.#summaries.get(id)
      return (known?.revision === revision ? known.value : this.#loadSummary(id)) ?? []
    })
  }

  /**
   * Logs a warning if the stored record has a field that this release doesn't know, because replacing the
   * record would lose that field. Call it before a record is replaced. It only warns, because refusing the
   * write could keep staff from revoking an API key.
   */
  warnOfUnknownField(id: string): void {
    const { kind, schema } = this.#codec
    const row = this.#context.table.get(kind, id)
    if (row !== null) warnOfUnknownField(this.#context.logger, { kind, id }, schema, parseRow(row))
  }

  #loadSummary(id: string): unknown {
    const { kind, schema, summarySchema = schema } = this.#codec
    return this.#parse<unknown>(id, summarySchema, JSON.parse(this.#context.table.getJson(kind, id)!))
  }

  #find(id: string): Entry<Value> {
    const { table } = this.#context
    const version = this.#context.version()
    const known = this.#entries.get(id)
    if (known?.version === version) return known.entry
    const { kind, mapProducts } = this.#codec
    const rowRevision = table.getHead(kind, id)?.revision ?? 0
    const idsRevision = mapProducts === undefined ? 0 : table.kindRevision(productIdsKind)
    if (known?.entry.rowRevision === rowRevision && known.entry.idsRevision === idsRevision) {
      known.version = version
      return known.entry
    }
    const row = table.get(kind, id)
    if (row === null) {
      // Cache the miss, and charge it the size of a small record. Anybody can request arbitrary ids, so
      // misses must count toward the cache's limit.
      this.#entries.set(id, { entry: absent, version }, 1_000 + id.length)
      return absent
    }
    const { value, revision } = this.#decode(id, row)
    // Reuse the cached object if its content is unchanged, as it is when an unrelated product was renamed.
    // Other caches are keyed by that object's identity, and so stay valid.
    const isSame = known !== undefined && JSON.stringify(known.entry.value) === JSON.stringify(value)
    const entry = { value: isSame ? known.entry.value : value, revision, rowRevision, idsRevision }
    this.#entries.set(id, { entry, version }, 1_000 + row.json.length + row.details.length)
    return entry
  }

  #decode(id: string, row: Pick<RecordRow, 'revision' | 'json' | 'details'>): Stored<Value | undefined> {
    const { schema, mapProducts } = this.#codec
    const parsed = this.#parse(id, schema, parseRow(row))
    let { revision } = row
    if (parsed === undefined || mapProducts === undefined) return { value: parsed, revision }
    const value = mapProducts(parsed, (product) => {
      const handle = findProductHandle(this.#context.table, product)
      // Renaming a product raises the revision of the records that refer to it. Otherwise a client that read
      // the record earlier could write back the old handle, which no longer means this product.
      revision = Math.max(revision, handle.revision)
      return handle.value
    })
    return { value, revision }
  }

  #parse<Parsed>(id: string, schema: z.ZodType<Parsed>, stored: unknown): Parsed | undefined {
    const parsed = schema.safeParse(stored)
    if (parsed.success) return parsed.data
    const { kind, isDivisible = false } = this.#codec
    const readable = isDivisible ? parseReadable(schema, stored) : undefined
    const remedy = readable === undefined ? 'ignoring it' : 'using its valid parts'
    this.#context.logger.warn(
      { kind, id },
      `a record or setting that another release wrote is invalid here; ${remedy}`,
    )
    return readable
  }
}
