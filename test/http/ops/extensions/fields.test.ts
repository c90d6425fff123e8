/** The fields that an extension adds to a line or to the checkout. */

import { expect, test, vi } from 'vitest'
import gift from '#examples/extensions/gift.ts'
import type { Souk } from '#node/extension.ts'
import { install, installExport } from '#test/fixtures/extensions.ts'
import { fetchFrom, shirt, stockedShop } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { SoukError } from '#util/errors.ts'
import { parseHandle } from '#util/ids.ts'
import { callAdmin, editOrder, newBuyer } from './buyer.ts'

const ink = { 'test.ink': 'red' }
const agreed = { 'test.agrees': 'true' }

function setup(souk: Souk): void {
  souk.lineFields(
    {
      ink: { type: 'choice', label: 'Ink', choices: { red: 'Crimson' } },
      size: { type: 'number', label: 'Size', max: 9, isWhole: true, isOptional: true },
      day: { type: 'day', label: 'Day', isOptional: true },
      text: { type: 'text', label: 'Text', lengthMax: 3, isOptional: true },
      to: { type: 'email', label: 'To', isOptional: true },
    },
    (_shop, { tags }) => tags.includes('linen'),
  )
  souk.checkoutFields({ agrees: { type: 'boolean', label: 'Agreed', isRequired: true } })
  souk.fill({ order: (_shop, { lines, fields }) => `read ${lines[0]?.fields['ink']} ${fields['agrees']}` })
}

test('the gift example’s fields appear on the order’s pages, packing slip, emails and API, even after the order is edited', async () => {
  const app = await mailingShop({ extensions: [[await installExport(gift)]] })
  await callAdmin(app, 'PUT', 'products/shirt', { ...shirt, tags: ['gift'] })
  const shopper = new Shopper(app)
  expect((await shopper.open('/products/lamp')).text).not.toContain('Name tag')
  expect((await shopper.open('/products/shirt')).text).toContain('Name tag')
  expect((await shopper.send('/cart/items', { 'metadata[gift.name]': 'Bo' })).text).toContain('Name tag: Bo')
  await shopper.open('/checkout')
  const tooLong = await shopper.send('/checkout', { ...ada, 'metadata[gift.message]': 'a'.repeat(301) })
  expect(tooLong).toMatchObject({ status: 422, text: expect.stringContaining('Use 300 characters') })
  await shopper.send('/checkout', { 'metadata[gift.message]': 'Enjoy <it>' })
  const [confirmation] = await readMails(app)
  const [copy] = await readMails(app, 'merchant')
  // Anybody can order in a stranger's name, so the message waits for the email about the payment.
  expect(confirmation!.text).not.toContain('Enjoy')
  expect(confirmation!.text).toContain('Name tag: Bo')
  const id = /\/orders\/(\w+)/.exec(shopper.path)![1]!
  expect((await editOrder(app, id, [{ sku: 'SHIRT-M', quantity: 1 }])).json).toMatchObject({
    metadata: { 'gift.message': 'Enjoy <it>' },
    lines: [{ sku: 'SHIRT-M', metadata: { 'gift.name': 'Bo' } }],
  })
  await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'paid', reference: 'a' })
  const clerk = await AdminClient.at(app)
  const texts = [
    (await shopper.open(`/orders/${id}`)).text,
    (await clerk.get(`/admin/orders/${id}`)).text,
    (await clerk.get(`/admin/orders/${id}/slip`)).text,
    (await readMails(app)).at(-1)!.html,
    copy!.html,
  ]
  for (const text of texts)
    for (const part of ['Name tag: Bo', 'Gift message', 'Enjoy &lt;it&gt;']) expect(text).toContain(part)
})

test('order emails include a link typed by the shopper only after the order is paid, also for an edit or an exchange', async () => {
  const app = await mailingShop({ extensions: [[await install(setup)]] })
  const buyer = await newBuyer(app, { metadata: { ...ink, 'test.text': 'Zzz', 'Win at': 'spam.example' } })
  const id = String((await buyer.order({ metadata: agreed })).json['id'])
  const readLast = async () =>
    (await readMails(app))
      .at(-1)!
      .text.match(/Crimson|Zzz|spam|Agreed/g)
      ?.toSorted()
  expect(await readLast()).toEqual(['Agreed', 'Crimson', 'Zzz'])
  await editOrder(app, id, [{ sku: 'SHIRT-M', quantity: 1 }])
  expect(await readLast()).toEqual(['Agreed', 'Crimson', 'Zzz'])
  await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'paid', reference: 'a' })
  await editOrder(app, id, [{ sku: 'SHIRT-S', quantity: 1 }])
  expect(await readLast()).toEqual(['Agreed', 'Crimson', 'Zzz', 'spam'])
  await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'shipped' })
  const exchange = { returns: [{ line: 0, quantity: 1 }], lines: [{ sku: 'SHIRT-M', quantity: 1 }] }
  const { status } = await callAdmin(app, 'POST', `orders/${id}/exchanges`, exchange, {
    'idempotency-key': 'a',
  })
  expect({ status, mail: await readLast() }).toEqual({ status: 201, mail: ['Crimson', 'Zzz', 'spam'] })
})

test.for([
  ['A. & B. 24.12.2026', true],
  ['https://spam.example', false],
  ['ann@example.com', false],
  ['192.0.2.1', false],
  ['+1 (202) 555-0100', false],
  ['202—555—0100', false],
  ['202 ー 555 ー 0100', false],
  ['202 -- -- 555 -- -- 0100', false],
  ['٢٠٢ ٥٥٥ ٠١٠٠', false],
  ['spam\uFE0F.example', false],
] as const)(
  'the text “%s” of a declared field is shown in the confirmation email of an unpaid order: %s',
  async ([print, isShown]) => {
    const declare = (souk: Souk) => souk.lineFields({ print: { type: 'text', label: 'Print' } })
    const app = await mailingShop({ extensions: [[await install(declare)]] })
    await (await newBuyer(app, { metadata: { 'test.print': print } })).order({})
    expect((await readMails(app))[0]!.text.includes(`: ${print}`)).toBe(isShown)
  },
)

test('emails show metadata under keys that the shop has not declared only after the order is paid', async () => {
  const app = await mailingShop()
  const metadata = Object.fromEntries(
    Array.from({ length: 40 }, (_, index) => [`spam ${index}`, 'spam '.repeat(80).trim()]),
  )
  const place = async () => String((await (await newBuyer(app, { metadata })).order({ metadata })).json['id'])
  const [edited, cancelled] = [await place(), await place()]
  expect((await readMails(app, 'merchant'))[0]!.text).toContain('spam 39')
  await editOrder(app, edited, [{ sku: 'SHIRT-M', quantity: 1 }])
  await callAdmin(app, 'PATCH', `orders/${cancelled}`, { status: 'cancelled' })
  const mails = await readMails(app)
  expect(mails).toHaveLength(4)
  expect(JSON.stringify(mails)).not.toContain('spam')
  await callAdmin(app, 'PATCH', `orders/${edited}`, { status: 'paid', reference: 'a' })
  expect((await readMails(app)).at(-1)!.text).toContain('spam 39')
})

test('every endpoint and form refuses an invalid value for an extension’s field', async () => {
  const { app } = await stockedShop({ extensions: [[await install(setup)]] })
  const buyer = await newBuyer(app, { metadata: ink })
  const wrong = {
    ink: ['blue', 'toString', ''],
    size: ['10', '1.5', '0x1', ' '],
    day: ['2027-02-30'],
    text: ['abcd'],
    to: ['a'],
  }
  for (const [name, values] of Object.entries(wrong))
    for (const value of values) {
      const { json } = await buyer.add({ metadata: { ...ink, [`test.${name}`]: value } })
      expect(json['errors'], value).toMatchObject([{ path: `metadata.test.${name}` }])
    }
  const { token } = buyer
  const shopper = new Shopper(app)
  const variant = app.node.catalog.variantsBySku('SHIRT-M' as never, 1)[0]!.id
  const set = (item: string) =>
    fetchFrom(app, `/api/cart/items/${item}`, { method: 'PUT', token, json: { quantity: 1 } })
  const beforeOrder = {
    otherProduct: await buyer.add({ sku: 'LAMP', metadata: ink }),
    setBySku: await set('SHIRT-M'),
    setById: await set(variant),
    addForm: await shopper.post('/cart/items', { variant, quantity: '1' }),
    changeForm: await shopper.post('/cart/change', { variant, quantity: '1', key: 'a' }),
    unchecked: await buyer.order(),
    denied: await buyer.order({ metadata: { 'test.agrees': 'false' } }),
  }
  const id = String((await buyer.order({ metadata: agreed })).json['id'])
  const lines = [{ sku: 'SHIRT-S', quantity: 1, metadata: { 'test.ink': 'blue' } }]
  const byStaff = {
    create: await callAdmin(app, 'POST', 'orders', { lines }, { 'idempotency-key': 'a' }),
    edit: await editOrder(app, id, lines),
    patch: await callAdmin(app, 'PATCH', `orders/${id}`, { metadata: { 'test.agrees': 'no' } }),
  }
  for (const [way, { status, text }] of Object.entries({ ...beforeOrder, ...byStaff }))
    expect({ way, status, isNamed: /(Ink|Agreed): This/.test(text) }).toEqual({
      way,
      status: 400,
      isNamed: true,
    })
  const { text } = await fetchFrom(app, `/orders/${id}`, { token })
  for (const part of ['Ink: Crimson', 'Agreed: Yes', 'read red true']) expect(text).toContain(part)
  expect((await readMails(app))[0]!.text).toMatch(/Agreed\W+Yes/)
})

test('a cart line that lacks a newly required field can’t be ordered, and the shopper is told why', async () => {
  const { app } = await stockedShop({ extensions: [[await install(setup)]] })
  const buyer = await newBuyer(app, { sku: 'LAMP' })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  await callAdmin(app, 'PATCH', 'products/lamp', { tags: ['linen'] })
  expect((await buyer.order({ metadata: agreed })).json['errors']).toMatchObject([
    { path: 'items.0.metadata.test.ink' },
  ])
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, 'metadata[test.agrees]': 'true' })
  expect(shopper.text).toContain('Remove Brass Lamp from your cart and add it again. Ink: This field')
  await shopper.open('/cart')
  expect((await shopper.send('/cart/change', { remove: 'true' })).text).toContain('Your cart is empty')
})

test('resubmitting the checkout after a lost response sends the extension’s fields again', async () => {
  const { app } = await stockedShop({ extensions: [[await installExport(gift)]] })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  await shopper.open('/checkout')
  const place = app.node.orders.place.bind(app.node.orders)
  vi.spyOn(app.node.orders, 'place').mockImplementationOnce(async (...call) => {
    await place(...call)
    throw new SoukError('outcome-unknown', 'the response was lost')
  })
  await shopper.send('/checkout', { ...ada, 'metadata[gift.message]': 'Enjoy' })
  expect(shopper.path).toBe('/checkout')
  expect((await shopper.send('/checkout')).text).toContain('Gift message: Enjoy')
})

test('a cart line keeps an extension’s fields when the shopper’s home server fails', async () => {
  const loaded = [await install(setup)]
  const { app, apps, cluster } = await stockedShop({ nodes: 3, extensions: [loaded, loaded, loaded] })
  const buyer = await newBuyer(app, { metadata: ink })
  cluster.host(buyer.home).kill()
  const other = apps.find(({ host }) => host.name !== buyer.home)!
  await expect
    .poll(async () => (await buyer.order({ metadata: agreed }, 'a', other)).json)
    .toMatchObject({ status: 'placed', metadata: agreed, lines: [{ metadata: ink }] })
})

test('staff enter, correct and remove a gift message on the order’s page, and an erasure deletes it', async () => {
  const app = await mailingShop({ extensions: [[await installExport(gift)]] })
  const id = String((await (await newBuyer(app)).order()).json['id'])
  const clerk = await AdminClient.at(app)
  const path = `/admin/orders/${id}/fields`
  const save = async (message: string) =>
    (await clerk.post(path, { 'metadata[gift.message]': message })).status
  const read = async () => (await callAdmin(app, 'GET', `orders/${id}`)).json['metadata']
  expect((await clerk.get(`/admin/orders/${id}`)).text).toContain(`href="${path}"`)
  expect(await save('Hapy birthday')).toBe(303)
  expect((await clerk.get(path)).text).toContain('Hapy birthday')
  expect(await save('a'.repeat(301))).toBe(400)
  expect(await read()).toEqual({ 'gift.message': 'Hapy birthday' })
  await save('')
  expect(await read()).toBeUndefined()
  await save('Happy birthday')
  expect((await clerk.get(`/admin/orders/${id}/slip`)).text).toContain('Gift message: Happy birthday')
  await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'cancelled' })
  await callAdmin(app, 'POST', 'erasures', { email: contact.email })
  expect(await read()).toBeUndefined()
})

test('staff enter a gift message and a name tag when they create an order, and an erasure deletes the message', async () => {
  const app = await mailingShop({ extensions: [[await installExport(gift)]] })
  await callAdmin(app, 'PUT', 'products/shirt', { ...shirt, tags: ['gift'] })
  const clerk = await AdminClient.at(app)
  const post = (fields: Record<string, string>) => clerk.post('/admin/orders/new', fields)
  const add = app.node.catalog.product(parseHandle('shirt'))!.variants[0]!.id
  const { text } = await post({ ...ada, key: 'a', add })
  expect(text).toMatch(/Name tag[^]*Gift message/)
  const form = {
    ...readFormFields(text, 'draft'),
    'text-1_0-0': 'Bo',
    confirm: /name="confirm" value="(\d+)"/.exec(text)![1]!,
  }
  expect((await post({ ...form, 'metadata[gift.message]': 'a'.repeat(501) })).status).toBe(400)
  expect((await post({ ...form, 'metadata[gift.message]': 'Enjoy' })).status).toBe(303)
  const [order] = (await callAdmin(app, 'GET', 'orders')).json['items']!
  expect(order).toMatchObject({
    metadata: { 'gift.message': 'Enjoy' },
    lines: [{ metadata: { 'gift.name': 'Bo' } }],
  })
  await callAdmin(app, 'PATCH', `orders/${String(order!['id'])}`, { status: 'cancelled' })
  await callAdmin(app, 'POST', 'erasures', { email: ada.email })
  expect((await callAdmin(app, 'GET', 'orders')).text).not.toContain('Enjoy')
})

test('a field can depend on the attributes of a product and of its vendor', async () => {
  const extension = await install((souk) =>
    souk.lineFields(
      { text: { type: 'text', label: 'Engraving' } },
      (_shop, { attributes }) => attributes.map(({ values }) => values[0]).join() === 'Brass,Yes',
    ),
  )
  const { app } = await stockedShop({ extensions: [[extension]] })
  const attributes = [{ name: 'Material', values: ['Brass'] }]
  await callAdmin(app, 'PATCH', 'products/lamp', { vendor: 'Acme', attributes })
  expect((await fetchFrom(app, '/products/lamp')).text).not.toContain('Engraving')
  await callAdmin(app, 'PUT', 'vendors/Acme', { attributes: [{ name: 'Engravable', values: ['Yes'] }] })
  expect((await fetchFrom(app, '/products/lamp')).text).toContain('Engraving')
})
