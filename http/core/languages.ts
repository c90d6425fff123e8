/**
 * The slots and functions through which the web application uses the shop's additional languages. The
 * optional feature `languages` fills the slots. Without that feature, a shop has only its own language.
 */

import type { Context } from 'hono'
import { invalidField } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import type { AppContext, SharedContext } from './context.ts'
import { defineSlot } from './slots.ts'

/** Hono's per-request `env` holds the language that the URL's prefix names, such as `fr` for `/fr/cart`. */
export type LanguageEnv = { locale?: string }

/** Provides the shop's additional languages. At most one feature fills this slot. */
export const languageProviders = defineSlot<{
  /**
   * Splits a path that begins with the prefix of a published language. For `/fr/cart`, it returns `fr` and
   * `/cart`. Returns null for any other path.
   */
  readonly splitPath: (shop: AppContext, path: string) => { locale: string; path: string } | null
  /** Returns the locales of the languages that shoppers can choose besides the shop's own. */
  readonly listPublished: (shop: SharedContext) => string[]
  /** Translates the JSON of a response of the catalog's endpoint `path` into the language of `shop`. */
  readonly translateJson: (shop: SharedContext, json: string, path: string) => string
  /** Implements {@link inLanguage}. */
  readonly select: (shop: AppContext, locale: string) => AppContext
}>()

/**
 * Returns the context in which pages, emails and documents are rendered in the language `locale`. Its `i18n`
 * has that language's messages and the merchant's translations, and its `branding` is translated.
 *
 * `shop` may itself be the context of any language. Without a `locale`, the result is the context of the
 * shop's own language. A language that is a draft or has been removed works too, so that its orders stay
 * readable, but its links lead to the pages in the shop's own language.
 */
export function inLanguage(shop: AppContext, locale: string | null | undefined): AppContext {
  const own = shop.inOwnLanguage ?? shop
  return (locale && languageProviders.list(own)[0]?.select(own, locale)) || own
}

/** Returns the context of each language that shoppers can choose. The shop's own language is the first. */
export function listLanguages(shop: AppContext): AppContext[] {
  const published = languageProviders.list(shop)[0]?.listPublished(shop) ?? []
  return [null, ...published].map((locale) => inLanguage(shop, locale))
}

/**
 * Returns the context of the first language that shoppers can choose, and that differs from `locale` at most in
 * its region or script. For example, `fr` finds `fr-CH`.
 */
export function findRelatedLanguage(shop: AppContext, locale: string): AppContext | undefined {
  return listLanguages(shop).find(({ i18n }) => i18n.locale.split('-')[0] === locale.split('-')[0])
}

/**
 * Returns the context of the language that the request's `field` names, in any letter case.
 * @throws `invalid-request` unless `wanted` is a language that shoppers can choose
 */
export function requireLanguage(shop: AppContext, wanted: string, field: string): AppContext {
  const languages = listLanguages(shop)
  const found = languages.find(({ i18n }) => i18n.locale.toLowerCase() === wanted.toLowerCase())
  if (found !== undefined) return found
  const locales = languages.map(({ i18n }) => i18n.locale)
  throw invalidField(field, withValues('expected one of the shop’s languages: {locales}', { locales }))
}

/**
 * Makes the query parameter `language` the language of a request, if the request has that parameter.
 * @throws `invalid-request` unless the parameter names a language that shoppers can choose
 */
export function useQueryLanguage(shop: AppContext, context: Context<{ Bindings: LanguageEnv }>): void {
  const wanted = context.req.query('language')
  if (wanted !== undefined) context.env.locale = requireLanguage(shop, wanted, 'language').i18n.locale
}

/** Returns the context of the language that a request's URL names. */
export function inRequestLanguage(shop: AppContext, context: Context): AppContext {
  return inLanguage(shop, (context.env as LanguageEnv | undefined)?.locale)
}

/**
 * Returns the locale to store with a shopper's request, so that the email about it has the language of the
 * page. Returns undefined for the shop's own language.
 */
export function getLocaleToStore({ inOwnLanguage, i18n }: AppContext): string | undefined {
  return inOwnLanguage ? i18n.locale : undefined
}

/** A text that an extension or a feature supplies, and that shoppers read. */
export type MerchantText = {
  /** The text as it is passed to `i18n.translate`. */
  readonly source: string
  /** The key under which the brand stores the merchant's wording of the text. */
  readonly place: string
  /** Set for a text that the merchant wrote: the context in which it is translated. */
  readonly context?: 'shipping'
  /** Returns the translation that the extension has for a locale, if any. */
  readonly findBuiltIn?: (locale: string) => string | undefined
}

/** Lets an extension or a feature list its texts on the admin's page of translations. */
export const merchantTexts = defineSlot<{ readonly list: (shop: AppContext) => Iterable<MerchantText> }>()
