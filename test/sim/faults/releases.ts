import { PricingTable } from '#node/shop/quotes/pricing-table.ts'
import type { OpenedStores } from '#test/fixtures/stores.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'

/** Gives a process other rules, under which every tax rate is 25%. */
export function changeTaxRule({ shop: { pricing } }: OpenedStores): void {
  const readRules = pricing.rules.bind(pricing)
  const rules = () => {
    const { settings, postalRates } = readRules()
    const taxRates = settings.taxRates.map((rate) => ({ ...rate, rate: '25' }))
    return { settings: { ...settings, taxRates }, postalRates }
  }
  // `FaultyDisk` takes a table's methods from its prototype.
  Object.setPrototypeOf(pricing, { __proto__: PricingTable.prototype, rules })
}

/** In half of the runs, every start of a node is an upgrade, a rollback or neither (P26). */
export function mixReleases(cluster: Cluster): void {
  const random = cluster.random.fork('releases')
  if (random.chance(0.5)) return
  for (const host of cluster.hosts)
    host.install = (stores) => {
      host.release = random.pick(['1.0.0', '1.0.1'])
      if (host.release === '1.0.0') return
      cluster.count('starts with other rules')
      changeTaxRule(stores)
    }
}
