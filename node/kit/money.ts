import { z } from 'zod'
import { text } from './id-schemas.ts'

/** Greatest price in minor units: 999 of it times 1,000 lines still is a safe integer. */
export const priceAmountMax = 1_000_000_000

export const currencySchema = text().regex(/^[A-Z]{3}$/, 'an ISO 4217 code')
/** The number of digits after the decimal point of a currency. */
export const currencyDigitsSchema = z.int().min(0).max(4)
/** Minor units plus ISO 4217 currency. */
const moneySchema = z.object({ amount: z.int().min(0), currency: currencySchema })
export type Money = z.infer<typeof moneySchema>
