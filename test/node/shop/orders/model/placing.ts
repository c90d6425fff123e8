/** Draws and places the orders of a story. */

import { toHash } from '#test/features/gift-cards/node/card-shop.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { toLines, type Items } from '#test/fixtures/ledger-shop.ts'
import { intent, intentLine, tag } from '#test/fixtures/stores.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { bookPayment } from './card-books.ts'
import { ModelOrder } from './model-order.ts'
import type { Stock } from './model-shop.ts'
import { home, limited } from './opening.ts'
import { downloads, getPrice, gift, goods, toProduct } from './price-list.ts'
import type { Plan } from './scene.ts'
import type { Stage } from './stage.ts'
import { drawStock } from './stock-events.ts'
import { demand } from './violation.ts'

/** What a customer orders. */
type Wish = {
  readonly items: Items
  readonly isByShopper: boolean
  readonly hasCode: boolean
  readonly isPickup: boolean
  /** The store of a pickup. */
  readonly stock?: Stock
  readonly paymentMethod: 'on-delivery' | 'bank-transfer' | undefined
  /** A gift card with which a shopper pays 5.00 at the checkout. */
  readonly card?: OrderId
}

/** Returns up to three units each of one or two goods. */
export function drawItems(random: SeededRandom): Items {
  return Object.fromEntries([1, 2].map(() => [random.pick(goods), 1 + random.below(3)]))
}

/** Returns any order: goods, downloads, both, or gift cards. */
export function drawOrder({ books }: Stage, random: SeededRandom): Wish {
  const download = { [random.pick(['ebook', 'album', 'album'])]: 1 + random.below(2) }
  const drawn = drawItems(random)
  const all = random.pick([
    drawn,
    drawn,
    drawn,
    { ...drawn, ...download },
    download,
    { card: 1 + random.below(2) },
  ])
  const offered = Object.entries(all).filter(([name]) => !books.deleted.has(toProduct(name)))
  const items = offered.length > 0 ? Object.fromEntries(offered) : { ebook: 1 }
  const hasParcel = Object.keys(items).some((name) => !downloads.includes(name))
  const cards = [...books.cards.keys()].filter((id) => books.cards.get(id)!.hasCode)
  return {
    items,
    ...(cards.length > 0 && random.chance(0.3) && { card: random.pick(cards) }),
    isByShopper: 'card' in items || random.chance(0.6),
    hasCode: !('card' in items) && random.chance(0.4),
    isPickup: hasParcel && random.chance(0.4),
    stock: drawStock(books, random),
    paymentMethod: random.chance(0.2)
      ? undefined
      : random.pick(['bank-transfer', hasParcel ? 'on-delivery' : 'bank-transfer']),
  }
}

/** Plans an order. The product may refuse it, for example because an item is sold out. */
export function planOrder(
  stage: Stage,
  { items, isByShopper, isPickup, paymentMethod, card, ...wish }: Wish,
): Plan {
  const { shop, books, offer, today } = stage
  const { prices } = books
  const id = stage.nextId()
  const names = Object.keys(items)
  const promotion = isByShopper && !('card' in items) ? offer : null
  const isCovered = (name: string): boolean => offer !== 'limited' || limited.includes(toProduct(name))
  const isPromoted = (name: string): boolean =>
    promotion === 'pairs' || (promotion === 'home' && home.includes(name))
  const hasCode = wish.hasCode && names.some((name) => isCovered(name) && !isPromoted(name))
  const hasParcel = names.some((name) => !downloads.includes(name))
  const currency = prices.zlotyRate === null ? 'USD' : 'PLN'
  const terms = omitUndefined({
    discountCode: hasCode ? 'QUARTER' : undefined,
    shippingMethod: hasParcel ? (isPickup ? (wish.stock ? 'Store' : 'Counter') : 'DHL') : undefined,
    paymentMethod,
  })

  function record(): void {
    const order = shop.get(id)
    if (order.status === 'refused') {
      const isExpected = order.reason === 'out-of-stock' || order.reason === 'gift-card-changed'
      return demand('refusals', isExpected, `the order is refused as ${order.reason}`)
    }
    const share = (name: string): number => (hasCode && isCovered(name) ? 0.75 : 1)
    const model = new ModelOrder(id, prices, share)
    if (isPickup) model.stock = wish.stock
    model.add(items)
    if (promotion === 'pairs') model.makeEverySecondFree()
    else for (const name of names.filter(isPromoted)) model.lines.get(name)!.value *= 0.6 / share(name)
    if (order.lines.some(({ isGift }) => isGift)) model.add({ [gift]: 1 })
    if (hasParcel && !isPickup) model.chargeShipping()
    if (card && isByShopper) bookPayment(books, model, card, 500)
    stage.addOrder(model)
    for (const name of model.lines.keys())
      if (books.supplied.has(name))
        demand('stock', books.countOnShelf(name, model.stock) >= 0, `${name} is oversold`)
  }

  if (!isByShopper) {
    const draft = { lines: toLines(items), contact: buyerContact, currency, today, ...terms }
    return { command: { kind: 'order.create', id, hash: id, draft }, record }
  }
  const { index } = shop.voter
  const lines = names.map((name) => intentLine(name, items[name]!, getPrice(name, prices.zlotyRate)))
  const fields = { id, lines, tags: [tag(`w.${index}`)], contact: buyerContact, currency }
  const cards = card && { giftCards: [{ hash: toHash(card), amount: 500 }] }
  const request = intent({ ...fields, terms: { availabilityIndex: index, ...terms, ...cards } })
  return { command: { kind: 'order.place', intent: request, today }, record }
}
