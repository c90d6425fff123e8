/** Pages and emails don't call a chargeback a refund. */

import { expect, test } from 'vitest'
import { order, startCardShop, toWords } from '#test/features/gift-cards/card-shop.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'

/** Starts a shop with a paid order of 150.00. `readPages` returns the admin's page and the shopper's. */
async function start() {
  const { app } = await startCardShop()
  const placed = await order(app, { JACKET: 1 })
  const id = placed.id as OrderId
  const change = app.node.orders.change.bind(app.node.orders, id)
  await change({ to: 'paid', reference: 'debit' })
  const clerk = await AdminClient.at(app)
  const readPages = async () =>
    [await clerk.get(`/admin/orders/${id}`), await fetchFrom(app, `/orders/${id}`, placed)].map(toWords)
  return { app, change, readPages }
}

test('a chargeback has its own row beside the refunds, until it is voided', async () => {
  const { change, readPages } = await start()
  await change({ to: 'shipped' })
  await change({ to: 'charged-back', reference: 'bank', amount: 4_000 })
  expect(await readPages()).toEqual([
    expect.stringContaining('Paid €150.00 Charged back €40.00 Balance €40.00'),
    expect.stringContaining('Paid €150.00 Payment returned by your bank €40.00 Amount due €40.00'),
  ])
  await change({ to: 'refunded', reference: 'goodwill', amount: 1_000 })
  expect(await readPages()).toEqual([
    expect.stringContaining('Refunded €10.00 Charged back €40.00 Balance'),
    expect.stringContaining('Refunded €10.00 Payment returned by your bank €40.00 Amount due'),
  ])
  await change({ to: 'refund-voided', reference: 'bank' })
  const [admin, own] = await readPages()
  expect(admin).toContain('Paid €150.00 Refunded €10.00 Balance')
  expect(own).toMatch(/Paid €150.00 Refunded €10.00 (?!Payment returned)/)
})

test('the admin does not say that a canceled order was refunded, if the bank has taken its payment back', async () => {
  const { change, readPages } = await start()
  await change({ to: 'charged-back', reference: 'bank', amount: 15_000 })
  await change({ to: 'cancelled' })
  expect((await readPages())[0]).toContain('The payment has gone back to the customer.')
})

const chargeback = { to: 'charged-back', reference: 'bank', amount: 15_000 } as const
const credit = { to: 'credited', reference: 'credit' } as const
const shipped = { to: 'shipped' } as const
test.each([
  ['canceled', [chargeback, { to: 'cancelled' }], 'Canceled Charged back'],
  ['canceled first', [{ to: 'cancelled' }, chargeback], 'Charged back'],
  ['credited in full', [shipped, chargeback, { ...credit, amount: 15_000 }], 'Charged back'],
  ['credited first', [shipped, { ...credit, amount: 15_000 }, chargeback], 'Charged back'],
  [
    'credited in part',
    [shipped, { ...chargeback, amount: 4_000 }, { ...credit, amount: 4_000 }],
    'Shipped Partially charged back',
  ],
] as const)(
  'no badge calls an order refunded that was charged back and %s',
  async (_name, changes, badges) => {
    const { change, readPages } = await start()
    for (const one of changes) await change(one)
    const [admin, own] = (await readPages()).map((words) => /Order S-\d+ (?!·).{60}/.exec(words)?.[0])
    expect(admin).toContain(badges)
    expect([admin, own]).toEqual([
      expect.not.stringMatching(/refunded/i),
      expect.not.stringMatching(/refunded/i),
    ])
  },
)

test('the sum in the email about a refund leaves out chargebacks', async () => {
  const { app, change } = await start()
  await change({ to: 'shipped' })
  await change({ to: 'charged-back', reference: 'bank', amount: 4_000 })
  for (const reference of ['first', 'second']) await change({ to: 'refunded', reference, amount: 1_000 })
  const mails = (await readMails(app)).filter(({ subject }) => subject.startsWith('Refund'))
  expect(mails.map(({ text }) => /In total, we’ve refunded (\S+)/.exec(text)?.[1])).toEqual([
    undefined,
    '€20.00',
  ])
})
