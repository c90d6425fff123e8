/** Tax classes in the product form, the bulk edit and the API. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { parseHandle } from '#util/ids.ts'

const path = '/admin/products/shirt'

async function setUp() {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const { catalog, quotes } = app.node
  const variants = () => catalog.product(parseHandle('shirt'))?.variants ?? []
  const addRates = async () => {
    const place = { country: 'DE', region: null, postalPrefix: null, shipping: 'taxed' } as const
    const taxRates = [
      { ...place, taxClass: null, rate: '19' },
      { ...place, taxClass: 'books', rate: '7' },
    ]
    await quotes.configure({ ...quotes.settings().value, country: 'DE', taxRates }, 0)
  }
  const open = async () => readFormFields((await clerk.get(path)).text, 'product-edit')
  return { app, clerk, variants, classes: () => variants().map(({ taxClass }) => taxClass), addRates, open }
}

test('the product form offers the tax classes of the shop’s rates, and the chosen class determines a variant’s tax', async () => {
  const { app, clerk, variants, classes, addRates, open } = await setUp()
  expect((await clerk.get(path)).text).not.toMatch(/tax class/i)
  await addRates()
  const rates = () => {
    const lines = variants().map(({ id }) => ({ variant: id, unitPrice: 100, quantity: 1 }))
    return app.host.parts.stores.shop.pricing.quote(lines, {}).quote.total
  }
  expect(rates()).toBe(238)
  expect((await clerk.post(path, { ...(await open()), 'taxClass.1': 'books' })).status).toBe(303)
  expect(classes()).toEqual([null, 'books'])
  expect(rates()).toBe(226)
  expect((await clerk.get(path)).text).toMatch(/Tax class of SHIRT-M<\/strong>: Standard → books/)
  const review = await clerk.post(path, { ...(await open()), 'all.taxClass': 'tax-class:books' })
  await clerk.post(path, readFormFields(review.text, 'product-edit'))
  expect(classes()).toEqual(['books', 'books'])
  expect((await clerk.post(path, { ...(await open()), 'taxClass.0': 'x'.repeat(61) })).status).toBe(400)
})

test('a variant’s tax class is preserved when the form is saved, even if no tax rate uses that class', async () => {
  const { app, clerk, classes, open } = await setUp()
  const patch = (taxClass: string) => {
    const json = { variants: [{ sku: 'SHIRT-S', taxClass }, { sku: 'SHIRT-M' }] }
    return fetchFrom(app, `/api${path}`, { method: 'PATCH', headers: asAdmin, json })
  }
  expect((await patch(' ')).json).toMatchObject({ errors: [{ path: 'variants.0.taxClass' }] })
  expect((await patch(' food ')).json).toMatchObject({ variants: [{ taxClass: 'food' }, { taxClass: null }] })
  expect((await clerk.get(path)).text).toContain('No tax rate has this class')
  await clerk.post(path, { ...(await open()), title: 'Top' })
  expect(classes()).toEqual(['food', null])
})

test('a bulk edit sets and clears the tax class of all variants', async () => {
  const { app, clerk, classes, addRates } = await setUp()
  await addRates()
  expect((await clerk.post('/admin/bulk', { action: 'tax-class' })).text).toContain('<option value="books"')
  await clerk.post('/admin/bulk', {
    action: 'tax-class',
    value: 'books',
    version: String(app.node.catalog.version()),
  })
  expect(classes()).toEqual(['books', 'books'])
  const json = { handles: ['shirt'], change: { kind: 'tax-class', taxClass: null } }
  await fetchFrom(app, '/api/admin/products/bulk', { headers: asAdmin, json })
  expect(classes()).toEqual([null, null])
})
