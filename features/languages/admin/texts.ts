/** The admin page that lists a language's texts, and on which staff translate them. */

import { html } from 'hono/html'
import {
  type Change,
  checkPermission,
  checkTranslation,
  requireLocale,
  saveChanges,
  textsQuery,
  toKept,
} from '#features/languages/actions.ts'
import { fileSizeBytesMax, formatTexts, originalChanged, toFingerprint } from '#features/languages/csv.ts'
import { editRecords } from '#features/languages/dictionary.ts'
import { toSharedId } from '#features/languages/node/entry-ids.ts'
import { findProduct } from '#features/languages/node/entry-ids.ts'
import { filterTexts, type Kind, readPage, readProgress } from '#features/languages/progress.ts'
import type { State, Text } from '#features/languages/texts.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import { normalizeCell } from '#http/core/csv/cells.ts'
import { largeForm, queryTextLengthMax } from '#http/core/limits.ts'
import { type AdminVisit, adminPage, nonEmptyQuery } from '#http/core/routes/admin-page.ts'
import { sendImportable } from '#http/core/routes/importable.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, toSentence } from '#http/core/ui/admin-components.ts'
import { emptyState, filterTabs, pageHead, searchForm, searchInput } from '#http/core/ui/admin-lists.ts'
import {
  alert,
  badge,
  buttonLink,
  finePrint,
  hidden,
  nextPageLink,
  select,
  toolbar,
  postForm,
  outlineLink,
} from '#http/core/ui/components.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import {
  blankForm,
  checkbox,
  type Choice,
  type Content,
  disclosure,
  field,
  type FormState,
  hasErrors,
  listChecked,
} from '#http/core/ui/forms/fields.ts'
import { confirmButton, doneNotice } from '#http/core/ui/forms/form-page.ts'
import { attempt, correctFields } from '#http/core/ui/forms/submission.ts'
import { getAdminLanguage, msg, nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { markdownToHtml } from '#http/core/ui/markdown.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import type { Handle } from '#util/ids.ts'
import { languageWarnings, listPath } from './languages.ts'

const stateLabels: Record<State, string> = {
  missing: msg('Untranslated'),
  outdated: msg('Outdated'),
  translated: msg('Translated'),
  unused: msg('No longer used'),
}
const kindLabels: Record<Kind, string> = {
  products: msg('Products'),
  filters: msg('Options, categories and tags'),
  collections: msg('Collections'),
  pages: msg('Pages'),
  checkout: msg('Checkout'),
  theme: msg('Theme'),
  messages: msg('Storefront text'),
  other: msg('Other texts'),
}

/** Reads the language, the filter and the texts of a request. */
async function open(visit: AdminVisit) {
  const locale = requireLocale(visit)
  const query = checkQuery(nonEmptyQuery(visit.context), textsQuery)
  const { state, kind, q, product, cursor } = query
  const path = `${listPath}/${locale}/texts`
  const progress = await readProgress(visit.shop, locale)
  return { ...visit, locale, query, filter: { state, kind, q, product }, cursor, path, progress }
}
type Page = Awaited<ReturnType<typeof open>>

function seeSaved({ shop, path, filter }: Page, cursor?: string): Response {
  return seeOther(shop, path + toQueryString({ ...filter, cursor, done: 'saved' }))
}

function originalHtml(source: string, isHtml = false): Html {
  const content = isHtml ? safeDescription(source) : html`<span class="plain">${source}</span>`
  return html`<div class="original" tabindex="0">${content}</div>`
}

/**
 * Returns whether a product's list shows a name, such as a tag, that other products have too. A filter shows
 * each name once, so a name can't have a translation for one product.
 */
function isSharedName({ filter, progress }: Page, { id, context }: Text): boolean {
  return filter.product !== undefined && findProduct(context) === undefined && progress.isShared(id)
}

/** Says to which products the translation of a shared text applies. A product's list lets staff choose. */
function scopeHtml(page: Page, form: FormState, text: Text): Content {
  if (!page.progress.isShared(text.id)) return ''
  if (page.filter.product === undefined) {
    if (text.context === 'product')
      return finePrint(t('For all products that have no translation of their own.'))
    return findProduct(text.context) === undefined ? '' : finePrint(t('Only for this product.'))
  }
  const hint = isSharedName(page, text)
    ? t('Options, attributes, categories and tags have one translation for all products.')
    : t('Otherwise your change applies only to this product.')
  return checkbox(form, `all.${text.id}`, t('Use for all products with this text'), hint)
}

/** Renders a text with the field for its translation. An outdated text offers its earlier translation. */
function textHtml(page: Page, submitted: FormState, text: Text): Html {
  const { staff, locale } = page
  const { id, source, place, state, isHtml = false, earlier, builtIn = '' } = text
  const shown = earlier?.translation ?? text.translation
  const form = { ...submitted, typed: { [`text.${id}`]: shown, ...submitted.typed } }
  const isAllowed = hasPermission(staff, text.permission)
  const input = field(form, {
    name: `text.${id}`,
    label: t('Translation'),
    isOptional: true,
    rows: Math.min(8, Math.ceil(source.length / 45)),
    isRich: isHtml && isAllowed,
    placeholder: builtIn,
    hint: isAllowed ? '' : toSentence(checkPermission(staff, text)!),
    attributes: html`lang="${locale}" dir="auto" ${isAllowed ? '' : 'disabled'}`,
  })
  return html`<section class="box translation">
    <div>
      <p><small>${place}</small> ${badge(t(stateLabels[state]), state === 'translated' ? 'active' : '')}</p>
      ${originalHtml(source, isHtml)}
      ${earlier && !text.translation && finePrint(t('Shoppers read the original.'))}
      ${earlier && disclosure(t('Earlier original'), originalHtml(earlier.source, isHtml), !isHtml)}
    </div>
    <div>
      ${input} ${hidden({ [`was.${id}`]: submitted.typed[`was.${id}`] ?? toFingerprint(shown) })}
      ${earlier && isAllowed && checkbox(form, `keep.${id}`, t('This translation is still right'))}
      ${state === 'missing' && isAllowed && checkbox(form, `same.${id}`, t('Stays the same'))}
      ${isAllowed && scopeHtml(page, form, text)}
    </div>
  </section>`
}

/**
 * Returns a placeholder for a text that was changed or deleted while staff were translating it, so that the
 * form keeps what they have typed.
 */
function toRemovedText(id: string): Text {
  const empty = { context: '', place: '', translation: '' }
  return { ...empty, id, source: '…', state: 'unused', permission: 'catalog:write' }
}

/** Renders the page. After a refused submission, it shows the submitted texts instead of the filter's. */
async function textsView(page: Page, message: Content, submitted?: FormState): Promise<View> {
  const { shop, locale, path, filter, cursor, progress } = page
  const { items, next, counts } = await readPage(progress, page.query)
  const texts = submitted
    ? await Array.fromAsync(
        listChecked(submitted.typed, 'was.'),
        async (id) => (await progress.find(id, filter.product)) ?? toRemovedText(id),
      )
    : items
  // Sanitizing the longest description takes 100 ms.
  const cards = await progress.slice.map(texts, (text) => textHtml(page, submitted ?? blankForm, text))
  const withCount = (label: string, count: number): string =>
    `${label} (${count.toLocaleString(getAdminLanguage())})`
  const states: Choice<string | undefined>[] = [
    ['open', withCount(t('To do'), counts.missing + counts.outdated)],
    ...Object.entries(stateLabels).map(([state, label]): Choice => [
      state,
      withCount(t(label), counts[state as State]),
    ]),
    [undefined, t('All')],
  ]
  const kinds = Object.entries(kindLabels).map(([kind, label]): Choice => [kind, t(label)])
  const controls = [
    searchInput(filter.q, { placeholder: t('Search texts'), lengthMax: queryTextLengthMax }),
    select('kind', t('Type'), [['', t('All texts')], ...kinds], filter.kind),
    hidden({ state: filter.state, product: filter.product }),
  ]
  const actions = toolbar(
    outlineLink(`${path}/csv${toQueryString(filter)}`, t('Export these texts')),
    buttonLink(`${listPath}/${locale}/import`, t('Import translations'), 'secondary outline needs-write'),
  )
  // Save before turning the page, because without JavaScript nothing warns of unsaved input.
  const forward = hasPermission(page.staff, 'catalog:write')
    ? html`<button class="secondary" name="cursor" value="${next}">${t('Save and go to next page')}</button>`
    : nextPageLink(path, filter, next)
  const form = postForm(
    path + toQueryString({ ...filter, cursor }),
    html`${cards}
      <div class="toolbar"><button class="needs-write">${t('Save')}</button> ${next && forward}</div>`,
    'translations',
  )
  const title = nameLanguage(locale)
  const product = filter.product && shop.node.catalog.product(filter.product as Handle)
  const back = product
    ? breadcrumb(productHref(product.handle), product.title)
    : breadcrumb(listPath, t('Languages'))
  const body = html`${back} ${pageHead(title, actions)} ${message}
  ${product ? '' : languageWarnings(shop, locale)} ${filterTabs(t('Status'), path, filter, 'state', states)}
  ${searchForm(path, t('Search texts'), controls)} ${texts.length === 0 ? emptyState(t('No results.')) : form}
  ${filter.state === 'outdated' ? keepButton(page, counts.outdated) : await sameButton(page, counts.missing)}`
  return { title, body }
}

/** Renders the button that keeps the old translations of all outdated texts of a list. */
function keepButton({ shop, path, filter, staff }: Page, count: number): Content {
  if (count === 0 || !hasPermission(staff, 'catalog:write')) return ''
  const warning = t(
    'Shoppers will read the old translations of {count, plural, one {# text} other {# texts}}, except those about payment, those that several products share, and those that your role may not translate.',
    { count },
  )
  const fields = hidden({ edits: String(shop.node.records.revision(editRecords)) })
  const action = `${path}/keep${toQueryString(filter)}`
  return confirmButton(action, [t('Keep all old translations'), t('Confirm')], warning, fields)
}

/**
 * Keeps the old translations of a filter's outdated texts, unless a text was edited after the list was shown.
 */
async function keepAll(visit: AdminVisit): Promise<View | Response> {
  const { shop, staff, context } = visit
  const page = await open(visit)
  const { edits } = await readForm(context)
  const outdated = await Array.fromAsync(filterTexts(page.progress, { ...page.filter, state: 'outdated' }))
  // A text that several products share may be outdated only because one product has got it. An id that is not
  // the shared one belongs to that product's own translation.
  const changes = outdated
    .filter((text) => text.id !== toSharedId(text.id) || !page.progress.isShared(text.id))
    .flatMap((text) => toKept(staff, text) ?? [])
  if (String(shop.node.records.revision(editRecords)) !== edits) {
    const message = t('Nothing was kept, because texts have been edited meanwhile. Check the list again.')
    return { ...(await textsView(page, alert(message))), status: 409 }
  }
  await saveChanges(visit, page.locale, changes)
  return seeSaved(page)
}

/**
 * Returns the changes that mark the untranslated texts of a list as staying the same, or that undo the marks.
 */
async function listSameChanges(page: Page): Promise<Change[]> {
  const { staff, filter, progress } = page
  const isUndo = filter.state === 'translated'
  const changes: Change[] = []
  for await (const text of filterTexts(progress, { ...filter, state: isUndo ? 'translated' : 'missing' })) {
    if (checkPermission(staff, text) !== null || isSharedName(page, text)) continue
    if (!isUndo || text.translation === text.source)
      changes.push({ ...text, translation: isUndo ? '' : text.source })
  }
  return changes
}

/**
 * Renders the button that marks all untranslated texts of a narrowed list as staying the same. The tab of the
 * translated texts has the button that undoes those marks.
 */
async function sameButton(page: Page, missing: number): Promise<Content> {
  const { path, filter, staff } = page
  if (!(filter.kind ?? filter.q ?? filter.product) || !hasPermission(staff, 'catalog:write')) return ''
  const action = `${path}/same${toQueryString(filter)}`
  if (filter.state === 'translated') {
    const warning = t('The texts in this list that stay the same are listed as untranslated again.')
    return confirmButton(action, [t('Undo “Stays the same”'), t('Confirm')], warning)
  }
  const count = filter.product === undefined ? missing : (await listSameChanges(page)).length
  const label = t('Mark all untranslated texts as staying the same')
  const warning = t('{count, plural, one {# text} other {# texts}} of this list will count as translated.', {
    count,
  })
  return count === 0 ? '' : confirmButton(action, [label, t('Confirm')], warning)
}

/** Marks the untranslated texts of a filter as staying the same, or undoes those marks. */
async function markAsSame(visit: AdminVisit): Promise<Response> {
  const page = await open(visit)
  await saveChanges(visit, page.locale, await listSameChanges(page))
  return seeSaved(page)
}

/** Saves the edited fields, or none of them if any is invalid. */
async function save(visit: AdminVisit): Promise<View | Response> {
  const page = await open(visit)
  const typed = await readForm(visit.context)
  const errors: { [name: string]: string } = {}
  const changes: Change[] = []
  for (const id of listChecked(typed, 'text.')) {
    const given = normalizeCell(typed[`text.${id}`]!)
    const text = await page.progress.find(id, page.filter.product)
    const isSame = given === '' && `same.${id}` in typed
    const isForAll = `all.${id}` in typed
    const isEdited = toFingerprint(given) !== typed[`was.${id}`] || isSame
    const isConfirmed = `keep.${id}` in typed || (isForAll && given !== '')
    if (!(isEdited || isConfirmed) || (text === null && given === '')) continue
    const translation = isSame ? text!.source : (text?.isHtml && markdownToHtml(given)) || given
    const change = text && { ...text, translation }
    const reason = change
      ? (checkPermission(visit.staff, change) ?? checkTranslation(change))
      : originalChanged
    if (reason !== null) errors[`text.${id}`] = toSentence(reason)
    else if (isForAll)
      changes.push(...page.progress.listContexts(change!).map((context) => ({ ...change!, context })))
    else if (isEdited && isSharedName(page, change!))
      errors[`all.${id}`] = t(
        'Other products have this text too. Check this box to change it for all of them.',
      )
    else changes.push(change!)
  }
  const refuse = (message: Content) => textsView(page, message, { typed, errors })
  if (hasErrors(errors)) return { ...(await refuse(alert(t(correctFields)))), status: 400 }
  return await attempt(async () => {
    await saveChanges(visit, page.locale, changes)
    return seeSaved(page, typed['cursor'] ?? page.cursor)
  }, refuse)
}

const route = `${listPath}/:locale/texts`

/** The page of a language's texts, and their export. */
export const textPages = [
  adminPage('catalog:read').get(
    route,
    async (visit) => await textsView(await open(visit), doneNotice(visit, msg('Translations'))),
  ),
  adminPage('catalog:write').post(route, largeForm, save),
  adminPage('catalog:write').post(`${route}/keep`, keepAll),
  adminPage('catalog:write').post(`${route}/same`, markAsSame),
  adminPage('catalog:read').get(`${route}/csv`, async (visit) => {
    const { locale, progress, filter } = await open(visit)
    return await sendImportable(visit, {
      stem: `translations-${locale}`,
      format: 'csv',
      read: () => formatTexts(progress, filter),
      sizeBytesMax: fileSizeBytesMax,
    })
  }),
]
