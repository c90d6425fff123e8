/** The setup checklist, and the removal of the sample shop. */

import { expect, test, vi } from 'vitest'
import { sampleCollections, sampleHome } from '#cli/local/sample/collections.ts'
import { createSampleSettings, samplePaymentMethods } from '#cli/local/sample/shop.ts'
import type { Checklist } from '#features/setup/checklist.ts'
import { legalPageKinds, legalSetting } from '#node/shop/content/legal.ts'
import { taxRate } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { asAdmin, fetchFrom, lamp, startShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const code = { value: { type: 'percent', percent: '10' } }
const untaxedElsewhere = taxRate('*', '0', { exemption: { reason: 'not-registered', note: '' } })
const product = { title: 'Sample', variants: [{ price: lamp.variants[0]!.price }] }

async function openAdmin() {
  const { app, cluster } = await startShop()
  const send = async (method: string, path: string, json?: object) => {
    const response = await fetchFrom(app, `/api/admin/${path}`, {
      method,
      headers: asAdmin,
      ...(json && { json }),
    })
    expect(response.status, path).toBeLessThan(300)
    return response.json
  }
  const read = async () => (await send('GET', 'setup')) as unknown as Checklist
  const listOpen = async () =>
    (await read()).steps.filter(({ status }) => status === 'open').map(({ id }) => id)
  return { app, cluster, send, read, listOpen, clerk: await AdminClient.at(app) }
}

/** Opens a shop with the launcher's sample, but with three products. */
async function openSample() {
  const shop = await openAdmin()
  const { send } = shop
  const products = ['a', 'b', 'c']
  for (const handle of products) await send('PUT', `products/${handle}`, product)
  await send('PUT', 'checkout-settings', createSampleSettings({ currency: 'USD', digits: 2 }))
  await send('PUT', 'payment-methods', samplePaymentMethods)
  for (const name of ['ONE', 'TWO']) await send('PUT', `discounts/${name}`, code)
  for (const [handle, collection] of Object.entries(sampleCollections))
    await send(
      'PUT',
      `collections/${handle}`,
      'products' in collection ? { ...collection, products } : collection,
    )
  await send('PUT', 'home', sampleHome)
  await shop.app.node.currency.put(zloty)
  await send('POST', 'sample', { products })
  await send('POST', 'sample', {
    discounts: ['ONE', 'TWO'],
    collections: Object.keys(sampleCollections),
    settings: ['home', 'seller', 'payments', 'shippingRates', 'taxRates', 'currencies'],
  })
  return shop
}

const steps = [
  'storefront',
  'products',
  'seller',
  'shipping',
  'tax',
  'payment',
  'email',
  'legal',
  'alerts',
  'backups',
]

test('sample content completes no checklist step, and one click removes all of it except the shipping and tax rates', async () => {
  const { app, clerk, read, listOpen } = await openSample()
  for (const path of ['/admin/checkout', '/admin/payments']) {
    const fields = readFormFields((await clerk.get(path)).text, 'settings-form')
    expect((await clerk.post(path, fields)).status).toBe(303)
  }
  expect(await listOpen()).toEqual(['sample', ...steps])
  expect((await clerk.get('/admin')).text).toContain('Removes 3 products, 2 discounts, 5 collections')
  for (const _attempt of [1, 2]) expect((await clerk.post('/admin/setup/remove-sample', {})).status).toBe(303)

  expect(await listOpen()).toEqual(steps)
  expect([...app.node.catalog.allProducts()]).toEqual([])
  expect(app.node.quotes.settings().value.seller).toBeNull()
  expect(app.node.currency.listFurther()).toEqual([])
  expect((await app.node.discounts.list('', 10)).items).toEqual([])
  expect((await clerk.get('/admin/payments')).text).not.toContain('Souk Sample Shop')
  expect((await fetchFrom(app, '/', { headers: { accept: 'text/html' } })).text).not.toMatch(
    /Made by hand|favorites|Kitchen/,
  )
  expect((await read()).sample).toMatchObject({ shippingRates: 3, taxRates: 4 })
})

test('removing the sample content preserves everything that the merchant added or edited', async () => {
  const { app, send, listOpen } = await openSample()
  const { quotes, catalog, discounts } = app.node
  await send('PATCH', 'products/a', { title: 'Mine now' })
  await send('DELETE', 'products/b')
  await send('PUT', 'products/b', product)
  await send('PUT', 'products/own', product)
  await send('PUT', 'discounts/TWO', { value: { type: 'percent', percent: '20' } })
  await send('PUT', 'collections/gifts', { ...sampleCollections.gifts, title: 'Presents' })
  await send('PUT', 'home', {
    ...sampleHome,
    heading: 'Hello',
    button: { ...sampleHome.button, label: 'Go' },
  })
  const bankTransfer = { enabled: true, instructions: 'IBAN DE02' }
  await send('PUT', 'payment-methods', { ...samplePaymentMethods, bankTransfer })
  const own = { name: 'Ada', address: '1 Main St', city: 'Austin', region: 'TX', postalCode: '78701' }
  await quotes.update((now) => ({ ...now, seller: { ...now.seller!, ...own } }))
  expect(await listOpen()).toEqual(['sample', ...steps.filter((id) => id !== 'products')])

  await send('POST', 'sample/remove', {})
  expect([...catalog.allProducts()].map(({ handle }) => handle)).toEqual(['a', 'b', 'own'])
  expect((await discounts.list('', 10)).items).toMatchObject([{ code: 'TWO' }])
  expect((await send('GET', 'collections'))['items']).toMatchObject([{ title: 'Presents' }])
  expect(await send('GET', 'home')).toMatchObject({
    heading: 'Hello',
    text: '',
    button: null,
    collections: [],
  })
  expect(await send('GET', 'payment-methods')).toEqual({
    bankTransfer,
    onDelivery: { enabled: false, instructions: '' },
  })
  expect(quotes.settings().value.seller).toEqual({ ...own, taxId: '', note: '' })
  expect(await listOpen()).toEqual(['storefront', 'shipping', 'tax', 'email', 'legal', 'alerts', 'backups'])
})

test('the shipping and tax steps are done once the merchant keeps the sample’s rates, or deletes them and enters their own', async () => {
  const { app, clerk, listOpen } = await openSample()
  const { quotes } = app.node
  const { taxRates } = quotes.settings().value
  const own = { ...taxRates[1]!, region: 'CA' }
  await quotes.update((now) => ({ ...now, taxRates: [...taxRates, own] }))
  expect(await listOpen()).toContain('tax')
  await clerk.post('/admin/setup/keep-rates', { rates: 'shippingRates' })
  await clerk.post('/admin/setup/delete-rates', { rates: 'taxRates' })
  expect(quotes.settings().value).toMatchObject({ taxRates: [own], shippingRates: { length: 3 } })
  await quotes.update((now) => ({ ...now, taxRates: [...taxRates.slice(1), untaxedElsewhere] }))
  expect(await listOpen()).toEqual([
    'sample',
    'storefront',
    'products',
    'seller',
    'payment',
    'email',
    'legal',
    'alerts',
    'backups',
  ])
})

test('the dashboard shows the checklist until every step is done or skipped', async () => {
  const { app, cluster, clerk, send, read, listOpen } = await openAdmin()
  const isShown = async () => (await clerk.get('/admin')).text.includes('Get ready to sell')
  expect(await listOpen()).toEqual(steps)
  for (const { path } of (await read()).steps) {
    expect((await clerk.get(path)).status, path).toBe(200)
  }
  await send('PUT', 'products/draft', { ...product, status: 'draft' })
  expect(await listOpen()).toEqual(steps)
  await send('PUT', 'products/own', product)
  await send('PUT', 'shop', { name: 'Kiln & Co' })
  await send('PUT', 'checkout-settings', createSampleSettings({ currency: 'USD', digits: 2 }))
  await send('PUT', 'payment-methods', { onDelivery: { enabled: true } })
  expect(await listOpen()).toContain('tax')
  await app.node.quotes.update((now) => ({ ...now, taxRates: [...now.taxRates.slice(1), untaxedElsewhere] }))
  await app.node.content.putPage({ name: 'law', title: 'Law', text: 'Text' }, {})
  cluster.network.hasSmtp = () => true
  await send('PUT', 'mail/settings', {
    senderAddress: 'a@shop.test',
    merchantAddress: 'b@shop.test',
    revision: 0,
  })
  await send('POST', 'alerts/test')
  await send('POST', 'setup/skip', { step: 'backups', skipped: true })
  await expect.poll(listOpen).toEqual(['legal'])
  expect(await isShown()).toBe(true)

  expect((await clerk.post('/admin/setup/skip', { step: 'nothing' })).status).toBe(400)
  await clerk.post('/admin/setup/skip', { step: 'legal' })
  expect((await read()).ready).toBe(true)
  expect(await isShown()).toBe(false)
  expect((await clerk.get('/admin/setup')).text).toContain('Undo: Add your legal pages')
  await clerk.post('/admin/setup/unskip', { step: 'legal' })
  expect(await isShown()).toBe(true)
  const pages = Object.fromEntries(legalPageKinds.map((kind) => [kind, 'law']))
  await app.node.settings.update(legalSetting, (legal) => ({ ...legal, pages }))
  expect(await isShown()).toBe(false)
})

test('the step for backups is done once a copy is in the bucket, and not by merely configuring one', async () => {
  const { app, listOpen } = await openAdmin()
  const view = app.node.cluster.view()
  const backup = { location: 'abc', copiedAt: null, ageMs: null, lagMs: 0, error: null, isBehind: false }
  const spy = vi.spyOn(app.node.cluster, 'view').mockReturnValue({ ...view, backup })
  expect(await listOpen()).toContain('backups')
  spy.mockReturnValue({ ...view, backup: { ...backup, copiedAt: '2027-01-01T00:00:00Z', ageMs: 1 } })
  expect(await listOpen()).not.toContain('backups')
})

test('an empty list of orders to ship links to the orders that await payment', async () => {
  const { clerk } = await openSample()
  const hint = 'View orders that await payment'
  expect((await clerk.get('/admin/orders?open=to-ship&sort=oldest')).text).toContain(hint)
  expect((await clerk.get('/admin/orders?open=to-ship&q=ada')).text).not.toContain(hint)
})

test('the dashboard asks for the recovery file until its code is entered, and asks again when the file changes', async () => {
  let current = 'ABCD-0123'
  const { app } = await startShop({ http: { readRecoveryCode: () => current } })
  const clerk = await AdminClient.at(app)
  const readDashboard = async () => (await fetchFrom(app, '/admin', { headers: clerk.headers() })).text
  const post = (path: string, json: object) =>
    fetchFrom(app, `/api/admin/setup/${path}`, { headers: asAdmin, json })
  expect((await post('skip', { step: 'recovery', skipped: true })).status).toBe(400)
  expect((await post('recovery-file', { code: 'ABCD-0124' })).status).toBe(400)
  expect(await readDashboard()).toContain('Without it, no backup can be restored')
  expect(await readDashboard()).not.toContain(current)
  expect((await post('recovery-file', { code: '# Code: abcd 0123' })).status).toBe(200)
  expect(await readDashboard()).not.toContain('/etc/souk/recovery-file')
  current = 'ABCD-4567'
  expect(await readDashboard()).toContain('Copy /etc/souk/recovery-file again')
})
