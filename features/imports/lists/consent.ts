/**
 * Reads the columns of a subscriber file that say who has consented to the mailing list and who has
 * unsubscribed. Only known words are accepted, because a wrong guess would either email people who have
 * unsubscribed, or unsubscribe others irreversibly.
 */

import { parseBoolean } from '#http/core/csv/cells.ts'
import { DateReader } from '#http/core/csv/dates.ts'
import { normalizeTitle, Row, type Header } from '#http/core/csv/table.ts'

/**
 * The consent statuses that a cell can express, in order of precedence: if the cells of a line disagree, the
 * earliest status in this list wins. `left` means unsubscribed, `unconfirmed` means neither consented nor
 * unsubscribed, and `none` means that the cell has no information.
 */
const statuses = ['left', 'unknown', 'unconfirmed', 'agreed', 'none'] as const
/** The consent status of an email address, according to one cell or a whole line. */
export type Status = (typeof statuses)[number]

const klaviyoTitle = 'Email Marketing Consent'
const shopifyTitles = ['Accepts Email Marketing', 'Accepts Marketing']
/**
 * The titles of columns that say whether a person has consented. A column that staff choose by hand is read
 * as if it had the first title.
 */
export const agreedTitles = [
  klaviyoTitle,
  ...shopifyTitles,
  'Subscribed',
  'Status',
  'List status',
  'Global status',
]
/**
 * The titles of columns that say whether, when or why a person has unsubscribed. A column that staff choose
 * by hand is read as if it had the first title.
 */
export const leftTitles = [
  'Unsubscribed',
  'Unsubscribed At',
  'UNSUB_TIME',
  'CLEAN_TIME',
  'Email Suppressions',
]

const leavingWord = /^(unsubscribed|bl[ao]cklisted|suppressed|cleaned|complained)$/i
/**
 * Matches a status such as "never subscribed" or "pending", after `normalizeTitle` has been applied to it.
 */
const unconfirmedWord = /^((never|not|non)subscribed|unconfirmed|pending)$/
const dates = new DateReader()

/**
 * Returns whether a text is a date in this century, or begins with one. Databases write 0000-00-00,
 * 1970-01-01 or 01/01/70 for "never".
 */
function isRecentDate(text: string): boolean {
  const row = new Row(0, [text, text.split(/[\sT(]/, 1)[0]!])
  const date = dates.read(row, 0) ?? dates.read(row, 1)
  return date !== null && /^20[0-5]/.test(('readings' in date ? date.readings[0]! : date).day)
}

/**
 * Reads a cell of a column that says whether, when or why a person has unsubscribed. Any date or reason
 * counts as unsubscribed (`left`).
 */
function readLeft(title: string, text: string): Status {
  if (text === '' || text === '[]') return 'none'
  const hasLeft = parseBoolean(text)
  if (hasLeft === false) return title === 'Unsubscribed' ? 'agreed' : 'none'
  // Klaviyo lists the reasons as JSON, such as ["USER_SUPPRESSED"].
  const hasReasons = /^\[\W*\w/.test(text)
  return hasLeft === true || hasReasons || isRecentDate(text) ? 'left' : 'unknown'
}

function readCell(title: string, text: string): Status {
  if (leavingWord.test(text)) return 'left'
  if (leftTitles.includes(title)) return readLeft(title, text)
  const word = normalizeTitle(text)
  if (word === 'subscribed') return 'agreed'
  if (text === '' || unconfirmedWord.test(word)) return 'unconfirmed'
  // Treat "enabled" as no information. The newsletter tool Listmonk reports it even for people who have
  // unsubscribed from every list.
  if (word === 'enabled') return 'none'
  const hasAgreed = parseBoolean(text)
  // Treat a number in a "status" column as unknown, even 1 or 0, because each mailing service numbers its
  // statuses differently.
  if (hasAgreed === undefined || (/status$/i.test(title) && /^\d/.test(text))) return 'unknown'
  return hasAgreed ? 'agreed' : 'unconfirmed'
}

/**
 * Marks a file's status columns as imported, and returns a function that reads the consent status of a line.
 * @throws `invalid-request` if the file has one of those columns twice
 */
export function openStatus(header: Header): (row: Row) => Status {
  // If the file has Klaviyo's consent column, ignore Shopify's. Exports from the mailing service Klaviyo have
  // both, and the Shopify value is out of date.
  const outdated = header.has(klaviyoTitle) ? shopifyTitles : []
  const columns = [...agreedTitles, ...leftTitles]
    .filter((title) => header.has(title) && !outdated.includes(title))
    .map((title) => ({ title, column: header.keep(title) }))
  return (row) => {
    const found = columns.map(({ title, column }) => readCell(title, row.textOrEmpty(column)))
    return statuses.find((status) => found.includes(status)) ?? 'none'
  }
}

/**
 * Returns whether a cell suggests that the person has unsubscribed. The check may give false positives, so
 * use it only for warnings.
 */
export function hintsAtLeaving(title: string, text: string): boolean {
  const titlePattern = /unsub|opt(ed)?.?out|suppress|bl[ao]ck|bounce|complain|do.?not|ab(ge)?meld/i
  return leavingWord.test(text) || (titlePattern.test(title) && readLeft(title, text) === 'left')
}
