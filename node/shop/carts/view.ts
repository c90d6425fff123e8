import type { CartContents, CartDocument, CartLine } from '../../../crdt/cart.ts'
import type { NodeAddress } from '../../core/cluster/member.ts'
import { initialCurrency } from '../../util/currencies.ts'
import type { Sku, UserId } from '../../util/ids.ts'
import { fullTitle } from '../catalog/product.ts'
import type { CartItemView, CartView } from './cart.ts'
import type { CartContext } from './carts-table.ts'
import { cartTotal, encodeCartToken } from './pricing.ts'

const noContents: CartContents = { lines: [], ordering: [] }

const noPrices: ReadonlyMap<Sku, number> = new Map()

/**
 * Returns the prices that the shopper agreed to in the latest order that was refused for a price or availability change,
 * unless an order has been placed since.
 */
function findRefusedPrices(document: CartDocument): ReadonlyMap<Sku, number> {
  const candidates = document.intents().flatMap((intent) => {
    const outcome = document.getOutcome(intent.id)
    if (outcome?.status === 'placed') return [{ intent, prices: noPrices }]
    const isRepriced =
      outcome?.status === 'refused' &&
      (outcome.reason === 'price-changed' || outcome.reason === 'not-for-sale')
    if (!isRepriced) return []
    return [{ intent, prices: new Map(intent.lines.map(({ sku, unitPrice }) => [sku, unitPrice])) }]
  })
  const newest = candidates.toSorted((one, other) => other.intent.createdAtMs - one.intent.createdAtMs)[0]
  return newest?.prices ?? noPrices
}

function withPreviousPrice(item: CartItemView, agreed: number | undefined): CartItemView {
  return agreed === undefined || agreed === item.unitPrice ? item : { ...item, previousPrice: agreed }
}

/** Builds priced cart views from this node's catalog. */
export class CartViewBuilder {
  readonly #context: CartContext

  constructor(context: CartContext) {
    this.#context = context
  }

  build(
    user: UserId,
    document: CartDocument | null,
    state: { complete: boolean; merged: { sku: Sku; quantity: number }[] },
  ): CartView {
    const { shop } = this.#context.stores
    const contents = document?.contents() ?? noContents
    const agreed = document === null ? noPrices : findRefusedPrices(document)
    const items = contents.lines.map((line) => withPreviousPrice(this.#item(line), agreed.get(line.sku)))
    const currency = shop.currency.code() ?? initialCurrency(this.#context.nodeConfig.currency).code
    return {
      user,
      items,
      total: cartTotal(items),
      currency,
      hash: encodeCartToken(items, currency),
      complete: state.complete,
      ordering: contents.ordering.map(({ order, lines }) => ({
        order,
        items: lines.map((line) => ({ ...line })),
      })),
      merged: state.merged,
      home: this.#home(user),
      epoch: this.#context.homes.record(user)?.epoch ?? 0,
      catalogVersion: shop.versions.current().version,
    }
  }

  #item({ sku, quantity }: CartLine): CartItemView {
    const info = this.#context.stores.shop.products.sku(sku)
    const unitPrice = info?.price ?? 0
    return {
      sku,
      handle: info?.handle ?? '',
      title: info === null ? sku : fullTitle(info),
      image: info?.image ?? null,
      quantity,
      unitPrice,
      lineTotal: unitPrice * quantity,
      forSale: info?.status === 'active',
    }
  }

  #home(user: UserId): NodeAddress {
    const { members, selfId, nodeConfig } = this.#context
    const own = { node: nodeConfig.node, url: nodeConfig.nodeUrl }
    return members.address(this.#context.homes.record(user)?.home ?? selfId) ?? own
  }
}
