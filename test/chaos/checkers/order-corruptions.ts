/** Corruptions of a history that each violate one guarantee about orders, stock or carts. */

import type { Attempt } from '#test/chaos/history.ts'
import {
  isFinal,
  isAttempt,
  isFullView,
  isPlaced,
  lostItem,
  findIndexes,
  replaceOne,
  corruptFinalOrders,
  corruptPlacedOrder,
  findPlacedOrderId,
  type CorruptionCase,
  type FinalCart,
  type FinalOrders,
  type FinalReplicas,
  type FinalStock,
  type Corruption,
} from './corruptions.ts'

export const orderCorruptions: CorruptionCase[] = [
  {
    what: 'an order that got 201 is lost',
    guarantee: 'P2',
    words: /is lost/,
    corrupt: corruptPlacedOrder((id) => (orders) => orders.filter((order) => order.id !== id)),
  },
  {
    what: 'an order that got 201 is refused in the end',
    guarantee: 'P2',
    words: /got 201, and is refused/,
    corrupt: corruptPlacedOrder(
      (id) => (orders) =>
        orders.map((order) => (order.id === id ? { ...order, status: 'refused', number: null } : order)),
    ),
  },
  {
    what: 'a placed order’s total has changed in the end',
    guarantee: 'P2',
    words: /was .* and is .* in the end/,
    corrupt: corruptPlacedOrder(
      (id) => (orders) =>
        orders.map((order) => (order.id === id ? { ...order, total: order.total + 1 } : order)),
    ),
  },
  {
    what: 'the voters have different orders',
    guarantee: 'P2',
    words: /differs/,
    corrupt: replaceOne(isFinal<FinalOrders>('orders'), (line) => ({
      ...line,
      orders: line.orders.slice(1),
    })),
  },
  {
    what: 'an order is stored twice',
    guarantee: 'P2',
    words: /twice/,
    corrupt: corruptFinalOrders((orders) => [...orders, ...orders.slice(0, 1)]),
  },
  {
    what: 'two orders have the same number',
    guarantee: 'P2',
    words: /have number/,
    corrupt: corruptFinalOrders((orders) =>
      orders.filter(({ number }) => number !== null).length < 2
        ? orders
        : orders.map((order) => (order.number === null ? order : { ...order, number: 'S-1' })),
    ),
  },
  {
    what: 'an order is pending forever',
    guarantee: 'P3',
    words: /is pending in the end/,
    corrupt: (lines, random) => {
      const id = findPlacedOrderId(lines)
      const place = findIndexes(
        lines,
        isAttempt((attempt) => attempt.output.order?.id === id),
      )[0]
      if (place === undefined) return false
      const line = lines[place] as Attempt
      lines[place] = { ...line, status: 202 }
      return corruptFinalOrders((orders) =>
        orders.map((order) => (order.id === id ? { ...order, status: 'pending', number: null } : order)),
      )(lines, random)
    },
  },
  {
    what: 'an order exists without a request',
    guarantee: 'P4',
    words: /no client sent/,
    corrupt: corruptFinalOrders((orders) =>
      orders.map((order, index) => (index === 0 ? { ...order, id: 'o0' } : order)),
    ),
  },
  {
    what: 'a refused order is placed',
    guarantee: 'P4',
    words: /was refused \(empty-cart\), and is placed/,
    corrupt: (lines) => {
      const place = findIndexes(lines, isAttempt(isPlaced))[0]
      if (place === undefined) return false
      const line = lines[place] as Attempt
      lines[place] = { ...line, outcome: 'fail', status: 409, problem: 'empty-cart', output: {} }
      return true
    },
  },
  {
    what: 'an order that always got 503 is placed',
    guarantee: 'P2',
    words: /always refused/,
    corrupt: (lines) => {
      const id = findPlacedOrderId(lines)
      const places = findIndexes(
        lines,
        isAttempt((attempt) => attempt.kind === 'order.place' && attempt.output.order?.id === id),
      )
      const operation = (lines[places[0] ?? 0] as Attempt).operation
      for (const place of findIndexes(
        lines,
        isAttempt((attempt) => attempt.operation === operation),
      ))
        lines[place] = {
          ...(lines[place] as Attempt),
          outcome: 'fail',
          status: 503,
          problem: 'no-primary',
          output: {},
        }
      return places.length > 0
    },
  },
  {
    what: 'one idempotency key returns two orders',
    guarantee: 'P4',
    words: /returned order/,
    corrupt: replaceOne(isAttempt(isPlaced), (line) => ({
      ...line,
      output: { order: { ...(line.output.order as never as { id: string }), id: 'o1' } as never },
    })),
  },
  {
    what: 'an item is charged at a price that the shopper did not see',
    guarantee: 'P7',
    words: /the shopper saw/,
    corrupt: (lines) => {
      const operation = lines.find(isAttempt(isPlaced))?.operation
      const places = findIndexes(
        lines,
        isAttempt((attempt) => attempt.operation === operation),
      )
      for (const place of places) {
        const line = lines[place] as Attempt
        const seen = (line.input.seen ?? []).map((one) => ({ ...one, unitPrice: 1 }))
        lines[place] = { ...line, input: { ...line.input, seen } }
      }
      return places.length > 0
    },
  },
  {
    what: 'an order costs more than the shopper saw',
    guarantee: 'P7',
    words: /costs \d+; the shopper saw/,
    corrupt: (lines) => {
      const key = lines.find(isAttempt(isPlaced))?.input.key
      for (const [index, line] of lines.entries())
        if (line.type === 'attempt' && line.input.key === key)
          lines[index] = { ...line, input: { ...line.input, total: 1 } }
      return key !== undefined
    },
  },
  {
    what: 'an order is placed after its only attempt got out-of-stock',
    guarantee: 'P17',
    words: /was refused \(out-of-stock\), and is placed/,
    corrupt: (lines, random) => {
      const countAttempts = (key: string | undefined): number =>
        lines.filter(isAttempt(({ input }) => input.key === key)).length
      return replaceOne(
        isAttempt((attempt) => isPlaced(attempt) && countAttempts(attempt.input.key) === 1),
        (line) => ({ ...line, outcome: 'fail', status: 409, problem: 'out-of-stock', output: {} }),
      )(lines, random)
    },
  },
  {
    what: 'a unit is neither in stock nor sold',
    guarantee: 'P17',
    words: /0 in stock and 5 sold, but 6 were supplied/,
    corrupt: replaceOne(isFinal<FinalStock>('stock'), (line) => ({ ...line, left: 0 })),
  },
  {
    what: 'a shipped unit is still committed',
    guarantee: 'P17',
    words: /3 committed, but 2 in open orders/,
    corrupt: replaceOne(isFinal<FinalStock>('stock'), (line) => ({ ...line, committed: 3 })),
  },
  {
    what: 'a store has sold a unit of the main stock',
    guarantee: 'P17',
    words: /oversold in one stock/,
    corrupt: replaceOne(isFinal<FinalStock>('stock'), (line) => ({ ...line, lowest: -1 })),
  },
  {
    what: 'a variant is oversold',
    guarantee: 'P17',
    words: /oversold/,
    corrupt: replaceOne(isFinal<FinalStock>('stock'), (line) => ({ ...line, sold: 7, left: -1 })),
  },
]

/** Makes a removed item reappear in the response that `where` selects. */
const corruptRemoval =
  (where: (removal: Attempt, attempts: readonly Attempt[]) => Attempt | undefined): Corruption =>
  (lines) => {
    const attempts = lines.filter(isAttempt(() => true))
    for (const removal of attempts) {
      const earlier = attempts.filter(
        ({ process, calledMs }) => process === removal.process && calledMs < removal.calledMs,
      )
      // A change with an unknown outcome may or may not be in the cart.
      if (earlier.some(({ outcome }) => outcome === 'unknown')) continue
      const before = earlier.findLast(({ output }) => output.cart !== undefined)?.output.cart
      const shown = where(removal, attempts)
      const isRemoval = removal.kind === 'cart.clear' && removal.outcome === 'ok'
      if (!isRemoval || !before?.items.length || shown?.output.cart === undefined) continue
      const { items } = shown.output.cart
      const getQuantity = (sku: string): number => items.find((item) => item.sku === sku)?.quantity ?? 0
      const back = before.items.map((item) => ({ ...item, quantity: item.quantity + getQuantity(item.sku) }))
      const cart = { ...shown.output.cart, items: back }
      lines[lines.indexOf(shown)] = { ...shown, output: { ...shown.output, cart } }
      return true
    }
    return false
  }

export const cartCorruptions: CorruptionCase[] = [
  {
    what: 'an item stays in the cart after its removal was acknowledged',
    guarantee: 'P6',
    words: /at most \d+ can be there/,
    corrupt: corruptRemoval((removal) => removal),
  },
  {
    what: 'a removed item is back at the next read',
    guarantee: 'P6',
    words: /at most \d+ can be there/,
    corrupt: corruptRemoval((removal, attempts) =>
      attempts.find(
        ({ process, calledMs, output }) =>
          process === removal.process && calledMs > removal.calledMs && output.cart !== undefined,
      ),
    ),
  },
  {
    what: 'an acknowledged addition is missing at the next read',
    guarantee: 'P5',
    words: /at least \d+ were acknowledged/,
    corrupt: replaceOne(
      isAttempt(
        (attempt) =>
          attempt.kind === 'cart.add' &&
          attempt.outcome === 'ok' &&
          (attempt.output.cart?.items.length ?? 0) > 0,
      ),
      lostItem,
    ),
  },
  {
    what: 'an acknowledged addition is missing in the end',
    guarantee: 'P5',
    words: /in the end, once/,
    corrupt: (lines) => {
      const like = lines.find(
        isAttempt(
          ({ kind, outcome, output }) => kind === 'cart.add' && outcome === 'ok' && output.acks === 2,
        ),
      )
      const cart = like?.output.cart
      if (like === undefined || cart === undefined) return false
      const input = { ...like.input, user: 'once', sku: 'A', quantity: 1 }
      const items = [{ sku: 'A', quantity: 1, unitPrice: 1 }]
      const output = { ...like.output, cart: { ...cart, user: 'once', items } }
      lines.push({ ...like, process: 'once', operation: 9_000, input, output })
      const empty = { ...cart, user: 'once', items: [] }
      lines.push({ type: 'final', of: 'cart', process: 'once', user: 'once', cart: empty, atMs: 1e7 })
      return true
    },
  },
  {
    what: 'a cart has more units than were added',
    guarantee: 'P6',
    words: /at most \d+ can be there/,
    corrupt: replaceOne(isAttempt(isFullView), (line) => {
      const cart = line.output.cart
      if (cart === undefined) return line
      const items = cart.items.map((item) => ({ ...item, quantity: item.quantity + 1_000 }))
      return { ...line, output: { ...line.output, cart: { ...cart, items } } }
    }),
  },
  {
    what: 'a removed entry is back',
    guarantee: 'P6',
    words: /at most 0 can be there/,
    corrupt: replaceOne(
      isAttempt(({ kind, outcome }) => kind === 'cart.clear' && outcome === 'ok'),
      (line) => {
        const cart = line.output.cart
        if (cart === undefined) return line
        const items = [{ sku: 'Z', quantity: 1, unitPrice: 1 }]
        return { ...line, output: { ...line.output, cart: { ...cart, items } } }
      },
    ),
  },
  {
    what: 'an order has more units than were added to the cart',
    guarantee: 'P4',
    words: /put in \d+ at most/,
    corrupt: corruptFinalOrders((orders) =>
      orders.map((order) => ({
        ...order,
        lines: order.lines.map((line) => ({ ...line, quantity: line.quantity + 10_000 })),
      })),
    ),
  },
  {
    what: 'replicas of a cart differ',
    guarantee: 'P6',
    words: /replicas/,
    corrupt: replaceOne(isFinal<FinalReplicas>('replicas'), (line) => ({
      ...line,
      copies: { ...line.copies, n3: '' },
    })),
  },
  {
    what: 'a cart stays incomplete',
    guarantee: 'P5',
    words: /not complete/,
    corrupt: replaceOne(isFinal<FinalCart>('cart'), (line) => ({
      ...line,
      cart: { ...line.cart, complete: false },
    })),
  },
]
