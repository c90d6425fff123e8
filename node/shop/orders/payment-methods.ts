/** The ways to pay for an order, and the merchant's setting for those that need no provider. */

import { z } from 'zod'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { bankAccountSchema, type BankAccount } from '#util/bank-account.ts'
import { hourMs } from '#util/durations.ts'
import { text } from '#util/id-schemas.ts'

/** Longest payment instructions, in characters. */
export const instructionsLengthMax = 2_000

/** A payment method. `online` is the shop's payment provider. */
export const paymentMethodSchema = z.enum(['online', 'bank-transfer', 'on-delivery'])
/** How a shopper pays for an order. */
export type PaymentMethod = z.infer<typeof paymentMethodSchema>

const manualMethodSchema = z.object({
  enabled: z.boolean(),
  /** Plain text with line breaks. Earlier orders still show it while the method is disabled. */
  instructions: text().max(instructionsLengthMax),
})

/** The manual payment methods. The state machine copies instructions into invoices, so never narrow it. */
const paymentSettingsSchema = z.object({
  /** Without `account`, the instructions name it, as in countries that have no IBAN. */
  bankTransfer: manualMethodSchema.extend({ account: bankAccountSchema.optional() }),
  /** Without `countries`, the method is offered for all. */
  onDelivery: manualMethodSchema.extend({ countries: z.array(text().length(2)).optional() }),
})
/** The payment methods whose payments staff record by hand. */
export type PaymentSettings = z.infer<typeof paymentSettingsSchema>

/** The setting of the manual payment methods. */
export const paymentSetting: Setting<PaymentSettings> = {
  name: 'payment-methods',
  schema: paymentSettingsSchema,
  initial: {
    bankTransfer: { enabled: false, instructions: '' },
    onDelivery: { enabled: false, instructions: '' },
  },
}

/** Returns how long an order with this method, or with none, may stay unpaid. Null is forever. */
export function getTimeToPayMs(
  { payWithinHours: hours, payOnlineWithinMinutes: minutes }: CheckoutSettings,
  method: string | undefined,
): number | null {
  if (method === 'online') return minutes === null ? null : minutes * 60_000
  return method === 'on-delivery' || hours === null ? null : hours * hourMs
}

/**
 * Returns the merchant's instructions for a method, and the account for a transfer. The provider has neither.
 */
export function getInstructions(
  { bankTransfer, onDelivery }: PaymentSettings,
  method: PaymentMethod,
): Pick<WayToPay, 'instructions' | 'account'> {
  if (method !== 'bank-transfer') return { instructions: method === 'online' ? '' : onDelivery.instructions }
  const { instructions, account } = bankTransfer
  return account === undefined ? { instructions } : { instructions, account }
}

/** What decides the payment methods of an order. An absent field rules out none. */
export type Purchase = {
  /** In minor units. */
  readonly total?: number | undefined
  readonly requiresShipping?: boolean
  /** Null if neither the order nor the shop names one. */
  readonly country?: string | null
}

/** A way to pay what is due for an order. */
export type WayToPay = {
  readonly method: PaymentMethod
  /** In minor units of the order's currency. */
  readonly amount: number
  /** What a transfer must name: the order number. */
  readonly reference: string
  /** The merchant's plain text, with line breaks. It may be empty. */
  readonly instructions: string
  /** Where a transfer goes, unless only the instructions say so. */
  readonly account?: BankAccount
  /** When the order expires without a payment. */
  readonly payBy: string | null
}
