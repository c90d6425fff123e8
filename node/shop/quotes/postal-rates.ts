/**
 * Stores an imported table of tax rates by postal code, which may have one for each ZIP code of the United
 * States. It is one text with a sorted line for each rate, so a node replicates it without parsing it, and
 * finds a rate by binary search.
 */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { countrySchema } from './places.ts'
import { taxRateSchema, type TaxRate } from './tax-rate.ts'

/** Largest table as JSON. With the settings, it must fit in one command. */
export const postalRatesSizeBytesMax = 2_600_000

/** The summary of the imported table that is stored in the checkout settings. */
export const postalRatesSummarySchema = z.object({
  count: z.int().min(1),
  countries: z.array(countrySchema).max(300),
  hash: text().max(64),
})

const shippingRules = taxRateSchema.shape.shipping.options

/**
 * Formats a rate as a line of the table. The rate must have a postal code and no exemption, and its texts
 * must contain no tab or line break.
 */
export function toPostalLine(rate: TaxRate): string {
  const { country, postalPrefix, region, city, taxClass, parts = [] } = rate
  const names = parts.flatMap(({ name, rate: percent, skipsShipping }) =>
    parts.length === 1 ? name : [name, percent, skipsShipping ? 1 : ''],
  )
  const rule = shippingRules.indexOf(rate.shipping)
  return [`${country}${postalPrefix}`, region, city, taxClass, rate.rate, rule, ...names].join('\t')
}

/** Returns the country and the class of a line. */
export function readPostalKind(line: string): Pick<TaxRate, 'country' | 'taxClass'> {
  return { country: line.slice(0, 2), taxClass: line.split('\t', 4)[3] || null }
}

/**
 * Parses a line of the table, and returns `[]` if it is invalid. The command stores any text, which must not
 * make the state machine throw.
 */
function parseLine(line: string): TaxRate | [] {
  const [key = '', region, city, taxClass, rate, rule, ...names] = line.split('\t')
  const parts = []
  for (let at = 0; at < names.length; at += 3)
    parts.push({ name: names[at], rate: names[at + 1] ?? rate, skipsShipping: names[at + 2] === '1' })
  const parsed = taxRateSchema.safeParse({
    country: key.slice(0, 2),
    postalPrefix: key.slice(2),
    region: region || null,
    taxClass: taxClass || null,
    rate,
    shipping: shippingRules[Number(rule)],
    ...(city && { city }),
    ...(parts.length > 0 && { parts }),
  })
  return parsed.data ?? []
}

/**
 * Returns up to `limit` rates whose lines begin with `start`. That is a country code and a postal code, such
 * as `US10001`. End it with a tab to match only that exact postal code.
 */
export function findPostalRates(table: string, start: string, limit = 100): TaxRate[] {
  const endOfLine = (at: number): number => (table.indexOf('\n', at) + 1 || table.length + 1) - 1
  let low = 0
  let high = table.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const line = middle === 0 ? 0 : table.lastIndexOf('\n', middle - 1) + 1
    if (table.slice(line, line + start.length) < start) low = endOfLine(line) + 1
    else high = line
  }
  const lines: string[] = []
  for (let at = low; lines.length < limit && table.startsWith(start, at); at = endOfLine(at) + 1)
    lines.push(table.slice(at, endOfLine(at)))
  return lines.flatMap(parseLine)
}
