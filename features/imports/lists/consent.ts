/**
 * Reads the columns of a file that say who has agreed to a mailing list and who has left it. Only known words
 * count, because a wrong guess either mails people who have left, or unsubscribes others for good.
 */

import { parseBoolean } from '#http/core/csv/cells.ts'
import { normalizeTitle, type Header, type Row } from '#http/core/csv/table.ts'

/**
 * What a cell says about the address in its line. If the cells of a line disagree, the first of these wins.
 * `unconfirmed` has neither agreed nor left, and `none` leaves the decision to the other cells.
 */
const statuses = ['left', 'unknown', 'unconfirmed', 'agreed', 'none'] as const
/** What a cell or a line says about its address. */
export type Status = (typeof statuses)[number]

const klaviyoTitle = 'Email Marketing Consent'
const shopifyTitles = ['Accepts Email Marketing', 'Accepts Marketing']
/**
 * The titles of columns that say whether somebody has agreed. A column that staff choose is read like the
 * first.
 */
export const agreedTitles = [
  klaviyoTitle,
  ...shopifyTitles,
  'Subscribed',
  'Status',
  'List status',
  'Global status',
]
/** The same for columns that say whether, when or why somebody has left. */
export const leftTitles = [
  'Unsubscribed',
  'Unsubscribed At',
  'UNSUB_TIME',
  'CLEAN_TIME',
  'Email Suppressions',
]

const leavingWord = /^(unsubscribed|bl[ao]cklisted|suppressed|cleaned|complained)$/i
/** Matches the result of `normalizeTitle`. */
const unconfirmedWord = /^((never|not|non)subscribed|unconfirmed|pending)$/
/** Matches a date in this century. Databases write 0000-00-00 or 1970-01-01 for "never". */
const datePattern = /^(2\d{3}[-/]\d\d?[-/]\d\d?|\d\d?[-./]\d\d?[-./](2\d{3}|[0-5]\d))(?!\d)/

/** Reads a cell of a column that says whether, when or why somebody has left. */
function readLeft(title: string, text: string): Status {
  if (text === '' || text === '[]') return 'none'
  const hasLeft = parseBoolean(text)
  if (hasLeft === false) return title === 'Unsubscribed' ? 'agreed' : 'none'
  // Klaviyo lists the reasons as JSON, such as ["USER_SUPPRESSED"].
  const hasReasons = /^\[\W*\w/.test(text)
  return hasLeft === true || hasReasons || datePattern.test(text) ? 'left' : 'unknown'
}

function readCell(title: string, text: string): Status {
  if (leavingWord.test(text)) return 'left'
  if (leftTitles.includes(title)) return readLeft(title, text)
  const word = normalizeTitle(text)
  if (word === 'subscribed') return 'agreed'
  if (text === '' || unconfirmedWord.test(word)) return 'unconfirmed'
  // In Listmonk, people who have left every list are still enabled.
  if (word === 'enabled') return 'none'
  const hasAgreed = parseBoolean(text)
  // Each service numbers its statuses differently, so 1 and 0 mean nothing under such a title.
  if (hasAgreed === undefined || (/status$/i.test(title) && /^\d+$/.test(text))) return 'unknown'
  return hasAgreed ? 'agreed' : 'unconfirmed'
}

/**
 * Claims the status columns of a file, and returns the function that reads the status of a line.
 * @throws `invalid-request` if the file has one of those columns twice
 */
export function openStatus(header: Header): (row: Row) => Status {
  // Klaviyo's files have its own consent, and an older one from Shopify.
  const outdated = header.has(klaviyoTitle) ? shopifyTitles : []
  const columns = [...agreedTitles, ...leftTitles]
    .filter((title) => header.has(title) && !outdated.includes(title))
    .map((title) => ({ title, column: header.keep(title) }))
  return (row) => {
    const found = columns.map(({ title, column }) => readCell(title, row.text(column) ?? ''))
    return statuses.find((status) => found.includes(status)) ?? 'none'
  }
}

/** Returns whether a cell may say that somebody has left. The test is loose, so use it only to warn. */
export function hintsAtLeaving(title: string, text: string): boolean {
  const titlePattern = /unsub|opt(ed)?.?out|suppress|bl[ao]ck|bounce|complain|do.?not|ab(ge)?meld/i
  return leavingWord.test(text) || (titlePattern.test(title) && readLeft(title, text) === 'left')
}
