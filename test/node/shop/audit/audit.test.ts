import { expect, test } from 'vitest'
import { actingAs } from '#http/core/auth/actor.ts'
import { application } from '#server/modules.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { readAuditPage } from '#test/fixtures/reports.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { diffValues } from '#util/audit.ts'

const zoe = { kind: 'person', name: 'Zoë' }

test('every command writes to the audit log, unless it is on the list of commands that staff never trigger', () => {
  const others = [...application.commands.byKind].flatMap(([kind, command]) =>
    'audit' in command ? [] : kind,
  )
  const byNodes = new RegExp(
    String.raw`^(cluster\.create|member\.(declare|weigh|complete-hand-off)|state\.check|` +
      String.raw`restart\.|remote-images\.|\w+\.(checkpoint|index))`,
  )
  const byShoppers =
    /^(account\.|tokens\.|address\.|guest\.|order\.(place|refuse)|withdrawal\.(receive|request|cancel))/
  expect(others.filter((kind) => !byNodes.test(kind) && !byShoppers.test(kind)).sort()).toEqual([
    'backup.record-fork',
    'erasure.continue',
    'gift-card.add-code',
    'gift-card.attend',
    'gift-card.examine-codes',
    'invoice-buyers.expire',
    'mail.expire',
    'mail.queue',
    'order.complete',
    'order.expire',
    'order.issue-held-invoice',
    'order.pack',
    'orders.fill-committed',
    'orders.fill-facts',
    'payment.capture',
    'payment.caught-up',
    'payment.choose-method',
    'payment.disputes',
    'payment.refund-send',
    'payment.refunds',
    'payment.session',
    'payment.session-abandon',
    'payment.session-give-up',
    'payment.unmatched',
    'subscriber-requests.expire',
    'subscriber.confirm',
    'subscriber.request',
  ])
})

test('a staff change at any node is audited on every voter without an extra log entry, and a change with no effect is not audited', async () => {
  const cluster = await stockedCluster(3)
  const { api } = cluster.up.find((host) => host !== cluster.primary)!
  const appliedIndex = () => cluster.primary!.stores.shop.applied().index
  const before = appliedIndex()
  await cluster.run(actingAs(zoe, () => putCode(api, 'TEN')))
  expect(appliedIndex()).toBe(before + 1)
  await cluster.run(actingAs(zoe, () => putCode(api, 'TEN')))
  await expect(cluster.run(actingAs(zoe, () => api.discounts.delete('TEN', 1)))).rejects.toMatchObject({
    code: 'precondition-failed',
  })
  await cluster.run(actingAs(zoe, () => putCode(api, 'TEN', { usesMax: 5 })))
  const read = () =>
    cluster.up.map(({ stores }) => readAuditPage(stores.shop, { type: 'discount', limit: 9 }).items)
  await cluster.waitFor('all voters have applied it', () => read().every(({ length }) => length > 1))
  const changes = [{ field: 'usesMax', before: null, after: '5' }]
  const entries = [{ actor: zoe, action: 'discount.updated', changes }, { action: 'discount.created' }]
  expect(read()).toMatchObject([entries, entries, entries])
})

test('a change made by a background task after its request has ended is not attributed to that request’s staff member', async () => {
  const cluster = await stockedCluster(1)
  const { api } = cluster.primary!
  const ended = Promise.withResolvers<void>()
  const { later } = await actingAs(zoe, () => ({ later: ended.promise.then(() => putCode(api, 'TEN')) }))
  ended.resolve()
  await cluster.run(later)
  expect((await cluster.run(api.audit.list({ q: 'zoë', limit: 9 }))).items).toEqual([])
})

test('a search of the audit log finds a few matches among many entries, and its last page has no next cursor', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.primary!
  const entry = { at: '2026-01-01', actor: zoe, action: 'export.downloaded', changes: [] }
  stores.shop.transaction(({ audit }) => {
    for (let number = 0; number < 1_200; number += 1)
      audit.append({ ...entry, subject: `file-${number % 599}.` })
  })
  const first = await cluster.run(api.audit.list({ q: 'FILE-1.', limit: 2 }))
  const second = await cluster.run(api.audit.list({ q: 'FILE-1.', limit: 2, cursor: first.next! }))
  expect(first.items.length).toBe(2)
  expect(second.items.length).toBe(1)
  expect(second.next).toBeNull()
})

test('a diff matches the objects in a list by their names, and omits the values of secret fields', () => {
  const first = { name: 'DHL', price: 490, countries: ['DE'] }
  const second = { name: 'UPS', price: 900 }
  const before = { rates: [first, second], key: { secret: 'a' } }
  const after = { rates: [{ ...second, price: 950 }], key: { secret: 'b' } }
  expect(diffValues(before, after, ['key'])).toEqual([
    { field: 'rates.DHL.name', before: 'DHL', after: null },
    { field: 'rates.DHL.price', before: '490', after: null },
    { field: 'rates.DHL.countries', before: '["DE"]', after: null },
    { field: 'rates.UPS.price', before: '900', after: '950' },
    { field: 'key.secret', before: null, after: null },
  ])
})

const padding = (count: number, text: string) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`text${index}`, text]))

test.each([22, 5_000])(
  'a diff still shows a changed field that comes after %i other changed fields',
  (count) => {
    const changes = diffValues({ texts: {} }, { texts: { ...padding(count, 'same'), bank: 'Other Bank' } })
    expect(JSON.stringify(changes)).toContain('Other Bank')
    expect(changes.length).toBeLessThanOrEqual(1_000)
  },
)

test('the diff of a long text shows only the part from the first to the last difference, with a little context', () => {
  const [head, middle, tail] = ['h', 'm', 't'].map((letter) => letter.repeat(1_000))
  const [change] = diffValues({ text: `${head}a${middle}b${tail}` }, { text: `${head}A${middle}B${tail}` })
  expect(change?.after).toBe(`…${'h'.repeat(100)}A${middle}B${'t'.repeat(100)}…`)
  expect(change?.before).toHaveLength(200)
})

test('a page of the audit log ends early if its entries are large, and the next page continues where it ended', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.primary!
  const changes = [{ field: 'css', before: null, after: 'x'.repeat(400_000) }]
  stores.shop.transaction(({ audit }) => {
    for (const subject of 'abcde')
      audit.append({ at: '2026-01-01', actor: zoe, action: 'setting.updated', subject, changes })
  })
  const first = await cluster.run(api.audit.list({ type: 'setting', limit: 5 }))
  const second = await cluster.run(api.audit.list({ type: 'setting', limit: 2, cursor: first.next! }))
  expect([first, second].map(({ items }) => items.map(({ subject }) => subject).join(''))).toEqual([
    'edc',
    'ba',
  ])
})

test('a diff still shows a change if two objects in a list have the same name, and a third is named like the suffix that tells them apart', () => {
  const list = (price: number) => [{ name: 'Post' }, { name: 'Post', price }, { name: 'Post#2' }]
  expect(diffValues(list(5), list(0))).toEqual([{ field: 'Post#2.price', before: '5', after: '0' }])
})
