/** The admin pages that add, publish, preview and remove languages, and the warnings about them. */

import { html } from 'hono/html'
import { listUntranslatedLegalPages, requireLocale, saveLanguages } from '#features/languages/actions.ts'
import { listPublished, toPrefix } from '#features/languages/language.ts'
import { type Filter, readPage, readProgress } from '#features/languages/progress.ts'
import { languagesSetting } from '#features/languages/settings.ts'
import type { State } from '#features/languages/texts.ts'
import type { AppContext } from '#http/core/context.ts'
import { inLanguage } from '#http/core/languages.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { addLink, pageHead } from '#http/core/ui/admin-lists.ts'
import { buttonLink, introText, textLink, toolbar, warningNotice } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section, untitledSection } from '#http/core/ui/forms/fields.ts'
import { msg, nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { findLanguage } from '#http/core/ui/i18n/languages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { localeInput } from '#http/shop/content/admin/locale-input.ts'
import { dashboardNotices } from '#http/shop/dashboard/slots.ts'
import { showPreview } from '#http/shop/theme/admin/preview.ts'

/** The path of the list of languages. */
export const listPath = '/admin/languages'

/** Returns the URL of the texts of a language that a filter selects. */
export function toTextsHref(locale: string, filter: Filter): string {
  return `${listPath}/${locale}/texts${toQueryString(filter)}`
}

/** Says how many texts are left to translate. */
export function describeProgress({ missing, outdated, translated }: Record<State, number>): string {
  const total = missing + outdated + translated
  if (total === translated) return t('All texts are translated.')
  const values = { missing, outdated, total }
  return t('{missing, number} of {total, number} untranslated, {outdated, number} outdated.', values)
}

function legalWarning(shop: AppContext, locale: string): Html | '' {
  const pages = listUntranslatedLegalPages(shop, locale).join(', ')
  const text = t('{language}: these legal pages have no current translation: {pages}.', {
    language: nameLanguage(locale),
    pages,
  })
  return pages && warningNotice(textLink(toTextsHref(locale, { state: 'open', kind: 'pages' }), text))
}

/** Renders what the merchant should know before shoppers read a language. */
export function languageWarnings(shop: AppContext, locale: string): Html {
  const text = t('Souk has no built-in texts in this language. Until you translate them, they are English.')
  return html`${legalWarning(shop, locale)} ${findLanguage(locale) === null && warningNotice(text)}`
}

/** Warns on the dashboard if shoppers of a published language read a legal page in another language. */
export const legalNotices = dashboardNotices.fill({
  position: 30,
  permission: 'settings:write',
  render: ({ shop }) => listPublished(shop).map((locale) => legalWarning(shop, locale)),
})

const access = { read: 'settings:read', write: 'settings:write' } as const
const load = ({ shop }: AdminVisit) => shop.node.settings.read(languagesSetting)

const addPages = editPages({
  route: { path: `${listPath}/new`, listPath, ...access },
  noun: msg('language'),
  load: () => ({ value: {} }),
  inputs: (input) => ({ locale: localeInput(input, 'en') }),
  save: ({ locale }, submit) => {
    const { value, revision } = load(submit)
    const languages = [...value.languages, { locale, isPublished: false }]
    return saveLanguages(submit.shop, { ...value, languages }, revision)
  },
  layout: ({ locale }) => ({ title: t('Add language'), fields: untitledSection(locale) }),
})

const listPages = editPages({
  route: { path: listPath, ...access },
  noun: msg('languages'),
  load: async (visit) => {
    const { value, revision } = load(visit)
    const progress = new Map<string, string>()
    for (const { locale } of value.languages) {
      const { counts } = await readPage(await readProgress(visit.shop, locale), { limit: 0 })
      progress.set(locale, describeProgress(counts))
    }
    const statuses = value.languages.map((one) => [one.locale, one.isPublished ? 'published' : 'draft'])
    return { value: { ...value, ...Object.fromEntries(statuses) } as object, revision, ...value, progress }
  },
  inputs: (input, { stored }) => {
    const status = input.select(t('Status'), [
      ['draft', t('Draft')],
      ['published', t('Published')],
      ['removed', t('Remove, but keep its translations')],
    ])
    const statuses = Object.fromEntries(stored.languages.map(({ locale }) => [locale, status]))
    return {
      ...statuses,
      invoiceLanguage: input.radios(t('Language of invoices and credit notes'), [
        ['order', t('The language of the order')],
        ['shop', t('The shop’s own language')],
      ]),
    }
  },
  save: ({ invoiceLanguage, ...statuses }, { shop, revision }) => {
    const languages = Object.entries(statuses)
      .filter(([, status]) => status !== 'removed')
      .map(([locale, status]) => ({ locale, isPublished: status === 'published' }))
    return saveLanguages(shop, { languages, invoiceLanguage }, revision)
  },
  layout: (fields, { shop, stored }) => {
    const sections = stored.languages.map(({ locale, isPublished }) => {
      const view = isPublished ? `${shop.publicUrl}${toPrefix(locale)}/` : `${listPath}/${locale}/preview`
      return section(
        nameLanguage(locale),
        html`${languageWarnings(shop, locale)} ${fields[locale as 'invoiceLanguage']}
        ${toolbar(buttonLink(toTextsHref(locale, { state: 'open' }), t('Translate'), 'secondary'), textLink(view, t('Preview')))}`,
        stored.progress.get(locale),
      )
    })
    const intro = t('You write in {language}. Shoppers can also choose each language that you publish.', {
      language: nameLanguage(shop.branding.brand.locale),
    })
    return {
      head: pageHead(t('Languages'), addLink(`${listPath}/new`, t('Add language'))),
      intro: introText(intro),
      fields: [sections, untitledSection(fields.invoiceLanguage)],
    }
  },
})

/** The list of languages, the form that adds one, and the preview of a draft. */
export const languagePages = [
  ...listPages,
  ...addPages,
  adminPage('catalog:read').get(`${listPath}/:locale/preview`, (visit) =>
    showPreview(visit, inLanguage(visit.shop, requireLocale(visit))),
  ),
]
