import { expect, test } from 'vitest'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { createClient, listErrors, readFields } from '#test/http/shop/quotes/clients.ts'

const page = '/admin/checkout/invoice-numbers'

test('the form and the API both set the invoice numbering, and both refuse unsafe prefixes and gaps in the numbers', async () => {
  const { app } = await stockedShop()
  await configure(app)
  const clerk = await AdminClient.at(app)
  const call = createClient(app, '')
  const fill = async (fields: object) =>
    await clerk.post(page, { ...readFields(await clerk.get(page)), ...fields })
  const put = async (invoices: object) =>
    await call('PUT', 'invoice-numbers', { invoices, creditNotes: { prefix: 'CN' }, next: {} })
  for (const prefix of ['', 'RE/1', '..', '-RE', 'R E', 'ß', 'A'.repeat(16)]) {
    const results = [listErrors(await fill({ invoicesPrefix: prefix })), (await put({ prefix })).status]
    expect([prefix, ...results]).toEqual([prefix, ['invoicesPrefix'], 400])
  }
  expect((await put({ prefix: 'r-' })).json['next']).toEqual({
    invoices: 'R-000001',
    creditNotes: 'CN-000001',
  })
  await fill({ invoicesPrefix: 're-2027-', invoicesFirstNumber: '458' })
  expect((await clerk.get(page)).text).toContain('The next number is RE-2027-000458.')
  await buyLamps(app)
  expect((await call('GET', 'invoices/RE-2027-000458')).status).toBe(200)
  expect((await clerk.get('/admin/invoices?q=458')).text).toContain('RE-2027-000458')
  expect(listErrors(await fill({ invoicesFirstNumber: '500' }))).toEqual(['invoicesFirstNumber'])
  expect((await put({ prefix: 'RE-2027', firstNumber: 500 })).status).toBe(409)
})
