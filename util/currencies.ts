/**
 * Currencies and their number of decimal digits. The digits define what stored amounts mean, so they never
 * come from `Intl`, whose data differs from ISO 4217 and changes between Node.js releases.
 */

/** A currency and its minor-unit digits. An amount of 1 is 10^-`digits` of the major unit. */
export type Currency = { readonly code: string; readonly digits: number }

/** The currency of a cluster that is bootstrapped without `--currency`. */
export const defaultCurrencyCode = 'USD'

function digitsByCode(codesByDigits: { readonly [digits: number]: string }): ReadonlyMap<string, number> {
  const entries = Object.entries(codesByDigits).flatMap(([digits, codes]) =>
    codes.split(/\s+/).map((code) => [code, Number(digits)] as const),
  )
  return new Map(entries)
}

/**
 * ISO 4217 List One, as published by SIX on 2026-01-01 (amendment 180), without codes that have no minor unit
 * (such as XAU). Updates affect only new clusters.
 */
const isoDigits = digitsByCode({
  0: 'BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF',
  2: `AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD CDF CHE
      CHF CHW CNY COP COU CRC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD
      HKD HNL HTG HUF IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK
      MNT MOP MRU MUR MVR MWK MXN MXV MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD
      RUB SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH
      USD USN UYU UZS VED VES WST XAD XCD XCG YER ZAR ZMW ZWG`,
  3: 'BHD IQD JOD KWD LYD OMR TND',
  4: 'CLF UYW',
})

/** The codes of the current currencies, in alphabetical order. */
export const isoCurrencyCodes: readonly string[] = [...isoDigits.keys()].sort()

/** The codes of ISO 4217 that stand for funds and units of account, in which no shopper pays. */
export const fundsCodes: ReadonlySet<string> = new Set('BOV CHE CHW CLF COU MXV USN UYI UYW XAD'.split(' '))

/**
 * Returns the currency with its ISO 4217 decimal places, or null if the code is unknown, withdrawn or has no
 * minor unit.
 */
export function findIsoCurrency(code: string): Currency | null {
  const digits = isoDigits.get(code)
  return digits === undefined ? null : { code, digits }
}

/**
 * The currencies that a new shop uses without decimal places. ISO 4217 gives them two, but nobody pays a
 * fraction: PayPal refuses fractions in HUF and TWD, and Stripe in MGA. Without decimal places, every
 * discount, tax and refund is rounded to an amount that can be paid.
 */
const wholeCurrencies = new Set(['HUF', 'MGA', 'TWD'])

/**
 * The currencies with three decimal places, in which card payments must end in 0
 * (docs.stripe.com/currencies).
 */
const tenfoldCurrencies = new Set(['BHD', 'JOD', 'KWD', 'OMR', 'TND'])

/**
 * Returns the smallest amount that payment providers can move, in minor units. It is 10 for KWD, 100 for a
 * shop that stores HUF with two decimal places, and 1 for most currencies.
 */
export function getAmountStep({ code, digits }: Currency): number {
  return wholeCurrencies.has(code) ? 10 ** digits : tenfoldCurrencies.has(code) ? 10 ** (digits - 2) : 1
}

/**
 * Returns the currency for a new cluster. `code` is the value of `--currency`, or null without the flag. For
 * a code that ISO has withdrawn, the two digits are a guess. The guess is never stored, because
 * `checkCurrencyFlag` accepts such a code only for an existing shop.
 */
export function initialCurrency(code: string | null): Currency {
  const chosen = code ?? defaultCurrencyCode
  if (wholeCurrencies.has(chosen)) return { code: chosen, digits: 0 }
  return findIsoCurrency(chosen) ?? { code: chosen, digits: 2 }
}

/**
 * Returns the currency of an order's amounts. An order that was never placed has no `conversion`, so a further
 * currency then gets the digits with which a shop would add it.
 */
export function getOrderCurrency(
  order: { readonly currency: string; readonly conversion?: Currency | undefined },
  own: Currency,
): Currency {
  return order.conversion ?? (order.currency === own.code ? own : initialCurrency(order.currency))
}

/**
 * Checks `--currency` (null without the flag) against the shop's currency (null if not yet known). Returns
 * why the node must not start, or null. An existing shop may keep a code that ISO has withdrawn.
 */
export function checkCurrencyFlag(given: string | null, stored: string | null): string | null {
  if (given === null || given === stored) return null
  if (stored !== null)
    return `--currency is ${given}, but the shop's currency is ${stored} and cannot change; remove the flag`
  if (findIsoCurrency(given) !== null) return null
  return (
    `--currency: ${given} is not a current ISO 4217 currency with a minor unit; ` +
    'a node that joins an existing shop does not need the flag'
  )
}
