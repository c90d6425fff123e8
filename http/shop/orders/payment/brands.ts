/**
 * Builds the names that shoppers see for online payment, from the brands that the payment gateways accept,
 * such as Visa or PayPal.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { sumCardPayments } from '#node/shop/orders/ledger/gift-cards.ts'
import { getCashLedger } from '#node/shop/orders/ledger/ledger.ts'
import { listTenders, type Tender } from '#node/shop/orders/ledger/tenders.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import type { GatewayDefinition } from '#node/shop/payments/gateway.ts'
import { toMethodChoice } from './on-invoice.ts'

const cardNetworks: ReadonlySet<string> = new Set([
  'American Express',
  'Diners Club',
  'Discover',
  'JCB',
  'Maestro',
  'Mastercard',
  'UnionPay',
  'Visa',
])

/** Returns a name for what shoppers can pay with at the given gateways, such as "Card, PayPal". */
export function nameBrands(i18n: I18n, gateways: readonly GatewayDefinition[]): string {
  const names = gateways.flatMap(({ brands }) =>
    brands.map((brand) => (cardNetworks.has(brand) ? i18n.t('pay.card') : brand)),
  )
  return [...new Set(names)].join(', ') || i18n.t('pay.method.online')
}

/** Returns the label of the button that pays at a gateway, such as "Pay with PayPal". */
export function namePayButton(i18n: I18n, gateway: GatewayDefinition): string {
  if (gateway.brands.every((brand) => cardNetworks.has(brand))) return i18n.t('pay.byCard')
  return i18n.t('pay.with', { brands: nameBrands(i18n, [gateway]) })
}

/**
 * Returns the name of a means of payment. For `online`, that is the brands of the gateway that was used. Before
 * a payment, it names brands only if the shop has a single gateway, because an order doesn't store which
 * gateway its shopper chose.
 */
function nameTender({ i18n, node }: AppContext, order: OrderRecord, { method, provider }: Tender): string {
  if (method === 'gift-card') return i18n.t('giftCard.title')
  if (method !== 'online') return i18n.t(`pay.method.${toMethodChoice(order, method)}`)
  const all = node.gateways.list()
  const isPaid = getCashLedger(order).paid > sumCardPayments(order)
  return nameBrands(i18n, !isPaid && all.length === 1 ? all : all.filter(({ name }) => name === provider))
}

/** Returns how an order is paid, such as "Gift card, PayPal", or ''. See `listTenders`. */
export function nameTenders(shop: AppContext, order: OrderRecord, chosen?: PaymentMethod): string {
  const names = listTenders(order, chosen).map((tender) => nameTender(shop, order, tender))
  return [...new Set(names)].join(', ')
}

/**
 * Renders payment brands as small text labels. Unlike logos, text needs no trademark license and no image
 * request.
 */
export function brandMarks(brands: readonly string[]): Html | '' {
  if (brands.length === 0) return ''
  return html`<span class="brands"
    >${brands.map((brand) => html`<span translate="no">${brand}</span> `)}</span
  >`
}
