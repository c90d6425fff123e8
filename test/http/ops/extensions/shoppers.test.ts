/** Records that shoppers write, and the examples that have them. */

import { expect, test } from 'vitest'
import backInStock from '#examples/extensions/back-in-stock.ts'
import reviews from '#examples/extensions/reviews.ts'
import { subscriptions } from '#node/ops/extensions/channel.ts'
import { mailRunSetting } from '#node/shop/mail/mail.ts'
import { setStock } from '#test/fixtures/checkout.ts'
import { install, installExport } from '#test/fixtures/extensions.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { password } from '#test/http/staff.ts'
import { callAdmin, newBuyer } from './buyer.ts'

const { email } = contact

test('the reviews example lets a buyer write a review that staff publish, and a node without the extension can export and erase it', async () => {
  const { app, apps } = await stockedShop({ nodes: 2, extensions: [[await installExport(reviews)]] })
  const order = String((await (await newBuyer(app)).order()).json['id'])
  const shopper = new Shopper(app)
  await shopper.open('/reviews/shirt')
  expect(shopper.path).toContain('/login')
  const { user } = await app.node.users.register({ email, password })
  await shopper.send('/login', { email, password })
  const post = async (product: string, stars = '4') =>
    (await shopper.post(`/reviews/${product}`, { stars, author: 'Countess', text: 'Fits <well>' })).status
  await callAdmin(app, 'PATCH', `orders/${order}`, { status: 'paid', reference: 'a' })
  const unverified = await post('shirt')
  await app.node.customers.verifyEmail(user.id, 0)
  await (await newBuyer(app, { sku: 'LAMP' })).order()
  expect({
    unverified,
    unpaid: await post('lamp'),
    invalid: await post('shirt', '6'),
    first: await post('shirt', '5'),
    edit: await post('shirt'),
  }).toEqual({ unverified: 403, unpaid: 403, invalid: 400, first: 200, edit: 200 })
  const read = async (path: string) => (await fetchFrom(app, path)).text
  expect(await read('/products/shirt')).not.toContain('Countess')

  const clerk = await AdminClient.at(app)
  const path = /\/admin\/ext\/reviews\/reviews\/\w+\/edit/.exec(
    (await clerk.get('/admin/ext/reviews/reviews')).text,
  )![0]
  await clerk.post(path, {
    ...readFormFields((await clerk.get(path)).text, 'settings-form'),
    isPublished: 'on',
  })
  const page = await read('/products/shirt')
  for (const part of ['Fits &lt;well&gt;', '"ratingValue":4,"reviewCount":1']) expect(page).toContain(part)
  expect(page).not.toContain(email)
  expect(await read('/products')).toContain('★★★★☆')
  expect((await callAdmin(app, 'GET', 'audit-log?type=reviews:reviews')).json['items']).toMatchObject([
    { action: 'reviews:reviews.updated', actor: { name: 'Zoë' }, subject: '', changes: [] },
  ])

  const other = apps[1]!
  const exported = {
    items: [{ list: 'reviews:reviews', value: { author: 'Countess', products: ['shirt'] } }],
    next: null,
  }
  expect(
    (await callAdmin(other, 'POST', 'personal-records/search', { email: 'ADA@example.org' })).json,
  ).toMatchObject(exported)
  expect((await callAdmin(other, 'GET', `customers/${order}`)).json['records']).toMatchObject(exported)
  expect((await callAdmin(other, 'POST', 'erasures', { email })).json).toMatchObject({ records: 1 })
  await expect.poll(() => read('/products/shirt')).not.toContain('Countess')
})

test('an extension’s writes for different products don’t conflict, and don’t invalidate the cached pages of other products', async () => {
  const rendered: string[] = []
  const extension = await install((souk) => {
    const fields = {
      id: { type: 'handle', label: 'Id' },
      products: { type: 'products', label: 'For' },
    } as const
    const votes = souk.defineRecords({ name: 'votes', idField: 'id', countMax: 99, fields })
    souk.route('POST', '/votes/:product/:id', async (shop, { params: { product = '', id = '' } }) => ({
      json: await shop.write((batch) => {
        const isFirst = shop.list(votes, { product }).length === 0
        if (isFirst) batch.put(votes, { id, products: [product] })
        return isFirst
      }),
    }))
    souk.fill({
      product(shop, { handle }) {
        rendered.push(handle)
        return shop.list(votes, { product: handle }).length
      },
    })
  })
  const { app } = await stockedShop({ extensions: [[extension]] })
  const vote = async (path: string) => (await fetchFrom(app, `/votes/${path}`, { method: 'POST' })).text
  const visit = async () => {
    for (const handle of ['lamp', 'shirt']) await fetchFrom(app, `/products/${handle}`)
    return rendered.splice(0)
  }
  expect((await Promise.all(['lamp/a', 'lamp/b'].map(vote))).toSorted()).toEqual(['false', 'true'])
  await expect.poll(visit).toEqual([])
  const paths = ['shirt/c', ...Array.from({ length: 30 }, (_, index) => `p${index}/v${index}`)]
  expect(new Set(await Promise.all(paths.map(vote)))).toEqual(new Set(['true']))
  expect(await visit()).toEqual(['shirt'])
})

test('the back-in-stock example sends one email to each shopper who has confirmed, and then deletes their request', async () => {
  const extension = await installExport(backInStock)
  const app = await mailingShop({ extensions: [[extension]] })
  const { node } = app
  await node.settings.update(mailRunSetting, () => ({ id: 'run', after: 0 }))
  await expect.poll(() => node.records.list(subscriptions)).toHaveLength(1)
  const shopper = new Shopper(app)
  expect((await shopper.open('/products/shirt')).text).not.toContain('/back-in-stock/')
  const ask = async (sku: string, address: string) => {
    await setStock(node, sku, 0)
    const path = /\/back-in-stock\/[^"]+/.exec((await shopper.open(`/products/shirt?sku=${sku}`)).text)![0]
    await shopper.open(path)
    return (await shopper.send(path, { email: address })).status
  }
  expect(await ask('SHIRT-S', 'ada')).toBe(400)
  expect(await ask('SHIRT-S', 'ADA@example.org')).toBe(200)
  await ask('SHIRT-M', 'bob@example.org')
  const links = (await readMails(app)).map(({ text }) => /\/back-in-stock\/\S+/.exec(text)![0])
  expect(links).toHaveLength(2)
  const confirm = async (link: string, changes = {}) => {
    await shopper.open(link)
    await shopper.send(link.split('?')[0]!, changes)
  }
  await confirm(links[0]!, { email: 'stranger@example.org' })
  await confirm(`${links[0]!.split('?')[0]}?${links[1]!.split('?')[1]}`, { email: 'bob@example.org' })
  expect(node.records.list(extension.kinds[0]!)).toEqual([])
  for (const link of links) await confirm(link)
  const asked = (await readMails(app)).length
  await setStock(node, 'SHIRT-S', 3)
  await expect
    .poll(() => node.records.list(extension.kinds[0]!))
    .toMatchObject([{ email: 'bob@example.org' }])
  expect((await readMails(app)).slice(asked)).toMatchObject([
    {
      to: email,
      subject: 'Back in stock: Linen Shirt, S',
      text: expect.stringContaining('https://shop.example/products/shirt?variant='),
    },
  ])
  expect((await callAdmin(app, 'GET', 'audit-log?type=back-in-stock:requests')).json['items']).toEqual([])
})

test('the back-in-stock example sends its link for each request, but once for a form that is sent twice', async () => {
  const app = await mailingShop({ extensions: [[await installExport(backInStock)]] })
  await app.node.settings.update(mailRunSetting, () => ({ id: 'run', after: 0 }))
  await setStock(app.node, 'LAMP', 0)
  const shopper = new Shopper(app)
  const path = /\/back-in-stock\/[^"]+/.exec((await shopper.open('/products/lamp')).text)![0]
  for (const key of ['first', 'first', 'second']) await shopper.post(path, { email, key })
  expect(await readMails(app)).toMatchObject([{ to: email }, { to: email }])
})

test('the back-in-stock example writes when a product that was restocked as a draft is published', async () => {
  const app = await mailingShop({ extensions: [[await installExport(backInStock)]] })
  const { node } = app
  await node.settings.update(mailRunSetting, () => ({ id: 'run', after: 0 }))
  await expect.poll(() => node.records.list(subscriptions)).toHaveLength(1)
  const shopper = new Shopper(app)
  for (const [handle, sku] of Object.entries({ shirt: 'SHIRT-S', lamp: 'LAMP' })) {
    await setStock(node, sku, 0)
    const path = /\/back-in-stock\/[^"]+/.exec(
      (await shopper.open(`/products/${handle}?sku=${sku}`)).text,
    )![0]
    await shopper.post(path, { email })
    await shopper.open(/\/back-in-stock\/\S+/.exec((await readMails(app)).at(-1)!.text)![0])
    await shopper.send(path)
  }
  const listSubjects = async () => (await readMails(app)).slice(2).map(({ subject }) => subject)
  await callAdmin(app, 'PATCH', 'products/shirt', { status: 'draft' })
  // Events are handled in order, so the lamp's email shows that the shirt's event has been handled.
  for (const sku of ['SHIRT-S', 'LAMP']) await setStock(node, sku, 3)
  await expect.poll(listSubjects).toEqual(['Back in stock: Brass Lamp'])
  await callAdmin(app, 'PATCH', 'products/shirt', { status: 'active' })
  await expect.poll(listSubjects).toEqual(['Back in stock: Brass Lamp', 'Back in stock: Linen Shirt, S'])
})

/** Returns a shop with the reviews example, and a verified customer who has paid for a shirt and a lamp. */
async function startReviews() {
  const { app } = await stockedShop({ extensions: [[await installExport(reviews)]] })
  const buyer = await newBuyer(app)
  await buyer.add({ sku: 'LAMP' })
  const order = String((await buyer.order()).json['id'])
  await callAdmin(app, 'PATCH', `orders/${order}`, { status: 'paid', reference: 'a' })
  const { user } = await app.node.users.register({ email, password })
  await app.node.customers.verifyEmail(user.id, 0)
  const shopper = new Shopper(app)
  await shopper.open('/login')
  await shopper.send('/login', { email, password })
  const review = async (product: string, text = 'Good') =>
    (await shopper.post(`/reviews/${product}`, { stars: '4', author: 'Countess', text })).status
  return { app, order, review }
}

test('the reviews example accepts no review of an item that an edit has removed, or has added and is unpaid', async () => {
  const { app, order, review } = await startReviews()
  await callAdmin(app, 'GET', 'shipments/pick-list')
  const edit = async (lines: object[]) => {
    const headers = { 'if-match': (await callAdmin(app, 'GET', `orders/${order}`)).headers.get('etag') }
    const body = { lines, ignorePacking: true }
    expect((await callAdmin(app, 'PUT', `orders/${order}/lines`, body, headers)).status).toBe(200)
  }
  await edit([{ sku: 'SHIRT-S', quantity: 1 }])
  expect({ lamp: await review('lamp'), shirt: await review('shirt') }).toEqual({ lamp: 403, shirt: 200 })
  await edit([{ sku: 'LAMP', quantity: 3 }])
  expect(await review('lamp')).toBe(403)
})

test('the dashboard counts the reviews that wait, and their list shows, filters and searches their products and texts', async () => {
  const { app, review } = await startReviews()
  const clerk = await AdminClient.at(app)
  const list = '/admin/ext/reviews/reviews'
  const read = async (path: string) => (await clerk.get(path)).text
  expect(await read('/admin')).not.toContain('Reviews: Waiting')
  await review('lamp', 'Too dim')
  await review('shirt', 'Fits well')
  expect(await read('/admin')).toMatch(/reviews\?filter=0"\s*><strong>2<\/strong> Reviews: Waiting/)
  expect(await read(list)).toMatch(/Fits well[^]*Linen Shirt[^]*Too dim[^]*Brass Lamp/)
  const path = /\/admin\/ext\/reviews\/reviews\/\w+\/edit/.exec(await read(list))![0]
  await clerk.post(path, { ...readFormFields(await read(path), 'settings-form'), isPublished: 'on' })
  const find = async (query: string) => (await read(`${list}?${query}`)).match(/Too dim|Fits well/g)
  expect({
    waiting: await find('filter=0'),
    byText: await find('q=FITS'),
    byProduct: await find('q=lamp'),
    both: await find('filter=0&q=shirt'),
  }).toEqual({ waiting: ['Too dim'], byText: ['Fits well'], byProduct: ['Too dim'], both: null })
  expect(await read('/admin')).toContain('<strong>1</strong> Reviews: Waiting')
})

test('the back-in-stock example puts its link between "Sold out" and the description', async () => {
  const { app } = await stockedShop({ extensions: [[await installExport(backInStock)]] })
  await setStock(app.node, 'SHIRT-M', 0)
  expect((await fetchFrom(app, '/products/shirt?sku=SHIRT-M')).text).toMatch(
    /id="add" disabled[^]*\/back-in-stock\/[^]*class="description"/,
  )
})
