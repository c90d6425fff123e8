/** The events that change what is owed: credits, edits, exchanges, cancellations, and their voids. */

import type { Draft } from '#features/staff-orders/node/draft.ts'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { hasParcel } from '#node/shop/orders/shipments/fulfillment.ts'
import { toLines } from '#test/fixtures/ledger-shop.ts'
import { recordRefund } from './card-books.ts'
import type { ModelOrder } from './model-order.ts'
import { drawItems } from './placing.ts'
import { findLine, transition, withOne, type Events, type Plan, type Scene } from './scene.ts'
import { drawStock } from './stock-events.ts'
import { demand } from './violation.ts'

/** Returns where a credited unit goes that is to come back. One that never left the counter is restocked at once. */
function findAwaitedPlace({ model }: Scene, name: string) {
  const { shipped, atCounter } = model.lines.get(name)!
  return shipped === atCounter ? 'restocked' : 'awaited'
}

/** Plans the credit of a unit, with or without its refund. */
function planUnit(scene: Scene, name: string, to: 'credited' | 'refunded'): Plan {
  const { random, order, model } = scene
  const lines = [{ line: findLine(order, name), quantity: 1 }]
  const [choice, place] = random.pick([
    [{ restock: true }, 'restocked'],
    [{ awaitsReturn: true }, findAwaitedPlace(scene, name)],
    [{ awaitsReturn: true }, findAwaitedPlace(scene, name)],
    [{}, 'kept'],
  ] as const)
  const isReturn = model.lines.get(name)!.shipped > 0 && random.chance(0.5)
  const isStoreCredit = to === 'refunded' && random.chance(0.4)
  const flags = { ...(isReturn && { isReturn }), ...(isStoreCredit && { isStoreCredit }) }
  const isElsewhere = 'restock' in choice && scene.stage.books.hasStore && random.chance(0.5)
  const stock = isElsewhere ? drawStock(scene.stage.books, random) : model.stock
  return {
    command: transition(scene, {
      to,
      lines,
      ...choice,
      ...flags,
      ...(isElsewhere && { store: stock ?? null }),
    }),
    record(findAdded) {
      const event = findAdded(to)!
      model.creditUnit(name, event.index, place, isReturn)
      for (const unit of model.credited) if (unit.entry === event.index) unit.stock = stock
      if (event.kind === 'refunded') recordRefund(scene, event, event.amount, isStoreCredit)
    },
  }
}

function planGoodwill(scene: Scene): Plan {
  const { model, amount } = scene
  return {
    command: transition(scene, { to: 'credited', amount }),
    record: (findAdded) => model.credit(findAdded('credited')!.index, () => model.addGoodwill(amount)),
  }
}

function planVoid(scene: Scene, entry: number): Plan {
  const { stage, order } = scene
  return {
    command: transition(scene, { to: 'voided', entry, ignoreLimits: scene.random.chance(0.5) }),
    record: () =>
      demand('money', listEvents(stage.shop.get(order.id))[entry]!.isVoided, 'nothing was voided'),
  }
}

/** Plans the exchange of a unit, which the customer still has unless it `isBack`. */
function planExchange(scene: Scene, name: string): Plan {
  const { stage, random, order, model, key } = scene
  const id = stage.nextId()
  const item = random.pick(['S', 'M', name, 'mug'])
  const isBack = random.chance(0.3)
  const lines = [{ line: findLine(order, name), quantity: 1 }]
  const draft: Draft = {
    lines: toLines({ [item]: 1 }),
    exchange: { order: order.id, lines, ...(isBack && { restock: true }) },
    paymentMethod: order.paymentMethod,
    today: stage.today,
  }
  return {
    command: { kind: 'order.create', id, hash: key, draft },
    record(findAdded) {
      const entry = findAdded('exchanged')!.index
      const exchange = model.exchange(
        name,
        entry,
        isBack ? 'restocked' : findAwaitedPlace(scene, name),
        id,
        item,
      )
      exchange.erasure = model.erasure
      stage.addOrder(exchange)
    },
  }
}

/** Plans to cancel an exchange, whose customer keeps the item that was to come back. */
function planUndoing(exchange: ModelOrder): Plan {
  return {
    command: { kind: 'order.transition', order: exchange.id, to: 'cancelled', voidsReturn: true },
    record: () => void (exchange.isCancelled = true),
  }
}

const withVariant = (plan: (scene: Scene, name: string) => Plan | null) => (scene: Scene) =>
  withOne(scene, scene.model.lines.keys(), (name) => plan(scene, name))

export const creditEvents = {
  credit: withVariant((scene, name) => planUnit(scene, name, 'credited')),
  refundUnit: withVariant((scene, name) => planUnit(scene, name, 'refunded')),
  giveGoodwill: planGoodwill,

  reduce: withVariant((scene, name) => {
    const { random, order, model } = scene
    const amount = 1 + random.below(700)
    const lines = [{ line: findLine(order, name), quantity: 0, amount }]
    return {
      command: transition(scene, { to: 'credited', lines }),
      record: (findAdded) => model.credit(findAdded('credited')!.index, () => model.reduce(name, amount)),
    }
  }),

  voidCredit(scene) {
    const events = listEvents(scene.order)
    const entries = scene.model.credits.keys().filter((entry) => events[entry]!.kind !== 'exchanged')
    return withOne(scene, entries, (entry) => planVoid(scene, entry))
  },

  edit({ stage, random, order, model, key }) {
    const stay = [...model.lines].map(
      ([name, { units, shipped }]) => [name, random.pick([units, units, shipped])] as const,
    )
    // Units at another price would get a second line for their variant, which the model has no place for.
    const come = Object.entries(drawItems(random))
      .slice(0, 1)
      .filter(([name, units]) => model.isOneLine(name, units))
    const items = Object.fromEntries([...stay, ...come].filter(([, units]) => units > 0))
    const draft = { lines: toLines(items), edit: { order: order.id }, today: stage.today }
    const record = (): void => {
      const after = stage.shop.get(order.id)
      model.edit(items, hasParcel(order), (name) => Number(after.quote!.lines[findLine(after, name)]!.rate))
    }
    return { command: { kind: 'order.edit', hash: key, draft }, record }
  },

  exchange: withVariant(planExchange),

  /** Makes an exchange, and undoes it at once. */
  undoExchange: withVariant((scene, name) => ({
    ...planExchange(scene, name),
    next: () => planUndoing(scene.model.family.at(-1)!),
  })),

  undoExchangeLater({ stage, order, model }) {
    if (order.exchangeFor === undefined) return null
    // If an edit has added the returned variant again, it would get a second line, which the model has no place for.
    const first = stage.seen.get(order.exchangeFor.order)!
    const { lines } = listExchanges(first).find((one) => one.order === order.id)!.credit
    return lines.every(({ line }) => findLine(first, first.lines[line]!.variant) === line)
      ? planUndoing(model)
      : null
  },

  cancel: (scene) => ({
    command: transition(scene, { to: 'cancelled' }),
    record: () => void (scene.model.isCancelled = true),
  }),

  reopen: (scene) => ({
    command: transition(scene, { to: 'reopened' }),
    record: () => void (scene.model.isCancelled = false),
  }),

  /** Does what the primary's job does for an order whose deadline may have passed. */
  expire: ({ order, model }) =>
    (order.payBy ?? order.confirmBy) === undefined
      ? null
      : {
          command: { kind: 'order.expire', order: order.id },
          record(findAdded) {
            if (!findAdded('expired')) return
            const money = model.held - [...model.cardShares.values()].reduce((sum, one) => sum + one, 0)
            const isUntouched = money <= 0 && model.parcels.length === 0 && !model.isInReview
            demand('status', isUntouched, 'an order has expired that is paid, shipped or in review')
            model.isCancelled = true
          },
        },
} satisfies Events
