/** The QR code that banking apps scan for a SEPA credit transfer. Source: EPC069-12, version 3. */

import { isQRIBAN, isSEPACountry } from 'ibantools'
import { encode } from 'uqr'
import type { BankAccount } from '#node/shop/currency/bank-account.ts'
import { eeaCountries } from '#node/shop/quotes/european-union.ts'

const payloadBytesMax = 331
const amountCentsMax = 99_999_999_999
const referenceLengthMax = 140

/**
 * Returns whether a SEPA account can't have a payment QR code because its BIC is missing. The BIC is optional
 * only for accounts in the EEA.
 */
export function lacksBic({ iban, bic }: BankAccount): boolean {
  const country = iban.slice(0, 2)
  return bic === '' && isSEPACountry(country) && !eeaCountries.has(country)
}

/**
 * Returns the text to encode in the payment QR code. Returns null if a bank would refuse the transfer, or if
 * the data exceeds the format's limits.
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
  // The payload has one field on each line, so line breaks inside a field are replaced by spaces. The two
  // empty fields are the purpose code and the structured (RF) reference.
  const fields = ['BCD', '002', '1', 'SCT', bic, holder, iban, amount, '', '', reference]
  const payload = fields.map((field) => field.replaceAll(/\s+/g, ' ')).join('\n')
  return Buffer.byteLength(payload) <= payloadBytesMax ? payload : null
}

/**
 * Returns the payment QR code as rows of modules (squares), where true is dark. Returns null if the transfer
 * can't be encoded. The amount is in euro cents. Draw the code with a light margin that is four modules wide.
 */
export function createEpcMatrix(
  account: BankAccount,
  amountCents: number,
  reference: string,
): boolean[][] | null {
  const payload = createEpcPayload(account, amountCents, reference)
  // Use a fixed mask pattern. Scanners can read all of them, and searching for the best one would take most
  // of the encoding time.
  return payload === null
    ? null
    : encode(payload, { ecc: 'M', boostEcc: false, maskPattern: 2, border: 0 }).data
}
