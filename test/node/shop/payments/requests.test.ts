/** What settled payments cost at their provider. */

import { expect, test } from 'vitest'
import { problem } from '#test/fixtures/paypal/account.ts'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { cases } from '#test/harness/settings.ts'
import { Customer } from '#test/node/shop/orders/customer.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs, hourMs } from '#util/durations.ts'
import { page } from './stripe-shop.ts'

const paymentCount = 45
const countedMs = cases(4, 2) * hourMs

test('completed PayPal payments cause at most 1,500 requests a day, and at most 300 while every request gets status 429', async () => {
  const { account, port } = connectPayPal()
  account.nowMs = () => wallStartMs
  const cluster = await stockedCluster(1, { gateways: [port] })
  account.nowMs = () => wallStartMs + cluster.nowMs
  const { api, stores } = cluster.primary!
  for (let count = 0; count < paymentCount; count += 1) {
    const customer = new Customer(cluster, 1)
    await customer.add('LAMP', 1)
    const { order } = await customer.place(`key-${count}`)
    const checkOut = () => cluster.run(api.gateways.startCheckout(order.id, page, 'paypal'))
    account.approve((await checkOut())!)
    await checkOut()
  }
  account.dispute(account.orders[0]!.id, 'SELLER')
  while (stores.shop.payments.countOpen().length > 0) await cluster.runFor(5_000)

  const countPerDay = async (durationMs: number): Promise<number> => {
    account.exchanges.length = 0
    const endMs = cluster.nowMs + durationMs
    while (cluster.nowMs < endMs) {
      // No timer of a gateway that matters here is shorter than five seconds.
      cluster.scheduler.jump(4_900)
      await cluster.runFor(100)
    }
    return (account.exchanges.length * dayMs) / durationMs
  }
  await countPerDay(hourMs)
  const usual = await countPerDay(countedMs)
  account.intercept = () => problem(429)
  await countPerDay(hourMs / 2)
  const limited = await countPerDay(countedMs / 2)
  expect(usual).toSatisfy((count: number) => count > 500 && count <= 1_500)
  expect(limited).toSatisfy((count: number) => count > 0 && count <= 300)
})
