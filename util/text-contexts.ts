/** The kinds of text that a merchant writes. A translation applies only to the kind for which it was made. */

/**
 * The contexts other than those of option values and of single products. A context separates the translations
 * of equal texts, like gettext's `msgctxt`, and decides who may translate a text.
 *
 * - `product` is a title, a description or any other text of a product. All products with that text share
 *   its translation, unless they have their own (`toProductContext`).
 * - `option` is the name of an option, such as "Color".
 * - `home` is the home page, and the shop's description. `theme` is every other text of the brand or theme.
 * - `payment` tells shoppers where to pay.
 */
export const textContexts = [
  'product',
  'category',
  'tag',
  'option',
  'collection',
  'home',
  'page',
  'theme',
  'promotion',
  'shipping',
  'tax',
  'extension',
  'payment',
] as const

/** The kind of a merchant's text. */
export type TextContext = (typeof textContexts)[number] | `option:${string}` | `product:${string}`

/**
 * Returns the translation of a text that the merchant wrote, or the text itself if it has none. The empty
 * context finds only the general entries, which apply to every kind of text.
 */
export type Translate = (text: string, context: TextContext | '') => string

/**
 * Returns the context of an option's values. So the color "Natural" and the flavor "Natural" have separate
 * translations, while all products share the translation of the color.
 */
export function toValueContext(optionName: string): TextContext {
  return `option:${optionName.toLowerCase()}`
}

/**
 * Returns the context of one product's texts. So a bench and a money box that are both titled "Bank" can have
 * different translations. A text without a translation in this context has that of the context `product`.
 */
export function toProductContext({ handle }: { readonly handle: string }): TextContext {
  return `product:${handle}`
}
