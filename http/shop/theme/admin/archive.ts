/** The page that exports and imports a theme. */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { notice, submitButton, toolbar } from '#http/core/ui/components.ts'
import { checkbox, field, section, blankForm, type Content } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { attempt, readFormWithFiles } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { archiveSizeBytesMax, exportTheme, importTheme } from '#http/shop/theme/archive.ts'
import { archivedSnippets } from '#http/shop/theme/slots.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { editorView, nameParts, notices, warningList } from './frame.ts'

const path = '/admin/theme/file'

function archiveView(visit: AdminVisit, message: Content = doneNotice(visit, '', notices)): View {
  const offersSnippets = hasPermission(visit.staff, 'system') && archivedSnippets.list(visit.shop).length > 0
  const snippets = checkbox(
    blankForm,
    'snippets',
    t('Also replace my snippets'),
    t('They run at once. Check this only if you trust the file’s author.'),
  )
  const file = field(blankForm, {
    name: 'file',
    label: t('Theme file'),
    type: 'file',
    attributes: html`accept=".zip"`,
  })
  return editorView(visit, path, [
    message,
    section(
      t('Export theme'),
      html`<a role="button" class="secondary" href="/admin/theme/export" download
        >${t('Download theme.zip')}</a
      >`,
      t('One file with the published style, menus, sections, images, logos, texts, CSS and fonts.'),
    ),
    section(
      t('Import theme'),
      html`<form method="post" action="${path}" enctype="multipart/form-data">
        ${file} ${offersSnippets && snippets} ${toolbar(submitButton(t('Import into draft')))}
      </form>`,
      t('It replaces these parts of your draft. Shoppers see nothing of it until you publish.'),
    ),
  ])
}

async function importFile(visit: AdminVisit): Promise<View> {
  const { files, typed } = await readFormWithFiles(visit.context)
  const [upload] = files
  if (upload === undefined) throw invalidRequest(t('Choose a file.'))
  const { changes, warnings } = await importTheme(visit, Buffer.from(await upload.file.arrayBuffer()), {
    snippets: Boolean(typed['snippets']),
  })
  const text =
    changes.length === 0
      ? t('The file has nothing that differs from your draft.')
      : t('Imported into the draft: {parts}.', { parts: nameParts(changes) })
  return archiveView(visit, [notice(text), warningList(warnings)])
}

/** The admin pages that export and import the theme. */
export const archivePages = [
  adminPage('settings:read').get(path, archiveView),
  adminPage('settings:write').post(path, { uploadSizeBytesMax: archiveSizeBytesMax }, (visit) =>
    attempt(
      () => importFile(visit),
      (message) => archiveView(visit, message),
    ),
  ),
  adminPage('catalog:read').get('/admin/theme/export', exportTheme),
]
