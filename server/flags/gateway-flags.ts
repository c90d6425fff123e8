/** The flags of the built-in payment gateways. */

import { UsageError, type FlagTable, type FlagValues } from './command-line.ts'
import { url } from './flag-values.ts'

/** The flags of Stripe and PayPal. */
export const gatewayFlags = {
  'stripe-key-file': {
    value: 'FILE',
    help: 'Stripe’s secret key, the same on all nodes; enables payments through Stripe Checkout',
  },
  'stripe-webhook-secret-file': {
    value: 'FILE',
    help: 'signing secret of Stripe’s webhook; without it, the primary finds payments by polling',
  },
  'stripe-api-url': {
    value: 'URL',
    help: 'for tests only: a server that stands in for api.stripe.com, and gets the key',
    schema: url,
  },
  'paypal-credentials-file': {
    value: 'FILE',
    help: 'lines mode=, client-id=, secret= and optionally webhook-id=; enables payments through PayPal',
  },
  'paypal-api-url': {
    value: 'URL',
    help: 'for tests only: a server that stands in for PayPal’s API, and gets the credentials',
    schema: url,
  },
} as const satisfies FlagTable

/** The values of `gatewayFlags`. */
export type GatewayFlags = FlagValues<typeof gatewayFlags>

/**
 * Rejects a flag that would have no effect.
 * @throws UsageError
 */
export function checkGatewayFlags(flags: GatewayFlags): void {
  if (flags.stripeKeyFile === null && (flags.stripeWebhookSecretFile ?? flags.stripeApiUrl) !== null)
    throw new UsageError(
      '--stripe-webhook-secret-file and --stripe-api-url have no effect without --stripe-key-file',
    )
  if (flags.paypalCredentialsFile === null && flags.paypalApiUrl !== null)
    throw new UsageError('--paypal-api-url has no effect without --paypal-credentials-file')
}
