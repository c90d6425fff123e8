import { fieldChangesMax, type FieldChange, type ProductFields, type Variant } from './product.ts'

/** Maximum length of a field value in the catalog history. Longer ones are truncated, as they are only displayed. */
const textLengthMax = 200

const textFields = ['title', 'description', 'vendor', 'category', 'status'] as const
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

/** Formats a variant's fields as strings, in diff order. */
function formatVariant(variant: Variant): { [name: string]: string } {
  const { amount, currency } = variant.price
  return { title: variant.title, options: JSON.stringify(variant.options), price: `${amount} ${currency}` }
}

function* variantChanges(before: ProductFields, after: ProductFields): Generator<FieldChange> {
  const old = new Map(before.variants.map((variant) => [variant.sku, variant]))
  const now = new Map(after.variants.map((variant) => [variant.sku, variant]))
  for (const [sku, variant] of old)
    if (!now.has(sku)) yield fieldChange(`variants.${sku}`, JSON.stringify(formatVariant(variant)), null)
  for (const [sku, variant] of now) {
    const earlier = old.get(sku)
    const texts = formatVariant(variant)
    if (earlier === undefined) {
      yield fieldChange(`variants.${sku}`, null, JSON.stringify(texts))
      continue
    }
    const earlierTexts = formatVariant(earlier)
    for (const [name, text] of Object.entries(texts)) {
      const was = earlierTexts[name] ?? ''
      if (was !== text) yield fieldChange(`variants.${sku}.${name}`, was, text)
    }
  }
  const orderBefore = [...old.keys()].filter((sku) => now.has(sku))
  const orderAfter = [...now.keys()].filter((sku) => old.has(sku))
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
