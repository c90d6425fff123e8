/** Fields of the forms that shoppers fill in: each has its label, and beside it what is wrong. */
import { html, raw } from 'hono/html'
import type { Html } from './layout.ts'

/** The typed values, by field name. */
export type Typed = { readonly [name: string]: string }
/** Error messages for the shopper, by field name. */
export type Errors = { readonly [name: string]: string }

/** The state that all fields of one form share. */
export type Filled = {
  readonly typed: Typed
  readonly errors?: Errors
  /** Behind the label of a field that may stay empty. */
  readonly optional: string
}

type Field = {
  readonly name: string
  readonly label: string
  readonly type?: 'text' | 'email' | 'tel' | 'password'
  /** The autofill token for browsers (HTML, section 4.10.18.7). */
  readonly autocomplete?: string
  readonly lengthMax: number
  readonly isOptional?: boolean
  readonly hint?: string
  readonly rows?: number
  /** In the place of an input. */
  readonly options?: Html
}

/** Browsers drop the first line break of a text area, so there is one more. */
function control(field: Field, value: string, attributes: Html): Html {
  const { type = 'text', rows, options } = field
  if (options !== undefined)
    return html`<select ${attributes}>
      ${options}
    </select>`
  if (rows !== undefined) return html`<textarea rows="${rows}" ${attributes}>${`\n${value}`}</textarea>`
  // A page never tells a password again.
  return html`<input type="${type}" value="${type === 'password' ? '' : value}" ${attributes} />`
}

export function field({ typed, errors = {}, optional }: Filled, asked: Field): Html {
  const { name, label, autocomplete = 'off', lengthMax, isOptional = false, hint } = asked
  const error = errors[name]
  const isFirst = Object.keys(errors)[0] === name
  const described = [...(error === undefined ? [] : [`${name}-error`]), ...(hint ? [`${name}-hint`] : [])]
  const attributes = html`id="${name}" name="${name}" autocomplete="${autocomplete}" maxlength="${lengthMax}"
  ${raw(isOptional ? '' : 'required')} ${raw(error === undefined ? '' : 'aria-invalid="true"')}
  ${raw(isFirst ? 'autofocus' : '')}
  ${described.length === 0 ? '' : html`aria-describedby="${described.join(' ')}"`}`
  return html`<div class="field field-${name}">
    <label for="${name}">${label}${isOptional ? html` <small>${optional}</small>` : ''}</label>
    ${control(asked, typed[name] ?? '', attributes)}
    ${error === undefined ? '' : html`<small id="${name}-error" class="wrong">${error}</small>`}
    ${hint ? html`<small id="${name}-hint">${hint}</small>` : ''}
  </div>`
}

export function hasErrors(errors: Errors): boolean {
  return Object.keys(errors).length > 0
}
