/**
 * Amounts of money and percentages in the API. Internally, an amount is an integer in minor units, such as
 * cents. The codecs here convert it to and from the API's `{ amount, currency, digits }`.
 */

import { z } from '@hono/zod-openapi'
import type { Currency } from '#util/currencies.ts'
import { assert } from '#util/errors.ts'
import { normalizePercent, currencySchema, priceAmountMax } from '#util/money.ts'

/**
 * The schema of an amount that the shop has stored or summed up. It has no range limit, so that an unusually
 * large value can't make a response fail validation.
 */
const storedAmount = z.number().openapi({ type: 'integer' })

const moneySchema = z.object({
  amount: storedAmount.describe('Minor units'),
  currency: z.string().describe('ISO 4217 code'),
  digits: z
    .int()
    .describe('Decimal places: the value is `amount` / 10^`digits`. Constant for a currency of a shop'),
})

/**
 * The schema of a price in a request. Unlike `moneyBody`, it yields the object with its currency, and not
 * just the amount in minor units. Products store prices in this form, and the node checks the currency.
 */
export const priceBody = z.strictObject({
  amount: z.int().min(0).max(priceAmountMax),
  currency: currencySchema,
  digits: z
    .int()
    .optional()
    .describe('If present, it must equal the `digits` of the shop’s amounts in this currency'),
})

/** Returns an amount in minor units as the API shows it. */
export function serializeMoney(amount: number, { code, digits }: Currency): z.output<typeof moneySchema> {
  return { amount, currency: code, digits }
}

/** A percentage in a request, as decimal text or a number. The node checks its range. */
export const percentBody = z
  .union([z.string().trim().max(20), z.number()])
  .transform((percent) => normalizePercent(String(percent)))
  .openapi({ description: 'From 0 to 100, with at most four decimals', example: '8.875' })

let activeCurrency: Currency | null = null

/**
 * Runs a synchronous parse or encoding, in which the money codecs use `currency`. Zod passes no context to a
 * codec, and schemas are created before the shop's currency is known.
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

function getCurrency(): Currency {
  assert(activeCurrency !== null, 'a money codec runs only in `inCurrency` or `encode`')
  return activeCurrency
}

/**
 * Returns a codec between `schema` and minor units. Decoding rejects an amount that is not in the currency
 * that `inCurrency` names.
 */
export function createMoneyCodec(schema: z.ZodType<z.output<typeof priceBody>, z.input<typeof priceBody>>) {
  return z.codec(schema, storedAmount, {
    encode: (amount) => serializeMoney(amount, getCurrency()),
    decode: ({ amount, currency, digits }, { issues }) => {
      const own = getCurrency()
      const fail = (field: string, message: string) =>
        issues.push({ code: 'custom', path: [field], message, input: amount, params: { isShopRule: true } })
      if (currency !== own.code) fail('currency', `must be ${own.code}`)
      else if (digits !== undefined && digits !== own.digits)
        fail('digits', `amounts in this shop have ${own.digits} digits, not ${digits}`)
      return amount
    },
  })
}

/** An amount in a request body. The handler gets minor units. */
export const moneyBody = createMoneyCodec(priceBody)
/** An amount in a request that may be null or omitted. */
export const optionalMoneyBody = moneyBody.nullable().default(null)
/** An amount in a response, which `encode` creates from minor units. */
export const moneyResponse = createMoneyCodec(moneySchema).openapi('Money')
/** An amount in a response that may be null. */
export const optionalMoneyResponse = z.union([moneyResponse, z.null()])

/**
 * Serializes a value by its response schema: converts its amounts, and drops the fields that the schema
 * lacks. It is several times slower than `serializeMoney`, so responses with products, carts and orders use
 * that function instead.
 */
export function encode<Schema extends z.ZodType>(
  schema: Schema,
  value: z.output<Schema>,
  currency: Currency,
): z.input<Schema> {
  return inCurrency(currency, () => z.encode(schema, value))
}
