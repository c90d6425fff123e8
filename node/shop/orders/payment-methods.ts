/** The ways to pay for an order, and the merchant's setting for those that need no provider. */

import { z } from 'zod'
import { bankAccountSchema, type BankAccount } from '#node/shop/currency/bank-account.ts'
import type { FurtherCurrency } from '#node/shop/currency/further.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import type { SettingRows } from '#node/shop/settings/settings-table.ts'
import { hourMs } from '#util/durations.ts'
import { text } from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'

/** Longest payment instructions, in characters. */
export const instructionsLengthMax = 2_000

/** A payment method. `online` is the shop's payment provider. */
export const paymentMethodSchema = z.enum(['online', 'bank-transfer', 'on-delivery'])
/** How a shopper pays for an order. */
export type PaymentMethod = z.infer<typeof paymentMethodSchema>

const manualMethodSchema = z.object({
  enabled: z.boolean(),
  /** Plain text with line breaks. If the method is disabled, existing orders still show it. */
  instructions: text().max(instructionsLengthMax),
})

/**
 * The settings of the manual payment methods. Never make this schema stricter: the state machine parses
 * stored settings with it, to copy the instructions into invoices.
 */
const paymentSettingsSchema = z.object({
  /**
   * `account` is optional. In countries without IBANs, the merchant writes the bank details in the
   * instructions.
   */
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

/**
 * Reads the manual methods in the state machine. It falls back to the default if the stored setting is invalid.
 * `records.write` stores any text there, which must not make the state machine throw.
 */
export function readPaymentSettings({ settings }: SettingRows): PaymentSettings {
  const { name, schema, initial } = paymentSetting
  return schema.safeParse(tryParseJson(settings.get(name)?.json ?? '{}')).data ?? initial
}

/**
 * Returns how long an order with this payment method, or without one, may stay unpaid. Null means that it
 * never expires.
 */
export function getTimeToPayMs(
  { payWithinHours: hours, payOnlineWithinMinutes: minutes }: CheckoutSettings,
  method: string | undefined,
): number | null {
  if (method === 'online') return minutes === null ? null : minutes * 60_000
  return method === 'on-delivery' || hours === null ? null : hours * hourMs
}

/**
 * Returns the merchant's instructions for a payment method, and the bank account for a transfer. The method
 * `online` has neither. `further` is the order's currency, unless that is the shop's own. A transfer then goes
 * only to that currency's account.
 */
export function getInstructions(
  { bankTransfer, onDelivery }: PaymentSettings,
  method: PaymentMethod,
  further: FurtherCurrency | null,
): Pick<WayToPay, 'instructions' | 'account'> {
  if (method !== 'bank-transfer') return { instructions: method === 'online' ? '' : onDelivery.instructions }
  const { account } = further ?? bankTransfer
  // Without a main account, the instructions have the bank details for the shop's own currency.
  const hasInstructions = further === null || (account !== undefined && bankTransfer.account !== undefined)
  const instructions = hasInstructions ? bankTransfer.instructions : ''
  return account === undefined ? { instructions } : { instructions, account }
}

/**
 * The properties of a purchase that decide which payment methods are offered. An absent field excludes no
 * method.
 */
export type Purchase = {
  /** In minor units of `currency`. */
  readonly total?: number | undefined
  /** The currency's code. The default is the shop's own. */
  readonly currency?: string | undefined
  readonly requiresShipping?: boolean
  /** The delivery country. Null if neither the order nor the shop's settings have a country. */
  readonly country?: string | null
}

/** A way to pay what is due for an order. */
export type WayToPay = {
  readonly method: PaymentMethod
  /** In minor units of the order's currency. */
  readonly amount: number
  /** The reference that the shopper must put on a bank transfer: the order number. */
  readonly reference: string
  /** The merchant's plain text, with line breaks. It may be empty. */
  readonly instructions: string
  /** The bank account for a transfer. Absent if the bank details are only in the instructions. */
  readonly account?: BankAccount
  /** When the order expires without a payment. */
  readonly payBy: string | null
}
