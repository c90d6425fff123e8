/**
 * Converts a tax table in WooCommerce's format. In WooCommerce, each rate has a priority; for an address, one
 * rate of each priority applies, and these are added up. In Souk, only the single most specific rate applies.
 * So each place gets one combined rate, whose named parts are the taxes of all priorities.
 */

import { normalizePostalCode } from '#http/shop/addresses/postal-codes.ts'
import { mayLackZero } from '#http/shop/addresses/tax-places.ts'
import { otherCountries, rangeMark } from '#node/shop/quotes/places.ts'
import { formatPercent, parsePercent, scale, sumPercents, wholePercent } from '#node/shop/quotes/rounding.ts'
import { foldCity, type TaxPart, type TaxRate } from '#node/shop/quotes/tax-rate.ts'

/**
 * A parsed tax rate with its line number in the table. Only a row in WooCommerce's format has a `priority`.
 */
export type Row = {
  readonly line: number
  readonly rate: TaxRate
  readonly priority?: number
  /** Whether this is a compound tax, which is also charged on the taxes of the lower priorities. */
  readonly isCompound?: boolean
}

/** The most places that one line lists. */
const placesMax = 10_000
/** The most rows for one place and tax class, which differ in their priority or their first day. */
export const rowsPerPlaceMax = 20

/**
 * Returns the fewest postal code prefixes that cover a numeric range, such as `2598` and `2599` for `25980`
 * to `25999`. Both ends must have the same number of digits.
 */
function coverRange(first: string, last: string, start = ''): string[] {
  const least = start.padEnd(first.length, '0')
  const most = start.padEnd(first.length, '9')
  if (most < first || least > last) return []
  if (least >= first && most <= last && start !== '') return [start]
  return Array.from({ length: 10 }, (_, digit) => coverRange(first, last, `${start}${digit}`)).flat()
}

/**
 * Restores the leading zeros that spreadsheets drop from a postal code, such as `02134` for `2134` in New
 * England.
 */
function restoreZeros(country: string, code: string): string {
  if (!/^\d{1,4}$/.test(code) || !/^[A-Z]{2}$/.test(country)) return code
  return [code, `0${code}`, `00${code}`].find((one) => normalizePostalCode(country, one) !== null) ?? code
}

function readPostalCodes(country: string, entry: string): string[] {
  const [first = '', last] = entry
    .split(rangeMark)
    .map((code) => restoreZeros(country, code.replace(/[\s-]/g, '')))
  if (last === undefined) return [first]
  const isRange = /^\d{2,20}$/.test(first + last) && first.length === last.length && first <= last
  // Return an entry that is not a valid numeric range unchanged. Validation then rejects it as a wrong postal
  // code.
  return isRange ? coverRange(first, last) : [entry]
}

function splitList(cell: string): string[] {
  const entries = cell
    .split(';')
    .map((entry) => entry.trim())
    .filter(Boolean)
  return entries.length === 0 || entries.includes('*') ? [''] : entries
}

/**
 * Expands a row in WooCommerce's format to one row for each combination of the postal codes and cities that
 * it lists. Returns null if there would be more than `placesMax` rows.
 */
export function expandPlaces({ rate, ...row }: Row): Row[] | null {
  const country = rate.country.toUpperCase() || otherCountries
  const { region } = rate
  const cities = splitList(rate.city ?? '')
  const entries = splitList(rate.postalPrefix ?? '')
  // Expand a four-digit prefix such as `2598*` to its ten five-digit codes. The prefix is intended, because
  // it comes from a range or a wildcard. But validation could mistake it for a code that has lost its leading
  // zero, and reject it.
  const spellOut = (prefix: string): string[] => {
    const start = prefix.replace(/\*$/, '')
    return mayLackZero({ country, region }, start) ? Array.from('0123456789', (end) => start + end) : [prefix]
  }
  const prefixes = entries
    .slice(0, placesMax + 1)
    .flatMap((entry) => readPostalCodes(country, entry).flatMap(spellOut))
  if (prefixes.length * cities.length > placesMax) return null
  return prefixes.flatMap((postalPrefix) =>
    cities.map((city) => ({ ...row, rate: { ...rate, country, postalPrefix, city } })),
  )
}

function toKey({ taxClass }: TaxRate, ...place: unknown[]): string {
  return `${taxClass}\t${place.join('\t')}`
}

/** Returns a row's first day. That of a current rate is empty, which sorts before every day. */
const toDay = ({ rate }: Row): string => rate.firstDay ?? ''

/**
 * Indexes the validated rows of a WooCommerce table by place, in order to add up the rates of all priorities
 * for each place.
 */
export class PriorityIndex {
  /** The rows of each place, with the latest first day first. */
  readonly #rows = new Map<string, Row[]>()
  /**
   * The priorities that occur for each kind of place (region, city or postal code), by country and tax class.
   */
  readonly #kinds = new Map<string, Set<number | undefined>>()

  /**
   * Adds a row. If an earlier row has the same place, priority and first day, the new row is `repeated`, and
   * skipped. WooCommerce also uses only the first such row.
   */
  add(row: Row): 'added' | 'repeated' | 'too-many' {
    const { country, region, postalPrefix, city, firstDay } = row.rate
    const rows = this.#rows.getOrInsert(toKey(row.rate, country, region, postalPrefix, foldCity(city)), [])
    if (rows.some(({ priority, rate }) => priority === row.priority && rate.firstDay === firstDay))
      return 'repeated'
    if (rows.length === rowsPerPlaceMax) return 'too-many'
    rows.push(row)
    rows.sort((one, other) => toDay(other).localeCompare(toDay(one)))
    const kind = postalPrefix === null ? (city === undefined ? 'region' : 'city') : 'postal'
    if ((region ?? postalPrefix ?? city) !== undefined)
      this.#kinds.getOrInsert(toKey(row.rate, country, kind), new Set()).add(row.priority)
    return 'added'
  }

  /**
   * Returns the part of a place (`state` or `postal codes`) that a row lacks, but needs in order to be
   * matched with the rows of other priorities. For example, a city's tax can't be added to its state's unless
   * the row names the state. Returns null if nothing is missing.
   */
  findMissing({ rate, priority }: Row): string | null {
    const hasOther = (kind: string): boolean =>
      this.#kinds
        .get(toKey(rate, rate.country, kind))
        ?.values()
        .some((one) => one !== priority) ?? false
    if (rate.region === null && (rate.postalPrefix ?? rate.city) !== undefined && hasOther('region'))
      return 'state'
    return rate.postalPrefix === null && rate.city !== undefined && hasOther('postal') ? 'postal codes' : null
  }

  /**
   * Yields one row for each place, and for each day on which one of its taxes changes. Its rate is the sum
   * over all priorities, where each priority contributes its most specific row that covers the place and has
   * begun by that day. So a country's new federal tax also schedules a new sum for each of its provinces.
   */
  *combine(): Generator<Row> {
    for (const own of this.#rows.values()) {
      const covering = [...listContainingKeys(own[0]!.rate)].flatMap((key) => this.#rows.get(key) ?? [])
      for (const day of new Set(covering.map(toDay))) {
        const hasBegun = (row: Row): boolean => toDay(row) <= day
        const first = own.find(hasBegun)
        const byPriority = Map.groupBy(covering.filter(hasBegun), ({ priority }) => priority)
        const applying = [...byPriority.values()].map(([row]) => row!)
        if (first === undefined || !applying.some((row) => toDay(row) === day)) continue
        yield { line: first.line, rate: addUp({ ...first.rate, ...(day && { firstDay: day }) }, applying) }
      }
    }
  }
}

/** Yields the keys of the places that contain a rate's place, the most specific first. */
function* listContainingKeys(rate: TaxRate): Generator<string> {
  const { country, region, postalPrefix, city } = rate
  for (let length = postalPrefix?.length ?? 0; length >= 0; length -= 1)
    for (const town of city === undefined ? [''] : [foldCity(city), ''])
      for (const state of region === null ? [''] : [region, ''])
        yield toKey(rate, country, state, postalPrefix?.slice(0, length), town)
  yield toKey(rate, otherCountries, '', '', '')
}

function addUp({ parts: _parts, ...place }: TaxRate, rows: readonly Row[]): TaxRate {
  const charged = rows
    .filter(({ rate }) => rate.rate !== '0')
    .sort(
      (one, other) => Number(one.isCompound) - Number(other.isCompound) || one.priority! - other.priority!,
    )
  const isOnShipping = charged.some(({ rate }) => rate.shipping === 'goods')
  const parts: TaxPart[] = []
  for (const { rate, isCompound } of charged) {
    const base = wholePercent + (isCompound ? parsePercent(sumPercents(parts)) : 0)
    parts.push({
      name: rate.parts?.[0]?.name ?? 'Tax',
      rate: formatPercent(scale(parsePercent(rate.rate), base, wholePercent)),
      ...(isOnShipping && rate.shipping === 'untaxed' && { skipsShipping: true }),
    })
  }
  const isNamed = parts.length > 1 || charged[0]?.rate.parts !== undefined
  const shipping = charged.length === 0 ? place.shipping : isOnShipping ? 'goods' : 'untaxed'
  return { ...place, rate: sumPercents(parts), shipping, ...(isNamed && { parts }) }
}
