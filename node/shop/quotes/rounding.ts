/** Exact arithmetic on amounts in minor units. No step uses binary fractions. */

import { sum, sumBy } from 'es-toolkit/math'

/** 100% in the unit of `parsePercent`. */
export const wholePercent = 1_000_000

/** Converts decimal text with up to four decimals to ten-thousandths of a percent. */
export function parsePercent(percent: string): number {
  const [whole = '', fraction = ''] = percent.split('.')
  return Number(whole + fraction.padEnd(4, '0'))
}

/** Converts ten-thousandths of a percent to decimal text. */
export function formatPercent(value: number): string {
  return String(value / 10_000)
}

/** Returns the sum of percentages, as decimal text. */
export function sumPercents(parts: readonly { readonly rate: string }[]): string {
  return formatPercent(sumBy(parts, ({ rate }) => parsePercent(rate)))
}

/**
 * Returns `amount` × `numerator` / `denominator`, rounded half up. No argument may be negative.
 * @param step If `amount` is a multiple of `step`, so is the result. Any other amount is rounded to 1,
 * because a share of 100% could otherwise exceed the amount.
 */
export function scale(amount: number, numerator: number, denominator: number, step = 1): number {
  if (amount === 0 || numerator === 0) return 0
  if (step > 1 && amount % step === 0) return step * scale(amount / step, numerator, denominator)
  const divisor = BigInt(denominator)
  return Number((2n * BigInt(amount) * BigInt(numerator) + divisor) / (2n * divisor))
}

/** Returns the tax on a net amount, rounded half up to a multiple of `step`. `rate` is a percentage. */
export function computeAddedTax(net: number, rate: string, step = 1): number {
  return step * scale(net, parsePercent(rate), wholePercent * step)
}

/**
 * Splits an amount in proportion to the weights, by the largest remainder method. For example, 100 with three
 * equal weights gives 34, 33 and 33: on a tie, the earlier share gets the extra unit. Unless the amount is 0,
 * at least one weight must be positive.
 * @param step If the amount and all weights are multiples of `step`, so are the shares.
 */
export function allocate(amount: number, weights: readonly number[], step = 1): number[] {
  if (amount === 0) return weights.map(() => 0)
  if (step > 1 && [amount, ...weights].every((value) => value % step === 0))
    return allocate(amount / step, weights).map((share) => share * step)
  const total = BigInt(sum(weights))
  const parts = weights.map((weight) => {
    const exact = BigInt(amount) * BigInt(weight)
    return { share: Number(exact / total), remainder: exact % total }
  })
  const left = amount - sumBy(parts, (part) => part.share)
  const byRemainder = parts.toSorted((one, other) => Number(other.remainder - one.remainder))
  for (const part of byRemainder.slice(0, left)) part.share += 1
  return parts.map((part) => part.share)
}
