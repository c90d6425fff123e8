/** Validates postal codes, and normalizes them to the spelling of the country's postal service. */

import { toPlainText } from '#http/core/values/plain-text.ts'
import { getAddressRules, type PostalCodeRules } from './rules.ts'

/** Countries whose postal codes have five digits, of which the first may be a zero. */
export const fiveDigitCountries = new Set(['US', 'DE', 'ES', 'FI', 'FR', 'IT', 'MX'])

/**
 * The length above which a text is rejected without being parsed. No postal code is this long, even with a
 * country prefix.
 */
const lengthMax = 20
const patterns = new WeakMap<PostalCodeRules, RegExp>()

const compact = (text: string): string => text.replace(/[\s.〒-]/g, '')

/**
 * Yields the candidate spellings of a postal code: `characters` with one space or hyphen inserted, or with
 * none. Spellings with the separator in the same position as in one of the `examples` come first.
 */
function* spell(characters: string, examples: readonly string[]): Generator<string> {
  const insert = (separator: string, at: number): string =>
    `${characters.slice(0, at)}${separator}${characters.slice(at)}`
  for (const example of examples) {
    const found = /[ -]/.exec(example)
    if (found === null) continue
    yield insert(found[0], found.index + 1 - example.length)
    yield insert(found[0], found.index)
  }
  yield characters
  for (let at = 1; at < characters.length; at++) yield* [insert(' ', at), insert('-', at)]
}

/**
 * Returns the candidate postal codes for a typed `text`, all without separators:
 * - the text itself;
 * - the text without a country prefix such as `CH-`;
 * - the text with a prefix added, in countries where every code begins with the same two letters, such as
 *   `AD` in Andorra.
 */
function listReadings(country: string, text: string, { pattern, prefix }: PostalCodeRules): string[] {
  const characters = compact(text)
  // Also strip a single-letter prefix, as in `D-10115`. European countries used such prefixes until the
  // 1990s.
  const prefixes = [compact(prefix), country, /^[A-Z](?=-)/.exec(text)?.[0] ?? '']
  const bare = prefixes
    .filter((letters) => letters !== '' && characters.startsWith(letters))
    .map((letters) => characters.slice(letters.length))
  const shared = /^[A-Z]{2}/.exec(pattern)?.[0]
  return [characters, ...bare, ...(shared ? [shared + characters] : [])]
}

/**
 * Returns a postal code in the country's spelling, such as `SW1A 1AA` for `sw1a1aa`. Returns null if it is
 * not valid.
 */
export function normalizePostalCode(country: string, typed: string): string | null {
  const rules = getAddressRules(country).postalCode
  if (rules === null) return typed.trim()
  const text = toPlainText(typed).toUpperCase()
  if (text.length > lengthMax) return null
  const pattern = patterns.getOrInsertComputed(rules, () => new RegExp(`^(?:${rules.pattern})$`))
  for (const characters of listReadings(country, text, rules))
    for (const code of spell(characters, rules.examples)) if (pattern.test(code)) return code
  return null
}
