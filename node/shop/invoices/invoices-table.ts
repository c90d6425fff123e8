import type { Database } from '#node/core/module.ts'
import type { DocumentLanguage, StateDefinition } from '#node/core/state/definition.ts'
import type { CoreRows } from '#node/core/state/rows.ts'
import { PublishingTable, type AppendEvent } from '#node/shop/events/events-table.ts'
import type { QuoteRows } from '#node/shop/quotes/pricing-table.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import type { SettingValue } from '#node/shop/settings/setting.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { bookTaxes } from './books.ts'
import { addToTotals } from './invoice-totals.ts'
import {
  omitOffered,
  type Invoice,
  type InvoiceDraft,
  type InvoiceHead,
  type InvoicePage,
  type InvoiceQuery,
  type Logo,
} from './invoice.ts'
import { readLetterhead, type Letterhead } from './letterhead.ts'
import { formatNumber, initialNumbering, type Numbering, type NumberingState } from './numbering.ts'
import { scanInvoices } from './scan.ts'
import type { ChosenLanguage } from './translation.ts'

/** The events about an invoice or credit note. Their subject is its number. */
export const invoiceEventTypes = ['invoice.issued'] as const

/**
 * The name of the `settings` row with the numbering. The generic command `records.write` stores unchecked
 * JSON, but accepts no name with a dot, so it can't corrupt this row.
 */
const numberingName = 'invoices.numbering'
/**
 * How many hex digits of the timeline's id go into the name of a number series, as in `INV-3FA85F64`. Each
 * restore begins a timeline with a random id. With eight digits, the chance that two restores of one backup
 * get the same series is one in four billion.
 */
const seriesDigits = 8
/** A page ends at this size. It leaves space in one RPC response for the document that crosses the limit. */
const pageSizeBytesMax = 1_000_000
/** The filters of a list, most selective first, with their indexes. */
/** The `shop.db` tables that invoices use. */
export type InvoiceRows = QuoteRows & { readonly invoices: InvoiceTable }

type OtherRows = Pick<
  CoreRows & QuoteRows,
  'timelines' | 'settings' | 'pricing' | 'currency' | 'supports'
> & {
  readonly application: StateDefinition
}
type Row = { json: string; buyer: string | null; offered: string | null; is_erased: number | null }

const selectInvoice =
  'SELECT json, buyer, offered, is_erased FROM invoices LEFT JOIN invoice_buyers USING (id)'
const ofOrder = 'id IN (SELECT id FROM invoices WHERE "order" = ?)'
const expiredBuyers = `SELECT id FROM invoice_buyers INDEXED BY erased_invoice_buyers
  WHERE is_erased = 1 AND issued_at < ? ORDER BY issued_at, id LIMIT ?`

function toInvoice({ json, buyer, offered, is_erased: isErased }: Row): Invoice {
  return {
    ...(JSON.parse(json) as Invoice),
    ...(offered !== null && (JSON.parse(offered) as Pick<Invoice, 'shipping' | 'exemption'>)),
    buyer: buyer === null ? null : (JSON.parse(buyer) as Invoice['buyer']),
    ...(isErased === 1 && { erasure: 'retained' }),
  }
}

/**
 * Tables `invoices`, whose rows never change, `invoice_buyers`, which holds their personal data, and
 * `invoice_logos`.
 */
export class InvoiceTable extends PublishingTable<typeof invoiceEventTypes> {
  readonly #rows: OtherRows
  /**
   * Caches the letterhead. The `brand` setting contains the logo, so it is too large to parse again for each
   * document.
   */
  #cached: { readonly newestIndex: LogIndex; readonly letterhead: Letterhead } | null = null

  constructor(database: Database, rows: OtherRows, appendEvent: AppendEvent<typeof invoiceEventTypes>) {
    super(database, appendEvent)
    this.#rows = rows
    this.connection.onReset('records', () => (this.#cached = null))
  }

  /** Returns the letterhead of a document that is issued now. */
  letterhead(): Letterhead {
    const newestIndex = this.#rows.settings.newestIndex()
    if (this.#cached?.newestIndex !== newestIndex)
      this.#cached = { newestIndex, letterhead: readLetterhead(this.#rows.settings) }
    return this.#cached.letterhead
  }

  /** Reads the merchant's translations into a language. Returns undefined without the feature `languages`. */
  readLanguage(locale: string): DocumentLanguage | undefined {
    return this.#rows.application.modules
      .find((module) => 'readDocumentLanguage' in module)
      ?.readDocumentLanguage?.(this.connection, this.#rows, locale, this.letterhead().texts)
  }

  /**
   * Returns the translations for a document of an order in the language `locale`, or null if the document is
   * in the shop's own language, as its order is. An invoice has its order's language, unless the merchant
   * keeps invoices in the shop's own language. A credit note has the language of its `invoice`.
   */
  chooseLanguage(locale: string | undefined, invoice: Invoice | null): ChosenLanguage | null {
    const own = this.letterhead()
    if (invoice !== null && (invoice.locale !== locale || invoice.orderLocale === undefined)) {
      if (invoice.locale === own.locale) return null
      // The invoice is in a language that was the shop's own. Only the invoice still has the wordings of
      // then.
      const translate = this.readLanguage(invoice.locale)?.translate ?? ((text) => text)
      return { locale: invoice.locale, texts: invoice.texts, translate }
    }
    const language = locale === undefined ? undefined : this.readLanguage(locale)
    if (locale === undefined || language === undefined) return null
    // The merchant may have made the order's language the shop's own since the order was placed.
    if (locale === own.locale) return { ...language, locale, texts: own.texts }
    return invoice !== null || language.isUsedForInvoices ? { ...language, locale } : null
  }

  get(number: string): Invoice | null {
    const row = this.connection.one<Row>(`${selectInvoice} WHERE number = ?`, number)
    return row === undefined ? null : toInvoice(row)
  }

  getLogo(hash: string): Logo | null {
    return this.connection.one<Logo>('SELECT type, base64 FROM invoice_logos WHERE hash = ?', hash) ?? null
  }

  /** Stores the shop's current logo in `invoice_logos`, unless it is already there, and returns its hash. */
  #keepLogo(): string | undefined {
    const { logo } = this.letterhead()
    if (logo === null) return undefined
    const { hash, type, base64 } = logo
    if (!this.connection.exists('SELECT 1 FROM invoice_logos WHERE hash = ?', hash))
      this.connection.run(
        'INSERT INTO invoice_logos (hash, type, base64) VALUES (?, ?, ?)',
        hash,
        type,
        base64,
      )
    return hash
  }

  /**
   * Records that an order's documents must wait, because the servers' clocks have jumped and the date can't
   * be trusted.
   */
  hold(order: OrderId): void {
    this.connection.run('INSERT OR IGNORE INTO held_invoices ("order") VALUES (?)', order)
  }

  isHeld(order: OrderId): boolean {
    return this.connection.exists('SELECT 1 FROM held_invoices WHERE "order" = ?', order)
  }

  /** Ends the hold on an order's documents. Returns false if there is none. */
  release(order: OrderId): boolean {
    return this.connection.exists('DELETE FROM held_invoices WHERE "order" = ? RETURNING 1', order)
  }

  listHeld(limit: number, skipped: readonly string[] = []): OrderId[] {
    const sql = `SELECT "order" FROM held_invoices WHERE "order" > ?
      AND "order" NOT IN (SELECT value FROM json_each(?)) ORDER BY "order" LIMIT ?`
    return this.connection.column(sql, '', JSON.stringify(skipped), limit)
  }

  /** Returns the numbers of an order's invoice and credit notes, in the order of issue. */
  listNumbers(order: OrderId): string[] {
    return this.listHeads(order).map((head) => head.number)
  }

  /** Returns an order's invoice and credit notes, in the order of issue. */
  listHeads(order: OrderId): InvoiceHead[] {
    const sql =
      'SELECT number, kind, issued_at AS issuedAt, total FROM invoices WHERE "order" = ? ORDER BY id'
    return this.connection.all(sql, order)
  }

  /**
   * Returns a page of documents by time of issue.
   * @throws `invalid-request` for an unknown cursor
   */
  page(query: InvoiceQuery, ids = scanInvoices(this.connection, query, query.limit + 1)): InvoicePage {
    const items: Invoice[] = []
    let sizeBytes = 0
    for (const id of ids) {
      if (items.length === query.limit || sizeBytes >= pageSizeBytesMax)
        return { items, next: items.at(-1)!.number }
      const row = this.connection.one<Row>(`${selectInvoice} WHERE id = ?`, id)!
      sizeBytes += Buffer.byteLength(row.json)
      items.push(toInvoice(row))
    }
    return { items, next: null }
  }

  /** Returns the numbering. The revision is 0 if it was never set. */
  numbering(): SettingValue<Numbering> {
    const row = this.#rows.settings.get(numberingName)
    return row === null
      ? { value: initialNumbering, revision: 0 }
      : { value: JSON.parse(row.json) as Numbering, revision: row.revision }
  }

  numberingState(): NumberingState {
    const invoices = this.#findNext('invoices').number
    const creditNotes = this.#findNext('creditNotes').number
    return { ...this.numbering(), next: { invoices, creditNotes } }
  }

  putNumbering(numbering: Numbering, index: LogIndex): void {
    this.#rows.settings.put(numberingName, numbering, index)
  }

  /**
   * Returns the series for a prefix, such as `INV`, or `INV-3FA85F64` after a restore, with its first and
   * last issued sequence number. Both are 0 if the series has no document yet.
   */
  findSeries(prefix: string): { series: string; first: number; last: number } {
    const timeline = this.#rows.timelines.current()?.id.slice(0, seriesDigits).toUpperCase()
    const series = timeline === undefined ? prefix : `${prefix}-${timeline}`
    const first = this.connection.number('SELECT min(sequence) FROM invoices WHERE series = ?', series)
    const last = this.connection.number('SELECT max(sequence) FROM invoices WHERE series = ?', series)
    return { series, first, last }
  }

  /**
   * Returns the next number for a kind of document. `firstNumber` applies only to an empty series, so
   * changing it can't cause a gap or a duplicate.
   */
  #findNext(kind: keyof Numbering): { series: string; sequence: number; number: string } {
    const { prefix, firstNumber } = this.numbering().value[kind]
    const { series, last } = this.findSeries(prefix)
    const sequence = last === 0 ? firstNumber : last + 1
    return { series, sequence, number: formatNumber(series, sequence) }
  }

  /** For a credit note, returns its invoice and then that invoice's credit notes, without their buyer. */
  #listEarlier({ order, corrects }: InvoiceDraft): Invoice[] {
    const sql = `SELECT json FROM invoices INDEXED BY invoices_by_order
      WHERE "order" = ? AND ? IN (number, json ->> 'corrects') ORDER BY id`
    return corrects === null ? [] : this.connection.allJson(sql, order, corrects)
  }

  /**
   * Returns the `books` of a new document. An order's first invoice takes today's book rate, and its credit
   * notes and replacements keep that rate.
   */
  #toBooks({ order, currency: code, taxes }: InvoiceDraft, earlier: readonly Invoice[]): Invoice['books'] {
    const today = this.#rows.currency.resolve(code)
    if (today.isOwn) return undefined
    const [first] = this.listNumbers(order)
    const { bookRate, digits, ownDigits } = first === undefined ? today : this.get(first)!.books!
    const at = { bookRate, digits, ownDigits }
    const booked = bookTaxes(taxes, earlier, at)
    return { ...at, currency: this.#rows.currency.own().code, taxes: booked, total: sumGross(booked) }
  }

  /** Stores a document with the shop's logo under the next number of its series, and returns that number. */
  issue(given: InvoiceDraft): string {
    const earlier = this.#listEarlier(given)
    const { buyer, email, erasure, ...draft } = { ...given, books: this.#toBooks(given, earlier) }
    const { series, sequence, number } = this.#findNext(draft.kind === 'invoice' ? 'invoices' : 'creditNotes')
    const format = { formatVersion: this.#rows.supports({ level: 5 }) ? 3 : 2, hasExactPrices: true }
    addToTotals(this.connection, draft, earlier)
    this.connection.run(
      `INSERT INTO invoices (number, series, sequence, kind, "order", issued_at, total, json)
        VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
      number,
      series,
      sequence,
      draft.kind,
      draft.order,
      draft.issuedAt,
      draft.total,
      JSON.stringify({ number, ...omitOffered(draft), ...format, logoHash: this.#keepLogo() }),
    )
    const { offered, shipping, exemption } = draft
    if (buyer !== null || offered !== undefined)
      this.connection.run(
        `INSERT INTO invoice_buyers (id, issued_at, is_erased, email, buyer, offered)
          SELECT id, issued_at, ?, ?, ?, ? FROM invoices WHERE number = ?`,
        Number(erasure !== undefined),
        email,
        JSON.stringify(buyer),
        offered === undefined ? null : JSON.stringify({ shipping, exemption }),
        number,
      )
    this.appendEvent('invoice.issued', number)
    return number
  }

  /**
   * Renumbers the documents whose row id is above `afterId`, with the next numbers of the current timeline's
   * series. Returns a map from old to new numbers. The caller must replace the numbers inside the documents'
   * JSON.
   */
  moveToTimeline(afterId: number): Map<string, string> {
    const sql = 'SELECT number, kind FROM invoices WHERE id > ? ORDER BY id'
    const moveSql = 'UPDATE invoices SET number = ?, series = ?, sequence = ? WHERE number = ?'
    const numbers = new Map<string, string>()
    for (const { number, kind } of this.connection.all<Pick<Invoice, 'number' | 'kind'>>(sql, afterId)) {
      const next = this.#findNext(kind === 'invoice' ? 'invoices' : 'creditNotes')
      this.connection.run(moveSql, next.number, next.series, next.sequence, number)
      numbers.set(number, next.number)
    }
    return numbers
  }

  /**
   * Erases the buyer of an order's documents. If the shop has a retention period, only the email address is
   * deleted now. The name and postal address then stay until `deleteExpiredBuyers` deletes them.
   */
  eraseBuyers(order: OrderId): void {
    const isRetained = this.#rows.pricing.checkoutSettings.invoiceRetentionYears > 0
    const sql = isRetained
      ? `UPDATE invoice_buyers SET is_erased = 1, email = NULL WHERE ${ofOrder}`
      : `DELETE FROM invoice_buyers WHERE ${ofOrder}`
    this.connection.run(sql, order)
  }

  /**
   * Returns whether any document issued before `issuedBefore` still retains the name and address of an erased
   * customer.
   */
  hasExpiredBuyers(issuedBefore: string): boolean {
    return this.connection.exists(expiredBuyers, issuedBefore, 1)
  }

  /**
   * Deletes the retained names and addresses of erased customers, from up to `limit` documents issued before
   * `issuedBefore`.
   */
  deleteExpiredBuyers(issuedBefore: string, limit: number): void {
    this.connection.run(`DELETE FROM invoice_buyers WHERE id IN (${expiredBuyers})`, issuedBefore, limit)
  }
}
