/** Attributes in the files of Shopify, WooCommerce and Souk. */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const fabric = 'Fabric (product.metafields.shopify.fabric)'
const code = 'HS Code (product.metafields.custom.hs_code)'
const care = 'Care (product.metafields.custom.care)'
const scarf = `Handle,Title,Price,${fabric},${code},${care}\nscarf,Scarf,9,wool; faux-fur,611421,"Wash cold; gently\nDry flat"\n`
const fabrics = { name: 'Fabric', values: ['Wool', 'Faux fur'] }

describe('Shopify’s metafields', () => {
  test('are imported only from the namespace shopify by default, with a warning about their spelling', async () => {
    const { app, load, product } = await startImportingShop()
    const report = await load(scarf)
    expect(product('scarf').attributes).toEqual([fabrics])
    expect(report.ignoredColumns).toEqual([code, care])
    expect(listWarnings(report)).toContain('lack accents')
    expect((await fetchFrom(app, '/products/scarf')).text).not.toContain('611421')
  })

  test('keep a hyphen between two digits', async () => {
    const { load, product } = await startImportingShop()
    await load(
      'Handle,Title,Price,Age (product.metafields.shopify.age-group)\nkite,Kite,9,2-3-years; all-ages\n',
    )
    expect(product('kite').attributes).toEqual([{ name: 'Age', values: ['2-3 years', 'All ages'] }])
  })

  test('of another namespace have one value on each line, if they are chosen', async () => {
    const { load, product } = await startImportingShop()
    expect((await load(scarf, '?metafields=custom.typo')).detail).toContain('"custom.typo"')
    await load(scarf, '?metafields=custom.care')
    expect(product('scarf').attributes).toEqual([{ name: 'Care', values: ['Wash cold; gently', 'Dry flat'] }])
  })

  test('are chosen in the preview', async () => {
    const { app, product } = await startImportingShop()
    const clerk = await AdminClient.at(app)
    const finish = async ({ headers }: { headers: Headers }) => {
      const path = headers.get('location')!
      await expect.poll(async () => (await clerk.get(path)).text).toContain('data-state="done"')
      const { text } = await clerk.get(path)
      return { path, checked: text.match(/(?<=name="metafield\.)[^"]+(?="\s+checked)/g) }
    }
    const body = new FormData()
    for (const [name, value] of Object.entries({
      file: new File([scarf], 'a.csv'),
      key: 'one',
      dryRun: 'true',
    }))
      body.set(name, value)
    const upload = new Request(`${app.url}/admin/import`, { method: 'POST', body, headers: clerk.headers() })
    const first = await finish(await app.app.fetch(upload))
    expect(first.checked).toEqual(['shopify.fabric'])
    const second = await finish(
      await clerk.post(first.path, { kind: 'products', metafields: '', 'metafield.custom.care': 'on' }),
    )
    expect(second.checked).toEqual(['custom.care'])
    await finish(await clerk.post(second.path, {}))
    expect(product('scarf').attributes.map(({ name }) => name)).toEqual(['Care'])
  })

  test('are reported as not kept if they hold references or JSON', async () => {
    const { load, product } = await startImportingShop()
    await load(scarf)
    const file = `Handle,${fabric},${care}\nscarf,gid://shopify/Metaobject/1,"{""type"":""root""}"\n`
    expect((await load(file, '?metafields=shopify.fabric,custom.care')).ignoredColumns).toEqual([
      fabric,
      care,
    ])
    expect(product('scarf').attributes).toEqual([fabrics])
  })

  test('stay without a column, and are removed by an empty cell', async () => {
    const { load, product } = await startImportingShop()
    await load(scarf)
    await load('Handle,Origin (product.metafields.souk.origin)\nscarf,Italy\n')
    expect(product('scarf').attributes).toEqual([fabrics, { name: 'Origin', values: ['Italy'] }])
    await load(`Handle,${fabric}\nscarf,\n`)
    expect(product('scarf').attributes).toEqual([{ name: 'Origin', values: ['Italy'] }])
  })

  test('reject a product with too many values, and name the attribute', async () => {
    const { load } = await startImportingShop()
    const values = Array.from({ length: 21 }, (_, at) => `v${at}`).join('; ')
    expect(
      await load(`Handle,Title,Price,${fabric}\nscarf,Scarf,9,${values}\nsock,Sock,5,wool\n`),
    ).toMatchObject({
      created: 1,
      rejected: [
        { line: 2, reason: 'product scarf: the attribute “Fabric” has 21 values, and needs 1 to 20' },
      ],
    })
  })
})

describe('an option that is linked to a metafield', () => {
  const header = `Handle,Title,Price,Option1 Name,Option1 Value,Option1 Linked To,${fabric}\n`
  const coat = `${header}coat,Coat,9,Fabric,faux-fur,product.metafields.shopify.fabric,faux-fur; wool\ncoat,,9,,wool,,\n`

  test('shares its values in a filter with the attributes of other products', async () => {
    const { app, load } = await startImportingShop()
    await load(`${coat}hat,Hat,5,,,,faux-fur\n`)
    expect((await fetchFrom(app, '/api/products?option=Fabric:Faux+fur')).json['total']).toBe(2)
    expect(await load(coat)).toMatchObject({ unchanged: 1 })
  })

  test('keeps the internal names that a product already has', async () => {
    const { load, product } = await startImportingShop()
    await load(coat.replace('product.metafields.shopify.fabric,faux', ',faux'))
    expect(await load(coat)).toMatchObject({ unchanged: 1 })
    expect(product('coat').options).toEqual([{ name: 'Fabric', values: ['faux-fur', 'wool'] }])
  })

  test('is matched by the inventory export, which has the names that shoppers saw', async () => {
    const { load } = await startImportingShop()
    await load(coat)
    const file = 'Handle,Option1 Name,Option1 Value,SKU,Location,Available\ncoat,Fabric,Faux-Fur,,Shop,4\n'
    expect(await load(file)).toMatchObject({ stockUpdated: 1, rejected: [] })
  })
})

test('Souk’s export gives each attribute an id of its own, so that the preview can uncheck it', async () => {
  const [source, target] = await Promise.all([startImportingShop(), startImportingShop()])
  const columns = ['Fat', 'Fat (%)'].map((name, at) => `${name} (product.metafields.souk.${at})`)
  await source.load(`Handle,Title,Price,${columns.join()}\nbrie,Brie,9,Milk,45\n`)
  await target.load(await source.exported(), '?metafields=souk.fat')
  expect(target.product('brie').attributes).toEqual([{ name: 'Fat', values: ['Milk'] }])
})

test('WooCommerce’s visible attributes become attributes, and not a table in the description', async () => {
  const { load, product } = await startImportingShop()
  const columns = [1, 2].map((at) => `Attribute ${at} name,Attribute ${at} value(s),Attribute ${at} visible`)
  const header = `ID,Type,Name,Description,Regular price,${columns.join()}\n`
  const report = await load(`${header}1,simple,Jug,Glass,9,Volume,"0\\,5 l, 1 l",1,Supplier,Acme,0\n`)
  expect(product('jug')).toMatchObject({
    description: 'Glass',
    attributes: [{ name: 'Volume', values: ['0,5 l', '1 l'] }],
  })
  expect(listWarnings(report)).toContain('neither options nor visible')
  expect(report.ignoredColumns).toBeUndefined()
  await load(`${header}1,simple,Jug,Glass,9,Volume,,1,,,\n`)
  expect(product('jug').attributes).toEqual([])
})

test('an attribute that was hidden in WooCommerce since the last import is removed', async () => {
  const { load, product } = await startImportingShop()
  const header = 'ID,Type,Name,Regular price,Attribute 1 name,Attribute 1 value(s),Attribute 1 visible\n'
  await load(`${header}1,simple,Jug,9,Supplier,Acme,1\n`)
  expect(product('jug').attributes).toEqual([{ name: 'Supplier', values: ['Acme'] }])
  await load(`${header}1,simple,Jug,9,Supplier,Acme,0\n`)
  expect(product('jug').attributes).toEqual([])
})

test('Souk’s export imports again unchanged, into the same shop and into an empty one', async () => {
  const [source, target] = await Promise.all([startImportingShop(), startImportingShop()])
  const odd = ['=1+1', '0,5 l; "big"', '["json"]', 'gid://x', "'007", 'faux-fur']
  const names = ['=Name', 'Size (EU)', 'Size: EU', '材料', '材质', 'Title', 'a;b', '%', 'x'.repeat(255)]
  const attributes = {
    a: names.map((name) => ({ name, values: odd })),
    b: names.toReversed().map((name, at) => ({ name, values: [odd[at % odd.length]!] })),
    c: [{ name: 'size (eu)', values: ['007'] }],
    d: [],
  }
  for (const [handle, own] of Object.entries(attributes)) {
    const json = { title: handle, attributes: own, variants: [{ price: { amount: 100, currency: 'USD' } }] }
    await fetchFrom(source.app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
  }
  const file = await source.exported()
  expect(file).not.toMatch(/,"?=/)
  expect(await source.load(file)).toMatchObject({ unchanged: 4, rejected: [] })
  expect((await target.load(file)).ignoredColumns).toBeUndefined()
  for (const [handle, own] of Object.entries(attributes))
    expect(target.product(handle).attributes).toEqual(own)
})
