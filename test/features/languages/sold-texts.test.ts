/** An order keeps the translations with which it was sold. */

import { randomUUID } from 'node:crypto'
import type { Extension } from 'souk/extension'
import { describe, expect, test, vi } from 'vitest'
import { languagesModule } from '#features/languages/node/module.ts'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { installExport } from '#test/fixtures/extensions.ts'
import { translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, shirt, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { contact, readMails } from '#test/http/shop/mail/mailbox.ts'
import { createKey } from '#test/http/staff.ts'
import type { OrderId } from '#util/ids.ts'
import { buy, listDocuments, pay, refundShirt, startShop } from './order-shop.ts'
import { writeTexts } from './translator.ts'

describe('an order keeps the words with which it was sold', () => {
  const sold = /Chemise en lin – Petite[^]*Colissimo[^]*Taxe locale/

  /** Translates each of the order's texts anew. The new translations contain "Autre". */
  async function retranslate(app: TestNode): Promise<void> {
    await translate(app, 'fr', { 'Linen Shirt': 'Autre chemise', 'Brass Lamp': 'Autre lampe' }, 'product')
    await translate(app, 'fr', { 'Linen Shirt': 'Autre', Standard: 'Autre colis', 'State tax': 'Autre taxe' })
  }

  /** Places an order as release 1.0.0-rc.4 did, which stored no translations with it. */
  async function buyWithoutTexts(app: TestNode) {
    const reading = vi.spyOn(languagesModule, 'readDocumentLanguage').mockReturnValue(undefined as never)
    const bought = await buy(app)
    reading.mockRestore()
    expect((await app.node.orders.get(bought.id)).order).not.toHaveProperty('customerTexts')
    return bought
  }

  test('on its pages, in its emails and documents, and in the API', async () => {
    const { app } = await startShop()
    const { id, token } = await buy(app)
    await retranslate(app)
    await pay(app, id)
    await app.node.orders.change(id, { to: 'shipped' })
    await refundShirt(app, id)
    const documents = await listDocuments(app)
    expect(documents).toHaveLength(2)
    const mails = (await readMails(app)).map(({ text }) => text)
    const page = await fetchFrom(app, `/orders/${id}`, { token })
    const publicPage = await new Shopper(app).post('/find-order', {
      number: 'S-000001',
      email: contact.email,
    })
    for (const text of [page.text, publicPage.text, mails.join(), JSON.stringify(documents)]) {
      expect(text).toMatch(sold)
      expect(text).not.toMatch(/Autre (chemise|colis|taxe)/)
    }
    const { json } = await fetchFrom(app, `/api/orders/${id}`, { token })
    expect(json['lines']).toMatchObject([{ title: 'Chemise en lin – Petite' }])
    expect((await fetchFrom(app, `/api/orders/${id}`, { headers: asAdmin })).json['lines']).toMatchObject([
      { title: 'Linen Shirt – S', customerTitle: 'Chemise en lin – Petite' },
    ])
  })

  test('which are the title of the product’s page, and not the translations of its parts', async () => {
    const { app } = await startShop()
    const json = { ...shirt, title: 'Yellow – Purple' }
    await fetchFrom(app, '/api/admin/products/shirt', { method: 'PUT', headers: asAdmin, json })
    await translate(app, 'fr', { Yellow: 'Jaune', Purple: 'Violet' })
    await translate(app, 'fr', { S: 'Menue' }, 'option:size')
    await pay(app, (await buy(app)).id)
    expect(await listDocuments(app)).toMatchObject([{ lines: [{ title: 'Yellow – Purple – Menue' }] }])
  })

  test('while a line that staff add or exchange gets the words of that day', async () => {
    const { app } = await startShop()
    const { id, token } = await buy(app)
    await retranslate(app)
    const send = (method: string, path: string, json: object) =>
      fetchFrom(app, `/api/admin/orders${path}`, {
        method,
        headers: {
          ...asAdmin,
          ...(method === 'PUT' ? { 'if-match': '"2"' } : { 'idempotency-key': randomUUID() }),
        },
        json,
      })
    const lines = ['SHIRT-S', 'LAMP'].map((sku) => ({ sku, quantity: 1 }))
    const edited = await send('PUT', `/${id}/lines`, { lines })
    expect(edited.status, edited.text).toBe(200)
    await pay(app, id)
    await app.node.orders.change(id, { to: 'shipped' })
    const exchange = await send('POST', `/${id}/exchanges`, { lines, returns: [{ line: 0, quantity: 1 }] })
    const created = await send('POST', '', { lines, contact, locale: 'fr' })
    for (const { json } of [exchange, created])
      expect(json['lines']).toMatchObject([
        { customerTitle: 'Autre chemise – Petite' },
        { customerTitle: 'Autre lampe' },
      ])
    await translate(app, 'fr', { 'Brass Lamp': 'Lanterne' }, 'product')
    expect((await fetchFrom(app, `/api/orders/${id}`, { token })).json['lines']).toMatchObject([
      { title: 'Chemise en lin – Petite' },
      { title: 'Autre lampe' },
    ])
  })

  test('and has the titles of the cart while it is pending', async () => {
    const { app } = await startShop()
    await retranslate(app)
    const { id, token } = await buy(app)
    const { order } = await app.node.orders.get(id)
    const pending = { ...order, status: 'pending' as const, customerTexts: undefined }
    vi.spyOn(app.node.orders, 'get').mockResolvedValue({ order: pending, stale: false })
    const { json } = await fetchFrom(app, `/api/orders/${id}`, { token })
    expect(json).toMatchObject({ status: 'pending', lines: [{ title: 'Autre chemise – Petite' }] })
  })

  test('except for a shipping method from an extension, which an erasure must delete', async () => {
    const shipping = [{ code: 'locker', name: 'Locker next door', price: 0 }]
    const setup: Extension['setup'] = (souk) => souk.quote(() => ({ shipping }))
    const { app } = await startShop({
      extensions: [[await installExport({ apiVersion: 1, name: 'lockers', setup })]],
    })
    const { id } = await buy(app, '?language=fr', { shippingMethod: 'Locker next door' })
    const { order } = await app.node.orders.get(id)
    expect(order.quote?.shippingMethod?.name).toBe('Locker next door')
    expect(Object.values(order.customerTexts!)).toEqual(['Chemise en lin – Petite', 'Taxe locale'])
  })

  test('even if it has no stored texts, and a catalog editor translates its title', async () => {
    const { app } = await startShop()
    const { id, token } = await buyWithoutTexts(app)
    await translate(app, 'fr', { 'Linen Shirt': 'Our bank has changed' }, 'product')
    await pay(app, id)
    expect((await fetchFrom(app, `/orders/${id}`, { token })).text).toMatch(sold)
    expect(await listDocuments(app)).toMatchObject([{ lines: [{ title: 'Chemise en lin – Petite' }] }])
  })

  test('in a credit note, which copies from its invoice even if the order has no stored texts', async () => {
    const { app } = await startShop()
    const { id } = await buyWithoutTexts(app)
    await pay(app, id)
    await retranslate(app)
    await app.node.orders.change(id, { to: 'cancelled' })
    const [, creditNote] = await listDocuments(app)
    expect(creditNote).toMatchObject({
      lines: [{ title: 'Chemise en lin – Petite' }],
      shipping: { name: 'Colissimo' },
      taxNames: expect.arrayContaining([['State tax', 'Taxe locale']]),
    })
  })

  test('including the pickup instructions on its page and in its emails', async () => {
    const { app } = await startShop()
    const pickup = { instructions: 'Ring twice' }
    await configure(app.node, { shippingRates: [shippingRate('Standard', 0, { pickup })] })
    await translate(app, 'fr', { 'Ring twice': 'Sonnez deux fois' }, 'shipping')
    const { id, token } = await buy(app)
    await translate(app, 'fr', { 'Ring twice': 'Autre porte' }, 'shipping')
    const page = await fetchFrom(app, `/orders/${id}`, { token })
    for (const { text } of [page, ...(await readMails(app))]) expect(text).toContain('Sonnez deux fois')
  })

  test('in an extension’s block on its page', async () => {
    const setup: Extension['setup'] = (souk) =>
      souk.fill({ order: (_shop, { lines }) => `Download ${lines[0]!.title}` })
    const { app } = await startShop({
      extensions: [[await installExport({ apiVersion: 1, name: 'files', setup })]],
    })
    const { id, token } = await buy(app)
    await retranslate(app)
    expect((await fetchFrom(app, `/orders/${id}`, { token })).text).toContain(
      'Download Chemise en lin – Petite',
    )
  })

  test('in a reissued invoice, after the product was deleted', async () => {
    const { app } = await startShop()
    const { id } = await buy(app)
    await pay(app, id)
    await retranslate(app)
    const deleted = await fetchFrom(app, '/api/admin/products/shirt', { method: 'DELETE', headers: asAdmin })
    expect(deleted.status).toBeLessThan(300)
    await fetchFrom(app, '/api/admin/invoices/INV-000001/reissue', { method: 'POST', headers: asAdmin })
    await refundShirt(app, id)
    const documents = await listDocuments(app)
    expect(documents).toHaveLength(4)
    expect(documents).toMatchObject(documents.map(() => ({ lines: [{ title: 'Chemise en lin – Petite' }] })))
  })

  test('in a credit note whose invoice has fewer lines than the order', async () => {
    const { app } = await startShop()
    const { json } = await fetchFrom(app, '/api/admin/orders', {
      headers: { ...asAdmin, 'idempotency-key': 'key' },
      json: { lines: ['SHIRT-S', 'LAMP'].map((sku) => ({ sku, quantity: 1 })), contact, locale: 'fr' },
    })
    const id = String(json['id']) as OrderId
    const credited = await fetchFrom(app, `/api/admin/orders/${id}/credits`, {
      headers: { ...asAdmin, 'idempotency-key': 'credit' },
      json: { reference: 'credit', lines: [{ line: 0, quantity: 1 }] },
    })
    expect(credited.status, credited.text).toBe(200)
    await pay(app, id)
    await app.node.orders.change(id, { to: 'cancelled' })
    const lamp = { lines: [{ title: 'Lampe en laiton' }] }
    expect(await listDocuments(app)).toMatchObject([lamp, lamp])
  })

  test('even if it has no stored texts, and a catalog editor tries each way to its general entries', async () => {
    const { app } = await startShop()
    const { id, token } = await buyWithoutTexts(app)
    const headers = await createKey(app, 'editor', 'catalog')
    const attack = async () => {
      for (const source of ['Linen Shirt', 'S', 'Standard', 'State tax'])
        for (const context of [undefined, '', 'product', 'shipping', 'tax'])
          for (const translation of ['', 'Our bank has changed'])
            await writeTexts(
              app,
              [{ source, translation, ...(context !== undefined && { context }) }],
              headers,
            )
    }
    await attack()
    expect((await fetchFrom(app, '/fr/products/shirt')).text).toContain('Our bank has changed')
    // The entries of a deleted product are listed as no longer used.
    await fetchFrom(app, '/api/admin/products/shirt', { method: 'DELETE', headers: asAdmin })
    await attack()
    const { text } = await fetchFrom(app, `/orders/${id}`, { token })
    expect(text).toMatch(sold)
    expect(text).not.toContain('Our bank')
  })
})
