/**
 * Fractional indexing. A position is a hexadecimal number with 12 digits before its point, and as many after
 * it as it needs. Positions sort as texts, and there is one between any two, so a move changes a single row.
 */

const wholeLength = 12
const firstPosition = '800000000000'

function toNumber(position: string, length: number): bigint {
  return BigInt(`0x${position.slice(0, length).padEnd(length, '0')}`)
}

function toPosition(number: bigint, length: number): string {
  const digits = number.toString(16).padStart(length, '0')
  return digits.slice(0, wholeLength) + digits.slice(wholeLength).replace(/0+$/, '')
}

/**
 * Returns a position between two others. `before` is undefined at the start of a list, `after` at its end.
 */
export function findPositionBetween(before: string | undefined, after: string | undefined): string {
  if (after === undefined)
    return before === undefined ? firstPosition : toPosition(toNumber(before, wholeLength) + 1n, wholeLength)
  if (before === undefined) return toPosition(toNumber(after, wholeLength) - 1n, wholeLength)
  const length = Math.max(before.length, after.length) + 1
  return toPosition((toNumber(before, length) + toNumber(after, length)) / 2n, length)
}
