/** Fills every form with bad values. No message of a schema or a library may reach a person. */

import { Parser } from 'htmlparser2'
import { expect, test } from 'vitest'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { features } from '#server/features.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import type { UserId } from '#util/ids.ts'
import { AdminClient } from './admin-client.ts'
import { contact, startPricedShop, usd } from './priced-shop.ts'

type Control = { readonly name: string; readonly kind: 'number' | 'date' | 'email' | 'text' }
type Form = {
  readonly action: string
  readonly values: { [name: string]: string }
  readonly controls: Control[]
}

const badValues: Record<Control['kind'], readonly string[]> = {
  number: ['0', '-1', '1.005', '99999999999', 'x y'],
  date: ['0027-03-05', '20277-03-05'],
  email: ['a@b'],
  text: ['?', '-1'],
}
/** What a required field gets while another field has the bad value, so that the form's action runs. */
const goodValues = { number: '2', date: '2099-01-31', email: 'ada@example.org', text: 'ab' }

/** Matches Zod's words, the fallbacks for them, a field's path or name in the code, and a limit in minor units. */
const rawMessage =
  /valid (?:command|query)|A value is not allowed|\b(?:body|form|query)[.:] ?\w|\bnot valid\.$|Invalid (?:input|value|string|option)|wrong format|received |\w\.\d+\.[a-z]|\b[a-z]+[A-Z]\w+:|\b10{9,}\b(?![.,]\d)|undefined|NaN|must be a (?:text|list)/

function toKind({ type, inputmode }: Record<string, string>): Control['kind'] {
  if (type === 'date' || type === 'email' || type === 'number') return type
  return inputmode === 'decimal' || inputmode === 'numeric' ? 'number' : 'text'
}

/** Returns the forms of a page that are posted, with what a browser would submit for them. */
function listForms(page: string, path: string): Form[] {
  const forms: Form[] = []
  let form: Form | undefined
  let select = ''
  let area = ''
  const addInput = ({ values, controls }: Form, attributes: Record<string, string>): void => {
    const { name = '', type = 'text', value } = attributes
    if (type === 'checkbox' || type === 'radio') {
      if ('checked' in attributes || (type === 'radio' && !(name in values))) values[name] = value ?? 'on'
    } else if (type === 'hidden') values[name] = value ?? ''
    else if (!['file', 'password', 'submit', 'color', 'range'].includes(type)) {
      const kind = toKind(attributes)
      values[name] = value || ('required' in attributes ? goodValues[kind] : '')
      controls.push({ name, kind })
    }
  }
  new Parser({
    onopentag(tag, attributes) {
      if (tag === 'form' && attributes['method'] === 'post')
        forms.push((form = { action: attributes['action']?.split('#')[0] || path, values: {}, controls: [] }))
      if (form === undefined || 'disabled' in attributes) return
      if ((tag === 'input' || tag === 'textarea') && attributes['name']) addInput(form, attributes)
      if (tag === 'textarea') area = attributes['name'] ?? ''
      if (tag === 'select') select = attributes['name'] ?? ''
      if (tag === 'option' && select && ('selected' in attributes || !form.values[select]))
        form.values[select] = attributes['value'] ?? ''
    },
    ontext(text) {
      if (form && area && text.trim()) form.values[area] += text
    },
    onclosetag(tag) {
      if (tag === 'form') form = undefined
      if (tag === 'select') select = ''
      if (tag === 'textarea') area = ''
    },
  }).end(page)
  return forms.filter(({ controls }) => controls.length > 0)
}

/** Returns the texts of a page's alerts and field errors. */
function listErrors(page: string): string[] {
  const errors: string[] = []
  let depth = 0
  new Parser({
    onopentag(_, { role, class: names = '' }) {
      if (depth > 0) depth += 1
      else if (role === 'alert' || /\b(?:error|problem)\b/.test(names)) depth = Math.min(1, errors.push(''))
    },
    ontext(text) {
      if (depth > 0) errors.push(errors.pop()! + text)
    },
    onclosetag: () => void (depth = Math.max(0, depth - 1)),
  }).end(page)
  return errors.map((text) => text.replaceAll(/\s+/g, ' ').trim())
}

function listPages(): string[] {
  return features
    .flatMap(({ routes }) => routes)
    .flatMap(({ method, path }) => (method === 'get' ? path : []))
}

async function placeOrder(app: TestNode, status: 'paid' | 'shipped'): Promise<string> {
  const { token, user } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 2 } })
  const { order } = await app.node.orders.place(user as UserId, { key: 'k', hash: '*', contact })
  await app.node.orders.change(order.id, { to: 'paid', reference: 'payment' })
  if (status === 'shipped') await app.node.orders.change(order.id, { to: 'shipped' })
  return order.id
}

/** Starts a shop with one record of each kind, and returns the paths of its admin pages. */
async function startFullShop() {
  const { app, id } = await startPricedShop()
  const send = (method: string, path: string, json: object) =>
    fetchFrom(app, `/api/admin${path}`, { method, headers: { ...asAdmin, 'idempotency-key': 'k' }, json })
  await send('PUT', '/collections/picks', { title: 'Picks', products: ['lamp'] })
  await send('PUT', '/pages', { pages: [{ name: 'picks', title: 'Picks', text: '' }], revision: 0 })
  await send('PUT', '/keys/picks', { role: 'orders' })
  await app.node.currency.put(zloty)
  // Orders in other states have other forms.
  const [paid, shipped] = [await placeOrder(app, 'paid'), await placeOrder(app, 'shipped')]
  await app.node.settings.update(giftCardSetting, () => ({ isMultiPurpose: true }))
  const { json: issued } = await send('POST', '/gift-cards', { amount: usd(500), reference: 'card' })
  expect(issued).toHaveProperty('id')
  const card = String(issued['id'])
  const samples = new Map(
    Object.entries({
      products: 'lamp',
      orders: id,
      customers: id,
      discounts: 'TEN',
      tax: 'US',
      shipping: '0',
      currencies: 'PLN',
      'gift-cards': card,
    }),
  )
  const paths = listPages()
    .filter((path) => path.startsWith('/admin') && !path.includes('login'))
    .map((path) =>
      path.replace(/:\w+/, samples.get(path.split('/')[2] ?? '') ?? 'picks').replace(/:\w+/, '0'),
    )
  const ofOrders = paths.filter((path) => path.includes(id))
  return {
    app,
    card,
    paths: [...paths, ...[paid, shipped].flatMap((other) => ofOrders.map((path) => path.replace(id, other)))],
  }
}

/** Posts each form of the pages with bad values. Returns the forms' actions, and the raw messages. */
async function fillForms(client: AdminClient, paths: readonly string[]) {
  const found = new Map<string, string>()
  const actions = new Set<string>()
  for (const path of paths) {
    const load = async () => listForms((await client.get(path)).text, path)
    for (let form of await load()) {
      const { action, controls } = form
      if (actions.has(action)) continue
      actions.add(action)
      const attempts = controls.flatMap(({ name, kind }) =>
        badValues[kind].map((value) => ({ [name]: value })),
      )
      const everywhere = (value: string) => Object.fromEntries(controls.map(({ name }) => [name, value]))
      for (const bad of [everywhere(''), everywhere('x'.repeat(300)), ...attempts]) {
        const { status, text } = await client.post(action, { ...form.values, ...bad })
        const errors = status === 500 ? ['500'] : listErrors(text).filter((error) => rawMessage.test(error))
        for (const error of errors) found.getOrInsert(`${action}: ${error}`, JSON.stringify(bad).slice(0, 60))
        // A value that was saved has changed the form's revision.
        if (status === 303) form = (await load()).find((one) => one.action === action) ?? form
      }
    }
  }
  return { actions: [...actions], raw: [...found].map((entry) => entry.join(' ← ')) }
}

test('no admin form answers with a message of a schema or a library', { timeout: 240_000 }, async () => {
  const { app, paths, card } = await startFullShop()
  const { actions, raw } = await fillForms(await AdminClient.at(app), paths)
  expect(raw).toEqual([])
  expect(actions.length).toBeGreaterThan(40)
  for (const part of [card, '/refund', '/currencies/PLN']) expect(actions.join()).toContain(part)
})

test(
  'no form for shoppers answers with a message of a schema or a library',
  { timeout: 120_000 },
  async () => {
    const { app } = await startPricedShop()
    const shopper = new AdminClient(app)
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
    const pages = listPages().filter((path) => !/^\/(?:admin|api)|[:*.]/.test(path))
    const { actions, raw } = await fillForms(shopper, ['/checkout', '/products/shirt', ...pages])
    expect(raw).toEqual([])
    for (const part of ['/checkout', '/cart', '/register']) expect(actions.join()).toContain(part)
  },
)

test('a payment in another currency than the order’s is refused', async () => {
  const { app, id, read } = await startPricedShop()
  const clerk = await AdminClient.at(app)
  const path = `/admin/orders/${id}`
  const { action, values } = listForms((await clerk.get(path)).text, path).find(
    (form) => 'amount' in form.values,
  )!
  const before = await read()
  const { text } = await clerk.post(action, { ...values, reference: 'a', amount: '€80.23' })
  expect(listErrors(text)).toContain('Enter the amount in USD, not in €.')
  expect(await read()).toEqual(before)
})
