import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { SoukError } from '../../../node/util/errors.ts'
import type { Endpoint } from '../endpoint.ts'
import { administrator } from '../endpoint.ts'
import type { ApiKey, ApiKeys } from '../../security/api-keys.ts'
import { roles, parseStaffName } from '../../security/roles.ts'
import { createListSchema } from '../../common/response-schemas.ts'
import { idempotencyKey, invalidRequest, requireSameAsPath } from '../../common/input.ts'
import { keyHeader, pathField, readOnlyField } from '../../common/request-schemas.ts'

const role = z.enum(roles).openapi({
  description:
    '`catalog`: products, pictures, imports, synonyms and the look of the shop. `orders`: orders and carts; it reads the catalog, too. `reader`: reads what these two may. `operator`: everything, also keys and the cluster',
})
const ends = z.iso
  .datetime({ offset: true })
  .nullable()
  .openapi({ description: 'The key is valid until then; null: until it is revoked' })
const keyFields = {
  name: z.string().openapi({ description: 'Histories show it' }),
  role,
  ends,
  createdAt: z.iso.datetime(),
  by: z.string().openapi({ description: 'The name of its creator' }),
  lastUsedOn: z.iso.date().nullable().openapi({ description: 'The day in UTC; null: never' }),
}
const apiKeySchema = z.object(keyFields).openapi('Key')
const createdApiKeySchema = z
  .object({
    ...keyFields,
    key: z.string().optional().openapi({
      description:
        'The key itself, for the Authorization header. Only when it is made, and for a day in answers to the same request with the same Idempotency-Key. No server keeps it',
    }),
  })
  .openapi('KeyMade')
/** The request body that creates or updates an API key. */
export const keyBody = z
  .strictObject({
    role,
    ends: ends.default(null),
    name: pathField,
    createdAt: readOnlyField,
    by: readOnlyField,
    lastUsedOn: readOnlyField,
  })
  .openapi('KeyWish')

/** Returns the API representation of an API key, without its secret. */
export function serializeApiKey(apiKeys: ApiKeys, key: ApiKey): z.infer<typeof apiKeySchema> {
  const { name, role: given, ends: end, createdAt, by } = key
  return { name, role: given, ends: end, createdAt, by, lastUsedOn: apiKeys.lastUsed(key) }
}

/** Histories use these names for actors other than API keys. */
const reservedNames = ['admin', 'system', 'user']

/** Validates the name of a new API key. @throws `invalid-request` */
export function parseNewKeyName(raw: string | undefined): string {
  const name = parseStaffName(raw)
  const message =
    name === null
      ? "1 to 60 letters, digits, spaces and .,'_@-, the first a letter or digit"
      : reservedNames.includes(name.toLowerCase())
        ? 'histories use this word for somebody else'
        : null
  if (name !== null && message === null) return name
  throw invalidRequest(`name: ${message}`, [{ path: 'name', message: message ?? '' }])
}

function keyName(context: Context): string {
  const name = parseStaffName(context.req.param('name'))
  if (name === null) throw new SoukError('not-found', 'no key can have this name')
  return name
}

/** The endpoints that list, create, update and revoke API keys. */
export const keyRoutes: readonly Endpoint[] = [
  administrator('system').get('/api/admin/keys', {
    summary: 'Keys of people and programs, without the keys themselves',
    responses: { 200: createListSchema(apiKeySchema) },
    handler: ({ shop: { responses, apiKeys } }) =>
      responses.json({ items: apiKeys.list().map((key) => serializeApiKey(apiKeys, key)), next: null }),
  }),
  administrator('system').put('/api/admin/keys/{name}', {
    summary:
      'Makes a key, and shows it once; or changes role and end of the one with this name, which stays the same',
    headers: keyHeader,
    body: keyBody,
    responses: { 200: createdApiKeySchema, 201: createdApiKeySchema },
    problems: ['conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop: { responses, apiKeys }, context, staff, body }) => {
      const name = parseNewKeyName(context.req.param('name'))
      requireSameAsPath('name', name, body.name)
      const until = body.ends === null ? null : new Date(body.ends).toISOString()
      const input = { name, role: body.role, ends: until }
      const { key, secret, isNew } = await apiKeys.put(input, staff, {
        requestKey: idempotencyKey(context),
      })
      const shown = secret === null ? {} : { key: secret }
      return responses.json({ ...serializeApiKey(apiKeys, key), ...shown }, isNew ? 201 : 200)
    },
  }),
  administrator('system').delete('/api/admin/keys/{name}', {
    summary: 'Revokes a key: the asked node refuses it from now on, all connected ones within a second',
    responses: { 204: 'Revoked, or not there' },
    problems: ['no-primary', 'outcome-unknown'],
    handler: async ({ shop: { responses, apiKeys }, context }) => {
      await apiKeys.revoke(keyName(context))
      return responses.empty(204)
    },
  }),
]
