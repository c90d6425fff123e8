/** The controls with which staff say how to read an imported file. */

import { html } from 'hono/html'
import { codePages, tableChoiceSchema, workbookType, type TableChoice } from '#http/core/csv/choices.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { field, type Choice, type FormValues } from './fields.ts'

/** The `accept` attribute of a file input for a table. */
export const tableFileTypes = `.csv,.tsv,.txt,.xlsx,text/csv,${workbookType}`

/**
 * Renders a select for each choice, except the `omitted` ones, which mean nothing for this kind of file. That
 * of the sheet appears only if there are `sheets` to choose among.
 */
export function tableChoiceSelects(
  chosen: TableChoice,
  sheets: readonly string[] = [],
  omitted: readonly (keyof TableChoice)[] = [],
): Html {
  const select = (name: keyof TableChoice, label: string, choices: readonly Choice[]): Html | false =>
    !omitted.includes(name) &&
    field({ typed: { [name]: chosen[name] ?? '' } }, { name, label, isOptional: true, choices })
  const automatic: Choice = ['', t('As the file shows')]
  const toChoice = (name: string): Choice => [name, name]
  const selects = [
    sheets.length > 0 && select('sheet', t('Sheet'), sheets.map(toChoice)),
    select('decimalMark', t('Decimal mark'), [
      automatic,
      ['point', t('Point, as in 1,299.50')],
      ['comma', t('Comma, as in 1.299,50')],
    ]),
    select('dateOrder', t('Order of day and month'), [
      automatic,
      ['day-first', t('Day first, as in 31/12/2028')],
      ['month-first', t('Month first, as in 12/31/2028')],
    ]),
    select('encoding', t('Encoding, if not UTF-8'), [automatic, ...codePages.map(toChoice)]),
  ]
  return html`<div class="column-selects">${selects}</div>`
}

/** Reads the submitted `tableChoiceSelects`. A value that the selects don't offer counts as no choice. */
export function readTableChoice(typed: FormValues): TableChoice {
  const entries = Object.entries(tableChoiceSchema.shape).flatMap(([name, schema]) => {
    const { data } = schema.safeParse(typed[name])
    return data ? [[name, data]] : []
  })
  return Object.fromEntries(entries) as TableChoice
}
