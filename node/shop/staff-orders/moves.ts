/**
 * Compares a draft with its order: which units stay, which go, and what the new ones take over from those.
 */

import { countReturnable, getQuote, getRemainder } from '../orders/ledger/ledger.ts'
import type { OrderRecord } from '../orders/order.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { sumByLine } from '../orders/shipments/shipments.ts'
import { computeCredit, valueKept } from '../quotes/credits.ts'
import { scale } from '../quotes/rounding.ts'
import { sumGross } from '../quotes/totals.ts'
import type { Draft } from './draft.ts'

/** What becomes of a line of a draft. Amounts are in minor units. */
export type Move = {
  /** The index of the edited order's line that it continues, or -1. */
  readonly origin: number
  /** The units that stay in that line as they are, and those that are charged. */
  readonly staying: number
  readonly coming: number
  /** Whether the charged units get a line of their own. */
  readonly isNew: boolean
  /** The price that was agreed or that staff have set. Without it, the catalog's applies. */
  readonly unitPrice: number | undefined
  /** The charged units that replace others one for one, and the part of the discount that those had. */
  readonly replacing: number
  readonly discount: number
  /** What was credited off the price of the units that the charged ones succeed. */
  readonly reduction: number
}

/** The moves of a draft's lines, and the units that go of each line of its order. */
export type Moves = { readonly moves: readonly Move[]; readonly going: readonly number[] }

/** Returns an edit in which a variant that is named once continues all of its lines, the oldest first. */
export function spreadOverLines(draft: Draft, order: OrderRecord): Draft {
  if (draft.edit === undefined) return draft
  const kept = getRemainder(order).quantities
  const further: Draft['lines'] = []
  const lines = draft.lines.map((wanted) => {
    const { variant, line, unitPrice } = wanted
    const own = [...kept.keys()].filter(
      (index) => kept[index]! > 0 && order.lines[index]!.variant === variant,
    )
    const isSole = draft.lines.every((other) => other === wanted || other.variant !== variant)
    if (!isSole || (line ?? unitPrice) !== undefined || own.length < 2) return wanted
    let left = wanted.quantity
    const [first, ...rest] = own.flatMap((index) => {
      const quantity = index === own.at(-1) ? left : Math.min(left, kept[index]!)
      left -= quantity
      return quantity === 0 ? [] : { ...wanted, line: index, quantity }
    })
    further.push(...rest)
    return first ?? wanted
  })
  return { ...draft, lines: [...lines, ...further] }
}

/** Returns the index of the edited order's line that each line continues, or -1. */
function findOrigins({ lines }: Draft, order: OrderRecord, kept: readonly number[]): number[] {
  const used = new Set(lines.map(({ line }) => line))
  return lines.map(({ variant, line }) => {
    const isFree = (index: number): boolean => kept[index]! > 0 && !used.has(index)
    const origin = line ?? order.lines.findIndex((old, index) => old.variant === variant && isFree(index))
    used.add(origin)
    return origin
  })
}

/** Returns a function that hands out the units that go of a line, with their discount and their reduction. */
function createTaker(order: OrderRecord, going: readonly number[], isExchange: boolean) {
  const quote = getQuote(order)
  const remainder = getRemainder(order)
  const taken = going.map(() => 0)
  // After a credit that named nothing, less may be left of the order than the returned units are worth.
  const { total, unassigned = [] } = computeCredit(quote, remainder, {
    quantities: going,
    shipping: null,
    amount: 0,
  })
  const shortfall = isExchange ? -sumGross(unassigned) : 0
  const sumMissing = (value: number): number =>
    shortfall > 0 ? scale(value, shortfall, total + shortfall) : 0
  let handedOut = 0
  const measure = (line: number) => {
    const { amount, discount, reduction = 0, quantity } = quote.lines[line]!
    const listed = scale(amount - discount + reduction, remainder.quantities[line]! - taken[line]!, quantity)
    return { listed, value: valueKept(quote, remainder, taken)[line]! }
  }
  return (line: number, unitsMax: number) => {
    const before = measure(line)
    const units = Math.max(0, Math.min(unitsMax, going[line]! - taken[line]!))
    taken[line]! += units
    const after = measure(line)
    const listed = before.listed - after.listed
    const value = before.value - after.value
    const missing = sumMissing(handedOut + value) - sumMissing(handedOut)
    handedOut += value
    const discount = units * order.lines[line]!.unitPrice - listed
    return { units, discount, reduction: listed - value + missing }
  }
}

/** Returns whether a variant is another size or color of a line's product, at its price then or now. */
function isEven(
  { variants }: OrderRows,
  variant: Draft['lines'][number]['variant'],
  line: OrderRecord['lines'][number],
) {
  const wanted = variants.get(variant)
  const old = variants.get(line.variant)
  // The product of a deleted variant is unknown, so its price alone decides.
  if (wanted === null || old === null) return wanted?.price === line.unitPrice
  if (old.handle !== wanted.handle) return false
  return wanted.price === old.price || wanted.price === line.unitPrice
}

/**
 * Lets each new line without a price of its own take over what is left of the price of the units that it
 * replaces.
 */
function matchReplacements(
  tables: OrderRows,
  order: OrderRecord,
  draft: Draft,
  { moves, going }: Moves,
): Move[] {
  const take = createTaker(order, going, draft.edit === undefined)
  const repriced = moves.map((move) => {
    if (move.origin < 0 || !move.isNew) return move
    return { ...move, reduction: take(move.origin, move.coming).reduction }
  })
  return repriced.map((given, index) => {
    if (given.unitPrice !== undefined) return given
    let move = given
    for (const [line, old] of order.lines.entries()) {
      if (
        (move.unitPrice ?? old.unitPrice) !== old.unitPrice ||
        !isEven(tables, draft.lines[index]!.variant, old)
      )
        continue
      const { units, discount, reduction } = take(line, move.coming - move.replacing)
      if (units === 0) continue
      move = {
        ...move,
        unitPrice: old.unitPrice,
        replacing: move.replacing + units,
        discount: move.discount + discount,
        reduction: move.reduction + reduction,
      }
    }
    return move
  })
}

/**
 * Returns the moves of a draft. A unit whose price changes goes and comes anew, unless it has shipped.
 * @param isAllRepriced Whether the code or the place of taxation changes.
 */
export function planMoves(
  tables: OrderRows,
  draft: Draft,
  order: OrderRecord | null,
  isAllRepriced: boolean,
): Moves {
  const carried = { replacing: 0, discount: 0, reduction: 0 }
  const added = draft.lines.map(({ quantity, unitPrice }): Move => {
    return { origin: -1, staying: 0, coming: quantity, isNew: true, unitPrice, ...carried }
  })
  if (order === null) return { moves: added, going: [] }
  const kept = getRemainder(order).quantities
  if (draft.edit === undefined) {
    const named = (draft.exchange?.lines ?? []).filter(({ line }) => line < kept.length)
    const going = sumByLine(order, named).map((units, line) => Math.min(units, kept[line]!))
    return { moves: matchReplacements(tables, order, draft, { moves: added, going }), going }
  }
  const shipped = countReturnable(order)
  const going = [...kept]
  const moves = findOrigins(draft, order, kept).map((origin, index): Move => {
    const old = order.lines[origin]
    if (old === undefined) return { ...added[index]!, origin: -1 }
    const { quantity, unitPrice = old.unitPrice } = draft.lines[index]!
    const isNew = isAllRepriced || unitPrice !== old.unitPrice
    const staying = Math.min(quantity, going[origin]!, isNew ? shipped[origin]! : Infinity)
    going[origin]! -= staying
    return { origin, staying, coming: quantity - staying, isNew, unitPrice, ...carried }
  })
  return { moves: matchReplacements(tables, order, draft, { moves, going }), going }
}
