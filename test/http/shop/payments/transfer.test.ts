/** The bank account of transfers, and its QR code. */

import sharp from 'sharp'
import { expect, test } from 'vitest'
import { createEpcMatrix } from '#http/shop/orders/payment/epc-qr.ts'
import { createTransferQr } from '#http/shop/orders/payment/transfer.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'

const account = { holder: 'Basar GmbH', iban: 'DE89370400440532013000', bic: 'COBADEFFXXX', bank: '' }
const erika = {
  email: 'e@example.org',
  name: 'Erika',
  address: 'Weg 1',
  postalCode: '51147',
  city: 'Köln',
  country: 'DE',
}

test('the PNG of a transfer’s QR code matches its matrix and has a margin, and exists only for euros', async () => {
  const way = {
    method: 'bank-transfer',
    amount: 1_680,
    reference: 'S-000001',
    instructions: '',
    payBy: null,
    account,
  } as const
  const { data, info } = await sharp(createTransferQr(way, 'EUR')!.png)
    .extractChannel(0)
    .raw()
    .toBuffer({ resolveWithObject: true })
  const rows = createEpcMatrix(account, 1_680, 'S-000001')!
  expect(rows.map((row, y) => row.map((_, x) => data[(8 * y + 36) * info.width + 8 * x + 36] === 0))).toEqual(
    rows,
  )
  expect(info.width).toEqual(8 * (rows.length + 8))
  expect(data[0]).toBe(255)
  expect(createTransferQr(way, 'CHF')).toBeNull()
})

test('the order page, email, API and invoice all show the bank account, and the order search finds the payment reference', async () => {
  const { app } = await startShop({
    nodeConfig: { currency: 'EUR' },
    http: { publicUrl: 'https://shop.example' },
  })
  const admin = (path: string, json?: object) =>
    fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...(json && { method: 'PUT', json }) })
  await admin('products/mug', {
    title: 'Mug',
    variants: [{ sku: 'MUG', price: { amount: 1_190, currency: 'EUR' } }],
  })
  await admin('payment-methods', {
    bankTransfer: { enabled: true, account: { ...account, iban: 'de89 3704 0044 0532 0130 00' } },
  })
  await configure(app)
  await app.node.settings.write(mailSetting, { senderAddress: 'shop@shop.example', merchantAddress: null }, 0)
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'MUG', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  const details = /Basar GmbH[^]*DE89 3704 0044 0532 0130 00[^]*COBADEFFXXX[^]*S-000001/
  expect((await shopper.send('/checkout', erika)).text).toMatch(details)
  expect(shopper.text).toContain('src="data:image/png;base64,')
  const [mail] = await readMails(app)
  expect(mail).toMatchObject({
    text: expect.stringMatching(details),
    html: expect.stringContaining('"cid:payment-qr@shop"'),
  })
  expect(mail!.attachments).toMatchObject([{ cid: 'payment-qr@shop' }])
  const id = /o\w{32}/.exec(shopper.path)![0] as OrderId
  expect((await admin(`orders/${id}`)).json['paymentInstructions']).toMatchObject({
    account,
    qrCode: expect.stringContaining('\nEUR16.80\n\n\nS-000001'),
  })
  expect((await admin('orders?q=S000001')).json['items']).toMatchObject([{ id }])
  await (await AdminClient.at(app)).post(`/admin/orders/${id}/invoice`, {})
  expect(app.host.stores.shop.invoices.get('INV-000001')?.payment?.account).toEqual(account)
})

test('an invalid payment setting gets an error at its field, and changes nothing', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const form = {
    ...readFormFields((await clerk.get('/admin/payments')).text, 'settings-form'),
    bankTransfer: 'on',
    ...account,
  }
  const wrong = { iban: 'DE89370400440532013001', bic: 'COBA', holder: '', countries: 'DE, Austria' }
  for (const [name, value] of Object.entries(wrong)) {
    const { status, text } = await clerk.post('/admin/payments', { ...form, [name]: value })
    expect(status).toBe(400)
    expect(text.match(/id="\w+-error"/g)).toEqual([`id="${name}-error"`])
  }
  expect(app.node.payments.settings().revision).toBe(0)
  await clerk.post('/admin/payments', { ...form, countries: 'de at,' })
  expect(app.node.payments.settings().value).toMatchObject({
    bankTransfer: { account },
    onDelivery: { countries: ['DE', 'AT'] },
  })
})

test('a Swiss QR-IBAN is refused, and an ordinary Swiss account in a euro shop gets a request for its BIC', async () => {
  const { app } = await startShop({ nodeConfig: { currency: 'EUR' } })
  const save = (iban: string) => {
    const json = { bankTransfer: { enabled: true, account: { holder: 'Basar AG', iban } } }
    return fetchFrom(app, '/api/admin/payment-methods', { method: 'PUT', headers: asAdmin, json })
  }
  expect((await save('ch44 3199 9123 0008 8901 2')).json['errors']).toMatchObject([
    { path: 'bankTransfer.account.iban', message: expect.stringContaining('ordinary IBAN') },
  ])
  expect((await save('CH93 0076 2011 6238 5295 7')).status).toBe(200)
  const owner = await AdminClient.at(app)
  expect((await owner.get('/admin/payments')).text).toContain('Enter your BIC')
})
