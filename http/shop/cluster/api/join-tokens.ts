import { z } from '@hono/zod-openapi'
import type { NodeApi } from '../../../../node/api.ts'
import { administrator } from '../../../core/routes/endpoint.ts'
import { requestObject } from '../../../core/routes/request-schemas.ts'
import { createListSchema } from '../../../core/routes/response-schemas.ts'
import { joinTokenResponse } from './schemas.ts'

const ttlSecondsMax = 30 * 86_400

function serializeToken({ expiresAtMs, ...token }: ReturnType<NodeApi['joinTokens']['list']>[number]) {
  return { ...token, expiresAt: new Date(expiresAtMs).toISOString() }
}

/** The endpoints that list, register and revoke join tokens. */
export const joinTokenRoutes = [
  administrator('system').get('/api/admin/cluster/join-tokens', {
    summary: 'List the valid join tokens, without their secrets',
    responses: { 200: createListSchema(joinTokenResponse) },
    handler: ({ shop }) => ({ items: shop.node.joinTokens.list().map(serializeToken), next: null }),
  }),
  administrator('system').post('/api/admin/cluster/join-tokens', {
    summary: 'Register a join token, whose secret `souk token create` derives from the cluster secret',
    body: requestObject('JoinTokenInput', {
      ttlSeconds: z.int().min(1).max(ttlSecondsMax, 'at most 30 days'),
    }),
    responses: { 201: joinTokenResponse },
    handler: async ({ shop, body }) =>
      serializeToken(await shop.node.joinTokens.create(body.ttlSeconds * 1_000)),
  }),
  administrator('system').delete('/api/admin/cluster/join-tokens/{id}', {
    summary: 'Revoke a join token',
    responses: { 204: 'Revoked, or did not exist' },
    problems: ['no-primary', 'outcome-unknown'],
    handler: ({ shop, context }) => shop.node.joinTokens.revoke(context.req.param('id') ?? ''),
  }),
]
