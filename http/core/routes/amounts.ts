/** Amounts of money and percentages in the bodies of the admin API. */

import { z } from '@hono/zod-openapi'
import type { Currency } from '../../../node/util/currencies.ts'
import { normalizePercent } from '../../../node/util/money.ts'
import { invalidField } from './input.ts'
import { priceBody } from './request-schemas.ts'
import { moneyResponse } from './response-schemas.ts'
import { serializeMoney } from './serializers.ts'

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
