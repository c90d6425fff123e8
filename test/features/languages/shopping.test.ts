/** What a shopper causes outside of an order: emails, redirects, API requests and the texts of extensions. */

import { expect, test } from 'vitest'
import gift from '#examples/extensions/gift.ts'
import { checkTranslation } from '#features/languages/actions.ts'
import { subscribersModule } from '#features/subscribers/node/module.ts'
import { getBuiltInMessages } from '#http/core/ui/i18n/messages.ts'
import { subscriptions } from '#node/ops/extensions/channel.ts'
import { setStock } from '#test/fixtures/checkout.ts'
import { install, installExport } from '#test/fixtures/extensions.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { callAdmin, newBuyer } from '#test/http/ops/extensions/buyer.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { password } from '#test/http/staff.ts'
import { startTranslatedShop } from './translated-shop.ts'

const { email } = ada
const french = getBuiltInMessages('fr')

/** Returns the language of the newest email, and the paths of its links. */
async function readLastMail(app: TestNode) {
  const { html, text } = (await readMails(app)).at(-1)!
  const paths = [...text.matchAll(/https:\/\/shop\.example(\/[^\s?]*)/g)].map(([, path]) => path!)
  return { language: /<html[^>]* lang="(\w+)"/.exec(html)?.[1], paths, text }
}

test('an email about an account has the language of the page on which it was requested', async () => {
  const app = await startTranslatedShop()
  const shopper = new Shopper(app)
  await shopper.post('/fr/register', { email, password })
  expect((await readLastMail(app)).paths).toContain('/fr/verify-email')
  await fetchFrom(app, '/api/password-resets', { json: { email } })
  expect(await readLastMail(app)).toMatchObject({ language: 'en' })
  await fetchFrom(app, '/api/password-resets?language=fr', { json: { email } })
  expect((await readLastMail(app)).paths).toContain('/fr/new-password')
  await shopper.open('/fr/account/email')
  await shopper.send('/fr/account/email', { email: 'new@example.org', password })
  expect(await readLastMail(app)).toMatchObject({
    language: 'fr',
    text: expect.not.stringContaining('/new-password'),
  })
})

test('a subscription stores the French wording that the shopper saw, and is confirmed in French', async () => {
  const app = await startTranslatedShop()
  await translate(app, 'fr', { '': 'Oui, écrivez-moi.' }, 'subscribe.consent')
  const shopper = new Shopper(app)
  expect((await shopper.open('/fr/')).text).toContain('Oui, écrivez-moi.')
  await shopper.send('/fr/subscribe', { email })
  await shopper.open(/\/fr\/subscribe\/confirm\S+/.exec((await readLastMail(app)).text)![0])
  await shopper.send('/fr/subscribe/confirm')
  expect(await app.node.servicesOf(subscribersModule).subscribers.find(email)).toMatchObject({
    status: 'subscribed',
    wording: 'Oui, écrivez-moi.',
  })
})

test('the receipt of a withdrawal has the language of its form, while the merchant’s copy does not', async () => {
  const app = await startTranslatedShop()
  await fetchFrom(app, '/api/withdrawals?language=fr', { json: { name: 'Ada', email, order: 'the lamp' } })
  expect(await readMails(app)).toMatchObject([{ subject: french['mail.withdrawal.subject'] }])
  expect((await readMails(app, 'merchant'))[0]!.html).toContain('lang="en"')
})

test('the back-in-stock example writes in the language in which the shopper asked', async () => {
  const app = await startTranslatedShop()
  await expect.poll(() => app.node.records.list(subscriptions)).toHaveLength(1)
  const shopper = new Shopper(app)
  const { text } = await shopper.open('/fr/products/shirt?sku=SHIRT-M')
  const path = /\/fr\/back-in-stock\/[^"]+/.exec(text)![0]
  await shopper.post(path, { email })
  await shopper.open(/\/fr\/back-in-stock\/\S+/.exec((await readLastMail(app)).text)![0])
  await shopper.send(path)
  const clerk = await AdminClient.at(app)
  expect((await clerk.get('/admin/ext/back-in-stock/requests')).text).toContain('Qx shirt, Qx M')
  await setStock(app.node, 'SHIRT-M', 3)
  await expect
    .poll(async () => (await readMails(app)).at(-1)!.subject)
    .toBe('Fr Back in stock: Fr shirt, Fr M')
  expect(await readLastMail(app)).toMatchObject({
    language: 'fr',
    paths: expect.arrayContaining(['/fr/products/shirt']),
  })
})

test('the API of the cart translates titles, and adds labels for the names that an order sends back', async () => {
  const app = await startTranslatedShop()
  const { token } = await newBuyer(app)
  const cart = await fetchFrom(app, '/api/cart?language=fr', { token })
  expect(cart.json['items']).toMatchObject([{ title: 'Fr shirt – Fr S' }])
  expect((await fetchFrom(app, '/api/cart/quote?language=fr', { token, json: {} })).json).toMatchObject({
    shippingOptions: [{ name: 'Qx post' }, { name: 'Qx pickup' }],
    labels: { 'Qx post': 'Fr post', 'Qx ring twice': 'Fr ring twice' },
  })
})

test('the merchant of a French-only shop finds and rewords the text of an extension', async () => {
  const { app } = await stockedShop({ extensions: [[await installExport(gift)]] })
  await app.node.themes.writeBrand({ locale: 'fr' }, 0)
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  expect((await shopper.open('/checkout')).text).toContain('Message cadeau')
  const clerk = await AdminClient.at(app)
  const path = '/admin/texts?q=message+cadeau'
  const form = readFormFields((await clerk.get(path)).text, 'settings-form')
  const name = Object.keys(form).find((one) => one.includes('extension.'))!
  expect((await clerk.post(path, { ...form, [name]: 'Pour {name}' })).text).toContain('nknown placeholder')
  await clerk.post(path, { ...form, [name]: 'Petit mot' })
  expect((await shopper.open('/checkout')).text).toContain('Petit mot')
})

test('an extension’s text counts as translated in its built-in languages, and must keep its placeholders', async () => {
  const texts = { left: { en: '{count} left', fr: 'Plus que {count}' }, gone: 'All gone' }
  const { app } = await stockedShop({ extensions: [[await install((souk) => souk.texts(texts))]] })
  await setLanguages(app, { fr: true })
  expect((await callAdmin(app, 'GET', 'languages/fr/texts?q=extension.')).json['items']).toMatchObject([
    { source: '{count} left', state: 'translated', builtIn: 'Plus que {count}' },
    { source: 'All gone', state: 'missing' },
  ])
  const change = {
    source: '{count} left',
    context: 'extension',
    place: 'extension.a',
    translation: 'Encore {nombre}',
  }
  expect(checkTranslation({ ...change, permission: 'settings:write' })).not.toBeNull()
})

test('rewording an extension’s text outdates its translation, until staff keep it', async () => {
  const text = { en: 'Free wrapping', fr: 'Emballage offert' }
  const extension = await install((souk) => {
    souk.texts({ text })
    souk.fill({ footer: (shop) => shop.t(text) })
  })
  const { app } = await stockedShop({ extensions: [[extension]] })
  await setLanguages(app, { fr: true })
  const clerk = await AdminClient.at(app)
  const save = async (path: string, wording: string) => {
    const form = readFormFields((await clerk.get(path)).text, 'settings-form')
    const name = Object.keys(form).find((one) => one.includes('extension.'))!
    const { headers } = await clerk.post(path, { ...form, [name]: wording })
    return (await clerk.get(headers.get('location')!)).text
  }
  const readFooter = async () =>
    /Emballage offert|Wrapping for \d/.exec((await fetchFrom(app, '/fr/')).text)?.[0]
  const saved = await save('/admin/texts?q=wrapping', 'Wrapping for 2')
  expect(saved).toContain('instead of “Emballage offert”, which translated “Free wrapping”')
  expect(await readFooter()).toBe('Wrapping for 2')
  await clerk.post('/admin/languages/keep', { [/name="(keep\.[^"]+)"/.exec(saved)![1]!]: 'on' })
  expect(await readFooter()).toBe('Emballage offert')
  await save('/admin/texts?q=wrapping', 'Wrapping for 3')
  expect(await readFooter()).toBe('Wrapping for 3')
  await save('/admin/texts?q=wrapping', '')
  expect(await readFooter()).toBe('Emballage offert')
})

test('an extension shows its own text if the merchant’s translation has a wrong placeholder', async () => {
  const text = { en: '{count} left', fr: 'Plus que {count}' }
  const extension = await install((souk) => souk.fill({ footer: (shop) => shop.t(text, { count: 2 }) }))
  const { app } = await stockedShop({ extensions: [[extension]] })
  await setLanguages(app, { fr: true })
  await translate(app, 'fr', { [text.en]: 'Encore {nombre}' })
  expect((await fetchFrom(app, '/fr/')).text).toContain('Plus que 2')
})

test('a redirect below the prefix of a published language stays in that language, and never loops', async () => {
  const { app } = await stockedShop()
  await setLanguages(app, { fr: true })
  await callAdmin(app, 'PATCH', 'products/lamp', { handle: 'light' })
  const stored = {
    '/fr/chemise': '/products/shirt',
    '/fr/products/lamp': '/products/lamp',
    '/fr/products/gone': '/products/gone',
    '/fr/products/a': '/products/b',
    '/fr/products/b': '/products/a',
    '/older': '/old',
    '/old': '/products/shirt',
    '/paris': '/fr/products/shirt',
  }
  for (const [path, target] of Object.entries(stored))
    expect((await callAdmin(app, 'POST', 'redirects', { path, target })).status, path).toBeLessThan(300)
  const expected = {
    '/fr/chemise': '/fr/products/shirt',
    '/fr/products/lamp': '/fr/products/light',
    '/fr/produit/shirt/': '/fr/products/shirt',
    '/fr/older?utm_source=a': '/fr/products/shirt?utm_source=a',
    '/fr/products/shirt?variant=123456789': '/fr/products/shirt',
    '/paris': '/fr/products/shirt',
    '/it/products/shirt': '/products/shirt',
    '/fr/products/gone': null,
    '/fr/products/a': null,
  }
  for (const [path, location] of Object.entries(expected))
    expect((await fetchFrom(app, path)).headers.get('location'), path).toBe(location)
})

test('the admin’s host sends a French URL to the storefront, and the shoppers’ port serves it', async () => {
  const http = { publicUrl: 'https://shop.example', adminUrl: 'https://admin.example' }
  const { app } = await stockedShop({ http })
  await setLanguages(app, { fr: true })
  const { headers } = await app.app.fetch(new Request('https://admin.example/fr/cart'))
  expect(headers.get('location')).toBe('https://shop.example/fr/cart')
  const { port } = await listenLocally(app.app, { audience: 'shoppers' })
  expect(await (await fetch(`http://127.0.0.1:${port}/fr/cart`)).text()).toContain('<html lang="fr"')
})

test('the service worker has a waiting page for each published language', async () => {
  const { app } = await stockedShop()
  await fetchFrom(app, '/assets/worker.js')
  await setLanguages(app, { fr: true })
  const { text, headers } = await fetchFrom(app, '/assets/worker.js')
  expect(text).toContain(french['frame.waitingTitle'])
  expect(headers.get('service-worker-allowed')).toBe('/')
})
