/** The admin's pages and endpoints of further currencies. */

import { describe, expect, test, vi } from 'vitest'
import { zloty } from '#test/fixtures/currencies.ts'
import { asAdmin, fetchFrom, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { dayMs } from '#util/durations.ts'

const path = '/admin/currencies'
const typed = { code: 'PLN', isEnabled: 'on', rate: '4,40', bookRate: '4.25', ending: '100-1' }
const account = { holder: 'Shop', iban: 'PL61109010140000071219812874', bic: '', bank: '' }

describe('the form', () => {
  test('shows real prices by the typed rule, and stores nothing', async () => {
    const { app } = await stockedShop()
    const admin = await AdminClient.at(app)
    const preview = async (fields: object) =>
      (await admin.post(`${path}/preview`, { ...typed, ...fields })).text
    expect(await preview({})).toMatch(/\$49\.00<\/td>\s*<td>PLN\s215\.99/)
    expect(await preview({ code: 'HUF', rate: '400', ending: '10000-1000' })).toMatch(/HUF\s19,690/)
    for (const invalid of [{ rate: '0' }, { code: '' }])
      expect(await preview(invalid)).not.toContain('$49.00')
    expect(app.node.currency.listFurther()).toEqual([])
  })

  test('asks about a rate with two readings, and refuses an ending that the currency lacks', async () => {
    const { app } = await startShop()
    const admin = await AdminClient.at(app)
    const add = async (fields: object) => (await admin.post(`${path}/new`, { ...typed, ...fields })).text
    expect(await add({ code: 'IDR', rate: '17,500' })).toContain('can mean 17.5 or 17500')
    expect(await add({ bookRate: '4.25%' })).toContain('Enter a number above 0')
    for (const code of ['JPY', 'HUF']) expect(await add({ code })).toContain('Choose an ending')
    expect(await add({ ending: 'stored' })).toContain('Choose an ending')
    expect(app.node.currency.listFurther()).toEqual([])
  })

  test('adds a currency, and keeps it if it is saved untouched', async () => {
    const { app } = await startShop()
    const admin = await AdminClient.at(app)
    const fields = { ...typed, ...account, iban: 'pl61 1090 1014 0000 0712 1981 2874', en: 'on' }
    expect((await admin.post(`${path}/new`, fields)).status).toBe(303)
    const stored = { ...zloty, isEnabled: true, languages: ['en'], account }
    expect(app.node.currency.findFurther('PLN')).toMatchObject(stored)
    const untouched = readFormFields((await admin.get(`${path}/PLN`)).text, 'settings-form')
    expect((await admin.post(`${path}/PLN`, untouched)).status).toBe(303)
    expect(app.node.currency.findFurther('PLN')).toMatchObject(stored)
    expect((await admin.post(`${path}/PLN`, { ...untouched, rate: '4.5' })).status).toBe(412)
    expect((await admin.post(`${path}/new`, typed)).text).toContain('has this currency already')
  })

  test('offers neither the currencies that the shop has nor funds codes', async () => {
    const { app } = await startShop()
    const admin = await AdminClient.at(app)
    await admin.post(`${path}/new`, typed)
    const { text } = await admin.get(`${path}/new`)
    const offered = ['USD', 'PLN', 'BOV', 'BOB'].filter((code) => text.includes(`${code} – `))
    expect(offered).toEqual(['BOB'])
  })

  test('needs only a currency and a rate', async () => {
    const { app } = await startShop()
    const admin = await AdminClient.at(app)
    const blank = readFormFields((await admin.get(`${path}/new`)).text, 'settings-form')
    expect((await admin.post(`${path}/new`, { ...blank, code: 'PLN', rate: '4.4' })).status).toBe(303)
    expect(app.node.currency.findFurther('PLN')).toMatchObject({ ...zloty, bookRate: '4.4', isEnabled: true })
  })

  test.each([
    ['PLN', 100, 5, 'Ends in .95'],
    ['PLN', 100, 51, 'Ends in .49'],
    ['PLN', 250, 1, '0.01 below a multiple of 2.50'],
    ['CHF', 5, 0, 'Multiples of 0.05'],
    ['JPY', 1, 0, 'No rounding'],
    ['JPY', 100, 10, 'Ends in 90'],
    ['JPY', 1_000, 20, 'Ends in 980'],
    ['KWD', 1_000, 10, 'Ends in .990'],
  ])('shows %s with a step of %i less %i as “%s”, and keeps it', async (code, step, less, label) => {
    const { app } = await startShop()
    await app.node.currency.put({ ...zloty, code, step, less })
    const admin = await AdminClient.at(app)
    const { text } = await admin.get(`${path}/${code}`)
    expect(text).toContain(`selected>${label}</option>`)
    expect((await admin.post(`${path}/${code}`, readFormFields(text, 'settings-form'))).status).toBe(303)
    expect(app.node.currency.findFurther(code)).toMatchObject({ step, less })
  })

  test('asks for a confirmation of a jump, and refuses a rate of zero even with one', async () => {
    const { app } = await startShop()
    await app.node.currency.put(zloty)
    const admin = await AdminClient.at(app)
    const { text } = await admin.get(`${path}/PLN`)
    expect(text).not.toContain('isConfirmed')
    const save = (fields: object) =>
      admin.post(`${path}/PLN`, { ...readFormFields(text, 'settings-form'), ...fields })
    expect((await save({ rate: '44' })).text).toMatch(/more than a fifth[^]*isConfirmed/)
    expect((await save({ rate: '0', isConfirmed: 'on' })).text).toContain('a number above 0')
    expect((await save({ rate: '44', isConfirmed: 'on' })).status).toBe(303)
    expect(app.node.currency.resolve('PLN').rate).toBe('44')
  })
})

test('the API sets rates within a fifth, and never a bank account', async () => {
  const { app } = await startShop()
  await app.node.currency.put({ ...zloty, account })
  const patch = (json: object, code = 'PLN') =>
    fetchFrom(app, `/api${path}/${code}`, { method: 'PATCH', headers: asAdmin, json })
  expect((await patch({ rate: '4.50', bookRate: 4.3 })).json).toMatchObject({
    rate: '4.5',
    bookRate: '4.3',
    account,
  })
  for (const refused of [{ rate: 0, confirm: true }, { bookRate: '43' }, { account: null }, { step: 0 }])
    expect((await patch(refused)).status, JSON.stringify(refused)).toBe(400)
  expect((await patch({ bookRate: '43', confirm: true })).status).toBe(200)
  expect((await patch({ rate: '11' }, 'SEK')).status).toBe(400)
  expect((await patch({ rate: '11', bookRate: '11', step: 100, less: 0 }, 'SEK')).status).toBe(200)
  expect((await fetchFrom(app, `/api${path}/PLN`, { method: 'DELETE', headers: asAdmin })).status).toBe(204)
  expect((await fetchFrom(app, `/api${path}`, { headers: asAdmin })).json).toMatchObject({
    items: [{ code: 'SEK' }],
  })
})

test('the dashboard asks for a currency that is switched off, but owed', async () => {
  const { app } = await startShop()
  await app.node.currency.put({ ...zloty, isEnabled: false })
  const admin = await AdminClient.at(app)
  expect((await admin.get('/admin')).text).not.toContain('needed for gift cards')
  const stored = app.node.currency.findFurther('PLN')!
  vi.spyOn(app.node.currency, 'listFurther').mockReturnValue([{ ...stored, isOwed: true }])
  expect((await admin.get('/admin')).text).toContain('is switched off, but needed for gift cards')
})

test('the dashboard asks for a rate that is older than 35 days', async () => {
  const { app } = await startShop()
  await app.node.currency.put(zloty)
  const admin = await AdminClient.at(app)
  const stored = app.node.currency.findFurther('PLN')!
  const isAskedAfter = async (days: number): Promise<boolean> => {
    const bookRate = new Date(Date.parse(stored.setAt.rate) - days * dayMs).toISOString()
    vi.spyOn(app.node.currency, 'listFurther').mockReturnValue([
      { ...stored, setAt: { ...stored.setAt, bookRate } },
    ])
    return (await admin.get('/admin')).text.includes('has a rate older than 35 days')
  }
  expect({ at34: await isAskedAfter(34), at36: await isAskedAfter(36) }).toEqual({ at34: false, at36: true })
})
