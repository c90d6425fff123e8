import { fieldChange, limitChanges, fieldChangesMax, type FieldChange } from '#util/audit.ts'
import type { VariantId } from '#util/ids.ts'
import { indexBy } from '#util/lists.ts'
import type { Metadata } from '#util/metadata.ts'
import type { Money } from '#util/money.ts'
import type { ProductFields } from './product.ts'
import type { Measurement } from './unit-price.ts'
import { variantAttributes, type Variant, describeVariant } from './variant.ts'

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

function formatValue(value: Money | Measurement | string | number | boolean | null): string | null {
  if (value === null) return null
  if (typeof value !== 'object') return String(value)
  if ('amount' in value) return `${value.amount} ${value.currency}`
  return (
    `${value.quantityValue} ${value.quantityUnit}, ` +
    `priced per ${value.referenceValue} ${value.referenceUnit}`
  )
}

/**
 * Yields a change for each metadata key whose value differs, with a field name such as `metadata[erp_id]`.
 * Keys can't contain brackets, so the name is unambiguous.
 */
function* metadataChanges(
  prefix: string,
  before: Metadata = {},
  after: Metadata = {},
): Generator<FieldChange> {
  const old = new Map(Object.entries(before))
  const now = new Map(Object.entries(after))
  for (const key of new Set([...old.keys(), ...now.keys()]))
    if (old.get(key) !== now.get(key))
      yield fieldChange(`${prefix}metadata[${key}]`, old.get(key) ?? null, now.get(key) ?? null)
}

/** Formats a variant's fields as strings, in diff order. */
function formatFields(variant: Variant): Map<string, string | null> {
  const names = ['price', 'sku', ...variantAttributes] as const
  const { scheduledSale: sale } = variant
  const until = sale?.endsAt ? ` until ${sale.endsAt}` : ''
  return new Map([
    ['title', variant.title],
    ['options', JSON.stringify(variant.options)],
    ...names.map((name) => [name, formatValue(variant[name])] as const),
    ['scheduledSale', sale ? `${formatValue(sale.price)} from ${sale.startsAt}${until}` : null],
  ])
}

/**
 * Formats a variant that was added or deleted, for the change history. It shows only the title, options and
 * price, because the value's length is limited.
 */
function formatVariant({ title, options, price }: Variant): string {
  return JSON.stringify({ title, options: JSON.stringify(options), price: formatValue(price) })
}

/**
 * Returns a function that gives each variant's name for a field path such as `variants.NAME.price`. The name
 * is the SKU. If the SKU is missing or not unique, the variant's options, title or id are used instead or in
 * addition.
 */
function nameVariants(variants: ReadonlyMap<VariantId, Variant>): (id: VariantId) => string {
  const bySku = Map.groupBy(variants.values(), ({ sku }) => sku)
  return (id) => {
    const variant = variants.get(id) as Variant
    const { sku } = variant
    const description = describeVariant({ ...variant, sku: null })
    if (sku === null) return description
    return bySku.get(sku)?.length === 1 ? sku : `${sku} (${description})`
  }
}

function* variantChanges(before: ProductFields, after: ProductFields): Generator<FieldChange> {
  const old = indexBy(before.variants, 'id')
  const now = indexBy(after.variants, 'id')
  const getName = nameVariants(new Map([...old, ...now]))
  for (const [id, variant] of old)
    if (!now.has(id)) yield fieldChange(`variants.${getName(id)}`, formatVariant(variant), null)
  for (const [id, variant] of now) {
    const earlier = old.get(id)
    if (earlier === undefined) {
      yield fieldChange(`variants.${getName(id)}`, null, formatVariant(variant))
      continue
    }
    if (JSON.stringify(earlier) === JSON.stringify(variant)) continue
    const earlierTexts = formatFields(earlier)
    for (const [name, text] of formatFields(variant)) {
      const was = earlierTexts.get(name) ?? null
      if (was !== text) yield fieldChange(`variants.${getName(id)}.${name}`, was, text)
    }
    yield* metadataChanges(`variants.${getName(id)}.`, earlier.metadata, variant.metadata)
  }
  const orderBefore = [...old.keys()].filter((id) => now.has(id))
  const orderAfter = [...now.keys()].filter((id) => old.has(id))
  const formatOrder = (ids: readonly VariantId[]): string => JSON.stringify(ids.map(getName))
  if (orderBefore.join('\0') !== orderAfter.join('\0'))
    yield fieldChange('variants', formatOrder(orderBefore), formatOrder(orderAfter))
}

/** Yields all changed fields of two canonical products. */
export function* compareProducts(before: ProductFields, after: ProductFields): Generator<FieldChange> {
  for (const field of textFields)
    if (before[field] !== after[field]) yield fieldChange(field, before[field], after[field])
  for (const field of listFields) {
    const was = JSON.stringify(before[field])
    const is = JSON.stringify(after[field])
    if (was !== is) yield fieldChange(field, was, is)
  }
  yield* metadataChanges('', before.metadata, after.metadata)
  yield* variantChanges(before, after)
}

/** Lists the changed fields of two canonical products, up to `fieldChangesMax`. */
export function diffProducts(before: ProductFields, after: ProductFields): FieldChange[] {
  return limitChanges([...compareProducts(before, after).take(fieldChangesMax + 1)])
}
