/** An erasure reaches the personal data of every optional module. */

import { expect, test } from 'vitest'
import { languagesModule } from '#features/languages/node/module.ts'
import { essentialModules } from '#node/modules.ts'
import { application } from '#server/modules.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { variantId } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'

const email = 'ada@example.org'

/** Creates a closed order as staff do, because an open order keeps its contact. */
async function createOrder({ staffOrders, orders }: Host['api'], name: string) {
  const draft = { contact: { name, email }, lines: [{ variant: variantId('LAMP'), quantity: 1 }] }
  const { id } = await staffOrders.create(draft, name, 'Zoë')
  await orders.change(id, { to: 'cancelled' })
  return id
}

/** For each optional module, how it comes to store a text about Ada. Null if it stores no personal data. */
const writers: Record<string, ((api: Host['api'], text: string) => Promise<unknown>) | null> = {
  'remote-images': null,
  redirects: null,
  'staff-orders': createOrder,
  customers: async (api, text) =>
    api.customers.addNote({ subject: await createOrder(api, 'Ada'), isAboutCustomer: true, text, by: 'Zoë' }),
  withdrawals: (api, name) =>
    api.withdrawals.receive({
      id: `o${'1'.repeat(32)}`,
      statement: { name, email, order: 'unknown' },
      orderNumber: null,
      account: null,
      periodDays: 14,
    }),
  subscribers: (api, wording) => api.subscribers.request(email, { source: 'footer', wording, client: 'c' }),
  reports: null,
  'gift-cards': (api, message) =>
    api.giftCards.issue({
      origin: 'sold',
      cards: [{ reference: 'till', currency: 'USD', amount: 100, recipient: { email, message } }],
    }),
}

/** Returns the modules whose text is in a file of the node, once the node has purged what was erased. */
async function listModulesWithText(cluster: SimulatedCluster): Promise<string[]> {
  const { stores } = cluster.primary!
  await cluster.waitFor(
    'the purge',
    () => stores.local.revocations.purgedIndex() >= stores.shop.erasedIndex(),
  )
  const files = Object.values(stores.serialize())
  return Object.keys(writers).filter((name) => files.some((bytes) => bytes.includes(`Ada in ${name}`)))
}

test('the erasure test below covers every optional module', () => {
  // The module `languages` only reads the merchant's translations, and stores nothing.
  const optional = application.modules.slice(essentialModules.length).filter((one) => one !== languagesModule)
  expect(optional.map(({ name }) => name)).toEqual(Object.keys(writers))
})

test('an erasure removes a person’s data from every optional module, also in a shop that is restored from an earlier backup', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.primary!
  for (const [name, write] of Object.entries(writers))
    if (write) await cluster.run(write(api, `Ada in ${name}`))
  expect(await listModulesWithText(cluster)).toEqual([
    'staff-orders',
    'customers',
    'withdrawals',
    'subscribers',
    'gift-cards',
  ])
  const file = await cluster.run(takeBackup(cluster.primary!))

  const preview = await cluster.run(api.erasures.preview(email))
  expect(preview).toMatchObject({
    closedOrders: 2,
    rowsByModule: { withdrawals: 1, subscribers: 1, 'gift-cards': 1 },
  })
  expect(await cluster.run(api.erasures.erase(email))).toEqual(preview)
  expect(await listModulesWithText(cluster)).toEqual([])

  const erased = stores.shop.erasures.since(0, 10).flatMap(({ orders }) => orders)
  expect(await listModulesWithText(await restoredCluster(file, { nodes: 1, erased }))).toEqual([])
})
