/** How the merchant's own texts and the shop's URLs appear in one of the shop's languages. */

import type { Translate } from '#util/text-contexts.ts'

/**
 * Translates the merchant's texts into one language, and keeps links within that language. The feature
 * `languages` provides a translator for each language that the merchant has added.
 */
export type Translator = {
  /**
   * Returns the translation of a text that the merchant wrote, such as a product's title, or the text itself
   * if it has no translation. Pass a field's whole value, exactly as it is stored. A translation of HTML is
   * not sanitized yet, just like its original.
   *
   * The context is the kind of the text, and must be the one under which the text is listed for translators.
   */
  readonly translate: Translate
  /** Makes `translate` faster for the values of an option, of which a product can have 20,000 in all. */
  readonly preload?: ((option: { name: string; values: string[] }) => void) | undefined
  /**
   * Returns the path of a storefront page in this language, such as `/fr/cart` for `/cart`. Any other URL is
   * returned unchanged.
   *
   * The links, forms and redirects of a response pass through this function automatically. Call it yourself
   * only for a URL that is absolute, or that goes into an email or a script.
   */
  readonly toPath: (href: string) => string
}

/** The translator of the shop's own language, which changes nothing. */
export const untranslated: Translator = { translate: (text) => text, toPath: (href) => href }

/**
 * Matches an attribute that leads to a local page. It skips an `href` that directly follows `hreflang`,
 * because that link names its own language. Text can't match, since quotation marks in text are escaped.
 */
const localLink = /(?<=\s(?:(?<!hreflang="[\w-]+"\s+)href|action|formaction|hx-get|hx-post)=")\/[^"]*/g

/**
 * Points the local links and forms of rendered HTML into the translator's language. Rewriting the finished
 * page also covers the links in the merchant's descriptions and in the HTML of extensions.
 */
export function localizeLinks({ toPath }: Translator, markup: string): string {
  return toPath === untranslated.toPath ? markup : markup.replaceAll(localLink, toPath)
}
