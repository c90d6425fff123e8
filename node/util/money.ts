import { z } from 'zod'
import { text } from './id-schemas.ts'

/** The maximum price in minor units, chosen so that the largest order (1,000 lines of 999) totals a safe integer. */
export const priceAmountMax = 1_000_000_000

/** Validates the format of an ISO 4217 currency code. */
export const currencySchema = text().regex(/^[A-Z]{3}$/, 'an ISO 4217 code')
/** Validates the number of minor-unit digits of a currency. */
export const currencyDigitsSchema = z.int().min(0).max(4)
/** An amount in minor units, with its ISO 4217 currency code. */
export type Money = { amount: number; currency: string }
