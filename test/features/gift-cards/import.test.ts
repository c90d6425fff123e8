/** An import of gift cards creates no money, and an export has no codes. */

import { expect, test, vi } from 'vitest'
import { digestCode } from '#features/gift-cards/codes.ts'
import { giftCardsModule } from '#features/gift-cards/node/module.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { createWorkbook } from '#test/fixtures/workbook.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { callAdmin, euros, issue, startCardShop, switchMailOn, toWords } from './card-shop.ts'

type Report = {
  detail?: string
  rows?: { outcome: string; balance?: { amount: number; currency: string } }[]
}

const [first, second] = ['7M2K-QX9D-04RT-HV5B', 'W3ZP-8NCF-6YGA-JE1S']

/** Starts a shop in euros that also sells in złoty. */
async function start() {
  const shop = await startCardShop()
  const { app } = shop
  await app.node.currency.put(zloty)
  const load = async (file: string | Buffer, query = '') => {
    const request = { headers: asAdmin, type: 'text/csv', body: new Uint8Array(Buffer.from(file)) }
    return JSON.parse((await fetchFrom(app, `/api/admin/gift-cards/import${query}`, request)).text) as Report
  }
  return {
    ...shop,
    load,
    /** Returns the balance or else the outcome of each row, or the refusal. */
    preview: async (file: string | Buffer, query = ''): Promise<string> => {
      const { rows, detail } = await load(file, `?dryRun&${query}`)
      const described = rows?.map(({ outcome, balance }) =>
        outcome === 'created' ? `${balance!.amount} ${balance!.currency}` : outcome,
      )
      return described?.join(', ') ?? detail!
    },
    /** Stores cards without the checks of a file, as an earlier release has imported them. */
    store: async (codes: readonly string[]) => {
      const cards = await Array.fromAsync(codes, async (code) => ({
        ...euros(5_000),
        reference: `import-${code}`,
        code: (await digestCode(code))!,
      }))
      return await app.node.servicesOf(giftCardsModule).giftCards.issue({ origin: 'imported', cards })
    },
    readPreviewPage: async (file: string): Promise<string> => {
      const body = new FormData()
      body.set('file', new File([file], 'cards.csv'))
      const headers = (await AdminClient.at(app)).headers()
      const response = await app.app.fetch(
        new Request(`${app.url}/admin/gift-cards/import`, { method: 'POST', headers, body }),
      )
      return toWords({ text: await response.text() })
    },
  }
}

test('open cards keep their codes or get new ones by email, and a repeated import adds nothing', async () => {
  const shop = await start()
  const { app, load } = shop
  const file = [
    'Code;Initial Balance;Current Balance;Email;Enabled?',
    'XMAS-2026-A1;50,00;1.012,50 €;;true',
    '6035-XXXX-XXXX-7k2m;20,00;20,00;bo@example.org;true',
    'SPENT-000001;20,00;0,00;;true',
    'OFF-00000001;20,00;20,00;;false',
  ].join('\r\n')
  expect((await load(file)).detail).toMatch(/line 3: .*set up email first/)
  await switchMailOn(shop)
  const counts = { created: 2, mailed: 1, unchanged: 0, skipped: 2, ignoredColumns: ['Initial Balance'] }
  for (const query of ['?dryRun', '']) expect(await load(file, query)).toMatchObject(counts)
  const lookUp = (code: string) => callAdmin(app, 'gift-cards/lookup', { code })
  expect((await lookUp('xmas2026a1')).json['balance']).toMatchObject(euros(101_250))
  expect((await lookUp('6035-XXXX-XXXX-7k2m')).status).toBe(404)
  expect((await readMails(app)).map(({ to }) => to)).toEqual(['bo@example.org'])
  const later = file.replace('20,00;bo', '5,00;bo').replace('1.012,50', '3,00')
  expect(await load(later)).toMatchObject({ created: 0, unchanged: 2, different: 2 })
  expect((await callAdmin(app, 'gift-cards')).json['items']).toHaveLength(2)
})

test('a total under any label is refused, but a card may happen to be worth the sum of the others', async () => {
  const { preview } = await start()
  const file = (code: string) => `Code,Balance\n${first},10\n${second},15\n${code},25`
  for (const label of ['Balance 31-12-2026', 'SUBTOTAL1'])
    expect(await preview(file(label))).toMatch(/line 4: the line looks like .*total/)
  expect(await preview(file('K8RD-2VXM-5TQH-9BNW'))).toBe('1000 EUR, 1500 EUR, 2500 EUR')
})

test('a status under an unknown title brings no card back to life', async () => {
  const { preview } = await start()
  const file = `Code,Balance,State\n${first},10,cancelled\n${second},15,active`
  expect(await preview(file)).toContain('column 3 says cancelled; choose it as Active')
  expect(await preview(file, 'columns=active=3')).toBe('skipped, 1500 EUR')
  expect(await preview(`Code,Balance,Voided\n${first},10,yes\n${second},15,no`)).toBe('skipped, 1500 EUR')
})

test('a wrong line stops the whole import, and the error quotes no code', async () => {
  const { app, load } = await start()
  for (const [line, reason] of [
    ['Grand Total,70.00', 'looks like a total'],
    ['Gesamtsumme,70.00', 'looks like a total'],
    ['Total,70.00', 'looks like a total'],
    ['Total 2027,70.00', 'looks like a total'],
    [`${first} Total,5`, 'looks like a total'],
    [',70.00,Total', 'looks like a total'],
    [',70.00', 'needs its whole code'],
    ['6035-XXXX-XXXX-1234,50.00', 'needs its whole code'],
    ['ending in 5678,30.00', 'needs its whole code'],
    ['#N/A,5', 'error value'],
    [`${first},6`, 'also in line 2'],
    [`${first},0`, 'also in line 2'],
    ...[
      '-5',
      '€-50.00',
      '50.00-',
      '-€50',
      '– 50.00',
      '(50.00)',
      '50.00 CR',
      'about 25.50',
      '5%',
      '0.1234',
      '',
    ].map((balance) => [`${second},${balance}`, 'the balance is not an amount']),
    [`${second},$5`, 'currencies'],
    [`${second},5,PLN`, 'column 3 says PLN'],
    [`${second},1.250`, 'can mean'],
  ]) {
    const { detail } = await load(`Code,Balance,Note\n${first},5\n${line}\n`)
    expect.soft(detail, line).toMatch(new RegExp(`line 3: .*${reason}`))
    expect.soft(detail, line).not.toMatch(/7M2K|W3ZP|1234/)
  }
  expect((await callAdmin(app, 'gift-cards')).json['items']).toEqual([])
})

test('a card has the currency that a column, a title or its balance states', async () => {
  const { preview } = await start()
  for (const [titles, cells, expected, query] of [
    ['Balance,Currency code', '500.00,PLN', '50000 PLN'],
    ['Balance (PLN)', '500.00', '50000 PLN'],
    ['Balance (PLN)', '500.00', '50000 PLN', 'columns=balance=2'],
    ['Saldo w zł', '500.00', '50000 PLN', 'columns=balance=2'],
    ['Balance,Current Balance in PLN', '900.00,500.00', '50000 PLN'],
    ['Balance', '500 zł', '50000 PLN'],
    ['Balance', '500 Euro', '50000 EUR'],
    ['Balance,Ccy', '500.00,PLN', '50000 PLN', 'columns=currency=Ccy'],
    ['Balance (USD)', '500.00', 'currencies, which are EUR'],
    ['Balance (PLN),Currency', '500.00,EUR', 'currencies'],
    ['balance_cents', '50000', 'is in cents'],
  ])
    expect.soft(await preview(`Code,${titles}\n${first},${cells}\n`, query), titles).toContain(expected)
})

test('the spellings of a currency are not looked up again for each row', async () => {
  const { preview } = await start()
  expect(await preview(`Code,Balance\n${first},€5\n`)).toBe('500 EUR')
  using formats = vi.spyOn(Intl.NumberFormat.prototype, 'formatToParts')
  expect(await preview(`Code,Balance\n${first},€5\n${second},€6\n`)).toBe('500 EUR, 600 EUR')
  expect(formats).not.toHaveBeenCalled()
})

test('a disabled or expired card is skipped, whether a word, a yes or a date says so', async () => {
  const { preview } = await start()
  for (const [titles, ended, good, query] of [
    ['Status', 'disabled', 'active'],
    ['Status', 'Gesperrt', ''],
    ['Zustand', 'disabled', 'active', 'columns=active=3'],
    ['Zustand', 'disabled', 'active', 'columns=expired=3'],
    ['Expiration date', '2020-01-31', '2999-01-31'],
    ['Expires on', '01/02/2020', '01/02/2999'],
    ['Bis', '31.01.2020', 'never', 'columns=active=3'],
    ['Disabled', 'yes', 'no'],
    ['Disabled at', '2020-01-31T10:00:00Z', ''],
    ['Enabled,Status', 'true,void', 'true,active'],
  ]) {
    const file = `Code,Balance,${titles}\n${first},50.00,${ended}\n${second},20.00,${good}\n`
    expect.soft(await preview(file, query), titles).toBe('skipped, 2000 EUR')
  }
  expect(await preview(`Code,Balance,Status\n${first},0,redeemed\n`)).toBe('skipped')
  expect(await preview(`Code,Balance,Status\n${first},5,redeemed\n`)).toContain('marked as spent')
  expect(await preview(`Code,Balance,Status\n${first},5,pending\n`)).toContain(
    'column 3 (Status) does not say',
  )
})

test('a calculated balance is read as it is shown, and a repeated header is no card', async () => {
  const { preview } = await start()
  const cell = (value: number) => ({ value, format: '0.00' })
  const rows = [
    ['Code', 'Balance'],
    [first, cell(100 - 99.9)],
    [second, cell(0.3 - 0.1 - 0.2)],
  ]
  expect(await preview(createWorkbook({ Cards: rows }))).toBe('10 EUR, skipped')
  const header = 'Gift card code,Balance\n'
  expect(await preview(`${header}${first},20.099999999999998\n${header}${second},5\n`)).toBe(
    '2010 EUR, 500 EUR',
  )
})

test('the preview shows each row, and names a known card that has another balance', async () => {
  const { load, readPreviewPage } = await start()
  await load(`Code,Balance\n${first},50.00\n`)
  const file = `Code,Balance\n${first},30.00\n${second},20.00 zł\n`
  const page = await readPreviewPage(file)
  expect(page).toContain('1 card has another balance in the shop than in the file')
  expect(page).toContain('with another balance Line 2 · …HV5B · It keeps €50.00 €30.00')
  expect(page).toContain('New card Line 3 · …JE1S PLN 20.00')
  expect(page).not.toContain('7M2K')
  for (const row of ['30.00,active', '0,active', '50.00,disabled'])
    expect((await load(`Code,Balance,Status\n${first},${row}\n`)).rows).toMatchObject([
      { outcome: 'different', cardBalance: euros(5_000) },
    ])
})

test('a short code is found by its last four characters', async () => {
  const { app, load } = await start()
  await load('Code,Balance\nOLD-CARD-AAAA-7Q1X,5\nK4M27Z9B,6\n')
  const clerk = await AdminClient.at(app)
  expect(toWords(await clerk.get('/admin/gift-cards?q=7q1x'))).toContain('…Q1X')
  expect((await callAdmin(app, 'gift-cards?last4=7Z9B')).json['items']).toMatchObject([
    { balance: euros(600) },
  ])
  expect((await callAdmin(app, 'gift-cards?last4=7A1X')).json['items']).toEqual([])
})

test('codes that count up are refused, also if only one of their cards is open', async () => {
  const { preview } = await start()
  expect(await preview('Code,Balance\nCARD0001,5\nCARD0002,5\nCARD0003,5\n')).toMatch(
    /line 2: the codes count up/,
  )
  expect(await preview('Code,Balance\nCARD0001,0\nCARD0002,5\n')).toMatch(/line 3: the codes count up/)
})

test('stored cards that count up keep working, and the dashboard lists them until their codes are replaced', async () => {
  const { app, preview, store } = await start()
  const [one, two, three] = await store(['CARD0001', 'CARD0002', 'CARD0003', first, 'K4M27Z9B'])
  const clerk = await AdminClient.at(app)
  const readDashboard = async () => toWords(await clerk.get('/admin'))
  await expect
    .poll(readDashboard, { timeout: 20_000 })
    .toMatch(/that count up : Gift card …03 , Gift card …02 , Gift card …01 (?!,)/)
  const balance = await fetchFrom(app, '/api/gift-cards/balance', { json: { code: 'CARD0003' } })
  expect(balance.json['status']).toBe('active')
  expect(await preview('Code,Balance\nCARD0001,50\nCARD0002,50\n')).toBe('unchanged, unchanged')
  for (const { id } of [one!, two!]) await callAdmin(app, `gift-cards/${id}/replace`, {})
  expect((await callAdmin(app, 'gift-cards?guessable')).json['items']).toMatchObject([{ id: three!.id }])
  expect(toWords(await clerk.get('/admin/gift-cards?guessable=true'))).toMatch(/count up, so .*…03/)
  await callAdmin(app, `gift-cards/${three!.id}/close`, {})
  expect(await readDashboard()).not.toContain('count up')
})

test('a mask that the shop has stored as a code does not become a second card', async () => {
  const { preview, store } = await start()
  await store(['6035-XXXX-XXXX-1234'])
  expect(await preview('Code,Balance,Email\n6035-XXXX-XXXX-1234,50,bo@example.org\n')).toBe('unchanged')
})

test('an erased address is neither stored nor mailed', async () => {
  const { app, load } = await start()
  await app.node.erasures.erase('bo@example.org')
  const report = await load(`Code,Balance,Email\n${first},5,Bo@example.org\n,6,bo@example.org\n`)
  expect(report).toMatchObject({ created: 1, mailed: 0, erased: 1 })
  expect((await callAdmin(app, 'gift-cards')).text).not.toContain('example.org')
})

test('the export has every card without its code, and importing it adds nothing', async () => {
  const shop = await start()
  const { app, load, preview } = shop
  await switchMailOn(shop)
  await load(`Code,Balance,Email\n${first},500 zł,cy@example.org\n`)
  const { id, code } = await issue(app, 5_000, { email: 'bo@example.org' })
  await callAdmin(app, `gift-cards/${id}/debits`, { reference: 'till', amount: euros(1_250) })
  const { text } = await callAdmin(app, 'gift-cards/export')
  expect(text).toMatch(
    new RegExp(`^${id},'?${code.slice(-4)},active,37.50,50.00,EUR,bo@example.org,sold,`, 'm'),
  )
  expect(text).toContain(',HV5B,active,500.00,500.00,PLN,cy@example.org,imported,')
  expect(text).not.toMatch(new RegExp(`7M2K|${code.slice(0, 4)}-?${code.slice(5, 9)}`))
  const withCommas = await (await AdminClient.at(app)).get('/admin/gift-cards/export?decimalMark=comma')
  for (const file of [text, withCommas.text]) expect(await preview(file)).toBe('unchanged, unchanged')
})
