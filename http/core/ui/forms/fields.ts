import { html, raw } from 'hono/html'
import type { Html } from '../layouts/layout.ts'

/** The submitted values, by field name. */
export type FormValues = { readonly [name: string]: string }
/** Error messages for the shopper, by field name. */
export type Errors = { readonly [name: string]: string }

/** The state that all fields of one form share. */
export type FormState = {
  readonly typed: FormValues
  readonly errors?: Errors
  /** The text after the label of an optional field. */
  readonly optional: string
}

/** The definition of a form field. */
export type Field = {
  readonly name: string
  readonly label: string
  readonly type?: 'text' | 'email' | 'tel' | 'password' | 'date'
  /** The autofill token for browsers (HTML, section 4.10.18.7). */
  readonly autocomplete?: string
  readonly inputMode?: 'decimal' | 'numeric'
  readonly lengthMax: number
  readonly isOptional?: boolean
  readonly hint?: string
  readonly rows?: number
  /** Renders a select with these options instead of an input. */
  readonly options?: Html
  /** Further attributes of the control. */
  readonly attributes?: Html
}

/** Renders a field's input, select or textarea. A textarea gets a leading newline, because browsers drop one. */
function control(field: Field, value: string, attributes: Html): Html {
  const { type = 'text', rows, options } = field
  if (options !== undefined)
    return html`<select ${attributes}>
      ${options}
    </select>`
  if (rows !== undefined) return html`<textarea rows="${rows}" ${attributes}>${`\n${value}`}</textarea>`
  // Never echo a password.
  return html`<input type="${type}" value="${type === 'password' ? '' : value}" ${attributes} />`
}

/** Renders a form field with its label, hint and error message. */
export function field({ typed, errors = {}, optional }: FormState, spec: Field): Html {
  const { name, label, autocomplete = 'off', lengthMax, isOptional = false, hint } = spec
  const error = errors[name]
  const isFirst = Object.keys(errors)[0] === name
  const described = [...(error === undefined ? [] : [`${name}-error`]), ...(hint ? [`${name}-hint`] : [])]
  const attributes = html`id="${name}" name="${name}" autocomplete="${autocomplete}" maxlength="${lengthMax}"
  ${raw(isOptional ? '' : 'required')} ${raw(error === undefined ? '' : 'aria-invalid="true"')}
  ${raw(isFirst ? 'autofocus' : '')}${spec.inputMode === undefined ? '' : html` inputmode="${spec.inputMode}"`}
  ${spec.attributes} ${described.length === 0 ? '' : html`aria-describedby="${described.join(' ')}"`}`
  return html`<div class="field field-${name}">
    <label for="${name}">${label}${isOptional ? html` <small>${optional}</small>` : ''}</label>
    ${control(spec, typed[name] ?? '', attributes)}
    ${error === undefined ? '' : html`<small id="${name}-error" class="error">${error}</small>`}
    ${hint ? html`<small id="${name}-hint">${hint}</small>` : ''}
  </div>`
}

/** Returns whether any field has an error. */
export function hasErrors(errors: Errors): boolean {
  return Object.keys(errors).length > 0
}
