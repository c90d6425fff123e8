/**
 * The text search of order lists. It compiles the words to patterns, because normalizing each order takes
 * several times as long.
 */

import type { Contact } from '../../../../crdt/order-details.ts'
import type { Reader } from '../../../core/state/reports/report.ts'
import { toAsciiDomain, toComparableEmail, toStoredEmail } from '../../../util/email.ts'
import { plainSpellings } from '../../../util/unicode.ts'
import type { OrderRecord, Tracking } from '../order.ts'
import { listTrackingNumbers } from '../shipments/shipments.ts'

/** Combining accents. U+0345 is left out, because it equals a letter when case is ignored. */
const accents = String.raw`[\u0300-\u0344\u0346-\u036f]`
const accentPattern = new RegExp(accents, 'gu')
/** The Unicode blocks with accented Latin, Greek and Cyrillic letters. */
const accentedRanges = [
  [0xc0, 0x52f],
  [0x1e00, 0x1fff],
] as const
/** Letters that Unicode does not decompose, and what people type for them. */
const spellings: typeof plainSpellings = { ...plainSpellings, '’': "'" }

function fold(text: string): string {
  const bare = text.normalize('NFD').replaceAll(accentPattern, '').normalize('NFC').toLowerCase()
  return bare.replaceAll(/./gu, (letter) => spellings[letter] ?? letter)
}

/** Maps a folded letter, or pair of letters, to the characters that fold to it. */
let variants: Map<string, string[]> | null = null

function listVariants(folded: string): string[] {
  variants ??= Map.groupBy(
    accentedRanges
      .flatMap(([first, last]) =>
        Array.from({ length: last - first + 1 }, (_, at) => String.fromCodePoint(first + at)),
      )
      .concat('’'),
    fold,
  )
  return variants.get(folded) ?? []
}

/** Returns the pattern of a folded letter, or of a pair that one character can stand for. */
function toPattern(folded: string): string {
  const letters = folded.match(/./gu) ?? []
  const others = listVariants(folded)
    .map((variant) => RegExp.escape(variant))
    .join('')
  if (letters.length === 1) return `[${RegExp.escape(folded)}${others}]${accents}*`
  return `(?:${letters.map(toPattern).join('')}|[${others}])`
}

type Word = {
  readonly pattern: RegExp
  /** Like `pattern`, for JSON text. It skips the names of fields. */
  readonly jsonPattern: RegExp
  /** If the word is an account's e-mail address: the account, and the guests who logged in to it. */
  readonly users: readonly string[]
}

function parseWord(reader: Reader, text: string): Word {
  const typed = (fold(text).match(/ss|ae|oe|th|./gu) ?? []).map(toPattern).join('')
  // An e-mail address is stored with the ASCII form of its domain.
  const ascii = text.includes('@') ? toStoredEmail(text) : toAsciiDomain(text)
  const source = ascii === text || ascii === '' ? typed : `(?:${typed}|${RegExp.escape(ascii)})`
  const sql = `SELECT id FROM accounts WHERE email_key = ?
    UNION ALL SELECT guest FROM accounts CROSS JOIN linked_guests ON account = id WHERE email_key = ?`
  const key = toComparableEmail(text)
  return {
    pattern: new RegExp(source, 'iu'),
    jsonPattern: new RegExp(`${source}(?![a-z]*":)`, 'iu'),
    users: reader.all<{ id: string }>(sql, key, key).map(({ id }) => id),
  }
}

/** Two disjoint tests of an order's stored columns. A missing column is empty. */
export type Search = {
  /**
   * The contact, the note and the tracking numbers contain every word. This needs no row of `orders`, so it
   * is several times as fast.
   */
  readonly byCustomer: (contact: string, note: string, tracking: string) => boolean
  /** The order contains every word, but those alone don't. */
  readonly byRest: (contact: string, note: string, tracking: string, json: string) => boolean
}

function joinDetails(contact: string, note: string, tracking: string): string {
  const { billingAddress = {}, ...texts } = JSON.parse(contact || '{}') as Contact
  const numbers = Object.values<Tracking>(JSON.parse(tracking || '{}') as {}).flatMap(listTrackingNumbers)
  return [...Object.values(texts), ...Object.values(billingAddress), note, ...numbers].join('\n')
}

/**
 * Returns the search for orders that contain every word of `q`, each as part of the number, contact, note,
 * metadata, a tracking number, or a line's title or SKU. Case and accents are ignored. An account's whole
 * e-mail address also matches the orders of that account.
 */
export function createSearch(reader: Reader, q: string): Search {
  // The separators include every character that JSON escapes, so a word looks the same in JSON text.
  const texts = new Set(q.split(/[\s,"\\\p{Cc}]+/u).filter((text) => fold(text) !== ''))
  const words = [...texts].map((text) => parseWord(reader, text))
  // Parsing costs more than reading the row, so both tests first rule out the orders whose stored text lacks
  // a word.
  const byCustomer: Search['byCustomer'] = (contact, note, tracking) =>
    words.every(
      ({ pattern, jsonPattern }) =>
        jsonPattern.test(contact) || pattern.test(note) || jsonPattern.test(tracking),
    ) && words.every(({ pattern }) => pattern.test(joinDetails(contact, note, tracking)))
  const byRest: Search['byRest'] = (contact, note, tracking, json) => {
    const mayMatch = ({ pattern, jsonPattern, users }: Word): boolean =>
      jsonPattern.test(contact) ||
      jsonPattern.test(json) ||
      pattern.test(note) ||
      jsonPattern.test(tracking) ||
      users.some((id) => json.includes(id))
    if (!words.every(mayMatch) || byCustomer(contact, note, tracking)) return false
    const { number, user, lines, staffMetadata = {} } = JSON.parse(json) as OrderRecord
    const text = [
      number,
      joinDetails(contact, note, tracking),
      ...Object.values(staffMetadata),
      ...lines.flatMap(({ title, sku }) => [title, sku]),
    ].join('\n')
    return words.every(({ pattern, users }) => pattern.test(text) || users.includes(user))
  }
  return { byCustomer, byRest }
}
