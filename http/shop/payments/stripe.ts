import type { NodeApi } from '../../../node/api.ts'
import { hourMs } from '../../../node/util/durations.ts'
import type { Branding } from '../../core/ui/theme/branding.ts'
import type { OrderLinks } from '../orders/order-links.ts'
import type { PaymentProvider } from './provider.ts'

/** Returns the provider for `--stripe-key-file`: Stripe Checkout. */
export function createStripeProvider(
  { stripe, clusterTime }: Pick<NodeApi, 'stripe' | 'clusterTime'>,
  links: OrderLinks,
  branding: Branding,
): PaymentProvider {
  return {
    name: 'Stripe',
    refresh: ({ id }) => stripe.refresh(id),
    start: async (order) => {
      const { id, number, contact } = order
      const { i18n } = branding
      // Rounded, so that a retry at another node has the same URLs, and so the same idempotency key.
      const urls = links.returnUrls(order, Math.floor(clusterTime.calendarMs() / hourMs) * hourMs)
      const title = i18n.t('order.titleNumber', { number: number ?? '' })
      const page = { ...urls, title, email: contact?.email || null, locale: i18n.locale }
      return (await stripe.startCheckout(id, page)) ?? urls.paidUrl
    },
  }
}
