/** The staff's list of returns, its export, and the size of its pages. */

import { parse } from 'csv-parse/sync'
import { expect, test, vi } from 'vitest'
import { callAdmin, toWords } from '#test/features/gift-cards/card-shop.ts'
import { setStock } from '#test/fixtures/checkout.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'
import { readQuantity } from '#test/http/shop/stock/stockroom.ts'
import { pageLengthMax } from '#util/batches.ts'
import { buy, exchange, one, refund, review, start, variantOf } from './return-shop.ts'

const statement = { name: 'Walter', email: contact.email, order: 'S-000099' }

test.for([5, 4])(
  'returns and withdrawals have a list and a count each, at feature level %i',
  async (level) => {
    const { app, ask } = await start()
    const id = String((await ask([one])).json['id'])
    await fetchFrom(app, '/api/withdrawals', { json: statement })
    vi.spyOn(app.host.parts.log, 'supports').mockImplementation((needed) => needed.level <= level)
    const clerk = await AdminClient.at(app)
    const returns = toWords(await clerk.get('/admin/returns'))
    expect(returns).toMatch(/S-000001.* 1 × Linen Shirt – S Too small · Refund Requested Receive and refund/)
    expect(returns).not.toContain('Walter')
    expect(toWords(await clerk.get('/admin/withdrawals'))).not.toContain('S-000001')
    expect(toWords(await clerk.get('/admin'))).toMatch(/1 return is open.*1 withdrawal is open/)
    expect((await callAdmin(app, 'withdrawals?kind=return')).json['items']).toMatchObject([{ id }])
    expect((await clerk.get(`/admin/withdrawals/${id}`)).headers.get('location')).toBe(`/admin/returns/${id}`)
  },
)

test('the list and its export say how each return has ended, and what has become of each unit', async () => {
  const { app, id, ask } = await start()
  const declined = String((await ask([{ ...one, quantity: 2 }])).json['id'])
  await refund(app, id)
  await callAdmin(app, `withdrawals/${declined}/decline`, { message: '=WORN()' })
  const other = await buy(app)
  await other.ask([{ ...one, reason: 'damaged', exchangeFor: variantOf(app, 'SHIRT-M') }])
  await exchange(app, other.id, 'SHIRT-M')
  await other.ask([one])
  const clerk = await AdminClient.at(app)
  expect(toWords(await clerk.get('/admin/returns?status=resolved'))).toMatch(
    /Damaged or faulty · Exchanged Exchanged Receive the items .* Not refunded or exchanged .* Refunded Declined Partly settled/,
  )
  const readExport = async (status: string) =>
    parse<Record<string, string>>((await clerk.get(`/admin/returns/export?status=${status}`)).text, {
      bom: true,
      columns: true,
    })
  const shirt = { SKU: 'SHIRT-S', Quantity: '1', 'Unit price': '49.00', Currency: 'USD' }
  expect(await readExport('all')).toMatchObject([
    { ...shirt, Order: 'S-000002', Wish: 'refund', Result: 'open', 'Ended at': '' },
    { ...shirt, Reason: 'damaged', 'Exchange for': 'Linen Shirt – M', Result: 'exchanged' },
    { ...shirt, Return: declined, Result: 'refunded' },
    { ...shirt, Return: declined, Result: 'declined', Message: "'=WORN()" },
  ])
  expect(await readExport('open')).toHaveLength(1)
})

test.for([
  ['too-small', 6],
  ['damaged', 5],
] as const)(
  '"Receive and refund" waits for no parcel, and leaves %s items at a stock of %i',
  async ([reason, stock]) => {
    const { app, id, ask, states } = await start()
    await setStock(app.node, 'SHIRT-S', 5)
    await (await review(app, (await ask([{ ...one, reason }])).json['id'], 'refund', true)).confirm()
    expect(await states()).toEqual(['completed'])
    expect(await readQuantity(app, 'SHIRT-S')).toBe(stock)
    expect((await app.node.orders.get(id)).order.awaitsReturn).toBeUndefined()
  },
)

test('a page of large returns ends at the length limit, and the cursors and the order reach all of them', async () => {
  const { app, id, ask, read } = await start()
  const first = await app.node.withdrawals.get(String((await ask([one])).json['id']))
  const items = Array.from({ length: 100 }, () => ({ ...first.return!.items[0]!, title: 'x'.repeat(490) }))
  const { shop } = app.host.stores
  shop.transaction(({ withdrawals }) => {
    for (let count = 1; count < 100; count++) {
      const large = { ...first, id: `o${String(count).padStart(32, '0')}`, return: { items } }
      withdrawals.insert(large, 'key', null)
    }
  })
  const head = await callAdmin(app, 'withdrawals?limit=200')
  expect(head.text.length).toBeLessThanOrEqual(pageLengthMax)
  const rest = await callAdmin(app, `withdrawals?limit=200&cursor=${String(head.json['next'])}`)
  expect(rest.json['next']).toBeNull()
  expect(new Set([head, rest].flatMap(({ json }) => json['items']!.map((item) => item.id))).size).toBe(100)
  expect(shop.withdrawals.listOfOrder(id)).toHaveLength(100)
  expect((await read())['items']).toHaveLength(100)
})
