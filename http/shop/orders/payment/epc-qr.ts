/** The QR code that banking apps scan for a SEPA credit transfer. Source: EPC069-12, version 3. */

import { isQRIBAN, isSEPACountry } from 'ibantools'
import { encode } from 'uqr'
import type { BankAccount } from '#util/bank-account.ts'
import { eeaCountries } from '#util/european-union.ts'

const payloadBytesMax = 331
const amountCentsMax = 99_999_999_999
const referenceLengthMax = 140

/** Returns whether an account has no code until it gets a BIC, which is optional only in the EEA. */
export function lacksBic({ iban, bic }: BankAccount): boolean {
  const country = iban.slice(0, 2)
  return bic === '' && isSEPACountry(country) && !eeaCountries.has(country)
}

/**
 * Returns the text of the code, or null if a bank would refuse the transfer, or it exceeds the format's
 * limits.
 */
export function createEpcPayload(
  account: BankAccount,
  amountCents: number,
  reference: string,
): string | null {
  const { holder, iban, bic } = account
  if (!isSEPACountry(iban.slice(0, 2)) || lacksBic(account) || isQRIBAN(iban)) return null
  if (reference.length > referenceLengthMax) return null
  if (!Number.isInteger(amountCents) || amountCents < 1 || amountCents > amountCentsMax) return null
  const amount = `EUR${(amountCents / 100).toFixed(2)}`
  // A field is known by its line, so none may contain a line break. The empty ones are the purpose and the RF
  // reference.
  const fields = ['BCD', '002', '1', 'SCT', bic, holder, iban, amount, '', '', reference]
  const payload = fields.map((field) => field.replaceAll(/\s+/g, ' ')).join('\n')
  return Buffer.byteLength(payload) <= payloadBytesMax ? payload : null
}

/**
 * Returns the rows of the code's modules, where true is dark, or null if the transfer can't be encoded. The
 * amount is in euro cents. Draw it with a light margin of four modules.
 */
export function createEpcMatrix(
  account: BankAccount,
  amountCents: number,
  reference: string,
): boolean[][] | null {
  const payload = createEpcPayload(account, amountCents, reference)
  // Scanners read every mask, and choosing the best one takes most of the time.
  return payload === null
    ? null
    : encode(payload, { ecc: 'M', boostEcc: false, maskPattern: 2, border: 0 }).data
}
