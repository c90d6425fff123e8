/** Shows a cart with the titles and prices of this node's catalog. */
import { fullTitle } from '../catalog/product.ts'
import type { CartContents, CartDocument, CartLine } from '../../crdt/cart.ts'
import { cartTotal, shownCart } from './rules.ts'
import type { Sku, UserId } from '../kit/ids.ts'
import type { CartItemView, CartView } from './cart.ts'
import type { NodeAddress } from '../cluster/member.ts'
import type { CartContext } from './context.ts'
import type { Homes } from '../homes/homes.ts'
import { initialCurrency } from '../kit/currencies.ts'

const noContents: CartContents = { lines: [], ordering: [] }

const noPrices: ReadonlyMap<Sku, number> = new Map()

/**
 * The prices that the shopper agreed to, when the newest order was refused because prices had changed. The cart then shows
 * both. An order that was placed since ends this.
 */
function refusedPrices(document: CartDocument): ReadonlyMap<Sku, number> {
  const counting = document.intents().flatMap((intent) => {
    const outcome = document.outcomeOf(intent.id)
    if (outcome?.status === 'placed') return [{ intent, prices: noPrices }]
    const isRepriced =
      outcome?.status === 'refused' &&
      (outcome.reason === 'price-changed' || outcome.reason === 'not-for-sale')
    if (!isRepriced) return []
    return [{ intent, prices: new Map(intent.lines.map(({ sku, unitPrice }) => [sku, unitPrice])) }]
  })
  const newest = counting.toSorted((one, other) => other.intent.createdAtMs - one.intent.createdAtMs)[0]
  return newest?.prices ?? noPrices
}

function withRemark(item: CartItemView, agreed: number | undefined): CartItemView {
  return agreed === undefined || agreed === item.unitPrice ? item : { ...item, previousPrice: agreed }
}

/** A view is complete only if the cart was complete when it was changed, too. */
export function completeAt(edit: boolean, view: CartView): CartView {
  return { ...view, complete: view.complete && edit }
}

export class CartViews {
  readonly #context: CartContext
  readonly #homes: Homes

  constructor(context: CartContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
  }

  build(
    user: UserId,
    document: CartDocument | null,
    state: { complete: boolean; merged: { sku: Sku; quantity: number }[] },
  ): CartView {
    const { shop } = this.#context.stores
    const contents = document?.contents() ?? noContents
    const agreed = document === null ? noPrices : refusedPrices(document)
    const items = contents.lines.map((line) => withRemark(this.#item(line), agreed.get(line.sku)))
    const currency = shop.members.currency() ?? initialCurrency(this.#context.settings.currency).code
    return {
      user,
      items,
      total: cartTotal(items),
      currency,
      hash: shownCart(items, currency),
      complete: state.complete,
      ordering: contents.ordering.map(({ order, lines }) => ({
        order,
        items: lines.map((line) => ({ ...line })),
      })),
      merged: state.merged,
      home: this.#home(user),
      epoch: this.#homes.record(user)?.epoch ?? 0,
      catalogVersion: shop.versions.current().version,
    }
  }

  #item({ sku, quantity }: CartLine): CartItemView {
    const info = this.#context.stores.shop.products.sku(sku)
    if (info === null) {
      return {
        sku,
        handle: '' as CartItemView['handle'],
        title: sku,
        image: null,
        quantity,
        unitPrice: 0,
        lineTotal: 0,
        forSale: false,
      }
    }
    return {
      sku,
      handle: info.handle,
      title: fullTitle(info),
      image: info.image,
      quantity,
      unitPrice: info.price,
      lineTotal: info.price * quantity,
      forSale: info.status === 'active',
    }
  }

  #home(user: UserId): NodeAddress {
    const { members, selfId, settings } = this.#context
    const own = { node: settings.node, url: settings.nodeUrl }
    return members.address(this.#homes.record(user)?.home ?? selfId) ?? own
  }
}
