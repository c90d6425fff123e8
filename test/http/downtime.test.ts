/** Dates that a person sees hold by the calendar, after downtime and when clocks jump. */

import { expect, test } from 'vitest'
import { buyer, buyerContact, buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, createTestNode, fetchFrom, lamp, type TestNode } from '#test/fixtures/shop.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'

async function begin(nodes: number) {
  const cluster = await startCluster({ nodes })
  await cluster.waitForVoters()
  const app = (): TestNode => createTestNode(cluster.primary as Host)
  const admin = (path: string, method = 'GET', json?: object) =>
    cluster.run(fetchFrom(app(), `/api/admin/${path}`, { method, headers: asAdmin, json }))
  await admin('products/lamp', 'PUT', lamp)
  await cluster.run(configure(app(), { payWithinHours: 96 }))
  const startMs = app().node.clusterTime.calendarMs()
  /** Returns on which day since the start an instant is. */
  const toDay = (at: unknown): number => Math.round((Date.parse(String(at)) - startMs) / dayMs)
  const buy = (isPaid: boolean) => cluster.run(buyLamps(app(), { isPaid }))
  const listInvoiceDays = async () =>
    (await admin('invoices')).json['items']!.map((one) => toDay(one['issuedAt']))
  return { cluster, app, admin, startMs, toDay, buy, listInvoiceDays }
}

test('three days of cluster downtime count toward payment deadlines, API key expiry and event timestamps', async () => {
  const { cluster, app, admin, startMs, toDay, buy } = await begin(3)
  const restartOnDay = async (day: number): Promise<void> => {
    for (const host of cluster.hosts) host.kill()
    for (const host of cluster.hosts) host.setClock(day * dayMs)
    for (const host of cluster.hosts) host.start()
    await cluster.runFor(15_000)
  }
  const getStatus = async ({ id }: { id: string }) => (await admin(`orders/${id}`)).json['status']
  const key = { role: 'reader', ends: new Date(startMs + dayMs).toISOString() }
  const token = String((await admin('keys/erp', 'PUT', key)).json['key'])
  const useKey = async (host: Host) =>
    (await cluster.run(fetchFrom(createTestNode(host), '/api/admin/products', { token }))).status
  expect(await useKey(cluster.primary as Host)).toBe(200)
  const earlier = await buy(false)

  await restartOnDay(3)
  for (const host of cluster.hosts) expect(await useKey(host)).toBe(401)
  const later = await buy(false)
  expect(toDay((await admin('events')).json['items']!.at(-1)!['timestamp'])).toBe(3)
  expect(await getStatus(earlier)).toBe('placed')
  expect(app().node.cluster.view().condition.state).toBe('well')

  await restartOnDay(5)
  expect(await getStatus(earlier)).toBe('cancelled')
  expect(await getStatus(later)).toBe('placed')
})

test('invoices get the right date after downtime, even if one node starts early with a clock that had stopped', async () => {
  const { cluster, buy, listInvoiceDays } = await begin(3)
  const [first, ...others] = cluster.hosts as [Host, Host, Host]
  for (const host of cluster.hosts) host.kill()
  first.start()
  await cluster.fastForward(6 * 60_000)
  for (const host of others) host.setClock(3 * dayMs)
  for (const host of others) host.start()
  await cluster.runFor(15_000)
  await cluster.makePrimary(first)
  await buy(true)
  expect(await listInvoiceDays()).toEqual([3])
})

test('invoices keep the right date if only the primary’s clock jumps ahead', async () => {
  const { cluster, buy, listInvoiceDays } = await begin(3)
  await cluster.runFor(2_000)
  cluster.primary?.setClock(400 * dayMs)
  await buy(true)
  expect(await listInvoiceDays()).toEqual([0])
})

test('an order gets the right date even if the clock of the shopper’s home server is wrong', async () => {
  const { cluster, admin, toDay } = await begin(3)
  await cluster.runFor(2_000)
  const home = cluster.hosts.find((host) => host !== cluster.primary)!
  home.setClock(400 * dayMs)
  const guest = cluster.guest()
  await cluster.add(guest, home)
  const { order } = await cluster.run(
    home.api.orders.place(guest, { key: 'k', hash: '*', contact: buyerContact }),
  )
  expect(toDay((await admin(`orders/${order.id}`)).json['createdAt'])).toBe(0)
})

test('an unconfirmed clock jump suspends expired API keys, but cancels no order and misdates no invoice', async () => {
  const { cluster, app, admin, startMs, toDay, buy } = await begin(1)
  const key = { role: 'reader', ends: new Date(startMs + dayMs).toISOString() }
  const token = String((await admin('keys/erp', 'PUT', key)).json['key'])
  const useKey = async () => (await cluster.run(fetchFrom(app(), '/api/admin/products', { token }))).status
  const unpaid = await buy(false)
  cluster.primary?.kill()
  cluster.hosts[0]?.setClock(90 * dayMs)
  cluster.hosts[0]?.start()
  await cluster.runFor(15_000)
  await buy(true)
  expect(await useKey()).toBe(401)
  expect((await admin(`orders/${unpaid.id}`)).json['status']).toBe('placed')

  cluster.primary?.setClock(0)
  await cluster.runFor(15_000)
  const [invoice] = (await admin('invoices')).json['items']!
  expect(await useKey()).toBe(200)
  expect(toDay(invoice!['orderedAt'])).toBe(0)
  expect(toDay(invoice!['paidAt'])).toBe(0)
})

test('an invoice delayed by a clock jump still names its buyer, even if the buyer’s data was erased meanwhile', async () => {
  const { cluster, app, admin, buy } = await begin(1)
  cluster.primary?.setClock(400 * dayMs)
  const { id } = await buy(true)
  await cluster.run(app().node.orders.change(id, { to: 'shipped' }))
  await cluster.run(app().node.erasures.erase(buyerContact.email))
  cluster.primary?.setClock(0)
  await cluster.runFor(15_000)
  expect((await admin('invoices')).json['items']).toMatchObject([{ buyer }])
  expect((await admin(`orders/${id}`)).json).not.toHaveProperty('contact')
})

test.for([
  ['corrected', 0],
  ['confirmed', 400],
] as const)(
  'after a clock jump, a single node issues no invoices until its clock is %s',
  async ([how, day]) => {
    const { cluster, app, admin, buy, listInvoiceDays } = await begin(1)
    const unpaid = await buy(false)
    cluster.primary?.setClock(400 * dayMs)
    await buy(true)
    await cluster.runFor(15_000)
    expect(await listInvoiceDays()).toEqual([])
    expect((await admin(`orders/${unpaid.id}/invoice`, 'POST')).status).toBe(409)
    expect((await admin(`orders/${unpaid.id}`)).json['status']).toBe('placed')
    expect(app().node.cluster.view().condition.sentence).toMatch(
      /^Invoices are on hold: .* from 202.* to 2027-02-0/,
    )

    if (how === 'corrected') cluster.primary?.setClock(0)
    else await admin('cluster/clock-confirmation', 'POST')
    await cluster.runFor(15_000)
    expect(await listInvoiceDays()).toEqual([day])
    expect(app().node.cluster.view().condition.state).toBe('well')
  },
)
