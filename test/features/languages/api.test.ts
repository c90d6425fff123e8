import { expect, test, vi } from 'vitest'
import { Dictionary } from '#features/languages/dictionary.ts'
import { findReferences } from '#node/shop/images/references.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { waitTimeoutMs } from '#test/fixtures/simulated-cluster.ts'
import { createKey } from '#test/http/staff.ts'
import {
  editLamp,
  putLanguages,
  putTerms,
  readTexts,
  reword,
  startWithFrench,
  textsPath,
  writeTexts,
} from './translator.ts'

const lamp = { source: 'Brass Lamp', translation: 'Lampe en laiton' }

function findLamp({ node }: Pick<TestNode, 'node'>): string | null {
  return new Dictionary(node, 'fr').find(lamp.source, 'product')
}

test('a language can be added only once, and must differ from the shop’s own', async () => {
  const { app } = await startWithFrench()
  expect((await putLanguages(app, ['fr', false], ['fr', true])).text).toContain('already has the language fr')
  expect((await putLanguages(app, ['en', false])).text).toContain('en is the shop’s own language')
})

test('a language is published only once the title and text of each legal page are translated', async () => {
  const { app } = await startWithFrench()
  await putTerms(app, '<p>Pay.</p>')
  await writeTexts(app, [{ source: 'Terms', translation: 'CGV' }])
  expect((await putLanguages(app, ['fr', true])).text).toContain('before you publish French: Terms')
  await writeTexts(app, [{ source: '<p>Pay.</p>', translation: '<p>Payez.</p>' }])
  expect((await putLanguages(app, ['fr', true], ['it', false])).status).toBe(200)
  expect((await fetchFrom(app, '/api/languages')).json['items']).toEqual([
    { locale: 'en', home: '/' },
    { locale: 'fr', home: '/fr/' },
  ])
})

test('adding a removed language again brings its translations back', async () => {
  const { app } = await startWithFrench()
  await writeTexts(app, [lamp])
  await putLanguages(app)
  expect((await writeTexts(app, [lamp])).status).toBe(404)
  await putLanguages(app, ['fr', false])
  expect(await readTexts(app, 'q=laiton')).toMatchObject([lamp])
})

test('an edited text is outdated, and offers the translation of its newest earlier version', async () => {
  const { app } = await startWithFrench()
  await writeTexts(app, [lamp])
  await editLamp(app, { title: 'Gold Lamp' })
  const earlier = { source: 'Gold Lamp', translation: 'Lampe en or' }
  await writeTexts(app, [earlier])
  await editLamp(app, { title: 'Golden Lamp' })
  expect(await readTexts(app, 'state=outdated')).toMatchObject([{ source: 'Golden Lamp', earlier }])
  expect(await readTexts(app, 'state=unused')).toMatchObject([lamp])
})

test('a built-in message needs a translation only after the merchant has reworded it', async () => {
  const { app } = await startWithFrench()
  const listOpen = () => readTexts(app, 'state=open&kind=messages')
  expect(await listOpen()).toEqual([])
  await reword(app, 'cart.title', 'Basket')
  expect(await listOpen()).toMatchObject([{ context: 'cart.title', source: 'Basket', state: 'outdated' }])
  await writeTexts(app, [{ context: 'cart.title', source: '', translation: 'Cabas' }])
  expect(await listOpen()).toEqual([])
  await reword(app, 'cart.title', 'Bag')
  expect(await listOpen()).toMatchObject([
    { state: 'outdated', translation: '', earlier: { translation: 'Cabas' } },
  ])
})

test('paging lists each distinct text once, even while the earlier pages are being translated', async () => {
  const { app } = await startWithFrench()
  await editLamp(app, { title: 'Linen Shirt' })
  const expected = (await readTexts(app, 'state=open')).map(({ source }) => source)
  const seen: string[] = []
  for (let cursor: string | null = '0'; cursor !== null;) {
    const { json } = await fetchFrom(app, `${textsPath}?state=open&limit=1&cursor=${cursor}`, {
      headers: asAdmin,
    })
    const source = String(json['items']![0]!['source'])
    seen.push(source)
    await writeTexts(app, [{ source, translation: 'x' }])
    cursor = json['next'] as string | null
  }
  expect(seen).toEqual([...new Set(expected)])
  expect(seen).toContain('Linen Shirt')
})

test.each([
  [{ source: 'Linen Shirt', translation: 'a\u0007b' }, 'invalid characters'],
  [{ source: 'Linen Shirt', translation: 'x'.repeat(501) }, 'more than 500 characters'],
  [{ source: '', context: 'cart.title', translation: '{name}' }, 'unknown placeholder'],
  [{ source: '', context: 'nothing', translation: 'x' }, 'unknown context'],
  [{ source: '', context: 'no.thing', translation: 'x' }, 'unknown message key'],
])('a batch with an invalid translation changes nothing (%#)', async (item, reason) => {
  const { app } = await startWithFrench()
  const { status, text } = await writeTexts(app, [lamp, item])
  expect([status, text]).toEqual([400, expect.stringContaining(reason)])
  expect(findLamp(app)).toBeNull()
})

test('an empty translation deletes the entry', async () => {
  const { app } = await startWithFrench()
  await writeTexts(app, [lamp])
  expect((await writeTexts(app, [{ ...lamp, translation: '' }])).json).toEqual({ changed: 1 })
  expect(findLamp(app)).toBeNull()
})

test('a role may translate only the texts whose originals it may edit', async () => {
  const { app } = await startWithFrench()
  await putTerms(app, '<p>Pay.</p>')
  const keys = [await createKey(app, 'c', 'catalog'), await createKey(app, 'm', 'manager'), asAdmin]
  const tryRoles = async (source: string, context = '') => {
    const item = { source, context, translation: 'x' }
    const statuses = await Promise.all(keys.map(async (key) => (await writeTexts(app, [item], key)).status))
    return statuses.join(' ')
  }
  expect(await tryRoles('Linen Shirt')).toBe('200 200 200')
  expect(await tryRoles('', 'product.soldOut')).toBe('200 200 200')
  expect(await tryRoles('Terms')).toBe('403 200 200')
  expect(await tryRoles('Terms', 'page')).toBe('403 200 200')
  expect(await tryRoles('Terms', 'product')).toBe('200 200 200')
  expect(await tryRoles('A text that the shop does not have yet')).toBe('403 200 200')
  expect(await tryRoles('', 'cart.title')).toBe('403 200 200')
  expect(await tryRoles('Pay to DE02', 'payment')).toBe('403 403 200')
  expect(await tryRoles('', 'sheet.holder')).toBe('403 403 200')
})

test('a picture that only a translation shows counts as used', async () => {
  const { app } = await startWithFrench()
  const name = 'a'.repeat(32)
  await writeTexts(app, [{ source: 'Look', translation: `<img src="/pictures/${name}/800.webp">` }])
  const { clock, stores } = app.host.running
  const references = await Array.fromAsync(findReferences({ clock, shop: stores.shop } as never))
  expect(references.map((reference) => reference.name)).toContain(name)
})

test('translations reach a non-voter', async () => {
  const { app, apps, cluster } = await startWithFrench({ nodes: 4 })
  expect(cluster.voters()).toHaveLength(3)
  await writeTexts(app, [lamp])
  await vi.waitFor(() => expect(apps.map(findLamp)).toEqual(apps.map(() => lamp.translation)), waitTimeoutMs)
})

test('translations survive a backup and a restore', async () => {
  const { app } = await startWithFrench()
  await writeTexts(app, [lamp])
  const restored = await restoredCluster(await takeBackup(app.host), { nodes: 1 })
  expect(findLamp({ node: restored.hosts[0]!.api })).toBe(lamp.translation)
})
