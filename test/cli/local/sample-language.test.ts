/** The second language of the sample shop. */

import { expect, test } from 'vitest'
import { sampleCollections, sampleHome } from '#cli/local/sample/collections.ts'
import { addSampleLanguage } from '#cli/local/sample/language.ts'
import { createSampleSettings, readSampleCatalog, samplePaymentMethods } from '#cli/local/sample/shop.ts'
import { Dictionary } from '#features/languages/dictionary.ts'
import { translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'

async function send(app: TestNode, method: string, path: string, json?: object) {
  const response = await fetchFrom(app, path, { method, headers: asAdmin, ...(json && { json }) })
  expect(response.status, response.text).toBe(200)
  return response.json
}

async function addLanguage(app: TestNode): Promise<void> {
  await addSampleLanguage({
    getAdmin: async <Body>(path: string) => (await send(app, 'GET', path)) as Body,
    writeJson: async <Body>(method: string, path: string, body?: object) =>
      (await send(app, method, path, body)) as Body,
  })
}

/** Starts a shop with a lamp, the sample's home page and its second language. */
async function startSmallSample() {
  const { app } = await stockedShop()
  await send(app, 'PUT', '/api/admin/home', { ...sampleHome, button: null, collections: [] })
  await addLanguage(app)
  const remove = async () => {
    await send(app, 'POST', '/api/admin/sample/remove', {})
    return {
      languages: (await send(app, 'GET', '/api/admin/languages'))['languages'],
      heading: new Dictionary(app.node, 'fr').find(sampleHome.heading, 'home'),
    }
  }
  return { app, remove }
}

test('every text of the sample is translated, and French is published', async () => {
  const { app } = await startShop()
  await fetchFrom(app, '/api/admin/import', {
    headers: asAdmin,
    type: 'text/csv',
    body: readSampleCatalog(2),
  })
  const parts = {
    'checkout-settings': createSampleSettings({ currency: 'USD', digits: 2 }),
    'payment-methods': samplePaymentMethods,
    ...Object.fromEntries(
      Object.entries(sampleCollections).map(([name, one]) => [`collections/${name}`, one]),
    ),
    home: sampleHome,
  }
  for (const [path, json] of Object.entries(parts))
    await fetchFrom(app, `/api/admin/${path}`, { method: 'PUT', headers: asAdmin, json })
  await addLanguage(app)
  expect((await send(app, 'GET', '/api/admin/languages/fr/texts?state=open'))['items']).toEqual([])
  const { text } = await fetchFrom(app, '/fr', { headers: { accept: 'text/html' } })
  for (const french of ['Fait main, fait pour durer', 'Nos coups de cœur', 'Kilim indigo'])
    expect(text).toContain(french)
})

test.each([
  ['fr-BE', 'en'],
  ['de', 'fr'],
])('a shop in %s gets %s, also if the launch is repeated', async (own, second) => {
  const { app } = await startShop()
  await send(app, 'PUT', '/api/admin/shop', { locale: own })
  for (const _attempt of [1, 2]) await addLanguage(app)
  expect((await send(app, 'GET', '/api/languages'))['items']).toMatchObject([
    { locale: own },
    { locale: second },
  ])
})

test('removing the sample removes its language with its translations', async () => {
  const { remove } = await startSmallSample()
  expect(await remove()).toEqual({ languages: [], heading: null })
})

test('removing the sample keeps the translations if the shop has orders', async () => {
  const { app, remove } = await startSmallSample()
  await placeGuestOrder(app, 'Ann')
  expect(await remove()).toEqual({ languages: [], heading: 'Fait main, fait pour durer' })
})

test('removing the sample keeps a language in which the merchant has translated a text', async () => {
  const { app, remove } = await startSmallSample()
  await translate(app, 'fr', { Lamp: 'Lampe' })
  expect((await remove()).languages).toEqual([{ locale: 'fr', isPublished: true }])
})
