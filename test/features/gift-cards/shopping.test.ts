/** Buying gift cards, and paying with them, on the storefront and through its API. */

import { describe, expect, test } from 'vitest'
import { nearMissesMax } from '#features/gift-cards/guesses.ts'
import { giftCardsModule } from '#features/gift-cards/node/module.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { setLanguages } from '#test/fixtures/languages.ts'
import { withGateway } from '#test/fixtures/paypal/connection.ts'
import { fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { noPrimary } from '#util/timing.ts'
import {
  callAdmin,
  contact,
  euros,
  issue,
  openCheckout,
  order,
  readBalance,
  startCardShop,
  toWords,
  switchMailOn,
} from './card-shop.ts'

const codePattern = /\b(?:[\dA-Z]{4}-){3}[\dA-Z]{4}\b/
const apply = (shopper: Shopper, code: string) =>
  shopper.send('/checkout', { ...contact, code, step: 'apply' })
const getOrderId = ({ path }: Shopper): string => /orders\/(\w+)/.exec(path)![1]!
const checkBalance = (app: TestNode, code: string, from = '192.0.2.1') =>
  fetchFrom(app, '/api/gift-cards/balance', { json: { code }, from })

describe('buying', () => {
  test('a mixed cart orders its card first, which is mailed in the order’s language once it is paid', async () => {
    const { app, logged } = await startCardShop()
    await setLanguages(app, { fr: true })
    await putCode(app.node, 'WELCOME10')
    const shopper = await openCheckout(app, { MUG: 1 })
    await apply(shopper, 'WELCOME10')
    const details = {
      'metadata[giftCard.to]': 'bo@example.org',
      'metadata[giftCard.message]': 'Bonne fête <3',
    }
    await shopper.post('/cart/items', { sku: 'CARD', quantity: '1', ...details })
    expect(toWords(shopper)).toMatch(/Gift cards are ordered on their own.*Total €50.00/i)
    await shopper.open('/fr/checkout')
    await shopper.send('/fr/checkout', contact)
    expect(toWords(shopper)).toContain('Vos autres articles sont toujours dans votre panier')
    const id = getOrderId(shopper)
    expect((await readMails(app)).map(({ to }) => to)).toEqual([contact.email])

    await callAdmin(app, `orders/${id}/payments`, { reference: 'bank', amount: euros(5_000) })
    const mails = await readMails(app)
    const mail = mails.find(({ to }) => to === 'bo@example.org')!
    expect(mail.subject).toContain('Votre carte cadeau')
    expect(mail.text).toMatch(/Bonne fête <3\s+De la part de Ada Lovelace/)
    const [code] = codePattern.exec(mail.text)!
    expect((await checkBalance(app, code)).json).toMatchObject({ status: 'active', balance: euros(5_000) })
    expect((await shopper.open(`/fr/orders/${id}/gift-cards`)).text).toContain(code)
    expect((await new Shopper(app).open(`/orders/${id}/gift-cards`)).text).not.toContain(code)
    const others = await Promise.all(
      [`orders/${id}`, 'events', 'gift-cards', 'audit-log'].map((path) => callAdmin(app, path)),
    )
    expect(JSON.stringify([others, logged, mails.filter((one) => one !== mail)])).not.toContain(code)

    await shopper.open('/checkout')
    expect(toWords(shopper)).toMatch(/mug.*WELCOME10 applied/)
  })

  test('a name and a message with titles reach the card, and the confirmation names the recipient', async () => {
    const { app } = await startCardShop()
    const shopper = new Shopper(app)
    expect((await shopper.open('/products/card')).text).toContain(`min="${app.node.orders.today()}"`)
    const fields = {
      'metadata[giftCard.to]': 'bo@example.org',
      'metadata[giftCard.message]': 'From Mr.Example',
    }
    await shopper.send('/cart/items', fields)
    await shopper.open('/checkout')
    await shopper.send('/checkout', { ...contact, name: 'Dr.Example' })
    await callAdmin(app, `orders/${getOrderId(shopper)}/payments`, {
      reference: 'bank',
      amount: euros(5_000),
    })

    const mails = await readMails(app)
    expect(mails[0]!.text).toMatch(
      /€50.00\n {2}Message: From Mr. Example\n {2}Recipient’s email: bo@example.org\n/,
    )
    expect(mails.find(({ to }) => to === 'bo@example.org')!.text).toMatch(/Mr. Example\s+From Dr. Example/)
    expect(mails.map(({ text }) => text).join()).not.toContain(': ×')
  })

  test('the page of a spent card says that it is empty', async () => {
    const { app } = await startCardShop()
    const { code } = await issue(app, 100)
    const shopper = await openCheckout(app, { MUG: 1 })
    await apply(shopper, code)
    await shopper.send('/checkout', contact)
    const { text } = await shopper.post('/gift-card', { code })
    expect(text).toContain('no balance left')
    expect(text).not.toContain('Enter this code')
  })

  test('the admin’s preview of a card’s email hides the code', async () => {
    const { app } = await startCardShop()
    const { code } = await issue(app, 5_000, { email: 'bo@example.org' })
    const { events } = await app.node.feed.read({ after: null, types: ['gift-card'], limit: 1 })
    const mail = (await app.app.composeMail(events[0]!, 'customer', 'preview'))!
    expect(mail.text).toContain(`••••-${code.slice(-4)}`)
    expect(mail.text + mail.html).not.toContain(code)
  })

  test.each([
    ['to', 'nobody'],
    ['message', 'Cheap pills at pills.example'],
    ['day', '2001-01-01'],
    ['day', '2999-01-01'],
  ])('a card whose field %s is %j is not added to the cart', async (name, value) => {
    const { app } = await startCardShop()
    const fields = { sku: 'CARD', quantity: '1', [`metadata[giftCard.${name}]`]: value }
    const response = await new Shopper(app).post('/cart/items', fields)
    expect(response.status).toBe(400)
    expect(response.text).toContain('Your cart is empty')
  })
})

describe('paying', () => {
  test('a card in the field for codes pays a whole order, which names the card', async () => {
    const { app } = await startCardShop(withGateway())
    const { id, code } = await issue(app, 5_000)
    const shopper = await openCheckout(app, { BOOK: 1 })
    const name = `Gift card …${code.slice(-4)}`
    await apply(shopper, code.toLowerCase().replaceAll('-', ' '))
    expect(toWords(shopper)).toContain(`${name} €23.10 stays on it Remove −€26.90 Amount due €0.00`)
    expect(shopper.text).not.toContain('name="paymentMethod"')
    expect(shopper.text + shopper.cookieHeader).not.toContain(code)
    const form = { ...shopper.form('/checkout'), ...contact }
    await shopper.post('/checkout', form)
    expect(toWords(shopper)).toMatch(new RegExp(`Thank you.*Paid: ${name} €26.90`))
    expect((await readMails(app))[0]!.text).toMatch(new RegExp(`${name}\\W+€26.90`))
    expect((await readMails(app))[0]!.text).toMatch(/Payment method:\s+Gift card/)
    expect(shopper.cookie('souk_gift_cards')).toBeUndefined()

    const { path } = shopper
    await shopper.post('/checkout', form)
    expect(shopper.path).toBe(path)
    expect(toWords(await shopper.post('/checkout', { ...form, city: 'Bonn' }))).toContain('already placed')
    const otherTab = await shopper.post('/checkout', { ...form, key: crypto.randomUUID() })
    expect(toWords(otherTab)).toContain('Your cart has changed')
    expect(await readBalance(app, id)).toBe(2_310)
  })

  test('the cart takes a card too, and the checkout can remove it', async () => {
    const { app } = await startCardShop()
    const [first, second] = [await issue(app, 1_000), await issue(app, 500)]
    const shopper = await openCheckout(app, { BOOK: 1 })
    for (const { code } of [first, second, first]) await shopper.post('/cart/code', { code })
    expect(toWords(shopper)).toContain('Estimated amount due €11.90')
    await shopper.open('/checkout')
    await shopper.send('/checkout', { step: `remove-${first.id}` })
    expect(toWords(shopper)).toContain('Amount due €21.90')
  })

  test('a card that has less than the page showed orders nothing, and the page keeps its input', async () => {
    const { app } = await startCardShop()
    const { id, code } = await issue(app, 5_000)
    const shopper = await openCheckout(app, { BOOK: 1 })
    await apply(shopper, code)
    await callAdmin(app, `gift-cards/${id}/debits`, { reference: 'till', amount: euros(4_000) })
    const refused = await shopper.send('/checkout', contact)
    expect(refused.status).toBe(409)
    expect(toWords(refused)).toMatch(/what your gift cards pay has changed.*Amount due €16.90/)
    await shopper.send('/checkout')
    expect(toWords(shopper)).toMatch(/Thank you, Ada.*Amount due €16.90/)
    expect(await readBalance(app, id)).toBe(0)
  })

  test('an entered card still pays while its balance can’t be read', async () => {
    const { app } = await startCardShop()
    const { id, code } = await issue(app, 5_000)
    const shopper = await openCheckout(app, { BOOK: 1 })
    await apply(shopper, code)
    app.node.servicesOf(giftCardsModule).giftCards.find = () =>
      Promise.reject(noPrimary('there is no quorum'))
    await shopper.open('/checkout')
    await shopper.send('/checkout', contact)
    expect(await readBalance(app, id)).toBe(2_310)
  })

  test('the field says why a card can’t pay, and takes at most five', async () => {
    const { app } = await startCardShop()
    await app.node.currency.put({ ...zloty, isEnabled: true, languages: [] })
    const shopper = await openCheckout(app, { JACKET: 1 })
    const closed = await issue(app, 100)
    await callAdmin(app, `gift-cards/${closed.id}/close`, undefined, 'POST')
    const foreign = await issue(app, 0, { amount: { amount: 100, currency: 'PLN' } })
    expect((await apply(shopper, closed.code)).text).toContain('This gift card is blocked')
    expect((await apply(shopper, foreign.code)).text).toContain('pays only in PLN')
    expect((await apply(shopper, 'ABCD-ABCD-ABCD-ABCD')).text).toContain('This code doesn’t exist')
    for (let count = 0; count < 6; count += 1) await apply(shopper, (await issue(app, 100)).code)
    expect(toWords(shopper)).toMatch(/up to 5 gift cards.*Amount due €145.00/)
  })

  test('a card leaves Stripe its minimum, and a repeated request to the API debits once', async () => {
    const stripe = new StripeConnection()
    await stripe.gateway.load()
    const { app } = await startCardShop({ gateways: [stripe.gateway] })
    const { id, code } = await issue(app, 2_670)
    const { quote, placed, place } = await order(app, { BOOK: 1 }, [code])
    expect(quote).toMatchObject({
      giftCards: [{ amount: euros(2_640), remaining: euros(30), refusal: null }],
      amountDue: euros(50),
    })
    expect(placed.json).toMatchObject({ paymentMethod: 'online', balance: euros(50) })
    expect((await place()).json['id']).toBe(placed.json['id'])
    expect(await readBalance(app, id)).toBe(30)
  })

  test('the API refuses an amount that the card lacks', async () => {
    const { app } = await startCardShop()
    const { code } = await issue(app, 1_000)
    const { placed } = await order(app, { BOOK: 1 }, [], { giftCards: [{ code, amount: euros(1_001) }] })
    expect(placed.json).toMatchObject({ status: 409, type: '/problems/gift-card-changed' })
  })

  test('a card that pays a part does not let the email repeat what the shopper typed', async () => {
    const { app } = await startCardShop()
    await order(app, { BOOK: 1 }, [(await issue(app, 1)).code], { note: 'Cheap pills' })
    const [mail] = await readMails(app)
    expect(mail!.text).toContain('€26.89')
    expect(mail!.text).not.toContain('Cheap pills')
  })

  test('orders that a card pays in full, and that are canceled, can’t be used to send spam', async () => {
    const shop = await startCardShop()
    const { app } = shop
    const mails = await switchMailOn(shop)
    await app.node.settings.update(mailSetting, (value) => ({ ...value, unverifiedPerAddressMax: 2 }))
    const { code } = await issue(app, 5_000)
    for (let count = 0; count < 4; count += 1) {
      const { id, token } = await order(app, { BOOK: 1 }, [code], { note: 'Cheap pills' })
      expect((await fetchFrom(app, `/api/orders/${id}/cancel`, { token, method: 'POST' })).status).toBe(200)
    }
    const { id } = await order(app, { BOOK: 1 }, [code])
    await callAdmin(app, `orders/${id}/shipments`, { reference: 'parcel' })
    await expect.poll(() => mails.some(({ subject }) => subject.includes('on the way'))).toBe(true)
    await expect.poll(async () => (await app.node.mail.status()).queues[0]!.state.waiting).toBe(0)
    const mailedOrders = new Set(mails.flatMap(({ subject }) => /S-00000[1-4]/.exec(subject) ?? []))
    expect(mailedOrders.size).toBe(2)
    expect(JSON.stringify(await readMails(app))).not.toContain('Cheap pills')
  })

  test('a shop without cards offers no field for them', async () => {
    const { app } = await startCardShop()
    expect((await openCheckout(app, { BOOK: 1 })).text).not.toContain('name="code"')
    expect((await (await AdminClient.at(app)).get('/admin/month-end')).text).not.toContain('is a debt')
  })
})

test('a card’s link to the shop opens it in the card’s currency', async () => {
  const { app } = await startCardShop()
  await app.node.currency.put(zloty)
  const { code } = await issue(app, 0, { amount: { amount: 5_000, currency: 'PLN' } })
  const { text } = await new Shopper(app).post('/gift-card', { code })
  expect(text).toMatch(/href="\/\?currency=PLN"\s*>Go to the shop/)
})

describe('guessing', () => {
  test('balance checks and wrong codes share a limit, which right codes don’t use up', async () => {
    const { app } = await startCardShop({
      http: { budgets: { discountCodes: { shopper: { perSecond: 1e-6, burst: 3 } } } },
    })
    const { code } = await issue(app, 5_000)
    const shopper = await openCheckout(app, { BOOK: 1 })
    for (let count = 0; count < 5; count += 1) expect((await apply(shopper, code)).status).toBe(200)
    expect(toWords(await shopper.post('/gift-card', { code }))).toContain(`Balance €50.00 ${code}`)
    for (let count = 0; count < 3; count += 1)
      expect((await shopper.post('/gift-card', { code: 'WRONG' })).status).toBe(404)
    await shopper.open('/checkout')
    expect((await apply(shopper, 'WRONG')).status).toBe(429)
  })

  test('near misses of a short code are limited across nodes, and stop neither other shoppers nor long codes', async () => {
    const { app, apps } = await startCardShop({ nodes: 2 })
    await issue(app, 5_000, { code: '55555599' })
    const long = await issue(app, 5_000)
    for (let count = 0; count < nearMissesMax.address; count += 1)
      expect((await checkBalance(app, 'SUMMER-SALE')).status).toBe(404)
    const statuses = []
    for (let count = 0; count < 2 * nearMissesMax.address; count += 1)
      statuses.push((await checkBalance(apps[count % 2]!, `${100_000 + count}99`)).status)
    expect(statuses.filter((status) => status === 404)).toHaveLength(nearMissesMax.address)
    expect((await checkBalance(app, '55555599')).status).toBe(429)
    expect((await checkBalance(app, long.code)).status).toBe(200)
    expect((await checkBalance(app, '55555599', '192.0.2.2')).status).toBe(200)
  })

  test('guesses from many addresses stop only the short codes with their ending', async () => {
    const { app } = await startCardShop()
    await putCode(app.node, 'WELCOME10')
    const endings = Array.from({ length: nearMissesMax.attacked / nearMissesMax.ending }, (_, at) => 10 + at)
    for (const ending of [...endings, 99]) await issue(app, 100, { code: `555555${ending}` })
    const long = await issue(app, 100)
    for (const ending of endings)
      for (let count = 0; count < nearMissesMax.ending; count += 1)
        expect(
          (await checkBalance(app, `${100_000 + count}${ending}`, `10.0.${ending}.${count}`)).status,
        ).toBe(404)
    expect((await checkBalance(app, '55555510')).status).toBe(429)
    expect((await checkBalance(app, '55555599')).status).toBe(200)

    const shopper = await openCheckout(app, { BOOK: 1 })
    await apply(shopper, '11111199')
    expect((await apply(shopper, '55555599')).text).toContain('Too many wrong codes')
    await apply(shopper, 'WELCOME10')
    expect(toWords(await apply(shopper, long.code))).toMatch(/WELCOME10 applied.*Amount due €23.90/)
  })
})
