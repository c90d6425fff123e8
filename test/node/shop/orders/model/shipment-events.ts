/** The events that move goods: shipments, pickups, the arrival of returns, and the release of downloads. */

import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { awaitsDownload } from '#node/shop/orders/shipments/fulfillment.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import { listAllShipments } from '#node/shop/orders/shipments/shipments.ts'
import { downloads } from './price-list.ts'
import { findLine, transition, withOne, type Events, type Plan, type Scene } from './scene.ts'
import { drawStock } from './stock-events.ts'
import { demand } from './violation.ts'

/** Plans a shipment of one unit of a line. If it `hasLeft`, the unit may be one that was not to ship. */
function planShipment(scene: Scene, line: number, hasLeft: boolean): Plan | null {
  const { stage, order, model } = scene
  const name = order.lines[line]!.variant
  if (downloads.includes(name)) return null
  const change = { lines: [{ line, quantity: 1 }], today: stage.today }
  return {
    command: transition(scene, {
      to: 'shipped',
      ...change,
      ...(hasLeft ? { hasLeft } : { ignoreHolds: true }),
    }),
    isFact: hasLeft,
    record(findAdded) {
      const after = stage.shop.get(order.id)
      const number = listAllShipments(after).length
      // The product ignores a shipment of an order that has completed without a parcel.
      if (!hasLeft && number === listAllShipments(order).length) return
      // An order of which everything was credited and refunded stays ended.
      if (findAdded('reopened')) Object.assign(model, { isCancelled: false, isOpen: true })
      const isOwed = model.countToShip(name) > 0 && findLine(after, name) === line
      demand('places', isOwed || hasLeft, `${name} has shipped, but was not to ship`)
      demand('facts', number > listAllShipments(order).length, 'a parcel that has left was not recorded')
      model.ship(name, number, !isOwed)
      const cash = getAmountToCollect(after, number)
      if (cash > 0) model.labels.push(cash)
    },
  }
}

export const shipmentEvents = {
  ship: (scene) =>
    withOne(scene, scene.model.lines.keys(), (name) =>
      planShipment(scene, findLine(scene.order, name), false),
    ),

  /** Records a parcel with a unit of any line, whatever has become of that line. */
  recordParcel: (scene) => planShipment(scene, scene.random.below(scene.order.lines.length), true),

  cancelShipment: (scene) =>
    withOne(scene, scene.model.parcels, (parcel) => ({
      command: transition(scene, { to: 'shipment-cancelled', shipmentNumber: parcel.number }),
      record: () => scene.model.cancelShipment(parcel),
    })),

  collect({ order, model }) {
    if (!model.isPickup) return null
    const isFact = model.lines.keys().some((name) => model.countAtCounter(name) > 0)
    return {
      command: { kind: 'order.collect', order: order.id },
      isFact,
      record(findAdded) {
        if (findAdded('collected')) model.collect()
      },
    }
  },

  /** An awaited unit arrives, arrives damaged, or never arrives. */
  settleReturn(scene) {
    const { random, order, model } = scene
    const awaited = model.credited.filter(({ place }) => place === 'awaited')
    return withOne(scene, awaited, (unit) => {
      const { entry, name } = unit
      const lines = listAwaitedReturns(order)
        .find((one) => one.entry === entry)
        ?.lines.filter(({ line }) => order.lines[line]!.variant === name)
      const [change, place] = random.pick<[OrderChange, typeof unit.place]>([
        [{ to: 'return-received', restock: true }, 'restocked'],
        [{ to: 'return-received', restock: false }, 'discarded'],
        [{ to: 'return-waived' }, 'kept'],
      ])
      const { books } = scene.stage
      const isElsewhere = place === 'restocked' && books.hasStore && random.chance(0.5)
      const stock = isElsewhere ? drawStock(books, random) : model.stock
      if (isElsewhere) change.store = stock ?? null
      const record: Plan['record'] = (findAdded) => {
        unit.place = place
        unit.stock = stock
        unit.arrival = findAdded('return-received', 'return-waived')!.index
      }
      return { command: transition(scene, { ...change, entry, lines }), isFact: true, record }
    })
  },

  /** Staff have recorded the arrival of a return, or given it up, by mistake. */
  voidArrival(scene) {
    const arrived = scene.model.credited.filter(({ arrival }) => arrival !== undefined)
    return withOne(scene, arrived, (unit) => ({
      command: transition(scene, { to: 'voided', entry: unit.arrival }),
      record: () => void Object.assign(unit, { place: 'awaited', arrival: undefined }),
    }))
  },

  /** Does what the primary's job does for an order with a pre-ordered download. */
  completePreorder({ stage, order, model }) {
    const { shop, books, today } = stage
    if (!model.isPreorder || awaitsDownload(shop.voter.shop, order, () => today)) return null
    const isReady =
      model.isOpen &&
      !books.awaitsRelease(model, today) &&
      model.lines.keys().every((name) => model.countToShip(name) === 0) &&
      getAmountDue(order) === 0 &&
      order.holds === undefined
    return {
      command: { kind: 'order.complete', id: order.id },
      record: (findAdded) =>
        demand('status', isReady === (findAdded('completed') !== undefined), 'the release was not followed'),
    }
  },
} satisfies Events
