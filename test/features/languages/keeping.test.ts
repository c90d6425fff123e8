/** Staff are told of the translations that an edit has outdated, and keep those that are still right. */

import { describe, expect, test, vi } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { editLamp, putLanguages, readTexts, startWithFrench, writeTexts } from './translator.ts'

const keepPath = '/admin/languages/keep'
const listPath = '/admin/languages/fr/texts'
const notice = 'was translated before this change'
const warning = 'French: shoppers read the original of texts that have changed'
const lamp = { source: 'Brass Lamp', translation: 'Lampe en laiton' }
const shirt = { source: 'Linen Shirt', translation: 'Chemise en lin' }

async function start() {
  const { app } = await startWithFrench()
  await putLanguages(app, ['fr', true])
  await writeTexts(app, [lamp, shirt])
  const client = await AdminClient.at(app)
  /** Saves a form with some fields replaced, and returns the page to which it leads. */
  const save = async (path: string, formClass: string, edit: (value: string) => string, more = {}) => {
    const form = readFormFields((await client.get(path)).text, formClass)
    const fields = Object.entries(form).map(([name, value]) => [name, edit(value)] as const)
    const { headers } = await client.post(path, { ...Object.fromEntries(fields), ...more })
    const href = headers.get('location')!
    return { href, text: (await client.get(href)).text }
  }
  const saveLamp = (fields: object) => save('/admin/products/lamp', 'product-edit', String, fields)
  return { app, client, save, saveLamp }
}

const readNotice = (page: string) => readFormFields(page, 'keep[^"]*')

async function readLamp(app: TestNode) {
  return (await fetchFrom(app, '/api/products/lamp?language=fr')).json
}

test('the form and the dashboard warn of an edit until one click keeps the old translation', async () => {
  const { app, client, saveLamp } = await start()
  const { href, text } = await saveLamp({ title: 'Lamp of brass' })
  expect((await client.get('/admin')).text).toContain(warning)
  expect(text).toContain(`the original instead of “${lamp.translation}”, which translated “${lamp.source}”`)
  const { headers } = await client.post(keepPath, readNotice(text))
  expect(headers.get('location')).toBe(`${href}&kept=1`)
  expect((await client.get(`${href}&kept=1`)).text).toContain('1 translation was kept.')
  expect(await readLamp(app)).toMatchObject({ title: lamp.translation })
  expect((await client.get(href)).text).not.toContain(notice)
  expect((await client.get('/admin')).text).not.toContain(warning)
})

test('the notice keeps only the checked texts', async () => {
  const { app, client, saveLamp } = await start()
  await editLamp(app, { seoTitle: 'Now on sale' })
  await writeTexts(app, [{ source: 'Now on sale', translation: 'En solde' }])
  const form = readNotice((await saveLamp({ title: 'Brass lamp', seoTitle: 'Not on sale' })).text)
  const [title, other] = Object.keys(form).filter((name) => name.startsWith('keep.'))
  expect(other).toBeDefined()
  await client.post(keepPath, { [title!]: 'on' })
  expect(await readLamp(app)).toMatchObject({ title: lamp.translation, seoTitle: 'Not on sale' })
})

test('the notice keeps nothing if its text has been edited again', async () => {
  const { app, client, saveLamp } = await start()
  const { text } = await saveLamp({ title: 'Brass lamp' })
  await editLamp(app, { title: 'Steel lamp' })
  expect((await client.post(keepPath, readNotice(text))).status).toBe(409)
  expect(await readLamp(app)).toMatchObject({ title: 'Steel lamp' })
})

test('the notice does not come again after another save', async () => {
  const { save, saveLamp } = await start()
  expect((await saveLamp({ title: 'Brass lamp' })).text).toContain(notice)
  expect((await saveLamp({ vendor: 'Other' })).text).not.toContain(notice)
  const { text } = await save('/admin/products/shirt', 'product-edit', String, { title: 'Shirt' })
  expect(text).toContain(`“Shirt” ${notice}`)
  expect(text).not.toContain('“Brass lamp”')
})

const old = 'Not suitable for children under three years'
const attributes = [{ name: 'Warnings', values: [old] }]

test.each<[string, string, string, (app: TestNode) => Promise<unknown>]>([
  ['a product', '/admin/products/lamp', 'product-edit', (app) => editLamp(app, { attributes })],
  [
    'a vendor',
    '/admin/vendors/Acme/edit',
    'settings-form',
    (app) =>
      fetchFrom(app, '/api/admin/vendors/Acme', { method: 'PUT', headers: asAdmin, json: { attributes } }),
  ],
])('a reworded attribute of %s gets the notice and the warning', async (_, path, formClass, create) => {
  const { app, client, save } = await start()
  await create(app)
  await writeTexts(app, [{ source: old, translation: 'Pas avant trois ans' }])
  const { text } = await save(path, formClass, (value) => value.replace(old, `${old} old`))
  expect(text).toContain(`“${old} old” ${notice}`)
  expect((await client.get('/admin')).text).toContain(warning)
  await client.post(keepPath, readNotice(text))
  expect(await readTexts(app, 'q=years old')).toMatchObject([{ translation: 'Pas avant trois ans' }])
})

async function importTitles(app: TestNode): Promise<void> {
  const body = 'Handle,Title\nlamp,Brass lamp\nshirt,Linen shirt\n'
  await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })
}

test('the result of an import keeps all its translations at once', async () => {
  const { app, client } = await start()
  await importTitles(app)
  const { json } = await fetchFrom(app, '/api/admin/imports', { headers: asAdmin })
  const href = `/admin/imports/${(json['items'] as unknown as { id: string }[])[0]!.id}`
  await client.post(keepPath, readNotice((await client.get(href)).text))
  expect(await readTexts(app, 'kind=products&state=translated')).toMatchObject([
    { source: 'Brass lamp', translation: lamp.translation },
    { source: 'Linen shirt', translation: shirt.translation },
  ])
})

test('the result of an import lists no edit from just before or after it', async () => {
  const { app, client } = await start()
  await editLamp(app, { title: 'Brass lamp' })
  await fetchFrom(app, '/api/admin/import', {
    headers: asAdmin,
    type: 'text/csv',
    body: 'Handle,Title\nshirt,Linen shirt\n',
  })
  await editLamp(app, { title: 'Copper lamp' })
  const { json } = await fetchFrom(app, '/api/admin/imports', { headers: asAdmin })
  const { text } = await client.get(`/admin/imports/${(json['items'] as unknown as { id: string }[])[0]!.id}`)
  expect(text).toContain(shirt.translation)
  expect(text).not.toContain(lamp.translation)
})

test('an import and a form list no edit that somebody else makes while they run', async () => {
  const { app, client, save } = await start()
  const { catalog } = app.node
  const other = await AdminClient.at(app, 'Other')
  const editMeanwhile = (title: string) =>
    vi.spyOn(catalog, 'change').mockImplementationOnce(async (...parameters) => {
      const form = readFormFields((await other.get('/admin/products/lamp')).text, 'product-edit')
      await other.post('/admin/products/lamp', { ...form, title })
      return await catalog.change(...parameters)
    })
  editMeanwhile('Copper lamp')
  const body = 'Handle,Title\nshirt,Linen shirt\n'
  await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })
  expect(await readLamp(app)).toMatchObject({ title: 'Copper lamp' })
  const { json } = await fetchFrom(app, '/api/admin/imports', { headers: asAdmin })
  const imported = await client.get(`/admin/imports/${(json['items'] as unknown as { id: string }[])[0]!.id}`)

  editMeanwhile('Steel lamp')
  const saved = await save('/admin/products/shirt', 'product-edit', String, { title: 'Shirt' })
  expect(await readLamp(app)).toMatchObject({ title: 'Steel lamp' })
  for (const { text } of [imported, saved]) {
    expect(text).toContain(shirt.translation)
    expect(text).not.toContain(lamp.translation)
  }
})

test('the list keeps all outdated translations, unless a text was edited after it was shown', async () => {
  const { app, client } = await start()
  const open = async () => {
    const { text } = await client.get(`${listPath}?state=outdated`)
    const edits = /name="edits" value="(\d+)"/.exec(text)![1]!
    return () => client.post(`${listPath}/keep?state=outdated`, { edits })
  }
  await editLamp(app, { title: 'Brass lamp' })
  const keepUnseen = await open()
  await importTitles(app)
  expect((await keepUnseen()).status).toBe(409)
  expect(await readTexts(app, 'state=outdated')).toHaveLength(2)
  const keep = await open()
  await keep()
  expect(await readTexts(app, 'state=outdated')).toEqual([])
  expect(await readLamp(app)).toMatchObject({ title: lamp.translation })
})

describe('a text that other products have', () => {
  async function load(app: TestNode, body: string): Promise<string> {
    await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })
    const { json } = await fetchFrom(app, '/api/admin/imports', { headers: asAdmin })
    return `/admin/imports/${(json['items'] as unknown as { id: string }[])[0]!.id}`
  }

  async function startWithNames(column: string, shirtName: string) {
    const shop = await start()
    await load(shop.app, `Handle,${column}\nlamp,Sweaters\nshirt,${shirtName}\n`)
    await writeTexts(shop.app, [{ source: 'Sweaters', translation: 'Pulls' }])
    return shop
  }

  test.each([
    ['Type', 'category'],
    ['Tags', 'tags'],
  ])('is not outdated after a product has moved to it (%s)', async (column, field) => {
    const { app, client, saveLamp } = await startWithNames(column, 'Kitchen')
    expect((await saveLamp({ [field]: 'Kitchen' })).text).not.toContain(notice)
    expect(await readTexts(app, 'q=Kitchen')).toMatchObject([{ state: 'missing', translation: '' }])
    expect((await client.get('/admin')).text).not.toContain(warning)
  })

  const material = 'Material (product.metafields.souk.material)'
  test.each([
    ['Type', 'category', 'Sweaters', 'missing'],
    ['Tags', 'tags', 'Sweaters', 'missing'],
    [material, 'attribute.0.values', 'Sweaters', 'missing'],
    [material, 'attribute.0.values', 'Kitchen', 'missing'],
    ['Type', 'category', 'Shirts', 'outdated'],
    [material, 'attribute.0.values', 'Shirts', 'outdated'],
  ])('%s: a new %s beside a product with %s is %s', async (column, field, other, state) => {
    const { app, saveLamp } = await startWithNames(column, other)
    await saveLamp({ [field]: 'Kitchen' })
    expect(await readTexts(app, 'q=Kitchen')).toMatchObject([{ state }])
  })

  test('is not outdated after an option’s value has changed to it', async () => {
    const { app } = await start()
    const head = 'Handle,Title,Option1 Name,Option1 Value,Price\n'
    await load(app, `${head}cap,Cap,Color,Crimson,5\nhat,Hat,Color,Azure,5\n`)
    await writeTexts(app, [{ source: 'Crimson', translation: 'Cramoisi' }])
    const variants = [{ options: { Color: 'Azure' }, price: { amount: 500, currency: 'USD' } }]
    const { status } = await fetchFrom(app, '/api/admin/products/cap', {
      method: 'PUT',
      headers: { ...asAdmin, 'if-match': '*' },
      json: { title: 'Cap', variants },
    })
    expect(status).toBe(200)
    expect(await readTexts(app, 'q=Azure')).toMatchObject([{ state: 'missing' }])
  })

  test('is not kept with the list, if it is a title', async () => {
    const { app, client, saveLamp } = await start()
    await load(app, 'Handle,Title\nshirt,Gift\n')
    await saveLamp({ title: 'Gift' })
    const { text } = await client.get(`${listPath}?state=outdated`)
    await client.post(`${listPath}/keep?state=outdated`, {
      edits: /name="edits" value="(\d+)"/.exec(text)![1]!,
    })
    expect([
      await readLamp(app),
      (await fetchFrom(app, '/api/products/shirt?language=fr')).json,
    ]).toMatchObject([{ title: 'Gift' }, { title: 'Gift' }])
  })

  test.each(['Type', 'Tags', 'Material (product.metafields.souk.material)'])(
    'is offered after an import only if that has reworded it in all products (%s)',
    async (column) => {
      const moved = await startWithNames(column, 'Kitchen')
      const href = await load(moved.app, `Handle,${column}\nlamp,Kitchen\n`)
      expect((await moved.client.get(href)).text).not.toContain(notice)

      const { app, client } = await startWithNames(column, 'Sweaters')
      const renamed = await load(app, `Handle,${column}\nlamp,Jumpers\nshirt,Jumpers\n`)
      await client.post(keepPath, readNotice((await client.get(renamed)).text))
      expect(await readTexts(app, 'q=Jumpers')).toMatchObject([{ translation: 'Pulls' }])
    },
  )

  test('is kept only for the edited product, if it is a title', async () => {
    const { app, client, saveLamp } = await start()
    await load(app, 'Handle,Title\nshirt,Gift\n')
    await client.post(keepPath, readNotice((await saveLamp({ title: 'Gift' })).text))
    expect(await readLamp(app)).toMatchObject({ title: lamp.translation })
    expect((await fetchFrom(app, '/api/products/shirt?language=fr')).json).toMatchObject({ title: 'Gift' })
  })
})

test('the notice quotes the part of a long text that has changed', async () => {
  const { app, saveLamp } = await start()
  const source = `${'A lamp of solid brass. '.repeat(9)}Ships in June.`
  await editLamp(app, { seoDescription: source })
  await writeTexts(app, [{ source, translation: 'Une lampe' }])
  const { text } = await saveLamp({ seoDescription: source.replace('June', 'July') })
  expect(text).toMatch(/“…[^”]*Ships in July\.” was translated[^]*translated “…[^”]*Ships in June\.”/)
})
