/** The names of the interface for extensions, and the mistakes that stop a start. */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { mollie } from '#examples/extensions/mollie.ts'
import { findCulprit } from '#http/ops/extensions/scope.ts'
import type { Souk } from '#node/extension.ts'
import type { GatewayHost } from '#node/shop/payments/gateway.ts'
import { install, installExport } from '#test/fixtures/extensions.ts'
import { openGateway } from '#test/fixtures/gateways.ts'
import { connectMollie } from '#test/fixtures/mollie.ts'

const typings = ['extension.ts', 'extension-data.ts']
  .map((name) => readFileSync(new URL(`../../../../node/${name}`, import.meta.url), 'utf8'))
  .join('\n')

function listMembers(type: string): string {
  const body = new RegExp(String.raw`^export type ${type} = (\w+ & )?\{$.*?^\}`, 'ms').exec(typings)![0]
  return body.match(/(?<=^ {2}readonly )\w+/gm)!.join(' ')
}

/**
 * Operators' code depends on these. Append new ones, and remove or rename none without a new `apiVersion`.
 */
const frozen = {
  Extension: 'apiVersion name setup gateways role',
  Souk:
    'html defineRecords page route adminRecords adminForm adminRoute fill on texts style ' +
    'lineFields checkoutFields quote',
  Shop: 'name url locale isCopy today t money richText image product find list listInvalid log sign verify',
  WritableShop: 'inLanguage write api mail order',
  Batch: 'put delete',
  HttpRequest: 'header text form signal shopper',
  Page: 'title body description image head',
  Slots: 'product productAction head menu footer sitemap cart order adminOrder dashboard card productData',
  Product: 'handle title path vendor category tags attributes image variants',
  Order: 'id number status createdAt total locale balance charged lines isPaid fields',
  Line: 'sku title quantity unitPrice variant product weightGrams requiresShipping shippingClass fields',
  Shopper: 'id email name isVerified',
  Mail: 'key to subject text links order',
  QuoteRequest: 'lines subtotal currency chargedCurrency address fields client shopper signal',
  QuoteResult: 'shipping replacesRates taxExemption vatIdNotice refusal',
  ShippingOption: 'name code price currency deliveryDays isPickupPoint',
  ShopEvent: 'id type timestamp data',
}

test('the type and member names of the extension interface don’t change', async () => {
  expect(Object.fromEntries(Object.keys(frozen).map((type) => [type, listMembers(type)]))).toEqual(frozen)
  const names =
    'Extension Souk Shop WritableShop Batch Text Html Content Field Fields Values Summary Stored ' +
    'InvalidRecord RecordsDefinition Records UrlParts HttpRequest Handler Reply Page Json File ' +
    'Permission MenuItem AdminAccess AdminPages AdminRecords RecordsFilter ' +
    'AdminForm PrivatePart Slots Product Line ' +
    'Order ShopEvent EventHandler Role ApiResponse Shopper Download Mail ShopperFields FieldValues ' +
    'QuoteHook QuoteRequest QuoteResult ShippingOption'
  expect(typings.match(/(?<=^export type )\w+/gm)!.toSorted()).toEqual(names.split(' ').toSorted())
  expect(typings).toContain("export type * from './extension-data.ts'")
  let given = ''
  await install((souk) => void (given = Object.keys(souk).join(' ')))
  expect(given).toBe(frozen.Souk)
})

test('the typings for extensions export only types, and import only each other and the types of payment gateways', () => {
  expect(typings.match(/^(import|export) (?!type ).*/gm)).toBeNull()
  expect(new Set(typings.match(/(?<= from ').+(?=')/g))).toEqual(
    new Set(['#node/shop/payments/gateway.ts', './extension-data.ts']),
  )
})

const nothing = (): null => null
const list = {
  name: 'a',
  idField: 'id',
  countMax: 1,
  fields: { id: { type: 'handle', label: 'Id' } },
} as const
const email = { type: 'email', label: 'Email' } as const
const menu = { section: 'store', label: 'A' } as const

test.for<[string, (souk: Souk) => unknown]>([
  ['/products belongs to Souk', (souk) => souk.page('/products/:handle/reviews', nothing)],
  ['/admin belongs to Souk', (souk) => souk.route('POST', '/admin/open', nothing)],
  ['/blog belongs to the extension other', (souk) => souk.route('POST', '/blog/ping', nothing)],
  ['/pages belongs to Souk', (souk) => souk.defineRecords({ ...list, urlPrefix: '/pages' })],
  ['a path such as /blog', (souk) => souk.page('/:anything', nothing)],
  ['GET /a/* is declared twice', (souk) => ['/a/:b', '/a/:c'].map((path) => souk.page(path, nothing))],
  ['the records a are defined twice', (souk) => [list, list].map((one) => souk.defineRecords(one))],
  ['idField names a required field', (souk) => souk.defineRecords({ ...list, idField: 'b' as 'id' })],
  [
    'a name such as postalCode',
    (souk) => souk.defineRecords({ ...list, fields: { ...list.fields, a_b: list.fields.id } }),
  ],
  [
    'an object with `en`',
    (souk) =>
      souk.adminRoute(
        'GET',
        '/a',
        { permission: 'system', menu: { ...menu, label: { de: 'A' } as never } },
        nothing,
      ),
  ],
  ['personField names a required', (souk) => souk.defineRecords({ ...list, personField: 'id' })],
  [
    'and no urlPrefix',
    (souk) =>
      souk.defineRecords({
        ...list,
        fields: { ...list.fields, email },
        personField: 'email',
        urlPrefix: '/a',
      }),
  ],
  [
    'the field email is declared twice',
    (souk) => [souk.lineFields({ email }), souk.checkoutFields({ email })],
  ],
  ['has over 40 characters', (souk) => souk.lineFields({ ['a'.repeat(36)]: email })],
  ['lengthMax', (souk) => souk.lineFields({ a: { type: 'text', label: 'A', lengthMax: 501 } })],
  [
    'only a POST',
    (souk) => souk.adminRoute('GET', '/a', { permission: 'system', isSensitive: true }, nothing),
  ],
  ['there is no event order.teleported', (souk) => souk.on('order.teleported', nothing)],
  ['Unrecognized key: "checkout"', (souk) => souk.fill({ checkout: nothing } as object)],
  ['permission', (souk) => souk.adminRoute('GET', '/a', {} as never, nothing)],
  ['menu item', (souk) => souk.adminRoute('GET', '/a/:id', { permission: 'system', menu }, nothing)],
])('an extension with an invalid declaration is refused with the error “%s”', async ([reason, setup]) => {
  const other = await install((souk) => souk.page('/blog', nothing), 'other')
  await expect(installExport({ apiVersion: 1, name: 'test', setup }, [other])).rejects.toThrow(reason)
})

test.for(['.a { color: red', '.a { color: red };', '.a {} /* b', '.a { content: " }', '.a { top: calc(1 }'])(
  'an extension’s unclosed CSS, which would swallow the rules after it, is refused: %s',
  async (css) => {
    await install((souk) => souk.style(String.raw`.a\{ { content: "}" /* ' */; mask: url(/*) } /* ( */`))
    await expect(install((souk) => souk.style(css))).rejects.toThrow('style: ')
  },
)

const gateways = [{ id: 'cash', create: nothing }]

test.for<[string, unknown]>([
  ['must be an object with an apiVersion', undefined],
  ['it needs apiVersion 2, and this release has 1', { apiVersion: 2, name: 'a' }],
  ['role', { apiVersion: 1, name: 'a', role: 'owner' }],
  ['lowercase letters', { apiVersion: 1, name: 'a:b' }],
  ['another extension has the name other', { apiVersion: 1, name: 'other' }],
  ['the gateway cash is declared twice', { apiVersion: 1, name: 'a', gateways }],
])(
  'an extension with an invalid default export is refused with the error “%s”',
  async ([reason, exported]) => {
    const other = await installExport({ apiVersion: 1, name: 'other', gateways })
    expect(other.gateways).toMatchObject([{ id: 'cash' }])
    await expect(installExport(exported, [other])).rejects.toThrow(reason)
  },
)

test('errors in an extension’s payment gateway are attributed to the extension, but errors in Souk’s fetch on its behalf are not', async () => {
  const culprits: (string | null)[] = []
  const note = (): void => void culprits.push(findCulprit([], 'an error without a stack'))
  const create = (host: GatewayHost) => {
    note()
    const verify = () => host.fetch('https://pay.example/').then(note)
    return Object.freeze({ ...mollie.create(host), verify })
  }
  const installed = await installExport({ apiVersion: 1, name: 'acme', gateways: [{ ...mollie, create }] })
  const fetch = async () => (note(), { status: 200, text: '' })
  await openGateway({ ...connectMollie().port, definition: installed.gateways[0]!, fetch }).verify()
  note()
  expect(culprits).toEqual(['acme', null, 'acme', null])
})

test('two extensions can use the same name for a record list, and neither can declare anything after its setup', async () => {
  let kept: Souk | undefined
  const setup = (souk: Souk): void => void (kept = souk).defineRecords({ ...list, name: 'pages' })
  const installed = [await install(setup, 'one'), await install(setup, 'two')]
  expect(installed.map(({ kinds }) => kinds[0]!.kind)).toEqual(['one:pages', 'two:pages'])
  expect(() => kept!.page('/late', nothing)).toThrow('only during setup')
})
