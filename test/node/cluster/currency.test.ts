/** The currency of a shop and its digits are fixed when the cluster begins. */
import { expect, test } from 'vitest'
import { checkCurrencyFlag, findIsoCurrency, legacyCurrency } from '../../../node/kit/currencies.ts'
import { stateDigest } from '../../../node/state/state-decide.ts'
import type { Host } from '../../sim/machines/host.ts'
import { restoredCluster, takeBackup } from '../../worlds/back-ups.ts'
import { startCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'

const listCurrencies = ({ up }: SimulatedCluster) => up.map(({ api }) => api.catalog.currency())
const forints = (digits: number, nodes: number) =>
  Array.from({ length: nodes }, () => ({ code: 'HUF', digits }))

test.each([
  ['HUF', 2, 0],
  ['PKR', 2, 0],
  ['IQD', 3, 0],
  ['RSD', 2, 2],
  ['JPY', 0, 0],
  ['XCG', 2, 2],
  ['ZWG', 2, 2],
  ['BGN', undefined, 2],
  ['XAU', undefined, 2],
  ['EUO', undefined, 2],
])('%s has %s digits in a new shop, and %i in a shop of release 0.5.0', (code, iso, legacy) => {
  expect([findIsoCurrency(code)?.digits, legacyCurrency(code).digits]).toEqual([iso, legacy])
})

test('--currency must name the shop’s currency, or a current one if there is no shop yet', () => {
  expect(checkCurrencyFlag('EUO', null)).toContain('EUO is not a current ISO 4217 currency')
  expect(checkCurrencyFlag('EUR', 'USD')).toContain("the shop's currency is USD")
  const accepted = [
    checkCurrencyFlag('EUR', null),
    checkCurrencyFlag(null, 'EUR'),
    checkCurrencyFlag('BGN', 'BGN'),
  ]
  expect(accepted).toEqual([null, null, null])
})

test('voters, non-voters and a restored cluster have the digits with which the shop began', async () => {
  const cluster = await startCluster({ nodes: 3, eligible: 2, settings: { currency: 'HUF' } })
  const [voter, , nonVoter] = cluster.hosts as [Host, Host, Host]
  expect(listCurrencies(cluster)).toEqual(forints(2, 3))
  expect(nonVoter.running.stores.shop.members.currencyWithDigits()).toEqual({ code: 'HUF', digits: 2 })
  const restored = await restoredCluster(await cluster.run(takeBackup(voter)))
  expect(listCurrencies(restored)).toEqual(forints(2, 3))
})

test('a shop without stored digits keeps those of release 0.5.0, also when restored with the same flag', async () => {
  const settings = { currency: 'HUF' }
  const cluster = await startCluster({ nodes: 1, settings })
  const [host] = cluster.hosts as [Host]
  const { shop } = host.running.stores
  const digestWithIsoDigits = stateDigest(shop)
  shop.transaction((tables) => tables.members.setCurrency('HUF', 0))
  const digestWithLegacyDigits = stateDigest(shop)
  shop.transaction((tables) => tables['meta'].delete('currency_digits'))
  expect(stateDigest(shop)).toBe(digestWithLegacyDigits)
  expect(stateDigest(shop)).not.toBe(digestWithIsoDigits)
  const restored = await restoredCluster(await cluster.run(takeBackup(host)), { eligible: 2, settings })
  expect(listCurrencies(restored)).toEqual(forints(0, 3))
})

test('a node with another --currency is not admitted', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const [member] = cluster.hosts as [Host]
  const newcomer = cluster.addHost()
  Object.assign(newcomer.settings, { currency: 'EUR' })
  newcomer.start()
  await cluster.waitFor('the node says why it waits', () =>
    /--currency is EUR, but the shop's currency is USD/.test(newcomer.parts.readiness.reason() ?? ''),
  )
  expect(member.parts.members.list()).toHaveLength(1)
})
