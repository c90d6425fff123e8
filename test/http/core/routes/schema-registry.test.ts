/**
 * The OpenAPI library never frees a schema that has `.openapi()` metadata, or that is derived from such a
 * schema with a method like `.optional()`. So code that derives a schema for each request leaks memory.
 */

import { zodToOpenAPIRegistry } from '@asteasolutions/zod-to-openapi'
import { expect, onTestFinished, test, vi } from 'vitest'
import { flagSchema } from '#http/core/routes/request-schemas.ts'
import { toSchema } from '#http/ops/extensions/fields.ts'
import { adminToken, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'

/** The routes whose responses never end. */
const endless = /\/(events|backup)$/

/** Returns how many schemas the library has stored while `work` ran. */
async function countStoredSchemas(work: () => unknown): Promise<number> {
  const add = vi.spyOn(zodToOpenAPIRegistry, 'add')
  onTestFinished(() => add.mockRestore())
  await work()
  return add.mock.calls.length
}

test('the OpenAPI library stores a schema that is derived from a documented schema', async () => {
  expect(await countStoredSchemas(() => flagSchema.optional())).toBe(1)
})

test('a repeated GET request leaves no schema in memory, on any route', async () => {
  const { app } = await stockedShop()
  const paths = new Set(app.app.routes.map(({ recorder }) => recorder.path.replace(/\{\w+\}/g, 'lamp')))
  const requestAll = async (query: string): Promise<void> => {
    for (const path of paths.values().filter((one) => !endless.test(one)))
      await fetchFrom(app, `${path}?q=${query}`, { headers: { authorization: `Bearer ${adminToken}` } })
  }
  // The first request for the OpenAPI document builds its schemas, once.
  await requestAll('lamp')
  expect(await countStoredSchemas(() => requestAll('shirt'))).toBe(0)
})

test('checking the e-mail field of an extension leaves no schema in memory', async () => {
  const field = { type: 'email', label: 'Contact', isOptional: true } as const
  expect(await countStoredSchemas(() => toSchema(field, 'write').parse('ada@example.com'))).toBe(0)
})
