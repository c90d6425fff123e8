/** The labeled inputs of the product form, with their errors and hints. */

import { html, raw } from 'hono/html'
import type { Errors } from '../../../../core/ui/forms/fields.ts'
import type { Html } from '../../../../core/ui/layouts/layout.ts'

/** An input of the form. `more` holds further attributes, and must not contain user input. */
export type Input = {
  readonly name: string
  readonly label: string
  readonly value: string
  readonly more?: string
  readonly hint?: string
}

/** Renders a control between its label and its error and hint, which ARIA attributes link it to. */
function field(errors: Errors, input: Input, control: (attributes: Html) => Html): Html {
  const { name, label, more = '', hint = '' } = input
  const error = errors[name]
  const id = name.replaceAll('.', '-')
  const notes = [error === undefined ? [] : `error-${id}`, hint === '' ? [] : `hint-${id}`].flat().join(' ')
  const invalid = error === undefined ? '' : ' aria-invalid="true"'
  const described = notes === '' ? '' : ` aria-describedby="${notes}"`
  const attributes = raw(`id="${id}" name="${name}" ${more}${invalid}${described}`)
  const hintHtml = hint === '' ? '' : html`<small id="hint-${id}">${hint}</small>`
  const parts = [control(attributes), errorHtml(errors, name), hintHtml]
  return html`<div class="field"><label for="${id}">${label}</label>${parts}</div>`
}

/** Renders the error of an input, if it has one. */
export function errorHtml(errors: Errors, name: string): Html | '' {
  const error = errors[name]
  const id = `error-${name.replaceAll('.', '-')}`
  return error === undefined ? '' : html`<small class="error" id="${id}">${error}</small>`
}

/** Renders a single-line input. */
export function textField(errors: Errors, input: Input): Html {
  return field(errors, input, (attributes) => html`<input ${attributes} value="${input.value}" />`)
}

/** Renders a textarea. Its value gets a leading newline, because HTML parsers drop the first one. */
export function areaField(errors: Errors, input: Input): Html {
  return field(errors, input, (attributes) => html`<textarea ${attributes}>${`\n${input.value}`}</textarea>`)
}

/** Renders a select. Each choice is a pair of value and label. */
export function selectField(
  errors: Errors,
  input: Input,
  choices: readonly (readonly [string, string])[],
): Html {
  const options = choices.map(([value, text]) => {
    const selected = value === input.value ? raw(' selected') : ''
    return html`<option value="${value}" ${selected}>${text}</option>`
  })
  return field(
    errors,
    input,
    (attributes) =>
      html`<select ${attributes}>
        ${options}
      </select>`,
  )
}

/** Renders a button that submits the form for a step of `applySteps`. `target` is the URL, with the section to return to. */
export function stepButton(target: string, step: string, text: string, label?: string): Html {
  const name = label === undefined ? '' : html`aria-label="${label}" title="${label}"`
  const attributes = html`name="step" value="${step}" formaction="${target}" ${name}`
  return html`<button class="secondary outline" formnovalidate ${attributes}>${text}</button>`
}
