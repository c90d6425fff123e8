/**
 * Renders every admin page in both languages. A text that is the same in both was not translated, unless it
 * is data.
 */

import { Parser } from 'htmlparser2'
import { expect, test } from 'vitest'
import de from '#http/i18n/admin/de.json' with { type: 'json' }
import { features } from '#server/features.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { startPricedShop } from '#test/http/priced-shop.ts'
import { hire } from '#test/http/staff.ts'
import { countryCodes } from '#util/countries.ts'

/** What the test's shop holds. */
const data = new RegExp(
  String.raw`Brass Lamp|Linen Shirt|\S*(picks|example)\S*|` +
    String.raw`^(lamps?|secret|textiles|linen|summer|shirt|admin|ada|Size|Ground|Loom Street)\b|` +
    String.raw`Cool in summer|Ada|New York|Order S-\d+ confirmed`,
  'gi',
)
/** Names and words that are the same in German. */
const names = new RegExp(
  String.raw`Souk|Figtree|Jost|Lora|Faustina|Instrument Serif|Archivo Black|theme\.css|JSON Lines|` +
    'English|Deutsch|(Google )?Merchant Center|https:|/products/|' +
    String.raw`\b(Admin|Option|Import|Export › Theme|Webhooks|Euro|April|August|September|November)\b`,
  'g',
)
/** Elements that hold values, and not texts of the admin. */
const verbatim = new Set(['code', 'textarea', 'datalist', 'address', 'ins', 'del'])
const regionNames = new Intl.DisplayNames('de', { type: 'region' })
const german = new Set([...Object.values(de), ...countryCodes.map((code) => regionNames.of(code))])

function listTexts(page: string): Set<string> {
  const texts = new Set<string>()
  const skips: boolean[] = []
  let text = ''
  const flush = (): void => {
    if (skips.at(-1) !== true) texts.add(text.replace(/\s+/g, ' ').trim())
    text = ''
  }
  new Parser({
    onopentag(name, attributes) {
      flush()
      const isPlace = /^[A-Z]{2}(-\w+)?$/.test(attributes['value'] ?? '')
      skips.push(skips.at(-1) === true || verbatim.has(name) || isPlace || attributes['translate'] === 'no')
      for (const key of ['aria-label', 'placeholder', 'title', 'alt']) texts.add(attributes[key] ?? '')
    },
    ontext: (part) => void (text += part),
    onclosetag() {
      flush()
      skips.pop()
    },
  }).end(page)
  return texts
}

test('no admin page shows untranslated English text when the admin is in German', async () => {
  const { app, id } = await startPricedShop()
  const put = (path: string, json: object) =>
    fetchFrom(app, `/api/admin${path}`, { method: 'PUT', headers: asAdmin, json })
  await put('/collections/picks', { title: 'Picks', products: ['lamp'] })
  await put('/pages', { pages: [{ name: 'picks', title: 'Picks', text: '' }], revision: 0 })
  await put('/keys/picks', { role: 'orders' })
  await app.node.webhooks.save('picks', { url: 'https://picks.example/', events: ['order'], isOn: true })
  const { client, id: person } = await hire(app, 'Ada', 'owner')
  const samples = {
    products: 'shirt',
    orders: id,
    customers: id,
    discounts: 'TEN',
    staff: person,
    tax: 'US',
    shipping: '0',
  }
  const pages = features
    .flatMap(({ routes }) => routes)
    .filter((route) => route.method === 'get' && route.path.startsWith('/admin'))
    // A packing slip and the preview of the theme are in the shop's language.
    .filter(({ path }) => !/\/(slip|preview)$/.test(path))
  const left = new Map<string, string>()
  let count = 0
  for (const { path: pattern } of pages) {
    const sample = new Map(Object.entries(samples)).get(pattern.split('/')[2] ?? '') ?? 'picks'
    const path =
      pattern.replace(/:\w+/, sample).replace(/:\w+/, '0') + (pattern === '/admin/search' ? '?q=ada' : '')
    const read = (language: string) =>
      fetchFrom(app, path, { headers: { ...client.headers(), 'accept-language': language } })
    const english = await read('en')
    const translated = await read('de')
    if (english.status !== 200 || !english.text.startsWith('<!doctype')) continue
    count += 1
    for (const text of listTexts(english.text).intersection(listTexts(translated.text)))
      if (!german.has(text) && /\p{Ll}{3}/u.test(text.replace(data, '').replace(names, '')))
        left.set(text, left.get(text) ?? pattern)
  }
  expect([...left].map(([text, pattern]) => `${pattern}: ${text}`)).toEqual([])
  expect(count).toBeGreaterThan(50)
})

test('the admin’s language switch overrides Accept-Language, and redirects only to admin pages', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const page = '/admin/products?q=a%20b&status=draft'
  expect((await clerk.get(page)).text).toContain(`name="next" value="${page.replace('&', '&amp;')}"`)
  const choose = async (next: string) =>
    (await clerk.post('/admin/language', { language: 'de', next })).headers.get('location')
  expect(await choose(page)).toBe(page)
  for (const next of ['//evil.example', '/admin/..//evil.example', '/admin?\r\na: b'])
    expect(await choose(next)).toBe('/admin')
  const { text } = await fetchFrom(app, '/admin', {
    headers: { ...clerk.headers(), 'accept-language': 'en' },
  })
  expect(text).toContain('<html lang="de"')
  expect((await clerk.post('/admin/language', { language: 'xx' })).status).toBe(400)
})
