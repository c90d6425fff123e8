/** Returns the sum of the values. */
export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

/** Returns the smallest value that exceeds `share` of the values, or NaN if there are none. */
export function quantile(values: readonly number[], share: number): number {
  const position = Math.min(values.length - 1, Math.floor(values.length * share))
  return values.toSorted((one, other) => one - other)[position] ?? Number.NaN
}

/** Returns the median, or NaN if there are no values. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other)
  const middle = sorted.slice((sorted.length - 1) >> 1, (sorted.length >> 1) + 1)
  return sum(middle) / middle.length
}
