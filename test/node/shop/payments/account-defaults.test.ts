/** No default of a Stripe account breaks or alters a session, and the fake refuses what Stripe does. */

import { expect, test } from 'vitest'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { StripeShop } from './stripe-shop.ts'

test('a session turns off Stripe’s Managed Payments and Adaptive Pricing, so that the merchant is the seller and charges the shop’s currency', async () => {
  const shop = await new StripeShop().start()
  await shop.checkOut()
  expect(shop.account.sessions).toMatchObject([{ adaptive_pricing: { enabled: false } }])
})

function toLine(currency: string, amount: number) {
  return { quantity: 1, price_data: { currency, unit_amount: amount, product_data: { name: 'Order' } } }
}

test.for<[object, string]>([
  [{ managed_payments: undefined }, 'tax code'],
  [{ payment_method_types: ['card'] }, 'unknown parameter: payment_method_types'],
  [{ payment_intent_data: { title: 'x' } }, 'unknown parameter: payment_intent_data.title'],
  [{ locale: 'de-AT' }, 'Invalid locale'],
  [{ success_url: '/paid' }, 'Invalid success_url'],
  [{ success_url: 'https://müller.example' }, 'non-ASCII'],
  [{ line_items: [toLine('abc', 100)] }, 'currency'],
  [{ line_items: [toLine('ugx', 550)] }, 'divisible'],
  [{ metadata: { note: 'x'.repeat(501) } }, 'Invalid metadata.note'],
  [{ expires_at: 29 * 60 }, 'expires_at'],
  [{ expires_at: 24 * 3_600 + 1 }, 'expires_at'],
])('the fake Stripe server refuses a session with %j', async ([change, message]) => {
  const { gateway, account } = new StripeConnection()
  account.nowMs = () => 0
  const { sessions } = (await gateway.load()).checkout
  const valid = {
    mode: 'payment',
    line_items: [toLine('usd', 100)],
    managed_payments: { enabled: false },
    success_url: 'https://shop.example',
    expires_at: 30 * 60,
  }
  await sessions.create(valid)
  await expect(sessions.create({ ...valid, ...change })).rejects.toThrow(message)
})
