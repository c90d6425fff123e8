/** Amounts of money and percentages in the bodies of the admin API. */

import { z } from '@hono/zod-openapi'
import type { Currency } from '../../../node/util/currencies.ts'
import { invalidField } from '../../../node/util/field-errors.ts'
import { normalizePercent, currencySchema, priceAmountMax } from '../../../node/util/money.ts'
import { responseObject } from './response-schemas.ts'

/** The response schema of an amount of money. */
export const moneyResponse = responseObject('Money', {
  amount: z.int().describe('Minor units'),
  currency: z.string().describe('ISO 4217 code'),
  digits: z.int().describe('Decimal places: the value is `amount` / 10^`digits`. Constant for a shop'),
})

/** An amount of money in a request body. */
export const priceBody = z.strictObject({
  amount: z.int().min(0).max(priceAmountMax),
  currency: currencySchema,
  digits: z.int().optional().describe('If present, it must equal the `digits` of the shop’s amounts'),
})

type Money = z.output<typeof moneyResponse>
/** Returns an amount in minor units as the API shows it. */
export function serializeMoney(amount: number, { code, digits }: Currency): Money {
  return { amount, currency: code, digits }
}

type MoneyBody = z.output<typeof priceBody>

/** An amount in a request that may be null or omitted. */
export const optionalMoneyBody = priceBody.nullable().default(null)
/** An amount in a response that may be null. */
export const optionalMoneyResponse = z.union([moneyResponse, z.null()])

/** A percentage in a request, as decimal text or a number. The node checks its range. */
export const percentBody = z
  .union([z.string().trim().max(20), z.number()])
  .transform((percent) => normalizePercent(String(percent)))
  .openapi({ description: 'From 0 to 100, with at most four decimals', example: '8.875' })

/** Returns an amount in minor units. @throws `invalid-request` if it is not in the shop's currency */
export function toAmount({ amount, currency, digits }: MoneyBody, path: string, own: Currency): number {
  if (currency !== own.code) throw invalidField(`${path}.currency`, `the shop’s currency is ${own.code}`)
  if (digits !== undefined && digits !== own.digits)
    throw invalidField(`${path}.digits`, `amounts in this shop have ${own.digits} digits, not ${digits}`)
  return amount
}

/** Like `toAmount`, and passes null through. */
export function toOptionalAmount(money: MoneyBody | null, path: string, own: Currency): number | null {
  return money === null ? null : toAmount(money, path, own)
}

/** Like `serializeMoney`, and passes null through. */
export function serializeOptionalMoney(amount: number | null, currency: Currency) {
  return amount === null ? null : serializeMoney(amount, currency)
}

let activeCurrency: Currency | null = null

/**
 * Runs a synchronous parse or encoding, in which the money codecs use `currency`. Zod passes no context to a codec, and
 * schemas are created before the shop's currency is known.
 */
export function inCurrency<Result>(currency: Currency, run: () => Result): Result {
  const outer = activeCurrency
  activeCurrency = currency
  try {
    return run()
  } finally {
    activeCurrency = outer
  }
}
