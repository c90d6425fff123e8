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

function failUnbound(): never {
  assert(false, 'a schema with money runs only through `inCurrency` or `encode`')
}

/** Returns a codec between `schema` and minor units. It runs once `inCurrency` has given it a currency. */
export function createMoneyCodec(schema: z.ZodType<z.output<typeof priceBody>, z.input<typeof priceBody>>) {
  return z.codec(schema, storedAmount, { encode: failUnbound, decode: failUnbound })
}

/** Returns a codec of `createMoneyCodec` for a currency. Decoding rejects an amount in any other. */
function bindCodec(schema: z.ZodType<z.output<typeof priceBody>>, own: Currency) {
  return z.codec(schema, storedAmount, {
    encode: (amount) => serializeMoney(amount, own),
    decode: ({ amount, currency, digits }, { issues }) => {
      const fail = (field: string, message: string) =>
        issues.push({ code: 'custom', path: [field], message, input: amount, params: { isShopRule: true } })
      if (currency !== own.code) fail('currency', `must be ${own.code}`)
      else if (digits !== undefined && digits !== own.digits)
        fail('digits', `amounts in this shop have ${own.digits} digits, not ${digits}`)
      return amount
    },
  })
}

/** The fields of Zod's definitions that hold other schemas: one, a list, or an object's shape. */
const childFields = 'shape catchall element items rest options left right valueType innerType in out'.split(
  ' ',
)

/** Copies the parts of a schema that lead to a money codec. A part without one is returned as it is. */
function bind(part: unknown, currency: Currency): unknown {
  if (typeof part !== 'object' || part === null) return part
  if (!(part instanceof z.ZodType)) {
    const bound = Object.entries(part).map(([key, child]) => [key, bind(child, currency)] as const)
    if (Object.values(part).every((child, index) => child === bound[index]![1])) return part
    return Array.isArray(part) ? bound.map(([, child]) => child) : Object.fromEntries(bound)
  }
  const def = part.def as typeof part.def & Record<string, unknown>
  if (def['transform'] === failUnbound) {
    const { transform, reverseTransform } = bindCodec(def['in'] as typeof priceBody, currency).def
    return part.clone(z.util.mergeDefs(def, { transform, reverseTransform }))
  }
  const changed = childFields
    .map((field) => [field, bind(def[field], currency)] as const)
    .filter(([field, child]) => child !== def[field])
  return changed.length === 0 ? part : part.clone(z.util.mergeDefs(def, Object.fromEntries(changed)))
}

/** The copies of each schema, by currency. */
const boundSchemas = new WeakMap<z.ZodType, Map<string, unknown>>()

/**
 * Returns a schema whose money codecs read and write `currency`. It is a copy, because Zod passes no argument
 * to a codec, and schemas are created before the shop's currency is known.
 */
export function inCurrency<Schema extends z.ZodType>(schema: Schema, { code, digits }: Currency): Schema {
  return boundSchemas
    .getOrInsertComputed(schema, () => new Map())
    .getOrInsertComputed(`${code} ${digits}`, () => bind(schema, { code, digits })) as Schema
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
  return z.encode(inCurrency(schema, currency), value)
}
