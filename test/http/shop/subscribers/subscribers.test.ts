/** The mailing list, as shoppers, staff and campaign tools use it. */

import { expect, test, vi } from 'vitest'
import { mailingListSetting } from '../../../../http/shop/subscribers/schemas.ts'
import { mailRunSetting } from '../../../../node/shop/mail/mail.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import { asAdmin, fetchFrom, type TestNode } from '../../../fixtures/shop.ts'
import { Shopper, ada } from '../../../fixtures/shopper.ts'
import { AdminClient, readFormFields } from '../../admin-client.ts'
import { createKey } from '../../staff.ts'
import { mailingShop, readMails } from '../mail/mailbox.ts'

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

async function postImport(app: TestNode, fields: { [name: string]: string | File }) {
  const form = new FormData()
  for (const [name, value] of Object.entries(fields)) form.set(name, value)
  const encoded = new Response(form)
  const { text } = await fetchFrom(app, '/admin/subscribers/import', {
    headers: (await AdminClient.at(app)).headers(),
    type: encoded.headers.get('content-type')!,
    body: new Uint8Array(await encoded.arrayBuffer()),
  })
  const shown = /name="shown" value="([^"]*)"/.exec(text)?.[1]?.replaceAll('&quot;', '"') ?? ''
  return {
    text: text.replaceAll(/<[^>]+>/g, ' ').replaceAll(/\s+/g, ' '),
    /** Presses the button that imports, or else the one that updates the preview. */
    send: (changes = {}) =>
      postImport(app, { ...readFormFields(text, 'subscriber-import'), shown, ...changes }),
  }
}

const preview = (app: TestNode, csv: string, kind = 'by-column') =>
  postImport(app, { file: new File([csv], 'list.csv'), kind })
const upload = async (app: TestNode, csv: string, kind?: string) =>
  (await (await preview(app, csv, kind)).send({ wording: 'Old shop' })).text

test('cached pages offer the list only while it is on and mail works', async () => {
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

test('opening a link changes nothing, its button does, and the form tells no membership', async () => {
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
  expect((await shopper.post('/subscribe', { email })).text).toBe(first)
  const leaveLink = /\/unsubscribe\?token=[\w.]+/.exec((await readAdmin(app, 'subscribers/export')).text)![0]
  await shopper.open(leaveLink)
  expect(await find(app)).toMatchObject({ status: 'subscribed' })
  expect((await new Shopper(app).post(`${leaveLink}0`, {})).status).toBe(410)
  expect((await new Shopper(app).post(leaveLink, { 'List-Unsubscribe': 'One-Click' })).status).toBe(200)
  expect(await find(app)).toMatchObject({ status: 'unsubscribed' })
  expect((await shopper.send('/unsubscribe')).text).toContain('You are unsubscribed.')
  expect((await readAdmin(app, 'subscribers/export')).text).not.toContain(email)
})

test('the checkout’s box is unchecked, and its request neither delays nor fails the order', async () => {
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

test('an import takes only consent, and an old export resubscribes nobody', async () => {
  const app = await setUp()
  const shopify = `Email,Accepts Email Marketing\n${email},yes\nbob@example.org,no\nnobody,yes\n`
  expect(await upload(app, shopify)).toMatch(/Subscribed 1 .* Skipped 2 .* cells: 4 .* nor unsubscribe: 3 /)
  const exported = (await readAdmin(app, 'subscribers/export')).text
  expect(exported).toMatch(/^\W?email,/)
  expect(await upload(app, `Email Address,UNSUB_TIME\n${email},2026-01-01 10:00\n`)).toContain(
    'Unsubscribed 1',
  )
  expect(await upload(app, exported)).toContain('Left earlier, not subscribed 1')
  expect(await upload(app, 'Name,City\nAda,London\n')).toContain('column of the email address')
  expect(await readMails(app)).toEqual([])
})

test('staff choose the columns in a preview, and only what it has shown is imported', async () => {
  const app = await setUp()
  const first = await preview(app, `Mailadres;Toestemming\n${email};ja\nbob@example.org;nee\n`)
  const second = await first.send({ 'column.email': '1' })
  expect(second.text).toContain('Choose a status column')
  const third = await second.send({ 'status.1': '2' })
  expect(third.text).toMatch(/Choose the effect of each value.* ja 1 .* nee 1 /)
  expect(third.text).not.toContain('Import this file')
  const fourth = await third.send({ 'effect.2.1': 'subscribe', 'effect.2.2': 'subscribe' })
  const fifth = await fourth.send({ 'effect.2.2': 'skip', wording: 'Old shop' })
  expect(fifth.text).toMatch(/Nothing was imported.* To subscribe 1 .* Skipped 1/)
  expect((await fifth.send({ kind: 'left' })).text).toContain('Nothing was imported')
  expect((await fifth.send({ wording: ' ' })).text).toMatch(/say how these people agreed/i)
  expect((await fifth.send({ 'status.2': '3' })).text).toContain('no such status column')
  expect(await find(app)).toBeUndefined()
  await fifth.send()
  expect((await readAdmin(app, 'subscribers')).json['items']).toMatchObject([{ email, wording: 'Old shop' }])
})

test('staff must say who is in a file, and one of people who left needs no wording', async () => {
  const app = await setUp()
  const csv = `Email\n${email}\n`
  expect((await preview(app, csv, '')).text).toMatch(/say who is in this file/i)
  expect((await preview(app, '', 'left')).text).toContain('it is empty')
  await upload(app, csv, 'agreed')
  expect(await find(app)).toMatchObject({ status: 'subscribed' })
  await (await preview(app, csv, 'left')).send()
  expect(await find(app)).toMatchObject({ status: 'unsubscribed', wording: 'Old shop' })
})

test('an address that the API gets in both states is never announced as subscribed', async () => {
  const app = await setUp()
  const json = { wording, subscribers: [{ email }, { email, status: 'unsubscribed' }] }
  await fetchFrom(app, '/api/admin/subscribers/import', { headers: asAdmin, json })
  const { text } = await readAdmin(app, 'events?limit=100')
  expect(text.match(/subscriber\.\w+/g)).toEqual(['subscriber.unsubscribed'])
})

test('a preview counts each address once', async () => {
  const rows = ['a@example.org,yes', 'A@example.org,yes', 'b@example.org,yes', 'b@example.org,unsubscribed']
  const { text } = await preview(await setUp(), ['Email,Status', ...rows].join('\n'))
  expect(text).toContain('To subscribe 1 To unsubscribe 1 Skipped 0')
})

test('a preview names the lines whose time of consent is unreadable', async () => {
  const rows = ['a@example.org,2026-05-01 10:00:00', 'b@example.org,1/5/26', 'c@example.org,']
  const { text } = await preview(await setUp(), ['Email,Confirmed At', ...rows].join('\n'), 'agreed')
  expect(text).toMatch(/lose their time of consent.*: 3 /)
})

test('a campaign service’s file keeps the time of consent, and its own status counts', async () => {
  const app = await setUp()
  await upload(app, `Email Address,OPTIN_TIME,CONFIRM_TIME\n${email},,2024-03-05 14:22:01\n`, 'agreed')
  expect(await find(app)).toMatchObject({ confirmedAt: '2024-03-05T14:22:01.000Z' })
  await upload(app, `Email,Accepts Marketing,Email Marketing Consent\n${email},true,UNSUBSCRIBED\n`)
  expect(await find(app)).toMatchObject({ status: 'unsubscribed' })
})

test('a role that only reads gets no link that unsubscribes, and no cell is a formula', async () => {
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
