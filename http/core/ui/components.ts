import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { listParameters, toQueryString, type QueryValues } from './format.ts'
import { type Choice, selectOptions } from './forms/fields.ts'
import { t } from './i18n/admin.ts'
import type { Html, View } from './layouts/layout.ts'

type Content = Html | string | number
/** Content that may be a list, or missing. A missing value renders nothing. */
type Markup = Content | null | undefined | readonly Markup[]
/** The cells of a table row. */
export type Cells = readonly Content[]
type Values = Readonly<Record<string, string | undefined>>

/** Renders a paragraph. `style` holds CSS classes, such as `muted`. */
export function paragraph(text: Markup, style?: string): Html {
  return style ? html`<p class="${style}">${text}</p>` : html`<p>${text}</p>`
}

/** Renders text in small print. `style` holds CSS classes, such as `subline`. */
export function smallText(text: Markup, style?: string): Html {
  return style ? html`<small class="${style}">${text}</small>` : html`<small>${text}</small>`
}

/** Renders a paragraph in small print. */
export function finePrint(text: Markup): Html {
  return paragraph(smallText(text))
}

/** Renders a text, followed by a detail in small print, such as a product's title and its SKU. */
export function withDetail(text: Markup, detail: Markup): Html {
  return html`${text}<small>${detail}</small>`
}

/** Like `withDetail`, with a space before the small print, such as a heading and its period. */
export function withRemark(text: Markup, remark: Markup): Html {
  return html`${text} <small>${remark}</small>`
}

/** Renders text in bold. */
export function strongText(text: Markup): Html {
  return html`<strong>${text}</strong>`
}

/** Renders the amount that ends a list of amounts. */
export function totalLine(label: string, amount: string): Html {
  return html`<p class="total">${label} <strong>${amount}</strong></p>`
}

/** Renders the lines of a postal address. */
export function addressBlock(lines: readonly string[]): Html {
  return html`<address>${lines.map((line) => html`${line}<br />`)}</address>`
}

/** Renders a row of buttons and links. */
export function toolbar(...actions: Markup[]): Html {
  return html`<div class="toolbar">${actions}</div>`
}

/** Renders the buttons of a form or a list, which stay in view while the page scrolls. */
export function actionBar(...actions: Markup[]): Html {
  return html`<div class="actions">${actions}</div>`
}

/** Renders a message that is not an error. Screen readers announce it. */
export function notice(text: string): Html {
  return html`<p class="notice" role="status">${text}</p>`
}

/** Renders a message that looks like a `notice`, but that screen readers don't announce. */
export function quietNotice(text: Content): Html {
  return paragraph(text, 'notice')
}

/** Renders a message about something that needs attention. */
export function warningNotice(text: Content): Html {
  return paragraph(text, 'notice warning')
}

/** Renders a short label for a status. `style` is a further CSS class, such as `active`. */
export function badge(label: Content, style = ''): Html {
  return html`<span class="badge${style && ` ${style}`}">${label}</span>`
}

/** Renders a link. */
export function textLink(href: string, label: Content): Html {
  return html`<a href="${href}">${label}</a>`
}

/** Renders a link that opens in a new tab. */
export function newTabLink(href: string, label: Content): Html {
  return html`<a href="${href}" target="_blank">${label}</a>`
}

/** Renders a link that looks like a button. `style` holds CSS classes, such as `secondary outline`. */
export function buttonLink(href: string, label: Content, style = ''): Html {
  return html`<a role="button" ${style && html`class="${style}" `}href="${href}">${label}</a>`
}

/** Renders a link that looks like a minor button. */
export function outlineLink(href: string, label: Content): Html {
  return buttonLink(href, label, 'secondary outline')
}

/** Renders the submit button for the main action of a form. */
export function submitButton(label: Content): Html {
  return html`<button>${label}</button>`
}

/** Renders the admin's submit button for an action that destroys something. */
export function dangerButton(label: Content): Html {
  return html`<button class="danger">${label}</button>`
}

/** Renders a submit button for an action that is not the main action of its page. */
export function secondaryButton(label: Content): Html {
  return html`<button class="secondary">${label}</button>`
}

/** Renders a submit button that adds a field to its form. `style` holds CSS classes, such as `secondary`. */
export function valueButton(name: string, value: string | number, label: Content, style = ''): Html {
  return html`<button ${style && html`class="${style}" `}name="${name}" value="${value}">${label}</button>`
}

/** Renders the paragraph that explains a page or a section, below its heading. */
export function introText(text: Content): Html {
  return paragraph(text, 'intro')
}

/** Renders an error notice, or nothing for null. */
export function alert(message: Html | string | null): Html | '' {
  return message === null ? '' : html`<div class="notice" role="alert">${message}</div>`
}

/** Renders a hidden input for each non-empty value. */
export function hidden(values: QueryValues): Html[] {
  return listParameters(values).map(
    ([name, value]) => html`<input type="hidden" name="${name}" value="${value}" />`,
  )
}

/** Like `hidden`, and adds a new idempotency key named `key`, so that a form that is sent twice acts once. */
export function hiddenWithKey(values: QueryValues = {}): Html[] {
  return hidden({ key: randomUUID(), ...values })
}

/** Renders a select. Each option is a pair of value and label. */
export function select(name: string, label: string, options: readonly Choice[], chosen = ''): Html {
  return html`<select name="${name}" aria-label="${label}">
    ${selectOptions(options, chosen)}
  </select>`
}

/** Renders a row of a table's body. */
export function tableRow(cells: Cells): Html {
  return html`<tr>
    ${cells.map((cell) => html`<td>${cell}</td>`)}
  </tr>`
}

/** Renders a table with the CSS class `name`. It has no header row if `heads` is empty. */
export function table(name: string, heads: Cells, rows: readonly Cells[], foot: Html | '' = ''): Html {
  const head = html`<thead>
    <tr>
      ${heads.map((title) => (title === '' ? html`<td></td>` : html`<th scope="col">${title}</th>`))}
    </tr>
  </thead>`
  return html`<div class="overflow-auto">
    <table class="${name}">
      ${heads.length > 0 && head}
      <tbody>
        ${rows.map(tableRow)}
      </tbody>
      ${foot}
    </table>
  </div>`
}

/** Renders an unordered list with the CSS class `name`. */
export function itemList(items: readonly (Content | Cells)[], name = ''): Html {
  return html`<ul${name && html` class="${name}"`}>${items.map((item) => html`<li>${item}</li>`)}</ul>`
}

/** A term of a description list, and its description. */
export type Fact = readonly [name: Content, value: Content]

/** Renders the terms and descriptions of a `<dl>`. */
export function definitions(facts: readonly Fact[]): Html[] {
  return facts.map(
    ([name, value]) =>
      html`<dt>${name}</dt>
        <dd>${value}</dd>`,
  )
}

/**
 * Renders a `<dl>` with the CSS class `name` and one row per term. Entries that are false are skipped, and
 * nothing is rendered if no entry is left.
 */
export function factList(name: string, facts: readonly (Fact | false)[]): Html {
  const rows = definitions(facts.filter((fact) => fact !== false)).map((fact) => html`<div>${fact}</div>`)
  return rows.length === 0 ? html`` : html`<dl class="${name}">${rows}</dl>`
}

/** Renders names and values as a description list. */
export function descriptionList(values: Readonly<Record<string, Content>>): Html {
  return factList('facts', Object.entries(values))
}

/** Renders the link to the next page of a list, or nothing on the last page. */
export function nextPageLink(
  path: string,
  filter: Values,
  next: string | null,
  label = t('Next page'),
): Html | '' {
  if (next === null) return ''
  return html`<a role="button" class="next" href="${path}${toQueryString({ ...filter, cursor: next })}"
    >${label}</a
  >`
}

/** Returns a page whose `content` follows its heading. */
export function titledView(title: string, ...content: Markup[]): View {
  return {
    title,
    body: html`<h1>${title}</h1>
      ${content}`,
  }
}

/** Returns a page with a heading and one narrow column. */
export function narrowView(title: string, content: Html, classes = 'narrow'): View {
  const body = html`<article class="${classes}">
    <h1>${title}</h1>
    ${content}
  </article>`
  return { title, body }
}

/** Renders a paragraph of lesser importance. */
export function mutedText(text: Markup): Html {
  return html`<p class="muted">${text}</p>`
}

/** Renders a form that is posted to `action`. `style` holds CSS classes. */
export function postForm(action: string, content: Markup, style = ''): Html {
  return html`<form method="post" action="${action}" ${style && html` class="${style}"`}>${content}</form>`
}
