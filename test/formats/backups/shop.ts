/** Two months of a shop that uses every feature, with a restore between them. All its secrets are made up. */

import assert from 'node:assert/strict'
import sharp from 'sharp'
import { recoveryCodesSetting } from '#features/setup/recovery.ts'
import { acmeSetting } from '#node/ops/certificates/state.ts'
import { rangeLengthMax } from '#node/shop/audit/audit-table.ts'
import { themeDefaultsSetting, brandDefaultsSetting } from '#node/shop/theme/settings.ts'
import { takeBackup } from '#test/fixtures/backups.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { adminToken, fetchFrom, guest, stock } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { seller, transfer } from '#test/http/shop/invoices/documents.ts'
import { SoftwarePasskey, hire, password, readToken } from '#test/http/staff.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { call, finishMail, importCsv, open, privateReads, shop, stripe, type Shop } from './client.ts'
import { deliverAndTakeBack } from './delivery.ts'
import { addLanguages, sellInFrench } from './languages.ts'
import {
  awaitReturns,
  changeOrders,
  collectWithLaterParcel,
  correctOrders,
  one,
  order,
  payOnline,
  sell,
  sellToEuCompany,
  sellWithPayPal,
  sellWithStripe,
  usd,
} from './orders.ts'
import { describeProducts, runPromotions, sellGiftCards, sellInZloty } from './selling.ts'

const erika = { email: 'erika.m@example.org', password }
const farFuture = '2099-01-01T00:00:00.000Z'

/** Changes the quantity of the tea in an export, and imports that row. */
async function countTeaInExport(): Promise<void> {
  const { text } = await fetchFrom(shop.app, '/api/admin/export?format=csv', { token: adminToken })
  const [header, ...rows] = text.split('\n')
  const tea = rows.find((row) => row.startsWith('tea,'))!
  await importCsv(`${header}\n${tea.replace(',70,', ',75,')}\n`)
}

async function setUpCatalog(): Promise<void> {
  await call('POST admin/sample', { discounts: ['WELCOME'] })
  await call('POST admin/setup/skip', { step: 'storefront', skipped: true })
  await stock(shop.app)
  const create = { width: 64, height: 48, channels: 3, background: 'teal' } as const
  const png = await sharp({ create }).png().toBuffer()
  const { src } = await call('POST admin/images', undefined, { type: 'image/png', body: new Uint8Array(png) })
  const image = { src, alt: 'Tea', focalPoint: { x: 20, y: 70 } }
  const measurement = { quantityValue: 250, quantityUnit: 'g', referenceValue: 1, referenceUnit: 'kg' }
  const tea = { sku: 'TEA', options: { Size: 'S' }, price: usd(799), taxClass: 'reduced', weightGrams: 260 }
  const product = {
    title: 'Tea',
    images: [image],
    seoTitle: 'Green tea',
    metadata: { erp: '7' },
  }
  const scheduledSale = { price: usd(599), startsAt: '2098-01-01T00:00:00.000Z', endsAt: farFuture }
  const variants = [{ ...tea, barcode: '4006381333931', unitPriceMeasurement: measurement, scheduledSale }]
  const tin = { sku: 'TIN', options: { Size: 'L' }, price: usd(1_499) }
  await call('PUT admin/products/tea', { ...product, variants: [...variants, tin] })
  await call('POST cart/items', { sku: 'TIN', quantity: 1 }, await keepGuest())
  await call('PUT admin/products/tea', { ...product, variants })
  const course = { sku: 'COURSE', price: usd(900), requiresShipping: false, taxable: false }
  await call('PUT admin/products/course', { title: 'Course', variants: [course] })
  await call('PATCH admin/products/course', { handle: 'tea-course' })
  const sale = { handles: ['shirt'], change: { kind: 'sale-start', percent: 15, endsAt: farFuture } }
  const { catalogVersion } = await call('POST admin/products/bulk?dryRun=true', sale)
  await call('POST admin/products/bulk', { ...sale, catalogVersion })
  await call('DELETE admin/products/secret')
  const changes = [
    { sku: 'LAMP', quantity: 190, expectedQuantity: '*' },
    { sku: 'SHIRT-M', quantity: 1, expectedQuantity: '*', allowsOversell: true },
  ]
  await call('POST admin/stock', { changes })
  await importCsv('Handle,SKU,Location,On hand\ntea,TEA,Shop,70\n')
  await countTeaInExport()
  await call('PUT admin/returns', { address: 'Retourenweg 1', days: 30 }, { headers: { 'if-match': '*' } })
  await call('PUT admin/backorders', { shipsWithinDays: 12 })
  await call('PUT admin/collections/light', {
    title: 'Light',
    filter: { categories: ['lamps'] },
    inMenu: true,
    image,
  })
  await call('PUT admin/collections/gifts', { title: 'Gifts', products: ['tea', 'shirt'], sort: 'manual' })
  await call('PUT admin/synonyms', { groups: [['lamp', 'light']] })
  const logo = { type: 'image/png', base64: png.toString('base64') }
  await call('PUT admin/shop', { name: 'Basar', logo, footer: { text: 'Since 1990' } })
  const guide = { handle: 'brew', title: 'Brewing', rank: 1.5, level: 'easy', day: '2026-01-20', cover: src }
  const json = { ...guide, isPublic: true, body: '<p>Use <b>hot</b> water.</p>', products: ['tea', 'lamp'] }
  assert.equal((await fetchFrom(shop.app, '/guides/put', { json })).status, 200)
  privateReads.push({ route: 'POST /guides/find', json: { product: 'tea' }, token: '' })
}

async function setUpCheckout(): Promise<void> {
  const exemption = { reason: 'export' }
  const parts = [
    { name: 'GST', rate: '5' },
    { name: 'RST', rate: '7' },
  ]
  await call('PUT admin/checkout-settings', {
    country: 'DE',
    timeZone: 'Europe/Berlin',
    pricesIncludeTax: true,
    euVat: 'home',
    seller: { ...seller, paymentTermDays: 30 },
    payWithinHours: 480,
    payOnlineWithinMinutes: 5,
    shippingRates: [
      { name: 'DHL', countries: ['DE', 'AT', 'CH', 'CA', 'US'], price: usd(490), freeFrom: usd(30_000) },
      { name: 'Pickup', countries: ['DE'], price: usd(0), pickup: { instructions: 'Ring twice.' } },
    ],
    taxRates: [
      { country: 'DE', rate: '19', shipping: 'goods' },
      { country: 'DE', rate: '7', taxClass: 'reduced', shipping: 'goods' },
      { country: 'DE', rate: '21', shipping: 'goods', firstDay: '2098-01-01' },
      { country: 'CH', rate: '0', exemption },
      { country: 'CA', rate: '12', parts },
    ],
  })
  // This many rates are kept as a table of their own.
  const csv = Array.from({ length: 1_001 }, (_, index) => `US,IL,${62_000 + index},,9.75`).join('\n')
  await call('POST admin/tax-rates/import', { csv })
  await call('PUT admin/invoice-numbers', {
    invoices: { prefix: 'RE', firstNumber: 500 },
    creditNotes: { prefix: 'GS', firstNumber: 70 },
  })
  await call('PUT admin/payment-methods', {
    bankTransfer: { enabled: true, instructions: 'Name the order.', account: transfer.account },
    onDelivery: { enabled: true, countries: ['DE'] },
  })
  const tenth = { type: 'percent', percent: '10' }
  for (const discount of [
    { code: 'WELCOME', value: { type: 'percent', percent: '12.5' }, oncePerCustomer: true },
    { code: 'FIVE', value: { type: 'amount', amount: usd(500) }, usesMax: 9, endsAt: farFuture },
    { code: 'SHIP', value: { type: 'free-shipping' }, subtotalMin: usd(1_000) },
    { code: 'GIFT', value: tenth, collections: ['gifts'], excludesReduced: true },
    { code: 'BULK', value: tenth, automatic: true, subtotalMin: usd(35_000) },
    { code: 'GONE', value: { type: 'free-shipping' } },
  ])
    await call('POST admin/discounts', discount)
  await call('DELETE admin/discounts/GONE')
}

async function setUpContentAndStaff(): Promise<void> {
  await call('PUT admin/pages', { pages: [{ name: 'about', title: 'About', text: 'We sell **lamps**.' }] })
  await call('PUT admin/legal', { pages: { imprint: 'about' }, withdrawalFunction: 'on', withdrawalDays: 30 })
  await call('PUT admin/home', { heading: 'Welcome', collections: ['light'] })
  await call('PATCH admin/theme/draft', { css: 'h1 { color: teal }', accent: '#004466', corners: 'pill' })
  await call('PATCH admin/theme/draft', {
    socialLinks: ['https://social.example/basar'],
    productRows: [{ page: 'about', tag: 'linen' }],
  })
  await call('POST admin/theme/publish')
  await call('PATCH admin/theme/draft', { announcement: { text: 'Spring is coming' } })
  await call('PUT admin/snippets', {
    snippets: [{ name: 'Badge', placement: 'footer', html: '<b>Fair</b>' }],
  })
  await call('POST admin/redirects', { path: '/old', target: '/pages/about' })
  const { id } = await call('POST admin/redirects', { path: '/older', target: '/' })
  await call(`DELETE admin/redirects/${id}`)
  await call('PUT admin/mail/settings', {
    senderAddress: 'shop@shop.test',
    merchantAddress: 'owner@shop.test',
  })
  await call('PUT admin/webhooks/erp', { url: 'https://erp.example/hook', events: ['order.paid'] })
  await call('PUT admin/webhooks/crm', { url: 'https://crm.example/hook', enabled: false })
  await new SoftwarePasskey().enroll((await hire(shop.app, 'Olga', 'owner')).client)
  await call('POST admin/staff', {
    name: 'Paul',
    email: 'paul@example.org',
    role: 'packer',
    sendEmail: false,
  })
  const token = String((await call('PUT admin/keys/books', { role: 'accountant' }))['key'])
  await call('GET admin/invoices', undefined, { token })
  privateReads.push({ route: 'GET /api/admin/discounts', token }, { route: 'GET /api/admin/keys', token })
  await call('POST admin/cluster/join-tokens', { ttlSeconds: 600 })
  await call('PUT admin/alerts/settings', { addresses: ['night@example.org'] })
  await call('POST admin/alerts/test')
  // These settings come from the flags and the files of a host.
  const { settings } = shop.app.node
  await settings.update(recoveryCodesSetting, () => ['made up'])
  await settings.update(brandDefaultsSetting, () => ({ description: 'Lamps and tea' }))
  await settings.update(themeDefaultsSetting, (theme) => ({ ...theme, photoRatio: 'square' as const }))
  await settings.update(acmeSetting, (state) => ({
    ...state,
    account: { key: { k1: 'made up' }, thumbprint: 'made up' },
  }))
}

/** Returns a guest whose cart and orders are compared. */
async function keepGuest(): Promise<{ token: string }> {
  const { token } = await guest(shop.app)
  privateReads.push({ route: 'GET /api/cart', token }, { route: 'GET /api/orders', token })
  return { token }
}

async function serveAccounts(): Promise<void> {
  const first = { email: buyerContact.email, password }
  const visitor = { token: (await guest(shop.app)).token }
  await (await order({ COURSE: 1 }, { contact: buyerContact, shippingMethod: undefined }, visitor)).pay()
  const account = await call('POST accounts', { ...first, name: 'Erika' }, visitor)
  const as = { token: String(account['token']) }
  await call('POST account/verifications', undefined, as)
  const { mails } = shop.cluster.network.mailServer
  const link = await until('the link is sent', () => mails.find(({ text }) => /verif\S*token=/.test(text)))
  await call('POST account/verifications/finish', { token: readToken(link.text) }, as)
  const { email: _, ...address } = buyerContact
  for (const id of ['home', 'work']) await call(`PUT account/addresses/${id}`, address, as)
  await call('DELETE account/addresses/work', undefined, as)
  const details = { contact: buyerContact, discountCode: 'WELCOME', note: 'A gift', metadata: { crm: '1' } }
  const { placed, staff, pay } = await order({ LAMP: 2, TEA: 3, 'SHIRT-S': 1 }, details, as)
  await pay()
  await staff('POST /shipments', { reference: 'a', lines: one, carrier: 'DHL', tracking: '1' })
  await staff('PUT /shipments/1/tracking', { carrier: 'DHL', tracking: '0034 0434 1610' })
  await staff('POST /shipments', { reference: 'b', lines: one })
  await staff('POST /shipments/2/cancel')
  await staff('POST /refunds', { reference: 'c', lines: [{ line: 1, quantity: 1 }], restock: true })
  await staff('POST /notes', { text: 'Called back.' })
  await staff(`DELETE /notes/${(await staff('POST /notes', { text: 'Wrong order.' }))['id']}`)
  await staff('PATCH', { metadata: { erp: '42' } })
  await call('POST withdrawals', { name: 'Erika', email: first.email, order: placed['number'] }, as)
  await call(`POST admin/customers/${account['user']!['id']}/notes`, { text: 'Prefers the phone.' })
  await call('POST cart/items', { sku: 'TEA', quantity: 2, metadata: { wrap: 'red' } }, as)
  await call('PUT account/email', erika, as)
  const traveler = await keepGuest()
  await (await order({ TEA: 1 }, {}, traveler)).pay()
  await call('POST cart/items', { sku: 'LAMP', quantity: 1 }, traveler)
  const other = { token: (await guest(shop.app)).token }
  await order({ TEA: 1 }, {}, other)
  await call('DELETE session', undefined, {
    token: String((await call('POST session', erika, other))['token']),
  })
  const american = { ...buyerContact, country: 'US', region: 'IL', postalCode: '62701', city: 'Springfield' }
  for (const json of [{ contact: buyerContact, discountCode: 'WELCOME' }, { contact: american }])
    privateReads.push({ route: 'POST /api/cart/quote', json, login: erika })
  for (const path of ['cart', 'orders', 'account/addresses'])
    privateReads.push({ route: `GET /api/${path}`, login: erika })

  const gone = { email: 'gone@example.org', password }
  const leaver = { token: String((await call('POST accounts', gone, await guest(shop.app)))['token']) }
  const last = await order(
    { LAMP: 1 },
    { contact: { ...buyerContact, name: 'Gone', email: gone.email } },
    leaver,
  )
  await last.pay()
  await last.staff('PATCH', { status: 'shipped' })
  await call('POST admin/erasures', { email: gone.email })
  await importCsv(
    'First Name,Last Name,Email,Default Address Address1,Note\nIda,Ivo,ida@example.org,Weg 1,VIP\n',
  )
  await call('POST password-resets', { email: 'ida@example.org' })
}

async function runMailingList(): Promise<void> {
  await call('PUT admin/mailing-list', { enabled: true })
  for (const name of ['pia', 'sam']) await call('POST subscriptions', { email: `${name}@example.org` })
  const { mails } = shop.cluster.network.mailServer
  const pattern = /\/subscribe\/confirm\?token=\S+/
  const { text } = await until('a link is sent', () => mails.find((mail) => pattern.test(mail.text)))
  const subscriber = new Shopper(shop.app)
  await subscriber.open(pattern.exec(text)![0])
  await subscriber.send('/subscribe/confirm')
  await call('POST admin/subscribers/import', {
    wording: 'Signed up at the fair',
    subscribers: [
      { email: erika.email, confirmedAt: '2025-05-01T10:00:00Z' },
      { email: 'left@example.org' },
      { email: 'never@example.org', status: 'unsubscribed' },
    ],
  })
  const [left] = (await call('GET admin/subscribers?email=left@example.org'))['items']!
  await call(`POST admin/subscribers/${left!['id']}/unsubscribe`)
}

/** The owner of an address resets the password of an account that somebody else has created with it. */
async function replaceAccount(): Promise<void> {
  const claimed = { email: 'vera@example.org', password }
  await call('POST accounts', claimed, await guest(shop.app))
  await call('POST password-resets', { email: claimed.email })
  const { mails } = shop.cluster.network.mailServer
  const { text } = await until('the link is sent', () =>
    mails.find((mail) => mail.to === claimed.email && mail.text.includes('/new-password?token=')),
  )
  await call('POST password-resets/finish', { token: readToken(text), password }, { token: '' })
  privateReads.push({ route: 'GET /api/orders', login: claimed })
}

/** Two members use the extension `club`, and change a variant. The second is then erased. */
async function serveClub(): Promise<void> {
  for (const [index, email] of ['mia@example.org', 'max@example.org'].entries()) {
    const as = index === 0 ? await keepGuest() : { token: (await guest(shop.app)).token }
    const item = { sku: 'SHIRT-S', quantity: 1, metadata: { 'club.initials': 'M.' } }
    await call('POST cart/items', item, as)
    const metadata = { 'club.member': `M-${index}` }
    const details = { contact: { ...buyerContact, email }, shippingMethod: 'Locker 7', metadata }
    const { staff, pay, edit } = await order({}, details, as)
    await pay()
    await staff('PATCH', { metadata: { 'club.day': '2026-02-14' } })
    await edit([{ line: 0, sku: 'SHIRT-M', quantity: 1 }])
    await staff('PATCH', { status: 'shipped' })
    await call('POST cart/items', item, as)
    const wish = await fetchFrom(shop.app, '/club/wish', { json: { handle: `wish-${index}`, email } })
    assert.equal(wish.text, 'true')
    privateReads.push({ route: 'POST /api/admin/personal-records/search', json: { email } })
  }
  await call('POST admin/erasures', { email: 'max@example.org' })
  privateReads.push({ route: 'POST /club/wishes', token: '' })
}

async function runJanuary(): Promise<Buffer> {
  await using january = await open(Date.UTC(2026, 0, 28), null)
  for (const step of [setUpCatalog, setUpCheckout, setUpContentAndStaff, serveAccounts, replaceAccount])
    await step()
  for (const step of [sell, correctOrders, sellWithStripe, sellWithPayPal, changeOrders]) await step()
  const file = await takeBackup(january.app.host)
  // The restore loses this order, and Stripe keeps its payment.
  await payOnline()
  await finishMail()
  return file
}

/**
 * Runs the shop until February, when it is still in the review after its restore, and returns its backup.
 * `inspect` sees the shop just before the backup.
 */
export async function useEveryFeature(inspect: (shop: Shop) => Promise<void>) {
  await stripe.gateway.load()
  await using february = await open(Date.UTC(2026, 1, 3), await runJanuary())
  const old = (await call('GET admin/orders?sort=oldest&status=placed'))['items']!
  await call(`POST admin/orders/${old[0]!['id']}/payments`, { reference: 'held', amount: old[0]!['total'] })
  await call(`POST admin/orders/${old[1]!['id']}/release`, {})
  await call('POST admin/staff-settings/finish-review')
  const { staff, pay } = await order({ LAMP: 3, TEA: 1 })
  await pay()
  await staff('POST /refunds', { reference: 'goodwill', amount: usd(250) })
  await order({ LAMP: 1, TEA: 1 }, { discountCode: 'FIVE' })
  await (await order({ LAMP: 1, TEA: 1, 'SHIRT-S': 1 }, { discountCode: 'GIFT' })).pay()
  await runMailingList()
  await serveClub()
  for (const step of [addLanguages, sellInFrench, awaitReturns, sellToEuCompany, collectWithLaterParcel])
    await step()
  await describeProducts()
  await runPromotions()
  await sellGiftCards()
  await deliverAndTakeBack()
  await sellInZloty()
  // Earlier orders keep the language that was the shop's own at their placement.
  const brand = await call('GET admin/shop')
  for (const locale of ['it', brand['locale']]) await call('PUT admin/shop', { ...(brand as object), locale })
  // The audit log needs more entries to fill a row of `audit_ranges`.
  const { connections } = february.app.host.stores
  const entries = connections.shop.numbers('SELECT count(*) FROM audit_log')[0]!
  for (let count = entries; count < rangeLengthMax; count += 1)
    await call('POST admin/redirects', { path: `/old/${count}`, target: '/' })
  await call('DELETE session', undefined, {
    token: String((await call('POST session', erika, { token: '' }))['token']),
  })
  const importImage = (name: string) =>
    importCsv(
      'Handle,Title,Variant SKU,Variant Price,Image Src\n' +
        `${name},A ${name},${name},9.00,https://old.example/${name}.jpg\n`,
      '?copyImages=true',
    )
  for (const name of ['rug', 'mat']) await importImage(name)
  await until('an image is copied', async () =>
    String((await call('GET products/rug'))['images']![0]!['src']).startsWith('/'),
  )
  await importCsv('Redirect from,Redirect to\n/shop/lamp.html,/products/lamp\n')
  await february.skip(6 * minuteMs)
  // While the clocks are in doubt, an invoice waits for its date.
  february.app.host.running.clock.jumpWall(2 * dayMs)
  await february.skip(10_000)
  await (await order({ LAMP: 1 })).pay()
  await inspect(february)
  await importImage('vase')
  const file = await takeBackup(february.app.host)
  await finishMail()
  return { file, privateReads }
}
