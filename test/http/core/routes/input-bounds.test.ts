import { describe, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { formFieldsMax, jsonFieldsMax } from '#http/core/limits.ts'
import { parseJson } from '#http/core/routes/input.ts'
import { parseInput } from '#http/core/routes/parse-input.ts'
import { asAdmin, fetchFrom, shareStockedShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { fieldErrorsMax } from '#util/field-errors.ts'

const getShop = shareStockedShop()
const repeat = <Item>(length: number, item: Item): Item[] => Array.from({ length }, () => item)
const createMap = <Value>(length: number, value: Value) =>
  Object.fromEntries(Array.from({ length }, (_, at) => [`k${at.toString(36)}`, value]))

describe('parseInput', () => {
  function createCountingSchema() {
    const seen = new Set<number>()
    const item = z.int().refine((value) => seen.add(value) && value >= 0)
    const lists = z.array(z.object({ items: z.array(item).max(100) })).max(1_000)
    return { seen, schema: z.object({ lists: lists.nullable().default([]) }) }
  }
  const createLists = (length: number, sign: number) =>
    Array.from({ length }, (_, list) => ({
      items: Array.from({ length: 100 }, (_item, at) => sign * (1 + list * 100 + at)),
    }))

  test('checks only the first of 1,000 lists whose items are all invalid', () => {
    const { seen, schema } = createCountingSchema()
    const { error } = parseInput(schema, { lists: createLists(1_000, -1) })
    expect(error?.issues[1]?.path).toEqual(['lists', 0, 'items', 1])
    expect(seen.size).toBe(100)
  })

  test('checks no item of a list that is too long', () => {
    const { seen, schema } = createCountingSchema()
    const { error } = parseInput(schema, { lists: createLists(1_001, -1) })
    expect(error?.issues).toMatchObject([{ code: 'too_big', path: ['lists'] }])
    expect(seen.size).toBe(0)
  })

  test('reports a few problems once each, also the last item’s', () => {
    const lists = [{ items: [-1] }, ...createLists(998, 1), { items: [-2] }]
    const { error } = parseInput(createCountingSchema().schema, { lists })
    expect(error?.issues.map(({ path }) => path.join('.'))).toEqual(['lists.0.items.0', 'lists.999.items.0'])
  })
})

const price = { amount: 100, currency: 'USD' }
describe.for([
  ['100,000 empty attributes', { attributes: repeat(100_000, {}) }, /attributes: .*50/],
  ['200,000 values', { attributes: [{ name: 'a', values: repeat(200_000, 1) }] }, /values: .*20/],
  ['100,000 options of a variant', { variants: [{ price, options: createMap(100_000, 1) }] }, /1000 fields/],
  ['100,000 unknown fields', createMap(100_000, 1), /1000 fields/],
  [
    'invalid metadata in each variant',
    { variants: repeat(2_048, { price, metadata: createMap(100, 1) }) },
    /variants\.0\.metadata/,
  ],
  [
    'empty options in each variant',
    { variants: repeat(200, { price, options: createMap(jsonFieldsMax, '') }) },
    /variants\.0\.options/,
  ],
] as const)('a product with %s', ([, fields, reason]) => {
  const product = { handle: 'mug', title: 'Mug', variants: [{ price }], ...fields }

  test('is refused by the API, with a bounded list of problems', async () => {
    const request = { method: 'PUT', headers: asAdmin, json: product }
    const { status, json } = await fetchFrom(getShop().app, '/api/admin/products/mug', request)
    expect(status).toBe(400)
    expect(json['detail']).toMatch(reason)
    expect(json['errors']!.length).toBeLessThanOrEqual(fieldErrorsMax)
  })

  test('is rejected in an import of JSON Lines', async () => {
    const request = { headers: asAdmin, body: JSON.stringify(product), type: 'application/jsonl' }
    const { text } = await fetchFrom(getShop().app, '/api/admin/import?dryRun=true', request)
    expect(text).toMatch(reason)
  })
})

test('a long line with millions of values is refused unparsed, and a long line of escaped text is parsed', () => {
  using parse = vi.spyOn(JSON, 'parse')
  const line = `[${'{},'.repeat(1_000_000)}0]`
  expect(() => parseJson(line, 'the line')).toThrow('the line has too many values')
  expect(parse.mock.calls.filter(([text]) => text === line)).toHaveLength(0)
  expect(parseJson(`"${'\\u00e9\\"{'.repeat(300_000)}"`, 'the line')).toHaveLength(900_000)
})

describe('a form with too many fields is refused before it is parsed', () => {
  test('if it is URL-encoded', async () => {
    const clerk = await AdminClient.at(getShop().app)
    const { status, text } = await clerk.post('/admin/bulk', createMap(formFieldsMax + 1, ''))
    expect(status).toBe(413)
    expect(text).toContain(`more than ${formFieldsMax} fields`)
  })

  test('if it is multipart', async () => {
    const { app } = getShop()
    const headers = (await AdminClient.at(app)).headers()
    const part = '--x\r\nContent-Disposition: form-data; name="a"\r\n\r\n\r\n'
    const body = `${part.repeat(formFieldsMax + 1)}--x--\r\n`
    const type = 'multipart/form-data; boundary="x"'
    const { text } = await fetchFrom(app, '/admin/import', { headers, body, type })
    expect(text).toContain(`more than ${formFieldsMax} fields`)
  })
})

test('an import lets the event loop turn between its invalid lines', async () => {
  let count = 0
  let countMax = 0
  const { parse } = JSON
  using _parse = vi.spyOn(JSON, 'parse').mockImplementation((text, reviver) => {
    if (text === '{"a":0}') {
      if (count === 0) setImmediate(() => (count = 0))
      countMax = Math.max(countMax, (count += 1))
    }
    return parse(text, reviver) as unknown
  })
  const request = { headers: asAdmin, body: '{"a":0}\n'.repeat(1_000), type: 'application/jsonl' }
  await fetchFrom(getShop().app, '/api/admin/import?dryRun=true', request)
  expect(countMax).toBeGreaterThan(0)
  expect(countMax).toBeLessThanOrEqual(200)
})
