/** One object that Stripe fails to return must not hide the others. */

import { expect, test } from 'vitest'
import { getLedger } from '../../../../node/shop/orders/ledger/ledger.ts'
import { StripeShop } from './stripe-shop.ts'

test(
  'an event that keeps failing blocks no other, and is handled once it works',
  { tags: 'scale' },
  async () => {
    const shop = await new StripeShop().start()
    const good = shop.id
    const goodPayment = await shop.pay()
    const bad = (shop.id = await shop.place())
    const badPayment = await shop.pay()
    await shop.settle()
    shop.lose = ({ path }) => (path.includes(badPayment) ? 'request' : null)
    for (const payment of [goodPayment, badPayment]) shop.account.refundInDashboard(payment, 100)
    shop.id = good
    await shop.waitFor(() => getLedger(shop.order).refunded === 100)
    shop.id = bad
    expect(getLedger(shop.order).refunded).toBe(0)
    shop.lose = () => null
    await shop.waitFor(() => getLedger(shop.order).refunded === 100)
  },
)
