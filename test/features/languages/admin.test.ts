import { parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { expect, test } from 'vitest'
import { toEntryId } from '#features/languages/node/entry-ids.ts'
import { freshLoginMs } from '#http/core/auth/staff-sessions.ts'
import { toWords } from '#test/features/gift-cards/card-shop.ts'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { hire, skip } from '#test/http/staff.ts'
import {
  editLamp,
  preview,
  putLanguages,
  putTerms,
  readTexts,
  reword,
  startWithFrench,
  writeTexts,
} from './translator.ts'

const listPath = '/admin/languages'
const path = `${listPath}/fr/texts`
const lamp = { source: 'Brass Lamp', translation: 'Lampe en laiton' }
const toField = (source: string): string => `text.${toEntryId(source, 'product')}`

async function start() {
  const { app } = await startWithFrench()
  const client = await AdminClient.at(app)
  const openForm = async (query = 'state=open') =>
    readFormFields((await client.get(`${path}?${query}`)).text, 'translations')
  return { app, client, openForm }
}

async function listTranslations(app: TestNode): Promise<string[]> {
  return (await readTexts(app, 'kind=products')).flatMap(({ translation }) => translation || [])
}

test('staff add a language as a draft, preview it, and publish it', async () => {
  const { app, client } = await start()
  await client.post(`${listPath}/new`, { locale: 'nl', localeRegion: 'BE' })
  await writeTexts(app, [lamp])
  const { text } = await client.get(`${listPath}/fr/preview?path=/products/lamp`)
  expect(text).toContain(lamp.translation)
  expect(text).toContain(`href="${listPath}/fr/preview?path=%2Fproducts"`)
  const form = readFormFields((await client.get(listPath)).text, 'settings-form')
  expect(form).toMatchObject({ fr: 'draft', 'nl-BE': 'draft' })
  await client.post(listPath, { ...form, fr: 'removed', 'nl-BE': 'published' })
  expect((await fetchFrom(app, '/nl-be/products/lamp')).status).toBe(200)
  expect((await client.get(path)).status).toBe(404)
})

test('the admin names the legal pages that keep a language from being published', async () => {
  const { app, client } = await start()
  await putTerms(app, '<p>Pay.</p>')
  const form = readFormFields((await client.get(listPath)).text, 'settings-form')
  const { status, text } = await client.post(listPath, { ...form, fr: 'published' })
  expect([status, text]).toEqual([400, expect.stringContaining('before you publish French: Terms')])
})

test('the dashboard warns when a legal page has no translation in a published language', async () => {
  const { app, client } = await start()
  await putLanguages(app, ['fr', true])
  const warning = 'French: these legal pages have no current translation: Terms'
  expect((await client.get('/admin')).text).not.toContain(warning)
  await putTerms(app, '<p>Pay.</p>')
  expect((await client.get('/admin')).text).toContain(warning)
})

test('the shop’s own language can’t become one of its published languages', async () => {
  const { app, client } = await start()
  await putLanguages(app, ['fr', true])
  const form = {
    ...readFormFields((await client.get('/admin/shop')).text, 'settings-form[^"]*'),
    locale: 'fr',
  }
  expect((await client.post('/admin/shop', form)).text).toContain('remove that language first')
})

test('saving the page keeps what somebody else has translated since it was opened', async () => {
  const { app, client, openForm } = await start()
  const form = await openForm()
  await writeTexts(app, [lamp])
  await client.post(path, { ...form, [toField('Linen Shirt')]: 'Chemise' })
  expect(await listTranslations(app)).toEqual([lamp.translation, 'Chemise'])
})

test('turning the page saves what staff have typed', async () => {
  const { app, client } = await start()
  const { text } = await client.get(`${path}?state=open&limit=1`)
  const cursor = /<button[^>]*name="cursor" value="(\d+)"/.exec(text)![1]!
  const form = { ...readFormFields(text, 'translations'), [toField(lamp.source)]: 'Lampe', cursor }
  expect((await client.post(path, form)).headers.get('location')).toContain(`cursor=${cursor}`)
  expect(await listTranslations(app)).toEqual(['Lampe'])
})

test('the earlier translation of an outdated text is saved only if staff confirm it', async () => {
  const { app, client, openForm } = await start()
  await writeTexts(app, [lamp])
  await editLamp(app, { title: 'Copper lamp' })
  const form = await openForm('state=outdated')
  await client.post(path, form)
  expect(await listTranslations(app)).toEqual([])
  await client.post(path, { ...form, [`keep.${toEntryId('Copper lamp', 'product')}`]: 'on' })
  expect(await listTranslations(app)).toEqual([lamp.translation])
})

test('the page keeps all typed text if an original has changed in the meantime', async () => {
  const { app, client, openForm } = await start()
  const typed = { [toField(lamp.source)]: 'Lampe', [toField('Linen Shirt')]: 'Chemise' }
  const form = { ...(await openForm()), ...typed }
  await editLamp(app, { title: 'Gold Lamp' })
  const { status, text } = await client.post(path, form)
  expect([status, text]).toEqual([400, expect.stringContaining('original has been changed')])
  const shown = readFormFields(text, 'translations')
  expect(shown).toMatchObject(typed)
  await client.post(path, { ...shown, [toField(lamp.source)]: '' })
  expect(await listTranslations(app)).toEqual(['Chemise'])
})

test('only a text about payment needs a recent login', async () => {
  const { app } = await start()
  const { client } = await hire(app, 'Ada', 'owner')
  skip(app, freshLoginMs)
  expect((await client.post(path, { 'text.cart.title': 'Cabas' })).status).toBe(303)
  expect((await client.post(path, { 'text.sheet.holder': 'Titulaire' })).status).toBe(401)
})

test('importing an unchanged export changes nothing, whatever its translations look like', async () => {
  const { app, client } = await start()
  const translations = ['=1+1', '50%', "'90s", 'a\r\nb; "c"', '007']
  const texts = (await readTexts(app, 'state=open')).slice(0, translations.length)
  await writeTexts(
    app,
    texts.map(({ source }, index) => ({ source, translation: translations[index]! })),
  )
  const { text: file } = await client.get(`${path}/csv`)
  expect(file).toContain(",'=1+1,")
  const { text } = await preview(app, client, file)
  expect(text).toContain('0 translations change')
  expect(text).not.toContain('skipped')
})

test('an import takes a file that a spreadsheet program has saved, only after its preview', async () => {
  const { app, client } = await start()
  await writeTexts(app, [{ source: 'Linen Shirt', translation: 'Chemise' }])
  const [header, ...rows] = parse((await client.get(`${path}/csv?kind=products`)).text, { bom: true })
  const filled = rows.map((row) => row.with(3, row[2] === lamp.source ? 'Lampe dorée' : ''))
  const file = stringify([header, ...filled], { delimiter: ';', record_delimiter: 'windows' })
  const { confirm } = await preview(app, client, Buffer.from(file, 'latin1'))
  expect(await listTranslations(app)).toEqual(['Chemise'])
  expect((await confirm()).status).toBe(303)
  expect(await listTranslations(app)).toEqual(['Lampe dorée', 'Chemise'])
})

test('an import names its bad rows, and imports only the others', async () => {
  const { app } = await start()
  const { client } = await hire(app, 'Cat', 'catalog')
  await reword(app, 'product.soldOut', 'Gone')
  const file = stringify([
    ['ID', 'Original', 'Translation'],
    [toEntryId(lamp.source, 'product'), '', 'Lampe'],
    [toEntryId(lamp.source, 'product'), '', 'Lanterne'],
    [toEntryId('Old Lamp', 'product'), '', 'Vieille lampe'],
    ['product.soldOut', 'Sold out', 'Épuisé'],
    [toEntryId('Linen Shirt', 'product'), '', '#NAME?'],
    ['sheet.holder', '', 'Titulaire'],
  ])
  const { text, confirm } = await preview(app, client, file)
  const problems = [...text.matchAll(/<td>(\d)<\/td>\s*<td>(\w+ \w+)/g)].map(
    ([, line, why]) => `${line} ${why}`,
  )
  expect(problems).toEqual([
    '3 An earlier',
    '4 The original',
    '5 The original',
    '6 A spreadsheet',
    '7 Only an',
  ])
  await confirm()
  expect(await listTranslations(app)).toEqual(['Lampe'])
  expect(await readTexts(app, 'q=Épuisé&kind=messages&state=open')).toMatchObject([{ translation: '' }])
})

test('a large import has one audit entry for each batch, and repeating it writes nothing', async () => {
  const { app, client } = await start()
  const tags = (prefix: string) => Array.from({ length: 250 }, (_, index) => `${prefix}${index}`)
  await editLamp(app, {
    tags: tags('a'),
    images: tags('b').map((alt) => ({ src: 'https://example.org/a.png', alt })),
  })
  const ids = [
    ...tags('a').map((tag) => toEntryId(tag, 'tag')),
    ...[...tags('b'), lamp.source].map((source) => toEntryId(source, 'product')),
  ]
  const file = stringify([['ID', 'Translation'], ...ids.map((id) => [id, 'x'])])
  const { text, confirm } = await preview(app, client, file)
  expect(text).toContain('501 translations change')
  const audited: number[] = []
  app.node.records.written.on(({ audit }) => void audited.push(audit.length))
  await confirm()
  await confirm()
  expect(audited.filter(Boolean)).toEqual([1, 1])
})

test('the texts of the checkout are labeled in words', async () => {
  const { app, client } = await start()
  const rate = shippingRate('Albany today', 0, { pickup: { instructions: 'Ring twice' } })
  await configure(app.node, { shippingRates: [rate] })
  const words = toWords(await client.get(`${path}?state=open&kind=checkout`))
  expect(words).toMatch(/Shipping method.*Albany today.*Pickup.*Ring twice/)
  expect(words).not.toContain('shipping/0')
})
