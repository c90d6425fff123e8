/**
 * Finds the tracking number in a label's barcode, which may also have the postal code and the service. The layouts
 * are those of tracking_number_data (github.com/jkeen/tracking_number_data).
 */

import { sum } from 'es-toolkit/math'
import { findCarrier } from '#http/shop/orders/carriers.ts'
import { dropSymbology, groupSeparator, hasCheckDigit } from '#util/barcodes.js'

/** A sign, the postal code, the parcel's number, the service, the country, and in print a check character. */
function readDpd(code: string): string | undefined {
  return /^[%5]?[\dA-Z]{7}([\dA-Z]{4}\d{10})\d{6}[\dA-Z]?$/i.exec(code)?.[1]
}

/** 420, a ZIP Code of nine or five digits, and the number. */
function readUsps(code: string): string | undefined {
  const numbers = code.startsWith('420') ? [code.slice(12), code.slice(8)] : []
  return numbers.find((number) => /^9[1-5](?:\d{20}|\d{24})$/.test(number) && hasCheckDigit(number))
}

/** 34 digits that end with a number of twelve, or for older labels of FedEx Ground, 22 that end with one of 15. */
function readFedEx(code: string): string | undefined {
  if (/^96\d{20}$/.test(code)) return hasCheckDigit(code.slice(-15)) ? code.slice(-15) : undefined
  if (!/^\d{34}$/.test(code)) return undefined
  const weighted = Array.from(code.slice(-14, -1), (digit, at) => Number(digit) * [1, 7, 3][at % 3]!)
  return (sum(weighted) % 11) % 10 === Number(code.at(-1)) ? code.slice(-14).replace(/^00/, '') : undefined
}

/**
 * Returns the tracking number in a scanned or typed code. A code that has none of the known layouts is the number
 * itself. So is one that only fits the layout of another carrier than the one that staff have named.
 */
export function readLabel(scanned: string, carrier: string): string {
  const text = dropSymbology(scanned).replaceAll(groupSeparator, '')
  const code = text.replaceAll(' ', '')
  const known = findCarrier(carrier)
  // DPD's layout has no check digit, so without its sign or its name, any long number would fit.
  if (code.startsWith('%') || /\bdpd/i.test(carrier)) return readDpd(code) ?? text
  if (known === 'USPS') return readUsps(code) ?? text
  if (known === 'FedEx') return readUsps(code) ?? readFedEx(code) ?? text
  if (known !== undefined) return text
  return readUsps(code) ?? (/^(?:96|10)/.test(code) ? readFedEx(code) : undefined) ?? text
}
