/** The controls with which staff say what a file of subscribers means, and how their choices are read. */

import { html } from 'hono/html'
import { invalidRequest } from '../../../node/util/field-errors.ts'
import { quote } from '../../core/csv/cells.ts'
import { mapColumns } from '../../core/csv/columns.ts'
import type { Header } from '../../core/csv/table.ts'
import { table } from '../../core/ui/components.ts'
import { columnSelect } from '../../core/ui/forms/columns.ts'
import {
  field,
  listChecked,
  selectOptions,
  type Choice,
  type FormValues,
} from '../../core/ui/forms/fields.ts'
import { t } from '../../core/ui/i18n/admin.ts'
import type { Html } from '../../core/ui/layouts/layout.ts'
import { fileKinds, type ImportChoices } from './import-file.ts'
import {
  effects,
  findStatusColumns,
  statusColumnsMax,
  type Effect,
  type StatusColumn,
  type StatusValue,
} from './status-columns.ts'

const statusPrefix = 'status.'
const effectPrefix = 'effect.'

/** Renders the choice of who is in the file. Nothing is preselected. */
export function kindSelect(typed: FormValues): Html {
  const choices: Choice<ImportChoices['kind'] | ''>[] = [
    ['', t('Choose…')],
    ['agreed', t('Only people who agreed')],
    ['left', t('Only people who left')],
    ['by-column', t('It depends on a column')],
  ]
  return field({ typed, optional: '' }, { name: 'kind', label: t('Who is in this file?'), choices })
}

/** Renders a select for each status column, and one that adds another. */
export function statusSelects(header: Header, positions: readonly number[]): Html {
  const { titles } = mapColumns(header, {})
  const numbers = [...positions.map((position) => position + 1), undefined].slice(0, statusColumnsMax)
  const selects = numbers.map((chosen, index) => {
    const number = index + 1
    return columnSelect(`${statusPrefix}${number}`, t('Status column {number}', { number }), titles, chosen)
  })
  return html`<div class="column-selects">${selects}</div>`
}

/** Returns a column's number and title, as the selects show them. */
export function nameColumn({ titles }: Header, position: number): string {
  const title = titles[position] ?? ''
  return title === '' ? String(position + 1) : `${position + 1}: ${title.slice(0, 60).toWellFormed()}`
}

function nameValue({ group, text }: StatusValue): string {
  if (group === 'dates') return t('Dates, such as {example}', { example: quote(text) })
  if (group === 'others') return t('Other values, such as {example}', { example: quote(text) })
  return text === '' ? t('Empty cell') : quote(text).slice(1, -1)
}

/** Renders the values of a status column, each with its number of lines and the choice of its effect. */
export function valuesTable(header: Header, column: StatusColumn): Html {
  const title = t('Column {name}', { name: nameColumn(header, column.position) })
  const choices: Choice<Effect>[] = [
    ['undecided', t('Choose…')],
    ['subscribe', t('Subscribes')],
    ['unsubscribe', t('Unsubscribes')],
    ['skip', t('Skips the line')],
    ['none', t('Has no effect')],
  ]
  const rows = column.listValues().map((value) => [
    nameValue(value),
    String(value.lineCount),
    html`<select
      name="${effectPrefix}${value.id}"
      aria-label="${title}, ${nameValue(value)}"
      ${value.effect === 'undecided' ? html`aria-invalid="true"` : ''}
    >
      ${selectOptions(choices, value.effect)}
    </select>`,
  ])
  return html`<h3>${title}</h3>
    ${table('status-values', [t('Value'), t('Lines'), t('Effect')], rows)}`
}

function readStatusColumns(typed: FormValues, header: Header): number[] {
  const chosen = listChecked(typed, statusPrefix).map((name) => typed[statusPrefix + name])
  if (chosen.length === 0) return findStatusColumns(header)
  const positions = chosen.filter((number) => number !== '').map((number) => Number(number) - 1)
  if (positions.some((position) => header.titles[position] === undefined))
    throw invalidRequest(t('the file has no such status column'))
  return [...new Set(positions)]
}

/**
 * Reads what staff have said about a file.
 * @throws `invalid-request` without its kind, and for a column that it lacks
 */
export function readChoices(typed: FormValues, header: Header): ImportChoices {
  const kind = fileKinds.find((one) => one === typed['kind'])
  if (kind === undefined) throw invalidRequest(t('say who is in this file'))
  if (kind !== 'by-column') return { kind }
  const chosen = listChecked(typed, effectPrefix).map((id): [string, Effect] => [
    id,
    effects.find((effect) => effect === typed[effectPrefix + id]) ?? 'undecided',
  ])
  return { kind, statusColumns: readStatusColumns(typed, header), effects: new Map(chosen) }
}
