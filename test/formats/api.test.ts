/** Compares the API's document with that of the last release. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import type { ApiDocument, Schema } from '#http/ops/docs/reference/document.ts'
import { fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { root } from '#test/repository/sources.ts'
import { findBreaks } from './api-breaks.ts'
import { compatibleRelease } from './releases.ts'

/**
 * The intended breaks since the last release, each with words from its item in CHANGELOG.md. Empty this list
 * after a release.
 */
const listedBreaks: Readonly<Record<string, string>> = {}

/** Returns each combination of one word from each text, joined by dots. */
function combine(...texts: string[]): string[] {
  return texts
    .map((text) => text.split(' '))
    .reduce((places, names) => places.flatMap((place) => names.map((name) => `${place}.${name}`)))
}

const inSettings = (...texts: string[]): string[] =>
  combine(...texts).map((field) => `PUT /api/admin/checkout-settings body.${field}`)
const inDiscounts = (field: string): string[] =>
  ['POST /api/admin/discounts', 'PUT /api/admin/discounts/{code}'].map((route) => `${route} body.${field}`)

/** Rules that the last release has enforced too, although its document lacks them. Empty this list likewise. */
const corrections = [
  ...[
    ...combine('BulkChange.change', 'startsAt endsAt'),
    ...combine('sales sales/export', 'query', 'from to').map((place) => `GET /api/admin/reports/${place}`),
    ...combine(
      'ProductBody ProductPatch',
      'variants[]',
      'saleEndsAt scheduledSale.startsAt scheduledSale.endsAt',
    ),
  ].map((place) => `${place} has another format`),
  ...[
    ...combine(
      'AddItem NewExchange.lines[] NewStaffOrder.lines[] OrderEdit.lines[] StockChanges.changes[]',
      'sku variant',
    ),
    ...combine('BulkChange', 'change.name change.values[] handles[]'),
    ...combine('ProductBody ProductPatch', 'handle variants[].id variants[].sku'),
    ...combine('ProductBody ProductPatch VendorInput', 'attributes[]', 'name values[]'),
    ...combine('handle sku').map((name) => `GET /api/admin/stock.query.${name}`),
    ...inDiscounts('title'),
    ...inSettings('postalCode region'),
    ...inSettings('seller', 'address city name phone postalCode region taxId'),
    ...inSettings('shippingRates[]', 'name pickup.instructions only[].region except[].region'),
    ...inSettings('taxRates[]', 'city exemption.note parts[].name region taxClass'),
  ].map((place) => `${place} has a lower maxLength`),
  ...[
    ...inDiscounts('quantityMin'),
    ...inSettings('invoiceRetentionYears payOnlineWithinMinutes payWithinHours seller.paymentTermDays'),
    ...inSettings('unpaidCodeUsesMax unpaidScarceVariantsMax unpaidUnitsMax'),
    ...inSettings('shippingRates[]', 'deliveryDays.min deliveryDays.max weightGramsOver weightGramsMax'),
  ].flatMap((place) => [`${place} has a higher minimum`, `${place} has a lower maximum`]),
]

test('the API’s document has no break since the last release, except those that are listed', async () => {
  const recorded = readFileSync(
    join(import.meta.dirname, `backups/${compatibleRelease.version}.openapi.json.zst`),
  )
  const before = JSON.parse(zstdDecompressSync(recorded).toString()) as ApiDocument
  const { json } = await fetchFrom((await startShop()).app, '/openapi.json')
  expect(findBreaks(before, json as unknown as ApiDocument)).toEqual(
    [...Object.keys(listedBreaks), ...corrections].sort(),
  )
})

test('the changelog marks each listed break as breaking', () => {
  const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8')
  const unreleased = changelog.slice(0, changelog.indexOf(`\n## ${compatibleRelease.version} `))
  const items = (unreleased.match(/^- \*\*Breaking: .*(\n  .*)*/gm) ?? []).map((item) =>
    item.replace(/\s+/g, ' '),
  )
  expect(Object.values(listedBreaks).filter((words) => !items.some((item) => item.includes(words)))).toEqual(
    [],
  )
})

describe('the comparison', () => {
  /** Returns a document with one operation, whose request and response have the same `field`. */
  function toDocument(field: Schema | null, required: string[] = [], changes: object = {}): ApiDocument {
    const schema = { type: 'object', properties: field === null ? {} : { field }, required }
    const content = { 'application/json': { schema } }
    const responses = { 200: { description: '', content } }
    const put = { operationId: '', summary: '', tags: [], security: [], parameters: [], responses }
    const paths = { '/x': { put: { ...put, requestBody: { content }, ...changes } } }
    return { info: { description: '', version: '' }, paths, components: { schemas: {} } }
  }
  const text = { type: 'string' }
  const [request, response] = ['PUT /x body', 'PUT /x 200']

  test.each<[Schema | null, Schema | null, string[]]>([
    [null, text, []],
    [{ ...text, enum: ['a'], maxLength: 1 }, { ...text, enum: ['a', 'b'], maxLength: 2 }, []],
    [text, null, [`${response}.field is gone`, `${request}.field is gone`]],
    [text, { ...text, maxLength: 9 }, [`${request}.field has a lower maxLength`]],
    [text, { anyOf: [text, { type: 'null' }] }, [`${response}.field can now be null`]],
    [
      { items: { type: 'number' } },
      { items: { type: 'integer' } },
      [`${request}.field[] can no longer be number`],
    ],
    [{ ...text, default: 'a' }, { ...text, default: 'b' }, [`${request}.field has another default`]],
    [
      { oneOf: [{ enum: ['a'] }, { enum: ['b'] }] },
      { oneOf: [{ enum: ['c'] }, { enum: ['a'] }] },
      [`${response}.field is never b`, `${request}.field can no longer be b`],
    ],
  ])('of the field %j with %j finds %j', (before, after, breaks) => {
    expect(findBreaks(toDocument(before), toDocument(after))).toEqual(breaks)
  })

  test('finds a field that a request must now have, or that a response may now lack', () => {
    const [optional, required] = [toDocument(text), toDocument(text, ['field'])]
    expect(findBreaks(optional, required)).toEqual([`${request} requires field`])
    expect(findBreaks(required, optional)).toEqual([`${response} may lack field`])
  })

  test.each([
    [{ responses: {} }, 'PUT /x never responds with 200'],
    [{ security: [{ session: [] }] }, 'PUT /x refuses anybody'],
    [{ parameters: [{ name: 'q', in: 'query', required: true }] }, 'PUT /x requires query.q'],
  ])('finds the change %j of an operation', (changes, found) => {
    expect(findBreaks(toDocument(text), toDocument(text, [], changes))).toEqual([found])
  })

  test('finds an operation that is gone', () => {
    expect(findBreaks(toDocument(text), { ...toDocument(text), paths: {} })).toEqual(['PUT /x is gone'])
  })
})
