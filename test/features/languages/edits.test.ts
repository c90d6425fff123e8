/** What becomes of a translation when the merchant edits its original. */

import { describe, expect, test, vi } from 'vitest'
import { Dictionary, editRecords } from '#features/languages/dictionary.ts'
import { DictionaryTable } from '#features/languages/node/dictionary-table.ts'
import { toEntryId } from '#features/languages/node/entry-ids.ts'
import { paymentSetting } from '#node/shop/orders/payment-methods.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { configure, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { waitTimeoutMs } from '#test/fixtures/simulated-cluster.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import {
  editLamp,
  putLanguages,
  putTerms,
  readTexts,
  reword,
  startWithFrench,
  writeTexts,
} from './translator.ts'

const lamp = { source: 'Brass Lamp', translation: 'Lampe en laiton' }
const price = { amount: 4_900, currency: 'USD' }

function find({ node }: Pick<TestNode, 'node'>, source: string, context = 'product'): string | null {
  return new Dictionary(node, 'fr').find(source, context)
}

async function start() {
  const { app } = await startWithFrench()
  await putLanguages(app, ['fr', true])
  await writeTexts(app, [lamp])
  return { app, client: await AdminClient.at(app) }
}

async function putProduct(app: TestNode, handle: string, fields: object): Promise<void> {
  const json = { title: handle, variants: [{ price }], ...fields }
  const { status, text } = await fetchFrom(app, `/api/admin/products/${handle}`, {
    method: 'PUT',
    headers: asAdmin,
    json,
  })
  expect(status, text).toBeLessThan(300)
}

const withOption = (name: string, value: string) => ({ variants: [{ options: { [name]: value }, price }] })

/** For each kind of text, its context and the function that stores a wording. */
const editors: [string, string, (app: TestNode, text: string) => Promise<unknown>][] = [
  ['description', 'product', (app, description) => editLamp(app, { description })],
  ['category', 'category', (app, category) => editLamp(app, { category })],
  ['option’s name', 'option', (app, name) => putProduct(app, 'mug', withOption(name, 'Red'))],
  ['page', 'page', putTerms],
  [
    'collection',
    'collection',
    (app, title) =>
      fetchFrom(app, '/api/admin/collections/picks', { method: 'PUT', headers: asAdmin, json: { title } }),
  ],
  [
    'shipping method',
    'shipping',
    (app, name) => configure(app.node, { shippingRates: [shippingRate(name, 1)] }),
  ],
  ['home page', 'home', (app, heading) => publishTheme(app, { home: [{ type: 'text', heading }] })],
  [
    'footer',
    'theme',
    ({ node: { themes } }, text) =>
      themes.writeBrand({ footer: { text, links: [] } }, themes.readBrand().revision),
  ],
]

test.each(editors)(
  'a %s with other white space keeps its translation, which is outdated',
  async (_, context, edit) => {
    const { app } = await startWithFrench()
    await edit(app, 'Made by  hand')
    await writeTexts(app, [{ source: 'Made by  hand', translation: 'Fait main' }])
    await edit(app, 'Made by hand')
    expect(find(app, 'Made by hand', context)).toBe('Fait main')
    expect(await readTexts(app, 'state=outdated')).toMatchObject([{ context, translation: 'Fait main' }])
    expect(await readTexts(app, 'state=unused')).toEqual([])
  },
)

test.each([
  ['Now dishwasher safe', 'Not dishwasher safe'],
  ['Lieferbar ab Juni', 'Lieferbar ab Juli'],
])('a page keeps the translation of “%s” if it is formatted, but not for “%s”', async (source, edited) => {
  const { app } = await start()
  const readAfter = async (description: string) => {
    await editLamp(app, { description })
    return (await fetchFrom(app, '/fr/products/lamp')).text
  }
  await editLamp(app, { description: source })
  await writeTexts(app, [{ source, translation: 'Traduit' }])
  expect(await readAfter(`<p>${source}</p>`)).toContain('Traduit')
  expect(await readAfter(`<p><b>${source}</b></p>`)).toContain('Traduit')
  const page = await readAfter(`<p><b>${edited}</b></p>`)
  expect(page).toContain(edited)
  expect(page).not.toContain('Traduit')
})

test('a correction that release 1.0.0-rc.5 has stored is shown only if it has the same text', async () => {
  const { app, client } = await start()
  await putProduct(app, 'mug', withOption('Colr', 'Natural'))
  await writeTexts(app, [{ source: 'Natural', translation: 'Écru' }])
  await putProduct(app, 'mug', withOption('Color', 'Natural'))
  await editLamp(app, { title: 'Brass Lamb', description: '<p>Brass Lamp</p>' })
  const guesses = [
    [toEntryId('Brass Lamb', 'product'), toEntryId(lamp.source, 'product'), 'lamp'],
    [toEntryId('<p>Brass Lamp</p>', 'product'), toEntryId(lamp.source, 'product'), 'lamp'],
    [toEntryId('Natural', 'option:color'), toEntryId('Natural', 'option:colr'), 'mug'],
  ] as const
  await app.node.records.write((batch) => {
    for (const [id, old, product] of guesses)
      batch.put(
        { ...editRecords, countMax: 10 },
        { id, earlier: [old], corrected: [old], product, clusterTimeMs: 0 },
      )
  })
  expect(find(app, 'Brass Lamb')).toBeNull()
  expect(find(app, 'Natural', 'option:color')).toBeNull()
  expect(find(app, '<p>Brass Lamp</p>')).toBe(lamp.translation)
  expect((await client.get('/admin')).text).toContain('shoppers read the original')
})

test('a text that is edited twice is offered the translation of its first wording', async () => {
  const { app } = await start()
  for (const title of ['Brass Lame', 'Brass  Lame']) await editLamp(app, { title })
  expect(await readTexts(app, 'state=outdated')).toMatchObject([
    { source: 'Brass  Lame', translation: '', earlier: lamp },
  ])
})

test('a wording that has a translation of its own keeps it', async () => {
  const { app } = await start()
  await writeTexts(app, [{ source: 'Brass Lamps', context: 'product', translation: 'Lampes' }])
  await editLamp(app, { title: 'Brass Lamps' })
  expect(find(app, 'Brass Lamps')).toBe('Lampes')
})

test('a general entry of release 1.0.0-rc.4 survives an edit of white space', async () => {
  const { app } = await startWithFrench()
  await translate(app, 'fr', { [lamp.source]: lamp.translation })
  await editLamp(app, { title: 'Brass  Lamp' })
  expect(find(app, 'Brass  Lamp')).toBe(lamp.translation)
})

test('an edit of white space together with a new handle keeps the translation', async () => {
  const { app, client } = await start()
  const form = readFormFields((await client.get('/admin/products/lamp')).text, 'product-edit')
  const { status } = await client.post('/admin/products/lamp', {
    ...form,
    title: 'Brass  Lamp',
    handle: 'light',
  })
  expect([status, find(app, 'Brass  Lamp')]).toEqual([303, lamp.translation])
})

test('a text that stays the same follows its edit', async () => {
  const { app } = await start()
  await writeTexts(app, [{ ...lamp, translation: lamp.source }])
  await editLamp(app, { title: 'Brass  Lamp' })
  expect(find(app, 'Brass  Lamp')).toBe('Brass  Lamp')
})

test('an edit of a text that stays the same causes no warning', async () => {
  const { app, client } = await start()
  await writeTexts(app, [{ ...lamp, translation: lamp.source }])
  await editLamp(app, { title: 'Lamp of brass' })
  expect((await client.get('/admin')).text).not.toContain('shoppers read the original')
})

test('a title with other white space keeps its translation while another field still has the old wording', async () => {
  const { app } = await start()
  await editLamp(app, { seoTitle: lamp.source })
  await editLamp(app, { title: 'Brass  Lamp' })
  expect(find(app, 'Brass  Lamp')).toBe(lamp.translation)
})

test.each<(typeof editors)[number]>([
  ...editors,
  [
    'name of a tax',
    'tax',
    (app, name) =>
      configure(app.node, { taxRates: [taxRate('US', '10', { parts: [{ name, rate: '10' }] })] }),
  ],
])('the translation of a reworded %s is offered, but not shown', async (_, context, edit) => {
  const { app } = await startWithFrench()
  await edit(app, 'Made by hand')
  await writeTexts(app, [{ source: 'Made by hand', translation: 'Fait main' }])
  await edit(app, 'Handmade')
  expect(await readTexts(app, 'state=outdated')).toMatchObject([
    { context, translation: '', earlier: { translation: 'Fait main' } },
  ])
})

test('a translation that was deleted is not listed as no longer used', async () => {
  const { app } = await start()
  await editLamp(app, { title: 'Brass  Lamp' })
  await writeTexts(app, [{ source: 'Brass  Lamp', translation: '' }])
  await editLamp(app, { title: lamp.source })
  expect(await readTexts(app, 'state=unused')).toEqual([])
})

test('deleting an outdated translation takes it off the page', async () => {
  const { app } = await start()
  await editLamp(app, { title: 'Brass  Lamp' })
  await writeTexts(app, [{ source: 'Brass  Lamp', translation: '' }])
  expect(find(app, 'Brass  Lamp')).toBeNull()
  expect(await readTexts(app, 'q=brass  lamp')).toMatchObject([{ state: 'missing' }])
})

test('a shipping method that is added before another is offered no translation', async () => {
  const { app } = await start()
  const parcel = shippingRate('Parcel', 1)
  await configure(app.node, { shippingRates: [parcel] })
  await writeTexts(app, [{ source: 'Parcel', translation: 'Colis' }])
  await configure(app.node, { shippingRates: [shippingRate('Courier', 2), parcel] })
  expect(await readTexts(app, 'kind=checkout&state=open')).toMatchObject([
    { source: 'Courier', state: 'missing' },
  ])
})

test.each<(typeof editors)[number]>([
  ['tag', 'tag', (app, tag) => editLamp(app, { tags: [tag] })],
  ['value', 'option:color', (app, value) => putProduct(app, 'mug', withOption('Color', value))],
  [
    'text about payment',
    'payment',
    ({ node }, instructions) =>
      node.settings.update(paymentSetting, (old) => ({
        ...old,
        onDelivery: { enabled: true, instructions },
      })),
  ],
])('the translation of an edited %s is offered, but not shown', async (_, context, edit) => {
  const { app } = await start()
  await edit(app, 'Ocean bank')
  await writeTexts(app, [{ source: 'Ocean bank', context, translation: 'Banque' }])
  await edit(app, 'Ocean banks')
  expect(find(app, 'Ocean banks', context)).toBeNull()
  expect(await readTexts(app, 'state=outdated')).toMatchObject([{ earlier: { translation: 'Banque' } }])
})

test('the values of a renamed option are offered their translations', async () => {
  const { app } = await start()
  await putProduct(app, 'mug', withOption('Colr', 'Natural'))
  await writeTexts(app, [{ source: 'Natural', translation: 'Écru' }])
  await putProduct(app, 'mug', withOption('Color', 'Natural'))
  expect(await readTexts(app, 'state=outdated')).toMatchObject([
    { context: 'option:color', translation: '', earlier: { translation: 'Écru' } },
  ])
})

test('Souk’s own translation of a message is offered, but not shown, after the message was reworded', async () => {
  const { app } = await start()
  await reword(app, 'product.soldOut', 'Back in May')
  const { table } = new Dictionary(app.node, 'fr')
  const wordings = { 'product.soldOut': 'Back in May' }
  expect(table.readMessages('fr', wordings, ['product.soldOut'])).toEqual(wordings)
  expect(await readTexts(app, 'state=outdated')).toMatchObject([
    { source: 'Back in May', earlier: { source: 'Sold out', translation: 'Épuisé' } },
  ])
})

test.each([
  ['cart.title', 'Shopping  bag', 'Shopping bag', 'Ancien'],
  ['cart.title', 'Shoping bag', 'Shopping bag', 'Shopping bag'],
  ['sheet.holder', 'Old bank', 'Old banks', 'Old banks'],
])(
  'if the message %s is reworded from “%s” to “%s”, shoppers read “%s”',
  async (key, first, second, read) => {
    const { app } = await start()
    await reword(app, key, first)
    await writeTexts(app, [{ source: '', context: key, translation: 'Ancien' }])
    await reword(app, key, second)
    const { table } = new Dictionary(app.node, 'fr')
    expect(table.readMessages('fr', { [key]: second }, [key])).toEqual({ [key]: read })
  },
)

test('the translation of a reworded message ends when the merchant returns to the built-in wording', async () => {
  const { app } = await start()
  await reword(app, 'sheet.holder', 'Old bank')
  await writeTexts(app, [{ source: '', context: 'sheet.holder', translation: 'Ancienne banque' }])
  await reword(app, 'cart.title', 'Bag')
  expect(new Dictionary(app.node, 'fr').table.readMessages('fr', {}, ['sheet.holder'])).toEqual({})
})

test('the dashboard still warns after the product has got a new handle', async () => {
  const { app, client } = await start()
  await editLamp(app, { title: 'Lamp of brass' })
  const form = readFormFields((await client.get('/admin/products/lamp')).text, 'product-edit')
  await client.post('/admin/products/lamp', { ...form, handle: 'light' })
  expect((await client.get('/admin')).text).toContain('shoppers read the original')
})

test('a shared text stays outdated if one of its products is deleted', async () => {
  const { app } = await start()
  await putProduct(app, 'twin', { title: lamp.source })
  await putProduct(app, 'twin', { title: 'Lamp of brass' })
  await editLamp(app, { title: 'Lamp of brass' })
  await fetchFrom(app, '/api/admin/products/twin', { method: 'DELETE', headers: asAdmin })
  expect(await readTexts(app, 'state=outdated')).toMatchObject([{ earlier: lamp }])
})

test('the dashboard does not warn of a product that was deleted', async () => {
  const { app, client } = await start()
  await editLamp(app, { title: 'Lamp of brass' })
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'DELETE', headers: asAdmin })
  expect((await client.get('/admin')).text).not.toContain('shoppers read the original')
  expect(new Dictionary(app.node, 'fr').table.listOpenEdits('fr', 10)).toEqual([])
})

test('the preview of an import warns of the translations that the file takes off the page', async () => {
  const { app } = await start()
  const { text } = await fetchFrom(app, '/api/admin/import?dryRun=true', {
    headers: asAdmin,
    type: 'text/csv',
    body: 'Handle,Title\nlamp,Lamp of brass\n',
  })
  expect(text).toContain('This changes translated texts')
  expect(new Dictionary(app.node, 'fr').table.listOpenEdits('fr', 10)).toEqual([])
})

test('an import that reformats the same texts in many products keeps every translation', async () => {
  const { app } = await start()
  const handles = Array.from({ length: 100 }, (_, index) => `p${index}`)
  const listTags = (word: string) => Array.from({ length: 20 }, (_, index) => `${word} ${index}`)
  const importFile = async (word: string) => {
    const rows = handles.map((handle) => `${handle},${word} ${handle},"${listTags(word).join()}",1`)
    const body = `Handle,Title,Tags,Variant Price\n${rows.join('\n')}`
    await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })
  }
  await importFile('Lamp ')
  const sources = [...listTags('Lamp '), ...handles.map((handle) => `Lamp  ${handle}`)]
  await writeTexts(
    app,
    sources.map((source) => ({ source, translation: 'Traduit' })),
  )
  await importFile('Lamp')
  expect(handles.filter((handle) => find(app, `Lamp ${handle}`) === null)).toEqual([])
})

test('an edit reaches a non-voter, and survives a restore', async () => {
  const { app, apps } = await startWithFrench({ nodes: 4 })
  await writeTexts(app, [lamp])
  await editLamp(app, { title: 'Brass  Lamp' })
  const readAll = () => new Set(apps.map((one) => find(one, 'Brass  Lamp')))
  await vi.waitFor(() => expect(readAll()).toEqual(new Set([lamp.translation])), waitTimeoutMs)
  const restored = await restoredCluster(await takeBackup(app.host), { nodes: 1 })
  expect(find({ node: restored.hosts[0]!.api }, 'Brass  Lamp')).toBe(lamp.translation)
})

describe('the queries for renamed values', () => {
  const names = (word: string, length: number) => Array.from({ length }, (_, at) => `${word} ${at}`)
  /** Renames `count` values that are translated into `locales`, and counts the queries for single texts. */
  async function countQueries(count: number, locales: string[]): Promise<number> {
    const { app } = await start()
    const rename = (word: string) =>
      putProduct(app, 'sock', {
        variants: names(word, count / 2).map((value) => ({ price, options: { A: value, B: value } })),
      })
    await rename('First')
    const translations = Object.fromEntries(names('First', count / 2).map((name) => [name, 'x']))
    for (const locale of locales) await translate(app, locale, translations)
    using each = vi.spyOn(DictionaryTable.prototype, 'findId')
    using all = vi.spyOn(DictionaryTable.prototype, 'hasOnlyEarlier')
    using edits = vi.spyOn(DictionaryTable.prototype, 'getEdit')
    await rename('Second')
    return each.mock.calls.length + all.mock.calls.length + edits.mock.calls.length
  }

  test('skip values without a translation', async () => {
    expect(await countQueries(200, [])).toBe(0)
  })

  test('are as many with six dictionaries as with one', async () => {
    const withOne = await countQueries(200, ['de'])
    expect(withOne).toBeGreaterThanOrEqual(200)
    expect(await countQueries(200, ['de', 'es', 'it', 'nl', 'sv', 'pl'])).toBe(withOne)
  })

  test('end after 1,000 values', async () => {
    expect(await countQueries(1_200, ['de'])).toBe(3 * 1_000)
  })

  test('cover only the first values of each option if a product has too many', async () => {
    expect(await countQueries(2_600, ['de'])).toBe(await countQueries(40, ['de']))
  })
})

test('a change that leaves a product’s texts alone does not compare them', async () => {
  const { app } = await start()
  await putProduct(app, 'stool', {})
  using lookups = vi.spyOn(DictionaryTable.prototype, 'filterKnown')
  await putProduct(app, 'stool', { variants: [{ price: { ...price, amount: 100 } }] })
  expect(lookups).not.toHaveBeenCalled()
  await putProduct(app, 'stool', { title: 'Seat' })
  expect(lookups).toHaveBeenCalled()
})
