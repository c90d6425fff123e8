/** Attributes: their limits, filters, pages, feed and translations. */

import { describe, expect, test } from 'vitest'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import {
  choose,
  count,
  find,
  list,
  page,
  price,
  put,
  read,
  sellOut,
  send,
  startClothesShop,
  toList,
  withOption,
  write,
} from './attribute-shop.ts'

describe('a change', () => {
  test('keeps the attributes in a PATCH without the field, and removes them in a PUT without it', async () => {
    const { app } = await startClothesShop()
    await write(app, 'PATCH', 'products/sock', { title: 'Sock' })
    expect(read(app, 'sock')).toHaveLength(2)
    await write(app, 'PUT', 'products/sock', { title: 'Sock', variants: [{ price }] })
    expect(read(app, 'sock')).toEqual([])
    expect([...app.node.catalog.allProductJson()].at(-1)).not.toContain('attributes')
  })

  const many = Array.from({ length: 51 }, (_, at) => `N${at}`)
  test.for([
    ['no value', toList({ Care: [] }), '“Care” has 0 values'],
    ['a long value', toList({ Care: ['x'.repeat(2_001)] }), '“Care” must be one line of 1 to 2000'],
    ['a line break', toList({ Care: ['a\nb'] }), '“Care” must be one line'],
    ['no name', toList({ ' ': ['a'] }), 'needs a name'],
    ['a name twice', toList({ Care: ['a'], CARE: ['b'] }), '“CARE” occurs twice'],
  ] as const)('with %s is refused, and the error names the product', async ([, attributes, reason]) => {
    const { app } = await startShop()
    const { status, json } = await send(app, 'PUT', 'products/mug', {
      title: 'Mug',
      variants: [{ price }],
      attributes,
    })
    expect(status).toBe(400)
    expect(json['detail']).toContain('product mug: ')
    expect(json['detail']).toContain(reason)
    expect((await send(app, 'PUT', 'vendors/Acme', { attributes })).text).toContain(reason)
  })

  test.for([
    ['21 values', toList({ Care: many.slice(0, 21) }), /attributes\.0\.values: .*20/],
    ['51 attributes', many.map((name) => ({ name, values: ['a'] })), /attributes: .*50/],
  ] as const)('with %s is refused, and the error names the limit', async ([, attributes, reason]) => {
    const { app } = await startShop()
    const product = { title: 'Mug', variants: [{ price }], attributes }
    expect((await send(app, 'PUT', 'products/mug', product)).json['detail']).toMatch(reason)
    expect((await send(app, 'PUT', 'vendors/Acme', { attributes })).json['detail']).toMatch(reason)
  })

  test('is listed in the history for each attribute, and for a new order', async () => {
    const { app } = await startClothesShop()
    await put(app, 'sock', { Origin: ['Peru'], Material: ['Wool'] }, { vendor: 'ACME' })
    const { json } = await fetchFrom(app, '/api/admin/products/sock/history', { headers: asAdmin })
    expect(json['items']![0]!['fields']).toEqual([
      { field: 'attributes[Origin]', before: '["Portugal"]', after: '["Peru"]' },
      { field: 'attributes', before: '["Material","Origin"]', after: '["Origin","Material"]' },
    ])
    const { text } = await (await AdminClient.at(app)).get('/admin/products/sock')
    expect(text).toContain('<strong>Origin</strong>: Portugal → Peru')
  })

  test('in bulk sets or removes one attribute, and keeps the others', async () => {
    const { app } = await startClothesShop()
    const clerk = await AdminClient.at(app)
    const apply = (attribute: string, values: string) =>
      clerk.post('/admin/bulk', {
        action: 'attribute',
        attribute,
        values,
        vendor: 'Acme',
        version: String(app.node.catalog.version()),
      })
    await apply('Care', 'Wash cold, gently\r\nDry flat')
    await apply('origin', '')
    expect(read(app, 'sock')).toEqual(toList({ Material: ['Wool'], Care: ['Wash cold, gently', 'Dry flat'] }))
    expect(read(app, 'shirt')).toEqual(toList({ Material: ['Cotton'], Origin: ['Portugal'] }))
  })
})

describe('the product form', () => {
  test('adds, moves and removes attributes', async () => {
    const { app } = await startClothesShop()
    const clerk = await AdminClient.at(app)
    const form = readFormFields((await clerk.get('/admin/products/sock')).text, 'product-edit')
    const added = {
      'attribute.2.name': 'Volume',
      'attribute.2.values': '0,5 l\r\n1 l',
      'attribute.2.position': '1',
    }
    await clerk.post('/admin/products/sock', {
      ...form,
      ...added,
      'attribute.0.added': 'Silk',
      'attribute.1.values': '',
    })
    expect(read(app, 'sock')).toEqual(toList({ Volume: ['0,5 l', '1 l'], Material: ['Wool', 'Silk'] }))
  })

  test('shows an error together with what was typed', async () => {
    const { app } = await startClothesShop()
    const clerk = await AdminClient.at(app)
    const form = readFormFields((await clerk.get('/admin/products/sock')).text, 'product-edit')
    const { status, text } = await clerk.post('/admin/products/sock', {
      ...form,
      'attribute.2.name': 'origin',
      'attribute.2.values': 'Peru',
    })
    expect(status).toBe(400)
    expect(text).toContain('The attribute “origin” occurs twice.')
    expect(readFormFields(text, 'product-edit')['attribute.2.values']).toBe('Peru')
  })

  test('suggests the names and values in use, also those of drafts', async () => {
    const { app } = await startClothesShop()
    await put(app, 'kite', { Warning: ['x'.repeat(100)], Material: ['Paper'] }, { status: 'draft' })
    const { text } = await (await AdminClient.at(app)).get('/admin/new')
    for (const suggested of ['Material', 'Warning', 'Cashmere', 'Paper'])
      expect(text).toContain(`<option value="${suggested}">`)
  })

  test('saves a product that has the most attributes and the most variants', async () => {
    const { app } = await startShop()
    const values = Array.from({ length: 20 }, (_, at) => `Value ${at}`)
    const attributes = Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`N${at}`, values]))
    await put(
      app,
      'tee',
      attributes,
      withOption('Size', ...Array.from({ length: 2_048 }, (_, at) => `s${at}`)),
    )
    const clerk = await AdminClient.at(app)
    const form = readFormFields((await clerk.get('/admin/products/tee')).text, 'product-edit')
    expect(Object.keys(form).length).toBeLessThan(1_200)
    const { status } = await clerk.post('/admin/products/tee', { ...form, 'attribute.49.values': 'New' })
    expect(status).toBe(303)
    expect(read(app, 'tee')).toEqual(toList({ ...attributes, N49: ['New'] }))
  })

  test('copies the attributes to a duplicate', async () => {
    const { app } = await startClothesShop()
    const clerk = await AdminClient.at(app)
    const form = readFormFields((await clerk.get('/admin/new?from=scarf')).text, 'product-edit')
    await clerk.post('/admin/new', { ...form, handle: 'copy' })
    expect(read(app, 'copy')).toEqual(read(app, 'scarf'))
  })
})

describe('a filter', () => {
  test('takes any value of one name, and requires every name', async () => {
    const { app } = await startClothesShop()
    expect(await find(app, 'option=material:WOOL')).toEqual(['scarf', 'sock'])
    expect(await find(app, 'option=Material:Wool&option=Material:Cotton')).toEqual(['scarf', 'shirt', 'sock'])
    expect(await find(app, 'option=Material:Wool&option=Origin:Portugal')).toEqual(['sock'])
  })

  test('counts the values of its own name as if none were selected', async () => {
    const { app } = await startClothesShop()
    await choose(app, { filters: ['Material', 'Origin'] })
    expect(await count(app, 'option=Material:Wool')).toEqual({
      Material: { Wool: 2, Cashmere: 1, Cotton: 1 },
      Origin: { Italy: 1, Portugal: 1 },
    })
  })

  test('is offered for the most used options, until the merchant chooses the filters and their order', async () => {
    const { app } = await startClothesShop()
    const listMenus = async () =>
      new Set((await page(app, '/products')).match(/(?<=name="option" value=")\w+/g))
    expect([...(await listMenus())]).toEqual(['Size'])
    const clerk = await AdminClient.at(app)
    expect((await clerk.get('/admin/attributes')).text).toContain('In use: Size, Material, Origin')
    await clerk.post('/admin/attributes', { filters: 'origin\r\nMaterial', revision: '0' })
    expect([...(await listMenus())]).toEqual(['Origin', 'Material'])
  })

  test('is offered for more than six chosen names', async () => {
    const { app } = await startClothesShop()
    const filters = 'A B C D E F G H'.split(' ')
    await put(app, 'kite', Object.fromEntries(filters.map((name) => [name, ['yes']])))
    await choose(app, { filters })
    expect((await page(app, '/products')).match(/(?<=name="option" value=")\w+/g)).toEqual(filters)
  })

  test('ignores an attribute that has the name of one of the product’s options', async () => {
    const { app } = await startShop()
    await put(app, 'shirt', { Color: ['Red', 'Blue', 'Green'] }, withOption('Color', 'Red', 'Blue'))
    await sellOut(app, 'Red')
    expect(await find(app, 'option=Color:Red')).toEqual(['shirt'])
    expect(await find(app, 'option=Color:Green')).toEqual([])
    expect(await find(app, 'option=Color:Red&available=true')).toEqual([])
  })

  test('leaves out a value of more than 60 characters', async () => {
    const { app } = await startShop()
    const [short, long] = ['a'.repeat(60), 'b'.repeat(61)]
    await put(app, 'kite', { Care: [short, long] })
    await choose(app, { filters: ['Care'] })
    expect(await count(app, '')).toEqual({ Care: { [short]: 1 } })
    expect(await find(app, `option=Care:${long}`)).toEqual([])
    expect(await page(app, '/products/kite')).toContain(long)
  })

  test('by an attribute preselects no variant', async () => {
    const { app } = await startClothesShop()
    expect((await fetchFrom(app, '/api/products?option=Material:Cotton')).json['matchingVariants']).toEqual(
      {},
    )
  })

  test('has a count that equals the length of the list that it opens, in any combination', async () => {
    const { app } = await startClothesShop()
    await put(app, 'hat', { size: ['M', 'm', 'L'], Material: ['wool', 'Wool'] })
    await put(
      app,
      'vest',
      { Size: ['XL'], Origin: ['Italy'], Material: ['Cotton'] },
      withOption('Size', 'L', 'XS'),
    )
    await put(app, 'coat', { Size: ['S'], Origin: ['Italy'] }, withOption('Material', 'Wool', 'Silk'))
    for (const variant of ['M', 'Silk']) await sellOut(app, variant)
    await choose(app, { filters: ['Size', 'Material', 'Origin'] })
    const selections = [
      [],
      ['Size:M'],
      ['Material:Wool'],
      ['Size:L', 'Origin:Italy'],
      ['Size:S', 'Material:Silk', 'Material:Cotton'],
    ]
    const toQuery = (options: string[], more: string) =>
      [...options.map((one) => `option=${one}`), more].join('&')
    for (const selected of selections)
      for (const more of ['', 'available=true', 'available=false', 'q=italy', 'maxPrice=1000']) {
        const facets = await count(app, toQuery(selected, more))
        expect(facets).not.toEqual({})
        for (const [name, values] of Object.entries(facets))
          for (const [value, total] of Object.entries(values)) {
            const others = selected.filter((one) => !one.toLowerCase().startsWith(name.toLowerCase()))
            const query = toQuery([...others, `${name}:${value}`], more)
            expect((await list(app, query)).total, query).toBe(total)
          }
      }
  })

  test('gives the same lists on a node that is not a voter', async () => {
    const { app, apps, cluster } = await startClothesShop(4)
    await choose(app, { filters: ['Origin', 'Material'] })
    await write(app, 'PUT', 'vendors/Acme', { attributes: toList({ Manufacturer: ['Acme Ltd'] }) })
    const other = apps.find(({ host }) => !cluster.voters().includes(host.name))!
    for (const query of ['option=Material:Wool', 'q=cashmere', ''])
      await expect.poll(() => list(other, query)).toEqual(await list(app, query))
    expect(await find(other, 'option=Material:Wool')).toEqual(['scarf', 'sock'])
  })
})

test('the search finds the values of attributes', async () => {
  const { app } = await startClothesShop()
  expect(await find(app, 'q=cashmere')).toEqual(['scarf'])
  expect(await find(app, 'q=origin+portugal+wool')).toEqual(['sock'])
})

describe('search engines', () => {
  test('get escaped attributes in the page, its structured data and the feed', async () => {
    const { app } = await startShop()
    await put(app, 'kite', { 'A & <b>': ['</script>'], Material: ['Silk', 'Paper'] })
    const text = await page(app, '/products/kite')
    expect(text).toContain('A &amp; &lt;b&gt;</th> <td><div>&lt;/script&gt;</div>')
    const data = /<script type="application\/ld\+json">(.*?)<\/script>/.exec(text)![1]!
    expect(JSON.stringify(JSON.parse(data))).toContain(
      '"material":"Silk/Paper","additionalProperty":[{"@type":"PropertyValue","name":"A & <b>","value":"</script>"}',
    )
    expect(await page(app, '/feeds/google.xml')).toContain(
      '<g:material>Silk/Paper</g:material><g:product_detail><g:attribute_name>A &amp; &lt;b&gt;</g:attribute_name>' +
        '<g:attribute_value>&lt;/script&gt;</g:attribute_value></g:product_detail>',
    )
  })

  test('get the size and the color from the usual names, until the merchant chooses others', async () => {
    const { app } = await startShop()
    await put(app, 'a', {}, withOption('Tamaño', 'S'))
    await put(app, 'b', { Nyans: ['Röd'] }, withOption('Rozmiar', 'M'))
    await put(app, 'c', { Size: ['30 cm'] }, withOption('Numer', '42'))
    const listProperties = async () =>
      (await page(app, '/feeds/google.xml')).match(/(?<=<g:)(size|color)>[^<]+/g)
    expect(await listProperties()).toEqual(['size>S', 'size>M', 'size>30 cm'])
    await choose(app, { size: ['numer', 'Rozmiar'], color: ['Nyans'] })
    expect(await listProperties()).toEqual(['color>Röd', 'size>M', 'size>42'])
  })

  test('get no size or pattern from an attribute that has several values', async () => {
    const { app } = await startShop()
    await put(app, 'ring', { 'Ring size': ['5', '6', '7', '8'], Pattern: ['Dots', 'Waves'] })
    const feed = await page(app, '/feeds/google.xml')
    expect(feed).not.toMatch(/<g:(size|pattern)>/)
    expect(feed).toContain('<g:attribute_value>5, 6, 7, 8<')
  })

  test('get the right color if several names mention a color or a material', async () => {
    const { app } = await startShop()
    await put(app, 'a', {}, { variants: [{ options: { Fabric: 'Linen', 'Fabric color': 'Red' }, price }] })
    await put(app, 'b', { 'Band color': ['Black'], Color: ['Gold'] })
    expect((await page(app, '/feeds/google.xml')).match(/(?<=<g:)(material|color)>[^<]+/g)).toEqual([
      'material>Linen',
      'color>Red',
      'color>Gold',
    ])
  })
})

describe('in another language', () => {
  async function startFrenchShop() {
    const { app } = await startClothesShop()
    await setLanguages(app, { fr: true })
    await choose(app, { filters: ['Material'] })
    await translate(app, 'fr', { Material: 'Matière' }, 'option')
    await translate(app, 'fr', { Wool: 'Laine' }, 'option:material')
    return app
  }

  test('the page, the filters, the search and the API are translated, and URLs keep the originals', async () => {
    const app = await startFrenchShop()
    expect(await page(app, '/fr/products/sock')).toContain('Matière</th> <td><div>Laine</div>')
    expect(await page(app, '/fr/products')).toMatch(/value="Material:Wool" \/><span>Laine<\/span> <small>2</)
    await expect.poll(() => find(app, 'q=laine&language=fr&sort=title')).toEqual(['scarf', 'sock'])
    expect((await fetchFrom(app, '/api/products/sock?language=fr')).json).toMatchObject({
      attributes: [{ name: 'Material', values: ['Wool'] }, {}],
      labels: { Material: 'Matière' },
      optionLabels: { Material: { Wool: 'Laine' } },
    })
  })

  test('a product counts once if two of its values have the same translation', async () => {
    const app = await startFrenchShop()
    await translate(app, 'fr', { Cashmere: 'Laine' }, 'option:material')
    expect((await page(app, '/fr/products')).match(/Laine<\/span> <small>\d+/g)).toEqual([
      'Laine</span> <small>2',
    ])
  })

  test('a vendor’s long warning is listed as untranslated, and shoppers get its translation', async () => {
    const app = await startFrenchShop()
    const source = 'Keep away from fire. '.repeat(90).trim()
    await write(app, 'PUT', 'vendors/Acme', { attributes: toList({ Warnings: [source] }) })
    await put(app, 'kite', { Care: [source] })
    const { json } = await fetchFrom(app, '/api/admin/languages/fr/texts?kind=filters&state=missing', {
      headers: asAdmin,
    })
    const items = ['option:warnings', 'option:care'].map((context) => ({ source, context }))
    expect(json['items']).toEqual(
      expect.arrayContaining(items.map((item) => expect.objectContaining(item) as object)),
    )
    await write(app, 'PATCH', 'languages/fr/texts', {
      items: items.map((item) => ({ ...item, translation: 'Tenir loin du feu.' })),
    })
    for (const handle of ['sock', 'kite'])
      expect(await page(app, `/fr/products/${handle}`)).toContain('<div>Tenir loin du feu.</div>')
  })
})

describe('similar products', () => {
  const listRelated = async (app: TestNode, handle: string) =>
    (await fetchFrom(app, `/api/products/${handle}/related`)).json['items']!.map((item) => item['handle'])

  test('are ranked by what they share, without those that are sold out or drafts', async () => {
    const { app } = await startShop()
    const hiking = { category: 'Shoes', tags: ['hiking'] }
    await put(app, 'a', { Material: ['Leather'] }, { ...hiking, title: 'Alpine Boots' })
    for (const handle of ['b', 'c', 'd'])
      await put(app, handle, {}, { category: 'Shoes', title: 'Flip-flops' })
    await put(
      app,
      'sold-out',
      { Material: ['Leather'] },
      { ...hiking, title: 'Alpine Boots', ...withOption('Size', 'M') },
    )
    await put(app, 'draft', { Material: ['Leather'] }, { ...hiking, status: 'draft' })
    await put(app, 'x', {}, { category: 'Shoes', title: 'Winter Boots' })
    await put(app, 'y', { Material: ['Leather'] }, hiking)
    await put(app, 'z', { Material: ['Leather'] }, { ...hiking, title: 'Trail Boots' })
    await put(app, 'lamp', {}, { category: 'Lamps' })
    await sellOut(app, 'M')
    expect(await listRelated(app, 'a')).toEqual(['z', 'y', 'x', 'b'])
    expect(await listRelated(app, 'lamp')).toEqual([])
    expect((await fetchFrom(app, '/api/products/draft/related')).status).toBe(404)
  })

  test('share a word of the title that also occurs inside an earlier word', async () => {
    const { app } = await startShop()
    for (const [handle, title] of Object.entries({
      a: 'Red Mug',
      b: 'Hammered Tray',
      c: 'Hammered Red Bowl',
    }))
      await put(app, handle, {}, { title })
    expect(await listRelated(app, 'a')).toEqual(['c', 'b'])
  })
})
