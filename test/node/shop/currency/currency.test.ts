/** A shop's currency and its digits are fixed when the cluster is created. */

import { expect, onTestFinished, test } from 'vitest'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { newCluster, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { checkCurrencyFlag, findIsoCurrency } from '#util/currencies.ts'

const listCurrencies = ({ up }: SimulatedCluster) => up.map(({ api }) => api.catalog.currency())
const rupees = (digits: number, nodes: number) =>
  Array.from({ length: nodes }, () => ({ code: 'PKR', digits }))

test.each([
  ['HUF', 2],
  ['PKR', 2],
  ['IQD', 3],
  ['RSD', 2],
  ['JPY', 0],
  ['XCG', 2],
  ['ZWG', 2],
  ['BGN', undefined],
  ['XAU', undefined],
  ['EUO', undefined],
])('%s has %s digits in ISO 4217', (code, digits) => {
  expect(findIsoCurrency(code)?.digits).toBe(digits)
})

test('--currency must match an existing shop’s currency, and must be a current ISO 4217 code for a new shop', () => {
  expect(checkCurrencyFlag('EUO', null)).toContain('EUO is not a current ISO 4217 currency')
  expect(checkCurrencyFlag('EUR', 'USD')).toContain("the shop's currency is USD")
  const accepted = [
    checkCurrencyFlag('EUR', null),
    checkCurrencyFlag(null, 'EUR'),
    checkCurrencyFlag('BGN', 'BGN'),
  ]
  expect(accepted).toEqual([null, null, null])
})

test('voters, non-voters and a restored cluster use the digits that the shop was created with', async () => {
  const cluster = await startCluster({ nodes: 3, eligible: 2, nodeConfig: { currency: 'PKR' } })
  const [voter, , nonVoter] = cluster.hosts as [Host, Host, Host]
  expect(listCurrencies(cluster)).toEqual(rupees(2, 3))
  expect(nonVoter.running.stores.shop.currency.get()).toEqual({ code: 'PKR', digits: 2 })
  const restored = await restoredCluster(await cluster.run(takeBackup(voter)))
  expect(listCurrencies(restored)).toEqual(rupees(2, 3))
})

test('a shop keeps its currency’s stored decimal places after ISO 4217 changes them, even when restored from a backup', async () => {
  const nodeConfig = { currency: 'PKR' }
  const cluster = await startCluster({ nodes: 1, nodeConfig })
  const [host] = cluster.hosts as [Host]
  const { shop } = host.running.stores
  shop.transaction((tables) => tables.currency.set({ code: 'PKR', digits: 0 }))
  const restored = await restoredCluster(await cluster.run(takeBackup(host)), { eligible: 2, nodeConfig })
  expect(listCurrencies(restored)).toEqual(rupees(0, 3))
})

test('a node with another --currency is not admitted', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const [member] = cluster.hosts as [Host]
  const newcomer = cluster.addHost()
  Object.assign(newcomer.nodeConfig, { currency: 'EUR' })
  newcomer.start()
  await cluster.waitFor('the node says why it waits', () =>
    /--currency is EUR, but the shop's currency is USD/.test(newcomer.parts.readiness.reason() ?? ''),
  )
  expect(member.parts.members.list()).toHaveLength(1)
})

test('nodes with different --currency flags do not bootstrap a cluster', async () => {
  const cluster = newCluster({ nodes: 2 })
  onTestFinished(() => cluster.close())
  const [dollars, euros] = cluster.hosts as [Host, Host]
  Object.assign(euros.nodeConfig, { currency: 'EUR' })
  for (const host of cluster.hosts) host.start()
  await cluster.waitFor('the node says why it waits', () =>
    /--currency is USD here and EUR at another node/.test(dollars.parts.readiness.reason() ?? ''),
  )
  expect(cluster.hosts.map(({ stores }) => stores.log.identity().clusterId)).toEqual([null, null])
})
