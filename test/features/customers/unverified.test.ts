/** Anybody can type any email address. What they enter with it never becomes its owner's. */

import { describe, expect, test, vi } from 'vitest'
import { resetPassword } from '#node/shop/accounts/commands.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId, UserId } from '#util/ids.ts'

const { email, ...herAddress } = contact
const hisAddress = { ...herAddress, name: 'Mallory', address: '13 Mallory Lane' }
const hisContact = { ...hisAddress, email }
const password = 'correct horse'
const newPassword = 'battery staple'

type Session = { readonly token: string; readonly user: UserId }

async function startSession(app: TestNode, path: string, json: object, token?: string): Promise<Session> {
  const response = await fetchFrom(app, path, { json, ...(token && { token }) })
  return { token: String(response.json['token']), user: String(response.json['user']!['id']) as UserId }
}

function register(app: TestNode, more = {}): Promise<Session> {
  return startSession(app, '/api/accounts', { email, password, ...more })
}

async function readLinkToken(app: TestNode): Promise<string> {
  return /\?token=(\S+)/.exec((await readMails(app)).at(-1)!.text)![1]!
}

async function verify(app: TestNode, { token }: Session): Promise<void> {
  await fetchFrom(app, '/api/account/verifications', { method: 'POST', token })
  const json = { token: await readLinkToken(app) }
  expect((await fetchFrom(app, '/api/account/verifications/finish', { token, json })).status).toBe(204)
}

async function reset(app: TestNode, session?: Session): Promise<Session> {
  await fetchFrom(app, '/api/password-resets', { json: { email } })
  const json = { token: await readLinkToken(app), password: newPassword }
  return await startSession(app, '/api/password-resets/finish', json, session?.token)
}

async function addLamp(app: TestNode, { token }: Session): Promise<void> {
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
}

async function orderIn(app: TestNode, session: Session, given: typeof contact): Promise<OrderId> {
  await addLamp(app, session)
  const request = { key: given.email, hash: '*', contact: given, paymentMethod: 'bank-transfer' } as const
  return (await app.node.orders.place(session.user, request)).order.id
}

async function logIn(app: TestNode, typed: string): Promise<Shopper> {
  const shopper = new Shopper(app)
  await shopper.open('/login')
  await shopper.send('/login', { email, password: typed })
  await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '1', key: 'a' })
  return shopper
}

/** Returns all that staff are shown of the customer: the API, the list, the page, and its "Create order". */
async function readAsStaff(app: TestNode, id: string): Promise<string> {
  const clerk = await AdminClient.at(app)
  const page = (await clerk.get(`/admin/customers/${id}`)).text
  const form = await clerk.get(/\/admin\/orders\/new\?[^"]+/.exec(page)![0])
  expect(form.text).toContain(email)
  const { text } = await fetchFrom(app, `/api/admin/customers/${id}`, { headers: asAdmin })
  return [page, form.text, text, (await clerk.get('/admin/customers')).text].join()
}

describe('a guest order that a stranger placed with a customer’s email address', () => {
  test('is shown to the customer’s verified account with a warning, and its address never prefills a form', async () => {
    const app = await mailingShop()
    const ada = await register(app, { name: 'Ada' })
    await verify(app, ada)
    const { id, number } = await order(app, { contact: hisContact })
    // The cart offers the unpaid orders that hold a sold-out item.
    const shopper = await logIn(app, password)
    Object.assign(app.node.stock, { isSoldOut: () => true })
    expect((await shopper.open('/cart')).text).not.toContain(id)
    for (const path of ['/checkout', `/account/addresses/new?order=${id}`, `/withdraw?order=${number}`]) {
      const { status, text } = await shopper.open(path)
      expect({ path, status, isHis: text.includes('Mallory') }).toEqual({ path, status: 200, isHis: false })
    }
    for (const path of ['/orders', `/orders/${id}`])
      expect((await shopper.open(path)).text).toContain('not from this account')
    const { json } = await fetchFrom(app, '/api/orders', { token: ada.token })
    expect(json['items']).toMatchObject([{ id, isMatchedByEmail: true }])
    await app.node.orders.change(id, { to: 'paid', reference: 'a' })
    expect(await readAsStaff(app, id)).not.toContain('Mallory')
  })

  test.for(['verified', 'paid', 'first'])(
    'does not replace the name and address that staff see for the real customer (recognized as: %s)',
    async (kind) => {
      const app = await mailingShop()
      if (kind !== 'first') await order(app, { contact: hisContact })
      const ada = await register(app)
      if (kind === 'verified') await verify(app, ada)
      const own = await orderIn(app, ada, contact)
      if (kind === 'paid') await app.node.orders.change(own, { to: 'paid', reference: 'a' })
      const shown = await readAsStaff(app, (await order(app, { contact: hisContact })).id)
      expect(shown).not.toContain('Mallory')
      expect(shown).toContain(`value="${contact.address}"`)
      const found = await app.node.customers.list({ q: 'lovelace', limit: 9 })
      expect(found.items).toMatchObject([{ name: contact.name }])
      expect((await (await logIn(app, password)).open('/checkout')).text).toContain(contact.address)
    },
  )
})

test('staff don’t see the name or address of a stranger who registered an account with a paying guest’s email address', async () => {
  const app = await mailingShop()
  const { user } = await register(app, { name: 'Mallory' })
  await app.node.addresses.save(user, { ...hisAddress, id: 'a' })
  await app.node.orders.change((await order(app)).id, { to: 'paid', reference: 'a' })
  expect(await readAsStaff(app, user)).not.toContain('Mallory')
})

describe('proving ownership of an account’s email address', () => {
  test.for(['registered', 'changed'])(
    'a password reset removes the data and sessions of a stranger who held the account with that address (how they got it: %s)',
    async (how) => {
      const app = await mailingShop({ nodes: 2 })
      const own = 'mallory@example.org'
      let mallory = await register(app, { name: 'Mallory', ...(how === 'changed' && { email: own }) })
      if (how === 'changed') {
        await verify(app, mallory)
        const request = { method: 'PUT', token: mallory.token, json: { email, password } }
        const { json } = await fetchFrom(app, '/api/account/email', request)
        mallory = { ...mallory, token: String(json['token']) }
      }
      await app.node.addresses.save(mallory.user, { ...hisAddress, id: 'a' })
      await orderIn(app, mallory, { ...hisAddress, email: own })
      const inHerName = await orderIn(app, mallory, hisContact)
      await addLamp(app, mallory)
      await app.node.customers.addNote({
        subject: mallory.user,
        isAboutCustomer: true,
        text: 'VIP',
        by: 'Zoë',
      })

      const ada = await reset(app)
      const { json } = await fetchFrom(app, '/api/orders', { token: ada.token })
      expect(json['items']).toMatchObject([{ id: inHerName, isMatchedByEmail: true }])
      const shopper = await logIn(app, newPassword)
      // The account's page lists the one order that names her address, and so has its lamp.
      const { text: account } = await shopper.open('/account')
      expect(account).not.toContain('Mallory')
      expect(new Set(account.match(/(?<=href="\/orders\/)\w+/g))).toEqual(new Set([inHerName]))
      for (const path of ['/cart', '/checkout'])
        expect((await shopper.open(path)).text).not.toMatch(/Mallory|Brass Lamp/)
      expect((await fetchFrom(app, '/api/admin/accounts/export', { headers: asAdmin })).text).not.toMatch(
        /mallory/i,
      )
      expect(await app.node.customers.get(ada.user)).toMatchObject({
        addresses: [],
        notes: [{ text: 'VIP' }],
      })
      expect((await fetchFrom(app, '/api/cart', { token: mallory.token })).status).toBe(401)
      // A node may not have learned yet that his session is revoked.
      await expect(app.node.addresses.save(mallory.user, { ...hisAddress, id: 'b' })).rejects.toMatchObject({
        code: 'not-found',
      })
      const { accounts } = app.host.stores.shop
      expect(accounts.loggedOutSince(0, 9)).toEqual([{ user: mallory.user, index: accounts.newestIndex() }])
    },
  )

  test.for(['a verification', 'a reset in its session', 'a verification and a reset'])(
    'the account and its saved addresses are preserved if its own user proves the address by %s',
    async (how) => {
      const app = await mailingShop()
      const ada = await register(app)
      await app.node.addresses.save(ada.user, { ...herAddress, id: 'a' })
      if (how.includes('verification')) await verify(app, ada)
      const { user } = how.includes('reset')
        ? await reset(app, how.includes('session') ? ada : undefined)
        : ada
      expect(await app.node.addresses.list(user)).toMatchObject([herAddress])
      expect((await app.node.users.describe(user)).user).toMatchObject({
        id: ada.user,
        isEmailVerified: true,
      })
    },
  )

  test('a password reset link that was sent to the account’s previous email address is rejected', async () => {
    const app = await mailingShop()
    const { user } = await register(app, { email: 'mallory@example.org' })
    await app.node.users.changeEmail(user, { email, password })
    const body = { user, since: 0, passwordHash: 'hash', isLoggedIn: true, successor: user }
    await expect(app.host.parts.log.submit(resetPassword, body)).rejects.toMatchObject({ code: 'forbidden' })
  })

  test('deleting an account that a password reset created also erases the orders and cart of the account that it replaced', async () => {
    const { app, cluster } = await stockedShop()
    const before = await register(app)
    const id = await orderIn(app, before, { ...contact, email: 'work@example.org' })
    await app.node.orders.change(id, { to: 'cancelled' })
    await addLamp(app, before)
    const { token } = await reset(app)
    const { orders } = app.host.stores.shop
    expect(orders.get(id)?.contact).toBeDefined()
    await fetchFrom(app, '/api/account', { method: 'DELETE', token, json: { password: newPassword } })
    await cluster.waitFor('the order is erased', () => orders.get(id)?.contact === undefined)
    expect(app.host.parts.carts.peek(before.user)).toBeNull()
  })
})

describe('an account that its owner has registered in a browser', () => {
  async function registerAndLogOut() {
    const app = await mailingShop()
    vi.spyOn(app.node.mail, 'isConfigured').mockReturnValue(true)
    const shopper = new Shopper(app)
    // The browser repeats the form after a lost response.
    for (let count = 0; count < 2; count += 1) await shopper.post('/register', { email, password, key: 'k' })
    await shopper.post('/account/addresses/home', herAddress)
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
    await shopper.post('/logout', {})
    return { app, shopper }
  }

  async function openResetLink(app: TestNode, shopper: Shopper): Promise<string> {
    await shopper.post('/forgot', { email })
    return (await shopper.open(`/new-password?token=${await readLinkToken(app)}`)).text
  }

  test('is sent the link that confirms its address, and again after a change of the address', async () => {
    const { app, shopper } = await registerAndLogOut()
    const link = { text: expect.stringContaining('/verify-email?token=') }
    expect(await readMails(app)).toMatchObject([{ to: email, ...link }])
    await shopper.post('/login', { email, password })
    await shopper.post('/account/email', { email: 'new@example.org', password })
    expect((await readMails(app)).at(-1)).toMatchObject({ to: 'new@example.org', ...link })
  })

  test('keeps its addresses and its cart after a password reset in that browser', async () => {
    const { app, shopper } = await registerAndLogOut()
    expect(await openResetLink(app, shopper)).not.toContain('empty account')
    expect((await shopper.send('/new-password', { password: newPassword })).text).toContain(
      herAddress.address,
    )
    expect((await shopper.open('/cart')).text).toContain('Brass Lamp')
  })

  test('is replaced in a browser that knows only another account, after a warning', async () => {
    const { app } = await registerAndLogOut()
    const other = new Shopper(app)
    await other.post('/register', { email: 'other@example.org', password })
    await other.post('/logout', {})
    expect(await openResetLink(app, other)).toContain('<button>Start with an empty account</button>')
    const { text } = await other.send('/new-password', { password: newPassword })
    expect(text).toContain(email)
    expect(text).not.toContain(herAddress.address)
  })
})
