import { pick } from 'es-toolkit'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { contact, startPricedShop, usd } from '#test/http/priced-shop.ts'

test('an order’s summary has the same values as the whole order, and takes the same filters', async () => {
  const { app, send } = await startPricedShop()
  const list = async (query: string) =>
    (await fetchFrom(app, `/api/admin/orders/summaries${query}`, { headers: asAdmin })).json
  await send('/payments', { reference: 'p1', amount: usd(30_000) })
  const { json: order } = await send('/credits', { reference: 'c1', lines: [{ line: 0, quantity: 1 }] })
  const shared = ['id', 'number', 'status', 'payment', 'createdAt', 'total', 'credited', 'balance']
  expect(await list('')).toEqual({
    items: [{ ...pick(order, shared), contact: pick(contact, ['name', 'email']) }],
    next: null,
  })
  expect(await list('?status=shipped')).toEqual({ items: [], next: null })
})
