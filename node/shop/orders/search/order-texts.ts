/**
 * Derives an order's search entry from its stored rows. Its texts are **folded**: lowercase, and without
 * accents. Its **keys** are whole email addresses, order numbers and tracking numbers, which a search can
 * look up directly.
 */

import type { Contact } from '#crdt/order-details.ts'
import type { Reader } from '#node/core/state/reports/report.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listTrackingNumbers } from '#node/shop/orders/shipments/shipments.ts'
import type { Tracking } from '#node/shop/orders/shipments/tracking.ts'
import { valueOf } from '#node/shop/orders/stored-order.ts'
import { foldEmail, toStoredEmail, toUnicodeEmail } from '#util/email.ts'
import type { LogIndex } from '#util/ids.ts'
import type { Metadata } from '#util/metadata.ts'
import { plainSpellings } from '#util/unicode.ts'

/**
 * The maximum number of search keys (email addresses, order numbers, tracking numbers) that are indexed from
 * an order's free text. Shoppers write the notes and metadata, so they could otherwise flood the index.
 */
const mentionsMax = 20
const keyLengths = { min: 8, max: 254 }
/**
 * The minimum number of digits in a key. A tracking field with fewer digits is probably a remark, such as
 * "Pickup 2026".
 */
const keyDigitsMin = 6

const notAscii = /[^\n -~]/g
/**
 * Matches combining accents. U+0345 (the Greek iota subscript) is left out, because it stands for a letter.
 */
const accents = /[\u0300-\u0344\u0346-\u036f]/g
/**
 * Maps characters that Unicode normalization leaves alone to what people type for them. NUL becomes a space,
 * because SQLite's GLOB stops at a NUL.
 */
const spellings: typeof plainSpellings = { ...plainSpellings, '’': "'", ς: 'σ', µ: 'μ', ſ: 's', '\0': ' ' }

/** An order's searchable texts, in lowercase and without accents. Each text has one field per line. */
type OrderTexts = {
  readonly contact: string
  /** The note, the shopper's metadata and the tracking numbers. */
  readonly details: string
  /** The number, the metadata of staff, and each line's title and SKU. */
  readonly goods: string
}

/**
 * An order's texts and keys. A key maps to true if the order only mentions it, as in a note, and to false if
 * it is the order's own.
 */
export type IndexEntry = OrderTexts & { readonly keys: ReadonlyMap<string, boolean> }

type SourceRow = {
  readonly goods: string
  readonly contact: string | null
  readonly notes: string
  readonly tracking: string | null
  readonly isErasurePending: 1 | null
}

const sourceSql = `SELECT ${valueOf('number', 'lines', 'staffMetadata')} AS goods, contact,
    iif(metadata IS NULL, ifnull(note, ''),
      concat_ws(char(10), note, (SELECT group_concat(atom, char(10)) FROM json_tree(metadata)))) AS notes,
    tracking, is_erasure_pending AS isErasurePending
  FROM orders LEFT JOIN order_contacts USING (log_index) WHERE log_index = ?`

/** Returns a text without case and accents: `Groß, Zoë` becomes `gross, zoe`. */
export function fold(text: string): string {
  if (text.search(notAscii) < 0) return text.toLowerCase()
  const bare = text.toWellFormed().normalize('NFD').replaceAll(accents, '').normalize('NFC')
  return bare.toLowerCase().replaceAll(notAscii, (letter) => spellings[letter] ?? letter)
}

/** Returns the folded fields of a contact. An international domain appears in both of its forms. */
export function foldContact({ billingAddress, ...fields }: Contact): string {
  const { email = '' } = fields
  const stored = toStoredEmail(email)
  const otherForms = [stored, toUnicodeEmail(stored)].filter((form) => form !== email)
  return fold([...Object.values(fields), ...Object.values(billingAddress ?? {}), ...otherForms].join('\n'))
}

/** Returns the folded form that all spellings of an email address share. */
export function toEmailKey(email: string): string {
  return fold(toUnicodeEmail(toStoredEmail(email)))
}

/** Returns whether a folded word has the shape of an email address, an order number or a tracking number. */
export function isKey(word: string): boolean {
  if (word.length > keyLengths.max) return false
  if (word.includes('@')) return true
  return word.length >= keyLengths.min && word.replaceAll(/\D/g, '').length >= keyDigitsMin
}

const orderNumberPattern = /^#?s-?\d{6,}$/

/** Returns the order number that a folded word spells in full, such as `S-000123` for `s000123`, or null. */
export function toOrderNumber(word: string): string | null {
  return orderNumberPattern.test(word) ? parseOrderNumber(word) : null
}

/** Returns the order numbers in a folded text, also those within a word such as `rma-s-000123`. */
function findOrderNumbers(text: string): string[] {
  return (text.match(/s-?\d{6,}/g) ?? []).flatMap((word) => toOrderNumber(word)?.toLowerCase() ?? [])
}

function findMentions(text: string): string[] {
  // Split the text into words, and strip punctuation such as quotation marks from both ends of each word. A
  // key begins and ends with a letter or a digit.
  const words = text
    .split(/[\s,;:!?#=/|"()<>[\]]/)
    .flatMap((word) => /[\p{L}\w](?:.*[\p{L}\d])?/u.exec(word)?.[0] ?? [])
  return [...words.filter(isKey), ...findOrderNumbers(text)]
}

/** Computes the entry of a stored order from `orders` and `order_contacts`. */
export function computeEntry(reader: Reader, index: LogIndex): IndexEntry {
  const row = reader.one<SourceRow>(sourceSql, index)!
  try {
    return toEntry(row)
  } catch {
    // Index the stored texts as they are, so that the order is still found by its words. Orders are indexed in
    // sequence, so an error here would stop the indexing of all later orders, and fail every search.
    const details = `${row.notes}\n${row.tracking ?? ''}`
    return {
      contact: fold(row.contact ?? ''),
      details: fold(details),
      goods: fold(row.goods),
      keys: new Map(),
    }
  }
}

function toEntry(row: SourceRow): IndexEntry {
  const [number, lines, staffMetadata] = JSON.parse(row.goods) as [
    string | null,
    OrderRecord['lines'],
    Metadata | null,
  ]
  const contact = JSON.parse(row.contact ?? '{}') as Contact
  const notes = fold(row.notes)
  const staffNotes = fold(Object.values(staffMetadata ?? {}).join('\n'))
  // Index tracking numbers without their spaces. Carriers print them in groups of digits, and people may or
  // may not type the spaces.
  const trackingTexts = Object.values(JSON.parse(row.tracking ?? '{}') as Record<string, Tracking>)
    .flatMap(listTrackingNumbers)
    .map(fold)
  const trackingNumbers = trackingTexts.map((text) => text.replaceAll(/\s/g, ''))
  const items = fold(lines.flatMap(({ title, sku }) => [title, sku]).join('\n'))

  // Also collect mentions from tracking fields that have separators, because such a field may list several
  // numbers. Collect them from the items too, because a SKU may look like an order number.
  const lists = trackingTexts.filter((text) => /\W/.test(text))
  const mentions = new Set([
    ...findMentions([staffNotes, ...lists, notes].join('\n')),
    ...findOrderNumbers(items),
  ])
  const keys = new Map([...mentions].slice(0, mentionsMax).map((key) => [key, true]))
  for (const key of trackingNumbers.filter(isKey)) keys.set(key, false)
  // Add the email address as a key only if the index `order_contacts_by_email` can't find it. That index
  // lacks orders whose erasure is pending, and spells some international addresses differently.
  const { email = '' } = contact
  const emailKey = toEmailKey(email)
  if (isKey(emailKey) && (row.isErasurePending !== null || emailKey !== foldEmail(email)))
    keys.set(emailKey, false)

  return {
    contact: foldContact(contact),
    details: [notes, ...trackingNumbers].join('\n'),
    goods: [fold(number ?? ''), staffNotes, items].join('\n'),
    keys,
  }
}

/** The log index of the last indexed order, as an SQL expression. The later orders are the tail. */
export const indexedThrough = '(SELECT ifnull(max(log_index), 0) FROM order_texts)'

/** Returns the oldest `limit` orders that are not indexed yet. */
export function listTail(reader: Reader, limit: number): LogIndex[] {
  const sql = `SELECT log_index FROM orders NOT INDEXED WHERE log_index > ${indexedThrough}
    ORDER BY log_index LIMIT ?`
  return reader.numbers(sql, limit)
}
