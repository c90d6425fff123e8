/** The events of the whole shop: new orders, time, the catalog, rates, erasures, a restore, and the upgrade. */

import { forkTimeline } from '#node/ops/backup/fork.ts'
import { beginReview } from '#node/shop/orders/review/apply-review.ts'
import { application } from '#server/modules.ts'
import { clusterId, handle, remove, variantId } from '#test/fixtures/stores.ts'
import { dayMs } from '#util/durations.ts'
import { toTaxRates } from './opening.ts'
import { drawOrder, planOrder } from './placing.ts'
import { gift, goods, toProduct } from './price-list.ts'
import { withOne, type Events } from './scene.ts'
import { demandEqual } from './violation.ts'

export const shopEvents = {
  place: ({ stage, random }) => planOrder(stage, drawOrder(stage, random)),

  passTime: ({ stage, random }) => ({
    record: () => void (stage.shop.voter.extraTimeMs += (1 + random.below(12)) * dayMs),
  }),

  supply: (scene) =>
    withOne(scene, scene.stage.books.supplied, ([name, supplied]) => {
      const { books } = scene.stage
      const quantity = scene.random.below(12)
      return {
        command: { kind: 'stock.update', changes: [{ variant: variantId(name), quantity }] },
        record: () => void books.supplied.set(name, supplied + quantity - books.countOnShelf(name)),
      }
    }),

  deleteProduct({ stage: { books }, random }) {
    const product = toProduct(random.pick([...goods, gift, 'album']))
    if (books.deleted.size === 2) return null
    const record = (): void => {
      books.deleted.add(product)
      for (const name of books.supplied.keys()) if (toProduct(name) === product) books.supplied.delete(name)
    }
    return { command: { kind: 'catalog.write', changes: [remove(product)], by: 'test' }, record }
  },

  /** Brings the album's release forward, or postpones it. */
  moveRelease({ stage: { books, today }, random }) {
    if (books.deleted.has('album')) return null
    const releaseDate = new Date(Date.parse(today) + random.pick([0, 20]) * dayMs).toISOString().slice(0, 10)
    const fields = { variants: [{ id: variantId('album'), releaseDate }] }
    const changes = [{ op: 'merge', handle: handle('album'), fields, keepsOtherVariants: true } as const]
    const record = (): void => void (books.releaseDay = releaseDate)
    return { command: { kind: 'catalog.write', changes, by: 'test' }, record }
  },

  changeTax({ stage: { shop, books }, random }) {
    const percent = random.pick([16, 19, 21])
    const settings = { ...shop.voter.shop.pricing.checkoutSettings, taxRates: toTaxRates(percent) }
    const record = (): void => void (books.prices.taxPercent = percent)
    return { command: { kind: 'checkout.configure', settings }, record }
  },

  changeRates({ stage: { books }, random }) {
    if (books.prices.zlotyRate === null) return null
    const [rate, bookRate] = [3_000 + random.below(3_000), 3_000 + random.below(3_000)]
    const change = { code: 'PLN', rate: String(rate / 1_000), bookRate: String(bookRate / 1_000) }
    const record = (): void => void (books.prices.zlotyRate = rate)
    return { command: { kind: 'currency.put', change, isConfirmed: true }, record }
  },

  erase: ({ model: { family } }) => ({
    command: { kind: 'orders.erase', orders: family.map(({ id }) => id) },
    isFact: true,
    record() {
      for (const order of family) order.erasure ??= 'requested'
    },
  }),

  /** Restores a backup of the present state. Whatever followed that backup is lost, and so is in no story. */
  restore: ({ stage: { shop, books } }) => ({
    record() {
      shop.voter.shop.transaction((tables) => {
        forkTimeline(tables, { id: clusterId, parent: clusterId, members: [] })
        beginReview(tables, [])
      })
      for (const order of books.orders.values()) order.isInReview = true
      for (const card of books.cards.values()) card.isRestored = true
    },
  }),

  release(scene) {
    const { stage, random } = scene
    const held = stage.books.orders.values().filter(({ isInReview }) => isInReview)
    return withOne(scene, held, (order) => ({
      command: { kind: 'order.release', order: order.id, issueDocuments: random.chance(0.8), notify: true },
      isFact: true,
      record: () => void (order.isInReview = false),
    }))
  },

  endReview({ stage: { shop, books } }) {
    const { review } = shop.voter.shop.orders
    if (review.throughIndex() === null) return null
    const record = (): void => {
      if (review.throughIndex() !== null) return
      const open = [...books.orders.values()].filter(({ isInReview, isOpen }) => isInReview && isOpen)
      demandEqual('status', 'the open orders that nobody has reviewed', open.length, 0)
      for (const order of books.orders.values()) order.isInReview = false
      for (const card of books.cards.values()) card.isRestored = false
    }
    return { command: { kind: 'review.end' }, record }
  },

  finalizeUpgrade: ({ stage }) =>
    stage.isFinalized
      ? null
      : { command: { kind: 'upgrade.finalize', level: application.commands.featureLevel }, isFact: true },
} satisfies Events
