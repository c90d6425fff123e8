/**
 * The arithmetic of credits and of later charges. A credit belongs to lines, to the shipping, or to nothing.
 * `test/cases/totals.json` states the rules.
 */

import { z } from 'zod'
import { sum } from '#util/lists.ts'
import { allocate, scale } from './rounding.ts'
import { computeTaxes, sumGross, taxLineSchema, withSums, type TaxLine, type Totals } from './totals.ts'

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
  /** What is credited of the shipping, or null. `shippingShares` divides it like the order's `shipping`. */
  shipping: z.int().nullable(),
  shippingShares: z.array(z.int()).optional(),
  /** The part of the lines and shipping that the shop keeps. */
  fee: z.int().optional(),
  /**
   * The part of `taxes` that names nothing. It is negative where the lines or the shipping take over an
   * earlier such amount.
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
  /** What is left of each share of the shipping. Free shipping is left until a credit names it. */
  readonly shipping: readonly number[]
  readonly hasShipping: boolean
  /** What is owed at each rate. */
  readonly taxes: readonly TaxLine[]
  /** The credited amounts that name nothing, as they are booked now. */
  readonly unassigned: readonly TaxLine[]
}

/** What to credit. It must not exceed the remainder. */
export type CreditRequest = {
  /** The units of each line, and an amount off those that are kept. */
  readonly quantities: readonly number[]
  readonly reductions?: readonly number[]
  /** What the kept units of each line are worth. By default, their share of its value. */
  readonly values?: readonly number[]
  readonly shipping: number | null
  /** How `shipping` is divided. By default, like what is left of the shipping. */
  readonly shippingShares?: readonly number[]
  /** Further money that names nothing. It includes tax. */
  readonly amount: number
  /** The restocking fee. The credit has less if the lines and shipping are worth less. */
  readonly fee?: number
  /** Whether earlier amounts that named nothing were for these lines and this shipping. */
  readonly alreadyCredited?: boolean
}

/** For each rate of an order: each of its taxes, and then the net amount. */
type Amounts = number[][]

/** Returns the amounts at each of an order's rates. A credit lacks the rates that were charged after it. */
function toAmounts(totals: Totals, taxes: readonly TaxLine[]): Amounts {
  return totals.taxes.map(({ rate, parts: names }) => {
    const {
      net = 0,
      tax = 0,
      parts = names?.map(() => ({ tax: 0 })),
    } = taxes.find((one) => one.rate === rate) ?? {}
    return [...(parts?.map((part) => part.tax) ?? [tax]), net]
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

/** Returns the proportional part of the amounts that sums to `gross`, or all of them if they are less. */
function takePart(amounts: Amounts, gross: number): Amounts {
  // Two taxes that round up at once can leave a net amount of -1.
  const rows = amounts.map((row) => row.map((value) => Math.max(0, value)))
  const shares = allocate(Math.min(gross, sumAll(rows)), rows.map(sum))
  return rows.map((row, rate) => allocate(shares[rate]!, row))
}

/**
 * Takes `wanted` from `available`. What is not there at its own rate, and a `further` amount, come from what
 * is left at all rates.
 */
function takeLike(available: Amounts, wanted: Amounts, further = 0): Amounts {
  const fitting = combine(wanted, available, Math.min)
  return add(fitting, takePart(subtract(available, fitting), sumAll(wanted) - sumAll(fitting) + further))
}

/** Returns what remains of an order after the credits. */
export function computeRemainder(totals: Totals, credits: readonly Credit[]): Remainder {
  const quantities = totals.lines.map(({ quantity }) => quantity)
  const values = totals.lines.map(({ amount, discount }) => amount - discount)
  const shipping = totals.shipping.map(({ amount }) => amount)
  let taxes = toAmounts(totals, totals.taxes)
  let unassigned = subtract(taxes, taxes)
  for (const credit of credits) {
    for (const { line, quantity, amount } of credit.lines) {
      quantities[line]! -= quantity
      values[line]! -= amount
    }
    for (const [index, share] of (credit.shippingShares ?? []).entries()) shipping[index]! -= share
    taxes = subtract(taxes, toAmounts(totals, credit.taxes))
    if (credit.unassigned !== undefined) unassigned = add(unassigned, toAmounts(totals, credit.unassigned))
  }
  const isUntouched = shipping.length > 0 && credits.every((credit) => credit.shipping === null)
  return {
    quantities,
    values,
    shipping,
    hasShipping: isUntouched || sum(shipping) > 0,
    taxes: toTaxLines(totals, taxes),
    unassigned: toTaxLines(totals, unassigned),
  }
}

/**
 * Returns the value of each line once these units have come back. What earlier reductions and charges have
 * changed of it is spread evenly over the units.
 */
export function valueKept(totals: Totals, remainder: Remainder, returned: readonly number[]): number[] {
  return totals.lines.map(({ amount, discount, quantity }, line) => {
    const units = remainder.quantities[line]!
    const value = remainder.values[line]!
    const kept = units - (returned[line] ?? 0)
    // Units that have left may have had a discount, whose rounding must not reach those at the full price.
    if (value === scale(amount, units, quantity)) return scale(amount, kept, quantity)
    const price = (count: number): number => scale(amount - discount, count, quantity)
    const reduction = price(units) - value
    const share = Math.sign(reduction) * scale(Math.abs(reduction), kept, units)
    return Math.max(0, Math.min(value, price(kept) - share))
  })
}

/** Computes the taxes of an order whose lines and shipping have these values. */
function computeAmounts(totals: Totals, values: readonly number[], shipping: readonly number[]): Amounts {
  const taxable = [
    // Named taxes are rounded in the sequence of their rates, which later lines must not change.
    ...totals.taxes.map(({ rate }) => ({ rate, amount: 0 })),
    ...totals.lines.map(({ rate }, line) => ({ rate, amount: values[line] ?? 0 })),
    ...totals.shipping.map(({ rate }, index) => ({ rate, amount: shipping[index] ?? 0 })),
  ]
  const names = new Map(totals.taxes.map(({ rate, parts }) => [rate, parts]))
  const amounts = toAmounts(totals, computeTaxes(taxable, totals.pricesIncludeTax, names))
  const rounded = amounts[totals.taxes.findIndex(({ rate }) => rate === totals.taxRounding?.rate)]
  if (rounded !== undefined && rounded.at(-1) !== 0) rounded[0]! += totals.taxRounding!.amount
  return amounts
}

/** Takes a fee off `returned`, split over its rates. The fee keeps its share of the tax. */
function deductFee(returned: Amounts, feeMax: number, pricesIncludeTax: boolean) {
  if (pricesIncludeTax) {
    const kept = takePart(returned, feeMax)
    return { fee: sumAll(kept), rest: subtract(returned, kept) }
  }
  const nets = returned.map((row) => row.at(-1)!)
  const fee = Math.min(feeMax, sum(nets))
  const shares = allocate(fee, nets)
  const kept = returned.map((row, rate) => row.map((value) => scale(shares[rate]!, value, nets[rate]!)))
  return { fee, rest: subtract(returned, kept) }
}

/**
 * Computes a credit as the difference between what was kept before and after it. An amount that names nothing
 * is booked in proportion to what is owed at each rate. If a later return needs its place at one rate, it
 * moves to the others, so it shortens no return while anything is owed. No rate is ever credited more than it
 * was charged, so credits for everything sum to the order.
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
  const { fee, rest: itemized } = deductFee(returned, request.fee ?? 0, totals.pricesIncludeTax)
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

/** Returns the request that credits all that remains, including the fees that were kept. */
export function requestAll({ quantities, shipping, hasShipping, taxes }: Remainder): CreditRequest {
  return { quantities, shipping: hasShipping ? sum(shipping) : null, amount: sumGross(taxes) }
}

/** What to add to an order. */
export type Charge = {
  /** `line` is the index of the line that grows, or the number of lines so far for a new one. */
  readonly lines: readonly (Totals['lines'][number] & { readonly line: number })[]
  readonly shipping: Totals['shipping']
  /** Has the named taxes of the rates that are new to the order. */
  readonly taxes: readonly TaxLine[]
}

/**
 * Adds a charge to an order that has these credits. Like that of a credit, its tax is the difference between
 * what is kept before and after it, so a charge and a credit of the same value cancel exactly.
 */
export function addCharge(totals: Totals, credits: readonly Credit[], charge: Charge): Totals {
  const lines = [...totals.lines]
  for (const { line, ...added } of charge.lines) {
    const { quantity = 0, amount = 0, discount = 0 } = lines[line] ?? {}
    const reduction = (lines[line]?.reduction ?? 0) + (added.reduction ?? 0)
    lines[line] = {
      quantity: quantity + added.quantity,
      amount: amount + added.amount,
      discount: discount + added.discount,
      rate: added.rate,
      ...(reduction > 0 && { reduction }),
    }
  }
  const shipping = [...totals.shipping, ...charge.shipping]
  const rates = new Set([...totals.taxes, ...lines, ...shipping].map(({ rate }) => rate))
  const named = [...totals.taxes, ...charge.taxes]
  const taxes = [...rates].map((rate) => named.find((one) => one.rate === rate) ?? { rate, net: 0, tax: 0 })
  const grown = { ...totals, lines, shipping, taxes }
  const [before, after] = [totals, grown].map((one) => {
    const kept = computeRemainder(one, credits)
    return computeAmounts(grown, kept.values, kept.shipping)
  })
  const amounts = add(toAmounts(grown, totals.taxes), subtract(after!, before!))
  return withSums(totals, { lines, shipping, taxes: toTaxLines(grown, amounts) })
}

/**
 * Returns the totals of an order that has only these lines and this shipping, which nothing was credited of.
 */
export function restate(totals: Totals, { lines, shipping }: Pick<Totals, 'lines' | 'shipping'>): Totals {
  const taxes = totals.taxes.filter(({ rate }) => [...lines, ...shipping].some((one) => one.rate === rate))
  const kept = { ...totals, lines, shipping, taxes }
  const values = lines.map(({ amount, discount }) => amount - discount)
  const amounts = computeAmounts(
    kept,
    values,
    shipping.map(({ amount }) => amount),
  )
  return withSums(totals, { lines, shipping, taxes: toTaxLines(kept, amounts) })
}
