import { expect, onTestFinished, test, vi } from 'vitest'
import { asAdmin, fetchFrom, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder } from '#test/http/admin-client.ts'
import { hire } from '#test/http/staff.ts'
import { SoukError } from '#util/errors.ts'

async function listLinks(client: AdminClient, path: string): Promise<string[]> {
  const [menu = ''] = /<nav id="admin-menu"[^]*?class="menu-foot"/.exec((await client.get(path)).text) ?? []
  return Array.from(menu.matchAll(/<a href="([^"]*)"/g), ([, href = '']) => href.replace('/admin/', ''))
}

test('the admin menu shows its top-level entries and the items of the current one, limited to pages that the role may open', async () => {
  const { app } = await startShop()
  const owner = await AdminClient.at(app)
  expect(await listLinks(owner, '/admin/withdrawals')).toEqual(
    '/admin orders returns withdrawals products customers invoices shop checkout'.split(' '),
  )
  const { client } = await hire(app, 'Cat', 'catalog')
  const links = await listLinks(client, '/admin/checkout')
  expect(links).toContain('tax')
  for (const link of links.filter((one) => !one.startsWith('/'))) {
    expect((await client.get(`/admin/${link}`)).status, JSON.stringify(link)).toBe(200)
  }
  expect((await client.get('/admin/counts')).json).toEqual({})
})

test('admin pages don’t wait for the menu’s counts, and concurrent requests share one read of each count', async () => {
  const { app } = await stockedShop()
  // The menu counts the orders to ship, so let this one be paid on delivery.
  const methods = { onDelivery: { enabled: true } }
  await fetchFrom(app, '/api/admin/payment-methods', { method: 'PUT', headers: asAdmin, json: methods })
  await placeGuestOrder(app, 'Ada')
  const clerk = await AdminClient.at(app)
  const { promise, reject } = Promise.withResolvers<number>()
  const countOpen = vi.spyOn(app.node.withdrawals, 'countOpen').mockReturnValue(promise)
  onTestFinished(() => countOpen.mockRestore())
  const requests = [clerk.get('/admin/counts'), clerk.get('/admin/counts')]
  await expect
    .poll(async () => (await clerk.get('/admin/products')).text)
    .toMatch(/data-href="\/admin\/orders"\s*>1</)
  reject(new SoukError('no-primary', 'there is no primary'))
  for (const { json } of await Promise.all(requests))
    expect(json).toEqual({ '/admin/orders': '1', '/admin/returns': '', '/admin/withdrawals': '' })
  expect(countOpen.mock.calls).toEqual([['return'], ['statement']])
})

test('the admin search finds customers only for the roles that may read them', async () => {
  const { app } = await stockedShop()
  await placeGuestOrder(app, 'Ada')
  const finds = async (role: string) =>
    (await (await hire(app, role, role)).client.get('/admin/search?q=ada')).text.includes('/admin/customers/')
  expect(await finds('manager')).toBe(true)
  expect(await finds('packer')).toBe(false)
})
