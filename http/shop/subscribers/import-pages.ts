/** The pages that preview and import a file of subscribers. */

import { hash } from 'node:crypto'
import { html } from 'hono/html'
import { subscribersModule } from '../../../node/shop/subscribers/module.ts'
import { wordingLengthMax } from '../../../node/shop/subscribers/subscriber.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { invalidRequest } from '../../../node/util/field-errors.ts'
import type { AppContext } from '../../core/context.ts'
import { mapColumns } from '../../core/csv/columns.ts'
import type { Header } from '../../core/csv/table.ts'
import { adminPage, type AdminVisit } from '../../core/routes/admin-page.ts'
import { breadcrumb } from '../../core/ui/admin-components.ts'
import { pageHead } from '../../core/ui/admin-lists.ts'
import { descriptionList, hidden, notice } from '../../core/ui/components.ts'
import { columnSelects, readColumnSelects } from '../../core/ui/forms/columns.ts'
import { field, type Content, type FormValues } from '../../core/ui/forms/fields.ts'
import { settingsView } from '../../core/ui/forms/form-page.ts'
import { attempt, readFormWithFiles } from '../../core/ui/forms/submission.ts'
import { t } from '../../core/ui/i18n/admin.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { wordingField } from './api.ts'
import {
  importSizeBytesMax,
  openAddresses,
  planImport,
  subscriberFields,
  type ImportChoices,
  type ImportPlan,
} from './import-file.ts'
import { kindSelect, nameColumn, readChoices, statusSelects, valuesTable } from './import-form.ts'

const path = '/admin/subscribers/import'
const listedMax = 20

/** A submitted file, and what staff have said about it. */
type Submission = {
  readonly typed: FormValues
  readonly bytes: Buffer
  readonly header: Header
  readonly choices: ImportChoices
}

function importView(title: string, content: Html): View {
  const body = html`${breadcrumb('/admin/subscribers', t('Mailing list'))} ${pageHead(title)}
    <div class="box">${content}</div>`
  return settingsView(title, body)
}

function formView(before: Content, fields: Html): View {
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

function uploadView(message: Html | '' = '', typed: FormValues = {}): View {
  const intro = t('An import sends no email, and whoever has unsubscribed stays so. You see a preview first.')
  const fields = html`<p>${intro}</p>
    <label>${t('CSV file')} <input type="file" name="file" accept=".csv,text/csv" required /></label>
    ${kindSelect(typed)}
    <button>${t('Show preview')}</button>`
  return formView(message, fields)
}

function formatList(items: readonly (number | string)[]): string {
  return items.slice(0, listedMax).join(', ') + (items.length > listedMax ? ', …' : '')
}

function summary(counts: { [label: string]: number }, plan: ImportPlan): Html {
  const invalid = formatList(plan.invalidLines)
  const skipped = formatList(plan.skippedLines)
  const undated = formatList(plan.undatedLines)
  const remarks = [
    invalid &&
      t('These lines have no valid address, or the wrong number of cells: {lines}', { lines: invalid }),
    skipped && t('These lines neither subscribe nor unsubscribe: {lines}', { lines: skipped }),
    undated &&
      t('These lines lose their time of consent, which must look like 2026-05-01 10:00:00: {lines}', {
        lines: undated,
      }),
  ]
  const skippedCount = plan.invalidLines.length + plan.skippedLines.length
  return html`${descriptionList({ ...counts, [t('Skipped')]: skippedCount })}
  ${remarks.map((remark) => remark && html`<p>${remark}</p>`)}`
}

function countSubscribed({ addresses }: ImportPlan): number {
  return addresses.filter(({ isSubscribed }) => isSubscribed).length
}

/** Returns what staff have yet to choose before the file can be imported, or null. */
function findOpenChoice({ kind }: ImportChoices, { statusColumns }: ImportPlan): string | null {
  if (kind !== 'by-column') return null
  if (statusColumns.length === 0) return t('Choose a status column, and update the preview.')
  const values = statusColumns.flatMap((column) => column.listValues())
  const isOpen = values.some(({ effect }) => effect === 'undecided')
  return isOpen ? t('Choose the effect of each value, and update the preview.') : null
}

/** Returns a digest of the choices. The button that imports sends that of its preview. */
function digestChoices({ header, choices }: Submission, { statusColumns }: ImportPlan): string {
  const effects = statusColumns.flatMap((column) => column.listValues().map(({ id, effect }) => [id, effect]))
  return hash('sha256', JSON.stringify([choices.kind, mapColumns(header, subscriberFields).fields, effects]))
}

function warning(text: string): Html {
  return html`<p class="notice warning">${text}</p>`
}

/** Renders what the import will do. */
function outcomeHtml(header: Header, plan: ImportPlan): Html {
  const subscribedCount = countSubscribed(plan)
  const leftCount = plan.addresses.length - subscribedCount
  const names = formatList(plan.suspectColumns.map((position) => nameColumn(header, position)))
  const warnings = [
    names &&
      t('Some of these people may have left. Check these columns, which are not used: {names}', { names }),
    leftCount > 0 ? t('You can’t undo unsubscribing. Only the people themselves can subscribe again.') : '',
  ]
  return html`<h2>${t('What the import will do')}</h2>
    ${summary({ [t('To subscribe')]: subscribedCount, [t('To unsubscribe')]: leftCount }, plan)}
    ${warnings.map((text) => text && warning(text))}`
}

function wordingInput(typed: FormValues): Html {
  return field(
    { typed, optional: '' },
    {
      name: 'wording',
      label: t('How they agreed'),
      hint: t('Stored with each address, such as “Form in our old shop, confirmed by email”.'),
      lengthMax: wordingLengthMax,
    },
  )
}

/** Renders the status columns, and their values if the rows could be read. */
function statusHtml({ header, choices }: Submission, plan: ImportPlan | null): Html {
  const rule = t('If the columns of a line disagree, unsubscribing wins, then skipping, then subscribing.')
  return html`<h2>${t('Status')}</h2>
    <p>${rule}</p>
    ${statusSelects(header, choices.statusColumns ?? [])}
    ${plan?.statusColumns.map((column) => valuesTable(header, column))}`
}

/** Renders the choices and their outcome. `plan` is null if the rows could not be read with them. */
function previewView(submission: Submission, plan: ImportPlan | null, message: Html | ''): View {
  const { typed, bytes, header, choices } = submission
  const openChoice = plan && findOpenChoice(choices, plan)
  const isDecided = plan !== null && openChoice === null
  const importButton =
    isDecided && plan.addresses.length > 0
      ? html`<button name="shown" value="${digestChoices(submission, plan)}">
          ${t('Import this file')}
        </button>`
      : ''
  const fields = [
    hidden({ base64: bytes.toString('base64') }),
    kindSelect(typed),
    columnSelects(subscriberFields, mapColumns(header, subscriberFields)),
    choices.kind === 'by-column' ? statusHtml(submission, plan) : '',
    isDecided ? outcomeHtml(header, plan) : '',
    isDecided && countSubscribed(plan) > 0 ? wordingInput(typed) : hidden({ wording: typed['wording'] }),
  ]
  return formView(
    [message, openChoice === null ? '' : warning(openChoice)],
    html`${fields}
      <div class="toolbar">
        <button class="secondary" formnovalidate>${t('Update preview')}</button>
        ${importButton}
      </div>`,
  )
}

async function runImport({ node }: AppContext, typed: FormValues, plan: ImportPlan): Promise<View> {
  const wording = countSubscribed(plan) === 0 ? '' : wordingField.safeParse(typed['wording']).data
  if (wording === undefined) throw invalidRequest(t('say how these people agreed'))
  const done = await node.servicesOf(subscribersModule).subscribers.import(plan.addresses, wording)
  const counts = {
    [t('Subscribed')]: done.subscribed,
    [t('Unsubscribed')]: done.unsubscribed,
    [t('Already on record')]: done.unchanged,
    [t('Left earlier, not subscribed')]: done.left,
  }
  return importView(t('Imported'), summary(counts, plan))
}

/** Imports a file if a preview has shown the outcome of exactly these choices. Otherwise shows that. */
async function previewOrImport(shop: AppContext, submission: Submission, plan: ImportPlan): Promise<View> {
  const { typed, choices } = submission
  const preview = (message: Html | ''): View => previewView(submission, plan, message)
  if (!typed['shown']) return preview('')
  if (typed['shown'] !== digestChoices(submission, plan) || findOpenChoice(choices, plan) !== null)
    return preview(notice(t('Nothing was imported, because your choices have changed. Check this preview.')))
  return await attempt(() => runImport(shop, typed, plan), preview)
}

async function submit({ shop, context }: AdminVisit): Promise<View> {
  const { typed, files } = await readFormWithFiles(context)
  const upload = await files[0]?.file.bytes()
  const bytes = upload === undefined ? Buffer.from(typed['base64'] ?? '', 'base64') : Buffer.from(upload)
  const open = async (): Promise<View> => {
    if (bytes.length > importSizeBytesMax)
      throw new SoukError(
        'too-large',
        t('the file is larger than {size} kB', { size: importSizeBytesMax / 1024 }),
      )
    const file = await openAddresses(bytes, readColumnSelects(typed))
    const choices = readChoices(typed, file.header)
    const submission = { typed, bytes, header: file.header, choices }
    return await attempt(
      async () => await previewOrImport(shop, submission, await planImport(file, choices)),
      (message) => previewView(submission, null, message),
    )
  }
  return await attempt(open, (message) => uploadView(message, typed))
}

/** The pages of the import. */
export const importPages = [
  adminPage('customers:write').get(path, () => uploadView()),
  // A preview sends its file back in Base64.
  adminPage('customers:write').post(path, { uploadSizeBytesMax: 1.5 * importSizeBytesMax }, submit),
]
