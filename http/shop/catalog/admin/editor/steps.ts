/**
 * The editing steps that the product form performs on the server without saving, such as adding a variant or
 * turning the page. The pressed button's value arrives in the form field `step`.
 */

import type { Errors, FormValues } from '#http/core/ui/forms/fields.ts'
import { checkPositions, readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { readTypedAmount, type AmountFormat } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { describePositionError } from '#http/shop/catalog/admin/attribute-inputs.ts'
import { parseTaxClassChoice } from '#http/shop/catalog/admin/tax-classes.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { truncate } from '#util/unicode.ts'
import { blankVariant, type Draft } from './draft.ts'
import {
  addMissingVariants,
  applyOptionEdits,
  clearOption,
  createVariant,
  moveOptionUp,
} from './option-edits.ts'
import { findMatchingRows, showVariant } from './paging.ts'
import { filterLengthMax, keepImage, readImageChoice } from './submission.ts'

/** A draft after the requested edits. */
export type StepResult = {
  readonly draft: Draft
  readonly errors: Errors
  /** What changed among the variants, for the merchant to review. */
  readonly summary: string
  /** True if the form must be shown again instead of being saved. */
  readonly needsReview: boolean
}

function applyOptionButton(draft: Draft, step: string): Draft {
  const [, verb, column, index] = /^(up|remove)\.(\d+)(?:\.(\d+))?$/.exec(step) ?? []
  if (verb === undefined) return draft
  const edit = verb === 'up' ? moveOptionUp : clearOption
  return edit(draft, Number(column), index === undefined ? undefined : Number(index))
}

/**
 * Applies the "Edit all variants" inputs (price, image and tax class) to the variants that match the filter.
 * Returns null if those inputs are empty.
 */
function editMatching(draft: Draft, form: FormValues, price: string): Draft | null {
  const hasImage = (form['all.image'] ?? keepImage) !== keepImage
  const taxClass = parseTaxClassChoice(form['all.taxClass'])
  if (price === '' && !hasImage && taxClass === null) return null
  const edit = {
    ...(price && { price }),
    ...(hasImage && { image: readImageChoice(form, 'all.image', '', draft) }),
    ...(taxClass !== null && { taxClass }),
  }
  const matching = new Set(findMatchingRows(draft).map(([index]) => index))
  const variants = draft.variants.map((one, index) => (matching.has(index) ? { ...one, ...edit } : one))
  return { ...draft, variants }
}

function applyVariantButton(draft: Draft, step: string): Draft {
  const { variants, options } = draft
  if (step.startsWith('page.')) return { ...draft, page: Number(step.slice('page.'.length)) }
  if (step === 'fill') return showVariant(addMissingVariants(draft), variants.length)
  if (step !== 'add' || variants.length >= variantsMax) return draft
  const values = options.map(() => null)
  const added = createVariant(variants.at(-1) ?? blankVariant, values)
  return showVariant({ ...draft, variants: [...variants, added] }, variants.length)
}

/**
 * Returns the errors of positions that can't be read. Each is shown above its list, because the readable
 * positions have already moved the rows.
 */
function findPositionErrors(form: FormValues): Errors {
  return omitUndefined({
    variants: Object.values(checkPositions(form, /^position\.\d+$/))[0],
    images: Object.values(checkPositions(form, /^picture\.\d+\.place$/))[0],
    attributes: describePositionError(form),
  })
}

/**
 * Returns whether the form has one unsaved variant, without a stock or a code. The variants that options make of it
 * are then all alike, so there is nothing to review. With a stock of 5, all but the first would be sold out.
 */
function isBare({ variants }: Draft): boolean {
  return (
    variants.length === 1 &&
    variants.every(({ id, stock, sku, barcode }) => id === null && stock + sku + barcode === '')
  )
}

function describeCounts(added: number, removed: number, changed: number): string {
  const sentences = [
    added !== 0 && t('{added, plural, one {# variant} other {# variants}} added.', { added }),
    removed !== 0 && t('{removed, plural, one {# variant} other {# variants}} removed.', { removed }),
    changed !== 0 && t('{changed, plural, one {# variant} other {# variants}} changed.', { changed }),
  ]
  return sentences.filter(Boolean).join(' ')
}

/**
 * Applies a submitted form's pending edits: option edits, "Edit all variants", the filter, and the pressed
 * button. If these add, remove or change any variant, the form is shown again for review instead of being
 * saved, even if staff pressed "Save". The first options of a new product need no review (`isBare`).
 */
export function applySteps(submitted: Draft, form: FormValues, currency: AmountFormat): StepResult {
  const { step = '' } = form
  const price = readTrimmed(form, 'all.price')
  const amount = price === '' ? 0 : readTypedAmount(price, currency)
  const failed = (errors: Errors) => ({ draft: submitted, errors, summary: '', needsReview: true })
  if (typeof amount === 'string') return failed({ 'all.price': amount })
  const misplaced = findPositionErrors(form)
  if (Object.keys(misplaced).length > 0) return failed(misplaced)
  const changed = editMatching(submitted, form, price)
  const edited = applyOptionEdits(applyOptionButton(changed ?? submitted, step), currency.locale)
  if ('errors' in edited) {
    // The pressed button may have moved an option or a value. Validate again without that move, because the
    // form is shown again as it was submitted, and each error must appear at its input's original position.
    const unmoved = applyOptionEdits(submitted, currency.locale)
    return failed('errors' in unmoved ? unmoved.errors : edited.errors)
  }
  const filter = truncate((form['filter'] ?? submitted.filter).trim(), filterLengthMax)
  const isFiltered = filter !== submitted.filter
  const draft = applyVariantButton(isFiltered ? { ...edited.draft, filter, page: 1 } : edited.draft, step)
  const added = draft.variants.length - (submitted.variants.length - edited.removedCount)
  // The price of a new product belongs to a variant that staff have not seen as one. The sizes S, M and L
  // therefore count as 3 added variants, and not as 2.
  const isFirstOption =
    added > 0 &&
    draft.options.length > 0 &&
    submitted.variants.every(({ id, values }) => id === null && !values.some(Boolean))
  const summary = describeCounts(
    isFirstOption ? draft.variants.length : added,
    edited.removedCount,
    changed === null ? 0 : findMatchingRows(submitted).length,
  )
  return {
    draft,
    errors: {},
    summary,
    needsReview: step !== '' || (summary !== '' && !isBare(submitted)) || isFiltered,
  }
}
