/**
 * Converts between Souk's minor units and Stripe's, which differ from ISO 4217. See
 * docs.stripe.com/currencies.
 */

import type { GatewayHost } from '#node/shop/payments/gateway.ts'

type Currency = GatewayHost['currency']

/**
 * The currencies in which Stripe charges. Those with three decimals depend on the account's country, which
 * shows only when Stripe refuses a session.
 */
export const stripeCurrencies = `AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BHD BIF BMD BND BOB BRL BSD
  BWP BYN BZD CAD CDF CHF CLP CNY COP CRC CVE CZK DJF DKK DOP DZD EGP ETB EUR FJD FKP GBP GEL GIP GMD GNF GTQ
  GYD HKD HNL HTG HUF IDR ILS INR ISK JMD JOD JPY KES KGS KHR KMF KRW KWD KYD KZT LAK LBP LKR LRD LSL MAD MDL
  MGA MKD MMK MNT MOP MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON
  RSD RUB RWF SAR SBD SCR SEK SGD SHP SLE SOS SRD SZL THB TJS TND TOP TRY TTD TWD TZS UAH UGX USD UYU UZS VND
  VUV WST XAF XCD XCG XOF XPF YER ZAR ZMW`.split(/\s+/)

const zeroDecimal = new Set('BIF CLP DJF GNF JPY KMF KRW MGA PYG RWF VND VUV XAF XOF XPF'.split(' '))
const threeDecimal = new Set('BHD JOD KWD OMR TND'.split(' '))

/**
 * Returns how many more decimal digits Stripe uses for a currency than the shop does. For example, ISK and
 * UGX have no minor unit, but two digits at Stripe.
 */
function countExtraDigits({ code, digits }: Currency): number {
  return (zeroDecimal.has(code) ? 0 : threeDecimal.has(code) ? 3 : 2) - digits
}

function shift(amount: number, digits: number): number {
  return digits < 0 ? amount / 10 ** -digits : amount * 10 ** digits
}

/** Returns an amount in Stripe's units, or null if Stripe can't move exactly that amount. */
export function toStripeAmount(amount: number, currency: Currency): number | null {
  const converted = shift(amount, countExtraDigits(currency))
  const step = threeDecimal.has(currency.code) ? 10 : 1
  return Number.isSafeInteger(converted) && converted % step === 0 ? converted : null
}

/**
 * Returns an amount of Stripe in the shop's minor units. A fraction, which only Stripe's dashboard can cause,
 * is rounded up.
 */
export function fromStripeAmount(amount: number, currency: Currency): number {
  return Math.ceil(shift(amount, -countExtraDigits(currency)))
}

/** The smallest charge in Stripe's units, for the currencies in which it is not 50. */
const chargesMin: Readonly<Record<string, number>> = {
  AED: 200,
  BGN: 100,
  CZK: 1_500,
  DKK: 250,
  GBP: 30,
  HKD: 400,
  HUF: 17_500,
  MXN: 1_000,
  MYR: 200,
  NOK: 300,
  PLN: 200,
  RON: 200,
  SEK: 300,
  THB: 1_000,
}
/**
 * The number of digits of the largest charge that every payment method accepts, for the currencies in which
 * it is not 8.
 */
const chargeDigitsMax: Readonly<Record<string, number>> = { COP: 10, IDR: 12, INR: 9 }

/**
 * Returns whether an amount in the shop's minor units is within Stripe's limits for a charge. An account that
 * settles in another currency may have a higher minimum.
 */
export function canChargeAtStripe(amount: number, currency: Currency): boolean {
  const units = toStripeAmount(amount, currency)
  const { code } = currency
  return units !== null && units >= (chargesMin[code] ?? 50) && units < 10 ** (chargeDigitsMax[code] ?? 8)
}
