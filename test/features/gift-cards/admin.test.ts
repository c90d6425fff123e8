/** What staff and tills do with gift cards, and what the books say about them. */

import { describe, expect, test } from 'vitest'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { setBrand } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, guest, type TestNode, followLink } from '#test/fixtures/shop.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'
import {
  callAdmin,
  contact,
  euros,
  issue,
  order,
  readBalance,
  startCardShop,
  toWords,
  switchMailOn,
} from './card-shop.ts'

const pay = (app: TestNode, id: string, amount: number) =>
  callAdmin(app, `orders/${id}/payments`, { reference: 'bank', amount: euros(amount) })
const lookUp = (app: TestNode, code: string) => callAdmin(app, 'gift-cards/lookup', { code })
const readSecret = ({ text }: { text: string }): string => /class="secret" value="([^"]+)"/.exec(text)![1]!

/** Fills in the refund form. Returns its summary, and the function that confirms it. */
async function draftRefund(clerk: AdminClient, id: string, fields: Record<string, string>) {
  const path = `/admin/orders/${id}/refund`
  const form = { ...readFormFields((await clerk.get(path)).text, 'refund'), ...fields }
  const page = await clerk.post(path, form)
  const confirm = /name="confirm" value="([^"]+)"/.exec(page.text)![1]!
  return { summary: toWords(page), confirm: (more = {}) => clerk.post(path, { ...form, ...more, confirm }) }
}

test('staff issue, find, correct, replace and close a card, once each, and the audit log says so', async () => {
  const { app } = await startCardShop()
  const clerk = await AdminClient.at(app)
  const form = { key: 'k', amount: '50', currency: 'EUR', email: 'bo@example.org' }
  const code = readSecret(await clerk.post('/admin/gift-cards/new', form))
  expect(readSecret(await clerk.post('/admin/gift-cards/new', form))).toBe(code)
  const path = (await clerk.post('/admin/gift-cards', { q: code })).headers.get('location')!
  for (const q of ['bo@example.org', code.slice(-4)])
    expect((await clerk.get(`/admin/gift-cards?q=${q}`)).text).toContain(path)

  const correction = { key: 'c', sign: '-1', amount: '26.90', note: 'Lost order' }
  for (const _ of [1, 2]) await clerk.post(path, correction)
  expect(toWords(await clerk.get(path))).toMatch(/Corrected .*Zoë · Lost order −€26.90 €23.10/)
  expect((await clerk.post(path, { ...correction, key: 'd' })).status).toBe(409)

  const replaced = readSecret(await clerk.post(`${path}/replace`, { key: 'r', email: '' }))
  expect((await lookUp(app, code)).status).toBe(404)
  await clerk.post(`${path}/close`, {})
  expect((await lookUp(app, replaced)).json).toMatchObject({ status: 'closed', balance: euros(0) })
  expect(toWords(await clerk.get('/admin/audit-log?type=gift-card'))).toMatch(
    /closed.*code replaced.*corrected.*issued/,
  )
})

test('a till’s repeated requests issue and debit once, and a debit needs the balance and the currency', async () => {
  const { app } = await startCardShop()
  const card = await issue(app, 5_000, { reference: 'receipt-1' })
  expect(await issue(app, 5_000, { reference: 'receipt-1' })).toEqual(card)
  const debit = (reference: string, amount: object) =>
    callAdmin(app, `gift-cards/${card.id}/debits`, { reference, amount })
  for (const _ of [1, 2])
    expect((await debit('receipt-2', euros(2_000))).json).toMatchObject({
      amount: euros(-2_000),
      balance: euros(3_000),
    })
  expect((await debit('receipt-2', euros(1))).json['type']).toBe('/problems/key-reused')
  expect((await debit('receipt-3', euros(3_001))).json['type']).toBe('/problems/gift-card-changed')
  expect((await debit('receipt-3', { amount: 1, currency: 'USD' })).status).toBe(400)
  await callAdmin(app, `gift-cards/${card.id}/returns`, { reference: 'receipt-4', amount: euros(500) })
  expect((await callAdmin(app, `gift-cards/${card.id}/movements`)).json['items']).toHaveLength(3)
  expect(await readBalance(app, card.id)).toBe(3_500)
})

test('a till sells no card until the merchant has confirmed how cards are taxed', async () => {
  const { app } = await startCardShop()
  await app.node.settings.update(giftCardSetting, () => ({ isMultiPurpose: false }))
  await expect(issue(app, 5_000)).rejects.toThrow('first confirm')
})

describe('an order’s page', () => {
  test('the refund form says what goes to the card, and what staff must send', async () => {
    const { app } = await startCardShop()
    const clerk = await AdminClient.at(app)
    const card = await issue(app, 5_000)
    const { id } = await order(app, { JACKET: 1 }, [card.code])
    await pay(app, id, 10_000)
    const preview = await callAdmin(app, `orders/${id}/refunds/preview`, {
      lines: [{ line: 0, quantity: 1 }],
    })
    expect(preview.json).toMatchObject({ amount: euros(15_000), giftCards: [{ amount: euros(5_000) }] })
    const { summary, confirm } = await draftRefund(clerk, id, { 'quantity-0': '1' })
    expect(summary).toContain(`…${card.code.slice(-4)} gets €50.00. Send only the other €100.00 yourself.`)
    expect((await confirm()).status).toBe(400)
    expect((await confirm({ reference: 'back' })).status).toBe(303)
    expect(await readBalance(app, card.id)).toBe(5_000)
    expect((await readMails(app)).at(-1)!.text).toMatch(new RegExp(`…${card.code.slice(-4)}\\W+€50.00`))
  })

  test('the cards’ shares have the shop’s format of prices, like the amounts beside them', async () => {
    const { app } = await startCardShop()
    await setBrand(app, { locale: 'de' })
    const clerk = await AdminClient.at(app)
    const { id } = await order(app, { JACKET: 1 }, [(await issue(app, 5_000)).code])
    await pay(app, id, 10_000)
    expect(toWords(await clerk.get(`/admin/orders/${id}`))).toMatch(/Gift card …\w+: 50,00 €/)
    const { summary } = await draftRefund(clerk, id, { 'quantity-0': '1' })
    expect(summary).toContain('gets 50,00 €. Send only the other 100,00 €')
  })

  test('a refund goes to Stripe first, and then to the card, also if the form is sent twice', async () => {
    const stripe = new StripeConnection()
    await stripe.gateway.load()
    const { app } = await startCardShop({ gateways: [stripe.gateway] })
    const card = await issue(app, 5_000)
    const { id, placed } = await order(app, { JACKET: 1 }, [card.code])
    const { pathname, search } = new URL(String(placed.json['paymentUrl']))
    const { text, headers } = await followLink(app, pathname + search)
    stripe.account.pay(/https:\/\/checkout.stripe.test[\w/]+/.exec(headers.get('location') ?? text)![0])
    const readPayment = async () => (await callAdmin(app, `orders/${id}`)).json['payment']
    await expect.poll(readPayment).toBe('paid')
    const { summary, confirm } = await draftRefund(await AdminClient.at(app), id, { 'quantity-0': '1' })
    expect(summary).toMatch(/Stripe returns €100.00 .* gets €50.00/)
    for (const _ of [1, 2]) expect(toWords(await confirm())).toBe('')
    await expect.poll(readPayment).toBe('refunded')
    expect(await readBalance(app, card.id)).toBe(5_000)
    const mail = (await readMails(app)).find(({ subject }) => subject.includes('canceled'))!
    expect(mail.text).toMatch(/refunded €50.00[^]*€100.00/)
    expect(mail.text).not.toContain('€150.00')
  })

  test('after an exchange, staff and the shopper read that the rest goes back to the card', async () => {
    const { app } = await startCardShop()
    const clerk = await AdminClient.at(app)
    const card = await issue(app, 5_000)
    const { id, token } = await order(app, { BOOK: 1 }, [card.code])
    await callAdmin(app, `orders/${id}/shipments`, { reference: 'parcel' })
    const exchange = { returns: [{ line: 0, quantity: 1 }], lines: [{ sku: 'MUG', quantity: 1 }] }
    const headers = { ...asAdmin, 'idempotency-key': 'exchange' }
    await fetchFrom(app, `/api/admin/orders/${id}/exchanges`, { headers, json: exchange })
    const remark = new RegExp(`You will receive a refund[^]{1,40}Gift card …${card.code.slice(-4)}\\W+€8.00`)
    const readPage = async () => toWords(await fetchFrom(app, `/orders/${id}`, { token }))
    expect(await readPage()).toMatch(remark)
    expect((await readMails(app)).at(-1)!.text).toMatch(remark)
    expect(toWords(await clerk.get(`/admin/orders/${id}`))).toContain('gets €8.00. Refund €8.00')
    await clerk.post(`/admin/orders/${id}`, { status: 'refunded', key: 'r', amount: '8.00', toCards: 'true' })
    expect(await readBalance(app, card.id)).toBe(3_110)
    expect(await readPage()).not.toMatch(remark)
  })

  test('staff get the code of store credit only while the shop can’t mail it', async () => {
    const shop = await startCardShop()
    const { app } = shop
    const clerk = await AdminClient.at(app)
    const { id } = await order(app, { JACKET: 1 })
    await pay(app, id, 15_000)
    const { summary, confirm } = await draftRefund(clerk, id, { 'quantity-0': '1', isStoreCredit: 'true' })
    expect(summary).toContain('hand over the code')
    await confirm()
    const [path] = /\/admin\/gift-cards\/\w+/.exec((await clerk.get(`/admin/orders/${id}`)).text)!
    const code = /Code to hand over (\S+)/.exec(toWords(await clerk.get(path)))![1]!
    expect((await lookUp(app, code)).json['balance']).toMatchObject(euros(15_000))
    await switchMailOn(shop)
    expect((await clerk.get(path)).text).not.toContain(code)
  })

  test('a charged-back purchase says that its credit was taken off the card', async () => {
    const { app } = await startCardShop()
    const { id } = await order(app, { CARD: 1 })
    await pay(app, id, 5_000)
    await callAdmin(app, `orders/${id}/chargebacks`, { reference: 'back', amount: euros(5_000) })
    const page = toWords(await (await AdminClient.at(app)).get(`/admin/orders/${id}`))
    expect(page).toContain('Taken off the gift cards')
    expect(page).not.toMatch(/Rounding|names no item|Void credit/)
  })

  test('a purchase of a card offers to void a credit only until it is paid', async () => {
    const { app } = await startCardShop()
    const clerk = await AdminClient.at(app)
    const { id } = await order(app, { CARD: 1 })
    await callAdmin(app, `orders/${id}/credits`, { reference: 'less', amount: euros(1_000) })
    expect((await clerk.get(`/admin/orders/${id}`)).text).toContain('Void credit')
    await pay(app, id, 4_000)
    expect((await clerk.get(`/admin/orders/${id}`)).text).not.toContain('Void credit')
  })

  test.for(['close', 'replace'])(
    'after “%s”, a refund names the card that gets the money',
    async (action) => {
      const { app } = await startCardShop()
      const clerk = await AdminClient.at(app)
      const card = await issue(app, 5_000)
      const { id, token } = await order(app, { BOOK: 1 }, [card.code])
      const { json } = await callAdmin(app, `gift-cards/${card.id}/${action}`, {}, 'POST')
      const name = action === 'close' ? 'Store credit' : `Gift card …${String(json['code']).slice(-4)}`
      const { summary, confirm } = await draftRefund(clerk, id, { 'quantity-0': '1' })
      expect(summary).toContain(`${name} gets €20.00`)
      await confirm()
      expect(toWords(await fetchFrom(app, `/orders/${id}`, { token }))).toContain(`Refunded: ${name} €20.00`)
      const mail = (await readMails(app)).find(({ text }) => text.includes('refunded €20.00'))!
      expect(mail.text).toContain(name)
      expect(mail.text).not.toContain(`…${card.code.slice(-4)}`)
    },
  )

  test('a card pays through the API only while the order has the revision in If-Match', async () => {
    const { app } = await startCardShop()
    const card = await issue(app, 5_000)
    const { id } = await order(app, { BOOK: 1 })
    const readTag = async () => (await callAdmin(app, `orders/${id}`)).headers.get('ETag')!
    const payWithCard = (tag: string) =>
      fetchFrom(app, `/api/admin/orders/${id}/gift-card-payments`, {
        headers: { ...asAdmin, 'If-Match': tag },
        json: { code: card.code },
      })
    const outdated = await readTag()
    await pay(app, id, 690)
    expect((await payWithCard(outdated)).status).toBe(412)
    expect(await readBalance(app, card.id)).toBe(5_000)
    expect((await payWithCard(await readTag())).status).toBe(200)
    expect(await readBalance(app, card.id)).toBe(3_000)
  })

  test('staff pay what is due with a card, and refund a credit to it with one button', async () => {
    const { app } = await startCardShop()
    const clerk = await AdminClient.at(app)
    const card = await issue(app, 5_000)
    const { id } = await order(app, { BOOK: 1 })
    expect((await clerk.post(`/admin/orders/${id}/gift-card`, { key: 'k', code: 'WRONG' })).status).toBe(404)
    for (const _ of [1, 2]) await clerk.post(`/admin/orders/${id}/gift-card`, { key: 'k', code: card.code })
    await callAdmin(app, `orders/${id}/credits`, { reference: 'dent', amount: euros(800) })
    expect(toWords(await clerk.get(`/admin/orders/${id}`))).toContain('gets €8.00. Refund €8.00')
    await clerk.post(`/admin/orders/${id}`, { status: 'refunded', key: 'r', amount: '8.00', toCards: 'true' })
    expect(await readBalance(app, card.id)).toBe(3_110)
  })
})

test('month-end’s debt equals the balances, and a card’s purchase is in no sum of sales', async () => {
  const { app } = await startCardShop()
  const clerk = await AdminClient.at(app)
  await pay(app, (await order(app, { CARD: 1 })).id, 5_000)
  const [code] = (await readMails(app)).flatMap(({ text }) => /(?:[\dA-Z]{4}-){3}[\dA-Z]{4}/.exec(text) ?? [])
  const book = await order(app, { BOOK: 1 }, [code!])
  await callAdmin(app, `orders/${book.id}/refunds`, { reference: 'mug', amount: euros(800) })
  const jacket = await order(app, { JACKET: 1 })
  await pay(app, jacket.id, 15_000)
  const { summary, confirm } = await draftRefund(clerk, jacket.id, {
    'quantity-0': '1',
    isStoreCredit: 'true',
  })
  expect(summary).toContain('Store credit gets €150.00.')
  for (const _ of [1, 2]) expect((await confirm()).status).toBe(303)
  expect((await readMails(app)).filter(({ subject }) => subject.includes('store credit'))).toHaveLength(1)

  const { json } = await callAdmin(app, 'month-end')
  expect(json['giftCards']).toMatchObject([
    {
      opening: euros(0),
      sold: euros(5_000),
      credited: euros(15_000),
      spent: euros(-2_690),
      returned: euros(800),
      closing: euros(18_110),
    },
  ])
  expect((await callAdmin(app, 'gift-cards')).json['items']).toMatchObject([
    { balance: euros(15_000) },
    { balance: euros(3_110) },
  ])
  expect(json['documents']).toEqual({ sales: 2, refunds: 2, reissues: 0, giftCards: 1 })
  expect((await callAdmin(app, 'month-end/documents')).text).toContain('INV-000001.pdf')
  expect(json['total']).toMatchObject({ gross: euros(1_890) })
  expect(JSON.stringify([json['rows'], json['taxes']])).not.toContain('voucher')
  expect((await callAdmin(app, 'month-end/export?table=gift-cards')).text).toContain(
    'EUR,0.00,50.00,0.00,150.00,-26.90,8.00,0.00,0.00,181.10',
  )
  expect(toWords(await clerk.get('/admin/month-end'))).toContain('Closing €181.10')
  expect((await callAdmin(app, 'customers')).json['items']).toMatchObject([{ spent: euros(1_890) }])
  const report = await callAdmin(app, 'reports/sales')
  expect(report.json['totals']).toMatchObject({ orders: 1, grossSales: euros(1_890) })
  const titles = (report.json['items'] as unknown as { title: string }[]).map(({ title }) => title)
  expect(titles.toSorted()).toEqual(['book', 'jacket', 'mug', 'sock'])
})

test('a gift card, which has no tax, needs no tax rate for every country', async () => {
  const { app } = await startCardShop()
  expect(app.node.quotes.sellsWithoutShipping()).toBe(false)
})

test.for(['paid', 'unpaid'])(
  'erasing a recipient removes the address and the message from the buyer’s %s order, also after a restore',
  async (state) => {
    const { app } = await startCardShop()
    const { token } = await guest(app)
    for (const name of ['bo', 'cy']) {
      const metadata = { 'giftCard.to': `${name}@example.org`, 'giftCard.message': `Enjoy, ${name}` }
      await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'CARD', quantity: 1, metadata } })
    }
    const request = { token, headers: { 'idempotency-key': 'key' }, json: { hash: '*', contact } }
    const id = String((await fetchFrom(app, '/api/orders', request)).json['id'])
    const backup = await takeBackup(app.host)
    if (state === 'paid') await pay(app, id, 10_000)
    await app.node.erasures.erase('Bo@example.org')
    const { text } = await callAdmin(app, `orders/${id}`)
    expect(text).not.toMatch(/bo@example.org|Enjoy, bo/)
    for (const kept of ['cy@example.org', 'Enjoy, cy', contact.email]) expect(text).toContain(kept)
    const erased = app.host.stores.shop.erasures.since(0, 10).flatMap(({ orders }) => orders)
    const { primary } = await restoredCluster(backup, { nodes: 1, erased })
    expect(
      primary!.stores.shop.orders
        .get(id as OrderId)!
        .lineMetadata!.flatMap((one) => one?.['giftCard.to'] ?? []),
    ).toEqual(['cy@example.org'])
  },
)

test('the preview of an erasure names the person’s store credit, with its balance', async () => {
  const { app } = await startCardShop()
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'MUG', quantity: 1 } })
  const request = { token, headers: { 'idempotency-key': 'key' }, json: { hash: '*', contact } }
  const id = String((await fetchFrom(app, '/api/orders', request)).json['id']) as OrderId
  await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  await app.node.orders.change(id, { to: 'refunded', reference: 'credit', amount: 123, isStoreCredit: true })
  const person = { email: contact.email }
  const { text } = await (await AdminClient.at(app)).post('/admin/erasures/preview', person)
  expect(text).toMatch(/keep their balances[^]*href="\/admin\/gift-cards\/o[^]*1\.23/)
  expect(await app.node.erasures.preview(contact.email)).toMatchObject({ rowsByModule: { 'gift-cards': 1 } })
})

test('a Shopify product becomes a gift card only in a shop that has confirmed how cards are taxed', async () => {
  const { app } = await startCardShop()
  const products = 'Handle,Title,Variant Price,Status,Gift Card\nvoucher,Voucher,25.00,active,true\n'
  for (const isMultiPurpose of [false, true]) {
    await app.node.settings.update(giftCardSetting, () => ({ isMultiPurpose }))
    await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body: products })
    const { json } = await callAdmin(app, 'products/voucher')
    expect(json['status']).toBe(isMultiPurpose ? 'active' : 'draft')
    expect(json['isGiftCard']).toBe(isMultiPurpose || undefined)
  }
  const exported = (await callAdmin(app, 'export?format=csv')).text
  expect(exported).toMatch(/^voucher,.*,TRUE,was [^,]*$/m)
})

test('the product form marks a gift card', async () => {
  const { app } = await startCardShop()
  const clerk = await AdminClient.at(app)
  const form = readFormFields((await clerk.get('/admin/products/mug')).text, 'product-edit')
  await clerk.post('/admin/products/mug', { ...form, isGiftCard: 'true' })
  expect((await callAdmin(app, 'products/mug')).json['isGiftCard']).toBe(true)
})

test('the holder of a closed card gets no new one by canceling, and staff can keep its share', async () => {
  const { app } = await startCardShop()
  const card = await issue(app, 20_000)
  const { id, token } = await order(app, { BOOK: 1 }, [card.code])
  await callAdmin(app, `gift-cards/${card.id}/close`, undefined, 'POST')
  await fetchFrom(app, `/api/orders/${id}/cancel`, { token, method: 'POST' })
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get(`/admin/orders/${id}`)
  expect(toWords({ text })).toMatch(/needs a refund.*is closed.*Keep the share/)
  const form = text.split('<form').find((part) => part.includes('keepsClosedShares'))!
  await clerk.post(/action="([^"]+)"/.exec(form)![1]!, readFormFields(`<form class="keep"${form}`, 'keep'))
  expect((await callAdmin(app, `orders/${id}`)).json).toMatchObject({
    payment: 'refunded',
    balance: euros(0),
  })
  expect((await callAdmin(app, 'gift-cards')).json['items']).toMatchObject([
    { status: 'closed', balance: euros(0) },
  ])
})
