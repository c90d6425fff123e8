/** Selects the variants that the product form shows. */

import type { Errors } from '#http/core/ui/forms/fields.ts'
import type { VariantId } from '#util/ids.ts'
import type { Draft, VariantDraft } from './draft.ts'

/**
 * The most variants on one page of the form. With about 28 inputs for each, they have fewer than 1,000.
 * This keeps the page small.
 */
export const pageLength = 30

/**
 * A variant with its index in `draft.variants`. The names of the variant's inputs end in that index, as in
 * `sku.3`.
 */
export type Row = readonly [index: number, variant: VariantDraft]

function splitWords(text: string): string[] {
  return text.toLowerCase().match(/[\p{L}\p{M}\p{N}]+/gu) ?? []
}

/**
 * Returns the variants in which every word of the filter occurs. Whole words are preferred, so that `S` finds
 * the size and not every SKU with that letter.
 */
export function findMatchingRows({ variants, filter }: Draft): Row[] {
  const rows = [...variants.entries()]
  const wanted = [...new Set(splitWords(filter))]
  if (wanted.length === 0) return rows
  const texts = variants.map(
    ({ values, name, sku, barcode }) =>
      ` ${splitWords([...values, name, sku, barcode].join(' ')).join(' ')} `,
  )
  const parts = wanted.map((word) => (texts.some((text) => text.includes(` ${word} `)) ? ` ${word} ` : word))
  return rows.filter(([index]) => parts.every((part) => texts[index]?.includes(part)))
}

/** One page of the variants that match the filter. */
export type VariantPage = {
  readonly rows: readonly Row[]
  readonly page: number
  readonly pagesCount: number
  readonly matchesCount: number
}

/** Returns the draft's current page, or the nearest one that exists. */
export function selectPage(draft: Draft): VariantPage {
  const matches = findMatchingRows(draft)
  const pagesCount = Math.max(1, Math.ceil(matches.length / pageLength))
  const page = Math.max(1, Math.min(Math.trunc(draft.page) || 1, pagesCount))
  const rows = matches.slice((page - 1) * pageLength, page * pageLength)
  return { rows, page, pagesCount, matchesCount: matches.length }
}

/** Returns the draft with its filter cleared, and turned to the page that shows the variant at `index`. */
export function showVariant(draft: Draft, index: number): Draft {
  return { ...draft, filter: '', page: Math.floor(index / pageLength) + 1 }
}

/**
 * Returns the draft turned to the page of the first variant with an error, unless its current page already
 * shows an error.
 */
export function showErrors(draft: Draft, errors: Errors): Draft {
  const indexes = Object.keys(errors)
    .filter((name) => /^(?!option|choice|values)\w+\.\d/.test(name))
    .map((name) => Number(name.split('.')[1]))
  const shown = new Set(selectPage(draft).rows.map(([index]) => index))
  const [first] = indexes
  return first === undefined || indexes.some((index) => shown.has(index)) ? draft : showVariant(draft, first)
}

/** Like `showErrors`, for the ids of the variants that have an error. */
export function showInvalid(draft: Draft, ids: readonly VariantId[]): Draft {
  const invalid = new Set<VariantId | null>(ids)
  const first = draft.variants.findIndex(({ id }) => invalid.has(id))
  const isShown = first === -1 || selectPage(draft).rows.some(([, { id }]) => invalid.has(id))
  return isShown ? draft : showVariant(draft, first)
}
