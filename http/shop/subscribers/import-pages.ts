/** The pages that preview and import a file of subscribers. */

import { html } from 'hono/html'
import { wordingLengthMax, type ImportedAddress } from '../../../node/shop/subscribers/subscriber.ts'
import { toComparableEmail } from '../../../node/util/email.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { invalidRequest } from '../../../node/util/field-errors.ts'
import { mapColumns } from '../../core/csv/columns.ts'
import { adminPage, type AdminVisit } from '../../core/routes/admin-page.ts'
import { breadcrumb } from '../../core/ui/admin-components.ts'
import { pageHead } from '../../core/ui/admin-lists.ts'
import { descriptionList, hidden, notice } from '../../core/ui/components.ts'
import { columnSelects, readColumnSelects } from '../../core/ui/forms/columns.ts'
import { field } from '../../core/ui/forms/fields.ts'
import { settingsView } from '../../core/ui/forms/form-page.ts'
import { attempt, readFormWithFiles } from '../../core/ui/forms/submission.ts'
import { t } from '../../core/ui/i18n/admin.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { wordingField } from './api.ts'
import { importSizeBytesMax, openAddresses, readAddresses, subscriberFields } from './files.ts'

const path = '/admin/subscribers/import'
const linesListedMax = 20

function importView(title: string, content: Html): View {
  const body = html`${breadcrumb('/admin/subscribers', t('Mailing list'))} ${pageHead(title)}
    <div class="box">${content}</div>`
  return settingsView(title, body)
}

function formView(before: Html | '', fields: Html): View {
  const form = html`<form
    class="subscriber-import"
    method="post"
    action="${path}"
    enctype="multipart/form-data"
  >
    ${fields}
  </form>`
  return importView(t('Import subscribers'), html`${before} ${form}`)
}

function uploadView(message: Html | '' = '', wording = ''): View {
  const intro = t(
    'Import only people who have agreed. They get no email from Souk, and whoever has unsubscribed stays so.',
  )
  const wordingInput = field(
    { typed: { wording }, optional: '' },
    {
      name: 'wording',
      label: t('How they agreed'),
      hint: t('Stored with each address, such as “Form in our old shop, confirmed by email”.'),
      lengthMax: wordingLengthMax,
    },
  )
  const fields = html`<p>${intro}</p>
    <label>${t('CSV file')} <input type="file" name="file" accept=".csv,text/csv" required /></label>
    ${wordingInput}
    <button>${t('Show preview')}</button>`
  return formView(message, fields)
}

function formatLines(lines: readonly number[]): string {
  return lines.slice(0, linesListedMax).join(', ') + (lines.length > linesListedMax ? ', …' : '')
}

function summary(
  counts: { [label: string]: number },
  { skippedLines, undatedLines }: { skippedLines: readonly number[]; undatedLines: readonly number[] },
): Html {
  const [skipped, undated] = [formatLines(skippedLines), formatLines(undatedLines)]
  const remarks = [
    skipped && t('These lines have no valid address or no consent: {lines}', { lines: skipped }),
    undated &&
      t('These lines lose their time of consent, which must look like 2026-05-01 10:00:00: {lines}', {
        lines: undated,
      }),
  ]
  return html`${descriptionList({ ...counts, [t('Skipped')]: skippedLines.length })}
  ${remarks.map((remark) => remark && html`<p>${remark}</p>`)}`
}

function countDistinct(addresses: readonly ImportedAddress[]): number {
  return new Set(addresses.map(({ email }) => toComparableEmail(email))).size
}

/** Previews a file. It imports only with the columns that a preview has shown. */
async function submit({ shop, context }: AdminVisit): Promise<View> {
  const { typed, files } = await readFormWithFiles(context)
  const wording = wordingField.safeParse(typed['wording']).data
  const upload = await files[0]?.file.bytes()
  const bytes = upload === undefined ? Buffer.from(typed['base64'] ?? '', 'base64') : Buffer.from(upload)
  const open = async (): Promise<View> => {
    if (bytes.length === 0 || wording === undefined)
      throw invalidRequest(t('choose a file, and say how these people agreed'))
    if (bytes.length > importSizeBytesMax)
      throw new SoukError(
        'too-large',
        t('the file is larger than {size} kB', { size: importSizeBytesMax / 1024 }),
      )
    const file = await openAddresses(bytes, readColumnSelects(typed))
    const columns = mapColumns(file.header, subscriberFields)
    const shown = JSON.stringify(columns.fields)
    const importButton = html`<button name="shown" value="${shown}">${t('Import subscribers')}</button>`
    const preview = (before: Html | '', canImport: boolean): View =>
      formView(
        before,
        html`${hidden({ wording, base64: bytes.toString('base64') })}
          ${columnSelects(subscriberFields, columns)}
          <div class="toolbar">
            <button class="secondary">${t('Update preview')}</button>
            ${canImport ? importButton : ''}
          </div>`,
      )
    const run = async (): Promise<View> => {
      const { addresses, hasStatus, ...lines } = await readAddresses(file)
      if (typed['shown'] !== shown) {
        // An address that the file has in both states ends as unsubscribed.
        const leftCount = countDistinct(addresses.filter(({ isSubscribed }) => !isSubscribed))
        const count = countDistinct(addresses) - leftCount
        const counts = { [t('Subscribed')]: count, [t('Unsubscribed')]: leftCount }
        const warning = t('No column has the status, so these addresses count as having agreed.')
        const top = hasStatus || count === 0 ? '' : notice(warning)
        return preview(html`${top} ${summary(counts, lines)}`, addresses.length > 0)
      }
      const done = await shop.node.subscribers.import(addresses, wording)
      const counts = {
        [t('Subscribed')]: done.subscribed,
        [t('Unsubscribed')]: done.unsubscribed,
        [t('Already on record')]: done.unchanged,
        [t('Left earlier, not subscribed')]: done.left,
      }
      return importView(t('Imported'), summary(counts, lines))
    }
    return await attempt(run, (message) => preview(message, false))
  }
  return await attempt(open, (message) => uploadView(message, wording))
}

/** The pages of the import. */
export const importPages = [
  adminPage('customers:write').get(path, () => uploadView()),
  // A preview sends its file back in Base64.
  adminPage('customers:write').post(path, { uploadSizeBytesMax: 1.5 * importSizeBytesMax }, submit),
]
