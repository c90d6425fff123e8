/** The labeled inputs of the product form, with their errors and hints. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { type Errors, type Field, field, type FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { StockInputs } from '#http/shop/catalog/slots.ts'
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
  /** The stock of the stored variants on this page. */
  readonly stock?: StockInputs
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
 * option (see `applySteps`). `target` is the form's URL, with the fragment of the section to scroll to. With an
 * `icon`, `text` is the button's tooltip.
 */
export function stepButton(target: string, step: string, text: string, icon?: string): Html {
  const look = icon
    ? html`class="icon-button ${icon}" aria-label="${text}" title="${text}"`
    : html`class="secondary outline"`
  return html`<button ${look} formnovalidate name="step" value="${step}" formaction="${target}">
    ${!icon && text}
  </button>`
}

/** Renders the input of metadata. */
export function metadataField(errors: Errors, name: string, label: string, value: string): Html {
  const hint = t('One per line, such as “erp_id: 4711”. Customers don’t see them.')
  return draftField(errors, name, label, value, { rows: 3, hint })
}

/** Renders a row of `stepButton`s. */
export function stepButtons(...buttons: (Html | false)[]): Html {
  return html`<div class="buttons toolbar">${buttons}</div>`
}
