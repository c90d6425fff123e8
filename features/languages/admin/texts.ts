/** The admin page that lists a language's texts, and on which staff translate them. */

import { html } from 'hono/html'
import {
  type Change,
  checkPermission,
  checkTranslation,
  requireLocale,
  saveChanges,
  textsQuery,
} from '#features/languages/actions.ts'
import { formatTexts, normalize, originalChanged } from '#features/languages/csv.ts'
import { toEntryId } from '#features/languages/dictionary.ts'
import { type Kind, readPage, readProgress, type State, type Text } from '#features/languages/progress.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import { largeForm, queryTextLengthMax } from '#http/core/limits.ts'
import { type AdminVisit, adminPage, nonEmptyQuery } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, toSentence } from '#http/core/ui/admin-components.ts'
import { emptyState, filterTabs, pageHead, searchForm, searchInput } from '#http/core/ui/admin-lists.ts'
import { alert, badge, buttonLink, hidden, nextPageLink, select } from '#http/core/ui/components.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import {
  checkbox,
  type Choice,
  type Content,
  disclosure,
  field,
  type FormState,
  hasErrors,
  listChecked,
} from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { attempt, correctFields } from '#http/core/ui/forms/submission.ts'
import { getAdminLanguage, msg, nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { markdownToHtml } from '#http/core/ui/markdown.ts'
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
  const { state, kind, q, cursor } = query
  const path = `${listPath}/${locale}/texts`
  const progress = await readProgress(visit.shop, locale)
  return { ...visit, locale, query, filter: { state, kind, q }, cursor, path, progress }
}
type Page = Awaited<ReturnType<typeof open>>

/**
 * Returns the hash with which a form remembers what a field held at first. Only fields that were edited are
 * saved, so two people can translate different texts of the same page at once.
 */
function toFingerprint(translation: string): string {
  return toEntryId(normalize(translation))
}

function originalHtml(source: string, isHtml = false): Html {
  const content = isHtml ? safeDescription(source) : html`<span class="plain">${source}</span>`
  return html`<div class="original" tabindex="0">${content}</div>`
}

/** Renders a text with the field for its translation. An outdated text offers its earlier translation. */
function textHtml({ staff, locale }: Page, submitted: FormState, text: Text): Html {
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
      ${earlier && disclosure(t('Earlier original'), originalHtml(earlier.source, isHtml), !isHtml)}
    </div>
    <div>
      ${input} ${hidden({ [`was.${id}`]: submitted.typed[`was.${id}`] ?? toFingerprint(shown) })}
      ${earlier && isAllowed ? checkbox(form, `keep.${id}`, t('This translation is still right')) : ''}
    </div>
  </section>`
}

/**
 * Returns a placeholder for a text that was changed or deleted while staff were translating it, so that the
 * form keeps what they have typed.
 */
function toRemovedText(id: string): Text {
  return { id, source: '…', place: '', state: 'unused', translation: '', permission: 'catalog:write' }
}

/** Renders the page. After a refused submission, it shows the submitted texts instead of the filter's. */
async function textsView(page: Page, message: Content, submitted?: FormState): Promise<View> {
  const { shop, locale, path, filter, cursor, progress } = page
  const { items, next, counts } = await readPage(progress, page.query)
  const texts = submitted
    ? listChecked(submitted.typed, 'was.').map((id) => progress.find(id) ?? toRemovedText(id))
    : items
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
    hidden({ state: filter.state }),
  ]
  const actions = html`<div class="toolbar">
    ${buttonLink(`${path}/csv${toQueryString(filter)}`, t('Export these texts'), 'secondary outline')}
    ${buttonLink(`${listPath}/${locale}/import`, t('Import translations'), 'secondary outline needs-write')}
  </div>`
  // Save before turning the page, because without JavaScript nothing warns of unsaved input.
  const forward = hasPermission(page.staff, 'catalog:write')
    ? html`<button class="secondary" name="cursor" value="${next}">${t('Save and go to next page')}</button>`
    : nextPageLink(path, filter, next)
  const form = html`<form
    class="translations"
    method="post"
    action="${path}${toQueryString({ ...filter, cursor })}"
  >
    ${texts.map((text) => textHtml(page, submitted ?? { typed: {}, optional: '' }, text))}
    <div class="toolbar"><button class="needs-write">${t('Save')}</button> ${next && forward}</div>
  </form>`
  const title = nameLanguage(locale)
  const body = html`${breadcrumb(listPath, t('Languages'))} ${pageHead(title, actions)} ${message}
  ${languageWarnings(shop, locale)} ${filterTabs(t('Status'), path, filter, 'state', states)}
  ${searchForm(path, t('Search texts'), controls)} ${texts.length === 0 ? emptyState(t('No results.')) : form}`
  return { title, body }
}

/** Saves the edited fields, or none of them if any is invalid. */
async function save(visit: AdminVisit): Promise<View | Response> {
  const page = await open(visit)
  const typed = await readForm(visit.context)
  const errors: { [name: string]: string } = {}
  const changes: Change[] = []
  for (const id of listChecked(typed, 'text.')) {
    const given = normalize(typed[`text.${id}`]!)
    const text = page.progress.find(id)
    const isEdited = toFingerprint(given) !== typed[`was.${id}`] || `keep.${id}` in typed
    if (!isEdited || (text === null && given === '')) continue
    const change = text && { ...text, translation: (text.isHtml && markdownToHtml(given)) || given }
    const reason = change
      ? (checkPermission(visit.staff, change) ?? checkTranslation(change))
      : originalChanged
    if (reason === null) changes.push(change!)
    else errors[`text.${id}`] = toSentence(reason)
  }
  const refuse = (message: Content) => textsView(page, message, { typed, errors, optional: '' })
  if (hasErrors(errors)) return { ...(await refuse(alert(t(correctFields)))), status: 400 }
  return await attempt(async () => {
    await saveChanges(visit, page.locale, changes)
    return seeOther(
      visit.shop,
      page.path + toQueryString({ ...page.filter, cursor: typed['cursor'] ?? page.cursor, done: 'saved' }),
    )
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
  adminPage('catalog:read').get(`${route}/csv`, async (visit) => {
    const { shop, context, locale, progress, filter } = await open(visit)
    return shop.responses.file(context, `translations-${locale}`, 'csv', formatTexts(progress, filter))
  }),
]
