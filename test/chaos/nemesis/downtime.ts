/**
 * A scripted fault: all nodes are off for days, and every date that was shown must still hold by the
 * calendar.
 */

import { clockToleranceMs } from '#node/core/log/calendar.ts'
import { until, type ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import type { ScenarioRecord } from '#test/chaos/history.ts'
import { sendRequest } from '#test/chaos/workload/http.ts'
import { dayMs } from '#util/durations.ts'
import { ShopClient, downtimeDays, restartAfterDowntime, toDay } from './scenario.ts'

/**
 * Ends the clock jumps, as an operator would. A majority of wrong clocks may have moved the calendar, or
 * holds the invoices.
 */
export async function correctClocks(cluster: ChaosCluster): Promise<void> {
  for (const host of cluster.hosts) if (host.hasOwnClock) host.setClock(0)
  await until('the calendar is right', async () => {
    const { json } = await cluster.administer('/api/admin/cluster/clock-confirmation', { method: 'POST' })
    const { now } = json as { now: string }
    return Math.abs(Date.parse(now) - Date.now()) <= clockToleranceMs ? null : `it says ${now}`
  })
}

/** Runs the scenario. It expires the open orders, so call it after the final state was recorded. */
export async function performDowntime(cluster: ChaosCluster): Promise<ScenarioRecord> {
  const { hosts } = cluster
  const shop = new ShopClient(cluster, hosts[0] as Host)
  const json = { role: 'reader', ends: new Date(Date.now() + dayMs).toISOString() }
  const { key } = await shop.send<{ key: string }>('keys/downtime', { method: 'PUT', json })
  const listHostsThatAccept = async (): Promise<string[]> => {
    const responses = await Promise.all(
      hosts.map(({ url }) => sendRequest(`${url}/api/admin/products`, { token: key })),
    )
    return hosts.filter((_, index) => responses[index]?.status === 200).map(({ name }) => name)
  }
  await until('every node accepts the key', async () => {
    const names = await listHostsThatAccept()
    return names.length === hosts.length ? null : `only ${names.join()} do`
  })
  const due = await shop.order((downtimeDays - 1) * 24)
  const notDue = await shop.order((downtimeDays + 1) * 24)

  await restartAfterDowntime(hosts)
  await cluster.whole()
  const accepting = await listHostsThatAccept()
  const unpaid = await shop.order(24)
  const paid = await shop.order()
  await shop.pay(paid)
  await shop.awaitExpiry(due)
  const describe = async (order: typeof due) => {
    const { status, placedAt, payBy } = await shop.read(order)
    return [status, toDay(placedAt), toDay(payBy)]
  }
  return {
    kind: 'downtime',
    observations: [
      { what: 'the nodes that accept a key after its end', actual: accepting, expected: [] },
      {
        what: 'status, day and deadline of an earlier order that is not due',
        actual: await describe(notDue),
        expected: ['placed', 0, downtimeDays + 1],
      },
      {
        what: 'status, day and deadline of a new order',
        actual: await describe(unpaid),
        expected: ['placed', downtimeDays, downtimeDays + 1],
      },
      {
        what: 'the day of a new invoice',
        actual: (await shop.listDocumentDates(paid)).map(toDay),
        expected: [downtimeDays],
      },
    ],
  }
}
