/** Helpers for a simulated cluster that sends emails. */

import { mailSetting } from '#node/shop/mail/mail.ts'
import type { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { OrderId } from '#util/ids.ts'

export const addresses = { senderAddress: 'shop@sim.test', merchantAddress: 'merchant@sim.test' }
export const first = (cluster: SimulatedCluster): Host => cluster.up[0] as Host
export const status = (cluster: SimulatedCluster) => cluster.run(first(cluster).api.mail.status())

export async function switchOn(cluster: SimulatedCluster): Promise<SimulatedCluster> {
  cluster.network.hasSmtp = () => true
  await cluster.run(first(cluster).api.settings.update(mailSetting, () => addresses))
  await cluster.waitFor('email is on', () => cluster.up.every(({ api }) => api.mail.isConfigured()))
  return cluster
}

export async function order(
  cluster: SimulatedCluster,
  email = 'ada@sim.test',
  client?: string,
): Promise<OrderId> {
  const user = cluster.guest()
  await cluster.add(user, first(cluster))
  const request = { key: 'k', hash: '*', contact: { email }, client }
  return (await cluster.run(first(cluster).api.orders.place(user, request))).order.id
}

/** Returns the orders whose emails an address got, with duplicates. */
export function received({ network }: SimulatedCluster, address = 'ada@sim.test'): string[] {
  return network.mailServer.mails
    .filter(({ to }) => to === address)
    .map(({ subject }) => subject.split(' ')[1] ?? '')
}
