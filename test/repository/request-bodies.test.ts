/** No request body of the OpenAPI document allows unknown fields. */

import { expect, test } from 'vitest'
import { fetchFrom, startShop } from '#test/fixtures/shop.ts'

type Document = {
  readonly paths: {
    readonly [path: string]: { readonly [method: string]: { readonly requestBody?: object } }
  }
}

/** Returns the locations of the object schemas in or below `value` that allow any field. */
function findOpenObjects(document: Document, value: unknown, location: string): string[] {
  if (typeof value !== 'object' || value === null) return []
  if ('$ref' in value) {
    const names = String(value.$ref).split('/').slice(1)
    const target = names.reduce<unknown>((parent, name) => Reflect.get(parent as object, name), document)
    return findOpenObjects(document, target, String(value.$ref))
  }
  const isOpen = 'properties' in value && Reflect.get(value, 'additionalProperties') !== false
  const below = Object.entries(value).flatMap(([name, child]) =>
    findOpenObjects(document, child, `${location}/${name}`),
  )
  return isOpen ? [location, ...below] : below
}

test('every object in a request body is a z.strictObject, at any depth', async () => {
  const { app } = await startShop()
  const document = JSON.parse((await fetchFrom(app, '/openapi.json')).text) as Document
  const open = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.values(methods).flatMap(({ requestBody }) => findOpenObjects(document, requestBody, path)),
  )
  expect(document.paths['/api/orders']?.['post']?.requestBody).toBeDefined()
  expect(open).toEqual([])
})
