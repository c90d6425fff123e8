/** Customers ask for returns, and staff confirm or decline them. */

import { randomUUID } from 'node:crypto'
import { describe, expect, test, vi } from 'vitest'
import { countOffered, findPeriodEndMs } from '#features/returns/node/returns.ts'
import { returnsSetting } from '#features/returns/schemas.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import * as cards from '#test/features/gift-cards/card-shop.ts'
import { configure, putCode, shippingRate } from '#test/fixtures/checkout.ts'
import { forints } from '#test/fixtures/currencies.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { hire } from '#test/http/staff.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'
import {
  address,
  asCustomer,
  buy,
  exchange,
  offerReturns,
  one,
  refund,
  start,
  units,
  variantOf,
  review,
} from './return-shop.ts'

const { callAdmin, toWords } = cards

describe('a request', () => {
  test('names each shipped unit at most once, and moves no money, unit or stock', async () => {
    const { app, id, ask, read } = await start({ shipped: 1 })
    const observe = async () => {
      const { order } = await app.node.orders.get(id)
      return [
        getLedger(order),
        countPlaces(order),
        await app.node.stock.getLevels([variantOf(app, 'SHIRT-S')]),
      ]
    }
    const before = await observe()
    expect((await ask([{ ...one, quantity: 2 }])).json).toMatchObject({
      status: 409,
      detail: 'at most 1 of line 0 can be returned',
    })
    const first = await ask([one], 'key')
    expect(first.json).toMatchObject({ state: 'requested', items: [{ ...one, sku: 'SHIRT-S', settled: 0 }] })
    expect((await ask([one], 'key')).json).toEqual(first.json)
    expect((await ask([one])).status).toBe(409)
    expect(await read()).toEqual({ items: [first.json], offered: [], address })
    expect(await observe()).toEqual(before)
  })

  test('is refused if it is malformed, names another product or a sold-out size, or is for another’s order', async () => {
    const { app, id, ask, read } = await start()
    const size = variantOf(app, 'SHIRT-M')
    expect((await read())['offered']).toEqual([{ line: 0, quantity: 2, exchangeFor: [size] }])
    await app.node.stock.update([{ variant: size, quantity: 0 }])
    const wishes = [size, variantOf(app, 'LAMP')].map((exchangeFor) => [{ ...one, exchangeFor }])
    for (const items of [
      [],
      [one, one],
      [{ ...one, reason: 'Buy pills' }],
      [{ ...one, quantity: 0 }],
      ...wishes,
    ])
      expect((await ask(items)).status).toBe(400)
    expect((await ask([{ ...one, line: 7 }])).status).toBe(409)
    expect((await asCustomer(app, id, (await guest(app)).token).ask([one])).status).toBe(404)
    expect(await read()).toMatchObject({ items: [], offered: [{ quantity: 2, exchangeFor: [] }] })
  })

  test('can’t name a refunded or exchanged unit, but can name the exchange’s own once that has shipped', async () => {
    const { app, id, token, ask } = await start()
    await refund(app, id)
    const other = asCustomer(app, (await exchange(app, id, 'SHIRT-S')).id, token)
    expect((await ask([one])).status).toBe(409)
    expect((await other.ask([one])).status).toBe(409)
    await app.node.orders.change(other.id, { to: 'shipped' })
    const { confirm } = await review(app, (await other.ask([one])).json['id'], 'refund')
    const confirmed = await confirm()
    expect(confirmed.status, toWords(confirmed)).toBe(303)
    expect(await other.states()).toEqual(['completed'])
  })

  test('can return a gift, but not exchange it', async () => {
    const app = await mailingShop()
    await offerReturns(app)
    await putCode(app.node, 'GIFT', {
      isAutomatic: true,
      value: { type: 'gift', variant: variantOf(app, 'SHIRT-M') },
    })
    const { ask, read, states } = await buy(app)
    expect((await read())['offered']).toContainEqual({ line: 1, quantity: 1, exchangeFor: [] })
    await (await review(app, (await ask([{ ...one, line: 1 }])).json['id'], 'refund')).confirm()
    expect(await states()).toEqual(['completed'])
  })

  test('is offered for the merchant’s days, which begin when a pickup is collected', async () => {
    const app = await mailingShop()
    await configure(app.node, { shippingRates: [shippingRate('Store', 0, { pickup: { instructions: '' } })] })
    const { id, ask } = await buy(app, { shippingMethod: 'Store' })
    const { order } = await app.node.orders.get(id)
    const collectedAt = '2026-03-01T00:00:00.000Z'
    expect(findPeriodEndMs(order, { at: '2026-01-01T00:00:00.000Z', collectedAt }, 14)).toBe(
      Date.parse('2026-03-16'),
    )
    expect(countOffered(order, [], 30, app.node.clusterTime.calendarMs())).toEqual([0])
    await callAdmin(app, `orders/${id}/collect`, undefined, 'POST')
    expect((await ask([one])).status).toBe(409)
    const { order: collected } = await app.node.orders.get(id)
    const after = (days: number) =>
      countOffered(collected, [], 30, Date.parse(collected.history.at(-1)!.at) + days * dayMs)
    expect({ inTime: after(30.9), late: after(31.1) }).toEqual({ inTime: [2], late: [0] })
  })

  test('can’t name the unit of an older parcel by asking again', async () => {
    const { app, id, ask } = await start({ shipped: 1 })
    await app.node.orders.change(id, { to: 'shipped' })
    await ask([one])
    const { order } = await app.node.orders.get(id)
    const { items } = await app.node.withdrawals.list({ order: id, limit: 10 })
    // The parcels leave on January 1 and on March 1, and the second request comes on March 10.
    const history = listEntries(order).map((entry) =>
      entry.kind === 'shipped' ? { ...entry, at: '2026-03-01T00:00:00.000Z' } : entry,
    )
    const offerAfter = (receivedAt: string) =>
      countOffered({ ...order, history }, [{ ...items[0]!, receivedAt }], 30, Date.parse('2026-03-10'))
    expect({ ofFirstParcel: offerAfter('2026-01-10'), ofSecondParcel: offerAfter('2026-03-05') }).toEqual({
      ofFirstParcel: [1],
      ofSecondParcel: [0],
    })
  })

  test.for([
    { when: 'the first period has ended', requests: ['02-10', '02-11'], offered: 0 },
    { when: 'all periods are running', requests: ['01-25', '01-26'], offered: 1 },
    { when: 'the first and then the second has ended', requests: ['02-10', '02-18'], offered: 0 },
    { when: 'none and then the first has ended', requests: ['01-25', '02-10'], offered: 1 },
  ])(
    'of two of three parcels leaves $offered to return if asked when $when',
    async ({ requests, offered }) => {
      const { app, id, ask } = await start({ shipped: 1 })
      await ask([one])
      const { order } = await app.node.orders.get(id)
      const { items } = await app.node.withdrawals.list({ order: id, limit: 10 })
      const toInstant = (day: string) => `2026-${day}T00:00:00.000Z`
      const parcels = ['01-01', '01-11', '01-21'].map((day, index): HistoryEntry => {
        const lines = [{ line: 0, quantity: 1 }]
        return { kind: 'partially-shipped', at: toInstant(day), by: 'admin', shipment: index + 1, lines }
      })
      const empty = { ...order, lines: [{ ...order.lines[0]!, quantity: 4 }], history: [] }
      const shipped = withEntry(empty, { kind: 'placed', at: order.createdAt, by: 'system' }, ...parcels)
      const returns = requests.map((day) => ({ ...items[0]!, receivedAt: toInstant(day) }))
      // With the delivery time, the periods end on February 6, 16 and 26.
      for (const listed of [returns, returns.toReversed()])
        expect(countOffered(shipped, listed, 30, Date.parse('2026-02-20'))).toEqual([offered])
    },
  )

  test('is recorded once if two nodes race, and its refund is confirmed once across a failover', async () => {
    const { app, apps } = await stockedShop({ nodes: 3 })
    await offerReturns(app)
    const { id, token, ask } = await buy(app, { shipped: 1 })
    await expect
      .poll(() => apps.map(({ node }) => node.settings.read(returnsSetting).value.days))
      .toEqual([30, 30, 30])
    const answers = await Promise.all(apps.map((at) => ask([one], randomUUID(), at)))
    expect(answers.map(({ status }) => status).sort((a, b) => a - b)).toEqual([201, 409, 409])
    const change = { to: 'refunded', reference: 'once', lines: units, isReturn: true } as const
    await app.node.orders.change(id, change)
    app.host.kill()
    const survivor = apps[1]!
    await expect.poll(() => survivor.node.orders.change(id, change)).toBeDefined()
    expect((await asCustomer(survivor, id, token).read())['items']).toMatchObject([
      { state: 'completed', items: [{ settled: 1 }] },
    ])
  })
})

describe('staff', () => {
  test.each(['exchange', 'refund'] as const)(
    'confirm the %s of 500 lines through a short link',
    async (form) => {
      const app = await mailingShop()
      await offerReturns(app)
      const toId = (line: number) => `rug-${line}-`.padEnd(64, 'x')
      const variants = Array.from({ length: 501 }, (_, line) => ({
        id: toId(line),
        price: { amount: 100, currency: 'USD' },
        options: { Size: `${line} cm` },
      }))
      await callAdmin(app, 'products/rug', { title: 'Rug', variants }, 'PUT')
      const lines = variants.slice(1).map(({ id }) => ({ variant: id, quantity: 1 }))
      const { token } = await guest(app)
      for (const json of lines) await fetchFrom(app, '/api/cart/items', { token, json })
      const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
      const id = String((await fetchFrom(app, '/api/orders', request)).json['id']) as OrderId
      await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
      await app.node.orders.change(id, { to: 'shipped' })
      const { ask, read, states } = asCustomer(app, id, token)
      const items = (await read())['offered']!.map((offer, line) => ({
        ...one,
        line,
        ...(form === 'exchange' && { exchangeFor: (offer['exchangeFor'] as unknown as string[])[0] }),
      }))
      const asked = await ask(items)
      expect(asked.json['items'], asked.text).toHaveLength(500)
      const { href, confirm } = await review(app, asked.json['id'], form)
      expect(href.length).toBeLessThan(200)
      expect((await confirm()).status).toBe(303)
      expect(await states()).toEqual(['completed'])
    },
  )

  test('read the title of a wanted size that is deleted before they review or confirm the exchange', async () => {
    const { app, ask, states } = await start()
    const exchangeFor = variantOf(app, 'SHIRT-M')
    const { json } = await ask([{ ...one, exchangeFor }])
    const { clerk, href, confirm } = await review(app, json['id'], 'exchange')
    await fetchFrom(app, '/api/admin/products/shirt', {
      method: 'DELETE',
      headers: { ...asAdmin, 'If-Match': '*' },
    })
    for (const page of [await clerk.get(href), await confirm()]) {
      expect(toWords(page)).toContain('Linen Shirt – M is not in the catalog')
      expect(toWords(page).toLowerCase()).not.toContain(exchangeFor.toLowerCase())
    }
    expect(await states()).toEqual(['requested'])
  })

  test('get an empty form from the link of a return that has been declined', async () => {
    const { app, ask } = await start()
    const { json } = await ask([one])
    const { clerk, href } = await review(app, json['id'], 'refund')
    await callAdmin(app, `withdrawals/${String(json['id'])}/decline`, { message: 'They were worn.' })
    expect(readFormFields((await clerk.get(href)).text, 'refund')['quantity-0']).toBe('0')
  })

  test('confirm the filled-in exchange and refund once each, also with Back or a double click', async () => {
    const { app, id, ask, states } = await start()
    const exchangeFor = variantOf(app, 'SHIRT-M')
    const [first, second] = [await ask([one]), await ask([{ ...one, exchangeFor }])]
    const exchanging = await review(app, second.json['id'], 'exchange')
    for (const _ of [1, 2]) await exchanging.confirm()
    expect(await states()).toEqual(['requested', 'completed'])
    expect((await exchanging.clerk.get(exchanging.href)).text).not.toContain('name="variant-0"')
    expect((await app.node.orders.list({ limit: 10 })).items).toMatchObject([
      { exchangeFor: { order: id }, lines: [{ sku: 'SHIRT-M', quantity: 1 }] },
      { id },
    ])
    const refunding = await review(app, first.json['id'], 'refund')
    // The customer keeps the replacement, so the shipping is not refunded.
    expect(refunding.words).toContain('Refund total $53.90')
    for (const _ of [1, 2]) expect((await refunding.confirm()).status).toBe(303)
    expect(await states()).toEqual(['completed', 'completed'])
    expect(await app.node.withdrawals.countOpen()).toBe(0)
  })

  test('settle a return by any refund of its units, and reopen it by voiding that refund or exchange', async () => {
    const { app, id, ask, read, states } = await start()
    await ask([{ ...one, quantity: 2, exchangeFor: variantOf(app, 'SHIRT-M') }])
    await refund(app, id, 'first')
    expect((await read())['items']).toMatchObject([{ state: 'requested', items: [{ settled: 1 }] }])
    const replacement = await exchange(app, id, 'SHIRT-M')
    expect(await states()).toEqual(['completed'])
    await app.node.orders.change(replacement.id, { to: 'cancelled', voidsReturn: true })
    expect(await read()).toMatchObject({
      items: [{ state: 'requested', items: [{ settled: 1 }] }],
      offered: [],
    })
    await app.node.orders.change(id, { to: 'refund-voided', reference: 'first' })
    expect((await read())['items']).toMatchObject([{ state: 'requested', items: [{ settled: 0 }] }])
    await app.node.orders.change(id, { to: 'refunded', reference: 'all' })
    expect(await states()).toEqual(['completed'])
  })

  test('settle no return by crediting a unit that has not shipped', async () => {
    const { app, id, ask, states } = await start({ shipped: 1 })
    await ask([one])
    await refund(app, id)
    expect(await states()).toEqual(['requested'])
  })

  test('can’t cancel the shipment of a requested unit until they have declined the return', async () => {
    const { app, id, ask, read } = await start()
    const withdrawal = String((await ask([one])).json['id'])
    const cancel = () => app.node.orders.change(id, { to: 'shipment-cancelled', shipmentNumber: 1 })
    const clerk = await AdminClient.at(app)
    await expect(cancel()).rejects.toThrow('decline or close that return first')
    expect((await read())['items']).toMatchObject([{ state: 'requested', items: [{ settled: 0 }] }])
    expect(toWords(await clerk.get(`/admin/orders/${id}`))).toContain(
      'Cancel shipment The customer has asked',
    )
    await callAdmin(app, `withdrawals/${withdrawal}/decline`, { message: 'It has not left yet.' })
    expect(toWords(await clerk.get(`/admin/orders/${id}`))).toContain('Yes, cancel shipment')
    await cancel()
    expect((await read())['items']).toMatchObject([{ state: 'declined', items: [{ settled: 0 }] }])
  })

  test('can cancel one of two parcels while the other covers the return, and that settles nothing', async () => {
    const { app, id, ask, read } = await start({ shipped: 1 })
    await app.node.orders.change(id, { to: 'shipped' })
    await ask([one])
    const cancel = (shipmentNumber: number) =>
      app.node.orders.change(id, { to: 'shipment-cancelled', shipmentNumber })
    await cancel(2)
    await expect(cancel(1)).rejects.toThrow('decline or close that return first')
    expect((await read())['items']).toMatchObject([{ state: 'requested', items: [{ settled: 0 }] }])
  })

  test.for([
    { to: 'charged-back' },
    { to: 'payment-voided', reference: 'paid' },
    { to: 'refunded', amount: 500 },
    { to: 'credited', lines: [{ line: 0, quantity: 0, amount: 500 }] },
  ] satisfies OrderChange[])('settle no return by $to without its units', async (change) => {
    const { app, id, ask, read } = await start()
    await ask([one])
    await app.node.orders.change(id, { reference: 'other', ...change })
    expect((await read())['items']).toMatchObject([{ state: 'requested', items: [{ settled: 0 }] }])
  })

  test('unsettle a declined return by voiding its refund, and it stays declined', async () => {
    const { app, id, ask, read } = await start()
    const withdrawal = String((await ask([{ ...one, quantity: 2 }])).json['id'])
    await refund(app, id, 'first')
    await callAdmin(app, `withdrawals/${withdrawal}/decline`, { message: 'One was worn.' })
    await app.node.orders.change(id, { to: 'refund-voided', reference: 'first' })
    await refund(app, id, 'second')
    expect((await read())['items']).toMatchObject([{ state: 'declined', items: [{ settled: 0 }] }])
  })

  test('decline the rest of a return in its form, and the customer’s page names only that rest', async () => {
    const { app, id, token, ask } = await start()
    const withdrawal = String((await ask([{ ...one, quantity: 2 }])).json['id'])
    await refund(app, id)
    const clerk = await AdminClient.at(app)
    await clerk.post(`/admin/returns/${withdrawal}/decline`, {
      [`message-${withdrawal}`]: 'One was <worn>',
    })
    const page = await fetchFrom(app, `/orders/${id}`, { token })
    expect(toWords(page)).toContain('Return declined One was &lt;worn&gt; 1 × Linen Shirt')
    await callAdmin(app, `withdrawals/${withdrawal}`, { status: 'open' }, 'PATCH')
    expect(toWords(await fetchFrom(app, `/orders/${id}`, { token }))).toContain(
      'Return requested 1 × Linen Shirt – S Too small · Refund Already processed 1 × Linen Shirt – S Too small · Refunded',
    )
  })

  test('refund in the order’s currency', async () => {
    const app = await mailingShop()
    await offerReturns(app)
    const account = { holder: 'Loom', iban: 'DE89370400440532013000', bic: '', bank: '' }
    await app.node.currency.put({ ...forints, account })
    const { ask, states } = await buy(app, { query: '?currency=HUF' })
    const { words, confirm } = await review(app, (await ask([one])).json['id'], 'refund')
    expect(words).toMatch(/Refund total HUF/)
    await confirm()
    expect(await states()).toEqual(['completed'])
  })

  test('refund to the gift card that has paid, and a bought card can’t be returned', async () => {
    const { app } = await cards.startCardShop()
    await offerReturns(app)
    const card = await cards.issue(app, 5_000)
    const book = await cards.order(app, { BOOK: 1 }, [card.code])
    await app.node.orders.change(book.id as OrderId, { to: 'shipped' })
    const { json } = await asCustomer(app, book.id as OrderId, book.token).ask([one])
    await (await review(app, json['id'], 'refund')).confirm()
    expect(await cards.readBalance(app, card.id)).toBe(5_000)
    const bought = await cards.order(app, { CARD: 1 })
    await app.node.orders.change(bought.id as OrderId, { to: 'paid', reference: 'paid' })
    expect((await asCustomer(app, bought.id as OrderId, bought.token).ask([one])).status).toBe(409)
  })

  test('decline with a message that is mailed once and erased with the customer, and the export keeps the reason', async () => {
    const { app, ask, read } = await start({ shipped: 2 })
    const path = `withdrawals/${String((await ask([{ ...one, quantity: 2 }])).json['id'])}`
    expect((await callAdmin(app, `${path}/decline`, { message: ' ' })).status).toBe(400)
    expect((await callAdmin(app, path, { orderNumber: null }, 'PATCH')).status).toBe(409)
    for (const _ of [1, 2]) await callAdmin(app, `${path}/decline`, { message: 'They were worn, Ada.' })
    expect((await read())['items']).toMatchObject([{ state: 'declined', message: 'They were worn, Ada.' }])
    const mails = await readMails(app)
    expect(mails.filter(({ text }) => text.includes('They were worn'))).toMatchObject([
      { to: contact.email, subject: 'Return declined: S-000001' },
    ])
    expect(mails.at(-2)!.subject, 'the earlier email, as the admin shows it').toBe(
      'Return requested: S-000001',
    )
    const { events } = await app.node.feed.read({ after: null, types: ['withdrawal'], limit: 10 })
    expect(events.map(({ type }) => type)).toEqual(['withdrawal.received', 'withdrawal.declined'])
    expect((await ask([one])).status).toBe(201)
    expect((await callAdmin(app, path, { status: 'open' }, 'PATCH')).status).toBe(409)
    await callAdmin(app, 'erasures', { email: contact.email })
    const [open] = (await callAdmin(app, 'withdrawals?status=open')).json['items']!
    await callAdmin(app, `withdrawals/${open!.id}/decline`, { message: 'These are worn too, Ada.' })
    const { text } = await fetchFrom(app, '/api/admin/withdrawals/export', { headers: asAdmin })
    expect(text).toMatch(/"state":"declined".*"reason":"too-small".*"sku":"SHIRT-S"/)
    expect(text).not.toMatch(/\bada\b|worn/i)
  })

  test('find the return by its slip, and a packer gets no button but the one for its arrival', async () => {
    const { app, ask } = await start()
    const { json } = await ask([one])
    const { client } = await hire(app, 'Pat', 'packer')
    const scan = async () => toWords(await client.get('/admin/orders/pack?order=S-000001'))
    expect(await scan()).toMatch(/Return requested 1 × Linen Shirt – S Too small · Refund/)
    expect(await scan()).not.toMatch(/and refund|in advance|Decline|Lovelace/)
    await (await review(app, json['id'], 'refund')).confirm()
    expect(await scan()).toContain('Mark as arrived')
  })
})

test('a guest asks through the link in an email, and gets the address and the slip in the order’s language', async () => {
  const app = await mailingShop()
  await offerReturns(app)
  await setLanguages(app, { fr: true })
  await translate(app, 'fr', { [address]: 'Retours <Loom>' }, 'shipping')
  const { id } = await buy(app, { query: '?language=fr' })
  const findLink = async (pattern: RegExp) => pattern.exec((await readMails(app)).at(-1)!.text)![1]!
  const shopper = new Shopper(app)
  await shopper.open(await findLink(/shop\.example(\S+\?token=\S+)/))
  const path = /href="([^"]+\/return\?[^"]+)"/.exec(shopper.text)![1]!
  await shopper.open(path)
  expect((await shopper.send(path, { 'quantity-0': '1' })).status).toBe(400)
  expect((await shopper.send(path, { 'quantity-0': '3', 'reason-0': 'other' })).status).toBe(409)
  await shopper.send(path, { 'quantity-0': '1', 'reason-0': 'damaged' })
  const slip = /Retour demandé[^]*Retours &lt;Loom&gt;[^]*class="barcode"[^>]*aria-label="S-000001"/
  expect(shopper.text).toMatch(slip)
  expect((await readMails(app)).at(-1)!.text).toMatch(/Endommagé[^]*Retours <Loom>/)
  expect((await new Shopper(app).open(await findLink(/shop\.example(\S+\/return\?\S+)/))).text).toMatch(slip)
  expect((await new Shopper(app).open(`/orders/${id}/return`)).text).not.toContain('Linen Shirt')
  expect((await readMails(app, 'merchant')).at(-1)).toMatchObject({ subject: 'Return for order S-000001' })
})

test('a guest without a link reaches the form of a return in the way that the order lookup describes', async () => {
  const { app, id } = await start()
  vi.spyOn(app.node.mail, 'isConfigured').mockReturnValue(true)
  const shopper = new Shopper(app)
  const { email } = contact
  const { text } = await shopper.post('/find-order', { number: 'S-000001', email })
  expect(text).toMatch(/open the link in the latest email[^]*confirm that address under <a href="\/orders"/)
  await shopper.open('/register')
  await shopper.send('/register', { email, password: 'correct horse battery' })
  expect((await shopper.open('/orders')).text).not.toContain(id)
  await shopper.send(/action="([^"]*verif[^"]*)"/.exec(shopper.text)![1]!)
  const { pathname, search } = new URL(/https:\S+token=\S+/.exec((await readMails(app)).at(-1)!.text)![0])
  await shopper.open(pathname + search)
  await shopper.send(/<main[^]*?<form[^>]*action="([^"]+)"/.exec(shopper.text)![1]!)
  expect((await shopper.open('/orders')).text).toContain(id)
  await shopper.open(`/orders/${id}/return`)
  await shopper.send(`/orders/${id}/return`, { 'quantity-0': '1', 'reason-0': 'too-small' })
  expect(shopper.text).toContain('5 River Street')
})
