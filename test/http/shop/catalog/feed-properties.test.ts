/** The colors, sizes, genders and age groups in the feed, and the products that Google will refuse. */

import { describe, expect, test } from 'vitest'
import { startImportingShop } from '#test/features/imports/importing-shop.ts'
import { startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { page, price, put } from './attribute-shop.ts'

/** Returns the properties of each item in the feed, such as `color Gray, size XL`. */
async function listItems(app: TestNode): Promise<string[]> {
  const items = (await page(app, '/feeds/google.xml')).split('<item>').slice(1)
  return items.map((item) =>
    Array.from(
      item.matchAll(/<g:(color|size|material|pattern|gender|age_group)>([^<]*)/g),
      ([, name, value]) => `${name} ${value}`,
    )
      .toSorted()
      .join(', '),
  )
}

function withVariants(name: string, ...values: string[]) {
  return { variants: values.map((value) => ({ options: { [name]: value }, price })) }
}

describe('a file from Shopify', () => {
  const start = 'Handle,Title,Price,Option1 Name,Option1 Value,Option1 Linked To'
  const key = (name: string): string => `product.metafields.shopify.${name}`

  test('gives each variant only its own color', async () => {
    const { app, load } = await startImportingShop()
    const file = [
      `${start},Color (${key('color-pattern')})`,
      'bag,Bag,9,Model,Black,,black; pink\nbag,,9,,Pink,,',
      'cap,Cap,9,Model,Anna,,black; pink\ncap,,9,,Bert,,',
      'dress,Dress,9,Size,S,,black; floral; pink\ndress,,9,,M,,',
      'ring,Ring,9,Model,Black,,green\nring,,9,,Green,,',
      `towel,Towel,9,Style,gray,${key('color-pattern')},gray; pink\ntowel,,9,,pink,,\n`,
    ].join('\n')
    await load(file)
    expect(await listItems(app)).toEqual([
      'color Black',
      'color Pink',
      '',
      '',
      'color Black/Pink, size S',
      'color Black/Pink, size M',
      '',
      'color Green',
      'color Gray',
      'color Pink',
    ])
    const ring = await page(app, '/products/ring')
    expect(ring.match(/"color":"\w+"/g)).toEqual(['"color":"Green"'])
    expect(await load(file)).toMatchObject({ unchanged: 5 })
  })

  test('gives the properties that the keys of its metafields name, in any language', async () => {
    const { app, load } = await startImportingShop()
    await load(
      `${start},Tela (${key('fabric')}),Para (${key('target-gender')}),Age group (${key('age-group')})
shirt,Shirt,9,Medida,xs,${key('size')},lino,female,adults\nshirt,,9,,2xl,,,,\n`,
    )
    const shared = 'age_group adult, gender female, material Lino'
    expect(await listItems(app)).toEqual([`${shared}, size XS`, `${shared}, size 2XL`])
  })

  test('gives the gender and the age group of its columns for Google, which shoppers don’t see', async () => {
    const { app, load } = await startImportingShop()
    const file = `${start},Google Shopping / Gender,Google Shopping / Age Group
cap,Cap,9,Gender,Men,,unisex,Adult (13+ years old)\ncap,,9,,Women,,,
dress,Dress,9,Size,S,,female,toddler\nmug,Mug,9,,,,,\n`
    await load(file)
    expect(await listItems(app)).toEqual([
      'age_group adult, gender male',
      'age_group adult, gender female',
      'age_group toddler, gender female, size S',
      '',
    ])
    expect(await page(app, '/products/dress')).not.toContain('toddler')
    expect(await load(file)).toMatchObject({ unchanged: 3 })
  })
})

test('a word in a name does not make it a property', async () => {
  const { app } = await startShop()
  await put(
    app,
    'bulb',
    { 'Material thickness': ['3 mm'], 'Package size': ['4'] },
    withVariants('Color temperature', '2700 K'),
  )
  await put(app, 'plate', { Décor: ['Peint à la main'], Motif: ['Baby'] })
  expect(await listItems(app)).toEqual(['', 'pattern Baby'])
})

test('a whole name goes before a kind of color or size, and a kind of color needs colors', async () => {
  const { app } = await startShop()
  await put(app, 'a', {}, { variants: [{ options: { 'Thread color': 'Red', Color: 'Blue' }, price }] })
  await put(app, 'b', {}, { variants: [{ options: { 'Pack size': '3', Size: 'XL' }, price }] })
  await put(app, 'c', { Color: ['Blue'] }, withVariants('Print color', 'Red'))
  await put(app, 'd', {}, withVariants('Light color', '2700 K'))
  expect(await listItems(app)).toEqual(['color Blue', 'size XL', 'color Blue', ''])
})

test('a word in parentheses changes the meaning of any name but a size', async () => {
  const { app } = await startShop()
  await put(app, 'a', { 'Color (temperature)': ['2700 K'], 'Material (thickness)': ['3 mm'] })
  await put(app, 'b', { 'Color (RAL)': ['Blue'] })
  await put(app, 'c', { 'Size (inches)': ['12'] })
  expect(await listItems(app)).toEqual(['', 'color Blue', 'size 12'])
})

test.for([
  ['Color', ['Blue', 'Light blue'], ['Blue', 'Light blue'], ['color Blue', 'color Light blue']],
  ['Color', ['Black', 'Pink'], ['No. 1', '2'], ['', '']],
  ['Color', ['Black', 'Pink'], ['1 m', '2 m'], ['color Black/Pink', 'color Black/Pink']],
  ['Color', ['Schwarz', 'Gestreift'], ['1 m', '2 m'], ['color Schwarz', 'color Schwarz']],
  ['Material', ['Oak', 'Walnut'], ['Anna', 'Bert'], ['', '']],
  ['Gender', ['Women', 'Men'], ['Women', 'Men'], ['gender female', 'gender male']],
  ['Gender', ['Women', 'Men'], ['Anna', 'Bert'], ['gender unisex', 'gender unisex']],
] as const)('with %s %j, the models %j get %j', async ([name, values, models, expected]) => {
  const { app } = await startShop()
  await put(app, 'a', { [name]: values }, withVariants('Model', ...models))
  expect(await listItems(app)).toEqual(expected)
})

test('the feed’s page says why Google will refuse a product, and the merchant can map a gender', async () => {
  const { app } = await startShop()
  const withPhoto = (size: string) => ({
    images: [{ src: `/pictures/${'a'.repeat(32)}/${size}.webp`, alt: '' }],
  })
  await put(app, 'bare', {})
  await put(
    app,
    'dress',
    { Geschlecht: ['Ladys'], Altersgruppe: ['Erwachsene'], Farbe: ['Rot'] },
    withPhoto('500x500'),
  )
  await put(app, 'small', {}, withPhoto('900x400'))
  const clerk = await AdminClient.at(app)
  const listReasons = async () =>
    (await clerk.get('/admin/feed')).text.match(/(It has|Its photo|If it is clothing)[^.]*/g)
  const photoReasons = ['It has no photo', 'Its photo is smaller than 500 × 500 pixels']
  expect(await listReasons()).toEqual(
    photoReasons.toSpliced(1, 0, 'If it is clothing, it needs a gender that Souk knows'),
  )
  expect((await clerk.get('/admin/feed/audience')).text).toMatch(/<h1>\s*Genders and age groups/)
  await clerk.post('/admin/feed/audience', { female: 'ladys', revision: '0' })
  expect(await listReasons()).toEqual(photoReasons)
  expect(await listItems(app)).toContain('age_group adult, color Rot, gender female')
})
