/** The shop that the manual's pictures show: the launcher's sample, after a month of sales. */

import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import { addSampleCollections } from '#cli/local/sample/collections.ts'
import { addSampleLanguage } from '#cli/local/sample/language.ts'
import { addSampleCheckout, importSampleCatalog } from '#cli/local/sample/shop.ts'
import { returnsSetting } from '#features/returns/schemas.ts'
import { mailingListSetting } from '#features/subscribers/schemas.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { asCustomer, variantOf } from '#test/features/returns/return-shop.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { adminToken, asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import type { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'
import { hire, invite, password } from '#test/http/staff.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

const names = [
  'Ada Lovelace',
  'Jane Doe',
  'Erika Mustermann',
  'John Doe',
  'Jean Dupont',
  'Mario Rossi',
  'Jan Jansen',
]
/** The number of orders on each day, oldest first. */
const ordersPerDay = [
  2, 1, 3, 2, 1, 2, 3, 2, 2, 4, 1, 2, 3, 3, 2, 1, 3, 4, 2, 3, 2, 4, 3, 3, 5, 3, 4, 3, 5, 7,
]

const smallLantern = 'LMP-HNG-BRS-S'
const largeLantern = 'LMP-HNG-BRS-L'

/** Loads the launcher's sample into the shop at `url`. */
export async function loadSample(url: string): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'souk-pictures-'))
  const tokenFile = join(directory.path, 'admin-token')
  writeFileSync(tokenFile, adminToken)
  const client = new ClusterClient(url, tokenFile, 60_000)
  await importSampleCatalog(client, 'USD')
  await addSampleCheckout(client)
  await addSampleCollections(client)
  await addSampleLanguage(client)
}

function toEmail(name: string): string {
  return `${name.toLowerCase().replace(' ', '.')}@example.org`
}

/** Orders one unit of each SKU by bank transfer, as a new guest unless there is a `token`. */
async function placeOrder(
  app: TestNode,
  skus: readonly string[],
  name: string,
  { token, fields }: { token?: string; fields?: object } = {},
): Promise<OrderId> {
  token ??= (await guest(app)).token
  for (const sku of skus) await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
  const buyer = { ...contact, name, email: toEmail(name) }
  const json = { hash: '*', contact: buyer, paymentMethod: 'bank-transfer', ...fields }
  const placed = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  expect(placed.status, placed.text).toBe(201)
  return String(placed.json['id']) as OrderId
}

async function postAsAdmin(app: TestNode, path: string, json: object): Promise<void> {
  const { status, text } = await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, json })
  expect(status, text).toBeLessThan(300)
}

async function passDay({ host, node }: TestNode): Promise<void> {
  // A cluster follows a jump of its clocks only if that is at most a day.
  const stepMs = dayMs - 10 * 60_000
  const afterMs = node.clusterTime.calendarMs() + stepMs
  host.running.clock.jumpWall(stepMs)
  await vi.waitUntil(() => node.clusterTime.calendarMs() >= afterMs - 60_000, { timeout: 60_000 })
}

/** Sells for 30 days. The last day's orders have not shipped, and two of them are unpaid. Returns all orders. */
export async function sellForMonth(app: TestNode): Promise<OrderId[]> {
  const { json } = await fetchFrom(app, '/api/products?limit=100')
  // The sample tracks the stock of its amber jewelry, which would sell out.
  const skus = json['items']!.map((item) => String(item['variants']![0]!['sku'])).filter(
    (sku) => !sku.includes('AMB'),
  )
  const orders: OrderId[] = []
  for (const [day, count] of ordersPerDay.entries()) {
    const isToday = day === ordersPerDay.length - 1
    for (let left = count; left > 0; left -= 1) {
      const at = orders.length
      const ordered = [at * 37, at * 11 + 5].slice(0, 1 + (at % 2)).map((index) => skus[index % skus.length]!)
      const id = await placeOrder(app, ordered, names[at % names.length]!)
      orders.push(id)
      if (!isToday || left > 2)
        await app.node.orders.change(id, { to: 'paid', reference: `Transfer ${at + 1}` })
      if (!isToday) await app.node.orders.change(id, { to: 'shipped' })
    }
    if (!isToday) await passDay(app)
  }
  return orders
}

/** Adds three people who have accepted their invitations, and one who has not yet. */
export async function addStaff(app: TestNode): Promise<void> {
  await hire(app, 'Olga', 'owner')
  await hire(app, 'Maria', 'manager')
  await hire(app, 'Paul', 'packer')
  await invite(app, 'Anna', 'accountant')
}

/** Gives the shop a simulated SMTP server, and waits until email is on. Earlier orders get no email. */
export async function setUpEmail({ node }: TestNode, cluster: SimulatedCluster): Promise<void> {
  cluster.network.hasSmtp = () => true
  const addresses = { senderAddress: 'shop@example.com', merchantAddress: 'owner@example.com' }
  await node.settings.write(mailSetting, addresses, 0)
  await vi.waitUntil(() => node.mail.isOn(), { timeout: 60_000 })
}

/** Adds two requests for a refund, and one for an exchange. */
export async function addReturns(app: TestNode): Promise<void> {
  await app.node.settings.write(returnsSetting, { days: 30, address: '1 Bazaar Street\nAlbany, NY 12207' }, 0)
  const wishes = [
    { reason: 'damaged' },
    { reason: 'too-small', exchangeFor: variantOf(app, largeLantern) },
    { reason: 'not-as-expected' },
  ]
  for (const [at, wish] of wishes.entries()) {
    const { token } = await guest(app)
    const id = await placeOrder(app, [smallLantern], names[at]!, { token })
    await app.node.orders.change(id, { to: 'paid', reference: 'Transfer' })
    await app.node.orders.change(id, { to: 'shipped' })
    const { status, text } = await asCustomer(app, id, token).ask([{ line: 0, quantity: 1, ...wish }])
    expect(status, text).toBeLessThan(300)
  }
}

/** Issues three gift cards. */
export async function addGiftCards(app: TestNode): Promise<void> {
  await app.node.settings.write(giftCardSetting, { isMultiPurpose: true }, 0)
  for (const [at, amount] of [2_500, 10_000, 5_000].entries())
    await postAsAdmin(app, 'gift-cards', {
      reference: `Receipt ${at + 1}`,
      amount: { amount, currency: 'USD' },
      email: toEmail(names[at]!),
    })
}

/** Turns the mailing list on, and imports all customers into it. */
export async function addSubscribers(app: TestNode): Promise<void> {
  await app.node.settings.write(mailingListSetting, { enabled: true }, 0)
  const subscribers = names.map((name) => ({ email: toEmail(name) }))
  await postAsAdmin(app, 'subscribers/import', { wording: 'Form in our old shop', subscribers })
}

/** Adds two stores, a pickup rate, and three paid orders with that rate, of which the first is ready. */
export async function addPickups(app: TestNode): Promise<void> {
  const { stock, quotes, orders } = app.node
  const stores = [
    { id: 'albany', name: 'Albany' },
    { id: 'boston', name: 'Boston' },
  ]
  await stock.setStores(stores, 0)
  const rate = shippingRate('Albany today', 0, {
    pickup: { instructions: '1 Bazaar Street', store: 'albany' },
  })
  const { value, revision } = quotes.settings()
  await quotes.configure({ ...value, shippingRates: [...value.shippingRates, rate] }, revision)
  for (const [at, sku] of [smallLantern, largeLantern, smallLantern].entries()) {
    const id = await placeOrder(app, [sku], names[at + 3]!, { fields: { shippingMethod: rate.name } })
    await orders.change(id, { to: 'paid', reference: 'Transfer' })
    if (at === 0) await orders.change(id, { to: 'shipped' })
  }
}

/** Adds a member of a group with a credit limit, who owes one invoice. Returns the member's id. */
export async function addDebtor(app: TestNode): Promise<string> {
  const { groups, users, customers, orders } = app.node
  const name = 'Grace Hopper'
  const login = { email: toEmail(name), password }
  await groups.put({ id: 'trade', name: 'Trade', creditLimit: 100_000 })
  await groups.addMembers('trade', [login.email])
  const { user } = await users.register({ ...login, name })
  await customers.verifyEmail(user.id, 0)
  const token = String((await fetchFrom(app, '/api/session', { json: login })).json['token'])
  const fields = { paymentMethod: undefined, isOnInvoice: true }
  const id = await placeOrder(app, [smallLantern, largeLantern], name, { token, fields })
  await orders.change(id, { to: 'shipped' })
  return user.id
}
