/**
 * The texts that extensions show to shoppers. The merchant can reword them under Storefront text, and
 * translate them like their own texts. In both places, a text is identified by its English form.
 */

import { hash } from 'node:crypto'
import { merchantTexts } from '#http/core/languages.ts'
import type { Fill } from '#http/core/slots.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Text } from '#node/extension.ts'
import { LruMap } from '#util/lru.ts'
import { findForm, toSource, translate } from './content.ts'

const keys = new LruMap<string, string>(1_000)

/** Returns the key under which the brand stores the merchant's wording of a text. */
function toKey(source: string): string {
  return keys.getOrInsertComputed(source, () => `extension.${hash('sha256', source).slice(0, 16)}`)
}

/** Returns the fill that lists `texts` for the merchant. */
export function declareTexts(texts: readonly Text[]): Fill {
  const listed = texts.map((text) => ({
    source: toSource(text),
    place: toKey(toSource(text)),
    findBuiltIn: (locale: string) => findForm(text, locale),
  }))
  return merchantTexts.fill({ list: () => listed })
}

/**
 * Returns a text as a shopper reads it, with its placeholders filled from `values`. The merchant's wording or
 * translation takes precedence over the extension's own.
 */
export function translateForShopper(
  i18n: I18n,
  text: Text,
  values?: Record<string, string | number>,
): string {
  const source = toSource(text)
  const wording = i18n.findWording(toKey(source)) ?? i18n.translate(source, 'extension')
  try {
    if (wording !== source) return translate(wording, i18n.locale, values)
  } catch {
    // The merchant's wording has a wrong placeholder. Show the extension's own text, so that the page works.
  }
  return translate(text, i18n.locale, values)
}
