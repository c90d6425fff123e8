/** A shopper can order at a node whose rules differ from the primary's. */

import { expect, test } from 'vitest'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { taxRate } from '#test/fixtures/checkout.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { changeTaxRule } from '#test/sim/faults/releases.ts'

const contact = { country: 'DE' }

test.for([
  { release: '1.0.1', outcomes: ['placed'] },
  { release: '1.0.0', outcomes: ['total-changed', 'placed'] },
])(
  'if a node of release $release has other pricing rules than the primary, a shopper’s successive orders end as $outcomes',
  async ({ release, outcomes }) => {
    const cluster = await stockedCluster(3)
    const host = cluster.hosts.find((other) => other !== cluster.primary)!
    host.kill()
    host.release = release
    host.install = changeTaxRule
    host.start()
    await cluster.poll('it is back', () => host.api.cluster.view().settled)
    const settings = { country: 'DE', pricesIncludeTax: false, taxRates: [taxRate('DE', '10')] }
    await cluster.run(host.api.quotes.configure({ ...initialCheckoutSettings, ...settings }))
    expect(cluster.primary === host).toBe(false)
    const user = cluster.guest()
    await cluster.add(user, host)
    for (const outcome of outcomes) {
      const cart = await cluster.run(host.api.carts.view(user))
      const { hash } = await cluster.run(host.api.quotes.quote(cart, { destination: contact }))
      const { order } = await cluster.run(host.api.orders.place(user, { key: outcome, hash, contact }))
      expect(order.reason ?? order.status).toBe(outcome)
    }
  },
)
