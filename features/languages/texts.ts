/** Lists the texts that shoppers read, and says how each text stands in one language. */

import type { Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { type MerchantText, merchantTexts } from '#http/core/languages.ts'
import { findLanguage } from '#http/core/ui/i18n/languages.ts'
import { getBuiltInMessages } from '#http/core/ui/i18n/messages.ts'
import { isCatalogText } from '#http/shop/content/permissions.ts'
import { vendorRecords } from '#node/shop/catalog/vendors.ts'
import { paymentSetting } from '#node/shop/orders/payment-methods.ts'
import { isAboutPayment, dictionariesOf } from './dictionary.ts'
import { hasLetter } from './indexes.ts'
import { indexLabels } from './labels.ts'
import { getDictionary } from './language.ts'
import type { Match } from './node/entries.ts'
import { findProduct, isMessageContext, isValueContext } from './node/entry-ids.ts'
import {
  listCheckoutTexts,
  listShippingClassTexts,
  listCollectionTexts,
  listLookTexts,
  listPageTexts,
  listPromotionTexts,
  listVendorTexts,
  type Original,
} from './node/texts.ts'

/**
 * The states of a text. A text is `outdated` if only an earlier wording of it was translated. An entry of the
 * dictionary is `unused` if no text of the shop needs it.
 */
export const states = ['missing', 'outdated', 'translated', 'unused'] as const
/** One of `states`. */
export type State = (typeof states)[number]

/** A text of the shop. */
export type ShopText = Original &
  Pick<MerchantText, 'findBuiltIn'> & {
    /** For an extension's text that the merchant has reworded: the wording that `findBuiltIn` translates. */
    readonly replaced?: string
  }

/** A text with its translation into one language. */
export type Text = Original & {
  readonly id: string
  readonly state: State
  /** The merchant's translation that shoppers read. It is empty if they read none. */
  readonly translation: string
  /** The permission that translating the text needs. */
  readonly permission: Permission
  /** Set if one product's text has the translation that all products with that text share. */
  readonly isInherited?: true | undefined
  /**
   * For a message of Souk or an extension, or a menu's label: what shoppers read while it has no translation.
   */
  readonly builtIn?: string | undefined
  /** For an outdated text: the earlier original and its translation. */
  readonly earlier?: { readonly source: string; readonly translation: string } | undefined
}

/** The contexts whose originals the role `catalog` may edit, besides the values of options. */
const catalogContexts = new Set(['product', 'category', 'tag', 'option', 'collection', 'home'])

/** Returns the permission that editing the originals of a context needs. Translating them needs it too. */
export function getPermission(context: string): Permission {
  if (findProduct(context) !== undefined) return 'catalog:write'
  if (isAboutPayment(context)) return 'system'
  if (context === 'promotion') return 'discounts:write'
  const isForCatalog = catalogContexts.has(context) || isValueContext(context) || isCatalogText(context)
  return isForCatalog ? 'catalog:write' : 'settings:write'
}

/**
 * Returns an extension's text under its English form. Once the merchant has reworded it, it is a message
 * instead, so that the translation of the English form is outdated.
 */
function toExtensionText(shop: AppContext, text: MerchantText): ShopText {
  const { source, place } = text
  const dictionaries = dictionariesOf(shop)
  const wording = (shop.branding.brand.texts as Partial<Record<string, string>>)[place]
  if (!wording || dictionaries.getEdit(place) === null) return { ...text, context: 'extension' }
  const findBuiltIn = (locale: string) =>
    dictionaries.find(locale, source, 'extension') ?? text.findBuiltIn?.(locale)
  return { source: wording, place, context: place, replaced: source, findBuiltIn }
}

/**
 * Yields all texts except those of products, in the order in which they are shown to a translator. A text
 * that appears in several places is yielded for each. `shop` must be the context of the shop's own language.
 */
export function* listShopTexts(shop: AppContext): Generator<ShopText> {
  const { content, collections, discounts, quotes, records, settings } = shop.node
  const { brand, theme } = shop.branding
  for (const { name } of content.pagesWithDrafts)
    yield* listPageTexts(name, content.findPageOrDraft(name) ?? {})
  yield* listCheckoutTexts(quotes.checkoutSettings, settings.read(paymentSetting).value)
  yield* listShippingClassTexts(shop.node.shippingClasses.all)
  yield* listPromotionTexts(discounts.listPromotions())
  const labels = indexLabels({ brand, theme })
  for (const text of [...listLookTexts('brand', brand), ...listLookTexts('theme', theme)]) {
    const find = text.context === 'theme' && labels.get(text.source)
    yield find ? { ...text, findBuiltIn: (locale) => find(getDictionary(shop, locale)) } : text
  }
  for (const collection of collections.all) yield* listCollectionTexts(collection.handle, collection)
  for (const { name } of records.list(vendorRecords))
    yield* listVendorTexts(name, records.find(vendorRecords, name)?.value ?? {})
  for (const { list } of merchantTexts.list(shop))
    for (const text of list(shop))
      yield text.context ? { ...text, context: text.context } : toExtensionText(shop, text)
  for (const [key, source] of Object.entries({ ...getBuiltInMessages(brand.locale), ...brand.texts }))
    // An extension's text is already listed, whatever the merchant's wording is.
    if (!key.startsWith('extension.')) yield { source, place: `messages/${key}`, context: key }
}

/** Souk's built-in messages by locale, and whether they are in that language. Merging them is slow. */
const builtInsByLocale = new Map<
  string,
  { messages: Partial<Record<string, string>>; isTranslated: boolean }
>()

function readBuiltIns(locale: string) {
  return builtInsByLocale.getOrInsertComputed(locale, () => ({
    messages: getBuiltInMessages(locale),
    isTranslated: findLanguage(locale) !== null,
  }))
}

/**
 * Returns Souk's own `translation` of a message as an outdated entry, if the merchant has replaced its
 * wording.
 */
function matchBuiltIn(shop: AppContext, text: ShopText, translation: string): Match | null {
  const { context: key, replaced } = text
  const { brand } = shop.branding
  if (!(key in brand.texts) || dictionariesOf(shop).getEdit(key) === null) return null
  const source = replaced ?? readBuiltIns(brand.locale).messages[key] ?? ''
  return { source, translation, isOutdated: true, isShown: false }
}

/** Returns a text with its state and its translation into the language `locale`. */
export function readText(shop: AppContext, locale: string, text: ShopText): Text {
  const { findBuiltIn, position: _position, replaced: _replaced, ...original } = text
  const { source, context, place } = original
  const table = dictionariesOf(shop)
  const wordings: Partial<Record<string, string>> = shop.branding.brand.texts
  const isMessage = isMessageContext(context)
  const builtIns = readBuiltIns(locale)
  const builtIn = findBuiltIn?.(locale) ?? (isMessage ? builtIns.messages[context] : undefined)
  const match = isMessage
    ? (table.matchMessage(locale, context, wordings[context]) ??
      (builtIn && (findBuiltIn || builtIns.isTranslated) ? matchBuiltIn(shop, text, builtIn) : null))
    : table.match(locale, source, context)
  // A built-in translation counts, unless the merchant has reworded the text in the shop's own language.
  const hasBuiltIn = isMessage
    ? builtIns.isTranslated && !(context in wordings)
    : builtIn !== undefined && !(place in wordings)
  // A message is also outdated if a release has reworded it. Shoppers still read its translation then.
  const isOutdated = match !== null && (match.isOutdated || (isMessage && match.source !== source))
  const isDone = match !== null || hasBuiltIn || !hasLetter(source)
  return {
    ...original,
    id: table.toId(source, context),
    state: isOutdated ? 'outdated' : isDone ? 'translated' : 'missing',
    translation: match?.isShown ? match.translation : '',
    permission: getPermission(context),
    isInherited: match?.isInherited,
    builtIn,
    earlier: isOutdated ? { source: match.source, translation: match.translation } : undefined,
  }
}
