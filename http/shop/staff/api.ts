import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { SoukError } from '../../../node/util/errors.ts'
import type { ApiKey, ApiKeys } from '../../core/auth/api-keys.ts'
import { roles, parseStaffName } from '../../core/auth/roles.ts'
import { administrator } from '../../core/routes/endpoint.ts'
import { idempotencyKey, requireSameAsPath } from '../../core/routes/input.ts'
import { writeProblems } from '../../core/routes/problems.ts'
import { keyHeader, pathField, readOnlyField, requestObject } from '../../core/routes/request-schemas.ts'
import { createListSchema, responseObject } from '../../core/routes/response-schemas.ts'
import { parseNewKeyName } from './actions.ts'

const role = z
  .enum(roles)
  .describe(
    '`catalog`: manages products, images, imports, synonyms and branding. `orders`: manages orders and reads the catalog. `reader`: reads both. `operator`: everything, including API keys and the cluster',
  )
const ends = z.iso.datetime({ offset: true }).nullable().describe('When the key expires; null for never')
const keyFields = {
  name: z.string().describe('Shown in change histories'),
  role,
  ends,
  createdAt: z.iso.datetime(),
  by: z.string().describe('Who created the key'),
  lastUsedOn: z.iso.date().nullable().describe('The UTC day of the last use; null if never used'),
}
const apiKeySchema = responseObject('Key', keyFields)
const createdApiKeySchema = responseObject('KeyMade', {
  ...keyFields,
  key: z
    .string()
    .optional()
    .describe(
      'The secret, for the Authorization header. Returned only on creation, and for 24 hours to a retry with the same Idempotency-Key. It is never stored',
    ),
})
/** The request body that creates or updates an API key. */
const keyBody = requestObject('KeyWish', {
  role,
  ends: ends.default(null),
  name: pathField,
  createdAt: readOnlyField,
  by: readOnlyField,
  lastUsedOn: readOnlyField,
})

/** Returns the API representation of an API key, without its secret. */
function serializeApiKey(apiKeys: ApiKeys, key: ApiKey): z.infer<typeof apiKeySchema> {
  const { name, role: given, ends: end, createdAt, by } = key
  return { name, role: given, ends: end, createdAt, by, lastUsedOn: apiKeys.lastUsed(key) }
}

function keyName(context: Context): string {
  const name = parseStaffName(context.req.param('name'))
  if (name === null) throw new SoukError('not-found', 'there is no such API key')
  return name
}

/** The endpoints that list, create, update and revoke API keys. */
export const keyRoutes = [
  administrator('system').get('/api/admin/keys', {
    summary: 'List API keys, without their secrets',
    responses: { 200: createListSchema(apiKeySchema) },
    handler: ({ shop: { apiKeys } }) => ({
      items: apiKeys.list().map((key) => serializeApiKey(apiKeys, key)),
      next: null,
    }),
  }),
  administrator('system').put('/api/admin/keys/{name}', {
    summary: 'Create an API key, or update the role and expiry of an existing one',
    headers: keyHeader,
    body: keyBody,
    responses: { 200: createdApiKeySchema, 201: createdApiKeySchema },
    problems: writeProblems,
    handler: async ({ shop: { responses, apiKeys }, context, staff, body }) => {
      const name = parseNewKeyName(context.req.param('name'))
      requireSameAsPath('name', name, body.name)
      const until = body.ends === null ? null : new Date(body.ends).toISOString()
      const input = { name, role: body.role, ends: until }
      const { key, secret, isNew } = await apiKeys.put(input, staff, { requestKey: idempotencyKey(context) })
      const shown = secret === null ? {} : { key: secret }
      return responses.json({ ...serializeApiKey(apiKeys, key), ...shown }, isNew ? 201 : 200)
    },
  }),
  administrator('system').delete('/api/admin/keys/{name}', {
    summary: 'Revoke an API key: at once on this node, and within a second on all connected nodes',
    responses: { 204: 'Revoked, or did not exist' },
    problems: ['no-primary', 'outcome-unknown'],
    handler: ({ shop: { apiKeys }, context }) => apiKeys.revoke(keyName(context)),
  }),
]
