/** Staff erase a person through the API and the admin pages. */
import { expect, test } from 'vitest'
import { adminToken, ask, stockedShop } from '../../worlds/shop.ts'
import { Clerk, order } from './clerk.ts'

const email = 'Ada@Example.org'

test('the API previews, erases, shows the pending erasure, and logs no address', async () => {
  const { door, logged } = await stockedShop()
  const { id } = await order(door, 'Ada')
  const path = `/api/admin/orders/${id}`
  const send = (to: string, json: object) => ask(door, to, { token: adminToken, json })
  const report = {
    account: null,
    closedOrders: 0,
    openOrders: 1,
    pending: [{ id, number: expect.any(String) }],
  }
  expect((await send('/api/admin/erasures/preview', { email })).json).toEqual(report)
  expect((await ask(door, path, { token: adminToken })).json['erasure']).toBeUndefined()
  expect((await send('/api/admin/erasures', { email: '   ' })).status).toBe(400)
  expect((await send('/api/admin/erasures', { email })).json).toEqual(report)
  const open = await ask(door, path, { token: adminToken })
  expect(open.json).toMatchObject({ erasure: 'pending', contact: { name: 'Ada' } })
  const shipped = await ask(door, path, { method: 'PATCH', token: adminToken, json: { status: 'shipped' } })
  expect([shipped.status, shipped.json['contact'], shipped.json['erasure']]).toEqual([
    200,
    undefined,
    undefined,
  ])
  expect((await send('/api/admin/erasures', { email })).json).toMatchObject({
    openOrders: 0,
    closedOrders: 0,
  })
  expect(JSON.stringify(logged)).toContain('erased a person')
  expect(JSON.stringify(logged)).not.toMatch(/ada@/i)
})

test('the admin page erases only after the confirmation', async () => {
  const { door } = await stockedShop()
  const { id } = await order(door, 'Ada')
  const clerk = await Clerk.at(door)
  const preview = async (given: string): Promise<string> =>
    (await clerk.post('/admin/erasures/preview', { email: given })).text
  expect(await preview('eve@example.org')).toContain('No account and no order')
  expect(await preview(email)).toMatch(new RegExp(`/admin/orders/${id}[^]*Yes, erase`))
  expect((await clerk.get('/admin/orders?sort=newest')).text).not.toContain('erasure pending')
  expect((await clerk.post('/admin/erasures', { email })).text).toContain('The person is erased')
  for (const path of ['/admin/orders?sort=newest', `/admin/orders/${id}`])
    expect((await clerk.get(path)).text).toMatch(/^(?=[^]*Ada)[^]*erasure pending/)
})
