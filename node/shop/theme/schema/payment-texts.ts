/** The storefront's texts that tell a shopper how and where to pay. Only owners change them. */

import { SoukError, forbidden } from '#util/errors.ts'
import { withValues } from '#util/message.ts'
import type { Brand } from './brand.ts'

const paymentPrefixes = [
  'pay.',
  'mail.pay.',
  'order.payBy',
  'order.nextPay',
  'order.unpaid',
  'checkout.payNext',
  'mail.placed.unpaid',
  'mail.due.',
  'mail.paymentFailed.',
]
const invoiceKeys = ['due', 'dueDate', 'transfer', 'holder', 'bank', 'scan', 'onDelivery', 'collect'].map(
  (name) => `sheet.${name}`,
)

/** Returns whether the text with this key is part of the instructions for a payment. */
export function isPaymentText(key: string): boolean {
  return paymentPrefixes.some((prefix) => key.startsWith(prefix)) || invoiceKeys.includes(key)
}

/** Returns the keys of the payment texts that differ. */
export function listChangedPaymentTexts(before: Brand['texts'] = {}, after: Brand['texts'] = {}): string[] {
  return Object.keys({ ...before, ...after }).filter(
    (key) => isPaymentText(key) && before[key] !== after[key],
  )
}

/** Returns the error for somebody other than an owner who tries to change the payment instructions. */
export function onlyOwners(fields: readonly string[]): SoukError {
  const message = withValues('only an owner may change what tells shoppers where to pay: {fields}', {
    fields,
  })
  return forbidden(message)
}
