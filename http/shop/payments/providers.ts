import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { hourMs } from '../../../node/util/durations.ts'
import type { Services } from '../../core/context.ts'
import { type OrderLinks, getOrderLinks } from '../orders/order-links.ts'
import { type PaymentProvider, paymentProviders } from '../orders/payment/provider.ts'

/**
 * Returns the provider for `--payment-url`: a page that gets a signed reference, and reports payments through
 * the API.
 */
function createPaymentPage(pageUrl: string, links: OrderLinks): PaymentProvider {
  const link = (order: OrderRecord): string => {
    const url = new URL(pageUrl)
    url.searchParams.set('reference', links.sign('payment', order))
    return url.href
  }
  return { name: new URL(pageUrl).host, link, start: async (order) => link(order) }
}

/** Returns the provider for `--stripe-key-file`: Stripe Checkout. */
function createStripeProvider({ node, branding }: Services, links: OrderLinks): PaymentProvider {
  const { stripe, clusterTime } = node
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

/** Stripe if the node has a key, and otherwise the payment page, if there is one. */
export const onlinePayments = paymentProviders.fill({
  create(shop) {
    const { node, paymentUrl } = shop
    if (node.stripe.hasKey) return createStripeProvider(shop, getOrderLinks(shop))
    return paymentUrl === null || node.isCopy() ? null : createPaymentPage(paymentUrl, getOrderLinks(shop))
  },
})
