import type { Product } from '../product.ts'
import type { Connection } from '../../sqlite/connection.ts'
import type { ProductTable } from '../products-table.ts'
import { plain } from '../words.ts'
import { Glossary } from './glossary.ts'
import { ProductOrder, compareNumbers, compareTexts } from './order.ts'

/** Rows read in one step: some 10 ms. */
const stepRows = 2_500
/** Characters of all texts that are kept, at one or two bytes each. */
const textsLengthMax = 16 * 1024 * 1024
const statusCodes: { readonly [S in Product['status']]: number } = { active: 1, draft: 2, archived: 3 }
const noTags: readonly number[] = []
/** Words that products have no more are forgotten when there are so many new ones. */
const newWordsMax = 100_000

type Row = {
  id: number
  status: Product['status']
  category: string
  vendor: string
  price: number
  created: number
  title: string
  handle: string
  tags: string
}
const rowSql = `SELECT id, status, category, vendor, price, created_version AS created, title_key AS title, handle, tags
  FROM products INDEXED BY products_by_id`

/** For many rows at once: a statement for each takes twice as long. */
const isGiven = 'id IN (SELECT value FROM json_each(?))'

/** Numbers for texts, so that products hold small numbers. */
export class Names {
  readonly #glossary: Glossary
  readonly #codes = new Map<string, number>()
  readonly texts: string[] = []
  /** Of each text, as numbers of the glossary. */
  readonly words: (readonly number[])[] = []

  constructor(glossary: Glossary) {
    this.#glossary = glossary
  }

  code(text: string): number {
    const known = this.#codes.get(text)
    if (known !== undefined) return known
    this.#codes.set(text, this.texts.length)
    this.words.push(this.#glossary.codesOf(plain(text)))
    return this.texts.push(text) - 1
  }

  /** -1 for a text that no product has. */
  find(text: string): number {
    return this.#codes.get(text) ?? -1
  }
}

/** Zero stands for any status in a query, and for an id without a product. */
export function statusCode(status: Product['status'] | undefined): number {
  return status === undefined ? 0 : statusCodes[status]
}

/**
 * The product columns for lists, searches and facets, in memory: 40 MB for 100,000 of them. The index is the id of the product's
 * row. The tables stay the truth: only rows that were written are read again.
 */
export class ProductColumns {
  readonly #connection: Connection
  readonly #products: ProductTable
  /** Another one after a snapshot was installed. */
  #database: Connection['database'] | null = null
  /** While all rows are read: those up to this id were. */
  #readTo: number | null = null
  /** Of the rows that are shown. Places in the columns hold for one generation. */
  generation = -1
  /** Ids are below this. */
  end = 0
  status = new Uint8Array(0)
  category = new Int32Array(0)
  vendor = new Int32Array(0)
  price = new Float64Array(0)
  created = new Float64Array(0)
  title: string[] = []
  titleLength = new Uint8Array(0)
  tags: (readonly number[])[] = []
  glossary = new Glossary()
  /** Words of titles, as numbers of the glossary. */
  titleWords: (readonly number[])[] = []
  categories = new Names(this.glossary)
  vendors = new Names(this.glossary)
  tagNames = new Names(this.glossary)
  #wordsMax = 0
  #handle: string[] = []
  /** Texts of products that lists showed lately; '' for others. */
  #texts: string[] = []
  #textsLength = 0
  readonly orders = {
    title: new ProductOrder({
      keyOf: (id) => this.title[id] ?? '',
      compareKeys: compareTexts,
      handleOf: (id) => this.#handle[id] ?? '',
    }),
    price: this.orderBy((id) => this.price[id] ?? 0),
    created: this.orderBy((id) => this.created[id] ?? 0),
    handle: this.orderBy(() => 0),
  }

  constructor(connection: Connection, products: ProductTable) {
    this.#connection = connection
    this.#products = products
  }

  /** An order without products yet. */
  orderBy(keyOf: (id: number) => number): ProductOrder<number> {
    return new ProductOrder({ keyOf, compareKeys: compareNumbers, handleOf: (id) => this.#handle[id] ?? '' })
  }

  /** Makes the columns show the rows as they are now. */
  refresh(): void {
    while (this.#step()) continue
    // A transaction may roll back rows that were read here, so all are read again after it.
    if (this.#connection.database.inTransaction) this.#database = null
  }

  /** Does a part of the work of `refresh`, or of a rebuild that drops unused words. False when nothing is left to do. */
  prepare(): boolean {
    if (this.#readTo === null && this.glossary.words.length > this.#wordsMax) {
      // Cached results hold numbers of the glossary.
      this.#products.generation += 1
      this.#begin()
    }
    return this.#step()
  }

  #step(): boolean {
    if (this.#database !== this.#connection.database) this.#begin()
    if (this.#readTo !== null) {
      const sql = `${rowSql} WHERE id > ? ORDER BY id LIMIT ?`
      const rows = this.#connection.all<Row>(sql, this.#readTo, stepRows)
      this.#show(null, rows)
      this.#readTo = rows.length < stepRows ? null : (rows.at(-1)?.id ?? null)
      this.#wordsMax = this.glossary.words.length + newWordsMax
      return true
    }
    if (this.generation === this.#products.generation) return false
    const touched = this.#products.takeTouched(stepRows)
    const rows = this.#connection.all<Row>(`${rowSql} WHERE ${isGiven}`, JSON.stringify([...touched]))
    this.#show(touched, rows)
    if (touched.size === stepRows) return true
    this.generation = this.#products.generation
    return false
  }

  /** The stored JSON of products. */
  textsOf(ids: readonly number[]): string[] {
    if (this.#textsLength > textsLengthMax) this.#forgetTexts()
    const missing = ids.filter((id) => this.#texts[id] === '')
    if (missing.length > 0) {
      const sql = `SELECT id, json FROM products WHERE ${isGiven}`
      for (const row of this.#connection.all<{ id: number; json: string }>(sql, JSON.stringify(missing))) {
        this.#textsLength += row.json.length
        this.#texts[row.id] = row.json
      }
    }
    return ids.map((id) => this.#texts[id] ?? '')
  }

  #forgetTexts(): void {
    this.#texts.fill('')
    this.#textsLength = 0
  }

  /** Forgets everything, so that all rows are read. Those that are written meanwhile are read again. */
  #begin(): void {
    this.#database = this.#connection.database
    this.#products.trackTouched()
    this.#readTo = 0
    this.generation = -1
    this.end = 0
    this.title = []
    this.tags = []
    this.#handle = []
    this.#texts = []
    this.#textsLength = 0
    this.glossary = new Glossary()
    this.titleWords = []
    this.categories = new Names(this.glossary)
    this.vendors = new Names(this.glossary)
    this.tagNames = new Names(this.glossary)
    for (const order of Object.values(this.orders)) order.clear()
  }

  /** `touched`: ids of which the columns show something old. */
  #show(touched: ReadonlySet<number> | null, rows: readonly Row[]): void {
    const ids = rows.map(({ id }) => id)
    this.#grow(ids.reduce((end, id) => Math.max(end, id + 1), this.end))
    const isChanged = touched === null ? null : new Uint8Array(this.end)
    for (const id of touched ?? []) {
      // A product that came and went since the last time is in no column.
      if (isChanged === null || id >= this.end) continue
      isChanged[id] = 1
      this.status[id] = 0
      this.#textsLength -= this.#texts[id]?.length ?? 0
      this.#texts[id] = ''
    }
    for (const row of rows) this.#set(row)
    for (const order of Object.values(this.orders)) order.change(isChanged, ids)
  }

  #set({ id, status, category, vendor, price, created, title, handle, tags }: Row): void {
    this.status[id] = statusCodes[status]
    this.category[id] = this.categories.code(category)
    this.vendor[id] = this.vendors.code(vendor)
    this.price[id] = price
    this.created[id] = created
    this.title[id] = title
    this.titleLength[id] = title.length
    this.titleWords[id] = this.glossary.codesOf(title)
    this.#handle[id] = handle
    this.tags[id] =
      tags === '[]' ? noTags : (JSON.parse(tags) as string[]).map((tag) => this.tagNames.code(tag))
  }

  /** Makes room for a little more than needed, so that a growing catalog is not copied at every product. */
  #grow(end: number): void {
    if (end > this.status.length) {
      const size = Math.ceil(end * 1.25) + 64
      const grown = <T extends Uint8Array | Int32Array | Float64Array>(next: T, before: T): T => {
        next.set(before)
        return next
      }
      this.status = grown(new Uint8Array(size), this.status)
      this.titleLength = grown(new Uint8Array(size), this.titleLength)
      this.category = grown(new Int32Array(size), this.category)
      this.vendor = grown(new Int32Array(size), this.vendor)
      this.price = grown(new Float64Array(size), this.price)
      this.created = grown(new Float64Array(size), this.created)
    }
    for (; this.end < end; this.end += 1) {
      this.status[this.end] = 0
      this.title.push('')
      this.titleWords.push(noTags)
      this.tags.push(noTags)
      this.#handle.push('')
      this.#texts.push('')
    }
  }
}
