import { html } from 'hono/html'
import type { HtmlEscapedString } from 'hono/utils/html'
import { normalizeUnicode, plainSpellings } from '#util/unicode.ts'
import type { I18n } from './i18n/messages.ts'

/** Escapes text for HTML or XML that is built as a plain string. */
export function escapeHtml(text: string): string {
  return (html`${text}` as HtmlEscapedString).toString()
}

/** The parameters of a query. A list repeats its parameter. */
export type QueryValues = Readonly<Record<string, string | readonly string[] | undefined>>

/** Returns the name and value of each parameter that is not empty. */
export function listParameters(values: QueryValues): [name: string, value: string][] {
  return Object.entries(values).flatMap(([name, given = []]) =>
    [given]
      .flat()
      .filter(Boolean)
      .map((value): [string, string] => [name, value]),
  )
}

/** Returns a query string with its `?`, without empty values. Returns an empty string if no value is set. */
export function toQueryString(values: QueryValues): string {
  const entries = listParameters(values)
  return entries.length === 0 ? '' : `?${new URLSearchParams(entries).toString()}`
}

type Spellings = typeof plainSpellings
const nordicSpellings: Spellings = { ø: 'oe', å: 'aa' }
/**
 * The languages that transliterate letters in URLs, such as `ä` to `ae` in German. Other languages, such as
 * Swedish and Turkish, just drop the accents.
 */
const spellingsByLanguage: Readonly<Record<string, Spellings>> = {
  de: { ä: 'ae', ö: 'oe', ü: 'ue' },
  da: nordicSpellings,
  nb: nordicSpellings,
  nn: nordicSpellings,
  no: nordicSpellings,
}

/** Returns the replacements that a locale uses for non-ASCII lowercase letters in URL slugs. */
export function getSlugSpellings(locale: string): Spellings {
  return { ...plainSpellings, ...spellingsByLanguage[locale.split('-')[0]!] }
}

/** Converts a title to a URL slug, as the shop's language spells it: `Über uns` is `ueber-uns` in German. */
export function slugify(title: string, locale: string): string {
  const spellings = getSlugSpellings(locale)
  const spelled = normalizeUnicode(title, 'NFKC')
    .toLowerCase()
    .replace(/[^\0-\x7f]/g, (letter) => spellings[letter] ?? letter)
  return normalizeUnicode(spelled, 'NFKD')
    .replace(/\p{M}/gu, '')
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 100)
}

/** Formats minor units that may be negative, with a minus sign before the currency, as in `−$5.00`. */
export function formatSignedMoney(i18n: I18n, amount: number, currency: string): string {
  return `${amount < 0 ? '−' : ''}${i18n.money(Math.abs(amount), currency)}`
}

/** Returns a function that formats minor units in the currency of an order, a cart or a document. */
export function createMoneyFormat(i18n: Pick<I18n, 'money'>, { currency }: { readonly currency: string }) {
  return (amount: number): string => i18n.money(amount, currency)
}
