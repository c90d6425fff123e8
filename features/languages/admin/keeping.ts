/** The notice that asks whether the old translations of edited texts are still right, and its form. */

import { html } from 'hono/html'
import { type Change, saveChanges, toKept } from '#features/languages/actions.ts'
import { originalChanged, toFingerprint } from '#features/languages/csv.ts'
import { editRecords, dictionariesOf } from '#features/languages/dictionary.ts'
import { listLocales } from '#features/languages/language.ts'
import type { Edit } from '#features/languages/node/entries.ts'
import { toSharedId } from '#features/languages/node/entry-ids.ts'
import { indexProduct, indexShop } from '#features/languages/progress.ts'
import { readText, type ShopText, type Text } from '#features/languages/texts.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { largeForm } from '#http/core/limits.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { hidden, paragraph, textLink, secondaryButton } from '#http/core/ui/components.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { escapeHtml } from '#http/core/ui/format.ts'
import { checkbox, listChecked } from '#http/core/ui/forms/fields.ts'
import { nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { conflict } from '#util/errors.ts'
import { LruMap } from '#util/lru.ts'
import { listPath, toTextsHref } from './languages.ts'
import { hasJoinedOthers, isName } from './sharing.ts'

/** The most texts that one notice lists. */
const listedMax = 200
/** How many characters of a text a notice quotes. */
const excerptLength = 80
/** How many characters before the first difference of two long texts a notice quotes. */
const leadLength = 30
const keepPath = `${listPath}/keep`

/** Returns the beginning of a text, without markup. */
export function toExcerpt(text: string, isHtml = false): string {
  return plainText(isHtml ? text : escapeHtml(text), excerptLength)
}

/** Returns the excerpt of `text` that shows where it first differs from `other`. */
function toDifference(text: string, other: string, isHtml = false): string {
  const toPlain = (one: string): string => plainText(isHtml ? one : escapeHtml(one), Infinity)
  const [own, compared] = [toPlain(text), toPlain(other)]
  let at = 0
  while (at < own.length && own[at] === compared[at]) at += 1
  if (at < excerptLength - leadLength || own === compared) return toExcerpt(own)
  const from = at - leadLength
  const start = from + own.slice(from, at).indexOf(' ') + 1
  return `…${toExcerpt(own.slice(start).replace(/^\p{Cs}/u, ''))}`
}

/**
 * Returns a function that finds the text of an edit, unless the shop no longer has that text. A product's
 * text has the context of that product, so its state is what the product's page shows.
 */
export function createFinder(shop: AppContext) {
  const slice = shop.node.createTimeSlice(listedMax)
  // The edits of a product follow each other, and the index of a large product takes megabytes.
  const indexes = new LruMap<string, Promise<Map<string, ShopText>>>(4)
  return async ({ id, product = '' }: Pick<Edit, 'id' | 'product'>): Promise<ShopText | undefined> => {
    await slice.step()
    const texts = await indexes.getOrInsertComputed(product, async () =>
      product ? indexProduct(shop, product) : await indexShop(shop),
    )
    return texts.get(toSharedId(id))
  }
}

/** Returns a text in each language in which its translation is outdated. */
function listOutdated(shop: AppContext, original: ShopText): (Text & { locale: string })[] {
  return listLocales(shop)
    .map((locale) => ({ ...readText(shop, locale, original), locale }))
    .filter(({ state }) => state === 'outdated')
}

/** Says what shoppers read of an outdated text in one language. */
function languageItem(text: Text & { locale: string }, product: string | undefined): Html {
  const { locale, source, translation, earlier, isHtml } = text
  const values = {
    translation: toExcerpt(earlier!.translation, isHtml),
    earlier: toDifference(earlier!.source, source, isHtml),
  }
  const effect = translation
    ? t('Shoppers read “{translation}”, which is listed as outdated.', values)
    : t('Shoppers read the original instead of “{translation}”, which translated “{earlier}”.', values)
  const link = textLink(toTextsHref(locale, { state: 'outdated', product }), nameLanguage(locale))
  return html`<li>${link}: ${effect}</li>`
}

/**
 * Returns a function that names the edits since this call for `keepNotice`, or returns null if there are
 * none. Its argument says whether anything was saved.
 */
export function watchEdits(shop: AppContext): (isSaved: boolean) => Promise<string | null> {
  const { records, catalog } = shop.node
  const before = records.revision(editRecords)
  const catalogVersion = catalog.version()
  return async (isSaved) => {
    if (listLocales(shop).length === 0) return null
    // A non-voter gets the edits separately from the products.
    if (isSaved) await records.catchUp().catch(() => false)
    const after = records.revision(editRecords)
    return after > before ? `${before + 1}-${after}-${catalogVersion}` : null
  }
}

/**
 * An edit with its outdated text in each language. `isOwn` is true if the translation must be kept only for the
 * edit's product, because other products have the same text for another reason.
 */
type OutdatedEdit = Edit & { texts: ReturnType<typeof listOutdated>; isOwn: boolean }

/** Returns the edits whose texts are outdated. A product's move to another category or tag rewords nothing. */
async function selectOutdated(
  shop: AppContext,
  edits: Edit[],
  versionBefore: number,
): Promise<OutdatedEdit[]> {
  const find = createFinder(shop)
  const outdated: OutdatedEdit[] = []
  for (const edit of new Map(edits.map((one) => [`${toSharedId(one.id)}/${one.product}`, one])).values()) {
    const original = await find(edit)
    const texts = original ? listOutdated(shop, original) : []
    const [text] = texts
    if (text === undefined) continue
    const isShared = edit.product !== undefined && (isName(text) || texts.some((one) => one.isInherited))
    const isOwn = isShared && (await hasJoinedOthers(shop, text, versionBefore))
    if (!isOwn || !isName(text)) outdated.push({ ...edit, texts, isOwn })
  }
  return outdated
}

/**
 * Renders the texts that the edits `watched` have left outdated, with a button that keeps their old
 * translations. It leaves out what others than `by` have edited meanwhile. The form names each text, so it
 * keeps only what it has shown.
 */
export async function keepNotice(
  { shop, staff, context }: AdminVisit,
  watched = '',
  by = staff.name,
): Promise<Html | ''> {
  const [, first, last, version = 0] = /^(\d{1,15})-(\d{1,15})(?:-(\d{1,15}))?$/.exec(watched) ?? []
  const locales = listLocales(shop)
  if (!first || locales.length === 0 || !hasPermission(staff, 'catalog:write')) return ''
  // A non-voter gets the edits separately from the products. Without a primary, show the edits that it has.
  await shop.node.records.catchUp().catch(() => false)

  const edits = locales.flatMap((locale) =>
    dictionariesOf(shop).listOpenEdits(locale, listedMax + 1, [Number(first), Number(last), by]),
  )
  const outdated = await selectOutdated(shop, edits, Number(version))
  if (outdated.length === 0) return ''
  const canKeep = ({ texts }: OutdatedEdit) => texts.some((text) => toKept(staff, text))
  const items = outdated.slice(0, listedMax).map((edit) => {
    const { source, earlier, isHtml } = edit.texts[0]!
    const label = t('“{text}” was translated before this change.', {
      text: toDifference(source, earlier!.source, isHtml),
    })
    const name = `keep.${edit.id}/${toFingerprint(source)}/${encodeURIComponent(edit.product ?? '')}${edit.isOwn ? '/own' : ''}`
    const fields = { [name]: 'on' }
    const head =
      canKeep(edit) && outdated.length > 1
        ? checkbox({ typed: fields }, name, label)
        : [paragraph(label), canKeep(edit) ? hidden(fields) : '']
    return html`${head}
      <ul>
        ${edit.texts.map((text) => languageItem(text, edit.product))}
      </ul>`
  })
  const links = locales.map(
    (locale) => html` ${textLink(toTextsHref(locale, { state: 'outdated' }), nameLanguage(locale))}`,
  )
  const more = html`<p>${t('More texts are outdated. Check or keep them all at once:')}${links}</p>`
  const label = outdated.length > 1 ? t('Keep the checked translations') : t('Keep the old translation')
  const intro = t('Read these {count, number} texts, and uncheck each whose meaning has changed.', {
    count: items.length,
  })
  const { pathname, search } = new URL(context.req.url)
  return html`<form class="keep notice warning breakable" role="status" method="post" action="${keepPath}">
    ${outdated.length > 1 && paragraph(intro)}
    <div class="edits" ${outdated.length > 1 && html`tabindex="0"`}>${items}</div>
    ${outdated.length > listedMax && more} ${hidden({ back: pathname + search })}
    ${outdated.some(canKeep) && secondaryButton(label)}
  </form>`
}

/** Confirms the outdated translations of the texts that a notice names, in all languages. */
export const keepPage = adminPage('catalog:write').post(keepPath, largeForm, async (visit) => {
  const { shop, staff, context } = visit
  const typed = await readForm(context)
  const find = createFinder(shop)
  const kept: (Change & { locale: string })[] = []
  for (const name of listChecked(typed, 'keep.').slice(0, listedMax)) {
    const [id = '', fingerprint, handle = '', own] = name.split('/')
    const original = await find({ id, product: new URLSearchParams(`p=${handle}`).get('p')! })
    if (!original || toFingerprint(original.source) !== fingerprint) throw conflict(originalChanged)
    for (const text of listOutdated(shop, original)) {
      const change = toKept(staff, text)
      // A translation that all products shared stays shared, because the edit may have changed them all.
      const isShared = text.isInherited && own === undefined
      if (change) kept.push({ ...change, locale: text.locale, ...(isShared && { context: 'product' }) })
    }
  }
  for (const [locale, changes] of Map.groupBy(kept, (change) => change.locale))
    await saveChanges(visit, locale, changes)
  const back = typed['back'] ?? ''
  const isLocal = /^\/admin([/?][!-~]*)?$/.test(back) && !/\.\.|%2e|\\/i.test(back)
  const url = new URL(isLocal ? back : listPath, 'admin:/')
  url.searchParams.set('kept', String(kept.length))
  return seeOther(shop, url.pathname + url.search)
})
