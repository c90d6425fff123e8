/**
 * Tax-free sales to companies in the EU, with the example that asks VIES. The shop is in Germany. The lamp
 * costs 129.99 with 19% tax and 109.24 without, and shipping costs 4.90.
 */

import { expect, test } from 'vitest'
import viesExtension from '#examples/extensions/vies.ts'
import { findRequestProblem } from '#features/staff-orders/node/problems.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { installExport } from '#test/fixtures/extensions.ts'
import { buyerContact, configure, exportingSettings, returnLamp } from '#test/fixtures/invoices.ts'
import { addCourse, asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { startVies } from '#test/fixtures/vies.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'
import { callAdmin, editOrder, newBuyer } from './buyer.ts'

const vatId = 'FR40303265045'
const paris = { address: '1 rue de Rivoli', postalCode: '75001', city: 'Paris', country: 'FR' }
const contact = { name: 'Marie Curie', email: 'marie@example.org', company: 'Exemple', vatId, ...paris }
const belfast = { ...contact, country: 'GB', postalCode: 'BT1 1AA', city: 'Belfast', vatId: 'XI123456782' }
const berlin = { name: 'Max Muster', address: 'Ring 5', postalCode: '10115', city: 'Berlin', country: 'DE' }
const course = { sku: 'COURSE', quantity: 1 }
const lamp = { sku: 'LAMP', quantity: 1 }
const [taxed, taxFree] = [{ total: { amount: 13_489 } }, { total: { amount: 11_414 } }]
const supply = { exemption: { reason: 'intra-community' } }

async function start({ pricesIncludeTax = true } = {}) {
  const vies = await startVies([vatId, 'EL094259216', belfast.vatId])
  const { app } = await stockedShop({ extensions: [[await installExport(viesExtension)]] })
  const countries = ['DE', 'FR', 'GR', 'GB']
  const shippingRates = [
    shippingRate('DHL', 490, { countries }),
    shippingRate('Collect', 0, { countries, pickup: { instructions: '' } }),
  ]
  await configure(app, { ...exportingSettings, shippingRates, pricesIncludeTax })
  await addCourse(app, 11_900)
  const clerk = await AdminClient.at(app)
  await clerk.post('/admin/ext/vies/settings', { vatId: 'de 123456789', url: vies.url, revision: '0' })
  return { app, vies, clerk, buyer: await newBuyer(app, lamp) }
}

async function place(app: TestNode, item: object = lamp, to: object = contact): Promise<OrderId> {
  const { json, text } = await (await newBuyer(app, item)).order({ contact: to })
  expect(json['status'], text).toBe('placed')
  return String(json['id']) as OrderId
}

async function buy(app: TestNode, item?: object, to?: object): Promise<OrderId> {
  const id = await place(app, item, to)
  await app.node.orders.change(id, { to: 'paid', reference: 'payment' })
  return id
}

const endHold = (app: TestNode, id: OrderId) =>
  callAdmin(app, 'DELETE', `orders/${id}/holds/unverified-buyer`)
const readOrder = async (app: TestNode, id: OrderId) => (await callAdmin(app, 'GET', `orders/${id}`)).json

const newKey = () => ({ 'idempotency-key': crypto.randomUUID() })

test('a valid VAT ID makes the order tax-free after one request to VIES, whose answer only staff see', async () => {
  const { app, vies, clerk, buyer } = await start()
  const quotes = await Promise.all([buyer.quote({ contact }), buyer.quote({ contact })])
  expect(quotes[0]).toMatchObject({ ...taxFree, ...supply })
  const { json, text } = await buyer.order({ contact, hash: quotes[0]['hash'] })
  expect(json).toMatchObject({ ...taxFree, ...supply })
  expect(vies.requests).toEqual([
    {
      countryCode: 'FR',
      vatNumber: '40303265045',
      requesterMemberStateCode: 'DE',
      requesterNumber: '123456789',
    },
  ])
  const id = String(json['id']) as OrderId
  await app.node.orders.change(id, { to: 'paid', reference: 'payment' })
  const proof = `VIES: ${vatId} valid, 2027-01-04T08:04:10.919Z, WAPIAAAAZ1, SA EXEMPLE, 1 RUE DE RIVOLI 75001 PARIS`
  expect((await clerk.get(`/admin/orders/${id}`)).text).toContain(proof)
  expect((await fetchFrom(app, `/api/orders/${id}`, { headers: asAdmin })).json['exemptionProof']).toBe(proof)
  expect((await callAdmin(app, 'GET', 'invoices')).json['items']).toMatchObject([supply])
  const invoice = await app.node.invoices.get('INV-000001')
  expect(JSON.stringify([quotes, text, invoice])).not.toContain('WAPI')
})

test('VIES is asked for Greece as EL, and for Northern Ireland as XI', async () => {
  const { vies, buyer } = await start()
  expect(await buyer.quote({ contact: { country: 'GR', vatId: 'GR 094259216' } })).toMatchObject(supply)
  expect(await buyer.quote({ contact: belfast })).toMatchObject(supply)
  expect(vies.requests.map(({ countryCode }) => countryCode)).toEqual(['EL', 'XI'])
})

test('VIES is not asked about a domestic VAT ID or address, or about a cart with goods and services', async () => {
  const { vies, buyer } = await start()
  expect(await buyer.quote({ contact: { ...contact, vatId: 'DE811569869' } })).toMatchObject(taxed)
  expect(await buyer.quote({ contact: { ...buyerContact, vatId } })).toMatchObject(taxed)
  await buyer.add({ sku: 'COURSE' })
  expect((await buyer.quote({ contact }))['vatIdNotice']).toContain('separately')
  expect(vies.requests).toEqual([])
})

test('the checkout charges tax for a VAT ID that VIES does not know, and says so', async () => {
  const { app } = await start()
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  await shopper.open('/checkout')
  const update = async (typed: string) =>
    (await shopper.send('/checkout', { ...contact, vatId: typed, step: 'update' })).text
  expect(await update('FR83404833048')).toMatch(/id="vat-id-warning"[^]*not registered[^]*134\.89/)
  expect(await update(vatId)).toContain('114.14')
})

test('the checkout names the reason of a tax-free sale, and does not warn of import duties', async () => {
  const shopper = new Shopper((await start()).app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  await shopper.open('/checkout')
  const { text } = await shopper.send('/checkout', { ...contact, step: 'update' })
  expect(text).toContain('Tax-exempt intra-community supply')
  expect(text).not.toContain('duties')
})

test('while VIES is down, an order is accepted with tax, and the buyer is told', async () => {
  const { vies, buyer } = await start()
  vies.error = 'MS_UNAVAILABLE'
  expect(await buyer.quote({ contact })).toMatchObject({
    ...taxed,
    vatIdNotice: expect.stringContaining('right now'),
  })
  expect((await buyer.order({ contact })).json).toMatchObject(taxed)
  expect(vies.requests).toHaveLength(1)
})

/** Starts a shop whose VIES responds only after `resolve`. `ask` quotes a VAT ID from an IP address. */
async function startWithSlowVies() {
  const { app, vies, buyer } = await start()
  const { promise, resolve } = Promise.withResolvers<void>()
  vies.delay = promise
  const ask = async (id: string, from: string) => {
    const json = { contact: { ...contact, vatId: id.padEnd(13, '0') } }
    return (await fetchFrom(app, '/api/cart/quote', { token: buyer.token, json, from })).json
  }
  return { vies, resolve, ask }
}

test('a slow VIES gets at most four requests at once, and its late answer exempts the next quote', async () => {
  const { vies, resolve, ask } = await startWithSlowVies()
  const first = ask(vatId, '192.0.2.9')
  await expect.poll(() => vies.requests.length).toBe(1)
  const quotes = await Promise.all([
    first,
    ...[1, 2, 3, 4].map((host) => ask(`FR${host}`, `192.0.2.${host}`)),
  ])
  for (const quote of quotes)
    expect(quote).toMatchObject({ ...taxed, vatIdNotice: expect.stringContaining('right now') })
  expect(vies.requests).toHaveLength(4)
  resolve()
  expect(await ask(vatId, '192.0.2.9')).toMatchObject(taxFree)
  expect(vies.requests.filter(({ vatNumber }) => vatId.endsWith(vatNumber))).toHaveLength(1)
})

test('one client’s requests to a slow VIES leave room for another buyer’s VAT ID', async () => {
  const { vies, resolve, ask } = await startWithSlowVies()
  await Promise.all([1, 2, 3, 4, 5, 6].map((host) => ask(`FR${host}`, `2001:db8:1:${host}00::1`)))
  expect(vies.requests).toHaveLength(2)
  const quote = ask(vatId, '192.0.2.1')
  await expect.poll(() => vies.requests.at(-1)?.vatNumber).toBe(vatId.slice(2))
  resolve()
  expect(await quote).toMatchObject(taxFree)
})

test('a third buyer behind one IP address waits for a turn at VIES, instead of being charged tax', async () => {
  const { vies, resolve, ask } = await startWithSlowVies()
  const others = [ask('FR1', '192.0.2.1'), ask('FR2', '192.0.2.1')]
  await expect.poll(() => vies.requests.length).toBe(2)
  const quote = ask(vatId, '192.0.2.1')
  // A quote that was sent later has reached VIES, so the third buyer's quote is waiting.
  others.push(ask('FR3', '192.0.2.2'))
  await expect.poll(() => vies.requests.length).toBe(3)
  resolve()
  expect(await quote).toMatchObject(taxFree)
  await Promise.all(others)
})

test('a paid tax-free order ships only after staff have compared the buyer with the answer of VIES', async () => {
  const { app, clerk } = await start()
  const id = await buy(app, lamp, { ...contact, company: 'Somebody Else' })
  const listToShip = async () => (await callAdmin(app, 'GET', 'orders?open=to-ship')).json['items']
  expect(await readOrder(app, id)).toMatchObject({ status: 'paid', holds: ['unverified-buyer'] })
  expect(await listToShip()).toEqual([])
  await expect(app.node.orders.change(id, { to: 'shipped' })).rejects.toThrow('on hold')
  expect((await clerk.get(`/admin/orders/${id}`)).text).toMatch(
    /Entered by the buyer[^]{0,100}Somebody Else[^]{0,400}SA EXEMPLE[^]{0,400}End hold/,
  )
  await clerk.post(`/admin/orders/${id}/holds/unverified-buyer/release`, {})
  expect(await listToShip()).toMatchObject([{ id }])
})

test.for([lamp, course])('nobody can override the hold on an unverified buyer of $sku', async (item) => {
  const { app, clerk } = await start()
  const id = await buy(app, item)
  const body = { status: 'shipped', ignoreHolds: true }
  expect((await callAdmin(app, 'PATCH', `orders/${id}`, body)).text).toContain('checked its buyer')
  expect(await readOrder(app, id)).toMatchObject({ status: 'paid' })
  expect((await clerk.get(`/admin/orders/${id}`)).text).not.toContain('ignoreHolds')
})

test('a parcel that has already left is recorded although its buyer is unverified', async () => {
  const { app } = await start()
  const id = await buy(app)
  await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'shipped', hasLeft: true })
  expect(await readOrder(app, id)).toMatchObject({ status: 'shipped' })
})

test('the page of a canceled order does not ask staff to check its buyer', async () => {
  const { app, clerk } = await start()
  const id = await place(app)
  await app.node.orders.change(id, { to: 'cancelled' })
  expect((await clerk.get(`/admin/orders/${id}`)).text).not.toContain('End hold')
})

test('a tax-free service is completed only once it is both paid and checked, in either order', async () => {
  const { app } = await start()
  const paidFirst = await buy(app, course)
  expect(await readOrder(app, paidFirst)).toMatchObject({ status: 'paid' })
  await endHold(app, paidFirst)
  expect(await readOrder(app, paidFirst)).toMatchObject({ status: 'shipped' })

  const checkedFirst = await place(app, course)
  await endHold(app, checkedFirst)
  expect(await readOrder(app, checkedFirst)).toMatchObject({ status: 'placed' })
  await app.node.orders.change(checkedFirst, { to: 'paid', reference: 'payment' })
  expect(await readOrder(app, checkedFirst)).toMatchObject({ status: 'shipped' })
})

test('an unverified buyer has a payment deadline, and can be asked to pay', async () => {
  const { app } = await start()
  const { order } = await app.node.orders.get(await place(app))
  expect(order).toMatchObject({ holds: ['unverified-buyer'], payBy: expect.any(String) })
  expect(findRequestProblem(order)).toBeNull()
})

test('an unverified buyer gets the same emails as a buyer who pays tax', async () => {
  const listSubjects = async (to: object) => {
    const { app } = await start()
    await app.node.settings.write(
      mailSetting,
      { senderAddress: 'shop@shop.example', merchantAddress: 'owner@shop.example' },
      0,
    )
    await buy(app, lamp, to)
    return (await readMails(app)).map(({ subject }) => subject)
  }
  const usual = await listSubjects(buyerContact)
  expect(usual).toContain('Order S-000001 confirmed')
  expect(await listSubjects(contact)).toEqual(usual)
})

test('the hold on an unverified buyer outlasts an edit, a cancellation and a reopening', async () => {
  const { app } = await start()
  const id = await place(app)
  expect((await editOrder(app, id, [{ ...lamp, quantity: 2 }])).status).toBe(200)
  await app.node.orders.change(id, { to: 'cancelled' })
  await app.node.orders.change(id, { to: 'reopened' })
  expect(await readOrder(app, id)).toMatchObject({ status: 'placed', holds: ['unverified-buyer'] })
})

test('an order gets no hold if it is taxed despite its VAT ID', async () => {
  const { app } = await start()
  const unknown = await readOrder(app, await place(app, lamp, { ...contact, vatId: 'FR83404833048' }))
  expect(unknown).toMatchObject(taxed)
  expect(unknown).not.toHaveProperty('holds')
})

test('a service is tax-free only if its invoice bills an address abroad, and goods if they go abroad', async () => {
  const { app } = await start()
  const billedAtHome = { ...contact, billingAddress: berlin }
  const billedAbroad = { ...contact, ...berlin, billingAddress: { name: contact.name, ...paris } }
  await buy(app, course, billedAtHome)
  await buy(app, course, billedAbroad)
  await buy(app, lamp, billedAtHome)
  expect((await callAdmin(app, 'GET', 'invoices')).json['items']).toMatchObject([
    { ...taxFree, ...supply, destinationCountry: 'FR' },
    { total: { amount: 10_000 }, exemption: { reason: 'reverse-charge' }, destinationCountry: 'FR' },
    { total: { amount: 11_900 }, destinationCountry: 'DE' },
  ])
})

test('staff can’t bill a tax-free service to an address at home, in a new order or by a correction', async () => {
  const { app } = await start()
  const billedAtHome = { ...contact, billingAddress: berlin }
  const body = { lines: [course], contact: billedAtHome, taxExemption: { reason: 'reverse-charge' } }
  expect((await callAdmin(app, 'POST', 'orders', body, newKey())).text).toContain('does not cover')
  const id = await buy(app, course)
  expect((await callAdmin(app, 'PUT', `orders/${id}/contact`, billedAtHome)).text).toContain(
    'tax depend on the country',
  )
})

test('a correction can’t change the VAT ID of a tax-free order, or move it out of Northern Ireland', async () => {
  const { app } = await start()
  const id = await buy(app, lamp, belfast)
  const correct = (changes: object) =>
    callAdmin(app, 'PUT', `orders/${id}/contact`, { ...belfast, ...changes })
  for (const changed of [vatId, undefined])
    expect((await correct({ vatId: changed })).text).toContain('tax-free for its VAT ID')
  expect((await correct({ postalCode: 'B1 1AA' })).text).toContain('the tax at this address differs')
  expect((await correct({ postalCode: 'BT2 7AA' })).status).toBe(200)
})

test('an edit can’t replace the goods of a tax-free order with a service', async () => {
  const { app } = await start({ pricesIncludeTax: false })
  const id = await buy(app)
  expect((await editOrder(app, id, [{ sku: 'COURSE', quantity: 1 }])).text).toContain('does not cover')
})

test.for([
  { pricesIncludeTax: false, expected: { current: { total: { amount: 15_469 } } } },
  { pricesIncludeTax: true, expected: { detail: expect.stringContaining('a pickup is taxed') } },
])(
  'a switch to a pickup adds tax to net prices, and is refused if tax was deducted from gross prices: $pricesIncludeTax',
  async ({ pricesIncludeTax, expected }) => {
    const { app } = await start({ pricesIncludeTax })
    const id = await buy(app)
    const pickup = { lines: [lamp], shippingMethod: 'Collect' }
    expect((await callAdmin(app, 'PUT', `orders/${id}/lines?dryRun`, pickup)).json).toMatchObject(expected)
    await endHold(app, id)
    await app.node.orders.change(id, { to: 'shipped' })
    const exchange = { ...pickup, returns: [{ line: 0, quantity: 1 }] }
    expect((await callAdmin(app, 'POST', `orders/${id}/exchanges?dryRun`, exchange)).json).toMatchObject(
      expected,
    )
  },
)

test('staff create a tax-free order through the API only if it meets the conditions', async () => {
  const { app } = await start()
  const taxExemption = { reason: 'intra-community', proof: 'By phone' }
  const create = (more: object) =>
    callAdmin(app, 'POST', 'orders', { lines: [lamp], contact, taxExemption, ...more }, newKey())
  expect((await create({})).json).toMatchObject({ ...taxFree, ...supply, exemptionProof: 'By phone' })
  for (const more of [{ contact: buyerContact }, { shippingMethod: 'Collect' }])
    expect((await create(more)).text).toContain('does not cover')
  expect((await create({ taxExemption: {} })).status).toBe(400)
})

test('staff create a tax-free order in the admin’s form', async () => {
  const { app, clerk } = await start()
  const { key = '' } = readFormFields((await clerk.get('/admin/orders/new')).text, 'draft')
  const variant = app.node.catalog.product('course' as never)!.variants[0]!.id
  const typed = { key, ...contact, 'variant-0': variant, 'quantity-0': '1', proof: 'By phone' }
  await clerk.post('/admin/orders/new', { ...typed, euSale: 'reverse-charge', confirm: '10000' })
  expect((await callAdmin(app, 'GET', 'orders')).json['items']).toMatchObject([
    { total: { amount: 10_000 }, exemption: { reason: 'reverse-charge' }, exemptionProof: 'By phone' },
  ])
})

test('the month-end sums invoices, edits, refunds and exchanges by VAT ID, with goods and services apart', async () => {
  const { app, clerk } = await start()
  const id = await buy(app)
  await editOrder(app, id, [{ ...lamp, quantity: 3 }])
  await app.node.orders.change(id, { to: 'paid', reference: 'rest' })
  await endHold(app, id)
  await app.node.orders.change(id, { to: 'shipped' })
  await returnLamp(app, id)
  const exchange = { returns: [{ line: 0, quantity: 1 }], lines: [{ sku: 'SHIRT-S', quantity: 1 }] }
  expect((await callAdmin(app, 'POST', `orders/${id}/exchanges`, exchange, newKey())).json).toMatchObject(
    supply,
  )
  await buy(app, { sku: 'COURSE' })
  await buy(app, lamp, belfast)
  await buy(app, lamp, { ...contact, vatId: 'FR83404833048' })

  const { json } = await callAdmin(app, 'GET', 'month-end')
  const month = String(json['month'])
  // The first buyer keeps one lamp, the shipping, and a shirt at 41.18.
  expect((await callAdmin(app, 'GET', 'month-end/export?table=eu-sales')).text.trim().split(/\r?\n/)).toEqual(
    [
      'Month,VAT ID,Exemption,Currency,Net',
      `${month},${vatId},intra-community,USD,155.32`,
      `${month},${vatId},reverse-charge,USD,100.00`,
      `${month},XI123456782,intra-community,USD,114.14`,
    ],
  )
  expect(json['euSales']?.[0]).toMatchObject({ vatId, reason: 'intra-community', net: { amount: 15_532 } })
  expect(json['rows']).toContainEqual(expect.objectContaining({ exemption: 'reverse-charge' }))
  expect((await callAdmin(app, 'GET', 'month-end?month=2020-01')).json['euSales']).toEqual([])
  expect((await clerk.get('/admin/month-end')).text).toMatch(
    /companies in the EU[^]*FR40303265045[^]*155\.32/,
  )
})
