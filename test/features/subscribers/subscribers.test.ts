/** The mailing list, as shoppers, staff and campaign tools use it. */

import { expect, test, vi } from 'vitest'
import { mailingListSetting } from '#features/subscribers/schemas.ts'
import { mailRunSetting } from '#node/shop/mail/mail.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { createKey } from '#test/http/staff.ts'
import { SoukError } from '#util/errors.ts'

const { email } = ada
const wording = 'Email me news and offers from Souk. I can unsubscribe at any time.'
const switchMailOn = ({ node }: TestNode) =>
  node.settings.update(mailRunSetting, () => ({ id: 'run', after: 0 }))
const switchListOn = ({ node }: TestNode) =>
  node.settings.update(mailingListSetting, () => ({ enabled: true }))
const readAdmin = (app: TestNode, path: string) => fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })
const find = async (app: TestNode) => (await readAdmin(app, `subscribers?email=${email}`)).json['items']?.[0]

async function setUp(): Promise<TestNode> {
  const app = await mailingShop()
  await switchMailOn(app)
  await switchListOn(app)
  return app
}

test('cached pages show the sign-up form only while the mailing list is enabled and email is set up', async () => {
  const app = await mailingShop()
  const isOffered = async () => (await fetchFrom(app, '/')).text.includes('action="/subscribe"')
  await switchListOn(app)
  expect(await isOffered()).toBe(false)
  expect((await fetchFrom(app, '/api/subscriptions', { json: { email } })).status).toBe(404)
  await switchMailOn(app)
  expect(await isOffered()).toBe(true)
  await app.node.settings.update(mailingListSetting, () => ({ enabled: false }))
  expect(await isOffered()).toBe(false)
})

test('confirmation and unsubscribe links act only when their button is pressed, and the sign-up form doesn’t reveal who is subscribed', async () => {
  const app = await setUp()
  const shopper = new Shopper(app)
  await shopper.open('/')
  expect((await shopper.send('/subscribe', { email: 'ada' })).status).toBe(400)
  const { text: first } = await shopper.send('/subscribe', { email })
  const link = /\/subscribe\/confirm\?token=\S+/.exec((await readMails(app))[0]!.text)![0]
  await shopper.open(link)
  expect(await find(app)).toMatchObject({ status: 'pending', confirmedAt: null })
  expect((await readAdmin(app, 'events?limit=100')).text).not.toContain(link.split('.').at(-1))
  await shopper.send('/subscribe/confirm')
  expect(await find(app)).toMatchObject({ status: 'subscribed', source: 'footer', wording })
  expect((await new Shopper(app).post('/subscribe', { email })).text).toBe(first)
  const leaveLink = /\/unsubscribe\?token=[\w.]+/.exec((await readAdmin(app, 'subscribers/export')).text)![0]
  await shopper.open(leaveLink)
  expect(await find(app)).toMatchObject({ status: 'subscribed' })
  expect((await new Shopper(app).post(`${leaveLink}0`, {})).status).toBe(410)
  expect((await new Shopper(app).post(leaveLink, { 'List-Unsubscribe': 'One-Click' })).status).toBe(200)
  expect(await find(app)).toMatchObject({ status: 'unsubscribed' })
  expect((await shopper.send('/unsubscribe')).text).toContain('You are unsubscribed.')
  expect((await shopper.open(leaveLink)).text).toContain('You are unsubscribed.')
  expect((await readAdmin(app, 'subscribers/export')).text).not.toContain(email)
})

test('the checkout requests a subscription only if its box is checked, and a slow or failed request doesn’t affect the order', async () => {
  const app = await setUp()
  const buy = async (fields: object) => {
    const shopper = new Shopper(app)
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
    await shopper.open('/checkout')
    await shopper.send('/checkout', { ...ada, step: 'update' })
    await shopper.send('/checkout', { ...fields })
    expect(shopper.path).toMatch(/^\/orders\//)
    return /^\/orders\/(\w+)/.exec(shopper.path)![1]
  }
  const request = vi.spyOn(app.node.subscribers, 'request')
  await buy({})
  expect(request).not.toHaveBeenCalled()
  request
    .mockReturnValueOnce(new Promise(() => {}))
    .mockRejectedValueOnce(new SoukError('no-primary', 'none'))
  await buy({ subscribe: 'on' })
  const order = await buy({ subscribe: 'on' })
  const readCustomer = async () => (await readAdmin(app, `customers/${order}`)).json['subscriber']
  await expect.poll(readCustomer, { timeout: 10_000 }).toEqual({
    status: 'pending',
    source: 'checkout',
    wording,
    requestedAt: expect.any(String),
    confirmedAt: null,
    unsubscribedAt: null,
  })
})

test('an address that an API import lists as both subscribed and unsubscribed causes no `subscribed` event', async () => {
  const app = await setUp()
  const json = { wording, subscribers: [{ email }, { email, status: 'unsubscribed' }] }
  await fetchFrom(app, '/api/admin/subscribers/import', { headers: asAdmin, json })
  const { text } = await readAdmin(app, 'events?limit=100')
  expect(text.match(/subscriber\.\w+/g)).toEqual(['subscriber.unsubscribed'])
})

test('a read-only role gets no unsubscribe links in the export or events, and exported cells can’t run as formulas', async () => {
  const app = await setUp()
  await app.node.subscribers.import([{ email: `+${email}`, isSubscribed: true, confirmedAt: null }], '=1+1')
  for (const role of ['reader', 'orders']) {
    const headers = await createKey(app, role, role)
    const read = async (path: string) => (await fetchFrom(app, `/api/admin/${path}`, { headers })).text
    const file = await read('subscribers/export')
    expect(file).toContain(`'+${email},subscribed,import,'=1+1`)
    for (const text of [file, await read('events?limit=100')])
      expect(text.includes('/unsubscribe?token='), role).toBe(role === 'orders')
  }
})

test('the sign-up form has a page of its own, which says if the list is turned off', async () => {
  const app = await setUp()
  const shopper = new Shopper(app)
  expect((await shopper.open('/subscribe')).status).toBe(200)
  await app.node.settings.update(mailingListSetting, () => ({ enabled: false }))
  expect((await shopper.send('/subscribe', { email })).text).toContain('aren’t taking new subscriptions')
  expect((await shopper.open('/subscribe')).text).toContain('aren’t taking new subscriptions')
})

test('a browser gets an error page, not JSON, at a URL that only takes a form', async () => {
  const { status, text } = await new Shopper(await setUp()).open('/logout')
  expect(status).toBe(405)
  expect(text).toContain('<h1>Page not found</h1>')
})
