/** Computes a product's fields after a change. */

import type { VariantId } from '#util/ids.ts'
import { nested, withValues, type MessageValue } from '#util/message.ts'
import { mergeMetadata } from '#util/metadata.ts'
import { selectFields } from './fields.ts'
import { productDefaults, productFieldsSchema, type ProductChange, type ProductFields } from './product.ts'
import { invalid, type Rejection } from './validation.ts'
import { matchVariants } from './variant-matching.ts'
import {
  findVariantName,
  variantDefaults,
  variantPatchSchema,
  type Variant,
  type VariantPatch,
  variantTitle,
  deliveryNames,
} from './variant.ts'

type Options = ProductFields['options']
type Upsert = Exclude<ProductChange, { op: 'delete' }>

/**
 * A product's variants after a change. `named` are those that the change lists, and `others` are the
 * product's earlier variants that the change does not list.
 */
type MergedVariants = {
  readonly variants: Variant[]
  readonly named: readonly Variant[]
  readonly others: readonly Variant[]
}

/**
 * The result of applying a change to a product: its new `fields`, the variants that the change lists
 * (`named`, in the order of the change), and the number of earlier variants that the change does not list.
 */
export type Merged = {
  readonly fields: ProductFields
  readonly named: readonly Variant[]
  readonly othersCount: number
}

/** Returns whether a change keeps the variants that it does not name. */
export function keepsOtherVariants(change: ProductChange): boolean {
  return change.op === 'merge' && change.keepsOtherVariants === true
}

/**
 * Returns `existing`, followed by the other option names and values of the variants, in order of first use.
 */
export function deriveOptions(variants: readonly VariantPatch[], existing: Readonly<Options> = []): Options {
  const values = new Map(existing.map((option) => [option.name, new Set(option.values)]))
  for (const { options = {} } of variants)
    for (const [name, value] of Object.entries(options))
      values.getOrInsertComputed(name, () => new Set()).add(value)
  return [...values].map(([name, known]) => ({ name, values: [...known] }))
}

/** Returns the options that `variants` use, with names and values in the order of `options`. */
function selectUsedOptions(options: Options, variants: readonly Variant[]): Options {
  const used = new Map(deriveOptions(variants).map(({ name, values }) => [name, new Set(values)]))
  return deriveOptions(variants, options)
    .map(({ name, values }) => ({ name, values: values.filter((value) => used.get(name)?.has(value)) }))
    .filter(({ values }) => values.length > 0)
}

function joinOptionNames({ options = {} }: VariantPatch): string {
  return Object.keys(options).sort().join(', ')
}

function describeOptions(names: string): MessageValue {
  return names === '' ? nested('no options') : withValues('the options {names}', { names })
}

/**
 * Rejects a variant patch whose option names differ from those of `other`, a variant that the product keeps.
 * Shoppers could not choose between a variant that has only a size and one that has only a color, for
 * example.
 */
function checkFits(patch: VariantPatch, match: Variant | undefined, other: Variant): Rejection | null {
  if (patch.options === undefined && match !== undefined) return null
  const name = findVariantName(patch) ?? nested('without a name')
  if (patch.options === undefined && Object.keys(other.options).length > 0)
    return invalid(
      withValues("variant {name} does not identify one of the product's variants; give its option values", {
        name,
      }),
    )
  const wanted = joinOptionNames(patch)
  const existing = joinOptionNames(other)
  if (wanted === existing) return null
  return invalid(
    withValues(
      "variant {name} has {wanted}, but the product's other variants have {existing}; delete them to change the options",
      { name, wanted: describeOptions(wanted), existing: describeOptions(existing) },
    ),
  )
}

const newVariant = { sku: null, options: {}, ...variantDefaults }
const productNames = Object.keys(productFieldsSchema.shape)
const variantNames = Object.keys(variantPatchSchema.shape)

/**
 * Gives each new variant whose patch names no shipping class the class that the product's other variants share.
 * Otherwise a program that does not know of classes would add a paddle that ships like a sock.
 */
function inheritShippingClass(
  named: Variant[],
  heirs: ReadonlySet<Variant>,
  kept: readonly Variant[],
  before: readonly Variant[],
): Variant[] {
  if (heirs.size === 0 || before.length === 0) return named
  const staying = [...named.filter((variant) => !heirs.has(variant)), ...kept]
  const [shippingClass, ...more] = new Set(
    (staying.length > 0 ? staying : before).map((one) => one.shippingClass),
  )
  if (shippingClass === undefined || more.length > 0) return named
  return named.map((variant) => (heirs.has(variant) ? { ...variant, shippingClass } : variant))
}

function mergeVariants(
  change: Upsert,
  before: readonly Variant[],
  createId: () => VariantId,
): MergedVariants | Rejection {
  const patches = change.fields.variants ?? before
  const matches = matchVariants(patches, before)
  const others = [...new Set(before).difference(new Set(matches))]
  const kept = keepsOtherVariants(change) ? others[0] : undefined
  const listed: Variant[] = []
  for (const [index, patch] of patches.entries()) {
    const match = matches[index]
    const misfit = kept === undefined ? null : checkFits(patch, match, kept)
    if (misfit !== null) return misfit
    const base = change.op === 'merge' ? match : undefined
    const price = patch.price ?? base?.price
    if (price === undefined)
      return invalid(
        withValues('variant {name} is new and has no price', {
          name: findVariantName(patch) ?? nested('without a name'),
        }),
      )
    const id = patch.id ?? match?.id ?? createId()
    const title = patch.title ?? base?.title ?? variantTitle(patch.options ?? {})
    // Keep the sale's end date unless the patch sets it, even if the change replaces the whole product,
    // because a client may not know of that date. `sales.ts` removes the date once the price is no
    // longer reduced.
    const { saleEndsAt = match?.saleEndsAt ?? null, scheduledSale = match?.scheduledSale } = patch
    // Keep the cost in the same way. A client that got the product without its cost, as from an event, must
    // not erase the cost by sending the product back.
    const { cost = match?.cost } = patch
    const delivery = deliveryNames.map(
      (name) => [name, patch[name] === null ? undefined : (patch[name] ?? match?.[name])] as const,
    )
    // The other fields come from the patch, or else keep their values.
    listed.push({
      ...selectFields<Variant>(variantNames, patch, base ?? newVariant),
      id,
      title,
      saleEndsAt,
      scheduledSale: scheduledSale ?? undefined,
      cost: cost ?? undefined,
      ...Object.fromEntries(delivery),
      metadata: mergeMetadata(base?.metadata, patch.metadata),
    })
  }
  const heirs = new Set(listed.filter((_one, at) => !matches[at] && patches[at]!.shippingClass === undefined))
  const named = inheritShippingClass(listed, heirs, kept ? others : [], before)
  if (kept === undefined) return { variants: named, named, others }
  // Existing variants keep their positions, and new ones follow.
  const byId = new Map([...before, ...named].map((item) => [item.id, item]))
  const isRepeated = byId.size < others.length + named.length
  return isRepeated
    ? invalid('two variants have the same id')
    : { variants: [...byId.values()], named, others }
}

/**
 * Applies a change to a product's fields. If `options` is omitted, the existing options are extended to cover
 * the variants, and lose their unused values if variants are deleted. `createId` returns an unused variant
 * id.
 */
export function mergeFields(
  change: Upsert,
  before: ProductFields | null,
  createId: () => VariantId,
): Merged | Rejection {
  const patch = change.fields
  const inherited = change.op === 'merge' ? before : null
  if (patch.title === undefined && inherited === null) return invalid('a new product needs a title')
  if (patch.variants === undefined && inherited === null) return invalid('a new product needs variants')
  const merged = mergeVariants(change, before?.variants ?? [], createId)
  if ('reason' in merged) return merged
  const { variants, named, others } = merged
  const base = inherited ?? productDefaults
  const isDerived = keepsOtherVariants(change) || patch.options === undefined
  const options =
    isDerived && others.length > 0
      ? selectUsedOptions(base.options, variants)
      : (patch.options ?? deriveOptions(variants, base.options))
  const isGiftCard = (patch.isGiftCard ?? before?.isGiftCard) || undefined
  const fields = {
    ...selectFields<ProductFields>(productNames, patch, base),
    tags: [...new Set(patch.tags ?? base.tags)],
    attributes: (patch.attributes ?? base.attributes).map(({ name, values }) => ({
      name,
      values: [...new Set(values)],
    })),
    options,
    variants: isGiftCard
      ? variants.map((one) => ({ ...one, taxable: false, requiresShipping: false }))
      : variants,
    isGiftCard,
    metadata: mergeMetadata(inherited?.metadata, patch.metadata),
  }
  return { fields, named, othersCount: others.length }
}
