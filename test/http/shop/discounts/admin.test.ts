/** The admin pages for discount codes, without JavaScript. */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { type Fields, openAdmin, listErrors } from '#test/http/shop/quotes/clients.ts'

describe('a discount code', () => {
  const add = '/admin/discounts/new'
  const path = '/admin/discounts/SPRING'

  test('is valid through its last day in the shop’s time zone, also when the clocks change', async () => {
    const { app, clerk, fill, open } = await openAdmin()
    const days = { firstDay: '2027-03-01', lastDay: '2027-03-28' }
    await fill(add, {
      code: 'spring',
      percent: '12,5',
      subtotalMin: '50',
      usesMax: '10',
      oncePerCustomer: 'on',
      ...days,
    })
    expect(await app.node.discounts.get('SPRING')).toMatchObject({
      value: { type: 'percent', percent: '12.5' },
      subtotalMin: 5_000,
      startsAt: '2027-02-28T23:00:00.000Z',
      endsAt: '2027-03-28T22:00:00.000Z',
      isOncePerCustomer: true,
      isEnabled: true,
    })
    expect(await open(path)).toMatchObject({ ...days, percent: '12,5' })
    expect((await clerk.get('/admin/discounts?q=spr')).text).toMatch(
      /SPRING[^]*through Mar 28, 2027[^]*0 of 10/,
    )
  })

  test('shows each validation error at its field in the form', async () => {
    const { app, fill } = await openAdmin()
    await fill(add, { code: 'SPRING', type: 'free-shipping' })
    const cases: [Fields, string][] = [
      [{ code: 'Spring' }, 'code'],
      [{ percent: '0' }, 'percent'],
      [{ percent: '110' }, 'percent'],
      [{ type: 'amount', amount: '-5' }, 'amount'],
      [{ usesMax: '0' }, 'usesMax'],
      [{ firstDay: '2027-02-30' }, 'firstDay'],
      [{ firstDay: '2027-03-02', lastDay: '2027-03-01' }, 'lastDay'],
    ]
    for (const [fields, name] of cases) {
      expect(
        listErrors(await fill(add, { code: 'X', percent: '5', ...fields })),
        JSON.stringify(fields),
      ).toEqual([name])
    }
    expect((await app.node.discounts.list('', 10)).items).toMatchObject([
      { value: { type: 'free-shipping' } },
    ])
  })

  test('keeps its exact end time when the form is saved, and cannot be changed or deleted by a stale form', async () => {
    const { app, clerk, open } = await openAdmin()
    const endsAt = '2027-03-01T11:30:00.000Z'
    const json = { value: { type: 'free-shipping' }, endsAt }
    await fetchFrom(app, '/api/admin/discounts/SPRING', { method: 'PUT', headers: asAdmin, json })
    const { enabled: _enabled, ...form } = await open(path)
    await clerk.post(path, form)
    expect((await clerk.post(path, { ...form, enabled: 'on' })).status).toBe(412)
    expect((await clerk.post(`${path}/delete`, form)).status).toBe(412)
    expect(await app.node.discounts.get('SPRING')).toMatchObject({ isEnabled: false, endsAt })
    expect((await clerk.post(`${path}/delete`, await open(path))).status).toBe(303)
    expect((await clerk.post(path, form)).status).toBe(412)
    expect(await app.node.discounts.get('SPRING')).toBeNull()
  })
})
