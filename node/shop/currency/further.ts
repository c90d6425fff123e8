/** The currencies in which a shop sells besides its own. */

import { z } from 'zod'
import type { Currency } from '#util/currencies.ts'
import { text } from '#util/id-schemas.ts'
import { bankAccountSchema } from './bank-account.ts'
import { priceRuleSchema, rateSchema, type PriceRule } from './conversion.ts'

/** The most further currencies, including those that are switched off. */
export const furtherCurrenciesMax = 10
/** The most earlier rules that are kept for one currency: over three years of a rate that rises every day. */
export const pastRulesMax = 1_200

/** The fields of a further currency that staff set. */
export const currencyFieldsSchema = priceRuleSchema.extend({
  bookRate: rateSchema,
  /** A currency that is switched off takes no new orders. Its orders can still be paid and changed. */
  isEnabled: z.boolean(),
  /** The locales of the languages whose shoppers see this currency until they choose another. */
  languages: z.array(text().max(35)).max(100),
  /** The account for bank transfers in this currency. */
  account: bankAccountSchema.optional(),
})
/** The fields of a further currency that staff set. */
export type CurrencyFields = z.infer<typeof currencyFieldsSchema>

/** A price rule that applied until an instant. With `isMerged`, other rules before that instant are forgotten. */
type PastRule = PriceRule & { readonly until: string; readonly isMerged?: true }

/** A further currency, as it is stored. */
export type FurtherCurrency = Currency &
  CurrencyFields & {
    /** When each rate was last entered, even if it stayed the same. */
    readonly setAt: { readonly rate: string; readonly bookRate: string }
    /** The earlier rules that can decide a prior price, oldest first. */
    readonly pastRules: readonly PastRule[]
    /** Set once anything is stored in this currency, such as an order. It can then not be deleted. */
    readonly isUsed?: true | undefined
    /** Set if a gift card has got money in it while it was switched off, until staff next set `isEnabled`. */
    readonly isOwed?: true | undefined
    /** The log index of the last change by staff. */
    readonly revision: number
  }
