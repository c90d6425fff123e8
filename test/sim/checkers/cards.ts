/**
 * Checks gift cards against their movements, and those against the orders (P32). It imports nothing from the
 * product, and the chaos test uses it too.
 */

/** A change of a card's balance, in minor units. */
export type BookedMovement = {
  readonly amount: number
  readonly reason: string
  readonly order?: string | undefined
  readonly reference?: string | undefined
}

/** What the checks need to know of a shop at rest. */
export type CardBooks = {
  /** Each card with its movements, oldest first. */
  readonly cards: readonly {
    readonly id: string
    readonly balance: number
    readonly movements: readonly BookedMovement[]
  }[]
  /** What each order's history says that cards have paid, and have got of its refunds. */
  readonly orders: readonly { readonly id: string; readonly paid: number; readonly refunded: number }[]
  /** The debits that tills have sent. `isDone` is null if the till never learned the outcome. */
  readonly debits: readonly { readonly reference: string; readonly isDone: boolean | null }[]
}

type Entry = {
  readonly status: string
  readonly giftCards?: readonly { readonly amount: number }[] | undefined
}

function sum(items: readonly { readonly amount: number }[]): number {
  return items.reduce((total, { amount }) => total + amount, 0)
}

/** Sums the cards' shares in an order's history. */
export function toCardOrder({ id, history }: { id: string; history: readonly Entry[] }) {
  const sumShares = (name: string): number =>
    sum(history.flatMap(({ status, giftCards = [] }) => (status === name ? giftCards : [])))
  return { id, paid: sumShares('paid'), refunded: sumShares('refunded') - sumShares('refund-failed') }
}

/** Returns a sentence for each violation. */
export function* checkCards({ cards, orders, debits }: CardBooks): Generator<string> {
  for (const { id, balance, movements } of cards) {
    if (sum(movements) !== balance) yield `card ${id} has ${balance}, and its movements are ${sum(movements)}`
    if (movements.some((_movement, at) => sum(movements.slice(0, at + 1)) < 0))
      yield `card ${id} was overdrawn`
  }
  const all = cards.flatMap(({ movements }) => movements)
  const byOrder = Map.groupBy(all, ({ order }) => order)
  byOrder.delete(undefined)
  for (const { id, paid, refunded } of orders) {
    const own = byOrder.get(id) ?? []
    byOrder.delete(id)
    const spent = -sum(own.filter(({ reason }) => reason === 'spent'))
    const returned = sum(own.filter(({ reason }) => ['returned', 'credited', 'voided'].includes(reason)))
    if (spent !== paid) yield `cards have paid ${paid} of order ${id}, and have lost ${spent}`
    if (returned !== refunded)
      yield `order ${id} has refunded ${refunded} to cards, and they have got ${returned}`
  }
  for (const id of byOrder.keys()) yield `a card has a movement for order ${id}, which does not exist`
  for (const { reference, isDone } of debits) {
    const { length } = all.filter((movement) => movement.reference === reference)
    if (isDone === null ? length > 1 : length !== Number(isDone))
      yield `the debit ${reference} was ${isDone ? 'acknowledged' : 'not acknowledged'}, and is there ${length} times`
  }
}
