/** What an order's history stores about its returns. */

import { describe, expect, test } from 'vitest'
import { callAdmin, toWords } from '#test/features/gift-cards/card-shop.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { one, review, start, units, variantOf, refund } from './return-shop.ts'

describe('a request', () => {
  test('is in its order’s history with its answer, on both pages and in the API, and sends no order event', async () => {
    const { app, id, token, ask, cancel } = await start()
    const { events } = app.host.stores.shop
    const countOrderEvents = () =>
      events.after(0, 1_000).filter(({ type }) => type.startsWith('order.')).length
    const eventCount = countOrderEvents()
    const first = (await ask([one])).json['id']
    await cancel(first)
    const second = String((await ask([one])).json['id'])
    const clerk = await AdminClient.at(app)
    for (const status of ['resolved', 'open']) await clerk.post(`/admin/returns/${second}`, { status })
    await clerk.post(`/admin/returns/${second}/decline`, { [`message-${second}`]: 'Worn' })

    const { json } = await callAdmin(app, `orders/${id}`)
    expect(json['history']!.slice(-6)).toMatchObject(
      ['requested', 'cancelled', 'requested', 'closed', 'reopened', 'declined'].map((action, index) => ({
        status: 'changed',
        by: index < 3 ? 'user' : 'admin',
        returnRequest: { id: index < 2 ? first : second, action, lines: units },
      })),
    )
    expect(toWords(await clerk.get(`/admin/orders/${id}`))).toMatch(
      /Return declined by staff.*1 × .*Return reopened.*Return closed.*Return request canceled by the customer/,
    )
    expect(toWords(await fetchFrom(app, `/orders/${id}`, { token }))).toMatch(
      /Timeline.*Return requested.*1 × .*Return request canceled.*Return declined/,
    )
    expect(countOrderEvents()).toBe(eventCount)
  })

  test.for(['refund', 'exchange'] as const)(
    'is the one that its own %s settles, although an older one is equal',
    async (page) => {
      const { app, id, ask, states } = await start()
      const item = { ...one, ...(page === 'exchange' && { exchangeFor: variantOf(app, 'SHIRT-M') }) }
      await ask([item])
      const newer = (await ask([item])).json['id']
      await (await review(app, newer, page)).confirm()
      expect(await states()).toEqual(['requested', 'completed'])
      const { json } = await callAdmin(app, `orders/${id}`)
      expect(json['history']!.at(-1)).toMatchObject({ settles: [{ id: newer, lines: units }] })
    },
  )

  test('can be named by a refund only while it is open', async () => {
    const { app, id, ask, cancel } = await start()
    const settles = String((await ask([one])).json['id'])
    await cancel(settles)
    const json = { reference: 'a', lines: units, settles, manual: true }
    expect((await callAdmin(app, `orders/${id}/refunds`, json)).json).toMatchObject({
      status: 409,
      detail: 'the order has no such open return',
    })
  })
})

test('a restore keeps an order’s entries about its return, and their effects', async () => {
  const { app, id, ask } = await start()
  await ask([one])
  await refund(app, id)
  await app.node.orders.change(id, { to: 'credited', amount: 100 })
  const { history } = (await app.node.orders.get(id)).order
  const restored = await restoredCluster(await takeBackup(app.host), { nodes: 1 })
  expect(restored.host('n1').stores.shop.orders.read(id)).toMatchObject({ holds: ['restored'], history })
})
