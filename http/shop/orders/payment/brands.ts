/**
 * Builds the names that shoppers see for online payment, from the brands that the payment gateways accept,
 * such as Visa or PayPal.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { sumCardPayments } from '#node/shop/orders/ledger/gift-cards.ts'
import { listPayments, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import type { GatewayDefinition } from '#node/shop/payments/gateway.ts'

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
 * Returns the name of an order's payment method. For `online`, it names the brands of the gateways that were
 * used. Before a payment, it names brands only if the shop has a single gateway, because an order doesn't
 * store which gateway its shopper chose.
 */
export function nameMethod(shop: AppContext, order: OrderRecord, method: PaymentMethod): string {
  const { paid, balance } = getLedger(order)
  if (paid > 0 && paid === sumCardPayments(order) && balance <= 0) return shop.i18n.t('giftCard.title')
  if (method !== 'online') return shop.i18n.t(`pay.method.${method}`)
  const payments = listPayments(order)
  const all = shop.node.gateways.list()
  if (payments.length === 0) return nameBrands(shop.i18n, all.length === 1 ? all : [])
  const used = all.filter((gateway) =>
    payments.some(({ by, name }) => by === 'system' && name === gateway.name),
  )
  return nameBrands(shop.i18n, used)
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
