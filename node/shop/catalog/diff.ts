import type { Money } from '../../util/money.ts'
import { fieldChangesMax, type FieldChange, type ProductFields } from './product.ts'
import { isIdSku, variantAttributes, variantDefaults, type Variant } from './variant.ts'

/** Maximum length of a field value in the catalog history. Longer ones are truncated, as they are only displayed. */
const textLengthMax = 200

const textFields = [
  'title',
  'description',
  'vendor',
  'category',
  'status',
  'seoTitle',
  'seoDescription',
] as const
const listFields = ['tags', 'images', 'options'] as const

function truncate(text: string): string {
  return text.length <= textLengthMax ? text : `${text.slice(0, textLengthMax - 1).toWellFormed()}…`
}

function fieldChange(field: string, before: string | null, after: string | null): FieldChange {
  return {
    field: truncate(field),
    before: before === null ? null : truncate(before),
    after: after === null ? null : truncate(after),
  }
}

function formatValue(value: Money | string | number | boolean | null): string | null {
  if (value === null) return null
  return typeof value === 'object' ? `${value.amount} ${value.currency}` : String(value)
}

/** Formats a variant's fields as strings, in diff order. */
function formatFields(variant: Variant): Map<string, string | null> {
  const names = ['price', 'sku', ...variantAttributes] as const
  return new Map([
    ['title', variant.title],
    ['options', JSON.stringify(variant.options)],
    ...names.map((name) => [name, formatValue(variant[name])] as const),
  ])
}

/** Formats a whole variant, without the fields that its stored form omits. */
function formatVariant(variant: Variant): string {
  const fields = formatFields(variant)
  if (isIdSku(variant)) fields.delete('sku')
  for (const name of variantAttributes) if (variant[name] === variantDefaults[name]) fields.delete(name)
  return JSON.stringify(Object.fromEntries(fields))
}

function* variantChanges(before: ProductFields, after: ProductFields): Generator<FieldChange> {
  const old = new Map(before.variants.map((variant) => [variant.id, variant]))
  const now = new Map(after.variants.map((variant) => [variant.id, variant]))
  for (const [id, variant] of old)
    if (!now.has(id)) yield fieldChange(`variants.${id}`, formatVariant(variant), null)
  for (const [id, variant] of now) {
    const earlier = old.get(id)
    if (earlier === undefined) {
      yield fieldChange(`variants.${id}`, null, formatVariant(variant))
      continue
    }
    const earlierTexts = formatFields(earlier)
    for (const [name, text] of formatFields(variant)) {
      const was = earlierTexts.get(name) ?? null
      if (was !== text) yield fieldChange(`variants.${id}.${name}`, was, text)
    }
  }
  const orderBefore = [...old.keys()].filter((id) => now.has(id))
  const orderAfter = [...now.keys()].filter((id) => old.has(id))
  if (orderBefore.join('\0') !== orderAfter.join('\0'))
    yield fieldChange('variants', JSON.stringify(orderBefore), JSON.stringify(orderAfter))
}

function* changes(before: ProductFields, after: ProductFields): Generator<FieldChange> {
  for (const field of textFields)
    if (before[field] !== after[field]) yield fieldChange(field, before[field], after[field])
  for (const field of listFields) {
    const [was, is] = [JSON.stringify(before[field]), JSON.stringify(after[field])]
    if (was !== is) yield fieldChange(field, was, is)
  }
  yield* variantChanges(before, after)
}

/** Lists the changed fields of two canonical products, up to `fieldChangesMax`. A final field `…` marks truncation. */
export function diffProducts(before: ProductFields, after: ProductFields): FieldChange[] {
  const found = [...changes(before, after).take(fieldChangesMax + 1)]
  if (found.length <= fieldChangesMax) return found
  return [...found.slice(0, fieldChangesMax - 1), { field: '…', before: null, after: null }]
}
