/** Reads the dictionaries from the table `records`, for commands and for pages alike. */

import type { LogRows } from '#node/core/log/rows.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { isPaymentText } from '#node/shop/theme/schema/payment-texts.ts'
import type { ByName } from '#util/objects.ts'
import { isCorrection } from './corrections.ts'
import { editsKind, type ChangedRow, type Edit, type Entry, type Match } from './entries.ts'
import { hashText, kindPrefix, toEntryId, toGeneralId, toKindName } from './entry-ids.ts'

/** About how many rows one query of `listChanged` reads. */
const pageLength = 1_000

/** The dictionaries of all languages, and the edits. */
export class DictionaryTable {
  /** Increases when a snapshot replaces the table. Revisions can then go back. */
  generation = 0
  readonly #connection: Connection

  constructor(connection: Connection, { replaced }: Pick<LogRows, 'replaced'>) {
    this.#connection = connection
    replaced.on(() => (this.generation += 1))
  }

  /** Returns the locales that have a dictionary, in lowercase. A removed language keeps its dictionary. */
  listLocales(): string[] {
    const sql = 'SELECT min(kind) FROM records WHERE kind > ?'
    const locales = []
    for (let kind = kindPrefix; ;) {
      kind = this.#connection.oneValue<string>(sql, kind) ?? ''
      if (!kind.startsWith(kindPrefix)) return locales
      locales.push(kind.slice(kindPrefix.length))
    }
  }

  /** Returns the id of the entry or of the general entry that a language has for a text, if any. */
  findId(locale: string, id: string): string | undefined {
    const sql = 'SELECT 1 FROM records WHERE kind = ? AND id = ?'
    return [id, toGeneralId(id)].find(
      (one) => this.#connection.numbers(sql, toKindName(locale), one).length > 0,
    )
  }

  getEntry(locale: string, id: string | undefined): Entry | null {
    const sql = 'SELECT details FROM records WHERE kind = ? AND id = ?'
    const details = id && this.#connection.oneValue<string>(sql, toKindName(locale), id)
    return details ? (JSON.parse(details) as Entry) : null
  }

  getEdit(id: string): Edit | null {
    const sql = 'SELECT json FROM records WHERE kind = ? AND id = ?'
    return JSON.parse(this.#connection.oneValue<string>(sql, editsKind, id) ?? 'null') as Edit | null
  }

  /** Returns the entry for a merchant's text, or null if neither the text nor an earlier wording has any. */
  match(locale: string, source: string, context: string): Match | null {
    const id = toEntryId(source, context)
    const own = this.getEntry(locale, this.findId(locale, id))
    if (own !== null) return own.isDeleted ? null : { ...own, isOutdated: false, isShown: true }
    const edit = this.getEdit(id)
    const earlierId = edit?.earlier.find((one) => this.findId(locale, one))
    const entry = this.getEntry(locale, earlierId && this.findId(locale, earlierId))
    if (entry === null || entry.isDeleted) return null
    // A text that was marked as staying the same follows its original through any edit.
    if (entry.translation === entry.source)
      return { ...entry, translation: source, isOutdated: true, isShown: true }
    return { ...entry, isOutdated: true, isShown: edit!.corrected.includes(earlierId!) }
  }

  /** Returns the translation of a merchant's text that shoppers read, or null if they read the original. */
  find(locale: string, source: string, context: string): string | null {
    const match = this.match(locale, source, context)
    return match?.isShown ? match.translation : null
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
    const isShown = !isOutdated || (!isPaymentText(key) && isCorrection(entry.source, wording ?? ''))
    return { ...entry, isOutdated, isShown }
  }

  /**
   * Returns the texts that replace Souk's built-in messages with these `keys` in a language. `wordings` are
   * the merchant's wordings in the shop's own language, by key.
   *
   * If a message has no entry, shoppers read the built-in message of their language, even if the merchant has
   * reworded the message. If the merchant has replaced a wording that was translated, shoppers read the new
   * wording.
   */
  readMessages(locale: string, wordings: ByName<string>, keys: readonly string[]) {
    const texts: { [key: string]: string } = {}
    for (const key of keys) {
      const match = this.matchMessage(locale, key, wordings[key])
      const text = match?.isShown ? match.translation : match && wordings[key]
      if (text) texts[key] = text
    }
    return texts
  }

  /** Returns the newest edits. */
  listEdits(countMax: number): Edit[] {
    const sql = 'SELECT json FROM records WHERE kind = ? AND id IS NOT NULL ORDER BY revision DESC LIMIT ?'
    return this.#connection.column<string>(sql, editsKind, countMax).map((json) => JSON.parse(json) as Edit)
  }

  /**
   * Returns the newest edits that may have taken a translation off the pages of a language. Those are the
   * edits that are not mere corrections, and whose new wording has no entry yet.
   */
  listLargeEdits(locale: string, countMax: number): Edit[] {
    const sql = `SELECT json FROM records AS edit
      WHERE kind = ? AND id IS NOT NULL AND (instr(id, '.') > 0 OR (json ->> 'earlier' != json ->> 'corrected'
        AND NOT EXISTS (SELECT 1 FROM records WHERE kind = ? AND id = edit.id)))
      ORDER BY revision DESC LIMIT ?`
    const rows = this.#connection.column<string>(sql, editsKind, toKindName(locale), countMax)
    return rows.map((json) => JSON.parse(json) as Edit)
  }

  /** Returns the rows of a dictionary or of the edits that the next log entries after `revision` changed. */
  listChanged(kind: string, revision: number): ChangedRow[] {
    const value = kind === editsKind ? "json ->> 'earlier'" : "nullif(details, '') ->> 'isDeleted'"
    const sql = `SELECT slot, id, revision, ${value} AS value FROM records
      WHERE kind = ? AND revision > ? AND revision <= (SELECT max(revision) FROM
        (SELECT revision FROM records WHERE kind = ? AND revision > ? ORDER BY revision LIMIT ?))
      ORDER BY revision`
    return this.#connection.all(sql, kind, revision, kind, revision, pageLength)
  }

  /** Like `listChanged`, but returns all changes after `revision`, without reading the entries' texts. */
  listSlots(kind: string, revision: number): Pick<ChangedRow, 'slot' | 'id'>[] {
    return this.#connection.all(
      'SELECT slot, id FROM records WHERE kind = ? AND revision > ?',
      kind,
      revision,
    )
  }

  /** Yields the entries of a dictionary in pages, each with the JSON of its `Entry`. */
  *scan(locale: string): Generator<{ slot: number; id: string; details: string }[]> {
    const sql = `SELECT slot, id, details FROM records
      WHERE kind = ? AND slot > ? AND id IS NOT NULL ORDER BY slot LIMIT 100`
    for (let after: number | undefined = -1; after !== undefined;) {
      const page: { slot: number; id: string; details: string }[] = this.#connection.all(
        sql,
        toKindName(locale),
        after,
      )
      yield page
      after = page.at(-1)?.slot
    }
  }
}
