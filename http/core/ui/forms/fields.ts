/** The HTML controls of forms, with their labels, hints and errors. */

import { html, raw } from 'hono/html'
import { findUnsupportedMarkup } from '#http/core/ui/description/unsupported.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'

/** What a template can render: markup, text, or a list of them. */
export type Content = Html | string | readonly Content[]
/** The submitted values, by field name. */
export type FormValues = Readonly<Record<string, string>>
/** Error messages, by field name. */
export type Errors = Readonly<Record<string, string>>
/** The value and label of an option or a radio button, and a hint for the latter. */
export type Choice<Value = string, Label = string> = readonly [
  value: Value,
  label: Label,
  hint?: string | undefined,
]

/** The state that all fields of one form share. */
export type FormState = {
  readonly typed: FormValues
  readonly errors?: Errors
  /** The text after the label of an optional field. */
  readonly optional?: string
}

/** The state of a form that has no values yet, and doesn't mark its optional fields. */
export const blankForm: FormState = { typed: {} }

/** The definition of a form field. */
export type Field = {
  readonly name: string
  readonly label: string
  readonly type?:
    | 'text'
    | 'number'
    | 'email'
    | 'tel'
    | 'password'
    | 'date'
    | 'url'
    | 'color'
    | 'file'
    | 'search'
  /** The autofill token for browsers (HTML, section 4.10.18.7). */
  readonly autocomplete?: string
  readonly inputMode?: 'decimal' | 'numeric' | 'email'
  readonly lengthMax?: number
  readonly isOptional?: boolean
  /** The text after the label. By default, an optional field gets `FormState.optional` there. */
  readonly marker?: string
  readonly hint?: string
  readonly placeholder?: string
  /** Values that the browser offers while the user types. */
  readonly suggestions?: readonly string[]
  /** If set, the field is a textarea with this many rows. */
  readonly rows?: number
  /** Lets a script turn the textarea into an editor for HTML. */
  readonly isRich?: boolean
  /** If set, the field is a select with these choices. */
  readonly choices?: readonly Choice<string, Content>[]
  /** If set, the field is a select with these pre-rendered options. */
  readonly options?: Html
  /** The id of the error's element. The default is `NAME-error`. */
  readonly errorId?: string
  /** Further attributes of the control. */
  readonly attributes?: Html
}

/** The hint of a field with `isRich`. */
export const richTextHint = msg(
  'Use HTML or Markdown: a blank line starts a paragraph, - or 1. starts a list item, and **text** is bold.',
)

/** Returns the labels of the rich-text editor in editor.js, as JSON. */
function formatEditorLabels(): string {
  return JSON.stringify({
    toolbar: t('Formatting'),
    bold: t('Bold'),
    italic: t('Italic'),
    heading: t('Heading'),
    paragraph: t('Paragraph'),
    bullets: t('Bulleted list'),
    numbers: t('Numbered list: 1., 2., 3.'),
    link: t('Insert link'),
    linkPrompt: t('Enter a URL or an email address. Leave it empty to remove the link.'),
    image: t('Insert image'),
    altPrompt: t('Describe the image for shoppers who can’t see it.'),
    uploading: t('Images are still uploading. Save when they have finished.'),
    failed: t('Upload failed.'),
    clear: t('Clear formatting'),
    source: t('Edit as HTML'),
  })
}

function attribute(name: string, value: string | number | undefined): Html | '' {
  return value === undefined || value === '' ? '' : html` ${name}="${value}"`
}

/**
 * Renders an input without a label, as in a cell of a table. An attribute that is true has no value, and one
 * that is false or undefined is left out.
 */
export function inputTag(attributes: Readonly<Record<string, string | number | boolean | undefined>>): Html {
  const parts = Object.entries(attributes).map(([name, value = false]) =>
    typeof value === 'boolean' ? value && ` ${name}` : html` ${name}="${value}"`,
  )
  return html`<input${parts} />`
}

/** Renders the options of a select. */
export function selectOptions(choices: readonly Choice<string, Content>[], chosen: string): Html[] {
  return choices.map(
    ([value, text]) => html`<option value="${value}" ${value === chosen && 'selected'}>${text}</option>`,
  )
}

/** Renders the suggestions for inputs whose `list` is `id`. */
export function datalist(id: string, values: readonly string[]): Html {
  return html`<datalist id="${id}">
    ${values.map((value) => html`<option value="${value}"></option>`)}
  </datalist>`
}

/**
 * Renders a field's input, select or textarea. A textarea gets a leading newline, because browsers drop one.
 */
function control(spec: Field, value: string, attributes: Html): Html {
  const { type = 'text', rows, choices, options = choices && selectOptions(choices, value) } = spec
  if (options !== undefined)
    return html`<select ${attributes}>
      ${options}
    </select>`
  if (rows !== undefined) return html`<textarea rows="${rows}" ${attributes}>${`\n${value}`}</textarea>`
  // Convert an email address back to Unicode for display, because browsers submit an international domain in
  // Punycode.
  const text = type === 'email' ? formatEmail(value) : value
  // Never echo a password.
  return html`<input type="${type}" value="${type === 'password' ? '' : text}" ${attributes} />`
}

/** Renders a warning about the parts of a rich text that pages don't show, if it has any. */
function unsupportedNotice(markup: string): Html | '' {
  const names = findUnsupportedMarkup(markup).join(', ')
  if (names === '') return ''
  const text = t(
    'Shoppers won’t see these parts of the text: {names}. Embedded videos and pages become links.',
    { names },
  )
  return html`<p class="notice warning">${text}</p>`
}

/** Renders a field's error, if it has one. */
export function fieldError(id: string, error: string | undefined): Html | '' {
  return error === undefined ? '' : html`<small class="error" id="${id}">${error}</small>`
}

/** Renders the error of a table row or a list item, if it has one. */
export function rowError(error: string | undefined): Html | '' {
  return error ? html`<small class="error">${error}</small>` : ''
}

/** Renders a form field with its label, hint and error message. The first invalid field gets the focus. */
export function field({ typed, errors = {}, optional }: FormState, spec: Field): Html {
  const { name, label, autocomplete = 'off', isOptional = false, hint, suggestions } = spec
  const id = name.replaceAll('.', '-')
  const { marker = isOptional ? optional : '', errorId = `${id}-error` } = spec
  const error = errors[name]
  const more = [
    attribute('maxlength', spec.lengthMax),
    isOptional ? '' : ' required',
    error && raw(` aria-invalid="true"${Object.keys(errors)[0] === name ? ' autofocus' : ''}`),
    attribute('inputmode', spec.inputMode),
    attribute('placeholder', spec.placeholder),
    attribute('list', suggestions && `${id}-list`),
    // Don't enable the rich-text editor if the field has an error. The editor hides the textarea, and would
    // hide the error with it.
    attribute('class', spec.isRich && error === undefined ? 'rich' : ''),
    attribute('aria-describedby', `${error ? errorId : ''} ${hint ? `${id}-hint` : ''}`.trim()),
    attribute('data-labels', spec.isRich ? formatEditorLabels() : ''),
  ]
  const attributes = html`id="${id}" name="${name}" autocomplete="${autocomplete}"${more} ${spec.attributes}`
  const parts = [
    html`<label for="${id}">${label}${marker && html` <small>${marker}</small>`}</label>`,
    control(spec, typed[name] ?? '', attributes),
    fieldError(errorId, error),
    hint && html`<small id="${id}-hint">${hint}</small>`,
    suggestions && datalist(`${id}-list`, suggestions),
  ]
  const warning = spec.isRich ? unsupportedNotice(typed[name] ?? '') : ''
  return html`${warning}
    <div class="field field-${id}">${parts}</div>`
}

/** Renders a checkbox or a radio button that submits the value of `choice`. */
export function checkable(
  type: 'checkbox' | 'radio',
  name: string,
  choice: Choice<string, Content>,
  isChecked: boolean,
): Html {
  const [value, label, hint] = choice
  return html`<label class="check">
    <input type="${type}" name="${name}" ${isChecked && 'checked'} value="${value}" />
    <span>${label}${hint && html` <small class="subline">${hint}</small>`}</span>
  </label>`
}

/** Renders a checkbox that submits `true`. */
export function flagBox(name: string, label: string, isChecked = false): Html {
  return checkable('checkbox', name, ['true', label], isChecked)
}

/** Renders a checkbox with its error. */
export function checkbox({ typed, errors }: FormState, name: string, label: string, hint?: string): Html {
  const box = checkable('checkbox', name, ['on', label, hint], Boolean(typed[name]))
  return html`${box}${fieldError(`${name}-error`, errors?.[name])}`
}

/** Renders controls that belong together, with the error of `name`. */
export function fieldGroup({ errors }: FormState, name: string, legend: string, controls: Content): Html {
  const error = errors?.[name]
  return html`<fieldset ${attribute('aria-describedby', error && `${name}-error`)}>
    <legend>${legend}</legend>
    ${error && html`<p id="${name}-error" class="error">${error}</p>`} ${controls}
  </fieldset>`
}

/** Renders a group of radio buttons. */
export function radios(
  form: FormState,
  name: string,
  legend: string,
  choices: readonly Choice<string, Content>[],
): Html {
  const buttons = choices.map((choice) => checkable('radio', name, choice, choice[0] === form.typed[name]))
  return fieldGroup(form, name, legend, buttons)
}

/** Renders fields in two columns. */
export function pair(...fields: Content[]): Html {
  return html`<div class="pair">${fields}</div>`
}

/** Lays out a group of inputs in two columns. */
export function asPair(fields: Readonly<Record<string, Content>>): Html {
  return pair(Object.values(fields))
}

/** Renders a section of a form. */
export function section(title: Content, content: Content, intro = ''): Html {
  return html`<section class="box">
    <h2>${title}</h2>
    ${intro && html`<p class="intro">${intro}</p>`} ${content}
  </section>`
}

/** Renders a `section` to which a link can lead, with the `parts` that are not false. */
export function anchoredSection(id: string, title: Content, ...parts: (Content | false)[]): Html {
  return html`<section class="box" id="${id}">
    <h2>${title}</h2>
    ${parts}
  </section>`
}

/** Renders a `section` that has no heading. */
export function untitledSection(content: Content): Html {
  return html`<section class="box">${content}</section>`
}

/**
 * Renders a `section` that most people don't need. While it is closed, it shows only its title and `hint`. Open it
 * if it has an error, which nobody would see otherwise.
 */
export function foldedSection(title: string, hint: string, content: Content, isOpen: boolean): Html {
  return html`<details class="box folded" ${isOpen && 'open'}>
    <summary>
      <h2>${title}</h2>
      <small class="subline">${hint}</small>
    </summary>
    ${content}
  </details>`
}

/** Renders content that a click on `summary` reveals. */
export function disclosure(summary: string, content: Content, isOpen = false): Html {
  return html`<details ${isOpen && 'open'}>
    <summary>${summary}</summary>
    ${content}
  </details>`
}

/**
 * Returns the submitted field names that start with `prefix`, without that prefix. For example, the checked
 * boxes `pick.a` and `pick.b` give `['a', 'b']`.
 */
export function listChecked(typed: FormValues, prefix: string): string[] {
  return Object.keys(typed).flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : []))
}

/** Returns the form values that check a set of boxes. It is the inverse of `listChecked`. */
export function toChecked(values: readonly string[], prefix: string): FormValues {
  return Object.fromEntries(values.map((value) => [prefix + value, 'on']))
}

/** Returns whether any field has an error. */
export function hasErrors(errors: Errors): boolean {
  return Object.keys(errors).length > 0
}

/** Returns a choice for each value, with its `msg` label in the admin's language. */
export function toChoices<Value extends string>(labels: Readonly<Record<Value, string>>): Choice<Value>[] {
  return Object.entries<string>(labels).map(([value, label]) => [value as Value, t(label)])
}
