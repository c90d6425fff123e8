/** A shopper who wants a sold-out variant gets `out-of-stock`, even if a node fails during the request. */

import { expect, test } from 'vitest'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { variantId } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { Customer } from './customer.ts'

async function createLateCustomer(): Promise<Customer> {
  const cluster = await stockedCluster(3, { hasOwnVoters: true, nodeConfig: { orderWaitMs: 8_000 } })
  const customer = new Customer(cluster, 3)
  const variant = variantId('LAMP')
  await customer.add()
  await cluster.run(customer.home.api.stock.update([{ variant, quantity: 0 }]))
  await cluster.waitFor('all know', () => cluster.hosts.every(({ api }) => api.stock.isSoldOut(variant)))
  return customer
}

test('an order for a sold-out variant gets out-of-stock, even if the home server dies during the request', async () => {
  const customer = await createLateCustomer()
  const { cluster, user } = customer
  const home = await cluster.findHome(user, customer.home)
  const ordering = customer.order('key', {}, customer.homes.find((host) => host !== home) as Host)
  const isForwarded = (): boolean => cluster.sent.some(({ request }) => request.kind === 'order-place')
  await cluster.waitFor('the request is forwarded', isForwarded)
  home.kill()
  await expect(cluster.run(ordering)).rejects.toMatchObject({ code: 'out-of-stock' })
})

test('an order for a sold-out variant gets out-of-stock, even if there is no primary for the first seconds of the request', async () => {
  const customer = await createLateCustomer()
  const { cluster, voters } = customer
  for (const voter of voters) cluster.isolate(voter)
  const refusal = customer.order('key').catch((error: unknown) => error)
  await cluster.runFor(4_000)
  cluster.heal()
  expect(await cluster.run(refusal)).toMatchObject({ code: 'out-of-stock' })
})
