/** The rules for changing languages and translations, which the admin and the API share. */

import { z } from '@hono/zod-openapi'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { requireFreshLogin } from '#http/core/routes/fresh-login.ts'
import { pageQuery } from '#http/core/routes/request-schemas.ts'
import { nameLanguage } from '#http/core/ui/i18n/admin.ts'
import { validateMessage } from '#http/core/ui/i18n/check.ts'
import { descriptionLengthMax } from '#node/shop/catalog/product.ts'
import { legalPageKinds } from '#node/shop/content/legal.ts'
import { requireFound } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { type Message, withValues } from '#util/message.ts'
import { listLocales } from './language.ts'
import { isMessageContext } from './node/entry-ids.ts'
import { listPageTexts } from './node/texts.ts'
import { kinds } from './progress.ts'
import { type Languages, languagesSetting } from './settings.ts'
import { readText, states, type Text } from './texts.ts'
import { writeEntries } from './write.ts'

/** The query of a list of texts. */
export const textsQuery = pageQuery.extend({
  cursor: z.string().regex(/^\d+$/).optional(),
  state: z
    .enum(['open', ...states])
    .optional()
    .describe('`open` is `missing` or `outdated`. By default, all but `unused`'),
  kind: z.enum(kinds).optional(),
  q: z
    .string()
    .max(queryTextLengthMax)
    .optional()
    .describe('A part of the text, its translation or its place'),
  product: z
    .string()
    .max(queryTextLengthMax)
    .optional()
    .describe('Only the texts of the product with this handle'),
})

/**
 * Returns the locale in the request's path.
 * @throws `not-found` unless the shop has that language
 */
export function requireLocale({ shop, context }: AppRequest): string {
  const wanted = context.req.param('locale')?.toLowerCase()
  return requireFound(
    listLocales(shop).find((locale) => locale.toLowerCase() === wanted),
    'there is no such language',
  )
}

/** Returns the titles of the shop's legal pages whose title or text has no current translation. */
export function listUntranslatedLegalPages(shop: AppContext, locale: string): string[] {
  const { content } = shop.node
  const isOpen = (name: string): boolean =>
    listPageTexts(name, content.findPage(name) ?? {}).some(
      (text) => readText(shop, locale, text).state !== 'translated',
    )
  return legalPageKinds
    .flatMap((kind) => content.findLegalPage(kind) ?? [])
    .filter(({ name }) => isOpen(name))
    .map(({ title }) => title)
}

/** Returns why a language can't be added or published, or null. */
function checkLanguage(shop: AppContext, locale: string, isPublished: boolean): Message | null {
  const segment = locale.toLowerCase()
  if (segment === shop.branding.brand.locale.toLowerCase())
    return withValues('{locale} is the shop’s own language', { locale })
  if (shop.routes.some(({ spec }) => spec.path.split('/')[1] === segment))
    return withValues('the shop already has a page at /{segment}', { segment })
  const pages = isPublished ? listUntranslatedLegalPages(shop, locale) : []
  if (pages.length === 0) return null
  return withValues('translate these legal pages before you publish {language}: {pages}', {
    language: nameLanguage(locale),
    pages,
  })
}

/**
 * Replaces the shop's languages, and returns their revision. A language that is left out is removed, but
 * keeps its dictionary. Only the languages that are added or published now are checked, so an outdated legal
 * page in one language does not block changes to another.
 *
 * @throws `invalid-request`, and the errors of `settings.write`
 */
export async function saveLanguages(shop: AppContext, value: Languages, revision: number): Promise<number> {
  const { settings, records } = shop.node
  // The client may have translated the legal pages, or read `revision`, at another node.
  await records.catchUp()
  const before = settings.read(languagesSetting).value.languages
  for (const [index, { locale, isPublished }] of value.languages.entries()) {
    const path = `languages.${index}`
    if (value.languages.findIndex((other) => other.locale === locale) < index)
      throw invalidField(path, withValues('the shop already has the language {locale}', { locale }))
    const old = before.find((item) => item.locale === locale)
    const reason = (!old || (isPublished && !old.isPublished)) && checkLanguage(shop, locale, isPublished)
    if (reason) throw invalidField(path, reason)
  }
  return await settings.write(languagesSetting, value, revision)
}

/** A text with its new translation. An empty translation deletes the text's entry. */
export type Change = Pick<Text, 'source' | 'place' | 'context' | 'isHtml' | 'permission' | 'translation'>

/** Returns why a staff member may not translate a text, or null if they may. */
export function checkPermission(staff: Staff, { permission }: Change): Message | null {
  if (hasPermission(staff, permission)) return null
  return permission === 'system'
    ? 'only an owner may translate what tells shoppers where to pay'
    : 'only an owner or a manager may translate this text'
}

/** A translation may be this many times as long as its original, which is enough for any language. */
const translationLengthFactor = 5
/** A translation of any original may have this many characters. */
const translationLengthAllowed = 500

/** Returns why a translation is invalid, or null. */
export function checkTranslation({ source, place, context, isHtml, translation }: Change): Message | null {
  const allowed = Math.max(translationLengthAllowed, translationLengthFactor * source.length)
  const count = Math.min(descriptionLengthMax, isHtml ? Infinity : allowed)
  if (translation.length > count)
    return withValues('the translation has more than {count} characters', { count })
  if (/(?![\t\n\r])[\p{Cc}\p{Cs}]/u.test(translation)) return 'contains invalid characters'
  if (place.startsWith('extension.')) return validateMessage(place, translation, source)
  return translation && isMessageContext(context) ? validateMessage(context, translation) : null
}

/**
 * Returns the change that confirms the old translation of an outdated text, or null if the staff member can't
 * keep it unseen. An old translation about payment may name the old account, so it can be kept only where it
 * is shown whole.
 */
export function toKept(staff: Staff, text: Text): Change | null {
  if (text.earlier === undefined || text.permission === 'system') return null
  const change = { ...text, translation: text.earlier.translation }
  return (checkPermission(staff, change) ?? checkTranslation(change)) === null ? change : null
}

/**
 * Stores changes that have passed `checkPermission` and `checkTranslation`, and returns how many had an
 * effect. A text about payment needs a recent login, and all owners are notified of its change.
 */
export async function saveChanges(visit: AdminVisit, locale: string, changes: Change[]): Promise<number> {
  const { system = [], other = [] } = Object.groupBy(changes, ({ permission }) =>
    permission === 'system' ? 'system' : 'other',
  )
  if (system.length > 0) requireFreshLogin(visit)
  // Write the texts about payment first, because the email to the owners lists only the first changes.
  return await writeEntries(visit.shop, locale, [...system, ...other])
}
