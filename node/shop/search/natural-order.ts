import { compareTexts } from './sorting.ts'
import { fold, normalize } from './text/characters.ts'

const sizeWords = new Map(Object.entries({ small: 's', medium: 'm', large: 'l', extra: 'x' }))
/**
 * Matches S, M and L with their Xs, such as `xxl`, `2xl` and `2x`, also at the start of `s/m` or `m (38)`.
 */
const letterSize = /^(?:(\d)x|(x*))(?:([sml])|(?<=\dx))(?![\p{L}\d'])/u
/** A decimal number or a mixed fraction with its unit, or else a run of other characters. */
const chunkPattern = /(?:(\d+(?:[.,]\d+)?)(?![\d/])|(?:(\d+) )?(\d)\/(\d\d?)(?!\d)|(\d+)) ?(\p{L}*)|\D+/gu
// prettier-ignore
const unitFactors = new Map(Object.entries({
  mg: 0.001, kg: 1e3, cl: 10, l: 1e3, mm: 0.1, m: 100, mb: 0.001, tb: 1e3, lb: 16, lbs: 16,
}))

/**
 * Returns the parts by which a value is sorted: its rank as a letter size, and then its numbers and words.
 */
function toSortKey(value: string): (number | string)[] {
  const text = fold(normalize(value)).trim()
  const short = text
    .replaceAll(/small|medium|large|extra/g, (word) => sizeWords.get(word)!)
    .replaceAll(/(?<=x)[ -](?=[xsl])/g, '')
  const [size, digit, xs = '', letter = 'l'] = letterSize.exec(short) ?? []
  const rank = size === undefined ? Infinity : ('sml'.indexOf(letter) - 1) * (1 + Number(digit ?? xs.length))
  const chunks = Array.from(text.matchAll(chunkPattern), (match) => {
    const [chunk, decimal, whole = '0', above, below, integer = decimal, unit] = match
    if (unit === undefined) return [chunk]
    const number =
      integer === undefined
        ? Number(whole) + Number(above) / Math.max(1, Number(below))
        : Number(integer.replace(',', '.'))
    return [number * (unitFactors.get(unit) ?? 1), unit]
  })
  return [rank, ...chunks.flat()]
}

function compareKeys(a: readonly (number | string)[], b: readonly (number | string)[]): number {
  for (const [at, one] of a.entries()) {
    const other = b[at]
    if (other === undefined) return 1
    if (typeof one !== typeof other) return typeof one === 'number' ? -1 : 1
    if (one !== other) return one < other ? -1 : 1
  }
  return a.length - b.length
}

/**
 * Sorts the values of an option as shoppers expect: XS, S, M, L, then 8, 9½, 10 or 500 g, 1 kg, then words.
 */
export function sortNaturally<Value extends { readonly name: string }>(values: readonly Value[]): Value[] {
  return values
    .map((value) => ({ value, key: toSortKey(value.name) }))
    .sort((a, b) => compareKeys(a.key, b.key) || compareTexts(a.value.name, b.value.name))
    .map(({ value }) => value)
}
