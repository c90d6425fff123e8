/** Large orders are handled in parts, or refused with their limit, so that no step holds the node. */

import { expect, test, vi } from 'vitest'
import { LogClient } from '#node/core/log/client.ts'
import { packOrders } from '#node/shop/orders/commands.ts'
import { callAdmin, contact, euros, order, startCardShop } from '#test/features/gift-cards/card-shop.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'

test('packing, printing and picking many orders of 500 lines take bounded steps', async () => {
  const { app } = await startCardShop()
  const variants = Array.from({ length: 500 }, (_, index) => ({
    id: `rug-${index}`,
    price: euros(100),
    options: { Size: `${index} cm` },
  }))
  await callAdmin(app, 'products/rug', { title: 'Rug', variants }, 'PUT')
  const json = { contact, lines: variants.map(({ id }) => ({ variant: id, quantity: 1 })) }
  const ids: OrderId[] = []
  for (let count = 0; count < 21; count += 1) {
    const headers = { ...asAdmin, 'idempotency-key': `order-${count}` }
    const id = String((await fetchFrom(app, '/api/admin/orders', { headers, json })).json['id']) as OrderId
    await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
    ids.push(id)
  }
  const clerk = await AdminClient.at(app)
  const print = (selected: readonly OrderId[]) =>
    clerk.post('/admin/orders/print', {
      sheet: 'slip',
      ...Object.fromEntries(selected.map((id) => [`pick.${id}`, 'on'])),
    })
  const refused = await print(ids)
  expect(refused.status).toBe(400)
  expect(refused.text).toMatch(/select fewer orders/i)

  using commands = vi.spyOn(LogClient.prototype, 'submit')
  expect((await print(ids.slice(1))).text).toContain('20 pages')
  const counts = commands.mock.calls.flatMap(([command, body]) =>
    command.kind === packOrders.kind ? (body as { orders: OrderId[] }).orders.length : [],
  )
  expect(counts.length).toBeGreaterThan(1)
  expect(Math.max(...counts)).toBeLessThanOrEqual(10)

  using releases = vi.spyOn(app.node.orders, 'findRelease')
  const { json: list } = await callAdmin(app, `shipments/pick-list?orders=${ids.join()}`)
  expect(list['orders']).toBe(21)
  expect(releases).toHaveBeenCalledTimes(500)
})

test('an order of too many gift cards is refused with their limit', async () => {
  const { app } = await startCardShop()
  expect((await order(app, { CARD: 101 })).placed.text).toContain('at most 100 gift cards')
})
