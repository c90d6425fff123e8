/** Translating on a product's page changes only that product, unless staff choose all products. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { buy, listDocuments, pay, startShop } from './order-shop.ts'
import { preview, putLanguages, readTexts, startWithFrench, writeTexts } from './translator.ts'

const path = '/admin/languages/fr/texts'

async function putProduct(app: TestNode, handle: string, fields: object = {}): Promise<void> {
  const variants = [{ price: { amount: 100, currency: 'USD' } }]
  const json = { title: 'Bank', status: 'active', variants, ...fields }
  await fetchFrom(app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
}

async function start(fields: object = {}) {
  const { app } = await startWithFrench()
  await putLanguages(app, ['fr', true])
  for (const handle of ['bench', 'box']) await putProduct(app, handle, fields)
  const client = await AdminClient.at(app)
  /** Translates the text `q` in the list of a product, and checks the `boxes` of that text. */
  const translate = async (handle: string, text: string, boxes: string[] = [], q = 'Bank') => {
    const href = `${path}?product=${handle}&q=${q}`
    const form = readFormFields((await client.get(href)).text, 'translations')
    const name = Object.keys(form).find((one) => one.startsWith('text.'))!
    const checked = boxes.map((box) => [name.replace('text', box), 'on'] as const)
    return await client.post(href, { ...form, [name]: text, ...Object.fromEntries(checked) })
  }
  const readTitle = async (handle: string) =>
    /<h1[^>]*>([^<]*)/.exec((await fetchFrom(app, `/fr/products/${handle}`)).text)![1]
  const readTitles = async () => ({ bench: await readTitle('bench'), box: await readTitle('box') })
  const saveProduct = async (from: string, to: string, fields: object) => {
    const form = readFormFields((await client.get(from)).text, 'product-edit')
    return await client.post(to, { ...form, ...fields })
  }
  return { app, client, translate, readTitle, readTitles, saveProduct }
}

test('two products with the same title each get their own translation', async () => {
  const { app, client, translate, readTitles } = await start()
  await translate('bench', 'Banc')
  expect(await readTitles()).toEqual({ bench: 'Banc', box: 'Bank' })
  expect((await client.get('/admin/products/box')).text).toContain('1 of 1 untranslated')
  expect(await readTexts(app, 'kind=products&q=bank')).toMatchObject([
    { context: 'product:bench', state: 'translated' },
    { context: 'product', place: 'products/box/title', state: 'missing' },
  ])
  await translate('box', 'Tirelire')
  expect(await readTitles()).toEqual({ bench: 'Banc', box: 'Tirelire' })
  expect(await readTexts(app, 'kind=products&q=bank&state=open')).toEqual([])
  expect(await readTexts(app, 'state=unused')).toEqual([])
})

test.each([
  '/fr/products',
  '/fr/products?q=banc',
  '/api/products?language=fr',
  '/api/suggestions?language=fr&q=banc',
])('%s has a product’s own translation', async (href) => {
  const { app, translate } = await start()
  await translate('bench', 'Banc')
  await expect.poll(async () => (await fetchFrom(app, href)).text).toMatch(/(>|"title":")Banc["<]/)
})

test('an invoice has a product’s own translation', async () => {
  const { app } = await startShop()
  await writeTexts(app, [{ source: 'Linen Shirt', context: 'product:shirt', translation: 'Liquette' }])
  await pay(app, (await buy(app)).id)
  expect(await listDocuments(app)).toMatchObject([{ lines: [{ title: 'Liquette – Petite' }] }])
})

test('a shared translation stays for the other products when one product changes or deletes it', async () => {
  const { app, translate, readTitles } = await start()
  await writeTexts(app, [{ source: 'Bank', translation: 'Banc' }])
  await translate('box', 'Tirelire')
  expect(await readTitles()).toEqual({ bench: 'Banc', box: 'Tirelire' })
  await translate('box', '')
  expect(await readTitles()).toEqual({ bench: 'Banc', box: 'Bank' })
})

test('choosing all products also replaces their own translations, and they then share it', async () => {
  const { app, translate, readTitles } = await start()
  await translate('box', 'Tirelire')
  await translate('bench', 'Banc', ['all'])
  expect(await readTitles()).toEqual({ bench: 'Banc', box: 'Banc' })
  await writeTexts(app, [{ source: 'Bank', translation: 'Banque' }])
  expect(await readTitles()).toEqual({ bench: 'Banque', box: 'Banque' })
})

test('a name that other products have gets its first translation at once, but is changed only if staff choose all products', async () => {
  const { app, client, translate } = await start({ tags: ['Oak'] })
  await client.post(`${path}/same?product=bench`, {})
  expect(await readTexts(app, 'q=oak')).toMatchObject([{ state: 'missing' }])
  expect((await client.get(`${path}?product=bench`)).text).toContain('Applies to all products')
  expect((await translate('bench', 'Rouvre', [], 'Oak')).status).toBe(303)
  expect((await translate('bench', 'Chêne', [], 'Oak')).status).toBe(400)
  expect(await readTexts(app, 'q=oak')).toMatchObject([{ translation: 'Rouvre' }])
  await translate('bench', 'Chêne', ['all'], 'Oak')
  expect(await readTexts(app, 'q=oak')).toMatchObject([{ translation: 'Chêne' }])
})

test('a product’s texts are on one page, under the names of their fields', async () => {
  const tags = Array.from({ length: 30 }, (_, at) => `Tag ${at}`)
  const attributes = [{ name: 'Wood/Metal', values: ['Oak/Tin'] }]
  const { client } = await start({ seoTitle: 'Sit', tags, attributes })
  const { text } = await client.get(`${path}?product=bench`)
  const labels = [...text.matchAll(/class="place">([^<]*)/g)].map(([, label]) => label!.trim())
  expect(labels).toEqual(['Title', 'SEO title', ...tags.map(() => 'Tag'), 'Name', 'Wood/Metal'])
})

test('a vendor’s attribute needs that choice only while several products have it', async () => {
  const { app, translate } = await start({ vendor: 'Acme' })
  const json = { attributes: [{ name: 'Wood', values: ['Oak'] }] }
  await readTexts(app, 'q=oak')
  await fetchFrom(app, '/api/admin/vendors/Acme', { method: 'PUT', headers: asAdmin, json })
  await translate('bench', 'Bois', [], 'Oak')
  expect((await translate('bench', 'Chêne', [], 'Oak')).status).toBe(400)
  await putProduct(app, 'box', { vendor: 'Other' })
  expect((await translate('bench', 'Chêne', [], 'Oak')).status).toBe(303)
  expect(await readTexts(app, 'q=oak')).toMatchObject([{ translation: 'Chêne' }])
  await putProduct(app, 'box', { vendor: 'Other', ...json })
  expect((await translate('bench', 'Rouvre', [], 'Oak')).status).toBe(400)
})

test('an own translation follows a new handle, and not the next product with the old handle', async () => {
  const { app, translate, readTitle, saveProduct } = await start()
  await translate('bench', 'Banc')
  await saveProduct('/admin/products/bench', '/admin/products/bench', { handle: 'seat' })
  await putProduct(app, 'bench')
  expect({ seat: await readTitle('seat'), bench: await readTitle('bench') }).toEqual({
    seat: 'Banc',
    bench: 'Bank',
  })
})

test('an edit outdates an own translation, and keeping it changes no other product', async () => {
  const { app, client, translate, readTitle, saveProduct } = await start()
  await translate('bench', 'Banc')
  await putProduct(app, 'box', { title: 'Bänkchen' })
  await writeTexts(app, [{ source: 'Bänkchen', translation: 'Tirelire' }])
  const fields = { title: 'Bänkchen', handle: 'seat' }
  const { headers } = await saveProduct('/admin/products/bench', '/admin/products/bench', fields)
  expect(await readTitle('seat')).toBe('Bänkchen')
  expect(await readTexts(app, 'state=outdated')).toMatchObject([{ context: 'product:seat' }])
  const { text } = await client.get(headers.get('location')!)
  await client.post('/admin/languages/keep', readFormFields(text, 'keep[^"]*'))
  expect({ seat: await readTitle('seat'), box: await readTitle('box') }).toEqual({
    seat: 'Banc',
    box: 'Tirelire',
  })
})

test('a duplicate starts with the translations of its original, and changes only its own', async () => {
  const { translate, readTitle, saveProduct } = await start()
  await translate('bench', 'Banc')
  const fields = { title: 'Bank', handle: 'copy', status: 'active' }
  await saveProduct('/admin/new?from=bench', '/admin/new', fields)
  expect(await readTitle('copy')).toBe('Banc')
  await translate('copy', 'Banquette')
  expect({ bench: await readTitle('bench'), copy: await readTitle('copy') }).toEqual({
    bench: 'Banc',
    copy: 'Banquette',
  })
})

test('a file that was exported from a product’s list translates only that product', async () => {
  const { app, client, readTitles } = await start()
  const { text } = await client.get(`${path}/csv?product=box`)
  const { confirm } = await preview(app, client, text.replace(',Bank,', ',Bank,Tirelire'))
  await confirm()
  expect(await readTitles()).toEqual({ bench: 'Bank', box: 'Tirelire' })
})

test('a product that takes the place of a deleted product in a collection keeps its own translation', async () => {
  const { app, translate, readTitle, saveProduct } = await start()
  await translate('bench', 'Banc')
  await translate('box', 'Tirelire')
  const json = { title: 'Garden', products: ['bench'] }
  await fetchFrom(app, '/api/admin/collections/garden', { method: 'PUT', headers: asAdmin, json })
  await fetchFrom(app, '/api/admin/products/bench', { method: 'DELETE', headers: asAdmin })
  await saveProduct('/admin/products/box', '/admin/products/box', { handle: 'bench' })
  expect(await readTitle('bench')).toBe('Tirelire')
  expect((await fetchFrom(app, '/fr/collections/garden')).text).toContain('Tirelire')
  expect(await readTexts(app, 'state=unused')).toMatchObject([
    { context: 'product:box', translation: 'Banc' },
  ])
})
