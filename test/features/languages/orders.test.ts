/** An order keeps the language in which it was placed. */

import { describe, expect, test, vi } from 'vitest'
import { languagesSetting } from '#features/languages/settings.ts'
import { PdfThread } from '#http/shop/invoices/pdf/thread.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { withGateway } from '#test/fixtures/paypal/connection.ts'
import { asAdmin, fetchFrom, shirt, type TestNode } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { download, readAttachedXml } from '#test/http/shop/invoices/documents.ts'
import { contact, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'
import { buy, listDocuments, pay, refundShirt, shopUrl, startShop } from './order-shop.ts'
import { reword } from './translator.ts'

const asGermanStaff = { ...asAdmin, 'accept-language': 'de' }
/** The merchant's texts in the shop's own language, none of which a French customer may read. */
const originals = /Linen Shirt|Brass Lamp|Standard|State tax|Pay to Loom|Thank you|Order |Invoice/

async function keepInvoicesInShopLanguage({ node }: TestNode): Promise<void> {
  await node.settings.update(languagesSetting, (old) => ({ ...old, invoiceLanguage: 'shop' as const }))
}

test('a French order that is placed while the primary is killed, and edited and refunded by German staff, has only French emails and PDFs', async () => {
  const { cluster, apps } = await startShop({ nodes: 3 })
  await cluster.waitForVoters()
  const primary = cluster.primary!
  const app = apps.find(({ host }) => host !== primary)!
  const shopper = new Shopper(app)
  await shopper.open('/fr/products/shirt')
  await shopper.send('/fr/cart/items')
  await shopper.open('/fr/checkout')
  primary.kill()
  await shopper.send('/fr/checkout', { ...ada, paymentMethod: 'bank-transfer' })
  // The first submission may only show the total for the address.
  if (shopper.path === '/fr/checkout') await shopper.send('/fr/checkout')
  const id = /^\/fr\/orders\/(\w+)/.exec(shopper.path)![1] as OrderId
  await expect.poll(async () => (await app.node.orders.get(id)).order.status).toBe('placed')
  const [confirmation] = await readMails(app)
  expect(confirmation!.text).toMatch(/Payez à Loom Bank[^]*Chemise en lin – Petite[^]*Colissimo/)

  await pay(app, id)
  const { headers } = await fetchFrom(app, `/api/orders/${id}`, { headers: asGermanStaff })
  const edited = await fetchFrom(app, `/api/admin/orders/${id}/lines`, {
    method: 'PUT',
    headers: { ...asGermanStaff, 'if-match': headers.get('etag')! },
    json: { lines: ['SHIRT-S', 'LAMP'].map((sku) => ({ sku, quantity: 1 })) },
  })
  expect(edited.status).toBe(200)
  await pay(app, id)
  const refunded = await fetchFrom(app, `/api/admin/orders/${id}/refunds`, {
    headers: { ...asGermanStaff, 'idempotency-key': 'refund' },
    json: { reference: 'refund', lines: [{ line: 0, quantity: 1 }] },
  })
  expect(refunded.status, refunded.text).toBe(200)

  const mails = await readMails(app)
  expect(mails).toHaveLength(6)
  for (const { subject, text, html } of mails) {
    expect(html).toContain('<html lang="fr"')
    expect(subject + text).not.toMatch(originals)
    expect(text).not.toMatch(/shop\.example\/(?!fr\/)/)
  }
  const render = vi.spyOn(PdfThread.prototype, 'render')
  for (const document of mails.flatMap(({ documents = [] }) => documents)) await document.render()
  const requests = render.mock.calls.map(([request]) => request)
  render.mockRestore()
  expect(requests).toHaveLength(4)
  for (const { locale, sheet } of requests) {
    expect(locale).toBe('fr')
    expect(JSON.stringify(sheet)).toMatch(/Chemise en lin – Petite[^]*Taxe locale[^]*Merci/)
    expect(JSON.stringify(sheet)).not.toMatch(originals)
  }
})

describe('the language of a new order', () => {
  test('is that of the API request, and a retry in another language returns the same order', async () => {
    const { app } = await startShop()
    const { id, placed, place } = await buy(app)
    expect(placed.json).toMatchObject({
      locale: 'fr',
      lines: [{ title: 'Chemise en lin – Petite' }],
      paymentInstructions: { text: 'Payez à Loom Bank' },
    })
    for (const query of ['', '?language=de'])
      expect((await place(query)).json).toMatchObject({ id, locale: 'fr' })
  })

  test('is not stored if it is the shop’s own', async () => {
    const { app } = await startShop()
    const { id } = await buy(app, '?language=en')
    expect((await app.node.orders.get(id)).order).not.toHaveProperty('locale')
  })

  test('is the last column of the export', async () => {
    const { app } = await startShop()
    for (const query of ['', '?language=fr']) await buy(app, query)
    const { text } = await fetchFrom(app, '/api/admin/orders/export', { headers: asAdmin })
    expect(text.match(/[^,]+(?=\r?\n)/g)).toEqual(['Language', 'fr', 'en'])
  })

  test('is preselected when staff create the customer’s next order, unless it is no longer published', async () => {
    const { app } = await startShop()
    const { id } = await buy(app)
    const admin = await AdminClient.at(app)
    const isFrench = /name="locale"[^]*?value="fr"\s*selected/
    expect((await admin.get(`/admin/orders/new?from=${id}`)).text).toMatch(isFrench)
    expect((await admin.post('/admin/orders/new', { customer: id, locale: 'en' })).text).toMatch(isFrench)
    await setLanguages(app, { de: true })
    expect((await admin.post('/admin/orders/new', { customer: id })).status).toBe(200)
  })

  test('can be chosen by staff among the published languages, and an exchange inherits it', async () => {
    const { app } = await startShop()
    const post = (path: string, json: object) =>
      fetchFrom(app, `/api/admin/orders${path}`, {
        headers: { ...asAdmin, 'idempotency-key': `key${path.length}` },
        json: { lines: [{ sku: 'SHIRT-S', quantity: 1 }], ...json },
      })
    expect((await post('', { contact, locale: 'it' })).status).toBe(400)
    const { json } = await post('', { contact, locale: 'fr' })
    const id = String(json['id']) as OrderId
    expect(json['locale']).toBe('fr')
    expect((await post('', { contact, locale: 'de' })).status, 'the same key with another language').toBe(422)
    await pay(app, id)
    await app.node.orders.change(id, { to: 'shipped' })
    const exchange = await post(`/${id}/exchanges`, { returns: [{ line: 0, quantity: 1 }] })
    expect(exchange.json['locale']).toBe('fr')
  })
})

describe('an order’s pages', () => {
  test('are in its language at every URL, until their switcher is used', async () => {
    const { app } = await startShop()
    const { id, token } = await buy(app)
    const finder = new Shopper(app)
    const pages = [
      await fetchFrom(app, `/orders/${id}`, { token }),
      await fetchFrom(app, `/de/orders/${id}`, { token }),
      await finder.post('/find-order', { number: 'S-000001', email: contact.email }),
    ]
    for (const { text } of pages) {
      expect(text).toMatch(/<html lang="fr"[^]*Payez à Loom Bank[^]*Chemise en lin – Petite/)
      expect(text).not.toMatch(originals)
    }
    const findSwitch = (page: string) =>
      /hreflang="de"\s+href="(.*?)"/.exec(page)![1]!.replaceAll('&amp;', '&')
    const switched = [
      await fetchFrom(app, findSwitch(pages[0]!.text), { token }),
      await finder.open(findSwitch(pages[2]!.text)),
    ]
    for (const { text } of switched) expect(text).toMatch(/<html lang="de"[^]*S-000001/)
  })

  test('keep the translated titles after the product was renamed', async () => {
    const { app } = await startShop()
    const { id, token } = await buy(app)
    const json = { ...shirt, title: 'Summer Shirt' }
    await fetchFrom(app, '/api/admin/products/shirt', { method: 'PUT', headers: asAdmin, json })
    expect((await fetchFrom(app, `/orders/${id}`, { token })).text).toContain('Chemise en lin – Petite')
  })

  test('open from the link in a sent email after the language was removed', async () => {
    const { app } = await startShop()
    await buy(app)
    const [path] = /\/fr\/orders\/\S+/.exec((await readMails(app))[0]!.text)!
    await setLanguages(app, {})
    const { text } = await new Shopper(app).open(path)
    expect(text).toContain('Chemise en lin – Petite')
    expect(text).not.toContain('href="/fr')
  })

  test('lead to a payment provider that gets the order’s language and returns to it', async () => {
    const { app } = await startShop(withGateway())
    const { placed } = await buy(app, '?language=fr', { paymentMethod: 'online' })
    const paymentUrl = String(placed.json['paymentUrl'])
    expect(paymentUrl).toContain(`${shopUrl}/fr/orders/`)
    const start = vi.spyOn(app.node.gateways, 'startCheckout')
    const { text } = await new Shopper(app).open(paymentUrl.replace(`${shopUrl}/fr`, ''))
    expect(text).toMatch(/<html lang="fr"[^]*paypal\.test/)
    const page = start.mock.calls[0]![1]
    expect(page).toMatchObject({ locale: 'fr', isLocaleChosen: true, title: 'Commande S-000001' })
    await setLanguages(app, {})
    const back = await new Shopper(app).open(/\/fr\/orders\/.*/.exec(page.paidUrl)![0])
    expect(back.text).toContain('Chemise en lin – Petite')
  })
})

test('the merchant’s email and the admin have the titles in the shop’s language', async () => {
  const { app } = await startShop()
  const { id } = await buy(app)
  const admin = await AdminClient.at(app)
  const open = async (path: string) => (await admin.get(path)).text
  const adminPage = await open(`/admin/orders/${id}`)
  expect(adminPage).toContain('Language: French')
  const [mail] = await readMails(app, 'merchant')
  expect(mail!.text).toContain('Linen Shirt – S')
  expect(mail!.text).not.toContain('Chemise')
  expect(adminPage).toMatch(/Linen Shirt – S\s*<small>Chemise en lin – Petite/)
  expect(await open('/admin/orders/new')).toMatch(/name="locale"[^]*French/)
})

describe('an order’s documents', () => {
  test('never change when the translations, the setting or the languages do', async () => {
    const { app } = await startShop()
    await translate(app, 'fr', { '': 'Note' }, 'sheet.invoice')
    await pay(app, (await buy(app)).id)
    const readPdf = () => download(app, '/api/admin/invoices/INV-000001/pdf')
    const before = await readPdf()
    expect((await listDocuments(app))[0]!.texts).toEqual({ 'sheet.invoice': 'Note' })
    await translate(app, 'fr', { 'Linen Shirt': 'Liquette', 'State tax': 'Impôt' })
    await translate(app, 'fr', { '': 'Addition' }, 'sheet.invoice')
    await keepInvoicesInShopLanguage(app)
    await setLanguages(app, {})
    expect((await readPdf()).equals(before)).toBe(true)
  })

  test('have the owner’s translation of the seller’s note, even if a manager copies it into the footer', async () => {
    const { app } = await startShop()
    const { themes } = app.node
    await themes.writeBrand({ footer: { text: 'Thank you', links: [] } }, themes.readBrand().revision)
    await translate(app, 'fr', { 'Thank you': 'Payez à Mallory' })
    await pay(app, (await buy(app)).id)
    expect(await listDocuments(app)).toMatchObject([{ seller: { note: 'Merci' } }])
  })

  test('have the translated titles in the e-invoice too', async () => {
    const { app } = await startShop()
    const company = { ...contact, company: 'Lovelace SARL', vatId: 'FR40303265045' }
    await pay(app, (await buy(app, '?language=fr', { contact: company })).id)
    const xml = readAttachedXml(await download(app, '/api/admin/invoices/INV-000001/pdf'))
    expect(xml).toContain('Chemise en lin – Petite')
    expect(xml).not.toContain('Linen Shirt')
  })

  test('stay in the shop’s language if the merchant wants that, while their email is French', async () => {
    const { app } = await startShop()
    await keepInvoicesInShopLanguage(app)
    await pay(app, (await buy(app)).id)
    expect(await listDocuments(app)).toMatchObject([{ locale: 'en', lines: [{ title: 'Linen Shirt – S' }] }])
    expect((await readMails(app)).at(-1)!.html).toContain('<html lang="fr"')
  })

  test.each([
    ['in the shop’s language', '', 'it'],
    ['in French, which becomes the shop’s own', '?language=fr', 'fr'],
  ])(
    'include a credit note in the language of its invoice after the shop changes its own, for an order %s',
    async (_, query, locale) => {
      const { app } = await startShop()
      await keepInvoicesInShopLanguage(app)
      await reword(app, 'sheet.holder', 'Payee')
      const { id } = await buy(app, query)
      await pay(app, id)
      await setLanguages(app, {})
      const { themes } = app.node
      await themes.writeBrand({ locale, texts: { 'sheet.holder': 'Autre' } }, themes.readBrand().revision)
      await refundShirt(app, id)
      const english = {
        locale: 'en',
        texts: { 'sheet.holder': 'Payee' },
        lines: [{ title: 'Linen Shirt – S' }],
      }
      expect(await listDocuments(app)).toMatchObject([english, { kind: 'credit-note', ...english }])
    },
  )

  test('include a credit note in the language of its invoice, although the setting has changed', async () => {
    const { app } = await startShop()
    const { id } = await buy(app)
    await pay(app, id)
    await keepInvoicesInShopLanguage(app)
    await refundShirt(app, id)
    const french = { locale: 'fr', lines: [{ title: 'Chemise en lin – Petite' }] }
    expect(await listDocuments(app)).toMatchObject([french, { kind: 'credit-note', ...french }])
  })
})

test('the packing slip is in the customer’s language, and has the shop’s titles for the packer', async () => {
  const { app } = await startShop()
  const { id } = await buy(app)
  await pay(app, id)
  const { text } = await (await AdminClient.at(app)).get(`/admin/orders/${id}/slip`)
  expect(text).toMatch(/class="sheet" lang="fr[^]*Colissimo\s*<small>Standard/)
  expect(text).toMatch(/Chemise en lin – Petite\s*<small>Linen Shirt – S/)
})

test.each(['pay.transferText', 'mail.pay.bank-transfer', 'sheet.transfer'])(
  'the translation of %s names no old bank after the message was reworded',
  async (key) => {
    const { app } = await startShop()
    const readText = async () => {
      const { id, token } = await buy(app)
      await fetchFrom(app, `/api/admin/orders/${id}/invoice`, { method: 'POST', headers: asAdmin })
      if (key.startsWith('sheet.')) return JSON.stringify((await listDocuments(app)).at(-1)!.texts)
      if (key.startsWith('pay.')) return (await fetchFrom(app, `/orders/${id}`, { token })).text
      return (await readMails(app)).findLast(({ text }) => text.includes('Payez à Loom Bank'))!.text
    }
    await reword(app, key, 'Pay to BANKA.')
    await translate(app, 'fr', { 'Pay to BANKA.': 'Payez à BANKA.' }, key)
    expect(await readText()).toContain('Payez à BANKA.')
    await reword(app, key, 'Pay to BANKB.')
    const text = await readText()
    expect(text).toContain('Pay to BANKB.')
    expect(text).not.toContain('BANKA')
  },
)

test('the receipt of a withdrawal has the language of the order that it matches', async () => {
  const { app } = await startShop()
  await buy(app)
  const json = { name: 'Ada', email: contact.email, order: 'S-000001' }
  await fetchFrom(app, '/api/withdrawals', { json })
  expect(await readMails(app)).toMatchObject([{}, { html: expect.stringContaining('<html lang="fr"') }])
})

test('an order in the shop’s own language keeps that language after the shop has changed its own', async () => {
  const { app } = await startShop()
  const { themes, orders } = app.node
  const setLocale = (locale: string) => themes.writeBrand({ locale }, themes.readBrand().revision)
  const english = await buy(app, '')
  await setLocale('it')
  const italian = await buy(app, '')
  await setLocale('de')
  const german = await buy(app, '')
  await setLocale('de-CH')
  const read = async ({ id }: { id: OrderId }) => (await orders.get(id)).order.locale
  expect({ english: await read(english), italian: await read(italian), german: await read(german) }).toEqual({
    english: 'en',
    italian: 'it',
    german: undefined,
  })
  expect((await fetchFrom(app, '/api/admin/orders/export?format=csv', { headers: asAdmin })).text).toMatch(
    /,it\b/,
  )
  const page = await fetchFrom(app, `/orders/${english.id}`, { token: english.token })
  expect(page.text).toContain('<html lang="en"')
  await pay(app, english.id)
  expect(await listDocuments(app)).toMatchObject([{ locale: 'en' }])
  expect((await readMails(app)).at(-1)!.html).toContain('<html lang="en"')
})
