/** How staff and their programs manage groups. */

import { describe, expect, test } from 'vitest'
import { readAddresses, readAddressFile } from '#http/shop/groups/admin/addresses.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, shareStockedShop, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { ada, addClub } from './club.ts'

const path = '/admin/customer-groups'
const call = (app: TestNode, method: string, at: string, json?: object) =>
  fetchFrom(app, `/api/admin/${at}`, { method, headers: asAdmin, json })
const listMembers = async ({ node }: TestNode, id: string) =>
  (await node.groups.listMembers(id, '', 9)).items.map(({ email }) => email)

/** Opens a group's form, and returns the function that saves it. */
async function openForm(clerk: AdminClient, id: string) {
  const fields = readFormFields((await clerk.get(`${path}/${id}`)).text, 'settings-form')
  return (changes: Record<string, string>) => clerk.post(`${path}/${id}`, { ...fields, ...changes })
}

/** Returns the hidden fields of a preview. */
function readPreview(text: string): Record<string, string> {
  const fields = text.matchAll(/name="(addresses|moves)" value="([^"]*)"/g)
  return Object.fromEntries(fields.map(([, name, value]) => [name!, value!]))
}

describe('the page of a group', () => {
  test('saves a percentage and a limit, and adds members after a preview that names those who move', async () => {
    const { app } = await stockedShop()
    await addClub(app)
    await putCode(app.node, 'TRADE')
    const clerk = await AdminClient.at(app)
    const save = await openForm(clerk, 'new')
    const typed = {
      name: 'Trade',
      percent: '30',
      creditLimit: '500',
      addresses: 'ADA@example.org\nbo@example.org\nnobody',
    }
    // A double click sends the form twice.
    const [, { status, text }] = await Promise.all([save(typed), save(typed)])
    expect(status).toBe(200)
    expect(text).toMatch(/1 new member[^]*nobody[^]*1 address moves here from Club[^]*ada@example.org/)
    expect(app.node.groups.find('trade')).toMatchObject({ name: 'Trade', creditLimit: 50_000 })
    const own = app.node.discounts.listPromotions().filter(({ group }) => group === 'trade')
    expect(own).toMatchObject([{ code: 'TRADE-2', title: 'Trade', value: { percent: '30' } }])
    expect(await listMembers(app, 'trade')).toEqual([])
    await clerk.post(`${path}/trade/members`, readPreview(text))
    expect([await listMembers(app, 'trade'), await listMembers(app, 'club')]).toEqual([
      [ada.email, 'bo@example.org'],
      [],
    ])
    const [customer] = (await app.node.customers.list({ q: ada.email, limit: 1 })).items
    expect((await clerk.get(`/admin/customers/${customer!.id}`)).text).toMatch(
      />Trade<[^]*Credit limit[^]*\$500\.00/,
    )
    expect(JSON.stringify(await app.node.audit.list({ limit: 20 }))).not.toContain('example.org')
  })

  test('asks again if an address has joined another group since the preview', async () => {
    const { app } = await stockedShop()
    await addClub(app)
    const clerk = await AdminClient.at(app)
    const { text } = await (await openForm(clerk, 'new'))({ name: 'Trade', addresses: 'bo@example.org' })
    await app.node.groups.addMembers('club', ['bo@example.org'])
    const again = await clerk.post(`${path}/trade/members`, readPreview(text))
    expect([again.status, await listMembers(app, 'trade')]).toEqual([409, []])
  })

  test('overwrites neither a group of the same name nor a later change, and deletes an emptied percentage', async () => {
    const { app } = await stockedShop()
    await addClub(app)
    const clerk = await AdminClient.at(app)
    expect((await (await openForm(clerk, 'new'))({ name: 'Club', percent: '50' })).status).toBe(409)
    const [first, second] = [await openForm(clerk, 'club'), await openForm(clerk, 'club')]
    expect([(await first({ percent: '20' })).status, (await second({ creditLimit: '9' })).status]).toEqual([
      303, 412,
    ])
    expect(app.node.discounts.listPromotions()).toMatchObject([
      { title: 'Members only', value: { percent: '20' } },
    ])
    await (
      await openForm(clerk, 'club')
    )({ percent: '' })
    expect(app.node.discounts.listPromotions()).toEqual([])
  })

  test('says how many variants get no saving, and that a shop without email can verify no address', async () => {
    const { app } = await stockedShop()
    await addClub(app)
    const [price, compareAtPrice] = [9_999, 12_999].map((amount) => ({ amount, currency: 'USD' }))
    await call(app, 'PATCH', 'products/lamp', { variants: [{ sku: 'LAMP', price, compareAtPrice }] })
    const { text } = await (await AdminClient.at(app)).get(`${path}/club`)
    expect(text).toMatch(/1 variant gets no saving[^]*order\.paid[^]*Your shop sends no email/)
  })
})

describe('a list of addresses', () => {
  const shop = shareStockedShop()
  const read = (text: string) => readAddresses(shop().app, text)

  test.for([
    ['a@x.org, b@x.org;A@X.org', []],
    ['"Quill, Ada" <a@x.org>; mailto:b@x.org', []],
    ['Ada\ta@x.org\r\n\r\nBo\tb@x.org', []],
    ['a@x.org b@x.org\nanna meier@x.org\nc@x\nCarl', ['anna meier@x.org', 'c@x', 'Carl']],
    [
      'a@x.org; max at x.org; Dr. J. Doe Jr., b@x.org, Cy <cy.x.org>\ndi.x.org',
      ['max at x.org', 'Cy <cy.x.org>', 'di.x.org'],
    ],
  ] as const)('is read from %j', async ([text, skipped]) => {
    expect(await read(text)).toEqual({ emails: ['a@x.org', 'b@x.org'], skipped })
  })

  test.for([
    'Name;E-Mail;Parent\nAda;a@x.org;p@x.org\nBo;b@x.org;',
    'Ada,a@x.org\nBo,b@x.org\n',
    'Name,Contact\nAda,a@x.org\nBo,b@x.org\n',
    'a@x.org,b@x.org',
  ])('is read from the file %j', async (text) => {
    expect(await read(await readAddressFile(new File([text], 'a.csv')))).toEqual({
      emails: ['a@x.org', 'b@x.org'],
      skipped: [],
    })
  })

  test('is not guessed from a file with two columns of addresses', async () => {
    const file = new File(['Child,Parent\na@x.org,p@x.org'], 'a.csv')
    await expect(readAddressFile(file)).rejects.toThrow('Several columns have addresses')
  })
})

describe('the API', () => {
  test('creates a group, previews and adds its members, lists them by pages, and removes them', async () => {
    const { app } = await stockedShop()
    await addClub(app)
    const group = { id: 'trade', name: 'Trade', creditLimit: { amount: 50_000, currency: 'USD' } }
    expect((await call(app, 'PUT', 'customer-groups/trade', group)).json).toMatchObject(group)
    const members = 'customer-groups/trade/members'
    const emails = ['Ada@example.org', 'bo@example.org', 'BO@example.org']
    const counts = { added: 1, moved: 1, unchanged: 0, erased: 0 }
    expect((await call(app, 'POST', `${members}?dryRun=true`, { emails })).json).toEqual({
      ...counts,
      moves: [{ email: ada.email, from: 'club' }],
    })
    expect((await call(app, 'POST', members, { emails: [...emails, 'nobody'] })).status).toBe(400)
    expect((await call(app, 'POST', members, { emails })).json).toEqual(counts)
    const { json: first } = await call(app, 'GET', `${members}?limit=1`)
    const { json: second } = await call(app, 'GET', `${members}?limit=1&cursor=${String(first['next'])}`)
    expect([first['items'], second]).toEqual([
      [{ email: ada.email, isVerified: true }],
      { items: [{ email: 'bo@example.org', isVerified: false }], next: null },
    ])
    expect((await call(app, 'POST', 'customer-groups/club/members/remove', { emails })).json).toEqual({
      removed: 0,
    })
    expect((await call(app, 'POST', `${members}/remove`, { emails })).json).toEqual({ removed: 2 })
    expect([
      (await call(app, 'DELETE', 'customer-groups/club')).status,
      (await call(app, 'DELETE', 'customer-groups/trade')).status,
    ]).toEqual([409, 204])
  })

  test('keeps the group and the exceptions that a PUT omits, and an excepted collection follows a rename and can’t be deleted', async () => {
    const { app } = await stockedShop()
    await addClub(app)
    await call(app, 'PUT', 'collections/books', { title: 'Books', products: ['lamp'] })
    const old = { automatic: true, value: { type: 'percent', percent: '20' }, quantityMin: 2 }
    const put = async (changes = {}) => await call(app, 'PUT', 'discounts/CLUB', { ...old, ...changes })
    await put({ exceptCollections: ['books'] })
    expect((await put()).json).toMatchObject({ group: 'club', exceptCollections: ['books'] })
    for (const changes of [
      { automatic: false, quantityMin: null },
      { group: 'gone' },
      { exceptCollections: ['gone'] },
      { group: null, quantityMin: null },
    ])
      expect((await put(changes)).status).toBe(400)
    await app.node.collections.put('books', (current) => ({ ...current!, handle: 'fixed' }))
    expect(await app.node.discounts.get('CLUB')).toMatchObject({ exceptCollections: ['fixed'] })
    expect((await call(app, 'DELETE', 'collections/fixed')).status).toBe(409)
    const { json } = await put({ group: null, exceptCollections: null })
    expect([json['group'], json['exceptCollections']]).toEqual([undefined, undefined])
    expect((await call(app, 'DELETE', 'collections/fixed')).status).toBe(204)
  })

  test('applies a group to an order by staff only if the request names it, whereas the form proposes that of the address', async () => {
    const { app } = await stockedShop()
    await addClub(app)
    const lines = [{ sku: 'LAMP', quantity: 1 }]
    const preview = async (more = {}) =>
      (await call(app, 'POST', 'orders?dryRun=true', { lines, contact: { email: ada.email }, ...more })).json[
        'total'
      ]!['amount']
    expect([await preview(), await preview({ group: 'club' })]).toEqual([12_999, 11_049])
    const clerk = await AdminClient.at(app)
    const typed = {
      email: 'ADA@example.org',
      'variant-0': app.node.catalog.product('lamp' as never)!.variants[0]!.id,
      'quantity-0': '1',
    }
    for (const [group, total] of [
      ['', 11_049],
      ['-', 12_999],
    ] as const)
      expect((await clerk.post('/admin/orders/new', { ...typed, group })).text).toContain(
        `name="confirm" value="${total}"`,
      )
  })
})
