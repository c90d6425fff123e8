/** Reads the dictionaries from the table `records`, for commands and for pages alike. */

import type { LogRows } from '#node/core/log/rows.ts'
import type { Database } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import { fromPermanentId, toPermanentId } from '#node/shop/records/product-ids.ts'
import type { RecordRows, RecordsTable } from '#node/shop/records/records-table.ts'
import { toProductContext } from '#util/text-contexts.ts'
import { editsKind, type ChangedRow, type Edit, type EditRange, type Entry, type Match } from './entries.ts'
import {
  findProduct,
  hashText,
  kindPrefix,
  toEntryId,
  toGeneralId,
  toKindName,
  toSharedId,
  toFallbackId,
} from './entry-ids.ts'
import { isSameText } from './same-text.ts'
import type { Original } from './texts.ts'

/** About how many rows one query of `listChanged` reads. */
const pageLength = 1_000

const everything = [0, Number.MAX_SAFE_INTEGER, null] as const

function toShown(match: Match | null): string | null {
  return match?.isShown ? match.translation : null
}

/** The dictionaries of all languages, and the edits. */
export class DictionaryTable extends Table {
  /** Increases when a snapshot replaces the table. Revisions can then go back. */
  generation = 0
  readonly #records: RecordsTable

  constructor(database: Database, { replaced, records }: Pick<LogRows & RecordRows, 'replaced' | 'records'>) {
    super(database)
    this.#records = records
    replaced.on(() => (this.generation += 1))
  }

  /** Returns the locales that have a dictionary, in lowercase. A removed language keeps its dictionary. */
  listLocales(): string[] {
    const sql = 'SELECT min(kind) FROM records WHERE kind > ?'
    const locales = []
    for (let kind = kindPrefix; ;) {
      kind = this.connection.oneValue<string>(sql, kind) ?? ''
      if (!kind.startsWith(kindPrefix)) return locales
      locales.push(kind.slice(kindPrefix.length))
    }
  }

  /**
   * Returns a context as it is stored. The context of one product then names the product's id instead of its
   * handle, so that a new handle keeps the product's translations.
   */
  toStoredContext(context: string): string {
    const handle = findProduct(context)
    return handle === undefined ? context : toProductContext({ handle: toPermanentId(this.#records, handle) })
  }

  /** The inverse of `toStoredContext`. */
  fromStoredContext(context: string): string {
    const id = findProduct(context)
    return id === undefined ? context : toProductContext({ handle: fromPermanentId(this.#records, id) })
  }

  /** Returns the id of a text's entry. */
  toId(source: string, context: string): string {
    return toEntryId(source, this.toStoredContext(context))
  }

  /**
   * Returns the id of the entry or of the general entry that a language has for a text, if any. The id of one
   * product's own entry finds no other entry.
   */
  findId(locale: string, id: string): string | undefined {
    const sql = 'SELECT 1 FROM records WHERE kind = ? AND id = ?'
    return [id, toFallbackId(id)].find(
      (one) => this.connection.numbers(sql, toKindName(locale), one).length > 0,
    )
  }

  /**
   * Returns whether any of the `locales` has an entry for `earlierId` and none for `id`, as `findId` finds
   * them. It takes one query, however many they are.
   */
  hasOnlyEarlier(locales: readonly string[], earlierId: string, id: string): boolean {
    const sql = `SELECT 1 FROM json_each(?)
      WHERE EXISTS (SELECT 1 FROM records WHERE kind = value AND id IN (?, ?))
        AND NOT EXISTS (SELECT 1 FROM records WHERE kind = value AND id IN (?, ?))`
    const ids = [earlierId, id].flatMap((one) => [one, toFallbackId(one)])
    return this.connection.exists(sql, JSON.stringify(locales.map(toKindName)), ...ids)
  }

  /**
   * Returns the `texts` whose wording has an edit, or an entry in one of the `locales`, in any context. It
   * takes one query, although a product can have 20,000 texts. It does not find messages.
   */
  filterKnown(locales: readonly string[], texts: readonly Original[]): Original[] {
    // All ids of a wording begin with the same hash, and continue with a colon if at all.
    const sql = `SELECT key FROM json_each(?) AS hash WHERE EXISTS (SELECT 1 FROM records
      WHERE kind IN (SELECT value FROM json_each(?)) AND id BETWEEN hash.value AND hash.value || ';')`
    const hashes = texts.map(({ source, context }) => toEntryId(source, context === 'payment' ? context : ''))
    return this.connection
      .numbers(sql, JSON.stringify(hashes), JSON.stringify([editsKind, ...locales.map(toKindName)]))
      .map((at) => texts[at]!)
  }

  /** Returns whether a language has an entry for this id, or for an earlier wording of its text. */
  hasOwn(locale: string, id: string): boolean {
    return [id, ...(this.getEdit(id)?.earlier ?? [])].some((one) => this.findId(locale, one))
  }

  getEntry(locale: string, id: string | undefined): Entry | null {
    const sql = 'SELECT details FROM records WHERE kind = ? AND id = ?'
    const details = id && this.connection.oneValue<string>(sql, toKindName(locale), id)
    return details ? (JSON.parse(details) as Entry) : null
  }

  /**
   * Returns a text that changes whenever the entry of a merchant's text, or an entry that it may inherit, is
   * written or deleted. It is empty if there is no such entry.
   */
  getVersion(locale: string, source: string, context: string): string {
    const id = this.toId(source, context)
    const ids = [id, toSharedId(id), toGeneralId(id)]
    return ids
      .map((one) => this.#records.getHead(toKindName(locale), one)?.revision)
      .join(' ')
      .trimEnd()
  }

  getEdit(id: string): Edit | null {
    const sql = 'SELECT json FROM records WHERE kind = ? AND id = ?'
    return JSON.parse(this.connection.oneValue<string>(sql, editsKind, id) ?? 'null') as Edit | null
  }

  /**
   * Returns the entry for a merchant's text, or null if neither the text nor an earlier wording has any. A
   * product's own entry takes precedence over the shared entry, even if it is outdated.
   */
  match(locale: string, source: string, context: string): Match | null {
    const id = this.toId(source, context)
    const sharedId = toSharedId(id)
    if (id === sharedId || this.hasOwn(locale, id)) return this.#matchId(locale, source, id)
    const shared = this.#matchId(locale, source, sharedId)
    return shared && { ...shared, isInherited: true }
  }

  /**
   * Returns the JSON of the entry for each id, or else that of its edit. The ids must have the same context.
   * One query is four times as fast as one for each id.
   */
  #readRows(locale: string, ids: readonly string[]): (string | null)[] {
    const sql = `SELECT coalesce((SELECT details FROM records WHERE kind = ? AND id = value),
      (SELECT details FROM records WHERE kind = ? AND id = substr(value, 1, ?)),
      (SELECT json FROM records WHERE kind = ? AND id = value)) FROM json_each(?)`
    const kind = toKindName(locale)
    return this.connection.column(
      sql,
      kind,
      kind,
      toFallbackId(ids[0]!).length,
      editsKind,
      JSON.stringify(ids),
    )
  }

  #matchId(locale: string, source: string, id: string, row = this.#readRows(locale, [id])[0]): Match | null {
    if (!row) return null
    const found = JSON.parse(row) as Entry | Edit
    if ('translation' in found) return found.isDeleted ? null : { ...found, isOutdated: false, isShown: true }
    const earlierId = found.earlier.find((one) => this.findId(locale, one))
    const entry = this.getEntry(locale, earlierId && this.findId(locale, earlierId))
    if (entry === null || entry.isDeleted) return null
    // A text that was marked as staying the same follows its original through any edit.
    if (entry.translation === entry.source)
      return { ...entry, translation: source, isOutdated: true, isShown: true }
    // A stored edit may have mere guesses in `corrected`, also for the values of an option with a new name.
    // Only the command knew whether a picture was replaced or merely copied, so its URL is not compared
    // again.
    const isShown =
      found.corrected.includes(earlierId!) &&
      earlierId!.endsWith(id.slice(toGeneralId(id).length)) &&
      isSameText(entry.source, source, 'html-text')
    return { ...entry, isOutdated: true, isShown }
  }

  /** Returns the translation of a merchant's text that shoppers read, or null if they read the original. */
  find(locale: string, source: string, context: string): string | null {
    return toShown(this.match(locale, source, context))
  }

  /** Like `find`, for many texts in a context that is not one product's. The result is by original. */
  findEach(locale: string, sources: readonly string[], context: string): Map<string, string | null> {
    const ids = sources.map((source) => toEntryId(source, context))
    const rows = this.#readRows(locale, ids)
    return new Map(
      sources.map((source, at) => [source, toShown(this.#matchId(locale, source, ids[at]!, rows[at]))]),
    )
  }

  /**
   * Returns the entry for one of Souk's own messages, or null. `wording` is the merchant's wording of the
   * message in the shop's own language, if they have reworded the message.
   */
  matchMessage(locale: string, key: string, wording: string | undefined): Match | null {
    const entry = this.getEntry(locale, key)
    if (entry === null) return null
    const isOutdated =
      wording === undefined
        ? this.getEdit(key)?.earlier.includes(hashText(entry.source)) === true
        : entry.source !== wording
    const isShown = !isOutdated || isSameText(entry.source, wording ?? '')
    return { ...entry, isOutdated, isShown }
  }

  /**
   * Returns the texts that replace Souk's built-in messages with these `keys` in a language. `wordings` are
   * the merchant's wordings in the shop's own language, by key.
   *
   * If a message has no entry, shoppers read the built-in message of their language. If the merchant has
   * replaced a wording that was translated, by staff or by Souk, shoppers read the new wording.
   */
  readMessages(locale: string, wordings: Readonly<Record<string, string>>, keys: readonly string[]) {
    const texts: { [key: string]: string } = {}
    for (const key of keys) {
      const match = this.matchMessage(locale, key, wordings[key])
      const wording = wordings[key]
      if (match?.isShown) texts[key] = match.translation
      else if (wording && (match ?? this.getEdit(key))) texts[key] = wording
    }
    return texts
  }

  /**
   * Returns the newest edits whose new wording may have no entry in a language. Those that have changed more
   * than the formatting take precedence.
   */
  listOpenEdits(locale: string, countMax: number, revisions: EditRange = everything): Edit[] {
    const sql = `SELECT json FROM records AS edit
      WHERE kind = ? AND id IS NOT NULL AND revision BETWEEN ? AND ? AND ifnull(json ->> 'by' = ?, 1)
        AND (instr(id, '.') > 0 OR NOT EXISTS (SELECT 1 FROM records WHERE kind = ? AND id = edit.id))
        AND (json ->> 'corrected' = '[]') = ?
      ORDER BY revision DESC LIMIT ?`
    const values = [editsKind, ...revisions, toKindName(locale)]
    const rows: string[] = []
    for (const changesText of [1, 0])
      rows.push(
        ...this.connection.column<string>(sql, ...values, changesText, countMax - rows.length).reverse(),
      )
    return rows.map((json) => JSON.parse(json) as Edit)
  }

  /** Returns the rows of a dictionary or of the edits that the next log entries after `revision` changed. */
  listChanged(kind: string, revision: number): ChangedRow[] {
    const value = kind === editsKind ? "json ->> 'earlier'" : "nullif(details, '') ->> 'isDeleted'"
    const sql = `SELECT slot, id, revision, ${value} AS value FROM records
      WHERE kind = ? AND revision > ? AND revision <= (SELECT max(revision) FROM
        (SELECT revision FROM records WHERE kind = ? AND revision > ? ORDER BY revision LIMIT ?))
      ORDER BY revision`
    return this.connection.all(sql, kind, revision, kind, revision, pageLength)
  }

  /** Like `listChanged`, but returns all changes after `revision`, without reading the entries' texts. */
  listSlots(kind: string, revision: number): Pick<ChangedRow, 'slot' | 'id'>[] {
    return this.connection.all('SELECT slot, id FROM records WHERE kind = ? AND revision > ?', kind, revision)
  }

  /** Yields the entries of a dictionary in pages, each with the JSON of its `Entry`. */
  *scan(locale: string): Generator<{ slot: number; id: string; details: string }[]> {
    const sql = `SELECT slot, id, details FROM records
      WHERE kind = ? AND slot > ? AND id IS NOT NULL ORDER BY slot LIMIT 100`
    for (let after: number | undefined = -1; after !== undefined;) {
      const page: { slot: number; id: string; details: string }[] = this.connection.all(
        sql,
        toKindName(locale),
        after,
      )
      yield page
      after = page.at(-1)?.slot
    }
  }
}
