/**
 * What an entry does to its order. An order's state is the sum of its entries' effects, so reading an order runs
 * no rule. This file has only that arithmetic, and `decide.ts` has the rules.
 */

import { z } from 'zod'
import { orderStatusSchema, type OrderStatus } from '#node/shop/orders/parts.ts'

/** The sums of an order's money. `Ledger` describes them. */
const sumSchema = z.enum(['paid', 'refunded', 'refunding', 'credited', 'writtenOff', 'zeroPayments'])
/** An order's sums, in minor units. */
export type Sums = Record<z.infer<typeof sumSchema>, number>

/**
 * The places of a unit. Each unit of a placed order is in exactly one:
 * - `toShip`: the shop has yet to send it or hand it over.
 * - `atCounter`: it is ready for pickup.
 * - `withCustomer`: it has shipped, or was collected or handed over.
 * - `awaited`: it was credited, and has yet to come back.
 *
 * In the other places, the unit is out of the order:
 * - `removed`: it was credited before it shipped.
 * - `cancelled`: it had not shipped when the order was canceled or refunded.
 * - `restocked`: it was credited after it shipped, and is for sale again.
 * - `discarded`: it came back, but is not fit for sale.
 * - `kept`: it was credited after it shipped, and the shop does not expect it back.
 */
export const placeSchema = z.enum([
  'toShip',
  'atCounter',
  'withCustomer',
  'awaited',
  'removed',
  'cancelled',
  'restocked',
  'discarded',
  'kept',
])
/** Where a unit of an order is. */
export type Place = z.infer<typeof placeSchema>

/**
 * The places, and two counts beside them. `overshipped` units have left by mistake. `stock` is what the order has
 * added to the stock, so it is negative while the order holds units.
 */
const countSchema = z.enum([...placeSchema.options, 'overshipped', 'stock'])
/** Each count of an order's units, by the index of the line. */
export type Counts = Record<z.infer<typeof countSchema>, number[]>

/** The schema of {@link Effects}. */
export const effectsSchema = z.object({
  /** The order's new status. Absent if the status stays. */
  status: orderStatusSchema.optional(),
  /** What the entry adds to the sums. */
  money: z.partialRecord(sumSchema, z.int()).optional(),
  /** What the entry adds to the counts, by the index of the line. */
  units: z.partialRecord(countSchema, z.array(z.int())).optional(),
})
/** What one entry changes. For example, a shipment of two units has `{ toShip: [-2], withCustomer: [2] }`. */
export type Effects = z.infer<typeof effectsSchema>

/** An order's state after one of its entries. */
export type State = { status: OrderStatus; readonly money: Sums; readonly units: Counts }

/** Returns the sums of an order without entries. */
export function createSums(): Sums {
  return { paid: 0, refunded: 0, refunding: 0, credited: 0, writtenOff: 0, zeroPayments: 0 }
}

/** Returns the counts of an order without entries. */
export function createCounts(lineCount: number): Counts {
  const counts: Partial<Counts> = {}
  for (const name of countSchema.options) counts[name] = Array<number>(lineCount).fill(0)
  return counts as Counts
}

/** Adds an entry's money to `sums`. */
export function addMoney(sums: Sums, { money }: Effects = {}): void {
  if (money) for (const name of sumSchema.options) sums[name] += money[name] ?? 0
}

/**
 * Adds an entry's units to `counts`, or with a `sign` of -1 subtracts them. It skips the lines that `counts` lacks:
 * the edit that has replaced those lines has brought their counts back to 0.
 */
export function addUnits(counts: Counts, { units }: Effects = {}, sign = 1): void {
  for (const name in units) {
    const changes = units[name as keyof Counts]!
    const count = counts[name as keyof Counts]
    for (let line = Math.min(count.length, changes.length); line-- > 0;) count[line]! += sign * changes[line]!
  }
}

/** Returns the effects that lead from one state to another, or undefined if the states are equal. */
export function subtractStates(after: State, before: State): Effects | undefined {
  const effects: Effects = {}
  if (after.status !== before.status) effects.status = after.status
  for (const name of sumSchema.options) {
    const change = after.money[name] - before.money[name]
    if (change !== 0) (effects.money ??= {})[name] = change
  }
  for (const name of countSchema.options) {
    const [later, earlier] = [after.units[name], before.units[name]]
    const lines = later.length > earlier.length ? later : earlier
    const subtract = (_count: number, line: number): number => (later[line] ?? 0) - (earlier[line] ?? 0)
    if (later !== earlier && lines.some(subtract)) (effects.units ??= {})[name] = lines.map(subtract)
  }
  return (effects.status ?? effects.money ?? effects.units) && effects
}
