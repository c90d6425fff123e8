/** The arithmetic of an order and of its credits. `test/cases/totals.json` states the rules. */

import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'
import { allocate, parsePercent, scale, sum, wholePercent } from './rounding.ts'

/** Schema of the net amount that is taxed at one rate, and its tax. */
export const taxLineSchema = z.object({
  rate: text(),
  net: z.int(),
  tax: z.int(),
  /** The named taxes, such as GST and PST, whose rates and amounts sum to `rate` and `tax`. Absent for one unnamed tax. */
  parts: z.array(z.object({ name: text(), rate: text(), tax: z.int() })).optional(),
})
/** The net amount that is taxed at one rate, and its tax. */
export type TaxLine = z.infer<typeof taxLineSchema>

/** Schema of the totals of an order. Amounts outside `taxes` and `total` include tax only if `pricesIncludeTax`. */
export const totalsSchema = z.object({
  pricesIncludeTax: z.boolean(),
  /** `amount` is the unit price times the quantity, and `discount` is the line's share of the discount. */
  lines: z.array(z.object({ quantity: z.int(), amount: z.int(), discount: z.int(), rate: text() })),
  subtotal: z.int(),
  discount: z.int(),
  /** The price of shipping, split by tax rate. */
  shipping: z.array(z.object({ rate: text(), amount: z.int() })),
  taxes: z.array(taxLineSchema),
  total: z.int(),
})
/** The totals of an order, in minor units. */
export type Totals = z.infer<typeof totalsSchema>

/** Schema of a credit: a reduction of what the shopper owes, for returned units, for shipping or as a plain amount. */
export const creditSchema = z.object({
  /** `line` is the index of an order line, and `amount` is the value of the units after the discount. */
  lines: z.array(z.object({ line: z.int(), quantity: z.int(), amount: z.int() })),
  /** The price of shipping, or null if shipping is not credited. */
  shipping: z.int().nullable(),
  /** The part of the lines and shipping that the shop keeps. Like them, it includes tax only if prices do. */
  fee: z.int().optional(),
  taxes: z.array(taxLineSchema),
  total: z.int(),
})
/** A reduction of what the shopper owes. */
export type Credit = z.infer<typeof creditSchema>

/** What remains of an order after its credits: the units of each line, shipping, and what is owed at each rate. */
export type Remainder = {
  readonly quantities: readonly number[]
  readonly hasShipping: boolean
  readonly taxes: readonly TaxLine[]
}

/** What to credit. `quantities` has the units of each line. `amount` is further money, and includes tax. */
export type CreditRequest = {
  readonly quantities: readonly number[]
  readonly includesShipping: boolean
  readonly amount: number
  /** The restocking fee. The credit has less if the units and shipping are worth less. */
  readonly fee?: number
}

/** What a discount takes off the lines. */
export type Reduction = { readonly percent: string } | { readonly amount: number }

/** The input of `computeTotals`. Rates are percentages from `normalizePercent`, or `goods` for shipping. */
export type TotalsInput = {
  readonly pricesIncludeTax: boolean
  readonly lines: readonly { readonly unitPrice: number; readonly quantity: number; readonly rate: string }[]
  readonly discount?: Reduction | undefined
  readonly shipping?: { readonly price: number; readonly rate: string } | undefined
}

type Taxable = Totals['shipping'][number]

/** Sums the amounts of each rate, in the order in which the rates first occur. */
function sumByRate(amounts: readonly Taxable[]): Taxable[] {
  const sums = new Map<string, number>()
  for (const { rate, amount } of amounts) sums.set(rate, (sums.get(rate) ?? 0) + amount)
  return Array.from(sums, ([rate, amount]) => ({ rate, amount }))
}

/** Rounds once for each rate. */
function computeTaxes(amounts: readonly Taxable[], pricesIncludeTax: boolean): TaxLine[] {
  return sumByRate(amounts).map(({ rate, amount }) => {
    const percent = parsePercent(rate)
    const tax = scale(amount, percent, pricesIncludeTax ? wholePercent + percent : wholePercent)
    return { rate, net: pricesIncludeTax ? amount - tax : amount, tax }
  })
}

/** Returns the sum of all net amounts and taxes. */
export function sumGross(taxes: readonly TaxLine[]): number {
  return sum(taxes.map(({ net, tax }) => net + tax))
}

/** Returns what a discount takes off a subtotal. */
export function computeDiscount(subtotal: number, reduction: Reduction | undefined): number {
  if (reduction === undefined) return 0
  if ('amount' in reduction) return Math.min(reduction.amount, subtotal)
  return scale(subtotal, parsePercent(reduction.percent), wholePercent)
}

/** Splits shipping over the rates of the goods. Goods that cost nothing count by their price before the discount, or else by units. */
function splitShipping(price: number, lines: Totals['lines']): Taxable[] {
  const weigh = (getWeight: (line: Totals['lines'][number]) => number): Taxable[] =>
    sumByRate(lines.map((line) => ({ rate: line.rate, amount: getWeight(line) })))
  const weights = [
    weigh(({ amount, discount }) => amount - discount),
    weigh(({ amount }) => amount),
    weigh(({ quantity }) => quantity),
  ].find((candidate) => candidate.some(({ amount }) => amount > 0))
  if (weights === undefined) return [{ rate: '0', amount: price }]
  const shares = allocate(
    price,
    weights.map(({ amount }) => amount),
  )
  return weights.map(({ rate }, index) => ({ rate, amount: shares[index]! }))
}

/** Computes the discount, the tax at each rate and the total of an order. */
export function computeTotals(input: TotalsInput): Totals {
  const { pricesIncludeTax } = input
  const amounts = input.lines.map(({ unitPrice, quantity }) => unitPrice * quantity)
  const subtotal = sum(amounts)
  const discount = computeDiscount(subtotal, input.discount)
  const discounts = allocate(discount, amounts)
  const lines = input.lines.map(({ quantity, rate }, index) => {
    return { quantity, amount: amounts[index]!, discount: discounts[index]!, rate }
  })
  const { price = 0, rate = null } = input.shipping ?? {}
  const shipping =
    rate === null ? [] : rate === 'goods' ? splitShipping(price, lines) : [{ rate, amount: price }]
  const goods = lines.map((line) => ({ rate: line.rate, amount: line.amount - line.discount }))
  const taxes = computeTaxes([...goods, ...shipping], pricesIncludeTax)
  return { pricesIncludeTax, lines, subtotal, discount, shipping, taxes, total: sumGross(taxes) }
}

/** Splits the tax at each rate over its lines and its part of the shipping, by their amounts after the discount. */
export function allocateTaxes({ lines, shipping, taxes }: Totals): { lines: number[]; shipping: number } {
  const parts = [
    ...lines.map(({ rate, amount, discount }) => ({ rate, amount: amount - discount })),
    ...shipping,
  ]
  const shares = parts.map(() => 0)
  for (const { rate, tax } of taxes) {
    const weights = parts.map((part) => (part.rate === rate ? part.amount : 0))
    for (const [index, share] of allocate(tax, weights).entries()) shares[index]! += share
  }
  return { lines: shares.slice(0, lines.length), shipping: sum(shares.slice(lines.length)) }
}

/** Returns what remains of an order after the credits. */
export function computeRemainder(totals: Totals, credits: readonly Credit[]): Remainder {
  const quantities = totals.lines.map(({ quantity }) => quantity)
  for (const { lines } of credits) for (const { line, quantity } of lines) quantities[line]! -= quantity
  const taxes = totals.taxes.map(({ rate, net, tax }, index) => ({
    rate,
    net: net - sum(credits.map((credit) => credit.taxes[index]!.net)),
    tax: tax - sum(credits.map((credit) => credit.taxes[index]!.tax)),
  }))
  const hasShipping = totals.shipping.length > 0 && credits.every(({ shipping }) => shipping === null)
  return { quantities, hasShipping, taxes }
}

/** Values the kept units of each line, and computes the taxes of all that is kept. */
function valueKept(totals: Totals, quantities: readonly number[], hasShipping: boolean) {
  const goods = totals.lines.map(({ amount, discount, quantity, rate }, index) => {
    return { rate, amount: scale(amount - discount, quantities[index]!, quantity) }
  })
  const shipping = totals.shipping.map(({ rate, amount }) => ({ rate, amount: hasShipping ? amount : 0 }))
  return { goods, taxes: computeTaxes([...goods, ...shipping], totals.pricesIncludeTax) }
}

/** Adds a gross amount to `credited`, split over what is still owed at each rate. */
function addAmount(credited: readonly TaxLine[], owed: readonly TaxLine[], amount: number): TaxLine[] {
  const left = owed.map(({ rate, net, tax }, index) => {
    return { rate, net: net - credited[index]!.net, tax: tax - credited[index]!.tax }
  })
  const grosses = left.map(({ net, tax }) => net + tax)
  const shares = allocate(Math.min(amount, sum(grosses)), grosses)
  return credited.map(({ rate, net, tax }, index) => {
    const addedTax = scale(shares[index]!, left[index]!.tax, grosses[index]!)
    return { rate, net: net + shares[index]! - addedTax, tax: tax + addedTax }
  })
}

/** Takes a fee off `returned`, split over its rates. The fee keeps its share of the tax. */
function deductFee(returned: readonly TaxLine[], feeMax: number, pricesIncludeTax: boolean) {
  const values = returned.map(({ net, tax }) => (pricesIncludeTax ? net + tax : net))
  const fee = Math.min(feeMax, sum(values))
  const shares = allocate(fee, values)
  const rest = returned.map(({ rate, net, tax }, index) => {
    const keptTax = scale(shares[index]!, tax, values[index]!)
    return { rate, net: net - shares[index]! + (pricesIncludeTax ? keptTax : 0), tax: tax - keptTax }
  })
  return { fee, rest }
}

/**
 * Computes a credit as the difference between what was kept before and after it. A credit never exceeds what is still owed
 * at a rate, so credits for everything sum to the order, in net and in tax. The request must not exceed `remainder`.
 */
export function computeCredit(totals: Totals, remainder: Remainder, request: CreditRequest): Credit {
  const { quantities, hasShipping } = remainder
  const creditsShipping = hasShipping && request.includesShipping
  const before = valueKept(totals, quantities, hasShipping)
  const kept = quantities.map((quantity, index) => quantity - (request.quantities[index] ?? 0))
  const after = valueKept(totals, kept, hasShipping && !creditsShipping)
  const returned = remainder.taxes.map(({ rate, net, tax }, index) => ({
    rate,
    net: Math.min(net, before.taxes[index]!.net - after.taxes[index]!.net),
    tax: Math.min(tax, before.taxes[index]!.tax - after.taxes[index]!.tax),
  }))
  const { fee, rest } = deductFee(returned, request.fee ?? 0, totals.pricesIncludeTax)
  const taxes = addAmount(rest, remainder.taxes, request.amount)
  const lines = request.quantities.flatMap((quantity, line) =>
    quantity === 0
      ? []
      : [{ line, quantity, amount: before.goods[line]!.amount - after.goods[line]!.amount }],
  )
  const shipping = creditsShipping ? sum(totals.shipping.map(({ amount }) => amount)) : null
  return { lines, shipping, ...(fee === 0 ? {} : { fee }), taxes, total: sumGross(taxes) }
}

/** Returns the request that credits all that remains, including the fees that were kept. */
export function requestAll({ quantities, taxes }: Remainder): CreditRequest {
  return { quantities, includesShipping: true, amount: sumGross(taxes) }
}
