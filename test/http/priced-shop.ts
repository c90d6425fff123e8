import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type ShopOptions } from '#test/fixtures/shop.ts'
import type { OrderId, UserId } from '#util/ids.ts'

/** Returns an amount in cents as the API reads and writes it. */
export const usd = (amount: number) => ({ amount, currency: 'USD', digits: 2 })

/** The recipient of the order of `startPricedShop`. */
export const contact = {
  name: 'Ada',
  email: 'ada@example.org',
  address: '1 Main St',
  postalCode: '10001',
  city: 'New York',
  region: 'NY',
  country: 'US',
}

/**
 * Starts a shop with one order: two lamps and a shirt, less 10%, with $5 untaxed shipping and 10% tax. That
 * is $310.89. Eight lamps are left in stock.
 */
export async function startPricedShop(options?: ShopOptions) {
  const shop = await stockedShop(options)
  const { app } = shop
  const { quotes, discounts, stock, carts, orders } = app.node
  const anyOrder = {
    freeFrom: null,
    weightGramsOver: null,
    weightGramsMax: null,
    subtotalMin: null,
    subtotalBelow: null,
  }
  await quotes.configure({
    ...initialCheckoutSettings,
    country: 'US',
    payWithinHours: 72,
    shippingRates: [{ name: 'Ground', countries: ['US'], price: 500, deliveryDays: null, ...anyOrder }],
    taxRates: [
      { country: 'US', region: null, postalPrefix: null, taxClass: null, rate: '10', shipping: 'untaxed' },
    ],
  })
  const always = { subtotalMin: null, startsAt: null, endsAt: null, usesMax: null, isOncePerCustomer: false }
  await discounts.put({ code: 'TEN', value: { type: 'percent', percent: '10' }, isEnabled: true, ...always })
  const { token, user } = await guest(app)
  for (const [sku, quantity] of Object.entries({ LAMP: 2, 'SHIRT-S': 1 }))
    await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
  const lamp = (await carts.view(user as UserId)).items[0]!.variant
  await stock.update([{ variant: lamp, quantity: 10 }])
  const { order } = await orders.place(user as UserId, { key: 'k', hash: '*', contact, discountCode: 'TEN' })
  const id: OrderId = order.id
  return {
    ...shop,
    id,
    token,
    /** Sends a request to an endpoint below the order. */
    send: (path: string, json: object, method = 'POST', headers = {}) =>
      fetchFrom(app, `/api/admin/orders/${id}${path}`, { method, json, headers: { ...asAdmin, ...headers } }),
    read: async () => (await fetchFrom(app, `/api/admin/orders/${id}`, { headers: asAdmin })).json,
    countLamps: async () => (await stock.getLevels([lamp]))[0]?.level?.quantity,
  }
}
