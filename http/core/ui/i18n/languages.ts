/**
 * The storefront's languages. Each is one file in `http/i18n/`, named by its BCP 47 tag, and is read when a
 * shop needs it.
 */

import { readdirSync, readFileSync } from 'node:fs'

/** A language's messages by key, and whether a native speaker has reviewed them. */
export type Language = { readonly messages: Readonly<Record<string, string>>; readonly isReviewed: boolean }

const directory = new URL('../../../i18n/', import.meta.url)
const loaded = new Map<string, Language>()

/** The tags of the built-in languages, such as `fr` or `pt-BR`. */
export const languageTags = readdirSync(directory)
  .filter((name) => name.endsWith('.json'))
  .map((name) => name.slice(0, -'.json'.length))
  .sort()

/** Returns the language of one of `languageTags`. */
export function readLanguage(tag: string): Language {
  return loaded.getOrInsertComputed(tag, () => {
    const text = readFileSync(new URL(`${tag}.json`, directory), 'utf8')
    const { '@@reviewed': isReviewed = true, ...messages } = JSON.parse(text) as { '@@reviewed'?: boolean }
    return { messages, isReviewed }
  })
}

/**
 * Returns the tag of the built-in language that fits a locale best, or null if Souk has no translation for
 * it.
 */
export function findLanguage(locale: string): string | null {
  const { language, script, region } = new Intl.Locale(locale).maximize()
  const fitting = [`${language}-${region}`, `${language}-${script}`, language]
  return fitting.find((tag) => languageTags.includes(tag)) ?? null
}
