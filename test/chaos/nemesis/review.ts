/**
 * A scripted fault: a restored shop has open orders, and must expire, mail and invoice none until staff
 * release it.
 */

import { readPlacedOrders } from '#test/chaos/final.ts'
import { until, type ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import type { ScenarioRecord } from '#test/chaos/history.ts'
import type { TestSmtpServer } from '#test/fixtures/smtp-server.ts'
import { ShopClient, downtimeDays, restartAfterDowntime, toDay, type PlacedOrder } from './scenario.ts'

/** What the shop was like when its backup was taken. */
export type BackedUpOrders = {
  /** The status of every placed order, by its number. */
  readonly statuses: ReadonlyMap<string | null, string>
  /** Two unpaid orders. The payment of `paidLater` is recorded after the restore. */
  readonly neverPaid: PlacedOrder
  readonly paidLater: PlacedOrder
}

/** Runs the scenario on a restored host, which sends its email to `smtp`. */
export async function performReview(
  cluster: ChaosCluster,
  host: Host,
  smtp: TestSmtpServer,
  { statuses, neverPaid, paidLater }: BackedUpOrders,
): Promise<ScenarioRecord> {
  const shop = new ShopClient(cluster, host)
  const listSubjects = (): string[] =>
    smtp.mails.map(({ source }) => /^Subject: (.*)\r$/m.exec(source)?.[1] ?? '')
  const awaitMail = (subject: string): Promise<void> =>
    until(`"${subject}" is sent`, async () => (listSubjects().includes(subject) ? null : 'it is not'))
  await shop.pay(paidLater)
  // It expires after the older orders would, and so shows when the shop has had its chance to act on them.
  const newer = await shop.order(2)
  await restartAfterDowntime([host])
  await shop.awaitExpiry(newer)
  await awaitMail(`Order ${newer.number} has been canceled`)
  const expired = (await readPlacedOrders(cluster, host)).filter(
    ({ number, status }) => status === 'cancelled' && statuses.get(number) === 'placed',
  )
  const mailed = listSubjects().filter((subject) => subject.split(/[ :]/).some((word) => statuses.has(word)))
  const invoiced = await shop.listDocumentDates(paidLater)

  const release = { method: 'POST', json: { issueDocuments: true, notify: true } }
  for (const { id } of [neverPaid, paidLater]) await shop.send(`orders/${id}/release`, release)
  await awaitMail(`Payment received for order ${paidLater.number}`)
  const dates = [(await shop.read(neverPaid)).payBy, ...(await shop.listDocumentDates(paidLater))]
  return {
    kind: 'restore with open orders',
    observations: [
      { what: 'the older orders that expired', actual: expired.map(({ number }) => number), expected: [] },
      { what: 'the emails about older orders', actual: mailed, expected: [] },
      { what: 'the invoices for a payment of an older order', actual: invoiced, expected: [] },
      {
        what: 'the days of a deadline and an invoice after the release',
        actual: dates.map(toDay),
        expected: [downtimeDays, downtimeDays],
      },
    ],
  }
}
