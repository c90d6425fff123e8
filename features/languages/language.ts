/** Builds the context in which the storefront's handlers render another language than the shop's own. */

import { type AppContext, defineService, type SharedContext, withI18n } from '#http/core/context.ts'
import { findRelatedLanguage } from '#http/core/languages.ts'
import { isForShoppers } from '#http/core/routes/audience.ts'
import type { ServedRoute } from '#http/core/routes/options.ts'
import { getBuiltInMessages } from '#http/core/ui/i18n/messages.ts'
import type { Translator } from '#http/core/ui/i18n/translator.ts'
import type { Look } from '#http/core/ui/theme/branding.ts'
import type { Translate } from '#util/text-contexts.ts'
import { Dictionary } from './dictionary.ts'
import { indexLabels } from './labels.ts'
import { mapTexts } from './node/look.ts'
import { followChanges } from './search.ts'
import { languagesSetting } from './settings.ts'

/**
 * The dictionaries by locale. Only staff choose locales, because a URL or an order can name only a language
 * that the shop has or had. So the map needs no size limit.
 */
const getDictionaries = defineService(() => new Map<string, Dictionary>())

/** Returns the dictionary of a language. It is empty for a language that the shop never had. */
export function getDictionary(shop: AppContext, locale: string): Dictionary {
  return getDictionaries(shop).getOrInsertComputed(locale, () => new Dictionary(shop.node, locale))
}

/** Returns the locales of the languages besides the shop's own, including the drafts. */
export function listLocales({ node }: SharedContext): string[] {
  return node.settings.read(languagesSetting).value.languages.map((language) => language.locale)
}

/** Returns the locales of the languages that shoppers can choose besides the shop's own. */
export function listPublished({ node }: SharedContext): string[] {
  const { languages } = node.settings.read(languagesSetting).value
  return languages.filter(({ isPublished }) => isPublished).map(({ locale }) => locale)
}

/** Returns the start of a language's paths, such as `/fr-be` for `fr-BE`. */
export function toPrefix(locale: string): string {
  return `/${locale.toLowerCase()}`
}

/**
 * Returns the first segment of a local URL, which is empty for the home page. Returns null for other URLs.
 */
function findFirstSegment(href: string): string | null {
  return /^\/(?![/\\])([^/?#]*)/.exec(href)?.[1] ?? null
}

const segmentsByRoutes = new WeakMap<readonly ServedRoute[], ReadonlyMap<string | null, boolean>>()

/**
 * Returns whether a URL exists in each language, judged by its first segment. That is true for storefront
 * pages, such as `/cart`. It is false for the API, the admin and files, and undefined if no route begins with
 * that segment.
 */
function isLocalized({ routes }: AppContext, href: string): boolean | undefined {
  const segments = segmentsByRoutes.getOrInsertComputed(routes, () => {
    const bySegment = Map.groupBy(routes, ({ spec }) => findFirstSegment(spec.path))
    const isPage = ({ spec, spec: { cost } }: ServedRoute): boolean =>
      !('tag' in spec) &&
      (spec.isTranslated ?? (isForShoppers(spec.path) && (cost === 'free' || cost.budget !== 'files')))
    return new Map([...bySegment].map(([segment, own]) => [segment, own.every(isPage)]))
  })
  return segments.get(findFirstSegment(href))
}

/**
 * The paths that keep working below the prefix of a language that is no longer published, because emails and
 * payment providers link to them: an order's pages, the withdrawal form, and the links of the mailing list.
 */
const lastingPaths = /^\/(orders\/o[\da-f]{32}|(withdraw|unsubscribe|subscribe\/confirm)$)/

/**
 * Splits a path into a published language and the rest. A path such as `/fr/admin` is not split, so the admin
 * and the API have only one URL each. A path such as `/fr/nothing` is split, so that its 404 page is French.
 */
export function splitPath(shop: AppContext, path: string): { locale: string; path: string } | null {
  const [, prefix, rest = '/'] = /^(\/[a-z]{2}(?:-[a-z-]+)?)(\/.*)?$/s.exec(path) ?? []
  const locale = prefix && listPublished(shop).find((one) => toPrefix(one) === prefix)
  if (locale) return isLocalized(shop, rest) === false ? null : { locale, path: rest }
  if (!prefix || !lastingPaths.test(rest)) return null
  const related = findRelatedLanguage(shop, prefix.slice(1))
  return { locale: related?.inOwnLanguage ? related.i18n.locale : '', path: rest }
}

/** Translates a brand, its theme and its messages. */
function translateLook(shop: AppContext, look: Look, locale: string, translator: Translator) {
  const dictionary = getDictionary(shop, locale)
  const labels = indexLabels(look)
  const translate: Translate = (text, context) =>
    dictionary.find(text, context) ?? (context === 'theme' ? labels.get(text)?.(dictionary) : null) ?? text
  const keys = Object.keys({ ...getBuiltInMessages(locale), ...look.brand.texts })
  const texts = dictionary.table.readMessages(locale, look.brand.texts, keys)
  const brand = { ...mapTexts(look.brand, 'brand', translate), locale, texts }
  const i18n = shop.branding.createI18n({ ...brand, timeZone: look.i18n.timeZone }, translator)
  let theme: Look['theme'] | undefined
  return {
    brand,
    i18n,
    // A theme can have thousands of texts, and a link to this language needs none of them.
    get theme() {
      return (theme ??= { ...mapTexts(look.theme, 'theme', translate), texts })
    },
  }
}

/**
 * Returns a view of the shop's branding that stays translated while the branding and the dictionary change.
 */
function translateBranding(shop: AppContext, locale: string, translator: Translator): AppContext['branding'] {
  const own = shop.branding
  const dictionary = getDictionary(shop, locale)
  // Each of the three numbers only grows, so their sum changes whenever one of them does.
  const revision = (): number =>
    own.revision() + dictionary.revision() + shop.node.settings.read(languagesSetting).revision
  const translate = () => ({ revision: revision(), look: translateLook(shop, own, locale, translator) })
  let last = translate()
  const read = () => {
    if (last.revision !== revision()) last = translate()
    return last.look
  }
  return {
    revision,
    get brand() {
      return read().brand
    },
    get theme() {
      return read().theme
    },
    get i18n() {
      return read().i18n
    },
    get admin() {
      return own.admin
    },
    getI18n: (language) => own.getI18n(language),
    createI18n: (...parameters) => own.createI18n(...parameters),
    withChanges: (changes) => ({
      ...translateLook(shop, own.withChanges(changes), locale, translator),
      revision: () => 0,
    }),
  }
}

/** The search of each language that has been used on this node. */
const getSearches = defineService(() => new Map<string, AppContext['node']['search']>())

function createContext(shop: AppContext, locale: string): AppContext {
  const dictionary = getDictionary(shop, locale)
  const isPublished = (): boolean => listPublished(shop).includes(locale)
  const translator: Translator = {
    translate: (text, context) => dictionary.find(text, context) ?? text,
    preload: (option) => dictionary.preload(option),
    toPath: (href) => (isLocalized(shop, href) === true && isPublished() ? toPrefix(locale) + href : href),
  }
  const createSearch = () =>
    shop.node.search.createTranslated(locale, {
      translate: translator.translate,
      changes: followChanges(shop, dictionary),
      isPublished,
    })
  const node = {
    ...shop.node,
    // Only a published language has a search, because a search loads the whole catalog.
    // The order pages of an unpublished language use the search of the shop's own language.
    get search() {
      return isPublished() ? getSearches(shop).getOrInsertComputed(locale, createSearch) : shop.node.search
    },
  }
  return withI18n({
    ...shop,
    node,
    inOwnLanguage: shop,
    branding: translateBranding(shop, locale, translator),
    responses: shop.responses.withTranslator(translator),
  })
}

const contexts = new WeakMap<AppContext, Map<string, AppContext>>()

/** Implements `inLanguage` of `http/core/languages.ts`, for the context of the shop's own language. */
export function select(shop: AppContext, locale: string): AppContext {
  if (locale === shop.branding.brand.locale && !listPublished(shop).includes(locale)) return shop
  return contexts
    .getOrInsertComputed(shop, () => new Map())
    .getOrInsertComputed(locale, () => createContext(shop, locale))
}

/**
 * Loads the search of each language once it is published, so that its first shopper need not wait. A small
 * catalog loads so fast that it is left to that shopper, which saves the memory of an unvisited language.
 */
export function loadSearches(shop: AppContext): void {
  const { search, settings } = shop.node
  const load = () => search.isLarge() && listPublished(shop).map((locale) => select(shop, locale).node.search)
  load()
  settings.onChange(load)
}
