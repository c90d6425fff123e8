/** Whoever has left gets no campaign, and nobody else is unsubscribed. */

import { expect, test, vi } from 'vitest'
import { subscribersModule } from '#features/subscribers/node/module.ts'
import { subscribersPerPageMax } from '#features/subscribers/node/subscriber.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { createKey, hire } from '#test/http/staff.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

/** Returns a file in which `a@` stands for an address. */
const toFile = (lines: readonly string[]): string => lines.join('\n').replaceAll('@', '@example.org')

/** Returns the first letters of the addresses that have a status, in alphabetical order. */
async function listLetters({ node }: TestNode, status: 'subscribed' | 'unsubscribed'): Promise<string> {
  const { items } = await node
    .servicesOf(subscribersModule)
    .subscribers.list({ status, limit: subscribersPerPageMax })
  return items
    .map(({ email }) => email[0]!.toLowerCase())
    .toSorted()
    .join('')
}

/** Starts a shop. Its `upload` imports lines, and returns the report with the whole list after that. */
async function start() {
  const { app, load } = await startImportingShop()
  const upload = async (lines: readonly string[], choices = {}) => {
    const query = { kind: 'subscribers', consent: 'by-column', wording: 'Old shop', ...choices }
    const report = await load(toFile(lines), `?${new URLSearchParams(query).toString()}`)
    return {
      ...report,
      subscribed: await listLetters(app, 'subscribed'),
      left: await listLetters(app, 'unsubscribed'),
      rejectedLines: report.rejected?.map(({ line }) => line),
      warned: listWarnings(report),
    }
  }
  return { app, load, upload }
}

test.for([
  {
    name: 'Klaviyo',
    lines: [
      'Email,Accepts Marketing,Email Marketing Consent,Email Suppressions,SMS Marketing Consent',
      'a@,false,SUBSCRIBED,[],UNSUBSCRIBED',
      'b@,true,SUBSCRIBED,"[""USER_SUPPRESSED""]",',
      'c@,true,NEVER_SUBSCRIBED,[],SUBSCRIBED',
    ],
    expected: { subscribed: 'a', left: 'b', unchanged: 1 },
  },
  {
    name: 'MailPoet',
    lines: [
      'Email,List status,Global status',
      'a@,subscribed,subscribed',
      'b@,unsubscribed,subscribed',
      'c@,subscribed,unsubscribed',
      'd@,subscribed,unconfirmed',
      'e@,subscribed,inactive',
    ],
    expected: { subscribed: 'a', left: 'bc', rejectedLines: [6] },
  },
  {
    name: 'Shopify',
    lines: ['Email,Accepts Email Marketing', 'a@,yes', 'b@,no', 'nobody,yes'],
    expected: { subscribed: 'a', left: '', unchanged: 1, rejectedLines: [4] },
  },
  {
    name: 'Mailchimp',
    lines: ['Email Address,UNSUB_TIME,CLEAN_TIME', 'a@,2026-01-01 10:00,', 'b@,,2026-01-01 10:00', 'c@,,'],
    expected: { subscribed: '', left: 'ab' },
  },
  {
    name: 'Listmonk',
    lines: ['email,status', 'a@,enabled', 'b@,blocklisted'],
    expected: { subscribed: '', left: 'b' },
  },
  {
    name: 'Resend',
    lines: ['email,unsubscribed', 'a@,false', 'b@,true', 'c@,FALSCH', 'd@,0'],
    expected: { subscribed: 'acd', left: 'b' },
  },
  {
    name: 'a database with placeholders for “never”',
    lines: ['email,unsubscribed_at', 'a@,NULL', 'b@,0000-00-00', 'c@,1970-01-01', 'd@,2026-05-01', 'e@,'],
    expected: { subscribed: '', left: 'd', rejectedLines: [2, 3, 4] },
  },
  {
    name: 'a service with numbered statuses',
    lines: ['email,status', 'a@,1', 'b@,0'],
    expected: { subscribed: '', left: '', rejectedLines: [2, 3] },
  },
  {
    name: 'a service with one line per list',
    lines: ['email,status', 'a@,unsubscribed', 'A@,subscribed', 'b@,subscribed', 'b@,unsubscribed'],
    expected: { subscribed: '', left: 'ab' },
  },
  {
    name: 'a download that was cut off',
    lines: ['email,status,unsubscribed', 'a@,subscribed,false', 'b@,subscribed'],
    expected: { subscribed: 'a', rejectedLines: [3] },
  },
])('the consent status of each subscriber is read from the export of $name', async ({ lines, expected }) => {
  expect(await (await start()).upload(lines)).toMatchObject({ rejectedLines: [], ...expected })
})

test.for([
  ['Email', 'a@', 'b@'],
  ['Email,Datum', 'a@,1.5.2026', 'b@,2.5.2026'],
  ['email,status', 'a@,enabled', 'b@,enabled'],
  ['a@', 'b@'],
  ['Ada;a@', 'Bob;b@'],
])(
  'in a file without a consent status, such as one that starts with %s, everybody gets the status that staff choose',
  async (lines) => {
    const { upload } = await start()
    expect(await upload(lines)).toMatchObject({ subscribed: '', left: '' })
    expect(await upload(lines, { consent: 'agreed' })).toMatchObject({ subscribed: 'ab', left: '' })
    expect(await upload(lines, { consent: 'left' })).toMatchObject({ subscribed: '', left: 'ab' })
  },
)

test('the whole file is rejected if a line’s status contradicts the consent that staff stated for the file', async () => {
  const { upload } = await start()
  for (const [consent, status] of [
    ['agreed', 'unsubscribed'],
    ['agreed', 'no'],
    ['agreed', 'afgemeld'],
    ['left', 'subscribed'],
    ['left', 'active'],
  ])
    expect(await upload(['email,status', 'a@,enabled', `b@,${status}`], { consent })).toMatchObject({
      detail: expect.stringContaining('the status in line 3'),
      subscribed: '',
      left: '',
    })
})

test('a subscriber file is rejected unless staff state whether its people have consented or unsubscribed', async () => {
  const { load } = await start()
  expect((await load(toFile(['Email', 'a@']), '?kind=subscribers')).detail).toContain('say who is in')
  expect((await load(toFile(['a@']))).detail).toContain('say who is in')
})

test('staff must describe how people consented, unless the file only unsubscribes them', async () => {
  const { upload } = await start()
  expect(await upload(['a@'], { consent: 'agreed', wording: ' ' })).toMatchObject({
    detail: expect.stringContaining('say how these people agreed'),
    subscribed: '',
  })
  expect(await upload(['a@'], { consent: 'left', wording: '' })).toMatchObject({ left: 'a' })
})

test('staff can map an unrecognized yes/no column to either "has agreed" or "has left"', async () => {
  const { upload } = await start()
  const optOuts = ['email,opt_out', 'a@,no', 'b@,yes', 'c@,NO']
  expect((await upload(optOuts)).detail).toContain('choose the column that says who has agreed')
  expect(await upload(optOuts, { columns: 'left=2' })).toMatchObject({ subscribed: 'ac', left: 'b' })
  const optIns = ['Mailadres;Toestemming', 'd@;ja', 'e@;nee']
  expect((await upload(optIns)).detail).toContain('choose the column of the email address')
  expect(await upload(optIns, { columns: 'email=1,agreed=2' })).toMatchObject({
    subscribed: 'acd',
    left: 'b',
  })
})

test('a file with the same status column twice is refused', async () => {
  const { upload } = await start()
  expect((await upload(['email,status,status', 'a@,subscribed,unsubscribed'])).detail).toContain('twice')
})

test('the import warns if a column that it does not use suggests that a new subscriber has unsubscribed', async () => {
  const lines = ['email,state,EMAIL_BLACKLISTED,opt_out,VIP', 'a@,Unsubscribed,Yes,No,Yes']
  const { warned } = await (await start()).upload(lines, { consent: 'agreed' })
  expect(warned.match(/column \d/g)).toEqual(['column 2', 'column 3'])
})

test('importing an old export does not resubscribe people who have unsubscribed since', async () => {
  const { app, upload } = await start()
  await upload(['a@', 'b@'], { consent: 'agreed' })
  const { text } = await fetchFrom(app, '/api/admin/subscribers/export', { headers: asAdmin })
  await upload(['a@'], { consent: 'left' })
  expect(await upload([text.replaceAll('@example.org', '@')])).toMatchObject({
    subscribed: 'b',
    left: 'a',
    unchanged: 2,
    warned: expect.stringContaining('were not subscribed again'),
  })
})

test.for(['subscribed', 'unsubscribed'])(
  'an export of %s people gives another shop all of its columns',
  async (status) => {
    const [source, target] = await Promise.all([start(), start()])
    await source.upload(['Email,Status,Language', `a@,${status},fr`, `b@,${status},pt_br`, `c@,${status},`], {
      wording: '=10%',
    })
    const download = async ({ app }: typeof source) => {
      const { text } = await fetchFrom(app, `/api/admin/subscribers/export?status=${status}`, {
        headers: asAdmin,
      })
      return text.replaceAll(app.url, '').split('\n')
    }
    const [header = '', ...rows] = await download(source)
    const changed = rows.map((row) => row.replace(/,import,(.*?),\d{4}-/, ',footer,$1,2020-'))
    const report = await target.load(
      [header, ...changed].join('\n'),
      '?kind=subscribers&consent=by-column&wording=Restored',
    )
    expect(listWarnings(report)).toBe('')
    expect(report.ignoredColumns ?? []).toEqual([])
    expect((await download(target)).slice(1).toSorted()).toEqual(changed.toSorted())
    const links = changed.flatMap(
      (row) => /\/\S*unsubscribe\?token=[^,]*/.exec(row.replace(/https?:\/\/[^/]*/, '')) ?? [],
    )
    expect(links.map((link) => link.split('?')[0])).toEqual([
      '/unsubscribe',
      '/pt-br/unsubscribe',
      '/fr/unsubscribe',
    ])
    for (const link of links) expect((await fetchFrom(target.app, link)).status).toBeLessThan(400)
  },
)

test('an imported unsubscribe link that belongs to another address is replaced', async () => {
  const { app, upload } = await start()
  await upload(['a@'], { consent: 'agreed' })
  const { text } = await fetchFrom(app, '/api/admin/subscribers/export', { headers: asAdmin })
  expect(await upload([text.replace('a@example.org', 'b@')])).toMatchObject({ subscribed: 'ab' })
})

test('an address that a later line unsubscribes is never subscribed, even if the lines are in different batches', async () => {
  const { app, upload } = await start()
  const others = Array.from({ length: subscribersPerPageMax }, (_, index) => `b${index}@,unsubscribed`)
  expect(await upload(['email,status', 'a@,subscribed', ...others, 'A@,unsubscribed'])).toMatchObject({
    created: 0,
    updated: others.length + 1,
  })
  expect(await app.node.servicesOf(subscribersModule).subscribers.find('a@example.org')).toMatchObject({
    status: 'unsubscribed',
  })
})

test('a preview counts each address once, and changes nothing', async () => {
  const lines = ['Email,Status', 'a@,yes', 'A@,yes', 'b@,yes', 'b@,unsubscribed']
  const report = await (await start()).upload(lines, { dryRun: 'true' })
  expect(report).toMatchObject({ created: 1, updated: 1, subscribed: '', left: '' })
})

test('the consent wording and a valid confirmation time are stored, and an invalid time causes a warning', async () => {
  const { app, upload } = await start()
  const lines = ['Email Address,CONFIRM_TIME', 'a@,2024-03-05 14:22:01', 'b@,1/5/26', 'c@,']
  expect((await upload(lines, { consent: 'agreed' })).warnings).toMatchObject([
    { code: 'unreadable-value', products: [{ line: 3 }] },
  ])
  expect(await app.node.servicesOf(subscribersModule).subscribers.find('a@example.org')).toMatchObject({
    wording: 'Old shop',
    confirmedAt: '2024-03-05T14:22:01.000Z',
  })
})

test('an import sends no email', async () => {
  const app = await mailingShop()
  const request = { body: toFile(['a@']), type: 'text/csv', headers: asAdmin }
  await fetchFrom(app, '/api/admin/import?consent=agreed&wording=Form', request)
  expect(await listLetters(app, 'subscribed')).toBe('a')
  expect(await readMails(app)).toEqual([])
})

test('the catalog role can’t import subscribers', async () => {
  const { app } = await start()
  const request = { body: toFile(['a@']), type: 'text/csv', headers: await createKey(app, 'pim', 'catalog') }
  expect((await fetchFrom(app, '/api/admin/import?consent=left', request)).status).toBe(403)
  expect(await listLetters(app, 'unsubscribed')).toBe('')
})

test('the import job, which every role can read, reveals no personal data from a file that has no header row', async () => {
  const { app, upload } = await start()
  await upload(['Quill;a@;unsubscribed', 'Quill;b.example.org;x'], { consent: 'agreed' })
  const read = (path: string) => fetchFrom(app, `/api/admin/imports${path}`, { headers: asAdmin })
  const { json, text } = await read(`/${(await read('')).json['items']![0]!['id']}`)
  expect(json).toMatchObject({ created: 1, rejectedLines: 1, columns: { fields: { email: 2 } } })
  expect(text).not.toMatch(/Quill|example\.org/)
})

test('confirming a subscriber import on any node uses the choices of the latest preview, and audits the staff member’s name', async () => {
  const { apps } = await stockedShop({ nodes: 2 })
  const [app, other] = apps as [TestNode, TestNode]
  const clerk = await AdminClient.at(app)
  const finish = async ({ headers }: { headers: Headers }) => {
    const path = headers.get('location')!
    const read = async () => (await clerk.get(path)).text
    await vi.waitFor(async () => expect(await read()).toMatch(/data-state="(done|failed)"/), 10_000)
    return { path, text: await read() }
  }
  const body = new FormData()
  for (const [name, value] of Object.entries({
    key: 'k',
    dryRun: 'true',
    kind: 'subscribers',
    consent: 'left',
  }))
    body.set(name, value)
  body.set('file', new File([toFile(['a@'])], 'list.csv'))
  const upload = new Request(`${app.url}/admin/import`, { method: 'POST', body, headers: clerk.headers() })
  const first = await finish(await app.app.fetch(upload))
  expect(first.text).toContain('0 to subscribe · 1 to unsubscribe')
  const form = {
    ...readFormFields(first.text, 'columns-form needs-write'),
    consent: 'agreed',
    wording: 'Old shop',
  }
  const second = await finish(await clerk.post(first.path, form, other))
  expect(second.text).toContain('1 to subscribe · 0 to unsubscribe')
  await finish(await clerk.post(second.path, {}, other))
  expect(await app.node.servicesOf(subscribersModule).subscribers.find('a@example.org')).toMatchObject({
    status: 'subscribed',
    wording: 'Old shop',
  })
  expect((await app.node.audit.list({ limit: 1 })).items).toMatchObject([
    { action: 'subscriber.imported', actor: { name: 'Zoë' } },
  ])
})

test('the mailing list offers the import only to staff who may upload a file', async () => {
  const { app } = await startImportingShop()
  const owner = await AdminClient.at(app)
  const { client: accountant } = await hire(app, 'Olga', 'accountant')
  expect((await owner.get('/admin/subscribers')).text).toContain('Import subscribers')
  const { text } = await accountant.get('/admin/subscribers')
  expect(text).toContain('Export subscribers')
  expect(text).not.toContain('Import subscribers')
})

test('a file that comes with `consent` but without `kind` imports subscribers, not customers', async () => {
  const { app, load } = await start()
  const file = toFile(['First Name,Last Name,Email,Accepts Email Marketing', 'Ada,Byron,a@,yes'])
  expect(await load(file, '?consent=by-column&wording=Old+shop')).toMatchObject({ kind: 'subscribers' })
  expect(await listLetters(app, 'subscribed')).toBe('a')
})
