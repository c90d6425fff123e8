/**
 * The arithmetic of credits, and of charges that an edit adds later. A credit is for specific lines, for the
 * shipping, or **unassigned**: a plain amount, such as $5 of goodwill. `test/cases/totals.json` states the
 * rules.
 */

import { sum, sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { allocate, scale } from './rounding.ts'
import {
  computeTaxes,
  getDiscounted,
  sumGross,
  taxLineSchema,
  withSums,
  type TaxLine,
  type Totals,
  type TotalsLine,
} from './totals.ts'

/**
 * A credit: a reduction of what the shopper owes. Amounts outside the tax lines and `total` include tax only
 * if prices do.
 */
export const creditSchema = z.object({
  /**
   * `line` is the index of an order line, and `amount` is the value of the units. With the quantity 0, it is
   * a price reduction.
   */
  lines: z.array(z.object({ line: z.int(), quantity: z.int(), amount: z.int() })),
  /**
   * The credited part of the shipping, or null. `shippingShares` splits it among the entries of the order's
   * `shipping`.
   */
  shipping: z.int().nullable(),
  shippingShares: z.array(z.int()).optional(),
  /** The restocking fee: the part of the value of the lines and shipping that the shop keeps. */
  fee: z.int().optional(),
  /**
   * The part of `taxes` that is a plain amount, and not for specific lines or the shipping. It is negative if
   * earlier plain amounts are counted toward this credit's lines. For example, after a $5 goodwill credit,
   * returning the only $30 shirt credits $25, and this is −$5.
   */
  unassigned: z.array(taxLineSchema).optional(),
  taxes: z.array(taxLineSchema),
  total: z.int(),
})
/** A reduction of what the shopper owes. */
export type Credit = z.infer<typeof creditSchema>

/** What remains of an order after its credits. */
export type Remainder = {
  /** The units of each line, and their value. */
  readonly quantities: readonly number[]
  readonly values: readonly number[]
  /**
   * What is left of each share of the shipping. `hasShipping` is also true for free shipping, until a credit
   * includes it.
   */
  readonly shipping: readonly number[]
  readonly hasShipping: boolean
  /** The net amount and the tax that remain at each tax rate. */
  readonly taxes: readonly TaxLine[]
  /** The sum of the credits that are plain amounts, by the tax rates at which they are currently booked. */
  readonly unassigned: readonly TaxLine[]
}

/** What to credit. It must not exceed the remainder. */
export type CreditRequest = {
  /**
   * `quantities` has the units to credit of each line. `reductions` has a price reduction on the units that
   * the customer keeps.
   */
  readonly quantities: readonly number[]
  readonly reductions?: readonly number[]
  /**
   * The value that each line should have afterward. By default, the remaining units keep their share of the
   * line's value.
   */
  readonly values?: readonly number[]
  readonly shipping: number | null
  /**
   * How `shipping` is split among the order's shipping shares. By default, in proportion to what is left of
   * each.
   */
  readonly shippingShares?: readonly number[]
  /** An additional plain amount, which is not for specific lines or the shipping. It includes tax. */
  readonly amount: number
  /** The restocking fee. It is capped at the value of the credited lines and shipping. */
  readonly fee?: number
  /**
   * Whether earlier credits of plain amounts were really for these lines and this shipping, so that only the
   * rest is credited now.
   */
  readonly alreadyCredited?: boolean
}

/**
 * One row for each tax rate of an order. A row has the amount of each named tax, followed by the net amount.
 */
type Amounts = number[][]

/**
 * Sums tax lines into one row for each of the order's rates. Missing rates get zeros: a credit has no line
 * for a rate that an edit added later.
 */
function toAmounts(totals: Totals, taxes: readonly TaxLine[]): Amounts {
  const byRate = Map.groupBy(taxes, ({ rate }) => rate)
  return totals.taxes.map(({ rate, parts: names }) => {
    const lines = byRate.get(rate) ?? []
    const named = names?.map((_, at) => sumBy(lines, ({ parts }) => parts?.[at]?.tax ?? 0))
    return [...(named ?? [sumBy(lines, (line) => line.tax)]), sumBy(lines, (line) => line.net)]
  })
}

function toTaxLines({ taxes }: Totals, amounts: Amounts): TaxLine[] {
  return taxes.map(({ rate, parts }, index) => {
    const row = amounts[index]!
    const named = parts && { parts: parts.map((part, at) => ({ ...part, tax: row[at]! })) }
    return { rate, net: row.at(-1)!, tax: sum(row.slice(0, -1)), ...named }
  })
}

function combine(one: Amounts, other: Amounts, operate: (left: number, right: number) => number): Amounts {
  return one.map((row, rate) => row.map((value, at) => operate(value, other[rate]![at]!)))
}

const add = (one: Amounts, other: Amounts): Amounts => combine(one, other, (left, right) => left + right)
const subtract = (one: Amounts, other: Amounts): Amounts => combine(one, other, (left, right) => left - right)
const sumAll = (amounts: Amounts): number => sum(amounts.flat())

/**
 * Returns a part of `amounts` that sums to `gross`, taken proportionally from each. If they sum to less,
 * returns all of them.
 */
function takePart(amounts: Amounts, gross: number): Amounts {
  // Clamp negative values to 0. If two named taxes both round up, a net amount of -1 can remain.
  const rows = amounts.map((row) => row.map((value) => Math.max(0, value)))
  const shares = allocate(Math.min(gross, sumAll(rows)), rows.map(sum))
  return rows.map((row, rate) => allocate(shares[rate]!, row))
}

/**
 * Takes the `wanted` amounts from the `available` ones, rate by rate. Any shortfall, and the `further`
 * amount, are taken proportionally from what is left at all rates.
 */
function takeLike(available: Amounts, wanted: Amounts, further = 0): Amounts {
  const fitting = combine(wanted, available, Math.min)
  return add(fitting, takePart(subtract(available, fitting), sumAll(wanted) - sumAll(fitting) + further))
}

/** Returns what remains of an order after the credits. */
export function computeRemainder(totals: Totals, credits: readonly Credit[]): Remainder {
  const quantities = totals.lines.map((line) => line.quantity)
  const values = totals.lines.map(getDiscounted)
  const shipping = totals.shipping.map(({ amount }) => amount)
  const sumCredited = (field: 'taxes' | 'unassigned'): Amounts =>
    toAmounts(
      totals,
      credits.flatMap((credit) => credit[field] ?? []),
    )
  for (const credit of credits) {
    for (const { line, quantity, amount } of credit.lines) {
      quantities[line]! -= quantity
      values[line]! -= amount
    }
    for (const [index, share] of (credit.shippingShares ?? []).entries()) shipping[index]! -= share
  }
  const isUntouched = shipping.length > 0 && credits.every((credit) => credit.shipping === null)
  return {
    quantities,
    values,
    shipping,
    hasShipping: isUntouched || sum(shipping) > 0,
    taxes: toTaxLines(totals, subtract(toAmounts(totals, totals.taxes), sumCredited('taxes'))),
    unassigned: toTaxLines(totals, sumCredited('unassigned')),
  }
}

/**
 * Returns the value that each line keeps after the `returned` units are credited. Earlier reductions and
 * charges are spread evenly over a line's units. For example, if three $10 mugs got $3 off in total and one
 * is returned, the other two are worth $18.
 */
export function valueKept(totals: Totals, remainder: Remainder, returned: readonly number[]): number[] {
  const { amountStep } = totals
  return totals.lines.map(({ amount, discount, quantity }, line) => {
    const units = remainder.quantities[line]!
    const value = remainder.values[line]!
    const kept = units - (returned[line] ?? 0)
    // If the remaining units are at their full price, value them exactly. Units that were credited earlier
    // may have had a discount, and its rounding must not carry over to these.
    if (value === scale(amount, units, quantity)) return scale(amount, kept, quantity)
    const price = (count: number): number => scale(amount - discount, count, quantity, amountStep)
    const reduction = price(units) - value
    const share = Math.sign(reduction) * scale(Math.abs(reduction), kept, units, amountStep)
    return Math.max(0, Math.min(value, price(kept) - share))
  })
}

/** Computes the taxes of an order whose lines and shipping have these values. */
function computeAmounts(totals: Totals, values: readonly number[], shipping: readonly number[]): Amounts {
  const taxable = [
    // List the order's existing rates first, with amounts of 0. The rounding of named taxes depends on the
    // sequence of the rates, and lines that are added later must not change that sequence.
    ...totals.taxes.map(({ rate }) => ({ rate, amount: 0 })),
    ...totals.lines.map(({ rate }, line) => ({ rate, amount: values[line] ?? 0 })),
    ...totals.shipping.map(({ rate }, index) => ({ rate, amount: shipping[index] ?? 0 })),
  ]
  const names = new Map(totals.taxes.map(({ rate, parts }) => [rate, parts]))
  const amounts = toAmounts(totals, computeTaxes(taxable, totals.pricesIncludeTax, names, totals.amountStep))
  const rounded = amounts[totals.taxes.findIndex(({ rate }) => rate === totals.taxRounding?.rate)]
  // An edit or a credit can leave so little at this rate that the correction would make its tax negative.
  if (rounded !== undefined && rounded.at(-1) !== 0)
    rounded[0] = Math.max(0, rounded[0]! + totals.taxRounding!.amount)
  return amounts
}

/**
 * Deducts a restocking fee from the `returned` amounts, in proportion to their tax rates. The fee is taxed,
 * so the shop also keeps the tax on it.
 */
function deductFee(returned: Amounts, feeMax: number, { pricesIncludeTax, amountStep }: Totals) {
  if (pricesIncludeTax) {
    const kept = takePart(returned, feeMax)
    return { fee: sumAll(kept), rest: subtract(returned, kept) }
  }
  const nets = returned.map((row) => row.at(-1)!)
  const fee = Math.min(feeMax, sum(nets))
  const shares = allocate(fee, nets)
  const kept = returned.map((row, rate) => [
    ...row.slice(0, -1).map((tax) => scale(tax, shares[rate]!, nets[rate]!, amountStep)),
    shares[rate]!,
  ])
  return { fee, rest: subtract(returned, kept) }
}

/**
 * Computes a credit, as the difference between the order's value before and after it.
 *
 * A plain amount, such as goodwill, is split over the tax rates in proportion to what is owed at each. A
 * later return may then be worth more than is still owed at its rate. The missing part is taken from the
 * other rates, so the return is credited in full unless the whole order has too little left.
 *
 * No rate is ever credited more than it was charged, so crediting everything returns exactly the order's
 * total.
 */
export function computeCredit(totals: Totals, remainder: Remainder, request: CreditRequest): Credit {
  const { quantities, reductions = [], shipping } = request
  const kept = request.values ?? valueKept(totals, remainder, quantities)
  const shippingShares = [...(request.shippingShares ?? allocate(shipping ?? 0, remainder.shipping))]
  const after = computeAmounts(
    totals,
    kept.map((value, line) => value - (reductions[line] ?? 0)),
    remainder.shipping.map((value, index) => value - shippingShares[index]!),
  )
  const returned = subtract(computeAmounts(totals, remainder.values, remainder.shipping), after)
  const { fee, rest: itemized } = deductFee(returned, request.fee ?? 0, totals)
  const earlier =
    request.alreadyCredited === true && takeLike(toAmounts(totals, remainder.unassigned), itemized)
  const wanted = earlier ? subtract(itemized, earlier) : itemized
  const amounts = takeLike(toAmounts(totals, remainder.taxes), wanted, request.amount)
  const unassigned = subtract(amounts, itemized)
  const lines = kept.flatMap((value, line) =>
    [
      { line, quantity: quantities[line] ?? 0, amount: remainder.values[line]! - value },
      { line, quantity: 0, amount: reductions[line] ?? 0 },
    ].filter(({ quantity, amount }) => quantity + amount > 0),
  )
  return {
    lines,
    shipping,
    ...(shipping !== null && { shippingShares }),
    ...(fee > 0 && { fee }),
    ...(unassigned.flat().some(Boolean) && { unassigned: toTaxLines(totals, unassigned) }),
    taxes: toTaxLines(totals, amounts),
    total: sumAll(amounts),
  }
}

/**
 * Returns the request that credits everything that remains of an order, including restocking fees that the
 * shop has kept.
 */
export function requestAll({ quantities, shipping, hasShipping, taxes }: Remainder): CreditRequest {
  return { quantities, shipping: hasShipping ? sum(shipping) : null, amount: sumGross(taxes) }
}

/** A charge: the units and shipping that an edit adds to an order. */
export type Charge = {
  /** `line` is the index of the line to increase. For a new line, it is the next free index. */
  readonly lines: readonly (TotalsLine & { readonly line: number })[]
  readonly shipping: Totals['shipping']
  /** Supplies the named taxes of any rates that the order does not have yet. */
  readonly taxes: readonly TaxLine[]
}

/**
 * Adds a charge to the totals of an order that has these credits. As for a credit, the tax is the difference
 * between the order's tax before and after. So a charge and a credit of the same value cancel out to the
 * cent.
 */
export function addCharge(totals: Totals, credits: readonly Credit[], charge: Charge): Totals {
  const lines = [...totals.lines]
  for (const { line, ...added } of charge.lines) {
    const { quantity = 0, amount = 0, discount = 0 } = lines[line] ?? {}
    const reduction = (lines[line]?.reduction ?? 0) + (added.reduction ?? 0)
    lines[line] = {
      ...lines[line],
      ...added,
      quantity: quantity + added.quantity,
      amount: amount + added.amount,
      discount: discount + added.discount,
      ...(reduction > 0 && { reduction }),
    }
  }
  const shipping = [...totals.shipping, ...charge.shipping]
  const rates = new Set([...totals.taxes, ...lines, ...shipping].map(({ rate }) => rate))
  const named = [...totals.taxes, ...charge.taxes]
  const taxes = [...rates].map((rate) => named.find((item) => item.rate === rate) ?? { rate, net: 0, tax: 0 })
  const grown = { ...totals, lines, shipping, taxes }
  const [before, after] = [totals, grown].map((one) => {
    const kept = computeRemainder(one, credits)
    return computeAmounts(grown, kept.values, kept.shipping)
  })
  const amounts = add(toAmounts(grown, totals.taxes), subtract(after!, before!))
  return withSums(totals, { lines, shipping, taxes: toTaxLines(grown, amounts) })
}

/** Recomputes an order's totals for new lines and shipping, as if nothing had been credited. */
export function restate(totals: Totals, { lines, shipping }: Pick<Totals, 'lines' | 'shipping'>): Totals {
  const used = new Map([...lines, ...shipping].map((item) => [item.rate, item]))
  const taxes = totals.taxes.filter(({ rate }) => used.has(rate))
  const kept = { ...totals, lines, shipping, taxes }
  const values = lines.map(getDiscounted)
  const amounts = computeAmounts(
    kept,
    values,
    shipping.map(({ amount }) => amount),
  )
  return withSums(totals, { lines, shipping, taxes: toTaxLines(kept, amounts) })
}
