/**
 * The upload and the preview of a table. The preview's forms carry the compressed file in a hidden field. So
 * no node stores the file, and any node can take the next choice or the confirmation.
 */

import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { html } from 'hono/html'
import { quote } from '#http/core/csv/cells.ts'
import { mapColumns, type ColumnFields } from '#http/core/csv/columns.ts'
import { listNotices, listOfferedSheets, type Table } from '#http/core/csv/open.ts'
import type { FileChoice } from '#http/core/csv/small-table.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import type { RouteOptions } from '#http/core/routes/options.ts'
import { hidden, secondaryButton, warningNotice, introText } from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { columnSelects, readColumnSelects } from './columns.ts'
import { disclosure, type Content, type FormValues } from './fields.ts'
import { attempt, readFormWithFiles, requireSmall } from './submission.ts'
import { readTableChoice, tableChoiceSelects, tableFileTypes } from './table-choices.ts'

/** Renders the input for a table's file. */
export function tableFileInput(): Html {
  return html`<label
    >${t('CSV file or Excel workbook')} <input type="file" name="file" accept="${tableFileTypes}" required
  /></label>`
}

/** Renders the form that uploads a table, with its instructions and its submit `button`. */
export function tableUploadForm(action: string, instructions: string, button: Html): Html {
  return uploadForm(action, [introText(instructions), tableFileInput(), button], 'box')
}

/** The submitted form, and the parts of which an importer makes its preview. */
export type TablePreview = {
  readonly typed: FormValues
  /** Whether the request comes from `confirmForm`. */
  readonly isConfirmed: boolean
  /** Renders the notices about the file as a whole, and the titles of the `ignored` columns. */
  readonly notices: (ignored: readonly string[]) => Html[]
  /** Renders the form that repeats the preview with other choices. */
  readonly choicesForm: (isOpen: boolean) => Html
  /** Renders a form that sends the file and the choices of this preview again. */
  readonly confirmForm: (content: Content) => Html
}

type Importer<Opened extends Table> = {
  readonly sizeBytesMax: number
  readonly fields: ColumnFields
  /** The other fields of the upload form, which the preview's forms keep. */
  readonly kept?: readonly string[]
  /** Whether staff may have to choose the order of day and month. */
  readonly hasDates?: boolean
  /** Opens the file, and applies the chosen columns to its header. */
  readonly open: (bytes: Buffer, choice: FileChoice) => Promise<Opened>
  readonly respond: (visit: AdminVisit, table: Opened, preview: TablePreview) => Promise<View | Response>
  /** Renders the upload form below an error, and below the choices that may resolve the error. */
  readonly fail: (visit: AdminVisit, content: Content, typed: FormValues) => View | Promise<View>
}

async function readBytes(upload: File | undefined, { packed }: FormValues, sizeBytesMax: number) {
  if (upload !== undefined) {
    requireSmall(upload, sizeBytesMax)
    return Buffer.from(await upload.arrayBuffer())
  }
  if (packed === undefined) throw invalidRequest(t('Select a file.'))
  const options = { maxOutputLength: sizeBytesMax }
  return await promisify(gunzip)(Buffer.from(packed, 'base64url'), options).catch(() => {
    throw invalidRequest('the file could not be read; upload it again')
  })
}

function noticesHtml(table: Table, ignored: readonly string[]): Html[] {
  const notices = listNotices(table, true).map(translateMessage)
  const values = { count: ignored.length, titles: ignored.map(quote).join(', ') }
  if (ignored.length > 0)
    notices.push(
      t('{count, plural, one {This column is} other {These columns are}} ignored: {titles}.', values),
    )
  return notices.map(warningNotice)
}

/** Returns the chosen columns, unless staff have also chosen another sheet, which has other columns. */
function readColumns(typed: FormValues): string {
  return (typed['sheet'] ?? '') === (typed['shownSheet'] ?? '') ? readColumnSelects(typed) : ''
}

async function handleUpload<Opened extends Table>(
  visit: AdminVisit,
  { sizeBytesMax, fields, kept = [], hasDates = false, open, respond, fail }: Importer<Opened>,
): Promise<View | Response> {
  const { typed, files } = await readFormWithFiles(visit.context)
  const tableChoice = readTableChoice(typed)
  const columns = typed['columns'] ?? readColumns(typed)
  let packed: string | undefined
  let table: Opened | undefined
  const form = (name: string, content: Content): Html =>
    uploadForm(
      visit.context.req.path,
      html`${hidden({ ...Object.fromEntries(kept.map((key) => [key, typed[key]])), packed })} ${content}`,
      name,
    )
  const choicesForm = (isOpen: boolean, sheets = table?.sheets): Html => {
    const selects = html`${hidden({ shownSheet: tableChoice.sheet })}
    ${tableChoiceSelects(tableChoice, sheets, hasDates ? ['decimalMark'] : ['decimalMark', 'dateOrder'])}
    ${table && columnSelects(fields, mapColumns(table.header, fields))}
    ${secondaryButton(t('Update preview'))}`
    return html`<div class="box">
      ${disclosure(t('Choose columns'), form('columns-form', selects), isOpen)}
    </div>`
  }
  const read = async (): Promise<View | Response> => {
    const bytes = await readBytes(files[0]?.file, typed, sizeBytesMax)
    packed = (await promisify(gzip)(bytes)).toString('base64url')
    const opened = (table = await open(bytes, { ...tableChoice, columns }))
    return await respond(visit, opened, {
      typed,
      isConfirmed: typed['confirm'] === 'true',
      notices: (ignored) => noticesHtml(opened, ignored),
      choicesForm,
      confirmForm: (content) =>
        form('confirm-form row', html`${hidden({ ...tableChoice, columns, confirm: 'true' })} ${content}`),
    })
  }
  return await attempt(read, (message, error) => {
    const sheets = table?.sheets ?? listOfferedSheets(error)
    const hasChoices = table !== undefined || sheets.length > 0
    return fail(visit, html`${message} ${hasChoices && choicesForm(true, sheets)}`, typed)
  })
}

/** Like `postForm`, for a form that can send files. */
export function uploadForm(action: string, content: Content, style = ''): Html {
  const classes = style && html`class="${style}"`
  return html`<form method="post" action="${action}" enctype="multipart/form-data" ${classes}>
    ${content}
  </form>`
}

/**
 * Returns the limits and the handler of the route that takes a table's upload, a changed choice, or a
 * confirmation. Base64 makes the file a third larger.
 */
export function tableUpload<Opened extends Table>(
  importer: Importer<Opened>,
): [RouteOptions, (visit: AdminVisit) => Promise<View | Response>] {
  return [{ uploadSizeBytesMax: 1.5 * importer.sizeBytesMax }, (visit) => handleUpload(visit, importer)]
}
