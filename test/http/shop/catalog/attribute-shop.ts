/** Helpers for the tests of attributes. */

import { expect } from 'vitest'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { parseHandle } from '#util/ids.ts'

type Values = { readonly [name: string]: readonly string[] }
type Facet = { name: string; values: { name: string; count: number }[] }
type List = { total: number; items: { handle: string }[]; facets: { options: Facet[] } }

/** The price of every variant. */
export const price = { amount: 1_000, currency: 'USD' }
/** Converts `{ Care: ['Wash'] }` to a list of attributes. */
export const toList = (attributes: Values) =>
  Object.entries(attributes).map(([name, values]) => ({ name, values }))
/** Returns the variants of a product with one option. The id of each variant is its value. */
export const withOption = (name: string, ...values: string[]) => ({
  variants: values.map((value) => ({ id: value, options: { [name]: value }, price })),
})

/** Sends a request to the admin API. */
export function send(app: TestNode, method: string, path: string, json: object) {
  return fetchFrom(app, `/api/admin/${path}`, { method, headers: asAdmin, json })
}

/** Like `send`, and expects success. */
export async function write(app: TestNode, method: string, path: string, json: object): Promise<void> {
  const { status, text } = await send(app, method, path, json)
  expect(status, text).toBeLessThan(300)
}

/** Creates or replaces a product with these attributes. */
export async function put(app: TestNode, handle: string, attributes: Values, more = {}): Promise<void> {
  const product = { title: handle, variants: [{ price }], attributes: toList(attributes), ...more }
  await write(app, 'PUT', `products/${handle}`, product)
}

/** Sets the filters and the names for the feed. */
export async function choose(app: TestNode, setting: object): Promise<void> {
  const { json } = await fetchFrom(app, '/api/admin/attributes', { headers: asAdmin })
  await write(app, 'PUT', 'attributes', { ...setting, revision: json['revision'] })
}

/** Sets a variant's stock to 0, and waits until the node knows. */
export async function sellOut(app: TestNode, variant: string): Promise<void> {
  await write(app, 'PATCH', `stock/${variant}`, { quantity: 0, expectedQuantity: '*' })
  await expect.poll(() => app.node.stock.isSoldOut(variant as never)).toBe(true)
}

/** Returns the stored attributes of a product. */
export const read = (app: TestNode, handle: string) =>
  app.node.catalog.product(parseHandle(handle))!.attributes
/** Returns the text of a response, with its whitespace collapsed. */
export const page = async (app: TestNode, path: string) =>
  (await fetchFrom(app, path)).text.replaceAll(/\s+/g, ' ')
/** Returns a list of products with its facets. */
export const list = async (app: TestNode, query: string) =>
  JSON.parse((await fetchFrom(app, `/api/products?facets=true&${query}`)).text) as List
/** Returns the handles that a query finds. */
export const find = async (app: TestNode, query: string) =>
  (await list(app, query)).items.map(({ handle }) => handle)

/** Returns the counts of a query's filters, by name and value. */
export async function count(app: TestNode, query: string) {
  const { options } = (await list(app, query)).facets
  return Object.fromEntries(
    options.map(({ name, values }) => [name, Object.fromEntries(values.map((one) => [one.name, one.count]))]),
  )
}

/** Starts a shop with a scarf, a sock and a shirt. */
export async function startClothesShop(nodes = 1) {
  const shop = await startShop({ nodes })
  await put(shop.app, 'scarf', { Material: ['Wool', 'Cashmere'], Origin: ['Italy'] }, { vendor: 'Acme' })
  await put(shop.app, 'sock', { Material: ['Wool'], Origin: ['Portugal'] }, { vendor: 'ACME' })
  await put(shop.app, 'shirt', { Material: ['Cotton'], Origin: ['Portugal'] }, withOption('Size', 'S', 'M'))
  return shop
}
