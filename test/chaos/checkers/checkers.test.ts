/**
 * Tests the chaos checkers: no false positives on correct histories, and every corrupted history is caught.
 */

import { describe, expect, test } from 'vitest'
import { History, parseHistory, type Attempt, type CartSeen, type HistoryLine } from '#test/chaos/history.ts'
import { findShortfalls } from '#test/chaos/shortfalls.ts'
import { Timeline } from '#test/chaos/timeline.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { checkHistory } from './all.ts'
import { lateOrders } from './availability.ts'
import { carts } from './carts.ts'
import { PerfectShop } from './good-history.ts'
import {
  catalogCorruptions,
  accessCorruptions,
  nodeCorruptions,
  eventCorruptions,
  progressCorruptions,
} from './node-corruptions.ts'
import { cartCorruptions, orderCorruptions } from './order-corruptions.ts'

const goodSeeds = 60
const badSeeds = 15

const everything = [
  ...orderCorruptions,
  ...cartCorruptions,
  ...catalogCorruptions,
  ...nodeCorruptions,
  ...accessCorruptions,
  ...progressCorruptions,
  ...eventCorruptions,
]

describe('the checkers of chaos runs', () => {
  test('report no violation for the histories of a correct shop', () => {
    for (let seed = 1; seed <= goodSeeds; seed += 1) {
      const found = checkHistory(new History(new PerfectShop(seed).run()))
      expect({ seed, found }).toEqual({ seed, found: [] })
    }
  })

  test.each(everything)(
    'report a violation of $guarantee in a corrupted history: $what',
    ({ guarantee, words, corrupt }) => {
      let corrupted = 0
      for (let seed = 1; seed <= badSeeds; seed += 1) {
        const lines = new PerfectShop(seed).run()
        if (!corrupt(lines, seededRandom(seed))) continue
        corrupted += 1
        const found = checkHistory(new History(lines)).filter(
          (one) => one.guarantee === guarantee && words.test(one.text),
        )
        expect({ seed, found: found.length > 0 }).toEqual({ seed, found: true })
      }
      expect(corrupted).toBeGreaterThan(2)
    },
  )

  test('ignore a truncated last line of the history file', () => {
    const lines = new PerfectShop(1).run()
    const text = lines.map((line) => `${JSON.stringify(line)}\n`).join('')
    expect(parseHistory(text).lines).toEqual(lines)
    expect(parseHistory(text.slice(0, -5)).lines).toEqual(lines.slice(0, -1))
  })
})

const began: HistoryLine[] = [
  { type: 'run', seed: 1, nodes: 3, minutes: 1, command: '', patience: 1, atMs: 0 },
  ...['n1', 'n2', 'n3'].map((node): HistoryLine => ({ type: 'node', node, condition: 'live', atMs: 0 })),
  {
    type: 'view',
    calledMs: 0,
    atMs: 1,
    node: 'n1',
    term: 1,
    primary: 'n1',
    catalog: { version: 1, digest: '' },
    orders: null,
    settled: true,
    halted: null,
    members: ['n1', 'n2', 'n3'],
    voters: ['n1', 'n2', 'n3'],
    oldestMs: 0,
  },
]

test('an empty run has no violations, but does not pass because it tested nothing', () => {
  const history = new History(began)
  expect(checkHistory(history)).toEqual([])
  expect(findShortfalls(history)).toEqual([
    'the run did not reach its end',
    'no final state of "orders" was recorded',
    'no final state of "products" was recorded',
    'no final state of "cart" was recorded',
    'no final state of "stock" was recorded',
    'no final state of "payments" was recorded',
    'no final state of "mail" was recorded',
    'no fault happened',
    'no catalog read succeeded',
    'no cart change succeeded',
    'no order succeeded',
    'no tracked unit is sold at the end',
  ])
})

describe('the record of node states during a run', () => {
  const createTimeline = (more: HistoryLine[]): Timeline => new Timeline(new History([...began, ...more]))

  test('shows a quorum only while a majority of nodes is alive and connected in both directions', () => {
    const dead: HistoryLine = { type: 'node', node: 'n1', condition: 'dead', atMs: 10 }
    const back: HistoryLine = { type: 'node', node: 'n1', condition: 'live', atMs: 30 }
    const cut: HistoryLine = { type: 'cut', pairs: [['n2', 'n3']], atMs: 20 }
    const timeline = createTimeline([dead, cut, back])
    expect([5, 15, 25, 35].filter((atMs) => timeline.hasMajorityAt(atMs))).toEqual([5, 15, 35])
    expect([15, 25, 35].map((atMs) => timeline.stableMajoritySince(atMs))).toEqual([10, null, 30])
  })

  test('counts a node as serving during an interval only if it was never starting, paused or down in that interval', () => {
    const paused: HistoryLine = { type: 'node', node: 'n1', condition: 'paused', atMs: 10 }
    const back: HistoryLine = { type: 'node', node: 'n1', condition: 'live', atMs: 20 }
    const timeline = createTimeline([paused, back])
    expect(timeline.isServing('n1', 1, 9)).toBe(true)
    expect(timeline.isServing('n1', 5, 25)).toBe(false)
    expect(timeline.isServing('n1', 20, 25)).toBe(true)
    expect(timeline.isServing('n9', 20, 25)).toBe(false)
    expect(timeline.hasAvailable(['n1', 'n2'], 2, 5, 25)).toBe(false)
    expect(timeline.hasAtMostUnavailable(1, 5, 25)).toBe(true)
    expect(timeline.wasDisturbed(0, 9)).toBe(false)
    expect(timeline.wasDisturbed(0, 11)).toBe(true)
  })
})

describe('the check of order latency', () => {
  const attempt = (atMs: number, more: Partial<Attempt>): Attempt => ({
    type: 'attempt',
    process: 's1',
    operation: 1,
    kind: 'order.place',
    node: 'n1',
    calledMs: atMs,
    returnedMs: atMs + 10,
    outcome: 'fail',
    status: 503,
    problem: 'no-home',
    input: {},
    output: {},
    ...more,
  })
  const lateIn = (attempts: Attempt[], more: HistoryLine[] = []): number => {
    const history = new History([...began, ...more, ...attempts])
    return lateOrders(history, new Timeline(history)).length
  }
  const lacking = {
    output: { detail: 'not all of the cart is known at this node yet; nothing was ordered' },
  }
  const refused = { status: 409, problem: 'empty-cart' }

  test('accepts a late refusal only if the shopper was told in time that the cart is incomplete', () => {
    expect(lateIn([attempt(100, lacking), attempt(5_000, refused)])).toBe(0)
    expect(lateIn([attempt(100, {}), attempt(5_000, refused)])).toBe(1)
    expect(lateIn([attempt(100, {}), attempt(4_000, lacking), attempt(5_000, refused)])).toBe(1)
    const placed = { outcome: 'ok', status: 201, problem: null } as const
    const refusedFull = [attempt(100, {}), attempt(4_000, { problem: 'disk-full' }), attempt(5_000, placed)]
    // A home server with a full disk hands off its users.
    const full: HistoryLine = { type: 'node', node: 'n1', condition: 'full', atMs: 50 }
    expect(lateIn(refusedFull, [full])).toBe(1)
    expect(lateIn([attempt(100, lacking), attempt(5_000, placed)])).toBe(1)
  })
})

describe('the check of carts that are accessed through any node', () => {
  const getCart = (home: string, quantity: number, complete = true): CartSeen => ({
    user: 'u',
    home,
    complete,
    hash: '',
    items: quantity === 0 ? [] : [{ sku: 'A', quantity, unitPrice: 1 }],
    total: quantity,
  })
  let operations = 0
  const done = (kind: Attempt['kind'], atMs: number, cart: CartSeen): Attempt => ({
    type: 'attempt',
    process: 's1',
    operation: (operations += 1),
    kind,
    node: 'n1',
    calledMs: atMs,
    returnedMs: atMs + 50,
    outcome: 'ok',
    status: 200,
    problem: null,
    input: { user: 'u', sku: 'A', quantity: 1, key: String(operations) },
    output: { cart, acks: 2 },
  })
  const found = (...lines: HistoryLine[]): string[] => {
    const history = new History([...began, ...lines])
    return carts.check(history, new Timeline(history)).map(({ guarantee }) => guarantee)
  }
  const paused: HistoryLine = { type: 'node', node: 'n3', condition: 'paused', atMs: 50 }
  const added = done('cart.add', 100, getCart('n2', 1))
  const end = (cart: CartSeen): HistoryLine => ({
    type: 'final',
    of: 'cart',
    process: 's1',
    user: 'u',
    cart,
    atMs: 9_000,
  })

  test('lets an item survive its removal only if a node was recently unresponsive, so that the home server may not have seen the item', () => {
    const left = [added, done('cart.remove', 200, getCart('n2', 1)), done('cart.view', 300, getCart('n2', 1))]
    expect(found(...left)).toEqual(['P6', 'P6'])
    expect(found(paused, ...left)).toEqual([])
  })

  test('reports an item that reappears after a response showed it as removed, even if a node was unresponsive', () => {
    const back = [added, done('cart.remove', 200, getCart('n2', 0)), done('cart.view', 300, getCart('n2', 1))]
    expect(found(paused, ...back)).toEqual(['P6'])
  })

  test('lets a removed item reappear if a node was unresponsive and an order with an unknown outcome may have reserved the item', () => {
    const order = { ...done('order.place', 150, getCart('n2', 0)), outcome: 'unknown', output: {} } as const
    const back = [
      added,
      order,
      done('cart.remove', 200, getCart('n2', 0)),
      done('cart.view', 300, getCart('n2', 1)),
    ]
    expect(found(paused, ...back)).toEqual([])
    expect(found(...back)).toEqual(['P6'])
  })

  test('lets an order of any cart buy a later addition only while its request may still be on its way', () => {
    const order = (hash: string, outcome: Attempt['outcome']): Attempt => ({
      ...done('order.place', 50, getCart('n2', 0)),
      outcome,
      status: 409,
      problem: 'out-of-stock',
      input: { user: 'u', key: 'order', hash },
      output: {},
    })
    const gone = [added, done('cart.view', 300, getCart('n2', 0))]
    expect(found(order('*', 'unknown'), ...gone)).toEqual([])
    expect(found(order('*', 'fail'), ...gone)).toEqual(['P5'])
    expect(found(order('of an earlier cart', 'unknown'), ...gone)).toEqual(['P5'])
    // No such order is stored in the end, so the item was lost.
    expect(found(order('*', 'unknown'), ...gone, end(getCart('n2', 0)))).toEqual(['P5'])
  })

  test('lets a change be missing until the end of the run if a new home server marked its response as incomplete', () => {
    const moved = [
      added,
      done('cart.add', 200, getCart('n3', 2, false)),
      done('cart.view', 300, getCart('n3', 1)),
    ]
    expect(found(...moved)).toEqual([])
    expect(found(...moved, end(getCart('n3', 2)))).toEqual([])
    expect(found(...moved, end(getCart('n3', 1)))).toEqual(['P5'])
    expect(found(...moved.with(1, done('cart.add', 200, getCart('n3', 2))))).toEqual(['P5'])
  })
})
