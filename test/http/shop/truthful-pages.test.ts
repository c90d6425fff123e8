/** An admin page offers only what the shop will do, and says only what is true. */

import { DomUtils, parseDocument } from 'htmlparser2'
import { expect, test, vi } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { hire } from '#test/http/staff.ts'
import type { Sku } from '#util/ids.ts'
import { contact, mailingShop, order } from './mail/mailbox.ts'

test('an erased order offers neither tracking nor an invoice, but one that never had a contact does', async () => {
  const app = await mailingShop()
  const clerk = await AdminClient.at(app)
  const erased = await order(app)
  await app.node.quotes.update((settings) => ({ ...settings, shippingRates: [], taxRates: [] }))
  const anonymous = await order(app, { contact: undefined })
  for (const { id } of [erased, anonymous]) await app.node.orders.change(id, { to: 'shipped' })
  await app.node.orders.change(erased.id, { to: 'paid', reference: 'paid' })
  await app.node.erasures.erase(contact.email)
  const listOffers = async (id: string) => {
    const { text } = await clerk.get(`/admin/orders/${id}`)
    expect(text).toContain('no contact details, or they were erased')
    return ['Edit tracking', 'Issue invoice'].filter((offer) => text.includes(offer))
  }
  expect(await listOffers(erased.id)).toEqual([])
  expect(await listOffers(anonymous.id)).toEqual(['Edit tracking', 'Issue invoice'])
})

test('the form for a new order promises an email only once it has an address', async () => {
  const app = await mailingShop()
  const clerk = await AdminClient.at(app)
  vi.spyOn(app.node.mail, 'isConfigured').mockReturnValue(true)
  const { id } = app.node.catalog.variantsBySku('LAMP' as Sku, 1)[0]!
  const summarize = async (email: string) =>
    (await clerk.post('/admin/orders/new', { ...contact, email, add: id })).text
  expect(await summarize('')).toContain('The customer gets no email')
  expect(await summarize(contact.email)).toContain('emails the confirmation')
})

test('the list of orders says if the items that it shows are only those left to ship, or an awaited return', async () => {
  const app = await mailingShop()
  const clerk = await AdminClient.at(app)
  const { id } = await order(app)
  const readList = async () => (await clerk.get('/admin/orders?status=')).text
  expect(await readList()).not.toContain('Left to ship')
  await app.node.orders.change(id, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
  expect(await readList()).toMatch(/Left to ship:<\/li>\s*<li[^>]*>1 ×/)
  await app.node.orders.change(id, { to: 'shipped' })
  const lines = [{ line: 0, quantity: 1 }]
  await app.node.orders.change(id, { to: 'credited', lines, isReturn: true, awaitsReturn: true })
  expect(await readList()).toMatch(/Awaiting return:<\/li>\s*<li[^>]*>1 ×/)
})

test('an event ID that the shop never had is not called lost', async () => {
  const app = await mailingShop()
  const { json } = await fetchFrom(app, '/api/admin/events?after=99999', { headers: asAdmin })
  expect(json['detail']).toMatch(/^this shop has no event with this ID/)
})

/** Returns the admin's paths that a page offers. The style sheet hides `needs-write` on a read-only page. */
function listOffered(text: string): string[] {
  const page = parseDocument(text)
  const find = (name: string) =>
    DomUtils.findAll(({ attribs }) => attribs['class']?.split(/\s+/).includes(name) === true, page)
  if (find('read-only').length > 0) for (const hidden of find('needs-write')) DomUtils.removeElement(hidden)
  return DomUtils.getElementsByTagName('a', page)
    .map(({ attribs }) => attribs['href'] ?? '')
    .filter((href) => /^\/admin[\w/-]*$/.test(href))
}

test.each(['manager', 'catalog', 'packer', 'accountant'])(
  'no page offers a link that the role %s can’t open',
  async (role) => {
    const app = await mailingShop()
    await order(app)
    const { client } = await hire(app, 'kim', role)
    const sources = new Map(['/admin', '/admin/products'].map((href) => [href, '']))
    const refused = []
    for (const [href, from] of sources) {
      const { status, text } = await client.get(href)
      if (status === 403 && from) refused.push(`${from} → ${href}`)
      for (const link of listOffered(text)) sources.getOrInsert(link, href)
    }
    expect(sources.size).toBeGreaterThan(10)
    expect(refused).toEqual([])
  },
)

test('the dashboard does not count an exchange as another order', async () => {
  const app = await mailingShop()
  const { id } = await order(app)
  await app.node.orders.change(id, { to: 'shipped' })
  const { status } = await fetchFrom(app, `/api/admin/orders/${id}/exchanges`, {
    headers: { ...asAdmin, 'idempotency-key': crypto.randomUUID() },
    json: { returns: [{ line: 0, quantity: 1 }], lines: [{ sku: 'LAMP', quantity: 1 }] },
  })
  expect(status).toBe(201)
  const { text } = await (await AdminClient.at(app)).get('/admin')
  expect(text).toMatch(/Today[^]{0,200}1 order</)
})
