/** The translations in the export of a multilingual WooCommerce shop. */

import { describe, expect, test, vi } from 'vitest'
import { Dictionary } from '#features/languages/dictionary.ts'
import { languagesSetting } from '#features/languages/settings.ts'
import { redirectsModule } from '#features/redirects/node/module.ts'
import { writeTexts } from '#test/features/languages/translator.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const header =
  'ID,Type,SKU,Name,Description,Stock,Regular price,Categories,Tags,Parent,Language,Translation group,' +
  'Attribute 1 name,Attribute 1 value(s)\n'
/** The French rows come first, and list the colors and the variations in another order. */
const blouses = `${header}4,variable,BL,Chemisier,Soie &amp; lin\\n\\nDoux,,,Hauts,été,,fr,pll_1,Couleur,"Rouge, Vert"
5,variation,BL-R,,,2,20,,,id:4,fr,pll_2,Couleur,Rouge
6,variation,BL-G,,,3,20,,,id:4,fr,pll_3,Couleur,Vert
1,variable,BL,Blouse &amp; bow,Silk &amp; linen\\n\\nSoft,,,Tops,summer,,en,pll_1,Color,"Green, Red"
2,variation,BL-G,,,3,20,,,id:1,en,pll_3,Color,Green
3,variation,BL-R,,,2,20,,,id:1,en,pll_2,Color,Red
`

/** Returns the rows of a simple product in English and in French. */
function toRows(sku: string, english: string, french: string, tags = ['', '']): string {
  return `,simple,${sku},${english},,1,5,,"${tags[0]}",,en,,,\n,simple,${sku},${french},,1,5,,"${tags[1]}",,fr,,,\n`
}

const contexts = ['product:blouse-bow', 'product:jug', 'category', 'tag', 'option', 'option:color']

async function start() {
  const shop = await startImportingShop()
  const { settings } = shop.app.node
  return {
    ...shop,
    find: (source: string, locale = 'fr') =>
      contexts.map((context) => new Dictionary(shop.app.node, locale).find(source, context)).find(Boolean) ??
      null,
    listLanguages: () => settings.read(languagesSetting).value.languages,
  }
}

test.each([
  ['SKUs and groups', blouses],
  ['SKUs', blouses.replace(/pll_\d/g, '')],
  ['groups', blouses.replace(/,BL[-\w]*,/g, ',,')],
])('copies that are matched by %s translate the texts as they are stored', async (_keys, file) => {
  const { load, product, find, listLanguages } = await start()
  const translations = [{ locale: 'fr', count: 7 }]
  expect(await load(file, '?dryRun=true')).toMatchObject({ created: 1, translations })
  expect([listLanguages(), find('Red')]).toEqual([[], null])

  expect(await load(file)).toMatchObject({ created: 1, stockUpdated: 2, rejected: [], translations })
  const { title, description, category, tags, options } = product('blouse-bow')
  const texts = [title, description, category, ...tags, options[0]!.name, 'Red', 'Green']
  expect(texts.map((text) => find(text))).toEqual([
    'Chemisier',
    expect.stringMatching(/^<p>Soie &amp; lin<\/p>\s*<p>Doux<\/p>$/),
    'Hauts',
    'été',
    'Couleur',
    'Rouge',
    'Vert',
  ])
  expect(listLanguages()).toEqual([{ locale: 'fr', isPublished: false }])
  expect((await load(file)).translations).toBeUndefined()
})

test('the old URL of a translated product redirects to the product', async () => {
  const { app, load } = await start()
  await load(blouses)
  expect(app.node.servicesOf(redirectsModule).redirects.findTarget('/products/chemisier')).toBe(
    '/products/blouse-bow',
  )
})

test('values and tags are not paired by the order of their lists', async () => {
  const { load, find } = await start()
  const unmatched = blouses.replace(/,BL-\w,/g, ',,').replace(/pll_[23]/g, '')
  const report = await load(unmatched + toRows('A', 'Jug', 'Cruche', ['gift, water', 'cadeau, eau']))
  expect(listWarnings(report)).toContain('which belong together. blouse-bow,jug')
  expect(['Red', 'Green', 'gift', 'Jug'].map((text) => find(text))).toEqual([null, null, null, 'Cruche'])
})

test('of two translations of one text, the first is stored and the second is reported', async () => {
  const { load, find } = await start()
  const rows =
    toRows('A', 'Jug', 'Cruche', ['light', 'léger']) + toRows('B', 'Lamp', 'Lampe', ['light', 'lumière'])
  expect(listWarnings(await load(header + rows))).toMatch(/different translations.* lamp$/m)
  expect(find('light')).toBe('léger')
})

test('a translated title that is too long is cut with a warning', async () => {
  const { load, find } = await start()
  const report = await load(header + toRows('A', 'Jug', 'C'.repeat(501)))
  expect(listWarnings(report)).toContain('In translations: Titles were cut to 500 characters. jug')
  expect(find('Jug')).toBe('C'.repeat(500))
})

test('only a product that the import updates replaces the translation of a shared name', async () => {
  const { app, load, find } = await start()
  await translate(app, 'fr', { light: 'clair' }, 'tag')
  const file = header + toRows('A', 'Jug', 'Cruche', ['light', 'léger'])
  expect(listWarnings(await load(file))).toContain('keep their translation. jug')
  expect(find('light')).toBe('clair')
  expect(listWarnings(await load(file))).toContain('replaces existing translations. jug')
  expect(find('light')).toBe('léger')
})

test('products with the same title each get their own translation', async () => {
  const { app, load } = await start()
  await setLanguages(app, { fr: true })
  await translate(app, 'fr', { Bank: 'Banque' }, 'product')
  await load(header + toRows('A', 'Bank', 'Banc') + toRows('B', 'Bank', 'Tirelire'))
  const { text } = await fetchFrom(app, '/api/products?language=fr')
  expect(text).toContain('"title":"Banc"')
  expect(text).toContain('"title":"Tirelire"')
  expect(new Dictionary(app.node, 'fr').find('Bank', 'product')).toBe('Banque')
})

test('a rejected product leaves neither a translation nor a language', async () => {
  const { load, find, listLanguages } = await start()
  const report = await load(header + toRows('A', 'Jug', 'Cruche').replace(',1,5,', ',1,five,'))
  expect([report.rejected.length, find('Jug'), listLanguages()]).toEqual([1, null, []])
})

test('a faulty translation is reported, and its product is imported', async () => {
  const { load } = await start()
  const report = await load(header + toRows('A', 'Jug', 'Cruche').replace('Cruche,,1,5', 'Cruche,,1,five'))
  expect(report.created).toBe(1)
  expect(listWarnings(report)).toContain('Translations were left out')
})

test('a language of the file goes to the shop’s regional form of that language, which stays published', async () => {
  const { app, load, find, listLanguages } = await start()
  await setLanguages(app, { 'fr-BE': true })
  await load(blouses)
  expect([find('Red', 'fr-BE'), listLanguages()]).toEqual(['Rouge', [{ locale: 'fr-BE', isPublished: true }]])
})

test('an import adds no language to a shop that has reached the limit', async () => {
  const { app, load, find } = await start()
  const locales = ['de', 'es', 'it', 'nl', 'pl', 'pt', 'sv', 'da', 'fi', 'cs']
  await setLanguages(app, Object.fromEntries(locales.map((locale) => [locale, false])))
  expect(listWarnings(await load(blouses))).toContain('Add that language')
  expect(find('Red')).toBeNull()
})

test('the role Catalog can neither add a language nor translate the title of a page through a product', async () => {
  const { app, find, listLanguages } = await start()
  const json = { title: 'Terms', text: '<p>Binding.</p>' }
  await fetchFrom(app, '/api/admin/pages/terms', { method: 'PUT', headers: asAdmin, json })
  const request = { method: 'PUT', headers: asAdmin, json: { role: 'catalog' } }
  const token = String((await fetchFrom(app, '/api/admin/keys/pim', request)).json['key'])
  const body = header + toRows('A', 'Terms', 'Blague') + toRows('B', 'Jug', 'Cruche')
  const load = async () => (await fetchFrom(app, '/api/admin/import', { token, body, type: 'text/csv' })).text
  expect(await load()).toContain('Add that language')
  expect(listLanguages()).toEqual([])
  await setLanguages(app, { fr: false })
  await load()
  expect([new Dictionary(app.node, 'fr').find('Terms', 'page'), find('Jug')]).toEqual([null, 'Cruche'])
})

test('the names and values of attributes are translated', async () => {
  const { app, load } = await start()
  await load(`${header},simple,S,Scarf,,1,5,,,,en,,Fabric,Wool\n,simple,S,Foulard,,1,5,,,,fr,,Tissu,Laine\n`)
  const french = new Dictionary(app.node, 'fr')
  expect(french.find('Fabric', 'option')).toBe('Tissu')
  expect(french.find('Wool', 'option:fabric')).toBe('Laine')
})

test('a confirmed import leaves a translation that was edited since its preview, and names its product', async () => {
  const { app, load, confirm, find } = await start()
  await setLanguages(app, { fr: false })
  await load(header + toRows('J', 'Jug', 'Pichet'))
  const file = header + toRows('J', 'Jug', 'Cruche', ['summer', 'été'])
  const { preview } = await load(file, '?dryRun=true&retain=true')
  await writeTexts(app, [{ source: 'Jug', context: 'product:jug', translation: 'Carafe' }])
  expect(listWarnings(await confirm(preview!))).toContain('since the preview were left as they are. jug')
  expect({ title: find('Jug'), tag: find('summer') }).toEqual({ title: 'Carafe', tag: 'été' })
})

test.each(['Pichet', 'Cruche'])(
  'a confirmed import leaves the translation %s deleted, if that happened since its preview',
  async (title) => {
    const { app, load, confirm, find } = await start()
    await setLanguages(app, { fr: false })
    await load(header + toRows('J', 'Jug', title))
    const file = header + toRows('J', 'Jug', 'Cruche', ['summer', 'été'])
    const { preview } = await load(file, '?dryRun=true&retain=true')
    await writeTexts(app, [{ source: 'Jug', context: 'product:jug', translation: '' }])
    expect(listWarnings(await confirm(preview!))).toContain('since the preview were left as they are. jug')
    expect({ title: find('Jug'), tag: find('summer') }).toEqual({ title: null, tag: 'été' })
  },
)

describe('a translation that changes after the preview', () => {
  /** Previews the title "Cruche" for a product that has its own translation beside a shared one. */
  async function startWithPreview(title = 'Jug') {
    const shop = await start()
    await setLanguages(shop.app, { fr: false })
    await shop.load(header + toRows('J', 'Jug', 'Pichet'))
    await translate(shop.app, 'fr', { Jug: 'Pot', JUG: 'POT' }, 'product')
    const { preview } = await shop.load(header + toRows('J', title, 'Cruche'), '?dryRun=true&retain=true')
    const write = (translation: string) =>
      writeTexts(shop.app, [{ source: 'Jug', context: 'product:jug', translation }])
    const find = (source: string) => new Dictionary(shop.app.node, 'fr').find(source, 'product:jug')
    return { ...shop, find, write, confirm: () => shop.confirm(preview!) }
  }
  const warning = 'since the preview were left as they are. jug'

  test('stays if it was reset to the translation that products share', async () => {
    const { write, confirm, find } = await startWithPreview()
    await write('Pot')
    expect(listWarnings(await confirm())).toContain(warning)
    expect(find('Jug')).toBe('Pot')
  })

  test('stays if it is edited just before the import writes it', async () => {
    const { app, write, confirm, find } = await startWithPreview()
    const { records } = app.node
    vi.spyOn(records, 'write').mockImplementationOnce(async (build) => {
      await write('Carafe')
      return await records.write(build)
    })
    const report = await confirm()
    expect(listWarnings(report)).toContain(warning)
    expect({ title: find('Jug'), counts: report.translations }).toEqual({ title: 'Carafe' })
  })

  test('is not suspected if the import itself rewords the original', async () => {
    const { confirm, find } = await startWithPreview('JUG')
    expect(listWarnings(await confirm())).not.toContain(warning)
    expect(find('JUG')).toBe('Cruche')
  })
})
