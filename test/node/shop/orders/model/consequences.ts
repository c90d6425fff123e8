/**
 * Enters into the model what the shop does by itself after a command, such as completing an order. The model
 * does not predict these decisions. It demands a reason for each of them in its own books.
 */

import type { HistoryEvent } from '#node/shop/orders/ledger/events.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getCashLedger, isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isPickup } from '#node/shop/orders/shipments/fulfillment.ts'
import { bookShares } from './card-books.ts'
import type { ModelOrder } from './model-order.ts'
import { downloads, gift } from './price-list.ts'
import type { Stage } from './stage.ts'
import { demand, demandEqual } from './violation.ts'

/** Returns by how many cents the product may differ from the model. Each change rounds once. */
export function getTolerance(order: OrderRecord, model: ModelOrder): number {
  return getRevision(order) + model.family.length
}

/** Returns an order's balance before any write-off. It has the product's rounding, and its offsets. */
export function getDebt(order: OrderRecord, model: ModelOrder): number {
  const { credited, offset } = getCashLedger(order)
  return order.total - credited - model.held - offset
}

function followEvent({ books }: Stage, model: ModelOrder, event: HistoryEvent): void {
  if ('voids' in event && event.voids && 'credit' in event.voids)
    model.voidCredit(event.voids.index, event.voids.credit!.total)
  // A gift that has moved to an exchange and back is credited where it would ship a second time.
  if (event.kind === 'credited' && !model.credits.has(event.index) && model.lines.has(gift)) {
    const owners = model.family.filter(({ lines, isCancelled }) => lines.has(gift) && !isCancelled)
    demand('places', owners.length > 1, 'the only gift was credited')
    model.creditUnit(gift, event.index, 'kept', false)
  }
  if (event.by !== 'system') return
  if (event.kind === 'refunded' && event.giftCards) {
    model.held -= event.amount
    bookShares(books, model, event.giftCards)
  }
  if (event.kind === 'credited') {
    demand('cards', model.lines.has('card') && model.taken > 0, 'the shop has credited an order by itself')
    model.credit(event.index, () => model.addGoodwill(event.credit.total))
  }
}

function followStatus(
  { books, today }: Stage,
  order: OrderRecord,
  model: ModelOrder,
  added: readonly HistoryEvent[],
) {
  const { status } = order
  const { isOpen: wasOpen, isSale: wasSale } = model
  const lines = [...model.lines]
  const hasToShip = lines.some(([name, { units, shipped }]) => units > shipped && !downloads.includes(name))
  const hasDownload = lines.some(([name]) => downloads.includes(name))
  const isEmptied = lines.length === 0 && model.owed < getTolerance(order, model)
  if (status === 'refunded')
    demand(
      'status',
      model.owed < getTolerance(order, model),
      'the order is refunded, but not all is credited',
    )
  else if (status === 'cancelled')
    demand('status', model.isCancelled || isEmptied, 'nobody has canceled the order')
  else demand('status', !model.isCancelled, `a canceled order is ${status}`)
  if (isOpenStatus(status))
    demand('status', hasToShip || hasDownload || lines.length === 0, 'the order is open, but all has shipped')
  if (status === 'shipped') {
    demand('status', !hasToShip, 'the order is shipped, but has units to ship')
    demand(
      'status',
      !(wasOpen && books.awaitsRelease(model, today)),
      'a download has left before its release',
    )
  }
  model.isOpen = isOpenStatus(status)
  model.isSale = isSale(status)
  // A refund of all that the order has cost also settles the units that it does not name.
  const refund = added.findLast(({ kind }) => kind === 'refunded' || kind === 'exchanged')
  if (status === 'refunded' && wasSale && refund)
    for (const { name, units, settledBy } of model.listOpenRequests())
      while (name !== null && settledBy.length < units) settledBy.push(refund.index)
}

/** Notes the cards that a purchase has got, which it must have paid for. */
function followPurchase({ shop, books }: Stage, order: OrderRecord, model: ModelOrder): void {
  const { items } = shop.voter.shop.giftCards.page({ order: order.id, limit: 10 })
  const isPaid = model.isSale && model.owed > 0 && getDebt(order, model) <= 0 && !model.isInReview
  if (items.length === 0) return demand('cards', !isPaid, 'a paid purchase has no cards')
  if (books.cards.has(items[0]!.id)) return
  const [{ quantity, unitPrice: balance }] = order.lines as [OrderRecord['lines'][number]]
  demand('cards', isPaid, 'an unpaid purchase has got its cards')
  demandEqual('cards', 'the number of cards', items.length, quantity)
  for (const { id } of items) books.cards.set(id, { balance, purchase: model, hasCode: false })
}

/** Follows one order, to which a command has `added` events. */
export function follow(
  stage: Stage,
  order: OrderRecord,
  model: ModelOrder,
  added: readonly HistoryEvent[],
): void {
  model.isPickup = isPickup(order)
  if (!model.isPickup) model.stock = undefined
  for (const event of added) followEvent(stage, model, event)
  followStatus(stage, order, model, added)
  if (order.lines[0]!.variant === 'card') followPurchase(stage, order, model)
  model.noteDebt(getRevision(order), getDebt(order, model))
}
