/**
 * The columns of an imported file that say who has agreed and who has left. Staff decide what each value
 * does. Known titles and words only preselect that, so an unknown one is a question and never a guess.
 */

import { parseBoolean } from '../../core/csv/cells.ts'
import { normalizeTitle, type Header, type Row } from '../../core/csv/table.ts'

/**
 * What a value does with its line, the strongest first. `undecided` waits for staff, `skip` changes nothing
 * for the address, and `none` leaves the line to the other columns.
 */
export const effects = ['unsubscribe', 'undecided', 'skip', 'subscribe', 'none'] as const
/** What a value does with its line. */
export type Effect = (typeof effects)[number]

/** The most status columns of a file. */
export const statusColumnsMax = 8
/** The most values of a column that are listed one by one. */
const valuesMax = 30

/** A distinct value of a column, or a group of values. */
export type StatusValue = {
  /** Identifies the value in every reading of the same file. */
  readonly id: string
  /** Set if it stands for all dates, or for further values beyond the listed ones. */
  readonly group: 'dates' | 'others' | null
  /** The first cell that had it. */
  readonly text: string
  readonly effect: Effect
  lineCount: number
}

// Titles and words are in the form of `normalizeTitle`.
const klaviyoTitle = 'emailmarketingconsent'
const shopifyTitles = ['acceptsemailmarketing', 'acceptsmarketing']
const consentTitles = [klaviyoTitle, ...shopifyTitles, 'subscribed', 'status', 'liststatus', 'globalstatus']
const leavingTitles = ['unsubscribed', 'unsubscribedat', 'unsubtime', 'cleantime', 'emailsuppressions']
const leavingWords = ['unsubscribed', 'blocklisted', 'blacklisted', 'suppressed', 'cleaned', 'complained']
const unconfirmedWords = ['neversubscribed', 'notsubscribed', 'nonsubscribed', 'unconfirmed', 'pending']

/** Matches a date in this century. Databases write 0000-00-00 or 1970-01-01 for "never". */
const datePattern = /^(2\d{3}[-/]\d\d?[-/]\d\d?|\d\d?[-./]\d\d?[-./](2\d{3}|[0-5]\d))(?!\d)/

/** Returns the 0-based positions of the columns whose titles are known to have a status. */
export function findStatusColumns(header: Header): number[] {
  const titles = header.titles.map(normalizeTitle)
  // Klaviyo's files have its own consent, and an older one from Shopify.
  const outdated = titles.includes(klaviyoTitle) ? shopifyTitles : []
  const known = [...consentTitles, ...leavingTitles].filter((title) => !outdated.includes(title))
  return [...titles.keys()].filter((column) => known.includes(titles[column]!))
}

/** Returns whether a cell is a word for somebody who has left. */
function isLeavingWord(text: string): boolean {
  return leavingWords.includes(text.trim().toLowerCase())
}

/** Suggests the effect of a value in a column that says whether, when or why somebody has left. */
function suggestForLeaving(title: string, text: string): Effect {
  if (text === '' || text === '[]') return 'none'
  const hasLeft = parseBoolean(text)
  if (hasLeft === false) return title === 'unsubscribed' ? 'subscribe' : 'none'
  const hasReasons = /^\[\W*\w/.test(text)
  return hasLeft === true || hasReasons || datePattern.test(text) ? 'unsubscribe' : 'undecided'
}

/** Returns whether a cell may say that somebody has left. It is loose, so use it only to warn. */
export function hintsAtLeaving(title: string, text: string): boolean {
  const isAboutLeaving = /unsub|opt(ed)?.?out|suppress|bl[ao]ck|bounce|complain|do.?not|ab(ge)?meld/i.test(
    title,
  )
  return isLeavingWord(text) || (isAboutLeaving && suggestForLeaving(title, text.trim()) === 'unsubscribe')
}

function suggestEffect(title: string, text: string): Effect {
  if (isLeavingWord(text)) return 'unsubscribe'
  if (leavingTitles.includes(title)) return suggestForLeaving(title, text)
  const word = normalizeTitle(text)
  if (word === 'subscribed') return 'subscribe'
  if (unconfirmedWords.includes(word)) return 'skip'
  // Under an unknown title, "yes" may as well mean that somebody has left.
  if (!consentTitles.includes(title)) return 'undecided'
  // In Listmonk, people who have left every list are still enabled.
  if (word === 'enabled') return 'none'
  // Each service numbers its statuses differently.
  if (title.endsWith('status') && /^\d+$/.test(text)) return 'undecided'
  const hasAgreed = text === '' ? false : parseBoolean(text)
  if (hasAgreed === undefined) return 'undecided'
  return hasAgreed ? 'subscribe' : 'skip'
}

/** Returns the effect on a line whose columns have these effects. */
export function combineEffects(found: readonly Effect[]): Effect {
  return effects.find((effect) => found.includes(effect)) ?? 'none'
}

/** Counts the distinct values of one column, ignoring case, and knows the effect of each. */
export class StatusColumn {
  /** Counted from 0. */
  readonly position: number
  readonly #title: string
  readonly #chosen: ReadonlyMap<string, Effect>
  readonly #values = new Map<string, StatusValue>()

  /** `chosen` has the effects that staff have set, by the `id` of the value. */
  constructor(header: Header, position: number, chosen: ReadonlyMap<string, Effect>) {
    this.position = position
    this.#title = normalizeTitle(header.titles[position] ?? '')
    this.#chosen = chosen
  }

  /** Counts a row's value, and returns its effect. */
  count(row: Row): Effect {
    const value = this.#findOrAdd(row.text(this.position) ?? '')
    value.lineCount += 1
    return value.effect
  }

  /** Returns the values in the order of their first lines. */
  listValues(): StatusValue[] {
    return [...this.#values.values()]
  }

  #findOrAdd(text: string): StatusValue {
    const ownKey = `value ${text.toLowerCase()}`
    const listed = this.#values.get(ownKey)
    if (listed !== undefined) return listed
    const suggested = suggestEffect(this.#title, text)
    const isBeyond = text !== '' && this.#values.size >= valuesMax
    const group = datePattern.test(text) ? 'dates' : isBeyond ? 'others' : null
    // A group has one suggestion, so that a late "unsubscribed" does not disappear among unknown values.
    const key = group === null ? ownKey : `${group} ${suggested}`
    const id = `${this.position + 1}.${this.#values.size + 1}`
    const effect = this.#chosen.get(id) ?? suggested
    const value = this.#values.get(key) ?? { id, group, text, effect, lineCount: 0 }
    this.#values.set(key, value)
    return value
  }
}
