/** An entry is permanent, so one that the log's readers refuse would close the log for good. */

import { expect, onTestFinished, test } from 'vitest'
import { toCardId } from '#features/gift-cards/node/gift-card.ts'
import { toRedirectId } from '#features/redirects/node/redirect.ts'
import { actingAs } from '#http/core/auth/actor.ts'
import { hashPrefix } from '#node/shop/accounts/address-hash.ts'
import type { AuditEntry } from '#node/shop/audit/entry.ts'
import { beginReview } from '#node/shop/orders/review/apply-review.ts'
import { application } from '#server/modules.ts'
import { configure, putCode, setStock, shippingRate } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { readAuditPage } from '#test/fixtures/reports.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { memberJoin, orderId, sku, user } from '#test/fixtures/stores.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, order } from '#test/http/shop/mail/mailbox.ts'

const zoe = { kind: 'person', name: 'Zoë' }

/** Opens the page and the API, and returns the API's entries. */
async function openLog(app: TestNode, clerk: AdminClient): Promise<AuditEntry[]> {
  expect((await clerk.get('/admin/audit-log')).status).toBe(200)
  const { status, json } = await fetchFrom(app, '/api/admin/audit-log?limit=200', { headers: asAdmin })
  expect(status).toBe(200)
  return json['items'] as unknown as AuditEntry[]
}

test('every kind of audited command adds a readable entry to the audit log that names who sent it', async () => {
  const app = await mailingShop()
  const { node, host } = app
  const clerk = await AdminClient.at(app)
  const submit = (kind: string, body: object) =>
    host.parts.log.submit(application.commands.byKind.get(kind) as never, body as never)
  const importFile = (body: string) =>
    fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })
  const { id, lines } = await order(app)
  const { id: spam } = await order(app)
  const draft = { lines: [{ variant: lines[0]!.variant, quantity: 1 }], contact }
  const session = {
    gateway: 'stripe',
    provider: 'Stripe',
    id: 'cs_1',
    amount: 100,
    isLive: false,
    status: 'paid',
    payment: 'pi_1',
  }
  const member = memberJoin('n9')
  const withdrawal = { id: orderId(9), periodDays: 14 }
  const by = zoe.name
  const [card, hash] = [toCardId('till'), 'a'.repeat(64)]
  const orderOnDelivery = async () => {
    await setStock(node, 'SHIRT-S', 9)
    return await order(app, { paymentMethod: 'on-delivery' })
  }

  // A step without a function sends its body.
  const findLamp = () => node.catalog.variantsBySku(sku('LAMP'), 1)[0]!.id
  const today = node.orders.today()
  const steps: Record<string, object | (() => Promise<unknown>)> = {
    'audit.record': { action: 'export.downloaded', subject: 'orders' },
    'records.write': () => node.content.putPage({ name: 'about', title: 'About', text: '' }, {}),
    'checkout.configure': () => configure(node, { invoiceRetentionYears: 3 }),
    'shipping-classes.configure': {
      value: { classes: [{ id: 'gas', name: 'Gas', routes: [] }], reservedMethods: [] },
      revision: 0,
    },
    'invoices.set-numbering': {
      numbering: {
        invoices: { prefix: 'INV', firstNumber: 1 },
        creditNotes: { prefix: 'GS', firstNumber: 7 },
      },
    },
    'discount.put': () => putCode(node, 'TEN'),
    'discount.delete': { code: 'TEN' },
    'redirect.put': { fields: { path: '/old', target: '/new' } },
    'redirect.delete': { id: toRedirectId('/old') },
    'redirects.import': () => importFile('Redirect from,Redirect to\n/older,/new\n'),
    'customers.import': { customers: [{ id: user, email: 'bob@example.org' }], by },
    'catalog.write': () =>
      fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json: { title: 'L' } }),
    'earlier-costs.correct': async () => {
      for (const amount of [40, 4]) {
        const json = { variants: [{ sku: 'LAMP', cost: { amount, currency: 'USD' } }] }
        await fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json })
      }
      await submit('earlier-costs.correct', { items: [{ id: 1, cost: 4 }] })
    },
    'stock.import': () => importFile('Handle,Variant SKU,Variant Inventory Qty\nlamp,LAMP,7\n'),
    'stock.update': () => setStock(node, 'LAMP', 3),
    'stock.set-stores': { stores: [{ id: 'hamburg', name: 'Hamburg' }], revision: 0 },
    'stock.count': () =>
      submit('stock.count', { rows: [{ variant: findLamp(), onHand: 9, expectedOnHand: '*' }], today }),
    'stock.receive': () =>
      submit('stock.receive', { reference: 'LS-7', rows: [{ variant: findLamp(), quantity: 1 }], today }),
    'order.create': { id: orderId(1), draft, hash: 'a', by },
    'order.edit': { draft: { ...draft, edit: { order: id } }, hash: 'b', by },
    'order.request-payment': { order: id },
    'order.set-payment-method': { order: id, paymentMethod: 'on-delivery', by },
    'order.correct': { order: id, contact: { ...contact, name: 'Ada King' } },
    'order.update-metadata': { order: id, metadata: { erp: '1' } },
    'order.invoice': { order: id, shopName: 'Loom' },
    'order.reissue-invoice': async () => {
      await node.orders.correctContact(id, { contact })
      await node.orders.reissueInvoice(id, 'INV-000001')
    },
    'payment.refund': async () => {
      await submit('payment.session', { order: id, session })
      await submit('payment.refund', { order: id, reference: 'r', amount: 50 })
    },
    'payment.refund-withdraw': { order: id, by },
    'payment.unmatched-settle': async () => {
      await submit('payment.unmatched', {
        gateway: 'stripe',
        provider: 'Stripe',
        isConfirmed: true,
        payment: 'pi_2',
        order: orderId(8),
        session: 'cs_2',
        amount: 1,
      })
      await submit('payment.unmatched-settle', { payment: 'pi_2', by })
    },
    'order.confirm': async () => node.orders.confirm((await orderOnDelivery()).id),
    'order.release-hold': async () => {
      const held = await orderOnDelivery()
      await node.orders.pack([held])
      await node.orders.cancel(held.user, held.id)
      await node.orders.releaseHold(held.id, 'cancellation-requested')
    },
    'order.transition': { order: id, to: 'shipped' },
    'order.delete': { order: spam },
    'note.add': { subject: id, isAboutCustomer: false, text: 'Called', by },
    'note.delete': async () => node.customers.deleteNote((await node.customers.listNotes(id))[0]!.id, false),
    'withdrawal.update': async () => {
      const statement = { name: 'Ada', email: contact.email, order: 'x' }
      await submit('withdrawal.receive', {
        ...withdrawal,
        statement,
        emailKey: 'a',
        order: null,
        account: null,
      })
      await submit('withdrawal.update', { ...withdrawal, isResolved: true })
    },
    'withdrawal.decline': async () => {
      const shipped = await node.orders.change((await orderOnDelivery()).id, { to: 'shipped' })
      const statement = { name: 'Ada', email: contact.email, order: 'x' }
      const items = [{ line: 0, quantity: 1, reason: 'other' } as const]
      await node.withdrawals.requestReturn({ id: orderId(8), order: shipped.id, statement, items, days: 30 })
      await node.withdrawals.decline(orderId(8), 'No')
    },
    'withdrawal.mark-arrival': async () => {
      const shipped = await node.orders.change((await orderOnDelivery()).id, { to: 'shipped' })
      const statement = { name: 'Ada', email: contact.email, order: 'x' }
      const items = [{ line: 0, quantity: 1, reason: 'other' } as const]
      await node.withdrawals.requestReturn({ id: orderId(80), order: shipped.id, statement, items, days: 30 })
      await node.withdrawals.markArrival(orderId(80), true)
    },
    'currency.put': { change: zloty },
    'currency.delete': { code: zloty.code },
    'gift-card.issue': {
      origin: 'sold',
      cards: [{ reference: 'till', currency: 'USD', amount: 500, code: { hash, last4: 'ABCD' } }],
    },
    'gift-card.move': { id: card, reason: 'corrected', amount: 100, reference: 'more' },
    'gift-card.pay': async () => submit('gift-card.pay', { order: (await orderOnDelivery()).id, hash, by }),
    'gift-card.replace': { id: card },
    'gift-card.close': { id: card },
    'gift-card.erase': { ids: [card] },
    'order.collect': async () => {
      const pickup = { instructions: 'Ring twice' }
      await configure(node, { shippingRates: [shippingRate('Store', 0, { pickup })] })
      const ready = await node.orders.change((await orderOnDelivery()).id, { to: 'shipped' })
      await submit('order.collect', { order: ready.id, by })
    },
    'review.end': {},
    'order.release': async () => {
      host.stores.shop.transaction((tables) => beginReview(tables, []))
      await submit('order.release', { order: orderId(1), issueDocuments: false, notify: false })
    },
    'member.update': async () => {
      await submit('member.declare', { member: { ...member, eligible: false } })
      await submit('member.update', { id: member.id, capacity: 2 })
    },
    'member.prefer': { id: host.id },
    'member.retire': async () => {
      await submit('member.update', { id: member.id, eligible: true })
      await submit('member.retire', { id: member.id, confirmed: true })
    },
    'member.remove': async () => {
      const other = { ...memberJoin('n8'), eligible: false }
      await submit('member.declare', { member: other })
      await submit('member.remove', { id: other.id })
    },
    'customer-group.put': { fields: { id: 'club', name: 'Club' } },
    'customer-group.add-members': { group: 'club', emailKeys: ['a@b.test'] },
    'customer-group.remove-members': { group: 'club', emailKeys: ['a@b.test'] },
    'customer-group.erase-member': { id: orderId(8) },
    'customer-group.delete': { id: 'club' },
    'subscribers.import': {
      wording: 'Old shop',
      addresses: [
        {
          id: orderId(8),
          email: 'a@b.test',
          emailKey: 'a@b.test',
          unsubscribeSecret: 's',
          isSubscribed: true,
          confirmedAt: null,
        },
      ],
    },
    'subscriber.unsubscribe': { id: orderId(8) },
    'records.erase': { ids: [orderId(8)] },
    'subscriber.erase': { id: orderId(8) },
    'withdrawals.erase': { ids: [withdrawal.id] },
    'previous-emails.erase': { changes: [] },
    'erased-address.record': { hash: `${hashPrefix}${'0'.repeat(24)}` },
    'orders.erase': { orders: [id] },
    'account.erase': { user },
    'upgrade.finalize': async () => {
      const { featureLevel } = application.commands
      const level = featureLevel + 1
      Object.assign(application.commands, { featureLevel: level })
      onTestFinished(() => void Object.assign(application.commands, { featureLevel }))
      for (const each of host.parts.members.list()) await submit('member.update', { id: each.id, level })
      await submit('upgrade.finalize', { level })
    },
  }
  const audited = [...application.commands.byKind.values()].filter((command) => 'audit' in command)
  expect(Object.keys(steps).sort()).toEqual(audited.map(({ kind }) => kind).sort())

  let count = (await openLog(app, clerk)).length
  for (const [kind, step] of Object.entries(steps)) {
    await actingAs(zoe, () =>
      typeof step === 'function' ? (step() as Promise<unknown>) : submit(kind, step),
    )
    const entries = await openLog(app, clerk)
    const name = entries.length > count ? entries[0]?.actor.name : null
    expect({ kind, name }).toEqual({ kind, name: expect.stringMatching(/^(Zoë|admin)$/) })
    count = entries.length
  }
})

test('the audit log stays readable if an entry has no author, or has values that exceed the input limits', async () => {
  const app = await mailingShop()
  const clerk = await AdminClient.at(app)
  await expect
    .poll(async () => (await app.node.audit.list({ type: 'login', limit: 1 })).items)
    .toHaveLength(1)
  const entry = { at: '2026-01-01T00:00:00.000Z', action: 'redirect.imported', subject: '', changes: [] }
  app.host.stores.shop.transaction(({ audit }) => {
    audit.append({ ...entry, actor: { kind: 'job' } as never })
    audit.append({ ...entry, actor: { kind: 'key', name: 'x'.repeat(101) }, subject: '\0' })
  })
  const [long, nameless] = await openLog(app, clerk)
  expect(long?.actor.name).toHaveLength(101)
  expect(nameless?.actor).toEqual({ kind: 'job', name: 'unknown' })
  expect((await app.node.audit.list({ q: 'unknown', type: 'redirect', limit: 9 })).items).toHaveLength(1)
})

test('large audit entries are read in pages small enough for a response between nodes', async () => {
  const { node, host } = await mailingShop()
  const value = '語'.repeat(200)
  const changes = Array.from({ length: 20 }, () => ({ field: value, before: value, after: value }))
  const entry = { at: '2026-01-01', actor: zoe, action: 'product.updated', subject: 'a', changes }
  host.stores.shop.transaction(({ audit }) => {
    for (let count = 0; count < 200; count += 1) audit.append(entry)
  })
  expect(Buffer.byteLength(JSON.stringify(readAuditPage(host.stores.shop, { limit: 200 })))).toBeLessThan(2e6)
  let count = 0
  let cursor: string | undefined
  do {
    const page = await node.audit.list({ limit: 200, cursor })
    count += page.items.length
    cursor = page.next ?? undefined
  } while (cursor !== undefined)
  expect(count).toBeGreaterThanOrEqual(200)
})
