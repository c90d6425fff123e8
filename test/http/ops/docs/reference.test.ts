import { Ajv2020 } from 'ajv/dist/2020.js'
import { expect, test } from 'vitest'
import { listOperations, type ApiDocument } from '#http/ops/docs/reference/document.ts'
import { createExample } from '#http/ops/docs/reference/examples.ts'
import { asAdmin, fetchFrom, shareStockedShop } from '#test/fixtures/shop.ts'

const getShop = shareStockedShop()
const get = (path: string) => fetchFrom(getShop().app, path)
const readDocument = async () => (await get('/openapi.json')).json as unknown as ApiDocument

/** Returns the names of all properties anywhere in a part of the document, with its references followed. */
function listProperties(document: ApiDocument, part: unknown, found = new Set<string>()): Set<string> {
  if (typeof part !== 'object' || part === null) return found
  const { $ref, properties = {}, ...others } = part as { $ref?: string; properties?: object }
  for (const name of Object.keys(properties)) found.add(name)
  const referenced = $ref && document.components.schemas[$ref.split('/').at(-1)!]
  for (const child of [referenced, ...Object.values(properties), ...Object.values(others)])
    listProperties(document, child, found)
  return found
}

test('/docs links to a page for each operation, which names every parameter and every field', async () => {
  const document = await readDocument()
  const { text: index } = await get('/docs')
  const missing: string[] = []
  for (const operation of listOperations(document)) {
    const href = `/docs?operation=${operation.operationId}`
    if (!index.includes(`href="${href}"`)) missing.push(href)
    const { text } = await get(href)
    const shown = new Set(Array.from(text.matchAll(/class="field-name">([^<]+)/g), ([, name]) => name))
    const successes = Object.entries(operation.responses).filter(([status]) => Number(status) < 400)
    const names = listProperties(
      document,
      [operation.requestBody, successes],
      new Set(operation.parameters.map(({ name }) => name)),
    )
    for (const name of names.difference(shown)) missing.push(`${href}: ${name}`)
  }
  expect(missing).toEqual([])
})

test('an operation’s page has the values, limits and defaults of its fields, and an example that works', async () => {
  const { text } = await get('/docs?operation=postApiAdminDiscounts')
  const plain = text
    .replaceAll('&quot;', '"')
    .replaceAll('&#39;', "'")
    .replace(/<\/?code>/g, '')
  for (const fact of [
    'Always "free-shipping"',
    'From 0 to 1,000,000,000',
    'At most 200 items',
    'Default: true',
  ])
    expect(plain).toContain(fact)
  const json: unknown = JSON.parse(/-d '([^']+)'/.exec(plain)![1]!)
  const { status } = await fetchFrom(getShop().app, '/api/admin/discounts', { headers: asAdmin, json })
  expect(status).toBe(201)
})

test('an operation’s page has the limits of the stored value, and the API refuses a value beyond them', async () => {
  const { text } = await get('/docs?operation=putApiAdminCheckoutSettings')
  expect(text).toContain('From 1 to 8,760')
  expect(text).toContain('At most 200 characters')
  const json = { payWithinHours: 8_761, seller: { name: 'x'.repeat(201), address: 'Main Street 1' } }
  const path = '/api/admin/checkout-settings'
  const refused = await fetchFrom(getShop().app, path, { method: 'PUT', headers: asAdmin, json })
  expect(refused.json['errors']).toMatchObject([{ path: 'seller.name' }, { path: 'payWithinHours' }])
})

test('the example of every request and every response is valid by its schema', async () => {
  const document = await readDocument()
  const ajv = new Ajv2020({
    strict: false,
    validateFormats: false,
    inlineRefs: false,
    code: { optimize: false },
  })
  ajv.addSchema({ components: document.components }, 'api')
  const bodies = listOperations(document).flatMap(({ operationId, requestBody, responses }) =>
    [requestBody, ...Object.values(responses)].flatMap((body) => {
      const schema = body?.content?.['application/json']?.schema
      return schema === undefined ? [] : [{ operationId, schema }]
    }),
  )
  expect(bodies.length).toBeGreaterThan(300)
  const invalid = bodies.flatMap(({ operationId, schema }) => {
    const linked = JSON.parse(
      JSON.stringify(schema).replaceAll('"#/components', '"api#/components'),
    ) as object
    return ajv.validate(linked, createExample(document, schema)) ? [] : `${operationId}: ${ajv.errorsText()}`
  })
  expect(invalid, 'give these fields an `example`').toEqual([])
})

test('an operation links to the fields of its errors', async () => {
  expect((await get('/docs?operation=getApiCart')).text).toContain('href="/docs?schema=Problem"')
  expect((await get('/docs?schema=Problem')).text).toContain('class="field-name">detail<')
})

test.each(['operation=nothing', 'schema=constructor'])('/docs has no page for %s', async (query) => {
  expect((await get(`/docs?${query}`)).status).toBe(404)
})
