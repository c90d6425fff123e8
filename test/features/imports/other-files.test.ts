/** The files that are no product lists give the same result however a merchant has saved them. */

import { parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { describe, expect, test } from 'vitest'
import { redirectsModule } from '#features/redirects/node/module.ts'
import { subscribersModule } from '#features/subscribers/node/module.ts'
import { preview, readTexts, startWithFrench } from '#test/features/languages/translator.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { createWorkbook, dateCell, type WorkbookCell } from '#test/fixtures/workbook.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { mailingShop, order } from '#test/http/shop/mail/mailbox.ts'
import { createClient, openAdmin } from '#test/http/shop/quotes/clients.ts'
import { startImportingShop } from './importing-shop.ts'

/** A cell as a clean file has it, in other spellings, and in a workbook. */
type Cell = string | { plain: string; german: string; american: string; workbook: WorkbookCell }
type Sample = readonly (readonly Cell[])[]

const workbookType = 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet'
const heading = [['Our list'], ['Made on 1 March', 'by Ada'], []]

function spell<Way extends keyof Exclude<Cell, string>>(sample: Sample, way: Way) {
  return sample.map((cells) => cells.map((cell) => (typeof cell === 'string' ? cell : cell[way])))
}
const toCsv = (rows: string[][], delimiter = ','): Buffer => Buffer.from(stringify(rows, { delimiter }))

const ways: { name: string; save: (sample: Sample) => Buffer; type?: string }[] = [
  { name: 'a clean file', save: (sample) => toCsv(spell(sample, 'plain')) },
  { name: 'lines above its header', save: (sample) => toCsv([...heading, ...spell(sample, 'plain')]) },
  {
    name: 'Excel’s separator line, and German values in a code page',
    save: (sample) => Buffer.from(`sep=;\r\n${toCsv(spell(sample, 'german'), ';').toString()}`, 'latin1'),
  },
  {
    name: 'tabs, and American values in UTF-16',
    save: (sample) => Buffer.from(`\uFEFF${toCsv(spell(sample, 'american'), '\t').toString()}`, 'utf16le'),
  },
  {
    name: 'a workbook with lines above its header',
    save: (sample) => createWorkbook({ List: [...heading, ...spell(sample, 'workbook')] }),
    type: workbookType,
  },
]

const code = (plain: string): Cell => ({
  plain,
  german: plain,
  american: `'${plain}`,
  workbook: { value: Number(plain), format: '0'.repeat(plain.length) },
})
const yes = { plain: 'true', german: 'WAHR', american: '1.0', workbook: true }
const no = { plain: 'false', german: 'nein', american: '0.0', workbook: false }

describe.for(ways)('with $name', ({ save, type = 'text/csv' }) => {
  test('tax rates are read', async () => {
    const { app, settings } = await openAdmin()
    const rate = { plain: '8.875', german: '8,875', american: '8.8750 %' }
    const day = { plain: '2099-03-25', german: '25.03.2099', american: '3/25/2099' }
    const file = save([
      ['Comment', 'Rate', 'Postal code', 'Country', 'Shipping', 'First day'],
      [
        'Für Dresden',
        { ...rate, workbook: { value: 0.08875, format: '0.000%' } },
        code('01067'),
        'DE',
        no,
        '',
      ],
      ['', '21', '', 'FR', yes, { ...day, workbook: dateCell(day.plain) }],
    ])
    const { json } = await createClient(app, '')('POST', 'tax-rates/import', {
      file: file.toString('base64'),
    })
    expect(json).toMatchObject({ rates: 2, ignoredColumns: ['Comment'] })
    expect(settings().taxRates).toMatchObject([
      { country: 'DE', postalPrefix: '01067', rate: '8.875', shipping: 'untaxed' },
      { country: 'FR', rate: '21', shipping: 'goods', firstDay: '2099-03-25' },
    ])
  })

  test('tracking numbers are read', async () => {
    const app = await mailingShop()
    const { id } = await order(app, { paymentMethod: 'on-delivery' })
    const number = { plain: '1', german: 'S-000001', american: '1.0', workbook: 1 }
    const file = save([
      ['Recipient', 'Order number', 'Tracking number'],
      ['Jürgen Müller', number, code('003404341610')],
    ])
    const request = { headers: asAdmin, type, body: new Uint8Array(file) }
    const { json } = await fetchFrom(app, '/api/admin/shipments/tracking', request)
    expect(json).toMatchObject({ rows: [{ order: id, outcome: 'shipped' }], ignoredColumns: ['Recipient'] })
    const shipped = await fetchFrom(app, `/api/admin/orders/${id}`, { headers: asAdmin })
    expect(shipped.json['shipments']).toMatchObject([{ tracking: '003404341610' }])
  })

  test('translations are read', async () => {
    const { app } = await startWithFrench()
    const clerk = await AdminClient.at(app)
    const { text: exported } = await clerk.get('/admin/languages/fr/texts/csv')
    const rows = parse<{ ID: string; Original: string }>(exported, { bom: true, columns: true })
    const { ID, Original } = rows.find((row) => row.Original === 'Brass Lamp')!
    const file = save([
      ['ID', 'Original', 'Translation', 'Reviewer'],
      [ID, Original, 'Lampe dorée à poser', 'Zoé'],
    ])
    const { text, confirm } = await preview(app, clerk, file)
    expect(text).toMatch(/ignored: &quot;Reviewer&quot;/)
    await confirm()
    expect(await readTexts(app, 'kind=products')).toContainEqual(
      expect.objectContaining({ source: 'Brass Lamp', translation: 'Lampe dorée à poser' }),
    )
  })

  test('customers are read', async () => {
    const { app, load } = await startImportingShop()
    const file = save([
      ['First Name', 'Last Name', 'Email', 'Address1', 'Zip', 'City', 'Country', 'Tax Exempt'],
      ['Jürgen', 'Müller', 'j@example.org', 'Große Straße 1', code('01067'), 'Dresden', 'DE', yes],
    ])
    const report = await load(file, '', type)
    expect(report).toMatchObject({ kind: 'customers', created: 1, ignoredColumns: ['Tax Exempt'] })
    expect(JSON.stringify(report.warnings)).toContain('tax-exempt')
    const [found] = (await app.node.customers.list({ limit: 1 })).items
    expect(JSON.stringify(await app.node.customers.get(found!.id))).toMatch(/Jürgen Müller.*"01067"/)
  })

  test('subscribers are read', async () => {
    const { app, load } = await startImportingShop()
    const time = (day: string, month: string): Cell => ({
      plain: `2026-${month}-${day} 14:30:00`,
      german: `${day}.${month}.2026 14:30`,
      american: `${month}/${day}/2026 2:30 PM`,
      workbook: dateCell(`2026-${month}-${day}T14:30`, 'dd/mm/yy hh:mm'),
    })
    const left = { plain: '2026-06-01', german: '1. Juni 2026', american: 'Jun 1, 2026' }
    const file = save([
      ['Email', 'Subscribed', 'Confirmed At', 'Unsubscribed At'],
      ['a@example.org', yes, time('05', '04'), ''],
      ['b@example.org', yes, time('21', '04'), ''],
      ['c@example.org', no, '', { ...left, workbook: dateCell(left.plain) }],
    ])
    const report = await load(file, '?consent=by-column&wording=Form', type)
    expect(report).toMatchObject({ created: 2, updated: 1, rejected: [] })
    const { subscribers } = app.node.servicesOf(subscribersModule)
    const { items } = await subscribers.list({ status: 'subscribed', limit: 9 })
    expect(Object.fromEntries(items.map(({ email, confirmedAt }) => [email, confirmedAt]))).toEqual({
      'a@example.org': '2026-04-05T14:30:00.000Z',
      'b@example.org': '2026-04-21T14:30:00.000Z',
    })
  })

  test('redirects are read', async () => {
    const { app, load } = await startImportingShop()
    const status = { plain: '301', german: '301,0', american: '301.0', workbook: 301 }
    const file = save([
      ['Old URL', 'New URL', 'Code', 'Active', 'Hits'],
      ['/old', '/products', status, yes, '7'],
      ['/off', '/products', status, no, '8'],
    ])
    const report = await load(file, '', type)
    expect(report).toMatchObject({ created: 1, rejected: [{ reason: 'the redirect is disabled' }] })
    expect(report.ignoredColumns).toEqual(['Hits'])
    expect(app.node.servicesOf(redirectsModule).redirects.findTarget('/old')).toBe('/products')
  })
})

describe('a time of consent with two readings', () => {
  const file = 'Email,Confirmed At\na@example.org,05/04/2026 14:30\nb@example.org,06/04/2026 14:30\n'
  const query = '?consent=agreed&wording=Form'

  test('gets one warning, which names both', async () => {
    const { load } = await startImportingShop()
    expect((await load(file, query)).warnings).toMatchObject([
      { count: 2, message: expect.stringContaining('can mean 2026-04-05 or 2026-05-04') },
    ])
  })

  test('is read in the order that staff choose', async () => {
    const { app, load } = await startImportingShop()
    await load(file, `${query}&dateOrder=month-first`)
    const { subscribers } = app.node.servicesOf(subscribersModule)
    const { items } = await subscribers.list({ status: 'subscribed', limit: 9 })
    expect(items.map(({ confirmedAt }) => confirmedAt?.slice(0, 10))).toContain('2026-05-04')
  })
})

test('a status that is a number with decimals subscribes nobody', async () => {
  const { load } = await startImportingShop()
  const report = await load('Email,Status\na@example.org,1.0\n', '?consent=by-column&wording=Form')
  expect(report).toMatchObject({ created: 0, rejected: [{ line: 2 }] })
})

test('a redirect with an unknown status is imported with a warning', async () => {
  const { load } = await startImportingShop()
  const { warnings } = await load('From,To,Status\n/a,/products,maybe\n/b,/products,active\n')
  expect(warnings).toMatchObject([{ count: 1, message: expect.stringContaining('unknown status') }])
})

describe('the error value of a formula', () => {
  const reason = expect.stringContaining('has the error value')

  test.each([
    ['customers', '', 'Email,First Name,Visits\na@example.org,#N/A,1\nb@example.org,Bo,#N/A\n'],
    ['customers', '', "Email,First Name,Note\na@example.org,Ada,#SAKNAS!\nb@example.org,Bo,'#N/A\n"],
    [
      'subscribers',
      '?consent=by-column&wording=Form',
      'Email,Subscribed,Confirmed At\na@example.org,yes,#NV\nb@example.org,yes,\n',
    ],
    ['redirects', '', 'From,To,Status\n/a,/products,#REF!\n/b,/products,\n'],
  ])('rejects its line of %s, unless it is ignored or marked as text (%#)', async (kind, query, file) => {
    const { load } = await startImportingShop()
    expect(await load(file, query)).toMatchObject({ kind, created: 1, rejected: [{ line: 2, reason }] })
  })

  test('is reported without the address in the first line of a file without a header', async () => {
    const { load } = await startImportingShop()
    const report = await load('a@example.org\n#N/A\n', '?consent=agreed&wording=Form')
    expect(report.rejected).toEqual([{ line: 2, reason: 'the email address is not valid' }])
  })

  test.each(['Tax class', 'Tax name', 'City'])('is no %s of a tax rate', async (title) => {
    const { app } = await openAdmin()
    const file = Buffer.from(`Country,Rate,${title}\nUS,8,#N/A\n`).toString('base64')
    const { status, text } = await createClient(app, '')('POST', 'tax-rates/import', { file })
    expect({ status, text }).toEqual({ status: 400, text: expect.stringContaining('error value') })
  })

  test('is no carrier', async () => {
    const app = await mailingShop()
    await order(app, { paymentMethod: 'on-delivery' })
    const request = { headers: asAdmin, type: 'text/csv', body: 'Order,Tracking,Carrier\n1,0034,#N/A\n' }
    const { json } = await fetchFrom(app, '/api/admin/shipments/tracking', request)
    expect(json).toMatchObject({ rows: [{ outcome: 'invalid' }] })
  })
})
