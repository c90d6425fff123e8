/** Orders as a work list: find, tick, ship, print, and what happens to those that can't be shipped. */
import { describe, expect, test, vi } from 'vitest'
import { Fault } from '../../../node/kit/faults.ts'
import { trackingUrl } from '../../../http/kit/carriers.ts'
import { asAdmin, ask, stockedShop } from '../../worlds/shop.ts'
import type { Door } from '../../worlds/shop.ts'
import { Clerk, fieldsOf, order } from './clerk.ts'

async function office(...names: string[]) {
  const { door, doors } = await stockedShop()
  const orders = []
  for (const name of names) orders.push(await order(door, name))
  return { door, doors, orders, clerk: await Clerk.at(door) }
}

async function statusOf(door: Door, id: string | undefined): Promise<string> {
  return String((await ask(door, `/api/admin/orders/${id}`, { headers: asAdmin })).json['status'])
}

describe('the list', () => {
  test('shows customer, items and total, and comes back as it was left', async () => {
    const { clerk } = await office('Ada', 'Grace')
    const first = await clerk.get('/admin/orders')
    expect(first.headers.get('location')).toBe('/admin/orders?status=&open=any&sort=oldest')
    const { text } = await clerk.get('/admin/orders?status=&open=any&sort=oldest')
    for (const seen of ['Ada', 'ada@example.org', '2 × Brass Lamp', '$259.98', 'S-000001'])
      expect(text).toContain(seen)
    expect(text.indexOf('S-000001')).toBeLessThan(text.indexOf('S-000002'))
    const found = (await clerk.get('/admin/orders?status=&q=grace')).text
    expect([found.includes('Grace'), found.includes('Ada')]).toEqual([true, false])
    expect((await clerk.get('/admin/orders')).headers.get('location')).toBe('/admin/orders?status=&q=grace')
  })

  test('ships what is ticked, once, and says so', async () => {
    const { door, clerk, orders } = await office('Ada', 'Grace', 'Noor')
    const fields = fieldsOf((await clerk.get('/admin/orders?status=placed')).text, 'picking')
    const picked = { ...fields, [`pick.${orders[0]?.id}`]: 'on', [`pick.${orders[1]?.id}`]: 'on' }
    for (let time = 0; time < 2; time += 1) {
      const answer = await clerk.post('/admin/orders/ship', picked)
      expect(answer.headers.get('location')).toBe('/admin/orders?status=placed&shipped=2')
    }
    expect((await clerk.get('/admin/orders?status=placed&shipped=2')).text).toContain('2 orders are shipped')
    expect(await Promise.all(orders.map(({ id }) => statusOf(door, id)))).toEqual([
      'shipped',
      'shipped',
      'placed',
    ])
    expect((await clerk.post('/admin/orders/ship', fields)).status).toBe(400)
    const elsewhere = await clerk.post('/admin/orders/ship', {
      back: 'https://evil.example/?',
      key: 'other',
      [`pick.${orders[2]?.id}`]: 'on',
    })
    expect(elsewhere.headers.get('location')).toBe('/admin/orders?shipped=1')
  })

  test('those that fail stay ticked, with the reason and the tracking number that was typed', async () => {
    const { door, clerk, orders } = await office('Ada', 'Grace', 'Noor')
    const [ada, grace, noor] = orders.map(({ id }) => id) as [string, string, string]
    const ticked = Object.fromEntries([ada, grace, noor].map((id) => [`pick.${id}`, 'on']))
    const asked = await clerk.post('/admin/orders/parcels', { ...ticked, key: 'k' })
    const fields = { ...fieldsOf(asked.text, 'picking'), carrier: 'dhl', [`tracking.${grace}`]: '00 34' }
    expect(Object.keys(fields).filter((name) => name.startsWith('pick.'))).toHaveLength(3)
    await ask(door, `/api/admin/orders/${ada}`, {
      method: 'PATCH',
      headers: asAdmin,
      json: { status: 'cancelled' },
    })
    const change = door.replica.orders.change.bind(door.replica.orders)
    door.replica.orders.change = async (id, ...rest) => {
      if (id === grace) throw new Fault('no-primary', 'there is no primary now')
      return await change(id, ...rest)
    }
    const answer = await clerk.post('/admin/orders/ship', fields)
    expect(answer.status).toBe(409)
    expect(answer.text).toContain('1 of 3 orders are shipped')
    expect(answer.text).toContain('The order is cancelled already')
    expect(answer.text).toContain('try again in a moment')
    expect(await statusOf(door, noor)).toBe('shipped')
    const left = fieldsOf(answer.text, 'picking')
    expect(left).toMatchObject({ [`pick.${grace}`]: 'on', [`tracking.${grace}`]: '00 34', carrier: 'dhl' })
    expect(left).not.toHaveProperty(`pick.${noor}`)
    door.replica.orders.change = change
    expect((await clerk.post('/admin/orders/ship', { ...left, [`pick.${ada}`]: '' })).status).toBe(409)
    expect(await statusOf(door, grace)).toBe('shipped')
  })
})

describe('the page of an order', () => {
  test('ships it with a tracking number that the shopper can follow, and that can be corrected', async () => {
    const { door, clerk, orders } = await office('Ada')
    const { id = '', token = '' } = orders[0] ?? {}
    const path = `/admin/orders/${id}`
    const fields = { status: 'shipped', revision: '2', key: 'k', carrier: 'DHL', tracking: '0034' }
    expect((await clerk.post(path, fields)).headers.get('location')).toBe(path)
    const own = await ask(door, `/api/orders/${id}`, { token })
    expect(own.json['shipment']).toMatchObject({ carrier: 'DHL', tracking: '0034' })
    const page = await ask(door, `/orders/${id}`, { token, headers: { accept: 'text/html' } })
    expect(page.text).toMatch(
      /Sent with DHL[\s\S]*Tracking number: <a href="https:\/\/www\.dhl\.com[^"]*0034"/,
    )
    // A colleague who still saw it unshipped must not replace the number.
    const late = await clerk.post(path, { ...fields, key: 'other', tracking: '99' })
    expect([late.status, late.text.includes('The order is shipped already')]).toEqual([409, true])
    await clerk.post(path, { ...fields, revision: '3', key: 'third', tracking: '0035' })
    const { text } = await clerk.get(path)
    for (const seen of ['0035', 'shipped by Zoë', 'ordered by the shopper', '1 Bazaar Street<br />Lisbon'])
      expect(text).toContain(seen)
  })

  test('keeps what was typed when it can’t be saved: the reference of a payment, and the number of the parcel', async () => {
    const { door, clerk, orders } = await office('Ada')
    const path = `/admin/orders/${orders[0]?.id}`
    await clerk.post(path, { status: 'shipped', key: 'a', carrier: 'DHL', tracking: '0034' })
    door.replica.orders.change = () => Promise.reject(new Fault('no-primary', 'there is no primary now'))
    const paid = await clerk.post(path, { status: 'paid', key: 'b', reference: 'pay_7' })
    for (const value of ['pay_7', 'DHL', '0034']) expect(paid.text).toContain(`value="${value}"`)
    const moved = await clerk.post(path, { status: 'shipped', key: 'c', carrier: 'UPS', tracking: '1Z' })
    for (const value of ['UPS', '1Z']) expect(moved.text).toContain(`value="${value}"`)
  })

  test('cancels it; an order that nobody knows is not found', async () => {
    const { door, clerk, orders } = await office('Ada')
    const path = `/admin/orders/${orders[0]?.id}`
    await clerk.post(path, { status: 'cancelled', key: 'k' })
    expect(await statusOf(door, orders[0]?.id)).toBe('cancelled')
    expect((await clerk.post(path, { status: 'refused', key: 'k' })).status).toBe(400)
    for (const unknown of [`o${'0'.repeat(32)}`, 'nothing'])
      expect((await clerk.get(`/admin/orders/${unknown}`)).status).toBe(404)
  })

  test('any order is printed alone or with others, one a sheet', async () => {
    const { clerk, orders } = await office('Ada', 'Grace')
    const slip = await clerk.get(`/admin/orders/${orders[0]?.id}/slip`)
    expect(slip.text).toContain('Packing slip')
    expect(slip.text).not.toContain('$')
    const ticked = Object.fromEntries(orders.map(({ id }) => [`pick.${id}`, 'on']))
    const invoices = await clerk.post('/admin/orders/print', { ...ticked, sheet: 'invoice' })
    expect(invoices.text.match(/class="sheet"/g)).toHaveLength(2)
    expect(invoices.text).toContain('$259.98')
    expect((await clerk.post('/admin/orders/print', { ...ticked, sheet: 'other' })).status).toBe(400)
    expect((await clerk.post('/admin/orders/print', { 'pick.x': 'on', sheet: 'slip' })).status).toBe(400)
  })
})

test('today shows what to ship, what sells and what went wrong, also while no server counts the orders', async () => {
  const { door, clerk, orders } = await office('Ada', 'Grace')
  const { text } = await clerk.get('/admin')
  for (const seen of ['Today', 'Ada', '$519.96', '2 orders', 'Brass Lamp', 'All is well'])
    expect(text).toContain(seen)
  await clerk.post(`/admin/orders/${orders[0]?.id}`, { status: 'cancelled', key: 'k' })
  await vi.waitFor(async () => expect((await clerk.get('/admin')).text).toContain('$259.98'), 10_000)
  door.replica.orders.summary = () => Promise.reject(new Fault('no-primary', 'no voter'))
  const without = await clerk.get('/admin')
  expect([without.status, without.text.includes('can’t be reached right now')]).toEqual([200, true])
})

test('one box finds orders by number, name and e-mail, and products', async () => {
  const { clerk, orders } = await office('Ada', 'Grace')
  const find = async (q: string) => await clerk.get(`/admin/search?q=${encodeURIComponent(q)}`)
  for (const number of ['S-000002', '2', 's2', ' 000002 '])
    expect((await find(number)).headers.get('location')).toBe(`/admin/orders/${orders[1]?.id}`)
  for (const words of ['ada', 'ADA@example'])
    expect((await find(words)).text).toMatch(new RegExp(`href="/admin/orders/${orders[0]?.id}"`))
  const lamp = (await find('lamp')).text
  expect(lamp).toContain('href="/admin/products/lamp"')
  expect(lamp).toContain(`/admin/orders/${orders[0]?.id}`)
  expect((await find('nothing like it')).text.match(/None found/g)).toHaveLength(2)
  expect((await find('')).headers.get('location')).toBe('/admin')
  expect((await find('x'.repeat(300))).status).toBe(400)
})

test('known carriers have a page for each parcel', () => {
  expect(trackingUrl({ carrier: ' ups ', tracking: '1Z 99' })).toBe('https://www.ups.com/track?tracknum=1Z99')
  expect(trackingUrl({ carrier: 'My cousin', tracking: '1' })).toBeNull()
  expect(trackingUrl({ carrier: 'UPS' })).toBeNull()
})
