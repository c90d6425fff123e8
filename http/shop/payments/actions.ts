import type { AppContext } from '#http/core/context.ts'
import { nameBrands } from '#http/shop/orders/payment/brands.ts'
import type { PaymentMethod, Purchase } from '#node/shop/orders/payment-methods.ts'

/**
 * Describes a method to a shopper who has yet to order, for a total in minor units if that is known. Bank
 * details come with the order, when there is a reference.
 */
export function describeMethod(shop: AppContext, id: PaymentMethod, total?: number) {
  const { i18n, node } = shop
  const own = id === 'on-delivery' ? node.payments.settings().value.onDelivery.instructions : ''
  const description = own || i18n.t(`pay.about.${id}`)
  if (id !== 'online') return { id, name: i18n.t(`pay.method.${id}`), description }
  const offered = node.gateways.listOffered(total)
  const gateways = offered.map((one) => ({
    id: one.id,
    name: nameBrands(i18n, [one]),
    brands: [...one.brands],
  }))
  return { id, name: nameBrands(i18n, offered), description, gateways }
}

/** A radio button of the checkout. `brands` are those that `name` does not have. */
export type PaymentChoice = {
  readonly value: string
  readonly name: string
  readonly description: string
  readonly brands: readonly string[]
}

/** Returns the choices for a purchase: one for each gateway, and one for each other method. */
export function listPaymentChoices(shop: AppContext, purchase: Purchase): PaymentChoice[] {
  return shop.node.payments.listMethods(purchase).flatMap((method): PaymentChoice[] => {
    const { name, description, gateways = [] } = describeMethod(shop, method, purchase.total)
    if (gateways.length === 0) return [{ value: method, name, description, brands: [] }]
    return gateways.map((one) => ({
      value: gateways.length === 1 ? method : `${method}:${one.id}`,
      name: one.name,
      description,
      brands: one.brands.filter((brand) => !one.name.includes(brand)),
    }))
  })
}

/** Returns the order's field for a choice, and where to pay, relative to the order's page. */
export function parsePaymentChoice(value = ''): { method: { paymentMethod?: string }; payPath: string } {
  const gateway = /^online:([a-z\d-]+)$/.exec(value)?.[1]
  if (gateway !== undefined)
    return { method: { paymentMethod: 'online' }, payPath: `/pay?gateway=${gateway}` }
  return { method: value.trim() === '' ? {} : { paymentMethod: value }, payPath: '/pay' }
}
