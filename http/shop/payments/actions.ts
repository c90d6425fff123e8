import type { AppContext } from '#http/core/context.ts'
import { nameBrands } from '#http/shop/orders/payment/brands.ts'
import { fromMethodChoice } from '#http/shop/orders/payment/on-invoice.ts'
import type { PaymentMethod, Purchase } from '#node/shop/orders/payment-methods.ts'

/**
 * Returns the name and description of a payment method for the checkout. Bank details are omitted: the shopper
 * gets them after ordering, with the order number as the reference.
 */
export function describeMethod({ i18n, node }: AppContext, id: PaymentMethod, purchase: Purchase) {
  const own = id === 'on-delivery' ? node.payments.settings().value.onDelivery.instructions : ''
  const description = i18n.translate(own, 'payment') || i18n.t(`pay.about.${id}`)
  if (id !== 'online') return { id, name: i18n.t(`pay.method.${id}`), description }
  const offered = node.gateways.listOffered(purchase)
  const gateways = offered.map((one) => ({
    id: one.id,
    name: nameBrands(i18n, [one]),
    brands: [...one.brands],
  }))
  return { id, name: nameBrands(i18n, offered), description, gateways }
}

/**
 * A payment option in the checkout form. `brands` lists the accepted brands that don't already appear in
 * `name`.
 */
export type PaymentChoice = {
  readonly value: string
  readonly name: string
  readonly description: string
  readonly brands: readonly string[]
}

/** Returns the choices for a purchase: one for each gateway, and one for each other method. */
export function listPaymentChoices(shop: AppContext, purchase: Purchase): PaymentChoice[] {
  return shop.node.payments.listMethods(purchase).flatMap((method): PaymentChoice[] => {
    const { name, description, gateways = [] } = describeMethod(shop, method, purchase)
    if (gateways.length === 0) return [{ value: method, name, description, brands: [] }]
    return gateways.map((one) => ({
      value: gateways.length === 1 ? method : `${method}:${one.id}`,
      name: one.name,
      description,
      brands: one.brands.filter((brand) => !one.name.includes(brand)),
    }))
  })
}

/**
 * Parses the value of a `PaymentChoice`, such as `online:stripe`. Returns the `paymentMethod` field for the
 * order, and the path of the payment page, relative to the order's page.
 */
export function parsePaymentChoice(value = ''): {
  method: { paymentMethod?: string; isOnInvoice?: true }
  payPath: string
} {
  const gateway = /^online:([a-z\d-]+)$/.exec(value)?.[1]
  if (gateway !== undefined)
    return { method: { paymentMethod: 'online' }, payPath: `/pay?gateway=${gateway}` }
  return { method: value.trim() === '' ? {} : fromMethodChoice(value), payPath: '/pay' }
}
