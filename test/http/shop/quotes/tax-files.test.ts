/** Tax tables are read by their titles, and an import does what its preview showed. */

import { describe, expect, test } from 'vitest'
import { createWorkbook } from '#test/fixtures/workbook.ts'
import { readFormFields } from '#test/http/admin-client.ts'
import { createClient, openAdmin } from './clients.ts'

const wooTitles =
  'Country code,State code,Postcode / ZIP,City,Rate %,Tax name,Priority,Compound,Shipping,Tax class'

async function openShop() {
  const admin = await openAdmin()
  const { app, clerk, settings } = admin
  const call = createClient(app, 'tax-rates/import')
  const send = async (fields: { [name: string]: string | File }) => {
    const body = new FormData()
    for (const [name, value] of Object.entries(fields)) body.set(name, value)
    const init = { method: 'POST', headers: clerk.headers(), body }
    const response = await app.app.fetch(new Request(`${app.url}/admin/tax/import`, init))
    const text = await response.text()
    return {
      text,
      status: response.status,
      confirm: () => send(readFormFields(text, 'confirm-form row')),
      choose: (choices: object) => send({ ...readFormFields(text, 'columns-form'), ...choices }),
    }
  }
  return {
    ...admin,
    call,
    load: (...lines: string[]) => call('POST', '', { csv: lines.join('\n') }),
    upload: (file: string | Buffer) => send({ file: new File([new Uint8Array(Buffer.from(file))], 'rates') }),
    listRates: () =>
      settings()
        .taxRates.map(({ country, region, rate, firstDay }) => [country, region, rate, firstDay])
        .map((parts) => parts.filter(Boolean).join(' '))
        .toSorted(),
  }
}

describe('the cells of a tax table', () => {
  test.each(['Standard rate', 'standard-rate', 'Regelsteuersatz'])(
    'name the standard class as %s',
    async (name) => {
      const { load, settings } = await openShop()
      await load('Country,Tax class,Rate', `AT,${name},20`)
      expect(settings().taxRates).toMatchObject([{ country: 'AT', taxClass: null, rate: '20' }])
    },
  )

  test('give a first day in the shop’s time zone', async () => {
    const { load, listRates } = await openShop()
    await load('Country,Rate,First day', 'FI,26,2099-01-01T00:00:00+02:00')
    expect(listRates()).toEqual(['FI 26 2098-12-31'])
  })

  test.each([
    ['Country,State,Rate\nUS,CA,0.0725\nUS,NY,0.04', 'can mean 0.0725% or 7.25%'],
    ['Country,State,Rate\nDE,,19\nUS,CA,0.0725', 'percent sign'],
    ['Country,Tax class,Rate\nDE,,19\nDE,Books,0.07', 'percent sign'],
    ['Country,State,ZIP,Rate\nUS,CO,80202,0.0881', 'percent sign'],
    ['Country,Rate ‰\nDE,19', 'title says'],
    ['Country,Rate (€)\nDE,19', 'title says'],
    ['Country,Rate\nDE,+2', 'must be a percentage'],
    ['Country,Rate,First day\nDE,19,0027-03-05', 'must be a date'],
  ])('are refused in %j', async (file, reason) => {
    const { load, listRates } = await openShop()
    expect(JSON.stringify(await load(file))).toContain(reason)
    expect(listRates()).toEqual([])
  })

  test.each([
    'Country,State,Rate\nUS,CO,0.25%',
    'Country,State,ZIP,Rate %\nUS,CO,80202,0.25',
    'Country,State,ZIP,Rate\nUS,CO,80202,0.25\nUS,CO,80203,4',
  ])('may have a low rate that is clearly a percentage, as in %j', async (file) => {
    const { load, listRates } = await openShop()
    await load(file)
    expect(listRates()).toContain('US CO 0.25')
  })
})

describe('the columns of a tax table', () => {
  test('are found by their titles, in a file and in the editor', async () => {
    const { load, fill, settings } = await openShop()
    const lines = ['Country,Region,Postal code,City,Rate', 'US,CO,80202,Denver,8.81']
    const rates = [{ postalPrefix: '80202', city: 'Denver', taxClass: null, rate: '8.81' }]
    await load(...lines)
    expect(settings().taxRates).toMatchObject(rates)
    await fill('/admin/tax/table', { rates: ['FR;;;;5,5', ...lines].join('\n') })
    expect(settings().taxRates).toMatchObject([{ rate: '5.5' }, ...rates])
  })

  test('may change within a file that joins several exports', async () => {
    const { load, listRates } = await openShop()
    await load(wooTitles, 'AT,,,,20,USt,1,0,1,', 'Rate,Country', '19,DE')
    expect(listRates()).toEqual(['AT 20', 'DE 19'])
  })

  test('can be chosen in a table without titles, whose first line is a rate too', async () => {
    const { call, listRates } = await openShop()
    await call('POST', '', { csv: '21;NL\n20;AT', columns: 'country=2,rate=1' })
    expect(listRates()).toEqual(['AT 20', 'NL 21'])
  })

  test.for([
    [['Maa,Alue,Numero,Kaupunki,Vero', 'US,CO,80202,Denver,8.81'], 'choose the columns of the country'],
    [['Country,Rate', 'FI,25,5'], 'Line 2 must have'],
    [['FI,,,,25,0'], 'Line 1 must have'],
    [['Country,Rate,Alkaen', 'FI,26,2099-01-01'], 'Alkaen'],
    [['Country,Rate,First day', 'FI,26,05/04/2099'], '05/04/2099'],
    [['Country,Rate,Deduct own tax', 'CH,0,perhaps'], 'Line 2, deduct own tax'],
    [[wooTitles, 'AT,,,,20,USt,1,0,1,', 'DE,,,,19,USt,first,0,1,'], 'Line 3, priority'],
  ] as const)('in %j are not guessed', async ([lines, message]) => {
    const { load, listRates } = await openShop()
    expect((await load(...lines)).json['detail']).toContain(message)
    expect(listRates()).toEqual([])
  })

  test('are never ignored in the editor, which has no preview', async () => {
    const { fill, listRates } = await openShop()
    const { text } = await fill('/admin/tax/table', { rates: 'Country,County,Rate\nUS,Kings,8' })
    expect(text).toContain('County')
    expect(listRates()).toEqual([])
  })
})

describe('a future rate', () => {
  test.for([
    [`${wooTitles},First day`, 'FR,,,,21.0000,TVA,1,0,1,,2099-03-31'],
    [wooTitles, 'FR,,,,21.0000,TVA,1,0,1,,2099-03-31'],
    ['FR,,,,21.0000,TVA,1,0,1,,31.03.2099'],
    ['FR,,,,21,2099-03-31'],
    ['Land;Gültig ab;Steuersatz', 'FR;31. März 2099;21,0'],
  ])('in %j leaves the current rate in effect', async (lines) => {
    const { load, listRates } = await openShop()
    await load('FR,,,,20')
    await load(...lines)
    expect(listRates()).toEqual(['FR 20', 'FR 21 2099-03-31'])
  })

  test('is added to the other priorities that apply on its day', async () => {
    const { load, listRates } = await openShop()
    await load(
      'CA,,,,5,GST,1,0,1,',
      'CA,,,,6,GST,1,0,1,,2099-01-01',
      'CA,MB,,,7,RST,2,0,1,',
      'CA,MB,,,8,RST,2,0,1,,2099-07-01',
      'CA,ON,,,13,HST,1,0,1,',
    )
    expect(listRates()).toEqual([
      'CA 5',
      'CA 6 2099-01-01',
      'CA MB 12',
      'CA MB 13 2099-01-01',
      'CA MB 14 2099-07-01',
      'CA ON 13',
    ])
  })
})

describe('the preview of a tax table', () => {
  test('shows what is added, changed and deleted, and its confirmation may be sent twice', async () => {
    const { load, upload, listRates } = await openShop()
    await load('US,NY,,,4', 'US,OH,,,5', 'US,TX,,,6')
    const { text, confirm } = await upload('Country,State,Rate,Source\nUS,NY,4.5,Web\nUS,TX,6\nUS,CO,3\n')
    expect(text).toContain('1 rate to create · 1 to update · 1 to delete · 1 unchanged')
    expect(text).toMatch(/ignored: &quot;Source[^]*Ohio[^]*New York[^]*Colorado/)
    expect(listRates()).toEqual(['US NY 4', 'US OH 5', 'US TX 6'])
    expect((await confirm()).status).toBe(303)
    expect((await confirm()).status).toBe(303)
    expect(listRates()).toEqual(['US CO 3', 'US NY 4.5', 'US TX 6'])
  })

  test('is shown again instead of deleting a rate that was added after it', async () => {
    const { load, upload, listRates } = await openShop()
    const { confirm } = await upload('US,NY,,,4')
    await load('US,OH,,,5')
    const again = await confirm()
    expect(again.status).toBe(412)
    expect(again.text).toContain('1 to delete')
    expect(listRates()).toEqual(['US OH 5'])
    await again.confirm()
    expect(listRates()).toEqual(['US NY 4'])
  })

  test('asks for the sheet and the order of day and month, and its confirmation keeps the answers', async () => {
    const { upload, listRates } = await openShop()
    const titles = ['Country', 'Rate', 'First day']
    const first = await upload(
      createWorkbook({
        Old: [
          ['Rate', 'Country'],
          [20, 'FR'],
        ],
        New: [titles, ['FR', 21, '05/04/2099']],
      }),
    )
    const second = await first.choose({ sheet: 'New' })
    expect(second.text).toContain('05/04/2099')
    await (await second.choose({ dateOrder: 'day-first' })).confirm()
    expect(listRates()).toEqual(['FR 21 2099-04-05'])
  })

  test('names a guessed encoding', async () => {
    const { upload } = await openShop()
    const { text } = await upload(Buffer.from('Land;Stadt;Satz\nDE;Büsingen am Hochrhein;0\n', 'latin1'))
    expect(text).toMatch(/not UTF-8[^]*Büsingen/)
  })

  test('is a dry run in the API', async () => {
    const { call, listRates } = await openShop()
    const { json } = await call('POST', '?dryRun=true', { csv: 'DE,,,,19' })
    expect(json).toMatchObject({ created: 1, updated: 0, deleted: 0 })
    expect(listRates()).toEqual([])
  })
})

test('a country’s rate that may be a fraction needs a percent sign', async () => {
  const { load, listRates } = await openShop()
  expect(JSON.stringify(await load('Country,Rate', 'AT,0.2'))).toContain('0.2% or 20%')
  await load('Country,Region,Rate', 'AT,,0.2%', 'US,CO,0.5')
  expect(listRates()).toEqual(['AT 0.2', 'US CO 0.5'])
})
