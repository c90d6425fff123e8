/**
 * The admin page that imports a translator's file. Its preview carries the compressed file in a hidden field.
 * So no node stores the file, and any node can take the confirmation, which checks every row again.
 */

import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { html } from 'hono/html'
import { requireLocale, saveChanges } from '#features/languages/actions.ts'
import { readTranslations } from '#features/languages/csv.ts'
import { readProgress } from '#features/languages/progress.ts'
import { quote } from '#http/core/csv/cells.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, toSentence } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { hidden, secondaryButton, table } from '#http/core/ui/components.ts'
import { type Content, field, section } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { attempt, readFormWithFiles } from '#http/core/ui/forms/submission.ts'
import { nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { listPath, toTextsHref } from './languages.ts'

const fileSizeBytesMax = 32 * 1024 * 1024
/** How many changes, and how many bad rows, the preview lists. */
const listedMax = 200

/** Renders the form for a file, below `content`. */
function importView(visit: AdminVisit, content: Content = ''): View {
  const title = t('Import translations')
  const hint = t('An export with the column Translation filled in. Empty cells change nothing.')
  const body = html`${breadcrumb(toTextsHref(requireLocale(visit), { state: 'open' }), nameLanguage(requireLocale(visit)))}
    ${pageHead(title)} ${content}
    <form class="box" method="post" action="${visit.context.req.path}" enctype="multipart/form-data">
      ${field({ typed: {}, optional: '' }, { name: 'file', type: 'file', label: t('CSV file'), hint })}
      ${secondaryButton(t('Preview'))}
    </form>`
  return { title, body }
}

async function unpack(packed = ''): Promise<Buffer> {
  const options = { maxOutputLength: fileSizeBytesMax }
  return await promisify(gunzip)(Buffer.from(packed, 'base64url'), options).catch(() => {
    throw invalidRequest('the file could not be read; upload it again')
  })
}

/** Previews an uploaded file, or imports the file that a preview sends back. */
async function submit(visit: AdminVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  const locale = requireLocale(visit)
  const { typed, files } = await readFormWithFiles(context)
  const upload = files[0]?.file
  const bytes = upload ? Buffer.from(await upload.arrayBuffer()) : await unpack(typed['packed'])
  const { changes, problems } = await readTranslations(await readProgress(shop, locale), staff, bytes)
  if (upload === undefined) {
    await saveChanges(visit, locale, changes)
    return seeOther(shop, `${toTextsHref(locale, { state: 'open' })}&done=saved`)
  }
  const bad = problems.slice(0, listedMax).map(({ line, reason }) => [line, toSentence(reason)])
  const changed = changes
    .slice(0, listedMax)
    .map(({ source, before, translation }) =>
      [source, before, translation].map((text) => text && quote(text)),
    )
  const packed = (await promisify(gzip)(bytes)).toString('base64url')
  const cut = t('Only the first {count} are listed.', { count: listedMax })
  return importView(visit, [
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
            buttonForm(context.req.path, t('Import translations'), '', hidden({ packed })),
            table('list breakable', [t('Original'), t('Before'), t('After')], changed),
          ],
      changes.length > listedMax ? cut : '',
    ),
  ])
}

const route = `${listPath}/:locale/import`
// Base64 adds a third to a file that can't be compressed.
const limits = { uploadSizeBytesMax: fileSizeBytesMax, bodySizeBytesMax: 1.5 * fileSizeBytesMax }

/** The form, the preview and the confirmation of an import. */
export const importPages = [
  adminPage('catalog:write').get(route, (visit) => importView(visit)),
  adminPage('catalog:write').post(route, limits, (visit) =>
    attempt(
      () => submit(visit),
      (message) => importView(visit, message),
    ),
  ),
]
