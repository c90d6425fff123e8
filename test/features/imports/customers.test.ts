import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { hire } from '#test/http/staff.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const file = readFileSync(new URL('../../cases/import/customers.csv', import.meta.url))
const ada = { email: 'ada.quill@example.org', password: 'correct horse' }

const listEvents = async (app: TestNode) =>
  (await fetchFrom(app, '/api/admin/events', { headers: asAdmin })).json['items']!
async function findCustomer({ node }: TestNode, q: string) {
  const [found] = (await node.customers.list({ q, limit: 1 })).items
  return found && (await node.customers.get(found.id))
}

test('importing Shopify’s customers creates their accounts without events, and the report contains no personal data', async () => {
  const { app, load } = await startImportingShop()
  const { diff, ...preview } = await load(file, '?dryRun=true')
  expect(diff).toEqual([])
  expect(await findCustomer(app, ada.email)).toBeUndefined()
  const report = await load(file)
  expect(report).toEqual(preview)
  expect(report.kind).toBe('customers')
  expect(report.created).toBe(2)
  expect(report.rejected.map(({ line }) => line)).toEqual([4, 5, 6])
  expect(report.ignoredColumns).toEqual([
    'Customer ID',
    'Accepts Email Marketing',
    'Default Address Country Code',
    'Accepts SMS Marketing',
    'Total Spent',
    'Total Orders',
    'Tax Exempt',
  ])
  expect(listWarnings(report)).toMatch(/Consent to marketing[^]*tax-exempt/)
  const audit = await app.node.audit.list({ limit: 9 })
  expect(audit.items).toMatchObject([{ action: 'customer.imported' }])
  expect(JSON.stringify([report, audit])).not.toMatch(/example\.org|Quill|Nomail|555010/i)
  expect(await listEvents(app)).toMatchObject([{ type: 'shop.opened' }])
  const customer = await findCustomer(app, ada.email)
  expect(customer).toMatchObject({
    name: 'Ada Quill',
    account: { hasPassword: false, isEmailVerified: false },
    addresses: [
      {
        address: '1 Wharf Road\nUnit 2',
        region: 'MA',
        postalCode: '02110',
        country: 'US',
        phone: '+16175550100',
      },
    ],
    notes: [{ text: 'Company: Quill & Co\nTags: vip, wholesale\nLeave at the door' }],
  })
  const clerk = await AdminClient.at(app)
  expect((await clerk.get(`/admin/customers/${customer!.id}`)).text).toContain('Has not set a password yet')
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: ada.email } })
  expect(await findCustomer(app, ada.email)).toBeUndefined()
  expect(app.host.stores.shop.notes.list(customer!.id)).toEqual([])
})

test('an imported customer note has a negative id, is listed as the oldest note, and can be deleted', async () => {
  const { app, load } = await startImportingShop()
  await load(file)
  const path = `/api/admin/customers/${(await findCustomer(app, ada.email))!.id}/notes`
  await fetchFrom(app, path, { headers: asAdmin, json: { text: 'Called.' } })
  expect((await findCustomer(app, ada.email))?.notes).toMatchObject([{ text: 'Called.' }, { id: -1 }])
  await fetchFrom(app, `${path}/-1`, { method: 'DELETE', headers: asAdmin })
  expect((await findCustomer(app, ada.email))?.notes).toMatchObject([{ text: 'Called.' }])
})

test('an imported customer can log in only after a password reset by email, and a second import leaves the account unchanged', async () => {
  const { app, load } = await startImportingShop()
  await fetchFrom(app, '/api/accounts', { json: { ...ada, email: 'bo@example.org' } })
  await load(file)
  expect((await findCustomer(app, 'bo@example.org'))?.notes).toEqual([])
  const logIn = async (credentials: object) =>
    (await fetchFrom(app, '/api/session', { json: credentials })).text
  expect(await logIn(ada)).toBe(await logIn({ ...ada, email: 'nobody@example.org' }))
  const shopper = new Shopper(app)
  await shopper.open('/register')
  expect((await shopper.send('/register', ada)).status).toBe(409)
  await shopper.send('/forgot', {})
  const link = new URL(String((await listEvents(app)).at(-1)?.['data']?.['reset']?.['url']))
  await shopper.open(link.pathname + link.search)
  await shopper.send('/new-password', { password: ada.password })
  expect(shopper.text).toContain('1 Wharf Road')
  expect((await listEvents(app)).at(-1)).toMatchObject({
    type: 'account.created',
    data: { account: { email: ada.email } },
  })
  expect(await load(file)).toMatchObject({ created: 0, updated: 0, unchanged: 2 })
  expect(await logIn(ada)).toContain('"token"')
})

test('customer files in Shopify’s older format and WooCommerce’s user format are imported', async () => {
  const { app, load } = await startImportingShop()
  await load(
    'First Name,Last Name,Email,Address1,City,Province,Country,Zip\n' +
      'Ed,Old,ed@example.org,1 Main St,Albany,New York,United States,12207\n',
  )
  await load(
    'user_login,user_pass,user_email,first_name,' +
      'billing_address_1,billing_city,billing_postcode,billing_country\n' +
      'fi,$P$x,fi@example.org,Fi,Weg 1,Dresden,1067,DE\n',
  )
  expect((await findCustomer(app, 'ed@example.org'))?.addresses).toMatchObject([
    { region: 'NY', country: 'US' },
  ])
  expect((await findCustomer(app, 'fi@example.org'))?.addresses).toMatchObject([
    { name: 'Fi', postalCode: '01067' },
  ])
})

test('retrying the import of a WooCommerce customer report with the same idempotency key gives the same result', async () => {
  const { app } = await startImportingShop()
  const body =
    'Name,Username,Email,Orders,Total Spend\n' +
    Array.from({ length: 120 }, (_, at) => `C,c,c${at}@example.org,1,5\n`).join('')
  const options = { body, type: 'text/csv', headers: { ...asAdmin, 'idempotency-key': 'k' } }
  for (const _attempt of [1, 2])
    expect((await fetchFrom(app, '/api/admin/import', options)).json['created']).toBe(120)
})

test('a catalog editor can neither import customers nor confirm a manager’s preview', async () => {
  const { app } = await startImportingShop()
  const { client: editor } = await hire(app, 'Cat', 'catalog')
  const owner = await AdminClient.at(app)
  const waitForEnd = async (href: string | null): Promise<string> => {
    await expect.poll(async () => (await owner.get(href!)).text).toMatch(/data-state="(done|failed)"/)
    return (await owner.get(href!)).text
  }
  const preview = async (client: AdminClient) => {
    const form = new FormData()
    for (const [name, value] of Object.entries({ key: 'k', dryRun: 'true', file: new File([file], 'c.csv') }))
      form.set(name, value)
    const encoded = new Response(form)
    const options = {
      type: encoded.headers.get('content-type')!,
      body: new Uint8Array(await encoded.arrayBuffer()),
      headers: client.headers(),
    }
    return (await fetchFrom(app, '/admin/import', options)).headers.get('location')
  }
  expect(await waitForEnd(await preview(editor))).toContain('Only an owner or a manager')
  const href = await preview(owner)
  expect(await waitForEnd(href)).toContain('Import 2 customers')
  expect(await waitForEnd((await editor.post(href!, {})).headers.get('location'))).toContain(
    'Only an owner or a manager',
  )
  expect(await findCustomer(app, ada.email)).toBeUndefined()
})

test('a confirmed import skips and names a customer who was erased since its preview', async () => {
  const { app, load, confirm } = await startImportingShop()
  const header = 'Email,First Name,Last Name\n'
  await load(`${header}${ada.email},Ada,Quill\n`, '?kind=customers')
  const both = `${header}${ada.email},Ada,Quill\nbo@example.org,Bo,Reed\n`
  const { preview } = await load(both, '?kind=customers&dryRun=true&retain=true')
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: ada.email } })
  expect(await confirm(preview!)).toMatchObject({
    created: 1,
    warnings: [{ message: expect.stringContaining('was erased'), products: [{ line: 2 }] }],
  })
  expect(await findCustomer(app, ada.email)).toBeUndefined()
})

test('a list of customers with plain titles keeps its addresses', async () => {
  const { app, load } = await startImportingShop()
  await load(
    'Email,First Name,Address,Postcode,City,State,Country\nbo@example.org,Bo,1 Wharf Road,02110,Boston,MA,US\n',
  )
  expect(await findCustomer(app, 'bo@example.org')).toMatchObject({
    addresses: [{ address: '1 Wharf Road', postalCode: '02110', region: 'MA' }],
  })
})

test('a tag becomes a customer group only if staff ask for that, and only the preview names who changes their group', async () => {
  const { app, load, confirm } = await startImportingShop()
  const { groups } = app.node
  for (const id of ['club', 'trade']) await groups.put({ id, name: id })
  await groups.addMembers('club', [ada.email])
  await load(file)
  expect((await groups.findForAddress(ada.email))?.id).toBe('club')
  expect((await load(file, '?tag=wholesale')).detail).toContain('name both a tag and a customer group')
  const preview = await load(file, '?dryRun=true&retain=true&tag=Wholesale&group=trade')
  expect(preview).toMatchObject({
    updated: 1,
    members: { joined: 1, moves: [{ email: 'Ada.Quill@Example.org', from: 'club' }] },
  })
  expect(await groups.countMembers('trade')).toBe(0)
  expect((await confirm(preview.preview!)).members).toEqual({ group: 'trade', joined: 1 })
  expect((await groups.listMembers('trade', '', 9)).items).toMatchObject([{ email: ada.email }])
})
