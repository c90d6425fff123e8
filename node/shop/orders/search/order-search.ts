/** The text search of orders and customers. See README.md. */

import type { Contact } from '#crdt/order-details.ts'
import type { Reader } from '#node/core/state/reports/report.ts'
import { contactEmail, valueOf } from '#node/shop/orders/stored-order.ts'
import { descending } from '#util/comparators.ts'
import { isEmail, toComparableEmail, toStoredEmail } from '#util/email.ts'
import type { LogIndex } from '#util/ids.ts'
import {
  computeEntry,
  fold,
  foldContact,
  indexedThrough,
  isKey,
  listTail,
  toEmailKey,
  toOrderNumber,
} from './order-texts.ts'

/**
 * How many orders one scan examines: of the indexed orders, and of the tail (the newest orders, which are not
 * indexed yet). Either takes at most about 30 ms.
 */
export const scanLengths = { indexed: 10_000, tail: 1_000 }
/** A scan ends at this many matches, because they fill a page. */
const scanMatchesMax = 250
/** If more orders than this are not indexed yet, a search reports that the index is still being built. */
export const tailLengthMax = 2_000
/**
 * If a key, such as an email address, belongs to this many orders, the search scans instead of looking them
 * all up. A scan stops as soon as the page is full.
 */
const namedOrdersMax = 1_000
/**
 * How many of the longest search words SQLite checks itself, with GLOB. Most rows fail that check, and so
 * need no call into JavaScript.
 */
const patternsMax = 2

const columnsByScope = {
  contact: ['contact'],
  customer: ['contact', 'details'],
  any: ['contact', 'details', 'goods'],
  rest: ['contact', 'details', 'goods'],
} as const

/**
 * Where an order must have the words: in its contact, in its contact and details (`customer`), or anywhere.
 * `rest` are the orders of `any` that are not among those of `customer`.
 */
type Scope = keyof typeof columnsByScope

/** Some orders of a list. `end` is where the next slice continues, or null after the last. */
export type Slice = { readonly found: readonly LogIndex[]; readonly end: LogIndex | null }

type Word = {
  readonly text: string
  /** If the word is an account's email address: the orders of the account, and of its linked guests. */
  readonly owned: ReadonlySet<LogIndex>
}

function parseWord(reader: Reader, typed: string): Word {
  if (!isEmail(toStoredEmail(typed))) return { text: fold(typed), owned: new Set() }
  const sql = `SELECT log_index FROM orders INDEXED BY orders_by_user WHERE user IN (
    SELECT id FROM accounts WHERE email_key = ?
    UNION ALL SELECT guest FROM accounts CROSS JOIN linked_guests ON account = id WHERE email_key = ?)`
  const key = toComparableEmail(typed)
  return { text: toEmailKey(typed), owned: new Set(reader.numbers(sql, key, key)) }
}

/**
 * If the search text is a key (the whole email address, order number or tracking number of some order),
 * returns the orders that have that key or mention it. Otherwise returns null.
 */
function findNamed(reader: Reader, words: readonly Word[], tail: readonly LogIndex[]): LogIndex[] | null {
  const joined = words.map((word) => word.text).join('')
  const number = toOrderNumber(joined)
  const key = number === null ? joined : fold(number)
  if (!isKey(key) || (key.includes('@') && words.length > 1)) return null

  const numberSql = `SELECT log_index FROM orders INDEXED BY orders_by_number
    WHERE ${valueOf('number')} = ?`
  const emailSql = `SELECT log_index FROM order_contacts INDEXED BY order_contacts_by_email
    WHERE ${contactEmail} = ? LIMIT ?`
  const keySql = 'SELECT log_index FROM order_keys WHERE word = ? AND is_mention = ? LIMIT ?'
  const inTail = Map.groupBy(tail, (index) => computeEntry(reader, index).keys.get(key))
  const findByKey = (isMention: boolean): LogIndex[] => [
    ...reader.numbers(keySql, key, Number(isMention), namedOrdersMax),
    ...(inTail.get(isMention) ?? []),
  ]
  const own = [
    ...reader.numbers(numberSql, number),
    ...reader.numbers(emailSql, key, namedOrdersMax),
    ...words[0]!.owned,
    ...findByKey(false),
  ]
  const named = new Set([...own, ...findByKey(true)])
  return own.length > 0 && named.size < namedOrdersMax ? [...named] : null
}

/**
 * Finds the orders that contain every word of a text, each as part of the number, contact, note, metadata, a
 * tracking number, or a line's title or SKU. Case and accents are ignored. An account's whole email address
 * also matches the orders of that account.
 */
export class OrderSearch {
  /** Whether so many orders are not indexed yet that the search is slow. */
  readonly isIndexing: boolean
  /**
   * If the search text is an order's whole email address, number or tracking number, these are the only
   * orders that the caller needs to examine. Otherwise null.
   */
  readonly named: readonly LogIndex[] | null
  readonly #reader: Reader
  /** The words of the search text, longest first. */
  readonly #words: readonly Word[]
  /** Caches the slices of the scope `any`, by the log index after which they begin. */
  readonly #slices = new Map<LogIndex, Slice>()

  constructor(reader: Reader, q: string) {
    // Split the text into words. The separators include every character that JSON escapes, so a word is
    // spelled the same inside JSON text.
    const words = q
      .split(/[\s,"\\\p{Cc}]+/u)
      .map((typed) => parseWord(reader, typed))
      .filter(({ text }) => text !== '')
    const tail = listTail(reader, tailLengthMax + 1)
    this.isIndexing = tail.length > tailLengthMax
    this.named = this.isIndexing ? null : findNamed(reader, words, tail)
    this.#reader = reader
    this.#words = words.toSorted(descending(({ text }) => text.length))
  }

  /** The longest folded word. It is empty if the text has none. */
  get longestWord(): string {
    return this.#words[0]?.text ?? ''
  }

  matchesContact(contact: Contact): boolean {
    const folded = foldContact(contact)
    return this.#words.every(({ text }) => folded.includes(text))
  }

  /** Returns those of the orders that match, in the given order. */
  select(scope: Scope, orders: readonly LogIndex[]): LogIndex[] {
    const through = this.#readThrough()
    const listed = 'log_index IN (SELECT value FROM json_each(?))'
    const indexed = new Set(this.#selectIndexed(scope, listed, JSON.stringify(orders)))
    return orders.filter((index) => {
      if (index <= through) return indexed.has(index)
      const entry = computeEntry(this.#reader, index)
      return this.#matches(scope, index, ...columnsByScope[scope].map((column) => entry[column]))
    })
  }

  /**
   * Returns the matches among the next orders in log order, which follow the log index `after`. All scans of
   * one search must have the same direction.
   */
  scan(scope: Scope, after: LogIndex, oldest: boolean): Slice {
    if (scope === 'contact') return this.#readSlice(scope, after, oldest)
    // Scan with the scope `any`, cache the result, and narrow it to `scope`. A list asks first for `customer`
    // and then for `rest`, so one scan serves both, unless it has too many matches.
    const { found, end } = this.#slices.getOrInsertComputed(after, () =>
      this.#readSlice('any', after, oldest),
    )
    if (found.length >= scanMatchesMax) return this.#readSlice(scope, after, oldest)
    return { found: this.select(scope, found), end }
  }

  #readSlice(scope: Scope, after: LogIndex, oldest: boolean): Slice {
    const through = this.#readThrough()
    const range = `log_index BETWEEN ? AND ? ORDER BY log_index ${oldest ? 'ASC' : 'DESC'} LIMIT ?`
    const toBounds = (last: LogIndex) => (oldest ? [after + 1, last] : [last, after - 1])

    if ((oldest ? after + 1 : after - 1) > through) {
      const bounds = toBounds(oldest ? Number.MAX_SAFE_INTEGER : through + 1)
      const sql = `SELECT log_index FROM orders NOT INDEXED WHERE ${range}`
      const tail = this.#reader.numbers(sql, ...bounds, scanLengths.tail)
      const end = tail[scanLengths.tail - 1] ?? (oldest ? null : through + 1)
      return { found: this.select(scope, tail), end }
    }

    const edge = oldest ? through : 0
    const lastSql = `SELECT log_index FROM order_texts WHERE ${range} OFFSET ?`
    const [last = edge] = this.#reader.numbers(lastSql, ...toBounds(edge), 1, scanLengths.indexed - 1)
    const found = this.#selectIndexed(scope, range, ...toBounds(last), scanMatchesMax)
    return { found, end: found[scanMatchesMax - 1] ?? (last === 0 ? null : last) }
  }

  /**
   * Returns the log index of the newest indexed order. It is not cached, because the index may grow between
   * the steps of a report.
   */
  #readThrough(): LogIndex {
    return this.#reader.number(`SELECT ${indexedThrough}`)
  }

  #selectIndexed(scope: Scope, clauses: string, ...values: (string | number)[]): LogIndex[] {
    const columns = columnsByScope[scope]
    const required = this.#words.filter(({ owned }) => owned.size === 0).slice(0, patternsMax)
    const hasWord = `(${columns.map((column) => `${column} GLOB ?`).join(' OR ')}) AND `
    const patterns = required.flatMap(({ text }) =>
      columns.map(() => `*${text.replaceAll(/[*?[]/g, '[$&]')}*`),
    )
    const sql = `SELECT log_index FROM order_texts
      WHERE ${hasWord.repeat(required.length)}accepts(log_index, ${columns.join(', ')}) AND ${clauses}`
    const accepts = (index: LogIndex, ...texts: string[]): boolean => this.#matches(scope, index, ...texts)
    return this.#reader.filter(accepts, sql, ...patterns, ...values)
  }

  #matches(scope: Scope, index: LogIndex, ...[contact = '', details = '', goods = '']: string[]): boolean {
    const missing = this.#words.filter(({ text }) => !contact.includes(text) && !details.includes(text))
    if (missing.length === 0) return scope !== 'rest'
    if (scope === 'contact' || scope === 'customer') return false
    return missing.every(({ text, owned }) => goods.includes(text) || owned.has(index))
  }
}
