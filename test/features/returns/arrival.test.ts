/** A return's parcel that arrives before its refund, and the sizes that a store's pickup can be exchanged for. */

import { expect, test } from 'vitest'
import { toWords } from '#test/features/gift-cards/card-shop.ts'
import { configure, setStock, shippingRate } from '#test/fixtures/checkout.ts'
import { mailingShop } from '#test/http/shop/mail/mailbox.ts'
import { callAdmin, readQuantity } from '#test/http/shop/stock/stockroom.ts'
import { hire } from '#test/http/staff.ts'
import { buy, offerReturns, one, review, start, variantOf } from './return-shop.ts'

test.for([
  ['too-small', 6],
  ['damaged', 5],
] as const)(
  'a packer marks a parcel as arrived, so the refund of a %s item waits for nothing',
  async ([reason, quantity]) => {
    const { app, id, ask, cancel, read } = await start()
    await setStock(app.node, 'SHIRT-S', 5)
    const returnId = String((await ask([{ ...one, reason }])).json['id'])
    const { client } = await hire(app, 'Pat', 'packer')
    const scan = async () => toWords(await client.get('/admin/orders/pack?order=S-000001'))
    const mark = (hasArrived: string) => client.post(`/admin/returns/${returnId}/arrival`, { hasArrived })
    for (const answer of ['true', 'false']) await mark(answer)
    expect(await scan()).toContain('Mark parcel as arrived')
    for (const answer of ['true', 'true']) expect((await mark(answer)).status).toBe(303)
    expect(await scan()).toContain('The parcel arrived')
    expect((await read())['items']).toMatchObject([
      { state: 'requested', arrivedAt: expect.any(String) as unknown },
    ])
    expect((await cancel(returnId)).status).toBe(409)
    expect(await readQuantity(app, 'SHIRT-S')).toBe(5)

    const { clerk, confirm } = await review(app, returnId, 'refund')
    expect((await clerk.get('/admin/returns')).text).toContain('Parcel arrived')
    await confirm()
    expect(await readQuantity(app, 'SHIRT-S')).toBe(quantity)
    expect((await callAdmin(app, 'GET', `orders/${id}`)).json['awaitedReturns'] ?? []).toEqual([])
    expect((await mark('false')).status).toBe(409)
  },
)

test('a store’s pickup can be exchanged for the sizes of that store, and for those that are not tracked', async () => {
  const app = await mailingShop()
  await offerReturns(app)
  await app.node.stock.setStores([{ id: 'hamburg', name: 'Hamburg' }], 0)
  const pickup = { instructions: 'At the till', store: 'hamburg' }
  await configure(app.node, { shippingRates: [shippingRate('Hamburg', 0, { countries: ['*'], pickup })] })
  const { id, ask, read } = await buy(app, { shippingMethod: 'Hamburg' })
  await callAdmin(app, 'POST', `orders/${id}/collect`, {})
  const exchangeFor = variantOf(app, 'SHIRT-M')
  const listSizes = async () => (await read())['offered']![0]!['exchangeFor']
  expect(await listSizes()).toContain(exchangeFor)
  await setStock(app.node, 'SHIRT-M', 5)
  expect(await listSizes()).not.toContain(exchangeFor)
  expect((await ask([{ ...one, exchangeFor }])).status).toBe(400)
  await setStock(app.node, 'SHIRT-M', 0)
  await callAdmin(app, 'PATCH', 'stock/SHIRT-M', { delta: 1, store: 'hamburg' })
  expect(await listSizes()).toContain(exchangeFor)
  expect((await ask([{ ...one, exchangeFor }])).status).toBe(201)
})
