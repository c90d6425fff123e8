import type { CartDocument } from '#crdt/cart.ts'
import { sumByVariant, withMetadata } from '#crdt/lines.ts'
import type { CartContents, CartLine } from '#crdt/types.ts'
import { descending } from '#util/comparators.ts'
import { initialCurrency } from '#util/currencies.ts'
import type { UserId, VariantId } from '#util/ids.ts'
import type { Money } from '#util/money.ts'
import type { CartItemView, CartView, CartLineView } from './cart.ts'
import type { CartContext } from './carts-table.ts'
import { cartTotal, encodeCartToken, sortBySku, withPreviousPrice } from './pricing.ts'

const noContents: CartContents = { lines: [], ordering: [] }
const noPrices: ReadonlyMap<VariantId, Money> = new Map()

/**
 * Returns the unit prices that the shopper agreed to in the latest order that was refused because a price or
 * availability had changed. Returns an empty map if there is no such order, or if another order has been
 * placed since.
 */
function findRefusedPrices(document: CartDocument): ReadonlyMap<VariantId, Money> {
  const candidates = document.intents().flatMap((intent) => {
    const outcome = document.getOutcome(intent.id)
    if (outcome?.status === 'placed') return [{ intent, prices: noPrices }]
    const isRepriced =
      outcome?.status === 'refused' &&
      (outcome.reason === 'price-changed' || outcome.reason === 'not-for-sale')
    if (!isRepriced) return []
    const { lines, currency } = intent
    const prices = new Map(lines.map(({ variant, unitPrice: amount }) => [variant, { amount, currency }]))
    return [{ intent, prices }]
  })
  const newest = candidates.toSorted(descending(({ intent }) => intent.createdAtMs))[0]
  return newest?.prices ?? noPrices
}

function labelLine({ shop }: CartContext, { variant, quantity }: CartLine): CartLineView {
  const { sku, title } = shop.variants.getLabel(variant)
  return { variant, sku, title, quantity }
}

function priceLine({ shop }: CartContext, { variant, quantity }: CartLine): CartItemView {
  const { sku, title } = shop.variants.getLabel(variant)
  const info = shop.variants.get(variant)
  const unitPrice = info?.price ?? 0
  return {
    variant,
    sku,
    handle: info?.handle ?? '',
    title,
    image: info?.image ?? null,
    quantity,
    unitPrice,
    lineTotal: unitPrice * quantity,
    forSale: info?.status === 'active',
  }
}

/** Returns as much of the merged lines as is still in the cart, and was neither removed nor ordered since. */
function limitToCart(merged: readonly CartLine[], lines: readonly CartLine[]): readonly CartLine[] {
  if (merged.length === 0) return merged
  const inCart = new Map(sumByVariant(lines).map((line) => [line.variant, line]))
  return merged
    .map((line) => ({ ...line, quantity: Math.min(line.quantity, inCart.get(line.variant)?.quantity ?? 0) }))
    .filter(({ quantity }) => quantity > 0)
}

/** Prices a cart from this node's catalog. A null document is an empty cart. */
export function buildCartView(
  context: CartContext,
  user: UserId,
  document: CartDocument | null,
  { complete, merged = [] }: { complete: boolean; merged?: readonly CartLine[] },
): CartView {
  const { homes, members, nodeConfig, selfId, shop } = context
  const { lines, ordering } = document?.contents() ?? noContents
  const agreed = document === null ? noPrices : findRefusedPrices(document)
  const label = (some: readonly CartLine[]) => sortBySku(some.map((line) => labelLine(context, line)))
  const currency = shop.currency.code() ?? initialCurrency(nodeConfig.currency).code
  let units = 0
  const priced = lines.map((line, index) => {
    const unitsBefore = lines[index - 1]?.variant === line.variant ? units : 0
    units = unitsBefore + line.quantity
    const item = withMetadata(
      withPreviousPrice(priceLine(context, line), agreed.get(line.variant), currency),
      line.metadata,
    )
    return unitsBefore === 0 ? item : { ...item, unitsBefore }
  })
  const items = sortBySku(priced)
  const assignment = homes.assignment(user)
  return {
    user,
    items,
    total: cartTotal(items),
    currency,
    hash: encodeCartToken(items, currency),
    complete,
    ordering: ordering.map(({ order, lines: reserved }) => ({ order, items: label(reserved) })),
    neverOrdered: !document?.mayHaveOrders(),
    merged: label(limitToCart(merged, lines)),
    home: members.address(assignment?.home ?? selfId) ?? { node: nodeConfig.node, url: nodeConfig.nodeUrl },
    epoch: assignment?.epoch ?? 0,
    catalogVersion: shop.versions.current().version,
  }
}
