/** The events of the shelves: a store, counts, deliveries and moves. */

import { shippingRate } from '#test/fixtures/checkout.ts'
import { variantId } from '#test/fixtures/stores.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { storeId, type ModelShop, type Stock } from './model-shop.ts'
import { withOne, type Events, type Plan, type Scene } from './scene.ts'
import { demand } from './violation.ts'

/** Returns the main stock, or the store once it is open. */
export function drawStock(books: ModelShop, random: SeededRandom): Stock {
  return books.hasStore && random.chance(0.6) ? storeId : undefined
}

/** Plans a delivery or a move. Few references and rows are drawn, so that some are repeated, and some clash. */
function planDelivery(scene: Scene, isMove: boolean): Plan | null {
  const { stage, random } = scene
  const { books, today } = stage
  if (!stage.isFinalized || (isMove && !books.hasStore)) return null
  return withOne(scene, books.supplied.keys(), (name) => {
    const store = drawStock(books, random)
    const source = isMove ? { store: store ? undefined : storeId } : undefined
    const earlier =
      random.chance(0.3) && books.deliveries.size > 0 && random.pick([...books.deliveries.values()])
    const rows = [{ variant: variantId(name), quantity: 1 + random.below(4) }]
    const delivery = earlier || { reference: `LS-${random.below(20)}`, store, source, rows }
    const record = (): void => {
      const known = books.deliveries.get(delivery.reference)
      const isSame = JSON.stringify(known) === JSON.stringify(delivery)
      if (known) return demand('stock', isSame, 'a reference was accepted with other rows')
      const { quantity } = rows[0]!
      books.deliveries.set(delivery.reference, delivery)
      books.supply(name, store, quantity)
      if (source === undefined) return
      books.supply(name, source.store, -quantity)
      demand('stock', books.countOnShelf(name, source.store) >= 0, 'more was moved than the source had')
    }
    return { command: { kind: 'stock.receive', ...delivery, today }, record }
  })
}

export const stockEvents = {
  /** Opens the store, and gives it a pickup rate. */
  openStore({ stage }) {
    if (!stage.isFinalized || stage.books.hasStore) return null
    const { checkoutSettings } = stage.shop.voter.shop.pricing
    const rate = shippingRate('Store', 0, {
      countries: ['DE'],
      pickup: { instructions: 'Ring.', store: storeId },
    })
    const settings = { ...checkoutSettings, shippingRates: [rate, ...checkoutSettings.shippingRates] }
    return {
      command: { kind: 'stock.set-stores', stores: [{ id: storeId, name: 'Hamburg' }], revision: 0 },
      isFact: true,
      next: () => ({
        command: { kind: 'checkout.configure', settings },
        isFact: true,
        record: () => void (stage.books.hasStore = true),
      }),
    }
  },

  /** Counts a shelf. Sometimes a unit has left it since its author looked. */
  count(scene) {
    const { stage, random } = scene
    const { books, today } = stage
    if (!stage.isFinalized) return null
    return withOne(scene, books.supplied.keys(), (name) => {
      const store = drawStock(books, random)
      const before = books.countOnShelf(name, store) + books.countCommitted(name, store)
      const [onHand, isStale] = [random.below(12), random.chance(0.2)]
      const rows = [{ variant: variantId(name), onHand, expectedOnHand: before + Number(isStale) }]
      return {
        command: { kind: 'stock.count', store, rows, today },
        isFact: true,
        record: () => books.supply(name, store, isStale ? 0 : onHand - before),
      }
    })
  },

  receive: (scene) => planDelivery(scene, false),
  move: (scene) => planDelivery(scene, true),

  /** Does what the primary's job does after the upgrade. */
  fillCommitted: ({ stage }) =>
    stage.isFinalized ? { command: { kind: 'orders.fill-committed' }, isFact: true } : null,
} satisfies Events
