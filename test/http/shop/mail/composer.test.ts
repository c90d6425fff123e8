import { randomUUID } from 'node:crypto'
import sharp from 'sharp'
import { expect, test } from 'vitest'
import { legalSetting } from '#node/shop/content/legal.ts'
import type { Brand } from '#node/shop/theme/schema/brand.ts'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { toSvg } from '#test/fixtures/logos.ts'
import { fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import { contact, mailingShop, order, readMails } from './mailbox.ts'

async function setBrand({ node: { settings } }: TestNode, brand: Brand): Promise<void> {
  await settings.write(brandSetting, brand, settings.read(brandSetting).revision)
}

test('an email has the shop’s language, texts, colors and time zone', async () => {
  const app = await mailingShop()
  await configure(app.node, { timeZone: 'Asia/Tokyo' })
  const texts = { 'mail.placed.title': 'Danke schön!' }
  await setBrand(app, { name: 'Möbel Müller', locale: 'de', accent: '#8a1c4b', texts })
  await order(app)

  const [mail] = await readMails(app)
  expect(mail).toMatchObject({ senderName: 'Möbel Müller', subject: 'Ihre Bestellung S-000001' })
  for (const part of ['lang="de"', 'Danke schön!', 'background-color:#8a1c4b', '112,80', 'GMT+9'])
    expect(mail?.html).toContain(part)
})

test('an email supports dark mode only if the shop’s theme does', async () => {
  const app = await mailingShop()
  await order(app)
  expect((await readMails(app))[0]?.html).not.toContain('dark')
  await publishTheme(app, { darkMode: true })
  expect((await readMails(app))[0]?.html).toContain('prefers-color-scheme:dark')
})

test('the text of a French email has a space before each colon', async () => {
  const app = await mailingShop()
  await setBrand(app, { locale: 'fr' })
  await order(app)
  expect(new Set((await readMails(app))[0]?.text.match(/.:(?=\s)/g))).toEqual(new Set(['\u00a0:']))
})

test('text typed by shoppers or staff cannot inject HTML or a header into an email', async () => {
  const app = await mailingShop()
  const markup = '"><script>alert(1)</script>'
  const texts = { 'mail.placed.subject': `{number}\r\nBcc: x@example.org`, 'mail.viewOrder': markup }
  await setBrand(app, { name: `${markup}\nBcc: x`, texts })
  await configure(app.node, { seller: { name: markup, address: markup, taxId: '', note: '' } })
  const { id } = await order(app, { contact: { ...contact, name: markup }, note: markup })
  await app.node.orders.change(id, { to: 'shipped', shipment: { carrier: 'UPS', tracking: markup } })

  const mails = [...(await readMails(app)), ...(await readMails(app, 'merchant'))]
  expect(mails).toHaveLength(3)
  for (const { html, subject, senderName } of mails) {
    expect(html).toContain('&lt;script&gt;')
    expect(html).not.toContain('<script')
    expect(subject + senderName).not.toMatch(/[\r\n]/)
  }
})

test('the logo is attached as an opaque PNG, and the shop’s name replaces a logo that can’t be shown', async () => {
  const app = await mailingShop()
  await order(app)
  const create = { width: 300, height: 100, channels: 4, background: '#00000000' } as const
  const base64 = (await sharp({ create }).webp().toBuffer()).toString('base64')
  await setBrand(app, { logo: { type: 'image/webp', base64 } })

  const [mail] = await readMails(app)
  const logo = mail?.attachments[0]
  expect(mail?.html.match(/ src="[^"]*"|url\(/g)).toEqual([` src="cid:${logo?.cid}"`])
  expect(await sharp(logo?.content).metadata()).toMatchObject({
    format: 'png',
    hasAlpha: false,
    isPalette: true,
  })

  for (const type of ['image/svg+xml', 'image/png'] as const) {
    await setBrand(app, { logo: { type, base64: btoa(toSvg('red')) } })
    expect(await readMails(app)).toMatchObject([
      { attachments: [], html: expect.not.stringContaining('<img') },
    ])
  }
})

test('an order confirmation includes the full legal texts only if the shop sells in the EEA', async () => {
  const app = await mailingShop()
  const { settings } = app.node
  const text =
    '<h2>Period</h2><p>14&nbsp;days,<br>\n see <a href="/pages/form">the form</a>.</p>' +
    '<ol><li><p>One</p><li>Two</ol>'
  await app.node.content.replacePages([{ name: 'returns', title: 'Returns', text }], 0)
  await settings.write(legalSetting, { ...legalSetting.initial, pages: { withdrawal: 'returns' } }, 0)
  await order(app)

  expect((await readMails(app))[0]?.text).toContain(
    'Period\n\n14 days,\nsee the form (https://shop.example/pages/form).\n\n1. One\n2. Two\n',
  )
  await configure(app.node, { shippingRates: [shippingRate('Standard', 500)] })
  const [domestic] = await readMails(app)
  expect(domestic?.text).toContain('Returns:\nhttps://shop.example/pages/returns')
  expect(domestic?.text).not.toMatch(/Period|\/withdraw/)
})

test('the receipt for a withdrawal repeats the text that was typed only if it goes to the email address of a paid order', async () => {
  const app = await mailingShop()
  await app.node.orders.change((await order(app)).id, { to: 'paid', reference: 'p' })
  for (const email of [contact.email, 'stranger@example.org']) {
    const json = { name: 'Buy pills', email, order: 'S-000001', items: 'pills.example' }
    await fetchFrom(app, '/api/withdrawals', { json, headers: { 'idempotency-key': randomUUID() } })
  }

  const [full, short] = (await readMails(app)).slice(2)
  expect(full?.text).toMatch(/Received: .*\d:\d\d.*UTC[^]*Buy pills[^]*pills\.example/)
  expect(short).toMatchObject({ to: 'stranger@example.org', text: expect.stringContaining('S-000001') })
  expect(full!.text).not.toContain('leaves out')
  expect(short!.text).toContain('leaves out')
  expect(JSON.stringify(short)).not.toMatch(/pills|Lovelace|token=/)
  expect((await readMails(app, 'merchant')).slice(1)).toMatchObject([
    { subject: 'Withdrawal from order S-000001' },
    { text: expect.stringMatching(/doesn’t match[^]*Buy pills/) },
  ])
})

test('a password reset link is emailed only while it is valid, and a change of email address notifies the previous address', async () => {
  const app = await mailingShop()
  const account = { email: contact.email, password: 'correct horse' }
  const token = String((await fetchFrom(app, '/api/accounts', { json: account })).json['token'])
  await fetchFrom(app, '/api/password-resets', { json: { email: account.email } })
  const link = expect.stringContaining('https://shop.example/new-password?token=')
  expect(await readMails(app)).toMatchObject([{ to: account.email, text: link }])

  const json = { email: 'new@example.org', password: account.password }
  expect((await fetchFrom(app, '/api/account/email', { method: 'PUT', token, json })).status).toBe(200)
  expect(await readMails(app)).toMatchObject([
    { to: account.email, subject: 'Your email address at Souk was changed' },
  ])
  expect(await readMails(app, 'merchant')).toEqual([])
})

test('emails about an unpaid order omit the text typed at checkout, while the shipping notice of a paid order shows the address', async () => {
  const app = await mailingShop()
  const text = 'pills.example'
  const typed = { name: text, address: text, city: text, region: text, postalCode: text, phone: text }
  const request = { contact: { ...contact, ...typed }, note: text }
  const { orders } = app.node
  await orders.change((await order(app, request)).id, { to: 'cancelled' })
  await orders.change((await order(app, { ...request, paymentMethod: 'on-delivery' })).id, { to: 'shipped' })
  const { number } = await order(app, request)
  const json = { name: text, email: contact.email, order: number, items: text }
  await fetchFrom(app, '/api/withdrawals', { json, headers: { 'idempotency-key': randomUUID() } })

  const mails = await readMails(app)
  expect(mails).toHaveLength(6)
  expect(JSON.stringify(mails)).not.toContain(text)
  const paid = await order(app, request)
  await orders.change(paid.id, { to: 'paid', reference: 'p' })
  await orders.change(paid.id, { to: 'shipped' })
  expect((await readMails(app)).at(-1)?.text).toContain(text)
})
