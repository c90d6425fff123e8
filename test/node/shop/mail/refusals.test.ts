/** Whether the SMTP server refuses one address or everybody, and what follows from that. */

import { expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { addresses, first, order, received, status, switchOn } from './mailing-cluster.ts'

const alertAfterMs = 20_000

/** Opens a new shop whose SMTP server refuses some addresses with the reply of OpenSMTPD. */
async function openShop(isRefused: (to: string) => boolean, failedAt: 'recipient' | 'message' = 'recipient') {
  const cluster = await switchOn(await stockedCluster(1, { alertAfterMs }))
  cluster.network.mailServer.refuse = ({ to }) =>
    isRefused(to) ? { failedAt, status: 550, text: `550 Invalid recipient: <${to}>` } : null
  return cluster
}

function hasTrouble(cluster: SimulatedCluster): boolean {
  return first(cluster)
    .api.troubles.list()
    .some(({ kind }) => kind === 'mail-failing')
}

/** The shop's sender and merchant are at the server's own domain. */
const needsRelay = (to: string): boolean => !to.endsWith('@sim.test')

test.for([1, 5])(
  'while the server accepts only its own domain, %i confirmations wait with a trouble, and arrive after the repair',
  async (count) => {
    const cluster = await openShop(needsRelay)
    await order(cluster, 'local@sim.test')
    await cluster.waitFor('the local email arrives', () => received(cluster, 'local@sim.test').length > 0)
    const placed: string[] = []
    while (placed.length < count) placed.push(await order(cluster, 'ada@customer.test'))
    await cluster.runFor(2 * alertAfterMs)
    expect(received(cluster, addresses.merchantAddress)).toHaveLength(count + 1)
    expect(hasTrouble(cluster)).toBe(true)
    expect((await status(cluster)).queues[0]?.state).toMatchObject({ waiting: count, givenUp: [] })
    cluster.network.mailServer.refuse = () => null
    await cluster.runFor(240_000)
    expect(received(cluster, 'ada@customer.test').toSorted()).toEqual(placed.toSorted())
    expect(hasTrouble(cluster)).toBe(false)
  },
)

test('a test email does not blame its recipient while the server refuses to relay', async () => {
  const cluster = await openShop(needsRelay)
  const delivery = await cluster.run(first(cluster).api.mail.test('owner@far.test', 'Shop'))
  expect(delivery).toMatchObject({ problem: 'sender', answer: '550 Invalid recipient: [address]' })
})

test('a shopper who orders with mistyped addresses raises no trouble in a shop that has never sent an email', async () => {
  const cluster = await openShop((to) => to.startsWith('typo'))
  for (let count = 0; count < 5; count += 1) await order(cluster, `typo${count}@customer.test`)
  await cluster.runFor(2 * alertAfterMs)
  expect(hasTrouble(cluster)).toBe(false)
  expect((await status(cluster)).queues[0]?.state).toMatchObject({ waiting: 0, givenUp: { length: 5 } })
})

test('the emails of one order that are refused after their content wait, and raise no trouble', async () => {
  const cluster = await openShop((to) => to.startsWith('typo'), 'message')
  const id = await order(cluster, 'typo@customer.test')
  const { orders } = first(cluster).api
  await cluster.run(orders.change(id, { to: 'paid', reference: 'p' }))
  await cluster.run(orders.change(id, { to: 'cancelled' }))
  await cluster.runFor(2 * alertAfterMs)
  expect((await status(cluster)).queues[0]?.state).toMatchObject({ waiting: 3, givenUp: [] })
  expect(hasTrouble(cluster)).toBe(false)
})
