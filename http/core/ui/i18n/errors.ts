/** Translates the messages of errors and import reports, which stay English in the source because the API returns them. */

import de from '../../../i18n/admin/errors.de.json' with { type: 'json' }
import { getAdminLanguage } from './admin.ts'

type Pattern = { readonly key: string; readonly literals: readonly string[] }

/** A longer message quotes a merchant's text. The limit bounds the work of matching. */
const messageLengthMax = 1_000
const placeholder = /\{\w+\}/g
const translations: ReadonlyMap<string, string> = new Map(Object.entries(de))
let patterns: readonly Pattern[] | undefined

/** Returns the keys with placeholders. The most specific come first: those with the longest start, then with the most text. */
function compilePatterns(): Pattern[] {
  return [...translations.keys()]
    .map((key) => ({ key, literals: key.split(placeholder) }))
    .filter(({ literals }) => literals.length > 1)
    .toSorted(
      ({ literals: a }, { literals: b }) =>
        b[0]!.length - a[0]!.length || b.join('').length - a.join('').length,
    )
}

/** Returns the values between the literal parts, or null if the message does not match. It never backtracks. */
function capture(message: string, literals: readonly string[]): string[] | null {
  if (!message.startsWith(literals[0]!) || !message.endsWith(literals.at(-1)!)) return null
  const values: string[] = []
  let start = literals[0]!.length
  for (const literal of literals.slice(1, -1)) {
    const at = message.indexOf(literal, start)
    if (at === -1) return null
    values.push(message.slice(start, at))
    start = at + literal.length
  }
  const end = message.length - literals.at(-1)!.length
  return start > end ? null : [...values, message.slice(start, end)]
}

/** Returns a message in the admin's language, or unchanged if it is unknown. The values of placeholders are translated too. */
export function translateMessage(message: string): string {
  if (getAdminLanguage() === 'en' || message.length > messageLengthMax) return message
  const exact = translations.get(message)
  if (exact !== undefined) return exact
  patterns ??= compilePatterns()
  for (const { key, literals } of patterns) {
    const values = capture(message, literals)
    if (values === null) continue
    const names: readonly string[] = key.match(placeholder)!
    return translations
      .get(key)!
      .replace(placeholder, (name) => translateMessage(values[names.indexOf(name)]!))
  }
  return message
}
