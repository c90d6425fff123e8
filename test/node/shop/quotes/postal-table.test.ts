/** An imported table of tax rates is by far the largest row of the settings. */

import { expect, test } from 'vitest'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { toPostalLine } from '#node/shop/quotes/postal-rates.ts'
import { taxRate } from '#test/fixtures/checkout.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import { createStateMachine } from '#test/fixtures/stores.ts'

const count = 80_000
const table = Array.from({ length: count }, (_, index) =>
  toPostalLine(taxRate('US', '7.25', { region: 'OH', postalPrefix: String(10_000 + index), city: 'TOWN' })),
).join('\n')
const postalRates = { count, countries: ['US'], hash: 'a' }
const settings = { ...initialCheckoutSettings, country: 'US', postalRates }

function createShop() {
  const { shop } = createStateMachine()
  shop.transaction(({ pricing }) => pricing.putSettings(settings, 1, table))
  return shop
}

test('a large table of tax rates by postal code reaches a non-voter', async () => {
  const cluster = await startCluster({ nodes: 2, eligible: 1 })
  await cluster.run(cluster.hosts[0]!.api.quotes.configure(settings, undefined, table))
  const isEverywhere = () => cluster.hosts.every(({ api }) => api.quotes.taxRules().postalRates === table)
  expect(await cluster.until(isEverywhere, 5_000)).toBe(true)
})

test('the table of tax rates by postal code is not read again after another setting has changed', () => {
  const shop = createShop()
  const before = shop.pricing.rules()
  shop.transaction((tables) => tables.settings.put('other', 1, 2))
  expect(shop.pricing.rules() === before).toBe(true)
  shop.transaction(({ pricing }) => pricing.putSettings({ ...settings, postalRates: null }, 3, ''))
  expect(shop.pricing.rules().postalRates).toBe('')
})

test('a large table of tax rates by postal code does not slow down reading other settings', () => {
  const measure = ({ settings: rows }: ReturnType<typeof createShop>): number => {
    const start = process.threadCpuUsage()
    for (let read = 0; read < 3_000; read += 1) rows.get('other')
    const { user, system } = process.threadCpuUsage(start)
    return user + system
  }
  // Reading the table each time takes dozens of times as long. The sum allows for a coarse clock.
  expect(measure(createShop())).toBeLessThan(10 * measure(createStateMachine().shop) + 50_000)
})
