/** The labeled inputs of the product form, with their errors and hints. */

import { html } from 'hono/html'
import { type Errors, type Field, field } from '../../../../core/ui/forms/fields.ts'
import type { Html } from '../../../../core/ui/layouts/layout.ts'

/** Renders a field of the draft. The browser requires none by default, because the server validates the whole draft. */
export function draftField(
  errors: Errors,
  name: string,
  label: string,
  value: string,
  more: Partial<Field> = {},
): Html {
  const spec = { name, label, isOptional: true, errorId: `error-${name.replaceAll('.', '-')}`, ...more }
  return field({ typed: { [name]: value }, errors, optional: '' }, spec)
}

/** Renders a button that submits the form for a step of `applySteps`. `target` is the URL, with the section to return to. */
export function stepButton(target: string, step: string, text: string, label?: string): Html {
  const name = label === undefined ? '' : html`aria-label="${label}" title="${label}"`
  const attributes = html`name="step" value="${step}" formaction="${target}" ${name}`
  return html`<button class="secondary outline" formnovalidate ${attributes}>${text}</button>`
}
