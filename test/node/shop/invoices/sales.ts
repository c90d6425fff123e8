/** Invoiced sales in a simulated cluster. */

import type { Invoice } from '#node/shop/invoices/invoice.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { buyerContact, invoicingSettings } from '#test/fixtures/invoices.ts'
import type { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { OrderId } from '#util/ids.ts'

/** Sets `invoicingSettings` with some changes. */
export async function setInvoicing(
  cluster: SimulatedCluster,
  changes: Partial<CheckoutSettings> = {},
): Promise<void> {
  const { quotes } = cluster.primary!.api
  await cluster.run(quotes.configure({ ...invoicingSettings, ...changes }, quotes.settings().revision))
}

/** Places an order of a new guest. */
export async function place(cluster: SimulatedCluster): Promise<OrderId> {
  const host = cluster.primary!
  const guest = cluster.guest()
  await cluster.add(guest, host)
  return (await cluster.run(host.api.orders.place(guest, { key: 'k', hash: '*', contact: buyerContact })))
    .order.id
}

/** Places and ships an order, which issues its invoice. */
export async function sell(cluster: SimulatedCluster): Promise<OrderId> {
  const id = await place(cluster)
  await cluster.run(cluster.primary!.api.orders.change(id, { to: 'shipped' }))
  return id
}

/** Returns all documents, oldest first. */
export async function listInvoices(cluster: SimulatedCluster): Promise<Invoice[]> {
  return (await cluster.run(cluster.up[0]!.api.invoices.list({ oldest: true, limit: 200 }))).items
}
