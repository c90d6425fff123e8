/** Checks that an order's past never changes: the order at each revision reads as it did then. */

import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderId } from '#util/ids.ts'
import { demandEqual } from './violation.ts'

/** Returns what an order says about its status, its money and its goods. */
function read(order: OrderRecord) {
  const { lines, quote } = getCurrent(order)
  return {
    status: [order.status, order.payment],
    ledger: getLedger(order),
    lines: lines.map(({ variant, quantity, unitPrice }) => [variant, quantity, unitPrice]),
    quote,
    places: countPlaces(order),
    events: listEvents(order).map(({ kind }) => kind),
  }
}

/** What each order has said at each revision at which a command has left it. */
export class Past {
  readonly #readings = new Map<OrderId, Map<number, ReturnType<typeof read>>>()

  /**
   * Notes an order's present, and checks its previous revision. Checking all revisions after each command would
   * take quadratic time, so only an event that undoes or reprices something causes that.
   */
  advance(order: OrderRecord): void {
    const readings = this.#readings.getOrInsert(order.id, new Map())
    const previous = Math.max(0, ...readings.keys())
    const isUndoing = listEvents(order)
      .slice(previous)
      .some(({ kind }) => /voided|reopened|edited|repriced|shipment-cancelled/.test(kind))
    if (isUndoing) this.check(order)
    else if (previous > 0) this.check(order, [previous])
    if (!readings.has(getRevision(order))) readings.set(getRevision(order), read(order))
  }

  check(order: OrderRecord, revisions: Iterable<number> = this.#readings.get(order.id)!.keys()): void {
    for (const revision of revisions) {
      const then = this.#readings.get(order.id)!.get(revision)
      demandEqual(
        'past',
        `${order.id} at revision ${revision}`,
        read(getOrderAtRevision(order, revision)),
        then,
      )
    }
  }
}
