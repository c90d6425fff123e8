/** The admin page that imports a translator's file. The confirmation checks every row again. */

import { html } from 'hono/html'
import { requireLocale, saveChanges } from '#features/languages/actions.ts'
import {
  fileSizeBytesMax,
  openTranslations,
  readTranslations,
  translationFields,
} from '#features/languages/csv.ts'
import { readProgress } from '#features/languages/progress.ts'
import { quote } from '#http/core/csv/cells.ts'
import type { Table } from '#http/core/csv/open.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, toSentence } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { secondaryButton, table, submitButton } from '#http/core/ui/components.ts'
import { type Content, section } from '#http/core/ui/forms/fields.ts'
import { type TablePreview, tableUpload, tableUploadForm } from '#http/core/ui/forms/table-upload.ts'
import { nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { listPath, toTextsHref } from './languages.ts'

/** How many changes, and how many bad rows, the preview lists. */
const listedMax = 200

/** Renders the form for a file, below `content`. */
function importView(visit: AdminVisit, content: Content = ''): View {
  const title = t('Import translations')
  const hint = t('An export with the column Translation filled in. Empty cells change nothing.')
  const locale = requireLocale(visit)
  const body = html`${breadcrumb(toTextsHref(locale, { state: 'open' }), nameLanguage(locale))}
  ${pageHead(title)} ${content}
  ${tableUploadForm(visit.context.req.path, hint, secondaryButton(t('Preview')))}`
  return { title, body }
}

/** Previews a file, or imports the file that a preview sends back. */
async function respond(visit: AdminVisit, file: Table, preview: TablePreview): Promise<View | Response> {
  const { shop, staff } = visit
  const locale = requireLocale(visit)
  const { changes, problems, ignored } = await readTranslations(await readProgress(shop, locale), staff, file)
  if (preview.isConfirmed) {
    await saveChanges(visit, locale, changes)
    return seeOther(shop, `${toTextsHref(locale, { state: 'open' })}&done=saved`)
  }
  const bad = problems.slice(0, listedMax).map(({ line, reason }) => [line, toSentence(reason)])
  const changed = changes
    .slice(0, listedMax)
    .map(({ source, before, translation }) =>
      [source, before, translation].map((text) => text && quote(text)),
    )
  const cut = t('Only the first {count} are listed.', { count: listedMax })
  return importView(visit, [
    ...preview.notices(ignored),
    bad.length === 0
      ? ''
      : section(
          t('{count, plural, one {# line is} other {# lines are}} skipped', { count: problems.length }),
          table('list', [t('Line'), t('Problem')], bad),
          problems.length > listedMax ? cut : '',
        ),
    section(
      t('{count, plural, one {# translation changes} other {# translations change}}', {
        count: changes.length,
      }),
      changed.length === 0
        ? ''
        : [
            preview.confirmForm(submitButton(t('Import translations'))),
            table('list breakable', [t('Original'), t('Before'), t('After')], changed),
          ],
      changes.length > listedMax ? cut : '',
    ),
    preview.choicesForm(false),
  ])
}

const route = `${listPath}/:locale/import`

/** The form, the preview and the confirmation of an import. */
export const importPages = [
  adminPage('catalog:write').get(route, importView),
  adminPage('catalog:write').post(
    route,
    ...tableUpload({
      sizeBytesMax: fileSizeBytesMax,
      fields: translationFields,
      open: openTranslations,
      respond,
      fail: importView,
    }),
  ),
]
