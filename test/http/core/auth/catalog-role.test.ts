/** The role `catalog` puts no words of the branding on an order, an email or an invoice. */

import { expect, test } from 'vitest'
import { getBuiltInMessages } from '#http/core/ui/i18n/messages.ts'
import { isCatalogText } from '#http/shop/content/permissions.ts'
import type { Brand } from '#node/shop/theme/schema/brand.ts'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'

const marker = 'IBAN XX00'
const stored = { name: 'Basar', footer: { links: [] }, texts: { 'pay.transferText': 'Please\npay.' } }

async function start() {
  const { app } = await stockedShop()
  await app.node.settings.write(brandSetting, stored, 0)
  const request = { method: 'PUT', headers: asAdmin, json: { role: 'catalog' } }
  const token = String((await fetchFrom(app, '/api/admin/keys/bo', request)).json['key'])
  const put = (change: Brand) =>
    fetchFrom(app, '/api/admin/shop', { method: 'PUT', token, json: { ...stored, ...change } })
  return { app, token, put, read: () => app.node.settings.read(brandSetting).value }
}

test('the catalog role can’t change or remove the shop’s name, language, logo, footer or any text about orders', async () => {
  const { put, read } = await start()
  const changes: Brand[] = [
    { name: marker },
    { locale: 'de' },
    { logo: { type: 'image/svg+xml', base64: btoa('<svg/>') } },
    { footer: { text: marker, links: [] } },
    { texts: {} },
    ...['pay.transferText', 'mail.pay.bank-transfer', 'sheet.transfer', 'catalog.title'].map((key) => ({
      texts: { ...stored.texts, [key]: marker },
    })),
  ]
  for (const change of changes) expect([change, (await put(change)).status]).toEqual([change, 403])
  expect(read()).toEqual(stored)
})

test('no branding that the catalog role can change appears on an order’s pages or in its emails', async () => {
  const { app, put } = await start()
  await configure(app)
  const keys = Object.keys(getBuiltInMessages('en')).filter(isCatalogText)
  const texts = { ...stored.texts, ...Object.fromEntries(keys.map((key) => [key, marker])) }
  expect((await put({ description: marker, accent: '#8a1c4b', texts })).status).toBe(200)
  expect((await fetchFrom(app, '/products')).text).toContain(marker)
  const { id, token } = await buyLamps(app)
  for (const path of ['/orders', `/orders/${id}`, `/orders/${id}/invoices/INV-000001`]) {
    const { status, text } = await fetchFrom(app, path, { token })
    expect(status, path).toBe(200)
    expect(text.slice(text.indexOf('<body'))).not.toContain(marker)
  }
  expect(JSON.stringify(await readMails(app))).not.toContain(marker)
})

test('the catalog role’s branding forms change only the permitted fields, and preserve the others', async () => {
  const { app, token, read } = await start()
  const clerk = new AdminClient(app)
  await clerk.post('/admin/login', { token })
  const post = async (change: object): Promise<number> => {
    const fields = readFormFields((await clerk.get('/admin/shop')).text, 'brand-form')
    const body = new FormData()
    for (const [name, value] of Object.entries({ ...fields, ...change })) body.set(name, value)
    const encoded = new Response(body)
    const type = encoded.headers.get('content-type') ?? ''
    return (
      await fetchFrom(app, '/admin/shop', { headers: clerk.headers(), type, body: await encoded.text() })
    ).status
  }
  expect(await post({ description: 'Spices' })).toBe(303)
  expect(await post({ name: marker })).toBe(403)
  const texts = '/admin/texts?group=pay'
  expect((await clerk.get(texts)).text).not.toContain('name="texts.')
  const { revision } = app.node.settings.read(brandSetting)
  await clerk.post(texts, { revision: String(revision), 'texts.pay.now': marker })
  expect(read()).toEqual({ ...stored, description: 'Spices' })
})
