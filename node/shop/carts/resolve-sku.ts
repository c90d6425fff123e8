/**
 * Resolves a cart change that refers to a variant by its SKU. SKUs can be ambiguous and can change, so the
 * home server resolves them, using the cart's lines and its catalog.
 */

import type { CartDocument } from '#crdt/cart.ts'
import { toLineId, type LineKey } from '#crdt/lines.ts'
import type { CartEdit, RequestKey } from '#crdt/types.ts'
import type { VariantTable } from '#node/shop/catalog/variants-table.ts'
import { conflict, requireFound } from '#util/errors.ts'
import type { Sku, VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import type { CartChange } from './cart.ts'

/** Most variants with one SKU that are considered, and listed in an error. */
const candidatesMax = 50

type Scope = { readonly variants: VariantTable; readonly document: CartDocument }

/**
 * Returns the only candidate, or undefined if there is none.
 * @throws `conflict` if there are several
 */
function requireUnambiguous(sku: Sku, candidates: readonly VariantId[]): VariantId | undefined {
  if (candidates.length <= 1) return candidates[0]
  const message = `several variants have the SKU ${sku}; name one of them by its id`
  throw conflict(message, { variants: candidates })
}

function findLines({ variants, document }: Scope, sku: Sku): VariantId[] {
  const ids = document.contents().lines.map((line) => line.variant)
  return [...new Set(ids)].filter((id) => variants.getLabel(id).sku === sku)
}

/**
 * Returns the variant for sale with this SKU, or else any with it.
 * @throws `conflict`, `not-found`
 */
function findInCatalog({ variants }: Scope, sku: Sku): VariantId {
  const found = variants.findBySku(sku, candidatesMax)
  const forSale = found.filter(({ status }) => status === 'active').map(({ id }) => id)
  return requireFound(
    requireUnambiguous(sku, forSale) ?? found[0]?.id,
    withValues('no variant has the SKU {sku}', { sku }),
  )
}

/** Returns the variant that an id or a SKU names, preferring the cart's lines to the catalog. */
function findItem(scope: Scope, item: string, isRemoval: boolean): VariantId {
  const { variants, document } = scope
  const asId = item as VariantId
  const sku = item as Sku
  if (document.contents().lines.some(({ variant }) => variant === asId)) return asId
  const lines = findLines(scope, sku)
  // If several lines have the SKU, a removal prefers the lines that are not for sale, and other changes
  // prefer those that are. After a variant was deleted and recreated, a client that knows only SKUs can then
  // still remove the obsolete line.
  const preferred = lines.filter((id) => (variants.get(id)?.status === 'active') !== isRemoval)
  const line = requireUnambiguous(sku, preferred.length > 0 ? preferred : lines)
  if (line !== undefined) return line
  if (variants.get(asId) !== null) return asId
  if (!isRemoval) return findInCatalog(scope, sku)
  // This is a removal, and the cart shows no such line. The line may be hidden because a pending order has
  // reserved it, so look the SKU up in the catalog. If that gives no unique variant, use `item` as a variant
  // id, because removing a missing line must not fail.
  const [only, other] = variants.findBySku(sku, 2)
  return only !== undefined && other === undefined ? only.id : asId
}

/**
 * Returns the cart line that `item` refers to: a line id, a variant id or a SKU. A variant or SKU always
 * means that variant's line without metadata, so a repeated request can't hit a different line.
 *
 * @throws `conflict`, with the line ids in `lines`, if the variant has only lines with metadata
 */
function findLine(scope: Scope, item: string, isRemoval: boolean): LineKey {
  const { lines } = scope.document.contents()
  const named = lines.find((line) => toLineId(line) === item)
  if (named !== undefined) return named
  const variant = findItem(scope, item, isRemoval)
  const own = lines.filter((line) => line.variant === variant)
  if (own.length === 0 || own.some(({ metadata }) => metadata === undefined)) return { variant }
  const message = `the lines of ${item} have metadata; name one of them by its id`
  throw conflict(message, { lines: own.slice(0, candidatesMax).map(toLineId) })
}

/** Returns every variant that the SKU may have referred to when a retried request was first sent. */
function listEarlierMeanings(scope: Scope, sku: Sku): VariantId[] {
  const current = scope.variants.findBySku(sku, candidatesMax).map((variant) => variant.id)
  return [...findLines(scope, sku), ...current, ...scope.variants.findByFormerSku(sku, candidatesMax)]
}

/**
 * Translates a shopper's change into an edit of the cart document. `toKey` hashes an edit with the request's
 * idempotency key, if there is one. A retry gets the same edit as its first attempt, even if the SKU has
 * since been changed, deleted or given to another variant.
 *
 * @throws `conflict` with the candidates in `variants` if the SKU is ambiguous, `not-found`
 */
export function resolveChange(
  scope: Scope,
  change: CartChange,
  toKey: ((edit: CartEdit) => RequestKey) | null,
): CartEdit {
  if (change.kind === 'clear' || 'variant' in change) return change
  const name: string = change.kind === 'add' ? change.sku : change.item
  const toLineEdit = ({ variant, metadata }: LineKey): CartEdit =>
    change.kind === 'remove'
      ? { kind: 'remove', variant, metadata }
      : { kind: change.kind, variant, metadata, quantity: change.quantity }
  const toEdit = (variant: VariantId): CartEdit =>
    toLineEdit({ variant, metadata: change.kind === 'add' ? change.metadata : undefined })
  const checkKey = (edit: CartEdit) => (toKey === null ? 'unused' : scope.document.checkKey(toKey(edit)))
  // Check whether the request's idempotency key was used before. For this check, take `name` literally as a
  // line id. An edit's hash covers only its line's id, so this also recognizes a retry that refers to a line
  // that no longer exists.
  const literal = toEdit(name as VariantId)
  if (checkKey(literal) !== 'unused') {
    const edits = listEarlierMeanings(scope, name as Sku).map(toEdit)
    // The key was used before, so find the variant that `name` meant in the first attempt. If none matches,
    // return the literal edit. The cart then rejects it for reusing an idempotency key, unless it is the
    // first attempt's edit.
    return edits.find((edit) => checkKey(edit) === 'same-edit') ?? literal
  }
  if (change.kind === 'add') return toEdit(findInCatalog(scope, change.sku))
  return toLineEdit(findLine(scope, name, change.kind === 'remove' || change.quantity === 0))
}
