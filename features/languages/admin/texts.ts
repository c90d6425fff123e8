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
import { listLocales } from '#features/languages/language.ts'
import { toSharedId } from '#features/languages/node/entry-ids.ts'
import { filterTexts, readPage, readProgress } from '#features/languages/progress.ts'
import type { State, Text } from '#features/languages/texts.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import { normalizeCell } from '#http/core/csv/cells.ts'
import { largeForm, listLimitMax, queryTextLengthMax } from '#http/core/limits.ts'
import { type AdminVisit, adminPage, nonEmptyQuery } from '#http/core/routes/admin-page.ts'
import { sendImportable } from '#http/core/routes/importable.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, tabs, toSentence } from '#http/core/ui/admin-components.ts'
import { emptyState, filterTabs, pageHead, searchForm, searchInput } from '#http/core/ui/admin-lists.ts'
import {
  actionBar,
  alert,
  buttonLink,
  hidden,
  nextPageLink,
  select,
  smallText,
  toolbar,
  postForm,
  outlineLink,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import {
  blankForm,
  type Choice,
  type Content,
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
import type { Product } from '#node/shop/catalog/product.ts'
import type { Handle } from '#util/ids.ts'
import { describeProgress, languageWarnings, listPath, toTextsHref } from './languages.ts'
import { kindLabels } from './places.ts'
import { isSharedName, stateLabels, textSections } from './text-rows.ts'

/** Reads the language, the filter and the texts of a request. */
async function open(visit: AdminVisit) {
  const locale = requireLocale(visit)
  const given = nonEmptyQuery(visit.context)
  // Nearly every product fits on one page of the largest size.
  const query = checkQuery(
    { ...('product' in given && { limit: String(listLimitMax) }), ...given },
    textsQuery,
  )
  const { state, kind, q, product, cursor } = query
  const path = `${listPath}/${locale}/texts`
  const progress = await readProgress(visit.shop, locale)
  return { ...visit, locale, query, filter: { state, kind, q, product }, cursor, path, progress }
}
type Page = Awaited<ReturnType<typeof open>>

function seeSaved({ shop, path, filter }: Page, cursor?: string): Response {
  return seeOther(shop, path + toQueryString({ ...filter, cursor, done: 'saved' }))
}

/**
 * Returns a placeholder for a text that was changed or deleted while staff were translating it, so that the
 * form keeps what they have typed.
 */
function toRemovedText(id: string): Text {
  const empty = { context: '', place: '', translation: '' }
  return { ...empty, id, source: '…', state: 'unused', permission: 'catalog:write' }
}

/** Renders the heading and the filters of the list of all texts. */
function listHead({ shop, locale, path, filter }: Page, counts: Record<State, number>): Html {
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
  return html`${breadcrumb(listPath, t('Languages'))} ${pageHead(nameLanguage(locale), actions)}
  ${languageWarnings(shop, locale)} ${filterTabs(t('Status'), path, filter, 'state', states)}
  ${searchForm(path, t('Search texts'), controls)}`
}

/** Renders the heading of a product's texts, with a tab for each language. */
function productHead(
  { shop, locale, path, filter }: Page,
  { handle, title }: Product,
  heading: string,
): Html {
  const languages = listLocales(shop).map((one) => ({
    href: toTextsHref(one, { product: handle }),
    text: nameLanguage(one),
    isCurrent: one === locale,
  }))
  const actions = toolbar(outlineLink(`${path}/csv${toQueryString(filter)}`, t('Export these texts')))
  return html`${breadcrumb(productHref(handle), title)} ${pageHead(heading, actions)}
  ${tabs(t('Languages'), languages)}`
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
  const product = filter.product && shop.node.catalog.product(filter.product as Handle)
  // Save before turning the page, because without JavaScript nothing warns of unsaved input.
  const forward = hasPermission(page.staff, 'catalog:write')
    ? html`<button class="secondary" name="cursor" value="${next}">${t('Save and go to next page')}</button>`
    : nextPageLink(path, filter, next)
  const actions = actionBar(
    html`<button class="needs-write">${t('Save')}</button>`,
    next && forward,
    product && smallText(describeProgress(counts), 'muted'),
  )
  const sections = await textSections(page, submitted ?? blankForm, texts)
  const form = postForm(path + toQueryString({ ...filter, cursor }), [actions, sections], 'translations')
  const title = product ? t('Translate {title}', { title: product.title }) : nameLanguage(locale)
  const body = html`${product ? productHead(page, product, title) : listHead(page, counts)} ${message}
  ${texts.length === 0 ? emptyState(t('No results.')) : form}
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
