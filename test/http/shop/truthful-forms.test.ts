/** An admin form says "Saved" only if it has done what staff asked for. */

import { describe, expect, test } from 'vitest'
import { parseStaffName } from '#http/core/auth/roles.ts'
import { attributeSetting } from '#node/shop/catalog/attribute-setting.ts'
import { stock } from '#test/fixtures/shop.ts'
import { createClient, listErrors, openAdmin } from './quotes/clients.ts'

describe('adding what exists', () => {
  const kinds = [
    ['/admin/add-collection', { title: 'Sale', type: 'manual' }],
    ['/admin/pages?add=true', { title: 'About' }],
    ['/admin/vendors/new', { name: 'Acme' }],
  ] as const

  test.each(kinds)('%s refuses it, also if nothing differs', async (path, fields) => {
    const { fill } = await openAdmin()
    expect((await fill(path, fields)).status).toBe(303)
    const again = await fill(path, fields)
    expect(again.status).toBe(400)
    expect(listErrors(again)).toHaveLength(1)
  })

  test.each(kinds)('%s accepts a double click', async (path, fields) => {
    const { clerk, open } = await openAdmin()
    const form = { ...(await open(path)), ...fields }
    expect((await clerk.post(path, form)).status).toBe(303)
    expect((await clerk.post(path, form)).status).toBe(303)
  })
})

test('an attribute that was typed without a value is refused, and one whose values were deleted is removed', async () => {
  const { fill, open } = await openAdmin()
  const vendor = { name: 'Acme', 'attribute.0.name': 'Origin' }
  expect((await fill('/admin/vendors/new', vendor)).text).toContain('Enter a value for “Origin”')
  await fill('/admin/vendors/new', { ...vendor, 'attribute.0.values': 'Italy' })
  const path = '/admin/vendors/Acme/edit'
  expect((await fill(path, { 'attribute.0.values': '' })).status).toBe(303)
  expect(await open(path)).toMatchObject({ 'attribute.0.name': '' })
})

test('filters may be separated by commas, and a name that no product has is refused', async () => {
  const { app, fill } = await openAdmin()
  await stock(app)
  const attributes = ['Material', 'Length, inside'].map((name) => ({ name, values: ['1'] }))
  await createClient(app, 'products')('PATCH', '/lamp', { attributes })
  await fill('/admin/attributes', { filters: 'Material, size\r\nLength, inside' })
  for (const field of ['filters', 'material'])
    expect((await fill('/admin/attributes', { [field]: 'Materail' })).text).toContain('named “Materail”')
  expect(app.node.settings.read(attributeSetting).value).toMatchObject({
    filters: ['Material', 'size', 'Length, inside'],
    material: [],
  })
})

test('a new tax rate joins the class that differs from its own only by case', async () => {
  const { fill, settings } = await openAdmin()
  const add = (country: string, taxClass: string) =>
    fill(`/admin/tax/${country}/new`, { rate: '9', taxClass })
  await add('DE', 'Reduced')
  await add('NL', 'reduced')
  expect((await add('DE', 'REDUCED')).text).toContain('Overlaps another rate')
  expect(settings().taxRates.map(({ taxClass }) => taxClass)).toEqual(['Reduced', 'Reduced'])
})

test('a staff member’s name may have the apostrophe that phones type', () => {
  expect(parseStaffName('Seán O’Brien')).toBe('Seán O’Brien')
})

test('the page of a missing record says what is missing, and nothing about the API', async () => {
  const { clerk } = await openAdmin()
  const { status, text } = await clerk.get('/admin/tax/DE/0123456789abcdef')
  expect(status).toBe(404)
  expect(text).toContain('There is no such rate.')
  expect(text).not.toContain('another user')
})

test('a vendor can’t be renamed away from its products, which would lose their safety details', async () => {
  const { app, fill } = await openAdmin()
  await stock(app)
  const setVendor = (vendor: string) => createClient(app, 'products')('PATCH', '/lamp', { vendor })
  const rename = () => fill('/admin/vendors/Acme/edit', { name: 'Acme Ltd' })
  await setVendor('Acme')
  await fill('/admin/vendors/new', { name: 'Acme' })
  expect((await rename()).text).toContain('would lose these attributes')
  await setVendor('Acme Ltd')
  expect((await rename()).status).toBe(303)
})
