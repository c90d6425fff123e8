/** What a customer can do with a return, and is told about it. */

import { describe, expect, test } from 'vitest'
import { toWords } from '#test/features/gift-cards/card-shop.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { asCustomer, buy, offerReturns, one, refund, start, units, variantOf } from './return-shop.ts'

describe('closing a return', () => {
  test('tells the customer once, on the page and by email, that nothing was refunded', async () => {
    const { app, id, token, ask, read } = await start()
    const path = `/admin/returns/${String((await ask([one])).json['id'])}`
    const clerk = await AdminClient.at(app)
    for (const _ of [1, 2]) await clerk.post(path, { status: 'resolved' })
    expect((await read())['items']).toMatchObject([
      { state: 'completed', outcome: 'closed', items: [{ settled: 0 }] },
    ])
    expect(toWords(await fetchFrom(app, `/orders/${id}`, { token }))).toMatch(
      /Return closed We have closed your request without refunding.* Too small · Not refunded or exchanged/,
    )
    expect(
      (await readMails(app)).filter(({ subject }) => subject === 'Return closed: S-000001'),
    ).toMatchObject([{ to: contact.email, text: expect.stringContaining('without refunding or exchanging') }])
    expect(toWords(await clerk.get('/admin/returns?status=resolved'))).toContain('Closed without refund')
  })

  test('is not needed after a refund of a plain amount, once staff say which items that was for', async () => {
    const { app, id, ask, read } = await start()
    await ask([one])
    await app.node.orders.change(id, { to: 'refunded', reference: 'plain', amount: 5_390 })
    await app.node.orders.change(id, { to: 'credited', lines: units, alreadyCredited: true })
    expect((await read())['items']).toMatchObject([{ outcome: 'settled' }])
  })
})

describe('a customer', () => {
  test('sees the returns of a shipped order also at the URL of its confirmation', async () => {
    const { app, id, token, ask } = await start()
    await ask([one])
    expect(toWords(await fetchFrom(app, `/orders/${id}?new=true`, { token }))).toContain('Too small')
  })

  test('cancels the rest of an open return once, and can then ask for those units again', async () => {
    const { app, id, ask, cancel, read } = await start()
    const withdrawal = (await ask([{ ...one, quantity: 2 }])).json['id']
    await refund(app, id)
    for (const _ of [1, 2])
      expect((await cancel(withdrawal)).json).toMatchObject({ outcome: 'cancelled', items: [{ settled: 1 }] })
    expect(await app.node.withdrawals.countOpen()).toBe(0)
    const { events } = await app.node.feed.read({ after: null, types: ['withdrawal'], limit: 10 })
    expect(events.map(({ type }) => type)).toEqual([
      'withdrawal.received',
      'withdrawal.updated',
      'withdrawal.updated',
    ])
    expect((await read())['offered']).toMatchObject([{ quantity: 1 }])
    await ask([one])
    await refund(app, id, 'second')
    expect((await read())['items']).toMatchObject([{ outcome: 'settled' }, { outcome: 'cancelled' }])
  })

  test('can’t cancel a settled return, another order’s return, or a legal withdrawal', async () => {
    const { app, id, token, ask, cancel, post, read } = await start()
    const withdrawal = String((await ask([one])).json['id'])
    const other = await buy(app)
    expect((await other.cancel(withdrawal)).status).toBe(404)
    expect((await asCustomer(app, id, other.token).cancel(withdrawal)).status).toBe(404)
    const json = { name: 'Ada', email: contact.email, order: 'S-000001' }
    expect((await cancel((await fetchFrom(app, '/api/withdrawals', { json })).json['id'])).status).toBe(404)
    await refund(app, id)
    expect((await cancel(withdrawal)).status).toBe(409)
    const late = await post('/return/cancel', { id: withdrawal })
    expect(toWords(late)).toMatch(/can no longer be canceled.* Return completed/)
    expect((await read())['items']).toMatchObject([{ outcome: 'settled' }])
    expect(toWords(await fetchFrom(app, `/orders/${id}`, { token }))).not.toContain('Cancel return request')
  })

  test.for([
    { typed: { 'quantity-1': '0', 'reason-1': 'damaged' }, marked: ['quantity-1'] },
    { typed: { 'quantity-1': '', 'reason-1': 'damaged' }, marked: ['quantity-1'] },
    { typed: { 'quantity-1': '1' }, marked: ['reason-1'] },
    { typed: { 'quantity-1': '0.5', 'reason-1': 'damaged' }, marked: ['quantity-1'] },
    { typed: { 'quantity-1': '2', 'reason-1': 'damaged' }, marked: ['quantity-1'] },
    { typed: { 'exchangeFor-1': 'gone' }, marked: ['quantity-1', 'reason-1', 'exchangeFor-1'] },
  ])(
    'gets $marked marked, and nothing is recorded, if a second item has $typed',
    async ({ typed, marked }) => {
      const app = await mailingShop()
      await offerReturns(app)
      await putCode(app.node, 'GIFT', {
        isAutomatic: true,
        value: { type: 'gift', variant: variantOf(app, 'SHIRT-M') },
      })
      const { post, states } = await buy(app)
      const fields = { key: 'k', 'quantity-0': '1', 'reason-0': 'other', ...typed }
      const { text } = await post('/return', fields)
      expect(
        Array.from(text.matchAll(/name="([^"]+)"[^>]*aria-invalid="true"/g), ([, name]) => name),
      ).toEqual(marked)
      expect(await states()).toEqual([])
    },
  )

  test('finds an open return and an unpaid exchange in the list of orders, and the return above the items', async () => {
    const { app, id, token, ask } = await start()
    const open = async (path: string) => toWords(await fetchFrom(app, path, { token }))
    await ask([one])
    expect(await open('/orders')).toContain('Shipped $112.80 Return requested')
    expect(await open(`/orders/${id}`)).toMatch(/Return requested.*Subtotal/)
    const lines = [{ variant: variantOf(app, 'SHIRT-M'), quantity: 2 }]
    await app.node.staffOrders.create({ lines, exchange: { order: id, lines: units } }, 'key', 'Zoë')
    expect(await open('/orders')).toMatch(
      /Placed \S+ Exchange for order S-000001 Waiting for your payment.* Shipped \S+ Waiting for your return/,
    )
    expect(await open('/orders')).not.toContain('Return requested')
    expect(await open(`/orders/${id}`)).toMatch(/Order S-000002 replaces 1 × [^.]+ from this order\./)
  })

  test('keeps the slip of a refunded item until it has arrived, and no history calls it returned', async () => {
    const { app, id, token, ask } = await start({ shipped: 1 })
    const slip = String((await ask([one])).json['id'])
    const open = async (page = '') => toWords(await fetchFrom(app, `/orders/${id}${page}`, { token }))
    const change = {
      to: 'refunded',
      reference: 'r',
      lines: units,
      isReturn: true,
      awaitsReturn: true,
    } as const
    await app.node.orders.change(id, change)
    expect(await open()).toMatch(
      /Refunded We’re still waiting for 1 × Linen Shirt.*Linen Shirt – S · 1 to be sent back/,
    )
    expect(await open()).not.toContain('returned')
    expect(await open(`/return?slip=${slip}`)).toContain('5 River Street')
    const history = toWords(await (await AdminClient.at(app)).get(`/admin/orders/${id}`))
    expect(history).toContain('1 × Linen Shirt – S, to be sent back')
    await app.node.orders.change(id, { to: 'return-received', reference: 'here', restock: true })
    expect(await open(`/return?slip=${slip}`)).not.toMatch(/still waiting|5 River Street/)
  })

  test('no longer reads that an item was refunded once only the credit of its refund is left', async () => {
    const { app, id, token, ask } = await start()
    await ask([one])
    await refund(app, id, 'bounced')
    await app.node.orders.change(id, { to: 'refund-voided', reference: 'bounced', keepsCredit: true })
    expect(toWords(await fetchFrom(app, `/orders/${id}`, { token }))).toContain('Too small · Credit issued')
  })
})
