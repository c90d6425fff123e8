/** Orders on invoice, for a member who gets 30% off and may owe 500.00. A jacket then costs 105.00. */

import { randomUUID } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import {
  callAdmin,
  contact,
  euros,
  issue,
  startCardShop,
  toWords,
} from '#test/features/gift-cards/card-shop.ts'
import { putCode, setStock } from '#test/fixtures/checkout.ts'
import { francs, zloty } from '#test/fixtures/currencies.ts'
import { buyerContact, configure, invoicingSettings } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { openShopAt } from '#test/formats/backups/exchanges.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'

const email = 'dealer@example.org'
const password = 'correct horse battery'
const account = { holder: 'Basar', iban: 'DE02120300000000202051', bic: '', bank: '' }

/** Returns the requests of the shopper with this token. They name another address than the listed one. */
function toBuyer(app: TestNode, token: string) {
  const fill = async (quantity: number, sku = 'JACKET') => {
    await fetchFrom(app, '/api/cart', { token, method: 'DELETE' })
    await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
  }
  const place = (more: object = {}, key: string = randomUUID(), query = '') =>
    fetchFrom(app, `/api/orders${query}`, {
      token,
      headers: { 'idempotency-key': key },
      json: { hash: '*', contact, isOnInvoice: true, ...more },
    })
  const buy = async (quantity: number) => {
    await fill(quantity)
    const { json } = await place()
    return String(json['id'] ?? json['type']).replace('/problems/', '') as OrderId
  }
  const quote = async () => (await fetchFrom(app, '/api/cart/quote', { token, json: { contact } })).json
  return { token, fill, place, buy, quote }
}

async function register(app: TestNode, isVerified = true) {
  const { user } = await app.node.users.register({ email, password })
  if (isVerified) await app.node.customers.verifyEmail(user.id, 0)
  const { json } = await fetchFrom(app, '/api/session', { json: { email, password } })
  return { ...toBuyer(app, String(json['token'])), user: user.id }
}

async function start(isVerified = true) {
  const { app } = await startCardShop()
  const { groups, debts } = app.node
  await groups.put({ id: 'trade', name: 'Trade', creditLimit: 50_000 })
  await groups.addMembers('trade', [email])
  await putCode(app.node, 'TRADE', {
    isAutomatic: true,
    title: 'Trade',
    group: 'trade',
    value: { type: 'percent', percent: '30' },
  })
  const list = async (query: string) =>
    Object.values((await callAdmin(app, `orders?${query}`)).json['items']!).map((one) => one!['id'])
  const send = (path: string, json: object, method = 'POST', more = {}) =>
    fetchFrom(app, `/api/admin/${path}`, {
      method,
      json,
      headers: { ...asAdmin, 'idempotency-key': randomUUID(), ...more },
    })
  return {
    app,
    orders: app.node.orders,
    list,
    send,
    owed: () => debts.sum(email),
    ...(await register(app, isVerified)),
  }
}

describe('a member’s order on invoice', () => {
  test('ships at once, and the next one fits once enough is paid', async () => {
    const { orders, list, fill, place, buy, quote } = await start()
    await fill(4)
    const { json: first } = await place({}, 'first')
    const id = String(first['id']) as OrderId
    expect(first).toMatchObject({
      total: euros(42_000),
      status: 'placed',
      paymentMethod: 'bank-transfer',
      isOnInvoice: true,
    })
    expect([first['payBy'], first['paymentInstructions'], first['dueDate']]).toEqual([
      undefined,
      undefined,
      undefined,
    ])
    expect((await place({}, 'first')).json['id']).toBe(id)
    expect((await place({ isOnInvoice: false }, 'first')).json['type']).toBe('/problems/key-reused')
    expect(await buy(1)).toBe('credit-limit')
    expect((await quote())['onInvoice']).toMatchObject({
      isOffered: false,
      available: euros(8_000),
      termDays: 14,
    })
    const prepaid = (await place({ isOnInvoice: false })).json['id']
    expect([await list('open=to-ship'), await list('open=awaiting-payment')]).toEqual([[id], [prepaid]])
    expect(await orders.summary({ from: '9999' })).toMatchObject({ toShip: 1, awaitingPayment: 1 })
    await orders.change(id, { to: 'paid', reference: 'a', amount: 2_499 })
    expect(await buy(1)).toBe('credit-limit')
    await orders.change(id, { to: 'paid', reference: 'b', amount: 1 })
    expect((await quote())['onInvoice']).toMatchObject({ isOffered: true, available: euros(10_500) })
    expect(await buy(1)).toMatch(/^o[0-9a-f]+$/)
  })

  test('is asked for money only once it has its invoice', async () => {
    const { app, orders, token, buy, send } = await start()
    const id = await buy(4)
    await orders.change(id, { to: 'paid', reference: 'deposit', amount: 1_000 })
    await orders.change(id, { to: 'credited', reference: 'goodwill', amount: 1_000 })
    const before = (await readMails(app)).filter(({ subject }) => subject.includes('S-000001'))
    expect(before).toHaveLength(3)
    for (const { text } of before) {
      expect(text).toContain('You pay for this order once you get its invoice.')
      expect(text).not.toMatch(/Loom Bank|Please pay|Amount due|once we receive/)
    }
    expect((await send(`orders/${id}/payment-requests`, {})).status).toBe(409)
    await orders.change(id, { to: 'shipped' })
    const { json: invoice } = await callAdmin(app, 'invoices/INV-000001')
    expect(invoice['dueDate']).toMatch(/^\d{4}-\d\d-\d\d$/)
    expect((await app.node.invoices.get('INV-000001'))!.payment?.instructions).toBe('Pay to Loom Bank')
    expect((await fetchFrom(app, `/api/orders/${id}`, { token })).json).toMatchObject({
      dueDate: invoice['dueDate'],
      paymentInstructions: { amount: euros(40_000) },
    })
    const shipped = (await readMails(app)).find(({ subject }) => subject.endsWith('is on the way'))!
    expect(shipped.text).toMatch(/Please pay €400\.00[^]*Loom Bank[^]*Due date/)
  })

  test('can be a pickup, which gets its invoice when it is ready, and is handed over unpaid', async () => {
    const { app, orders, list, fill, place, owed } = await start()
    const { quotes } = app.node
    const rate = { ...quotes.checkoutSettings.shippingRates[0]!, name: 'Store', pickup: { instructions: '' } }
    await quotes.update((old) => ({ ...old, shippingRates: [...old.shippingRates, rate] }))
    await fill(4)
    const id = String((await place({ shippingMethod: 'Store' })).json['id']) as OrderId
    expect([await list('open=to-ship&pickup=to-collect'), await list('open=to-ship&pickup=none')]).toEqual([
      [id],
      [],
    ])
    expect(await list('open=awaiting-payment&pickup=to-collect')).toEqual([])
    expect(await orders.summary({ from: '9999' })).toMatchObject({
      toShip: 0,
      awaitingPayment: 0,
      toPrepare: 1,
    })
    const clerk = await AdminClient.at(app)
    const read = async () => toWords(await clerk.get(`/admin/orders/${id}`))
    expect(await read()).not.toContain('without payment')
    await orders.change(id, { to: 'shipped' })
    const ready = (await readMails(app)).find(({ subject }) => subject.endsWith('is ready for pickup'))!
    expect(ready.text).toMatch(/Please pay €420\.00[^]*Loom Bank[^]*Due date/)
    expect(await read()).toMatch(/^(?!.*Take the payment).*Mark as collected/)
    expect((await callAdmin(app, `orders/${id}/collect`, undefined, 'POST')).status).toBe(200)
    expect([await list('pickup=to-collect'), await list('open=shipped-unpaid'), await owed()]).toEqual([
      [],
      [id],
      42_000,
    ])
  })

  test('is outside the limits on unpaid orders, and gets no deadline when it is reopened', async () => {
    const { app, orders, buy, fill, place } = await start()
    const { quotes } = app.node
    await quotes.configure({ ...quotes.checkoutSettings, unpaidUnitsMax: 1 }, quotes.settings().revision)
    await setStock(app.node, 'JACKET', 100)
    await fill(2)
    expect((await place({ isOnInvoice: false })).json['type']).toBe('/problems/unpaid-limit')
    const id = await buy(2)
    await orders.change(id, { to: 'cancelled' })
    expect(await orders.change(id, { to: 'reopened' })).not.toHaveProperty('payBy')
  })

  test('is chosen in the checkout’s form, which says when the credit is too low', async () => {
    const { app, fill } = await start()
    const shopper = new Shopper(app)
    await shopper.open('/login')
    await shopper.send('/login', { email, password })
    await fill(5)
    expect(toWords(await shopper.open('/checkout'))).toContain('€500.00 is left of your credit limit')
    await shopper.send('/checkout', { ...contact, paymentMethod: 'on-invoice' })
    expect(shopper.text).toContain('because your credit limit does not cover it')
    await fill(4)
    expect((await shopper.open('/checkout')).text).toContain('within 14 days of the invoice')
    await shopper.send('/checkout', { ...contact, paymentMethod: 'on-invoice' })
    expect(toWords(shopper)).toMatch(/once you get its invoice/)
    expect(shopper.text).not.toContain('Loom Bank')
  })
})

describe('nobody can order on invoice', () => {
  test('by typing a member’s address, or by registering it', async () => {
    const { app, ...stranger } = await start(false)
    for (const { fill, place, quote } of [stranger, toBuyer(app, (await guest(app)).token)]) {
      await fill(1)
      expect((await quote())['onInvoice']).toBeUndefined()
      expect((await place({ contact: { ...contact, email } })).json['errors']).toMatchObject([
        { path: 'isOnInvoice' },
      ])
    }
    // The state machine decides for itself.
    const request = { key: 'k', hash: '*', contact, isOnInvoice: true } as const
    expect((await app.node.orders.place(stranger.user, request)).order.reason).toBe('credit-limit')
  })

  test('with another method, without a recipient, a parcel, a seller or an account in the currency', async () => {
    const { app, fill, place } = await start()
    await fill(1, 'CARD')
    expect((await place()).status).toBe(400)
    await fill(1)
    expect((await place({ paymentMethod: 'on-delivery' })).status).toBe(400)
    expect((await place({ contact: { country: 'DE' } })).status).toBe(400)
    await app.node.currency.put(francs)
    expect((await place({}, 'francs', '?currency=CHF')).json['errors']).toMatchObject([
      { path: 'isOnInvoice' },
    ])
    await configure(app, { seller: null })
    expect((await place()).json['errors']).toMatchObject([{ path: 'isOnInvoice' }])
  })
})

describe('the debt', () => {
  test('follows edits, returns, exchanges, voids, write-offs and cancellations', async () => {
    const { app, orders, buy, send, owed } = await start()
    const id = await buy(4)
    const { headers } = await callAdmin(app, `orders/${id}`)
    await send(`orders/${id}/lines`, { lines: [{ sku: 'JACKET', quantity: 3 }] }, 'PUT', {
      'if-match': headers.get('etag'),
    })
    expect(await owed()).toBe(31_500)
    await orders.change(id, { to: 'shipped' })
    await orders.change(id, { to: 'credited', reference: 'return', lines: [{ line: 0, quantity: 1 }] })
    expect(await owed()).toBe(21_000)
    const exchange = {
      returns: [{ line: 0, quantity: 1 }],
      lines: [{ sku: 'MUG', quantity: 1, unitPrice: euros(21_000) }],
    }
    const { json } = await send(`orders/${id}/exchanges`, exchange)
    expect([json['isOnInvoice'], await owed()]).toEqual([true, 31_500])
    await orders.change(id, { to: 'paid', reference: 'typo', amount: 5_000 })
    await orders.change(id, { to: 'payment-voided', reference: 'typo' })
    expect(await owed()).toBe(31_500)
    await orders.change(id, { to: 'written-off' })
    expect(await owed()).toBe(10_500)
    const other = await buy(3)
    await orders.change(other, { to: 'cancelled' })
    expect(await owed()).toBe(10_500)
    await orders.change(other, { to: 'reopened' })
    expect(await owed()).toBe(42_000)
  })

  test('counts another currency at the order’s book rate, and not what a gift card pays', async () => {
    const { app, fill, place, owed } = await start()
    await app.node.currency.put({ ...zloty, account })
    await fill(1)
    const { json } = await place({}, 'zloty', '?currency=PLN')
    await app.node.currency.put({ code: 'PLN', bookRate: '5' })
    await app.node.orders.change(String(json['id']) as OrderId, { to: 'shipped' })
    expect([json['total']!['amount'], await owed()]).toEqual([46_269, 10_887])
    await fill(4)
    const { code } = await issue(app, 5_000)
    expect((await place()).json['type']).toBe('/problems/credit-limit')
    expect((await place({ giftCards: [{ code, amount: euros(5_000) }] })).status).toBe(201)
    expect(await owed()).toBe(47_887)
  })

  test('outlasts the account, and is not linked to its address once the erased order has closed', async () => {
    const { app, orders, user, buy, owed } = await start()
    const id = await buy(4)
    await orders.change(id, { to: 'shipped' })
    await app.node.erasures.deleteAccount({ user, password })
    const again = await register(app)
    await app.node.groups.addMembers('trade', [email])
    expect(await again.buy(1)).toBe('credit-limit')
    await orders.change(id, { to: 'paid', reference: 'a' })
    await orders.change(id, { to: 'charged-back', reference: 'b' })
    expect(await owed()).toBe(0)
  })
})

describe('staff', () => {
  test('find a member’s unpaid orders on the customer’s page, whatever address they have', async () => {
    const { app, orders, user, buy, fill, place } = await start()
    const id = await buy(1)
    await fill(2)
    await place({ contact: { ...contact, email: 'Dealer@Example.org' } })
    const clerk = await AdminClient.at(app)
    const read = async () => toWords(await clerk.get(`/admin/customers/${user}`))
    const [own, others] = (await read()).split('Owed on invoice, with another email address')
    expect(own).toContain('Owed on invoice €315.00')
    expect([own, others].map((text) => text?.match(/S-\d+/g))).toEqual([['S-000002'], ['S-000001']])
    await orders.change(id, { to: 'paid', reference: 'a' })
    expect(await read()).not.toContain('another email address')
  })

  test('may exceed the limit, and their order counts against the address that they enter', async () => {
    const { app, send, owed, buy, list } = await start()
    const body = { lines: [{ sku: 'JACKET', quantity: 4 }], contact, isOnInvoice: true }
    const { json } = await send('orders', body)
    expect([json['payBy'], await list('open=to-ship'), await owed()]).toEqual([undefined, [json['id']], 0])
    await callAdmin(
      app,
      `orders/${String(json['id'])}/contact`,
      { ...contact, email: 'Dealer@Example.org' },
      'PUT',
    )
    expect([await owed(), await buy(1)]).toEqual([60_000, 'credit-limit'])
    const { text } = await (await AdminClient.at(app)).get(`/admin/customers/${String(json['id'])}`)
    expect(toWords({ text })).toContain('Credit limit €500.00 Owed on invoice €600.00')
    expect((await send('orders', { ...body, lines: [{ sku: 'CARD', quantity: 1 }] })).status).toBe(409)
  })

  test('can put an order on invoice and take it off again, which its shopper can’t', async () => {
    const { app, token, fill, place, send, owed } = await start()
    await fill(5)
    const id = String((await place({ isOnInvoice: false })).json['id'])
    const json = { paymentMethod: 'bank-transfer', isOnInvoice: true }
    expect(
      (await fetchFrom(app, `/api/orders/${id}/payment-method`, { token, json, method: 'PUT' })).status,
    ).toBe(400)
    const clerk = await AdminClient.at(app)
    expect((await clerk.get(`/admin/orders/${id}`)).text).toContain('value="on-invoice"')
    await clerk.post(`/admin/orders/${id}/payment-method`, { paymentMethod: 'on-invoice', revision: '2' })
    expect((await readMails(app)).at(-1)!.text).toContain('once you get its invoice')
    const change = async (more: object) =>
      (await send(`orders/${id}/payment-method`, { paymentMethod: 'bank-transfer', ...more }, 'PUT')).json
    expect([(await change({}))['payBy'], await owed()]).toEqual([undefined, 52_500])
    expect([typeof (await change({ isOnInvoice: false }))['payBy'], await owed()]).toEqual(['string', 0])
  })

  describe('see a member’s limit and debt', () => {
    const readCredit = ({ text }: { text: string }) => {
      const [, style, words] = /<p class="([^"]*)">\s*(The credit limit is[^<]*)/.exec(text) ?? []
      return words && [style!.includes('warning'), ...words.match(/€[\d.]*\d/g)!].join(' ')
    }

    test('when they create an order, with a warning if it goes on invoice above the limit', async () => {
      const { app, buy, owed } = await start()
      await app.node.currency.put({ ...zloty, account })
      await buy(4)
      const clerk = await AdminClient.at(app)
      const findVariant = (handle: string) => app.node.catalog.product(handle as never)!.variants[0]!.id
      const typed = {
        ...contact,
        key: 'k',
        email: 'Dealer@Example.org',
        'variant-0': findVariant('jacket'),
        'quantity-0': '1',
        paymentMethod: 'on-invoice',
      }
      const post = (more = {}) => clerk.post('/admin/orders/new', { ...typed, ...more })
      for (const [more, shown] of [
        [{}, 'true €500.00 €420.00 €525.00 €25.00'],
        [{ paymentMethod: 'bank-transfer' }, 'false €500.00 €420.00 €525.00 €25.00'],
        [{ 'variant-0': findVariant('mug') }, 'false €500.00 €420.00 €435.30'],
        [{ group: '-' }, 'true €500.00 €420.00 €570.00 €70.00'],
        [{ currency: 'PLN' }, 'true €500.00 €420.00 €528.87 €28.87'],
        [{ email: contact.email, group: 'trade' }, undefined],
      ] as const)
        expect(readCredit(await post(more))).toBe(shown)
      expect([(await post({ confirm: '10500' })).status, await owed()]).toEqual([303, 52_500])
    })

    test('when they change the payment method, whatever address the member has typed', async () => {
      const { app, buy, fill, place } = await start()
      await buy(1)
      await fill(4)
      const id = String((await place({ isOnInvoice: false })).json['id'])
      const page = await (await AdminClient.at(app)).get(`/admin/orders/${id}`)
      expect(readCredit(page)).toBe('true €500.00 €105.00 €525.00 €25.00')
    })

    test('when they edit or exchange the items of an order on invoice', async () => {
      const { app, orders, buy, owed } = await start()
      const id = await buy(4)
      const clerk = await AdminClient.at(app)
      const post = async (task: string, changes: Record<string, string>) => {
        const path = `/admin/orders/${id}/${task}`
        return await clerk.post(path, {
          ...readFormFields((await clerk.get(path)).text, 'draft'),
          ...changes,
        })
      }
      expect(readCredit(await post('edit', { 'quantity-0': '5' }))).toBe(
        'true €500.00 €420.00 €525.00 €25.00',
      )
      await orders.change(id, { to: 'shipped' })
      await orders.change(id, { to: 'paid', reference: 'a', amount: 2_000 })
      const exchange = { 'variant-0': (await orders.get(id)).order.lines[0]!.variant, 'quantity-0': '2' }
      expect(readCredit(await post('exchange', exchange))).toBe('true €500.00 €400.00 €505.00 €5.00')
      await post('exchange', { ...exchange, confirm: '21000' })
      expect(await owed()).toBe(50_500)
    })
  })

  test('see an invoice as overdue once its due day has ended in the shop’s time zone', async () => {
    await using shop = await openShopAt(Date.UTC(2026, 11, 31, 22, 56), null)
    const { app } = shop
    const { orders, payments, catalog } = app.node
    await catalog.change([replace('lamp', { variants: [variant('LAMP', 12_999)] })], 'test')
    await configure(app, { seller: { ...invoicingSettings.seller!, paymentTermDays: 0 } })
    const off = { enabled: false, instructions: '' }
    await payments.configure({ bankTransfer: { ...off, account }, onDelivery: off }, null)
    const json = { lines: [{ sku: 'LAMP', quantity: 1 }], contact: buyerContact, isOnInvoice: true }
    const create = async (key: string) =>
      String(
        (await fetchFrom(app, '/api/admin/orders', { json, headers: { ...asAdmin, 'idempotency-key': key } }))
          .json['id'],
      ) as OrderId
    const [shipped] = [await create('shipped'), await create('unshipped')]
    await orders.change(shipped, { to: 'shipped' })
    const listOverdue = async () => (await callAdmin(app, 'orders?overdue=true')).json['items']
    expect(await listOverdue()).toEqual([])
    await shop.skip(240_000)
    expect(await listOverdue()).toMatchObject([{ id: shipped, dueDate: '2026-12-31' }])
    const clerk = await AdminClient.at(app)
    expect(toWords(await clerk.get('/admin'))).toContain('1 order on invoice is overdue')
    expect(toWords(await clerk.get('/admin/orders?status=&overdue=true'))).toMatch(
      /S-000001.*Overdue.*\$[\d.]+ due December 31, 2026/,
    )
    await orders.change(shipped, { to: 'paid', reference: 'a' })
    expect(await listOverdue()).toEqual([])
  })
})

test('the account and the timeline say that an order on invoice ships first, and is paid afterward', async () => {
  const { app, buy, token } = await start()
  const open = async (path: string) => toWords(await fetchFrom(app, path, { token }))
  const id = await buy(1)
  expect(await open('/account')).toMatch(
    /Placed \S+ We’re preparing your order(?!.*Waiting for your payment)/,
  )
  expect(await open(`/orders/${id}`)).toContain('Shipping Not yet Payment Not yet')
  await app.node.orders.change(id, { to: 'shipped' })
  expect(await open('/account')).toMatch(/Shipped \S+ Waiting for your payment Due/)
  expect(await open(`/orders/${id}`)).toMatch(/Timeline(?!.*Shipping Not yet).* Payment Not yet/)
  await app.node.orders.change(id, { to: 'paid', reference: 'bank' })
  for (const path of ['/account', `/orders/${id}`])
    expect(await open(path)).not.toMatch(/Waiting for|Not yet/)
})
