/** The parts of the admin's lists. */

import { html } from 'hono/html'
import { readDay } from '#http/core/values/dates.ts'
import { Temporal } from '#util/temporal.ts'
import { tabs } from './admin-components.ts'
import { buttonLink, notice, paragraph, table, textLink, type Cells } from './components.ts'
import { toQueryString } from './format.ts'
import { inputTag, type Content, type Choice, listChecked, type FormValues } from './forms/fields.ts'
import { linkTo, t, tHtml } from './i18n/admin.ts'
import type { Html, View } from './layouts/layout.ts'

type SearchOptions = { readonly placeholder: string; readonly label?: string; readonly lengthMax?: number }

/** Renders a notice above search results that were read while the search index was still being built. */
export function indexingNotice({ isIndexing }: { readonly isIndexing?: true | undefined }): Html | '' {
  if (isIndexing === undefined) return ''
  return notice(
    t('The search index is being built. Meanwhile, a search is slow, and may find more on its next page.'),
  )
}

/** Renders the input `q` of a list's filter form. */
export function searchInput(
  value: string | undefined,
  { placeholder, label = placeholder, lengthMax }: SearchOptions,
): Html {
  return inputTag({
    type: 'search',
    name: 'q',
    value: value ?? '',
    maxlength: lengthMax,
    placeholder,
    'aria-label': label,
  })
}

/** Renders the checkbox that selects a table row. */
export function rowCheckbox(id: string, label: string, isSelected = false): Html {
  return inputTag({
    type: 'checkbox',
    name: `pick.${id}`,
    value: 'on',
    'aria-label': t('Select {label}', { label }),
    checked: isSelected,
  })
}

/** Renders the "select all" checkbox. It is hidden until the script enables it. */
export function selectAllCheckbox(): Html {
  return html`<input type="checkbox" class="pick-all" aria-label="${t('Select all')}" hidden />`
}

/** Returns the ids of the rows selected in a submitted form. */
export function selectedIds(form: Readonly<Record<string, string>>): string[] {
  return listChecked(form, 'pick.')
}

type Filter = Partial<FormValues>

/** Renders a page's heading, with its actions beside it. */
export function pageHead(title: Content, actions: Content = ''): Html {
  return html`<header class="page-head">
    <h1>${title}</h1>
    ${actions}
  </header>`
}

/** Renders the action that leads to the form for a new record. */
export function addLink(href: string, label: string): Html {
  return html`<div class="toolbar needs-write">${buttonLink(href, label)}</div>`
}

/** Renders the links to `PATH/export` in each format. */
export function exportLinks(path: string, filter: Filter): Html {
  const link = (text: string, format: string, decimalMark?: string): Html =>
    textLink(`${path}/export${toQueryString({ ...filter, format, decimalMark })}`, text)
  const links = {
    csv: link('CSV', 'csv'),
    withCommas: link(t('CSV with decimal commas'), 'csv', 'comma'),
    jsonLines: link('JSON Lines', 'jsonl'),
  }
  return paragraph(tHtml('Export {csv}, {withCommas} or {jsonLines}', links))
}

type Tabs = readonly Choice<string | undefined>[]

/**
 * Renders a tab for each value of the query parameter `name`. Each tab's link preserves the other filter
 * parameters.
 */
export function filterTabs(label: string, path: string, filter: Filter, name: string, choices: Tabs): Html {
  const links = choices.map(([value, text]) => ({
    href: path + toQueryString({ ...filter, [name]: value }),
    text,
    isCurrent: value === filter[name],
  }))
  return tabs(label, links)
}

/**
 * Renders the form that filters a list. Its button posts to the admin's search, which redirects to `path`
 * unless the text is a secret. The form's own method stays GET, because scripts and styles treat a form that
 * posts as an edit.
 */
export function searchForm(path: string, label: string, controls: Content): Html {
  return html`<form class="filters" method="get" action="${path}" aria-label="${label}">
    ${controls}
    <button class="secondary" formmethod="post" formaction="/admin/search" name="list" value="${path}">
      ${t('verb|Search')}
    </button>
  </form>`
}

function addDays(text: string | undefined, days: number): string | undefined {
  if (text === undefined || readDay(text) !== text) return undefined
  return Temporal.PlainDate.from(text).add({ days }).toString()
}

/**
 * Renders the first and the last day of a list's filter form. `to` is the day after the last one, as in the
 * API. Read the form's query with `resolveLastDay`.
 */
export function dateRange({ from, to }: Filter): Html {
  const input = (name: string, value = ''): Html => inputTag({ type: 'date', min: '1000-01-01', name, value })
  return html`<label>${t('First day')} ${input('from', from)}</label>
    <label>${t('Last day')} ${input('last', addDays(to, -1))}</label>`
}

/** Replaces the `last` of a `dateRange` with `to`. A malformed day is kept, for the query's schema to refuse. */
export function resolveLastDay({ last, ...query }: FormValues): FormValues {
  return last === undefined ? query : { ...query, to: addDays(last, 1) ?? last }
}

/** Renders the text that stands in for an empty list. */
export function emptyState(text: Content = ''): Html {
  return html`<p class="empty-state">${text}</p>`
}

/** Renders a `table`, or the text `empty` if it has no rows. */
export function listTable(name: string, heads: Cells, rows: readonly Cells[], empty: Content): Html {
  return rows.length === 0 ? emptyState(empty) : table(name, heads, rows)
}

/**
 * Renders the buttons that move a row up or down. `position` counts from 1. Each button submits the absolute
 * target position, so submitting twice does not move the row twice.
 */
export function moveButtons(name: string, position: number, count: number, style: string): Html {
  const button = (to: number, arrow: string, label: string): Html =>
    html`<button
      class="${style}"
      name="position"
      value="${to}"
      aria-label="${label}"
      ${(to < 1 || to > count) && 'disabled'}
    >
      ${arrow}
    </button>`
  return html`${button(position - 1, '↑', t('Move {name} up', { name }))}
  ${button(position + 1, '↓', t('Move {name} down', { name }))}`
}

/** Links to the CSV export of a report, with either decimal mark. */
export function csvLinks(path: string, filter: Filter): Html {
  const link = (decimalMark?: string) => linkTo(`${path}/export${toQueryString({ ...filter, decimalMark })}`)
  const links = { csv: link(), comma: link('comma') }
  return paragraph(tHtml('Export <csv>CSV</csv> or <comma>CSV with decimal commas</comma>', links))
}

/** Renders the same two exports as a menu, for the actions beside a heading. */
export function csvMenu(path: string, filter: Filter): Html {
  const file = (label: string, decimalMark?: string): Html =>
    textLink(`${path}/export${toQueryString({ ...filter, decimalMark })}`, label)
  const files = [file('CSV'), file(t('CSV with decimal commas'), 'comma')]
  return html`<div class="toolbar head-actions">${actionMenu(t('Export'), files)}</div>`
}

/** Returns an admin page: a `pageHead` with the `actions`, followed by the `parts` that are not false. */
export function headedView(
  title: string,
  parts: readonly (Content | false | undefined)[],
  actions?: Content,
): View {
  return { title, body: html`${pageHead(title, actions)}${parts}` }
}

/** The place where a script says how many rows are selected. */
export const selectionCount = html`<span class="count" role="status"></span>`

/** Renders a button that opens a list of further actions, unless there are none. Only one is open. */
export function actionMenu(label: string, items: readonly (Html | '')[]): Html | '' {
  if (items.every((item) => item === '')) return ''
  return html`<details class="action-menu" name="action-menu">
    <summary role="button" class="secondary outline">${label}</summary>
    <div class="popup">${items}</div>
  </details>`
}
