/** The labeled inputs of the product form, with their errors and hints. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { type Errors, type Field, disclosure, field, type FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Draft } from './draft.ts'
import type { Source } from './editing.ts'
import type { VariantPage } from './paging.ts'

/** The content of a product form. */
export type FormContent = {
  readonly source: Source
  /** The form's state. It defaults to the unedited `source.stored`. */
  readonly draft?: Draft
  readonly errors?: Errors
  /** A summary of how the last button press, such as "Update variants", changed the variants. */
  readonly summary?: string
  /** The submitted inputs, if the last button press failed. They are shown again for correction. */
  readonly unapplied?: FormValues
  /**
   * False for read-only staff. They can't submit the form, so they page through the variants with links
   * instead of buttons.
   */
  readonly canWrite?: boolean
  /** True for staff who may not see costs. */
  readonly hidesCosts?: boolean
}

/** What each section of the form is rendered from. `action` is the URL that the form is sent to. */
export type Section = Required<FormContent> & VariantPage & { shop: AppContext; action: string }

/**
 * Renders a labeled input of the product form, with its error. By default the input is not marked as
 * required, because the server validates the whole form.
 */
export function draftField(
  errors: Errors,
  name: string,
  label: string,
  value: string,
  more: Partial<Field> = {},
): Html {
  const spec = { name, label, isOptional: true, errorId: `error-${name.replaceAll('.', '-')}`, ...more }
  return field({ typed: { [name]: value }, errors }, spec)
}

/**
 * Renders a button that submits the form to perform an editing `step` without saving, such as moving an
 * option (see `applySteps`). `target` is the form's URL, with the fragment of the section to scroll to.
 */
export function stepButton(target: string, step: string, text: string, label?: string): Html {
  const name = label && html`aria-label="${label}" title="${label}"`
  return html`<button
    class="secondary outline"
    formnovalidate
    name="step"
    value="${step}"
    formaction="${target}"
    ${name}
  >
    ${text}
  </button>`
}

/** Renders the input of metadata, closed unless it has an error. */
export function metadataField(errors: Errors, name: string, value: string): Html {
  const hint = t('One per line, such as “erp_id: 4711”. Customers don’t see them.')
  const input = draftField(errors, name, t('Keys and values'), value, { rows: 3, hint })
  return disclosure(t('Metadata'), input, name in errors)
}

/** Renders a row of `stepButton`s. */
export function stepButtons(...buttons: (Html | false)[]): Html {
  return html`<div class="buttons toolbar">${buttons}</div>`
}
