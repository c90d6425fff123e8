/**
 * Rebuilds the product form's state (the draft) from a submitted form. The form shows only one page of
 * variants, so the hidden input `state` carries the options and all variants. It stores each variant as its
 * id and its unsaved edits. The visible inputs are applied on top of that state.
 */

import { mapValues } from 'es-toolkit/object'
import { z } from 'zod'
import { check } from '#http/core/routes/input.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { moveToPositions, readText } from '#http/core/ui/forms/form-input.ts'
import { readAttributes } from '#http/shop/catalog/admin/attribute-inputs.ts'
import { readImages, type Image } from '#http/shop/images/admin/section.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { omitUndefined, text, variantIdSchema } from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'
import {
  blankVariant,
  optionsMax,
  toCombinationKey,
  toOptionDraft,
  variantInputs,
  type Draft,
  type OptionDraft,
  type ProductTexts,
  type VariantDraft,
  type VariantTexts,
} from './draft.ts'

/** The length limit of the text by which staff filter the variants. */
export const filterLengthMax = 100
/** The value of a variant's image dropdown that leaves the image unchanged. */
export const keepImage = 'keep'

const checkboxes = new Set<keyof VariantTexts>(['taxable', 'requiresShipping', 'remove'])

const textsShape = Object.fromEntries(variantInputs.map((name) => [name, text()])) as {
  [name in keyof VariantTexts]: ReturnType<typeof text>
}
const entrySchema = z
  .object({ ...textsShape, id: variantIdSchema, values: z.array(text().nullable()).max(optionsMax) })
  .partial()
const stateSchema = z.object({
  options: z.array(z.object({ name: text(), values: z.array(text()).max(2 * variantsMax) })).max(optionsMax),
  variants: z.array(entrySchema).max(variantsMax + 1),
  filter: text().max(filterLengthMax),
  page: z.int(),
})

/**
 * Serializes the draft's options, variants, filter and page for the form's hidden `state` input. Variants are
 * encoded as their differences from `stored`, the unedited draft.
 */
export function encodeState(draft: Draft, stored: Draft): string {
  const byId = new Map(stored.variants.map((variant) => [variant.id, variant]))
  const variants = draft.variants.map((variant) => {
    const base = byId.get(variant.id) ?? blankVariant
    const entry: z.infer<typeof entrySchema> = variant.id === null ? {} : { id: variant.id }
    for (const name of variantInputs) if (variant[name] !== base[name]) entry[name] = variant[name]
    if (toCombinationKey(variant.values) !== toCombinationKey(base.values)) entry.values = [...variant.values]
    return entry
  })
  const options = draft.options.map(({ name, values }) => ({
    name,
    values: values.map(({ value }) => value),
  }))
  return JSON.stringify({ options, variants, filter: draft.filter, page: draft.page })
}

function decodeState(state: string | undefined, stored: Draft): Draft {
  if (state === undefined) return stored
  const { options, variants, ...view } = check(stateSchema, tryParseJson(state), 'form: state')
  const byId = new Map(stored.variants.map((variant) => [variant.id, variant]))
  return {
    ...stored,
    ...view,
    options: options.map(({ name, values }) => toOptionDraft(name, values)),
    variants: variants.map((entry) => ({
      ...(byId.get(entry.id ?? null) ?? blankVariant),
      ...omitUndefined(entry),
    })),
  }
}

function readOptions(form: FormValues, rendered: readonly OptionDraft[]): OptionDraft[] {
  const options = Array.from({ length: optionsMax }, (_, column): OptionDraft => {
    const { name = '', values = [] } = rendered[column] ?? {}
    return {
      name: readText(form[`option.${column}`], name),
      values: values.map(({ value }, index) => ({
        value,
        text: readText(form[`choice.${column}.${index}`], value),
      })),
      added: readText(form[`values.${column}`], ''),
    }
  })
  const last = options.findLastIndex(({ name, added }) => name !== '' || added !== '')
  return options.slice(0, Math.max(rendered.length, last + 1))
}

/** Returns the URL that an image input selects. Its choices are the indexes of the form's images. */
export function readImageChoice(form: FormValues, name: string, rendered: string, { images }: Draft): string {
  const choice = form[name] ?? keepImage
  if (choice === keepImage) return rendered
  const src = readText(form[`picture.${choice}.src`] ?? '', rendered)
  return src === rendered || images.some((image) => image.src === src) ? src : ''
}

function readVariant(form: FormValues, index: number, rendered: VariantDraft, draft: Draft): VariantDraft {
  const values = draft.options.map((_, column) => {
    const before = rendered.values[column] ?? null
    const value = readText(form[`value.${index}.${column}`], before ?? '')
    return value === (before ?? '') ? before : value || null
  })
  const variant = { ...rendered, values }
  // Browsers omit unchecked boxes from a form, so a missing checkbox means "unchecked" only if this variant
  // was on the submitted page. Its `position` input is always sent in that case.
  const wasShown = form[`position.${index}`] !== undefined
  for (const name of variantInputs) {
    const typed = form[`${name}.${index}`]
    if (!checkboxes.has(name)) variant[name] = readText(typed, rendered[name])
    else if (wasShown) variant[name] = typed ?? ''
  }
  variant.image = readImageChoice(form, `image.${index}`, rendered.image, draft)
  return variant
}

/**
 * Returns the draft that a submitted form describes. An input that is absent or untouched retains its exact
 * stored text. `uploaded` are newly uploaded images to append.
 * @throws `invalid-request`
 */
export function readSubmission(form: FormValues, stored: Draft, uploaded: readonly Image[]): Draft {
  const rendered = decodeState(form['state'], stored)
  const { images, removed } = readImages(form, stored.images)

  const draft = {
    ...rendered,
    texts: mapValues(stored.texts, (before, name) => readText(form[name], before)) as ProductTexts,
    images: [...images, ...uploaded],
    attributes: 'attribute.0.name' in form ? readAttributes(form) : stored.attributes,
    options: readOptions(form, rendered.options),
  }
  const variants = draft.variants
    .map((variant, index) => readVariant(form, index, variant, draft))
    .map((variant) => (removed.has(variant.image) ? { ...variant, image: '' } : variant))
  return { ...draft, variants: moveToPositions(variants, (index) => form[`position.${index}`]) }
}
