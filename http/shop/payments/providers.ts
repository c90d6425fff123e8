import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { needsDelivery } from '../../../node/shop/orders/shipments/fulfillment.ts'
import type { GatewayDefinition, Recipient } from '../../../node/shop/payments/gateway.ts'
import { paymentPageId } from '../../../node/shop/payments/payment.ts'
import { hourMs } from '../../../node/util/durations.ts'
import type { Services } from '../../core/context.ts'
import { type OrderLinks, getOrderLinks } from '../orders/order-links.ts'
import { type PaymentProvider, paymentProviders } from '../orders/payment/provider.ts'

/**
 * Returns the provider for `--payment-url`: a page that gets a signed reference, and reports payments through
 * the API.
 */
function createPaymentPage({ node }: Services, pageUrl: string, links: OrderLinks): PaymentProvider {
  const link = (order: OrderRecord): string => {
    const url = new URL(pageUrl)
    url.searchParams.set('reference', links.sign('payment', order))
    return url.href
  }
  return {
    id: paymentPageId,
    name: new URL(pageUrl).host,
    brands: [],
    isOffered: () => !node.isCopy(),
    link,
    start: async (order) =>
      (await node.gateways.leaveCheckout(order.id)) ? link(order) : links.returnUrls(order).paidUrl,
  }
}

/** Returns who gets an order's parcel, or null if none is delivered or the address is incomplete. */
function toRecipient(order: OrderRecord): Recipient | null {
  const { name, address = '', postalCode = '', city = '', region = '', country } = order.contact ?? {}
  const [line1, ...rest] = address.split('\n').flatMap((line) => line.trim() || [])
  if (!needsDelivery(order) || !name || !line1 || !country) return null
  return { name, line1, line2: rest.join(', '), postalCode, city, region, country }
}

function createGatewayProvider(
  { node, branding }: Services,
  gateway: GatewayDefinition,
  links: OrderLinks,
): PaymentProvider {
  const { gateways, clusterTime } = node
  return {
    id: gateway.id,
    name: gateway.name,
    brands: gateway.brands,
    isOffered: (amount) => gateways.listOffered(amount).includes(gateway),
    start: async (order, sharesAddress) => {
      const { id, number, contact } = order
      const whole = contact === undefined ? (await node.orders.get(id)).order : order
      // An order without a contact can't be looked up.
      const isPublic = !sharesAddress && whole.contact !== undefined
      const recipient = isPublic ? null : toRecipient(whole)
      const { i18n } = branding
      // Rounded, so that a retry at another node has the same URLs, and so the same idempotency key.
      const urls = links.returnUrls(
        // A shopper who returns to try again must not lose the address, which this provider has anyway.
        { ...order, sharesAddress: recipient === null ? undefined : true },
        Math.floor(clusterTime.calendarMs() / hourMs) * hourMs,
        'link_token',
      )
      const title = i18n.t('order.titleNumber', { number: number ?? '' })
      const paidUrl = `${urls.paidUrl}&from=gateway`
      const page = {
        ...urls,
        recipient,
        addressChangeIndex: whole.addressChangeIndex,
        isPublic,
        paidUrl,
        title,
        email: contact?.email || null,
        locale: i18n.locale,
      }
      return (await gateways.startCheckout(id, page, gateway.id)) ?? paidUrl
    },
  }
}

/** The node's gateways, and the payment page if there is one. */
export const onlinePayments = paymentProviders.fill({
  create(shop) {
    const { node, paymentUrl } = shop
    const links = getOrderLinks(shop)
    const page = paymentUrl === null || node.isCopy() ? [] : [createPaymentPage(shop, paymentUrl, links)]
    return [...node.gateways.list().map((gateway) => createGatewayProvider(shop, gateway, links)), ...page]
  },
})
