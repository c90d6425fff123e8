/** The admin API for discount codes. */

import { describe, expect, test } from 'vitest'
import { startShop } from '#test/fixtures/shop.ts'
import { createClient, readEvents } from '#test/http/shop/quotes/clients.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })

describe('a discount code', () => {
  const value = { type: 'percent', percent: 10 }

  test('is created, listed, replaced and deleted, with ETags and events', async () => {
    const { app } = await startShop()
    const send = createClient(app, 'discounts')
    const created = await send('POST', '', { code: '10% off', value, endsAt: '2999-01-01T00:00:00+01:00' })
    expect(created.status).toBe(201)
    expect(created.headers.get('location')).toBe('/api/admin/discounts/10%25OFF')
    expect(created.json).toMatchObject({
      code: '10%OFF',
      value: { percent: '10' },
      endsAt: '2998-12-31T23:00:00.000Z',
      uses: 0,
      status: 'active',
    })
    expect((await send('POST', '', { code: '10%Off', value })).json).toMatchObject({
      status: 409,
      errors: [{ path: 'code' }],
    })
    const seen = { 'if-match': created.headers.get('etag') }
    const replaced = await send('PUT', '/10%25off', { ...(created.json as object), enabled: false }, seen)
    expect(replaced.json['status']).toBe('disabled')
    expect((await send('GET', '/10%25OFF')).json).toEqual(replaced.json)
    expect((await send('PUT', '/10%25OFF', { value }, seen)).status).toBe(412)
    expect((await send('DELETE', '/10%25OFF', undefined, seen)).status).toBe(412)
    for (const tag of ['*', '"0"', '"7"'])
      expect((await send('PUT', '/FIVE', { value }, { 'if-match': tag })).status).toBe(412)
    const five = await send('PUT', '/FIVE', { value: { type: 'amount', amount: usd(500) } })
    expect((await send('GET', '?limit=1')).json).toEqual({ items: [replaced.json], next: '10%OFF' })
    expect((await send('GET', '?cursor=10%25OFF')).json).toEqual({ items: [five.json], next: null })
    expect((await send('DELETE', '/10%25OFF')).status).toBe(204)
    expect((await send('DELETE', '/10%25OFF')).status).toBe(404)
    const gone = { discount: { code: '10%OFF', now: null } }
    expect(await readEvents(app, 'discount')).toEqual([
      ['discount.created', gone],
      ['discount.updated', gone],
      ['discount.created', { discount: { code: 'FIVE', now: five.json } }],
      ['discount.deleted', gone],
    ])
  })

  test('that is invalid gets an error at the field', async () => {
    const send = createClient((await startShop()).app, 'discounts')
    const cases: [object, string][] = [
      ...[' ', '..', 'A/B', 'A'.repeat(41)].map((code): [object, string] => [{ code }, 'code']),
      ...[0, 101, -5].map((percent): [object, string] => [{ value: { ...value, percent } }, 'value.percent']),
      [{ value: { type: 'amount', amount: usd(0) } }, 'value.amount'],
      [{ value: { type: 'amount', amount: { amount: 5, currency: 'EUR' } } }, 'value.amount.currency'],
      [{ value: { type: 'free-shipping', percent: 5 } }, 'value.percent'],
      [{ usesMax: 0 }, 'usesMax'],
      [{ startsAt: '2027-02-30T00:00:00Z' }, 'startsAt'],
      [{ startsAt: '2027-01-02T00:00:00Z', endsAt: '2027-01-01T00:00:00Z' }, 'endsAt'],
    ]
    for (const [fields, path] of cases) {
      const { status, json } = await send('POST', '', { code: 'TEN', value, ...fields })
      expect(status, JSON.stringify(fields)).toBe(400)
      expect(json['errors']?.[0]?.['path'], JSON.stringify(fields)).toEqual(path)
    }
    expect((await send('GET')).json['items']).toEqual([])
  })
})
