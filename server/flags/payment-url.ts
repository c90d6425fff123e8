/**
 * The unsupported flag `--payment-url`, which accepts only the empty value. Ignoring it would let a shop that
 * relied on it take orders without payment.
 */

import { z } from 'zod'
import { parseCommandLine, type FlagTable } from './command-line.ts'

const message =
  'this flag was removed. First connect Stripe, PayPal or another gateway, or enable bank transfer: a shop ' +
  'without any payment method takes orders without payment. Then leave out the flag and SOUK_PAYMENT_URL. If the ' +
  'setting comes from a host or a recovery file, add --payment-url= to `sudo souk configure`, `join` or `init`.'

/** The flag stays in a node's table, so that `--payment-url=` can delete a stored setting. */
export const paymentUrlFlag = {
  'payment-url': {
    value: 'TEXT',
    help: 'no longer supported; an empty value deletes the setting',
    schema: z.never(message),
    optional: true,
  },
} as const satisfies FlagTable

/**
 * Checks the variables with which a node will start later, so that the caller can stop before it changes
 * anything.
 * @throws UsageError if `SOUK_PAYMENT_URL` is set.
 */
export function refusePaymentUrl(variables: NodeJS.ProcessEnv): void {
  parseCommandLine({ flags: paymentUrlFlag, operands: [] }, [], variables)
}
