/** Helpers that corrupt a correct history, to test the checkers. */

import type { Attempt, HistoryLine } from '#test/chaos/history.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'

/** Corrupts a history in place. Returns false if it has no suitable line. */
export type Corruption = (lines: HistoryLine[], random: SeededRandom) => boolean
export type CorruptionCase = {
  readonly what: string
  readonly guarantee: string
  readonly words: RegExp
  readonly corrupt: Corruption
}

export function findIndexes<T extends HistoryLine>(
  lines: readonly HistoryLine[],
  is: (line: HistoryLine) => line is T,
): number[] {
  return lines.flatMap((line, index) => (is(line) ? [index] : []))
}

/** Returns a corruption that replaces one random matching line. */
export function replaceOne<T extends HistoryLine>(
  is: (line: HistoryLine) => line is T,
  make: (line: T, lines: readonly HistoryLine[]) => HistoryLine,
): Corruption {
  return (lines, random) => {
    const places = findIndexes(lines, is)
    if (places.length === 0) return false
    const place = random.pick(places)
    lines[place] = make(lines[place] as T, lines)
    return true
  }
}

export const isAttempt =
  (test: (attempt: Attempt) => boolean) =>
  (line: HistoryLine): line is Attempt =>
    line.type === 'attempt' && test(line)

export type FinalOrders = Extract<HistoryLine, { type: 'final'; of: 'orders' }>
export type FinalStock = Extract<HistoryLine, { type: 'final'; of: 'stock' }>
export type FinalCart = Extract<HistoryLine, { type: 'final'; of: 'cart' }>
export type FinalReplicas = Extract<HistoryLine, { type: 'final'; of: 'replicas' }>
export type FinalProducts = Extract<HistoryLine, { type: 'final'; of: 'products' }>
export type FinalProgram = Extract<HistoryLine, { type: 'final'; of: 'program' }>
export type FinalViews = Extract<HistoryLine, { type: 'final'; of: 'views' }>
export type ViewLine = Extract<HistoryLine, { type: 'view' }>
export const isFinal =
  <T extends HistoryLine>(of: string) =>
  (line: HistoryLine): line is T =>
    line.type === 'final' && line.of === of

/** Applies `change` to the final orders of every voter, so that the voters still agree. */
export function corruptFinalOrders(
  change: (orders: FinalOrders['orders']) => FinalOrders['orders'],
): Corruption {
  return (lines) => {
    let isChanged = false
    lines.forEach((line, index) => {
      if (!isFinal<FinalOrders>('orders')(line)) return
      const orders = change(line.orders)
      isChanged ||= JSON.stringify(orders) !== JSON.stringify(line.orders)
      lines[index] = { ...line, orders }
    })
    return isChanged
  }
}

export function isPlaced(attempt: Attempt): boolean {
  return attempt.kind === 'order.place' && attempt.status === 201
}

/** Returns the id of the first order that was acknowledged as placed. */
export function findPlacedOrderId(lines: readonly HistoryLine[]): string {
  return lines.find(isAttempt(isPlaced))?.output.order?.id ?? ''
}

export const corruptPlacedOrder =
  (change: (id: string) => (orders: FinalOrders['orders']) => FinalOrders['orders']): Corruption =>
  (lines, random) =>
    corruptFinalOrders(change(findPlacedOrderId(lines)))(lines, random)

export const lostItem = (line: Attempt): Attempt => {
  const { cart } = line.output
  return cart === undefined ? line : { ...line, output: { ...line.output, cart: { ...cart, items: [] } } }
}

export function isFullView({ kind, outcome, output }: Attempt): boolean {
  return kind === 'cart.view' && outcome === 'ok' && (output.cart?.items.length ?? 0) > 0
}
