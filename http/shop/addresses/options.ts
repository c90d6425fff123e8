/**
 * Renders the `<option>` elements of long lists, such as countries. Callers cache the result, because
 * rendering these lists takes longer than the rest of the checkout page.
 */

import { html, raw } from 'hono/html'
import type { Html } from '#http/core/ui/layouts/layout.ts'

/** Pairs of a value and the markup of its `<option>`. */
export type RenderedOptions = readonly (readonly [value: string, markup: string])[]

/** Renders an `<option>` for each pair of value and label. */
export function renderOptions(pairs: readonly (readonly [string, string])[]): RenderedOptions {
  return pairs.map(([value, label]) => [
    value,
    (html`<option value="${value}">${label}</option>` as string).toString(),
  ])
}

/** Joins the options, and selects the one whose value is `chosen`. */
export function joinOptions(options: RenderedOptions, chosen: string | undefined): Html {
  return raw(
    options
      .map(([value, markup]) => (value === chosen ? markup.replace('>', ' selected>') : markup))
      .join(''),
  )
}
