import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { roles, parseStaffName } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { idempotencyKey, requireSameAsPath } from '#http/core/routes/input.ts'
import { commitProblems, writeProblems } from '#http/core/routes/problems.ts'
import { keyHeader, pathField, readOnlyField, requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import type { ApiKey } from '#node/shop/staff/api-key.ts'
import { notFound, requireFound, rethrowUnless } from '#util/errors.ts'
import { withValues } from '#util/message.ts'
import { isOrphaned, parseNewName, putKey } from './actions.ts'

const role = z
  .enum(roles)
  .describe(
    '`catalog`: manages products, images, imports, synonyms and branding. ' +
      '`orders`: manages orders and reads the catalog. `reader`: reads both. ' +
      '`packer`: ships orders and corrects stock. ' +
      '`accountant`: reads orders and invoices, and records payments and refunds. ' +
      '`manager`: everything except staff, keys, payment methods and the cluster. ' +
      '`operator` and `owner`: everything',
  )
const ends = z.iso.datetime({ offset: true }).nullable().describe('When the key expires; null for never')
const keyFields = {
  name: z.string().describe('Shown in change histories'),
  role,
  ends,
  createdAt: z.iso.datetime(),
  by: z.string().describe('Who created the key'),
  orphaned: z
    .boolean()
    .describe('Whether the person who created the key was removed or is no longer an owner'),
  lastUsedOn: z.iso.date().nullable().describe('The UTC day of the last use; null if never used'),
}
const apiKeySchema = responseObject('Key', keyFields)
const createdApiKeySchema = responseObject('KeyMade', {
  ...keyFields,
  key: z
    .string()
    .optional()
    .describe(
      'The secret, for the Authorization header. Returned only on creation, and for 24 hours to a retry ' +
        'with the same Idempotency-Key. It is never stored',
    ),
})
/** The request body that creates or updates an API key. */
const keyBody = requestObject('KeyWish', {
  role,
  ends: ends.default(null),
  name: pathField,
  createdAt: readOnlyField,
  by: readOnlyField,
  orphaned: readOnlyField,
  lastUsedOn: readOnlyField,
})

/** Returns the API representation of an API key, without its secret. */
function serializeApiKey(shop: AppContext, key: ApiKey): z.infer<typeof apiKeySchema> {
  const { name, role, ends, createdAt, by } = key
  return {
    name,
    role,
    ends,
    createdAt,
    by,
    orphaned: isOrphaned(shop, key),
    lastUsedOn: shop.apiKeys.lastUsed(key),
  }
}

function keyName(context: Context): string {
  return requireFound(parseStaffName(context.req.param('name')), 'there is no such API key')
}

/**
 * Revokes a key. It succeeds if there is no such key, so that a retry does.
 * @throws `not-found` if a key's name differs only in case, because that key was meant and would keep working
 */
async function revokeKey({ apiKeys }: AppContext, name: string): Promise<void> {
  try {
    await apiKeys.revoke(name)
  } catch (error) {
    rethrowUnless(error, 'not-found')
    const meant = apiKeys.list().find((key) => key.name.toLowerCase() === name.toLowerCase())
    if (meant !== undefined && meant.name !== name)
      throw notFound(
        withValues('there is no such API key, but there is one named {name}', { name: meant.name }),
      )
  }
}

/** The endpoints that list, create, update and revoke API keys. */
export const keyRoutes = [
  administrator('system').get('/api/admin/keys', {
    summary: 'List API keys, without their secrets',
    response: createListSchema(apiKeySchema),
    handler: ({ shop }) => ({
      items: shop.apiKeys.list().map((key) => serializeApiKey(shop, key)),
      next: null,
    }),
  }),
  administrator('system').put('/api/admin/keys/{name}', {
    isSensitive: true,
    summary: 'Create an API key, or update the role and expiry of an existing one',
    headers: keyHeader,
    body: keyBody,
    response: createdApiKeySchema,
    otherResponses: { 201: createdApiKeySchema },
    problems: writeProblems,
    handler: async ({ shop, context, staff, body }) => {
      const name = parseNewName(context.req.param('name'))
      requireSameAsPath('name', name, body.name)
      const until = body.ends === null ? null : new Date(body.ends).toISOString()
      const input = { name, role: body.role, ends: until }
      const { key, secret, isNew } = await putKey({ shop, staff }, input, {
        requestKey: idempotencyKey(context),
      })

      return shop.responses.json(
        { ...serializeApiKey(shop, key), key: secret ?? undefined },
        isNew ? 201 : 200,
      )
    },
  }),
  administrator('system').delete('/api/admin/keys/{name}', {
    isSensitive: true,
    summary:
      'Revoke an API key, and the keys and invitations that it made: ' +
      'at once on this node, and within a second on all connected nodes',
    response: 'Revoked, or did not exist',
    problems: ['not-found', ...commitProblems],
    handler: ({ shop, context }) => revokeKey(shop, keyName(context)),
  }),
]
