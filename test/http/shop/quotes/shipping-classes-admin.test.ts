/** The shipping classes in the admin, in files and in the feed. */

import { parse } from 'csv-parse/sync'
import { describe, expect, test } from 'vitest'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { start } from '#test/http/shop/currency/german-shop.ts'
import { parseHandle } from '#util/ids.ts'
import { readFields } from './clients.ts'
import { bulky, gas, openPaddleShop, rates, route, toText } from './paddle-shop.ts'

const addPath = '/admin/shipping-classes/new'
const editPath = '/admin/shipping-classes/edit/bulky'

async function openAdmin() {
  const shop = await openPaddleShop()
  const clerk = await AdminClient.at(shop.app)
  const open = async (path: string) => {
    const page = await clerk.get(path)
    const listKeys = (kind: string) =>
      [...page.text.matchAll(new RegExp(`name="${kind}-(\\w+)"`, 'g'))].map(([, key]) => key!)
    return {
      fields: readFields(page),
      legs: listKeys('route'),
      methods: listKeys('reserved'),
      text: toText(page.text),
    }
  }
  return { ...shop, clerk, open, stored: () => shop.app.node.shippingClasses.all }
}

describe('the form', () => {
  test('prices a sample cart without saving, and then adds the class', async () => {
    const { clerk, open, stored } = await openAdmin()
    const { fields, legs } = await open(addPath)
    const typed = { ...fields, [`route-${legs[0]}`]: 'on', [`surcharge-${legs[0]}`]: '29' }
    const sample = async (more = {}) =>
      toText((await clerk.post(`${addPath}/sample`, { ...typed, ...more })).text)
    expect(await sample()).toContain(
      'Standard Germany €6.90 €35.90 €6.90 + €29.00 Express Germany €14.90 Not offered',
    )
    expect(await sample({ sampleValue: '120' })).toContain('Standard Germany Free €29.00')
    expect(stored().classes).toHaveLength(2)
    expect((await clerk.post(addPath, { ...typed, name: 'GAS' })).status).toBe(400)
    expect((await clerk.post(addPath, { ...typed, name: 'Überlänge', sampleValue: 'x' })).status).toBe(303)
    expect(stored().classes[2]).toEqual({
      id: 'uberlange',
      name: 'Überlänge',
      routes: [route('Standard', 2_900)],
    })
  })

  test('keeps an untouched class, its id under a new name, and only the countries that are not left out', async () => {
    const { clerk, open, stored, setRates, setClasses } = await openAdmin()
    await setRates([...rates, shippingRate('Freight', 4_900, { countries: ['AT', 'DE', '*'] })])
    await setClasses([{ ...bulky, routes: [...bulky.routes, route('Courier', 100)] }, gas])
    const before = stored()
    await clerk.post(editPath, (await open(editPath)).fields)
    expect(stored()).toEqual(before)
    const { fields, legs, methods } = await open(editPath)
    const freight = {
      [`route-${legs[4]}`]: 'on',
      [`except-${legs[4]}.*`]: 'on',
      [`reserved-${methods[3]}`]: 'on',
    }
    await clerk.post(editPath, { ...fields, ...freight, name: 'Long' })
    expect(stored()).toMatchObject({
      classes: [{ id: 'bulky', name: 'Long' }, gas],
      reservedMethods: ['Freight'],
    })
    expect(stored().classes[0]!.routes).toContainEqual({
      method: 'Freight',
      countries: ['AT', 'DE'],
      surcharge: 0,
    })
  })

  test('saves nothing if the rates have changed meanwhile, and deletes no class that is in use', async () => {
    const { clerk, open, stored, setRates } = await openAdmin()
    const { fields } = await open(editPath)
    await setRates(rates.slice(1))
    expect((await clerk.post(editPath, { ...fields, name: 'Long' })).status).toBe(412)
    const refused = await clerk.post(`${editPath}/delete`, (await open(editPath)).fields)
    expect(refused.text).toContain('can’t be deleted while products have it')
    expect(stored().classes).toEqual([bulky, gas])
  })
})

test('the dashboard lists routes whose method has lost its name, and a rate’s form says that it has none', async () => {
  const { clerk, setRates } = await openAdmin()
  const warning = 'The shipping class Gas has a route with a method that no longer exists: Standard'
  expect((await clerk.get('/admin')).text).not.toContain(warning)
  await setRates(rates.with(0, { ...rates[0]!, name: 'Parcel' }))
  for (const path of ['/admin', '/admin/shipping']) expect((await clerk.get(path)).text).toContain(warning)
  expect((await clerk.get('/admin/shipping/new')).text).toContain('can’t use a new method or country')
})

test('the feed, the carrier’s file, the packing slip and the refund form name the class', async () => {
  const { app, admin, clerk, order } = await openAdmin()
  expect((await fetchFrom(app, '/feeds/google.xml')).text.match(/(?<=<g:shipping_label>)\w+/g)).toEqual([
    'gas',
    'bulky',
  ])
  const { id, total } = await order(['paddle', 'gas', 'mug'])
  await admin('POST', `/orders/${String(id)}/payments`, { reference: 'a', amount: total })
  const [row] = parse<object>((await admin('GET', '/shipments/addresses')).text, { bom: true, columns: true })
  expect(Object.entries(row!).at(-1)).toEqual(['Shipping classes', 'Gas, Bulky'])
  expect((await clerk.get(`/admin/orders/${String(id)}/slip`)).text).toContain('Special handling: Gas, Bulky')
  expect((await clerk.get(`/admin/orders/${String(id)}/refund`)).text).toContain('includes €29.00 for Bulky')
})

test('a class’s name is translated', async () => {
  const { app, read } = await openAdmin()
  await setLanguages(app, { pl: true, fr: true })
  await translate(app, 'fr', { Bulky: 'Encombrant' })
  expect(await read('/fr/products/paddle')).toContain('Encombrant')
})

describe('a change of many products', () => {
  const describeProducts = (app: TestNode, ...handles: string[]) =>
    handles.map((handle) => {
      const { status, variants } = app.node.catalog.product(parseHandle(handle))!
      return `${status} ${variants.map(({ shippingClass }) => shippingClass ?? '-').join()}`
    })
  const send = (app: TestNode, body: string) =>
    fetchFrom(app, '/api/admin/import', { body, type: 'text/csv', headers: asAdmin })
  const file = [
    'Handle,Title,Variant SKU,Variant Price,Variant Shipping Class',
    'oar,Oar,oar,10,BULKY',
    'vase,Vase,vase,10,Fragile',
    'paddle,paddle,paddle,120,Fragile',
    'gas,gas,gas,8,',
  ].join('\n')

  test('by a file holds back a new product with an unknown class, and keeps an existing variant’s', async () => {
    const { app } = await openAdmin()
    expect((await send(app, file)).text).toContain('no shipping class')
    expect(describeProducts(app, 'oar', 'vase', 'paddle', 'gas')).toEqual([
      'active bulky',
      'draft -',
      'active bulky',
      'active -',
    ])
  })

  test('by a file ignores the column in a shop without classes, whose export lacks it', async () => {
    const app = await start([])
    await send(app, file)
    expect(describeProducts(app, 'oar', 'vase')).toEqual(['active -', 'active -'])
    expect((await fetchFrom(app, '/api/admin/export?format=csv', { headers: asAdmin })).text).not.toContain(
      'Shipping Class',
    )
  })

  test('by WooCommerce’s file gives a variation the class of its product', async () => {
    const { app } = await openAdmin()
    const rows = [
      'ID,Type,SKU,Name,Published,Regular price,Shipping class,Parent,Attribute 1 name,Attribute 1 value(s)',
      '1,variable,oar,Oar,1,,Bulky,,Size,"S, L"',
      '2,variation,oar-s,Oar - S,1,10,Gas,oar,Size,S',
      '3,variation,oar-l,Oar - L,1,10,,oar,Size,L',
    ]
    await send(app, rows.join('\n'))
    expect(describeProducts(app, 'oar')).toEqual(['active gas,bulky'])
  })

  test('in bulk sets and removes the class', async () => {
    const { app, admin } = await openAdmin()
    const set = (handle: string, shippingClass: string | null) =>
      admin('POST', '/products/bulk', {
        handles: [handle],
        change: { kind: 'shipping-class', shippingClass },
      })
    await set('mug', 'gas')
    await set('paddle', null)
    await set('gas', 'unknown')
    expect(describeProducts(app, 'mug', 'paddle', 'gas')).toEqual(['active gas', 'active -', 'active gas'])
  })
})
