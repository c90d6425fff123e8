/** The controls with which staff choose the columns of an imported file. */

import { html } from 'hono/html'
import type { ColumnFields, ColumnMap } from '#http/core/csv/columns.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { field, type Choice, type FormValues } from './fields.ts'

const prefix = 'column.'

/** Renders a select with the file's columns. `chosen` is the 1-based number of the selected column. */
function columnSelect(name: string, label: string, titles: readonly string[], chosen?: number): Html {
  const choices = titles.map((title, at): Choice => [String(at + 1), `${at + 1}${title && `: ${title}`}`])
  const column = String(chosen ?? '')
  const beyond: Choice[] = Number(column) > titles.length ? [[column, column]] : []
  return field(
    { typed: { [name]: column } },
    { name, label, isOptional: true, choices: [['', t('No column')], ...choices, ...beyond] },
  )
}

/** Renders a select with the file's columns for each import field. */
export function columnSelects(fields: ColumnFields, { titles, fields: found }: ColumnMap): Html {
  const selects = Object.entries(fields).map(([key, { label }]) =>
    columnSelect(prefix + key, t(label), titles, found[key]),
  )
  return html`<div class="column-selects">${selects}</div>`
}

/** Converts the submitted `columnSelects` to the `FIELD=COLUMN,…` text that `chooseColumns` takes. */
export function readColumnSelects(typed: FormValues): string {
  return Object.entries(typed)
    .flatMap(([name, column]) => (name.startsWith(prefix) ? `${name.slice(prefix.length)}=${column}` : []))
    .join()
}
