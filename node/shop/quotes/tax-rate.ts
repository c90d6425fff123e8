import { z } from 'zod'
import { taxClassSchema } from '#node/shop/catalog/variant.ts'
import { ascending } from '#util/comparators.ts'
import { text } from '#util/id-schemas.ts'
import { percentSchema } from '#util/money.ts'
import { exemptionSchema } from './exemption.ts'
import { countryOrOthersSchema, postalPrefixSchema, regionSchema } from './places.ts'

/** The most tax rates in the settings. */
export const taxRatesMax = 3_000
/** The most named taxes in one rate. */
export const taxPartsMax = 4
/** Longest name of a tax, in characters. */
export const taxNameLengthMax = 80

const taxPartSchema = z.object({
  name: text().min(1).max(taxNameLengthMax),
  rate: percentSchema,
  /** Set if this tax is not charged on shipping, although the others are. */
  skipsShipping: z.boolean().optional(),
})
/** A named tax, such as GST. */
export type TaxPart = z.infer<typeof taxPartSchema>

export const taxRateSchema = z.object({
  country: countryOrOthersSchema,
  region: regionSchema.nullable(),
  postalPrefix: postalPrefixSchema.nullable(),
  /**
   * If the rate also has a postal code, the city need not match. It only selects among the rates of that
   * postal code, because shoppers spell cities in many ways.
   */
  city: text().min(1).max(100).optional(),
  /** Null for the standard class. */
  taxClass: taxClassSchema.nullable(),
  rate: percentSchema,
  /** The named taxes whose rates sum to `rate`. Each is rounded and shown separately. */
  parts: z.array(taxPartSchema).min(1).max(taxPartsMax, 'a place has at most 4 taxes').optional(),
  /**
   * How shipping is taxed: at this rate, not at all, or at the rates of the goods. Only the value on the
   * standard class's rate is used.
   */
  shipping: z.enum(['taxed', 'untaxed', 'goods']),
  /** For a standard rate of 0: why there is no tax. */
  exemption: exemptionSchema.optional(),
  /**
   * For a standard rate of 0: whether the shop's own tax is deducted from prices that include it. With 19%
   * VAT, a €119 item then costs €100.
   */
  deductsHomeTax: z.boolean().optional(),
  /** Set while the rate is scheduled. On this day in the shop's time zone, it replaces the current one. */
  firstDay: z.iso
    .date('must be a date, such as 2027-01-31')
    .startsWith('2', 'must be a date, such as 2027-01-31')
    .optional(),
  /**
   * The instant at which `firstDay` begins. It is stored, because the state machine must not use time zone
   * data.
   */
  startsAt: z.iso.datetime({ precision: 3 }).optional(),
})
/** The tax rate of one class of goods at a destination. */
export type TaxRate = z.infer<typeof taxRateSchema>

/**
 * Lowercases only Latin, Greek and Cyrillic letters. Newer Unicode versions add no capitals in these ranges,
 * so every node gets the same result.
 */
export function foldCase(name: string): string {
  return name.replace(/[A-Z\u00C0-\u052F]+/g, (letters) => letters.toLowerCase())
}

/** Tax classes, as a list or as the keys of a map. Null is the standard class. */
type Classes = readonly (string | null)[] | ReadonlyMap<string | null, unknown>

/** The classes by their folded names. A cart can look up 500 lines among 3,000 classes. */
const foldedClasses = new WeakMap<Classes, Map<string | null, (string | null)[]>>()

/**
 * Returns the class among `known` that `name` means: the one that is spelled exactly alike, or else one that
 * differs only by case. `known` must not change afterward.
 */
export function findTaxClass(known: Classes, name: string): string | undefined {
  const index = () => Map.groupBy('get' in known ? known.keys() : known, (one) => one && foldCase(one))
  const alike = foldedClasses.getOrInsertComputed(known, index).get(foldCase(name)) ?? []
  return alike.includes(name) ? name : (alike[0] ?? undefined)
}

/** Returns the classes that some rates name. */
export function listRateClasses(rates: readonly TaxRate[]): string[] {
  return [...new Set(rates.flatMap(({ taxClass }) => taxClass ?? []))]
}

/** Returns the rates with each class spelled as in `known`, so that `reduced` joins the class `Reduced`. */
export function respellClasses(rates: readonly TaxRate[], known: readonly string[]): TaxRate[] {
  const spellings = new Map(listRateClasses(rates).map((name) => [name, findTaxClass(known, name) ?? name]))
  return rates.map((rate) => ({ ...rate, taxClass: rate.taxClass && spellings.get(rate.taxClass)! }))
}

/**
 * Returns a city's name without what differs between its usual spellings: capitals, spaces and punctuation.
 */
export function foldCity(city = ''): string {
  return foldCase(city.replace(/[ .'’-]/g, ''))
}

/** Returns what identifies a tax rate: its place, its class, and its first day if it is scheduled. */
export function toTaxRateKey({ country, region, postalPrefix, city, taxClass, firstDay }: TaxRate): string {
  return JSON.stringify([country, region, postalPrefix, foldCity(city), taxClass, firstDay])
}

/** Returns whether a rate applies to orders, which a scheduled one does not yet. */
export function isCurrent({ firstDay }: TaxRate): boolean {
  return firstDay === undefined
}

/** Returns whether a rate is scheduled for the instant `now` or earlier. */
export function isDue({ startsAt }: TaxRate, now: string): boolean {
  return startsAt !== undefined && startsAt <= now
}

/**
 * Returns the rates with each scheduled rate that is due replacing the current rate of its place and class.
 * If several are due for the same place and class, the latest wins.
 */
export function startDueRates(rates: TaxRate[], now: string): TaxRate[] {
  const due = rates.filter((rate) => isDue(rate, now))
  if (due.length === 0) return rates
  const started = due
    .sort(ascending(({ startsAt }) => startsAt!))
    .map(({ firstDay: _firstDay, startsAt: _startsAt, ...rate }) => rate)
  const all = [...rates.filter((rate) => !isDue(rate, now)), ...started]
  return [...new Map(all.map((rate) => [toTaxRateKey(rate), rate])).values()]
}

/** Returns whether a rate is for a part of a country. */
export function isLocal({ region, postalPrefix, city }: TaxRate): boolean {
  return (region ?? postalPrefix ?? city) !== undefined
}
