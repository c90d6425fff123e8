import { fieldChange, limitChanges, fieldChangesMax, type FieldChange } from '#util/audit.ts'
import type { VariantId } from '#util/ids.ts'
import type { Metadata } from '#util/metadata.ts'
import { isMoney } from '#util/money.ts'
import { productRules, variantRules, type FieldRules, type FieldValues } from './fields.ts'
import type { ProductFields } from './product.ts'
import type { Measurement } from './unit-price.ts'
import { type Variant, describeVariant } from './variant.ts'

/** Formats a field's value for the change history. A list or an object is JSON, unless it has a shorter form. */
function formatValue(value: unknown, name = ''): string | null {
  if (value === null || value === undefined) return null
  if (isMoney(value)) return `${value.amount} ${value.currency}`
  if (name === 'unitPriceMeasurement') {
    const { quantityValue, quantityUnit, referenceValue, referenceUnit } = value as Measurement
    return `${quantityValue} ${quantityUnit}, priced per ${referenceValue} ${referenceUnit}`
  }
  if (name === 'scheduledSale') {
    const { price, startsAt, endsAt } = value as NonNullable<Variant['scheduledSale']>
    return `${formatValue(price)} from ${startsAt}${endsAt ? ` until ${endsAt}` : ''}`
  }
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/**
 * Yields a change for each key whose value differs, with a field name such as `metadata[erp_id]` or
 * `attributes[Material]`.
 */
function* keyChanges(field: string, before: Metadata = {}, after: Metadata = {}): Generator<FieldChange> {
  const old = new Map(Object.entries(before))
  const now = new Map(Object.entries(after))
  for (const key of new Set([...old.keys(), ...now.keys()]))
    if (old.get(key) !== now.get(key))
      yield fieldChange(`${field}[${key}]`, old.get(key) ?? null, now.get(key) ?? null)
}

/** Yields the changed fields of a product or a variant. The name of each change begins with `prefix`. */
function* fieldChanges(
  rules: FieldRules,
  prefix: string,
  before: FieldValues & Pick<Variant, 'metadata'>,
  after: typeof before,
): Generator<FieldChange> {
  for (const name of Object.keys(rules)) {
    // Skip the prior price and its date, because the state machine sets them and staff don't. Metadata and
    // attributes follow by key.
    if (['priorPrice', 'reducedAt', 'metadata', 'attributes'].includes(name)) continue
    if (before[name] === after[name]) continue
    const was = formatValue(before[name], name)
    const is = formatValue(after[name], name)
    if (was !== is) yield fieldChange(prefix + name, was, is)
  }
  yield* keyChanges(`${prefix}metadata`, before.metadata, after.metadata)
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
    if (sku !== null && bySku.get(sku)?.length === 1) return sku
    const description = describeVariant({ ...variant, sku: null })
    return sku === null ? description : `${sku} (${description})`
  }
}

function* variantChanges(before: ProductFields, after: ProductFields): Generator<FieldChange> {
  const old = new Map(before.variants.map((variant) => [variant.id, variant]))
  const now = new Map(after.variants.map((variant) => [variant.id, variant]))
  const getName = nameVariants(new Map([...old, ...now]))
  for (const [id, variant] of old)
    if (!now.has(id)) yield fieldChange(`variants.${getName(id)}`, formatVariant(variant), null)
  for (const [id, variant] of now) {
    const earlier = old.get(id)
    if (earlier === undefined) yield fieldChange(`variants.${getName(id)}`, null, formatVariant(variant))
    else yield* fieldChanges(variantRules, `variants.${getName(id)}.`, earlier, variant)
  }
  const orderBefore = [...old.keys()].filter((id) => now.has(id))
  const orderAfter = [...now.keys()].filter((id) => old.has(id))
  const formatOrder = (ids: readonly VariantId[]): string => JSON.stringify(ids.map(getName))
  if (JSON.stringify(orderBefore) !== JSON.stringify(orderAfter))
    yield fieldChange('variants', formatOrder(orderBefore), formatOrder(orderAfter))
}

function* attributeChanges(
  ...products: [before: ProductFields, after: ProductFields]
): Generator<FieldChange> {
  const [old, now] = products.map(
    ({ attributes }) => new Map(attributes.map(({ name, values }) => [name, JSON.stringify(values)])),
  )
  yield* keyChanges('attributes', Object.fromEntries(old!), Object.fromEntries(now!))
  const orderBefore = JSON.stringify([...old!.keys()].filter((name) => now!.has(name)))
  const orderAfter = JSON.stringify([...now!.keys()].filter((name) => old!.has(name)))
  if (orderBefore !== orderAfter) yield fieldChange('attributes', orderBefore, orderAfter)
}

/** Yields all changed fields of two canonical products. */
export function* compareProducts(before: ProductFields, after: ProductFields): Generator<FieldChange> {
  yield* fieldChanges(productRules, '', before, after)
  yield* attributeChanges(before, after)
  yield* variantChanges(before, after)
}

/** Lists the changed fields of two canonical products, up to `fieldChangesMax`. */
export function diffProducts(before: ProductFields, after: ProductFields): FieldChange[] {
  return limitChanges([...compareProducts(before, after).take(fieldChangesMax + 1)])
}
